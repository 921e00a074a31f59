#include <partita/trials/explore.hpp>

#include <algorithm>
#include <iterator>
#include <span>
#include <stdexcept>
#include <variant>

#include <partita/faults/fault.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/weaken.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/run.hpp>

#include "generate.hpp"

namespace partita {
namespace {

/// What is learned counts in between batches only, and batches have a fixed size, so that what is
/// drawn does not depend on how many trials ran at once.
constexpr std::uint64_t batch_trials = 64;

/// A bound that was hit is worth keeping; a schedule that did not fit is not.
bool is_finding(const trial_report& seen) {
    if (seen.verdict != verdict::inconclusive) return seen.verdict == verdict::violated;
    return seen.violation && seen.violation->property == "bounds";
}

class random_search {
   public:
    random_search(const application& application, const application_reference& reference,
                  const fault_plan& plan, const explore_options& options, runner& trials,
                  const progress_function& tell)
        : options_(options),
          trials_(trials),
          tell_(tell),
          undisturbed_(options.base.value_or(undisturbed(application, reference.parameters))),
          generator_(application, reference, plan,
                     {options.seed, options.commands_max, options.base ? &undisturbed_ : nullptr}) {
        outcome_.occurred.assign(application.occurrences.size(), 0);
        outcome_.commands.resize(application.commands.size());
    }

    /// What was found until the runner was interrupted.
    explore_outcome run_until_interrupted() {
        try {
            return run();
        } catch (const interrupted&) {
            outcome_.interrupted = true;
            return std::move(outcome_);
        }
    }

   private:
    explore_outcome run() {
        // It comes first: it fills the catalogue of sites, and may fail by itself.
        std::vector<schedule> batch{undisturbed_};
        while (!try_all(batch) && outcome_.trials < options_.trials_max) {
            batch.clear();
            const std::uint64_t left = options_.trials_max - outcome_.trials;
            while (batch.size() < std::min(left, batch_trials)) batch.push_back(generator_.draw());
        }
        return std::move(outcome_);
    }

    /// True: one of them failed, the first of which ends the search.
    bool try_all(const std::vector<schedule>& batch) {
        const std::uint64_t before = outcome_.trials;
        std::vector<trial_request> requests;
        for (const schedule& each : batch) requests.push_back({&each, {}, wanted::tally});
        trials_.run(requests, [&](std::size_t at, const trial_report& seen) {
            if (outcome_.found) return;
            // A bound of a trial that only lasted too long says nothing about the application.
            const bool is_void = seen.verdict == verdict::inconclusive && !options_.base &&
                                 detail::longest_wait(batch[at]) >= detail::long_wait;
            count(seen);
            if (generator_.learn(batch[at], seen)) outcome_.last_fresh = outcome_.trials;
            outcome_.behaviours = generator_.behaviours();
            outcome_.overlap_violation = generator_.overlap_violation();
            if (tell_) tell_({outcome_.trials, options_.trials_max, 0, 0});
            outcome_.abandoned += is_void ? 1 : 0;
            if (is_void || generator_.is_void(seen)) return;
            count_most(seen.tally);
            if (seen.verdict == verdict::inconclusive) {
                ++outcome_.inconclusive;
                if (!outcome_.first_inconclusive)
                    outcome_.first_inconclusive.emplace(batch[at], seen);
            }
            if (!is_finding(seen)) return;
            outcome_.found = with_named_events(batch[at], seen);
            outcome_.report = seen;
            // At once: the rest of the batch may be interrupted.
            if (options_.found) options_.found(*outcome_.found, *outcome_.report);
        });
        // A runner that calls nobody has seen what ends the search.
        if (outcome_.trials == before) return true;
        return outcome_.found.has_value();
    }
    void count(const trial_report& seen) {
        ++outcome_.trials;
        outcome_.digest = mix_bits(outcome_.digest ^ seen.trace_hash);
        if (traces_.insert(seen.trace_hash).fresh) ++outcome_.executions;
        for (std::size_t at = 0; at < outcome_.occurred.size(); ++at)
            outcome_.occurred[at] += seen.occurred >> at & 1;
        for (std::size_t at = 0; at < outcome_.effects.size(); ++at)
            outcome_.effects[at] += seen.tally.effects[at];
        for (std::size_t at = 0; at < seen.tally.commands.size(); ++at) {
            for (std::size_t how = 0; how < 3; ++how)
                outcome_.commands[at][how] += seen.tally.commands[at][how];
        }
    }

