#include <engine/explaining/program_story.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <engine/explaining/disks/call_text.hpp>
#include <engine/explaining/request_events.hpp>
#include <engine/explaining/story_evidence.hpp>
#include <engine/explaining/story_lines.hpp>
#include <engine/explaining/story_values.hpp>
#include <engine/wording/failure.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/sim/event_groups.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/host_names.hpp>

namespace partita::engine {
namespace {

using namespace std::chrono_literals;

// How much each sign says that an event belongs to the story.
constexpr int weight_of_violation = 1'000;
constexpr int weight_of_fault = 900;
constexpr int weight_of_operation = 500;  // the call of one that the checker cites
constexpr int weight_near_fault = 300;
constexpr int weight_of_novelty = 220;
constexpr int weight_within_operation = 180;
constexpr int weight_per_value = 3;
constexpr int weight_min = 100;

// How many requests are preferred for each reason.
constexpr int lost_requests_max = 3;
constexpr int late_requests_max = 2;
constexpr int requests_before_violation = 4;
constexpr int requests_before_value = 6;  // within a second
constexpr int alike_requests_max = 3;     // among those that only fill a short story

bool involves(const timeline_event& request, std::size_t column) {
    return request.from == column || request.to == column;
}

std::string route_of(const timeline& run, const timeline_event& request) {
    return run.columns[request.from].name + " -> " + run.columns[request.to].name;
}

/// Equal for requests that differ only in numbers.
std::pair<std::string, std::uint32_t> series_of(const timeline& run,
                                                const timeline_event& request) {
    return {route_of(run, request) + " " + request.request,
            request.is_heartbeat ? 0 : wording_of(request.content)};
}

std::string kind_of_request(const timeline& run, const timeline_event& request) {
    return route_of(run, request) + " " + request.request;
}

std::map<std::string, int> delivery_counts(const timeline& run, time_point since = {}) {
    std::map<std::string, int> counts;
    for (const timeline_event& each : run.events) {
        if (is_request(each) && each.kind == event_kind::deliver && each.at >= since)
            ++counts[kind_of_request(run, each)];
    }
    return counts;
}

class event_selector {
   public:
    /// If the disk is known to be the cause, the requests around it would only distract.
    event_selector(const timeline& run, const outcome& result, const story_values& values,
                   const disk_story& disks)
        : run_(run),
          values_(values),
          weights_(run.events.size() + 1),
          is_of_disk_(disks.is_conclusive) {
        for (const timeline_event& each : run.events) {
            if (each.named) last_ = each.number;
        }
        if (last_ == 0) last_ = run.events.size();
        weigh_faults();
        weigh_operations(cited_operations(run, result));
        for (const std::size_t each : quoted_events(run, result)) weights_[each] += weight_of_fault;
        for (const std::size_t index : telling_calls(disks)) {
            const disk_call& call = disks.log->calls[index];
            if (call.is_site()) weights_[call.event] = weight_of_fault;
        }
        if (result.citation.event != 0 && !is_of_disk_)
            weigh_last_requests(run[result.citation.event], {}, requests_before_violation);
    }

    /// 0 if there is no fault.
    [[nodiscard]] std::size_t first_fault() const { return first_fault_; }
    [[nodiscard]] std::size_t last_cause() const { return last_; }

    void weigh_requests(const timeline& passing) {
        std::map<std::string, int> passing_counts = delivery_counts(passing);
        std::set<std::string> novelties;
        std::set<std::size_t> senders;
        int losses = 0;
        int delays = 0;
        for (const timeline_event& each : run_.events) {
            if (!is_request(each) || each.number > last_) continue;
            int& weight = weights_[each.number];
            const int value_weight = weight_per_value * values_.weight_of(each.content);
            weight += value_weight;
            // What led a node to send a value matters as much as the value.
            if (value_weight >= weight_min && !each.is_reply && senders.insert(each.from).second)
                weigh_last_requests(each, 1s, requests_before_value);
            if (each.arrow == "late" && delays++ < late_requests_max) weight += weight_near_fault;
            if (each.kind == event_kind::drop) {
                if (!each.is_heartbeat && losses++ < lost_requests_max) weight += weight_of_novelty;
                continue;
            }
            const std::string kind = kind_of_request(run_, each);
            const bool is_unknown = !passing_counts.contains(kind) && each.number > first_fault_;
            // Each pair of replicas may exchange the same new request.
            if (!passing.events.empty() && is_unknown && novelties.insert(each.request).second)
                weight += each.is_heartbeat ? weight_of_novelty / 2 : weight_of_novelty;
        }
    }

