// Places the faults of a counterexample so that small edits of its program do not move them out of
// the window in which it fails.

#include "anchoring.hpp"

#include <algorithm>

#include <partita/faults/event_site.hpp>
#include <partita/faults/fault.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/reducer.hpp>

#include "placements.hpp"
#include "schedule_points.hpp"

namespace partita {
namespace detail::nearby {
namespace {

using namespace std::chrono_literals;

// ---- at events ---------------------------------------------------------------------------------

/// Returns the verb of the deviation that has the effect of a step, and its node.
std::optional<std::pair<std::string, node_id>> verb_for(const read_fault& fault) {
    const auto& groups = fault.arguments.groups;
    if (fault.kind != fault_kind::partition) {
        const bool has_verb = fault.acts<on_nodes>() && fault.words.arguments.size() == 1 &&
                              fault.form->ended_by != fault.form->name;
        if (!has_verb) return std::nullopt;
        return std::pair(fault.name, fault.arguments.node);
    }
    const std::vector<node_id> cut_off = fault.faulty();
    if (groups.size() != 2 || cut_off.size() != 1) return std::nullopt;
    const char* const one_way_verb = groups.front() == cut_off ? "mute" : "deafen";
    return std::pair(fault.name == "partition" ? "isolate" : one_way_verb, cut_off.front());
}

/// Returns the index of the step that ends the fault at `first`, or the number of steps.
std::size_t ending_of(const std::vector<step>& steps, std::size_t first, const read_fault& fault) {
    for (std::size_t index = first + 1; index < steps.size(); ++index) {
        if (steps[index] == step{end(fault.words)} || steps[index] == step{resolve_all()} ||
            (steps[index] == step{heal()} && fault.kind == fault_kind::partition))
            return index;
    }
    return steps.size();
}

/// Returns a site of the target after some event of a node, as a pattern for sites_like().
site_label site_after_event_of(node_id node, const std::string& target) {
    return site_label(target + " after " + node.name() + " at restart #1");
}

/// Returns the sites next to a moment: after the last message that the node received, and at its
/// next events and its previous one. Timers and acknowledgements make poor anchors.
std::vector<std::string> anchors_near(position moment, const deviation& line,
                                      const marked_run& probe) {
    constexpr std::size_t later_max = 3;
    std::vector<std::string> later;
    std::string last_after;
    std::string last_at;
    const std::string node = event_node_of(line.site.text()).name();
    for (const marked_site& each : sites_like(line, probe)) {
        if (probe.marks()[each.mark].is_minor) continue;
        const site_parts parts(each.label);
        const bool is_at = parts.relation() == site_relation::at && parts.node() == node;
        if (each.mark < moment.marks) {
            (is_at ? last_at : last_after) = each.label;
        } else if (later.size() < later_max) {
            later.push_back(each.label);
        }
    }
    later.insert(later.begin(), last_after);
    later.push_back(last_at);
    std::erase(later, "");
    return later;
}

void add_anchored(const application& app, const schedule_points& points, const point& gap,
                  const marked_run& failing, workspace& space, std::vector<schedule>& output) {
    constexpr duration lookahead = 10s;
    const schedule& stored = points.stored();
    const std::size_t first = points.step_after(gap.index);
    const read_fault fault = parse_fault(std::get<fault_step>(stored.steps[first])).value();
    const std::size_t last = ending_of(stored.steps, first, fault);
    const auto verb = verb_for(fault);
    const auto start = failing.before_step(first);
    const auto finish = failing.before_step(last);
    if (!verb || !start || !finish) return;
    const duration length =
        std::chrono::ceil<std::chrono::milliseconds>(finish->time - start->time);
    deviation line{verb->first,
                   site_after_event_of(verb->second, verb->second.name()),
                   {"for", to_text(std::max<duration>(length, 1ms))}};
    if (!parse_action(line)) return;

    variant postponed =
        with_length(points.original(), gap, length_of(gap, points.original()) + lookahead);
    postponed.last_gap = gap.index;
    const schedule input = points.schedule_of(postponed);
    const marked_run probe(app, input, run(app, input, {}, space));

    schedule rest = stored;
    if (last < rest.steps.size() && rest.steps[last] == step{end(fault.words)})
        rest.steps.erase(rest.steps.begin() + static_cast<std::ptrdiff_t>(last));
    rest.steps.erase(rest.steps.begin() + static_cast<std::ptrdiff_t>(first));
    for (const std::string& label : anchors_near(*start, line, probe)) {
        line.site = site_label(label);
        output.emplace_back(rest).deviations.push_back(line);
    }
}

bool is_at_timer(const site_parts& site) {
    const site_parts event =
        site.relation() == site_relation::after ? site_parts(site.event()) : site;
    return event.verb() == site_of(event_kind::fire).verb;
}

/// Moves a deviation from a timer or an acknowledgement, whose ordinals most edits change.
void add_reanchored(const application& app, const schedule_points& points, const point& site,
                    const marked_run& failing, workspace& space, std::vector<schedule>& output) {
    const schedule& stored = points.stored();
    deviation line = stored.deviations[site.index];
    const auto action = parse_action(line);
    const auto moment = failing.at_deviation(line.site);
    if (!action || !action->form->at_node() || !moment) return;
    const auto& sites = failing.sites();
    const auto own = std::ranges::find(sites, line.site.text(), &marked_site::label);
    const bool is_minor =
        own == sites.end() ? is_at_timer(line.site.parts()) : failing.marks()[own->mark].is_minor;
    if (!is_minor) return;
    variant without = points.original();
    without.deviations[site.index].reset();
    const schedule input = points.schedule_of(without);
    const marked_run probe(app, input, run(app, input, {}, space));
    if (action->form->place <= site_place::moment)
        line.site = site_after_event_of(site.focus.front(), std::string(line.site.parts().node()));
    for (const std::string& label : anchors_near(*moment, line, probe))
        output.emplace_back(stored).deviations[site.index].site = site_label(label);
}

/// The first events of a kind depend least on what the program did before.
void add_earlier(const schedule& stored, std::size_t index, std::vector<schedule>& output) {
    const site_parts parts = stored.deviations[index].site.parts();
    for (const std::uint64_t ordinal : {1U, 2U}) {
        if (ordinal == parts.ordinal()) return;
        const site_label site(parts.with_ordinal(ordinal));
        output.emplace_back(stored).deviations[index].site = site;
    }
}

// ---- in the middle of the window ---------------------------------------------------------------

class window_centring {
   public:
    window_centring(const application& app, shrink_outcome& result, runner& trials)
        : points_(app, result.smallest),
          values_(points_.original()),

