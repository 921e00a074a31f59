#include <partita/schedules/node_names.hpp>

#include <algorithm>
#include <array>

#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

namespace partita {

std::vector<std::string> node_names_in(std::string_view nodes) {
    if (parse_number(nodes)) return {};
    std::vector<std::string> names;
    for (std::size_t from = 0; from <= nodes.size();) {
        const std::size_t to = std::min(nodes.find(',', from), nodes.size());
        names.emplace_back(nodes.substr(from, to - from));
        from = to + 1;
    }
    return names;
}

std::vector<std::string> node_names_in(const schedule& input) {
    const auto nodes = input.application.parameters.find("nodes");
    if (nodes == input.application.parameters.end()) return {};
    return node_names_in(nodes->second);
}

bool is_valid_node_name(std::string_view word) {
    return !word.empty() && std::ranges::all_of(word, [](char byte) {
        return is_digit(byte) || (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
               byte == '-' || byte == '.' || byte == '_';
    });
}

bool is_node_word(std::string_view word) {
    constexpr std::array keywords{"after", "at", "bit", "on", "quiet"};
    if (!is_valid_node_name(word) || std::ranges::count(keywords, word) != 0) return false;
    return !is_digit(word.front()) || (!parse_number(word) && !parse_duration(word));
}

}  // namespace partita
