#include "protocol/type_table.hpp"

#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/frame.hpp"

namespace partita::detail {
namespace {

std::string unknown_type(std::span<const std::byte> bytes) {
    return std::to_string(bytes.size()) + " bytes of a type that this program does not have";
}

/// A type whose layout this program does not have.
struct foreign_type : message_type {
    foreign_type(const message_type& named, message_layout sent)
        : message_type{named.name, named.hash, &unknown_type, &layout_in},
          fields(std::move(sent)) {}
    static const message_layout& layout_in(const message_type& self) {
        return static_cast<const foreign_type&>(self).fields;
    }
    message_layout fields;
};

// An announcement is the hash of a type and its layout, in pieces that each begin with a mark. No
// name of a type begins with one.
constexpr char earlier_piece_mark = '+';
constexpr char last_piece_mark = '#';
/// Bounds the encoded layouts of one connection, and those that this program does not have.
constexpr std::size_t layout_bytes_max = std::size_t{1} << 20;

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
    std::map<std::pair<std::uint64_t, std::string>, foreign_type> foreign_types;  // by layout too
    std::size_t foreign_layout_bytes = 0;
    std::set<std::string, std::less<>> channels;
    std::size_t undeclared_channels = 0;
};

/// Never destroyed, because envelopes point into it.
interned_names& interned() {
    static interned_names& table = *new interned_names;
    return table;
}

const message_type* interned_foreign_type(std::uint64_t hash, const message_layout& layout) {
    const message_type* const named = interned_type(hash);
    interned_names& table = interned();
    const std::lock_guard guard(table.mutex);
    const std::pair key(hash, layout.encoding);
    if (const auto it = table.foreign_types.find(key); it != table.foreign_types.end())
        return &it->second;
    if (named == nullptr || table.foreign_types.size() >= placeholders_max ||
        table.foreign_layout_bytes > layout_bytes_max)
        return nullptr;
    table.foreign_layout_bytes += layout.encoding.size();
    return &table.foreign_types.try_emplace(key, *named, layout).first->second;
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

std::vector<std::string> layout_announcement(const message_type& type) {
    constexpr std::size_t piece_bytes = type_name_bytes_max - 1;
    payload hash;
    partita::encode(hash, type.hash);
    std::string content(reinterpret_cast<const char*>(hash.bytes().data()), hash.size());
    content += type.layout(type).encoding;
    std::vector<std::string> pieces;
    for (std::size_t start = 0; start < content.size(); start += piece_bytes)
        pieces.push_back(earlier_piece_mark + content.substr(start, piece_bytes));
    pieces.back().front() = last_piece_mark;
    return pieces;
}

bool announced_types::is_announcement(std::string_view name) {
    return name.starts_with(earlier_piece_mark) || name.starts_with(last_piece_mark);
}

bool announced_types::add(std::string_view piece, bool is_client) {
    constexpr std::size_t types_max = 4'096;
    incomplete_ += piece.substr(1);
    if (types_.size() > types_max || layout_bytes_ + incomplete_.size() > layout_bytes_max)
        return false;
    if (piece.front() != last_piece_mark) return true;
    const std::string content = std::exchange(incomplete_, {});
    std::uint64_t hash = 0;
    wire_reader reader(std::as_bytes(std::span(content)));
    if (!wire<std::uint64_t>::read(reader, hash)) return false;
    const auto layout = parse_layout(std::string_view(content).substr(sizeof hash));
    if (!layout || layout->encoding.size() != reader.left()) return false;

    const message_type* type = find_message_type(hash, *layout);
    if (type == nullptr && !is_client) type = interned_foreign_type(hash, *layout);
    if (type == nullptr && !is_client) return false;
    std::shared_ptr<const message_type>& entry = types_[hash];
    if (entry) layout_bytes_ -= entry->layout(*entry).encoding.size();
    layout_bytes_ += layout->encoding.size();
    if (type == nullptr) {
        entry = std::make_shared<foreign_type>(*temporary_type(hash), *layout);
    } else {
        entry = {std::shared_ptr<void>(), type};  // it owns nothing
    }
    return true;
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
