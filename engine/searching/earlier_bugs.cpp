#include <engine/searching/earlier_bugs.hpp>

#include <algorithm>

#include <engine/searching/search.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/stalls.hpp>

namespace partita::engine {

namespace {

/// Starting the program for a trial on the base takes as long as this many events.
constexpr std::uint64_t base_start_work = 20'000;
constexpr std::uint64_t first_work = 2'000'000;  // lets a short search examine all failures

/// Whether a shrink of this failure will take half a minute or more, and a resemblance may end it.
bool may_cut_shrink(const schedule& failing, const trial_report& report) {
    constexpr std::uint64_t work_min = 100'000;
    return report.work >= work_min &&
           !refused_excuses::in(failing.application).contains(excuse::resemblance);
}

std::string key_of(const failure_needs& needs) {
    const violation& symptom = needs.symptom;
    const failure_identity identity = symptom.identity.value_or(failure_identity{});
    return joined({symptom.property, symptom.kind, identity.text, identity.statements,
                   identity.lines, faults_text(needs)},
                  "\n");
}

/// Whether the shrunk failure could need less than the earlier bug, or miss its window.
bool may_shrink_apart(const failure_needs& drawn, const failure_needs& earlier) {
    const auto is_stall = [](const needed_fault& it) {
        return it.kind == to_text(fault_kind::stall);
    };
    return !earlier.faults.empty() && !std::ranges::all_of(drawn.faults, is_stall);
}

}  // namespace

std::vector<earlier_bugs::bug> earlier_bugs::bugs_with(const violation& problem) {
    std::vector<bug> all;
    all.reserve(result_.bugs.size() + in_base_.size());
    for (std::size_t index = 0; index < result_.bugs.size(); ++index)
        all.push_back({result_.bugs[index].needs, origin::search, index});
    if (request_.skipped != nullptr) {
        for (failure_needs& each : request_.skipped->needs_with(problem))
            all.push_back({std::move(each), origin::corpus});
    }
    for (const failure_needs& each : in_base_) all.push_back({each, origin::base});
    std::erase_if(all, [&](const bug& it) { return !same_failure(it.needs.symptom, problem); });
    return all;
}

bool earlier_bugs::may_have(const violation& problem) {
    return request_.base != nullptr || !bugs_with(problem).empty();
}

bool earlier_bugs::knows(const failure_needs& needs) {
    return std::ranges::any_of(bugs_with(needs.symptom), [&](const bug& it) {
        return it.origin != origin::base && is_same_bug(needs, it.needs);
    });
}

std::optional<earlier_bugs::bug> earlier_bugs::resembled_by(const failure_needs& drawn) {
    const std::vector<bug> all = bugs_with(drawn.symptom);
    for (const bool has_windows : {true, false}) {
        for (const bug& each : all) {
            if (is_same_bug(drawn, has_windows ? each.needs : each.needs.without_windows()))
                return each;
        }
    }
    // A shrink can replace faults by other kinds.
    const auto entry = examined_.find(key_of(drawn.without_windows()));
    return entry == examined_.end() ? std::nullopt : entry->second;
}

bool earlier_bugs::count(const bug& earlier, const schedule& failing) {
    if (earlier.origin == origin::corpus)
        return result_.excuses.grant(excuse::known_failure, failing);
    if (earlier.origin == origin::base) {
        result_.excuses.add(excused_trials{excuse::baseline, {"base"}, 1, failing});
    } else {
        ++result_.bugs.at(earlier.index).failures;
    }
    return true;
}

bool earlier_bugs::count_unexamined(const bug& earlier, const schedule& failing) {
    const bool is_own = earlier.origin == origin::search;  // so the verdict is violated in any case
    return (is_own || result_.excuses.grant(excuse::resemblance, failing)) &&
           count(earlier, failing);
}

bool earlier_bugs::count_by_resemblance(const schedule& failing, const violation& problem) {
    const std::optional<bug> earlier =
        resembled_by(needs_of(request_.target.app, {failing, problem}));
    return earlier && count_unexamined(*earlier, failing);
}

bool earlier_bugs::count_drawn(const schedule& failing, const trial_report& report,
                               std::uint64_t work) {
    constexpr std::uint64_t own_bug_divisor = 16;  // the verdict is violated in any case
    constexpr int free_base_trials = 30;
    constexpr std::uint64_t other_window_factor = 3;
    const violation& problem = report.violation.value();
    const failure_needs needs = needs_of(request_.target.app, {failing, problem});
    if (const std::optional<bug> earlier = resembled_by(needs)) {
        const bool is_of_base = earlier->origin == origin::base;
        const bool may_be_other_race =
            earlier->origin == origin::corpus && earlier->needs.has_narrow_window();
        if (!is_of_base && !may_be_other_race && !may_shrink_apart(needs, earlier->needs))
            return count(*earlier, failing);
        std::uint64_t share = first_work + work - std::min(work, spent_work_);
        if (earlier->origin == origin::search) share /= own_bug_divisor;
        if (is_of_base || !is_same_bug(needs, earlier->needs)) share *= other_window_factor;
        if ((spent_work_ > share || (!is_of_base && !request_.shrinks)) &&
            count_unexamined(*earlier, failing))
            return true;
    }
    if (request_.base == nullptr) return false;
    const real_clock::time_point start = real_clock::now();
    likeness match = likeness::none;
    try {
        match = request_.base->likeness_of(failing, report);
    } catch (const interrupted&) {
        return false;  // or else the search would end as if this trial had not failed
    }
    if (++base_trials_ <= free_base_trials) extra_time_ += real_clock::now() - start;
    if (match != likeness::none) base_symptoms_.add(problem);
    if (match == likeness::none || (match == likeness::symptom && !may_cut_shrink(failing, report)))
        return false;
    spent_work_ += base_start_work;
    const bug old{needs, origin::base};
    examined_.emplace(key_of(needs.without_windows()), old);
    return match == likeness::symptom ? count_unexamined(old, failing) : count(old, failing);
}

std::unique_ptr<comparing_runner> earlier_bugs::comparison_for(const schedule& failing,
                                                               const trial_report& report,
                                                               runner& next) {
    const bool is_race = stall_count(failing) != 0 && stall_count(failing) == fault_count(failing);
    if (request_.base == nullptr || !request_.shrinks || is_race ||
        request_.target.app.host_names.empty())
        return nullptr;
    return std::make_unique<comparing_runner>(next, *request_.base, report.violation.value(),
                                              base_symptoms_, may_cut_shrink(failing, report));
}

bool earlier_bugs::count_in_base(const schedule& failing) {
    return count_unexamined({{}, origin::base}, failing);
}

void earlier_bugs::charge_shrink(std::uint64_t work, std::chrono::nanoseconds time) {
    constexpr std::uint64_t free_work = 50'000'000;  // two or three shrinks of a cluster
    if (request_.skips_failures() && result_.bugs.empty() && work > first_work &&
        free_work_ < free_work) {
        free_work_ += work;
        extra_time_ += time;
    } else {
        spent_work_ += work;
    }
}

bool earlier_bugs::count_shrunk(const failing_schedule& drawn, const shrink_outcome& shrunk,
                                const failure_needs& needs, bool keeps_timing) {
    constexpr std::size_t nearest = 12;
    std::vector<bug> all = bugs_with(needs.symptom);
    // Two bugs can have the same needs, so the base is asked each time.
    std::erase_if(all, [&](const bug& it) {
        return it.origin == origin::base || !is_same_bug(needs, it.needs);
    });
    if (all.empty()) {
        search_origin source = origin_of(request_.target, request_.plan);
        source.inputs[needs_input] = faults_text(needs);
        // Neighbours only make up for what the change has moved, and far ones meet other bugs.
        std::optional<std::size_t> neighbours_max;
        if ((keeps_timing || !request_.shrinks) && needs.stalled.empty())
            neighbours_max = keeps_timing && !needs.has_narrow_window() ? 1 : nearest;
        if (request_.base == nullptr || shrunk.report.verdict != verdict::violated ||
            !request_.base->has_failure(request_.target, shrunk.smallest, shrunk.report, source,
                                        neighbours_max))
            return false;
        all.push_back({in_base_.emplace_back(needs), origin::base});
        base_symptoms_.add(needs.symptom);
        spent_work_ += 2 * base_start_work;
    }
    examined_.emplace(key_of(needs_of(request_.target.app, drawn).without_windows()), all.front());
    return count(all.front(), shrunk.smallest);
}

bool earlier_bugs::count_listed(const schedule& failing, const trial_report& report) {
    const violation& problem = report.violation.value();
    const failure_needs needs = needs_of(request_.target.app, {failing, problem});
    // Such a source stores one counterexample for all windows of a symptom.
    for (const bug& each : bugs_with(problem)) {
        if (each.origin == origin::corpus && is_same_bug(needs, each.needs.without_windows()))
            return count(each, failing);
    }
    const base_build* const base = request_.base;
    if (base == nullptr) return false;
    constexpr int base_trials_max = 500;
    if (base_trials_ < base_trials_max) {
        ++base_trials_;
        if (base->likeness_of(failing, report) >= likeness::words)
            return count({needs, origin::base}, failing);
    }
    const auto [entry, is_first] = examined_.try_emplace(key_of(needs));
    if (is_first && base->has_failure(request_.target, failing, report, {}, {}))
        entry->second = bug{needs, origin::base};
    const std::optional<bug>& old = entry->second;
    if (!old) return false;
    if (!is_first && count_unexamined(*old, failing)) return true;
    return (is_first || base->has_failure(request_.target, failing, report, {}, {})) &&
           count(*old, failing);
}

}  // namespace partita::engine
