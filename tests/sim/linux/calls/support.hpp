#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <climits>
#include <csignal>
#include <cstring>
#include <functional>
#include <string>
#include <vector>

#include "processor.hpp"

// Helpers of the conformance tests. Each test has its own process and an empty working directory
// (main.cpp), so it does not clean up. A test asserts only what holds on Linux 5.10 and later, and
// never an upper bound on time.

// The checks are function calls because they compile much faster than EXPECT_EQ. After a failure,
// they print `errno`.
/// Returns the result of a call as an int, and ends the test if the call fails.
#define OK(...) conformance::require_success({__FILE__, __LINE__, #__VA_ARGS__}, (__VA_ARGS__))
#define FAILS(call, error) conformance::expect_error({__FILE__, __LINE__, #call}, (call), error)
/// Compares two integers or two strings.
#define EQ(actual, ...) \
    conformance::expect_equal({__FILE__, __LINE__, #actual}, actual, __VA_ARGS__)
#define CHECK(...) conformance::expect_true({__FILE__, __LINE__, #__VA_ARGS__}, (__VA_ARGS__))
#define NEEDS_ROOT() \
    if (geteuid() != 0) GTEST_SKIP() << "needs root"

namespace conformance {

struct source_line {
    const char* file;
    int line;
    const char* text;
};
int require_success(const source_line&, long result);
void expect_error(const source_line&, long result, int error);
void expect_equal(const source_line&, __int128 actual, __int128 expected);
void expect_equal(const source_line&, const std::string& actual, const std::string& expected);
void expect_true(const source_line&, bool condition);

constexpr long millisecond = 1'000'000;
constexpr long second = 1'000'000'000;
constexpr std::size_t page = 4096;
constexpr int closed_descriptor = 999;
constexpr pid_t unused_pid = 0x3fffffff;
/// The user and the group that drop_root() takes.
constexpr uid_t plain_user = 65534;
/// The size of the kernel's signal mask, which the raw calls take.
constexpr std::size_t mask_size = 8;
constexpr timespec no_time{0, 0};
constexpr timespec short_time{0, 10 * millisecond};
constexpr timespec malformed_time{0, second};

/// An address at which nothing is mapped.
char* bad_address();
/// Continues as an unprivileged user who owns the working directory.
void drop_root();

// Descriptors and files.
struct pipe_ends {
    int reader;
    int writer;
};
pipe_ends make_pipe(int flags = 0);
/// Writes all of the text with one call.
void put(int descriptor, const std::string& text);
/// Reads once. Returns the name of the error if the call fails.
std::string take(int descriptor, std::size_t size_max = page);
std::string take_all(int descriptor);
/// Makes the descriptor non-blocking and writes until EAGAIN. Returns the number of bytes.
long fill(int descriptor);
/// Bytes in which a lost, repeated or misplaced part shows.
std::string pattern(std::size_t size);
/// Returns a descriptor for reading and writing, positioned after the text.
int create(const std::string& path, const std::string& text = "", int flags = 0);
std::string contents(const std::string& path);
/// Returns the name of the error if the call fails.
std::string link_target(const std::string& path);
std::string working_directory();
/// The sorted names without `.` and `..`, separated by spaces.
std::string listing(const std::string& path);
/// Does not follow a symbolic link.
struct stat status(const std::string& path);
struct stat status(int descriptor);
std::string descriptor_path(int descriptor);
/// The result of an ioctl that returns an int through its argument.
int query(int descriptor, unsigned long request);
/// The events that poll() reports now.
int ready(int descriptor, int events = POLLIN | POLLOUT);
/// Waits for events and returns them.
int await(int descriptor, int events = POLLIN);
bool contains(const std::string& text, const std::string& part);
iovec buffer_of(const std::string&);

// Processes and threads.
using action = std::function<void()>;
/// Forks. The child exits with 0 unless one of its checks fails.
pid_t spawn(const action&);
/// A child that waits until it is killed.
pid_t spawn_idle();
/// Reaps the child. Returns its exit code, or the negated signal that killed it.
int finish(pid_t);
int run_child(const action&);
int run_shell(const std::string& command);

/// A thread that is joined at the end of its scope.
class background {
   public:
    explicit background(action);
    background(const background&) = delete;
    ~background() { join(); }
    void join();

   private:
    action body_;
    pthread_t thread_{};
    bool is_joined_ = false;
};
/// Runs the action in a thread after a nap, so that the caller is probably blocked by then.
background later(action);

// Time.
long now(clockid_t = CLOCK_MONOTONIC);
long to_nanoseconds(const timespec&);
timespec to_timespec(long nanoseconds);
/// Sleeps for longer than a tick of the coarse clocks.
void nap();
/// Returns when the condition holds. The limit of main.cpp bounds the wait.
void eventually(const std::function<bool()>&);
/// Uses processor time, in the program and in the kernel.
void work();

// Signals.
sigset_t signal_set(std::initializer_list<int>);
void block_signal(int signal);
void unblock_signal(int signal);
bool is_blocked(int signal);
bool is_pending(int signal);
/// Waits for a blocked signal.
siginfo_t take_signal(int signal);
void set_handler(int signal, void (*)(int, siginfo_t*, void*), int flags = 0);
/// Installs a handler that records the signal for caught() and last_caught().
void catch_signal(int signal, int flags = 0);
int caught(int signal);
const siginfo_t& last_caught();
/// From now on, a caught SIGALRM arrives every few milliseconds.
void interrupt_repeatedly(int flags = 0);

}  // namespace conformance
