#include "local_store.hpp"

namespace partita::kv {
namespace {

// Keys are prefixed because all actors of a node share its storage.
constexpr std::string_view object_prefix = "kv/object/";
constexpr std::string_view transfer_prefix = "kv/debt/";  // NODE/KEY; node names have no slash
constexpr std::string_view members_key = "kv/members";

std::string object_key(std::string_view key) { return std::string(object_prefix).append(key); }
std::string transfer_key(node_id receiver, std::string_view key) {
    return std::string(transfer_prefix).append(receiver.name()).append("/").append(key);
}

}  // namespace

local_store local_store::recovered(const storage_port& disk, bool durable) {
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

const object& local_store::at(std::string_view key) const {
    return common::at_or_default(objects_, key);
}

const object* local_store::find_transfer(node_id receiver, const std::string& key) const {
    return common::lookup(common::at_or_default(transfers_, receiver), key);
}

void local_store::put(storage_port& disk, const std::string& key, const object& content) {
    if (content.absent()) {
        objects_.erase(key);
        if (durable_) disk.erase(object_key(key));
        return;
    }
    objects_[key] = content;
    if (durable_) disk.put(object_key(key), common::to_bytes(content));
}

void local_store::add_transfer(storage_port& disk, node_id receiver, const std::string& key,
                               const object& content) {
    transfers_[receiver][key] = content;
    if (durable_) disk.put(transfer_key(receiver, key), common::to_bytes(content));
}

void local_store::remove_transfer(storage_port& disk, node_id receiver, const std::string& key) {
    const auto pending = transfers_.find(receiver);
    if (pending == transfers_.end()) return;
    pending->second.erase(key);
    if (pending->second.empty()) transfers_.erase(pending);
    if (durable_) disk.erase(transfer_key(receiver, key));
}

void local_store::set_members(storage_port& disk, const roster& members) {
    members_ = members;
    disk.put(members_key, common::to_bytes(members));
}

void local_store::erase_all(storage_port& disk) {
    for (const auto& [key, content] : objects_) disk.erase(object_key(key));
    for (const auto& [receiver, pending] : transfers_) {
        for (const auto& [key, content] : pending) disk.erase(transfer_key(receiver, key));
    }
    objects_.clear();
    transfers_.clear();
}

}  // namespace partita::kv
