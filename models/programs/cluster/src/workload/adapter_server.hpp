#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <partita/schedules/excuses.hpp>

#include "cluster_workload.hpp"
#include "stray_lines.hpp"

namespace partita::detail {

/// The op_request::line that makes a server with operation_place::shell run this command. Its
/// program is a command_shell.
[[nodiscard]] std::string line_for_shell(word_list command);

/// Passes the requests of all clients to the program of a server, one at a time, and its answers
/// back. A power loss destroys it, so the clients then wait for their timeout.
class adapter_server {
   public:
    using input_writer = std::function<void(context&, std::string_view bytes)>;

    /// The workload and the log must outlive this. `name` is that of the server.
    adapter_server(const cluster_workload& workload, std::string name, excuse_log& excuses,
                   input_writer write)
        : workload_(workload),
          name_(std::move(name)),
          excuses_(excuses),
          write_(std::move(write)) {}

    /// Returns false for a message that is not for it.
    [[nodiscard]] bool receive(context&, const envelope&);

    void on_start() { is_up_ = true; }
    /// `is_ending`: a fault is ending the program.
    void on_line(context&, output_stream, std::string_view line, bool is_ending);
    void on_end(context&, const program_end&);

   private:
    void write_next(context&);
    void on_shell_line(context&, std::string_view line);
    template <described Answer>
    void answer(context&, const Answer&);

    const cluster_workload& workload_;
    std::string name_;
    excuse_log& excuses_;
    stray_lines strays_;
    input_writer write_;
    bool is_up_ = false;
    std::deque<op_request> waiting_;
    std::optional<std::uint64_t> current_;  // the serial of the request that the program has
    std::string output_;                    // of the current command of a shell
    std::string last_error_;                // its last line of standard error
};

}  // namespace partita::detail
