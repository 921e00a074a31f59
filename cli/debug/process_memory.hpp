#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <string>

namespace partita::cli {

/// The memory of a child of this process. Writes ignore the protection of its pages.
class process_memory {
   public:
    explicit process_memory(std::int32_t real_id)
        : file_(::open(("/proc/" + std::to_string(real_id) + "/mem").c_str(), O_RDWR | O_CLOEXEC)) {
    }
    process_memory(const process_memory&) = delete;
    process_memory& operator=(const process_memory&) = delete;
    ~process_memory() { ::close(file_); }

    /// False if the system forbids a process to trace its children.
    [[nodiscard]] bool is_open() const { return file_ >= 0; }

    /// Ends at the first page that is not mapped.
    [[nodiscard]] std::string read(std::uint64_t address, std::size_t size) const {
        std::string bytes(size, '\0');
        const ssize_t count = ::pread(file_, bytes.data(), size, static_cast<off_t>(address));
        bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
        return bytes;
    }

    bool write(std::uint64_t address, char byte) const {
        return ::pwrite(file_, &byte, 1, static_cast<off_t>(address)) == 1;
    }

   private:
    int file_;
};

}  // namespace partita::cli
