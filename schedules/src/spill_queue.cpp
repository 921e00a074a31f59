#include "spill_queue.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <variant>

#include <partita/text/digest_table.hpp>

namespace partita::detail {
namespace {

void require_file(bool succeeded, int reason = 0) {
    if (succeeded) return;
    throw std::system_error(reason != 0 ? reason : errno, std::generic_category(),
                            "the search needs a temporary file (see TMPDIR)");
}

std::shared_ptr<std::FILE> unnamed_file() {
    std::error_code error;
    std::string name = std::filesystem::temp_directory_path(error) / "partita-XXXXXX";
    require_file(!error, error.value());
    const int descriptor = ::mkstemp(name.data());
    require_file(descriptor >= 0);
    ::unlink(name.c_str());
    std::FILE* const file = ::fdopen(descriptor, "w+");
    require_file(file != nullptr);
    // A forked worker must not inherit unwritten data.
    std::setbuf(file, nullptr);
    return {file, std::fclose};
}

}  // namespace

void spill_queue::push(std::uint32_t number) {
    ++size_;
    back_.push_back(number);
    if (back_.size() < block_size) return;
    if (!file_) file_ = unnamed_file();
    require_file(std::fseek(file_.get(), blocks_written_++ * block_bytes, SEEK_SET) == 0 &&
                 std::fwrite(back_.data(), block_bytes, 1, file_.get()) == 1);
    back_.clear();
}

std::uint32_t spill_queue::pop() {
    --size_;
    if (position_ < front_.size()) return front_[position_++];
    if (blocks_read_ == blocks_written_) {
        front_.swap(back_);
        back_.clear();
        blocks_read_ = blocks_written_ = 0;
    } else {
        front_.resize(block_size);
        require_file(std::fseek(file_.get(), blocks_read_++ * block_bytes, SEEK_SET) == 0 &&
                     std::fread(front_.data(), block_bytes, 1, file_.get()) == 1);
    }
    position_ = 1;
    return front_.front();
}

void spill_queue::push_list(std::span<const std::uint32_t> numbers) {
    push(static_cast<std::uint32_t>(numbers.size()));
    for (const std::uint32_t each : numbers) push(each);
}

std::vector<std::uint32_t> spill_queue::pop_list() {
    std::vector<std::uint32_t> numbers(pop());
    for (std::uint32_t& each : numbers) each = pop();
    return numbers;
}

void spill_queue::push_digest(std::uint64_t digest) {
    push(static_cast<std::uint32_t>(digest >> 32));
    push(static_cast<std::uint32_t>(digest));
}

std::uint64_t spill_queue::pop_digest() {
    const std::uint64_t high = pop();
    return high << 32 | pop();
}

std::uint64_t count_distinct(spill_queue digests, unsigned bits_equal) {
    constexpr std::uint64_t in_memory_max = 32'768;
    constexpr unsigned bits = 4;
    if (digests.size() / 2 <= in_memory_max) {
        digest_table<std::monostate> table;
        while (digests.size() != 0) table.insert(digests.pop_digest());
        return table.size();
    }
    if (bits_equal == 64) return 1;
    std::array<spill_queue, 1U << bits> parts;
    while (digests.size() != 0) {
        const std::uint64_t digest = digests.pop_digest();
        parts[(digest >> bits_equal) % parts.size()].push_digest(digest);
    }
    digests = {};
    std::uint64_t count = 0;
    for (spill_queue& each : parts) count += count_distinct(std::move(each), bits_equal + bits);
    return count;
}

}  // namespace partita::detail
