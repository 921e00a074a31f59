#include <cli/debug/gdb_launcher.hpp>

#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>

namespace partita::cli {

gdb_launcher::gdb_launcher(gdb_options options, std::filesystem::path project)
    : options_(std::move(options)), project_(std::move(project)) {
    if (!options_.socket) {
        private_directory_ = "/tmp/partita-gdb-XXXXXX";
        if (::mkdtemp(private_directory_.data()) == nullptr)
            throw failure(std::string("/tmp: ") + std::strerror(errno));
    }
    const std::string path = options_.socket.value_or(private_directory_ + "/socket");
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof address.sun_path)
        throw failure("--listen " + path + ": expected a path of at most 107 bytes");
    path.copy(&address.sun_path[0], path.size());
    listener_ = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (::bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
        throw failure("--listen " + path + ": " + std::strerror(errno));
    path_ = path;
    ::listen(listener_, 1);
}

gdb_launcher::~gdb_launcher() {
    ::close(listener_);
    ::unlink(path_.c_str());
    if (!private_directory_.empty()) ::rmdir(private_directory_.c_str());
    while (gdb_ != 0 && ::waitpid(gdb_, nullptr, 0) < 0 && errno == EINTR) continue;
}

void gdb_launcher::start_gdb(const inspected_process& process) {
    // Libraries and sources in the working directory have its simulated path.
    std::string libraries = project_.string();
    for (const inspected_range& each : process.ranges) {
        const std::string directory = std::filesystem::path(each.file).parent_path();
        if (each.offset == 0 && !directory.empty() &&
            (libraries + ":").find(directory + ":") == std::string::npos)
            libraries += ":" + directory;
    }
    std::vector<std::string> words{"gdb", "-q", "--directory", project_.string()};
    if (options_.is_batch) words.emplace_back("--batch");
    for (const std::string& each :
         {"set sysroot " + process.root, "set solib-search-path " + libraries,
          std::string("set can-use-hw-watchpoints 0"), std::string("set remotetimeout 3600"),
          "target remote " + path_}) {
        // A line end in the name of a directory would begin another command.
        if (each.find('\n') == std::string::npos) words.insert(words.end(), {"-ex", each});
    }
    for (const std::string& each : options_.commands) words.insert(words.end(), {"-ex", each});
    words.push_back(process.executable);
    std::vector<char*> arguments;
    arguments.reserve(words.size() + 1);
    for (std::string& each : words) arguments.push_back(each.data());
    arguments.push_back(nullptr);
    if (const int error =
            ::posix_spawnp(&gdb_, "gdb", nullptr, nullptr, arguments.data(), environ)) {
        gdb_ = 0;
        throw failure(std::string("cannot start gdb: ") + std::strerror(error));
    }
    // Ctrl-C belongs to gdb, which passes it on.
    std::signal(SIGINT, SIG_IGN);
}

int gdb_launcher::connect(const inspected_process& process) {
    constexpr int wait_ms = 100;
    if (options_.socket) {
        complain("waiting for a debugger: gdb " + process.executable + " -ex 'target remote " +
                 path_ + "'");
    } else {
        start_gdb(process);
    }
    for (pollfd watch{listener_, POLLIN, 0}; ::poll(&watch, 1, wait_ms) != 1;) {
        if (gdb_ == 0 || ::waitpid(gdb_, nullptr, WNOHANG) != gdb_) continue;
        gdb_ = 0;
        throw failure("gdb has ended before it connected");
    }
    return ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
}

}  // namespace partita::cli
