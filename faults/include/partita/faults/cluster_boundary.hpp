#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include <partita/runtime/ports.hpp>
#include <partita/runtime/running_node.hpp>

namespace partita {

/// Hides the nodes of clients and services from a nemesis that has it as its `control`. Their
/// messages are no sites, and no fault of the network affects them.
class cluster_boundary final : public node_control_port, private event_gate {
   public:
    explicit cluster_boundary(std::vector<node_id> outside) : outside_(std::move(outside)) {}

    [[nodiscard]] const std::vector<node_id>& outside() const { return outside_; }
    [[nodiscard]] bool is_outside(node_id id) const {
        return std::ranges::find(outside_, id) != outside_.end();
    }
    [[nodiscard]] bool is_crossed_by(const envelope& message) const {
        return is_outside(message.source.node) || is_outside(message.destination.node);
    }
    /// Returns the control without the outside nodes.
    [[nodiscard]] node_control_port& around(node_control_port& control) {
        control_ = &control;
        return outside_.empty() ? control : *this;
    }
    /// Returns a gate that also admits all messages of outside nodes.
    [[nodiscard]] event_gate& around(event_gate& gate) {
        gate_ = &gate;
        return *this;
    }

   private:
    void crash(node_id id) override { control_->crash(id); }
    void restart(node_id id) override { control_->restart(id); }
    void restart_at_once(node_id id) override { control_->restart_at_once(id); }
    void pause(node_id id) override { control_->pause(id); }
    void resume(node_id id) override { control_->resume(id); }
    [[nodiscard]] bool is_up(node_id id) const override { return control_->is_up(id); }
    [[nodiscard]] std::vector<node_id> nodes() const override {
        std::vector<node_id> ids = control_->nodes();
        std::erase_if(ids, [this](node_id id) { return is_outside(id); });
        return ids;
    }
    [[nodiscard]] bool admits(envelope_ptr& message, std::uint64_t lane) override {
        return is_crossed_by(*message) || gate_->admits(message, lane);
    }
    void before_local(const envelope& message) override { gate_->before_local(message); }
    void handled(node_id id) override { gate_->handled(id); }

    std::vector<node_id> outside_;
    node_control_port* control_ = nullptr;
    event_gate* gate_ = nullptr;
};

}  // namespace partita
