#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <partita/applications/planted_bug.hpp>
#include <partita/trials/application.hpp>

namespace partita::common {

/// Selects one bug from `tables` by name, or none. An unknown name does not compile.
template <const auto&... tables>
class planted_in {
   public:
    constexpr planted_in() = default;
    consteval planted_in(const char* name) : place_(place_of(name)) {
        if (place_ == 0) throw "no such bug";
    }
    /// Reads the parameter `bug`.
    explicit planted_in(const settings& settings) : place_(place_of(settings.value("bug"))) {}
    constexpr bool operator==(const planted_in&) const = default;

    /// Returns the definition of the parameter `bug`.
    [[nodiscard]] static parameter option() {
        parameter result{"bug", "none", "a mistake on purpose", {"none"}};
        for (const std::span<const planted_bug> table : {std::span<const planted_bug>(tables)...})
            for (const planted_bug& each : table) result.choices.emplace_back(each.name);
        return result;
    }

   private:
    [[nodiscard]] static constexpr std::uint32_t place_of(std::string_view name) {
        std::uint32_t index = 0;
        for (const std::span<const planted_bug> table : {std::span<const planted_bug>(tables)...}) {
            for (const planted_bug& each : table) {
                ++index;
                if (each.name == name) return index;
            }
        }
        return 0;
    }

    std::uint32_t place_ = 0;  // in all tables, from 1; 0: none
};

}  // namespace partita::common
