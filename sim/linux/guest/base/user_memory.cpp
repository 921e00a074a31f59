#include "user_memory.hpp"

#include <limits.h>

#include <algorithm>
#include <array>

#include <partita/text/hash.hpp>

// Returns 0, or -EFAULT if the signal handler continues at guarded_copy_failure, which follows
// it. Each processor has its own.
extern "C" long guarded_copy(void* target, const void* source, std::size_t size);
extern "C" char guarded_copy_failure[];

namespace partita::guest {
namespace {

bool is_user_range(long address, std::size_t size) {
    return address >= 0 && address <= kernel_address &&
           size <= as<std::size_t>(kernel_address - address);
}

/// Set only within one attempt of a call, so it need not be shared.
constinit const saved_memory* copies_in_use = nullptr;

}  // namespace

long copy_from_user(void* target, long address, std::size_t size) {
    if (size == 0) return 0;
    if (copies_in_use != nullptr &&
        copies_in_use->read({static_cast<char*>(target), size}, address))
        return 0;
    return is_user_range(address, size) ? guarded_copy(target, as<void*>(address), size) : -EFAULT;
}

long copy_to_user(long address, const void* source, std::size_t size) {
    if (size == 0) return 0;
    return is_user_range(address, size) ? guarded_copy(as<void*>(address), source, size) : -EFAULT;
}

long recovery_address(long instruction) {
    const long failure = as<long>(guarded_copy_failure);
    return instruction >= as<long>(&guarded_copy) && instruction < failure ? failure : 0;
}

result<std::string> read_string(user<char> start, std::size_t limit) {
    // An aligned piece never crosses into a page that may be unmapped.
    constexpr long piece_bytes = 256;
    std::string text;
    for (long address = start.address; text.size() < limit;) {
        std::array<char, piece_bytes> buffer;
        const long size = piece_bytes - (address & (piece_bytes - 1));
        TRY(copy_from_user(buffer.data(), address, as<std::size_t>(size)));
        const std::string_view piece(buffer.data(), as<std::size_t>(size));
        const std::size_t end = piece.find('\0');
        text.append(piece.substr(0, end));
        if (end != piece.npos && text.size() < limit) return text;
        address += size;
    }
    return -ENAMETOOLONG;
}

result<std::string> read_bytes(user<char> start, std::size_t size) {
    std::string bytes(size, '\0');
    TRY(copy_from_user(bytes.data(), start.address, size));
    return bytes;
}

// ---- saved_memory ----

void saved_memory::use(const saved_memory* copies) { copies_in_use = copies; }

long saved_memory::save(long address, std::size_t size) {
    if (size != 0) put(address, TRY(read_bytes({address}, size)));
    return 0;
}

long saved_memory::save_string(long address, std::size_t limit) {
    put(address, TRY(read_string({address}, limit)) + '\0');
    return 0;
}

bool saved_memory::read(std::span<char> target, long address) const {
    auto it = copies_.upper_bound(address);
    if (it == copies_.begin()) return false;
    const auto& [start, bytes] = *--it;
    const auto offset = as<std::size_t>(address - start);
    if (offset >= bytes.size()) return false;
    std::ranges::fill(target.subspan(bytes.copy(target.data(), target.size(), offset)), '\0');
    return true;
}

// ---- io_buffer ----

result<io_buffer> io_buffer::of_user(user<char> start, std::size_t size) {
    if (as<long>(size) < 0) return -EINVAL;
    size = std::min(size, bytes_max);
    if (!is_user_range(start.address, size)) return -EFAULT;
    return of_kernel({as<char*>(start.address), size});
}

result<io_buffer> io_buffer::of_vector(user<iovec> parts, std::size_t count) {
    if (count > IOV_MAX) return -EINVAL;
    io_buffer buffer;
    buffer.many_.resize(count);
    TRY(copy_from_user(buffer.many_.data(), parts.address, count * sizeof(iovec)));
    for (iovec& each : buffer.many_) {
        if (as<long>(each.iov_len) < 0) return -EINVAL;
        each.iov_len = std::min(each.iov_len, bytes_max - buffer.size_);
        if (!is_user_range(as<long>(each.iov_base), each.iov_len)) return -EFAULT;
        buffer.size_ += each.iov_len;
    }
    std::erase_if(buffer.many_, [](const iovec& it) { return it.iov_len == 0; });
    return buffer;
}

io_buffer io_buffer::of_kernel(std::span<char> bytes) {
    io_buffer buffer;
    buffer.single_ = {bytes.data(), bytes.size()};
    buffer.size_ = bytes.size();
    return buffer;
}

std::span<const iovec> io_buffer::parts() const {
    return many_.empty() ? std::span(&single_, 1) : std::span(many_);
}

std::span<char> io_buffer::next() const {
    if (remaining() == 0) return {};
    const iovec& part = parts()[part_];
    return {static_cast<char*>(part.iov_base) + offset_,
            std::min(part.iov_len - offset_, remaining())};
}

void io_buffer::advance(std::size_t size) {
    GUEST_ASSERT(size <= remaining());
    position_ += size;
    offset_ += size;
    const std::span<const iovec> all = parts();
    for (; part_ + 1 < all.size() && offset_ >= all[part_].iov_len; ++part_)
        offset_ -= all[part_].iov_len;
}

void io_buffer::seek(std::size_t position) {
    position_ = part_ = offset_ = 0;
    // The program may have shortened its list of buffers while the call was blocked.
    advance(std::min(position, size_));
}

void io_buffer::limit(std::size_t size) { size_ = position_ + std::min(size, remaining()); }

long io_buffer::fill(std::string_view bytes) {
    std::size_t done = 0;
    while (done < bytes.size() && remaining() != 0) {
        const std::span<char> part = next();
        const std::size_t size = std::min(part.size(), bytes.size() - done);
        if (guarded_copy(part.data(), bytes.data() + done, size) < 0)
            return done == 0 ? -EFAULT : as<long>(done);
        advance(size);
        done += size;
    }
    return as<long>(done);
}

long io_buffer::drain(std::span<char> target) {
    std::size_t done = 0;
    while (done < target.size() && remaining() != 0) {
        const std::span<char> part = next();
        const std::size_t size = std::min(part.size(), target.size() - done);
        if (guarded_copy(target.data() + done, part.data(), size) < 0)
            return done == 0 ? -EFAULT : as<long>(done);
        advance(size);
        done += size;
    }
    return as<long>(done);
}

result<std::string> io_buffer::take(std::size_t size) {
    std::string bytes(std::min(size, remaining()), '\0');
    bytes.resize(as<std::size_t>(TRY(drain(bytes))));
    return bytes;
}

std::uint32_t io_buffer::digest() const {
    io_buffer rest = *this;
    rest.seek(0);
    rest.limit(position_);
    std::uint64_t hash = name_hash({});
    std::array<char, page_bytes> piece;
    for (long size = rest.drain(piece); size > 0; size = rest.drain(piece))
        hash = name_hash({piece.data(), as<std::size_t>(size)}, hash);
    return as<std::uint32_t>(hash);
}

}  // namespace partita::guest
