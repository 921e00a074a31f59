// No single rule follows every edit, so four take turns: the place that the landmarks indicate, the
// stored place with a changed number, the adjacent events, and one event of every class. Sites
// have a fifth: unusual surroundings.

#include "placements.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <partita/faults/kind.hpp>
#include <partita/text/list.hpp>

namespace partita::detail::nearby {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t placements_max = 500;

/// Takes one element of each list in turn, and skips repetitions.
template <typename Value>
std::vector<Value> in_turns(const std::vector<std::vector<Value>>& lists) {
    std::vector<Value> all;
    std::set<Value> taken;
    std::vector<std::size_t> next(lists.size(), 0);
    for (bool has_more = true; has_more && all.size() < placements_max;) {
        has_more = false;
        for (std::size_t index = 0; index < lists.size(); ++index) {
            const std::vector<Value>& list = lists[index];
            while (next[index] < list.size() && !taken.insert(list[next[index]]).second)
                ++next[index];
            if (next[index] == list.size()) continue;
            all.push_back(list[next[index]++]);
            has_more = true;
        }
    }
    return all;
}

std::size_t distance_between(std::size_t one, std::size_t other) {
    return std::max(one, other) - std::min(one, other);
}

/// How well the events before a position agree with the landmarks.
struct agreement {
    int score = 0;
    bool is_complete = true;  ///< all landmarks have happened that ever do
};

/// An added request changes ordinals and an added sleep changes ages, so each counts by itself.
/// Events from `latest` on are out of reach, so no place is incomplete for lack of them.
agreement agreement_at(position place, std::span<const landmark> landmarks, const marked_run& probe,
                       duration latest = duration::max()) {
    constexpr std::size_t weighty_count = 2;
    agreement result;
    for (std::size_t index = 0; index < landmarks.size(); ++index) {
        const auto& [event, stored_age] = landmarks[index];
        const std::span<const std::size_t> members = probe.members(event.digest);
        const auto count = static_cast<std::size_t>(std::ranges::lower_bound(members, place.marks) -
                                                    members.begin());
        if (count < event.ordinal && members.size() >= event.ordinal &&
            probe.marks()[members[event.ordinal - 1]].time + stored_age < latest)
            result.is_complete = false;
        if (count == 0) continue;
        const duration age = place.time - probe.marks()[members[count - 1]].time;
        const int points = 3 + (count >= event.ordinal ? 4 : 0) + (count == event.ordinal ? 2 : 0) +
                           (is_same_age(stored_age, age) ? 2 : 0);
        result.score += index < weighty_count ? 2 * points : points;
    }
    return result;
}

template <typename Value>
struct rated {
    Value value;
    agreement rating;
};

/// Returns the values by their scores; in a tie, the earlier entry first. If only one client is
/// delayed, most landmarks stay where they were, so the complete places take every other turn.
template <typename Value>
std::vector<Value> best_of(std::vector<rated<Value>> entries) {
    std::ranges::stable_sort(entries, std::greater{},
                             [](const rated<Value>& it) { return it.rating.score; });
    std::vector<Value> complete;
    std::vector<Value> all;
    for (const rated<Value>& each : entries) {
        if (each.rating.is_complete) complete.push_back(each.value);
        all.push_back(each.value);
    }
    // Among later places, the phase of the heartbeats would decide.
    if (!complete.empty() && !entries.front().rating.is_complete)
        complete.insert(complete.begin(), std::ranges::min(complete));
    return in_turns<Value>({complete, all});
}

/// Returns the times at which a member of a landmark's class has the landmark's age, the best
/// first. In a tie, the member nearer to the stored ordinal wins, and then the later landmark.
std::vector<duration> indicated_times(std::span<const landmark> landmarks, const marked_run& probe,
                                      duration latest) {
    constexpr std::size_t shift_max = 200;
    std::vector<rated<duration>> scored;
    const auto add = [&](const landmark& each, std::size_t index) {
        const duration time = probe.marks()[index].time + each.age;
        if (time < latest)
            scored.push_back({time, agreement_at(probe.at_time(time), landmarks, probe, latest)});
    };
    for (std::size_t shift = 0; shift <= shift_max; ++shift) {
        for (const landmark& each : landmarks) {
            const std::span<const std::size_t> members = probe.members(each.event.digest);
            if (members.empty()) continue;
            const std::size_t stored =
                std::clamp<std::size_t>(each.event.ordinal, 1, members.size()) - 1;
            if (stored + shift < members.size()) add(each, members[stored + shift]);
            if (shift > 0 && shift <= stored) add(each, members[stored - shift]);
        }
    }
    // Times between the same two events are equivalent.
    std::vector<duration> times;
    std::set<std::size_t> intervals;
    for (const duration each : best_of(std::move(scored))) {
        if (intervals.insert(probe.at_time(each).marks).second) times.push_back(each);
    }
    return times;
}

/// Orders marks so that every class has its first and last member before any has its second.
/// Messages that their content sets apart from others of their type go first.
std::size_t turn_of(const mark& event, const marked_run& probe) {
    const class_member member = event.classes.front();
    const std::size_t from_end = probe.members(member.digest).size() - member.ordinal;
    const bool is_distinct =
        probe.members(member.digest).size() < probe.members(event.classes.back().digest).size();
    return std::min(2 * std::size_t{member.ordinal}, 4 * from_end + 3) + (event.is_minor ? 3
                                                                          : is_distinct  ? 0
                                                                                         : 1);
}

/// Returns the indexes of the marks that are not minor, from `centre` outwards.
std::vector<std::size_t> outwards(const std::vector<const mark*>& marks, std::size_t centre) {
    std::vector<std::size_t> later;
    std::vector<std::size_t> earlier;
    for (std::size_t index = 0; index < marks.size(); ++index) {
        if (!marks[index]->is_minor) (index < centre ? earlier : later).push_back(index);
    }
    std::ranges::reverse(earlier);
    return in_turns<std::size_t>({later, earlier});
}

/// Returns the indexes of all marks, by turn_of() and then from `centre` outwards.
std::vector<std::size_t> by_class(const std::vector<const mark*>& marks, std::size_t centre,
                                  const marked_run& probe) {
    std::vector<std::tuple<std::size_t, std::size_t, std::size_t>> keys;
    keys.reserve(marks.size());
    for (std::size_t index = 0; index < marks.size(); ++index)
        keys.emplace_back(turn_of(*marks[index], probe), distance_between(index, centre), index);
    std::ranges::sort(keys);
    std::vector<std::size_t> indexes;
    indexes.reserve(keys.size());
    for (const auto& each : keys) indexes.push_back(std::get<2>(each));
    return indexes;
}

/// Returns a time between that of a mark and the next later one.
duration soon_after(const std::vector<const mark*>& marks, std::size_t index) {
    constexpr duration delay_max = 50ms;
    const duration time = marks[index]->time;
    const auto next = std::ranges::upper_bound(marks, time, {}, &mark::time);
    return time +
           (next == marks.end() ? delay_max : std::min(((*next)->time - time) / 2, delay_max));
}

/// Returns times around `centre` on every scale. Edits add time more often than they remove it.
std::vector<duration> ladder(duration earliest, duration centre) {
    const duration length = centre - earliest;
    std::vector<duration> times{centre, centre + std::max<duration>(length, 2ms)};
    for (const duration offset : std::initializer_list<duration>{
             1s, 20ms, 4s, -length / 2, 200ms, 2ms, 10s, -2ms, 2s, 500ms, -20ms, 60ms, -200ms, 6s,
             6ms, -1s, 3s, 20s, -length})
        times.push_back(centre + offset);
    return times;
}

/// Returns what stands for `NODE at`, `NODE after` or `SOURCE ->`.
std::pair<std::string_view, site_relation> head_of(std::string_view label) {
    const site_parts parts(label);
    return {parts.node(), parts.relation()};
}

/// Returns the indexes of the sites that agree best with the landmarks. Of equal ones, those that
/// resemble the stored label come first.
std::vector<std::size_t> indicated_sites(const site_question& question,
                                         const std::vector<marked_site>& sites,
                                         const marked_run& probe) {
    if (question.landmarks.empty()) return {};
    const std::string& label = question.current.site.text();
    std::vector<rated<std::size_t>> scored;
    scored.reserve(sites.size());
    for (std::size_t index = 0; index < sites.size(); ++index) {
        const std::string& other = sites[index].label;
        const int likeness = (head_of(other) == head_of(label) ? 1 : 0) +
                             (site_parts(other).stem() == site_parts(label).stem() ? 1 : 0) +
                             (other == label ? 1 : 0);
        scored.push_back({index, agreement_at(sites[index].place, question.landmarks, probe)});
        scored.back().rating.score += likeness;
    }
    return best_of(std::move(scored));
}

/// Groups sites by the events of their node around them, and returns the first of each group, the
/// smallest group first. A full buffer or a compaction shows like that, at whichever ordinal.
std::vector<std::size_t> unusual_among(std::vector<std::size_t> indexes,
                                       const std::vector<marked_site>& sites,
                                       const marked_run& probe) {
    constexpr std::size_t events_around = 4;
    constexpr std::size_t marks_around = 64;
    const auto& marks = probe.marks();
    const auto append_events = [&](std::vector<std::uint32_t>& events, std::size_t centre,
                                   bool is_later) {
        const std::size_t limit = events.size() + events_around;
        const std::size_t reach =
            std::min(marks_around, is_later ? marks.size() - 1 - centre : centre);
        for (std::size_t step = 1; step <= reach && events.size() < limit; ++step) {
            const mark& each = marks[is_later ? centre + step : centre - step];
            if (each.node == marks[centre].node && !each.is_minor)
                events.push_back(each.classes.back().digest);
        }
    };
    std::ranges::sort(indexes);
    std::map<std::vector<std::uint32_t>, std::vector<std::size_t>> groups;
    for (const std::size_t index : indexes) {
        std::vector<std::uint32_t> events;
        append_events(events, sites[index].mark, false);
        append_events(events, sites[index].mark, true);
        groups[events].push_back(index);
    }
    std::set<std::pair<std::size_t, std::size_t>> by_size;
    for (const auto& [events, members] : groups) by_size.emplace(members.size(), members.front());
    indexes.clear();
    for (const auto& [size, first] : by_size) indexes.push_back(first);
    return indexes;
}

}  // namespace

