#include "shorter_trials.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <engine/editing/schedule_parts.hpp>
#include <engine/editing/timed_steps.hpp>
#include <partita/faults/active_faults.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/supervision.hpp>

#include "missed_deviations.hpp"

namespace partita::detail {
namespace {

/// The other passes give better results, and can afford a trial of this length.
constexpr std::size_t short_trial_steps = 24;
/// Hardly any failure needs this many particular lines.
constexpr std::size_t needed_pieces_max = 64;
/// The other passes would spend their whole budget on a longer trial.
constexpr std::size_t long_trial_steps = 64;

std::optional<read_fault> fault_in(const application& app, const step& line) {
    const auto* const words = std::get_if<fault_step>(&line);
    if (words == nullptr) return std::nullopt;
    const result<read_fault> fault = parse_fault(app, *words);
    return fault ? std::optional(*fault) : std::nullopt;
}

bool begins_fault(const application& app, const step& line) {
    const std::optional<read_fault> fault = fault_in(app, line);
    return fault && !fault->ends && !fault->nodes().empty();
}

/// The index of the step that ends the fault of that one. The number of steps if none does.
std::size_t ending_index(const application& app, const std::vector<step>& steps,
                         std::size_t index) {
    const read_fault fault = fault_in(app, steps[index]).value();
    if (fault.form->ended_by == fault.form->name) return index;
    const fault_step own = fault.ending().words;
    for (++index; index < steps.size(); ++index) {
        const auto* const words = std::get_if<fault_step>(&steps[index]);
        if (words != nullptr && (*words == own || *words == resolve_all() ||
                                 (words->name == "heal" && fault.kind == fault_kind::partition) ||
                                 (words->name == "resume" && words->arguments == own.arguments)))
            break;
    }
    return index;
}

/// The time of each step, and then of the end, as a time_window counts it.
std::vector<duration> times_of(const application& app, const std::vector<step>& steps) {
    std::vector<duration> times{duration{0}};
    for (const step& each : steps) times.push_back(times.back() + timed_steps(app, {each}).length);
    return times;
}

schedule with_waits_within(const application& app, schedule input, duration most) {
    const std::vector<duration> old_times = times_of(app, input.steps);
    for (step& each : input.steps) {
        if (auto* const wait = std::get_if<wait_step>(&each))
            wait->duration = std::min(wait->duration, most);
    }
    const std::vector<duration> times = times_of(app, input.steps);
    for (deviation& each : input.deviations) {
        if (!has_window(each)) continue;
        const time_window window = window_of(each).value();
        const duration begin =
            times.at(std::ranges::upper_bound(old_times, window.begin) - old_times.begin() - 1);
        each = with_window(std::move(each), {begin, begin + (window.end - window.begin)});
    }
    return input;
}

bool shares_site(const schedule& input) {
    std::set<site_label> sites;
    return !std::ranges::all_of(input.deviations,
                                [&](const deviation& it) { return sites.insert(it.site).second; });
}

class trial_cutter {
   public:
    explicit trial_cutter(shrink_state& state)
        : state_(state), reducer_(state.result, state.trials, wanted::sites) {}

    void run() {
        if (!attempt(state_.start)) return;
        for (const std::string_view name : {aged_updates_parameter, aged_minutes_parameter}) {
            schedule young = current();
            if (!state_.options.fixed_parameters.contains(std::string(name)))
                young.application.parameters.erase(std::string(name));
            (void)attempt(young);
        }
        const schedule whole = current();
        cut_end();
        if (std::ranges::none_of(current().deviations, has_window)) fallback_ = state_.result;
        (void)attempt(with_windows(state_.app, current(), state_.result.report));
        cut_beginning();
        cut_to_count(whole);
        cut_deviations();
        cut_rounds();
        cut_commands();
        cut_attempts();
        cut_waits();
        renew_budget();
        const std::uint64_t work = state_.result.work;
        const std::uint64_t reserve = state_.steps.work_max / 4;  // for the other passes
        state_.steps.work_max -= reserve;
        thin_out();
        state_.steps.work_max -= std::min(state_.steps.work_max, state_.result.work - work);
        state_.steps.work_max += reserve;
    }

    /// No other pass knows windows. But they can bring several lines to one site. With ordinals,
    /// these lose their order, and equal ones become one. Unless a trial shows that this does no
    /// harm, an earlier result returns. Returns false if that has windows.
    bool fix_ordinals(bool may_run_trial) {
        shrink_outcome& failure = state_.result;
        failure.smallest = with_fixed_ordinals(current(), failure.report);
        failure.report.fixed_ordinals.clear();
        if (!shares_site(current()) ||
            (may_run_trial && reducer_.try_candidate(canonical(current()))))
            return true;
        failure.smallest = std::move(fallback_.smallest);
        failure.report = std::move(fallback_.report);
        return std::ranges::none_of(current().deviations, has_window);
    }

