#include "database.hpp"

#include <algorithm>

namespace partita::gossip {
namespace {

constexpr std::string_view item_prefix = "gossip/item/";

std::string disk_key(const std::string& key) { return std::string(item_prefix) + key; }

std::int64_t nanoseconds(time_point time) { return time.time_since_epoch().count(); }

/// The two nodes with the greatest weight keep a key's dormant certificates.
std::uint64_t weight(const std::string& key, node_id node) {
    return mix_bits(name_hash(key) ^ mix_bits(node.bits()));
}

}  // namespace

void database::recover(const storage_port& disk) {
    items_ = common::load_all<item>(disk, item_prefix);
}

bool database::is_active(const item& content, time_point now) const {
    if (!content.deleted || options_.mails()) return true;
    return nanoseconds(now) - content.activated < options_.certificate_lifetime.count();
}

bool database::later(const timestamp& one, const timestamp& other) const {
    return options_.has("no-tie-break") ? one.time > other.time : one > other;
}

const std::vector<node_id>& database::keepers(const std::string& key) {
    const auto [entry, fresh] = keepers_.try_emplace(key);
    if (fresh) {
        entry->second.resize(std::min<std::size_t>(2, options_.nodes->size()));
        std::partial_sort_copy(
            options_.nodes->begin(), options_.nodes->end(), entry->second.begin(),
            entry->second.end(),
            [&](node_id one, node_id other) { return weight(key, one) > weight(key, other); });
    }
    return entry->second;
}

std::optional<item> database::at(const std::string& key, time_point now) const {
    const auto found = items_.find(key);
    if (found == items_.end() || !is_active(found->second, now)) return std::nullopt;
    return found->second;
}

items database::active(time_point now) const {
    items all = items_;
    std::erase_if(all, [&](const auto& each) { return !is_active(each.second, now); });
    return all;
}

timestamp database::stamp(const std::string& key, time_point now) const {
    const std::int64_t latest = common::at_or_default(items_, key).when.time;
    return {std::max(nanoseconds(now), latest + 1), self_};
}

void database::persist(storage_port& disk, const std::string& key, const item& content) {
    items_[key] = content;
    common::save(disk, disk_key(key), content);
}

merge_result database::merge(storage_port& disk, const std::string& key, const item& other,
                             time_point now) {
    const auto found = items_.find(key);
    if (found == items_.end()) {
        if (!is_active(other, now)) return merge_result::ignored;
    } else if (!later(other.when, found->second.when)) {
        item local = found->second;
        if (!local.deleted) return merge_result::ignored;
        if (other.when == local.when && other.activated > local.activated) {
            local.activated = other.activated;
            persist(disk, key, local);
            return merge_result::ignored;
        }
        if (other.deleted || is_active(local, now)) return merge_result::ignored;
        local.activated = nanoseconds(now);
        if (options_.has("renewed-certificate")) local.when = stamp(key, now);
        persist(disk, key, local);
        return merge_result::reactivated;
    }
    if (other.deleted && options_.has("no-certificate")) {
        disk.erase(disk_key(key));
        disk.sync();
        return items_.erase(key) == 0 ? merge_result::ignored : merge_result::stored;
    }
    persist(disk, key, other);
    return merge_result::stored;
}

void database::expire_certificates(storage_port& disk, time_point now,
                                   const std::vector<node_id>& laggards) {
    const bool careful = !options_.has("early-collection");
    const items before = items_;
    for (const auto& [key, content] : before) {
        if (is_active(content, now)) continue;
        const std::vector<node_id>& holders = keepers(key);
        const bool awaited = std::ranges::find_first_of(laggards, holders) != laggards.end();
        if (careful && awaited) {
            item renewal = content;
            renewal.activated = nanoseconds(now);
            persist(disk, key, renewal);
        } else if (!careful || !common::contains(holders, self_)) {
            items_.erase(key);
            disk.erase(disk_key(key));
            disk.sync();
        }
    }
}

}  // namespace partita::gossip
