// The actions at sites: their parser, their text form and the table of a trial.

#include "actions.hpp"

#include <algorithm>

#include <partita/faults/event_site.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/runtime/thread_site_port.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/node_names.hpp>
#include <partita/schedules/site_windows.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita {

bool is_site_of(site_place place, const site_parts& site) {
    if (place == site_place::thread) return thread_site_of(site).has_value();
    if (place == site_place::loopback)
        return site.place().starts_with(loopback_prefix) && thread_site_of(site).has_value();
    if (site.relation() == site_relation::after)
        return place >= site_place::node && place < site_place::disk;
    if (site.relation() != site_relation::at)
        return place < site_place::local && site.names_message();
    if (place < site_place::local) return false;
    if (place >= site_place::packet)
        return site.is_at_receive() || (place == site_place::packet && site.is_at_send());
    const std::string_view verb = site.verb();
    const bool is_timer = verb == site_of(event_kind::fire).verb;
    if (place == site_place::local) return is_timer || verb == site_of(event_kind::local).verb;
    const std::string_view file = site.object();
    if (place == site_place::backlog) return verb == "backlog" && file.empty();
    if (place == site_place::choice) return verb == "choice" && !file.empty();
    if (verb == to_text(disk_verb::rest)) return place == site_place::at_rest && !file.empty();
    if (verb == to_text(disk_verb::attributes) || verb == to_text(disk_verb::clear))
        return place == site_place::unsynced && !file.empty();
    if (place == site_place::at_rest) return false;
    const bool is_sync = verb == to_text(disk_verb::sync);
    const bool is_between_events =
        file.empty() ? is_sync || verb == "end" || verb == "command" : is_sync && file == "batch";
    if (is_between_events) return place == site_place::node_end || place == site_place::moment;
    const bool of_disk = !file.empty() && std::ranges::count(disk_verbs, verb) != 0;
    if (place < site_place::disk) return is_timer || of_disk || site.names_message();
    return of_disk && (place != site_place::writing || verb == to_text(disk_verb::write)) &&
           (place != site_place::unsynced || !is_sync);
}

bool is_site_of(site_place place, std::string_view label) {
    return is_site_of(place, site_parts(label));
}

