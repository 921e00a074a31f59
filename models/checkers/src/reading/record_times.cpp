#include "record_times.hpp"

#include <partita/text/decimal.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t time_names_max = 256;  // that are remembered for one file
const std::string time_expectation = "expected a number or a date such as 2026-01-31T12:00:00.5Z";

// These take precedence over other names of their role, in this order, and must hold times.
const plain_names instant_names{"time", "timestamp", "timens"};
const plain_names start_names{"start",  "call",       "starttime", "calltime",
                              "invoke", "invoketime", "begin",     "startns"};
const plain_names end_names{"end",          "return", "endtime", "returntime", "complete",
                            "completetime", "finish", "endns",   "stop",       "ret"};

bool is_earlier(const history_value& one, const history_value& other) {
    const auto time = time_in(one);
    const auto other_time = time_in(other);
    return time && other_time ? *time < *other_time : one < other;
}

}  // namespace

std::optional<long double> time_in(const history_value& value) {
    if (value.number() != nullptr) return static_cast<long double>(*value.number());
    return value.text() != nullptr ? parse_timestamp(*value.text()) : std::nullopt;
}

void record_times::begin(history_record& record) {
    record_ = &record;
    spellings_.clear();
    names_.clear();
    for (auto& [name, value] : record.entries) {
        const auto match = known_names_.find(name);
        names_.push_back(match != known_names_.end() ? match->second : time_name_of(name));
        if (match == known_names_.end() && known_names_.size() < time_names_max)
            known_names_.emplace(name, names_.back());
        spellings_.push_back(std::exchange(name, plain_name(name)));
    }
}

std::optional<std::size_t> record_times::find(time_role role) const {
    const auto& entries = record_->entries;
    const plain_names usual_names = role == time_role::start ? start_names
                                    : role == time_role::end ? end_names
                                                             : instant_names;
    std::optional<std::size_t> match;
    for (const std::string_view name : usual_names) {
        for (std::size_t index = 0; index < entries.size(); ++index) {
            if (entries[index].first != name) continue;
            if (match) throw history_error{record_->line, spellings_[index] + ": given twice"};
            match = index;
        }
        if (match) return match;
    }
    for (std::size_t index = 0; index < entries.size(); ++index) {
        const history_value& value = entries[index].second;
        if (names_[index].role != role || !(value.nothing() || time_in(value))) continue;
        if (match) return std::nullopt;
        match = index;
    }
    return match;
}

long double record_times::take_at(std::size_t index) {
    const history_value value = std::exchange(record_->entries[index].second, {});
    const auto time = time_in(value);
    if (!time) {
        throw history_error{record_->line, spellings_[index] + ": " + time_expectation +
                                               ", found " + to_text(value)};
    }
    // Jepsen's `time` is in nanoseconds, so those can be mixed with times that have no unit.
    const std::int64_t unit_ns = names_[index].unit_ns;
    if (unit_ns == 0) without_unit_ = spellings_[index];
    if (unit_ns > 1) with_unit_ = spellings_[index];
    if (!without_unit_.empty() && !with_unit_.empty()) {
        throw history_error{record_->line, shown(with_unit_) + " has a unit and " +
                                               shown(without_unit_) +
                                               " has none: expected times in one unit"};
    }
    return unit_ns == 0 ? *time : *time * static_cast<long double>(unit_ns);
}

std::optional<long double> record_times::take(time_role role) {
    const auto index = find(role);
    if (!index || record_->entries[*index].second.nothing()) return std::nullopt;
    return take_at(*index);
}

bool record_times::may_be_version(std::size_t index, bool has_index) const {
    constexpr long double unix_time_min = 1e9;
    const auto& [name, value] = record_->entries[index];
    return names_[index].role == time_role::instant && names_[index].unit_ns == 0 &&
           !is_among(name, instant_names) && (has_index || *time_in(value) < unix_time_min);
}

std::optional<long double> record_times::take_of_event(time_role own_role, bool has_index) {
    for (const time_role role : {time_role::instant, own_role}) {
        const auto index = find(role);
        if (index && time_in(record_->entries[*index].second) && !may_be_version(*index, has_index))
            return take_at(*index);
    }
    return std::nullopt;
}

std::string record_times::unread() const {
    std::vector<std::string> names;
    for (std::size_t index = 0; index < names_.size(); ++index) {
        if (looks_like_time(names_[index], record_->entries[index].second))
            names.push_back(shown(spellings_[index]));
    }
    return joined(names);
}

void record_times::watch_order(bool is_invocation) {
    for (std::size_t index = 0; index < names_.size(); ++index) {
        const history_value& value = record_->entries[index].second;
        const std::string& name = spellings_[index];
        if (names_[index].is_duration || !looks_like_time(names_[index], value) ||
            (unread_clocks_.size() == time_names_max && !unread_clocks_.contains(name)))
            continue;
        unread_clock& clock = unread_clocks_[name];
        clock.orders_events =
            clock.orders_events || is_invocation || names_[index].role == time_role::instant;
        if (!clock.descent && is_earlier(value, clock.latest)) {
            const std::string problem =
                time_in(value)
                    ? std::string(unordered_time)
                    : ": " + time_expectation + " (or use --line-order), found " + to_text(value);
            clock.descent = {record_->line, (time_in(value) ? shown(name) : name) + problem};
        }
        clock.latest = value;
    }
}

std::vector<std::string> record_times::finish() const {
    std::vector<std::string> notes;
    for (const auto& [name, clock] : unread_clocks_) {
        if (!clock.orders_events) continue;
        if (clock.descent) throw history_error{*clock.descent};
        notes.push_back("times such as " + name + " " + to_text(clock.latest) +
                        " are ignored; they are in the order of the lines");
    }
    return notes;
}

void missing_times::add_complete(std::string unread) {
    if (complete_.size() < time_names_max) complete_.insert(std::move(unread));
}

void missing_times::add_incomplete(std::string unread, const history_error& problem) {
    if (!unread.empty() && incomplete_.size() < time_names_max)
        incomplete_.try_emplace(std::move(unread), problem);
}

void missing_times::finish() const {
    for (const auto& [unread, problem] : incomplete_) {
        if (!complete_.contains(unread)) throw history_error{problem};
    }
}

}  // namespace partita::detail
