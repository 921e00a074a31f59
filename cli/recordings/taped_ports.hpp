#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <cli/nodes/hosted_application.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/running_node.hpp>

/// What the recording of a node and its replay share. A node depends only on its inputs and on the
/// answers of its ports, so a tape of both is enough to run it again, without its peers.
namespace partita::cli {

/// The first values are those of node_input::kind. All are stored in files.
enum class tape_input : std::uint8_t {
    message,
    local,
    timer,
    loss,
    peer,
    contact,
    incarnation,
    request = 64,     ///< of a client
    refuse_commands,  ///< hosted_application::refuse_commands
    stop_in_order,    ///< running_node::stop_in_order
};

/// All that is needed to make the same node again. It has no credentials.
struct recorded_setup {
    node_setup node;
    peer_spec self;
    std::uint64_t incarnation = 0;
    std::vector<std::pair<std::string, std::uint32_t>> parallelism;  ///< of each channel
    std::uint64_t mailbox = 0;                                       ///< see queue_limits
    std::uint64_t unacknowledged = 0;
    std::uint64_t window = 0;
    std::uint64_t cache = 0;
    duration absence{0};
    std::uint32_t message_bytes_max = 0;
};
PARTITA_MESSAGE(recorded_setup, node, self, incarnation, parallelism, mailbox, unacknowledged,
                window, cache, absence, message_bytes_max)

[[nodiscard]] recorded_setup setup_of(const node_setup&, const peer_spec& self,
                                      const node_options&);
/// The inverse. The options ignore what they would log.
[[nodiscard]] node_options node_options_of(const recorded_setup&, const application&);

/// A message type as its sender has it, which may be another build.
struct recorded_type {
    std::string name;
    std::uint64_t hash = 0;
    std::optional<std::string> layout;  ///< see message_layout::encoding
};
PARTITA_MESSAGE(recorded_type, name, hash, layout)

/// All fields but the type.
void pack_envelope(std::string& out, const envelope&);
/// Throws failure.
void unpack_envelope(std::string_view, envelope&);

/// The kind of the event, a digest of its contents, and a few words for a difference report.
[[nodiscard]] std::string event_summary(const trace_event&);
/// Formats such a summary.
[[nodiscard]] std::string summary_text(std::string_view summary);

/// A recording calls the function and stores its result. A replay returns what is stored instead.
class port_tape : public observer {
   public:
    enum class call_kind : std::uint8_t {
        effect,     ///< its result is empty
        minor,      ///< any result will do, if the tape has ended
        essential,  ///< a replay must not continue without the result
    };
    /// The result is empty if the tape lacks it.
    virtual std::string call(call_kind, const std::function<std::string()>&) = 0;
    virtual time_point time(const std::function<time_point()>&) = 0;
};

/// Decorates all ports of a node that has one thread.
class taped_ports {
   public:
    /// Both must outlive this. In a replay, only `actual.envelopes` is used.
    taped_ports(port_tape&, const ports& actual);
    ~taped_ports();
    taped_ports(const taped_ports&) = delete;
    taped_ports& operator=(const taped_ports&) = delete;

    [[nodiscard]] ports all() const;

   private:
    class decorators;
    std::unique_ptr<decorators> decorators_;
};

/// A command of a client, and the events of its invocation and response.
struct served_command {
    partita::command command;
    event_id invoked;
    event_id responded{};  ///< null until then
    partita::response response{};
};

/// Serves a request. If it is a command, traces its invocation and response, and returns a record
/// that receives the response.
std::shared_ptr<const served_command> serve_traced(hosted_application&, node&, observer&,
                                                   const envelope& request, answer_function);

}  // namespace partita::cli