namespace {

tl::unexpected<error> reject(const deviation& line, std::string_view message) {
    return fail(error_code::bad_input,
                "deviation '" + to_text(line) + "': " + std::string(message));
}

/// Whether `NODE at VERB ...` is an event that a message can wait for.
bool is_step(std::string_view verb) {
    for (unsigned kind = 0; kind <= UINT8_MAX; ++kind) {
        const event_site site = site_of(static_cast<event_kind>(kind));
        if (site.is_step && site.verb == verb) return true;
    }
    return false;
}

/// All forms, those at messages first.
std::vector<std::pair<fault_kind, const site_form*>> list_site_forms() {
    std::vector<std::pair<fault_kind, const site_form*>> all;
    for (const bool at_node : {false, true}) {
        for (const fault_kind kind : all_fault_kinds()) {
            for (const site_form& each : row_of(kind).sites) {
                if (each.at_node() == at_node) all.emplace_back(kind, &each);
            }
        }
    }
    return all;
}

/// Each trial parses its deviations, so the list is made once.
const std::vector<std::pair<fault_kind, const site_form*>>& all_site_forms() {
    static const auto all = list_site_forms();
    return all;
}

/// The verbs of all forms, each once.
std::vector<std::string_view> all_site_verbs() {
    std::vector<std::string_view> verbs;
    for (const auto& [kind, form] : all_site_forms()) {
        if (std::ranges::find(verbs, form->verb) == verbs.end()) verbs.push_back(form->verb);
    }
    return verbs;
}

/// How a kind of site appears in a usage line, and in an error.
struct place_words {
    std::string_view usage;
    std::string_view examples;
};

place_words words_for(site_place place) {
    constexpr std::string_view packet = "'n2 at receive n1 -> n2 tcp_data #1'";
    constexpr std::string_view write = "'n1 at write db #1'";
    if (place == site_place::thread)
        return {"NODE [thread N] at PLACE", "'n1 thread 3 at munmap #2' or 'n1 at sell+0x1c #1'"};
    if (place == site_place::loopback)
        return {"NODE at loopback REQUEST", "'n1 at loopback SET #2'"};
    if (place == site_place::received_packet) return {"NODE at receive MESSAGE", packet};
    if (place == site_place::packet) return {"NODE at send|receive MESSAGE", packet};
    if (place == site_place::local)
        return {"NODE at timer|local TYPE", "'n1 at timer retry #1' or 'n1 at local written #1'"};
    if (place == site_place::choice) return {"NODE at choice NAME", "'n1 at choice slot #1'"};
    if (place == site_place::backlog) return {"NODE at backlog", "'n1 at backlog #1'"};
    if (place == site_place::writing) return {"NODE at write FILE", write};
    if (place == site_place::at_rest) return {"NODE at rest FILE", "'n1 at rest db #1'"};
    if (place >= site_place::disk) return {"NODE at VERB FILE", write};
    if (place >= site_place::node)
        return {"NODE at|after EVENT", "'n2 at receive n1 -> n2 commit #1' or 'n1 at sync db #1'"};
    return {"MESSAGE", "'n1 -> n2 commit #1'"};
}

/// An action that ends a program during a write has its own word, and then the downtime. An error
/// reply has its status, and then the time for which it lasts.
bool takes_downtime(const site_action& action) {
    return action.kind == fault_kind::error_reply ||
           (action.form->place == site_place::writing &&
            row_of(action.kind).impact == node_impact::ends);
}

std::string usage_of(const site_form& form) {
    std::string text = std::string(form.verb) + " " + std::string(words_for(form.place).usage);
    if (form.argument == fault_word::none) return text;
    const std::string_view placeholder = form.argument == fault_word::time     ? "DURATION"
                                         : form.argument == fault_word::bit    ? "N"
                                         : form.argument == fault_word::event  ? "EVENT"
                                         : form.argument == fault_word::groups ? "{ NODES }"
                                         : form.argument == fault_word::rest   ? "NAME words..."
                                                                               : form.own->shown;
    const std::string words = std::string(form.keyword) + " " + std::string(placeholder);
    return text + (form.required ? " " + words : " [" + words + "]");
}

bool takes(const site_form& form, const std::vector<std::string>& words) {
    if (words.empty()) return !form.required;
    return !form.keyword.empty() && words[0] == form.keyword;
}

result<void> read_argument(const deviation& line, fault_word shape, const std::string& word,
                           site_action& action) {
    fault_arguments& out = action.arguments;
    if (shape == fault_word::bit) {
        out.bit = parse_number(word);
        if (!out.bit) return reject(line, "expected a number, found '" + word + "'");
    } else if (shape == fault_word::time) {
        const auto time = parse_duration(word);
        if (!time) return reject(line, "expected a duration such as 3s, found '" + word + "'");
        if (action.form->at_node() && *time == duration{0})
            return reject(
                line, std::string("expected a time above 0") +
                          (action.form->required && row_of(action.kind).impact != node_impact::ends
                               ? ""
                               : ", or no 'for' for a permanent fault"));
        out.time = *time;
    } else {
        const own_word& own = *action.form->own;
        if (!own.fits(word))
            return reject(line, "expected " + std::string(own.expected) + ", found '" + word + "'");
        out.text = word;
    }
    return {};
}

/// `pages 2 for 1s`.
result<site_action> read_with_downtime(const deviation& line, site_action action) {
    const std::vector<std::string>& words = line.arguments;
    if (words.size() != 4 || words[2] != "for")
        return reject(line, "expected nothing after '" + words[1] + "', or 'for' and a duration");
    return read_argument(line, action.form->argument, words[1], action)
        .and_then([&] { return read_argument(line, fault_word::time, words[3], action); })
        .map([&] { return action; });
}

/// `with { n3 n4 }`.
result<site_action> read_group(const deviation& line, site_action action) {
    const std::vector<std::string>& words = line.arguments;
    const bool braced = words.size() >= 4 && words[1] == "{" && words.back() == "}";
    std::vector<node_id>& group = action.arguments.groups.emplace_back();
    for (std::size_t index = 2; braced && index + 1 < words.size(); ++index) {
        if (!is_node_word(words[index]))
            return reject(line, "expected a node such as n1, found '" + words[index] + "'");
        group.push_back(node_named(words[index]));
    }
    if (group.empty()) return reject(line, "expected 'with' and nodes such as '{ n3 }'");
    return action;
}

/// `until n1 -> n2 commit #1`, `until n2 at timer retry #1`, `until quiet`.
result<site_action> read_event(const deviation& line, site_action action) {
    const std::vector<std::string>& words = line.arguments;
    const auto word = [&](std::size_t index) {
        return index < words.size() ? std::string_view(words[index]) : std::string_view{};
    };
    std::size_t begin = 1;
    if (word(2) == "at" && word(3) == "receive") begin = 4;  // the same as the message itself
    const bool is_message = word(begin + 1) == "->" && words.size() >= begin + 5;
    const bool is_event = word(2) == "at" && word(3) != "receive" && is_step(word(3));
    const bool is_quiet = word(1) == "quiet" && words.size() == 2;
    const bool has_ordinal = words.back().starts_with('#');
    if (!is_quiet && !((is_message || is_event) && has_ordinal)) {
        return reject(line,
                      "expected '" + std::string(action.form->keyword) +
                          "' and a message such as 'n1 -> n2 commit #1', an event such as 'n2 at "
                          "timer retry #1' or 'n2 at command #2', or 'quiet'");
    }
    const site_label event(joined(std::span(words).subspan(begin), " "));
    action.arguments.text = event.text();
    action.arguments.message = event.id();
    return action;
}

}  // namespace

