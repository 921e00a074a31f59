#include "call_sweep.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>

#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t swept_calls_max = 2'000;
constexpr std::size_t swept_pairs_max = 10'000;
constexpr std::size_t swept_repeats_max = 50;  ///< of one call within one request
/// A short suite runs whole, which also shows a fault that breaks another test than its own.
constexpr std::size_t short_suite_tests_max = 8;

enum class call_sort : std::uint8_t {
    http,
    any,
    first_query,  ///< one call of another protocol for each link; they share their timeout
    background,   ///< HTTP outside of all requests, so that no check waits for the end of a hang
};

struct sweep_fault {
    std::string_view name;  ///< in the inventory
    fault_kind kind;
    std::string_view verb;
    std::string_view words;
    call_sort sort = call_sort::http;
    bool is_at_reply = false;
    bool is_lasting = false;
};

/// The first rows, which between them serve each check.
constexpr std::size_t leading_faults = 3;
/// An error that lasts must outlast the usual bound of `recovers`.
constexpr auto sweep_faults = std::to_array<sweep_fault>({
    {"500 after the effect", fault_kind::error_reply, "override", "with 500"},
    {"no reply", fault_kind::hang, "hang", ""},
    {.name = "503 for a time",
     .kind = fault_kind::error_reply,
     .verb = "reject",
     .words = "with 503 for 15m",
     .is_lasting = true},
    {"reset after the effect", fault_kind::reset, "reset", "", call_sort::any, true},
    {"reset before the effect", fault_kind::reset, "reset", "", call_sort::any},
    {"500", fault_kind::error_reply, "reject", "with 500"},
    {"503", fault_kind::error_reply, "reject", "with 503"},
    {"429", fault_kind::error_reply, "reject", "with 429"},
    {"503 after the effect", fault_kind::error_reply, "override", "with 503"},
    {.name = "429 for a time",
     .kind = fault_kind::error_reply,
     .verb = "reject",
     .words = "with 429 for 15m",
     .is_lasting = true},
    {.name = "500 for a time",
     .kind = fault_kind::error_reply,
     .verb = "reject",
     .words = "with 500 for 15m",
     .is_lasting = true},
    {"no reply to a query", fault_kind::hang, "hang", "", call_sort::first_query},
    // Unlike a hang, this ends without a reset.
    {"power loss after the effect", fault_kind::crash, "restart", "", call_sort::background, true},
});

/// A request that a service has received and not answered.
struct open_request {
    std::uint32_t connection = 0;
    std::string activity;
    std::map<std::uint64_t, std::size_t> calls{};  ///< how many it has made, by moment::series
};

duration last_fault_time(const measured_trial& trial) {
    duration last{0};
    for (const duration each : trial.deviation_times) last = std::max(last, each);
    return last;
}

/// A guess if tests run at the same time, or if a service works in the background.
std::string test_at(const std::vector<test_mark>& tests, duration time) {
    const auto next = std::ranges::upper_bound(tests, time, {}, &test_mark::time);
    return next == tests.begin() ? "" : std::prev(next)->name;
}

}  // namespace

