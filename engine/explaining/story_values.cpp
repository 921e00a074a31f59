#include <engine/explaining/story_values.hpp>

#include <algorithm>
#include <cctype>
#include <set>

#include <partita/text/number.hpp>

namespace partita::engine {
namespace {

std::set<std::string_view> value_words(std::string_view text) {
    const auto is_part = [](unsigned char it) {
        return std::isalnum(it) != 0 || it == '-' || it == '_' || it > '~';
    };
    std::set<std::string_view> words;
    for (const auto* end = text.begin(); end != text.end();) {
        const auto* const begin = std::find_if(end, text.end(), is_part);
        end = std::find_if_not(begin, text.end(), is_part);
        if (begin != end) words.emplace(begin, end);
    }
    return words;
}

/// What the user's code has said: the details of an assertion, the last line before an exit, or the
/// values of the operations that a checker cites.
std::string words_of_violation(const timeline& run, const outcome& result) {
    constexpr std::size_t result_bytes_max = 40;  // a read of everything singles out nothing
    std::string text = result.citation.words;
    if (const std::uint64_t event = result.citation.event; text.empty() && event != 0) {
        const auto last = std::find_if(run.lines.rbegin(), run.lines.rend(), [&](const auto& it) {
            return it.column == run[event].column && it.events_before < event;
        });
        if (last != run.lines.rend()) text = last->text;
    }
    for (const std::uint64_t index : cited_operations(run, result).operations) {
        const client_operation& each = run.operations[index];
        for (const history_value* const value : {&each.key, &each.argument, &each.result}) {
            const std::string words = value->nothing() ? "" : to_text(*value);
            if (words.size() <= result_bytes_max) text += " " + words;
        }
    }
    return text;
}

}  // namespace

story_values::story_values(const timeline& run, const outcome& result) {
    constexpr std::size_t rare_requests_max = 24;
    constexpr std::size_t common_requests_max = 60;
    const std::string text = words_of_violation(run, result);
    std::map<std::string_view, std::size_t> requests;  // that have each word
    for (const std::string_view word : value_words(text)) requests[word] = 0;
    for (const timeline_column& each : run.columns) requests.erase(each.name);
    for (const timeline_event& each : run.events) {
        if (each.kind != event_kind::deliver || each.request.empty()) continue;
        for (const std::string_view word : value_words(each.content)) {
            if (const auto it = requests.find(word); it != requests.end()) ++it->second;
        }
    }
    const bool is_of_history = !result.citation.operations.empty();
    for (const auto& [word, count] : requests) {
        const bool has_digit = std::ranges::any_of(word, is_digit);
        const bool is_number = std::ranges::all_of(word, is_digit);
        // In a sentence, a short number is usually a count and a short word has no meaning.
        const bool is_value = is_of_history || word.size() >= (has_digit ? 3 : 4);
        if (count == 0 || count > common_requests_max || !is_value) continue;
        const int weight = has_digit && !is_number ? 100 : is_of_history ? 80 : has_digit ? 60 : 45;
        weights_.emplace(word, count <= rare_requests_max ? weight : weight / 2);
    }
}

int story_values::weight_of(std::string_view text) const {
    int weight = 0;
    for (const std::string_view word : value_words(text)) {
        if (const auto it = weights_.find(word); it != weights_.end())
            weight = std::max(weight, it->second);
    }
    return weight;
}

}  // namespace partita::engine
