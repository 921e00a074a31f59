#include "real_ext4.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

namespace partita::test {
namespace {

class mounted_device {
   public:
    mounted_device(const loop_device& device, std::string path) : path_(std::move(path)) {
        device.drop_cache();
        checked(::mount(device.path().c_str(), path_.c_str(), "ext4", 0, nullptr),
                "mount " + device.path());
    }
    mounted_device(const mounted_device&) = delete;
    mounted_device& operator=(const mounted_device&) = delete;
    ~mounted_device() { ::umount(path_.c_str()); }

   private:
    std::string path_;
};

std::string made_file(const std::string& path) {
    ::close(checked(::creat(path.c_str(), S_IRUSR | S_IWUSR), "make " + path));
    return path;
}

loop_device device_for(const std::string& path) {
    struct open_file {
        int descriptor;
        ~open_file() { ::close(descriptor); }
    };
    const open_file file{checked(::open(path.c_str(), O_RDWR), "open " + path)};
    return loop_device(file.descriptor);
}

int memory_file(std::size_t size) {
    const int file = checked(::memfd_create("image", MFD_CLOEXEC), "make a file in memory");
    checked(::ftruncate(file, static_cast<off_t>(size)), "resize a file in memory");
    return file;
}

std::string files_in(const std::filesystem::path& directory) {
    std::map<std::string, file_picture> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
        const std::filesystem::path& path = entry.path();
        struct stat status {};
        checked(::lstat(path.c_str(), &status), "read " + path.string());
        file_picture& file = files[path.lexically_relative(directory)];
        file.mode = status.st_mode;
        if (S_ISLNK(file.mode)) file.content = std::filesystem::read_symlink(path);
        if (S_ISREG(file.mode)) {
            std::ifstream input(path, std::ios::binary);
            file.content.assign(std::istreambuf_iterator<char>(input), {});
        }
        char mark = 0;
        if (::lgetxattr(path.c_str(), "user.mark", &mark, 1) == 1) file.mark = mark;
    }
    return to_text(files);
}

}  // namespace

real_ext4::real_ext4(std::string image, const std::string& directory)
    : empty_image_(std::move(image)),
      mount_point_(directory + "/disk"),
      file_(made_file(directory + "/recorded"), empty_image_.size()),
      device_(device_for(directory + "/recorded")),
      copy_(memory_file(empty_image_.size())),
      copy_device_(copy_) {
    std::filesystem::create_directory(mount_point_);
}

real_run real_ext4::run(const file_program& program) {
    real_run result;
    std::vector<device_request> requests;
    std::ranges::copy(empty_image_, file_.content().begin());
    {
        const mounted_device disk(device_, mount_point_);
        set_up_files(mount_point_);
        durable_.assign(file_.content().begin(), file_.content().end());
        file_.start_recording();
        run_program(program, mount_point_, kernel_work::done, [&](int error) {
            file_.count_ended_call();
            result.errors.push_back(error);
        });
        requests = file_.stop_recording();
    }
    add_states(requests, program.size(), result);
    return result;
}

/// Data is torn between sectors. Metadata has checksums, so a torn block would only be a lost one.
std::vector<real_ext4::write_part> real_ext4::parts_of(const device_request& write) const {
    constexpr std::size_t sector_bytes = 512;
    constexpr std::size_t block_bytes = 4096;
    const std::size_t unit = is_file_data(write.bytes) ? sector_bytes : block_bytes;
    std::vector<write_part> parts;
    for (std::size_t start = 0; start < write.bytes.size(); start += unit)
        parts.push_back({write.ended_calls, write.offset + start, write.bytes.substr(start, unit)});
    return parts;
}

/// A power loss keeps all writes before the last flush, and any of the later ones. It can come at
/// any time from the last write that it keeps until the next flush.
void real_ext4::add_states(const std::vector<device_request>& requests, std::size_t calls,
                           real_run& result) {
    const auto add = [&](const std::string& files, std::size_t first, std::size_t last) {
        for (std::size_t ended = first; ended <= last; ++ended)
            result.states.insert({ended, files});
    };
    std::string durable_files = files_after({});
    std::size_t flushed_at = 0;
    std::vector<write_part> cached;
    const auto flush = [&](std::size_t ended_calls) {
        add(durable_files, flushed_at, ended_calls);
        flushed_at = ended_calls;
        if (cached.empty()) return;
        const auto is_change = [&](const write_part& it) {
            return is_file_data(it.bytes) &&
                   durable_.compare(it.offset, it.bytes.size(), it.bytes) != 0;
        };
        const auto data_parts = std::ranges::count_if(cached, is_change);
        constexpr std::ptrdiff_t subsets_max = 4;
        for (auto left = std::min(cached.size() > 1 ? data_parts : 0, subsets_max); left > 0;
             --left) {
            std::vector<write_part> subset;
            std::ranges::copy_if(cached, std::back_inserter(subset),
                                 [&](const write_part&) { return random_() % 2 == 0; });
            if (!subset.empty()) add(files_after(subset), subset.back().ended_calls, ended_calls);
        }
        durable_files = files_after(cached);
        add(durable_files, cached.back().ended_calls, ended_calls);
        for (const write_part& each : std::exchange(cached, {}))
            durable_.replace(each.offset, each.bytes.size(), each.bytes);
    };
    for (const device_request& each : requests) {
        if (each.bytes.empty()) flush(each.ended_calls);
        std::ranges::move(parts_of(each), std::back_inserter(cached));
    }
    flush(calls);
}

std::string real_ext4::files_after(const std::vector<write_part>& writes) {
    checked(::pwrite(copy_, durable_.data(), durable_.size(), 0), "copy the image");
    for (const write_part& each : writes) {
        checked(
            ::pwrite(copy_, each.bytes.data(), each.bytes.size(), static_cast<off_t>(each.offset)),
            "change the image");
    }
    const mounted_device disk(copy_device_, mount_point_);
    return files_in(mount_point_ + "/" + program_directory);
}

}  // namespace partita::test
