#include <engine/replaying/failure_needs.hpp>

#include <algorithm>
#include <array>
#include <sstream>

#include <engine/replaying/stored_inputs.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {

namespace {

constexpr std::array<std::string_view, 4> window_names{"unknown", "assumed", "narrow", "wide"};
constexpr std::string_view any_target = "*";
constexpr char spared_mark = '-';

/// Replicas, and the files of a series, differ only in their numbers.
std::string only_letters(std::string_view name) {
    std::string letters;
    std::ranges::copy_if(name, std::back_inserter(letters), [](char it) {
        return (it >= 'a' && it <= 'z') || (it >= 'A' && it <= 'Z');
    });
    return letters;
}

std::string one_word(std::string_view name) {
    std::string word(name);
    std::erase(word, ' ');
    return word;
}

std::set<std::string> places_of_stalls(const schedule& input) {
    std::set<std::string> places;
    for (const std::string& each : stalled_functions(input)) places.insert(one_word(each));
    return places;
}

/// A shrink ends at either of two kinds that have the same effect on a message.
std::string name_of_need(fault_kind kind) {
    if (kind == fault_kind::partition) kind = fault_kind::omission;
    if (kind == fault_kind::order || kind == fault_kind::reordering) kind = fault_kind::delay;
    return std::string(to_text(kind));
}

/// Whether the line only says more about another fault.
bool is_detail_in(const schedule& input, const deviation& line, fault_kind kind) {
    // To stop a program before an operation, a schedule lets that fail and kills it there.
    const auto is_kill_here = [&](const deviation& it) {
        return it.site == line.site && it.action == to_text(fault_kind::kill);
    };
    return kind == fault_kind::writeback || kind == fault_kind::heal ||
           (kind == fault_kind::disk && std::ranges::any_of(input.deviations, is_kill_here));
}

/// The faults of a failing schedule, and the trials that find their windows.
class need_finder {
   public:
    need_finder(const application& app, const failing_schedule& failure, bool has_typed_messages)
        : app_(app),
          input_(failure.schedule),
          symptom_(failure.violation),
          has_typed_messages_(has_typed_messages) {
        // The identity names the mistake and its call, and many faults show the same one.
        if (symptom_.identity && symptom_.property == calls_property) return;
        for (const step& each : input_.steps) add_step(each);
        for (std::size_t index = 0; index < input_.deviations.size(); ++index) add_deviation(index);
        for (auto& [fault, index] : faults_) {
            if (index && !fault.places.empty() && may_have_window(*index))
                fault.window = fault_window::assumed;
        }
    }

    [[nodiscard]] failure_needs needs() const {
        failure_needs result{symptom_};
        result.stalled = places_of_stalls(input_);
        for (const auto& [fault, index] : faults_) result.faults.insert(fault);
        return result;
    }

    void measure(runner& trials) {
        constexpr int measured_max = 3;
        int count = 0;
        for (auto& [fault, index] : faults_) {
            fault.window = fault_window::unknown;
            if (!index || !may_have_window(*index) || ++count > measured_max) continue;
            const site_action action = parse_action(input_.deviations[*index]).value();
            if (row_of(action.kind).impact == node_impact::ends) {
                walk_from_site(*index, fault, trials);
            } else if (action.kind == fault_kind::stall &&
                       action.form->place == site_place::thread) {
                try_other_functions(*index, fault, trials);
            } else if (!fault.places.empty()) {
                try_other_classes(*index, fault, trials);
            }
            if (fault.places.empty()) fault.window = fault_window::unknown;
        }
    }

   private:
    struct timed_site {
        std::string label;
        std::string place;
        duration time;
    };

    [[nodiscard]] std::string target_of(node_id node) const {
        if (node == node_id{} || app_.host_names.empty()) return "";
        return only_letters(host_name(app_.host_names, node));
    }

    /// Empty for the packets and threads of programs, whose sites any edit or seed changes.
    [[nodiscard]] std::string place_of(const site_parts& site) const {
        if (is_site_of(site_place::disk, site))
            return std::string(site.verb()) + "/" + only_letters(masked_output(site.object()));
        return has_typed_messages_ && site.names_message() ? only_letters(site.type()) : "";
    }

    /// With several faults, a message mostly just gives one of them its time.
    [[nodiscard]] bool may_have_window(std::size_t index) const {
        return faults_.size() == 1 ||
               is_site_of(site_place::disk, input_.deviations[index].site.parts());
    }

