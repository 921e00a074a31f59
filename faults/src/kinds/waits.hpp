#pragma once

#include <array>
#include <string_view>

#include <partita/faults/gaps.hpp>

namespace partita {

/// `VERB MESSAGE until EVENT` and `VERB MESSAGE past N`. Neither does anything by itself:
/// message_waits asks for them and keeps the message back.
[[nodiscard]] constexpr std::array<site_form, 2> waits_of(std::string_view verb,
                                                          std::string_view summary,
                                                          site_place place = site_place::arriving) {
    constexpr auto none = [](const site_offer&) { return std::vector<fault_arguments>{}; };
    constexpr auto pass = [](const fault_arguments&, const passing&, nemesis&) {
        return disposition{};
    };
    return {site_form{.verb = verb,
                      .place = place,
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
                      .place = place,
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

/// A search ends a wait only with an event of the same node, or when neither an event nor a step is
/// left that could overtake it.
[[nodiscard]] inline std::vector<search_gap> gaps_of_waits() {
    return {{gap_subject::other_node, "waits until an event of another node"},
            {gap_subject::quiet_in_step, "waits until quiet that end within a 'wait' step"}};
}

/// Without delays, a wait until quiescence counts only if it passes a timer or a command.
[[nodiscard]] inline search_gap gap_of_quiet() {
    return {gap_subject::quiet, "a message after all events of the other nodes (delay)"};
}

}  // namespace partita