    void count_most(const trial_tally& seen) {
        trial_tally& most = outcome_.most;
        most.time = std::max(most.time, seen.time);
        most.clients = std::max(most.clients, seen.clients);
        most.kinds |= seen.kinds;
        most.crashed_after |= seen.crashed_after;
        most.waited_for |= seen.waited_for;
    }

    explore_options options_;
    runner& trials_;
    const progress_function& tell_;
    schedule undisturbed_;
    detail::schedule_generator generator_;
    digest_table<std::monostate> traces_;
    explore_outcome outcome_;
};

/// The messages that were lost (`drop`) or held back (`delay`), as labels, in that order.
std::vector<std::string> messages_of(event_kind what, const trace& seen) {
    std::vector<std::string> labels;
    for (const traced_event& each : seen.events()) {
        if (each.kind != what || each.ordinal == 0 || each.type == nullptr) continue;
        labels.push_back(message_label(each));
    }
    return labels;
}

}  // namespace

explore_outcome explore(const application& application, const application_reference& reference,
                        const fault_plan& plan, const explore_options& options, runner& trials,
                        const progress_function& tell) {
    const auto usable = settings_of(application, reference);
    if (!usable) throw std::invalid_argument(usable.error().message);
    if (plan.allows(fault_kind::overlay_change) && usable->is("overlay", "none"))
        throw std::invalid_argument("the plan changes overlays, and the nodes have none");
    return random_search(application, reference, plan, options, trials, tell)
        .run_until_interrupted();
}

explore_outcome explore(const application& application, const application_reference& reference,
                        const fault_plan& plan, const explore_options& options) {
    local_runner trials(application);
    return explore(application, reference, plan, options, trials);
}

namespace {

/// The first of these that fails in that way.
std::optional<schedule> first_failing(const std::vector<schedule>& all, const violation& expected,
                                      runner& trials) {
    std::vector<trial_request> requests;
    for (const schedule& each : all) requests.push_back({&each, {}, wanted::sites});
    std::optional<schedule> found;
    trials.run(requests, [&](std::size_t at, const trial_report& seen) {
        if (!found && seen.violation && same_failure(*seen.violation, expected))
            found = with_named_events(all[at], seen);
    });
    return found;
}

}  // namespace

schedule steadied(const schedule& failing, runner& trials, const fault_plan* within) {
    const auto& given = failing.application.parameters;
    const auto latency = given.find("latency");
    const bool jitters = latency != given.end() && latency->second == detail::jittering_latency;
    if (!jitters && !given.contains("seed")) return failing;
    const trial_report seen = trials.run_one({&failing, {}, wanted::sites});
    if (!seen.violation) return failing;
    const auto without = [&](std::initializer_list<const char*> names) {
        schedule less = failing;
        for (const char* each : names) less.application.parameters.erase(each);
        return less;
    };
    std::vector<schedule> plain{without({"seed"})};
    if (jitters) plain = {without({"latency", "seed"})};
    if (jitters && given.contains("seed")) plain.push_back(without({"latency"}));
    if (auto found = first_failing(plain, *seen.violation, trials)) return *found;
    if (!jitters || (within != nullptr && !within->reverses(fault_kind::order))) return failing;
    // One message later than the next event of its node.
    std::vector<schedule> late;
    for (const std::string_view label : seen.sites) {
        if (!is_site_of(site_place::arriving, label)) continue;
        for (const schedule& each : plain) {
            late.push_back(each);
            late.back().deviations.push_back({"hold", site_label(label), {"past", "1"}});
        }
    }
    return first_failing(late, *seen.violation, trials).value_or(failing);
}

namespace {

/// Whether it has only faults of the kinds that a plan allows.
bool keeps_to(const fault_plan& plan, const schedule& given) {
    const auto steps = std::all_of(given.steps.begin(), given.steps.end(), [&](const step& each) {
        const auto* const fault = std::get_if<fault_step>(&each);
        const auto known = fault == nullptr ? result<read_fault>{} : parse_fault(*fault);
        return fault == nullptr || !known || plan.allows(known->kind);
    });
    return steps && std::all_of(given.deviations.begin(), given.deviations.end(),
                                [&](const deviation& each) {
                                    const auto known = parse_action(each);
                                    return known && plan.allows(known->kind);
                                });
}

}  // namespace

std::vector<schedule> less_in_other_worlds(const schedule& failing) {
    constexpr std::size_t few = 5;
    constexpr int worlds = 192;
    std::vector<schedule> less;
    for (std::size_t at = 0; at < failing.steps.size(); ++at) {
        const auto* const begun = std::get_if<fault_step>(&failing.steps[at]);
        const auto known = begun == nullptr ? result<read_fault>{} : parse_fault(*begun);
        const bool works = std::holds_alternative<command>(failing.steps[at]);
        if (!works && (begun == nullptr || !known || known->ends)) continue;
        std::vector<step>& steps = less.emplace_back(failing).steps;
        const auto place = steps.begin() + static_cast<std::ptrdiff_t>(at);
        const auto ended =
            works ? steps.end() : std::find(std::next(place), steps.end(), step{end(*begun)});
        if (ended != steps.end()) steps.erase(ended);
        steps.erase(place);
    }
    if (less.size() <= few) return {};
    std::vector<schedule> all;
    for (schedule& each : less) {
        auto& given = each.application.parameters;
        if (const auto latency = given.find("latency");
            latency != given.end() && latency->second == detail::jittering_latency)
            given.erase(latency);
        for (int seed = 0; seed < worlds; ++seed) {
            each.application.parameters["seed"] = std::to_string(seed);
            all.push_back(each);
        }
    }
    return all;
}

namespace {

/// The same without one command, and with deviations at earlier ones of their kind: what that
/// command sent and wrote was counted, too.
void add_without_commands(const schedule& failing, std::vector<schedule>& to) {
    constexpr std::uint64_t ordinals_max = 16;
    constexpr std::size_t most = 64;
    std::vector<schedule> moved{failing};
    for (std::size_t which = 0; which < failing.deviations.size(); ++which) {
        const std::string& label = failing.deviations[which].site.text();
        const std::size_t sign = label.rfind('#');
        const auto ordinal = parse_number<std::uint64_t>(label.substr(sign + 1), 2, ordinals_max);
        if (!ordinal || moved.size() * *ordinal > most) continue;
        for (std::size_t at = moved.size(); at-- > 0;) {
            for (std::uint64_t each = 1; each < *ordinal; ++each) {
                moved.push_back(moved[at]);
                moved.back().deviations[which].site =
                    site_label(label.substr(0, sign + 1) + std::to_string(each));
            }
        }
    }
    for (std::size_t at = 0; at < failing.steps.size(); ++at) {
        if (!std::holds_alternative<command>(failing.steps[at])) continue;
        for (auto each = moved.begin() + 1; each != moved.end(); ++each) {
            std::vector<step>& steps = to.emplace_back(*each).steps;
            steps.erase(steps.begin() + static_cast<std::ptrdiff_t>(at));
        }
    }
}

/// The same with a while in place of the last steps: what they did may have been to let time pass.
void add_patient_ends(const schedule& failing, std::vector<schedule>& to) {
    using namespace std::chrono_literals;
    for (std::size_t kept = failing.steps.size(); kept-- > 0;) {
        const auto rest = std::span(failing.steps).subspan(kept);
        if (std::holds_alternative<wait_step>(rest.front()) && rest.size() == 1) continue;
        for (const duration while_waiting : {1s, 5s}) {
            std::vector<step>& steps = to.emplace_back(failing).steps;
            steps.resize(kept);
            steps.emplace_back(wait_step{while_waiting});
        }
    }
}

constexpr std::size_t events_most = 200;  // that take the place of a time

/// The same with a restart or a pause at an event in place of one between steps, which may need
/// other steps to let time pass.
void add_faults_at_events(const schedule& failing, const label_list& sites,
                          std::vector<schedule>& to) {
    for (std::size_t at = 0; at < failing.steps.size(); ++at) {
        const auto* const fault = std::get_if<fault_step>(&failing.steps[at]);
        if (fault == nullptr || (fault->name != "crash" && fault->name != "pause")) continue;
        const bool pauses = fault->name == "pause";
        schedule less = failing;
        const auto first = less.steps.begin() + static_cast<std::ptrdiff_t>(at);
        const auto last = std::find(first, less.steps.end(), step{end(*fault)});
        const duration time = detail::longest_wait({{}, {first, last}, {}});
        if (pauses ? time == duration{0} : last == less.steps.end()) continue;
        if (last != less.steps.end()) less.steps.erase(last);
        less.steps.erase(first);
        const std::string here = fault->arguments.front() + (pauses ? " at " : " ");
        const site_place place = pauses ? site_place::node : site_place::moment;
        std::size_t left = events_most;
        for (const std::string_view label : sites) {
            if (!label.starts_with(here) || !is_site_of(place, label)) continue;
            if (left-- == 0) break;
            to.emplace_back(less).deviations.push_back(
                pauses ? deviation{"pause", site_label(label), {"for", to_text(time)}}
                       : deviation{"restart", site_label(label), {}});
        }
    }
}

/// The same with a message that waits for an event in place of one that is late by a time.
void add_waits_for_events(const schedule& failing, const label_list& sites,
                          std::vector<schedule>& to) {
    for (std::size_t at = 0; at < failing.deviations.size(); ++at) {
        const deviation& late = failing.deviations[at];
        const bool overtaken = late.action == "reorder";
        if ((!overtaken && late.action != "delay") || late.arguments.front() != "by") continue;
        const auto wait_for = [&](std::string_view event) {
            std::vector<std::string> until = words_in(event);
            until.insert(until.begin(), "until");
            to.push_back(failing);
            to.back().deviations[at] = {overtaken ? "reorder" : "hold", late.site,
                                        std::move(until)};
        };
        std::size_t left = events_most;
        for (const std::string_view event : detail::events_after(late.site.text(), sites)) {
            if (left-- == 0) break;
            // A message cannot wait for one that waits behind it.
            const auto lane = [](std::string_view label) {
                return label.substr(0, label.rfind(' ', label.rfind(' ') - 1));
            };
            if (overtaken || lane(event) != lane(late.site.text())) wait_for(event);
        }
        wait_for("quiet");
    }
}

}  // namespace

reduction_function weakenings(const application& application, std::optional<fault_plan> within) {
    return [&application, within = std::move(within)](const schedule& failing) {
        const outcome seen = run(application, failing, {.detail = trace_detail::events});
        std::vector<schedule> all = weaker(failing, messages_of(event_kind::drop, seen.trace),
                                           messages_of(event_kind::delay, seen.trace));
        add_faults_at_events(failing, seen.sites, all);
        add_waits_for_events(failing, seen.sites, all);
        add_without_commands(failing, all);
        add_patient_ends(failing, all);
        if (within && keeps_to(*within, failing))
            std::erase_if(all, [&](const schedule& each) { return !keeps_to(*within, each); });
        return all;
    };
}

}  // namespace partita
