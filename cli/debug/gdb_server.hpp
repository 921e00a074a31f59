#pragma once

#include <map>
#include <optional>
#include <string>

#include <cli/debug/gdb_channel.hpp>
#include <cli/debug/thread_locals.hpp>
#include <partita/processes/inspection.hpp>

namespace partita::cli {

/// Presents one process of a simulated machine to gdb. It refuses to change registers, memory or
/// signals, so that the trial stays the same.
class gdb_server {
   public:
    /// Takes the socket. The machine must be halted, and must exist until end().
    gdb_server(int socket, inspected_machine&, inspected_process, std::int32_t thread, int signal);

    /// Answers the debugger until it lets the program continue, or leaves.
    void serve();
    /// Reports the stop if it concerns the debugger, and then serves it.
    void on_stop(const thread_stop&);
    /// Serves the debugger if the user has interrupted it. Requires: the machine is halted.
    void on_idle();
    /// Tells the debugger that the process is ending. `status` is as from wait().
    void end_process(int status);
    /// Tells the debugger that the process no longer exists, and why.
    void end(const std::string& reason);

   private:
    enum class next_step : std::uint8_t { answers, resumes };

    next_step handle(std::string_view packet);
    [[nodiscard]] std::string answer_query(std::string_view packet);
    [[nodiscard]] std::string take_symbol(std::string_view answer);
    [[nodiscard]] std::string thread_local_address(std::string_view request) const;
    [[nodiscard]] std::string registers() const;
    [[nodiscard]] std::string read_memory(std::string_view range) const;
    [[nodiscard]] std::string set_breakpoint(std::string_view packet);
    [[nodiscard]] std::string thread_list() const;
    void resume(std::string_view actions);
    void report(std::int32_t thread, int signal, std::string_view detail = "");
    void pass_breakpoint(const thread_stop&);
    void detach();
    void send_stops();

    gdb_channel channel_;
    inspected_machine* machine_;  // null once the debugger has left or the process has ended
    inspected_process process_;
    loader_symbols symbols_;
    std::string stop_reply_;
    std::int32_t thread_;  // that the debugger has selected
    std::int32_t stepped_thread_ = 0;
    std::map<std::uint64_t, char> breakpoints_;  // with the bytes that they replace
    /// Also those that were removed, because a child may have inherited them.
    std::map<std::uint64_t, char> all_breakpoints_;
    /// A child of vfork is passing this breakpoint in the memory that it shares.
    std::optional<thread_stop> borrowed_;
};

}  // namespace partita::cli