   private:
    [[nodiscard]] const schedule& current() const { return state_.result.smallest; }

    /// The rest of the shrink gets as much work as if it had begun with the current schedule.
    void renew_budget() {
        if (state_.options.trials_max) return;
        state_.steps.work_max = reductions_of(state_.app)
                                    .shrink_options_for(state_.app, current(), state_.result.report,
                                                        state_.options.fixed_parameters)
                                    .work_max;
        earlier_work_ = state_.result.work;
    }

    /// The steps before the examination.
    [[nodiscard]] std::size_t body_size() const {
        const auto begins_end = [this](const step& it) {
            if (!has_effect(state_.app, it, command_effect::progress))
                return has_effect(state_.app, it, command_effect::epilogue);
            const std::string& name = std::get<command>(it).name;
            return name != ready_step_name && name != verify_command;
        };
        return std::ranges::find_if(current().steps, begins_end) - current().steps.begin();
    }

    /// The index of the first step of each round, and body_size().
    [[nodiscard]] std::vector<std::size_t> round_borders() const {
        const std::size_t size = body_size();
        std::vector<std::size_t> borders{0};
        for (std::size_t index = 1; index < size; ++index) {
            if (begins_fault(state_.app, current().steps[index])) borders.push_back(index);
        }
        borders.push_back(size);
        return borders;
    }

    bool attempt(const schedule& candidate) {
        if (state_.result.work - earlier_work_ >= state_.steps.work_max ||
            !attempted_.insert(to_text(candidate)).second || !reducer_.try_candidate(candidate))
            return false;
        shrink_outcome& failure = state_.result;
        // Stalls that the trial has drawn are in the schedule now, but not in the report.
        if (failure.report.tally.timeline.deviation_times.size() ==
            failure.smallest.deviations.size())
            drop_missed_deviations(failure.smallest, failure.report);
        return true;
    }

    /// A trial that is still long may just need some number of calls, with any steps between
    /// them. Faults change how many reach a server, so this starts again from the whole trial.
    void cut_to_count(schedule whole) {
        if (current().steps.size() <= long_trial_steps) return;
        whole.deviations.clear();
        std::erase_if(whole.steps,
                      [](const step& it) { return std::holds_alternative<fault_step>(it); });
        if (fault_count(current()) != 0 && !attempt(whole)) return;
        schedule hasty = current();
        std::erase_if(hasty.steps,
                      [](const step& it) { return std::holds_alternative<wait_step>(it); });
        if (!attempt(hasty)) cut_waits();
        cut_end();
    }

    /// Tries halves, then quarters, and so on, until all pieces seem to be needed.
    static void bisect(const std::function<std::size_t()>& count,
                       const std::function<bool(std::size_t, std::size_t)>& remove) {
        std::size_t needed = 0;  // in a row
        for (std::size_t size = std::bit_floor(count()); size > 0; size /= 2) {
            for (std::size_t first = 0; first < count() && needed < needed_pieces_max;) {
                needed = remove(first, std::min(first + size, count())) ? 0 : needed + 1;
                if (needed != 0) first += size;
            }
        }
    }

    void cut_deviations() {
        bisect([this] { return current().deviations.size(); },
               [this](std::size_t begin, std::size_t end) {
                   schedule candidate = current();
                   candidate.deviations.erase(iterator_at(candidate.deviations, begin),
                                              iterator_at(candidate.deviations, end));
                   return attempt(candidate);
               });
    }

    /// A later pass ties each fault to an event, which would otherwise be some late heartbeat.
    void cut_waits() {
        using namespace std::chrono_literals;
        for (const duration most : {10ms, 100ms, 1000ms}) {
            if (attempt(with_waits_within(state_.app, with_joined_waits(current()), most))) return;
        }
    }

    /// The other passes expect that only a wait takes time. So a call with `within=` becomes one
    /// attempt and a wait, if the failure allows.
    void cut_attempts() {
        const auto replace = [this](std::size_t begin, std::size_t end) {
            const trial_report& report = state_.result.report;
            const std::vector<duration>& times = report.tally.timeline.step_times;
            schedule candidate = with_fixed_ordinals(current(), report);
            std::vector<step> steps = std::exchange(candidate.steps, {});
            for (std::size_t index = 0, number = 0; index < steps.size(); ++index) {
                step& line = candidate.steps.emplace_back(std::move(steps[index]));
                if (!is_awaited(line) || ++number <= begin || number > end) continue;
                std::erase_if(std::get<command>(line).arguments, is_within_option);
                if (index + 1 < times.size() && times[index + 1] > times[index])
                    candidate.steps.emplace_back(wait_step{times[index + 1] - times[index]});
            }
            return attempt(with_joined_waits(std::move(candidate)));
        };
        bisect([this] { return std::ranges::count_if(current().steps, is_awaited); }, replace);
    }