/// The same call runs other code in another request, and so does its repetition within one.
std::vector<std::pair<std::string, call_sweep::call_place>> call_sweep::calls_in(
    const shared_trial& trial) {
    // After a fault, most repeats are retries.
    const std::size_t repeats_max = trial->schedule.deviations.empty() ? swept_repeats_max : 3;
    std::vector<std::pair<std::string, call_place>> calls;
    std::map<node_id, std::vector<open_request>> requests;
    std::map<std::pair<node_id, std::uint32_t>, std::size_t> unanswered;  // indices of `calls`
    for (const moment& each : trial->moments) {
        if (each.kind == moment_kind::output || each.connection == 0 || each.time < duration{0})
            continue;
        if (each.begins_reply && each.site.parts().is_at_send()) {
            std::erase_if(requests[each.node],
                          [&](const open_request& it) { return it.connection == each.connection; });
            if (const auto call = unanswered.extract({each.node, each.connection}))
                calls[call.mapped()].second.reply = &each;
        }
        if (!each.begins_request || !each.site.parts().is_at_receive()) continue;
        const site_class& own = trial->classes.at(each.series);
        if (each.receives_call()) {
            std::string name = own.service + ": " + own.activity;
            std::size_t repeat = 1;
            if (std::vector<open_request>& open = requests[each.peer]; !open.empty()) {
                repeat = ++open.back().calls[each.series];
                const std::size_t count = std::min(repeat, repeats_max);
                name += (count == 1 ? "" : " #" + std::to_string(count)) + ", within " +
                        open.back().activity;
            }
            unanswered[{each.node, each.connection}] = calls.size();
            calls.emplace_back(std::move(name),
                               call_place{.trial = trial,
                                          .request = &each,
                                          .repeat = repeat,
                                          .is_in_request = !requests[each.peer].empty()});
        }
        if (each.protocol == request_protocol::http)
            requests[each.node].push_back({each.connection, own.activity});
    }
    return calls;
}

bool call_sweep::suits(std::size_t fault, const call_place& place) const {
    const sweep_fault& row = sweep_faults.at(fault);
    const moment& request = *place.request;
    if (!plan_.allows(row.kind) || !plan_.covers(request.node)) return false;
    if (row.sort == call_sort::any) return !row.is_at_reply || place.reply != nullptr;
    if (row.sort == call_sort::http) return request.protocol == request_protocol::http;
    if (row.sort == call_sort::background) {
        return request.protocol == request_protocol::http && !place.is_in_request &&
               place.reply != nullptr && place.trial->schedule.deviations.empty() &&
               plan_.tolerance != 0 && plan_.sizes.at(static_cast<std::size_t>(row.kind)).empty();
    }
    return request.protocol != request_protocol::http &&
           request.protocol != request_protocol::encrypted && place.reply != nullptr &&
           !queried_.contains({request.peer, request.node});
}

std::vector<std::size_t> call_sweep::suitable_faults(const call_place& place) const {
    std::vector<std::size_t> faults;
    for (std::size_t fault = 0; fault < sweep_faults.size(); ++fault) {
        if (sweep_faults.at(fault).sort != call_sort::first_query && suits(fault, place))
            faults.push_back(fault);
    }
    return faults;
}

std::optional<std::size_t> call_sweep::add_call(const std::string& name, const call_place& place) {
    if (const auto entry = indices_.find(name); entry != indices_.end()) return entry->second;
    is_full_ = is_full_ || calls_.size() == swept_calls_max;
    if (calls_.size() == swept_calls_max) return std::nullopt;
    known_call call{name, place, !place.trial->schedule.deviations.empty()};
    for (std::size_t fault = 0; fault < sweep_faults.size(); ++fault) {
        const bool is_suitable = suits(fault, place);
        call.states.push_back(is_suitable ? state::waiting : state::unsuitable);
        if (is_suitable && sweep_faults.at(fault).sort == call_sort::first_query)
            queried_.emplace(place.request->peer, place.request->node);
    }
    calls_.push_back(std::move(call));
    return indices_[name] = calls_.size() - 1;
}

void call_sweep::learn_world(const shared_trial& world) {
    constexpr std::size_t saving_max = 50;
    // The last mark is the end of the tests.
    const std::size_t tests = std::max<std::size_t>(world->tests.size(), 1) - 1;
    if (tests > short_suite_tests_max) {
        is_long_suite_ = true;
        saving_ = static_cast<std::uint32_t>(std::min(tests / short_suite_tests_max, saving_max));
    }
    const std::vector<std::pair<std::string, call_place>> calls = calls_in(world);
    for (const auto& [name, place] : calls) {
        has_many_repeats_ = has_many_repeats_ || place.repeat > swept_repeats_max;
        const std::size_t count = calls_.size();
        if (add_call(name, place) != count) continue;
        const std::string test = test_at(world->tests, place.request->time);
        calls_of_tests_.emplace(name, test);
        assign_test(test);
    }
    for (const auto& [name, place] : calls)
        add_further_call(name, test_at(world->tests, place.request->time), place);
}

