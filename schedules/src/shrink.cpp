#include <partita/schedules/shrink.hpp>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <utility>

#include <partita/schedules/codec.hpp>
#include <partita/text/duration.hpp>

namespace partita {
namespace {

// ---- what a shrink removes ---------------------------------------------------------------------

/// A part of a schedule, told by index: steps first, then deviations.
using element = std::size_t;
using elements = std::vector<element>;

enum class element_kind {
    fault,     ///< deviations and fault steps
    workload,  ///< commands and waits
};

std::size_t element_count(const schedule& given) {
    return given.steps.size() + given.deviations.size();
}

elements elements_of(const schedule& given, element_kind kind) {
    elements found;
    for (element index = 0; index < element_count(given); ++index) {
        const bool is_fault =
            index >= given.steps.size() || std::holds_alternative<fault_step>(given.steps[index]);
        if (is_fault == (kind == element_kind::fault)) found.push_back(index);
    }
    return found;
}

/// The schedule without some of its elements. Requires: `removed` is sorted.
schedule without(const schedule& given, const elements& removed) {
    schedule rest{given.application, {}, {}};
    for (element index = 0; index < element_count(given); ++index) {
        if (std::binary_search(removed.begin(), removed.end(), index)) continue;
        if (index < given.steps.size()) {
            rest.steps.push_back(given.steps[index]);
        } else {
            rest.deviations.push_back(given.deviations[index - given.steps.size()]);
        }
    }
    return rest;
}

/// The part of a list that is the given one of so many nearly equal parts.
elements part_of(const elements& list, std::size_t part, std::size_t parts) {
    const auto at = [&](std::size_t bound) {
        return list.begin() + static_cast<std::ptrdiff_t>(list.size() * bound / parts);
    };
    return {at(part), at(part + 1)};
}

elements difference(const elements& all, const elements& some) {
    elements rest;
    std::set_difference(all.begin(), all.end(), some.begin(), some.end(), std::back_inserter(rest));
    return rest;
}

// ---- what it makes shorter ---------------------------------------------------------------------

/// A word of a schedule that may hold a number: an argument of an element, or the duration of a
/// wait.
struct word_place {
    element where = 0;
    std::size_t argument = 0;
};

/// The arguments of an element, as constant as the schedule; null for other steps.
template <typename Schedule>
auto arguments_of(Schedule& given, element where) -> decltype(&given.deviations[0].arguments) {
    if (where >= given.steps.size()) return &given.deviations[where - given.steps.size()].arguments;
    auto& each = given.steps[where];
    if (auto* const found = std::get_if<command>(&each)) return &found->arguments;
    auto* const found = std::get_if<fault_step>(&each);
    return found != nullptr ? &found->arguments : nullptr;
}

std::vector<word_place> word_places(const schedule& given) {
    std::vector<word_place> places;
    for (element index = 0; index < element_count(given); ++index) {
        const auto* const arguments = arguments_of(given, index);
        const bool is_wait =
            index < given.steps.size() && std::holds_alternative<wait_step>(given.steps[index]);
        const std::size_t count = arguments != nullptr ? arguments->size() : is_wait ? 1 : 0;
        for (std::size_t argument = 0; argument < count; ++argument) {
            places.push_back({index, argument});
        }
    }
    return places;
}

std::string word_at(const schedule& given, word_place place) {
    const auto* const arguments = arguments_of(given, place.where);
    return arguments != nullptr ? (*arguments)[place.argument]
                                : to_text(std::get<wait_step>(given.steps[place.where]).duration);
}

/// The schedule with that word replaced. Requires, for a wait: `word` is a duration.
schedule with_word(schedule given, word_place place, const std::string& word) {
    if (auto* const arguments = arguments_of(given, place.where)) {
        (*arguments)[place.argument] = word;
    } else {
        std::get<wait_step>(given.steps[place.where]).duration = parse_duration(word).value();
    }
    return given;
}

/// A number in a word that a shrink may make smaller: an integer (`7`, `-3`) or a duration
/// (`250us`), written without leading zeros.
struct quantity {
    bool negative = false;
    std::uint64_t count = 0;
    std::optional<std::size_t> unit;  ///< an index into duration_units; absent: an integer
};

std::optional<quantity> quantity_of(std::string_view word) {
    if (word.find('.') != std::string_view::npos) {
        const auto time = parse_duration(word);
        return time ? quantity_of(partita::to_text(*time)) : std::nullopt;
    }
    quantity found;
    found.negative = word.starts_with('-');
    const auto digits = word.substr(found.negative ? 1 : 0);
    const auto* const end = digits.data() + digits.size();
    const auto [stop, code] = std::from_chars(digits.data(), end, found.count);
    const bool leading_zero = digits.starts_with('0') && stop != digits.data() + 1;
    if (code != std::errc{} || leading_zero) return std::nullopt;
    if (stop != end) {
        found.unit = unit_named({stop, static_cast<std::size_t>(end - stop)}, duration_units);
        if (!found.unit || found.negative) return std::nullopt;
    }
    return found;
}

std::string text_of(const quantity& given) {
    const bool has_sign = given.negative && given.count != 0;
    auto text = (has_sign ? "-" : "") + std::to_string(given.count);
    return given.unit ? text.append(duration_units[*given.unit].name) : text;
}

/// The two single steps towards zero; nothing at zero. Halving rounds towards zero and keeps the
/// unit, but one of a unit becomes half of it in the next finer one: 3s, 1s, 500ms. Both make the
/// number strictly nearer to zero, so no sequence of them is endless.
std::optional<quantity> halved(const quantity& given) {
    if (given.count == 0) return std::nullopt;
    auto half = given;
    if (given.count == 1 && given.unit.value_or(0) > 0) {
        half.unit = *given.unit - 1;
        half.count = duration_units[*given.unit].size / duration_units[*half.unit].size / 2;
    } else {
        half.count /= 2;
    }
    return half;
}

std::optional<quantity> one_less(const quantity& given) {
    if (given.count == 0) return std::nullopt;
    auto less = given;
    --less.count;
    return less;
}

// ---- the shrink --------------------------------------------------------------------------------

/// Holds the smallest schedule known to fail and tries smaller ones.
///
/// Invariant: no schedule is tried twice, none is tried that has more elements than the smallest,
/// and a schedule becomes the smallest only by being tried. So the shrink walks through distinct
/// schedules whose element count never grows. Removing lowers that count; shortening keeps it and
/// moves one number nearer to zero; weakening is well-founded by the contract of
/// reduction_function, and a function that breaks the contract finds its earlier schedules tried
/// and trials_max in its way.
class shrinker {
   public:
    shrinker(const schedule& failing, runner& trials, const shrink_options& options)
        : runner_(trials), options_(options), smallest_(failing) {}

