#include "kernel_timers.hpp"

#include <algorithm>
#include <utility>

#include "../../protocol/crash_point_records.hpp"
#include "machine_timers.hpp"

namespace partita::detail {

void kernel_timers::set_deadline(context& self, std::int64_t deadline, std::int64_t uptime) {
    if (deadline == deadline_ || is_at_crash_point()) return;
    cancel_deadline(self);
    if (deadline == protocol::never) return;
    constexpr std::int64_t delay_min = 1000;
    deadline_ = deadline;
    deadline_timer_ =
        self.send_after(duration(std::max(deadline - uptime, delay_min)), program_timeout{});
}

void kernel_timers::cancel_deadline(context& self) {
    if (std::exchange(deadline_, protocol::never) != protocol::never) self.cancel(deadline_timer_);
}

bool kernel_timers::expire(const envelope& message) {
    if (!message.is_timer) return false;
    if (*message.type == message_type_of<program_timeout>) {
        deadline_ = protocol::never;
        return true;
    }
    if (!is_at_crash_point() || *message.type != *point_timer_) return false;
    point_timer_ = nullptr;
    return true;
}

bool kernel_timers::accepts(const protocol::record& next) {
    return next.is<protocol::crash_point>() || next.is<protocol::missed_point>();
}

template <typename Timer>
void kernel_timers::stop_until(context& self) {
    point_timer_ = &message_type_of<Timer>;
    self.send_after(duration{0}, Timer{});
}

std::optional<siteless_change> kernel_timers::apply(context& self, const protocol::record& next) {
    if (next.is<protocol::missed_point>()) {
        const auto reason = next.as<protocol::missed_point>().reason;
        if (reason == protocol::missed_point_reason::memory) return siteless_change::memory;
        if (reason == protocol::missed_point_reason::order) return siteless_change::other_order;
        return reason == protocol::missed_point_reason::mapping ? siteless_change::shared_stores
                                                                : siteless_change::beyond_limit;
    }
    switch (next.as<protocol::crash_point>().reason) {
        case protocol::point_reason::before_change:
            stop_until<before_change>(self);
            break;
        case protocol::point_reason::output:
            stop_until<output_written>(self);
            break;
        case protocol::point_reason::attributes:
            stop_until<attributes_changed>(self);
            return siteless_change::attributes;
        case protocol::point_reason::memory:
            stop_until<memory_changed>(self);
            return siteless_change::memory;
    }
    return std::nullopt;
}

}  // namespace partita::detail
