#include "timeline_recorder.hpp"

#include <algorithm>

#include <partita/trials/causes.hpp>

namespace partita::detail {

action_id timeline_recorder::choose(const site& point, std::span<const action_id> alternatives) {
    const std::size_t old_bytes = next_.labels().lines.size();
    const action_id answer = next_.choose(point, alternatives);
    const std::string_view new_line = std::string_view(next_.labels().lines).substr(old_bytes);
    if (new_line.empty() || traffic_ == nullptr) return answer;
    timeline_.traffic.push_back(traffic_->at(site_parts(*label_list::iterator(new_line))));
    if (work_before_requests_ == 0 && timeline_.traffic.back().request != 0)
        work_before_requests_ = world_.trace().size() + resources_.work;
    return answer;
}

void timeline_recorder::on_line(node_id id, std::string_view line, bool is_workload) {
    constexpr std::size_t lines_max = 4'096;
    constexpr std::uint32_t repeats_max = 4;
    // No fault can follow a line of the examination.
    if (!is_workload || resources_.work_before_examination || timeline_.lines.size() == lines_max)
        return;
    const std::uint32_t wording = wording_of(line);
    if (++line_counts_[{id, wording}] <= repeats_max)
        timeline_.lines.push_back({id.name(), wording, world_.now().time_since_epoch()});
}

void timeline_recorder::on_children(node_id id, bool has_children) {
    constexpr std::size_t marks_max = 4'096;
    if (timeline_.children.size() < marks_max && !resources_.work_before_examination)
        timeline_.children.push_back({id.name(), has_children, world_.now().time_since_epoch()});
}

trial_timeline timeline_recorder::take(time_point start) {
    const duration offset = start.time_since_epoch();
    for (children_mark& mark : timeline_.children) mark.time -= offset;
    if (traffic_ != nullptr) timeline_.request_names = traffic_->request_names();
    return std::move(timeline_);
}

}  // namespace partita::detail
