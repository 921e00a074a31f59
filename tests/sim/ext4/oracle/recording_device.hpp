#pragma once

#include <sys/types.h>

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace partita::test {

/// Throws std::system_error with errno unless the result is at least 0.
int checked(long result, const std::string& action);

/// A block device for a file. It ends with its last user.
class loop_device {
   public:
    explicit loop_device(int file);
    loop_device(const loop_device&) = delete;
    loop_device& operator=(const loop_device&) = delete;
    ~loop_device();

    [[nodiscard]] const std::string& path() const { return path_; }
    /// Call after the file has changed in another way.
    void drop_cache() const;

   private:
    std::string path_;
    int descriptor_ = -1;
};

/// A write, or without bytes a flush of the device's cache.
struct device_request {
    std::size_t ended_calls = 0;  ///< at its arrival
    std::size_t offset = 0;
    std::string bytes;
};

/// Whether the bytes look like the data of a file_program, and not like metadata.
[[nodiscard]] bool is_file_data(std::span<const char>);

/// A file in FUSE that records its writes and syncs. A process of its own serves it: a thread could
/// end while another still waits for it.
class recording_file {
   public:
    /// Mounts it on the empty file `path`.
    recording_file(const std::string& path, std::size_t size);
    recording_file(const recording_file&) = delete;
    recording_file& operator=(const recording_file&) = delete;
    ~recording_file();

    [[nodiscard]] std::span<char> content() const;
    void start_recording();
    void count_ended_call();
    [[nodiscard]] std::vector<device_request> stop_recording();

    struct shared_state;

   private:
    shared_state* shared_;
    std::string path_;
    pid_t server_ = 0;
};

}  // namespace partita::test
