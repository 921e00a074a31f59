#include <engine/explaining/story_clues.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <engine/explaining/request_events.hpp>
#include <engine/explaining/story_lines.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/causes.hpp>

namespace partita::engine {
namespace {

using number_list = std::vector<std::size_t>;

std::string quoted_request(const timeline_event& request) {
    constexpr std::size_t bytes_max = 80;
    return "`" + clipped(request.content, bytes_max) + "`";
}

// ---- a connection that a fault breaks ----

/// The requests that have arrived, without replies, by connection.
std::map<std::uint32_t, number_list> requests_by_connection(const timeline& run, std::size_t last) {
    std::map<std::uint32_t, number_list> requests;
    for (const timeline_event& each : run.events) {
        if (each.number <= last && is_request(each) && each.kind == event_kind::deliver &&
            each.connection != 0 && !each.is_reply)
            requests[each.connection].push_back(each.number);
    }
    return requests;
}

/// A session has state, such as a transaction, that the connection after it lacks.
std::optional<story_clue> broken_connection(const timeline& run, event_range range) {
    constexpr std::ptrdiff_t old_requests_max = 3;
    constexpr std::ptrdiff_t new_requests_max = 10;
    const auto requests = requests_by_connection(run, range.last);
    for (std::size_t number = range.first; number <= range.last; ++number) {
        const timeline_event& reset = run[number];
        const auto old = requests.find(reset.connection);
        if (!reset.is_reset || !is_request(reset) || old == requests.end()) continue;
        const number_list& before = old->second;
        const timeline_event& last = run[before.back()];
        if (before.size() < 2 || last.is_heartbeat) continue;
        const auto next = std::find_if(std::next(old), requests.end(), [&](const auto& it) {
            const timeline_event& first = run[it.second.front()];
            return first.number > number && first.from == last.from && first.to == last.to;
        });
        if (next == requests.end()) continue;
        const number_list& after = next->second;
        story_clue clue{"broken_connection"};
        clue.events.assign(before.end() - std::min(std::ssize(before), old_requests_max),
                           before.end());
        clue.events.push_back(number);
        clue.events.insert(clue.events.end(), after.begin(),
                           after.begin() + std::min(std::ssize(after), new_requests_max));
        const std::string successor = std::to_string(next->first);
        clue.text = "Connection " + std::to_string(old->first) + " from " +
                    run.columns[last.from].name + " to " + run.columns[last.to].name +
                    " is reset at event " + std::to_string(number) + "; its last request is " +
                    quoted_request(last) + ". Their next new connection with requests is " +
                    successor + ", from event " + std::to_string(after.front()) +
                    " on. `--connection " + successor + "` lists all of it.";
        return clue;
    }
    return std::nullopt;
}

// ---- a known line, once more ----

/// By the node and the wording.
using line_series = std::map<std::pair<std::string, std::uint32_t>, number_list>;

line_series line_series_of(const timeline& run) {
    line_series series;
    for (std::size_t index = 0; index < run.lines.size(); ++index) {
        const timeline_line& each = run.lines[index];
        if (!is_continuation(each.text))
            series[{run.columns[each.column].name, wording_of_line(each)}].push_back(index);
    }
    return series;
}

/// The first request of a client, or else the first of all; 0 if there is none.
std::size_t start_of_work(const timeline& run) {
    auto first = std::ranges::find_if(run.events, [&](const timeline_event& it) {
        return is_request(it) && it.from >= run.first_client;
    });
    if (first == run.events.end()) first = std::ranges::find_if(run.events, is_request);
    return first == run.events.end() ? 0 : first->number;
}

/// Work that is done twice prints nothing new.
void add_repeated_lines(const timeline& run, const timeline& passing, event_range range,
                        std::vector<story_clue>& clues) {
    constexpr std::size_t surplus_max = 2;
    constexpr std::size_t clues_max = 3;
    constexpr std::size_t line_bytes_max = 200;
    const line_series usual = line_series_of(passing);
    const std::size_t work = start_of_work(passing);
    const auto text_of = [&](std::size_t it) { return without_timestamp(run.lines[it].text); };
    std::map<std::pair<bool, std::size_t>, story_clue> ranked;  // literal copies first, by time
    for (const auto& [key, lines] : line_series_of(run)) {
        const auto match = usual.find(key);
        if (match == usual.end()) continue;
        const std::size_t count = match->second.size();
        // Each restart repeats the lines of the start.
        if (lines.size() <= count || lines.size() > count + surplus_max ||
            passing.lines[match->second.front()].events_before < work)
            continue;
        std::map<std::string_view, int> surplus;
        for (const std::size_t each : lines) ++surplus[text_of(each)];
        for (const std::size_t each : match->second)
            --surplus[without_timestamp(passing.lines[each].text)];
        const auto extra = std::ranges::find_if(lines, [&](std::size_t it) {
            const std::size_t event = run.lines[it].events_before;
            return event >= range.first && event < range.last && surplus[text_of(it)] > 0;
        });
        if (extra == lines.end()) continue;
        const auto twin = std::find_if(lines.rbegin(), lines.rend(), [&](std::size_t it) {
            return it < *extra && text_of(it) == text_of(*extra);
        });
        const bool is_copy = twin != lines.rend();
        // A longer run has more of each periodic line.
        if (!is_copy && run.lines[lines[count]].at > passing.events.back().at) continue;
        story_clue& clue = ranked[{!is_copy, *extra}];
        clue = {.kind = "repeated_line",
                .text = key.first + " prints " + counted(lines.size(), "line") + " like `" +
                        clipped(std::string(text_of(*extra)), line_bytes_max) + "`, but only " +
                        grouped(count) + " in the passing run.",
                .lines = {*extra}};
        if (is_copy) clue.lines.push_back(*twin);
    }
    const std::size_t size_max = clues.size() + clues_max;
    for (auto& [rank, clue] : ranked) {
        if (clues.size() < size_max) clues.push_back(std::move(clue));
    }
}

// ---- a periodic request that stops ----

/// By the sender, the name and the wording. A sender that turns to another server has not stopped.
using request_series = std::map<std::tuple<std::string, std::string, std::uint32_t>, number_list>;

request_series request_series_of(const timeline& run, time_point end) {
    request_series series;
    for (const timeline_event& each : run.events) {
        if (each.kind != event_kind::send || each.request.empty() || each.is_reply || each.at > end)
            continue;
        series[{run.columns[each.column].name, each.request, wording_of(each.content)}].push_back(
            each.number);
    }
    return series;
}

/// The median time between the events, if three quarters of those times are close to it.
std::optional<duration> period_of(const timeline& run, const number_list& events) {
    constexpr std::size_t gaps_min = 3;
    constexpr std::chrono::milliseconds burst(5);  // such as one request to each peer
    std::vector<duration> gaps;
    for (std::size_t index = 1; index < events.size(); ++index) {
        const duration gap = run[events[index]].at - run[events[index - 1]].at;
        if (gap > burst) gaps.push_back(gap);
    }
    if (gaps.size() < gaps_min) return std::nullopt;
    std::ranges::sort(gaps);
    const duration median = gaps[gaps.size() / 2];
    const auto close = std::ranges::count_if(
        gaps, [&](duration it) { return std::chrono::abs(it - median) <= median / 3; });
    return 4 * close >= 3 * std::ssize(gaps) ? std::optional(median) : std::nullopt;
}

void add_stopped_requests(const timeline& run, const timeline& passing, event_range range,
                          std::vector<story_clue>& clues) {
    constexpr int missed_min = 2;
    constexpr std::size_t senders_max = 2;
    const time_point end = run[range.last].at;
    const request_series usual = request_series_of(passing, time_point::max());
    const auto rounded = [](duration it) {
        return to_text(std::chrono::round<std::chrono::milliseconds>(it));
    };
    std::set<std::size_t> senders;
    for (const auto& [key, events] : request_series_of(run, end)) {
        const auto match = usual.find(key);
        if (match == usual.end() || match->second.size() <= events.size()) continue;
        const std::optional<duration> period = period_of(passing, match->second);
        const timeline_event& last = run[events.back()];
        const auto missed = std::ranges::count_if(match->second, [&](std::size_t it) {
            return passing[it].at > last.at && passing[it].at <= end;
        });
        if (!period || missed < missed_min || end - last.at < missed_min * *period ||
            senders.size() == senders_max || !senders.insert(last.column).second)
            continue;
        const auto arrival = std::ranges::find(run.events, last.number, &timeline_event::origin);
        const std::size_t number = arrival == run.events.end() ? last.number : arrival->number;
        clues.push_back(
            {"stopped_request",
             "A periodic request stops: after " + quoted_request(last) + " (event " +
                 std::to_string(number) + "), " + std::get<0>(key) + " sends none like it in the " +
                 rounded(end - last.at) + " up to event " + std::to_string(range.last) +
                 ". In the passing run it does so about every " + rounded(*period) + ".",
             {number}});
    }
}

}  // namespace

std::vector<story_clue> clues_in(const timeline& run, const timeline& passing, event_range range) {
    std::vector<story_clue> clues;
    if (range.first == 0) return clues;
    if (auto clue = broken_connection(run, range)) clues.push_back(std::move(*clue));
    add_repeated_lines(run, passing, range, clues);
    add_stopped_requests(run, passing, range, clues);
    return clues;
}

}  // namespace partita::engine
