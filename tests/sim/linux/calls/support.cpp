#include "support.hpp"

#include <grp.h>

namespace conformance {
namespace {

std::atomic<int> caught_counts[NSIG];
siginfo_t caught_info;

std::string error_name(int error) {
    const char* name = strerrorname_np(error);
    return name != nullptr ? name : std::to_string(error);
}

void report(const source_line& source, const std::string& message) {
    ADD_FAILURE_AT(source.file, source.line) << source.text << ": " << message;
}

std::string result_text(long result) {
    return std::to_string(result) + (result == -1 ? " (" + error_name(errno) + ")" : "");
}

std::string excerpt(const std::string& text) {
    constexpr std::size_t shown_max = 200;
    return testing::PrintToString(text.substr(0, shown_max)) + " (" + std::to_string(text.size()) +
           " bytes)";
}

}  // namespace

int require_success(const source_line& source, long result) {
    if (result >= 0) return static_cast<int>(result);
    report(source, "returned " + result_text(result));
    _exit(1);
}

void expect_error(const source_line& source, long result, int error) {
    if (result == -1 && errno == error) return;
    report(source, "returned " + result_text(result) + ", expected " + error_name(error));
}

void expect_equal(const source_line& source, __int128 actual, __int128 expected) {
    if (actual == expected) return;
    report(source, "is " + result_text(static_cast<long>(actual)) + ", expected " +
                       std::to_string(static_cast<long>(expected)));
}

void expect_equal(const source_line& source, const std::string& actual,
                  const std::string& expected) {
    if (actual != expected)
        report(source, "is " + excerpt(actual) + ", expected " + excerpt(expected));
}

void expect_true(const source_line& source, bool condition) {
    if (!condition) report(source, "is false; errno is " + error_name(errno));
}

char* bad_address() { return reinterpret_cast<char*>(page / 2); }

void drop_root() {
    if (geteuid() != 0) return;
    OK(chown(".", plain_user, plain_user));
    OK(setgroups(0, nullptr));
    OK(setresgid(plain_user, plain_user, plain_user));
    OK(setresuid(plain_user, plain_user, plain_user));
    OK(prctl(PR_SET_DUMPABLE, 1));  // otherwise /proc/self belongs to root
}

pipe_ends make_pipe(int flags) {
    int ends[2];
    OK(pipe2(ends, flags));
    return {ends[0], ends[1]};
}

void put(int descriptor, const std::string& text) {
    EQ(write(descriptor, text.data(), text.size()), text.size());
}

std::string take(int descriptor, std::size_t size_max) {
    std::string text(size_max, '\0');
    const long size = read(descriptor, text.data(), size_max);
    return size < 0 ? error_name(errno) : text.substr(0, static_cast<std::size_t>(size));
}

std::string take_all(int descriptor) {
    std::string text;
    char part[16 * page];
    for (;;) {
        const long size = read(descriptor, part, sizeof part);
        if (size <= 0) return size < 0 ? text + error_name(errno) : text;
        text.append(part, static_cast<std::size_t>(size));
    }
}

long fill(int descriptor) {
    OK(fcntl(descriptor, F_SETFL, O_NONBLOCK));
    const std::string part(16 * page, 'x');
    for (long total = 0;;) {
        const long size = write(descriptor, part.data(), part.size());
        if (size < 0) {
            FAILS(size, EAGAIN);
            return total;
        }
        total += size;
    }
}

std::string pattern(std::size_t size) {
    std::string text;
    for (long number = 0; text.size() < size; ++number) text += std::to_string(number) + ' ';
    return text.substr(0, size);
}

int create(const std::string& path, const std::string& text, int flags) {
    const int file = OK(open(path.c_str(), O_CREAT | O_TRUNC | O_RDWR | flags, 0666));
    if (!text.empty()) put(file, text);
    return file;
}

std::string contents(const std::string& path) {
    const int file = open(path.c_str(), O_RDONLY);
    if (file < 0) return error_name(errno);
    std::string text = take_all(file);
    close(file);
    return text;
}

std::string link_target(const std::string& path) {
    char text[PATH_MAX];
    const long size = readlink(path.c_str(), text, sizeof text);
    return size < 0 ? error_name(errno) : std::string(text, static_cast<std::size_t>(size));
}

std::string working_directory() {
    char text[PATH_MAX];
    return SYS(getcwd, text, sizeof text) < 0 ? error_name(errno) : text;
}

std::string listing(const std::string& path) {
    DIR* directory = opendir(path.c_str());
    if (directory == nullptr) return error_name(errno);
    std::vector<std::string> names;
    while (const dirent* entry = readdir(directory)) names.emplace_back(entry->d_name);
    closedir(directory);
    std::sort(names.begin(), names.end());
    std::string text;
    for (const std::string& name : names) {
        if (name != "." && name != "..") text += (text.empty() ? "" : " ") + name;
    }
    return text;
}

struct stat status(const std::string& path) {
    struct stat result {};
    SCOPED_TRACE(path);
    OK(lstat(path.c_str(), &result));
    return result;
}

struct stat status(int descriptor) {
    struct stat result {};
    OK(SYS(fstat, descriptor, &result));
    return result;
}

std::string descriptor_path(int descriptor) {
    return "/proc/self/fd/" + std::to_string(descriptor);
}

int query(int descriptor, unsigned long request) {
    int value = -1;
    EQ(ioctl(descriptor, request, &value), 0);
    return value;
}

int ready(int descriptor, int events) {
    pollfd request{descriptor, static_cast<short>(events), 0};
    OK(poll(&request, 1, 0));
    return request.revents;
}

int await(int descriptor, int events) {
    pollfd request{descriptor, static_cast<short>(events), 0};
    OK(poll(&request, 1, -1));
    return request.revents;
}

bool contains(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

iovec buffer_of(const std::string& text) { return {const_cast<char*>(text.data()), text.size()}; }

pid_t spawn(const action& body) {
    const pid_t child = OK(fork());
    if (child != 0) return child;
    const bool had_failure = testing::Test::HasFailure();
    body();
    _exit(!had_failure && testing::Test::HasFailure() ? 1 : 0);
}

pid_t spawn_idle() {
    return spawn([] {
        for (;;) pause();
    });
}

int finish(pid_t child) {
    int code = 0;
    EQ(TEMP_FAILURE_RETRY(waitpid(child, &code, __WALL)), child);
    return WIFEXITED(code) ? WEXITSTATUS(code) : -WTERMSIG(code);
}

int run_child(const action& body) { return finish(spawn(body)); }

int run_shell(const std::string& command) {
    return run_child([&] { OK(execl("/bin/sh", "sh", "-c", command.c_str(), nullptr)); });
}

background::background(action body) : body_(std::move(body)) {
    const auto start = [](void* self) -> void* {
        static_cast<background*>(self)->body_();
        return nullptr;
    };
    EQ(pthread_create(&thread_, nullptr, start, this), 0);
}

void background::join() {
    if (!std::exchange(is_joined_, true)) EQ(pthread_join(thread_, nullptr), 0);
}

background later(action body) {
    return background([body = std::move(body)] {
        nap();
        body();
    });
}

long now(clockid_t clock) {
    timespec time{};
    OK(clock_gettime(clock, &time));
    return to_nanoseconds(time);
}

long to_nanoseconds(const timespec& time) { return time.tv_sec * second + time.tv_nsec; }

timespec to_timespec(long nanoseconds) { return {nanoseconds / second, nanoseconds % second}; }

void nap() {
    timespec rest{0, 25 * millisecond};
    while (nanosleep(&rest, &rest) != 0) continue;
}

void eventually(const std::function<bool()>& condition) {
    while (!condition()) nap();
}

void work() {
    for (int round = 0; round < 100; ++round) {
        now();
        getppid();
    }
}

sigset_t signal_set(std::initializer_list<int> signals) {
    sigset_t set;
    sigemptyset(&set);
    for (const int signal : signals) sigaddset(&set, signal);
    return set;
}

void block_signal(int signal) {
    const sigset_t set = signal_set({signal});
    OK(sigprocmask(SIG_BLOCK, &set, nullptr));
}

void unblock_signal(int signal) {
    const sigset_t set = signal_set({signal});
    OK(sigprocmask(SIG_UNBLOCK, &set, nullptr));
}

bool is_blocked(int signal) {
    sigset_t set;
    OK(sigprocmask(SIG_BLOCK, nullptr, &set));
    return sigismember(&set, signal) == 1;
}

bool is_pending(int signal) {
    sigset_t set;
    OK(sigpending(&set));
    return sigismember(&set, signal) == 1;
}

siginfo_t take_signal(int signal) {
    const sigset_t set = signal_set({signal});
    siginfo_t info{};
    EQ(SYS(rt_sigtimedwait, &set, &info, nullptr, mask_size), signal);
    return info;
}

void set_handler(int signal, void (*handler)(int, siginfo_t*, void*), int flags) {
    struct sigaction disposition {};
    disposition.sa_sigaction = handler;
    disposition.sa_flags = flags | SA_SIGINFO;
    OK(sigaction(signal, &disposition, nullptr));
}

void catch_signal(int signal, int flags) {
    const auto record = [](int number, siginfo_t* info, void*) {
        caught_info = *info;
        ++caught_counts[number];
    };
    set_handler(signal, record, flags);
}

int caught(int signal) { return caught_counts[signal]; }

const siginfo_t& last_caught() { return caught_info; }

void interrupt_repeatedly(int flags) {
    catch_signal(SIGALRM, flags);
    const itimerval period{{0, 5000}, {0, 5000}};
    OK(setitimer(ITIMER_REAL, &period, nullptr));
}

}  // namespace conformance
