#include "guest_start.hpp"

#include <fcntl.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <string>
#include <string_view>
#include <system_error>

#include "../../protocol/machine_records.hpp"
#include "../output/job_output.hpp"
#include "descriptor_passing.hpp"
#include "guest_process.hpp"

namespace partita::detail {
namespace {

enum class start_step : std::uint8_t { none, fork, create_file, write_file, execute };

/// The child of vfork() shares the memory of its parent, and reports its failure here.
struct start_failure {
    volatile start_step step = start_step::none;
    volatile int error = 0;
};

/// With vm.memfd_noexec=1, only a file that asks for it is executable. Before Linux 6.3 all are,
/// and the flag is unknown.
int create_executable_file() {
    constexpr unsigned is_executable = 0x10;  // MFD_EXEC
    const int file = memfd_create("partita-node", MFD_CLOEXEC | is_executable);
    return file >= 0 || errno != EINVAL ? file : memfd_create("partita-node", MFD_CLOEXEC);
}

/// Sets errno if it fails.
bool write_image(int file) {
    std::string_view rest = guest_image();
    // Linux would end this process with SIGXFSZ.
    if (rlimit size{}; getrlimit(RLIMIT_FSIZE, &size) == 0 && size.rlim_cur < rest.size()) {
        errno = EFBIG;
        return false;
    }
    while (!rest.empty()) {
        const ssize_t count = write(file, rest.data(), rest.size());
        if (count <= 0) return false;
        rest.remove_prefix(static_cast<std::size_t>(count));
    }
    return true;
}

/// The guest kernel as a file in memory. Writing it takes a tenth of a short trial, so it is kept.
class image_file {
   public:
    image_file() = default;
    image_file(const image_file&) = delete;
    image_file& operator=(const image_file&) = delete;
    ~image_file() {
        if (is_open()) close(descriptor_);
    }

    /// Writes the file unless it is open. Returns the step that has failed and set errno, if any.
    start_step open() {
        if (is_open()) return start_step::none;
        const owned_descriptor file(create_executable_file());
        if (!file) return start_step::create_file;
        if (!write_image(*file)) return start_step::write_file;
        // become_guest() replaces the lower numbers.
        descriptor_ = fcntl(*file, F_DUPFD_CLOEXEC, protocol::control_descriptor + 1);
        if (descriptor_ >= 0 && fstat(descriptor_, &status_) == 0) return start_step::none;
        errno = EMFILE;  // Linux reports a limit below that number as EINVAL.
        return start_step::create_file;
    }

    [[nodiscard]] int descriptor() const { return descriptor_; }

   private:
    /// A fork may have closed all descriptors, and given this number to another file.
    [[nodiscard]] bool is_open() const {
        struct stat status {};
        return descriptor_ >= 0 && fstat(descriptor_, &status) == 0 &&
               status.st_dev == status_.st_dev && status.st_ino == status_.st_ino;
    }

