#include <engine/explaining/thread_lanes.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <engine/explaining/runtime_views.hpp>
#include <engine/explaining/timeline.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/stalls.hpp>

namespace partita::engine {
namespace {

struct recorded_turn {
    thread_turn turn;
    std::vector<std::pair<std::string, std::size_t>> calls{};  ///< in the order of their first use
};

void add_step(std::vector<recorded_turn>& turns, const thread_step& step, duration time) {
    if (step.stall != duration{0})
        return turns.push_back({{time, step.thread, legible(step.text), true}});
    if (turns.empty() || turns.back().turn.thread != step.thread || turns.back().turn.is_stall)
        turns.push_back({{time, step.thread, {}}});
    auto& calls = turns.back().calls;
    auto entry = std::ranges::find(calls, step.text, &std::pair<std::string, std::size_t>::first);
    if (entry == calls.end()) entry = calls.emplace(entry, step.text, 0);
    ++entry->second;
}

/// `fcntl (12), pwrite64 (4), futex`.
std::string calls_text(const recorded_turn& turn) {
    constexpr std::size_t calls_max = 4;
    const std::span shown(turn.calls.data(), std::min(turn.calls.size(), calls_max));
    const auto text_of = [](const auto& it) {
        return it.first + (it.second == 1 ? "" : " (" + grouped(it.second) + ")");
    };
    return joined_names(shown, text_of) + (turn.calls.size() > calls_max ? " and others" : "");
}

/// For each of the first stalls: the turn before it, the first and last ones during it, and the
/// turn in which its thread continues.
std::set<std::size_t> turns_around_stalls(const std::vector<recorded_turn>& turns) {
    constexpr std::size_t stalls_max = 4;
    constexpr std::size_t first_turns = 4;
    constexpr std::size_t last_turns = 2;
    std::set<std::size_t> indices;
    std::size_t stalls = 0;
    for (std::size_t stall = 0; stall < turns.size() && stalls < stalls_max; ++stall) {
        if (!turns[stall].turn.is_stall) continue;
        ++stalls;
        std::size_t end = stall + 1;
        while (end + 1 < turns.size() && turns[end].turn.thread != turns[stall].turn.thread) ++end;
        for (std::size_t index = stall == 0 ? 0 : stall - 1; index <= end && index < turns.size();
             ++index) {
            if (index <= stall + first_turns || index + last_turns >= end) indices.insert(index);
        }
    }
    return indices;
}

thread_lanes lanes_of(std::string node, const std::vector<recorded_turn>& turns) {
    thread_lanes lanes{std::move(node), {}};
    std::size_t next = 0;
    for (const std::size_t index : turns_around_stalls(turns)) {
        if (!lanes.turns.empty() && index != next)
            lanes.turns.push_back({turns[next].turn.time_ns, 0, "(some turns are left out)"});
        lanes.turns.push_back(turns[index].turn);
        if (!lanes.turns.back().is_stall) lanes.turns.back().text = calls_text(turns[index]);
        next = index + 1;
    }
    return lanes;
}

/// Breaks at blanks, and clips a word that is longer than a line.
std::vector<std::string> cell_lines(const std::string& text, std::size_t width) {
    std::vector<std::string> lines;
    for (const std::string& word : words_in(text)) {
        if (!lines.empty() && lines.back().size() + 1 + word.size() <= width) {
            lines.back() += " " + word;
        } else {
            lines.push_back(clipped(word, width));
        }
    }
    return lines;
}

struct stall_words {
    std::string text;              ///< `thread 2 stalls for 1ms in sell (shop.c:12)`
    bool is_from_runtime = false;  ///< it names a goroutine or the like, and its own code
};

/// Nothing if the trial has no such stall.
std::optional<stall_words> stall_in_words(const application& app, const schedule& input,
                                          const trace& events, const deviation& stall,
                                          const isolation_options& isolation) {
    const thread_site site = thread_site_of(stall.site.parts()).value();
    const duration length = parse_duration(stall.arguments.back()).value();
    std::size_t stalls = 0;
    for (const traced_event& each : events.events()) {
        const auto step = app.thread_step_in(events, each);
        if (!step || step->stall == duration{0} || each.node.name() != site.node) continue;
        ++stalls;
        if (step->thread != site.thread || step->stall != length) continue;
        if (auto stack = stalled_stack(app, input, stalls, isolation))
            return stall_words{std::move(*stack), true};
        return stall_words{"thread " + std::to_string(step->thread) + " " + legible(step->text)};
    }
    return std::nullopt;
}

}  // namespace

std::vector<std::string> changed_order_paragraphs(const application& app, const schedule& failing,
                                                  const isolation_options& isolation) {
    if (!app.thread_step_in || stall_count(failing) == 0) return {};
    process_runner trials(app, {}, isolation);
    std::vector<std::string> paragraphs;
    for (const changed_order& each : changed_orders(app, failing, trials)) {
        const outcome result = run_warm(app, each.restored, isolation);
        const auto late = stall_in_words(app, each.restored, result.trace, each.late, isolation);
        const auto overtaking =
            stall_in_words(app, each.restored, result.trace, each.overtaking, isolation);
        if (!late || !overtaking) continue;
        std::string text =
            "The order of two operations has changed. One comes too late: the trial fails if " +
            late->text + ", but not if that stall begins a little later.";
        // Otherwise the second stall is in the runtime's own code, which would mislead.
        if (overtaking->is_from_runtime || !late->is_from_runtime)
            text += " The other overtakes it: the failure disappears if " + overtaking->text + ".";
        if (std::ranges::count(paragraphs, text) == 0) paragraphs.push_back(std::move(text));
    }
    return paragraphs;
}

std::vector<thread_lanes> thread_lanes_of(const application& app, const schedule& input,
                                          const isolation_options& isolation) {
    if (!app.thread_step_in || stall_count(input) == 0) return {};
    schedule detailed = input;
    detailed.application.parameters[app.detail_parameter] = "on";
    const outcome result = run_warm(app, detailed, isolation);
    std::map<node_id, std::vector<recorded_turn>> nodes;
    for (const traced_event& each : result.trace.events()) {
        if (const auto step = app.thread_step_in(result.trace, each))
            add_step(nodes[each.node], *step, each.at.time_since_epoch());
    }
    std::vector<thread_lanes> all;
    for (const auto& [id, turns] : nodes) {
        thread_lanes lanes = lanes_of(host_name(app.host_names, id), turns);
        if (!lanes.turns.empty()) all.push_back(std::move(lanes));
    }
    return all;
}

std::string format_lanes(const thread_lanes& lanes, std::size_t columns) {
    constexpr std::size_t time_columns = 13;
    constexpr std::size_t lane_columns_min = 13;
    // If there are too many, the threads that stall have lanes first, and the others share the
    // last.
    std::vector<std::uint32_t> threads;
    for (const bool stalls : {true, false}) {
        for (const thread_turn& each : lanes.turns) {
            if (each.is_stall == stalls && each.thread != 0 &&
                std::ranges::count(threads, each.thread) == 0)
                threads.push_back(each.thread);
        }
    }
    const std::size_t count = std::min(threads.size(), (columns - time_columns) / lane_columns_min);
    const bool shares_last = count < threads.size();
    threads.resize(shares_last ? count - 1 : count);
    std::ranges::sort(threads);
    const std::size_t width = (columns - time_columns) / count;
    std::string text(time_columns, ' ');
    for (const std::uint32_t each : threads)
        text += padded("thread " + std::to_string(each), width);
    text += shares_last ? "others" : "";
    text = text.substr(0, text.find_last_not_of(' ') + 1) + "\n";
    for (const thread_turn& each : lanes.turns) {
        const auto lane =
            static_cast<std::size_t>(std::ranges::find(threads, each.thread) - threads.begin());
        if (each.thread == 0) {
            text += each.text + "\n";
            continue;
        }
        // A stall may take the rest of the line, because its functions matter most.
        const std::size_t indent = time_columns + lane * width;
        const std::string label = each.is_stall            ? "! "
                                  : lane == threads.size() ? std::to_string(each.thread) + ": "
                                                           : "";
        std::string margin = format_ms(each.time_ns);
        for (const std::string& line :
             cell_lines(label + each.text, each.is_stall ? columns - indent : width - 1))
            text += padded(std::exchange(margin, {}), indent) + line + "\n";
    }
    return text;
}

}  // namespace partita::engine
