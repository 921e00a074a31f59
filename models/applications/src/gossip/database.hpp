#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../common/replicas.hpp"
#include "bugs.hpp"

namespace partita::gossip {

using update_id = common::deed;

/// The ordinary timestamp, which orders updates.
struct timestamp {
    std::int64_t time = 0;  ///< nanoseconds of the node's clock
    node_id node;
    auto operator<=>(const timestamp&) const = default;
};
PARTITA_MESSAGE(timestamp, time, node)

/// A value or a death certificate.
struct item {
    std::string value;
    bool deleted = false;
    timestamp when;
    std::int64_t activated = 0;  ///< the last activation time of a certificate
    update_id id;
    bool operator==(const item&) const = default;
};
PARTITA_MESSAGE(item, value, deleted, when, activated, id)
using items = std::map<std::string, item>;

enum class protocol_kind : std::uint8_t {
    direct_mail,
    direct_mail_acked,
    anti_entropy,
    rumor_mongering,
};

/// The parameters of a node, read once when it starts.
struct gossip_options {
    protocol_kind protocol = protocol_kind::rumor_mongering;
    duration certificate_lifetime{};
    bug planted{};
    std::shared_ptr<const std::vector<node_id>> nodes{};

    [[nodiscard]] bool has(bug defect) const { return planted == defect; }
    [[nodiscard]] bool mails() const { return protocol <= protocol_kind::direct_mail_acked; }
};
/// The result of merging an item.
enum class merge_result : std::uint8_t {
    ignored,      ///< not newer; it may have extended a certificate
    stored,       ///< newer, and now stored
    reactivated,  ///< obsolete; it reactivated a dormant certificate
};

/// One node's persistent items. Every change is synced before the function returns.
class database {
   public:
    database(gossip_options options, node_id self) : options_(std::move(options)), self_(self) {}

    void recover(const storage_port& disk) { items_ = common::load_all<item>(disk, item_prefix); }

    /// Returns the key's value or active death certificate.
    [[nodiscard]] std::optional<item> at(const std::string& key, time_point now) const {
        const auto found = items_.find(key);
        if (found == items_.end() || !is_active(found->second, now)) return std::nullopt;
        return found->second;
    }

    /// Returns the items to gossip: all except dormant certificates.
    [[nodiscard]] items active(time_point now) const {
        items all = items_;
        std::erase_if(all, [&](const auto& each) { return !is_active(each.second, now); });
        return all;
    }

    [[nodiscard]] std::uint64_t digest(time_point now) const {
        return common::digest_of(active(now));
    }

    /// Returns a timestamp later than any known for the key.
    [[nodiscard]] timestamp stamp(const std::string& key, time_point now) const {
        const std::int64_t latest = common::at_or_default(items_, key).when.time;
        return {std::max(nanoseconds(now), latest + 1), self_};
    }

    merge_result merge(storage_port& disk, const std::string& key, const item& other,
                       time_point now) {
        const item* const local = common::lookup(items_, key);
        if (local == nullptr && !is_active(other, now)) return merge_result::ignored;
        if (local != nullptr && !is_later(other.when, local->when))
            return local->deleted ? update_certificate(disk, key, other, now)
                                  : merge_result::ignored;
        if (other.deleted && options_.has("no-certificate"))
            return erase(disk, key) ? merge_result::stored : merge_result::ignored;
        persist(disk, key, other);
        return merge_result::stored;
    }

    /// Handles expired certificates: reactivates one if a keeper is among `laggards`, and otherwise
    /// drops it unless this node is a keeper.
    void expire_certificates(storage_port& disk, time_point now,
                             const std::vector<node_id>& laggards) {
        const bool drops_early = options_.has("early-collection");
        const items before = items_;
        for (const auto& [key, content] : before) {
            if (is_active(content, now)) continue;
            const std::vector<node_id>& holders = keepers(key);
            const bool keeper_lags =
                std::ranges::find_first_of(laggards, holders) != laggards.end();
            if (keeper_lags && !drops_early) {
                item renewal = content;
                renewal.activated = nanoseconds(now);
                persist(disk, key, renewal);
            } else if (drops_early || !common::contains(holders, self_)) {
                erase(disk, key);
            }
        }
    }

    /// Returns the two nodes (one in a single-node cluster) that keep the key's dormant
    /// certificate: those with the greatest hash of key and node.
    [[nodiscard]] const std::vector<node_id>& keepers(const std::string& key) {
        std::vector<node_id>& result = keepers_[key];
        if (!result.empty()) return result;
        const auto weight = [&](node_id node) {
            return mix_bits(name_hash(key) ^ mix_bits(node.bits()));
        };
        result.resize(std::min<std::size_t>(2, options_.nodes->size()));
        std::ranges::partial_sort_copy(*options_.nodes, result, std::greater(), weight, weight);
        return result;
    }

   private:
    static constexpr std::string_view item_prefix = "gossip/item/";

    static std::string disk_key(const std::string& key) { return std::string(item_prefix) + key; }
    static std::int64_t nanoseconds(time_point time) { return time.time_since_epoch().count(); }

    [[nodiscard]] bool is_active(const item& content, time_point now) const {
        if (!content.deleted || options_.mails()) return true;
        return nanoseconds(now) - content.activated < options_.certificate_lifetime.count();
    }

    [[nodiscard]] bool is_later(const timestamp& one, const timestamp& other) const {
        return options_.has("no-tie-break") ? one.time > other.time : one > other;
    }

    /// Handles an item that is not newer than the key's certificate. A copy of the certificate may
    /// extend it; an obsolete value reactivates it if it is dormant.
    merge_result update_certificate(storage_port& disk, const std::string& key, const item& other,
                                    time_point now) {
        item certificate = items_.at(key);
        if (other.when == certificate.when && other.activated > certificate.activated) {
            certificate.activated = other.activated;
            persist(disk, key, certificate);
            return merge_result::ignored;
        }
        if (other.deleted || is_active(certificate, now)) return merge_result::ignored;
        certificate.activated = nanoseconds(now);
        if (options_.has("renewed-certificate")) certificate.when = stamp(key, now);
        persist(disk, key, certificate);
        return merge_result::reactivated;
    }

    void persist(storage_port& disk, const std::string& key, const item& content) {
        items_[key] = content;
        common::save(disk, disk_key(key), content);
    }

    /// Returns true if the key existed.
    bool erase(storage_port& disk, const std::string& key) {
        disk.erase(disk_key(key));
        disk.sync();
        return items_.erase(key) != 0;
    }

    gossip_options options_;
    node_id self_;
    items items_;
    std::map<std::string, std::vector<node_id>> keepers_;  // cache
};

/// Broadcast messages are stored as write-once items.
inline constexpr std::string_view message_prefix = "message/";

}  // namespace partita::gossip
