#include <partita/schedules/shrink.hpp>

#include <algorithm>
#include <deque>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <utility>

#include <partita/schedules/codec.hpp>
#include <partita/text/duration.hpp>

#include "shrink_words.hpp"

namespace partita {
namespace {

using namespace shrink_words;

// ---- elements ----------------------------------------------------------------------------------

using elements = std::vector<element>;

enum class element_kind {
    fault,     ///< deviations and fault steps
    workload,  ///< commands and waits
};

elements elements_of(const schedule& input, element_kind kind) {
    elements indexes;
    for (element index = 0; index < element_count(input); ++index) {
        const bool is_fault =
            index >= input.steps.size() || std::holds_alternative<fault_step>(input.steps[index]);
        if (is_fault == (kind == element_kind::fault)) indexes.push_back(index);
    }
    return indexes;
}

/// The schedule without some of its elements. Requires: `removed` is sorted.
schedule without(const schedule& input, const elements& removed) {
    schedule rest{input.application, {}, {}};
    for (element index = 0; index < element_count(input); ++index) {
        if (std::binary_search(removed.begin(), removed.end(), index)) continue;
        if (index < input.steps.size()) {
            rest.steps.push_back(input.steps[index]);
        } else {
            rest.deviations.push_back(input.deviations[index - input.steps.size()]);
        }
    }
    return rest;
}

/// Splits `list` into `parts` nearly equal parts and returns one.
elements part_of(const elements& list, std::size_t part, std::size_t parts) {
    const auto boundary = [&](std::size_t bound) {
        return list.begin() + static_cast<std::ptrdiff_t>(list.size() * bound / parts);
    };
    return {boundary(part), boundary(part + 1)};
}

elements difference(const elements& all, const elements& subset) {
    elements rest;
    std::set_difference(all.begin(), all.end(), subset.begin(), subset.end(),
                        std::back_inserter(rest));
    return rest;
}

std::vector<word_position> free_positions(const schedule& input, const shrink_options& options) {
    std::vector<word_position> positions = word_positions(input);
    if (!options.keeps_arguments) return positions;
    std::erase_if(positions, [&](word_position it) {
        const auto* const call =
            it.index < input.steps.size() ? std::get_if<command>(&input.steps[it.index]) : nullptr;
        return call != nullptr && options.keeps_arguments(*call);
    });
    return positions;
}

// ---- the shrink --------------------------------------------------------------------------------

/// Holds the smallest schedule known to fail and tries smaller ones.
///
/// Invariant: no schedule is tried twice, none is tried that has more elements than the smallest,
/// and a schedule becomes the smallest only by being tried. So the shrink walks through distinct
/// schedules whose element count never grows. Removing lowers that count; shortening keeps it and
/// moves one number nearer to zero; weakening is well-founded by the contract of
/// reduction_function. If a function violates it, tried_ and trials_max still ensure termination.
class shrinker {
   public:
    shrinker(const schedule& failing, runner& trials, const shrink_options& options)
        : runner_(trials), options_(options), work_max_(options.work_max), smallest_(failing) {}

    shrink_outcome run() {
        report_ = run_trial(smallest_);
        tried_.insert(to_text(smallest_));
        if (report_.verdict == verdict::holds || !report_.violation) {
            return {smallest_, report_, trials_, false, work_};
        }
        failure_ = *report_.violation;
        remember(to_text(smallest_));
        try {
            do {
                reduce();
            } while (take_single_step() || drop_unmet_beyond_work_max());
        } catch (const interrupted&) {
            stopped_ = true;
        }
        return {smallest_, report_, trials_, !stopped_, work_};
    }

   private:
    [[nodiscard]] trial_report run_trial(const schedule& candidate) {
        ++trials_;
        trial_report report = runner_.run_one({&candidate, {}, wanted::sites});
        work_ += report.work;
        return report;
    }

    /// Runs the candidate, and adopts it as the smallest if it fails in the same way. Returns false
    /// without a trial if it was tried before, or if no trials are left, which sets stopped_.
    bool attempt(schedule candidate) {
        auto text = to_text(candidate);
        if (tried_.contains(text)) return false;
        if (trials_ >= options_.trials_max || work_ >= work_max_) {
            stopped_ = true;
            return false;
        }
        tried_.insert(text);
        trial_report report = run_trial(candidate);
        if (!has_same_failure(candidate, report)) return false;
        smallest_ = std::move(candidate);
        report_ = std::move(report);
        remember(std::move(text));
        return true;
    }

