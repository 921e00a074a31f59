#pragma once

#include "connectivity.hpp"
#include "lanes.hpp"

namespace partita {

/// Decides whether and when each message of a world arrives, and queues its delivery.
class world::network final : public transport_port {
   public:
    explicit network(world&);

    void send(envelope_ptr, const passage_options&) override;
    std::uint64_t next_ordinal(const envelope&) override;
    [[nodiscard]] transport_port& transport_of(host&);
    void crashed(std::uint32_t index);
    /// Requires: links have limits.
    [[nodiscard]] detail::lane_table& lanes() { return *lanes_; }

    connectivity connections;
    bool needs_connections = false;  ///< an overlay manages its own connections

   private:
    class node_transport;

    void drop(const envelope&, std::string_view reason);
    /// Like drop(), for a loss that the sending node knows of.
    void refuse(const envelope&, std::string_view reason);
    [[nodiscard]] bool applies_fate(envelope_ptr&);
    [[nodiscard]] time_point arrival_of(const envelope&, const passage_options&,
                                        std::uint32_t target);
    [[nodiscard]] duration travel_time(host& sender);
    void send_in_lane(envelope_ptr&&, const passage_options&, std::uint32_t target);
    [[nodiscard]] queue_fill fill_between(std::uint32_t from, node_id to, const channel&,
                                          std::uint64_t partition_key);

    world& world_;
    const world_options& options_ = world_.options_;
    std::vector<host>& hosts_ = world_.hosts_;
    bool constant_latency_ = std::holds_alternative<constant_latency>(options_.latency);
    bool may_reorder_ = !constant_latency_;      // travel times differ, so order must be enforced
    std::unique_ptr<detail::lane_table> lanes_;  // null: links have no limits
};

}  // namespace partita
