#pragma once

#include <algorithm>
#include <cstddef>
#include <set>
#include <vector>

#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/sim/world.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::detail {

/// Answers supervised_resources::faults for one trial.
class fault_tracker {
   public:
    [[nodiscard]] current_faults read(world& nodes, nemesis& injector,
                                      const std::vector<node_id>& all,
                                      const supervised_resources& shared) {
        current_faults faults{shared.impaired,
                              std::max(last_change(nodes, injector), shared.last_operation),
                              shared.absent};
        for (const read_fault& each : injector.active()) {
            if (each.kind != fault_kind::error_reply) faults.has_only_errors = false;
            const bool is_partition = !each.arguments.groups.empty();
            const std::vector<node_id> named = is_partition ? each.faulty() : each.nodes();
            for (const node_id id : named.empty() ? all : named) faults.nodes.insert(id);
            if (is_partition) faults.out.insert(named.begin(), named.end());
        }
        for (const node_id id : all) {
            if (nodes.find(id) == nullptr || nodes.is_paused(id) ||
                injector.programs().is_ended_or_frozen(id)) {
                faults.nodes.insert(id);
                faults.out.insert(id);
                faults.has_only_errors = false;
            }
        }
        faults.has_lasting = !faults.has_only_errors || !injector.active().empty();
        faults.has_any = !faults.nodes.empty();
        if (shared.operated) faults.nodes.insert(*shared.operated);
        return faults;
    }

   private:
    /// Unlike nemesis::last_fault(), it ignores what a lasting fault adds to each packet or write.
    [[nodiscard]] time_point last_change(world& nodes, const nemesis& injector) {
        const auto events = nodes.trace().events();
        for (; unread_event_ < events.size(); ++unread_event_) {
            if (events[unread_event_].kind == event_kind::fault)
                last_change_ = std::max(last_change_, events[unread_event_].at);
        }
        duration lasting_delay{0};
        for (const read_fault& each : injector.active()) lasting_delay += each.arguments.time;
        if (injector.last_fault() > later(nodes.now(), lasting_delay))
            last_change_ = std::max(last_change_, injector.last_fault());
        return last_change_;
    }

    std::size_t unread_event_ = 0;
    time_point last_change_{};
};

}  // namespace partita::detail