    /// Attempts the candidates in order, and returns the index of the one that it adopts. Idle
    /// workers run the next ones in the meantime. They are wasted after an adoption, so their
    /// number grows with each candidate that was not adopted.
    std::optional<std::size_t> attempt_each(std::size_t count,
                                            const std::function<schedule(std::size_t)>& candidate) {
        trial_lookahead* const workers = runner_.ahead();
        const std::size_t width_max = workers == nullptr ? 1 : workers->candidates_max();
        std::deque<std::pair<schedule, expected_trial>> next;
        for (std::size_t index = 0; index < count && !stopped_; ++index, next.pop_front()) {
            while (next.size() < std::min({width_max, index + 2, count - index})) {
                auto& [input, ahead] = next.emplace_back(candidate(index + next.size()), nullptr);
                if (width_max > 1 && !tried_.contains(to_text(input)))
                    ahead = workers->expect(input, wanted::sites, urgency::candidate);
            }
            if (attempt(std::move(next.front().first))) return index;
        }
        return std::nullopt;
    }

    bool attempt_any(const std::vector<schedule>& candidates) {
        return attempt_each(candidates.size(), [&](std::size_t it) { return candidates[it]; })
            .has_value();
    }

    /// Records that the smallest schedule, with this text, fails with `report_`. Reports can be
    /// large, so those of schedules with more elements are dropped: no step leads back to them.
    void remember(std::string text) {
        const std::size_t count = element_count(smallest_);
        if (std::exchange(failing_size_, count) != count) failing_.clear();
        failing_.emplace(std::move(text), report_);
    }

    [[nodiscard]] bool has_same_failure(const schedule& candidate,
                                        const trial_report& report) const {
        if (report.verdict == verdict::holds || !report.violation ||
            !same_failure(*report.violation, failure_))
            return false;
        return !options_.keeps_cause || options_.keeps_cause({smallest_, *report_.violation},
                                                             {candidate, *report.violation});
    }

    void reduce() {
        do {
            drop_unmet();
            remove(element_kind::fault);
            remove(element_kind::workload);
            while (!stopped_ && (move_one_to_foreground() || join_waits())) {
            }
            while (!stopped_ && weaken_once()) {
            }
        } while (take_last_resort());
        shorten();
    }

    /// Removes deviations whose site was not met. Repeats, as this can make others unmet.
    void drop_unmet() {
        elements unmet;
        do {
            unmet.clear();
            for (std::size_t index = 0; index < report_.met.size(); ++index) {
                if (!report_.met[index] && index < smallest_.deviations.size()) {
                    unmet.push_back(smallest_.steps.size() + index);
                }
            }
        } while (!unmet.empty() && attempt(without(smallest_, unmet)));
    }

    /// A replay would call unmet deviations stale, so they go even if the work is used up. Returns
    /// whether any did; the single steps from the rest have then not been tried.
    bool drop_unmet_beyond_work_max() {
        const std::size_t count = element_count(smallest_);
        work_max_ = UINT64_MAX;
        drop_unmet();
        work_max_ = options_.work_max;
        return element_count(smallest_) < count;
    }

    /// Runs ddmin over the elements of one kind, and keeps all others.
    void remove(element_kind kind) {
        const auto base = smallest_;
        const auto all = elements_of(base, kind);
        if (all.empty() || attempt(without(base, all))) return;
        auto rest = all;
        // Tries to keep only one part of `rest`, or all but one.
        const auto keep_any = [&](std::size_t parts, bool complement) {
            const auto subset = [&](std::size_t part) {
                const elements own = part_of(rest, part, parts);
                return complement ? difference(rest, own) : own;
            };
            const auto part = attempt_each(
                parts, [&](std::size_t it) { return without(base, difference(all, subset(it))); });
            if (part) rest = subset(*part);
            return part.has_value();
        };
        for (std::size_t parts = 2; rest.size() > 1 && !stopped_;) {
            if (keep_any(parts, false)) {
                parts = 2;
            } else if (keep_any(parts, true)) {
                parts = std::max<std::size_t>(parts - 1, 2);
            } else if (parts >= rest.size()) {
                return;
            } else {
                parts = std::min(parts * 2, rest.size());
            }
        }
    }

    bool weaken_once() {
        if (work_ >= work_max_) {
            stopped_ = true;  // finding the candidates takes trials too
            return false;
        }
        auto candidates = options_.weaken ? options_.weaken(smallest_) : std::vector<schedule>{};
        const auto limit = element_count(smallest_);
        std::erase_if(candidates, [&](const schedule& it) { return element_count(it) > limit; });
        return attempt_any(candidates);
    }

    void shorten() {
        for (const auto position : free_positions(smallest_, options_)) {
            if (is_rounded(position)) {
                shorten_in_round_steps(position);
                continue;
            }
            shorten_to_minimum(position);
            shorten_to_round(position);
            while (!stopped_ && shorten_once(position)) {
            }
        }
    }