    shrink_outcome run() {
        report_ = try_out(smallest_);
        tried_.insert(to_text(smallest_));
        if (report_.verdict == verdict::holds || !report_.violation) {
            return {smallest_, report_, trials_, false};
        }
        failure_ = *report_.violation;
        failing_.emplace(to_text(smallest_), report_);
        try {
            do {
                reduce();
            } while (take_single_step());
        } catch (const interrupted&) {
            refused_ = true;
        }
        return {smallest_, report_, trials_, !refused_};
    }

   private:
    [[nodiscard]] trial_report try_out(const schedule& candidate) {
        ++trials_;
        return runner_.run_one({&candidate, {}, wanted::sites});
    }

    /// Whether the candidate fails in the same way; if so it is now the smallest. False without a
    /// trial when it was tried before, and when there are no trials left (then refused_ is set).
    bool attempt(schedule candidate) {
        auto text = to_text(candidate);
        if (tried_.contains(text)) return false;
        if (trials_ >= options_.trials_max) {
            refused_ = true;
            return false;
        }
        tried_.insert(std::move(text));
        return adopt_if_failing(std::move(candidate));
    }

    bool adopt_if_failing(schedule candidate) {
        trial_report report = try_out(candidate);
        const bool fails = fails_alike(report);
        if (fails) {
            smallest_ = std::move(candidate);
            report_ = std::move(report);
            failing_.emplace(to_text(smallest_), report_);
        }
        return fails;
    }

    [[nodiscard]] bool fails_alike(const trial_report& seen) const {
        return seen.verdict != verdict::holds && seen.violation &&
               same_failure(*seen.violation, failure_);
    }