    [[nodiscard]] std::vector<std::size_t> select() {
        constexpr std::size_t events_max = 32;
        const std::size_t events_min = is_of_disk_ ? 0 : 22;
        constexpr int weight_per_repeat = 45;
        std::map<std::pair<std::string, std::uint32_t>, int> repeats;
        std::vector<std::size_t> candidates;
        for (std::size_t number = 1; number < weights_.size(); ++number) {
            if (run_[number].named) weights_[number] += weight_of_violation;
            if (weights_[number] >= weight_min) candidates.push_back(number);
        }
        std::set<std::size_t> chosen;
        while (chosen.size() < events_max && !candidates.empty()) {
            const std::size_t best =
                *std::ranges::max_element(candidates, {}, [&](auto it) { return weights_[it]; });
            chosen.insert(best);
            std::erase_if(candidates, [&](std::size_t it) {
                if (run_[it].kind == run_[best].kind && run_[it].request == run_[best].request &&
                    (!run_[it].request.empty() || run_[it].text == run_[best].text))
                    weights_[it] -= weight_per_repeat * (run_[it].is_heartbeat ? 2 : 1);
                return it == best || weights_[it] < weight_min;
            });
        }
        // A short story has room for all that was said last, such as both halves of a race.
        for (std::size_t number = last_; number > 0 && chosen.size() < events_min; --number) {
            const timeline_event& each = run_[number];
            if (is_request(each) && !each.is_heartbeat && !is_background_[number] &&
                repeats[series_of(run_, each)]++ < alike_requests_max)
                chosen.insert(number);
        }
        // A reply says little without its request.
        for (const std::size_t number : std::set(chosen)) {
            if (const auto request = request_of(run_[number])) chosen.insert(*request);
        }
        return {chosen.begin(), chosen.end()};
    }

   private:
    /// For a reply, the latest request in the opposite direction of its connection.
    [[nodiscard]] std::optional<std::size_t> request_of(const timeline_event& reply) const {
        if (!is_request(reply) || !reply.is_reply || reply.is_heartbeat) return std::nullopt;
        for (std::size_t number = reply.origin; number > 0; --number) {
            const timeline_event& each = run_[number];
            if (is_request(each) && each.kind == event_kind::deliver && !each.is_reply &&
                each.from == reply.to && each.to == reply.from &&
                each.connection == reply.connection)
                return number;
        }
        return std::nullopt;
    }

