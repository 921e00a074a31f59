#include <partita/applications/program_nodes.hpp>
#include <partita/schedules/excuses.hpp>

#include <partita/faults/drawn_stalls.hpp>
#include <partita/processes/call_support.hpp>
#include <partita/processes/cut_write.hpp>
#include <partita/processes/dates.hpp>
#include <partita/sim/trace.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/gap_rule.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/place_listing.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "ageing.hpp"
#include "loop_pauses.hpp"
#include "noted_failures.hpp"

namespace partita {
namespace {

constexpr std::uint32_t processors_max = 64;

std::optional<std::uint32_t> processors_in(const std::string& value) {
    return value == automatic_value ? 1 : parse_number<std::uint32_t>(value, 1, processors_max);
}

std::optional<thread_step> thread_step_in(const trace& events, const traced_event& event) {
    if (const auto stall = note_in<thread_stall>(events, event))
        return thread_step{stall->thread, to_text(*stall), stall->time};
    const auto call = note_in<system_call>(events, event);
    if (!call || call->thread_number == 0) return std::nullopt;
    return thread_step{call->thread_number, call->name};
}

std::vector<runtime_phrase> runtime_stacks_in(const trace& events) {
    std::vector<runtime_phrase> phrases;
    for (const auto& note : events.notes<runtime_stacks>()) {
        for (const runtime_stack& each : note.value.stacks)
            phrases.push_back({to_text(each), each.stalls});
    }
    return phrases;
}

std::optional<std::uint32_t> dumped_stall_in(const settings& parameters) {
    return parse_number<std::uint32_t>(parameters.value(dump_parameter), 0, UINT32_MAX);
}

}  // namespace

result<void> check_processors(const std::string& value) {
    if (processors_in(value)) return {};
    return fail(error_code::bad_input, "processors: found " + shown(value) + ", expected 1 to " +
                                           std::to_string(processors_max) + ", or auto");
}

result<void> check_program_settings(const settings& parameters) {
    const auto time = parse_duration(parameters.value("sync-time"));
    if (!time || *time > std::chrono::hours(1)) {
        return fail(
            error_code::bad_input,
            "sync-time: found " + shown(parameters.value("sync-time")) + ", expected 0s to 1h");
    }
    if (const auto date = parse_start_time(parameters.value(date_parameter)); !date)
        return fail(error_code::bad_input, "start-date: " + date.error().message);
    if (!dumped_stall_in(parameters)) {
        return fail(
            error_code::bad_input,
            "dump-stall: found " + shown(parameters.value(dump_parameter)) + ", expected a number");
    }
    if (const auto draw = parse_drawn_stalls(parameters.value(drawn_stalls_parameter)); !draw)
        return tl::unexpected(draw.error());
    return check_processors(parameters.value(processors_parameter)).and_then([&] {
        return parse_loop_sites(parameters.value(loop_sites_parameter)).map([](const auto&) {});
    });
}

application with_loop_sites(application app) {
    app.parameters.push_back({std::string(loop_sites_parameter), "none",
                              "the sites of loops without system calls; a trial adds them itself"});
    app.parameters.push_back(
        {std::string(loop_search_parameter),
         "auto",
         "late: a loop that may be finite is paused only after the watchdog, as in `run`",
         {"auto", "early", "late"}});
    app.amend = detail::amend_loop_sites;
    return app;
}

std::vector<loop_site> loop_sites_in(const settings& parameters) {
    return parse_loop_sites(parameters.value(loop_sites_parameter)).value();
}

namespace {

/// A cluster file cannot declare a name with a hyphen, so new parameters have one.
application with_program_parameters(application app) {
    app.parameters.insert(
        app.parameters.end(),
        {{"calls",
          "off",
          "record every system call in the trace; places: list where threads can stall",
          {"off", "on", all_places_value}},
         {"disk", "ext4", "what survives a power loss; posix is stricter", {"ext4", "posix"}},
         {"limits", "off", "print harmless differences from Linux", {"off", "on"}},
         {"sync-time", "1ms", "how long a thread waits for each sync of the disk"},
         {"async-io", "on", "off: the machines refuse native AIO and io_uring", {"on", "off"}},
         {"ipv6-localhost", "on", "off: outside a container, localhost lacks ::1", {"on", "off"}},
         {"random-instructions",
          "seeded",
          "real: instructions such as rdrand are not replaced",
          {"seeded", "real"}},
         {std::string(docker_rules_parameter),
          "off",
          "on: io_uring is refused, and names are resolved as by Docker",
          {"off", "on"}},
         {std::string(processors_parameter), "auto",
          "of each machine; auto is 1, but a search of stalls also tries 4"},
         {std::string(start_parameter),
          "auto",
          "fresh: random bytes during a program's start depend on the whole seed",
          {"auto", "shared", "fresh"}},
         {std::string(date_parameter), start_date_text(usual_start_date),
          "the date at the start of a trial, in UTC, or today"}});
    app.parameters.push_back({std::string(dump_parameter), "0",
                              "ends the trial at its Nth stall, with the stacks of Go or Python"});
    app.parameters.push_back({std::string(drawn_stalls_parameter), "none",
                              "how a trial draws stalls as it runs; only a search sets it"});
    app = with_loop_sites(std::move(app));
    app.parameters.push_back(
        {std::string(search_path_parameter), "auto",
         "directories before the usual ones in PATH; auto takes those of yours that are needed"});
    return app;
}

}  // namespace

application with_programs(application app) {
    app = with_program_parameters(std::move(app));
    const application formats =
        define_application(app.name)
            .tells<program_limit>([](const program_limit& it) { return it.text; })
            .tells<program_gap>([](const program_gap& it) {
                return "meets a gap: " + it.program + " uses " + gap_text(it);
            })
            .tells<thread_stall>([](const thread_stall& it) {
                return "thread " + std::to_string(it.thread) + " " + to_text(it);
            })
            .tells<loop_pause>([](const loop_pause& it) {
                return "thread " + std::to_string(it.thread) + " is paused in a loop" +
                       stack_text(it.stack);
            })
            .tells<loop_release>([](const loop_release& it) {
                return "thread " + std::to_string(it.thread) + " leaves its loop";
            })
            .tells<crash_backtrace>([](const crash_backtrace& it) {
                return "crashes: " + it.program + " receives " + it.signal + stack_text(it.stack);
            })
            .tells<cut_write>([](const cut_write& it) {
                return "is killed after " + grouped(it.written_bytes) + " of the " +
                       grouped(it.bytes) + " bytes of a write";
            })
            .tells<program_deadlock>([](const program_deadlock&) { return "is deadlocked"; })
            .tells<goroutine_leak>([](const goroutine_leak& it) {
                return "leaks goroutines: " + goroutines_text(it.goroutines);
            })
            .tells<unchecked_goroutines>([](const unchecked_goroutines& it) {
                return "has goroutines that cannot be checked, because of " + it.obstacle;
            })
            .tells<child_crash>([](const child_crash& it) {
                return "loses a child: " + it.program + " was killed by " + it.signal;
            })
            .tells<child_fault>([](const child_fault& it) {
                return "has " + it.program + " (process " + std::to_string(it.process) + ") " +
                       (it.is_kill ? "killed" : "frozen");
            })
            .tells<runtime_stacks>([](const runtime_stacks& it) {
                return joined_names(
                    it.stacks, [](const runtime_stack& each) { return to_text(each); }, "; ");
            })
            .tells<program_finding>([](const program_finding& it) {
                return "has a finding of the sanitizer of " + it.program;
            })
            .tells<child_finding>([](const child_finding& it) {
                return "has a finding of the sanitizer of its child " + it.program;
            });
    app.told.insert(app.told.end(), formats.told.begin(), formats.told.end());
    app.excuse = [](const trace& events, const violation& failure) {
        if (auto pause = detail::after_loop_pause(events, failure)) return pause;
        return after_gap(failure, first_gap({}, events));
    };
    app.surroundings = date_surroundings;
    app.thread_step_in = thread_step_in;
    app.runtime_stacks_in = runtime_stacks_in;
    app.uncontrolled = uncontrolled_in_programs;
    if (!has_single_steps())
        app.missing_stalls =
            "stalls between instructions, which Partita lacks on " + std::string(processor_name());
    app.operations_in = detail::operations_after_ageing;
    app.has_slow_trials = true;
    app.bounds_are_findings = false;
    app.minor_messages = {"tcp_ack"};
    app.detail_parameter = "calls";
    app.limits_parameter = "limits";
    app.former_defaults = {
        {"disk", "posix"}, {"sync-time", "0s"}, {"async-io", "off"}, {"ipv6-localhost", "off"}};
    return app;
}

std::optional<std::string> search_path_in(const std::string& value) {
    if (value == automatic_value) return std::nullopt;
    return value == "none" ? "" : value;
}

std::map<std::string, std::string> surroundings_of(const std::string& search_path) {
    return {{std::string(search_path_parameter), search_path.empty() ? "none" : search_path},
            {"processor", processor_features()},
            {"architecture", std::string(processor_name())}};
}

std::map<std::string, std::string> date_surroundings(const settings& parameters) {
    if (!parameters.is(date_parameter, today_word)) return {};
    return {{std::string(date_parameter), start_date_text(end_of_today())}};
}

void apply_settings(const settings& parameters, program& target) {
    if (auto directories = search_path_in(parameters.value(search_path_parameter)))
        target.search_path = std::move(directories);
    target.clock_offset =
        parse_start_time(parameters.value(date_parameter)).value() - usual_start_date;
    target.traces_calls = parameters.is("calls", "on");
    target.disk = parameters.is("disk", "posix") ? disk_model::posix : disk_model::ext4;
    target.has_async_io = parameters.is("async-io", "on");
    target.has_ipv6_localhost = parameters.is("ipv6-localhost", "on");
    target.controls_instructions = parameters.is("random-instructions", "seeded");
    target.has_docker_rules = parameters.is(docker_rules_parameter, "on");
    target.is_patient = parameters.is(loop_search_parameter, "late");
    target.notes_limits = parameters.is("limits", "on");
    target.sync_time = parse_duration(parameters.value("sync-time")).value();
    target.processors = processors_in(parameters.value(processors_parameter)).value();
    target.has_fresh_start = parameters.is(start_parameter, "fresh");
    target.loops = loop_sites_in(parameters);
    target.dumped_stall = dumped_stall_in(parameters).value();
}

std::optional<std::string> first_gap(const name_map& hosts, const trace& events,
                                     std::uint64_t before_event) {
    for (const traced_event& each : events.events()) {
        if (each.id.value >= before_event) break;
        if (const auto gap = note_in<program_gap>(events, each))
            return gap->program + " on " + host_name(hosts, each.node) + " used " + gap_text(*gap);
    }
    return std::nullopt;
}

std::optional<finding> sanitizer_finding(const name_map& hosts, const trace& events,
                                         const traced_event& event) {
    const auto own = note_in<program_finding>(events, event);
    const auto child = note_in<child_finding>(events, event);
    if (!own && !child) return std::nullopt;
    return finding{.kind = "sanitizer report",
                   .explanation = (own ? own->program : child->program) + " on " +
                                  host_name(hosts, event.node) + " has a report of a sanitizer" +
                                  detail::description_of(events, event, ""),
                   .citation = {.event = event.id.value},
                   .failure = detail::failure_of(events, event)};
}

std::optional<violation> after_gap(const violation& failure,
                                   const std::optional<std::string>& gap) {
    if (!gap ||
        is_one_of(kind_of(failure), violation_kind::bad_schedule, violation_kind::bad_argument))
        return std::nullopt;
    return violation{.property = std::string(gaps_property),
                     .kind = "missing system call",
                     .explanation = *gap + ". That may be the cause of this failure: " +
                                    failure.kind + ": " + failure.explanation,
                     .excuse = granted_excuse{excuse::gap}};
}

}  // namespace partita
