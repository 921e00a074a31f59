// Looks for a stored failure near its schedule, after its program was edited.
//
// An example. A server acknowledges a write at 1503 ms and syncs it 200 ms later. The schedule
//
//     wait 1504ms
//     fault crash n1
//
// loses the write. It has two *points*, the respects in which it depends on timing: the gap before
// the crash, and the gap after it, which is 0. The *landmarks* of the first are the events that
// preceded it in the stored run, such as "the first reply of n1, 1 ms earlier".
//
// An edit adds a sleep of 40 ms before the reply. The crash now comes first, and the trial holds.
//
// 1. The stored schedule runs. Other events now precede the first point, so its task is the
//    cheapest.
// 2. That task runs a *probe*, in which the crash is 30 s later. The probe shows what the server
//    does if it is left alone: it replies at 1543 ms.
// 3. times_for() ranks the *placements* of the point in the probe. 1544 ms agrees best with the
//    landmarks; times next to other events and on other scales follow.
// 4. The *variant* with `wait 1544ms` runs. It fails as stored, and the search ends.
//
// If the server had been fixed, that variant would hold and add two tasks: the next placement of
// the same point, and the first placement of the second point with the crash at 1544 ms. The search
// takes the cheapest task until its budget is spent.

#include <partita/trials/neighbourhood.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <sstream>

#include <partita/schedules/codec.hpp>
#include <partita/text/number.hpp>

#include "fault_distances.hpp"
#include "neighbour_search.hpp"
#include "placements.hpp"
#include "reductions.hpp"
#include "schedule_points.hpp"

namespace partita {
namespace detail::nearby {
namespace {

using namespace std::chrono_literals;

// ---- stored landmarks --------------------------------------------------------------------------

struct described_point {
    std::size_t index = 0;  ///< in schedule_points::all()
    std::vector<landmark> landmarks;
};

/// Returns all points in the order in which a run of the stored schedule reached them.
std::vector<described_point> describe_points(const schedule_points& points, const marked_run& run) {
    std::multimap<std::pair<duration, std::size_t>, described_point> by_position;
    for (std::size_t index = 0; index < points.all().size(); ++index) {
        const point& each = points.all()[index];
        const auto place = points.position_of(each, points.original(), run);
        if (!place) {
            by_position.insert({{duration::max(), 0}, {index, {}}});
            continue;
        }
        by_position.insert(
            {{place->time, place->marks}, {index, run.landmarks(*place, each.focus)}});
    }
    std::vector<described_point> all;
    all.reserve(by_position.size());
    for (auto& each : by_position) all.push_back(std::move(each.second));
    return all;
}

/// One line for each point: its index, then the class, ordinal and age in nanoseconds of each
/// landmark.
std::string encode_points(const std::vector<described_point>& all) {
    std::string text;
    for (const described_point& each : all) {
        text += (text.empty() ? "" : "\n") + std::to_string(each.index);
        for (const auto& [event, age] : each.landmarks) {
            text += "  " + std::to_string(event.digest) + " " + std::to_string(event.ordinal) +
                    " " + std::to_string(age.count());
        }
    }
    return text;
}

/// Inverts encode_points(). Returns nothing unless the text describes each of `count` points once.
std::vector<described_point> decode_points(const std::string& text, std::size_t count) {
    constexpr duration age_max = 24h * 365;
    std::vector<described_point> all;
    std::vector<bool> is_described(count, false);
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream numbers(line);
        described_point& next = all.emplace_back();
        if (!(numbers >> next.index) || next.index >= count || is_described[next.index]) return {};
        is_described[next.index] = true;
        class_member event;
        for (duration::rep age = 0; numbers >> event.digest >> event.ordinal >> age;) {
            if (age < 0 || age > age_max.count()) return {};
            next.landmarks.push_back({event, duration{age}});
        }
    }
    return all.size() == count ? all : std::vector<described_point>{};
}

/// Whether the same events preceded a point, by about the same time.
bool is_same_place(std::span<const landmark> one, std::span<const landmark> other) {
    return std::ranges::equal(one, other, {}, &landmark::event, &landmark::event) &&
           (one.empty() || is_same_age(one[0].age, other[0].age));
}

// ---- the search --------------------------------------------------------------------------------

/// Best-first search over variants. A variant that holds is extended by moving one of its later
/// points, so the earlier part of its run stays the same. The cost of a variant is the product of
/// the ranks of its moves: the best place for every point comes first, and then single moves and
/// combinations share the budget.
class neighbourhood_search {
   public:
    neighbourhood_search(const application& app, const stored_failure& stored,
                         const traced_trial& trial, work_budget& budget, trial_lookahead* workers,
                         std::function<void(const schedule&)> on_overlap)
        : app_(app),
          moves_among_events_(
              reductions_of(app).scope_near(app, stored.schedule).moves_among_events),
          points_(app, stored.schedule),
          expected_(stored.violation),
          trial_(trial),
          budget_(budget),
          workers_(workers),
          on_overlap_(std::move(on_overlap)),
          order_(decode_points(stored.landmarks, points_.all().size())),
          has_landmarks_(!order_.empty()) {}

