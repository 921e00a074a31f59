#include "protocol/type_table.hpp"

#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <string>

namespace partita::detail {
namespace {

std::string unknown_type(std::span<const std::byte> bytes) {
    return std::to_string(bytes.size()) + " bytes of a type that this program does not have";
}

constexpr std::size_t placeholders_max = 20'000;
constexpr std::size_t undeclared_channels_max = 4'096;

/// The types and channels that peers have named. All members are guarded by `mutex`.
struct interned_names {
    /// Returns null if there are too many.
    const message_type* add_placeholder(std::uint64_t hash, std::string_view name) {
        if (placeholders.size() >= placeholders_max) return nullptr;
        placeholders.push_back({*type_names.emplace(name).first, hash, &unknown_type});
        return types[hash] = &placeholders.back();
    }

    std::mutex mutex;
    std::set<std::string> type_names;
    std::deque<message_type> placeholders;
    std::map<std::uint64_t, const message_type*> types;  // the latest placeholder of each hash
    std::set<std::string, std::less<>> channels;
    std::size_t undeclared_channels = 0;
};

/// Never destroyed, because envelopes point into it.
interned_names& interned() {
    static interned_names& table = *new interned_names;
    return table;
}

}  // namespace

const message_type* interned_type(std::uint64_t hash) {
    if (const message_type* own = find_message_type(hash)) return own;
    const std::lock_guard guard(interned().mutex);
    if (const auto it = interned().types.find(hash); it != interned().types.end())
        return it->second;
    return interned().add_placeholder(hash, "type " + std::to_string(hash));
}

std::shared_ptr<const message_type> temporary_type(std::uint64_t hash) {
    if (const message_type* own = find_message_type(hash)) return {own, [](const auto*) {}};
    return std::make_shared<message_type>(
        message_type{"a type that this program does not have", hash, &unknown_type});
}

void add_type_name(std::string_view name) {
    const std::uint64_t hash = name_hash(name);
    if (find_message_type(hash) != nullptr) return;
    const std::lock_guard guard(interned().mutex);
    const auto it = interned().types.find(hash);
    if (it == interned().types.end() || it->second->name != name)
        interned().add_placeholder(hash, name);
}

void declare_channel(std::string_view name) {
    const std::lock_guard guard(interned().mutex);
    interned().channels.emplace(name);
}

std::optional<channel> interned_channel(std::string_view name) {
    interned_names& table = interned();
    const std::lock_guard guard(table.mutex);
    if (const auto it = table.channels.find(name); it != table.channels.end()) return channel(*it);
    if (table.undeclared_channels >= undeclared_channels_max) return std::nullopt;
    ++table.undeclared_channels;
    return channel(*table.channels.emplace(name).first);
}

}  // namespace partita::detail
