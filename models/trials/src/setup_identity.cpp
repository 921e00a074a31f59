#include "setup_identity.hpp"

#include <set>

#include <partita/schedules/codec.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::detail {

std::optional<std::string> setup_identity(const prepared_schedule& prepared,
                                          application_reference reference, wanted contents,
                                          bool uses_late_seed) {
    const settings& parameters = prepared.settings;
    const bool has_early_sites =
        parameters.has(first_start_parameter) && !parameters.is(first_start_parameter, "off");
    if (!prepared.application->prologue || has_early_sites ||
        (contents != wanted::sites && contents != wanted::tally))
        return std::nullopt;
    reference.parameters.erase(std::string(disk_exits_parameter));
    reference.parameters.erase(std::string(setup_sync_parameter));
    reference.parameters.erase(std::string(drawn_stalls_parameter));
    if (!uses_late_seed) reference.parameters.erase(std::string(late_seed_parameter));
    std::string text = to_text(schedule{std::move(reference), {}, {}});
    // These decide which hooks a node gets at its start. It always has those of the other sites.
    const asked_sites sites = asked_sites::of(prepared.decisions, prepared.actions);
    for (const bool each : {contents == wanted::tally, prepared.names_requests,
                            prepared.after_others, sites.arrivals, sites.locals})
        text += each ? '1' : '0';
    std::set<std::string> stalled_nodes;
    for (const thread_site& each : prepared.stalls) stalled_nodes.insert(each.node);
    if (prepared.stall_draw) stalled_nodes.insert(prepared.stall_draw->node);
    for (const std::string& each : stalled_nodes) text += " " + each;
    return text;
}

}  // namespace partita::detail
