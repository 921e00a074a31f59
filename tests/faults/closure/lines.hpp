#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/faults/gaps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/run.hpp>

/// The lines that the schedule language accepts for a trial, generated from the table of faults,
/// and what each gap of a search means in terms of these lines. Nothing here asks the search at
/// which sites it offers a fault.
namespace closure_test {

using namespace partita;
using namespace std::chrono_literals;

using word_list = std::vector<std::string>;

/// `EVENT` of `NODE after EVENT`; empty for another label.
[[nodiscard]] inline std::string_view event_after(std::string_view label) {
    constexpr std::string_view after = " after ";
    const std::string_view rest = label.substr(label.find(' '));
    return rest.starts_with(after) ? rest.substr(after.size()) : std::string_view{};
}

/// What the lines for one trial can name.
struct trial_names {
    std::set<std::string> sites;   ///< including the events
    std::set<std::string> events;  ///< of all nodes

    explicit trial_names(const label_list& labels) {
        for (const std::string_view label : labels) {
            sites.emplace(label);
            if (!event_after(label).empty()) events.emplace(event_after(label));
        }
        sites.insert(events.begin(), events.end());
    }
};

/// The words after the keyword: those of the plan, and others.
[[nodiscard]] inline std::set<word_list> arguments_of(fault_kind kind, const site_form& form,
                                                      const site_offer& offer,
                                                      const trial_names& names) {
    std::set<word_list> all;
    const auto add = [&](const std::string& text) {
        all.insert(words_in(std::string(form.keyword) + " " + text));
    };
    if (!form.required) all.emplace();
    for (const fault_arguments& each : form.offered(offer))
        all.insert(words_of({kind, &form, each}));
    std::vector<std::string> times{"17ms"};
    for (const duration size : offer.plan.sizes_of(kind))
        if (size > 0s && size != until_quiet) times.push_back(to_text(size));
    if (form.argument == fault_word::time) std::ranges::for_each(times, add);
    if (form.argument == fault_word::bit) std::ranges::for_each(word_list{"1", "2", "3", "9"}, add);
    if (form.argument == fault_word::event) {
        std::ranges::for_each(names.events, add);
        add("quiet");
    }
    if (form.argument == fault_word::groups)
        for (const node_id each : offer.nodes) add("{ " + each.name() + " }");
    if (form.argument == fault_word::rest) add("forget all");
    if (form.argument == fault_word::own) {
        word_list words{std::string(form.own->example), "2"};
        if (kind == fault_kind::clock) words.emplace_back("x1.5");
        for (const std::string& time : times) words.insert(words.end(), {"+" + time, "-" + time});
        for (const std::string& each : words)
            if (form.own->fits(each) && (form.verb != "rewrite" || each == words[0])) add(each);
    }
    return all;
}

struct written_line {
    deviation words;
    site_action action;
};

/// Every line of the kind that the parser accepts at one of the sites.
[[nodiscard]] inline std::vector<written_line> lines_of(fault_kind kind, const site_offer& offer,
                                                        const trial_names& names) {
    std::vector<written_line> lines;
    for (const site_form& form : row_of(kind).sites) {
        const std::set<word_list> arguments = arguments_of(kind, form, offer, names);
        for (const std::string& site : names.sites) {
            if (!is_site_of(form.place, site)) continue;
            for (const word_list& each : arguments) {
                const deviation words{std::string(form.verb), site_label(site), each};
                lines.push_back({words, parse_action(words).value()});
            }
        }
    }
    return lines;
}

/// As `--kinds` gives it; nullopt if the line has none.
[[nodiscard]] inline std::optional<duration> size_of(const site_action& action) {
    if (action.form->argument == fault_word::time) return action.arguments.time;
    if (action.kind == fault_kind::crash) return action.form->required ? until_quiet : at_once;
    if (action.kind != fault_kind::clock) return std::nullopt;
    const auto shift = parse_duration(action.arguments.text.substr(1));
    return shift ? std::optional(*shift) : std::nullopt;
}

/// Whether the gap excludes the line, regardless of its trial.
[[nodiscard]] inline bool excludes(const search_gap& gap, const written_line& line,
                                   const site_offer& offer) {
    const site_action& action = line.action;
    if (gap.kind != action.kind || (!gap.verb.empty() && gap.verb != action.form->verb))
        return false;
    const auto size = size_of(action);
    switch (gap.subject) {
        case gap_subject::kind:
        case gap_subject::kind_part:
        case gap_subject::local_races:
            return true;
        case gap_subject::size:
            return size && std::ranges::count(offer.plan.sizes_of(gap.kind), *size) == 0;
        case gap_subject::fixed_time:
            return size.has_value();
        case gap_subject::events:
            return action.form->waits();
        case gap_subject::argument:
            return !size && std::ranges::none_of(action.form->offered(offer), [&](const auto& it) {
                return words_of({action.kind, action.form, it}) == line.words.arguments;
            });
        case gap_subject::at_disk:
            return is_site_of(site_place::disk, line.words.site.text());
        case gap_subject::at_client:
            return event_after(line.words.site.text()).empty() &&
                   std::ranges::count(words_in(line.words.site.text()), "c1") != 0;
        case gap_subject::at_overlay:  // the machines have none
        case gap_subject::other_node:
            return action.form->waits() && depends_on_other_node(line.words);
        case gap_subject::past_timer:  // see excludes_wait()
        case gap_subject::quiet:
        case gap_subject::quiet_in_step:
        case gap_subject::same_site:  // see hide_each_other()
        case gap_subject::steps:
        case gap_subject::no_schedule:
            break;
    }
    return false;
}

/// Whether the gap excludes the wait of this line, which is part of a trial with these sites.
[[nodiscard]] inline bool excludes_wait(const search_gap& gap, const written_line& line,
                                        const schedule& written, const label_list& sites) {
    if (gap.kind != line.action.kind || !line.action.form->waits()) return false;
    if (gap.subject == gap_subject::quiet_in_step) {
        return line.action.arguments.text == "quiet" &&
               std::ranges::any_of(written.steps, [](const step& each) {
                   return std::holds_alternative<wait_step>(each);
               });
    }
    const std::string& message = line.words.site.text();
    const std::string node = words_in(message)[2];
    word_list passed;
    for (const std::string_view label : sites) {
        if (label == message) passed.clear();  // it is sent, and later it arrives
        const std::string_view event = label.starts_with(node + " ") ? event_after(label) : "";
        if (event == message) break;
        if (event.starts_with(node + " at ") || event.find("-> " + node + " ") != event.npos)
            passed.emplace_back(event);
    }
    const fault_arguments& wait = line.action.arguments;
    const bool has_ended =
        wait.bit ? passed.size() >= *wait.bit : std::ranges::count(passed, wait.text) != 0;
    if (gap.subject == gap_subject::quiet) return !has_ended;
    return gap.subject == gap_subject::past_timer &&
           std::ranges::any_of(passed, [&](const std::string& event) {
               return event.starts_with(node + " at timer ");
           });
}

[[nodiscard]] inline bool hide_each_other(const written_line& one, const written_line& other) {
    const auto halts = [](fault_kind kind) {
        return row_of(kind).makes_faulty && kind != fault_kind::partition;
    };
    return one.words.site == other.words.site && !one.action.form->waits() &&
           (one.action.kind == other.action.kind ||
            (halts(one.action.kind) && halts(other.action.kind)));
}

}  // namespace closure_test
