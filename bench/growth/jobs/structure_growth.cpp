// Measures one simulated trial that stresses one structure. Each process measures one size, to
// isolate its memory use. Without arguments, it lists the rows and their usual smaller sizes.
// usage: structure_growth [ROW SIZE]

#include <algorithm>
#include <cstdio>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <partita/applications/gossip.hpp>
#include <partita/applications/kv.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/run.hpp>

#include "growth/jobs/jobs.hpp"
#include "growth/usage.hpp"

namespace partita::bench {
namespace {

/// A schedule in which SIZE stands for the size. `repeated` is appended once for each NUMBER from 1
/// to the size, and in it OTHER is a distant one of these numbers. `ending` follows.
struct row {
    std::string name;
    int size = 0;
    std::string beginning;
    std::string repeated{};
    std::string ending{};
};

std::vector<row> all_rows() {
    const std::string app = "app growth\n";
    const std::string arrival = "\nn2 expect SIZE";
    return {
        {"handlers on one node", 100'000, app + "n1 handlers SIZE"},
        {"timers", 100'000, app + "n1 timers SIZE"},
        {"fibers", 10'000, app + "n1 fibers SIZE"},
        {"messages in a fiber's mailbox", 10'000, app + "n1 mailbox SIZE"},
        {"messages of a selective receive", 10'000, app + "n1 select SIZE"},
        {"open requests", 10'000, app + "n1 requests SIZE"},
        {"links and monitors of one actor", 5'000, app + "n1 ties SIZE"},
        {"supervised children", 5'000, app + "n1 children SIZE"},
        {"stored values, each synced", 10'000, app + "n1 syncs SIZE"},
        {"pending batches", 10'000, app + "n1 batches SIZE"},
        {"writes to kv, each to a new key", 300, "app kv", "n1 write kNUMBER NUMBER"},
        {"writes to one key of kv", 300, "app kv", "n1 write k NUMBER"},
        {"bytes of five strings", 1'600'000, app + "n1 strings SIZE"},
        {"bytes of five vectors", 1'600'000, app + "n1 vectors SIZE"},
        {"idle nodes", 10'000, "app growth nodes=SIZE\nn1 call 2"},
        {"nodes of gossip, full mesh", 30, "app gossip nodes=SIZE"},
        {"nodes of gossip, HyParView", 100, "app gossip nodes=SIZE overlay=hyparview"},
        {"commands", 9'900, app, "n1 call 2"},
        {"seconds of virtual time", 3'600, app + "n1 seconds SIZE"},
        {"reliable messages", 10'000, app + "n1 reliable SIZE" + arrival},
        {"reliable messages, reordered", 10'000,
         app + "fault reordering n1 n2 10ms\nn1 reliable SIZE" + arrival},
        {"reliable messages, peer down for 2 min", 4'000,
         app + "fault crash n2\nn1 reliable SIZE &\nwait 2m\nfault restart n2" + arrival},
        {"causal senders on one node", 10'000, app + "n1 causal SIZE" + arrival},
        {.name = "nodes that send causally",
         .size = 100,
         .beginning = "app growth nodes=SIZE",
         .repeated = "nNUMBER causal 1",
         .ending = arrival},
        {"published messages", 2'000,
         "app growth nodes=5\nn2 subscribers 1\nwait 1s\nn1 publish SIZE" + arrival},
        {"subscribers", 10'000, app + "n2 subscribers SIZE\nwait 1s\nn1 publish 1" + arrival},
        {"subscribers that end", 2'000, app + "n1 visitors SIZE"},
        {"HyParView nodes that each call another", 100,
         "app growth nodes=SIZE overlay=hyparview\nwait 1m", "nNUMBER call OTHER &"},
        {"messages that a hook holds", 10'000, "app growth hold=1\nn1 plain SIZE" + arrival},
    };
}

std::string with_number(std::string text, const std::string& word, int number) {
    for (auto it = text.find(word); it != std::string::npos; it = text.find(word))
        text.replace(it, word.size(), std::to_string(number));
    return text;
}

std::string schedule_text(const row& subject, int size) {
    std::string text = with_number(subject.beginning, "SIZE", size);
    for (int number = 1; number <= size && !subject.repeated.empty(); ++number) {
        const std::string line = with_number(subject.repeated, "NUMBER", number);
        text += "\n" + with_number(line, "OTHER", (number + size / 2) % size + 1);
    }
    return text + with_number(subject.ending, "SIZE", size) + "\n";
}

application application_named(const std::string& name) {
    application result = name == "kv"       ? kv::store()
                         : name == "gossip" ? gossip::demers()
                                            : growth_application();
    result.bounds.events_max = result.bounds.pending_max = 100'000'000;
    return result;
}

int report_error(const std::string& message) {
    (void)std::fprintf(stderr, "structure_growth: %s\n", message.c_str());
    return 2;
}

int measure(const row& subject, int size) {
    auto input = parse_schedule(schedule_text(subject, size));
    if (!input) return report_error(input.error().message);
    const application app = application_named(input->application.name);
    if (input->steps.empty()) input->steps = undisturbed(app).steps;
    const double start = processor_seconds();
    const outcome result = run(app, *input);
    const double seconds = processor_seconds() - start;
    if (result.violation) return report_error(result.violation->explanation);
    for (const operation& each : result.history) {
        if (each.response.kind != response_kind::ok)
            return report_error("'" + to_text(each.command) + "' has not succeeded");
    }
    std::printf("{\"seconds\": %.6f, \"mebibytes\": %.1f}\n", seconds, peak_mebibytes());
    return 0;
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    using namespace partita::bench;
    constexpr int size_max = 100'000'000;
    const std::vector<row> rows = all_rows();
    if (argc == 1) {
        for (const row& each : rows) std::printf("%d %s\n", each.size, each.name.c_str());
        return 0;
    }
    const auto subject = std::ranges::find(rows, argv[1], &row::name);
    if (argc != 3 || subject == rows.end()) return report_error("expected [ROW SIZE]");
    const auto size = partita::parse_number<int>(argv[2], 2, size_max);
    if (!size) return report_error("SIZE: expected a number from 2 to 100000000");
    return measure(*subject, *size);
}
