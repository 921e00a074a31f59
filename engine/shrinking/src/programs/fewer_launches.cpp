#include "fewer_launches.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <engine/editing/schedule_parts.hpp>
#include <engine/editing/timed_steps.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/placement.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/reducer.hpp>

namespace partita::detail {
namespace {

// ---- following an event ----

struct timed_site {
    duration time{0};
    std::uint64_t ordinal = 0;
};

/// The sites of a trial that differ from this one only in their ordinal, in order.
std::vector<timed_site> sites_of_stem(const site_label& site, const trial_report& report) {
    const std::vector<duration>& times = report.tally.timeline.site_times;
    const std::string_view stem = site.parts().stem();
    std::vector<timed_site> sites;
    auto label = report.sites.begin();
    for (std::size_t index = 0; index < times.size(); ++index, ++label) {
        const site_parts parts(*label);
        if (parts.stem() == stem) sites.push_back({times[index], parts.ordinal()});
    }
    return sites;
}

/// Returns the end if there is none.
auto first_site_from(const std::vector<timed_site>& sites, duration time) {
    return std::ranges::find_if(sites, [&](const timed_site& it) { return it.time >= time; });
}

/// A deviation whose site is described without the events of earlier commands: as the second write
/// to the log after the command at 3 s.
struct followed_deviation {
    deviation line;
    bool is_detail = false;          ///< it has no effect until a later fault
    std::optional<duration> time{};  ///< nothing if the trial does not list its site
    duration landmark_time{0};
    std::uint64_t sites_skipped = 0;

    /// The deviation for another trial. Nothing if that has no such site.
    [[nodiscard]] std::optional<deviation> moved_to(const trial_report& probe) const {
        const std::vector<timed_site> sites = sites_of_stem(line.site, probe);
        if (sites.empty()) return std::nullopt;
        std::uint64_t ordinal = std::ranges::max(sites, {}, &timed_site::ordinal).ordinal;
        if (const auto first = first_site_from(sites, landmark_time); first != sites.end())
            ordinal = std::min(ordinal, first->ordinal + sites_skipped);
        return deviation{line.action, site_label(line.site.parts().with_ordinal(ordinal)),
                         line.arguments};
    }
};

/// A schedule from which parts can be removed.
struct loose_schedule {
    timed_steps steps;
    std::vector<followed_deviation> deviations;  ///< by time, after those without one
    /// The trial is the same as before until then.
    duration changed_from = duration::max();

    using position = std::multimap<duration, step>::iterator;

    [[nodiscard]] std::vector<position> steps_where(const std::function<bool(const step&)>& test) {
        std::vector<position> matches;
        for (auto it = steps.steps.begin(); it != steps.steps.end(); ++it) {
            if (test(it->second)) matches.push_back(it);
        }
        return matches;
    }
    void note_change(duration time) { changed_from = std::min(changed_from, time); }
    void erase(position place) {
        note_change(place->first);
        steps.steps.erase(place);
    }
};

/// Returns the step that does the same as a deviation, without its event. Most have none.
std::optional<fault_step> step_like(const deviation& line) {
    const auto action = parse_action(line);
    if (!action || !action->form->at_node() || !action->arguments.text.empty()) return std::nullopt;
    const std::span<const window_form> forms = row_of(action->kind).windows;
    if (forms.empty() || forms.front().name != action->form->verb) return std::nullopt;
    fault_step words = node_step(action->kind, node_id(line.site.parts().node()));
    return parse_fault(words) ? std::optional(std::move(words)) : std::nullopt;
}

bool opens_fault(const step& line) {
    const auto* const words = std::get_if<fault_step>(&line);
    if (words == nullptr) return false;
    const auto fault = parse_fault(*words);
    return fault && !fault->ends && !fault->nodes().empty();
}

/// Whether a schedule has more fault steps than a bug usually needs.
bool is_filled_with_faults(const schedule& input) {
    constexpr std::ptrdiff_t usual_max = 2;
    return std::ranges::count_if(input.steps, opens_fault) > usual_max;
}

/// `size=` of `size=100`; empty for a word that is no option.
std::string option_name_of(const std::string& word) {
    const std::size_t sign = word.find('=');
    return sign == std::string::npos ? "" : word.substr(0, sign + 1);
}

// ---- the stages ----

/// What a deviation keeps when an earlier part of its schedule is removed.
enum class landmark {
    command,  ///< the number of like sites since the last command
    time,
};

class launch_remover {
   public:
    launch_remover(const application& app, shrink_outcome& failure, runner& trials,
                   const shrink_options& options)
        : application_(app), failure_(failure), runner_(trials), options_(options) {}

