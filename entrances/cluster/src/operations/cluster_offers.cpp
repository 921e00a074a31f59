#include "cluster_offers.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <partita/faults/generators.hpp>
#include <partita/text/list.hpp>
#include <partita/workloads/drawing.hpp>
#include <partita/workloads/final_reads.hpp>

#include "cluster_control.hpp"
#include "cluster_operator.hpp"
#include "operation_steps.hpp"
#include "ready_step.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {
namespace {

command background_step(std::string_view name, word_list arguments) {
    return {.node = {},
            .name = std::string(name),
            .arguments = std::move(arguments),
            .background = true};
}

/// Draws changes that a careful operator would make, so that a failure is the system's.
class change_drawer {
   public:
    explicit change_drawer(const cluster_layout& cluster)
        : may_downgrade_(cluster.operations->may_downgrade) {
        for (const network_host& each : cluster.operated_servers()) {
            const cluster_host& host = cluster.host_of(each.node);
            const bool shows_readiness =
                !host.probes.empty() || host.plan.hooks.contains(membership_hook::post_join);
            servers_.push_back({each.name, host.plan, shows_readiness});
        }
    }

    [[nodiscard]] std::vector<command> operator()(random_source& random) const {
        return gen::sample(random.next(), [this] {
            std::vector<command> versions = draw_versions();
            std::vector<command> members = draw_members();
            if (versions.empty() || members.empty()) return versions.empty() ? members : versions;
            return *gen::coin() ? versions : members;
        });
    }

    /// Whether the result can have any.
    [[nodiscard]] bool has_changes() const {
        random_source any(0);
        return !(*this)(any).empty();
    }

   private:
    struct server {
        std::string name;
        node_plan plan;
        bool shows_readiness = false;  ///< a command of the file says when it has its data
    };

    /// One node after another. It may stop halfway, or go back from there.
    [[nodiscard]] std::vector<command> draw_versions() const {
        constexpr std::size_t nodes_max = 8;
        word_list names;
        for (const server& each : servers_) {
            if (!each.plan.upgrade.empty() && !each.plan.joins_late) names.push_back(each.name);
        }
        if (names.empty()) return {};
        gen::shuffle(names);
        const std::size_t count = *gen::seldom() ? names.size() : 1 + *gen::below(names.size());
        names.resize(std::min(count, nodes_max));
        std::vector<command> steps;
        for (const std::string& each : names)
            steps.push_back(background_step(word_for(node_change::upgrade), {each}));
        if (!may_downgrade_ || *gen::coin()) return steps;
        gen::shuffle(names);
        names.resize(1 + *gen::below(names.size()));
        for (const std::string& each : names)
            steps.push_back(background_step(word_for(node_change::downgrade), {each}));
        return steps;
    }

    /// The cluster never has fewer than two nodes, nor two fewer than at first.
    [[nodiscard]] std::vector<command> draw_members() const {
        constexpr std::int64_t changes_max = 3;
        std::set<std::string> members;
        for (const server& each : servers_) {
            if (!each.plan.joins_late) members.insert(each.name);
        }
        const std::size_t members_min = std::max<std::size_t>(members.size() - 1, 2);
        std::set<std::string> former;
        std::vector<command> steps;
        // Nothing shows when a new node has its data, so no other may lose its own after that.
        bool may_lack_data = false;
        for (std::int64_t left = *gen::between(1, changes_max); left > 0; --left) {
            std::vector<std::pair<node_change, const server*>> choices;
            for (const server& each : servers_) {
                if (!members.contains(each.name)) {
                    if (!former.contains(each.name)) choices.emplace_back(node_change::join, &each);
                    continue;
                }
                if (each.plan.may_leave && members.size() > members_min && !may_lack_data)
                    choices.emplace_back(node_change::leave, &each);
                if (each.plan.may_be_replaced && members.size() > 1 && !may_lack_data)
                    choices.emplace_back(node_change::replace, &each);
            }
            if (choices.empty()) break;
            const auto [kind, target] = gen::pick(choices);
            steps.push_back(background_step(word_for(kind), {target->name}));
            if (kind == node_change::leave) {
                members.erase(target->name);
                former.insert(target->name);
            } else {
                members.insert(target->name);
                may_lack_data = may_lack_data || !target->shows_readiness;
            }
        }
        return steps;
    }

