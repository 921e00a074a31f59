#pragma once

#include <sys/uio.h>

#include <map>
#include <span>
#include <string>
#include <vector>

#include "result.hpp"

// Access to the memory of the calling program. An invalid address gives -EFAULT.
namespace partita::guest {

/// Both return 0 on success.
long copy_from_user(void* target, long address, std::size_t size);
long copy_to_user(long address, const void* source, std::size_t size);

/// If a fault at this instruction belongs to one of the two functions above, returns the address at
/// which that function fails. Otherwise returns 0.
long recovery_address(long instruction);

/// A pointer that a program has passed.
template <typename Value>
struct user {
    long address = 0;

    [[nodiscard]] bool is_null() const { return address == 0; }
    user operator+(std::size_t index) const { return {address + as<long>(index * sizeof(Value))}; }
    [[nodiscard]] result<Value> read() const {
        Value value;
        TRY(copy_from_user(&value, address, sizeof value));
        return {std::in_place, value};
    }
    [[nodiscard]] long write(const Value& value) const {
        return copy_to_user(address, &value, sizeof value);
    }
    /// For an optional argument: succeeds without writing if the pointer is null.
    [[nodiscard]] long write_if_set(const Value& value) const {
        return is_null() ? 0 : write(value);
    }
};

/// Reads a string that ends in a null byte. Fails with -ENAMETOOLONG unless it is shorter than
/// `limit`.
result<std::string> read_string(user<char>, std::size_t limit);
/// Requires: the caller has bounded `size`.
result<std::string> read_bytes(user<char>, std::size_t size);

/// Copies of a program's arguments, for a call that runs after the program may have reused them.
class saved_memory {
   public:
    /// From now on, copy_from_user() reads from these copies where it begins in one. Null: none.
    static void use(const saved_memory*);

    /// Replaces the copy at that address, if there is one. Nothing needs to be mapped there.
    void put(long address, std::string bytes) { copies_[address] = std::move(bytes); }
    /// Both copy the program's memory. Requires: the caller has bounded `size`.
    long save(long address, std::size_t size);
    long save_string(long address, std::size_t limit);
    /// Returns false unless the address is in a copy. The bytes after its end are zeros.
    bool read(std::span<char> target, long address) const;

   private:
    std::map<long, std::string> copies_;
};

/// The buffers of one read or write, and the position in them.
class io_buffer {
   public:
    /// Linux transfers at most this many bytes in one call.
    static constexpr std::size_t bytes_max = 0x7ffff000;

    static result<io_buffer> of_user(user<char>, std::size_t size);
    static result<io_buffer> of_vector(user<iovec>, std::size_t count);
    /// Memory of the guest kernel, which must outlive the buffer.
    static io_buffer of_kernel(std::span<char>);

    [[nodiscard]] std::size_t position() const { return position_; }
    [[nodiscard]] std::size_t remaining() const { return size_ - position_; }
    /// Copies as many bytes as fit into the buffer, and advances. Returns their number.
    long fill(std::string_view bytes);
    /// Copies bytes out of the buffer until `target` is full, and advances. Returns their number.
    long drain(std::span<char> target);
    /// Like drain(), for at most `size` bytes.
    result<std::string> take(std::size_t size);
    /// The contiguous memory at the position, for a real system call. It may be invalid.
    [[nodiscard]] std::span<char> next() const;
    /// Requires: `size` is at most remaining().
    void advance(std::size_t size);
    /// Moves to an earlier or later position.
    void seek(std::size_t position);
    /// Reduces remaining() to at most `size`.
    void limit(std::size_t size);
    /// A hash of the bytes before the position.
    [[nodiscard]] std::uint32_t digest() const;

   private:
    [[nodiscard]] std::span<const iovec> parts() const;

    iovec single_{};           // the only part, which needs no allocation
    std::vector<iovec> many_;  // all parts otherwise; none is empty
    std::size_t size_ = 0;
    std::size_t position_ = 0;
    std::size_t part_ = 0;
    std::size_t offset_ = 0;  // in that part
};

}  // namespace partita::guest
