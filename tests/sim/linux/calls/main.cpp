// Runs each test in its own process and directory, below the working directory. Prints one line per
// test. Of GoogleTest's flags, --gtest_filter and --gtest_list_tests apply.
#include <fnmatch.h>

#include <filesystem>
#include <sstream>

#include "support.hpp"

namespace conformance {
namespace {

constexpr unsigned test_seconds_max = 60;
constexpr int skipped_code = 77;

class failure_printer : public testing::EmptyTestEventListener {
    void OnTestPartResult(const testing::TestPartResult& result) override {
        if (!result.failed()) return;
        const char* file = result.file_name() != nullptr ? basename(result.file_name()) : "";
        dprintf(STDOUT_FILENO, "%s:%d: %s\n", file, result.line_number(), result.message());
    }
};

bool matches_any(const std::string& name, const std::string& patterns) {
    std::istringstream stream(patterns);
    for (std::string each; std::getline(stream, each, ':');) {
        if (fnmatch(each.c_str(), name.c_str(), 0) == 0) return true;
    }
    return false;
}

bool is_selected(const std::string& name) {
    const std::string filter = GTEST_FLAG_GET(filter);
    const std::size_t dash = filter.find('-');
    if (dash != std::string::npos && matches_any(name, filter.substr(dash + 1))) return false;
    return dash == 0 || matches_any(name, filter.substr(0, dash));
}

/// Removes what the process has inherited from the program that started the tests.
void reset_process() {
    OK(setpgid(0, 0));
    OK(dup2(OK(open("/dev/null", O_RDONLY)), STDIN_FILENO));
    closefrom(STDERR_FILENO + 1);
    umask(022);
    for (int number = 1; number < NSIG; ++number) signal(number, SIG_DFL);
    const sigset_t empty = signal_set({});
    OK(sigprocmask(SIG_SETMASK, &empty, nullptr));
    const rlimit no_core{0, 0};
    OK(setrlimit(RLIMIT_CORE, &no_core));
}

void remove_tree(const std::filesystem::path& path) {
    if (is_directory(symlink_status(path))) {
        chmod(path.c_str(), 0700);
        for (const auto& entry : std::filesystem::directory_iterator(path)) remove_tree(entry);
    }
    remove(path.c_str());
}

/// Returns false if the test fails.
bool run_test(const std::string& name) {
    char directory[] = "calls-XXXXXX";
    if (mkdtemp(directory) == nullptr) OK(-1);
    const pid_t child = spawn([&] {
        OK(chdir(directory));
        reset_process();
        GTEST_FLAG_SET(filter, name);
        if (RUN_ALL_TESTS() != 0) _exit(1);
        _exit(testing::UnitTest::GetInstance()->skipped_test_count() > 0 ? skipped_code : 0);
    });
    alarm(test_seconds_max);
    siginfo_t info{};
    const bool has_ended = waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOWAIT) == 0;
    alarm(0);
    kill(-child, SIGKILL);  // also the processes that the test has left
    const int code = finish(child);
    while (waitpid(-child, nullptr, __WALL) > 0) continue;
    remove_tree(directory);
    const bool has_failed = code != 0 && code != skipped_code;
    const char* label = has_failed ? " FAILED " : code == 0 ? "      OK" : "SKIPPED ";
    const char* reason = !has_ended ? "timed out" : code < 0 ? strsignal(-code) : "";
    dprintf(STDOUT_FILENO, "[ %s ] %s %s\n", label, name.c_str(), reason);
    return !has_failed;
}

}  // namespace
}  // namespace conformance

int main(int count, char** arguments) {
    testing::InitGoogleTest(&count, arguments);
    if (GTEST_FLAG_GET(list_tests)) return RUN_ALL_TESTS();
    testing::UnitTest& tests = *testing::UnitTest::GetInstance();
    delete tests.listeners().Release(tests.listeners().default_result_printer());
    tests.listeners().Append(new conformance::failure_printer);
    conformance::catch_signal(SIGALRM);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    int total = 0;
    int failures = 0;
    for (int subject = 0; subject < tests.total_test_suite_count(); ++subject) {
        const testing::TestSuite& suite = *tests.GetTestSuite(subject);
        for (int index = 0; index < suite.total_test_count(); ++index) {
            const auto name = std::string(suite.name()) + "." + suite.GetTestInfo(index)->name();
            if (!conformance::is_selected(name)) continue;
            ++total;
            if (!conformance::run_test(name)) ++failures;
        }
    }
    dprintf(STDOUT_FILENO, "%d tests, %d failed\n", total, failures);
    return total > 0 && failures == 0 ? 0 : 1;
}