    neighbourhood_outcome run() {
        if (budget_.is_spent() || (!moves_among_events_ && !depends_on_time())) return {};
        begin();
        while (!tasks_.empty() && !result_.failing && !budget_.is_spent()) {
            expect_next_tasks();
            const task next = std::move(tasks_.extract(tasks_.begin()).mapped());
            if (next.place == seed_place) {
                try_seed(next);
            } else {
                try_move(next);
            }
        }
        return std::move(result_);
    }

   private:
    /// How a point of a run compares with the stored run.
    enum class fit : std::uint8_t { same, differs, unknown };
    struct run_summary {
        std::vector<fit> fits;  ///< in the order of order_
        std::uint64_t shape = 0;
    };
    /// To leave out the steps `ready` before the next fault.
    struct skip {};
    /// A duration, or the words that replace a site or an ordinal.
    using placement = std::variant<duration, std::string, skip>;

    /// To give the point at `place` in order_ its placement number `rank`.
    struct task {
        std::shared_ptr<const variant> parent;
        std::size_t place = 0;
        std::size_t rank = 0;
        std::uint64_t weight = 1;  ///< the cost of each further rank
        std::uint64_t cost = 1;
        expected_trial ahead{};  ///< of its first trial
    };
    static constexpr std::size_t seed_place = SIZE_MAX;
    /// How far a probe looks beyond the stored time of a point.
    static constexpr duration horizon = 30s;

    [[nodiscard]] const point& point_at(std::size_t place) const {
        return points_.all()[order_[place].index];
    }

    [[nodiscard]] bool depends_on_time() const {
        return std::ranges::any_of(points_.all(), [&](const point& it) {
            return it.is_timed() && (it.begins_fault || it.ends_fault ||
                                     length_of(it, points_.original()) > duration{0});
        });
    }

    /// Runs the stored schedule and adds the first tasks.
    void begin() {
        const schedule& stored = points_.stored();
        const outcome first = trial_(stored);
        ++result_.trials;
        const marked_run run(app_, stored, first);
        if (!has_landmarks_) {
            order_ = describe_points(points_, run);
            for (described_point& each : order_) each.landmarks.clear();
        }
        const run_summary summary = summary_of(points_.original(), run);
        summaries_.emplace(to_text(stored), summary);
        first_shape_ = summary.shape;
        misses_site_ = std::count(first.met.begin(), first.met.end(), false) != 0;
        is_first_in_place_ = is_in_place(summary);
        if (has_landmarks_ && points_.has_several_targets()) {
            std::vector<point> in_order;
            for (const described_point& each : order_)
                in_order.push_back(points_.all()[each.index]);
            distances_.emplace(points_, std::move(in_order), run);
        }
        extend(points_.original(), summary, 0, 1);
        // An edit can change which random numbers a program draws, and thus its leader.
        const bool has_seed = stored.application.parameters.contains("seed");
        const std::uint64_t weight = has_seed ? 4 : 10;
        if (has_seed || moves_among_events_) add({nullptr, seed_place, 0, weight, weight});
    }

    void add(task next) { tasks_.emplace(next.cost, std::move(next)); }

    void add_next_rank(task next) {
        ++next.rank;
        next.ahead = nullptr;
        next.cost = next.weight * (next.rank + 1);
        add(std::move(next));
    }

    /// Where a fault begins matters most, and a time that the schedule does not use least.
    [[nodiscard]] std::uint64_t weight_of(const point& place, const variant& values) const {
        const bool is_idle = place.is_timed() && length_of(place, values) <= 1ms;
        const bool is_spare = place.kind == point::form::gap && !place.begins_fault &&
                              fault_count(points_.stored()) == points_.stored().deviations.size() &&
                              !points_.stored().deviations.empty();
        const std::uint64_t weight = place.begins_fault ? 1 : is_spare ? 6 : 3;
        return is_idle ? 2 * weight : weight;
    }

