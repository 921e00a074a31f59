#include <partita/schedules/excuses.hpp>

#include <algorithm>
#include <array>
#include <cstddef>

#include <partita/schedules/excuse_rules.hpp>
#include <partita/text/list.hpp>
#include <partita/text/program_failure.hpp>

namespace partita {
namespace {

constexpr std::array all_excuses{
    excuse_row{excuse::disk_exit, "disk-exit", "{} exited or aborted after a disk error",
               "--set disk-exits=fail"},
    excuse_row{excuse::forced_restart, "forced-restart", "Partita restarted {} after a disk error",
               "--set disk-exits=fail"},
    excuse_row{excuse::disk_log, "disk-log",
               "{} printed a forbidden line or an `unreachable` after a disk error",
               "--set disk-exits=fail"},
    excuse_row{excuse::disk_refusal, "disk-refusal", "a client failed while {} had a disk error",
               "--set disk-exits=fail"},
    excuse_row{excuse::setup_sync, "setup-sync", "Partita synced what {} wrote during its set-up",
               "--set setup-sync=off"},
    excuse_row{excuse::child_loss, "child-loss", "{} exited after a fault had killed a child", ""},
    excuse_row{excuse::policy_exit, "policy-exit", "{} failed and restarted under a restart policy",
               ""},
    excuse_row{excuse::operator_restart, "operator-restart",
               "Partita restarted {} without a restart policy", ""},
    excuse_row{excuse::child_crash, "child-crash", "a child process crashed: {}",
               "--set children=on"},
    excuse_row{excuse::daemon, "daemon",
               "what the processes that {} left running do after the wait for them", ""},
    excuse_row{excuse::goroutine_leak, "goroutine-leak",
               "goroutines were left blocked permanently at {}", ""},
    excuse_row{excuse::goroutine_check, "goroutine-check",
               "a check of blocked goroutines, because of {}", ""},
    excuse_row{excuse::command_exit, "command-exit", "the command failed after a fault", ""},
    excuse_row{excuse::adapter_exit, "adapter-exit",
               "a client's adapter exited during an operation", ""},
    excuse_row{excuse::adapter_timeout, "adapter-timeout",
               "Partita restarted a client's adapter that had not answered in time", ""},
    excuse_row{excuse::adapter_restart, "adapter-restart",
               "Partita restarted a client's adapter for the final calls", ""},
    excuse_row{excuse::final_refusal, "final-refusal", "each attempt of the final {} failed", ""},
    excuse_row{excuse::unknown_removal, "unknown-removal",
               "a final `dequeue` had an unknown outcome, which can hide a lost element", ""},
    excuse_row{excuse::silent_server, "silent-server", "{} did not answer the final read", ""},
    excuse_row{excuse::own_clients, "own-clients",
               "{} was not checked, because written clients may have changed the data", ""},
    excuse_row{excuse::late_sync, "late-sync",
               "a fault gave a server more time than `durable: after` does", ""},
    excuse_row{excuse::unproven_call, "unproven-call",
               "{} failed after the faults, but was not shown to work without them", ""},
    excuse_row{excuse::serial_commands, "serial-commands", "the commands on {} ran one at a time",
               ""},
    excuse_row{excuse::test_failure, "test-failure", "a test failed during a fault", ""},
    excuse_row{excuse::single_use, "single-use",
               "a run after the faults of {}, which does not pass twice even without a fault", ""},
    excuse_row{excuse::leftovers, "leftovers",
               "{} kept failing, as it does after an interruption without a fault", ""},
    excuse_row{excuse::untimed_query, "untimed-query", "{} had no timeout", ""},
    excuse_row{excuse::client_timeout, "client-timeout",
               "after a fault at {}, a request waited until its client gave up", ""},
    excuse_row{excuse::quick_retry, "quick-retry", "{} was repeated a few times without a pause",
               ""},
    excuse_row{excuse::repeated_change, "repeated-change",
               "{} was repeated, and wrote to files both times", ""},
    excuse_row{excuse::poller, "poller",
               "the attempts of {} were not counted, because a poller makes that call too", ""},
    excuse_row{excuse::allowed_call, "allowed-call", "a line `allow` covered {}", ""},
    excuse_row{excuse::admin_failure, "admin-failure", "the command of {} failed", ""},
    excuse_row{excuse::leaving_exit, "leaving-exit", "{} exited while it was leaving", ""},
    excuse_row{excuse::uncertain_model, "uncertain-model",
               "a check of some commands of the model, because of unknown outcomes", ""},
    excuse_row{excuse::gap, "gap", "a failure followed a call that is not simulated", ""},
    excuse_row{excuse::loop_pause, "loop-pause",
               "a failure followed a pause that Partita put into a loop", ""},
    excuse_row{excuse::real_time, "real-time", "a program computed for longer than --watchdog", ""},
    excuse_row{excuse::sensitive_to_time, "sensitive-to-time", "a failure needed a long delay",
               "--delay-max off"},
    excuse_row{excuse::other_order, "other-order",
               "a test failed in an order that the command does not produce", ""},
    excuse_row{excuse::known_failure, "known-failure",
               "a failure had the cause of a stored counterexample",
               "leave out --skip-known, or --continue in a campaign"},
    excuse_row{excuse::resemblance, "resemblance",
               "a failure was taken for an old one only because it resembled that", ""},
    excuse_row{excuse::drawn_wait, "drawn-wait",
               "a long wait or workload that the search had drawn reached a bound", ""},
    excuse_row{excuse::cut_trial, "cut-trial", "the budget ended before the verdict", ""},
    excuse_row{excuse::test_alone, "test-alone",
               "a test did not pass alone, so its calls had their faults among all tests", ""},
    excuse_row{excuse::setup_fault, "setup-fault", "a `setup:` command did not survive a fault",
               ""},
    excuse_row{excuse::no_success, "no-success",
               "too few operations succeeded for the check to fail", ""},
    excuse_row{excuse::survey, "survey", "a program failed only with the breakpoints of a survey",
               ""},
    excuse_row{excuse::determinism, "determinism", "a check of determinism in a new process", ""},
    excuse_row{excuse::first_id, "first-id", "the nodes of Maelstrom were renumbered from n0",
               "--first-id 1"},
    excuse_row{excuse::clock_offset, "clock-offset", "the clocks of the nodes were set apart",
               "--set clocks=equal"},
    excuse_row{excuse::known_neighbour, "known-neighbour",
               "a similar schedule had the failure of another counterexample", ""},
    excuse_row{excuse::other_neighbour, "other-neighbour",
               "a similar schedule violated another property", ""},
    excuse_row{excuse::overlapping_neighbour, "overlapping-neighbour",
               "a similar schedule failed only because its faults overlapped", ""},
    excuse_row{excuse::neighbour_delay, "neighbour-delay",
               "similar schedules had only short stalls", "--set delay-max=off"},
    excuse_row{excuse::deleted, "deleted", "an earlier release applied its excuse {}",
               "run the campaign again"},
    excuse_row{excuse::baseline, "baseline", "a failure was in the {} too",
               "leave out --baseline or --base"},
};

constexpr bool has_order_of_enumerators() {
    for (std::size_t index = 0; index < all_excuses.size(); ++index) {
        if (static_cast<std::size_t>(all_excuses.at(index).id) != index) return false;
    }
    return all_excuses.back().id == excuse::baseline;
}
static_assert(has_order_of_enumerators());
static_assert(all_excuses.size() <= 64, "refused_excuses has one bit for each");

/// The excuses from `first` to `last` are cases of the rule.
struct rule_cases {
    std::string_view rule;
    excuse first;
    excuse last = first;
};
constexpr std::array merged_rules{
    rule_cases{"disk-error", excuse::disk_exit, excuse::disk_refusal},
    rule_cases{"expected-exit", excuse::child_loss, excuse::policy_exit},
    rule_cases{"expected-exit", excuse::command_exit},
    rule_cases{"expected-exit", excuse::leaving_exit},
    rule_cases{"adapter", excuse::adapter_exit, excuse::adapter_restart},
    rule_cases{"final-call", excuse::final_refusal, excuse::silent_server},
    rule_cases{"final-call", excuse::unproven_call},
    rule_cases{"test-data", excuse::single_use, excuse::leftovers},
    rule_cases{"test-data", excuse::test_alone},
    rule_cases{"common-call", excuse::untimed_query, excuse::poller},
    rule_cases{"simulation", excuse::gap, excuse::real_time},
    rule_cases{"simulation", excuse::survey},
    rule_cases{"undecided-trial", excuse::drawn_wait, excuse::cut_trial},
    rule_cases{"undecided-trial", excuse::setup_fault, excuse::no_success},
    rule_cases{"neighbour", excuse::known_neighbour, excuse::overlapping_neighbour},
};

constexpr std::string_view subject_mark = "{}";

std::vector<std::string_view> names_in(std::string_view list) {
    std::vector<std::string_view> names;
    for (std::size_t start = 0; start <= list.size(); start += names.back().size() + 1)
        names.push_back(list.substr(start, list.find(',', start) - start));
    return names;
}

/// Creates it if need be.
excused_trials& entry_for(std::vector<excused_trials>& entries, excuse id, const schedule& input) {
    const auto place = std::ranges::lower_bound(entries, id, {}, &excused_trials::id);
    if (place != entries.end() && place->id == id) return *place;
    return *entries.insert(place, {.id = id, .example = input});
}

constexpr std::size_t named_subjects_max = 4;

/// Messages that differ only in their values are one. The order of the calls has no effect.
void add_test_message(std::vector<std::string>& messages, const std::string& message) {
    const std::string words = stable_words(message);
    const auto place = std::ranges::lower_bound(messages, words, {}, stable_words);
    if (place != messages.end() && stable_words(*place) == words) {
        *place = std::min(*place, message);
        return;
    }
    messages.insert(place, message);
    messages.resize(std::min(messages.size(), test_messages_max));
}

void add_subject(excused_trials& entry, const std::string& subject) {
    if (entry.id == excuse::test_failure) return add_test_message(entry.subjects, subject);
    constexpr std::size_t subjects_max = named_subjects_max + 1;  // which shows that there are more
    std::vector<std::string>& subjects = entry.subjects;
    const auto place = std::ranges::lower_bound(subjects, subject);
    if (subject.empty() || (place != subjects.end() && *place == subject)) return;
    subjects.insert(place, subject);
    subjects.resize(std::min(subjects.size(), subjects_max));
}

}  // namespace

std::span<const excuse_row> excuse_table() { return all_excuses; }

const excuse_row& excuse_row_of(excuse id) { return all_excuses.at(static_cast<std::size_t>(id)); }

std::string_view to_text(excuse id) { return excuse_row_of(id).name; }

std::string_view rule_name_of(excuse id) {
    for (const rule_cases& each : merged_rules) {
        if (each.first <= id && id <= each.last) return each.rule;
    }
    return to_text(id);
}

bool refuses_all_excuses(std::string_view name, std::string_view value) {
    return name == no_excuse_parameter &&
           std::ranges::count(names_in(value), all_excuses_name) != 0;
}

bool is_routine_help(excuse id) {
    constexpr std::array routine{excuse::setup_sync, excuse::operator_restart, excuse::first_id,
                                 excuse::clock_offset, excuse::serial_commands};
    return std::ranges::count(routine, id) != 0;
}

bool is_skipped_check(excuse id) {
    constexpr std::array skipped{excuse::daemon, excuse::goroutine_check, excuse::single_use,
                                 excuse::uncertain_model, excuse::determinism};
    return std::ranges::count(skipped, id) != 0;
}

std::vector<std::string> skipped_checks_in(const excuse_counts& counts) {
    std::vector<std::string> sentences;
    for (const excused_trials& each : counts.entries) {
        if (is_skipped_check(each.id)) sentences.push_back(sentence_of(each));
    }
    return sentences;
}

bool is_deleted_excuse(std::string_view name) {
    constexpr std::array<std::string_view, 4> names{"first-start", "finished-service", "overlap",
                                                    "ended-children"};
    return std::ranges::count(names, name) != 0;
}

result<excuse> parse_excuse(std::string_view name) {
    std::vector<std::string> names;
    for (const excuse_row& each : all_excuses) {
        if (each.name == name) return each.id;
        if (each.own_option.empty()) names.emplace_back(each.name);
    }
    return fail_unknown("unknown excuse '" + std::string(name) + "'", names);
}

std::string option_against(excuse id) {
    const excuse_row& row = excuse_row_of(id);
    if (!row.own_option.empty()) return std::string(row.own_option);
    return "--set " + std::string(no_excuse_parameter) + "=" + std::string(row.name);
}

result<refused_excuses> refused_excuses::parse(std::string_view value) {
    refused_excuses refused;
    if (value == "none") return refused;
    for (const std::string_view name : names_in(value)) {
        if (is_deleted_excuse(name)) continue;
        const bool is_all = name == all_excuses_name;
        std::uint64_t bits = 0;
        for (const excuse_row& each : all_excuses) {
            const bool is_named = each.name == name || rule_name_of(each.id) == name;
            if (is_named && !each.own_option.empty()) {
                return fail(error_code::bad_input,
                            "the excuse " + std::string(name) +
                                " has an option of its own: " + option_against(each.id));
            }
            if (is_named || (is_all && each.own_option.empty())) bits |= bit_of(each.id);
        }
        if (bits == 0) return tl::unexpected(parse_excuse(name).error());
        refused.bits_ |= bits;
    }
    return refused;
}

refused_excuses refused_excuses::in(const application_reference& reference) {
    const auto value = reference.parameters.find(std::string(no_excuse_parameter));
    return value == reference.parameters.end() ? refused_excuses{} : parse(value->second).value();
}

bool excuse_log::grant(excuse id, std::string_view subject) {
    if (refused_.contains(id)) return false;
    granted_excuse entry{id, std::string(subject)};
    if (std::ranges::count(granted_, entry) == 0) granted_.push_back(std::move(entry));
    return true;
}

void excuse_log::withdraw(excuse id) {
    refused_.add(id);
    std::erase_if(granted_, [id](const granted_excuse& it) { return it.id == id; });
}

std::string sentence_of(const excused_trials& entry) {
    std::string text(excuse_row_of(entry.id).sentence);
    std::vector<std::string> names = entry.subjects;
    if (names.size() > named_subjects_max) names.back() = "and others";
    if (const std::size_t mark = text.find(subject_mark); mark != std::string::npos)
        text.replace(mark, subject_mark.size(), joined(names));
    return text;
}

void excuse_counts::add_trial(std::span<const granted_excuse> granted, const schedule& input) {
    for (auto it = granted.begin(); it != granted.end(); ++it) {
        excused_trials& entry = entry_for(entries, it->id, input);
        // One excuse can have several subjects in a trial.
        if (std::ranges::find(granted, it->id, &granted_excuse::id) == it) ++entry.trials;
        add_subject(entry, it->subject);
    }
}

bool excuse_counts::grant(excuse id, const schedule& input, std::uint64_t trials) {
    if (refused_excuses::in(input.application).contains(id)) return false;
    entry_for(entries, id, input).trials += trials;
    return true;
}

void excuse_counts::add(const excused_trials& other) {
    excused_trials& entry = entry_for(entries, other.id, other.example);
    entry.trials += other.trials;
    for (const std::string& each : other.subjects) add_subject(entry, each);
}

void excuse_counts::add(const excuse_counts& other) {
    for (const excused_trials& each : other.entries) add(each);
}

std::uint64_t excuse_counts::trials_of(excuse id) const {
    const auto entry = std::ranges::find(entries, id, &excused_trials::id);
    return entry == entries.end() ? 0 : entry->trials;
}

}  // namespace partita
