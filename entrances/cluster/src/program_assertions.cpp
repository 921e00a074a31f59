#include "program_assertions.hpp"

#include <algorithm>
#include <array>
#include <map>

#include <partita/processes/assertions.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/printed_history.hpp>

#include "disk_errors.hpp"
#include "noted_failures.hpp"

namespace partita::detail {
namespace {

/// Finds the first assertion that fails, or with a name only that one. A violation is certain even
/// if another line cannot be used, so such a line is bad input only if there is none.
std::optional<finding> check_assertions(const trace& log, const name_map& hosts,
                                        const std::optional<std::string>& name) {
    std::map<std::string, assertion_kind> kinds;
    std::optional<std::string> problem;
    for (const traced_event& each : log.events()) {
        const std::string host = each.kind == event_kind::note ? host_name(hosts, each.node) : "";
        if (const auto invalid = note_in<invalid_report>(log, each); invalid && !problem)
            problem = host + ": " + invalid->problem;
        const auto assertion = note_in<program_assertion>(log, each);
        if (!assertion) continue;
        if (kinds.try_emplace(assertion->name, assertion->kind).first->second != assertion->kind) {
            problem = problem.value_or(host + ": \"" + assertion->name +
                                       "\" is both an always and a sometimes; expected two names");
            continue;
        }
        if (!assertion->is_violated() || is_report_of_disk_error(log, each, *assertion)) continue;
        const std::string property = property_of_assertion(assertion->name);
        if (name && property != masked_output(*name)) continue;
        // A command of a template has one.
        const std::optional<program_failure> failure = failure_of(log, each);
        const std::string& details = failure ? failure->description : assertion->details;
        const std::string text = "\"" + assertion->name + "\" " +
                                 (assertion->must_be_reached ? "is false on " : "fails on ") +
                                 host +
                                 (assertion->location.empty() ? "" : " at " + assertion->location) +
                                 (details.empty() ? "" : ": " + details);
        return finding{.kind = std::string(assertion_kind_text),
                       .explanation = text,
                       .citation = {.event = each.id.value, .words = details},
                       .property = property,
                       .failure = failure};
    }
    if (problem) throw unusable_output(*problem);
    return std::nullopt;
}

}  // namespace

bool is_reserved_property(std::string_view name) {
    constexpr std::array<std::string_view, 16> names{assertions_property,
                                                     setup_property,
                                                     workload_property,
                                                     output_property,
                                                     "deadlocks",
                                                     "exits",
                                                     "children",
                                                     "recovers",
                                                     "history",
                                                     "logs",
                                                     "memory",
                                                     "bounds",
                                                     "gaps",
                                                     "schedule",
                                                     "no failures",
                                                     "no deadlock"};
    return std::ranges::count(names, name) != 0;
}

std::string property_of_assertion(const std::string& name) {
    return is_reserved_property(name) ? "assertion " + name : masked_output(name);
}

property all_assertions(const name_map& hosts) {
    return {std::string(assertions_property), "no assertion in a program fails",
            [hosts](const evidence& facts) { return check_assertions(facts.trace, hosts, {}); }};
}

std::optional<property> one_assertion(const std::string& name, const name_map& hosts) {
    if (is_reserved_property(name)) return std::nullopt;
    return property{name, "an assertion in a program", [=](const evidence& facts) {
                        return check_assertions(facts.trace, hosts, name);
                    }};
}

std::vector<assertion_status> assertions_in(const trace& log) {
    std::map<std::string, assertion_status> by_name;
    const auto status_of = [&](const std::string& name) -> assertion_status& {
        const std::string property = property_of_assertion(name);
        return by_name.try_emplace(property, assertion_status{property}).first->second;
    };
    for (const traced_event& each : log.events()) {
        if (const auto assertion = note_in<program_assertion>(log, each)) {
            assertion_status& status = status_of(assertion->name);
            if (status.location.empty()) status.location = assertion->location;
            status.is_always = assertion->kind == assertion_kind::always;
            status.must_be_reached = assertion->must_be_reached;
            status.is_evaluated = status.is_evaluated || assertion->is_evaluated;
            if (assertion->condition && !std::exchange(status.was_true, true) && !status.score)
                status.time = each.at.time_since_epoch();
        } else if (const auto guidance = note_in<program_guidance>(log, each)) {
            assertion_status& status = status_of(guidance->name);
            if (status.score && *status.score >= guidance->score) continue;
            status.score = guidance->score;
            status.time = each.at.time_since_epoch();
        }
    }
    std::vector<assertion_status> all;
    all.reserve(by_name.size());
    for (auto& [name, status] : by_name) all.push_back(std::move(status));
    return all;
}

}  // namespace partita::detail
