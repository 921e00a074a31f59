#include <partita/faults/thread_site.hpp>

#include <span>

#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita {

std::optional<thread_site> parse_thread_site(std::string_view label) {
    const std::vector<std::string> all = words_in(label);
    if (all.size() < 4 || !all.back().starts_with('#')) return std::nullopt;
    std::span words = std::span(all).subspan(1, all.size() - 2);
    const bool names_thread = words.front() == "thread";
    const auto thread = names_thread ? parse_number<std::uint32_t>(words[1], 1, UINT32_MAX) : 0U;
    const auto ordinal = parse_number(all.back().substr(1));
    if (names_thread) words = words.subspan(2);
    const bool is_return = words.size() == 4 && words[1] == "return" && words[2] == "from";
    if (!thread || !ordinal || (words.size() != 2 && !is_return) || words.front() != "at")
        return std::nullopt;
    return thread_site{all.front(), *thread, joined(words.subspan(1), " "), *ordinal};
}

std::string to_text(const thread_site& site) {
    return site.node + (site.thread == 0 ? "" : " thread " + std::to_string(site.thread)) + " at " +
           site.place + " #" + std::to_string(site.ordinal);
}

std::string_view function_of_place(std::string_view place) {
    return place.substr(0, place.rfind("+0x"));
}

}  // namespace partita
