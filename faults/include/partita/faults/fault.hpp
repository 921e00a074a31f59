#pragma once

#include <initializer_list>
#include <string_view>

#include <partita/runtime/ids.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/result.hpp>

namespace partita {

// Builders for the schedule steps that begin or end a fault, as listed in docs/common/faults.md.
// Scenarios and all searches use the same steps. An empty peer means all peers. Example:
// world.inject(partition({"n1"}, {"n2", "n3"})).
[[nodiscard]] fault_step omission(std::string_view node);
[[nodiscard]] fault_step send_omission(std::string_view node, std::string_view peer = {});
[[nodiscard]] fault_step receive_omission(std::string_view node, std::string_view peer = {});
[[nodiscard]] fault_step egress_delay(std::string_view node, std::string_view peer, duration delay);
[[nodiscard]] fault_step ingress_delay(std::string_view node, std::string_view peer,
                                       duration delay);
[[nodiscard]] fault_step link_delay(std::string_view node, std::string_view peer, duration delay);
[[nodiscard]] fault_step reordering(std::string_view node, duration window);
[[nodiscard]] fault_step duplication(std::string_view node, std::string_view peer = {});
[[nodiscard]] fault_step corruption(std::string_view node, std::string_view peer = {});
[[nodiscard]] fault_step partition(std::initializer_list<std::string_view> first,
                                   std::initializer_list<std::string_view> second);
[[nodiscard]] fault_step one_way_partition(std::initializer_list<std::string_view> from,
                                           std::initializer_list<std::string_view> to);
/// Partitions `isolated` from the rest of `nodes`.
[[nodiscard]] fault_step isolation(node_id isolated, const std::vector<node_id>& nodes);
[[nodiscard]] fault_step crash(std::string_view node);
[[nodiscard]] fault_step restart(std::string_view node);
[[nodiscard]] fault_step pause(std::string_view node);
[[nodiscard]] fault_step resume(std::string_view node);
[[nodiscard]] fault_step heal();
[[nodiscard]] fault_step resolve_all();
[[nodiscard]] fault_step resolve_all_with_crash();
/// Returns the step that ends `fault`: `fault end NAME ...`, `restart`, `resume`.
[[nodiscard]] fault_step end(const fault_step& fault);

}  // namespace partita
