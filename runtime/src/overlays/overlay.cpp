#include <partita/runtime/overlay.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/text/list.hpp>

#include "containers.hpp"

namespace partita {

preset_overlay::preset_overlay(node_id self, std::vector<node_id> members) {
    members.push_back(self);
    std::ranges::sort(members);
    members.erase(std::unique(members.begin(), members.end()), members.end());
    members_ = std::make_shared<const std::vector<node_id>>(std::move(members));
}

std::optional<node_id> preset_overlay::next_hop(node_id destination) const {
    if (destination != last_ || destination == node_id{}) {
        if (!std::ranges::binary_search(*members_, destination)) return std::nullopt;
        last_ = destination;
    }
    return destination;
}

overlay_actions preset_overlay::handle(const overlay_event& event) {
    overlay_actions out;
    const member_list before = members_;
    if (const auto* request = std::get_if<join_asked>(&event)) {
        if (request->contact.id != node_id{}) join(request->contact.id);
        if (members_ != before) out.joined.push_back(request->contact.id);
        out.connect.push_back(request->contact);
    } else if (const auto* removal = std::get_if<leave_asked>(&event)) {
        leave(removal->who);
        if (members_ != before) out.left.push_back(removal->who);
        out.disconnect.push_back(removal->who);
    }
    return out;
}

void preset_overlay::join(node_id node) {
    std::vector<node_id> copy = *members_;
    if (!detail::set_listed(copy, node, true)) return;
    members_ = std::make_shared<const std::vector<node_id>>(std::move(copy));
}

void preset_overlay::leave(node_id node) {
    std::vector<node_id> copy = *members_;
    if (std::erase(copy, node) == 0) return;
    last_ = {};
    members_ = std::make_shared<const std::vector<node_id>>(std::move(copy));
}

// ---- selection ---------------------------------------------------------------------------------

namespace {

/// The role that applies: none in an overlay without roles, otherwise client by default.
overlay_role effective_role(const overlay_options& options) {
    if (!row_of(options).has_roles) return overlay_role::none;
    return options.role == overlay_role::none ? overlay_role::client : options.role;
}

}  // namespace

const overlay_row& row_of(overlay_kind kind) {
    static constexpr std::array rows{
#define PARTITA_ROW(name) &name##_overlay,
        PARTITA_OVERLAYS(PARTITA_ROW)
#undef PARTITA_ROW
    };
    return *rows.at(static_cast<std::size_t>(kind));
}

const std::vector<overlay_kind>& all_overlays() {
    static const std::vector all{
#define PARTITA_KIND(name) overlay_kind::name,
        PARTITA_OVERLAYS(PARTITA_KIND)
#undef PARTITA_KIND
    };
    return all;
}

std::vector<std::string> overlay_names() {
    std::vector<std::string> names;
    for (const overlay_kind each : all_overlays()) names.emplace_back(row_of(each).name);
    return names;
}

overlay_role client_among(std::size_t nodes) {
    constexpr std::size_t threshold = 500;
    return nodes > threshold ? overlay_role::guest : overlay_role::client;
}

std::string_view role_text(const overlay_options& options) {
    constexpr std::array<std::string_view, 4> names{"", "server", "client", "guest"};
    return names.at(static_cast<std::size_t>(effective_role(options)));
}

std::string to_text(const overlay_options& options) {
    const overlay_row& row = row_of(options);
    std::string text(row.name);
    if (!options.settings.empty()) text += ":" + options.settings;
    if (!row.has_roles) return text;
    return text + ":" + std::string(role_text(options));
}

tl::expected<overlay_options, std::string> parse_overlay(std::string_view text,
                                                         std::span<const overlay_row> custom) {
    std::vector<overlay_options> all;
    for (const overlay_row& each : custom) all.push_back({.own = each});
    for (const overlay_kind kind : all_overlays()) {
        const std::vector<overlay_role> roles =
            row_of(kind).has_roles
                ? std::vector{overlay_role::server, overlay_role::client, overlay_role::guest}
                : std::vector{overlay_role::none};
        for (const overlay_role role : roles) all.push_back({.kind = kind, .role = role});
    }
    const std::size_t colon = text.find(':');
    for (overlay_options& each : all) {
        if (to_text(each) == text) return each;
        const overlay_row& row = row_of(each);
        if (row.settings == nullptr || colon == text.npos || row.name != text.substr(0, colon))
            continue;
        const auto settings = row.settings(text.substr(colon + 1));
        if (!settings)
            return tl::unexpected("overlay " + std::string(row.name) + ": " + settings.error());
        each.settings = *settings;
        return each;
    }
    return tl::unexpected("overlay \"" + std::string(text) + "\": expected one of " +
                          joined_names(all, [](const auto& each) { return to_text(each); }));
}

std::unique_ptr<overlay> make_overlay(const overlay_options& config, peer_spec self,
                                      std::uint64_t incarnation) {
    const overlay_role role = effective_role(config);
    self.role = role_text(config);
    // Avoid copying the options: each of many nodes may have many contacts.
    if (role == config.role) return row_of(config).make(std::move(self), incarnation, config);
    overlay_options options = config;
    options.role = role;
    return row_of(options).make(std::move(self), incarnation, options);
}

}  // namespace partita
