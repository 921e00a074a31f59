#include "holdings.hpp"

namespace partita::kv {
namespace {

// Keys are prefixed because all actors of a node share its storage.
constexpr std::string_view object_prefix = "kv/object/";
constexpr std::string_view debt_prefix = "kv/debt/";  // NODE/KEY; no node has a slash in its name
constexpr std::string_view members_key = "kv/members";

std::string object_key(std::string_view key) { return std::string(object_prefix).append(key); }
std::string debt_key(node_id creditor, std::string_view key) {
    return std::string(debt_prefix).append(creditor.name()).append("/").append(key);
}

}  // namespace

holdings holdings::recovered(const storage_port& disk, bool durable) {
    holdings result;
    result.durable_ = durable;
    result.members_ = common::kept_at<roster>(disk, members_key);
    if (!durable) return result;
    result.objects_.merge(common::load_all<object>(disk, object_prefix));
    for (auto& [name, content] : common::load_all<object>(disk, debt_prefix)) {
        const std::size_t slash = name.find('/');
        result.debts_[node_id(name.substr(0, slash))][name.substr(slash + 1)] = std::move(content);
    }
    return result;
}

const object& holdings::at(std::string_view key) const {
    return common::at_or_default(objects_, key);
}

const object* holdings::find_transfer(node_id creditor, const std::string& key) const {
    return common::lookup(common::at_or_default(debts_, creditor), key);
}

void holdings::keep(storage_port& disk, const std::string& key, const object& content) {
    if (content.absent()) {
        objects_.erase(key);
        if (durable_) disk.erase(object_key(key));
        return;
    }
    objects_[key] = content;
    if (durable_) disk.put(object_key(key), common::to_bytes(content));
}

void holdings::owe(storage_port& disk, node_id creditor, const std::string& key,
                   const object& content) {
    debts_[creditor][key] = content;
    if (durable_) disk.put(debt_key(creditor, key), common::to_bytes(content));
}

void holdings::pay(storage_port& disk, node_id creditor, const std::string& key) {
    const auto pending = debts_.find(creditor);
    if (pending == debts_.end()) return;
    pending->second.erase(key);
    if (pending->second.empty()) debts_.erase(pending);
    if (durable_) disk.erase(debt_key(creditor, key));
}

void holdings::remember(storage_port& disk, const roster& members) {
    members_ = members;
    disk.put(members_key, common::to_bytes(members));
}

void holdings::lose_all(storage_port& disk) {
    for (const auto& [key, content] : objects_) disk.erase(object_key(key));
    for (const auto& [creditor, pending] : debts_) {
        for (const auto& [key, content] : pending) disk.erase(debt_key(creditor, key));
    }
    objects_.clear();
    debts_.clear();
}

}  // namespace partita::kv
