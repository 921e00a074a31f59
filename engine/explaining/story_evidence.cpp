#include <engine/explaining/story_evidence.hpp>

#include <algorithm>
#include <map>

#include <engine/explaining/request_events.hpp>
#include <partita/text/masks.hpp>

namespace partita::engine {

namespace {

/// `name` of the label `write folder:name #2`, for a write.
std::string written_file(const trace& log, const timeline_event& event) {
    if (event.kind != event_kind::disk || event.reason != "write") return "";
    std::string_view label = log.text(log.events()[event.number - 1]);
    label = label.substr(0, label.rfind(" #"));
    return std::string(label.substr(label.find_last_of(" :") + 1));
}

/// The first write for each request that has arrived since just before the first fault.
std::vector<std::size_t> quoted_writes(const timeline& run, const outcome& result) {
    constexpr std::size_t writes_max = 3;  // the first may be that of an earlier request
    constexpr std::chrono::milliseconds moment(2);
    const auto fault = std::ranges::find_if(run.events, &timeline_event::fault);
    std::map<std::size_t, bool> has_request;  // by column
    std::vector<std::size_t> writes;
    for (const timeline_event& each : run.events) {
        if (is_request(each) && !each.is_reply) has_request[each.column] = true;
        const std::string file = written_file(result.trace, each);
        if (file.empty() ||
            result.violation.value().explanation.find(masked_prose("the file `" + file + "`")) ==
                std::string::npos ||
            !std::exchange(has_request[each.column], false))
            continue;
        if (fault != run.events.end() && each.at <= fault->at + moment) writes.clear();
        if (writes.size() < writes_max) writes.push_back(each.number);
    }
    return writes;
}

}  // namespace

std::vector<std::size_t> quoted_events(const timeline& run, const outcome& result) {
    if (!result.violation || !result.citation.operations.empty()) return {};
    std::vector<std::size_t> events = quoted_writes(run, result);
    for (std::size_t index = 0; index < run.operations.size(); ++index) {
        const std::string mark = "` (line " + std::to_string(run.operations[index].line) + ")";
        if (result.violation->explanation.find(masked_prose(mark)) == std::string::npos) continue;
        events.insert(events.end(),
                      {run.operation_ends[index].invocation, run.operation_ends[index].response});
    }
    std::erase(events, 0);
    return events;
}

std::vector<bool> background_requests(const timeline& run) {
    constexpr int repeats_min = 4;
    constexpr std::chrono::seconds distance_min(1);
    std::map<std::string_view, int> counts;
    for (const timeline_event& each : run.events) {
        if (is_request(each)) ++counts[each.content];
    }
    std::vector<bool> is_background(run.events.size() + 1);
    time_point last_fault{};
    int open_calls = 0;
    std::map<std::size_t, int> changes;  // of that number, by event
    for (const auto& [call, response] : run.operation_ends) {
        ++changes[call];
        --changes[response];
    }
    // Without a history, any request between servers may serve a client.
    if (run.operations.empty() || !run.operations.front().command.empty()) return is_background;
    for (const timeline_event& each : run.events) {
        if (changes.contains(each.number)) open_calls += changes[each.number];
        if (each.fault) last_fault = each.at;
        if (!is_request(each) || std::max(each.from, each.to) >= run.first_client) continue;
        is_background[each.number] = open_calls == 0 && each.at - last_fault > distance_min &&
                                     (each.is_reply || counts[each.content] >= repeats_min);
    }
    return is_background;
}

bool was_answered_before_fault(const timeline& run, const timeline_event& event) {
    if (std::ranges::count(run.operation_ends, event.number, &operation_events::response) == 0 ||
        event.cause == 0 || run[event.cause].origin == 0 || run[event.cause].is_reset)
        return false;
    const timeline_event& answer = run[event.cause];
    for (std::size_t number = answer.origin; number < answer.number; ++number) {
        const timeline_event& each = run[number];
        if ((each.kind == event_kind::crash && each.column == answer.from) ||
            (each.reason == "kill" && each.subject == answer.from))
            return true;
    }
    return false;
}

}  // namespace partita::engine
