#include "thread_visits.hpp"

#include <algorithm>
#include <utility>

#include <partita/text/duration.hpp>

namespace partita::detail {
namespace {

/// The other depths concern only the nodes that have a stall.
bool surveys_every_node(survey_depth depth) {
    return depth == survey_depth::calls || depth >= survey_depth::all;
}

}  // namespace

thread_visits::thread_visits(const std::vector<thread_site>& stalls,
                             const std::optional<drawn_stalls>& draw, survey_depth depth,
                             nemesis& injector, const bool& is_open)
    : stalls_(stalls), draw_(draw), depth_(depth), injector_(injector), is_open_(is_open) {}

bool thread_visits::watches(node_id id) const {
    return surveys_every_node(depth_) || offers_loopback_ || draws_at(id) ||
           std::ranges::count(stalls_, id.name(), &thread_site::node) != 0;
}

std::optional<thread_watch> thread_visits::watch(node_id id) {
    if (!is_open_) return std::nullopt;
    thread_watch request{.choices = {},
                         .depth = depth_,
                         .reads_loopback = surveys_every_node(depth_) || offers_loopback_};
    for (const thread_site& each : stalls_) {
        if (each.node != id.name()) continue;
        if (each.place.starts_with(loopback_prefix)) {
            request.reads_loopback = true;
            continue;
        }
        const std::uint64_t past = nodes_[id][each.place].threads[each.thread].count;
        if (each.ordinal > past)
            request.choices.push_back({each.place, each.thread, each.ordinal - past});
    }
    // A machine counts only the first visits while it draws, so after a crash the ordinals would
    // not be those of a replay.
    if (draws_at(id) && !std::exchange(has_begun_draw_, true)) request.odds = draw_.value().odds;
    return request;
}

/// Each visit has a label with its thread and one without. The chooser gets only those that the
/// trial can use: for its offers, for its stalls, or for a repair of these.
bool thread_visits::is_site(const std::string& node, const thread_visit& report,
                            std::uint32_t thread) const {
    if (lists_all_ || (depth_ == survey_depth::offers && thread == 0)) return true;
    if (offers_loopback_ && thread == 0 && report.place.starts_with(loopback_prefix)) return true;
    return std::ranges::any_of(stalls_, [&](const thread_site& it) {
        const bool is_near = depth_ == survey_depth::neighbours &&
                             function_of_place(it.place) == function_of_place(report.place);
        return it.thread == thread && (it.place == report.place || is_near) && it.node == node;
    });
}

duration thread_visits::visit(node_id id, const thread_visit& report) {
    return count_visit(id, report, nullptr);
}

void thread_visits::visit_loopback(node_id id, const thread_visit& report,
                                   loopback_effect& effect) {
    effect.stall += count_visit(id, report, &effect);
}

duration thread_visits::count_visit(node_id id, const thread_visit& report,
                                    loopback_effect* loopback) {
    if (!is_open_) return duration{0};
    place_table& places = nodes_[id];
    auto entry = places.find(report.place);
    if (entry == places.end()) entry = places.emplace(report.place, place_state{}).first;
    place_state& place = entry->second;
    place.kind = report.kind;
    place.group = report.group;
    place.is_own_code = report.is_own_code;
    place.has_more = place.has_more || report.is_last;
    const std::string node = id.name();
    duration time{0};
    for (const std::uint32_t thread : {report.thread, 0U}) {
        visit_range& visits = place.threads[thread];
        ++visits.count;
        if (report.is_concurrent) visits.last = visits.count;
        if (visits.first == 0) {
            visits.first = visits.last;
            visits.earlier_stalls = static_cast<std::uint32_t>(drawn_.size());
        }
        if (!is_site(node, report, thread)) continue;
        time += injector_.at_thread({node, thread, entry->first, visits.count},
                                    report.is_concurrent && thread == 0, loopback);
    }
    if (report.drawn_stall == duration{0} || (is_suspended_ != nullptr && *is_suspended_))
        return time;
    const std::uint32_t thread = draw_.value().odds.names_threads ? report.thread : 0;
    add_drawn({node, thread, entry->first, place.threads[thread].count}, report.drawn_stall);
    return report.drawn_stall;
}

void thread_visits::add_drawn(const thread_site& visit, duration length) {
    injector_.count_stall(visit, length);
    drawn_.push_back({"stall", site_label(to_text(visit)), {"for", to_text(length)}});
}

std::vector<place_visits> thread_visits::survey() const {
    std::vector<place_visits> all;
    for (const auto& [id, places] : nodes_) {
        for (const auto& [name, place] : places) {
            for (const auto& [thread, visits] : place.threads) {
                // Few visits of an access are counted, so they say little about one thread.
                if (visits.first == 0 || (thread != 0 && place.kind == place_kind::access))
                    continue;
                all.push_back({.node = id.name(),
                               .place = name,
                               .kind = static_cast<std::uint8_t>(place.kind),
                               .group = place.group,
                               .is_own_code = place.is_own_code,
                               .thread = thread,
                               .first = visits.first,
                               .last = visits.last,
                               .has_more = place.has_more,
                               .earlier_stalls = visits.earlier_stalls});
            }
        }
    }
    return all;
}

}  // namespace partita::detail
