#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// One end of a two-way stream of bytes between this program and a worker process. Owns its
/// descriptor, which is closed on exec.
class pipe_end {
   public:
    /// The result of a non-blocking read or write.
    enum class passage { some, none_now, closed };

    pipe_end() = default;
    explicit pipe_end(int descriptor) : descriptor_(descriptor) {}
    ~pipe_end() { close(); }
    pipe_end(pipe_end&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
    pipe_end& operator=(pipe_end&& other) noexcept;

    [[nodiscard]] int descriptor() const { return descriptor_; }
    void close();

    /// Blocks until all bytes are written. Returns false if the other end is closed.
    [[nodiscard]] bool write_all(std::span<const std::byte>) const;
    /// Waits for bytes and appends them. Returns false if the other end is closed.
    [[nodiscard]] bool read_more(std::vector<std::byte>& out) const;
    /// Writes without blocking and sets `written`.
    [[nodiscard]] passage write_some(std::span<const std::byte>, std::size_t& written) const;
    /// Appends available bytes without blocking.
    [[nodiscard]] passage read_some(std::vector<std::byte>& out) const;

   private:
    int descriptor_ = -1;
};

/// Both ends of a stream. make_pipe throws std::system_error if no descriptors are left.
struct pipe_pair {
    pipe_end ours;
    pipe_end workers;
};
[[nodiscard]] pipe_pair make_pipe();

/// In a new worker: closes the parent's ends of all streams. Holding one would prevent another
/// worker from detecting the parent's exit.
void close_ends_of_parent();

}  // namespace partita::engine