    /// The faults keep their times.
    void cut_commands() {
        const auto is_cut = [this](const step& it) {
            return std::holds_alternative<command>(it) &&
                   !has_effect(state_.app, it, command_effect::time);
        };
        const auto remove = [&](std::size_t begin, std::size_t end) {
            schedule candidate = current();
            std::size_t number = 0;
            std::erase_if(candidate.steps, [&](const step& it) {
                return is_cut(it) && ++number > begin && number <= end;
            });
            return attempt(with_joined_waits(std::move(candidate)));
        };
        bisect([&] { return std::ranges::count_if(current().steps, is_cut); }, remove);
    }

    void cut_faults() {
        const auto is_cut = [this](const step& it) { return begins_fault(state_.app, it); };
        bisect([&] { return std::ranges::count_if(current().steps, is_cut); },
               [this](std::size_t begin, std::size_t end) {
                   return attempt(without_faults(state_.app, current(), begin, end));
               });
    }

    void gather_commands() {
        for (std::size_t index = 0; index < body_size();) {
            if (std::ranges::none_of(with_gathered_commands(current(), index),
                                     [this](const schedule& it) { return attempt(it); }))
                ++index;
        }
    }

    /// A trial that is still long depends on its timing, as the winner of an election does. Each
    /// change gives the cuts another chance.
    void thin_out() {
        for (std::size_t before = SIZE_MAX; current().steps.size() < before;) {
            before = current().steps.size();
            if (before <= short_trial_steps || before > long_trial_steps) return;
            gather_commands();
            cut_faults();
            cut_commands();
        }
    }

    bool cut(std::size_t begin, std::size_t end) {
        return attempt(without_steps(state_.app, current(), begin, end));
    }

