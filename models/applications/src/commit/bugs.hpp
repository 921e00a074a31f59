#pragma once

#include "../common/planted.hpp"

namespace partita::commit {

/// The planted bugs of atomic_commit().
inline constexpr planted_bug bugs[] = {
    {"T3", "late-vote", "a vote that arrives after the abort still counts",
     "Partisan protocols/lampson_2pc.erl, bernstein_ctp.erl, skeen_3pc.erl",
     R"(app atomic-commit bug=late-vote
n1 commit 42
delay n3 -> n1 vote_cast #1 by 1s
)"},
    {"T4", "forgotten-abort", "a node that has aborted behaves as if in doubt",
     "Partisan protocols/bernstein_ctp.erl", R"(app atomic-commit bug=forgotten-abort
n1 commit 42
crash n1 at send n1 -> n3 vote_request #1
)"},
    {"T5", "waits-for-unknown", "a node that has not voted does not abort when queried",
     "Partisan protocols/bernstein_ctp.erl", R"(app atomic-commit bug=waits-for-unknown
n1 commit 42
crash n1 at send n1 -> n3 vote_request #1
)"},
    {"T6", "one-question", "a participant in doubt queries only once (needs resend=off)",
     "Partisan protocols/bernstein_ctp.erl", R"(app atomic-commit resend=off bug=one-question
n1 commit 42
omit n1 -> n3 decision_order #1
omit n3 -> n1 decision_question #1
omit n3 -> n2 decision_question #1
)"},
    {"T8", "reused-number", "the number of the last transaction is only in memory",
     "Partisan protocols/skeen_3pc.erl (never counts)", R"(app atomic-commit bug=reused-number
n1 commit 1
fault crash n1
fault restart n1
n1 commit 2
)"},
    {"T9", "vote-in-memory", "a participant sends its yes vote before it is on disk",
     "MartinKalema/horizontal-scaling-convex#101", R"(app atomic-commit bug=vote-in-memory
n1 commit 42
fault crash n2
fault restart n2
)"},
    {"T10", "hasty-recovery", "a restarted coordinator also aborts committed transactions",
     "citusdata/citus#1030, scalar-labs/scalardb#2135", R"(app atomic-commit bug=hasty-recovery
n1 commit 42
fault crash n1
fault restart n1
)"},
    {"T11", "unforced-decision", "a decision is sent before it is on disk",
     "Bernstein, Hadzilacos and Goodman 1987, 7.4: the rule it breaks",
     R"(app atomic-commit bug=unforced-decision
n1 commit 42
fault crash n1
fault restart n1
)"},
    {"T12", "impatient", "a participant that voted yes aborts on timeout", "well known",
     R"(app atomic-commit bug=impatient
n1 commit 42
delay n1 -> n3 decision_order #1 by 2s
)"},
    {"T13", "majority-commits", "on timeout, a majority of yes votes commits", "well known",
     R"(app atomic-commit bug=majority-commits
n1 commit 42
omit n1 -> n3 vote_request #1
)"},
    {"T14", "counted-votes", "duplicate votes are counted", "well known",
     R"(app atomic-commit bug=counted-votes
n1 commit 42 no=n3
duplicate n2 -> n1 vote_cast #1
)"},
    {"T15", "shared-timer", "the timer of one transaction aborts all that wait for votes",
     "well known", R"(app atomic-commit bug=shared-timer
n1 commit 1
n1 commit 2
delay n3 -> n1 vote_cast #2 by 1s
)"},
};
using bug = common::bug_selector<bugs>;

/// Blocking is inherent in two-phase commit. It is reported only with `require=nonblocking`.
inline constexpr planted_bug blocking[] = {
    {"T1", "blocking", "not a mistake: two-phase commit blocks when its coordinator stays down",
     "Skeen, Nonblocking Commit Protocols, 1981; atomix/atomix#360",
     R"(app atomic-commit require=nonblocking
n1 commit 42
crash n1 at receive n3 -> n1 vote_cast #1
)"},
};

/// Bugs that Partisan's lampson_2pc and skeen_3pc have without a `bug` parameter.
inline constexpr planted_bug lampson_bugs[] = {
    {"T2", "commit-sent-once", "the caller receives ok, and a lost commit is not resent",
     "Partisan protocols/lampson_2pc.erl", R"(app lampson-2pc nodes=4
n1 broadcast 42
omit n1 -> n3 commit #1
)"},
};
inline constexpr planted_bug skeen_bugs[] = {
    {"T7", "timeouts-decide",
     "on timeout, prepared participants abort and precommitted ones commit; message loss causes "
     "both",
     "Partisan protocols/skeen_3pc.erl; Alvaro et al. 2015, figure 9",
     R"(app skeen-3pc nodes=4
n1 broadcast 42
isolate n1 at send n1 -> n3 precommit #1 for 1s
)"},
};

}  // namespace partita::commit
