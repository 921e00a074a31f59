#include "recording_device.hpp"

#define FUSE_USE_VERSION 31
#include <fcntl.h>
#include <fuse.h>
#include <linux/loop.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstring>
#include <stdexcept>
#include <system_error>

namespace partita::test {

int checked(long result, const std::string& action) {
    if (result < 0) throw std::system_error(errno, std::generic_category(), "cannot " + action);
    return static_cast<int>(result);
}

// ---- the loop device ---------------------------------------------------------------------------

loop_device::loop_device(int file) {
    const int control = checked(::open("/dev/loop-control", O_RDWR), "open /dev/loop-control");
    loop_config config{};
    config.fd = static_cast<unsigned>(file);
    config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
    // Another process can take a free device first.
    constexpr int attempts_max = 100;
    for (int attempt = 1;; ++attempt) {
        path_ = "/dev/loop" +
                std::to_string(checked(::ioctl(control, LOOP_CTL_GET_FREE), "find a loop device"));
        descriptor_ = checked(::open(path_.c_str(), O_RDWR | O_CLOEXEC), "open " + path_);
        if (::ioctl(descriptor_, LOOP_CONFIGURE, &config) == 0) break;
        if (errno != EBUSY || attempt == attempts_max) checked(-1, "set up " + path_);
        ::close(descriptor_);
    }
    ::close(control);
}

loop_device::~loop_device() { ::close(descriptor_); }

void loop_device::drop_cache() const {
    checked(::ioctl(descriptor_, BLKFLSBUF), "drop the cache of " + path_);
}

// ---- the file in FUSE --------------------------------------------------------------------------

bool is_file_data(std::span<const char> bytes) {
    return std::ranges::all_of(
        bytes, [](char it) { return it == 0 || it == 'o' || (it >= 'A' && it <= 'Z'); });
}

struct recording_file::shared_state {
    static constexpr std::size_t requests_max = 4'096;
    static constexpr std::size_t bytes_max = 16 << 20;
    struct request {
        std::size_t ended_calls = 0;
        std::size_t offset = 0;
        std::size_t start = 0;  ///< in `written`
        std::size_t size = 0;
    };

    std::size_t size = 0;
    std::atomic<bool> is_recording = false;
    std::atomic<std::size_t> ended_calls = 0;
    std::atomic<std::size_t> count = 0;  ///< of the requests; beyond the bound after an overflow
    std::array<request, requests_max> requests;
    std::array<char, bytes_max> written;
    std::array<char, bytes_max> content;

    void record(std::size_t offset, std::span<const char> bytes) {
        const std::size_t index = count;
        if (!is_recording || index > requests_max) return;
        const std::size_t start =
            index == 0 ? 0 : requests.at(index - 1).start + requests.at(index - 1).size;
        if (index == requests_max || start + bytes.size() > bytes_max) {
            count = requests_max + 1;
            return;
        }
        std::ranges::copy(bytes, written.begin() + static_cast<std::ptrdiff_t>(start));
        requests.at(index) = {
            .ended_calls = ended_calls, .offset = offset, .start = start, .size = bytes.size()};
        ++count;
    }
};

namespace {

recording_file::shared_state& served() {
    return *static_cast<recording_file::shared_state*>(fuse_get_context()->private_data);
}

fuse_operations file_operations() {
    fuse_operations operations{};
    operations.getattr = [](const char*, struct stat* status, fuse_file_info*) {
        status->st_mode = S_IFREG | S_IRUSR | S_IWUSR;
        status->st_nlink = 1;
        status->st_size = static_cast<off_t>(served().size);
        return 0;
    };
    operations.open = [](const char*, fuse_file_info* file) {
        file->direct_io = 1;
        return 0;
    };
    operations.read = [](const char*, char* buffer, size_t size, off_t offset, fuse_file_info*) {
        std::memcpy(buffer, served().content.data() + offset, size);
        return static_cast<int>(size);
    };
    operations.write = [](const char*, const char* bytes, size_t size, off_t offset,
                          fuse_file_info*) {
        // A device that takes some time lets the program's next calls overtake its writeback.
        constexpr useconds_t data_time = 500;
        if (served().is_recording && is_file_data({bytes, size})) ::usleep(data_time);
        served().record(static_cast<std::size_t>(offset), {bytes, size});
        std::memcpy(served().content.data() + offset, bytes, size);
        return static_cast<int>(size);
    };
    operations.fsync = [](const char*, int, fuse_file_info*) {
        served().record(0, {});
        return 0;
    };
    return operations;
}

/// Writes a byte to `ready` once the file is mounted.
[[noreturn]] void serve(const std::string& path, recording_file::shared_state& state, int ready) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    // After Ctrl-C, the parent may still need answers in order to end.
    (void)std::signal(SIGINT, SIG_IGN);
    const fuse_operations operations = file_operations();
    std::string name = "recording";
    std::array<char*, 1> words{name.data()};
    fuse_args arguments = FUSE_ARGS_INIT(1, words.data());
    fuse* const server = fuse_new(&arguments, &operations, sizeof operations, &state);
    if (server == nullptr || fuse_mount(server, path.c_str()) != 0) ::_exit(1);
    // The last process of a namespace unmounts its file systems. If that were this one, ext4 would
    // wait for its own server, and so would each later `sync` of the computer.
    if (::unshare(CLONE_NEWNS) != 0 || ::write(ready, "r", 1) != 1) ::_exit(1);
    ::_exit(fuse_loop(server));
}

void* shared_memory(std::size_t size) {
    void* const memory =
        ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) checked(-1, "map memory");
    return memory;
}

}  // namespace

recording_file::recording_file(const std::string& path, std::size_t size)
    : shared_(new (shared_memory(sizeof(shared_state))) shared_state), path_(path) {
    if (size > shared_state::bytes_max) throw std::length_error("the image is too large");
    shared_->size = size;
    std::array<int, 2> ready{};
    checked(::pipe(ready.data()), "make a pipe");
    server_ = checked(::fork(), "fork");
    if (server_ == 0) serve(path, *shared_, ready[1]);
    ::close(ready[1]);
    char byte = 0;
    const bool is_mounted = ::read(ready[0], &byte, 1) == 1;
    ::close(ready[0]);
    if (!is_mounted) throw std::runtime_error("cannot mount a file with FUSE");
}

recording_file::~recording_file() {
    ::umount2(path_.c_str(), MNT_DETACH);
    ::kill(server_, SIGKILL);
    ::waitpid(server_, nullptr, 0);
    ::munmap(shared_, sizeof(shared_state));
}

std::span<char> recording_file::content() const { return {shared_->content.data(), shared_->size}; }

void recording_file::start_recording() {
    shared_->count = 0;
    shared_->ended_calls = 0;
    shared_->is_recording = true;
}

void recording_file::count_ended_call() { ++shared_->ended_calls; }

std::vector<device_request> recording_file::stop_recording() {
    shared_->is_recording = false;
    const std::size_t count = shared_->count;
    if (count > shared_state::requests_max) throw std::length_error("the recording is too large");
    std::vector<device_request> requests;
    for (const shared_state::request& each : std::span(shared_->requests).first(count)) {
        requests.push_back({each.ended_calls, each.offset,
                            std::string(shared_->written.data() + each.start, each.size)});
    }
    return requests;
}

}  // namespace partita::test
