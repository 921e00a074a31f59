#include <engine/searching/exhaustive/divergence.hpp>

#include <algorithm>
#include <span>

#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>

namespace partita::engine {
namespace {

std::optional<nondeterminism> difference_in(const search_setup& search, const schedule& input) {
    auto difference = isolated_determinism(search.app, input, search.isolation);
    if (!difference) return std::nullopt;
    return nondeterminism{input, std::move(*difference)};
}

bool offers_decision(const trial_report& report, const decision& choice) {
    return std::ranges::count(report.offers, choice) != 0 ||
           std::ranges::count(report.waits, choice, &possible_wait::decision) != 0;
}

divergence_cause cause_of_miss(const search_setup& search, const process_runner& trials,
                               const decision_missed& error) {
    const std::span decisions(error.decisions);
    const trial_request parent{&search.base, decisions.first(decisions.size() - 1), wanted::offers};
    const trial_request child{&search.base, decisions, wanted::offers};
    for (const trial_request& each : {parent, child}) {
        if (auto leak = difference_in(search, trials.describe(each))) return {.leak = leak};
    }
    process_runner again(search.app, search.plan, search.isolation);
    bool recurs = false;
    again.run({&parent, 1}, [&](std::size_t, const trial_report& report) {
        recurs = offers_decision(report, decisions.back());
    });
    again.run({&child, 1}, [&](std::size_t, const trial_report& report) {
        const auto first = report.met.end() - std::ssize(decisions);
        recurs = recurs && std::count(first, report.met.end(), false) != 0;
    });
    again.compare_with_twin();
    if (again.leak()) return {.leak = again.leak()};
    const schedule input = trials.describe(child);
    if (recurs) return {.defect = search_defect{error.what(), input}};
    return {.leak =
                nondeterminism{input, {0, error.what(), "not so when the trials were repeated"}}};
}

}  // namespace

divergence_cause cause_of(const search_setup& search, const process_runner& trials,
                          const trial_diverged& error) {
    if (trials.leak()) return {.leak = trials.leak()};
    if (const auto* const miss = dynamic_cast<const decision_missed*>(&error))
        return cause_of_miss(search, trials, *miss);
    if (auto leak = difference_in(search, search.base)) return {.leak = leak};
    return {.defect = search_defect{error.what(), search.base}};
}

divergence_cause cause_of(const search_setup& search, const failing_trial& failing,
                          const nondeterminism& suspicion) {
    if (auto leak = difference_in(search, suspicion.schedule)) return {.leak = leak};
    process_runner again(search.app, search.plan, search.isolation);
    const trial_request request{&search.base, failing.decisions, wanted::offers};
    bool recurs = false;
    again.run({&request, 1}, [&](std::size_t, const trial_report& report) {
        recurs = report.trace_hash == failing.report.trace_hash;
    });
    again.compare_with_twin();
    if (again.leak()) return {.leak = again.leak()};
    // The schedule must differ from the trial on every run.
    const outcome replayed = run_isolated(search.app, suspicion.schedule, search.isolation);
    if (!recurs || replayed.trace_hash == failing.report.trace_hash) return {.leak = suspicion};
    return {.defect = search_defect{"a failing trial differs from the run of its schedule",
                                    suspicion.schedule}};
}

std::string in_words(const search_defect& defect) {
    return wrapped("inconclusive: the search ended at a defect of Partita: " + defect.problem +
                   ". The application ran the same way each time. No file was removed. Please "
                   "report this with the schedule") +
           indented(defect.schedule);
}

}  // namespace partita::engine
