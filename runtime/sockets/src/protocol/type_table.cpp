#include "protocol/type_table.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace partita::detail {
namespace {

std::string unknown_type(std::span<const std::byte> bytes) {
    return std::to_string(bytes.size()) + " bytes of a type that this program does not have";
}

/// Types seen only on the wire. Never destroyed, because envelopes point into it.
class foreign_types {
   public:
    [[nodiscard]] static foreign_types& shared() {
        static foreign_types& table = *new foreign_types;
        return table;
    }

    [[nodiscard]] const message_type* find(std::uint64_t hash) {
        const std::lock_guard guard(mutex_);
        const auto it = types_.find(hash);
        if (it != types_.end()) return it->second;
        return add(hash, "type " + std::to_string(hash));
    }
    void name(std::uint64_t hash, std::string_view text) {
        const std::lock_guard guard(mutex_);
        const auto it = types_.find(hash);
        if (it == types_.end() || it->second->name != text) add(hash, std::string(text));
    }
    [[nodiscard]] std::optional<std::string_view> lasting(std::string_view name) {
        const std::lock_guard guard(mutex_);
        const auto it = channels_.find(name);
        if (it != channels_.end()) return *it;
        if (invented_ >= invented_max) return std::nullopt;
        ++invented_;
        return *channels_.emplace(name).first;
    }
    void keep(std::string_view name) {
        const std::lock_guard guard(mutex_);
        channels_.emplace(name);
    }

   private:
    static constexpr std::size_t types_max = 20'000;
    static constexpr std::size_t invented_max = 4'096;

    const message_type* add(std::uint64_t hash, std::string text) {
        if (storage_.size() >= types_max) return nullptr;
        const std::string& stable_name = *names_.emplace(std::move(text)).first;
        types_[hash] = storage_
                           .emplace_back(std::make_unique<message_type>(
                               message_type{stable_name, hash, &unknown_type}))
                           .get();
        return types_[hash];
    }

    std::mutex mutex_;
    std::set<std::string, std::less<>> names_;
    std::set<std::string, std::less<>> channels_;
    std::size_t invented_ = 0;  // channels declared only by peers
    std::map<std::uint64_t, const message_type*> types_;
    std::vector<std::unique_ptr<message_type>> storage_;
};

}  // namespace

const message_type* type_with(std::uint64_t hash) {
    if (const message_type* own = find_message_type(hash)) return own;
    return foreign_types::shared().find(hash);
}

std::shared_ptr<const message_type> passing_type(std::uint64_t hash) {
    if (const message_type* own = find_message_type(hash)) return {own, [](const auto*) {}};
    return std::make_shared<message_type>(
        message_type{"a type that this program does not have", hash, &unknown_type});
}

void name_type(std::uint64_t hash, std::string_view name) {
    if (find_message_type(hash) == nullptr) foreign_types::shared().name(hash, name);
}

void keep_channel(std::string_view name) { foreign_types::shared().keep(name); }

std::optional<channel> lasting_channel(std::string_view name) {
    const auto stable_name = foreign_types::shared().lasting(name);
    return stable_name ? std::optional<channel>(*stable_name) : std::nullopt;
}

}  // namespace partita::detail