    void add_step(const step& line) {
        if (const auto* const request = std::get_if<command>(&line)) {
            const command_definition* const definition = app_.find_command(request->name);
            if (definition != nullptr && definition->disturbs)
                faults_.emplace_back(needed_fault{request->name, ""}, std::nullopt);
        } else if (const auto* const words = std::get_if<fault_step>(&line)) {
            const auto fault = parse_fault(app_, *words);
            if (!fault || fault->ends) return;
            const std::vector<node_id> nodes = fault->faulty();
            const node_id node = nodes.empty() ? fault->arguments.node : nodes.front();
            faults_.emplace_back(needed_fault{name_of_need(fault->kind), target_of(node)},
                                 std::nullopt);
        }
    }

    void add_deviation(std::size_t index) {
        const deviation& line = input_.deviations[index];
        const auto action = parse_action(line);
        if (!action || is_detail_in(input_, line, action->kind)) return;
        const site_parts site = line.site.parts();
        needed_fault fault{name_of_need(action->kind), target_of(node_id(site.node()))};
        if (const std::string place = place_of(site);
            !place.empty() && action->form->place != site_place::thread)
            fault.places = {place};
        faults_.emplace_back(std::move(fault), index);
    }

    [[nodiscard]] schedule without_site(std::size_t index) const {
        schedule rest = input_;
        std::erase_if(rest.deviations, [&](const deviation& it) {
            return it.site == input_.deviations[index].site;
        });
        return rest;
    }

    /// Where else the deviation could act, in the order of a trial without it.
    [[nodiscard]] std::vector<timed_site> sites_for(std::size_t index, runner& trials) const {
        const deviation& line = input_.deviations[index];
        const site_place place = parse_action(line).value().form->place;
        const bool is_at_node = line.site.parts().relation() != site_relation::none;
        const schedule probe = without_site(index);
        const trial_report report = trials.run_one({&probe, {}, wanted::tally});
        const std::vector<duration>& times = report.tally.timeline.site_times;
        std::vector<timed_site> sites;
        std::size_t count = 0;
        for (const std::string_view label : report.sites) {
            const site_parts site(label);
            const auto is_here = [&](const deviation& it) { return it.site.text() == label; };
            if (++count <= times.size() && is_site_of(place, site) &&
                (!is_at_node || site.node() == line.site.parts().node()) &&
                std::ranges::none_of(probe.deviations, is_here))
                sites.push_back({std::string(label), place_of(site), times[count - 1]});
        }
        return sites;
    }

    [[nodiscard]] bool fails_at(std::size_t index, const timed_site& site, runner& trials,
                                const milder_fault* milder = nullptr) const {
        schedule moved = without_site(index);
        deviation& line = moved.deviations.emplace_back(input_.deviations[index]);
        line.site = site_label(site.label);
        if (milder != nullptr) line = milder->at_site(line);
        const trial_report report = trials.run_one({&moved, {}, wanted::verdict});
        return report.verdict == verdict::violated &&
               same_failure(report.violation.value(), symptom_);
    }

    /// An error or a lost message harms only its own site, so the order of sites says nothing.
    void try_other_classes(std::size_t index, needed_fault& fault, runner& trials) const {
        constexpr std::size_t classes_max = 12;
        std::set<std::string> tried = fault.places;
        for (const timed_site& each : sites_for(index, trials)) {
            if (tried.size() <= classes_max && !each.place.empty() &&
                tried.insert(each.place).second && fails_at(index, each, trials))
                fault.places.insert(each.place);
        }
        fault.window = fault_window::narrow;
    }

    /// A race has two sides, and a stall on either may show it. The window remains unknown if the
    /// program has too many places to try.
    void try_other_functions(std::size_t index, needed_fault& fault, runner& trials) const {
        constexpr std::size_t trials_max = 256;
        constexpr std::uint64_t work_max = 2'000'000;
        constexpr std::size_t functions_max = 4;
        const schedule probe = without_site(index);
        const trial_report survey = trials.run_one({&probe, {}, wanted::survey});
        std::vector<timed_site> sites;
        for (const place_visits& each : survey.tally.places) {
            for (const std::uint64_t visit : std::set{each.first, each.last})
                sites.push_back({to_text(thread_site{each.node, each.thread, each.place, visit}),
                                 one_word(function_of_place(each.place)),
                                 {}});
        }
        if (sites.size() > trials_max || sites.size() * survey.work > work_max) return;
        std::set<std::string> functions = places_of_stalls(input_);
        for (const timed_site& each : sites) {
            if (!functions.contains(each.place) && fails_at(index, each, trials))
                functions.insert(each.place);
        }
        for (const timed_site& each : sites) {
            if (!functions.contains(each.place)) fault.spared.insert(each.place);
        }
        fault.window = functions.size() > functions_max ? fault_window::wide : fault_window::narrow;
        fault.places = std::move(functions);
    }

