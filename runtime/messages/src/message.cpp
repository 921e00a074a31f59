#include <partita/runtime/message.hpp>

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
        if (each->layout != nullptr && each->layout(*each).encoding == layout.encoding) return each;
    }
    return nullptr;
}

detail::decoding detail::decode_foreign(const message_type& sent, const message_type& own,
                                        const payload& bytes, value_reader read, void* value) {
    const message_layout& expected = own.layout(own);
    return decode_across(sent.layout != nullptr ? sent.layout(sent) : expected, bytes,
                         {expected, read, value});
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