    [[nodiscard]] schedule run(const schedule& start) {
        // Enough to halve a long workload several times, with a probe for each candidate.
        constexpr std::uint64_t trials_min = 64;
        work_max_ = std::max(options_.work_max, trials_min * failure_.report.work);
        // The report must have the times of the sites.
        if (!adopt(start, run_trial(start))) return start;
        cut_tail();
        remove_deviations();
        remove_fault_steps();
        remove_commands();
        remove_commands_of_faults();
        remove_options();
        return failure_.smallest;
    }

    void remove_faults_before_deviations() {
        constexpr std::uint64_t trials_max = 24;
        work_max_ = trials_max * failure_.report.work;
        landmark_ = landmark::time;
        const schedule start = failure_.smallest;
        if (!adopt(start, run_trial(start))) return;
        keep_last_deviation();
        remove_deviations();
        remove_fault_steps();
    }

   private:
    using erase_function = std::function<void(loose_schedule&, std::size_t index)>;

    [[nodiscard]] std::function<bool(const step&)> is_launch() const {
        return
            [this](const step& it) { return has_effect(application_, it, command_effect::launch); };
    }

    /// Each later candidate would run the whole examination, although most failures need none or
    /// only its beginning.
    void cut_tail() {
        for (std::size_t low = 0, size = 0; low < current_.steps.tail.size();
             size = (low + current_.steps.tail.size()) / 2) {
            loose_schedule draft = current_;
            draft.steps.tail.resize(size);
            attempt(draft);
            if (current_.steps.tail.size() != size) low = size + 1;
        }
    }

    /// The last one moves no other site, so the failure needs it, and often nothing else.
    void keep_last_deviation() {
        if (current_.deviations.empty()) return;
        loose_schedule draft = current_;
        draft.deviations.erase(
            std::remove_if(draft.deviations.begin(), std::prev(draft.deviations.end()),
                           [](const followed_deviation& it) { return !it.is_detail; }),
            std::prev(draft.deviations.end()));
        std::erase_if(draft.steps.steps,
                      [](const auto& it) { return std::holds_alternative<fault_step>(it.second); });
        draft.note_change(duration::min());
        attempt(draft);
    }

    void remove_deviations() {
        remove_in_chunks([this] { return current_.deviations.size(); },
                         [](loose_schedule& draft, std::size_t index) {
                             const auto entry = iterator_at(draft.deviations, index);
                             if (entry->time && !entry->is_detail) draft.note_change(*entry->time);
                             draft.deviations.erase(entry);
                         });
    }

    void remove_fault_steps() {
        remove_in_chunks([&] { return current_.steps_where(opens_fault).size(); },
                         [&](loose_schedule& draft, std::size_t index) {
                             const auto first = draft.steps_where(opens_fault).at(index);
                             const step ending =
                                 parse_fault(std::get<fault_step>(first->second))->ending().words;
                             const auto last =
                                 std::find_if(std::next(first), draft.steps.steps.end(),
                                              [&](const auto& it) { return it.second == ending; });
                             if (last != draft.steps.steps.end()) draft.erase(last);
                             draft.erase(first);
                         });
    }

    /// A fault at an event of a command needs that command, although it may only need to follow
    /// an earlier one. As a step it does not, but it is less exact, so it stays one only if that
    /// helps.
    void remove_commands_of_faults() {
        const std::size_t commands = current_.steps_where(is_launch()).size();
        if (commands < 2) return;
        const shrink_outcome before = failure_;
        if (!detach_deviations()) return;
        remove_commands();
        if (current_.steps_where(is_launch()).size() == commands)
            set_smallest(before.smallest, before.report);
    }

