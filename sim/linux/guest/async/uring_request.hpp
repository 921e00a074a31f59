#pragma once

#include <list>
#include <memory>
#include <vector>

#include "operation.hpp"
#include "uring.hpp"

// What all requests of an io_uring have in common: links, their files and their completions.
namespace partita::guest::async {

struct submission {
    uring& ring;
    const io_uring_sqe& entry;
    std::uint64_t sequence = 0;  ///< counts the requests of the ring
};

class uring_request : public operation {
   public:
    explicit uring_request(const submission&);

    /// Checks the entry, and copies what it points to. Call once, during the submission.
    void accept(const uring_request* previous);
    [[nodiscard]] bool is_malformed() const { return error_ != 0; }
    /// Ends it without a start, because it or another request of its chain is malformed.
    void reject() { end(is_malformed() ? error_ : -ECANCELED); }
    /// Makes it the first of these requests, each of which starts after the previous one.
    void link(const std::vector<std::shared_ptr<uring_request>>& chain);
    /// Null until it has started, and for a request without a file.
    [[nodiscard]] const description* file() const { return file_; }

    io_uring_sqe entry;
    const std::uint64_t sequence;

   protected:
    /// The part of accept() that depends on the operation.
    virtual long check() = 0;
    /// The part of prepare() that does.
    virtual result<pace> begin() { return pace::at_once; }
    /// Whether this result cancels the rest of its chain.
    [[nodiscard]] virtual bool is_failure(long result) const { return result < 0; }

    /// For check(), begin() and attempt(). A ring cancels its requests when it is closed, so only
    /// one with pace::direct can outlive it.
    [[nodiscard]] uring& ring() const { return *ring_.lock(); }
    /// Looks up a descriptor or a registered file, and keeps it open until the request ends.
    /// Returns the number under which the call finds it.
    long hold_file(int number, bool is_registered);
    /// The same for the file of the entry, which becomes file().
    long hold_own_file();
    /// Posts a completion after which the request continues. Returns false, and posts nothing, if
    /// the queue has overflowed; the request must then end.
    bool post_more(long result);

    description* file_ = nullptr;
    unsigned completion_flags_ = 0;
    /// For IORING_OP_LINK_TIMEOUT, the request that it limits.
    std::weak_ptr<uring_request> guarded_;

   private:
    void advance() final;
    result<pace> prepare() final;
    void on_end(long result) final;
    [[nodiscard]] long check_flags(const uring_request* previous) const;

    std::weak_ptr<uring> ring_;
    long error_ = 0;
    bool is_silent_ = false;  // it posts no completion
    std::list<std::shared_ptr<uring_request>> successors_;
    std::shared_ptr<uring_request> guard_;  // its IORING_OP_LINK_TIMEOUT
};

/// Returns an enlisted request, which may be malformed. `previous` is the one that links to it.
std::shared_ptr<uring_request> make_request(const submission&, const uring_request* previous);
bool is_supported_operation(unsigned opcode);

/// Reads a timespec of the program. Unlike other calls, io_uring accepts any number of nanoseconds
/// that is not negative.
long read_ring_time(std::uint64_t address);

// Both factories return null for another opcode.

/// For the operations that are system calls; see uring_calls.cpp.
std::shared_ptr<uring_request> make_call_request(const submission&);
bool is_call_operation(unsigned opcode);
/// For those that act on the ring or only wait; see uring_controls.cpp.
std::shared_ptr<uring_request> make_control_request(const submission&);
bool is_control_operation(unsigned opcode);

}  // namespace partita::guest::async
