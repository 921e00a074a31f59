#include "outage_watch.hpp"

#include <algorithm>

#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/workloads/drawing.hpp>

#include "awaited_call.hpp"

namespace partita::detail {

bool outage_watch::is_minority(const current_faults& faults) const {
    const auto is_present = [&](node_id it) { return !faults.absent.contains(it); };
    const auto works = [&](node_id it) { return is_present(it) && !faults.nodes.contains(it); };
    // If an operation cannot select its server, the client itself has to find one that works.
    const bool has_target = workload_.repertoire.servers.empty() ||
                            std::ranges::any_of(workload_.servers, works, &network_host::node);
    const std::ptrdiff_t members = std::ranges::count_if(workload_.members, is_present);
    return has_target && members >= servers_with_minority_min &&
           2 * std::ranges::count_if(workload_.members, works) > members;
}

bool outage_watch::is_promised(const current_faults& faults) const {
    return workload_.outage_max && !has_failed_ && is_minority(faults);
}

std::size_t outage_watch::choices() const {
    return std::max<std::size_t>(workload_.repertoire.servers.size(), 1);
}

std::optional<std::string> outage_watch::count(const ended_update& update,
                                               const current_faults& faults) {
    const workloads::call& request = update.request;
    if (request.operation != &workload_.row().operations.front() || !workloads::is_update(request))
        return std::nullopt;
    callers_.insert(request.client);
    // A written schedule may have any values.
    constexpr std::uint64_t skipped_value_max = UINT32_MAX;
    for (const std::size_t index : workloads::unique_arguments(request)) {
        const auto value =
            parse_number<std::uint64_t>(request.arguments[index], 0, skipped_value_max);
        if (request.within != duration{0} && value > repeated_values_min) continue;
        last_unique_ = std::max(last_unique_, value.value_or(0));
    }
    if (!update.error) last_success_ = std::max(last_success_, update.begin);
    if (update.error && request.client == client) ++turn_;
    if (!update.error || !is_minority(faults) || (since_ && *since_ < faults.last_change)) {
        since_.reset();
        late_failures_.clear();
    }
    // An exit code does not tell a refusal from an error, but the watch frees a lock first.
    const bool may_be_refusal = request.operation->may_be_refused() && request.client != client &&
                                update.end - update.begin < workload_.timeout;
    if (!update.error || may_be_refusal || !is_minority(faults) || update.end < faults.last_change)
        return std::nullopt;

    const auto server = std::ranges::find(workload_.servers, request.server, &network_host::name);
    if (!since_ && choices() > 1 && faults.nodes.contains(server->node)) return std::nullopt;
    if (!since_) since_ = std::max({update.begin, faults.last_change, last_success_});
    longest_ = std::max(longest_, update.end - *since_);
    // A call that began earlier may have come just too early.
    if (!is_promised(faults) || update.begin < later(*since_, workload_.outage_max.value()))
        return std::nullopt;
    // Only one server may take updates, and a mild fault need not keep it from that.
    late_failures_.insert(request.server);
    const auto is_untried = [&](const network_host& it) {
        return !faults.absent.contains(it.node) && !late_failures_.contains(it.name);
    };
    if (choices() > 1 && std::ranges::any_of(workload_.servers, is_untried)) return std::nullopt;
    has_failed_ = true;
    return explanation_for(update, faults);
}

std::string outage_watch::explanation_for(const ended_update& update,
                                          const current_faults& faults) const {
    word_list faulty;
    for (const network_host& each : workload_.servers) {
        if (faults.nodes.contains(each.node) && !faults.absent.contains(each.node))
            faulty.push_back(each.name);
    }
    return "no `" + update.request.operation->function + "` succeeded within " +
           time_in_words(workload_.outage_max.value()) + ", although " +
           (faults.nodes.empty() ? "no server was faulty"
            : faulty.empty()     ? "only a minority of the servers was faulty"
                                 : "only " + joined(faulty) + " had a fault") +
           "; in the last attempt of client " + std::to_string(update.request.client) + ", " +
           update.error.value();
}

bool outage_watch::knows_enough(const current_faults& faults) const {
    if (!is_promised(faults)) return true;
    const duration time = faults.nodes.empty() ? duration{0} : workload_.outage_max.value();
    return !since_ && last_success_ >= later(faults.last_change, time);
}

bool outage_watch::is_call_due(const current_faults& faults, time_point now) const {
    constexpr int calls_per_bound = 3;
    if (!is_promised(faults) || now < faults.last_change) return false;
    return since_ || last_success_ < faults.last_change ||
           (!faults.nodes.empty() &&
            now - last_success_ >= workload_.outage_max.value() / calls_per_bound);
}

std::vector<workloads::call> outage_watch::next_calls() {
    const workloads::workload& row = workload_.row();
    const workloads::operation* const release = row.find(row.preparation);
    std::vector<workloads::call> calls;
    if (release != nullptr) {
        for (const std::uint32_t each : release->needs_owner ? callers_ : std::set{client})
            calls.push_back({.operation = release, .client = each});
    }
    calls.push_back(workloads::draw_probe(row, last_unique_));
    calls.back().client = client;
    if (release != nullptr) calls.push_back({.operation = release, .client = client});
    for (workloads::call& each : calls) each.server = workload_.servers[turn_ % choices()].name;
    return calls;
}

}  // namespace partita::detail
