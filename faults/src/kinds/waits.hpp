#pragma once

#include <array>
#include <string_view>

#include <partita/faults/fault_row.hpp>

namespace partita {

/// `VERB MESSAGE until EVENT` and `VERB MESSAGE past N`. Neither does anything by itself:
/// message_waits asks for them and keeps the message back.
[[nodiscard]] constexpr std::array<site_form, 2> waits_of(std::string_view verb,
                                                          std::string_view summary) {
    constexpr auto none = [](const site_offer&) { return std::vector<fault_arguments>{}; };
    constexpr auto pass = [](const fault_arguments&, const passing&, nemesis&) {
        return disposition{};
    };
    return {site_form{.verb = verb,
                      .place = site_place::arriving,
                      .keyword = "until",
                      .argument = fault_word::event,
                      .required = true,
                      .own = nullptr,
                      .about = summary,
                      .offered = none,
                      .fits = fits_every_message,
                      .act = pass,
                      .weaker = nothing_weaker},
            site_form{.verb = verb,
                      .place = site_place::arriving,
                      .keyword = "past",
                      .argument = fault_word::bit,
                      .required = true,
                      .own = nullptr,
                      .about = "the same, until N events of the receiving node have happened",
                      .offered = none,
                      .fits = fits_every_message,
                      .act = pass,
                      .weaker = nothing_weaker}};
}

}  // namespace partita
