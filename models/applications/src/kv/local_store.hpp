#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/ports.hpp>

#include "ring.hpp"
#include "versions.hpp"

namespace partita::kv {

/// One node's data: objects by key, pending transfers (hints and moved keys) by receiver and key,
/// and the roster. Held in memory and, if durable, also in the node's storage. Nothing is durable
/// before sync().
class local_store {
   public:
    using by_key = std::map<std::string, object, std::less<>>;

    /// Loads the data from storage, skipping corrupt entries. Loads only the roster unless
    /// `durable`.
    static local_store recovered(const storage_port&, bool durable);

    [[nodiscard]] const by_key& objects() const { return objects_; }
    [[nodiscard]] const std::map<node_id, by_key>& transfers() const { return transfers_; }
    [[nodiscard]] const std::optional<roster>& members() const { return members_; }
    [[nodiscard]] const object& at(std::string_view key) const;
    /// Returns null if there is none.
    [[nodiscard]] const object* find_transfer(node_id receiver, const std::string& key) const;

    /// Storing an absent object erases the key.
    void put(storage_port&, const std::string& key, const object&);
    void add_transfer(storage_port&, node_id receiver, const std::string& key, const object&);
    void remove_transfer(storage_port&, node_id receiver, const std::string& key);
    void set_members(storage_port&, const roster&);
    /// Simulates disk loss: erases all objects and transfers.
    void erase_all(storage_port&);

   private:
    by_key objects_;
    std::map<node_id, by_key> transfers_;
    std::optional<roster> members_;
    bool durable_ = false;
};

}  // namespace partita::kv
