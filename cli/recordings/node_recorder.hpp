#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <cli/nodes/hosted_application.hpp>
#include <cli/recordings/node_tape.hpp>
#include <cli/recordings/taped_ports.hpp>

namespace partita::cli {

/// Implements `node --record` for a node of one thread, on which all methods run. Must outlive the
/// node. Calls of the node from outside an input are not recorded: they may only read its state, or
/// send local messages, which return as inputs.
class node_recorder final : private port_tape, private input_observer {
   public:
    /// See tape_writer.
    node_recorder(const std::string& path, std::uint64_t bytes_max,
                  std::function<void(const std::string&)> on_cut);

    /// For socket_node_options::replace_ports.
    void decorate(const node_setup&, const peer_spec& self, const node_options&, ports&);
    /// These record the call of the same name.
    void start(hosted_application&, node&);
    void serve(hosted_application&, node&, const envelope& request, answer_function);
    /// Records an input without contents, which `action` carries out.
    void act(tape_input, const std::function<void()>& action);
    /// Marks the end of a node that has stopped in good order. Call it after the node has ended.
    void finish();

   private:
    enum class place : std::uint8_t {
        input,  ///< that came from outside the node
        port,
        own,  ///< an input that the node has made itself, so a replay makes it too
    };
    class scope;

    std::string call(call_kind, const std::function<std::string()>&) override;
    time_point time(const std::function<time_point()>&) override;
    event_id record(const trace_event&) override;
    void begin_input(const node_input&) override;
    void end_input() override { leave(); }

    void enter(tape_input, const node_input&);
    void leave();
    [[nodiscard]] bool is_in_node() const;
    [[nodiscard]] std::uint64_t number_of(const message_type*);
    void add_name(node_id);

    tape_writer file_;
    std::optional<taped_ports> ports_;
    observer* events_ = nullptr;
    std::vector<place> places_;  // what is running, the innermost last
    std::uint64_t calls_ = 0;    // in the outermost input
    std::uint64_t open_call_ = 0;
    time_point last_time_{};
    event_id last_event_;
    std::multimap<std::uint64_t, std::pair<recorded_type, std::uint64_t>> types_;  // by hash
    std::set<node_id> named_;
};

}  // namespace partita::cli
