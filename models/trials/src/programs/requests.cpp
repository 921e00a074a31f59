#include <partita/trials/requests.hpp>

#include <algorithm>
#include <utility>

#include <partita/runtime/packet_types.hpp>
#include <partita/trials/file_patterns.hpp>

namespace partita {
namespace {

bool is_site_for(const request_part& part, const message_label_parts& label) {
    return label.place.ends_with(" after ") ? part.ends : part.begins;
}

}  // namespace

packet_requests::packet_requests(const application& app)
    : reader_(app.read_requests ? app.read_requests() : nullptr) {}

packet_requests::packet_requests(const application& app, const trace& log) : packet_requests(app) {
    if (!reader_) return;
    for (const traced_event& each : log.events()) {
        if (each.kind != event_kind::send || each.type == nullptr) continue;
        add({each.source.node, each.destination.node, std::string(each.type->name), each.ordinal},
            *each.type, log.payload(each));
    }
}

void packet_requests::add(const envelope& message) {
    if (!reader_ || message.type == nullptr) return;
    add({message.source.node, message.destination.node, std::string(message.type->name),
         message.ordinal},
        *message.type, message.payload.bytes());
}

void packet_requests::add(packet_key key, const message_type& type,
                          std::span<const std::byte> payload) {
    auto parts = reader_->read(std::get<0>(key), std::get<1>(key), type, payload);
    if (!parts.empty()) packets_.emplace(std::move(key), std::move(parts));
}

std::span<const request_part> packet_requests::in(const packet_key& key) const {
    const auto it = packets_.find(key);
    return it == packets_.end() ? std::span<const request_part>{} : it->second;
}

std::span<const request_part> packet_requests::in(const traced_event& event) const {
    if (event.type == nullptr || event.ordinal == 0 || packets_.empty()) return {};
    return in(
        packet_key{event.source.node, event.destination.node, event.type->name, event.ordinal});
}

std::span<const request_part> packet_requests::in(const message_label_parts& label) const {
    return in(
        packet_key{node_id(label.source), node_id(label.destination), label.name, label.ordinal});
}

std::vector<std::string> packet_requests::request_labels(std::string_view packet_label) const {
    std::vector<std::string> labels;
    const auto packet = message_in_label(packet_label);
    if (!packet) return labels;
    for (const request_part& each : in(*packet)) {
        if (is_site_for(each, *packet))
            labels.push_back(with_message(*packet, each.name, each.ordinal));
    }
    return labels;
}

std::optional<std::string> packet_requests::packet_label(std::string_view request_label) const {
    const auto request = message_in_label(request_label);
    if (!request) return std::nullopt;
    const node_id from(request->source);
    const node_id to(request->destination);
    const auto is_request = [&](const request_part& it) {
        return it.name == request->name && it.ordinal == request->ordinal && !it.is_repeat &&
               is_site_for(it, *request);
    };
    for (const auto& [key, parts] : packets_) {
        const auto& [source, destination, type, ordinal] = key;
        if (source == from && destination == to && std::ranges::any_of(parts, is_request))
            return with_message(*request, type, ordinal);
    }
    return std::nullopt;
}

bool names_request(const site_label& site) {
    const auto message = site.parts().message();
    return message && (message->is_quoted || message->name.find(' ') == std::string_view::npos) &&
           std::ranges::count(packet_types, message->name) == 0;
}

bool names_request(const application& app, const schedule& input) {
    const auto is_named = [](const deviation& it) {
        return names_request(it.site) || detail::has_file_pattern(it.site);
    };
    return app.read_requests && std::ranges::any_of(input.deviations, is_named);
}

schedule with_request_sites(const application& app, schedule input, const trace& log) {
    const packet_requests requests(app, log);
    for (deviation& each : input.deviations) {
        const auto packet = each.site.parts().message();
        if (!packet || each.action == "omit") continue;
        const std::span<const request_part> parts = requests.in(*packet);
        auto part = std::ranges::find_if(parts, [&](auto& it) { return is_site_for(it, *packet); });
        if (part == parts.end()) part = parts.begin();
        if (part != parts.end() && !part->is_unknown)
            each.site = site_label(with_message(*packet, part->name, part->ordinal));
    }
    return input;
}

schedule with_packet_sites(const application& app, schedule input, const trace& log) {
    const packet_requests requests(app, log);
    for (deviation& each : input.deviations) {
        if (!app.read_requests || !names_request(each.site) || each.action == "omit") continue;
        if (const auto label = requests.packet_label(each.site.text()))
            each.site = site_label(*label);
    }
    return app.read_requests ? detail::with_file_names(std::move(input), log) : input;
}

}  // namespace partita
