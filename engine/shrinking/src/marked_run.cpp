#include "marked_run.hpp"

#include <algorithm>
#include <set>

#include <partita/faults/event_site.hpp>
#include <partita/text/assert.hpp>

namespace partita::detail::nearby {
namespace {

/// Returns the first letters of a text. Digits are left out, because ports, sequence numbers, times
/// and lengths differ after any edit.
std::string letters_of(std::string_view text) {
    constexpr std::size_t letters_max = 64;
    std::string letters;
    for (const char each : text) {
        if ((each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z')) letters += each;
        if (letters.size() == letters_max) break;
    }
    return letters;
}

std::string label_at(const std::string& node, event_kind kind, std::string_view subject) {
    return node + " at " + std::string(site_of(kind).verb) + " " + std::string(subject);
}

/// Returns the label `NODE at ...` of the event that a site belongs to.
std::string event_label_of(std::string_view site) {
    const site_parts parts(site);
    const auto message = parts.message();
    if (message && (parts.relation() == site_relation::none || parts.is_at_send()))
        return label_at(std::string(message->source), event_kind::send, parts.message_label());
    if (parts.relation() == site_relation::after) {
        const site_parts event(parts.event());
        if (event.relation() != site_relation::none) return std::string(event.text());
        if (message)
            return label_at(std::string(message->destination), event_kind::deliver, event.text());
    }
    return std::string(site);
}

/// A message that is dropped or held at its destination has reached its site too.
bool is_arrival(const traced_event& event) {
    const bool may_arrive = event.kind == event_kind::deliver || event.kind == event_kind::drop ||
                            event.kind == event_kind::delay;
    return may_arrive && event.type != nullptr && event.ordinal != 0 &&
           event.node == event.destination.node;
}

std::vector<node_id> outside_nodes_of(const application& app, const schedule& input) {
    const auto parameters = settings_of(app, input.application);
    return app.outside_nodes && parameters ? app.outside_nodes(*parameters)
                                           : std::vector<node_id>{};
}

/// Returns the first event from `first` on that records a fault other than a step.
std::optional<std::size_t> next_deviation_event(const outcome& result, std::size_t first) {
    const auto events = result.trace.events();
    for (std::size_t index = first; index < events.size(); ++index) {
        if (events[index].kind == event_kind::fault &&
            !std::ranges::binary_search(result.step_starts, index))
            return index;
    }
    return std::nullopt;
}

}  // namespace

bool is_same_age(duration stored, duration other) {
    constexpr std::chrono::microseconds noise(100);  // reading a clock takes time
    return std::chrono::abs(stored - other) <= stored / 16 + noise;
}

bool is_in(const node_focus& focus, const mark& event) {
    return focus.empty() || std::ranges::count(focus, event.node) != 0;
}

node_id event_node_of(std::string_view label) {
    const std::string event = event_label_of(label);
    return node_id(site_parts(event).node());
}

marked_run::marked_run(const application& app, const schedule& input, const outcome& result) {
    const mark_index labels = add_marks(app, input, result.trace);
    add_steps(input, result);
    add_sites(input, result, labels);
}

marked_run::mark_index marked_run::add_marks(const application& app, const schedule& input,
                                             const trace& log) {
    const std::vector<node_id> outside = outside_nodes_of(app, input);
    mark_index labels;
    std::map<std::string, std::uint64_t> timers;
    for (std::size_t index = 0; index < log.events().size(); ++index) {
        const traced_event& event = log.events()[index];
        const std::string node = event.node.name();
        mark next{.event = index, .time = event.at.time_since_epoch(), .node = event.node};
        std::string label;
        std::string content;
        if (const bool is_sent = event.kind == event_kind::send; is_sent || is_arrival(event)) {
            label =
                label_at(node, is_sent ? event.kind : event_kind::deliver, message_label(event));
            next.is_minor = std::ranges::count(app.minor_messages, event.type->name) != 0;
            next.is_outside =
                std::ranges::count(outside, (is_sent ? event.destination : event.source).node) != 0;
            if (!next.is_minor) content = letters_of(log.message_text(event));
        } else if (event.kind == event_kind::disk) {
            label = node + " at " + std::string(log.text(event));
        } else if (event.kind == event_kind::fire && event.type != nullptr) {
            label = label_at(node, event.kind, event.type->name);
            const std::uint64_t ordinal = ++timers[label];
            label += " #" + std::to_string(ordinal);
            next.is_minor = true;
        } else if (event.kind == event_kind::note && event.type != nullptr) {
            add_mark(next, node + " " + std::string(event.type->name),
                     letters_of(log.message_text(event)));
        }
        if (!label.empty() && labels.emplace(label, marks_.size()).second)
            add_mark(next, site_parts(label).stem(), content);
    }
    return labels;
}

void marked_run::add_mark(mark next, std::string_view stem, std::string_view content) {
    const auto join = [&](site_hasher words) {
        const auto digest = static_cast<std::uint32_t>(words.id().value);
        std::vector<std::size_t>& all = members_[digest];
        all.push_back(marks_.size());
        return class_member{digest, static_cast<std::uint32_t>(all.size())};
    };
    const site_hasher label = site_hasher{}.word(stem);
    const class_member by_label = join(label);
    next.classes = {content.empty() ? by_label : join(label.word(content)), by_label};
    shape_ = mix_bits(shape_ ^ by_label.digest) + static_cast<std::uint64_t>(next.time.count());
    marks_.push_back(next);
}

void marked_run::add_steps(const schedule& input, const outcome& result) {
    PARTITA_ASSERT(result.step_starts.size() <= input.steps.size());
    const auto events = result.trace.events();
    duration time{0};
    for (std::size_t index = 0; index < result.step_starts.size(); ++index) {
        const std::size_t start = std::min<std::size_t>(result.step_starts[index], events.size());
        if (start > 0) time = std::max(time, events[start - 1].at.time_since_epoch());
        steps_.push_back({time, marks_before(start)});
        const step& taken = input.steps[index];
        if (const auto* const wait = std::get_if<wait_step>(&taken)) time += wait->duration;
        for (const operation& each : result.history) {
            const bool is_awaited = std::holds_alternative<await_step>(taken)
                                        ? each.step < index
                                        : each.step == index && !each.command.background;
            if (is_awaited) time = std::max(time, each.responded.time_since_epoch());
        }
    }
    if (steps_.size() < input.steps.size()) return;
    // The events at the end of a final wait follow from the end of the faults.
    const bool ends_waiting =
        !input.steps.empty() && std::holds_alternative<wait_step>(input.steps.back());
    steps_.push_back(ends_waiting ? before_time(time) : at_time(time));
}

void marked_run::add_sites(const schedule& input, const outcome& result, const mark_index& labels) {
    std::set<std::string_view> deviating;
    for (const deviation& each : input.deviations) deviating.insert(each.site.text());
    position last;
    for (const std::string_view label : result.sites) {
        const auto match = labels.find(event_label_of(label));
        if (match != labels.end()) {
            if (match->second >= last.marks) last = {marks_[match->second].time, match->second + 1};
            sites_.push_back({std::string(label), match->second, last});
        }
        if (!deviating.contains(label)) continue;
        position here = last;
        // The fault may have prevented the event of its site, as a crash does with a timer.
        if (match == labels.end()) {
            const std::size_t first = last.marks == 0 ? 0 : marks_[last.marks - 1].event;
            if (const auto event = next_deviation_event(result, first))
                here = {result.trace.events()[*event].at.time_since_epoch(), marks_before(*event)};
        }
        deviations_.emplace(label, here);
    }
}

std::size_t marked_run::marks_before(std::size_t event) const {
    return static_cast<std::size_t>(std::ranges::lower_bound(marks_, event, {}, &mark::event) -
                                    marks_.begin());
}

std::optional<position> marked_run::before_step(std::size_t index) const {
    return index < steps_.size() ? std::optional(steps_[index]) : std::nullopt;
}

std::optional<position> marked_run::at_deviation(const site_label& site) const {
    const auto match = deviations_.find(site.text());
    return match == deviations_.end() ? std::nullopt : std::optional(match->second);
}

position marked_run::at_time(duration time) const {
    const auto next = std::ranges::upper_bound(marks_, time, {}, &mark::time);
    return {time, static_cast<std::size_t>(next - marks_.begin())};
}

position marked_run::before_time(duration time) const {
    return {time, at_time(time - duration{1}).marks};
}

std::vector<landmark> marked_run::landmarks(position place, const node_focus& focus) const {
    constexpr std::size_t latest_count = 4;
    constexpr std::size_t of_clients_count = 4;
    constexpr std::size_t landmarks_max = 12;
    PARTITA_ASSERT(place.marks <= marks_.size());
    std::vector<landmark> chosen;  // like `others`: the last member of a class, the latest first
    std::vector<landmark> others;
    std::set<std::uint32_t> digests;
    for (std::size_t index = place.marks; index-- > 0;) {
        const mark& each = marks_[index];
        if (!is_in(focus, each) || each.is_minor) continue;
        for (const class_member member : each.classes) {
            if (!digests.insert(member.digest).second) continue;
            const bool is_chosen =
                chosen.size() < latest_count + (each.is_outside ? of_clients_count : 0);
            (is_chosen ? chosen : others)
                .push_back({member, std::max(place.time - each.time, duration{0})});
        }
    }
    std::ranges::stable_sort(others, {}, [](const landmark& it) { return it.event.ordinal; });
    others.resize(std::min(others.size(), landmarks_max - chosen.size()));
    chosen.insert(chosen.end(), others.begin(), others.end());
    return chosen;
}

std::span<const std::size_t> marked_run::members(std::uint32_t digest) const {
    const auto match = members_.find(digest);
    return match == members_.end() ? std::span<const std::size_t>{} : match->second;
}

}  // namespace partita::detail::nearby
