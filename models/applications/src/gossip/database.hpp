#pragma once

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

    void recover(const storage_port&);
    /// Returns the key's value or active death certificate.
    [[nodiscard]] std::optional<item> at(const std::string& key, time_point now) const;
    /// Returns the items to gossip: all except dormant certificates.
    [[nodiscard]] items active(time_point now) const;
    [[nodiscard]] std::uint64_t digest(time_point now) const {
        return common::digest_of(active(now));
    }

    /// Returns a timestamp later than any known for the key.
    [[nodiscard]] timestamp stamp(const std::string& key, time_point now) const;
    merge_result merge(storage_port&, const std::string& key, const item&, time_point now);
    /// Handles expired certificates: reactivates one if a keeper is among `laggards`, and otherwise
    /// drops it unless this node is a keeper.
    void expire_certificates(storage_port&, time_point now, const std::vector<node_id>& laggards);
    /// Returns the two nodes (one in a single-node cluster) that keep the key's dormant
    /// certificate.
    [[nodiscard]] const std::vector<node_id>& keepers(const std::string& key);

   private:
    [[nodiscard]] bool is_active(const item&, time_point now) const;
    [[nodiscard]] bool later(const timestamp&, const timestamp&) const;
    void persist(storage_port&, const std::string& key, const item&);

    gossip_options options_;
    node_id self_;
    items items_;
    std::map<std::string, std::vector<node_id>> keepers_;  // cache
};

/// Broadcast messages are stored as write-once items.
inline constexpr std::string_view message_prefix = "message/";

}  // namespace partita::gossip