result<site_action> parse_action(const deviation& words) {
    if (has_window(words)) {
        if (const auto window = window_of(words); !window)
            return reject(words, window.error().message);
        if (has_window(without_window(words))) return reject(words, "expected only one 'during'");
        result<site_action> action = parse_action(without_window(words));
        if (action && !action->form->takes_window())
            return reject(words, "expected no 'during' for a site in a thread, or with a wait");
        return action;
    }
    site_action action;
    int best_rank = -1;
    for (const auto& [kind, form] : all_site_forms()) {
        if (form->verb != words.action) continue;
        // Of the forms of one verb, prefer one for this site, and then one for these arguments.
        const int rank = (is_site_of(form->place, words.site.parts()) ? 2 : 0) +
                         (takes(*form, words.arguments) ? 1 : 0);
        if (rank <= best_rank) continue;
        best_rank = rank;
        action = {kind, form, {}};
    }
    if (action.form == nullptr) {
        return reject(words, "unknown action '" + words.action + "': expected one of " +
                                 joined(all_site_verbs()));
    }
    const site_form& form = *action.form;
    if (!is_site_of(form.place, words.site.parts())) {
        return reject(words,
                      "expected a site such as " + std::string(words_for(form.place).examples));
    }
    if (words.arguments.empty() && !form.required) return action;
    if (form.keyword.empty()) return reject(words, "expected nothing after the ordinal");
    const bool has_keyword = !words.arguments.empty() && words.arguments[0] == form.keyword;
    if (has_keyword && form.argument == fault_word::event)
        return read_event(words, std::move(action));
    if (has_keyword && form.argument == fault_word::groups)
        return read_group(words, std::move(action));
    if (has_keyword && form.argument == fault_word::rest && words.arguments.size() >= 2) {
        action.arguments.words.assign(words.arguments.begin() + 1, words.arguments.end());
        return action;
    }
    if (has_keyword && takes_downtime(action) && words.arguments.size() > 2)
        return read_with_downtime(words, std::move(action));
    if (!has_keyword || words.arguments.size() != 2) {
        return reject(
            words, "expected '" + std::string(form.keyword) + "' and one word after the ordinal");
    }
    if (auto status = read_argument(words, form.argument, words.arguments[1], action); !status)
        return tl::unexpected(status.error());
    return action;
}

