#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cli/nodes/asking.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/socket_node.hpp>
#include <partita/trials/application.hpp>

namespace partita::cli {

/// The arguments of `partita node` that decide what its actors do.
struct node_setup {
    std::string application;
    std::string name;
    std::vector<std::string> parameters;  ///< NAME=VALUE
    std::optional<std::uint64_t> first;
    std::string overlay = "full-mesh";
    std::vector<std::string> contacts;
};
PARTITA_MESSAGE(node_setup, application, name, parameters, first, overlay, contacts)

/// Changes how many connections a channel has, declared or not.
void set_parallelism(std::vector<channel_options>&, const std::string& channel,
                     std::uint32_t count);

/// What runs on a node of `partita node`, and in the replay of its recording: the application, the
/// service for clients, and the log of members. Must outlive the node. After the construction, all
/// methods but commands_running() belong to the node's first thread.
class hosted_application {
   public:
    using log_function = std::function<void(const std::string&)>;

    /// The application must outlive this. Throws failure for a bad setup.
    hosted_application(const application&, node_setup, log_function);
    hosted_application(const hosted_application&) = delete;
    hosted_application& operator=(const hosted_application&) = delete;

    [[nodiscard]] const overlay_options& overlay() const { return overlay_; }
    [[nodiscard]] const settings& parameters() const { return status_->parameters; }

    /// Starts the application, immediately or once its first nodes are known.
    void start(node&);
    /// See socket_node_options::serve.
    void serve(node& here, const envelope& request, answer_function answer) {
        service_(here, request, std::move(answer));
    }
    void refuse_commands() { open_.close(); }
    [[nodiscard]] std::size_t commands_running() const { return open_.count(); }

   private:
    void await_first_nodes(node&, std::uint64_t count);
    void set_status(application_status);
    [[nodiscard]] std::string naming_problem(const settings&) const;

    const application& app_;
    const node_setup setup_;
    const log_function log_;
    std::map<std::string, std::string> values_;  // of the parameters
    std::shared_ptr<const application_status> status_;
    overlay_options overlay_;
    open_commands open_;
    std::function<void(node&, const envelope&, answer_function)> service_;
};

}  // namespace partita::cli
