#include <benchmark/benchmark.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <simgrid/s4u.hpp>
#include <string>
#include <vector>

// Must follow s4u.hpp: in SimGrid 3.32 it uses macros that it does not include.
#include <simgrid/version.h>

// Runs SimGrid's model checker on two-phase commit with all message orders. This is the workload of
// two_phase_orders in search_bench. Does not use Partita.
//
// The checker is the program simgrid-mc, which runs this program again with the argument
// `two-phase`. Debian's SimGrid package lacks simgrid-mc; without it, the benchmark is skipped.

namespace {

namespace s4u = simgrid::s4u;

constexpr std::uint64_t message_bytes = 64;
int token = 1;

/// Sends requests and collects the votes, then sends decisions and collects the acknowledgements.
void coordinate(const std::vector<s4u::Mailbox*>& participants) {
    s4u::Mailbox* const mailbox = s4u::Mailbox::by_name("coordinator");
    for (int phase = 0; phase < 2; ++phase) {
        for (s4u::Mailbox* participant : participants) participant->put(&token, message_bytes);
        for (std::size_t received_count = 0; received_count < participants.size(); ++received_count)
            mailbox->get<int>();
    }
}

void participate(s4u::Mailbox* mailbox) {
    s4u::Mailbox* const coordinator = s4u::Mailbox::by_name("coordinator");
    for (int phase = 0; phase < 2; ++phase) {
        mailbox->get<int>();
        coordinator->put(&token, message_bytes);
    }
}

int run_two_phase_commit(int argc, char** argv) {
    s4u::Engine engine(&argc, argv);
    const int participants = std::atoi(argv[2]);
#if SIMGRID_VERSION_MAJOR >= 4
    auto* const zone = engine.get_netzone_root()->add_netzone_empty("zone");
#else
    auto* const zone = s4u::create_empty_zone("zone");
#endif
    std::vector<s4u::Host*> hosts;
    for (int host = 0; host <= participants; ++host)
        hosts.push_back(zone->create_host("h" + std::to_string(host), 1e9));
    zone->seal();
    std::vector<s4u::Mailbox*> mailboxes;
    for (int index = 1; index <= participants; ++index) {
        mailboxes.push_back(s4u::Mailbox::by_name("p" + std::to_string(index)));
        s4u::Actor::create("participant", hosts[static_cast<std::size_t>(index)], participate,
                           mailboxes.back());
    }
    s4u::Actor::create("coordinator", hosts[0], coordinate, mailboxes);
    engine.run();
    return 0;
}

struct exploration {
    double seconds = 0;  ///< processor time of the checker and its child processes
    std::int64_t traces = 0;
};

double processor_seconds() {
    rusage usage{};
    getrusage(RUSAGE_CHILDREN, &usage);
    const auto seconds = [](const timeval& time) {
        return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
    };
    return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

/// Runs the model checker. Returns zero traces if it is missing or fails.
exploration explore(int participants) {
    char path[PATH_MAX] = "";
    if (readlink("/proc/self/exe", path, sizeof path - 1) <= 0) return {};
    const std::string command = "simgrid-mc --cfg=model-check/reduction:odpor '" +
                                std::string(path) + "' two-phase " + std::to_string(participants) +
                                " --cfg=network/model:Constant 2>&1 </dev/null";
    const double start_seconds = processor_seconds();
    exploration result;
    FILE* const output = popen(command.c_str(), "r");
    if (output == nullptr) return {};
    // ... exploration ended. 2115 unique states visited; 120 explored traces (...)
    std::array<char, 1024> line{};
    while (std::fgets(line.data(), line.size(), output) != nullptr) {
        const std::string text(line.data());
        const std::size_t end = text.find(" explored traces (");
        if (end != std::string::npos && text.find("exploration ended") != std::string::npos)
            result.traces = std::atoll(text.c_str() + text.rfind(' ', end - 1));
    }
    if (pclose(output) != 0) return {};
    result.seconds = processor_seconds() - start_seconds;
    return result;
}

void checker_two_phase_orders(benchmark::State& state) {
    std::int64_t traces = 0;
    for (auto iteration : state) {
        const exploration result = explore(static_cast<int>(state.range(0)));
        if (result.traces == 0)
            return state.SkipWithError("simgrid-mc is not in PATH, or it failed");
        state.SetIterationTime(result.seconds);
        traces += result.traces;
    }
    state.SetItemsProcessed(traces);
}
BENCHMARK(checker_two_phase_orders)
    ->ArgName("participants")
    ->Arg(3)
    ->Arg(4)
    ->Iterations(1)
    ->UseManualTime()
    ->Unit(benchmark::kMillisecond);

}  // namespace

int main(int argc, char** argv) {
    if (argc > 2 && std::string(argv[1]) == "two-phase") return run_two_phase_commit(argc, argv);
    benchmark::Initialize(&argc, argv);
    benchmark::RunSpecifiedBenchmarks();
    return 0;
}
