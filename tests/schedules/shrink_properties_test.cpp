#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include <function_trials.hpp>
#include <partita/schedules/codec.hpp>

namespace shrink_properties_test {

using partita::command;
using partita::deviation;
using partita::fault_step;
using partita::schedule;
using partita::site_label;
using partita::step;
using partita::to_text;
using partita::trial_report;
using partita::verdict;
using partita::violation;
using partita::wait_step;
using partita::test::shrink;

std::size_t size_of(const schedule& input) { return input.steps.size() + input.deviations.size(); }

/// Deviations and steps with unique tags, some with numbers to shorten.
rc::Gen<schedule> tagged_schedule() {
    return rc::gen::exec([] {
        schedule input;
        input.application.name = "synthetic";
        const auto faults = *rc::gen::inRange(0, 9);
        for (int tag = 0; tag < faults; ++tag) {
            const auto number = std::to_string(*rc::gen::inRange(0, 30));
            if (*rc::gen::arbitrary<bool>()) {
                input.deviations.push_back({*rc::gen::element<std::string>("crash", "omit"),
                                            site_label("t #" + std::to_string(tag + 1)),
                                            {"by", number + "ms"}});
            } else {
                input.steps.emplace_back(fault_step{"f" + std::to_string(tag), {number}});
            }
        }
        const auto workload = *rc::gen::inRange(0, 6);
        for (int tag = 0; tag < workload; ++tag) {
            const auto number = *rc::gen::inRange(0, 30);
            input.steps.emplace_back(
                *rc::gen::arbitrary<bool>()
                    ? step{wait_step{std::chrono::seconds(number)}}
                    : step{command{"n1", "c" + std::to_string(tag), {std::to_string(number)}}});
        }
        return input;
    });
}

/// Weakens crash to omit and keeps the arguments.
std::vector<schedule> weaken(const schedule& input) {
    std::vector<schedule> candidates;
    for (std::size_t index = 0; index < input.deviations.size(); ++index) {
        if (input.deviations[index].action == "crash") {
            candidates.push_back(input);
            candidates.back().deviations[index].action = "omit";
        }
    }
    return candidates;
}

/// Halves and decrements a number, as the contract specifies. Works on text, unlike the code under
/// test.
std::vector<std::string> shorter_words(const std::string& word) {
    const auto digits = word.substr(0, word.find_first_not_of("0123456789"));
    if (digits.empty() || digits == "0") {
        return {};
    }
    const auto unit = word.substr(digits.size());
    const auto count = std::stoull(digits);
    static const std::map<std::string, std::string> halves_of_one = {
        {"", "0"},       {"h", "30m"},    {"m", "30s"}, {"s", "500ms"},
        {"ms", "500us"}, {"us", "500ns"}, {"ns", "0ns"}};
    return {count == 1 ? halves_of_one.at(unit) : std::to_string(count / 2) + unit,
            std::to_string(count - 1) + unit};
}

void add_shorter_arguments(
    std::vector<schedule>& all, const schedule& input,
    const std::function<std::vector<std::string>&(schedule&)>& arguments_of) {
    auto copy = input;
    const auto arguments = arguments_of(copy);
    for (std::size_t index = 0; index < arguments.size(); ++index) {
        for (const auto& word : shorter_words(arguments[index])) {
            all.push_back(input);
            arguments_of(all.back())[index] = word;
        }
    }
}

/// True for the numbers that a shrink must not give a command: 0, and that of a similar command.
bool is_ambiguous_value(const schedule& input, const command& request, std::size_t index) {
    const std::string& word = request.arguments[index];
    if (word.find_first_not_of("0123456789") != std::string::npos) return false;
    const auto same = std::ranges::count_if(input.steps, [&](const partita::step& each) {
        const auto* const other = std::get_if<command>(&each);
        return other != nullptr && other->name == request.name && other->arguments.size() > index &&
               other->arguments[index] == word;
    });
    return word == "0" || same > 1;
}

/// Every schedule one single step away: a removal, a weakening, a shortening.
std::vector<schedule> single_steps(const schedule& input) {
    auto all = weaken(input);
    for (std::size_t index = 0; index < input.deviations.size(); ++index) {
        all.push_back(input);
        all.back().deviations.erase(all.back().deviations.begin() +
                                    static_cast<std::ptrdiff_t>(index));
        add_shorter_arguments(
            all, input, [index](schedule & s) -> auto& { return s.deviations[index].arguments; });
    }
    for (std::size_t index = 0; index < input.steps.size(); ++index) {
        all.push_back(input);
        all.back().steps.erase(all.back().steps.begin() + static_cast<std::ptrdiff_t>(index));
        if (const auto* const wait = std::get_if<wait_step>(&input.steps[index])) {
            for (const auto& word : shorter_words(to_text(wait->duration))) {
                all.push_back(input);
                all.back().steps[index] = wait_step{partita::parse_duration(word).value()};
            }
        } else if (std::holds_alternative<command>(input.steps[index])) {
            std::vector<schedule> shorter;
            add_shorter_arguments(
                shorter, input, [index](schedule & s) -> auto& {
                    return std::get<command>(s.steps[index]).arguments;
                });
            const auto& before = std::get<command>(input.steps[index]).arguments;
            std::ranges::copy_if(shorter, std::back_inserter(all), [&](const schedule& each) {
                const auto& now = std::get<command>(each.steps[index]);
                const auto changed = std::ranges::mismatch(now.arguments, before).in1;
                const auto place = changed - now.arguments.begin();
                return !is_ambiguous_value(each, now, static_cast<std::size_t>(place));
            });
        } else {
            add_shorter_arguments(
                all, input, [index](schedule & s) -> auto& {
                    return std::get<fault_step>(s.steps[index]).arguments;
                });
        }
    }
    return all;
}

using predicate = std::function<bool(const schedule&)>;

trial_report judged(const predicate& fails, const schedule& input) {
    trial_report report;
    for (const auto& each : input.deviations) {
        report.met.push_back(each.site.id().value % 4 != 0);
    }
    if (fails(input)) {
        report.verdict = verdict::violated;
        report.violation = violation{"p", "k", ""};
    }
    return report;
}

/// The contract of shrink, for one failing schedule.
void check_shrink(const schedule& failing, const predicate& fails) {
    std::set<std::string> tried;
    std::size_t trials = 0;
    const auto trial = [&](const schedule& input) {
        ++trials;
        RC_ASSERT(tried.insert(to_text(input)).second);
        return judged(fails, input);
    };
    const auto outcome = shrink(failing, trial, {.weaken = weaken});
    RC_LOG() << to_text(failing) << "shrunk to\n" << to_text(outcome.smallest);
    RC_ASSERT(fails(outcome.smallest));
    RC_ASSERT(outcome.minimal);
    RC_ASSERT(outcome.trials == trials);
    RC_ASSERT(outcome.report.met.size() == outcome.smallest.deviations.size());
    RC_ASSERT(size_of(outcome.smallest) <= size_of(failing));
    RC_ASSERT(fault_count(outcome.smallest) <= fault_count(failing));
    for (const auto& smaller : single_steps(outcome.smallest)) {
        RC_LOG() << "smaller:\n" << to_text(smaller);
        RC_ASSERT(!fails(smaller));
        RC_ASSERT(tried.contains(to_text(smaller)));
    }
}

bool includes_all(const schedule& input, const std::set<std::string>& lines) {
    std::set<std::string> present;
    for (const auto& each : input.steps) {
        present.insert(to_text(each));
    }
    for (const auto& each : input.deviations) {
        present.insert(to_text(each));
    }
    return std::ranges::includes(present, lines);
}

RC_GTEST_PROP(shrink, finds_a_hidden_subset_exactly, ()) {
    const auto failing = *tagged_schedule();
    std::set<std::string> hidden;
    for (const auto& each : failing.steps) {
        if (*rc::gen::weightedElement<bool>({{1, true}, {3, false}})) {
            hidden.insert(to_text(each));
        }
    }
    for (const auto& each : failing.deviations) {
        if (*rc::gen::weightedElement<bool>({{1, true}, {3, false}})) {
            hidden.insert(to_text(each));
        }
    }
    const predicate fails = [&](const schedule& input) { return includes_all(input, hidden); };
    check_shrink(failing, fails);
    const auto outcome =
        shrink(failing, [&](const schedule& input) { return judged(fails, input); });
    RC_ASSERT(size_of(outcome.smallest) == hidden.size());
}

/// A non-monotonic predicate: the digest of a schedule decides whether it fails, so removing one
/// line may make it pass and removing more may make it fail again.
RC_GTEST_PROP(shrink, is_minimal_for_non_monotonic_failures, ()) {
    const auto failing = *tagged_schedule();
    const auto salt = *rc::gen::arbitrary<std::uint64_t>();
    const auto rarity = *rc::gen::inRange<std::uint64_t>(2, 12);
    const auto whole = to_text(failing);
    check_shrink(failing, [&](const schedule& input) {
        const auto text = to_text(input);
        return text == whole || (partita::site_hasher::hash_of(text) ^ salt) % rarity == 0;
    });
}

RC_GTEST_PROP(shrink, is_minimal_for_thresholds_and_parity, ()) {
    const auto failing = *tagged_schedule();
    const auto threshold = *rc::gen::inRange<std::size_t>(0, fault_count(failing) + 1);
    const auto odd = (fault_count(failing) - threshold) % 2;
    check_shrink(failing, [&](const schedule& input) {
        return fault_count(input) >= threshold && (fault_count(input) - threshold) % 2 == odd;
    });
}

RC_GTEST_PROP(shrink, a_bounded_shrink_returns_a_failing_schedule_that_has_not_grown, ()) {
    const auto failing = *tagged_schedule();
    const auto limit = *rc::gen::inRange<std::size_t>(1, 30);
    const auto least = *rc::gen::inRange<std::size_t>(0, size_of(failing) + 1);
    std::size_t trials = 0;
    const predicate fails = [&](const schedule& input) { return size_of(input) >= least; };
    const auto trial = [&](const schedule& input) {
        ++trials;
        return judged(fails, input);
    };
    const auto outcome = shrink(failing, trial, {.trials_max = limit, .weaken = weaken});
    RC_ASSERT(trials <= limit);
    RC_ASSERT(fails(outcome.smallest));
    RC_ASSERT(size_of(outcome.smallest) <= size_of(failing));
    for (const auto& smaller : single_steps(outcome.smallest)) {
        RC_ASSERT(!outcome.minimal || !fails(smaller));
    }
}

}  // namespace shrink_properties_test
