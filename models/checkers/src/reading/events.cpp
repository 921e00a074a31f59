#include "events.hpp"

#include <algorithm>
#include <set>

#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "hidden_clocks.hpp"
#include "record_times.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t ignored_max = 20;  // names of entries
const plain_names process_names{"process", "clientid", "client", "thread"};
const plain_names function_names{"f", "op", "operation", "function"};

/// Returns the entry with the first of these names that the record has, or null.
history_value* entry(history_record& record, plain_names names) {
    history_value* match = nullptr;
    for (const std::string_view name : names) {
        for (auto& [key, value] : record.entries) {
            if (key != name) continue;
            if (match != nullptr) throw history_error{record.line, key + ": given twice"};
            match = &value;
        }
        if (match != nullptr) break;
    }
    return match;
}

history_value take_entry(history_record& record, plain_names names) {
    history_value* const value = entry(record, names);
    return value == nullptr ? history_value{} : std::exchange(*value, {});
}

[[noreturn]] void refuse_entry(std::size_t line, const std::string& expectation,
                               const history_value& value) {
    throw history_error{line, expectation + ", found " + to_text(value)};
}

std::string word_of(const history_value& value) {
    return value.text() == nullptr ? "" : plain_name(*value.text());
}

/// Unlike member(), also finds a member that is null.
bool has_member(const history_value& map, plain_names names) {
    return is_map(map) && std::ranges::any_of(*map.list(), [&](const history_value& it) {
               return is_among(word_of(it.list()->front()), names);
           });
}

std::optional<event_type> type_named(const std::string& word) {
    if (is_among(word, {"invoke", "call"})) return event_type::invoke;
    if (is_among(word, {"ok", "return", "success"})) return event_type::ok;
    if (is_among(word, {"fail", "failed"})) return event_type::fail;
    if (is_among(word, {"info", "unknown", "timeout", "error"})) return event_type::info;
    return std::nullopt;
}

/// Normalizes the functions of stock models. Others keep their spelling, for users' models.
std::string function_named(const history_value& name, std::size_t line) {
    if (name.nothing()) return {};
    if (name.text() == nullptr) refuse_entry(line, "f: expected a string", name);
    const std::string word = word_of(name);
    return is_model_function(word) ? word : *name.text();
}

/// Converts `"7"` to 7.
history_value unquoted(history_value value) {
    const auto number = value.text() ? parse_number<std::int64_t>(*value.text()) : std::nullopt;
    return number ? history_value{*number} : std::move(value);
}

/// Go's zero values: null, false, 0, an empty text or list.
bool is_zero(const history_value& value) {
    if (value.list() != nullptr) return value.list()->empty();
    if (value.text() != nullptr) return value.text()->empty();
    if (value.number() != nullptr) return *value.number() == 0;
    return value != history_value{true};
}

/// Most members of etcd's requests and responses are unused.
void erase_zero_members(history_value& value) {
    auto* const list = std::get_if<history_values>(&value.is);
    if (list == nullptr) return;
    for (history_value& each : *list) erase_zero_members(each);
    if (is_map(value))
        std::erase_if(*list, [](const auto& it) { return is_zero(it.list()->back()); });
    list->shrink_to_fit();
}

/// Porcupine leaves inputs to the model. These are the structs of its examples and their copies.
void unpack_input(const history_value& input, history_event& event) {
    history_value function = member(input, {"f", "op", "operation", "function", "type", "kind"});
    if (!member(input, {"key"}).nothing()) event.key = member(input, {"key"});
    if (const std::int64_t* const code = function.number()) {
        const bool is_register = !member(input, {"arg1"}).nothing();
        if (*code < 0 || *code > 2 || (!is_register && event.key.nothing()))
            refuse_entry(event.line, "op: expected a name such as \"get\"", function);
        const plain_names functions{"get", "put", "append", "read", "write", "cas"};
        function = {std::string(functions.begin()[*code + (is_register ? 3 : 0)])};
    }
    if (event.function.empty()) event.function = function_named(function, event.line);
    event.value = member(input, {"value", "val", "arg", "arg1"});
    if (event.function == "cas" && event.value.list() == nullptr) {
        event.value = pair_value(member(input, {"from", "old", "expected", "arg1"}),
                                 member(input, {"to", "new", "arg2", "value"}));
    }
    if (is_query(event.function)) {
        event.value = {};
    } else if (event.value.nothing() && is_among(event.function, {"put", "write"})) {
        refuse_entry(event.line, "input: expected a member \"value\"", input);
    }
}

