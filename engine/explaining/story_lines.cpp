#include <engine/explaining/story_lines.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <partita/text/encoding.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/causes.hpp>

namespace partita::engine {
namespace {

/// Counts the words with which programs in general report trouble or a change of roles. Those that
/// report lost data count twice.
int signs_of_trouble(std::string_view line) {
    constexpr std::array losses{"corrupt", "discard", "drop", "flush", "rollback", "truncat"};
    constexpr std::array others{"abort",   "elect",   "error",     "exception",  "expire", "fail",
                                "fatal",   "invalid", "leader",    "lost",       "master", "panic",
                                "primary", "promot",  "recover",   "refused",    "retry",  "stale",
                                "switch",  "timeout", "timed out", "unexpected", "warn"};
    const std::string text = lower_case(std::string(line));
    const auto occurs = [&](const char* it) { return text.find(it) != text.npos; };
    return static_cast<int>(2 * std::ranges::count_if(losses, occurs) +
                            std::ranges::count_if(others, occurs));
}

/// The last line of a program before its fault shows what it was doing.
void add_interrupted_lines(const timeline& run, std::set<std::size_t>& chosen) {
    constexpr std::chrono::milliseconds moment(50);
    for (const timeline_event& each : run.events) {
        if (each.minor || (each.kind != event_kind::crash && !each.subject)) continue;
        const auto end =
            std::ranges::lower_bound(run.lines, each.number, {}, &timeline_line::events_before);
        for (auto line = end; line != run.lines.begin() && each.at - (--line)->at <= moment;) {
            if (line->column != each.subject.value_or(each.column)) continue;
            chosen.insert(static_cast<std::size_t>(line - run.lines.begin()));
            break;
        }
    }
}

/// What a program has printed at the moment at which it failed: a panic, a traceback or a message.
void add_last_words(const timeline& run, const outcome& result, std::set<std::size_t>& chosen) {
    constexpr std::size_t first_lines = 7;
    constexpr std::size_t last_lines = 3;
    constexpr std::chrono::milliseconds moment(20);
    const std::uint64_t number = result.citation.event;
    const std::string& property = result.violation->property;
    const bool is_forbidden = property == "logs";
    if (number == 0 || (!is_forbidden && property != "exits" && property != "children")) return;
    const timeline_event& end = run[number];
    std::vector<std::size_t> lines;
    std::size_t first = 0;
    for (std::size_t index = 0; index < run.lines.size(); ++index) {
        const timeline_line& each = run.lines[index];
        if (each.column != end.column || (each.events_before >= number && !is_forbidden) ||
            each.at > end.at + moment || end.at - each.at > moment ||
            each.text.find_first_not_of(" ^~") == std::string::npos)
            continue;
        const std::string start = lower_case(each.text.substr(0, each.text.find_first_of(" :")));
        if (start == "panic" || start == "fatal" || start == "traceback") first = lines.size();
        lines.push_back(index);
    }
    for (std::size_t place = first; place < lines.size(); ++place) {
        if ((first != 0 || lines.size() <= 2 * first_lines || place + last_lines < lines.size()) &&
            place < first + first_lines)
            chosen.insert(lines[place]);
        if (place + last_lines >= lines.size()) chosen.insert(lines[place]);
    }
}

}  // namespace

std::uint32_t wording_of_line(const timeline_line& line) {
    return wording_of(without_timestamp(line.text));
}

bool is_continuation(std::string_view line) {
    return line.empty() || line.front() == ' ' || line.starts_with("\\t") || line.front() == '\t';
}

std::string_view without_timestamp(std::string_view line) {
    constexpr std::size_t stamp_bytes_max = 48;
    constexpr std::string_view shape = "00:00:00";
    const auto fits = [](char it, char wanted) {
        return wanted == '0' ? is_digit(it) : it == wanted;
    };
    const std::string_view start = line.substr(0, stamp_bytes_max + shape.size());
    const auto* const stamp =
        std::search(start.begin(), start.end(), shape.begin(), shape.end(), fits);
    if (stamp == start.end() || is_continuation(line)) return line;
    std::size_t seconds_end = static_cast<std::size_t>(stamp - start.begin()) + shape.size();
    // Python writes a comma before the milliseconds.
    if (line.substr(seconds_end).starts_with(',')) ++seconds_end;
    const std::size_t end = line.find_first_of(" ,]\"", seconds_end);
    if (end == line.npos) return line;
    const std::size_t rest = line.find_first_not_of(" ,]|", end + 1);
    return rest == line.npos ? line : line.substr(rest);
}

std::vector<std::size_t> select_lines(const timeline& run, const outcome& result,
                                      const timeline& passing, const story_values& values,
                                      std::size_t first_event) {
    constexpr std::size_t lines_max = 30;
    constexpr int line_weight_min = 60;
    constexpr int weight_per_line = 7;
    std::map<std::pair<std::string, std::uint32_t>, int> passing_counts;  // by node and wording
    std::set<std::uint32_t> passing_wordings;
    for (const timeline_line& each : passing.lines) {
        ++passing_counts[{passing.columns[each.column].name, wording_of_line(each)}];
        passing_wordings.insert(wording_of_line(each));
    }
    const auto passing_totals = passing_counts;
    std::vector<std::pair<int, std::size_t>> candidates;  // the weight and the line
    std::map<std::uint32_t, int> repeats;
    for (std::size_t index = 0; index < run.lines.size(); ++index) {
        const timeline_line& each = run.lines[index];
        const std::uint32_t wording = wording_of_line(each);
        const bool is_extra = --passing_counts[{run.columns[each.column].name, wording}] < 0;
        const bool is_late =
            result.citation.event != 0 && each.events_before >= result.citation.event;
        if (!is_extra || each.events_before < first_event || is_late || is_continuation(each.text))
            continue;
        const std::string_view text = without_timestamp(each.text);
        const bool is_new = !passing.events.empty() && !passing_wordings.contains(wording);
        const bool is_new_for_node =
            !passing.events.empty() &&
            !passing_totals.contains({run.columns[each.column].name, wording});
        const int weight = (is_new ? 20 : 0) + (is_new_for_node ? 45 : 0) +
                           30 * std::min(signs_of_trouble(text), 3) + values.weight_of(text) / 2 -
                           110 * repeats[wording]++;
        if (weight >= line_weight_min) candidates.emplace_back(weight, index);
    }
    std::ranges::stable_sort(candidates, std::greater{}, &std::pair<int, std::size_t>::first);
    std::set<std::size_t> chosen;
    std::map<std::size_t, int> taken;  // by column: a talkative node must leave room for the others
    for (const auto& [weight, index] : candidates) {
        int& count = taken[run.lines[index].column];
        if (chosen.size() == lines_max || weight - weight_per_line * count < line_weight_min - 10)
            continue;
        chosen.insert(index);
        ++count;
    }
    add_interrupted_lines(run, chosen);
    add_last_words(run, result, chosen);
    return {chosen.begin(), chosen.end()};
}

}  // namespace partita::engine