    /// Adds a task for each point from `first` on.
    void extend(const variant& values, const run_summary& summary, std::size_t first,
                std::uint64_t cost) {
        const auto parent = std::make_shared<const variant>(values);
        const std::uint64_t base = cost > 1 ? 3 * cost : 1;
        bool follows_difference = false;
        for (std::size_t place = first; place < order_.size(); ++place) {
            const point& each = point_at(place);
            if (!each.is_timed() && !moves_among_events_) continue;
            const std::uint64_t weight =
                base * weight_of(each, values) * (follows_difference ? 3 : 1);
            // The first difference explains the later ones, so it is corrected first.
            const bool is_urgent = summary.fits[place] == fit::differs && !follows_difference;
            follows_difference = follows_difference || is_urgent;
            add({parent, place, 0, weight, is_urgent ? base : 2 * weight});
        }
    }

    /// The trial that the task would run first, if it were the next. Nothing if it needs none.
    [[nodiscard]] std::optional<schedule> first_trial_of(const task& next) const {
        variant values = next.parent ? *next.parent : points_.original();
        if (next.place == seed_place) {
            values.seed = std::to_string(next.rank + 1);
        } else {
            schedule probe = points_.schedule_of(probe_for(values, next.place));
            const auto places = placements_.find({next.place, to_text(probe)});
            if (places == placements_.end()) {
                const bool has_probe = point_at(next.place).kind != point::form::awaited;
                return has_probe ? std::optional(std::move(probe)) : std::nullopt;
            }
            if (next.rank >= places->second.size()) return std::nullopt;
            values = moved(std::move(values), point_at(next.place), places->second[next.rank]);
        }
        schedule input = points_.schedule_of(values);
        if (summaries_.contains(to_text(input))) return std::nullopt;
        return input;
    }

    /// A trial adds tasks that may be cheaper than these, which then only wait a little longer.
    void expect_next_tasks() {
        if (workers_ == nullptr || workers_->candidates_max() == 1) return;
        const std::size_t count = std::min(2 * workers_->candidates_max(), budget_.trials_left());
        std::size_t index = 0;
        for (auto it = tasks_.begin(); it != tasks_.end() && index < count; ++it, ++index) {
            task& next = it->second;
            if (next.ahead) continue;
            if (const auto input = first_trial_of(next))
                next.ahead = workers_->expect_traced(*input);
        }
    }

    void try_seed(task next) {
        variant values = points_.original();
        values.seed = std::to_string(next.rank + 1);
        const run_summary summary = visit(values);
        const auto& parameters = points_.stored().application.parameters;
        const bool is_stored = parameters.contains("seed") && parameters.at("seed") == *values.seed;
        if (summary.shape == first_shape_ && !is_stored) return;  // the seed does not matter
        extend(values, summary, 0, next.cost);
        add_next_rank(std::move(next));
    }

    void try_move(task next) {
        const std::vector<placement>& places = placements_for(*next.parent, next.place);
        if (next.rank >= places.size() || result_.failing || budget_.is_spent()) return;
        const variant values = moved(*next.parent, point_at(next.place), places[next.rank]);
        // A skip only widens the range of the next fault, so it is free as the first move.
        const bool is_free =
            std::holds_alternative<skip>(places[next.rank]) && *next.parent == points_.original();
        const run_summary summary = visit(values);
        extend(values, summary, next.place + 1, is_free ? 1 : next.cost);
        add_next_rank(std::move(next));
    }

    [[nodiscard]] variant moved(variant values, const point& place, const placement& to) const {
        if (std::holds_alternative<skip>(to))
            return points_.without_readiness(place, values).value_or(values);
        if (place.is_timed()) return with_length(std::move(values), place, std::get<duration>(to));
        deviation& line = values.deviations[place.index].value();
        if (place.kind == point::form::site) {
            line.site = site_label(std::get<std::string>(to));
        } else {
            line.arguments.back() = std::get<std::string>(to);
        }
        return values;
    }