          result_(result),
          reducer_(result, trials) {}

    void run() {
        for (const point& each : points_.all()) {
            // A fault that may be as short as this has no edge to move away from.
            const duration shortest = each.kind == point::form::length ? 1ms : 0ms;
            if (each.is_timed() && length_of(each, values_) > shortest) centre(each);
        }
    }

   private:
    void centre(const point& place) {
        constexpr duration width_max = 2s;
        constexpr duration width_min = 100us;
        const duration edge = length_of(place, values_);
        const auto fails_at = [&](duration length) {
            return failure_of(with_length(values_, place, length));
        };
        for (duration width = width_max; width >= width_min; width /= 4) {
            if (!fails_at(edge + width)) continue;
            if (width < width_max && fails_at(edge + 2 * width)) width *= 2;
            const duration middle = roundest_between(edge + width / 2, edge + width * 3 / 4);
            const auto report = fails_at(middle);
            if (!report) continue;  // the far end belongs to another window
            values_ = with_length(values_, place, middle);
            result_.smallest = points_.schedule_of(values_);
            result_.report = *report;
            return;
        }
    }

    std::optional<trial_report> failure_of(const variant& values) {
        return reducer_.failure_of(points_.schedule_of(values), site_rule::all);
    }

    schedule_points points_;
    variant values_;

    shrink_outcome& result_;
    reducer reducer_;
};

}  // namespace

duration roundest_between(duration low, duration high) {
    PARTITA_ASSERT(duration{0} <= low && low <= high);
    duration unit = 1s;
    while (high / unit * unit < low) unit /= 10;
    return std::max((low + high) / 2 / unit * unit, (low + unit - 1ns) / unit * unit);
}

shrink_outcome centred(const application& app, shrink_outcome result, runner& trials) {
    if (!result.minimal || !result.report.violation) return result;
    try {
        window_centring(app, result, trials).run();
    } catch (const interrupted&) {
        result.minimal = false;
    }
    return result;
}

}  // namespace detail::nearby

std::vector<schedule> with_anchored_faults(const application& app, const schedule& failing,
                                           const outcome& result, workspace& space) {
    using namespace detail::nearby;
    const schedule_points points(app, failing);
    const marked_run run(app, failing, result);
    std::vector<schedule> candidates;
    for (const point& each : points.all()) {
        // A fault that directly follows another step is anchored at that step.
        if (each.kind == point::form::gap && each.begins_fault &&
            length_of(each, points.original()) > duration{0})
            add_anchored(app, points, each, run, space, candidates);
        if (each.kind != point::form::site) continue;
        add_reanchored(app, points, each, run, space, candidates);
        add_earlier(failing, each.index, candidates);
    }
    return candidates;
}

}  // namespace partita
