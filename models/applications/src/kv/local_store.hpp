#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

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
    static local_store recovered(const storage_port& disk, bool durable) {
        local_store result;
        result.durable_ = durable;
        result.members_ = common::load<roster>(disk, members_key);
        if (!durable) return result;
        result.objects_.merge(common::load_all<object>(disk, object_prefix));
        for (auto& [name, content] : common::load_all<object>(disk, transfer_prefix)) {
            const std::size_t slash = name.find('/');
            result.transfers_[node_id(name.substr(0, slash))][name.substr(slash + 1)] =
                std::move(content);
        }
        return result;
    }

    [[nodiscard]] const by_key& objects() const { return objects_; }
    [[nodiscard]] const std::map<node_id, by_key>& transfers() const { return transfers_; }
    [[nodiscard]] const std::optional<roster>& members() const { return members_; }
    [[nodiscard]] const object& at(std::string_view key) const {
        return common::at_or_default(objects_, key);
    }

    /// Returns null if there is none.
    [[nodiscard]] const object* find_transfer(node_id receiver, const std::string& key) const {
        return common::lookup(common::at_or_default(transfers_, receiver), key);
    }

    /// Storing an absent object erases the key.
    void put(storage_port& disk, const std::string& key, const object& content) {
        if (content.absent()) {
            objects_.erase(key);
            if (durable_) disk.erase(object_key(key));
            return;
        }
        objects_[key] = content;
        if (durable_) disk.put(object_key(key), common::to_bytes(content));
    }

    void add_transfer(storage_port& disk, node_id receiver, const std::string& key,
                      const object& content) {
        transfers_[receiver][key] = content;
        if (durable_) disk.put(transfer_key(receiver, key), common::to_bytes(content));
    }

    void remove_transfer(storage_port& disk, node_id receiver, const std::string& key) {
        const auto pending = transfers_.find(receiver);
        if (pending == transfers_.end()) return;
        pending->second.erase(key);
        if (pending->second.empty()) transfers_.erase(pending);
        if (durable_) disk.erase(transfer_key(receiver, key));
    }

    void set_members(storage_port& disk, const roster& members) {
        members_ = members;
        disk.put(members_key, common::to_bytes(members));
    }

    /// Simulates disk loss: erases all objects and transfers.
    void erase_all(storage_port& disk) {
        for (const auto& [key, content] : objects_) disk.erase(object_key(key));
        for (const auto& [receiver, pending] : transfers_) {
            for (const auto& [key, content] : pending) disk.erase(transfer_key(receiver, key));
        }
        objects_.clear();
        transfers_.clear();
    }

   private:
    // Keys are prefixed because all actors of a node share its storage.
    static constexpr std::string_view object_prefix = "kv/object/";
    static constexpr std::string_view transfer_prefix = "kv/debt/";
    static constexpr std::string_view members_key = "kv/members";

    static std::string object_key(const std::string& key) {
        return std::string(object_prefix) + key;
    }
    /// Unambiguous, because node names have no slash.
    static std::string transfer_key(node_id receiver, const std::string& key) {
        return std::string(transfer_prefix) + receiver.name() + "/" + key;
    }

    by_key objects_;
    std::map<node_id, by_key> transfers_;
    std::optional<roster> members_;
    bool durable_ = false;
};

}  // namespace partita::kv
