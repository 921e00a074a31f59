#pragma once

#include <cstdint>

/// The odds of the random search. Its other choices are even, or even in their magnitude. `a_per_b`
/// means that one of this many `a` gets a `b`. Measure a change with `tools/bench bugs --tune`.
namespace partita::detail::odds {

// The shares of the work.

/// Only these trials reach states that no earlier one has come near.
inline constexpr std::int64_t dense_share = 65;
/// A window of a millisecond is found by aim or not at all.
inline constexpr std::int64_t sweep_share = 12;
/// Where a dense trial has room for fewer faults than this, the parts that aim get more.
inline constexpr std::int64_t faults_per_dense_trial = 12;
/// A bug of several stages is reached one stage at a time.
inline constexpr std::int64_t pool_share = 6;
/// For one node. The more there are, the fewer of the bugs are races within one.
inline constexpr std::int64_t stall_share = 12;
/// A survey finds nothing itself, and costs as much as several trials.
inline constexpr std::int64_t work_per_survey_work = 24;
/// Most of such a trial is idle time.
inline constexpr std::int64_t long_share = 2;
/// These are dense trials too, but their checks and shrinks take longer.
inline constexpr std::int64_t aged_share = 20;
/// Such a failure is only listed, unless the user asks for it.
inline constexpr std::int64_t first_start_share = 2;
/// The calls of existing tests are few enough to try all of them first.
inline constexpr std::int64_t call_share = 900;
/// The pool and the stalls build on earlier trials, and the first ones show little.
inline constexpr std::int64_t first_trials = 8;
/// Drawing a schedule and building its world take as long as this many events.
inline constexpr std::int64_t work_per_trial = 1'500;
/// Reading a site costs about four events, and should take a sixth of a search at most.
inline constexpr std::int64_t work_per_read_site = 24;
/// A rare trial is read at once, and this much later work pays for it.
inline constexpr std::int64_t reading_credit = 400'000;
/// Dense trials make nine tenths of their finds within this work. Sweeps of transitions follow it.
inline constexpr std::int64_t early_work = 17'500'000;
/// If the set-up and the first trial take more, restarts are slow, and those sweeps come sooner.
inline constexpr std::int64_t small_trial_work = 150'000;
/// Bugs of several faults have taken this long to show, with nothing new before them.
inline constexpr std::int64_t saturation_work = 100'000'000;

// The worlds.

/// A boot shows little that is new.
inline constexpr std::int64_t work_per_boot_work = 8;
/// An ageing finds nothing itself. Each is about this many times as long as the last.
inline constexpr std::int64_t work_per_ageing_work = 4;
/// Enough to fill logs and caches. Each later check reads all of them.
inline constexpr std::int64_t aged_updates_max = 3'000;
/// An hourly task may first run in the second hour.
inline constexpr std::int64_t aged_minutes_max = 130;
/// Unsynced first files show bugs of their own, but these can hide all later ones.
inline constexpr std::int64_t trials_per_unsynced_setup = 8;

// A trial.

/// The start and the final reads of a trial cost as much as several faults.
inline constexpr std::int64_t rounds_min = 4;
/// Longer trials find no more for their work, and take longer to shrink.
inline constexpr std::int64_t rounds_max = 48;
/// A timeout is at least a few periods of the heartbeat.
inline constexpr std::int64_t periods_min = 3;
/// It is at most about a hundred.
inline constexpr std::int64_t scale_doublings = 5;
/// A fault that is too short for any timeout still changes the order of events.
inline constexpr std::int64_t scale_per_short_length = 16;
/// Enough to fill a small log. More would cost more than the faults do.
inline constexpr std::int64_t round_calls_max = 16;
/// The last few updates are those that a fault has met.
inline constexpr std::int64_t read_back_calls = 6;
/// Some code runs only when a queue or a page is full.
inline constexpr std::int64_t flood_calls_max = 256;
/// Such a trial has few faults for its cost.
inline constexpr std::int64_t trials_per_flood = 10;
/// A value can be torn only if it spans sectors.
inline constexpr std::int64_t size_min = 1'000;
/// A few should fill a buffer or a backlog, but each byte takes time.
inline constexpr std::int64_t size_max = 16'000;
/// A flood may be one of bytes instead of calls. This bounds a value, and about a whole trial.
inline constexpr std::int64_t flood_bytes_max = 1'000'000;
/// A command of an operator takes a process, and may undo the damage of a fault.
inline constexpr std::int64_t rounds_per_admin_max = 4;
/// A lost node or link runs more code than a slow one.
inline constexpr std::int64_t loss_weight = 3;
/// A sudden end also runs the recovery.
inline constexpr std::int64_t end_weight = 8;
/// Only a partition leaves two sides that both go on.
inline constexpr std::int64_t partition_weight = 12;
/// A change of majorities within an election is worth trying, but commits nothing.
inline constexpr std::int64_t rounds_per_brief_swap = 6;
/// Damage needs a few faults, and a few more repair it. The step costs about one round.
inline constexpr std::int64_t rounds_per_verify = 3;
/// Keys that are written once keep the evidence of a loss, but cannot conflict.
inline constexpr std::int64_t trials_per_lasting_keys = 6;
/// A whole examination costs as much as a dense trial, which has restarts of its own.
inline constexpr std::int64_t examined_percent = 8;

// Faults at sites.

/// Faults that leave work half done matter most.
inline constexpr std::int64_t interruption_weight = 4;
/// Most of all where data becomes durable.
inline constexpr std::int64_t disk_weight = 12;
/// The files of the undisturbed trial hold the data, and their bugs take several attempts.
inline constexpr std::int64_t main_file_weight = 3;
/// Most types of site are rare, so an ambush waits for several.
inline constexpr std::int64_t ambush_types_max = 8;
/// A transition is over after a few sites of each type.
inline constexpr std::int64_t ambush_ordinal_max = 8;
/// A type that has had this many ambushes gets half as many, so that all get their turn.
inline constexpr std::int64_t hits_per_halving = 6;
/// The other faults of messages seldom matter, and each line costs time.
inline constexpr std::int64_t trials_per_unusual_noise = 4;
/// A trial has only a few sites of most types.
inline constexpr std::int64_t sites_per_noise_max = 8;
/// Later sites of one type are mostly heartbeats.
inline constexpr std::int64_t noise_ordinals_max = 32;
/// A bug may need the same fault a few times, at different nodes.
inline constexpr std::int64_t noise_repeats_max = 4;
/// More stalls in one trial hide each other, and take long to shrink.
inline constexpr std::int64_t stalls_max = 128;
/// A trial has time for long or repeated stalls at this many places.
inline constexpr std::int64_t few_places = 5;
/// In an interpreter or a server, few of the watched places belong to the race.
inline constexpr std::int64_t interleaving_weight = 100;
/// Of a small program, a trial can watch all of them.
inline constexpr std::int64_t small_interleaving_weight = 1'200;
/// Stalls at known places are long enough to outlast a time slice, a sleep or a request.
inline constexpr std::int64_t known_places_weight = 300;
/// The runtime of a language has far more places than the program, and seldom the race.
inline constexpr std::int64_t trials_per_library_watch = 6;
/// Short stalls at system calls mostly repeat the orders that those at instructions give.
inline constexpr std::int64_t trials_per_call_watch = 8;
/// A race needs two or three switches, and few visits that take time lead to one.
inline constexpr std::int64_t timed_visits_min = 4;
/// With more, the threads advance in step, and none gets far ahead of the others.
inline constexpr std::int64_t timed_visits_max = 48;
/// A small test that fails by chance, or after one long stall, mostly does so within these trials.
inline constexpr std::int64_t small_test_trials = 64;
/// By then, its sweep has passed the test's own exchanges, and is at those of the runtime.
inline constexpr std::int64_t small_sweep_trials = 2 * small_test_trials;
/// If several processors have shown places, few races need the paths that a runtime has for one.
inline constexpr std::int64_t trials_per_single_processor = 8;

// The sweeps and the pool.

/// One fault does the damage, and a few more expose it. Heavy work in them might repair it.
inline constexpr std::int64_t later_rounds_max = 8;
/// A site may matter only after some histories, but each that is kept takes memory.
inline constexpr std::int64_t origins_max = 6;
/// Each further mutation makes it less likely that the rare thing happens again.
inline constexpr std::int64_t mutations_max = 4;
/// What fewer trials have shown is rare.
inline constexpr std::int64_t trials_per_rare_trial = 4;
/// If a system shows few rare things, each is likely a stage of a bug, and gets this many turns
/// soon.
inline constexpr std::int64_t early_turns = 96;
/// A system that shows more at once is just verbose.
inline constexpr std::int64_t fresh_signs_max = 8;

}  // namespace partita::detail::odds
