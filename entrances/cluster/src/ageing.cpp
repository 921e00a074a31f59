#include "ageing.hpp"

#include <partita/text/quote.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_control.hpp"
#include "phases.hpp"
#include "workload/outage_watch.hpp"
#include "workload/prober.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Makes one update after another, on a server that takes them.
class ageing_client {
   public:
    ageing_client(live_trial& trial, const cluster_layout& cluster)
        : trial_(trial), cluster_(cluster), shared_(resources_of(trial, cluster)) {}

    void make(workloads::call update) {
        // Each has an unknown outcome, which makes the check of every later history slower.
        constexpr std::size_t failures_max = 16;
        const cluster_workload& workload = *cluster_.workload;
        const word_list servers = present_servers(workload, shared_);
        const std::uint64_t old_successes = shared_.successes;
        update.client = outage_watch::client;
        update.server = servers.at(failures_ % servers.size());
        request(trial_, {workload.host.node}, start_ageing_call{message_for(update)});
        trial_.take("wait 1ms");  // lets the request reach the clients
        (void)trial_.control()->run_until([this] { return !shared_.has_open_calls(); },
                                          workload.timeout + 1s);
        shared_.forgive_events();
        if (shared_.successes != old_successes) return;
        // Unlike in the rest of a set-up, the system has been working.
        if (trial_.control()->has_property("exits")) trial_.take("check exits");
        if (++failures_ == failures_max) throw bound_reached{"the updates of the ageing failed"};
        trial_.take("wait 1s");
    }

   private:
    live_trial& trial_;
    const cluster_layout& cluster_;
    supervised_resources& shared_;
    std::size_t failures_ = 0;
};

std::uint64_t age_in(const settings& parameters, std::string_view name) {
    return parameters.has(name) ? parse_number(parameters.value(name)).value() : 0;
}

}  // namespace

result<void> check_age(const cluster_layout& cluster, const settings& parameters) {
    constexpr std::uint64_t age_max = 100'000;
    for (const std::string_view name : {aged_updates_parameter, aged_minutes_parameter}) {
        if (parameters.has(name) &&
            !parse_number<std::uint64_t>(parameters.value(name), 0, age_max))
            return fail(error_code::bad_input,
                        std::string(name) + ": found " + shown(parameters.value(name)) +
                            ", expected a number from 0 to " + std::to_string(age_max));
    }
    if (!cluster.workload && age_in(parameters, aged_updates_parameter) != 0)
        return fail(error_code::bad_input, "aged-updates needs a line `workload: NAME`");
    if (!cluster.has_setup && age_in(parameters, aged_minutes_parameter) != 0)
        return fail(error_code::bad_input, "aged-minutes needs a set-up, such as a line `ready`");
    return {};
}

void age_system(live_trial& trial, const cluster_layout& cluster, const settings& parameters) {
    const std::uint64_t minutes = age_in(parameters, aged_minutes_parameter);
    const std::uint64_t count = age_in(parameters, aged_updates_parameter);
    const std::vector<workloads::call> updates =
        count == 0 ? std::vector<workloads::call>{}
                   : workloads::ageing_calls(cluster.workload->repertoire, count);
    ageing_client client(trial, cluster);
    std::size_t next = 0;
    for (std::uint64_t minute = 0; minute <= minutes; ++minute) {
        while (next < count && next * (minutes + 1) < count * (minute + 1))
            client.make(updates[next++]);
        if (minute == minutes) break;
        wait_in_pieces(trial, 1min);
        resources_of(trial, cluster).forgive_events();
    }
}

std::vector<function_outcomes> operations_after_ageing(const trace& log) {
    const auto ends = log.notes<setup_end>();
    const auto calls = log.notes<watch_call>();
    if (ends.empty() || calls.empty() || calls.front().at >= ends.front().at)
        return printed_operations(log);
    return printed_operations_since(log, ends.front().at);
}

}  // namespace partita::detail
