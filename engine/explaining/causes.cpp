#include <engine/explaining/causes.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include <engine/wording/layout.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>

namespace partita::engine {
namespace {

using term_set = std::set<std::string>;

term_set terms_of(std::string_view text) {
    std::string plain = as_identifier(std::string(text));
    std::ranges::replace(plain, '_', ' ');
    const std::vector<std::string> words = words_in(plain);
    return {words.begin(), words.end()};
}

std::ptrdiff_t shared_terms(const term_set& terms, std::string_view text) {
    return std::ranges::count_if(terms_of(text), [&](const auto& it) { return terms.count(it); });
}

/// The operations, split by whether the explanation mentions their first argument.
struct operation_subjects {
    std::size_t last_response = 0;      ///< of the mentioned operations
    std::vector<std::string> others{};  ///< the arguments of the rest, quoted as in a note
};
operation_subjects subjects_of(const timeline& run, const term_set& terms) {
    operation_subjects subjects;
    for (std::size_t index = 0; index < run.operations.size(); ++index) {
        const history_value& key = run.operations[index].key;
        const std::string word = key.text() != nullptr ? *key.text() : to_text(key);
        if (shared_terms(terms, word) != 0) {
            subjects.last_response = run.operation_ends[index].response;
        } else if (subjects.others.size() < 100) {
            subjects.others.push_back(json_quoted(word));
        }
    }
    if (subjects.last_response == 0) subjects.others.clear();
    return subjects;
}

std::string type_of(const timeline_event& event) {
    return event.content.substr(0, event.content.find('{'));
}

bool is_initial_note(const timeline& run, const timeline_event& note) {
    return note.at == time_point{} && note.cause != 0 && run[note.cause].kind == event_kind::spawn;
}

bool is_disturbed_delivery(const timeline_event& event) {
    return event.arrow == "late" || event.arrow == "copy" || event.arrow == "altered";
}

std::multiset<std::string> sentences_of(const timeline& run) {
    std::multiset<std::string> sentences;
    for (const timeline_event& each : run.events) {
        if (!each.minor) sentences.insert(each.sentence());
    }
    return sentences;
}

/// Marks the first and last note of the column that match the terms best. Returns its last event
/// that is not a repetition, which represents the state that the property examined.
std::size_t mark_notes(timeline& run, std::size_t column, const term_set& terms,
                       const std::vector<std::string>& other_subjects) {
    std::vector<std::size_t> notes;
    std::set<std::string> sentences;
    std::ptrdiff_t best = 1;
    std::size_t last = 0;
    for (const timeline_event& each : run.events) {
        if (each.column != column || each.minor || each.kind == event_kind::fault) continue;
        if (sentences.insert(each.sentence()).second || each.kind == event_kind::note || each.fault)
            last = each.number;
        if (each.kind != event_kind::note || is_initial_note(run, each)) continue;
        const auto has = [&](const std::string& it) { return each.content.find(it) != it.npos; };
        if (std::ranges::any_of(other_subjects, has)) continue;
        const auto score = shared_terms(terms, each.content) + shared_terms(terms, type_of(each));
        if (score > best) notes.clear();
        best = std::max(best, score);
        if (score == best) notes.push_back(each.number);
    }
    if (!notes.empty()) run[notes.front()].named = run[notes.back()].named = true;
    return last;
}

/// A property often compares the nodes but names only one. Marks the notes that show the other
/// nodes in the same respect: of the type of the last named note, the latest before it and the last
/// of all. With many nodes, it marks those that are most like the named note.
void mark_compared_notes(timeline& run) {
    constexpr std::size_t compared_max = 3;
    const auto named = std::find_if(run.events.rbegin(), run.events.rend(), [](const auto& it) {
        return it.named && it.kind == event_kind::note;
    });
    if (named == run.events.rend()) return;
    const std::string type = type_of(*named);
    std::map<std::pair<std::size_t, bool>, std::size_t> latest;  // by column, and before or after
    for (const timeline_event& each : run.events) {
        if (each.kind == event_kind::note && !each.minor && each.column != named->column &&
            !is_initial_note(run, each) && type_of(each) == type)
            latest[{each.column, each.number > named->number}] = each.number;
    }
    const term_set terms = terms_of(named->content);
    std::vector<std::size_t> notes;
    for (const auto& [place, number] : latest) {
        if (!run[number].named) notes.push_back(number);
    }
    std::ranges::stable_sort(notes, std::greater{},
                             [&](std::size_t it) { return shared_terms(terms, run[it].content); });
    notes.resize(std::min(notes.size(), compared_max));
    for (const std::size_t number : notes) run[number].compared = true;
}

/// Marks the events at which the causal past ends.
void mark_ends(timeline& run, const outcome& result) {
    const std::string text = explanation_of(run, result);
    const auto failed = std::ranges::find(run.events, event_kind::failure, &timeline_event::kind);
    if (result.citation.event != 0 && result.citation.event <= run.events.size()) {
        run[result.citation.event].named = true;
        return;
    }
    if (failed != run.events.end() || result.violation->kind.starts_with("signal ") ||
        result.violation->kind == "hang") {
        (failed != run.events.end() ? *failed : run.events.back()).named = true;
        return;
    }
    const auto mark = [&](std::size_t event) {
        if (event != 0) run[event].named = true;
    };
    for (const std::size_t each : named_operations(run, result))
        mark(run.operation_ends[each].response);
    const bool has_commands = run.operations.empty() || !run.operations.front().command.empty();
    if (has_commands && result.decided < run.positions.size()) mark(run.positions[result.decided]);
    if (!result.citation.operations.empty()) return;  // the property examined only the history
    const term_set terms = terms_of(text);
    const auto [response, other_subjects] = subjects_of(run, terms);
    if (terms.contains("caller") || terms.contains("client"))
        mark(response != 0 ? response : run.positions.back());
    const auto is_named = [&](const timeline_column& it) {
        return std::ranges::includes(terms, terms_of(it.name));
    };
    const bool names_nodes = std::ranges::any_of(run.columns, is_named);
    for (std::size_t column = 0; column < run.columns.size(); ++column) {
        if (names_nodes && !is_named(run.columns[column])) continue;
        const std::size_t last =
            mark_notes(run, column, names_nodes ? terms : term_set{}, other_subjects);
        if (last != 0) run[last].past = true;
    }
    mark_compared_notes(run);
}

/// Whether a timer fires on a node soon after a message that a fault has made late, copied or
/// altered, or soon before it. The order of the two is then often the bug.
bool is_timer_near_fault(const timeline& run, const timeline_event& timer) {
    constexpr std::size_t distance_max = 12;  // in events
    if (timer.kind != event_kind::fire || timer.content.empty() || timer.content == "wake")
        return false;
    const std::size_t first = timer.number - std::min(timer.number - 1, distance_max);
    const std::size_t last = std::min(timer.number + distance_max, run.events.size());
    for (std::size_t number = first; number <= last; ++number) {
        if (run[number].column == timer.column && is_disturbed_delivery(run[number])) return true;
    }
    return timer.cause != 0 && is_disturbed_delivery(run[timer.cause]);
}

/// The first delivery of a message that equals a lost one, and what its handler does. A receiver
/// that mishandles the repetition is as likely a bug as a sender that never repeats.
std::set<std::size_t> repetitions_in(const timeline& run) {
    std::set<std::tuple<std::size_t, std::size_t, std::string_view>> lost;
    std::set<std::size_t> deliveries;
    std::set<std::size_t> numbers;
    for (const timeline_event& each : run.events) {
        if (each.kind == event_kind::drop && each.fault)
            lost.emplace(each.from, each.to, each.content);
        if (each.kind == event_kind::deliver && lost.erase({each.from, each.to, each.content}) != 0)
            deliveries.insert(each.number);
        if (deliveries.contains(each.number) || deliveries.contains(each.cause))
            numbers.insert(each.number);
    }
    return numbers;
}

/// Rates how much each event explains, by number. The weights were tuned on the planted bugs.
std::vector<int> weights_of(const timeline& run, const timeline& passing,
                            std::size_t first_difference) {
    using enum event_kind;
    std::vector<int> weights(run.events.size() + 1);
    std::set<std::size_t> named_columns;
    std::size_t last_named = run.events.size();
    for (const timeline_event& each : run.events) {
        if (!each.named) continue;
        named_columns.insert(each.column);
        last_named = each.number;
        // A response has no recorded cause; it follows from the previous event of its node.
        std::size_t cause = each.number;
        while (cause > 1 && each.kind == respond &&
               (run[cause].cause == 0 || run[cause].column != each.column))
            --cause;
        for (int weight = 40; cause != 0 && weight > 0; cause = run[cause].cause, weight -= 3)
            weights[cause] = std::max(weights[cause], cause == each.cause ? 70 : weight);
    }
    // Without a fault, the story begins with the first operation that the checker names.
    std::size_t beginning = 0;
    for (const auto& [invocation, response] : run.operation_ends) {
        if (first_difference == 0 && beginning == 0 && response != 0 && run[response].named)
            beginning = invocation;
    }
    std::multiset<std::string> passing_sentences = sentences_of(passing);
    const std::set<std::size_t> repetitions = repetitions_in(run);
    for (const timeline_event& each : run.events) {
        if (each.minor) continue;
        int& weight = weights[each.number];
        if (each.named || each.number == first_difference) weight += 200;
        if (each.kind == restart && !each.clause.empty()) weight += 100;  // stands for its crash
        if (each.fault) weight += each.content.empty() ? 80 : 35;
        if (each.compared) weight += 100;
        if (is_disturbed_delivery(each)) weight += 40;
        if (repetitions.contains(each.number)) weight += 70;
        if (is_timer_near_fault(run, each)) weight += 70;
        if (each.kind == invoke) weight += 45;
        if (each.kind == respond) weight += 60;  // its line also names the command
        if (each.kind == note) weight += is_initial_note(run, each) ? -20 : 20;
        if (each.kind == note && !each.text.ends_with(" notes")) weight += 35;  // from tells()
        if (each.kind == disk || each.kind == fire) weight -= each.content == "wake" ? 60 : 15;
        if (each.number > last_named) weight -= 15;
        if (each.number < beginning) weight -= 40;
        if (each.kind == send) weight -= 20;
        if (named_columns.contains(each.column)) weight += 10;
        if (each.number >= first_difference) weight += 15;
        if (passing_sentences.extract(each.sentence()).empty()) weight += 15;
    }
    return weights;
}

}  // namespace

std::string explanation_of(const timeline& run, const outcome& result) {
    std::string text = result.violation ? result.violation->explanation : "";
    const std::function<void(const history_value&)> remove = [&](const history_value& value) {
        if (value.list() != nullptr) std::ranges::for_each(*value.list(), remove);
        if (value.text() == nullptr || value.text()->find(' ') == std::string::npos) return;
        // Explanations put such values in quotes.
        const std::string quoted = json_quoted(*value.text());
        for (auto offset = text.find(quoted); offset != text.npos;
             offset = text.find(quoted, offset))
            text.replace(offset, quoted.size(), "VALUE");
    };
    for (const client_operation& each : run.operations) {
        for (const history_value* value : {&each.key, &each.argument, &each.result}) remove(*value);
    }
    return text;
}

std::vector<std::size_t> named_operations(const timeline& run, const outcome& result) {
    if (const citation cited = cited_operations(run, result); !cited.operations.empty())
        return {cited.operations.begin(), cited.operations.end()};
    for (std::size_t index = 0; index < run.operations.size(); ++index) {
        // An operation that a program has printed has no command.
        const client_operation& each = run.operations[index];
        if (!each.command.empty() && each.invoked == result.citation.subject) return {index};
    }
    return {};
}

void mark_causal_past(timeline& run, const outcome& result) {
    if (result.violation && !run.events.empty()) mark_ends(run, result);
    bool has_past =
        std::ranges::none_of(run.events, [](const auto& it) { return it.named || it.past; });
    std::vector<bool> reached(run.columns.size(), has_past);
    std::set<std::size_t> sends;
    for (std::size_t number = run.events.size(); number > 0; --number) {
        timeline_event& event = run[number];
        // Faults count although no message links them to a node: they prevent messages.
        const bool is_global = event.fault && event.content.empty();
        const bool is_linked =
            event.past || event.named || (event.kind != event_kind::fault && reached[event.column]);
        event.past =
            is_linked || (is_global && has_past) || (event.fault && sends.contains(event.cause));
        if (event.named) event.minor = false;
        if (!is_linked) continue;
        has_past = reached[event.column] = true;
        if (event.cause != 0) run[event.cause].past = true;
        if (event.origin != 0) sends.insert(event.origin);
    }
}

void mark_difference(timeline& run, std::size_t event) {
    run[event].minor = false;
    if (std::exchange(run[event].past, true) || run[event].kind != event_kind::drop) return;
    for (timeline_event& each : run.events) {
        if (each.kind == event_kind::drop && each.cause != 0 && run[each.cause].past)
            each.past = true;
    }
}

run_difference difference_of(const timeline& original, const timeline& neighbour,
                             std::string_view explanation) {
    using enum event_kind;
    const auto node_of = [](const timeline& run, const timeline_event& event) {
        return run.columns[event.column].name;
    };
    // The announcement of a fault is not yet a difference.
    const auto skip = [](const timeline& run, std::size_t number) {
        while (number <= run.events.size() && run[number].kind == fault &&
               !run[number].affects_program)
            ++number;
        return number <= run.events.size() ? number : 0;
    };
    run_difference difference{skip(original, 1), skip(neighbour, 1)};
    auto& [left, right, result] = difference;
    while (left != 0 && right != 0 && original[left].at == neighbour[right].at &&
           original[left].sentence() == neighbour[right].sentence()) {
        left = skip(original, left + 1);
        right = skip(neighbour, right + 1);
    }
    if (left != 0 && right != 0 && !original[left].fault &&
        neighbour[right].at < original[left].at) {
        left = 0;  // the neighbour acts while the original run is idle
    }
    while (left != 0 && right != 0 &&
           (node_of(neighbour, neighbour[right]) != node_of(original, original[left]) ||
            (neighbour[right].minor && !original[left].minor)))
        right = skip(neighbour, right + 1);

    const std::multiset<std::string> sentences = sentences_of(original);
    const term_set terms = terms_of(explanation);
    std::ptrdiff_t best = 1;
    for (const timeline_event& each : neighbour.events) {
        if ((each.kind != note && each.kind != respond) || sentences.contains(each.sentence()))
            continue;
        // The notes of programs without a clause are Partita's records, not the user's words.
        if (each.kind == note && each.clause.empty() && neighbour.hides_details) continue;
        const auto score = shared_terms(terms, each.sentence());
        if (score > best) result = each.number;
        best = std::max(best, score);
    }
    return difference;
}

std::vector<std::size_t> chain_of(const timeline& run, const timeline& passing,
                                  std::size_t first_difference) {
    std::vector<int> weights = weights_of(run, passing, first_difference);
    std::vector<std::size_t> candidates;
    std::set<std::size_t> origins;
    for (const timeline_event& each : run.events) {
        // What a client was promised matters even if no later event depends on the response.
        const bool is_relevant = each.past || each.compared || each.kind == event_kind::respond;
        if (!is_relevant || each.minor || each.restarts_at_once) continue;
        candidates.push_back(each.number);
        if (each.origin != each.number) origins.insert(each.origin);
    }
    // The delivery or loss of a message implies its send.
    std::erase_if(candidates, [&](std::size_t it) { return origins.contains(it); });
    // Among events of equal weight, prefer the earliest after a fault, and otherwise the latest.
    if (first_difference == 0) std::ranges::reverse(candidates);
    std::set<std::size_t> chain;
    while (chain.size() < chain_events_max && !candidates.empty()) {
        const timeline_event& best =
            run[*std::ranges::max_element(candidates, {}, [&](auto it) { return weights[it]; })];
        chain.insert(best.number);
        std::erase(candidates, best.number);

        // More events of the same type explain less.
        const std::string type = type_of(best);
        for (const std::size_t number : candidates) {
            const timeline_event& other = run[number];
            if (other.kind != best.kind) continue;
            if (best.fault || best.kind == event_kind::disk) weights[number] -= 8;
            if (!other.content.starts_with(type)) continue;
            weights[number] -= type.empty() ? 3 : other.content == best.content ? 20 : 8;
        }
    }
    return {chain.begin(), chain.end()};
}

}  // namespace partita::engine