    void reduce() {
        do {
            drop_unmet();
            remove(element_kind::fault);
            remove(element_kind::workload);
            while (!refused_ && (bring_one_forward() || join_waits())) {
            }
            weaken();
        } while (take_last_resort());
        shorten();
    }

    /// Deviations that did nothing; without them others may do nothing, in turn.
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

    /// ddmin over the elements of one kind, the others staying as they are.
    void remove(element_kind kind) {
        const auto base = smallest_;
        const auto all = elements_of(base, kind);
        if (all.empty() || attempt(without(base, all))) return;
        auto kept = all;
        const auto keep = [&](elements some) {
            const bool fails = attempt(without(base, difference(all, some)));
            if (fails) kept = std::move(some);
            return fails;
        };
        for (std::size_t parts = 2; kept.size() > 1 && !refused_;) {
            if (keep_any(parts,
                         [&](std::size_t part) { return keep(part_of(kept, part, parts)); })) {
                parts = 2;
            } else if (keep_any(parts, [&](std::size_t part) {
                           return keep(difference(kept, part_of(kept, part, parts)));
                       })) {
                parts = std::max<std::size_t>(parts - 1, 2);
            } else if (parts >= kept.size()) {
                return;
            } else {
                parts = std::min(parts * 2, kept.size());
            }
        }
    }

    template <typename Keep>
    bool keep_any(std::size_t parts, const Keep& keep) {
        for (std::size_t part = 0; part < parts && !refused_; ++part) {
            if (keep(part)) return true;
        }
        return false;
    }

    void weaken() {
        while (!refused_ && weaken_once()) {
        }
    }

    bool weaken_once() {
        const auto candidates =
            options_.weaken ? options_.weaken(smallest_) : std::vector<schedule>{};
        const auto limit = element_count(smallest_);
        return std::any_of(candidates.begin(), candidates.end(), [&](const schedule& candidate) {
            return element_count(candidate) <= limit && attempt(candidate);
        });
    }

    void shorten() {
        for (const auto place : word_places(smallest_)) {
            shorten_to_least(place);
            shorten_to_round(place);
            while (!refused_ && shorten_once(place)) {
            }
        }
    }

    /// To a smaller number. One that is known to fail was left for a rounder and greater one; it is
    /// taken back without a trial, for the greater one is no minimum.
    bool attempt_at(word_place place, const std::optional<quantity>& smaller) {
        if (!smaller || says_less(place, *smaller)) return false;
        schedule candidate = with_word(smallest_, place, text_of(*smaller));
        const auto known = failing_.find(to_text(candidate));
        if (known == failing_.end()) return attempt(std::move(candidate));
        smallest_ = std::move(candidate);
        report_ = known->second;
        return true;
    }

    /// Whether a reader could no longer tell that command's number from nothing, or from that of
    /// another such command.
    [[nodiscard]] bool says_less(word_place place, const quantity& number) const {
        const auto* const asked = place.where < smallest_.steps.size()
                                      ? std::get_if<command>(&smallest_.steps[place.where])
                                      : nullptr;
        if (asked == nullptr || number.unit) return false;
        const std::string word = text_of(number);
        return number.count == 0 ||
               std::any_of(smallest_.steps.begin(), smallest_.steps.end(), [&](const step& each) {
                   const auto* const other = std::get_if<command>(&each);
                   return other != nullptr && other->name == asked->name &&
                          other->arguments.size() > place.argument &&
                          other->arguments[place.argument] == word;
               });
    }

    [[nodiscard]] std::optional<quantity> quantity_at(word_place place) const {
        return quantity_of(word_at(smallest_, place));
    }

    void shorten_to_least(word_place place) {
        auto least = quantity_at(place);
        if (!least || least->count == 0) return;
        const std::uint64_t whole = std::exchange(least->count, 0);
        while (least->count < whole && says_less(place, *least)) ++least->count;
        if (least->count < whole) attempt_at(place, least);
    }

