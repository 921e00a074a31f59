#pragma once

#include <linux/io_uring.h>

#include <deque>
#include <map>
#include <memory>
#include <set>

#include "operation.hpp"
#include "ring_memory.hpp"
#include "uring_resources.hpp"

// The description of an io_uring: its two queues, and the order in which its requests start.
namespace partita::guest::async {

class uring_request;

/// Any process that has its descriptor may submit and wait. A request runs in its submitter's.
class uring final : public description {
   public:
    static constexpr category own_kind = category::ring;
    /// Requires: the flags and the numbers of entries are valid. Fills in the offsets.
    explicit uring(io_uring_params&);
    /// Cancels its requests.
    ~uring() override;

    unsigned events() override;
    std::string link_text() override { return "anon_inode:[io_uring]"; }
    /// mmap.
    long map(map_request);

    /// Starts at most this many entries of the submission queue. Returns how many it has taken.
    unsigned submit(unsigned count_max);
    /// Adds a completion. One that does not fit is kept until there is room.
    void post(const io_uring_cqe&);
    /// Moves the completions that have not fitted to the queue, as far as it has room.
    void flush_overflow();
    [[nodiscard]] bool has_overflow() const { return !overflow_.empty(); }
    [[nodiscard]] unsigned unread_completions() const;
    /// Call when a request has ended and posted its completion.
    void remove(const uring_request&);
    /// The requests that have not ended, in the order of their submission.
    [[nodiscard]] std::vector<std::shared_ptr<uring_request>> requests() const;
    /// Those of them that have started and have this `user_data`.
    [[nodiscard]] std::vector<std::shared_ptr<uring_request>> find(std::uint64_t user_data) const;
    void set_user_data(uring_request&, std::uint64_t);

    const unsigned setup_flags;
    const unsigned submission_entries;
    const unsigned completion_entries;

    registered_files files;
    registered_buffers buffers;
    provided_buffers provided;
    std::shared_ptr<description> counter;  ///< an eventfd, or null
    bool counts_only_late_completions = false;

    // All completions so far, and those of timeouts among them.
    std::uint64_t completions = 0;
    std::uint64_t timeouts = 0;
    /// The buffered writes by inode. Linux runs those of one file in order.
    std::map<ino_t, std::weak_ptr<operation_line>> write_lines;

   private:
    /// The first request of a chain that waits because of IOSQE_IO_DRAIN.
    struct deferred_chain {
        std::uint64_t first = 0;
        std::uint64_t end = 0;  ///< the sequence number after its last request
        bool drains = false;
    };
    using chain = std::vector<std::shared_ptr<uring_request>>;

    [[nodiscard]] unsigned unsubmitted_entries() const;
    result<io_uring_sqe> take_entry();
    void start_chain(const chain&);
    /// Whether the chain may start. If so, it counts as started.
    bool admit(const deferred_chain&);
    bool append(const io_uring_cqe&);
    void announce_completions();
    void store_flags();

    // The offsets of the parts of its memory after the completions.
    std::size_t indices_offset_;
    std::size_t entries_offset_;
    ring_memory memory_;
    // A program can overwrite the copies of these in its memory.
    unsigned submission_head_ = 0;
    unsigned completion_tail_ = 0;
    unsigned dropped_entries_ = 0;

    std::deque<io_uring_cqe> overflow_;
    std::map<std::uint64_t, std::shared_ptr<uring_request>> requests_;  // by sequence number
    std::set<std::pair<std::uint64_t, std::uint64_t>> keys_;  // `user_data` and sequence number
    std::uint64_t next_sequence_ = 0;
    std::deque<deferred_chain> deferred_;
    std::uint64_t drain_end_ = 0;  // no chain starts while an earlier request remains
    bool is_submitting_ = false;
};

}  // namespace partita::guest::async
