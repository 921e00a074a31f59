#pragma once

#include <list>
#include <memory>

#include "../files/description.hpp"

// The one mechanism below native AIO and io_uring. An operation is a plain system call that a
// worker makes in place of the submitter. It therefore blocks, waits for the disk and meets faults
// as that call does, and has the same sites. docs/programs/asynchronous-io.md describes the timing.
namespace partita::guest::async {

/// What an operation needs of the folder calls/.
struct call_functions {
    long (*dispatch)(const call_request&) = nullptr;
    /// Whether a crash point must precede the thread's call.
    bool (*needs_crash_point)(const thread&) = nullptr;
};
/// Call during the boot.
void set_call_functions(const call_functions&);

/// When an operation makes its call.
enum class pace {
    at_once,  ///< as soon as it starts
    /// After a delay that follows the world's seed, and after a stall. It can be cancelled until
    /// then, as in the queue of a kernel thread.
    queued,
    /// The same for a request that the device already has. Nothing cancels it, not even an exit.
    direct
};

/// A read or a write.
struct transfer {
    bool is_write = false;
    bool is_vector = false;
    long address = 0;  ///< of the bytes, or of the list of iovec
    std::size_t count = 0;
    long offset = 0;  ///< -1: the description's position. Ignored unless it is a file.
    int flags = 0;    ///< of preadv2
};

/// The address of a list of iovec that an operation adds to its call. No program can map it.
inline constexpr long own_vector_address = sizeof(iovec);

class operation;
/// Operations that make their calls in this order. Each leaves it when it ends.
using operation_line = std::list<operation*>;

/// Whether the description is a regular file of the disk.
bool is_disk_file(description&);

/// Its process owns it from enlist() until it ends. The constructor requires a current thread,
/// which is the submitter.
class operation : public background_work, public std::enable_shared_from_this<operation> {
   public:
    operation();

    /// Call once, before the others.
    void enlist();
    /// Does the first step now. Requires: a thread of its process is current.
    void start_now();
    /// Lets the scheduler do the first step.
    void start_soon();
    /// Ends it with -ECANCELED, or with the bytes that it has transferred. Returns false if it has
    /// ended, or if it is too late for that.
    bool cancel();
    /// Ends it in any stage. No effect if it has ended.
    void end(long result);
    [[nodiscard]] bool has_started() const { return stage_ != stage::unstarted; }
    [[nodiscard]] bool has_ended() const { return stage_ == stage::ended; }
    /// Until then the disk keeps it busy.
    [[nodiscard]] long busy_until() const { return worker_.held_until; }

    void advance() override;
    void abandon() final;

   protected:
    // The worker is current in the first two.

    /// Completes call() and returns the pace, or an error that ends the operation.
    virtual result<pace> prepare() = 0;
    /// One attempt, which may return `blocked`. The default is that of the system call.
    virtual long attempt();
    /// Any thread may be current, or none, so it must not use the memory of a program.
    virtual void on_end(long result) = 0;

    [[nodiscard]] call_state& call() { return worker_.call; }
    void set_call(const call_request& request) { static_cast<call_request&>(call()) = request; }
    /// Selects the plain call for a transfer, whose descriptor is `number`.
    void set_transfer(int number, const description&, const transfer&);
    /// Lets the call find this description under the number, even if that is not open.
    void bind(int number, std::shared_ptr<description>);
    /// Goes to the end of the line, or begins a new one if that has expired. Call in prepare().
    void join(std::weak_ptr<operation_line>&);
    /// Forgets what earlier attempts have left, so that the next one is a new call.
    void reset_attempts();
    /// Makes a blocked operation try again.
    void retry();

    saved_memory saved_;  ///< in use during each attempt

   private:
    enum class stage { unstarted, started, delayed, queued, calling, completing, ended };

    /// Each returns false if the operation must wait, or has ended.
    bool pass_start();
    bool pass_delay();
    bool pass_queue();
    bool pass_call();
    void forward_signals();

    thread worker_;
    stage stage_ = stage::unstarted;
    pace pace_ = pace::at_once;
    long result_ = 0;
    std::shared_ptr<operation_line> line_;  // may be null
    operation_line::iterator place_in_line_;
    wait_queue end_waiters_;
    std::list<std::shared_ptr<background_work>>::iterator place_;  // in its process
};

/// The attempt of a poll: returns those of the events that are set, or else waits for one.
long await_events(description&, unsigned events);

}  // namespace partita::guest::async
