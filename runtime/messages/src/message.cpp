#include <partita/runtime/message.hpp>

#include <algorithm>
#include <map>
#include <mutex>
#include <set>
#include <vector>

#include <partita/text/list.hpp>

namespace partita {
namespace {

/// The types that have one name. A message from another process carries only the name's hash.
struct type_group {
    message_type representative;  // the first member, without its layout
    std::vector<const message_type*> members{};
};

/// Created on first use, because static initialisers fill it in unspecified order.
struct type_register {
    std::mutex mutex;
    std::map<std::uint64_t, type_group> groups;

    [[nodiscard]] static type_register& shared() {
        static type_register& instance = *new type_register;
        return instance;
    }
};

/// Returns the types that `type` represents, or none if it is an ordinary type.
std::vector<const message_type*> members_of(const message_type& type) {
    type_register& registry = type_register::shared();
    const std::lock_guard guard(registry.mutex);
    const auto it = registry.groups.find(type.hash);
    if (it == registry.groups.end() || &type != &it->second.representative) return {};
    return it->second.members;
}

/// Compares two elements of a message_layout. Names that are unknown agree with any.
bool is_same_field(std::uint64_t one, std::uint64_t other) {
    if (one >> detail::layout_digest_bits != 0 && other >> detail::layout_digest_bits != 0)
        return one == other;
    return static_cast<std::uint32_t>(one) == static_cast<std::uint32_t>(other);
}

}  // namespace

const message_type* find_message_type(std::uint64_t hash) {
    type_register& registry = type_register::shared();
    const std::lock_guard guard(registry.mutex);
    const auto it = registry.groups.find(hash);
    if (it == registry.groups.end()) return nullptr;
    const type_group& group = it->second;
    return group.members.size() == 1 ? group.members.front() : &group.representative;
}

const message_type* find_message_type(std::uint64_t hash, const detail::message_layout& layout) {
    type_register& registry = type_register::shared();
    const std::lock_guard guard(registry.mutex);
    const auto it = registry.groups.find(hash);
    if (it == registry.groups.end()) return nullptr;
    for (const message_type* each : it->second.members) {
        if (each->layout != nullptr &&
            std::ranges::equal(each->layout(*each), layout, is_same_field))
            return each;
    }
    return nullptr;
}

detail::layout_match detail::match_layouts(const message_type& sent, const message_type& own) {
    if (sent.layout == nullptr) return {};
    const message_layout& present = sent.layout(sent);
    const message_layout& expected = own.layout(own);
    const auto [one, other] = std::ranges::mismatch(present, expected, is_same_field);
    return {.is_readable = one == present.end() || other == expected.end(),
            .has_more = present.size() > expected.size(),
            .fields = present.size() < expected.size() ? present.size() : SIZE_MAX};
}

std::string print_payload(const message_type& type, std::span<const std::byte> bytes) {
    const std::vector<const message_type*> members = members_of(type);
    if (members.empty()) return type.print(bytes);
    const std::string undecodable = detail::undecodable(type.name, bytes.size());
    std::set<std::string> texts;
    for (const message_type* member : members) texts.insert(member->print(bytes));
    texts.erase(undecodable);
    return texts.empty() ? undecodable : joined(texts, " or ");
}

bool detail::register_message_type(const message_type& type) {
    type_register& registry = type_register::shared();
    const std::lock_guard guard(registry.mutex);
    const type_group group{{type.name, type.hash, type.print}};
    registry.groups.try_emplace(type.hash, group).first->second.members.push_back(&type);
    return true;
}

}  // namespace partita