    /// Returns whether any have become steps.
    [[nodiscard]] bool detach_deviations() {
        const std::size_t count = current_.deviations.size();
        loose_schedule draft = current_;
        std::erase_if(draft.deviations, [&](const followed_deviation& it) {
            const std::optional<fault_step> words = step_like(it.line);
            if (!words || !it.time) return false;
            const duration length = parse_action(it.line)->arguments.time;
            draft.steps.steps.emplace(*it.time, *words);
            if (length != duration{0})
                draft.steps.steps.emplace(*it.time + length, parse_fault(*words)->ending().words);
            draft.note_change(*it.time);
            return true;
        });
        if (draft.deviations.size() != count) attempt(draft);
        return current_.deviations.size() != count;
    }

    void remove_commands() {
        remove_in_chunks([this] { return current_.steps_where(is_launch()).size(); },
                         [this](loose_schedule& draft, std::size_t index) {
                             draft.erase(draft.steps_where(is_launch()).at(index));
                         });
    }

    /// Takes each option from all commands at once. Most failures need none.
    void remove_options() {
        std::set<std::string> names;
        for (const auto each : current_.steps_where(is_launch())) {
            for (const std::string& word : std::get<command>(each->second).arguments)
                names.insert(option_name_of(word));
        }
        names.erase("");
        for (const std::string& name : names) {
            loose_schedule draft = current_;
            for (const auto each : draft.steps_where(is_launch())) {
                if (std::erase_if(std::get<command>(each->second).arguments,
                                  [&](const std::string& it) { return it.starts_with(name); }) != 0)
                    draft.note_change(each->first);
            }
            attempt(draft);
        }
    }

    /// Tries to remove all elements, then halves, quarters and so on. It begins at the end, where
    /// most is superfluous, and where a removal changes no other index.
    void remove_in_chunks(const std::function<std::size_t()>& count, const erase_function& erase) {
        for (std::size_t size = count(); size > 0; size = size == 1 ? 0 : (size + 1) / 2) {
            for (std::size_t end = count(); end > 0;) {
                const std::size_t begin = end - std::min(end, size);
                loose_schedule draft = current_;
                for (std::size_t index = end; index-- > begin;) erase(draft, index);
                attempt(draft);
                end = std::min(begin, count());
            }
        }
    }

    // ---- trials ----

    /// Each fault moves the sites of the later ones, so each needs a probe: a trial with only the
    /// earlier faults. A probe that fails is an even better result.
    void attempt(const loose_schedule& draft) {
        const auto moves = [&](const followed_deviation& it) {
            return it.time && *it.time >= draft.changed_from;
        };
        // shrink() has tried the removals that move nothing.
        if (landmark_ == landmark::time && std::ranges::none_of(draft.deviations, moves)) return;
        schedule candidate{failure_.smallest.application, draft.steps.in_order(), {}};
        std::string name = to_text(candidate);
        for (const followed_deviation& each : draft.deviations) name += to_text(each.line);
        if (!attempted_.insert(std::move(name)).second) return;
        std::optional<trial_report> probe;
        for (const followed_deviation& each : draft.deviations) {
            if (!moves(each)) {
                candidate.deviations.push_back(each.line);
                continue;
            }
            if (!probe) {
                if (work_ >= work_max_) return;
                probe = run_trial(candidate);
                if (adopt(candidate, *probe)) return;
            }
            std::optional<deviation> line = each.moved_to(*probe);
            if (!line && !each.is_detail) return;
            if (!each.is_detail) probe.reset();
            if (!line) continue;
            // The writes of a removed command fall on those of the next, whose lines follow.
            std::erase_if(candidate.deviations,
                          [&](const deviation& it) { return it.site == line->site; });
            candidate.deviations.push_back(std::move(*line));
        }
        if (work_ < work_max_) (void)adopt(candidate, run_trial(candidate));
    }

    [[nodiscard]] trial_report run_trial(const schedule& candidate) {
        const schedule sorted = canonical(candidate);
        trial_report report = runner_.run_one({&sorted, {}, wanted::tally});
        work_ += report.work;
        return report;
    }

    /// Returns false unless the trial has the failure. Among many faults, each one changes which
    /// values the violation names, so those say nothing about its cause.
    [[nodiscard]] bool adopt(const schedule& candidate, const trial_report& report) {
        if (report.verdict == verdict::holds || !fails_alike(report, failure_.report) ||
            (options_.keeps_cause && !is_filled_with_faults(failure_.smallest) &&
             !options_.keeps_cause({failure_.smallest, *failure_.report.violation},
                                   {candidate, *report.violation})))
            return false;
        set_smallest(candidate, report);
        return true;
    }

