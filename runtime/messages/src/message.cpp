#include <partita/runtime/message.hpp>

#include <map>
#include <mutex>

namespace partita {
namespace {

/// Created on first use, because static initialisers fill it in unspecified order.
struct type_register {
    std::mutex mutex;
    std::map<std::uint64_t, const message_type*> types;

    [[nodiscard]] static type_register& shared() {
        static type_register& instance = *new type_register;
        return instance;
    }
};

}  // namespace

const message_type* find_message_type(std::uint64_t hash) {
    type_register& registry = type_register::shared();
    const std::lock_guard guard(registry.mutex);
    const auto it = registry.types.find(hash);
    return it == registry.types.end() ? nullptr : it->second;
}

bool detail::register_message_type(const message_type& type) {
    type_register& registry = type_register::shared();
    const std::lock_guard guard(registry.mutex);
    registry.types.emplace(type.hash, &type);
    return true;
}

}  // namespace partita
