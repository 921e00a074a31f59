#include <partita/faults/fault.hpp>

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/schedules/codec.hpp>

namespace partita {
namespace {

fault_step step_of(std::string_view name, std::string_view node, std::string_view peer,
                   std::optional<duration> time = {}) {
    fault_step fault{std::string(name), {std::string(node)}};
    if (!peer.empty()) fault.arguments.emplace_back(peer);
    if (time) fault.arguments.push_back(to_text(*time));
    return fault;
}

}  // namespace

fault_step omission(std::string_view node) { return step_of("omission", node, {}); }
fault_step send_omission(std::string_view node, std::string_view peer) {
    return step_of("send_omission", node, peer);
}
fault_step receive_omission(std::string_view node, std::string_view peer) {
    return step_of("receive_omission", node, peer);
}
fault_step egress_delay(std::string_view node, std::string_view peer, duration delay) {
    return step_of("egress_delay", node, peer, delay);
}
fault_step ingress_delay(std::string_view node, std::string_view peer, duration delay) {
    return step_of("ingress_delay", node, peer, delay);
}
fault_step link_delay(std::string_view node, std::string_view peer, duration delay) {
    return step_of("link_delay", node, peer, delay);
}
fault_step reordering(std::string_view node, duration window) {
    return step_of("reordering", node, {}, window);
}
fault_step duplication(std::string_view node, std::string_view peer) {
    return step_of("duplication", node, peer);
}
fault_step corruption(std::string_view node, std::string_view peer) {
    return step_of("corruption", node, peer);
}
fault_step crash(std::string_view node) { return step_of("crash", node, {}); }
fault_step restart(std::string_view node) { return step_of("restart", node, {}); }
fault_step pause(std::string_view node) { return step_of("pause", node, {}); }
fault_step resume(std::string_view node) { return step_of("resume", node, {}); }
fault_step heal() { return {"heal", {}}; }
fault_step resolve_all() { return {"resolve_all", {}}; }
fault_step resolve_all_with_crash() { return {"resolve_all_with_crash", {}}; }

read_fault read_fault::ending() const {
    read_fault fault = *this;
    fault.ends = true;
    if (form->ended_by.empty()) {
        fault.words = {"end", {words.name}};
    } else {
        fault.name = form->ended_by;
        fault.words = {fault.name, {}};
    }
    // The end step omits the duration.
    const bool is_timed = std::ranges::count(form->words, fault_word::time) != 0;
    for (const std::string& each : words.arguments) {
        if (!is_timed || !parse_duration(each)) fault.words.arguments.push_back(each);
    }
    return fault;
}

fault_step end(const fault_step& start) {
    if (const auto fault = parse_fault(start)) return fault->ending().words;
    fault_step fault{"end", start.arguments};
    fault.arguments.insert(fault.arguments.begin(), start.name);
    return fault;
}

}  // namespace partita