void unpack_output(const history_value& output, history_event& event) {
    const history_value no{false};
    const history_value& success = member(output, {"ok", "success"});
    const history_value& presence = member(output, {"exists", "found"});
    if (event.function == "cas") {
        if (success.nothing()) refuse_entry(event.line, "output: expected a member \"ok\"", output);
        event.result = success;
        return;
    }
    if (!is_query(event.function) || presence == no) {
        event.result = history_value{};
    } else if (has_member(output, {"value", "val"})) {
        event.result = member(output, {"value", "val"});
    }
    // With `exists`, the struct uses `ok` for cas only.
    if (success == no && presence.nothing()) event.type = event_type::info;
}

/// The outcome of a record that is a whole operation.
event_type outcome_of(history_record& record, const history_value& output) {
    const history_value status = take_entry(record, {"status", "outcome"});
    const auto type = type_named(word_of(status));
    if (!status.nothing() && type.value_or(event_type::invoke) == event_type::invoke)
        refuse_entry(record.line, "status: expected ok, fail or info", status);
    if (type) return *type;
    if (!is_zero(member(output, {"clienterror"}))) return event_type::fail;
    for (const char* name : {"error", "err", "exception", "failed", "unknown", "timeout",
                             "partialresponse", "persisted"}) {
        for (const history_value& sign : {member(output, {name}), take_entry(record, {name})}) {
            const bool is_setting =
                std::string_view(name) == "timeout" && sign != history_value{true};
            if (!is_zero(sign) && !is_setting && !is_among(word_of(sign), {"ok", "errnokey"}))
                return event_type::info;
        }
    }
    return event_type::ok;
}

/// Turns each record into zero, one or two events.
class event_reader {
   public:
    event_reader(const history_options& options, history_file& file)
        : options_(options), file_(file) {}

    void add(history_record& record) {
        times_.begin(record);
        history_event event;
        event.line = record.line;
        event.record = ++records_;
        event.process = unquoted(take_entry(record, process_names));
        const history_value type_name = take_entry(record, {"type"});
        const auto type = type_named(word_of(type_name));
        const history_value function = take_entry(record, function_names);
        const bool has_start = times_.find(time_role::start).has_value();
        const bool has_work =
            is_model_function(word_of(function)) || is_model_function(word_of(type_name)) ||
            entry(record, {"input"}) != nullptr ||
            (has_start && (!function.nothing() || entry(record, {"value"}) != nullptr));
        const bool is_marker = !type && !has_work &&
                               (event.process.nothing() ||
                                is_among(word_of(type_name), {"log", "sleep", "phase", "marker"}));
        if (is_marker || word_of(event.process) == "nemesis") return (void)++file_.skipped;
        if (event.process.list() != nullptr)
            refuse_entry(event.line, "process: expected a whole number or a name", event.process);
        event.function = function_named(function, event.line);
        event.key = take_entry(record, {"key"});
        event.is_keyed =
            take_entry(record, {"keyed?"}) == history_value{true} || options_.keyed_values;
        event.type = type.value_or(event_type::invoke);
        if (type == event_type::invoke) invokers_.insert(event.process);
        const bool is_whole = invokers_.empty() && has_start;
        if (is_whole && !type && function.nothing()) {
            event.function = function_named(type_name, event.line);
        } else if (!type && !type_name.nothing()) {
            refuse_entry(event.line, "type: expected invoke, ok, fail or info", type_name);
        }
        if (is_whole) return add_operation(record, std::move(event));
        if (!type) {
            throw history_error{
                event.line,
                "expected a type (invoke, ok, fail, info), or start and end" + unread_times()};
        }
        add_event(record, std::move(event));
    }