    int descriptor_ = -1;
    struct stat status_ {};
};

struct guest_descriptors {
    int image;
    int socket;
};

[[noreturn]] void become_guest(guest_descriptors inherited, int parent, start_failure& failure) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
    setpgid(0, 0);
    dup2(inherited.socket, protocol::control_descriptor);
    fcntl(protocol::control_descriptor, F_SETFD, 0);
    // Only now, because the socket may have had this number.
    constexpr int image = 0;
    dup3(inherited.image, image, O_CLOEXEC);
    closefrom(protocol::control_descriptor + 1);
    for (int number = image + 1; number < protocol::control_descriptor; ++number) close(number);
    // Each of the node's files takes a descriptor.
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    std::array name{const_cast<char*>("partita-node"), static_cast<char*>(nullptr)};
    fexecve(image, name.data(), &name.back());
    failure.step = start_step::execute;
    failure.error = errno;
    _exit(1);
}

/// The cost of fork() grows with the memory of the caller, which holds earlier trials. The child
/// only makes system calls. Returns its id, or -1.
[[gnu::noinline]] int fork_guest(guest_descriptors inherited, int parent, start_failure& failure) {
    // NOLINTBEGIN(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork)
    const int child = ::vfork();
    if (child == 0) become_guest(inherited, parent, failure);
    // NOLINTEND(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork)
    return child;
}

/// Returns its status, or 0 if this process ignores SIGCHLD and so cannot learn that.
int reap_guest(int child) {
    int status = 0;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
    return status;
}

std::string start_failure_text(start_step step, int error) {
    const std::string cause = " (" + std::generic_category().message(error) + "); ";
    if (step == start_step::fork)
        return "this system refuses another process" + cause +
               "raise `ulimit -u` or the container's limit on processes";
    if (step == start_step::write_file)
        return "this system refuses a file in memory" + cause +
               "raise `ulimit -f` or the container's limit on memory";
    if (error == EMFILE)
        return "this system refuses a file in memory" + cause + "raise `ulimit -n`";
    // That is how Linux reports this setting.
    if (step == start_step::create_file && error == EACCES)
        return "this system forbids executable files in memory (vm.memfd_noexec=2), which "
               "unchanged programs need; run `sysctl vm.memfd_noexec=1` as root, outside any "
               "container";
    if (step == start_step::create_file)
        return "this system refuses memfd_create" + cause +
               "allow that call in the sandbox or the container's seccomp profile";
    return "this system refuses to execute a file in memory" + cause +
           "allow execveat of a memfd in the sandbox, or in the policy of SELinux or AppArmor";
}

/// Linux cannot return an error from an execve() that has replaced the memory, so it sends SIGSEGV.
std::string early_death_text(int signal) {
    if (signal == SIGSEGV)
        return "this system cannot load the guest kernel at its address, 0x7ff000000000; use "
               "Linux itself or a whole virtual machine, not an emulator of single programs";
    return "this system ends the guest kernel with " + signal_name(signal) +
           " at its start; allow memfd_create and execveat in the sandbox or the security policy";
}

/// Only an address that is out of range makes a mapping of no memory fail in this way.
bool has_kernel_address() {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the address is fixed
    void* const address = reinterpret_cast<void*>(protocol::kernel_address);
    constexpr int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
    void* const page = mmap(address, 1, PROT_NONE, flags | MAP_FIXED_NOREPLACE, -1, 0);
    if (page == MAP_FAILED) return errno != ENOMEM;
    munmap(page, 1);
    // A system that does not know the flag takes the address for a hint, and our stack is highest.
    return page == address || __builtin_frame_address(0) > address;
}

/// Returns the signal with which a sandbox ends a process for memfd_create(), or 0.
[[gnu::noinline]] int signal_for_file_in_memory() {
    // NOLINTBEGIN(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork)
    const int child = ::vfork();
    if (child == 0) _exit(create_executable_file() < 0 ? 1 : 0);
    // NOLINTEND(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork)
    const int status = child > 0 ? reap_guest(child) : 0;
    return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

/// A guest kernel reserves its heap and then reads its configuration. It exits at the end of its
/// input, and has written a record before that only if the heap was refused.
result<void> try_guest_start() {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return fail(error_code::unsupported,
                    "this system refuses a pair of sockets (" +
                        std::generic_category().message(errno) +
                        "); raise `ulimit -n`, or allow socketpair in the sandbox");
    shutdown(ends[0], SHUT_WR);
    const result<int> child = spawn_guest(ends[1]);
    const int status = child ? reap_guest(*child) : 0;
    char byte = 0;
    const bool lacks_heap = recv(ends[0], &byte, 1, MSG_DONTWAIT) > 0;
    for (const int each : ends) close(each);
    if (!child) return tl::unexpected(child.error());
    if (WIFSIGNALED(status))
        return fail(error_code::unsupported, early_death_text(WTERMSIG(status)));
    if (lacks_heap)
        return fail(error_code::unsupported,
                    "this system refuses the 1 GiB of address space that each node reserves; "
                    "raise `ulimit -v` and `ulimit -d`, or run `sysctl vm.overcommit_memory=0`");
    return {};
}

}  // namespace

result<int> spawn_guest(int socket) {
    static thread_local image_file image;
    if (const start_step step = image.open(); step != start_step::none)
        return fail(error_code::unsupported, start_failure_text(step, errno));
    start_failure failure;
    const int child =
        fork_guest({.image = image.descriptor(), .socket = socket}, getpid(), failure);
    if (child < 0)
        return fail(error_code::unsupported, start_failure_text(start_step::fork, errno));
    if (failure.step == start_step::none) return child;
    reap_guest(child);
    return fail(error_code::unsupported, start_failure_text(failure.step, failure.error));
}

result<void> check_computer() {
    static std::atomic<bool> has_started_guest = false;
    if (has_started_guest) return {};
    if (const long bytes = sysconf(_SC_PAGESIZE); bytes != protocol::page_bytes)
        return fail(error_code::unsupported,
                    "this system has pages of " + std::to_string(bytes >> 10) +
                        " KiB, and unchanged programs need 4 KiB; use another kernel");
    if (!has_kernel_address())
        return fail(
            error_code::unsupported,
            "this system ends the addresses of a program below that of the guest kernel, "
            "0x7ff000000000, as gVisor and kernels with fewer than 47 bits of addresses do; "
            "use an ordinary container or a whole virtual machine");
    // A system that allows filters rejects only the null pointer.
    if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) == 0 || errno != EFAULT)
        return fail(error_code::unsupported,
                    "this system forbids seccomp filters, which unchanged programs need; allow "
                    "prctl(PR_SET_SECCOMP) in the sandbox, or use a whole virtual machine in place "
                    "of Rosetta or qemu-user");
    if (const int signal = signal_for_file_in_memory(); signal != 0)
        return fail(error_code::unsupported, early_death_text(signal));
    result<void> status = try_guest_start();
    has_started_guest = status.has_value();
    return status;
}

}  // namespace partita::detail