    void weigh_faults() {
        using enum event_kind;
        bool is_active = false;  // a fault has begun that only the end of the steps may end
        std::set<std::string> disk_effects;
        std::map<std::size_t, time_point> kills;  // the latest of each column
        for (const timeline_event& each : run_.events) {
            if (each.number > last_) break;
            // One fault takes one line.
            if (each.kind == disk_fault && !disk_effects.insert(each.sentence()).second) continue;
            if (const auto kill = kills.find(each.column);
                each.kind == note && kill != kills.end() && kill->second == each.at) {
                kills.erase(kill);
                continue;
            }
            if (each.reason == "kill" && each.subject) kills[*each.subject] = each.at;
            const bool is_effect = is_one_of(each.kind, crash, restart, pause, resume, disk_fault);
            const bool is_first_start = first_fault_ == 0 && each.at == time_point{};
            const bool is_note =
                each.kind == note && !each.minor && !each.clause.empty() && !is_first_start;
            if (is_note && first_fault_ != 0 && !each.named) weigh_surroundings(each, each.column);
            if (is_note && first_fault_ != 0) weights_[each.number] += weight_near_fault;
            if (is_note) weights_[each.number] += weight_min + values_.weight_of(each.clause);
            if (each.minor || (each.kind != fault && !is_effect)) continue;
            if (first_fault_ == 0) first_fault_ = each.number;
            const bool is_end = each.reason == "resolve_all";
            const bool ends_by_itself = each.reason == "stall" || each.kind == disk_fault;
            if (std::exchange(is_active, !is_end && !each.restarts_at_once &&
                                             (is_active || !ends_by_itself)) ||
                !is_end)
                weights_[each.number] = is_end ? weight_near_fault : weight_of_fault;
            // The paragraphs cite a power loss by its first event, which then stands for both.
            const bool is_joined_restart = each.kind == restart && !each.clause.empty();
            if (is_joined_restart || each.reason == "stall") weights_[each.number] = 0;
            if (is_effect || each.subject)
                weigh_surroundings(each, each.subject.value_or(each.column));
        }
    }

    /// The requests and syncs of the node just before a fault, and its first requests after it.
    void weigh_surroundings(const timeline_event& fault, std::size_t column) {
        constexpr int step = 45;
        const auto weigh = [&](std::size_t number, int& weight, int& sync_weight) {
            const timeline_event& each = run_[number];
            const bool is_sync =
                each.kind == event_kind::disk && each.column == column && each.reason == "sync";
            const bool is_own = is_request(each) && !is_background_[number] && !each.is_heartbeat &&
                                involves(each, column);
            if (!is_own && !is_sync) return;
            int& left = is_sync ? sync_weight : weight;
            weights_[number] = std::max(weights_[number], left);
            left -= is_of_disk_ ? weight_near_fault : is_sync ? 2 * step : step;
        };
        int weight = weight_near_fault;
        int sync_weight = weight_near_fault;
        for (std::size_t number = fault.number - 1; number > 0 && weight > 0; --number) {
            if (fault.at - run_[number].at > 1s) break;
            if (fault.at - run_[number].at > 50ms) sync_weight = 0;
            weigh(number, weight, sync_weight);
        }
        weight = weight_near_fault - step;
        sync_weight = 0;
        for (std::size_t number = fault.number + 1; number <= last_ && weight > 0; ++number)
            weigh(number, weight, sync_weight);
    }

    /// The last requests of the event's node, or of its sender if it is a request itself.
    void weigh_last_requests(const timeline_event& event, std::optional<duration> age_max,
                             int count) {
        const std::size_t column = is_request(event) ? event.from : event.column;
        for (std::size_t number = event.number - 1; number > 0 && count > 0; --number) {
            const timeline_event& each = run_[number];
            if (age_max && event.at - each.at > *age_max) break;
            if (!is_request(each) || each.is_heartbeat || !involves(each, column)) continue;
            weights_[number] = std::max(weights_[number], weight_within_operation);
            --count;
        }
    }

    /// The requests of a cited operation, and those that its server makes in the meantime.
    void weigh_operations(const citation& cited) {
        constexpr std::size_t operations_max = 6;
        constexpr int requests_max = 8;
        for (const std::uint64_t index :
             std::span(cited.operations).first(std::min(cited.operations.size(), operations_max))) {
            const auto [call, response] = run_.operation_ends[index];
            if (call == 0) continue;
            weights_[call] += weight_of_operation;
            std::set<std::size_t> columns{run_[call].column};
            int count = 0;
            for (std::size_t number = call; number < response && count < requests_max; ++number) {
                const timeline_event& each = run_[number];
                const bool is_its = columns.contains(each.from) &&
                                    (each.to < run_.first_client || each.to == run_[call].column);
                if (!is_request(each) || !is_its || each.is_heartbeat) continue;
                columns.insert(each.to);
                weights_[number] += weight_within_operation;
                ++count;
            }
        }
    }