    /// Returns the variant in which the point and all later ones are postponed or left out.
    [[nodiscard]] variant probe_for(variant values, std::size_t first) const {
        const point& subject = point_at(first);
        if (subject.kind == point::form::length)
            values = with_length(values, subject, length_of(subject, values) + horizon);
        for (std::size_t place = first; place < order_.size(); ++place) {
            const point& each = point_at(place);
            if (each.kind == point::form::site) values.deviations[each.index].reset();
            if (each.kind != point::form::gap || values.last_gap) continue;
            values.gaps[each.index] += horizon;
            values.last_gap = each.index;
        }
        return values;
    }

    const std::vector<placement>& placements_for(const variant& values, std::size_t place) {
        const point& subject = point_at(place);
        const variant probe = probe_for(values, place);
        const auto [entry, is_new] =
            placements_.try_emplace({place, to_text(points_.schedule_of(probe))});
        std::vector<placement>& all = entry->second;
        if (!is_new) return all;
        if (subject.kind == point::form::awaited) {
            const std::string& word = values.deviations[subject.index].value().arguments.back();
            const auto ordinal = parse_number<std::int32_t>(word.substr(1)).value_or(1);
            for (const std::int64_t shift : {0, 1, -1, 2, -2, 3, 4, -3, 6, 8})
                if (ordinal + shift > 0) all.emplace_back("#" + std::to_string(ordinal + shift));
        } else if (subject.is_timed()) {
            if (points_.without_readiness(subject, values)) all.emplace_back(skip{});
            for (const duration each : lengths_for(values, probe, place)) all.emplace_back(each);
        } else {
            for (std::string& each : labels_for(values, probe, place))
                all.emplace_back(std::move(each));
        }
        return all;
    }

    std::vector<duration> lengths_for(const variant& values, const variant& probe,
                                      std::size_t place) {
        const point& subject = point_at(place);
        const marked_run run = run_variant(probe);
        const auto end = points_.position_of(subject, probe, run);
        if (!end) return {};
        const duration start = end->time - length_of(subject, probe);
        std::vector<duration> lengths = times_for({.earliest = start,
                                                   .current = start + length_of(subject, values),
                                                   .latest = end->time,
                                                   .focus = subject.focus,
                                                   .landmarks = order_[place].landmarks},
                                                  run);
        for (duration& each : lengths) {
            each -= start;
            if (each != length_of(subject, values))
                each = std::chrono::ceil<std::chrono::microseconds>(each);
        }
        // For a deviation, 0 would mean that its fault never ends.
        if (subject.kind == point::form::length) std::erase(lengths, duration{0});
        // That step waits as long as it must, and the next fault can then move to any later time.
        if (subject.precedes_readiness) {
            std::erase(lengths, duration{0});
            lengths.insert(lengths.begin(), duration{0});
        }
        return lengths;
    }

    std::vector<std::string> labels_for(const variant& values, const variant& probe,
                                        std::size_t place) {
        const marked_run run = run_variant(probe);
        site_question question{.current = values.deviations[point_at(place).index].value(),
                               .landmarks = order_[place].landmarks};
        for (std::size_t earlier = 0; earlier < place; ++earlier) {
            if (!point_at(earlier).begins_fault) continue;
            if (const auto start = points_.position_of(point_at(earlier), probe, run))
                question.marks_min = std::max(question.marks_min, start->marks);
        }
        return sites_for(question, run);
    }

    /// Runs a variant, unless it has run before.
    run_summary visit(const variant& values) {
        const auto [entry, is_new] = summaries_.try_emplace(to_text(points_.schedule_of(values)));
        if (is_new) entry->second = summary_of(values, run_variant(values));
        return entry->second;
    }

    [[nodiscard]] run_summary summary_of(const variant& values, const marked_run& run) const {
        run_summary summary{.fits = {}, .shape = run.shape()};
        for (std::size_t place = 0; place < order_.size(); ++place) {
            const point& each = point_at(place);
            const auto here = points_.position_of(each, values, run);
            if (here && !has_landmarks_) {
                summary.fits.push_back(fit::unknown);
                continue;
            }
            const bool is_instant =
                here && each.kind == point::form::length && length_of(each, values) <= 1ms;
            const bool is_same =
                here && is_same_place(order_[place].landmarks, run.landmarks(*here, each.focus));
            summary.fits.push_back(is_same || is_instant ? fit::same : fit::differs);
        }
        return summary;
    }

