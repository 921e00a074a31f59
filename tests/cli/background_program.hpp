#pragma once

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "program_runs.hpp"

namespace partita::test {

/// Polls until `holds` returns true. Returns false after a timeout that no healthy machine reaches.
inline bool becomes_true(const std::function<bool()>& holds) {
    for (int waited = 0; waited < 12'000; ++waited) {
        if (holds()) return true;
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return false;
}

/// Expects that all of these processes end.
inline void expect_all_exited(const std::vector<pid_t>& processes) {
    for (const pid_t each : processes) {
        EXPECT_TRUE(becomes_true([each] { return ::kill(each, 0) != 0; })) << each;
    }
}

/// Runs the program in its own process during a test. The destructor kills it.
class background_program {
   public:
    background_program(const test_directory& here, const std::string& name,
                       std::vector<std::string> words)
        : background_program(here, name, [&words] {
              std::vector<char*> arguments{const_cast<char*>("partita")};
              for (std::string& word : words) arguments.push_back(word.data());
              arguments.push_back(nullptr);
              ::execv(program, arguments.data());
              return 127;
          }) {}
    /// Runs the function `main` instead of the program.
    background_program(const test_directory& here, const std::string& name,
                       const std::function<int()>& main)
        : out_(here / (name + ".out")), err_(here / (name + ".err")) {
        process_ = ::fork();
        if (process_ != 0) return;
        redirect(STDOUT_FILENO, out_);
        redirect(STDERR_FILENO, err_);
        ::signal(SIGINT, SIG_DFL);  // a background test run inherits SIG_IGN
        const int code = ::chdir((here / "").c_str()) == 0 ? main() : 127;
        std::cout.flush();
        ::_exit(code);
    }
    ~background_program() {
        if (process_ <= 0) return;
        ::kill(process_, SIGKILL);
        ::waitpid(process_, nullptr, 0);
    }
    background_program(const background_program&) = delete;
    background_program& operator=(const background_program&) = delete;

    [[nodiscard]] pid_t process() const { return process_; }
    [[nodiscard]] std::string out() const { return text_of(out_); }
    [[nodiscard]] std::string err() const { return text_of(err_); }
    [[nodiscard]] bool prints(const std::string& part) const {
        return becomes_true([&] { return contains(out(), part); });
    }
    [[nodiscard]] bool prints_error(const std::string& part) const {
        return becomes_true([&] { return contains(err(), part); });
    }
    void signal(int number) const { ::kill(process_, number); }

    /// Waits for the program to exit. The code is -1 if a signal ended it.
    [[nodiscard]] program_run end() {
        int status = 0;
        const bool ended =
            becomes_true([&] { return ::waitpid(process_, &status, WNOHANG) == process_; });
        if (!ended) return {-2, out(), err()};
        process_ = -1;
        return {WIFEXITED(status) ? WEXITSTATUS(status) : -1, out(), err()};
    }

    [[nodiscard]] std::vector<pid_t> children() const {
        const std::string list =
            "/proc/" + std::to_string(process_) + "/task/" + std::to_string(process_) + "/children";
        std::istringstream in(text_of(list));
        return {std::istream_iterator<pid_t>(in), {}};
    }

    /// The process of a node of a cluster that this program runs.
    [[nodiscard]] std::optional<pid_t> process_of(const std::string& node) const {
        for (const pid_t each : children()) {
            const std::string name = text_of("/proc/" + std::to_string(each) + "/comm");
            if (name == "partita " + node + "\n") return each;
        }
        return std::nullopt;
    }

   private:
    static void redirect(int descriptor, const std::filesystem::path& file) {
        const int opened = ::open(file.c_str(), O_CREAT | O_TRUNC | O_WRONLY, 0600);
        ::dup2(opened, descriptor);
        ::close(opened);
    }
    std::filesystem::path out_;
    std::filesystem::path err_;
    pid_t process_ = -1;
};

}  // namespace partita::test
