// Puts the events of a file in order and pairs invocations with responses.

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/text/utf8.hpp>

#include "events.hpp"
#include "report.hpp"

namespace partita {
namespace detail {
namespace {

using event_list = std::vector<history_event*>;

// ---- order -------------------------------------------------------------------------------------

/// Removes `info` events that are not responses, such as phase markers. A response of that type
/// without a time, as Jepsen writes some, gets the time of its invocation.
event_list client_events(std::deque<history_event>& all) {
    std::set<std::string_view> functions;
    std::set<history_value> clients;
    for (const history_event& each : all) {
        if (each.type == event_type::info) continue;
        functions.insert(each.function);
        clients.insert(each.process);
    }
    event_list events;
    std::map<history_value, std::optional<long double>> latest;
    for (history_event& each : all) {
        if (each.type == event_type::info) {
            const bool is_operation =
                each.function.empty()
                    ? each.value.list() != nullptr || clients.contains(each.process)
                    : functions.contains(each.function) || is_model_function(each.function);
            if (!is_operation) continue;
            if (!each.time) each.time = latest[each.process];
        }
        latest[each.process] = each.time;
        events.push_back(&each);
    }
    return events;
}

/// If clients are numbered, removes each named process that calls neither their functions nor those
/// of a model: it injects faults.
void remove_fault_processes(event_list& events, history_file& file) {
    std::set<std::string_view> functions;
    for (const history_event* each : events) {
        if (each->process.number() != nullptr) functions.insert(each->function);
    }
    if (functions.empty()) return;
    std::map<history_value, bool> is_client;
    for (const history_event* each : events) {
        is_client[each->process] |= each->process.text() == nullptr || !each->key.nothing() ||
                                    each->function.empty() || functions.contains(each->function) ||
                                    is_model_function(each->function);
    }
    std::erase_if(events, [&](const auto* it) { return !is_client.at(it->process); });
    for (const auto& [process, is_kept] : is_client) {
        if (!is_kept)
            file.notes.push_back("process " + to_text(process) +
                                 " is skipped: it calls no function of a client");
    }
}

/// Returns an error for the first event whose field is less than that of an earlier event.
template <typename Field>
std::optional<history_error> find_descent(const event_list& events, Field field) {
    const history_event* previous = nullptr;
    for (const history_event* each : events) {
        if (!(each->*field)) continue;
        if (previous != nullptr && each->*field < previous->*field) {
            return history_error{each->line, "line " + std::to_string(each->line) +
                                                 " is earlier than line " +
                                                 std::to_string(previous->line)};
        }
        previous = each;
    }
    return std::nullopt;
}

/// Sorts by index if those are unique, then by time. Returns what decided the order.
std::string_view sort_events(event_list& events) {
    const auto untimed = std::ranges::find_if(events, [](const auto* it) { return !it->time; });
    const history_event* const without_time = untimed == events.end() ? nullptr : *untimed;
    std::string_view order = "line";
    if (auto descent = find_descent(events, &history_event::index)) {
        event_list sorted = events;
        std::ranges::stable_sort(sorted, {}, &history_event::index);
        if (sorted.front()->index &&
            std::ranges::adjacent_find(sorted, {}, &history_event::index) == sorted.end()) {
            events = std::move(sorted);
            order = "index";
        } else if (without_time != nullptr) {
            throw history_error{
                descent->line,
                descent->reason +
                    ": expected a time or a unique index in every event (or use --line-order)"};
        }
    }
    const auto descent = find_descent(events, &history_event::time);
    if (without_time != nullptr) {
        if (!descent ||
            std::ranges::all_of(events, [](const auto* it) { return it->index.has_value(); }))
            return order;
        throw history_error{descent->line, descent->reason + ", and line " +
                                               std::to_string(without_time->line) +
                                               " has no time to sort it by (or use --line-order)"};
    }
    if (!descent && std::ranges::none_of(events, &history_event::is_whole)) return order;
    std::ranges::stable_sort(events, {}, &history_event::time);
    return "time";
}

// ---- pairs -------------------------------------------------------------------------------------

/// A response that only repeats the argument has no result.
void take_result(client_operation& operation, history_event& response) {
    const bool repeats = response.value == operation.argument;
    if (response.result) {
        operation.result = std::move(*response.result);
    } else if (!repeats || operation.function == "txn" || is_query(operation.function)) {
        operation.result = std::move(response.value);
    }
}

class history_builder {
   public:
    history_builder(event_list events, history_file& file)
        : events_(std::move(events)), file_(file), operations_(file.operations) {}