std::vector<duration> times_for(const time_question& question, const marked_run& probe) {
    std::vector<duration> indicated = indicated_times(question.landmarks, probe, question.latest);
    for (duration& each : indicated) each = std::max(each, question.earliest);
    const duration centre = indicated.empty() ? question.current : indicated.front();
    std::vector<const mark*> marks;
    for (const mark& each : probe.marks()) {
        if (is_in(question.focus, each) && each.time >= question.earliest &&
            each.time < question.latest)
            marks.push_back(&each);
    }
    const auto middle = static_cast<std::size_t>(
        std::ranges::upper_bound(marks, centre, {}, &mark::time) - marks.begin());
    const auto times_after = [&](const std::vector<std::size_t>& indexes) {
        std::vector<duration> times;
        times.reserve(indexes.size());
        for (const std::size_t index : indexes) times.push_back(soon_after(marks, index));
        return times;
    };
    std::vector<duration> times = in_turns<duration>({indicated, ladder(question.earliest, centre),
                                                      times_after(outwards(marks, middle)),
                                                      times_after(by_class(marks, middle, probe))});
    std::erase_if(times, [&](duration it) { return it < question.earliest; });
    return times;
}

std::vector<marked_site> sites_like(const deviation& line, const marked_run& run) {
    const auto action = parse_action(line);
    if (!action) return {};
    const std::string& label = line.site.text();
    const node_id node = event_node_of(label);
    const std::pair own_events(line.site.parts().node(), site_relation::at);
    std::vector<marked_site> sites;
    for (const marked_site& each : run.sites()) {
        const mark& event = run.marks()[each.mark];
        const auto head = head_of(each.label);
        const bool is_own = head == own_events && head.first == event.node.name();
        if (!is_own && (head != head_of(label) || event.node != node)) continue;
        // A partition at a packet drops that packet, and no fault drops those of a client.
        if (is_own && event.is_outside && action->kind == fault_kind::partition) continue;
        if (is_site_of(action->form->place, each.label)) sites.push_back(each);
    }
    return sites;
}

