#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/sim/workspace.hpp>
#include <partita/trials/run.hpp>

/// The executions with up to a given number of deviations: by brute force over run(), and by the
/// exhaustive search that claims to cover them.
namespace partita::test {

/// Hashes what actors and clients observe. Faults and undelivered messages are excluded, because
/// schedules that differ only in those are one execution.
class execution_hasher final : public observer {
   public:
    event_id record(const trace_event& event) override {
        switch (event.kind) {
            case event_kind::deliver:
            case event_kind::fire:
            case event_kind::note:
            case event_kind::invoke:
            case event_kind::respond:
            case event_kind::crash:
            case event_kind::restart:
            case event_kind::failure:
            case event_kind::bound: {
                trace_event copy = event;
                copy.cause = {};
                return trace_.append(copy);
            }
            default:
                return {};
        }
    }
    [[nodiscard]] std::uint64_t hash(verdict ending) const {
        return trace_.hash() ^ static_cast<std::uint64_t>(ending);
    }

   private:
    trace trace_{trace_detail::notes};
};

/// The executions by hash, each with the deviations that produce it.
using executions = std::map<std::uint64_t, std::string>;

inline std::string text_of(std::vector<deviation> deviations) {
    std::set<std::string> lines;
    for (const deviation& each : deviations) lines.insert("\n" + to_text(each));
    std::string text;
    for (const std::string& line : lines) text += line;
    return text;
}

/// Whether a search offers this action at this site. A restart at the end equals one after the last
/// event.
inline bool is_offered_at(const site_form& form, const std::string& label) {
    const std::string node = label.substr(0, label.find(' '));
    if (label.starts_with(node + " at end ")) return form.place == site_place::node_end;
    return is_site_of(form.place, label);
}

/// False for two deviations at one site of which one hides the other.
inline bool may_join(const deviation& added, const std::vector<deviation>& others) {
    return std::ranges::none_of(others, [&](const deviation& each) {
        if (each.site != added.site) return false;
        const std::set kinds{parse_action(each).value().kind, parse_action(added).value().kind};
        return kinds.size() == 1 || kinds.contains(fault_kind::omission) ||
               kinds == std::set{fault_kind::crash, fault_kind::pause};
    });
}

/// Every set of up to `most` deviations at the sites that any trial shows.
inline executions by_brute_force(const application& app, const schedule& base,
                                 const std::vector<site_action>& actions, std::size_t most) {
    executions all;
    std::set<std::string> tried;
    workspace space;
    std::vector<schedule> open{base};
    while (!open.empty()) {
        const schedule next = canonical(std::move(open.back()));
        open.pop_back();
        if (!tried.insert(text_of(next.deviations)).second) continue;
        execution_hasher hasher;
        const outcome trial =
            run(app, next, {.detail = trace_detail::notes, .listener = &hasher}, space);
        all.emplace(hasher.hash(trial.verdict), text_of(next.deviations));
        if (next.deviations.size() == most) continue;
        std::set<std::string> labels(trial.sites.begin(), trial.sites.end());
        for (const std::string& label : labels) {
            for (const site_action& action : actions) {
                if (!is_offered_at(*action.form, label)) continue;
                const deviation added{std::string(action.form->verb), site_label(label),
                                      words_of(action)};
                if (may_join(added, next.deviations))
                    open.emplace_back(next).deviations.push_back(added);
            }
        }
    }
    return all;
}

/// The executions that exhaust_dynamic runs before it reports "all explored".
inline executions by_search(const application& app, const schedule& base, const fault_plan& plan,
                            std::uint32_t most) {
    executions all;
    local_runner trials(app, plan);
    trials.prepare(base);
    function_runner listening([&](const trial_request& request) {
        execution_hasher hasher;
        trial_report report = trials.run_prepared(request.decisions, request.what, &hasher);
        const auto [entry, is_new] = all.try_emplace(hasher.hash(report.verdict));
        if (is_new) entry->second = text_of(trials.describe(request).deviations);
        return report;
    });
    (void)exhaust_dynamic(listening, base, {.decisions_max = most});
    return all;
}

}  // namespace partita::test
