#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/chooser.hpp>
#include <partita/schedules/excuse_log.hpp>
#include <partita/schedules/label_list.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/program_failure.hpp>

namespace partita {

/// The result of a trial. `inconclusive` means that it reached a bound (steps, mailbox, virtual
/// time).
enum class verdict : std::uint8_t { holds, violated, inconclusive };
[[nodiscard]] std::string_view to_text(verdict);

/// Why a verdict is not `holds`: data, never an exception. `kind` is a short fixed phrase that two
/// equal failures share ("ok but not delivered", "exception", "deadlock", "hang", "signal SIGSEGV",
/// "step bound"); `explanation` names the nodes and values of this one.
struct violation {
    std::string property;
    std::string kind;
    std::string explanation;
    /// What sets it apart from other failures of this property and kind. Only failures of programs
    /// have one, and not those that earlier releases have stored.
    std::optional<failure_identity> identity{};
    std::optional<program_failure> failure{};  ///< from which `identity` derives; not stored
    /// The event of the trace that shows it, if a single one does; not stored.
    std::optional<std::uint64_t> event{};
    /// Set if it takes the place of a failure, which it calls into doubt; not stored.
    std::optional<granted_excuse> excuse{};

    /// Compares the three texts, which a stored violation has too. To compare bugs, use
    /// same_failure().
    bool operator==(const violation& other) const {
        return property == other.property && kind == other.kind && explanation == other.explanation;
    }
};

/// Whether two violations show one bug: they have the same property and kind, and the same identity
/// if both have one. The explanation may differ.
[[nodiscard]] bool same_failure(const violation&, const violation&);

/// What a trial reports in addition to its verdict.
enum class wanted : std::uint8_t {
    verdict,      ///< nothing: the quickest
    offers,       ///< what a search can branch on
    sites,        ///< the labels of all sites; and the true hash of a trial that ends its process
    tally,        ///< the same, and a trial_tally
    survey,       ///< the same, with trial_tally::places, which slows programs down
    call_survey,  ///< a survey without breakpoints, which therefore lists no instructions
};

[[nodiscard]] constexpr bool is_survey(wanted contents) { return contents >= wanted::survey; }

/// One trial to be run: a schedule, and decisions on top of it.
struct trial_request {
    /// In one call of a runner, requests with the same pointer share one prepared schedule.
    const schedule* base = nullptr;
    std::span<const decision> decisions{};
    wanted what = wanted::verdict;
};

/// How the operations of one function ended, in a history that programs print.
struct function_outcomes {
    std::string function;
    std::uint64_t ok = 0;
    std::uint64_t failed = 0;
    std::uint64_t unknown = 0;
};

/// The visits of one place in a program at which a stall could matter.
struct place_visits {
    std::string node;
    std::string place;
    std::uint8_t kind = 0;    ///< a place_kind
    std::uint64_t group = 0;  ///< see thread_visit
    bool is_own_code = false;
    std::uint32_t thread = 0;  ///< 0: the ordinals count the visits of all threads
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    bool has_more = false;  ///< later visits were not counted
    /// How many of trial_report::drawn_stalls precede the visit `first`.
    std::uint32_t earlier_stalls = 0;
};

/// One of the first lines that a program has printed with some wording. For actors, it is the
/// first time that two sorts of event have followed each other.
struct output_mark {
    std::string node;
    std::uint32_t wording = 0;  ///< a digest of its words, without numbers and names
    std::chrono::nanoseconds time{0};
};

/// What the label of a packet's site does not show.
struct site_traffic {
    /// A digest of the name of its first request or reply, without numbers. 0: it carries none.
    std::uint32_t request = 0;
    std::uint32_t connection = 0;  ///< see request_reader::last_connection()
    std::uint8_t protocol = 0;     ///< a request_protocol
    bool begins_request = false;
    bool begins_reply = false;
};

/// From this time on, a fault can or cannot affect a single process of the node.
struct children_mark {
    std::string node;
    bool has_children = false;
    std::chrono::nanoseconds time{0};
};

/// From this time on, an existing test is the one that runs; see application::has_tests.
struct test_mark {
    std::string name;
    std::chrono::nanoseconds time{0};
};

/// When things happened in a trial. Times count from the beginning of the first step.
struct trial_timeline {
    std::vector<std::chrono::nanoseconds> site_times;  ///< of trial_report::sites
    std::vector<output_mark> lines;
    /// Of trial_report::sites. Empty unless the application reads requests.
    std::vector<site_traffic> traffic{};
    /// For each digest in site_traffic::request, the first name that has it.
    std::map<std::uint32_t, std::string> request_names{};
    std::vector<children_mark> children{};
    std::vector<test_mark> tests{};  ///< of their first run, if each can run alone
    /// When each step began, and then when the last had ended.
    std::vector<std::chrono::nanoseconds> step_times{};
    /// Of trial_report::met. The time of a deviation that was not met means nothing.
    std::vector<std::chrono::nanoseconds> deviation_times{};
};

/// The code of one executable or library that programs have entered.
struct entered_code {
    std::string file;
    std::vector<std::uint64_t> addresses;  ///< as in the file
};

/// Statistics of a trial, for guided search and its summary.
struct trial_tally {
    /// Distinct digests of adjacent events.
    std::vector<std::uint32_t> behaviours;
    /// Direct and indirect effects of faults; indexes `effects`. The first are kinds of trace
    /// events. From `killed` on they follow the table of faults, whose later rows need no name
    /// here; see effect_index_of().
    enum effect : std::uint8_t {
        lost,
        late,
        doubled,
        altered,
        crashed,
        restarted,
        paused,
        at_disks,
        killed,
        stopped,
        frozen,
        reset,
        segmented,
        stalled
    };
    static constexpr std::size_t effect_count = stalled + 1;  ///< of those with a name
    static constexpr std::size_t event_effect_count = killed;
    std::array<std::uint32_t, effect_count> effects{};
    /// For each command of the application, in order: counts of ok, failed and unknown outcomes.
    std::vector<std::array<std::uint32_t, 3>> commands;
    std::chrono::nanoseconds slowest{0};  ///< the longest latency of a successful command
    std::chrono::nanoseconds time{0};     ///< virtual time from the start to the end of the trial
    std::uint32_t clients = 0;            ///< the maximum number of concurrent commands
    std::uint32_t events = 0;             ///< including those that a trace omits
    // Kinds of events, each as the bit of that event_kind.
    std::uint32_t kinds = 0;          ///< that happened
    std::uint32_t crashed_after = 0;  ///< that were the last event of a node before it crashed
    std::uint32_t waited_for = 0;  ///< that happened at a node while a message was under way to it
    std::vector<function_outcomes> operations{};  ///< of the printed history, sorted by name
    std::vector<place_visits> places{};
    trial_timeline timeline{};
    /// When the last wait ended, the last node that had reached another one unasked. In a system
    /// with a leader, that is usually the leader. Empty if there is none.
    std::string initiator{};
    /// A bit for each fault_kind, by its number, of which a fault has acted.
    std::uint64_t acting_kinds = 0;
    /// Whether one of those faults began while the workload was running.
    bool has_met_workload = false;
    std::vector<std::uint32_t> later_effects{};  ///< see effect_in()
    std::vector<entered_code> code{};            ///< only if coverage is recorded
    /// Why later trials cannot share the set-up of this one. Empty if they can.
    std::string unshared{};
    std::uint64_t start_work = 0;   ///< see trial_resources
    std::uint64_t wakeups = 0;      ///< the same
    bool has_acknowledged = false;  ///< see supervised_resources
    /// The part of trial_report::work that precedes the first step. Trials share it.
    std::uint64_t setup_work = 0;
    /// How long the updates of a generated workload failed in a row, although at most a minority of
    /// the servers was faulty.
    std::chrono::nanoseconds longest_outage{0};
    /// What an operator has done to a cluster, such as `upgrade` and `admin snapshot`.
    std::vector<function_outcomes> operated{};
    std::chrono::nanoseconds longest_timer{0};  ///< see trial_resources
    bool uses_chance = false;                   ///< the same
    std::uint64_t examination_work =
        0;  ///< the part of trial_report::work from the step `examine` on
    std::vector<std::string> examined{};  ///< see supervised_resources
    std::uint64_t client_work = 0;  ///< the part of the work after the set-up that no server does
};

/// The count of an effect in a trial_tally or an explore_outcome. Those that have no enumerator
/// follow in `later_effects`, which grows as needed.
[[nodiscard]] auto& effect_in(auto& counts, std::size_t index) {
    if (index < trial_tally::effect_count) return counts.effects.at(index);
    const std::size_t later = index - trial_tally::effect_count;
    if (later >= counts.later_effects.size()) counts.later_effects.resize(later + 1);
    return counts.later_effects[later];
}

/// What one trial has shown about an assertion in a program.
struct assertion_status {
    std::string name;
    std::string location{};
    bool is_always = false;  ///< otherwise it should be true in some trial
    bool must_be_reached = false;
    bool is_evaluated = false;
    bool was_true = false;
    /// The closest that the trial has come to what it looks for. Higher is closer.
    std::optional<std::int64_t> score{};
    /// When it was first true or had that score, from the first step.
    std::chrono::nanoseconds time{0};
};

/// A wait of a message that only some searches need to try.
struct possible_wait {
    partita::decision decision;
    site_id message;
    std::uint8_t node = 0;    ///< its bit in trial_report::contested
    bool races = false;       ///< in this trial; without a race nothing can overtake the message
    bool is_earlier = false;  ///< precedes the last decision, which is independent of it
};

/// The report of a trial for searches, shrinks and replays. Independent of the network.
struct trial_report {
    partita::verdict verdict = partita::verdict::holds;
    std::optional<partita::violation> violation;
    std::uint64_t trace_hash = 0;
    /// Whether the trial met the site of each deviation of the schedule, then of each decision.
    std::vector<bool> met;
    /// The decisions that could be taken after the last decision met (all, when there is none), in
    /// the order in which their sites are met, within the fault plan's kinds and bounds.
    std::vector<decision> offers;
    bool lost = false;  ///< the trial ended its process, so its offers are unknown
    /// The labels of all sites of messages and nodes, in the order met.
    label_list sites;
    /// One bit per `sometimes` condition of the application that occurred, the first in bit 0.
    std::uint64_t occurred = 0;
    trial_tally tally{};
    std::chrono::nanoseconds virtual_time{0};  ///< from the start to the end of the trial
    /// Commands that began before an earlier one had its response.
    std::uint32_t overlapping = 0;
    /// A message waited for an event that did not come. The trial was ended there and has no
    /// verdict, but one of its offers may cause such an event.
    bool vain = false;
    /// Waits without a race, earlier ones, and those at nodes that are not contested. The ones that
    /// race and are not earlier are in `offers` too.
    std::vector<possible_wait> waits{};
    /// A bit for each node that has events from several sources. If a node has one source in every
    /// trial of a search without bounds, no wait there has an effect. All bits: not known.
    std::uint64_t contested = UINT64_MAX;
    std::uint32_t commuting = 0;     ///< waits left out; see fault_plan::skips_commuting
    std::uint32_t unobservable = 0;  ///< faults left out; see fault_plan::skips_unobservable
    /// `hold MESSAGE until EVENT` for each `hold MESSAGE past N` of the schedule.
    std::vector<deviation> named_holds{};
    /// Parameters that the trial needed and has set itself; see application::amend.
    std::map<std::string, std::string> amendments{};
    /// What the trial costs from its beginning, in units of about one event or system call. Unlike
    /// real time, it is equal in every run.
    std::uint64_t work = 0;
    std::vector<assertion_status> assertions{};  ///< sorted by name
    std::vector<granted_excuse> excuses{};
    /// Of the lines that programs have printed. The trace has them only on request.
    std::uint64_t output_hash = 0;
    /// A limit of real time has ended the trial, so a faster computer may give another result.
    bool is_timed_out = false;
    /// By the index of a deviation that has a time_window: the ordinal of the site that it has met.
    std::map<std::uint64_t, std::uint64_t> fixed_ordinals{};
    bool has_drawn = false;  ///< an actor has drawn random numbers, which follow the seed
    /// By the index of a step whose arguments the trial has drawn: the words that name them.
    std::map<std::uint64_t, std::vector<std::string>> drawn_arguments{};
    /// What drawn_stalls_parameter has led to, in the order of their beginnings.
    std::vector<deviation> drawn_stalls{};
};

/// Whether two trials of one schedule had the same trace and the same output.
[[nodiscard]] inline bool is_same_run(const trial_report& one, const trial_report& other) {
    return one.trace_hash == other.trace_hash && one.output_hash == other.output_hash;
}

/// The schedule of that trial, with `hold MESSAGE until EVENT` in place of `hold MESSAGE past N`,
/// and with its amendments, drawn arguments and drawn stalls.
[[nodiscard]] schedule with_named_events(schedule, const trial_report&);

}  // namespace partita