void call_sweep::add_further_call(const std::string& name, const std::string& test,
                                  const call_place& place) {
    if (test.empty() || place.request->protocol != request_protocol::http ||
        !calls_of_tests_.emplace(name, test).second)
        return;
    is_full_ = is_full_ || calls_.size() == swept_calls_max;
    if (calls_.size() == swept_calls_max) return;
    known_call call{.name = name, .place = place, .further_test = test};
    for (std::size_t fault = 0; fault < sweep_faults.size(); ++fault) {
        const bool is_suitable = fault < leading_faults && suits(fault, place);
        call.states.push_back(is_suitable ? state::waiting : state::unsuitable);
    }
    calls_.push_back(std::move(call));
    assign_test(test);
}

void call_sweep::assign_test(const std::string& test) {
    if (!is_long_suite_) return;
    calls_.back().test = test;
    if (const auto alone = single_tests_.find(test); alone != single_tests_.end())
        move_to_test(calls_.back(), alone->second);
}

std::string call_sweep::title_of(const known_call& call) {
    return call.further_test.empty() ? call.name : call.name + ", of " + call.further_test;
}

void call_sweep::move_to_test(known_call& call, const shared_trial& trial) {
    call.test.clear();
    if (!trial) return;
    for (const auto& [name, place] : calls_in(trial)) {
        if (name != call.name || (call.place.reply != nullptr && place.reply == nullptr)) continue;
        call.place = place;
        return;
    }
}

void call_sweep::learn_single_test(const std::string& test, const shared_trial& trial) {
    single_tests_[test] = trial;
    for (known_call& each : calls_) {
        if (each.test == test) move_to_test(each, trial);
    }
}

void call_sweep::learn_turn(const sweep_turn& turn, const shared_trial& trial) {
    constexpr std::size_t faults_max = 3;
    const std::size_t faults = trial->schedule.deviations.size();
    if (faults >= faults_max || !calls_.at(turn.call).further_test.empty()) return;
    const duration begin = last_fault_time(*trial);
    for (const auto& [name, place] : calls_in(trial)) {
        if (place.request->time <= begin) continue;
        const std::optional<std::size_t> index = add_call(name, place);
        // A call that needs the first fault has its own turns.
        if (!index || faults != 1 || is_lasting(trial->schedule) || calls_[*index].is_revealed ||
            *index == turn.call || suitable_faults(place).empty())
            continue;
        const pair_key key{turn.call, *index};
        if (pairs_.contains(key)) {
            // The first fault of the pairs should not always be of one kind.
            if (mix_bits(turn.fault + *index) % 2 == 0) pairs_.at(key).second = place;
        } else if (pairs_.size() < swept_pairs_max) {
            pairs_.emplace(key, call_pair{place});
            waiting_pairs_.push_back(key);
        } else {
            is_full_ = true;
        }
    }
}

void call_sweep::note_tried(const sweep_turn& turn) {
    if (turn.first_call) {
        pairs_.at({*turn.first_call, turn.call}).is_tried = true;
    } else {
        calls_.at(turn.call).states.at(turn.fault) = state::tried;
    }
}

/// All calls get one fault before any gets the next. Calls often share a mistake, so the leading
/// faults take turns from call to call, and a short search has each of them.
std::optional<call_sweep::pair_key> call_sweep::next_single() const {
    for (const bool is_further : {false, true}) {
        for (std::size_t round = 0; round < sweep_faults.size(); ++round) {
            for (std::size_t call = 0; call < calls_.size(); ++call) {
                const known_call& each = calls_[call];
                const std::size_t fault =
                    round < leading_faults ? (round + call) % leading_faults : round;
                if (each.states[fault] == state::waiting &&
                    each.further_test.empty() != is_further && !awaited_tests_.contains(each.test))
                    return pair_key{call, fault};
            }
        }
    }
    return std::nullopt;
}

