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

/// One node's data: objects by key, debts (hints and moved keys that it must still send) by node
/// and key, and the roster. Held in memory and, if durable, also in the node's storage. Nothing is
/// durable before sync().
class holdings {
   public:
    using by_key = std::map<std::string, object, std::less<>>;

    /// Loads the data from storage, skipping corrupt entries. Loads only the roster unless
    /// `durable`.
    static holdings recovered(const storage_port&, bool durable);

    [[nodiscard]] const by_key& objects() const { return objects_; }
    [[nodiscard]] const std::map<node_id, by_key>& debts() const { return debts_; }
    [[nodiscard]] const std::optional<roster>& members() const { return members_; }
    [[nodiscard]] const object& at(std::string_view key) const;
    /// Returns null if there is none.
    [[nodiscard]] const object* find_transfer(node_id creditor, const std::string& key) const;

    /// Storing an absent object erases the key.
    void keep(storage_port&, const std::string& key, const object&);
    void owe(storage_port&, node_id creditor, const std::string& key, const object&);
    void pay(storage_port&, node_id creditor, const std::string& key);
    void remember(storage_port&, const roster&);
    /// Simulates disk loss: erases all objects and debts.
    void lose_all(storage_port&);

   private:
    by_key objects_;
    std::map<node_id, by_key> debts_;
    std::optional<roster> members_;
    bool durable_ = false;
};

}  // namespace partita::kv
