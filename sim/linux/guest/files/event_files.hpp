#pragma once

#include "../tasks/interval_timer.hpp"
#include "description.hpp"

// The descriptions of eventfd, timerfd, signalfd and pidfd.
namespace partita::guest {

/// Turns the wake-ups of another queue into notifications of a description.
struct forwarder final : waiter {
    explicit forwarder(description& receiver) : target(receiver) {}
    void on_wake(unsigned) override { target.notify(readable); }
    description& target;
};

class event_counter final : public description {
   public:
    static constexpr category own_kind = category::counter;
    event_counter(std::uint64_t count, bool is_semaphore)
        : description(own_kind), count_(count), is_semaphore_(is_semaphore) {}
    /// Adds 1, unless the counter is full.
    void increment();
    long read(io_buffer&) override;
    long write(io_buffer&) override;
    unsigned events() override;
    std::string link_text() override { return "anon_inode:[eventfd]"; }

   private:
    std::uint64_t count_;
    bool is_semaphore_;
};

class timer_file final : public description, private interval_timer, private waiter {
   public:
    static constexpr category own_kind = category::timer;
    explicit timer_file(const program_clock& source)
        : description(own_kind), interval_timer(source) {}
    long read(io_buffer&) override;
    unsigned events() override { return expirations_ != 0 || is_cancelled_ ? readable : 0; }
    std::string link_text() override { return "anon_inode:[timerfd]"; }

    /// `options` are those of timerfd_settime.
    long start(const itimerspec&, int options);
    using interval_timer::remaining;

   private:
    void on_expirations(long count) override;
    /// The date has changed.
    void on_wake(unsigned) override;

    long expirations_ = 0;
    bool is_cancelled_ = false;
};

/// Reads the signals of the thread that uses it.
class signal_file final : public description {
   public:
    static constexpr category own_kind = category::signals;
    signal_file() : description(own_kind) {}
    long read(io_buffer&) override;
    unsigned events() override;
    std::string link_text() override { return "anon_inode:[signalfd]"; }

    signal_set mask = 0;

   private:
    std::map<int, forwarder> arrivals_;  // by process
};

class process_file final : public description {
   public:
    static constexpr category own_kind = category::process;
    explicit process_file(process&);
    unsigned events() override;
    std::string link_text() override { return "anon_inode:[pidfd]"; }

    const int id;

   private:
    forwarder changes_{*this};
};

}  // namespace partita::guest
