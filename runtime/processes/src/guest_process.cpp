#include "guest_process.hpp"

#include <fcntl.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include <partita/runtime/node.hpp>
#include <partita/text/quote.hpp>

namespace partita {
namespace detail {
namespace {

namespace fs = std::filesystem;

/// The twin that checks determinism has another environment, and gets the original values under
/// other names.
std::string original_variable(const std::string& name, const char* fallback) {
    const char* value = std::getenv(("PARTITA_ORIGINAL_" + name).c_str());
    if (value == nullptr && std::getenv("PARTITA_TWIN") == nullptr)
        value = std::getenv(name.c_str());
    return value != nullptr ? value : fallback;
}

std::string search_path() { return original_variable("PATH", "/usr/bin:/bin"); }

result<std::string> find_executable(const program& target) {
    if (target.command.empty()) return fail(error_code::bad_input, "expected a program");
    const std::string& name = target.command.front();
    const bool is_path = name.find('/') != std::string::npos;
    std::istringstream folders(is_path ? ":" : search_path());
    std::error_code ignored;
    for (std::string folder; std::getline(folders, folder, ':');) {
        const fs::path file = directory_of(target) / (fs::path(folder) / name);
        if (!fs::is_regular_file(file, ignored)) continue;
        if (access(file.c_str(), R_OK | X_OK) == 0) return (fs::path(folder) / name).string();
        if (is_path) return fail(error_code::bad_input, shown(name) + " is not executable");
    }
    return fail(error_code::not_found, "no program " + shown(name) + (is_path ? "" : " in PATH"));
}

std::vector<char*> pointers_to(std::vector<std::string>& words) {
    std::vector<char*> pointers;
    pointers.reserve(words.size() + 1);
    for (std::string& each : words) pointers.push_back(each.data());
    pointers.push_back(nullptr);
    return pointers;
}

[[noreturn]] void become_guest(int socket, int parent, char** arguments, char** environment) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
    setpgid(0, 0);
    dup2(socket, guest::control_descriptor);
    fcntl(guest::control_descriptor, F_SETFD, 0);
    closefrom(guest::control_descriptor + 1);
    for (int number = 0; number < guest::control_descriptor; ++number) close(number);
    // Each of the node's files takes a descriptor.
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    const int file = memfd_create("partita-node", MFD_CLOEXEC);
    const std::string_view image = guest_image();
    if (write(file, image.data(), image.size()) > 0) fexecve(file, arguments, environment);
    _exit(1);
}

[[noreturn]] void lose_process() {
    cannot_simulate("process lost: the system ended the node's process or did not start it");
}

}  // namespace

#ifndef __x86_64__
std::string_view guest_image() { return {}; }
std::string_view system_call_name(long) { return {}; }
#endif

void cannot_simulate(std::string reason) {
    static thread_local std::string text;
    text = std::move(reason);
    throw bound_reached{text};
}

std::string directory_of(const program& target) {
    std::error_code ignored;
    return fs::canonical(original_path(target.directory), ignored).string();
}

guest_process::guest_process() : parent_(getpid()) {}

guest_process::guest_process(const program& target) : guest_process() {
    const auto executable = find_executable(target);
    if (!executable) cannot_simulate("no program: " + executable.error().message);
    std::vector<std::string> words{*executable};
    words.insert(words.end(), target.command.begin(), target.command.end());
    std::vector<std::string> variables{"PATH=" + search_path(),
                                       "HOME=" + original_variable("HOME", "/"), "LANG=C.UTF-8",
                                       "TZ=UTC", "PYTHONDONTWRITEBYTECODE=1"};
    std::vector<char*> arguments = pointers_to(words);
    std::vector<char*> environment = pointers_to(variables);
    const int other_end = open_socket();
    group_ = ::fork();
    if (group_ == 0) become_guest(other_end, parent_, arguments.data(), environment.data());
    close(other_end);
    if (group_ > 0) setpgid(group_, group_);
}

guest_process::~guest_process() {
    if (group_ > 0 && parent_ == getpid()) {
        kill(-group_, SIGKILL);
        while (waitpid(-group_, nullptr, 0) > 0 || errno == EINTR) continue;
    }
    close(socket_);
}

void guest_process::reap() const {
    while (waitpid(-group_, nullptr, WNOHANG) > 0) continue;
}

int guest_process::open_socket() {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) lose_process();
    socket_ = ends[0];
    return ends[1];
}