    /// Its label may be a pattern or the name of a request, and then only its time finds it.
    [[nodiscard]] auto own_site_in(const std::vector<timed_site>& sites, std::size_t index,
                                   runner& trials) const {
        const auto own =
            std::ranges::find(sites, input_.deviations[index].site.text(), &timed_site::label);
        if (own != sites.end()) return own;
        const std::vector<duration> times =
            trials.run_one({&input_, {}, wanted::tally}).tally.timeline.deviation_times;
        const std::string place = place_of(input_.deviations[index].site.parts());
        return std::ranges::find_if(sites, [&](const timed_site& it) {
            return index < times.size() && it.time == times[index] && it.place == place;
        });
    }

    /// Moves a fault that ends its node to the adjacent sites, in both directions.
    void walk_from_site(std::size_t index, needed_fault& fault, runner& trials) const {
        constexpr int moves_max = 8;
        constexpr duration reach = std::chrono::milliseconds(100);
        const std::vector<timed_site> sites = sites_for(index, trials);
        const auto own = own_site_in(sites, index, trials);
        if (own == sites.end()) return;
        const auto is_far = [&](const timed_site& it) {
            return std::chrono::abs(it.time - own->time) > reach;
        };
        // In one gap of a program, a kill does harm until a change, and a power loss until its
        // sync.
        const bool is_power_loss =
            !has_typed_messages_ && fault.kind == name_of_need(fault_kind::crash);
        const milder_fault* const kill = is_power_loss ? row_of(fault_kind::crash).milder : nullptr;
        const auto meets_edge = [&](auto site, auto end) {
            for (int moves = 0; site != end && !is_far(*site) && moves < moves_max; ++site) {
                if (site->place.empty() || fault.places.contains(site->place)) continue;
                if (kill != nullptr && fails_at(index, *site, trials, kill)) {
                    fault.kind = name_of_need(kill->kind);
                } else if (!fails_at(index, *site, trials)) {
                    return true;
                }
                fault.places.insert(site->place);
                ++moves;
            }
            return false;
        };
        (void)meets_edge(std::make_reverse_iterator(own), sites.rend());
        const auto later = std::find_if(own, sites.end(), is_far);
        const bool has_end = meets_edge(own + 1, sites.end()) ||
                             !fails_at(index, later == sites.end() ? sites.back() : *later, trials);
        fault.window = has_end ? fault_window::narrow : fault_window::wide;
    }