    [[nodiscard]] bool is_rounded(word_position position) const {
        const auto value = quantity_of(word_at(smallest_, position));
        return options_.rounds_durations && value && value->unit &&
               parse_duration(word_at(smallest_, position)).has_value();
    }

    /// Requires: is_rounded(), like the next two.
    [[nodiscard]] std::chrono::nanoseconds duration_at(word_position position) const {
        return parse_duration(word_at(smallest_, position)).value();
    }

    [[nodiscard]] schedule with_duration(word_position position,
                                         std::chrono::nanoseconds length) const {
        return with_word(smallest_, position, to_text(length));
    }

    /// Most faults may be as short as any, so the shortest comes first. A bisection follows.
    void shorten_in_round_steps(word_position position) {
        const auto steps = round_durations_below(duration_at(position));
        for (std::size_t low = 0, high = steps.size(); low < high && !stopped_;) {
            const std::size_t middle = low == 0 ? 0 : (low + high) / 2;
            if (attempt(with_duration(position, steps[middle]))) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        std::vector<schedule> rounder;
        for (const std::chrono::nanoseconds each : roundings_of(duration_at(position)))
            rounder.push_back(with_duration(position, each));
        attempt_any(rounder);
    }

    /// Tries a smaller number. If it is known to fail and was later rounded up, restores it,
    /// because the larger number is not minimal.
    bool attempt_at(word_position position, const quantity& smaller) {
        if (is_ambiguous(position, smaller)) return false;
        schedule candidate = with_word(smallest_, position, text_of(smaller));
        const auto match = failing_.find(to_text(candidate));
        if (match == failing_.end()) return attempt(std::move(candidate));
        report_ = match->second;
        smallest_ = std::move(candidate);
        return true;
    }

    /// Whether the number would be ambiguous to a reader: 0, or the same as in another command of
    /// that name.
    [[nodiscard]] bool is_ambiguous(word_position position, const quantity& number) const {
        const auto* const call = position.index < smallest_.steps.size()
                                     ? std::get_if<command>(&smallest_.steps[position.index])
                                     : nullptr;
        if (call == nullptr || number.unit) return false;
        const std::string word = text_of(number);
        return number.count == 0 || std::ranges::any_of(smallest_.steps, [&](const step& each) {
                   const auto* const other = std::get_if<command>(&each);
                   return other != nullptr && other->name == call->name &&
                          other->arguments.size() > position.argument &&
                          other->arguments[position.argument] == word;
               });
    }

    /// Returns nullopt unless the word is a number other than 0.
    [[nodiscard]] std::optional<quantity> quantity_at(word_position position) const {
        const auto value = quantity_of(word_at(smallest_, position));
        return value && value->count != 0 ? value : std::nullopt;
    }

    void shorten_to_minimum(word_position position) {
        auto minimum = quantity_at(position);
        if (!minimum) return;
        const std::uint64_t current = std::exchange(minimum->count, 0);
        while (minimum->count < current && is_ambiguous(position, *minimum)) ++minimum->count;
        if (minimum->count < current) attempt_at(position, *minimum);
    }

    /// Tries a few round durations, because failure is often not monotone in the duration.
    void shorten_to_round(word_position position) {
        const auto current = parse_duration(word_at(smallest_, position));
        if (!current) return;
        std::int64_t power = 1;
        while (power <= current->count() / 10) power *= 10;
        const auto try_round = [&](std::int64_t round) {
            return round > 0 && round != current->count() &&
                   attempt(
                       with_word(smallest_, position, to_text(std::chrono::nanoseconds(round))));
        };
        for (const std::int64_t unit : {power / 10, power}) {
            for (const int times : {1, 2, 3, 5}) {
                if (unit * times < current->count() && try_round(unit * times)) return;
            }
        }
        if (current->count() % power != 0) (void)try_round((current->count() / power + 1) * power);
    }

    bool shorten_once(word_position position) {
        const auto current = quantity_at(position);
        if (!current) return false;
        const auto half = halved(*current);
        if (attempt_at(position, half)) return true;
        if (!attempt_at(position, one_less(*current))) return false;
        bisect(position, one_less(*current), half.count);
        return true;
    }

    /// Binary search for the smallest failing count above `passing`, assuming monotonicity. The
    /// single steps that follow verify the result.
    void bisect(word_position position, quantity middle, std::uint64_t passing) {
        auto failing = middle.count;
        while (failing > passing && failing - passing > 1 && !stopped_) {
            middle.count = passing + (failing - passing) / 2;
            (attempt_at(position, middle) ? failing : passing) = middle.count;
        }
    }

    /// Tries every single step from the smallest schedule. If all were tried and none keeps the
    /// failure, the schedule is 1-minimal.
    bool take_single_step() {
        stopped_ = false;
        return remove_one() || move_one_to_foreground() || join_waits() || weaken_once() ||
               shorten_one();
    }

    /// Adopts the first failing candidate; the batch size is independent of the runner. Runs once
    /// per element count, before shorter durations narrow the window for the failure.
    bool take_last_resort() {
        constexpr std::size_t batch = 64;
        if (!options_.last_resort || stopped_ || element_count(smallest_) >= last_resort_size_)
            return false;
        last_resort_size_ = element_count(smallest_);
        const std::vector<schedule> all = options_.last_resort(smallest_);
        for (std::size_t start = 0; start < all.size(); start += batch) {
            const auto subset = std::span(all).subspan(start, std::min(batch, all.size() - start));
            if (trials_ + subset.size() > options_.trials_max || work_ >= work_max_) return false;
            trials_ += subset.size();
            std::vector<trial_request> requests;
            for (const schedule& each : subset) requests.push_back({&each, {}, wanted::sites});
            const schedule* match = nullptr;
            runner_.run(requests, [&](std::size_t index, const trial_report& report) {
                work_ += report.work;
                if (match != nullptr || !has_same_failure(subset[index], report)) return;
                match = &subset[index];
                report_ = report;
            });
            if (match == nullptr) continue;
            smallest_ = *match;
            return true;
        }
        return false;
    }

    /// Tries to move one background command to the foreground.
    bool move_one_to_foreground() {
        for (std::size_t index = 0; index < smallest_.steps.size() && !stopped_; ++index) {
            auto candidate = smallest_;
            auto* const call = std::get_if<command>(&candidate.steps[index]);
            if (call == nullptr || !std::exchange(call->background, false)) continue;
            if (attempt(std::move(candidate))) return true;
        }
        return false;
    }

    /// Tries to merge two adjacent waits.
    bool join_waits() {
        for (std::size_t index = 1; index < smallest_.steps.size() && !stopped_; ++index) {
            const auto* const first = std::get_if<wait_step>(&smallest_.steps[index - 1]);
            const auto* const second = std::get_if<wait_step>(&smallest_.steps[index]);
            if (first == nullptr || second == nullptr) continue;
            auto candidate = without(smallest_, {index});
            std::get<wait_step>(candidate.steps[index - 1]).duration += second->duration;
            if (attempt(std::move(candidate))) return true;
        }
        return false;
    }

    bool remove_one() {
        const auto without_one = [this](element it) { return without(smallest_, {it}); };
        return attempt_each(element_count(smallest_), without_one).has_value();
    }

    bool shorten_one() {
        for (const auto position : free_positions(smallest_, options_)) {
            if (is_rounded(position)) {
                const auto steps = round_durations_below(duration_at(position));
                if (!steps.empty() && attempt(with_duration(position, steps.back()))) return true;
                continue;
            }
            const auto current = quantity_at(position);
            if (current && (attempt_at(position, halved(*current)) ||
                            attempt_at(position, one_less(*current)))) {
                return true;
            }
        }
        return false;
    }

    runner& runner_;
    const shrink_options& options_;
    std::uint64_t work_max_;
    schedule smallest_;
    trial_report report_;
    violation failure_;
    std::set<std::string> tried_;
    std::map<std::string, trial_report> failing_;  // subset of tried_
    std::size_t failing_size_ = 0;                 // elements of each of them
    std::size_t trials_ = 0;
    std::uint64_t work_ = 0;
    std::size_t last_resort_size_ = SIZE_MAX;  // elements
    bool stopped_ = false;
};

}  // namespace

shrink_outcome shrink(const schedule& failing, runner& trials, const shrink_options& options) {
    return shrinker(failing, trials, options).run();
}

std::vector<std::function<schedule(const schedule&)>> shrink_steps(const schedule& input,
                                                                   const shrink_options& options) {
    std::vector<std::function<schedule(const schedule&)>> steps;
    for (std::size_t parts = 1; parts < 2 * element_count(input); parts *= 2) {
        for (const element_kind kind : {element_kind::fault, element_kind::workload}) {
            const elements all = elements_of(input, kind);
            const std::size_t count = parts < 2 * all.size() ? std::min(parts, all.size()) : 0;
            for (std::size_t part = 0; part < count; ++part)
                steps.emplace_back([removed = part_of(all, part, count)](const schedule& it) {
                    return without(it, removed);
                });
        }
    }
    for (const word_position position : free_positions(input, options)) {
        std::optional<quantity> value = quantity_of(word_at(input, position));
        const std::uint64_t count = value ? value->count : 0;
        for (std::uint64_t less = count == 0 ? 0 : count - 1; less != 0; less /= 2) {
            value->count = count - less;
            steps.emplace_back([position, word = text_of(*value)](const schedule& it) {
                return with_word(it, position, word);
            });
        }
    }
    return steps;
}

}  // namespace partita