std::unique_ptr<guest_process> guest_process::fork() const {
    std::unique_ptr<guest_process> child(new guest_process);
    const int other_end = child->open_socket();
    char byte = 0;
    iovec part{&byte, 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_len = CMSG_LEN(sizeof(int));
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    std::memcpy(CMSG_DATA(header), &other_end, sizeof other_end);
    sendmsg(socket_, &message, MSG_NOSIGNAL);
    close(other_end);
    std::string data;
    child->group_ = static_cast<int>(child->receive(data).number);
    return child;
}

std::unique_ptr<guest_process> guest_process::from_snapshot(const program& target,
                                                            const std::string& setup) {
    constexpr std::size_t snapshots_max = 128;
    // Per thread, because a guest dies with the thread that started it.
    static thread_local std::map<std::string, std::unique_ptr<guest_process>> snapshots;
    if (!snapshots.empty() && snapshots.begin()->second->parent_ != getpid()) snapshots.clear();
    const std::string key = shell_line(target.command) + '\0' + setup;
    if (!snapshots.contains(key)) {
        auto process = std::make_unique<guest_process>(target);
        process->send_encoded(setup);
        std::string data;
        if (process->receive(data).number == 0) return process;
        if (snapshots.size() == snapshots_max) snapshots.erase(snapshots.begin());
        snapshots[key] = std::move(process);
    }
    return snapshots[key]->fork();
}

std::string_view guest_process::take(std::size_t size) {
    while (incoming_.size() - position_ < size) {
        incoming_.erase(0, std::exchange(position_, 0));
        std::array<char, 1 << 14> buffer;
        const ssize_t count = read(socket_, buffer.data(), buffer.size());
        if (count > 0) {
            incoming_.append(buffer.data(), static_cast<std::size_t>(count));
        } else if (count == 0 || errno != EINTR) {
            lose_process();
        }
    }
    position_ += size;
    return {incoming_.data() + position_ - size, size};
}

guest::record guest_process::receive(std::string& data) {
    for (std::string_view rest = outgoing_; !rest.empty();) {
        const ssize_t count = ::send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
        if (count < 0 && errno != EINTR) lose_process();
        rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
    outgoing_.clear();
    guest::record header;
    std::memcpy(&header, take(sizeof header).data(), sizeof header);
    if (header.size > guest::record_bytes_max) lose_process();
    data = take(header.size);
    return header;
}

}  // namespace detail

std::string original_path(const std::string& path) {
    const char* const directory = std::getenv("PARTITA_ORIGINAL_DIRECTORY");
    return directory == nullptr ? path : (std::filesystem::path(directory) / path).string();
}

result<void> check_program(const program& target) {
    if (detail::guest_image().empty())
        return fail(error_code::unsupported, "unchanged programs run only on x86-64 Linux");
    // A system that allows filters rejects only the null pointer.
    if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) == 0 || errno != EFAULT)
        return fail(error_code::unsupported,
                    "this system forbids seccomp filters, which unchanged programs need");
    const auto executable = detail::find_executable(target);
    if (!executable) return tl::unexpected(executable.error());
    std::string start(256, '\0');
    std::ifstream(std::filesystem::path(detail::directory_of(target)) / *executable)
        .read(start.data(), std::ssize(start));
    if (start.starts_with("\177ELF\2") && start[18] == '\x3e') return {};
    if (start.starts_with("#!")) {
        std::string interpreter;
        std::istringstream(start.substr(2, start.find_first_of("\n\0", 0, 2) - 2)) >> interpreter;
        const auto file = std::filesystem::path(detail::directory_of(target)) / interpreter;
        if (!interpreter.empty() && access(file.c_str(), X_OK) == 0) return {};
        return fail(error_code::not_found,
                    shown(target.command.front()) + ": no interpreter " + shown(interpreter));
    }
    return fail(error_code::bad_input, shown(target.command.front()) +
                                           " is neither a script with #! nor an x86-64 executable");
}

}  // namespace partita
