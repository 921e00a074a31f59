#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <partita/schedules/excuse_log.hpp>

#include "cluster_workload.hpp"
#include "stray_lines.hpp"

namespace partita::detail {

/// The op_request::line that makes a server with operation_place::shell run this command. Its
/// program is a command_shell.
[[nodiscard]] std::string line_for_shell(word_list command);

/// Passes the requests of all clients to the processes of a server, and their answers back. Each
/// process gets one request at a time. The first is the program; each other one is a copy of it,
/// which starts at its first request. A power loss destroys this, so the clients then wait for
/// their timeout.
class adapter_server {
   public:
    /// In place of a job.
    static constexpr job_id program = 0;

    /// What it needs of its process_actor.
    struct machine {
        std::function<bool()> is_program_running;
        /// Starts the command of the program as a job_options::is_companion.
        std::function<job_id(context&)> start_copy;
        std::function<void(context&, job_id, std::string_view bytes)> write;
        std::function<void(context&, const std::function<void()>&)> run_together;
    };

    /// The workload and the log must outlive this. `name` is that of the server.
    adapter_server(const cluster_workload& workload, std::string name, excuse_log& excuses,
                   machine jobs)
        : workload_(workload), name_(std::move(name)), excuses_(excuses), jobs_(std::move(jobs)) {}

    /// Returns false for a message that is not for it.
    [[nodiscard]] bool receive(context&, const envelope&);

    void on_start() { is_up_ = true; }
    /// Whether the job is a copy of the program.
    [[nodiscard]] bool owns(job_id job) const { return copies_.contains(job); }
    // These require owns(), or `program`.
    void on_line(context&, job_id, output_stream, std::string_view line);
    void on_end(context&, job_id, const program_end&);

   private:
    struct process {
        std::optional<job_id> job{};  ///< nothing for a copy that does not run
        std::deque<op_request> waiting{};
        std::optional<std::uint64_t> current{};  ///< the serial of the request that it has
        std::string output{};                    ///< of the current command of a shell
        std::string last_error{};                ///< its last line of standard error
    };

    [[nodiscard]] process& process_of(job_id);
    void add(context&, op_request, std::uint32_t number);
    void write_next(context&);
    void on_shell_line(context&, process&, std::string_view line);
    template <described Answer>
    void answer(context&, process&, const Answer&);
    void refuse_waiting(context&, process&, const std::string& reason);

    const cluster_workload& workload_;
    std::string name_;
    excuse_log& excuses_;
    stray_lines strays_;
    machine jobs_;
    bool is_up_ = false;
    std::map<std::uint32_t, process> processes_{{1, process{.job = program}}};
    std::map<job_id, std::uint32_t> copies_;  // their numbers
};

}  // namespace partita::detail