    /// Most failures need no examination, and nothing after the step that has done the damage.
    void cut_end() {
        (void)cut(body_size(), current().steps.size());
        for (std::size_t low = 0, high = body_size(); low < high;) {
            const std::size_t middle = (low + high) / 2;
            if (cut(middle, body_size())) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
    }

    /// The cause is usually near that step, and short candidates cost little.
    void cut_beginning() {
        const std::vector<std::size_t> borders = round_borders();
        for (std::size_t rounds = 1; rounds + 1 < borders.size(); rounds += (rounds + 2) / 3) {
            if (cut(0, borders[borders.size() - 1 - rounds])) return;
        }
    }

    void cut_rounds() {
        bisect([this] { return round_borders().size() - 1; },
               [this](std::size_t begin, std::size_t end) {
                   const std::vector<std::size_t> borders = round_borders();
                   return cut(borders[begin], borders[end]);
               });
    }

    shrink_state& state_;
    reducer reducer_;
    shrink_outcome fallback_ = state_.result;  // the last without windows, or else the first
    std::set<std::string> attempted_;
    std::uint64_t earlier_work_ = 0;
};

}  // namespace

schedule with_joined_waits(schedule input) {
    for (step& each : std::exchange(input.steps, {})) {
        const auto* const next = std::get_if<wait_step>(&each);
        auto* const last =
            input.steps.empty() ? nullptr : std::get_if<wait_step>(&input.steps.back());
        if (next != nullptr && last != nullptr) {
            last->duration += next->duration;
        } else {
            input.steps.push_back(std::move(each));
        }
    }
    return input;
}

schedule with_windows(const application& app, schedule input, const trial_report& report) {
    // Its site may come later without the steps before it.
    constexpr duration margin = std::chrono::seconds(2);
    const trial_timeline& timeline = report.tally.timeline;
    const std::vector<duration> times = times_of(app, input.steps);
    std::map<std::string_view, std::multimap<duration, std::uint64_t>> ordinals;  // by stem
    for (const deviation& each : input.deviations) ordinals[each.site.parts().stem()];
    auto label = report.sites.begin();
    for (std::size_t index = 0; index < timeline.site_times.size(); ++index, ++label) {
        const site_parts site(*label);
        if (const auto own = ordinals.find(site.stem()); own != ordinals.end())
            own->second.emplace(timeline.site_times[index], site.ordinal());
    }
    std::vector<deviation> lines = input.deviations;
    for (std::size_t index = 0; index < std::min(lines.size(), timeline.deviation_times.size());
         ++index) {
        deviation& line = lines[index];
        const site_form& form = *parse_action(line).value().form;
        const duration hit = timeline.deviation_times[index];
        const auto steps_before =
            std::ranges::upper_bound(timeline.step_times, hit) - timeline.step_times.begin();
        if (has_window(line) || !form.takes_window() || steps_before == 0) continue;
        const duration begin = times.at(steps_before - 1);
        const duration start =
            timeline.step_times.at(std::ranges::lower_bound(times, begin) - times.begin());
        // Only a power loss asks for those sites.
        const auto& own = ordinals.at(line.site.parts().stem());
        std::set<std::uint64_t> earlier;
        for (auto it = own.lower_bound(form.place == site_place::unsynced ? hit : start);
             it != own.end() && it->first <= hit; ++it) {
            if (it->second < line.site.parts().ordinal()) earlier.insert(it->second);
        }
        line.site = site_label(line.site.parts().with_ordinal(earlier.size() + 1));
        line = with_window(std::move(line), {begin, begin + (hit - start) + margin});
    }
    input.deviations = std::move(lines);
    return input;
}

schedule without_steps(const application& app, const schedule& input, std::size_t begin,
                       std::size_t end) {
    const std::vector<step>& steps = input.steps;
    std::set<std::size_t> other_ends;
    for (std::size_t index = 0; index < end; ++index) {
        if (!begins_fault(app, steps[index])) continue;
        const std::size_t last = ending_index(app, steps, index);
        if (index < begin) other_ends.insert(last);
        if (last >= end && end != steps.size()) other_ends.insert(index);
    }
    schedule rest{input.application, {}, {}};
    const std::vector<duration> times = times_of(app, steps);
    for (const deviation& each : input.deviations) {
        const time_window window = has_window(each) ? window_of(each).value() : time_window{};
        if (const duration gain = times[end] - times[begin];
            !has_window(each) || window.begin < times[begin]) {
            rest.deviations.push_back(each);
        } else if (window.begin >= times[end]) {
            rest.deviations.push_back(with_window(each, {window.begin - gain, window.end - gain}));
        }
    }
    for (std::size_t index = 0; index < steps.size(); ++index) {
        if (index < begin || index >= end || other_ends.contains(index))
            rest.steps.push_back(steps[index]);
    }
    return rest;
}

schedule without_faults(const application& app, const schedule& input, std::size_t begin,
                        std::size_t end) {
    const std::vector<step>& steps = input.steps;
    schedule rest{input.application, {}, input.deviations};
    std::map<std::size_t, bool> is_end_needed;  // one step may end several faults
    for (std::size_t index = 0, number = 0; index < steps.size(); ++index) {
        bool stays = !is_end_needed.contains(index) || is_end_needed.at(index);
        if (begins_fault(app, steps[index])) {
            stays = number < begin || number >= end;
            ++number;
            is_end_needed[ending_index(app, steps, index)] |= stays;
        }
        const auto* const words = std::get_if<fault_step>(&steps[index]);
        const bool may_end_deviation = !input.deviations.empty() && words != nullptr &&
                                       (*words == resolve_all() || words->name == "heal");
        if (stays || may_end_deviation) rest.steps.push_back(steps[index]);
    }
    return with_joined_waits(std::move(rest));
}

std::vector<schedule> with_gathered_commands(const schedule& input, std::size_t wait) {
    const std::vector<step>& steps = input.steps;
    std::size_t next = wait + 1;
    while (next < steps.size() && std::holds_alternative<command>(steps[next])) ++next;
    if (next >= steps.size() || !std::holds_alternative<wait_step>(steps[wait]) ||
        !std::holds_alternative<wait_step>(steps[next]))
        return {};
    const auto joined = [&](std::size_t from, std::size_t to) {
        schedule candidate = input;
        std::get<wait_step>(candidate.steps[to]).duration +=
            std::get<wait_step>(steps[from]).duration;
        candidate.steps.erase(iterator_at(candidate.steps, from));
        return candidate;
    };
    return {joined(wait, next), joined(next, wait)};
}

bool shorten_trial(shrink_state& state) {
    // A lower limit would leave nothing for the other passes.
    constexpr std::size_t trials_min = 100;
    if ((state.start.steps.size() <= short_trial_steps ||
         state.options.trials_max.value_or(trials_min) < trials_min) &&
        std::ranges::none_of(state.start.deviations, has_window) &&
        std::ranges::none_of(state.start.steps, is_awaited))
        return true;
    trial_cutter cutter(state);
    try {
        cutter.run();
        const bool has_ordinals = cutter.fix_ordinals(/*may_run_trial=*/true);
        state.start = state.result.smallest;
        return has_ordinals;
    } catch (const interrupted&) {
        cutter.fix_ordinals(/*may_run_trial=*/false);
        throw;
    }
}

}  // namespace partita::detail