    void set_smallest(const schedule& candidate, const trial_report& report) {
        failure_.smallest = canonical(candidate);
        failure_.report = report;
        current_ = {timed_steps(application_, failure_.smallest.steps), {}};
        for (const deviation& each : failure_.smallest.deviations)
            current_.deviations.push_back(followed(each));
        // A write and its sync can have the same time, and only the sync can be after the crash.
        std::ranges::stable_sort(current_.deviations, {}, [](const followed_deviation& it) {
            return std::pair(it.time, !it.is_detail);
        });
    }

    [[nodiscard]] followed_deviation followed(const deviation& line) {
        const auto action = parse_action(line);
        followed_deviation entry{line, action && action->kind == fault_kind::writeback};
        const std::vector<timed_site> sites = sites_of_stem(line.site, failure_.report);
        const auto own =
            std::ranges::find(sites, line.site.parts().ordinal(), &timed_site::ordinal);
        if (own == sites.end()) return entry;
        entry.time = own->time;
        entry.landmark_time = std::min(own->time, duration{0});  // a first start precedes the steps
        for (const auto each : current_.steps_where(is_launch())) {
            if (each->first <= own->time) entry.landmark_time = each->first;
        }
        if (landmark_ == landmark::time) entry.landmark_time = own->time;
        const std::uint64_t first = first_site_from(sites, entry.landmark_time)->ordinal;
        entry.sites_skipped = own->ordinal - std::min(first, own->ordinal);
        return entry;
    }

    const application& application_;
    shrink_outcome& failure_;
    runner& runner_;
    const shrink_options& options_;
    landmark landmark_ = landmark::command;
    loose_schedule current_;  // of failure_
    std::set<std::string> attempted_;
    std::uint64_t work_ = 0;
    std::uint64_t work_max_ = 0;
};

/// The arguments without a run of words, or with a smaller option.
std::vector<std::vector<std::string>> simpler_words(const std::vector<std::string>& words) {
    // A part of a transaction, such as `append KEY VALUE`.
    constexpr std::size_t run_max = 3;
    std::vector<std::vector<std::string>> all;
    for (std::size_t length = run_max; length > 0; --length) {
        for (std::size_t first = 0; first + length <= words.size(); ++first) {
            std::vector<std::string>& rest = all.emplace_back(words);
            rest.erase(iterator_at(rest, first), iterator_at(rest, first + length));
        }
    }
    for (std::size_t index = 0; index < words.size(); ++index) {
        const std::string name = option_name_of(words[index]);
        const auto number = parse_number(std::string_view(words[index]).substr(name.size()));
        if (!name.empty() && number && *number > 1)
            all.emplace_back(words)[index] = name + std::to_string((*number + 1) / 2);
    }
    return all;
}

}  // namespace

schedule with_fewer_launches(const application& app, const schedule& start, shrink_outcome& failure,
                             runner& trials, const shrink_options& options) {
    const auto launches = std::ranges::count_if(
        start.steps, [&](const step& it) { return has_effect(app, it, command_effect::launch); });
    if (launches <= 1 && !(app.runs_programs && is_filled_with_faults(start))) return start;
    return launch_remover(app, failure, trials, options).run(start);
}

std::optional<schedule> without_shifting_faults(const application& app, shrink_outcome failure,
                                                runner& trials, const shrink_options& options) {
    const std::size_t count = fault_count(failure.smallest);
    launch_remover(app, failure, trials, options).remove_faults_before_deviations();
    if (fault_count(failure.smallest) == count) return std::nullopt;
    return std::move(failure.smallest);
}

void add_simpler_launches(const application& app, const schedule& failing,
                          std::vector<schedule>& output) {
    for (std::size_t index = 0; index < failing.steps.size(); ++index) {
        if (!has_effect(app, failing.steps[index], command_effect::launch)) continue;
        const auto& original = std::get<command>(failing.steps[index]);
        const auto& is_valid = app.find_command(original.name)->precondition;
        if (!is_valid) continue;
        for (std::vector<std::string>& words : simpler_words(original.arguments)) {
            command simpler = original;
            simpler.arguments = std::move(words);
            if (is_valid(app.initial_state, simpler))
                output.emplace_back(failing).steps[index] = std::move(simpler);
        }
    }
}

}  // namespace partita::detail