    /// A few round durations: how long is enough is often no question of more or less.
    void shorten_to_round(word_place place) {
        const auto whole = parse_duration(word_at(smallest_, place));
        if (!whole) return;
        std::int64_t power = 1;
        while (power <= whole->count() / 10) power *= 10;
        const auto try_round = [&](std::int64_t round) {
            return round > 0 && round != whole->count() &&
                   attempt(with_word(smallest_, place, to_text(std::chrono::nanoseconds(round))));
        };
        for (const std::int64_t unit : {power / 10, power}) {
            for (const int times : {1, 2, 3, 5}) {
                if (unit * times < whole->count() && try_round(unit * times)) return;
            }
        }
        if (whole->count() % power != 0) (void)try_round((whole->count() / power + 1) * power);
    }

    bool shorten_once(word_place place) {
        const auto whole = quantity_at(place);
        if (!whole || whole->count == 0) return false;
        const auto half = halved(*whole);
        if (attempt_at(place, half)) return true;
        if (!attempt_at(place, one_less(*whole))) return false;
        bisect(place, half->count);
        return true;
    }

    /// Looks between a count that does not fail and the present one for the least that fails, as if
    /// the failure were monotone; the single steps that follow check whatever comes out.
    void bisect(word_place place, std::uint64_t passing) {
        auto middle = *quantity_at(place);
        auto failing = middle.count;
        while (failing > passing && failing - passing > 1 && !refused_) {
            middle.count = passing + (failing - passing) / 2;
            (attempt_at(place, middle) ? failing : passing) = middle.count;
        }
    }

    /// Tries every single step from the smallest schedule. When none keeps the failure and none was
    /// refused, this has proved that the schedule is 1-minimal.
    bool take_single_step() {
        refused_ = false;
        return remove_one() || bring_one_forward() || join_waits() || weaken_once() ||
               shorten_one();
    }

    /// The first of many that fails, in batches whose size does not depend on the runner. Once for
    /// each number of elements: before durations are shortened, while there is time for more.
    bool take_last_resort() {
        constexpr std::size_t batch = 64;
        if (!options_.last_resort || refused_ || element_count(smallest_) >= resorted_at_)
            return false;
        resorted_at_ = element_count(smallest_);
        const std::vector<schedule> all = options_.last_resort(smallest_);
        for (std::size_t from = 0; from < all.size(); from += batch) {
            const auto some = std::span(all).subspan(from, std::min(batch, all.size() - from));
            if (trials_ + some.size() > options_.trials_max) return false;
            trials_ += some.size();
            std::vector<trial_request> requests;
            for (const schedule& each : some) requests.push_back({&each, {}, wanted::sites});
            const schedule* found = nullptr;
            runner_.run(requests, [&](std::size_t at, const trial_report& seen) {
                if (found != nullptr || !fails_alike(seen)) return;
                found = &some[at];
                report_ = seen;
            });
            if (found == nullptr) continue;
            smallest_ = *found;
            return true;
        }
        return false;
    }

    /// A command in the background that need not be there.
    bool bring_one_forward() {
        for (std::size_t index = 0; index < smallest_.steps.size() && !refused_; ++index) {
            auto candidate = smallest_;
            auto* const found = std::get_if<command>(&candidate.steps[index]);
            if (found == nullptr || !std::exchange(found->background, false)) continue;
            if (attempt(std::move(candidate))) return true;
        }
        return false;
    }

    /// Two waits, one behind the other, are one.
    bool join_waits() {
        for (std::size_t index = 1; index < smallest_.steps.size() && !refused_; ++index) {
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
        for (element index = 0; index < element_count(smallest_) && !refused_; ++index) {
            if (attempt(without(smallest_, {index}))) return true;
        }
        return false;
    }

    bool shorten_one() {
        for (const auto place : word_places(smallest_)) {
            const auto whole = quantity_at(place);
            if (whole &&
                (attempt_at(place, halved(*whole)) || attempt_at(place, one_less(*whole)))) {
                return true;
            }
        }
        return false;
    }

    runner& runner_;
    const shrink_options& options_;
    schedule smallest_;
    trial_report report_;
    violation failure_;
    std::set<std::string> tried_;
    std::map<std::string, trial_report> failing_;  // of these
    std::size_t trials_ = 0;
    std::size_t resorted_at_ = SIZE_MAX;  // elements
    bool refused_ = false;
};

}  // namespace

shrink_outcome shrink(const schedule& failing, runner& trials, const shrink_options& options) {
    return shrinker(failing, trials, options).run();
}

}  // namespace partita
