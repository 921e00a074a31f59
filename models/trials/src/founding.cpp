#include <partita/trials/founding.hpp>

#include <algorithm>
#include <chrono>

#include <partita/text/list.hpp>

namespace partita {
namespace {

constexpr std::string_view first_nodes_key = "partita/first-nodes";
constexpr duration founding_pause_max = std::chrono::seconds(1);
constexpr duration status_interval = std::chrono::seconds(10);

std::vector<std::string> names_of_members(const context& self) {
    std::vector<std::string> names;
    for (const node_id each : self.members()) names.push_back(each.name());
    std::sort(names.begin(), names.end());
    return names;
}

bool share_a_node(const std::vector<std::string>& one, const std::vector<std::string>& other) {
    return std::ranges::any_of(one, [&](const std::string& each) {
        return std::binary_search(other.begin(), other.end(), each);
    });
}

}  // namespace

void founder::on_start(context& self) {
    if (const auto record = self.storage().value_of(first_nodes_key))
        (void)decode(std::as_bytes(std::span(*record)), choice_);
    self.monitor_nodes();
    if (choice_.is_settled) return options_.settled(choice_.names);
    self.send_after(pause_, founding_due{});
}

void founder::keep(context& self) const {
    payload bytes;
    encode(bytes, choice_);
    self.storage().put(std::string(first_nodes_key),
                       {reinterpret_cast<const char*>(bytes.bytes().data()), bytes.size()});
    self.storage().sync();
}

/// Persists the choice before it is sent to any peer.
void founder::choose(context& self) {
    if (!choice_.names.empty() || self.members().size() != options_.count) return;
    std::vector<std::string> names = names_of_members(self);
    if (names.front().starts_with('#')) return;  // its name is not known here yet
    choice_.names = std::move(names);
    keep(self);
}

void founder::settle(context& self, const std::vector<std::string>& names) {
    choice_ = {names, true};
    keep(self);
    options_.settled(names);
}

void founder::on_message(context& self, const first_nodes& choice) {
    if (choice_.is_settled) {
        // A peer that has settled needs no reply.
        if (!choice.is_settled) return self.send(self.sender(), choice_);
        if (choice.names != choice_.names && options_.waits)
            options_.waits("two clusters have met: the first nodes of one are " +
                           joined(choice_.names) + ", of the other " + joined(choice.names));
        return;
    }
    if (choice.names == choice_.names && !choice.names.empty()) {
        agreed_.insert(self.sender().node);
        // This node has chosen it, too.
        if (choice.is_settled || agreed_.size() + 1 == choice_.names.size())
            settle(self, choice.names);
    } else if (choice.is_settled &&
               (choice_.names.empty() || share_a_node(choice_.names, choice.names))) {
        // A shared node chose the other set, so this node's choice can never settle.
        settle(self, choice.names);
    } else if (!choice.names.empty()) {
        peer_choice_ = joined(choice.names);
    }
}

/// Sends the settled set unprompted, which also lets two clusters detect that they have met.
void founder::on_message(context& self, const member_joined& event) {
    if (choice_.is_settled && event.node != self.node()) self.send(self.peer(event.node), choice_);
}

void founder::on_message(context& self, const founding_due&) {
    if (choice_.is_settled) return;
    choose(self);
    if (options_.count == 1 && !choice_.names.empty()) return settle(self, choice_.names);
    for (const node_id each : self.members()) {
        if (each != self.node()) self.send(self.peer(each), choice_);
    }
    waited_ += pause_;
    if (waited_ >= status_interval) say_what_it_waits_for(self);
    pause_ = std::min(2 * pause_, founding_pause_max);
    self.send_after(pause_, founding_due{});
}

void founder::say_what_it_waits_for(context& self) {
    waited_ = {};
    if (!options_.waits) return;
    const std::string count = std::to_string(options_.count);
    const bool differ = !choice_.names.empty() && !peer_choice_.empty();
    options_.waits(differ ? "nodes do not agree on the first " + count + ": here they are " +
                                joined(choice_.names) + ", elsewhere " + peer_choice_ +
                                "; name them (nodes=...)"
                          : "waits for the first " + count + " nodes; here are " +
                                joined(names_of_members(self)));
}

}  // namespace partita
