#pragma once

#include <map>
#include <mutex>

#include <partita/runtime/message.hpp>

/// Messages whose type is known only at run time, and whose payload is their printed form.
namespace partita {

[[nodiscard]] inline std::string print_text_message(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// The hash does not decide this: a described type may have the same name.
[[nodiscard]] inline bool is_text_message(const message_type* type) {
    return type != nullptr && type->print == &print_text_message;
}

/// Returns the type of that name, which is valid until the process ends.
[[nodiscard]] inline const message_type* text_message_type(const std::string& name) {
    static std::mutex mutex;
    static std::map<std::string, message_type> types;
    const std::lock_guard guard(mutex);
    const auto [entry, is_new] = types.try_emplace(name);
    if (is_new) entry->second = {entry->first, name_hash(name), &print_text_message};
    return &entry->second;
}

}  // namespace partita