    void build() {
        std::size_t invocations = 0;
        for (const history_event* each : events_) {
            if (each->process.nothing() != events_.front()->process.nothing())
                throw history_error{(each->process.nothing() ? each : events_.front())->line,
                                    "expected a process"};
            client& owner = clients_[each->process];
            if (each->type != event_type::invoke) continue;
            ++invocations;
            owner.first_invocation = std::min(owner.first_invocation, each->record);
        }
        for (auto& [name, each] : clients_)
            each.number = name.number() ? *name.number() : unused_number();
        operations_.reserve(invocations == 0 ? events_.size() : invocations + clients_.size());
        for (auto first = events_.begin(); first != events_.end();) {
            const auto last = std::find_if(first + 1, events_.end(), [&](const auto* it) {
                return file_.order != "time" || it->time != (*first)->time;
            });
            add_simultaneous({first, last});
            first = last;
        }
        number_positions();
        add_notes();
    }

   private:
    struct client {
        std::int64_t number = 0;
        std::size_t first_invocation = SIZE_MAX;  ///< its record
        std::size_t open = absent;
        std::uint64_t idle_since = 0;  ///< the position of its last response
    };

    std::int64_t unused_number() {
        while (clients_.contains(history_value{next_number_})) ++next_number_;
        return next_number_++;
    }

    /// Operations that touch in one instant are concurrent, so invocations come first. A client
    /// that invokes in the instant of a response keeps its own order; positions can express that
    /// for one client per instant only.
    void add_simultaneous(std::span<history_event*> events) {
        const std::size_t size = events.size();
        std::set<history_value> responders;
        const history_value* ordered_client = nullptr;
        if (size > 1) {
            // Whole operations end before the next begins, in whichever order they were written.
            std::stable_partition(events.begin(), events.end(), [&](const auto* it) {
                return open_records_.contains(it->record);
            });
            for (const history_event* each : events) {
                if (each->type != event_type::invoke) {
                    responders.insert(each->process);
                } else if (responders.contains(each->process) &&
                           !(each->is_whole && each->process.nothing())) {
                    if (ordered_client == nullptr) ordered_client = &each->process;
                    if (*ordered_client != each->process) ++ties_;
                }
            }
        }
        for (std::size_t index = 0; index < size; ++index) {
            history_event& event = *events[index];
            const bool invokes = event.type == event_type::invoke;
            std::size_t phase = invokes ? 0 : 2;
            if (ordered_client != nullptr && event.process == *ordered_client) phase = 1;
            // Odd positions are for invocations that the file does not have.
            const std::uint64_t position = 2 * (position_ + phase * size + index + 1);
            if (invokes) {
                invoke(event, position);
            } else {
                respond(event, position);
            }
        }
        position_ += 3 * size;
    }

    static std::string process_text(const history_event& event) {
        return event.process.nothing() ? "the client" : "process " + to_text(event.process);
    }

    void invoke(history_event& event, std::uint64_t position) {
        client& owner = clients_.at(event.process);
        const bool is_busy = owner.open != absent;
        if (is_busy && !event.is_whole) {
            throw history_error{
                event.line,
                process_text(event) + " still has an open invocation from line " +
                    std::to_string(operations_[owner.open].line) +
                    (event.process.nothing() ? ": operations that overlap need a process" : "")};
        }
        const history_values* const list = event.value.list();
        const bool is_transaction =
            list != nullptr && (list->empty() || list->front().list() != nullptr);
        if (event.function.empty() && !is_transaction)
            throw history_error{event.line, "expected a function f"};
        const bool is_alone = event.is_whole && (is_busy || event.process.nothing());
        if (event.is_whole) open_records_[event.record] = operations_.size();
        if (!is_alone) owner.open = operations_.size();
        client_operation& operation = operations_.emplace_back();
        operation.process = is_alone ? unused_number() : owner.number;
        if (!event.process.nothing() && event.process != history_value{operation.process})
            operation.client =
                event.process.text() ? *event.process.text() : to_text(event.process);
        operation.function = event.function.empty() ? "txn" : event.function;
        operation.key = std::move(event.key);
        operation.argument = std::move(event.value);
        operation.invoked = position;
        operation.line = event.line;
        positions_.push_back(position);
    }

