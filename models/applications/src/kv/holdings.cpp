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
    for (const std::string& name : disk.keys()) {
        const bool is_debt = name.starts_with(debt_prefix);
        if (!is_debt && !name.starts_with(object_prefix)) continue;
        auto content = common::kept_at<object>(disk, name);
        if (!content) continue;
        if (!is_debt) {
            result.objects_[name.substr(object_prefix.size())] = std::move(*content);
            continue;
        }
        const std::string rest = name.substr(debt_prefix.size());
        const std::size_t slash = rest.find('/');
        result.debts_[node_id(rest.substr(0, slash))][rest.substr(slash + 1)] = std::move(*content);
    }
    return result;
}

const object& holdings::at(std::string_view key) const {
    static const object absent;
    const auto found = objects_.find(key);
    return found == objects_.end() ? absent : found->second;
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