    const timeline& run_;
    const story_values& values_;
    std::vector<int> weights_;  // by event
    std::size_t last_ = 0;      // nothing later can have caused the violation
    std::size_t first_fault_ = 0;
    bool is_of_disk_;
    std::vector<bool> is_background_ = background_requests(run_);
};

/// Something that is never sent has no event, although it is often the cause.
std::string missing_requests(const timeline& run, const timeline& passing,
                             const story_values& values, time_point first_fault) {
    constexpr std::size_t listed_max = 4;
    constexpr std::size_t request_bytes_max = 90;
    std::map<std::string, int> kinds = delivery_counts(run, first_fault);
    std::map<std::string, int> contents;
    for (const timeline_event& each : run.events) {
        if (is_request(each) && each.kind == event_kind::deliver)
            ++contents[route_of(run, each) + " " + each.content];
    }
    std::map<std::string, int> passing_kinds = delivery_counts(passing, first_fault);
    std::vector<std::pair<int, std::string>> missing;
    std::set<std::pair<std::string, std::uint32_t>> listed;
    for (const timeline_event& each : passing.events) {
        if (!is_request(each) || each.kind != event_kind::deliver || each.is_heartbeat) continue;
        if (each.at < first_fault) continue;
        if (each.at > run.events.back().at) break;
        const std::string text = route_of(passing, each) + " " + each.content;
        const std::string kind = kind_of_request(passing, each);
        if (--contents[text] >= 0 || passing_kinds[kind] <= kinds[kind] || each.is_reply ||
            !listed.insert(series_of(passing, each)).second)
            continue;
        // If such requests are only fewer, one of them matters only if it has a telling value.
        if (kinds[kind] != 0 && values.weight_of(each.content) == 0) continue;
        missing.emplace_back(values.weight_of(each.content),
                             "`" + clipped(text, request_bytes_max) + "`");
    }
    std::ranges::stable_sort(missing, std::greater{}, &std::pair<int, std::string>::first);
    missing.resize(std::min(missing.size(), listed_max));
    if (missing.empty()) return "";
    return "Requests that only the passing run has: " +
           joined_names(missing, &std::pair<int, std::string>::second) + ".";
}

/// A program that waits without a timeout has no further events either.
std::vector<std::string> silence_paragraphs(const timeline& run, const timeline& passing,
                                            std::size_t first_fault) {
    constexpr duration silence_min = 5s;
    constexpr std::size_t request_bytes_max = 90;
    std::map<std::size_t, const timeline_event*> last_requests;  // by the column of either end
    for (const timeline_event& each : run.events) {
        if (!is_request(each) || each.kind != event_kind::deliver) continue;
        last_requests[each.from] = last_requests[each.to] = &each;
    }
    std::vector<std::string> paragraphs;
    for (const auto& [column, last] : last_requests) {
        const std::string& name = run.columns[column].name;
        const auto is_later = [&, last = last](const timeline_event& it) {
            return is_request(it) && passing.columns[it.from].name == name && it.at > last->at;
        };
        const duration silence = run.events.back().at - last->at;
        if (first_fault == 0 || last->from != column || last->is_reply || silence < silence_min ||
            std::ranges::none_of(passing.events, is_later))
            continue;
        paragraphs.push_back(name + " sends `" + clipped(last->content, request_bytes_max) +
                             "` to " + run.columns[last->to].name + " at event " +
                             std::to_string(last->number) +
                             ". It gets no reply, and sends nothing in the remaining " +
                             to_text(std::chrono::floor<std::chrono::seconds>(silence)) + ".");
    }
    return paragraphs;
}

/// For a trial that is too large for a file_log.
std::vector<std::string> unsynced_paragraphs(const outcome& result, const name_map& hosts) {
    constexpr std::size_t files_max = 4;
    std::map<std::pair<time_point, std::string>, std::vector<std::string>> by_crash;
    for (const unsynced_file& each : result.unsynced) {
        std::string name = each.file;
        std::ranges::replace(name, ':', '/');
        name = legible(masked_output(name));
        std::string text =
            each.bytes != 0
                ? counted(each.bytes, "byte") + " of " + name + (each.bytes == 1 ? " was" : " were")
                : counted(each.changes, "change") + " to the name or size of " + name +
                      (each.changes == 1 ? " was" : " were");
        text += each.is_partly_kept ? " never synced, while other unsynced ones reached the disk"
                                    : " never synced";
        if (each.bytes + each.changes != 0)
            by_crash[{each.at, host_name(hosts, each.node)}].push_back(std::move(text));
    }
    std::vector<std::string> paragraphs;
    std::map<std::string, std::string> first_hosts;  // by what they have lost
    for (auto& [crash, files] : by_crash) {
        if (files.size() > files_max) {
            const std::string others = "more in " + counted(files.size() - files_max, "other file");
            files.resize(files_max);
            files.push_back(others);
        }
        const auto [first, is_new] = first_hosts.try_emplace(joined(files, "; "), crash.second);
        paragraphs.push_back("The disk of " + crash.second + " loses data at " +
                             format_ms(crash.first.time_since_epoch()) + ": " +
                             (is_new ? first->first : "the same as " + first->second) + ".");
    }
    return paragraphs;
}

std::string story_sentence(const timeline& run, const timeline_event& event) {
    if (event.restarts_at_once) return event.sentence() + " and restarts";
    if (was_answered_before_fault(run, event))
        return event.sentence() + " (answered before the fault)";
    if (!is_request(event)) return event.clause.empty() ? event.sentence() : event.clause;
    const char* const fate = event.kind == event_kind::drop ? " LOST: "
                             : event.arrow == "late"        ? " LATE: "
                                                            : ": ";
    const std::string connection =
        event.connection == 0 ? "" : "[" + std::to_string(event.connection) + "] ";
    return connection + route_of(run, event) + fate + event.content;
}

void merge_into(std::vector<std::size_t>& ascending, const std::vector<std::size_t>& more) {
    std::set<std::size_t> all(ascending.begin(), ascending.end());
    all.insert(more.begin(), more.end());
    ascending.assign(all.begin(), all.end());
}

}  // namespace

program_story tell_story(const timeline& run, const outcome& result, const timeline& passing,
                         const disk_story& disks, const name_map& hosts) {
    const story_values values(run, result);
    event_selector events(run, result, values, disks);
    events.weigh_requests(passing);
    program_story story{
        events.select(), select_lines(run, result, passing, values, events.first_fault()),
        disks.log || disks.power_loss.fails_without_loss ? std::vector<std::string>{}
                                                         : unsynced_paragraphs(result, hosts)};
    std::ranges::move(disk_paragraphs(disks, hosts), std::back_inserter(story.paragraphs));
    for (const std::size_t index : telling_calls(disks)) {
        const disk_call& call = disks.log->calls[index];
        if (call.is_site()) continue;
        story.reads.push_back({.events_before = call.event,
                               .at = run[call.event].at,
                               .column = run[call.event].column,
                               .text = subject_text(call, hosts) + " " + action_text(call) +
                                       function_text(*disks.log, call)});
    }
    if (result.violation && result.violation->property == "history") {
        story.paragraphs.emplace_back(
            "A `process` is a client, and a `line` is a call or an answer in their history.");
    }
    if (disks.is_conclusive) return story;
    story.clues =
        clues_in(run, passing, {.first = events.first_fault(), .last = events.last_cause()});
    for (const story_clue& each : story.clues) {
        story.paragraphs.push_back(each.text);
        merge_into(story.events, each.events);
        merge_into(story.lines, each.lines);
    }
    std::ranges::move(silence_paragraphs(run, passing, events.first_fault()),
                      std::back_inserter(story.paragraphs));
    const time_point first_fault =
        events.first_fault() == 0 ? time_point{} : run[events.first_fault()].at;
    if (std::string text = missing_requests(run, passing, values, first_fault); !text.empty())
        story.paragraphs.push_back(std::move(text));
    return story;
}

void follow_connection(program_story& story, const timeline& run, std::uint32_t connection) {
    std::uint32_t count = 0;
    story.events.clear();
    for (const timeline_event& each : run.events) {
        count = std::max(count, each.connection);
        const bool is_fault = each.fault && !each.minor && each.connection == 0;
        if (is_fault || each.named || (is_request(each) && each.connection == connection))
            story.events.push_back(each.number);
    }
    if (count == 0) throw failure("--connection: the trial has no TCP connection between machines");
    if (connection > count)
        throw failure("--connection: expected a number from 1 to " + std::to_string(count));
    story.lines.clear();
    story.reads.clear();
    story.heading = "Requests of connection " + std::to_string(connection) +
                    " (! fault, > matches the violation)";
}

std::vector<story_row> rows_of(const timeline& run, const program_story& story) {
    std::vector<story_row> rows;
    auto line = story.lines.begin();
    auto read = story.reads.begin();
    const auto add_reads_before = [&](std::size_t number) {
        for (; read != story.reads.end() && read->events_before < number; ++read)
            rows.push_back({.time = read->at, .column = read->column, .text = read->text});
    };
    const auto add_lines_before = [&](std::size_t number) {
        for (; line != story.lines.end() && run.lines[*line].events_before < number; ++line) {
            const timeline_line& each = run.lines[*line];
            add_reads_before(each.events_before + 1);
            std::string words(without_timestamp(each.text));
            if (words.starts_with("\\t")) words.replace(0, 2, "  ");
            rows.push_back({.is_printed = true,
                            .time = each.at,
                            .column = each.column,
                            .text = run.columns[each.column].name + ": " + words});
        }
        add_reads_before(number);
    };
    for (const std::size_t number : story.events) {
        const timeline_event& event = run[number];
        add_lines_before(number);
        rows.push_back({.event = number,
                        .time = event.at,
                        .column = event.column,
                        .text = story_sentence(run, event)});
    }
    add_lines_before(SIZE_MAX);
    return rows;
}

std::string format_story(const timeline& run, const program_story& story, std::size_t columns) {
    constexpr std::size_t rows_max = 3;  // for one event
    constexpr int decimals = 3;
    if (story.events.empty()) return "";
    const auto seconds_of = [](time_point time) {
        return with_decimals(std::chrono::duration<double>(time.time_since_epoch()).count(),
                             decimals) +
               "s";
    };
    const std::size_t time_width = seconds_of(run.events.back().at).size() + 1;
    const std::size_t number_width = std::to_string(story.events.back()).size() + 1;
    std::string text;
    const auto add = [&](std::string margin, time_point time, const std::string& words) {
        margin += padded(seconds_of(time), time_width);
        const std::size_t width = columns - margin.size();
        std::string rest = clipped(words, rows_max * width - 2 * rows_max * decimals);
        for (std::size_t indent = 0; !rest.empty(); indent = 2) {
            std::size_t end =
                rest.size() + indent <= width ? rest.size() : rest.rfind(' ', width - indent);
            if (end == std::string::npos || end == 0 || (end < width / 2 && end != rest.size()))
                end = clipped(rest, width - indent).size() - std::string_view("...").size();
            text += std::exchange(margin, std::string(margin.size(), ' ')) +
                    std::string(indent, ' ') + rest.substr(0, end) + "\n";
            rest.erase(0, rest.find_first_not_of(' ', end));
        }
    };
    for (const story_row& row : rows_of(run, story)) {
        if (row.event == 0) {
            add((row.is_printed ? "| " : "  ") + std::string(number_width, ' '), row.time,
                row.text);
            continue;
        }
        const timeline_event& event = run[row.event];
        // The note that follows a stall stands for it.
        const bool is_stall =
            row.event > 1 && run[row.event - 1].reason == "stall" && event.kind == event_kind::note;
        add((event.named               ? "> "
             : event.fault || is_stall ? "! "
                                       : "  ") +
                padded(std::to_string(row.event), number_width),
            row.time, row.text + (event.site.empty() ? "" : " (" + event.site + ")"));
    }
    return text;
}

}  // namespace partita::engine
