#pragma once

#include <linux/io_uring.h>

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "../files/description.hpp"

// What a program has registered with an io_uring. Buffers are kept as addresses, whereas Linux
// keeps their pages.
namespace partita::guest::async {

/// The table of registered files, which requests name by index.
class registered_files {
   public:
    /// A null list leaves all entries empty.
    long create(user<int> numbers, unsigned count);
    long destroy();
    /// Returns the number of entries that it has changed or skipped.
    long update(unsigned first, user<int> numbers, unsigned count);
    /// Fails with -EBADF.
    [[nodiscard]] result<std::shared_ptr<description>> find(unsigned index) const;
    /// `slot` is the `file_index` of a request: an index plus 1, or IORING_FILE_INDEX_ALLOC.
    /// Returns the index in the latter case, and otherwise 0.
    long install(unsigned slot, std::shared_ptr<description>);
    long close(unsigned index);

   private:
    std::vector<std::shared_ptr<description>> entries_;
};

class registered_buffers {
   public:
    /// A null list leaves all entries empty.
    long create(user<iovec> parts, unsigned count);
    long destroy();
    long update(unsigned first, user<iovec> parts, unsigned count);
    /// Fails with -EFAULT unless the buffer with that index contains the range.
    [[nodiscard]] long check(unsigned index, const iovec& range) const;

   private:
    std::vector<iovec> entries_;
};

/// Groups of buffers, from which a read takes one when it has data.
class provided_buffers {
   public:
    /// IORING_OP_PROVIDE_BUFFERS. The buffers follow `first` in their addresses and ids.
    long provide(std::uint16_t group, io_uring_buf first, unsigned count);
    /// Returns how many it has removed.
    long remove(std::uint16_t group, unsigned count);
    /// For a group whose buffers the program lists in a ring of its own memory.
    long add_ring(const io_uring_buf_reg&);
    long remove_ring(std::uint16_t group);

    /// The buffer that consume() would remove. Fails with -ENOBUFS.
    [[nodiscard]] result<io_uring_buf> next(std::uint16_t group) const;
    void consume(std::uint16_t group);

   private:
    struct buffer_group {
        std::deque<io_uring_buf> list;
        user<io_uring_buf> ring;  ///< null if it has a list
        std::uint16_t mask = 0;
        std::uint16_t head = 0;
    };
    std::map<std::uint16_t, buffer_group> groups_;
};

}  // namespace partita::guest::async
