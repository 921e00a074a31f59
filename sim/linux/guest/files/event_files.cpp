#include "event_files.hpp"

#include <sys/signalfd.h>
#include <sys/timerfd.h>

#include "../tasks/signals.hpp"

namespace partita::guest {
namespace {

constexpr std::uint64_t counter_max = UINT64_MAX - 1;

long fill_with(io_buffer& buffer, const auto& value) {
    return buffer.fill({as<const char*>(&value), sizeof value});
}

signalfd_siginfo as_file_entry(const siginfo_t& details) {
    signalfd_siginfo entry{};
    entry.ssi_signo = as<std::uint32_t>(details.si_signo);
    entry.ssi_code = details.si_code;
    if (details.si_code == SI_TIMER) {
        entry.ssi_tid = as<std::uint32_t>(details.si_timerid);
        entry.ssi_overrun = as<std::uint32_t>(details.si_overrun);
    } else {
        entry.ssi_pid = as<std::uint32_t>(details.si_pid);
        entry.ssi_uid = details.si_uid;
    }
    if (details.si_code < 0) {
        entry.ssi_int = details.si_int;
        entry.ssi_ptr = as<std::uint64_t>(details.si_ptr);
    } else if (details.si_signo == SIGCHLD) {
        entry.ssi_status = details.si_status;
    }
    return entry;
}

}  // namespace

long event_counter::read(io_buffer& buffer) {
    if (buffer.remaining() < sizeof count_) return -EINVAL;
    if (count_ == 0) return -EAGAIN;
    const std::uint64_t value = is_semaphore_ ? 1 : count_;
    count_ -= value;
    notify(writable);
    return fill_with(buffer, value);
}

long event_counter::write(io_buffer& buffer) {
    std::uint64_t value = 0;
    if (buffer.remaining() < sizeof value) return -EINVAL;
    buffer.limit(sizeof value);
    TRY(buffer.drain({as<char*>(&value), sizeof value}));
    if (value > counter_max) return -EINVAL;
    if (value > counter_max - count_) return -EAGAIN;
    count_ += value;
    notify(readable);
    return sizeof value;
}

void event_counter::increment() {
    if (count_ != counter_max) ++count_;
    notify(readable);
}

unsigned event_counter::events() {
    return (count_ != 0 ? readable : 0) | (count_ != counter_max ? writable : 0);
}

long timer_file::start(const itimerspec& value, int options) {
    const bool is_absolute = has(options, TFD_TIMER_ABSTIME);
    TRY(interval_timer::set(value, is_absolute));
    expirations_ = 0;
    is_cancelled_ = false;
    leave();
    if (is_absolute && has(options, TFD_TIMER_CANCEL_ON_SET) &&
        clock().kind == program_clock::source::date)
        date_changes().add(*this);
    fire_timers();  // a time in the past is visible at once
    return 0;
}

long timer_file::read(io_buffer& buffer) {
    if (buffer.remaining() < sizeof expirations_) return -EINVAL;
    if (std::exchange(is_cancelled_, false)) return -ECANCELED;
    if (expirations_ == 0) return -EAGAIN;
    return fill_with(buffer, std::exchange(expirations_, 0));
}

void timer_file::on_expirations(long count) {
    expirations_ += count;
    notify(readable);
}

void timer_file::on_wake(unsigned) {
    is_cancelled_ = true;
    notify(readable);
}

namespace {

/// An asynchronous operation sees the signals of the thread that has submitted it.
thread& signalled_thread() {
    thread& self = this_thread();
    thread* const submitter = self.work != nullptr ? find_thread(self.id) : nullptr;
    return submitter != nullptr ? *submitter : self;
}

}  // namespace

long signal_file::read(io_buffer& buffer) {
    if (buffer.remaining() < sizeof(signalfd_siginfo)) return -EINVAL;
    if (events() == 0) return -EAGAIN;
    while (buffer.remaining() >= sizeof(signalfd_siginfo)) {
        const std::optional<siginfo_t> details = take_signal(signalled_thread(), mask);
        if (!details) break;
        TRY(fill_with(buffer, as_file_entry(*details)));
    }
    return as<long>(buffer.position());
}

unsigned signal_file::events() {
    const thread& self = signalled_thread();
    const auto [it, is_new] = arrivals_.try_emplace(self.owner->id, *this);
    if (is_new) self.owner->signal_arrivals.add(it->second);
    return has(self.pending.set | self.owner->pending.set, mask) ? readable : 0;
}

process_file::process_file(process& target) : description(own_kind), id(target.id) {
    target.own_changes.add(changes_);
}

unsigned process_file::events() {
    const process* const target = find_process(id);
    return target == nullptr || target->status ? readable : 0;
}

}  // namespace partita::guest