std::pair<sweep_turn, schedule> call_sweep::with_line(sweep_turn turn, const call_place& place) {
    const sweep_fault& row = sweep_faults.at(turn.fault);
    turn.line = {std::string(row.verb), (row.is_at_reply ? place.reply : place.request)->site,
                 words_in(row.words)};
    schedule lines = place.trial->schedule;
    lines.deviations.push_back(turn.line);
    return {std::move(turn), canonical(std::move(lines))};
}

std::pair<sweep_turn, schedule> call_sweep::take_single() {
    const auto [call, fault] = next_single().value();
    if (const std::string& test = calls_[call].test; !test.empty()) {
        awaited_tests_.insert(test);
        schedule alone = calls_[call].place.trial->schedule;
        alone.application.parameters[std::string(only_test_parameter)] = test;
        return {sweep_turn{.single_test = test}, std::move(alone)};
    }
    calls_[call].states[fault] = state::taken;
    return with_line({call, fault}, calls_[call].place);
}

std::pair<sweep_turn, schedule> call_sweep::take_pair() {
    std::swap(gen::pick(waiting_pairs_), waiting_pairs_.back());
    const pair_key key = waiting_pairs_.back();
    waiting_pairs_.pop_back();
    const call_place& place = pairs_.at(key).second;
    const std::vector<std::size_t> faults = suitable_faults(place);
    return with_line({key.second, gen::pick(faults), key.first}, place);
}

bool call_sweep::is_lasting(const schedule& lines) {
    return std::ranges::any_of(sweep_faults, [&](const sweep_fault& row) {
        return row.is_lasting && std::ranges::count(lines.deviations, words_in(row.words),
                                                    &deviation::arguments) != 0;
    });
}

void call_sweep::report(explore_outcome& outcome) const {
    std::vector<point_counts> rows;
    for (std::size_t fault = 0; fault < sweep_faults.size(); ++fault) {
        point_counts row{.fault = std::string(sweep_faults.at(fault).name),
                         .sites = std::string(call_sites),
                         .not_reached = {}};
        for (const known_call& each : calls_) {
            if (each.states[fault] == state::unsuitable) continue;
            ++row.total;
            if (each.states[fault] == state::tried) ++row.tried;
            if (each.states[fault] != state::tried) row.not_reached.push_back(title_of(each));
        }
        if (row.total != 0) rows.push_back(std::move(row));
    }
    point_counts pairs{.fault = "two faults",
                       .sites = std::string(call_pair_sites),
                       .total = pairs_.size(),
                       .not_reached = {}};
    for (const auto& [key, pair] : pairs_) {
        if (pair.is_tried) {
            ++pairs.tried;
        } else {
            pairs.not_reached.push_back(calls_[key.first].name + ", and then " +
                                        calls_[key.second].name);
        }
    }
    if (pairs.total != 0) rows.push_back(std::move(pairs));
    outcome.inventory.insert(outcome.inventory.begin(), rows.begin(), rows.end());
    if (calls_.empty())
        outcome.add_shortfall("faults at calls: the tests cause none to a server that has faults");
    if (is_full_) outcome.add_shortfall("more than 2,000 calls, or 10,000 pairs of them");
    if (!calls_.empty())
        outcome.left_out.emplace_back("429 after a call's effect, and all faults at each pair");
    if (std::ranges::any_of(single_tests_, [](const auto& it) { return it.second != nullptr; }))
        outcome.add_shortfall("the other tests after a fault at one test's call");
    if (has_many_repeats_) outcome.add_shortfall("the repeats of a call after the 50th");
    outcome.is_saturated = outcome.is_saturated && !has_single() && !has_pair() &&
                           awaited_tests_.size() == single_tests_.size();
}

}  // namespace partita::detail
