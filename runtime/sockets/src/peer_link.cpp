#include "peer_link.hpp"

#include <algorithm>
#include <utility>

#include "node_thread.hpp"
#include "peer_lane.hpp"

namespace partita::detail {

peer_link::peer_link(node_thread& thread, peer_spec spec, bool is_requested)
    : thread_(thread), spec_(std::move(spec)), is_requested_(is_requested) {
    if (spec_.name.empty() && spec_.id != node_id{}) spec_.name = spec_.id.name();
    const duration jitter = thread_.group().options.timing.connection_jitter;
    const duration delay = jitter > duration{0} ? thread_.outbound().jittered(jitter) : duration{0};
    for (const channel_options& each : thread_.group().channels->declared()) {
        const channel route(each.name);
        for (std::uint32_t index = 0; index < each.parallelism; ++index) {
            if (thread_.thread_of_lane(route, index) == thread_.number())
                lane_of(route, index, delay);
        }
    }
}

peer_link::~peer_link() = default;

peer_lane& peer_link::lane_of(const channel& route, std::uint32_t index, duration delay) {
    std::unique_ptr<peer_lane>& slot = lanes_[{route.hash, index}];
    if (!slot) {
        slot = std::make_unique<peer_lane>(*this, thread_, route, index);
        slot->dial_after(delay);
    }
    return *slot;
}

void peer_link::close() {
    is_closed_ = true;
    for (auto& [key, lane] : lanes_) lane->close();
}

void peer_link::abandon_dials() {
    for (auto& [key, lane] : lanes_) lane->abandon_dial();
}

bool peer_link::is_in_handshake() const {
    return std::ranges::any_of(lanes_, [](const auto& it) { return it.second->is_in_handshake(); });
}

void peer_link::offer(const std::shared_ptr<connection>& offered, const channel& route) {
    lane_of(route, offered->lane().index).offer(offered);
}

void peer_link::send(envelope_ptr message, std::uint32_t index) {
    if (last_lane_ == nullptr || !last_lane_->is(message->channel, index))
        last_lane_ = &lane_of(message->channel, index);
    last_lane_->send(std::move(message));
}

queue_fill peer_link::fill_of(const channel& route, std::uint32_t index) const {
    const auto it = lanes_.find({route.hash, index});
    return it != lanes_.end() ? it->second->fill() : queue_fill{};
}

bool peer_link::is_connected() const {
    return std::ranges::any_of(lanes_, [](const auto& it) { return it.second->is_connected(); });
}

bool peer_link::is_acknowledged() const {
    return std::ranges::all_of(lanes_, [](const auto& it) { return it.second->is_acknowledged(); });
}

void peer_link::set_identity(const peer_spec& peer, std::uint64_t incarnation) {
    spec_ = peer;
    incarnation_ = std::max(incarnation_, incarnation);
}

void peer_link::set_requested(bool is_requested) {
    if (std::exchange(is_requested_, is_requested) != is_requested) send_request_state();
}

// ---- frames that concern the whole link --------------------------------------------------------

peer_lane* peer_link::control_lane() const {
    const auto it = lanes_.find({channel{}.hash, 0});
    return it != lanes_.end() && it->second->is_connected() ? it->second.get() : nullptr;
}

void peer_link::on_lane_connected(const peer_lane& lane) {
    if (&lane != control_lane()) return;
    send_request_state();
    send_dial_requests();
}

void peer_link::send_request_state() {
    if (peer_lane* const lane = control_lane())
        lane->send_control(is_requested_ ? frame_kind::asking : frame_kind::releasing);
}

void peer_link::request_dial(const channel& route, std::uint32_t index) {
    dial_requests_.emplace(route.name, index);
    send_dial_requests();
}

void peer_link::send_dial_requests() {
    peer_lane* const lane = control_lane();
    if (lane == nullptr) return;
    for (const auto& [name, index] : std::exchange(dial_requests_, {})) {
        // The own dial reports a name that is not valid.
        if (check_name("channel", name))
            lane->send_control(frame_kind::dial, encode(dial_request{name, index}));
    }
}

bool peer_link::on_control(frame_kind kind, std::span<const std::byte> body) {
    if (!thread_.is_first()) return false;
    if (kind != frame_kind::dial) {
        thread_.outbound().set_requested_by(spec_.id, kind == frame_kind::asking);
        return true;
    }
    const auto request = decode_dial_request(body);
    if (!request || request->index >= lane_count_max || !check_name("channel", request->channel))
        return false;
    const std::optional<channel> route = interned_channel(request->channel);
    if (!route) return false;
    thread_.home_of_lane(*route, request->index)
        .post_to_links([peer = spec_.id, route = *route, index = request->index](auto& links) {
            if (peer_link* const link = links.link_to(peer)) link->dial_on_request(route, index);
        });
    return true;
}

// ---- dialling ----------------------------------------------------------------------------------

void peer_link::dial_on_request(const channel& route, std::uint32_t index) {
    lane_of(route, index).dial_on_request();
}

void peer_link::probe() {
    if (spec_.address.empty() && !thread_.group().has_connection(spec_.id)) {
        thread_.outbound().report_unknown_address(spec_.id);
        return drop_datagrams();
    }
    thread_.group().requested_again(spec_.id);
    shorten_backoff();
}

void peer_link::try_again() {
    for (auto& [key, lane] : lanes_) lane->try_again();
}

void peer_link::shorten_backoff() {
    for (auto& [key, lane] : lanes_) lane->shorten_backoff();
}

void peer_link::drop_datagrams() {
    for (auto& [key, lane] : lanes_) lane->drop_datagrams();
}

void peer_link::reconnect(std::uint64_t incarnation, const std::string& reason) {
    for (auto& [key, lane] : lanes_) lane->reconnect(incarnation, reason);
}

void peer_link::on_announced_address(const std::string& address, bool is_restart) {
    const bool differs = !address.empty() && address != spec_.address;
    if (is_restart) prefers_announced_ = differs;
    // Keep it as a fallback: the primary address may fail or reach another node of that name.
    if (differs) announced_address_ = address;
    if (announced_address_ == spec_.address) announced_address_.clear();
}

void peer_link::move_to(const std::string& address) {
    if (spec_.address.empty()) spec_.address = address;
    on_announced_address(address, true);
    for (auto& [key, lane] : lanes_) lane->on_address_changed();
}

void peer_link::found_at(const std::string& address) {
    const std::string previous = std::exchange(spec_.address, address);
    if (announced_address_.empty() || announced_address_ == address) announced_address_ = previous;
    prefers_announced_ = false;
    for (auto& [key, lane] : lanes_) lane->on_address_changed();
}

}  // namespace partita::detail