std::vector<std::string> words_of(const site_action& action) {
    const site_form& form = *action.form;
    const std::string keyword(form.keyword);
    switch (form.argument) {
        case fault_word::time:
            if (action.arguments.time == duration{0} && !form.required) return {};
            return {keyword, to_text(action.arguments.time)};
        case fault_word::bit:
            if (!action.arguments.bit) return {};
            return {keyword, std::to_string(*action.arguments.bit)};
        case fault_word::own:
            if (action.arguments.text.empty()) return {};
            if (takes_downtime(action) && action.arguments.time != duration{0})
                return {keyword, action.arguments.text, "for", to_text(action.arguments.time)};
            return {keyword, action.arguments.text};
        case fault_word::event: {
            std::vector<std::string> words{keyword};
            std::ranges::move(words_in(action.arguments.text), std::back_inserter(words));
            return words;
        }
        case fault_word::groups: {
            std::vector<std::string> words{keyword, "{"};
            for (const node_id each : action.arguments.groups.front()) words.push_back(each.name());
            words.emplace_back("}");
            return words;
        }
        case fault_word::rest: {
            std::vector<std::string> words{keyword};
            words.insert(words.end(), action.arguments.words.begin(), action.arguments.words.end());
            return words;
        }
        default:
            return {};
    }
}

decision action_table::add(const site_action& action, const site_label& site) {
    const site_place place = action.form->place;
    has_local_waits_ = has_local_waits_ || place == site_place::local;
    return {action.form->waits()            ? arrival_of(site.id())
            : place == site_place::unsynced ? unsynced_of(site.id())
                                            : site.id(),
            add(action)};
}

action_id action_table::add(const site_action& action) {
    const action_id id = action_id_of(action.form->verb, words_of(action));
    names_events_ = names_events_ || action.form->waits();
    const site_action* const earlier = find(id, action.form->place);
    const auto is_loopback = [](const site_action& it) {
        return it.form->place == site_place::loopback;
    };
    if (earlier == nullptr || is_loopback(*earlier) != is_loopback(action))
        actions_.emplace_back(id, action);
    return id;
}

const site_action* action_table::find(action_id id, site_place here) const {
    const bool is_loopback = here == site_place::loopback;
    const auto match = std::ranges::find_if(actions_, [&](const auto& it) {
        return it.first == id && (it.second.form->place == site_place::loopback) == is_loopback;
    });
    return match == actions_.end() ? find(id) : &match->second;
}

const site_action* action_table::find(action_id id) const {
    const auto match = std::ranges::find(actions_, id, &std::pair<action_id, site_action>::first);
    return match == actions_.end() ? nullptr : &match->second;
}

bool is_action_of(fault_kind kind, const deviation& line) {
    const auto action = parse_action(line);
    return action && action->kind == kind;
}

std::vector<site_action> actions_of(const site_offer& offer) {
    std::vector<site_action> all;
    for (const auto& [kind, form] : all_site_forms()) {
        if (!offer.plan.allows(kind)) continue;
        for (fault_arguments& each : form->offered(offer))
            all.push_back({kind, form, std::move(each)});
    }
    return all;
}

std::vector<fault_line> action_lines() {
    std::vector<fault_line> lines;
    for (const auto& [kind, form] : all_site_forms()) {
        const char* const downtime = takes_downtime({kind, form, {}}) ? " [for DURATION]" : "";
        lines.push_back(
            {usage_of(*form) + downtime, std::string(to_text(kind)), std::string(form->about)});
    }
    return lines;
}

}  // namespace partita