    bool may_downgrade_;
    std::vector<server> servers_;
};

void offer_operations(cluster_offer& offer, const cluster_layout& cluster) {
    const std::vector<network_host> servers = cluster.operated_servers();
    std::map<std::pair<std::string, word_list>, node_id> changes;  // by the words of their steps
    for (const auto& [name, node] : allowed_operations(cluster)) {
        if (std::ranges::count(offer.operations, name) == 0) offer.operations.push_back(name);
        if (node) changes[{name, {cluster.name_of(*node)}}] = *node;
    }
    const auto has_cold_start = [](const cluster_host& it) { return !it.plan.cold_start.empty(); };
    offer.has_cold_start = !cluster.operations->cold_start.empty() ||
                           std::ranges::any_of(cluster.hosts, has_cold_start);
    if (offer.has_cold_start) offer.operations.emplace_back(cold_start_name);
    if (const auto& commands = cluster.operations->admin; !commands.empty()) {
        offer.draw_admin = [commands, servers](node_id server, random_source& random) {
            const auto& [name, line] =
                *gen::sample(random.next(), [&] { return &gen::pick(commands); });
            const auto host = std::ranges::find(servers, server, &network_host::node);
            word_list words{name};
            if (selects_server(line) && host != servers.begin() && host != servers.end())
                words.push_back("server=" + host->name);
            return background_step(admin_command, std::move(words));
        };
    }
    const change_drawer drawer(cluster);
    if (!drawer.has_changes()) return;
    offer.draw_changes = drawer;
    offer.changed_node = [changes](const command& step) {
        const auto change = changes.find({step.name, step.arguments});
        return change == changes.end() ? std::nullopt : std::optional(change->second);
    };
}

void offer_examination(cluster_offer& offer, const cluster_workload& workload) {
    const workloads::workload& row = workload.row();
    offer.is_durable = workload.is_durable;
    offer.can_be_read = std::ranges::none_of(row.final_calls(row, {}), workloads::is_update);
    offer.allows_stale_reads = workloads::allows_stale_reads(*workload.checker);
    offer.without_overwrites = [&row](std::vector<step> steps) {
        return workloads::without_overwrites(row, std::move(steps));
    };
    offer.draw_updates = [workload](const std::vector<step>& earlier,
                                    const std::vector<node_id>& nodes, random_source& random) {
        word_list names;
        for (const network_host& each : workload.servers) {
            if (std::ranges::count(nodes, each.node) != 0) names.push_back(each.name);
        }
        return workloads::draw_lasting_updates(workload.repertoire, earlier, names, random);
    };
}

}  // namespace

std::shared_ptr<const cluster_offer> offer_of(const cluster_layout& cluster) {
    if (!cluster.workload && !cluster.operations) return nullptr;
    auto offer = std::make_shared<cluster_offer>();
    for (const network_host& each : cluster.operated_servers()) {
        if (!cluster.host_of(each.node).plan.joins_late) offer->servers.push_back(each.node);
    }
    if (cluster.workload) {
        offer_examination(*offer, *cluster.workload);
        offer->has_adapters = cluster.workload->has_client_adapters();
        offer->has_several_processes = cluster.workload->repertoire.processes > 1;
        offer->draw_calls = [repertoire = cluster.workload->repertoire](
                                const std::vector<step>& earlier,
                                const std::vector<work_burst>& bursts, random_source& random) {
            return workloads::draw_bursts(repertoire, earlier, bursts, random);
        };
    }
    if (std::ranges::any_of(cluster.hosts, has_probes))
        offer->ready_step = command{.node = {}, .name = ready_step_name, .arguments = {}};
    if (cluster.operations) offer_operations(*offer, cluster);
    return offer;
}

}  // namespace partita::detail