    const application& app_;
    const schedule& input_;
    const violation& symptom_;
    bool has_typed_messages_;
    /// Each with the index of its deviation, unless it is a step.
    std::vector<std::pair<needed_fault, std::optional<std::size_t>>> faults_;
};

bool overlap(const std::set<std::string>& one, const std::set<std::string>& other) {
    return std::ranges::find_first_of(one, other) != one.end();
}

std::set<std::string> without(std::set<std::string> names, const std::set<std::string>& others) {
    std::erase_if(names, [&](const std::string& it) { return others.contains(it); });
    return names;
}

/// Null unless it needs one stall, whose window has been measured.
const needed_fault* measured_stall_of(const failure_needs& needs) {
    const bool is_one = !needs.stalled.empty() && needs.faults.size() == 1;
    return is_one && !needs.faults.begin()->places.empty() ? &*needs.faults.begin() : nullptr;
}

/// The window of a stall has the functions of all races with its symptom, so a new race widens it.
/// An edit may also rename, inline or extract a function, which only replaces one with another.
bool is_same_race(const failure_needs& failure, const failure_needs& earlier) {
    if (failure.stalled.empty() || earlier.stalled.empty()) return true;
    const needed_fault* const now = measured_stall_of(failure);
    const needed_fault* const old = measured_stall_of(earlier);
    if (old == nullptr) return overlap(failure.stalled, earlier.stalled);
    // A second stall can let the other side of the same race go first.
    if (old->window == fault_window::wide || failure.stalled.size() > 1) return true;
    if (now == nullptr) return overlap(failure.stalled, old->places);
    const std::set<std::string> added = without(now->places, old->places);
    const std::set<std::string> lost = without(old->places, now->places);
    return added.size() <= lost.size() &&
           !(overlap(added, old->spared) && overlap(lost, now->spared));
}

bool serves_as(const needed_fault& fault, const needed_fault& earlier, bool compares_windows) {
    if (!fault.target.empty() && !earlier.target.empty() && fault.target != earlier.target)
        return false;
    if (fault.kind != earlier.kind) {
        const result<fault_kind> kind = parse_fault_kind(fault.kind);
        const result<fault_kind> milder = parse_fault_kind(earlier.kind);
        if (!kind || !milder || !includes_kind(*kind, *milder)) return false;
    }
    if (!compares_windows || earlier.window == fault_window::unknown ||
        earlier.window == fault_window::wide)
        return true;
    if (earlier.window == fault_window::narrow && fault.window == fault_window::wide) return false;
    return overlap(fault.places, earlier.places);
}

std::optional<std::set<needed_fault>> parse_needed_faults(const std::string& text) {
    std::set<needed_fault> faults;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        needed_fault fault;
        std::string word;
        words >> fault.kind >> fault.target >> word;
        const auto* const window = std::ranges::find(window_names, word);
        if (window == window_names.end()) return std::nullopt;
        fault.window = static_cast<fault_window>(window - window_names.begin());
        if (fault.target == any_target) fault.target.clear();
        while (words >> word) {
            if (word.front() == spared_mark) {
                fault.spared.insert(word.substr(1));
            } else {
                fault.places.insert(word);
            }
        }
        faults.insert(std::move(fault));
    }
    return faults.empty() ? std::nullopt : std::optional(faults);
}

}  // namespace

failure_needs failure_needs::without_windows() const {
    failure_needs kinds{symptom};
    for (const needed_fault& each : faults) kinds.faults.insert({each.kind, each.target});
    return kinds;
}

bool failure_needs::has_narrow_window() const {
    return std::ranges::count(faults, fault_window::narrow, &needed_fault::window) != 0;
}

bool is_same_bug(const failure_needs& failure, const failure_needs& earlier) {
    return same_failure(failure.symptom, earlier.symptom) && is_same_race(failure, earlier) &&
           std::ranges::all_of(earlier.faults, [&](const needed_fault& need) {
               return std::ranges::any_of(failure.faults, [&](const needed_fault& it) {
                   return serves_as(it, need, measured_stall_of(earlier) == nullptr);
               });
           });
}

failure_needs needs_of(const application& app, const failing_schedule& failure) {
    return need_finder(app, failure, !app.read_requests).needs();
}

failure_needs measured_needs(const application& app, const schedule& failing,
                             const trial_report& report, runner& trials) {
    need_finder finder(app, {failing, report.violation.value()}, !app.read_requests);
    if (may_end_process(report)) return finder.needs().without_windows();  // a hang takes seconds
    finder.measure(trials);
    return finder.needs();
}

std::set<std::string> stalled_functions(const schedule& input) {
    std::set<std::string> functions;
    for (const deviation& each : input.deviations) {
        if (const std::optional<thread_site> site = thread_site_of(each.site.parts()))
            functions.emplace(function_of_place(site->place));
    }
    return functions;
}

std::string faults_text(const failure_needs& needs) {
    const auto line_of = [](const needed_fault& it) {
        std::vector<std::string> words{
            it.kind, it.target.empty() ? std::string(any_target) : it.target,
            std::string(window_names.at(static_cast<std::size_t>(it.window)))};
        words.insert(words.end(), it.places.begin(), it.places.end());
        for (const std::string& each : it.spared) words.push_back(spared_mark + each);
        return joined(words, " ");
    };
    return joined_names(needs.faults, line_of, "\n");
}

void store_needs(const failure_needs& needs, counterexample& finding) {
    if (!needs.faults.empty()) finding.inputs[needs_input] = masked(faults_text(needs));
}

failure_needs needs_of(const counterexample& finding) {
    if (auto faults = parse_needed_faults(stored_input(finding, needs_input)))
        return {finding.violation, std::move(*faults), places_of_stalls(finding.schedule)};
    const bool is_of_actors = !finding.inputs.contains(landmarks_input);
    return need_finder({}, {finding.schedule, finding.violation}, is_of_actors).needs();
}

}  // namespace partita::engine
