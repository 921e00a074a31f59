#include <partita/faults/drawn_stalls.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <type_traits>
#include <vector>

#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita {
namespace {

constexpr std::string_view no_place = "-";

/// Calls `visit(member, maximum)` for each number, in the order of the text.
void for_each_number(auto& odds, const auto& visit) {
    // No sum of these overflows, even with all doublings.
    constexpr std::uint64_t unit_max = duration(std::chrono::seconds(10)).count();
    constexpr std::uint64_t time_max = duration(std::chrono::hours(24 * 365)).count();
    visit(odds.seed, UINT64_MAX);
    for (auto& each : odds.shares) visit(each, stall_odds::whole);
    visit(odds.own_kibibytes, UINT32_MAX);
    visit(odds.chance, UINT32_MAX);
    visit(odds.unit, unit_max);
    visit(odds.thread_doublings, stall_odds::doublings_max);
    visit(odds.favours_first_visits, 1);
    visit(odds.doubling_chance, stall_odds::whole);
    visit(odds.is_eager, 1);
    visit(odds.names_threads, 1);
    visit(odds.length_min, time_max);
    visit(odds.length_max, time_max);
    visit(odds.delay_max, time_max);
    visit(odds.stalls_max, UINT16_MAX);
}

std::uint64_t as_number(duration time) { return static_cast<std::uint64_t>(time.count()); }
std::uint64_t as_number(std::uint64_t number) { return number; }

}  // namespace

// The node, the place and ordinal of the first visit, the numbers, and then the functions.
std::string to_text(const drawn_stalls& draw) {
    const chosen_visit first = draw.odds.first_visit.value_or(chosen_visit{std::string(no_place)});
    std::vector<std::string> words{draw.node, first.place, std::to_string(first.ordinal)};
    for_each_number(draw.odds, [&](const auto& member, std::uint64_t) {
        words.push_back(std::to_string(as_number(member)));
    });
    words.insert(words.end(), draw.odds.functions.begin(), draw.odds.functions.end());
    return joined(words, ",");
}

result<std::optional<drawn_stalls>> parse_drawn_stalls(std::string_view text) {
    if (text == "none") return std::nullopt;
    std::string_view rest = text;
    const auto take_word = [&] {
        const std::string_view word = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(word.size() + 1, rest.size()));
        return std::string(word);
    };
    bool is_valid = true;
    const auto take_number = [&](auto& member, std::uint64_t maximum) {
        const auto number = parse_number<std::uint64_t>(take_word(), 0, maximum);
        is_valid = is_valid && number;
        member = static_cast<std::remove_reference_t<decltype(member)>>(number.value_or(0));
    };
    drawn_stalls draw{take_word(), {}};
    chosen_visit first{take_word()};
    take_number(first.ordinal, UINT32_MAX);
    for_each_number(draw.odds, take_number);
    if (!is_valid || first.ordinal == 0 || draw.odds.length_min > draw.odds.length_max) {
        return fail(error_code::bad_input, "drawn-stalls: found " + shown(text) +
                                               ", expected none; only a search sets it");
    }
    if (first.place != no_place) draw.odds.first_visit = std::move(first);
    while (!rest.empty()) draw.odds.functions.push_back(take_word());
    return draw;
}

}  // namespace partita
