#include "routing/survey.hpp"

#include <algorithm>
#include <chrono>

#include <partita/runtime/membership.hpp>

#include "broadcast/pacer.hpp"
#include "live_node.hpp"

namespace partita::detail {
namespace {

constexpr duration patience_least = std::chrono::milliseconds(500);
/// A message waits five seconds for its route, so it sees at least two surveys.
constexpr duration patience_most = std::chrono::seconds(2);
/// Until a node reports itself. In that time, most surveys that start together are superseded.
constexpr duration report_delay = std::chrono::milliseconds(5);
/// The lower bits of a number are a digest of the root, and the upper ones count surveys.
constexpr int root_bits = 32;

}  // namespace

std::optional<node_id> survey::way_to(node_id target) const {
    if (const auto it = below_.find(target); it != below_.end()) return it->second;
    return parent_ == node_id{} ? std::nullopt : std::optional(parent_);
}

void survey::renew() {
    if (number_ != 0 && home_.now() - last_news_ < patience_) return;
    const std::uint64_t count = (number_ >> root_bits) + 1;
    adopt({}, count << root_bits | mix_bits(home_.id.bits() + count) >> root_bits);
}

void survey::adopt(node_id parent, std::uint64_t number) {
    const time_point now = home_.now();
    if (number >> root_bits != number_ >> root_bits) {
        const bool is_soon = number_ != 0 && now - last_news_ < 2 * patience_;
        patience_ = is_soon ? std::min(2 * patience_, patience_most) : patience_least;
    }
    number_ = number;
    parent_ = parent;
    last_news_ = now;
    below_.clear();
    unreported_ = {home_.id};
    report_due_ = parent == node_id{} ? std::nullopt : std::optional(later(now, report_delay));
    const way_survey flood = checked(way_survey{number});
    for (const node_id each : home_.peers.table.ids()) {
        if (each != parent && home_.is_neighbour(each))
            home_.send_own({{each, 0}, broadcast_channel}, flood);
    }
}

void survey::hear(node_id sender, const way_survey& flood) {
    if (flood.number > number_) return adopt(sender, flood.number);
    // The sender has restarted or was cut off, and only a greater number reaches all nodes.
    if (flood.number >> root_bits < number_ >> root_bits ||
        (flood.number < number_ && home_.now() - last_news_ >= patience_most))
        renew();
}

void survey::hear(node_id sender, const way_report& report) {
    if (report.number != number_) return;
    last_news_ = home_.now();
    for (const node_id each : report.nodes) {
        if (below_.emplace(each, sender).second && parent_ != node_id{})
            unreported_.push_back(each);
    }
    // The reports of one instant travel on together.
    if (parent_ != node_id{} && !report_due_) report_due_ = home_.now();
}

void survey::tick() {
    if (!report_due_ || *report_due_ > home_.now()) return;
    report_due_.reset();
    if (!home_.is_neighbour(parent_) || unreported_.empty()) return;
    home_.send_own({{parent_, 0}, broadcast_channel},
                   way_report{number_, std::exchange(unreported_, {})});
}

}  // namespace partita::detail