std::vector<std::string> sites_for(const site_question& question, const marked_run& probe) {
    std::vector<marked_site> sites = sites_like(question.current, probe);
    std::erase_if(sites, [&](const marked_site& it) { return it.mark + 1 < question.marks_min; });
    if (sites.empty()) return {};
    const std::string& label = question.current.site.text();
    const std::vector<std::size_t> indicated = indicated_sites(question, sites, probe);
    std::vector<std::size_t> renumbered;
    std::vector<const mark*> marks;
    for (std::size_t index = 0; index < sites.size(); ++index) {
        marks.push_back(&probe.marks()[sites[index].mark]);
        if (site_parts(sites[index].label).stem() == site_parts(label).stem())
            renumbered.push_back(index);
    }
    // Edits add events more often than they remove them.
    std::ranges::stable_sort(renumbered, {}, [&](std::size_t it) {
        const std::size_t ordinal = site_parts(sites[it].label).ordinal();
        return distance_between(ordinal, site_parts(label).ordinal()) *
               (ordinal < site_parts(label).ordinal() ? 5 : 2);
    });
    const std::size_t centre = !indicated.empty()    ? indicated.front()
                               : !renumbered.empty() ? renumbered.front()
                                                     : 0;
    std::vector<std::string> labels;
    for (const std::size_t index :
         in_turns<std::size_t>({indicated, renumbered, by_class(marks, centre, probe), renumbered,
                                outwards(marks, centre), unusual_among(renumbered, sites, probe)}))
        labels.push_back(sites[index].label);
    return labels;
}

}  // namespace partita::detail::nearby