    marked_run run_variant(const variant& values) {
        const schedule input = points_.schedule_of(values);
        const outcome report = trial_(input);
        budget_.charge(1, report.work);
        ++result_.trials;
        ++result_.neighbours;
        marked_run run(app_, input, report);
        const auto described = [&] {
            // NOLINTNEXTLINE(cppcoreguidelines-slicing): the trace is not kept
            return nearby_schedule{input, points_.edits_of(values), report};
        };
        const bool is_whole = !values.last_gap &&
                              input.deviations.size() == values.deviations.size() &&
                              std::count(report.met.begin(), report.met.end(), false) == 0;
        const bool is_same_property =
            report.violation && report.violation->property == expected_.property;
        if (report.verdict == verdict::holds) {
            if (is_whole && !result_.fitting) result_.fitting = described();
        } else if (is_same_property && adds_overlap(values, run)) {
            ++result_.overlapping;
            if (on_overlap_) on_overlap_(input);
        } else if (!report.violation || !same_failure(*report.violation, expected_)) {
            ++result_.undecided;
            if (is_whole && report.verdict == verdict::violated && !result_.failing_differently &&
                replaces_stored(values, run) && (is_same_property || !adds_overlap(values, run)))
                result_.failing_differently = described();
        } else {
            result_.failing = described();
        }
        return run;
    }

    /// Whether each fault begins after the same events as in the stored run.
    [[nodiscard]] bool is_in_place(const run_summary& summary) const {
        for (std::size_t place = 0; place < order_.size(); ++place) {
            if (point_at(place).begins_fault && summary.fits[place] != fit::same) return false;
        }
        return true;
    }

    /// Whether the variant does to the edited program what the stored schedule no longer does.
    /// Other variants explore, and may meet any other bug of the program.
    [[nodiscard]] bool replaces_stored(const variant& values, const marked_run& run) const {
        const bool is_nearest_repair = misses_site_ && !result_.fitting;
        return is_nearest_repair || (!is_first_in_place_ && is_in_place(summary_of(values, run)));
    }

    [[nodiscard]] bool adds_overlap(const variant& values, const marked_run& run) {
        return distances_ &&
               distances_->has_new_overlap(values, run, [this](const schedule& input) {
                   const outcome report = trial_(input);
                   budget_.charge(1, report.work);
                   ++result_.trials;
                   return marked_run(app_, input, report);
               });
    }

    const application& app_;
    bool moves_among_events_;
    schedule_points points_;
    const violation& expected_;
    const traced_trial& trial_;
    work_budget& budget_;
    trial_lookahead* workers_;                         // may be null
    std::function<void(const schedule&)> on_overlap_;  // may be null
    std::vector<described_point> order_;  // as in the stored run, or else in the first one
    bool has_landmarks_;
    std::optional<fault_distances> distances_;  // unless the stored order is unknown
    // Of the run of the stored schedule.
    std::uint64_t first_shape_ = 0;
    bool misses_site_ = false;
    bool is_first_in_place_ = false;
    std::multimap<std::uint64_t, task> tasks_;      // by cost, then in the order added
    std::map<std::string, run_summary> summaries_;  // by schedule
    std::map<std::pair<std::size_t, std::string>, std::vector<placement>> placements_;  // by probe
    neighbourhood_outcome result_;
};

}  // namespace

neighbourhood_outcome search_within(work_budget& budget, const application& app,
                                    const stored_failure& stored, const traced_trial& trial,
                                    trial_lookahead* workers,
                                    std::function<void(const schedule&)> on_overlap) {
    return neighbourhood_search(app, stored, trial, budget, workers, std::move(on_overlap)).run();
}

}  // namespace detail::nearby

std::string landmarks_of(const application& app, const schedule& input, const outcome& result) {
    using namespace detail::nearby;
    return encode_points(describe_points({app, input}, {app, input, result}));
}

neighbourhood_outcome search_neighbourhood(const application& app, const schedule& stored,
                                           const violation& expected, const traced_trial& trial,
                                           const neighbourhood_options& options) {
    using namespace detail;
    const work_budget whole(reductions_of(app).scope_near(app, stored).neighbours);
    work_budget budget(options.trials_max ? work_allowance::of_trials(*options.trials_max)
                                          : whole.share(std::max<std::size_t>(options.shares, 1)));
    return nearby::search_within(
        budget, app, {.schedule = stored, .violation = expected, .landmarks = options.landmarks},
        trial);
}

}  // namespace partita
