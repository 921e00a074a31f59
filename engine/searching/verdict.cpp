#include <engine/searching/verdict.hpp>

#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {

void search_facts::add(const search_facts& other) {
    failures += other.failures;
    inconclusive += other.inconclusive;
    if (!doubt) doubt = other.doubt;
    if (!lack) lack = other.lack;
    is_interrupted = is_interrupted || other.is_interrupted;
    is_nondeterministic = is_nondeterministic || other.is_nondeterministic;
}

conclusion conclude(const search_facts& facts) {
    // A failure that does not replay proves nothing.
    if (facts.is_nondeterministic)
        return {.verdict = verdict::inconclusive, .is_nondeterministic = true};
    if (facts.failures != 0) return {verdict::violated};
    if (facts.doubt) return {verdict::inconclusive, facts.doubt};
    if (facts.inconclusive != 0 || facts.is_interrupted) return {verdict::inconclusive};
    if (facts.lack) return {verdict::inconclusive, facts.lack};
    return {verdict::holds};
}

search_facts facts_of(const replayed& replay) {
    if (replay.reproduces() || replay.fails_differently || replay.holds_on_base)
        return {.failures = 1};
    if (replay.is_stale()) return {.lack = bound_violation("stale", joined(replay.outcome.edits))};
    return {.inconclusive = replay.outcome.report.verdict == verdict::holds ? 0U : 1U};
}

bool has_no_fault(const certificate& result) {
    return result.complete && result.by_decisions.size() == 1 && result.commuting == 0;
}

search_facts facts_of(const certificate& found, bool expects_faults) {
    search_facts facts{.failures = found.failing, .inconclusive = found.inconclusive};
    if (found.lost != 0) {
        facts.lack =
            bound_violation("lost trials", "nothing tried beyond " + counted(found.lost, "trial") +
                                               " that ended their process");
    } else if (found.stopped) {
        facts.lack = bound_violation("not all explored", found.bound);
    } else if (expects_faults && has_no_fault(found)) {
        facts.lack = bound_violation("no fault acted", "no site offers one of its kinds");
    }
    return facts;
}

}  // namespace partita::engine
