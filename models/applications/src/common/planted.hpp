#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <partita/applications/planted_bug.hpp>
#include <partita/trials/application.hpp>

namespace partita::common {

/// Selects one bug from `tables` by name, or none. An unknown name does not compile.
template <const auto&... tables>
class bug_selector {
   public:
    constexpr bug_selector() = default;
    // NOLINTNEXTLINE(google-explicit-constructor): callers write `has("name")`
    consteval bug_selector(const char* name) : index_(index_of(name)) {
        if (index_ == 0) throw "no such bug";
    }
    /// Reads the parameter `bug`.
    explicit bug_selector(const settings& settings) : index_(index_of(settings.value("bug"))) {}
    constexpr bool operator==(const bug_selector&) const = default;

    /// Returns the definition of the parameter `bug`.
    [[nodiscard]] static parameter option() {
        parameter result{"bug", "none", "the planted bug to enable", {"none"}};
        for (const std::span<const planted_bug> table : {std::span<const planted_bug>(tables)...})
            for (const planted_bug& each : table) result.choices.emplace_back(each.name);
        return result;
    }

   private:
    [[nodiscard]] static constexpr std::uint32_t index_of(std::string_view name) {
        std::uint32_t index = 0;
        for (const std::span<const planted_bug> table : {std::span<const planted_bug>(tables)...}) {
            for (const planted_bug& each : table) {
                ++index;
                if (each.name == name) return index;
            }
        }
        return 0;
    }

    std::uint32_t index_ = 0;  // in all tables, from 1; 0: none
};

}  // namespace partita::common
