#pragma once

#include "process.hpp"

// The clocks that programs name, and their timers.
namespace partita::guest {

/// A clock id, resolved.
struct program_clock {
    enum class source { monotonic, date, process, thread };
    source kind = source::monotonic;
    int owner = 0;  ///< the process or thread whose processor time it counts

    /// Takes no time. A clock whose owner has exited reads 0.
    [[nodiscard]] long read() const;
    [[nodiscard]] bool counts_processor_time() const {
        return kind == source::process || kind == source::thread;
    }
};
/// Fails with -EINVAL for an unknown id.
result<program_clock> clock_of(int id);

/// A timer of timer_create, setitimer or timerfd_create.
class interval_timer : private timer {
   public:
    explicit interval_timer(const program_clock& clock) : clock_(clock) {}

    long set(const itimerspec&, bool is_absolute);
    [[nodiscard]] itimerspec remaining() const;
    /// Expires the timer if it counts processor time and is due. Such a timer has no deadline.
    void check_processor_time();
    [[nodiscard]] const program_clock& clock() const { return clock_; }

   protected:
    /// `count` is above 1 if whole intervals were missed.
    virtual void on_expirations(long count) = 0;

   private:
    void on_expiry() override;
    void arm();
    [[nodiscard]] long reading() const;

    program_clock clock_;
    long due_ = never;
    long interval_ = 0;
    bool is_date_ = false;  // a relative time does not follow changes of the date
};

/// A timer that sends a signal.
class signal_timer final : public interval_timer {
   public:
    /// `details.si_signo` 0 sends nothing. `thread_id` 0 selects the whole process.
    signal_timer(const program_clock& clock, process& owner, const siginfo_t& details,
                 int thread_id = 0)
        : interval_timer(clock), owner_(owner), details_(details), thread_id_(thread_id) {}

    [[nodiscard]] int overruns() const { return details_.si_overrun; }

   private:
    void on_expirations(long count) override;

    process& owner_;
    siginfo_t details_;
    int thread_id_;
};

/// Whether a timer of the process will send a signal.
bool has_timer(const process&);

}  // namespace partita::guest
