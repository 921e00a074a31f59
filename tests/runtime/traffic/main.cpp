#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/names.hpp>
#include <partita/runtime/queue_limits.hpp>
#include <partita/trials/live_trial.hpp>

#include "actors.hpp"
#include "audit.hpp"
#include "journal.hpp"

// The application `traffic`, whose properties are the promises of the runtime about messages.
// search.py explores it, and soak.py runs it on real nodes.

namespace partita::traffic {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t count_max = 1'000'000;
constexpr std::uint32_t bytes_max = 16 << 20;
/// A few windows of `queue-limits=drawn`.
constexpr std::uint64_t small_backlog_bytes = 128 << 10;

// ---- commands ----

template <typename Enum>
Enum word_as(const command& request, std::size_t index, const std::vector<std::string>& words) {
    const auto match = std::ranges::find(words, request.word(index));
    if (match == words.end()) request.refuse(index, "a word such as " + words.front());
    return static_cast<Enum>(match - words.begin());
}

flow flow_of(method way, const command& request, const settings& parameters) {
    const std::vector<node_id> nodes = nodes_of(parameters);
    const std::size_t target = request.arguments.size() > 7 ? request.number<std::size_t>(7) : 0;
    return {
        .sender = {},
        .target = nodes[target % nodes.size()],
        .witness = nodes[(target + 1) % nodes.size()],
        .method = way,
        .guarantee = word_as<guarantee>(request, 0, {"plain", "reliable", "causal", "monotonic"}),
        .reader = word_as<reader>(request, 2, {"handler", "fiber", "slow"}),
        .is_fiber = word_as<bool>(request, 1, {"handler", "fiber"}),
        .count = std::min(request.number<std::uint32_t>(3, 1, count_max),
                          static_cast<std::uint32_t>(parameters.number("count_max"))),
        .bytes = request.number<std::uint32_t>(4, 0, bytes_max),
        .gap_ns = request.duration(5).count()};
}

/// Keeps a flow within what a narrow link carries in seconds, and its gaps within a minute.
std::vector<std::string> affordable(std::vector<std::string> words) {
    constexpr int flow_bytes_max = 1 << 20;
    constexpr int spaced_count_max = 2'500;
    const int count = std::stoi(words[3]);
    words[4] = std::to_string(std::min(std::stoi(words[4]), flow_bytes_max / count));
    if (count > spaced_count_max) words[5] = "0ms";
    return words;
}

command_definition flow_command(method way, const std::string& name,
                                const std::vector<std::string>& guarantees) {
    const bool has_target = way == method::send || way == method::call;
    std::vector<std::string> counts{"1", "3", "12", "41", "150", "151"};
    if (way != method::call) counts.insert(counts.end(), {"601", "2500"});
    if (way == method::send) counts.emplace_back("15000");
    const argument_generator shape =
        made_from(each_of(one_of(guarantees), one_of({"handler", "fiber"}),
                          one_of({"handler", "fiber", "slow"}), one_of(counts),
                          one_of({"0", "100", "100", "1000", "12000", "70000"}),
                          one_of({"0ms", "0ms", "1ms", "100ms"}),
                          one_of({"0ms", "5ms", "5ms", "5ms", "300ms", "5s", "20s", "200s"})),
                  affordable);
    return {
        .usage = name + " GUARANTEE SENDER READER COUNT BYTES GAP WAIT" + (has_target ? " TO" : ""),
        .about = "starts a flow with a gap after every ten messages, and waits; TO counts from 0",
        .run =
            [way](fiber_context& self, const command& request, const settings& parameters) {
                start_flow(self, flow_of(way, request, parameters));
                self.sleep(request.duration(6));  // a fault around this step lasts as long
                return response::ok();
            },
        .arguments = has_target ? each_of(shape, one_integer(0, 7)) : shape};
}

response run_report(fiber_context& self, const command&) {
    report_transmissions(self);
    return response::ok();
}

// ---- trials ----

conditions conditions_of(const settings& parameters, const trace& events, bool is_disturbed) {
    const bool has_usual_limits =
        !parameters.has("queue-limits") || parameters.is("queue-limits", "usual");
    conditions facts{
        .nodes = nodes_of(parameters),
        .now = time_point::max(),
        .is_direct = parameters.is("overlay", "none") || parameters.is("overlay", "full-mesh"),
        .has_room = has_usual_limits && parameters.is("queue", "unlimited"),
        .backlog_bytes = has_usual_limits ? 2 * queue_limits{}.window : small_backlog_bytes,
        .is_disturbed = is_disturbed,
        .may_reorder = is_disturbed,  // the trace of a search omits delays and copies
        .last_fault = {}};
    for (const traced_event& each : events.events()) {
        using enum event_kind;
        if (each.kind == crash) facts.outages.push_back({each.node, each.at, time_point::max()});
        for (outage& open : facts.outages) {
            if (each.kind == restart && open.crashed == each.node)
                open.until = std::min(open.until, each.at);
        }
        if (each.kind == drop && each.type != nullptr && each.type->name == "acknowledgement")
            ++facts.lost_acknowledgements;
        // A replay has more kinds of events than a search, and must reach the same verdict.
        constexpr std::array signs{fault, crash, restart, pause, resume, drop};
        if (std::ranges::count(signs, each.kind) == 0) continue;
        facts.first_fault = std::min(facts.first_fault, each.at);
        facts.last_fault = each.at;
    }
    return facts;
}

/// Ends the faults, and waits until all promises are kept or even a slow runtime has had its time.
void recover(live_trial& trial, const settings& parameters) {
    constexpr int waits_max = 20;
    constexpr int wait_seconds_max = 30;
    if (trial_control* const simulation = trial.control()) simulation->allow_deviations(false);
    const bool is_disturbed = trial.is_disturbed();
    trial.take("await");
    if (is_disturbed) trial.take("fault resolve_all");
    for (int waits = 0, seconds = 2; waits < waits_max; ++waits) {
        trial.take("wait " + std::to_string(seconds) + "s");
        const trace& events = trial.trace();
        if (!audit(journal_in(events), conditions_of(parameters, events, is_disturbed))) break;
        seconds = std::min(4 * seconds, wait_seconds_max);
    }
    for (const node_id each : nodes_of(parameters)) trial.take("@" + each.name() + " report");
}

std::optional<finding> check_subject(const subject& selection, const evidence& trial) {
    const auto is_covered = [&](const auto& it) { return selection.covers(it.value); };
    if (std::ranges::none_of(trial.trace.notes<flow>(), is_covered)) return std::nullopt;
    return audit(journal_in(trial.trace),
                 conditions_of(trial.settings, trial.trace, trial.is_disturbed), &selection);
}

void start_node(node& here, const settings& parameters) {
    if (!parameters.is("journal", "notes")) record_into(parameters.value("journal"), here);
    start_actors(here, nodes_of(parameters));
}

application traffic_application() {
    application_builder builder = define_application("traffic");
    builder.about("flows of messages of each kind, checked against the promises of the runtime")
        .nodes({.least = 2, .most = 100, .usual = 4})
        .option({.name = "count_max", .usual = "1000000", .about = "shortens longer flows"})
        .option({.name = "journal", .usual = "notes", .about = "a folder, for real nodes"})
        .channel({.name = std::string(wide_channel.name), .parallelism = 2})
        .channel({.name = std::string(state_channel.name), .monotonic = true})
        .on_start(start_node)
        .command(flow_command(method::send, "send",
                              {"plain", "reliable", "reliable", "causal", "monotonic"}))
        .command(flow_command(method::call, "call", {"plain", "reliable"}))
        .command(flow_command(method::broadcast, "broadcast",
                              {"plain", "plain", "plain", "reliable", "causal"}))
        .command(flow_command(method::publish, "publish",
                              {"plain", "plain", "plain", "reliable", "causal"}))
        .command({.usage = "report", .about = "records retransmissions", .run = run_report})
        .commands_most(10)
        .bounds({.events_max = 5'000'000, .command_max = 10min, .settle_max = 5s});
    for (const subject& each : subjects()) {
        builder.always(each.name, each.promise,
                       [&each](const evidence& trial) { return check_subject(each, trial); });
    }
    application result = builder;
    // The overlay forms, and subscriptions spread.
    result.prologue = [](live_trial& trial, const settings&) { trial.take("wait 15s"); };
    result.epilogue = recover;
    return result;
}

// ---- real nodes ----

/// Reads lines `node NAME`, `direct`, `queue BYTES`, `break FROM UNTIL` and `kill FROM UNTIL NAME`.
/// Times are nanoseconds of the calendar.
conditions read_conditions(std::istream& input) {
    conditions facts;
    facts.now = time_point(std::chrono::system_clock::now().time_since_epoch());
    facts.has_room = true;
    facts.backlog_bytes = 2 * queue_limits{}.window;
    for (std::string word, name; input >> word;) {
        if (word == "node" && input >> name) {
            remember_name(name);
            facts.nodes.emplace_back(name);
        }
        if (word == "direct") facts.is_direct = true;
        if (word == "queue" && input >> facts.backlog_bytes) facts.has_room = false;
        if (word != "break" && word != "kill") continue;
        std::int64_t from = 0;
        std::int64_t until = 0;
        input >> from >> until;
        outage fault{{}, time_point(duration(from)), time_point(duration(until))};
        if (word == "kill" && input >> name) fault.crashed = node_id(name);
        facts.outages.push_back(fault);
        facts.first_fault = std::min(facts.first_fault, fault.from);
        facts.last_fault = std::max(facts.last_fault, fault.until);
    }
    facts.is_disturbed = !facts.outages.empty();
    facts.may_reorder = facts.is_disturbed && !facts.is_direct;
    return facts;
}

/// `partita_traffic audit FOLDER < CONDITIONS`
int audit_folder(const std::string& folder) {
    const journal records = journal_in(folder);
    if (const auto problem = audit(records, read_conditions(std::cin))) {
        std::cout << problem->kind << ": " << problem->explanation << "\n";
        return 1;
    }
    std::uint64_t arrivals = 0;
    for (const entry_range& each : records.ranges)
        arrivals += each.first.step == step::received ? each.count : 0;
    std::cout << records.flows.size() << " flows, " << arrivals << " arrivals\n";
    return arrivals == 0 ? 1 : 0;
}

}  // namespace
}  // namespace partita::traffic

int main(int argc, char** argv) {
    using namespace partita;
    if (argc == 3 && std::string_view(argv[1]) == "audit") return traffic::audit_folder(argv[2]);
    return run_program(argc, argv, {traffic::traffic_application()});
}
