// The format: a file_header, and then for each block a block_header and its bytes.

#include <partita/workers/resume_file.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

#include <partita/text/hash.hpp>

namespace partita::engine {
namespace {

struct file_header {
    std::array<char, 16> format{'p', 'a', 'r', 't', 'i', 't', 'a', ' ',
                                's', 'e', 'a', 'r', 'c', 'h', ' ', '1'};
    std::uint64_t search = 0;
};

struct block_header {
    std::uint64_t bytes = 0;
    std::uint64_t digest = 0;  ///< detects a partially written block
};

constexpr std::uint64_t block_bytes_max = 1u << 30;

std::uint64_t digest_of(std::span<const std::byte> bytes) {
    return name_hash({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

template <typename Value>
bool read_at(int file, std::int64_t position, Value& value) {
    return ::pread(file, &value, sizeof value, position) == static_cast<ssize_t>(sizeof value);
}

bool write_at(int file, std::int64_t position, std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        const ssize_t written = ::pwrite(file, bytes.data(), bytes.size(), position);
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) return false;
        position += written;
        bytes = bytes.subspan(static_cast<std::size_t>(written));
    }
    return true;
}

auto system_failure() { return fail(error_code::bad_input, std::strerror(errno)); }

}  // namespace

resume_file::resume_file(std::filesystem::path path, int descriptor)
    : path_(std::move(path)), descriptor_(descriptor), position_(sizeof(file_header)) {}

resume_file::~resume_file() { ::close(descriptor_); }

result<std::unique_ptr<resume_file>> resume_file::open(std::filesystem::path path,
                                                       std::string_view identity, foreign rule) {
    constexpr mode_t usual_mode = 0666;
    const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, usual_mode);
    if (descriptor < 0) return system_failure();
    std::unique_ptr<resume_file> file(new resume_file(std::move(path), descriptor));
    // Unlike flock(), this lock does not pass to workers, which may outlive a killed parent.
    struct flock whole {};
    whole.l_type = F_WRLCK;
    if (::fcntl(descriptor, F_SETLK, &whole) != 0)
        return fail(error_code::bad_input, "another search is using it");

    file_header expected;
    expected.search = name_hash(identity);
    if (::lseek(descriptor, 0, SEEK_END) != 0) {
        file_header found;
        if (!read_at(descriptor, 0, found) || found.format != expected.format)
            return fail(error_code::bad_input, "expected a new file, or one that --resume wrote");
        if (found.search == expected.search) return file;
        if (rule == foreign::refuse) {
            return fail(
                error_code::bad_input,
                "it belongs to another search, or to another version of the program or its files");
        }
    }
    if (::ftruncate(descriptor, 0) != 0 ||
        !write_at(descriptor, 0, std::as_bytes(std::span(&expected, 1))))
        return system_failure();
    return file;
}

std::optional<std::vector<std::byte>> resume_file::next() {
    block_header header;
    if (!read_at(descriptor_, position_, header) || header.bytes > block_bytes_max)
        return std::nullopt;
    const std::int64_t begin = position_ + static_cast<std::int64_t>(sizeof header);
    std::vector<std::byte> block(header.bytes);
    if (::pread(descriptor_, block.data(), block.size(), begin) != std::ssize(block) ||
        digest_of(block) != header.digest)
        return std::nullopt;
    position_ = begin + std::ssize(block);
    return block;
}

result<void> resume_file::append(std::span<const std::byte> block) {
    if (std::exchange(has_tail_, false) && ::ftruncate(descriptor_, position_) != 0)
        return system_failure();
    const block_header header{block.size(), digest_of(block)};
    const std::int64_t begin = position_ + static_cast<std::int64_t>(sizeof header);
    // Writing the header last commits the block.
    if (!write_at(descriptor_, begin, block) ||
        !write_at(descriptor_, position_, std::as_bytes(std::span(&header, 1))))
        return system_failure();
    position_ = begin + std::ssize(block);
    return {};
}

void resume_file::rewind() {
    position_ = sizeof(file_header);
    has_tail_ = true;
}

void resume_file::remove() const {
    std::error_code ignored;
    std::filesystem::remove(path_, ignored);
}

}  // namespace partita::engine
