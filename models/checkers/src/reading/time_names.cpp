#include "time_names.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <partita/text/decimal.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/number.hpp>

#include "records.hpp"

namespace partita::detail {
namespace {

const plain_names start_words{"start",  "started", "begin",      "began", "call",  "called",
                              "invoke", "invoked", "invocation", "inv",   "issued"};
const plain_names end_words{"end",      "ended",     "return",     "returned", "ret",
                            "complete", "completed", "completion", "finish",   "finished",
                            "stop",     "stopped",   "responded"};
// These also name messages and nodes, so they need a word for time next to them.
const plain_names request_words{"request", "requested", "req",   "send",   "sent",
                                "submit",  "submitted", "issue", "before", "from"};
const plain_names reply_words{"response", "resp", "reply", "replied", "receive",
                              "received", "recv", "ack",   "acked",   "done",
                              "after",    "to",   "until"};
const plain_names clock_words{"time", "timestamp", "stamp", "ts",       "t",    "at",
                              "when", "unix",      "epoch", "utc",      "mono", "monotonic",
                              "wall", "wallclock", "date",  "datetime", "now",  "instant"};
const plain_names filler_words{"op", "operation", "event", "in", "real", "clock"};
const plain_names other_time_words{"clock", "tick",     "ticks",  "times", "timing",
                                   "span",  "interval", "window", "t2"};
const plain_names duration_words{"duration", "dur", "latency", "elapsed", "took", "rtt"};
const plain_names setting_words{"timeout", "ttl",   "deadline", "expires", "expiry",
                                "lease",   "delay", "backoff",  "sleep"};

struct time_unit {
    std::int64_t nanoseconds;
    std::array<std::string_view, 6> words;
};
constexpr std::array<time_unit, 4> time_units{{
    {1, {"ns", "nsec", "nano", "nanos", "nanosecond", "nanoseconds"}},
    {1'000, {"us", "usec", "micro", "micros", "microsecond", "microseconds"}},
    {1'000'000, {"ms", "msec", "milli", "millis", "millisecond", "milliseconds"}},
    {1'000'000'000, {"s", "sec", "secs", "second", "seconds"}},
}};

std::int64_t unit_named(std::string_view word) {
    for (const time_unit& each : time_units) {
        if (std::ranges::count(each.words, word) != 0) return each.nanoseconds;
    }
    return 0;
}

bool is_time_word(std::string_view word) {
    return unit_named(word) != 0 || is_among(word, clock_words);
}

bool is_role_word(std::string_view word) {
    return std::ranges::any_of(std::array{start_words, end_words, request_words, reply_words},
                               [&](plain_names it) { return is_among(word, it); });
}

/// Splits `starttimems` into its words. Appends any other word as it is, such as `calls`.
void append_words(std::string_view joined, std::vector<std::string>& words) {
    constexpr std::size_t letters_min = 2;
    std::vector<std::string> parts;
    std::string_view rest = joined;
    for (std::size_t size = rest.size(); size >= letters_min;) {
        const std::string_view part = rest.substr(0, size--);
        if (!is_time_word(part) && !is_role_word(part) && !is_among(part, duration_words)) continue;
        parts.emplace_back(part);
        rest.remove_prefix(part.size());
        size = rest.size();
    }
    if (joined.starts_with('t') && is_role_word(joined.substr(1))) {
        parts = {"t", std::string(joined.substr(1))};
    } else if (!rest.empty()) {
        parts = {std::string(joined)};
    }
    words.insert(words.end(), parts.begin(), parts.end());
}

/// The lower-case words of `start_ms`, `startMs`, `START-MS` or `startms`.
std::vector<std::string> words_of_name(std::string_view name) {
    const auto is_lower = [](char byte) { return byte >= 'a' && byte <= 'z'; };
    const auto is_upper = [](char byte) { return byte >= 'A' && byte <= 'Z'; };
    std::vector<std::string> words;
    std::string word;
    const auto end_word = [&] {
        if (!word.empty()) append_words(lower_case(std::exchange(word, {})), words);
    };
    for (const char each : name) {
        const bool is_letter = is_lower(each) || is_upper(each) || is_digit(each);
        if (!is_letter || (is_upper(each) && !word.empty() && is_lower(word.back()))) end_word();
        if (is_letter) word += each;
    }
    end_word();
    return words;
}

}  // namespace

time_name time_name_of(std::string_view name) {
    constexpr std::size_t name_bytes_max = 64;
    if (name.size() > name_bytes_max) return {};
    const std::vector<std::string> words = words_of_name(name);
    const auto count = [&](plain_names names) {
        return std::ranges::count_if(words, [&](const auto& it) { return is_among(it, names); });
    };
    time_name result;
    for (const std::string& each : words)
        result.unit_ns = std::max(result.unit_ns, unit_named(each));
    const auto times = std::ranges::count_if(words, is_time_word);
    const auto starts = count(start_words) + count({"t0"});
    const auto ends = count(end_words) + count({"t1"});
    const auto requests = count(request_words);
    const auto replies = count(reply_words);
    const auto roles = starts + ends + requests + replies;
    const bool is_understood = times + roles + count(filler_words) == std::ssize(words);
    if (is_understood && roles == 1 && (starts + ends == 1 || times > 0))
        result.role = starts + requests == 1 ? time_role::start : time_role::end;
    if (is_understood && roles == 0 && count(clock_words) > 0) result.role = time_role::instant;
    result.is_duration = count(duration_words) > 0;
    result.is_setting = count(setting_words) > 0;
    result.mentions_time = times + starts + ends + count(other_time_words) > 0 ||
                           plain_name(name).find("time") != std::string::npos;
    result.may_be_time = is_understood && roles > 0;
    return result;
}

bool looks_like_time(const time_name& name, const history_value& value) {
    if (name.is_setting || value.nothing() || std::holds_alternative<bool>(value.is)) return false;
    if (name.mentions_time || name.is_duration) return true;
    if (is_map(value)) {
        return std::ranges::any_of(*value.list(), [](const history_value& it) {
            return time_name_of(*it.list()->front().text()).role == time_role::start;
        });
    }
    const auto time = value.text() != nullptr ? parse_timestamp(*value.text()) : std::nullopt;
    if (name.may_be_time) return value.number() != nullptr || time;
    return time && !canonical_decimal(*value.text());  // a date
}

}  // namespace partita::detail
