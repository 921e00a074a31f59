#include <cli/campaign/processes.hpp>

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <exception>
#include <set>
#include <system_error>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {
namespace {

[[noreturn]] void run_child(const std::function<void(std::uint64_t)>& body, std::uint64_t number) {
    try {
        body(number);
        ::_exit(exit_code::holds);
    } catch (const interrupted&) {
        ::_exit(exit_code::inconclusive);
    } catch (const std::exception& error) {
        complain(error.what());
        ::_exit(exit_code::bad_input);
    }
}

/// The running child processes.
class process_group {
   public:
    process_group() = default;
    process_group(const process_group&) = delete;
    process_group& operator=(const process_group&) = delete;
    ~process_group() {
        for (const pid_t each : running_) ::kill(each, SIGTERM);
        while (!running_.empty()) (void)wait_for_one();
    }

    [[nodiscard]] std::size_t size() const { return running_.size(); }

    void start(const std::function<void(std::uint64_t)>& body, std::uint64_t number) {
        const pid_t process = ::fork();
        if (process < 0) throw std::system_error(errno, std::generic_category(), "fork");
        if (process == 0) run_child(body, number);
        running_.insert(process);
    }

    /// Waits for a child and returns whether it succeeded. Returns true early on a signal.
    bool wait_for_one() {
        int status = 0;
        const pid_t child = ::waitpid(-1, &status, 0);
        if (child < 0) {
            if (errno == ECHILD) running_.clear();  // reaped elsewhere
            return true;
        }
        running_.erase(child);
        return WIFEXITED(status) && WEXITSTATUS(status) == exit_code::holds;
    }

   private:
    std::set<pid_t> running_;
};

}  // namespace

std::uint64_t run_in_processes(std::uint64_t count, std::uint64_t jobs,
                               const std::function<void(std::uint64_t)>& body) {
    finish_output();  // otherwise each child would print the buffered output
    process_group processes;
    std::uint64_t failed = 0;
    for (std::uint64_t next = 0; next < count || processes.size() != 0;) {
        if (interruptions::came() != 0) throw interrupted{};
        if (next < count && processes.size() < jobs) {
            processes.start(body, next++);
        } else {
            failed += processes.wait_for_one() ? 0 : 1;
        }
    }
    return failed;
}

}  // namespace partita::cli
