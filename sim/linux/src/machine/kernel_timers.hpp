#pragma once

#include <cstdint>
#include <optional>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/context.hpp>

#include "../../protocol/records.hpp"

namespace partita::detail {

/// The timers that let a waiting guest kernel run again: for its first deadline, and at the end of
/// a crash point.
class kernel_timers {
   public:
    /// Replaces the timer of the deadline, except at a crash point. Both times are uptimes.
    void set_deadline(context&, std::int64_t deadline, std::int64_t uptime);
    void cancel_deadline(context&);
    /// Returns whether the message is one of these timers.
    [[nodiscard]] bool expire(const envelope&);

    /// Whether it is a record of protocol/crash_point_records.hpp.
    [[nodiscard]] static bool accepts(const protocol::record&);
    /// Handles such a record. Returns the change that the actor must know of.
    [[nodiscard]] std::optional<siteless_change> apply(context&, const protocol::record&);
    /// If so, the guest kernel must not run.
    [[nodiscard]] bool is_at_crash_point() const { return point_timer_ != nullptr; }

   private:
    template <typename Timer>
    void stop_until(context&);

    std::int64_t deadline_ = protocol::never;
    timer_id deadline_timer_;
    const message_type* point_timer_ = nullptr;  // null outside a crash point
};

}  // namespace partita::detail
