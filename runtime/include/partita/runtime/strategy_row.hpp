#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <partita/runtime/membership_strategy.hpp>
#include <partita/runtime/option_text.hpp>
#include <partita/runtime/overlay.hpp>

namespace partita {
namespace detail {

struct no_options {};
PARTITA_MESSAGE(no_options)

template <typename Strategy>
struct options_of_strategy {
    using type = no_options;
};
template <typename Strategy>
requires requires { typename Strategy::options; }
struct options_of_strategy<Strategy> {
    using type = typename Strategy::options;
};

template <typename Strategy>
[[nodiscard]] auto usual_options() {
    return typename options_of_strategy<Strategy>::type{};
}

template <typename Strategy, typename Options>
[[nodiscard]] std::unique_ptr<membership_strategy> made_strategy(const Options& options) {
    if constexpr (std::is_same_v<Options, no_options>) {
        return std::make_unique<Strategy>();
    } else {
        return std::make_unique<Strategy>(options);
    }
}

}  // namespace detail

/// Makes a strategy selectable by name: `strategy_row<latest>("latest")`. If `Strategy::options`
/// exists and has a PARTITA_MESSAGE line, it is parsed from text (`latest:most=5`) and passed to
/// the constructor. `usual` returns the defaults.
template <typename Strategy, auto usual = &detail::usual_options<Strategy>>
[[nodiscard]] constexpr overlay_row strategy_row(std::string_view name) {
    return {.name = name,
            .has_roles = false,
            .takes_all = false,
            .make = [](peer_spec self, std::uint64_t incarnation,
                       const overlay_options& config) -> std::unique_ptr<overlay> {
                // parse_overlay has validated the settings.
                const auto options = parse_options(config.settings, usual()).value();
                return make_strategy_overlay(detail::made_strategy<Strategy>(options), self,
                                             incarnation, config.contacts, config.exchange_every);
            },
            .settings = [](std::string_view text) -> tl::expected<std::string, std::string> {
                const auto options = parse_options(text, usual());
                if (!options) return tl::unexpected(options.error());
                return options_text(*options, usual());
            }};
}

}  // namespace partita
