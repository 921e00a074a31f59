// Stops the actors of a node that ends in good order; see running_node::stop_in_order.

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/running_node.hpp>
#include <partita/runtime/supervisor.hpp>

#include "live_node.hpp"

namespace partita {
namespace {

/// A server ends in the handler that receives the request. Another actor that traps exits may
/// ignore it, and must not use up the time of those that follow.
constexpr duration unsupervised_stop_max = std::chrono::milliseconds(100);
/// A supervisor lists its children at once, unless it has just ended.
constexpr duration child_list_max = std::chrono::seconds(1);

bool is_supervisor(const actor_cell* cell) {
    const auto* const handler = dynamic_cast<const handler_cell*>(cell);
    return handler != nullptr &&
           dynamic_cast<const detail::handler_behaviour<supervisor>*>(&handler->body()) != nullptr;
}

/// The actors that trap exits and have no supervisor, newest first.
std::vector<actor_id> top_level_actors(fiber_context& self, detail::live_node& home) {
    std::vector<actor_id> all = home.ensure_links().trapping();
    std::set<actor_id> children;
    for (const actor_id each : all) {
        if (!is_supervisor(home.find(each))) continue;
        const auto list = self.call_monitored<child_list>(each, which_children{}, child_list_max);
        if (!list) continue;
        for (const child_state& child : list->all) children.insert(child.actor);
    }
    std::erase_if(all, [&](actor_id each) { return children.contains(each); });
    std::ranges::sort(all, std::greater{});
    return all;
}

}  // namespace

void running_node::stop_in_order(std::function<void()> done) {
    auto& home = static_cast<detail::live_node&>(*this);
    spawn_fiber("", [&home, done = std::move(done)](fiber_context& self) {
        for (const actor_id each : top_level_actors(self, home)) {
            std::optional<duration> timeout;
            if (!is_supervisor(home.find(each))) timeout = unsupervised_stop_max;
            const monitor_handle handle = self.monitor(each);
            self.stop_actor(each);
            // A notification about an earlier actor may have arrived after its timeout.
            std::optional<down> notice = self.receive<down>(timeout);
            while (notice && notice->actor != each) notice = self.receive<down>(timeout);
            self.demonitor(handle);
        }
        done();
    });
}

}  // namespace partita
