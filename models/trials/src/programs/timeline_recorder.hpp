#pragma once

#include <map>

#include <partita/schedules/trial.hpp>
#include <partita/sim/world.hpp>
#include <partita/trials/supervision.hpp>

#include "traffic_log.hpp"

namespace partita::detail {

/// Records what the packets of a trial carry, and when its programs print. It passes all sites
/// on.
class timeline_recorder final : public chooser, public output_observer {
   public:
    /// All must outlive this. `traffic` is null if the application reads no requests.
    timeline_recorder(scripted_chooser& next, const world& simulation,
                      const supervised_resources& resources, const traffic_log* traffic)
        : next_(next), world_(simulation), resources_(resources), traffic_(traffic) {}

    action_id choose(const site&, std::span<const action_id> alternatives) override;
    void on_line(node_id, std::string_view line, bool is_workload) override;
    void on_children(node_id, bool has_children);

    /// The part of trial_report::work that has preceded the first request. 0 if there was none.
    [[nodiscard]] std::uint64_t work_before_requests() const { return work_before_requests_; }

    /// Call once. The marks of children count from `start`; see count_from() for the others.
    [[nodiscard]] trial_timeline take(time_point start);

   private:
    scripted_chooser& next_;
    const world& world_;
    const supervised_resources& resources_;
    const traffic_log* traffic_;
    std::uint64_t work_before_requests_ = 0;
    trial_timeline timeline_;
    std::map<std::pair<node_id, std::uint32_t>, std::uint32_t> line_counts_;  // by wording
};

}  // namespace partita::detail