    /// Call after the last record. Adds notes on what was assumed.
    std::deque<history_event> finish() {
        missing_starts_.finish();
        for (const required_entry* each : {&ends_, &arguments_, &results_}) {
            if (!each->exists && each->error) throw history_error{*each->error};
        }
        missing_ends_.finish();
        if (assumed_unknown_ != 0) {
            file_.notes.push_back("outcome unknown for " + counted(assumed_unknown_, "operation") +
                                  " with an error, \"ok\":false or no end (first on line " +
                                  std::to_string(first_assumed_unknown_) +
                                  "); `status` sets the outcome");
        }
        for (std::string& note : times_.finish()) file_.notes.push_back(std::move(note));
        hidden_clocks_.finish();
        file_.ignored.assign(ignored_.begin(), ignored_.end());
        return std::move(events_);
    }

   private:
    /// An entry that at least one record must have.
    struct required_entry {
        bool exists = false;
        std::optional<history_error> error;  ///< thrown if no record has it
    };

    /// The end of an error that names the entries of the record that may have been meant.
    [[nodiscard]] std::string unread_times() const {
        const std::string names = times_.unread();
        return names.empty() ? "" : "; not understood as times: " + names;
    }

    /// Adds a record that is an invocation or a response.
    void add_event(history_record& record, history_event event) {
        const bool is_invocation = event.type == event_type::invoke;
        event.value = take_entry(record, {"value"});
        if (entry(record, {"result"}) != nullptr) event.result = take_entry(record, {"result"});
        const history_value index = unquoted(take_entry(record, {"index"}));
        if (index.number() != nullptr && !options_.line_order) event.index = *index.number();
        if (options_.line_order) {
            if (const auto time = times_.find(time_role::instant))
                record.entries[*time].second = {};
        } else {
            event.time = times_.take_of_event(is_invocation ? time_role::start : time_role::end,
                                              event.index.has_value());
        }
        if (event.type == event_type::ok && invokers_.contains(event.process)) {
            missing_starts_.add_complete(times_.unread());
        } else if (event.type == event_type::ok) {
            check_response_alone(record);
        }
        if (!event.time && !options_.line_order) {
            times_.watch_order(is_invocation);
            if (!event.index) hidden_clocks_.add(record, times_, event.process, is_invocation);
        }
        count_value(record, event, event.result || entry(record, {"value"}) != nullptr);
        push(std::move(event));
    }

    /// An operation without an invocation may have begun at any time, which hides stale reads. That
    /// is acceptable only if its record does not tell when it began.
    void check_response_alone(const history_record& record) {
        if (const auto start = times_.find(time_role::start)) {
            throw history_error{record.line,
                                "a response with " + shown(times_.spelling(*start)) +
                                    " and no invocation: expected only whole operations, or only "
                                    "invocations and responses"};
        }
        missing_starts_.add_incomplete(
            times_.unread(),
            {record.line, "expected an invocation, or start and end" + unread_times()});
    }

    /// Writers may omit null values, but if all values are missing, the file uses another name.
    void count_value(const history_record& record, const history_event& event, bool has_value) {
        const bool is_result = event.type == event_type::ok && is_query(event.function);
        const bool is_argument = event.type == event_type::invoke &&
                                 is_among(event.function, {"write", "put", "append", "enqueue",
                                                           "push", "add", "broadcast"});
        std::vector<std::string> others;
        for (std::size_t index = 0; index < record.entries.size(); ++index) {
            if (record.entries[index].second.nothing()) continue;
            const std::string& name = times_.spelling(index);
            others.push_back(name);
            if (ignored_.size() < ignored_max) ignored_.insert(name);
        }
        if (!is_result && !is_argument) return;
        required_entry& values = is_result ? results_ : arguments_;
        values.exists = values.exists || has_value;
        if (!values.exists && !values.error && !others.empty())
            values.error = {event.line, event.function + ": expected an entry \"value\", found " +
                                            joined(others)};
    }

