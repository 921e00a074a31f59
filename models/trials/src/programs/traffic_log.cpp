#include "traffic_log.hpp"

#include <utility>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/causes.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t logged_names_max = 1'024;
constexpr std::size_t logged_name_bytes_max = 80;

/// `GET /orders/17` and `GET /orders/18` run the same code, but two ports are two services.
std::uint32_t request_digest_of(const request_part& part) {
    const std::uint32_t digest =
        part.is_unknown ? static_cast<std::uint32_t>(name_hash(part.name)) : wording_of(part.name);
    return digest | 1U;  // 0 stands for no request
}

}  // namespace

traffic_log::traffic_log(std::unique_ptr<request_reader> reader, observer* next)
    : reader_(std::move(reader)), next_(next) {
    PARTITA_ASSERT(reader_ != nullptr);
    reader_->omit_texts();
}

event_id traffic_log::record(const trace_event& event) {
    if (event.kind == event_kind::send && event.message->type != nullptr) {
        const envelope& packet = *event.message;
        const std::vector<request_part> parts = reader_->read(
            packet.source.node, packet.destination.node, *packet.type, packet.payload.bytes());
        site_traffic traffic{.request = parts.empty() ? 0 : request_digest_of(parts.front()),
                             .connection = reader_->last_connection()};
        for (const request_part& each : parts) {
            traffic.protocol = static_cast<std::uint8_t>(each.traits.protocol);
            traffic.begins_request = traffic.begins_request || each.begins_request();
            traffic.begins_reply = traffic.begins_reply || (each.begins && each.is_reply);
        }
        if (traffic.request != 0 || traffic.connection != 0)
            packets_.insert(message_site(packet).value).value = traffic;
        if (traffic.request != 0 && names_.size() < logged_names_max &&
            !names_.contains(traffic.request))
            names_[traffic.request] = without_controls(parts.front().name, logged_name_bytes_max);
    }
    return next_ == nullptr ? event_id{} : next_->record(event);
}

site_traffic traffic_log::at(const site_parts& site) const {
    if (!site.is_at_send() && !site.is_at_receive()) return {};
    const site_traffic* const traffic = packets_.find(site_id_of(site.message_label()).value);
    return traffic == nullptr ? site_traffic{} : *traffic;
}

}  // namespace partita::detail
