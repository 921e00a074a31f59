#include "protocol/type_table.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace partita::detail {
namespace {

std::string unknown_type(std::span<const std::byte> bytes) {
    return std::to_string(bytes.size()) + " bytes of a type that this program does not have";
}

/// A type whose layout this program does not have.
struct foreign_type : message_type {
    foreign_type(const message_type& named, message_layout digests)
        : message_type{named.name, named.hash, &unknown_type, &layout_in},
          fields(std::move(digests)) {}
    static const message_layout& layout_in(const message_type& self) {
        return static_cast<const foreign_type&>(self).fields;
    }
    message_layout fields;
};

/// No name of a type begins with it.
constexpr char announcement_mark = '#';
using hash_and_layout = std::pair<std::uint64_t, message_layout>;
/// The content of an announcement: one half of each element of a layout.
using hash_and_digests = std::pair<std::uint64_t, std::vector<std::uint32_t>>;

std::string announcement_of(std::uint64_t hash, const message_layout& layout, int shift) {
    hash_and_digests content{hash, {}};
    for (const std::uint64_t each : layout)
        content.second.push_back(static_cast<std::uint32_t>(each >> shift));
    payload bytes;
    partita::encode(bytes, content);
    return announcement_mark +
           std::string(reinterpret_cast<const char*>(bytes.bytes().data()), bytes.size());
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
    std::map<hash_and_layout, foreign_type> foreign_types;
    std::set<std::string, std::less<>> channels;
    std::size_t undeclared_channels = 0;
};

/// Never destroyed, because envelopes point into it.
interned_names& interned() {
    static interned_names& table = *new interned_names;
    return table;
}

const message_type* interned_foreign_type(const hash_and_layout& key) {
    const message_type* const named = interned_type(key.first);
    const std::lock_guard guard(interned().mutex);
    auto& types = interned().foreign_types;
    if (named == nullptr || (types.size() >= placeholders_max && !types.contains(key)))
        return nullptr;
    return &types.try_emplace(key, *named, key.second).first->second;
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

std::string layout_announcement(const message_type& type) {
    return announcement_of(type.hash, type.layout(type), 0);
}

std::optional<std::string> type_names_announcement(const message_type& type) {
    const message_layout& layout = type.layout(type);
    const auto has_names = [](std::uint64_t field) { return field >> layout_digest_bits != 0; };
    if (std::ranges::none_of(layout, has_names)) return std::nullopt;
    return announcement_of(~type.hash, layout, layout_digest_bits);
}

bool announced_types::is_announcement(std::string_view name) {
    return name.starts_with(announcement_mark);
}

bool announced_types::add(std::string_view announcement, bool is_client) {
    constexpr std::size_t types_max = 4'096;
    hash_and_digests content;
    if (types_.size() > types_max ||
        !partita::decode(std::as_bytes(std::span(announcement).subspan(1)), content))
        return false;
    const auto& [hash, digests] = content;
    hash_and_layout key{hash, message_layout(digests.begin(), digests.end())};
    if (const auto earlier = find(~hash)) {  // these are its upper halves
        const message_layout& lower = earlier->layout(*earlier);
        if (lower.size() != digests.size()) return false;
        key.first = ~hash;
        for (std::size_t index = 0; index < lower.size(); ++index) {
            key.second[index] =
                key.second[index] << layout_digest_bits | static_cast<std::uint32_t>(lower[index]);
        }
    }
    const message_type* type = find_message_type(key.first, key.second);
    if (type == nullptr && is_client) {
        types_[key.first] = std::make_shared<foreign_type>(*temporary_type(key.first), key.second);
        return true;
    }
    if (type == nullptr) type = interned_foreign_type(key);
    types_[key.first] = {std::shared_ptr<void>(), type};  // it owns nothing
    return type != nullptr;
}

std::shared_ptr<const message_type> announced_types::find(std::uint64_t hash) const {
    const auto it = types_.find(hash);
    return it == types_.end() ? nullptr : it->second;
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