    void add_operation(history_record& record, history_event invocation) {
        const event_type type = std::exchange(invocation.type, event_type::invoke);
        invocation.is_whole = true;
        invocation.time = times_.take(time_role::start);
        if (!invocation.time) refuse_entry(record.line, "start: expected a time", {});
        const bool has_input = entry(record, {"input"}) != nullptr;
        const bool has_value = entry(record, {"value"}) != nullptr;
        const bool has_output = entry(record, {"output", "result"}) != nullptr;
        invocation.value = take_entry(record, {"input", "value"});
        history_value output = take_entry(record, {"output", "result"});
        const bool is_etcd = has_member(invocation.value, {"leasegrant"});
        const bool has_structs =
            has_input && !is_etcd && is_map(invocation.value) &&
            (invocation.function.empty() || !member(invocation.value, {"key", "value"}).nothing());
        if (is_etcd) {
            invocation.function = "etcd";
            erase_zero_members(invocation.value);
            erase_zero_members(output);
        }
        if (has_structs) unpack_input(std::exchange(invocation.value, {}), invocation);

        history_event response = invocation;
        response.type = type == event_type::invoke ? outcome_of(record, output) : type;
        // What a query returns may be any word.
        if (type == event_type::invoke && response.type == event_type::ok &&
            !is_query(response.function) && is_model_function(response.function) &&
            is_among(word_of(output), {"error", "timeout", "unknown"}))
            response.type = event_type::info;
        if (!has_output && !has_input && is_query(response.function) && !response.is_keyed)
            invocation.value = {};
        if (has_output) response.result = output;
        if (has_structs && is_map(output) && response.type == event_type::ok)
            unpack_output(output, response);
        if (take_entry(record, {"ok", "success"}) == history_value{false} &&
            response.type == event_type::ok) {
            response.result = history_value{false};
            if (response.function != "cas") response.type = event_type::info;
        }
        ends_.exists = ends_.exists || times_.find(time_role::end);
        if (!ends_.exists && !ends_.error && records_ > 1)
            ends_.error = {record.line, "no operation has an entry \"end\"" + unread_times()};
        response.time = times_.take(time_role::end);
        if (response.time) {
            missing_ends_.add_complete(times_.unread());
        } else if (response.type == event_type::ok) {
            missing_ends_.add_incomplete(
                times_.unread(), {record.line, "expected an entry \"end\"" + unread_times()});
        }
        if (response.time < invocation.time) {  // also if there is none
            if (response.time > 0)
                throw history_error{record.line, "the end is earlier than the start"};
            if (response.type == event_type::ok) response.type = event_type::info;
            response.time = invocation.time;
        }
        if (response.type == event_type::info && type != event_type::info &&
            assumed_unknown_++ == 0)
            first_assumed_unknown_ = record.line;
        count_value(record, invocation, has_input || has_value);
        count_value(record, response, has_output || has_value);
        push(std::move(invocation));
        push(std::move(response));
    }

    void push(history_event event) {
        if (event.is_keyed && !event.value.nothing()) {
            auto* const pair = std::get_if<history_values>(&event.value.is);
            if (pair != nullptr && pair->size() == 2) {
                history_values parts = std::move(*pair);
                event.key = std::move(parts[0]);
                event.value = std::move(parts[1]);
            } else if (event.type == event_type::invoke || event.type == event_type::ok) {
                refuse_entry(event.line, "value: expected [key, value]", event.value);
            }
        }
        events_.push_back(std::move(event));
    }

    const history_options& options_;
    history_file& file_;
    std::deque<history_event> events_;
    std::set<std::string> ignored_;  // names of entries
    std::size_t records_ = 0;
    record_times times_;
    std::set<history_value> invokers_;  // the processes that have had an invocation
    required_entry arguments_;
    required_entry results_;
    required_entry ends_;
    hidden_clocks hidden_clocks_;
    missing_times missing_starts_;
    missing_times missing_ends_;
    std::size_t assumed_unknown_ = 0;
    std::size_t first_assumed_unknown_ = 0;  // its line
};

}  // namespace

bool is_query(std::string_view function) {
    return is_among(function, {"read", "get", "dequeue", "pop", "drain", "generate"});
}

bool is_model_function(std::string_view function) {
    return is_query(function) ||
           is_among(function,
                    {"write", "put", "cas", "append", "txn", "enqueue", "push", "add", "remove",
                     "contains", "acquire", "release", "broadcast", "transfer"});
}

std::deque<history_event> read_events(std::string_view text, const history_options& options,
                                      history_file& file) {
    auto* read_records = read_json_records;
    if (options.form == history_form::edn) read_records = read_edn_records;
    if (options.form == history_form::log) read_records = read_log_records;
    event_reader reader(options, file);
    read_records(text, options.bounds, [&](history_record& it) { reader.add(it); });
    return reader.finish();
}

}  // namespace partita::detail