    void respond(history_event& event, std::uint64_t position) {
        client& owner = clients_.at(event.process);
        if (!event.is_whole && owner.open == absent) {
            if (owner.first_invocation < event.record) {
                throw history_error{event.line, "a response of " + process_text(event) +
                                                    ", which has no open invocation" +
                                                    (file_.order == "time" ? " at that time" : "")};
            }
            history_event invocation = event;
            if (is_query(event.function) && !event.result) invocation.value = {};
            invoke(invocation, owner.idle_since + 1);
            ++file_.uninvoked;
        }
        const std::size_t index =
            event.is_whole ? open_records_.extract(event.record).mapped() : owner.open;
        if (owner.open == index) owner.open = absent;
        owner.idle_since = position;
        positions_.push_back(position);
        client_operation& operation = operations_[index];
        const auto mismatch = [&](const std::string& response, const std::string& invocation) {
            return history_error{event.line, "a response " + response + ", but " +
                                                 process_text(event) + " invoked " + invocation +
                                                 " on line " + std::to_string(operation.line)};
        };
        if (!event.function.empty() && operation.function != event.function)
            throw mismatch("to " + json_quoted(event.function), json_quoted(operation.function));
        if (operation.key.nothing()) operation.key = event.key;
        if (!event.key.nothing() && event.key != operation.key)
            throw mismatch("for key " + to_text(event.key), "it for key " + to_text(operation.key));
        operation.response_line = event.line;
        if (event.type == event_type::info) return;
        operation.responded = position;
        operation.outcome = event.type == event_type::ok ? response_kind::ok : response_kind::fail;
        take_result(operation, event);
    }

    /// Closes the gaps between positions.
    void number_positions() {
        std::ranges::sort(positions_);
        const auto rank = [&](std::uint64_t position) {
            return static_cast<std::uint64_t>(std::ranges::upper_bound(positions_, position) -
                                              positions_.begin());
        };
        for (client_operation& each : operations_) {
            each.invoked = rank(each.invoked);
            if (each.responded != client_operation::never) each.responded = rank(each.responded);
        }
        if (!std::ranges::is_sorted(operations_, {}, &client_operation::invoked))
            std::ranges::stable_sort(operations_, {}, &client_operation::invoked);
    }

    void add_notes() {
        if (file_.uninvoked != 0) {
            file_.notes.push_back(counted(file_.uninvoked, "response") +
                                  " without an invocation: such an operation may have begun at any "
                                  "time after the previous one of its process");
        }
        if (ties_ != 0) {
            file_.notes.push_back(
                "the clock is too coarse for " + counted(ties_, "operation") +
                ": in real time, each counts as concurrent with the previous one of its process");
        }
    }

    event_list events_;
    history_file& file_;
    client_history& operations_;
    std::map<history_value, client> clients_;
    std::map<std::size_t, std::size_t> open_records_;  // whole operations that have begun
    std::vector<std::uint64_t> positions_;
    std::uint64_t position_ = 0;
    std::int64_t next_number_ = 0;
    std::size_t ties_ = 0;
};

history_file read_file(std::string_view text, const history_options& options) {
    if (text.size() > options.bounds.bytes_max)
        throw history_error{1, "more than " + std::to_string(options.bounds.bytes_max) + " bytes"};
    history_file file;
    std::deque<history_event> all = read_events(without_mark(text), options, file);
    event_list events = client_events(all);
    remove_fault_processes(events, file);
    file.skipped += all.size() - events.size();
    if (events.size() > 2 && events.back()->line == 1) {
        for (history_event* each : events) each->line = each->record;
        file.notes.emplace_back("the file is one line: line N means its Nth record");
    }
    file.order = sort_events(events);
    if (file.order != "line" && !events.front()->is_whole)
        file.notes.push_back("events were sorted by " + std::string(file.order) +
                             "; --line-order keeps the order of lines");
    history_builder(std::move(events), file).build();
    return file;
}

}  // namespace
}  // namespace detail

result<history_file> read_history(std::string_view text, std::string_view source,
                                  const history_options& options) {
    constexpr std::size_t reason_bytes_max = 400;  // it may quote a long value
    try {
        return detail::read_file(text, options);
    } catch (const detail::history_error& refusal) {
        auto problem = fail(error_code::bad_input,
                            std::string(source) + ":" + std::to_string(refusal.line) + ": " +
                                refusal.reason.substr(0, reason_bytes_max) +
                                (refusal.reason.size() > reason_bytes_max ? "..." : ""));
        problem.value().index = refusal.line - 1;
        return problem;
    }
}

result<client_history> parse_history(std::string_view text, std::string_view source,
                                     const history_options& options) {
    return read_history(text, source, options).map([](history_file&& it) {
        return std::move(it.operations);
    });
}

history_form form_of(std::string_view text) {
    constexpr std::size_t sample_bytes = std::size_t{1} << 20;
    text = without_mark(text).substr(0, sample_bytes);
    const auto character_from = [&](std::size_t offset) {
        offset = text.find_first_not_of(" \t\r\n,[(", offset);
        return offset == std::string_view::npos ? '\0' : text[offset];
    };
    const char first = character_from(0);
    if (first != '{' && first != ';' && text.find('\0') == text.npos &&
        detail::has_log_records(text))
        return history_form::log;
    const char first_key = character_from(std::min(text.find('{'), text.size()) + 1);
    const bool is_edn = first == ';' || first_key == ':' || (first == '#' && first_key != '"');
    return is_edn ? history_form::edn : history_form::json_lines;
}

}  // namespace partita
