#include <algorithm>
#include <iterator>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/hash.hpp>

namespace partita {
namespace {

constexpr std::array crash_windows{window_form{
    .name = "crash",
    .ended_by = "restart",
    .words = {fault_word::node, fault_word::none, fault_word::none},
    .own = nullptr,
    .usual_time = {},
    .about = "the node stops and loses its memory; `restart` starts it from its storage",
    .effect = on_nodes{
        [](const fault_arguments& arguments, nemesis& injector) { injector.crash(arguments.node); },
        [](const fault_arguments& arguments, nemesis& injector) {
            injector.restart(arguments.node);
        }},
    .weaker = [](const fault_arguments& arguments, const std::vector<node_id>& nodes) {
        return nodes.size() > 1 ? std::vector{isolation(arguments.node, nodes)}
                                : std::vector<fault_step>{};
    }}};

constexpr own_word quiet_word{
    .shown = "quiet", .expected = "'quiet'", .example = "quiet", .fits = [](std::string_view word) {
        return word == "quiet";
    }};

disposition crash_here(const passing& context, nemesis& injector) {
    injector.note_at("crash", context.here);
    injector.crash(context.here);
    return disposition::drop("node crashed");
}

enum class restart_time : std::uint8_t { after_delay, when_quiet, at_once };

template <restart_time wanted>
std::vector<fault_arguments> crashes(const site_offer& offer) {
    std::vector<fault_arguments> all;
    for (const duration each : offer.plan.sizes_of(fault_kind::crash)) {
        const restart_time mode = each == until_quiet ? restart_time::when_quiet
                                  : each == at_once   ? restart_time::at_once
                                                      : restart_time::after_delay;
        if (mode != wanted) continue;
        fault_arguments& arguments = all.emplace_back();
        if (wanted == restart_time::after_delay) arguments.time = each;
        if (wanted == restart_time::when_quiet) arguments.text = "quiet";
    }
    return all;
}

constexpr std::array crash_sites{
    site_form{
        .verb = "crash",
        .place = site_place::node_end,
        .keyword = "for",
        .argument = fault_word::time,
        .required = false,
        .own = nullptr,
        .about = "the node crashes just before the event, and restarts after that time or never",
        .offered = crashes<restart_time::after_delay>,
        .fits = fits_every_message,
        .act =
            [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
                const disposition drop = crash_here(context, injector);
                if (arguments.time > duration{0})
                    injector.restart_after(context.here, arguments.time);
                return drop;
            },
        .weaker =
            [](const fault_arguments& arguments, const site_label& site, const site_label&) {
                std::vector<deviation> all{{"restart", site, {}}};
                if (arguments.time == duration{0}) all.push_back({"crash", site, {"for", "5s"}});
                all.push_back({"isolate", site, {}});
                if (arguments.time > duration{0})
                    all.back().arguments = {"for", to_text(arguments.time)};
                return all;
            }},
    site_form{.verb = "crash",
              .place = site_place::node_end,
              .keyword = "until",
              .argument = fault_word::own,
              .required = true,
              .own = &quiet_word,
              .about = "the same; the node restarts when the world is quiescent",
              .offered = crashes<restart_time::when_quiet>,
              .fits = fits_every_message,
              .act =
                  [](const fault_arguments&, const passing& context, nemesis& injector) {
                      const disposition drop = crash_here(context, injector);
                      injector.restart_when_quiet(context.here);
                      return drop;
                  },
              .weaker =
                  [](const fault_arguments&, const site_label& site, const site_label&) {
                      return std::vector{deviation{"restart", site, {}},
                                         deviation{"crash", site, {"for", "5s"}}};
                  }},
    site_form{.verb = "restart",
              .place = site_place::moment,
              .keyword = {},
              .argument = fault_word::none,
              .required = false,
              .own = nullptr,
              .about = "the node crashes and restarts immediately; also restarts a node that is "
                       "down `until quiet`",
              .offered = crashes<restart_time::at_once>,
              .fits = fits_every_message,
              .act =
                  [](const fault_arguments&, const passing& context, nemesis& injector) {
                      injector.note_at("restart", context.here);
                      injector.restart_at_once(context.here);
                      return disposition::drop("node crashed");
                  },
              .weaker =
                  [](const fault_arguments&, const site_label& site, const site_label& message) {
                      if (site == message) return std::vector<deviation>{};
                      return std::vector{deviation{"omit", message, {}}};
                  }}};

constexpr std::array<duration, 3> crash_sizes{duration{0}, at_once, until_quiet};

/// A program has no immediate restart and none at quiescence, so those become durations.
deviation kill_for_crash(const deviation& line) {
    if (line.action == "restart") return {"kill", line.site, {"for", "1ms"}};
    const bool is_until_quiet = !line.arguments.empty() && line.arguments.front() == "until";
    if (is_until_quiet) return {"kill", line.site, {"for", "5s"}};
    return {"kill", line.site, line.arguments};
}

constexpr milder_fault crash_milder{
    .kind = fault_kind::kill, .at_site = kill_for_crash, .lets_event_complete = true};

constexpr std::array crash_includes{fault_kind::kill};

placed_fault place_power_loss(const placement_draw& draw) {
    placed_fault fault = place_at_node(draw);
    if (draw.plan.allows(fault_kind::writeback) && !*gen::seldom())
        fault.details =
            *gen::coin() ? draw_kept_changes(draw) : unordered_changes(draw, *gen::seed());
    if (draw.plan.allows(fault_kind::disk_corruption) && *gen::coin())
        std::ranges::move(draw_damage_at_rest(draw), std::back_inserter(fault.details));
    return fault;
}

/// Either keeps the beginning of each write to the file that is being synced, or all but
/// a part of the last write.
placed_fault place_torn_write(const placement_draw& draw) {
    placed_fault fault = place_at_node(draw);
    fault.details = draw_torn_changes(draw);
    if (*gen::coin()) return fault;
    // A kill can leave the first page too. A sector also tears a single page.
    const std::string sectors = *gen::coin() ? "1" : "1..8";
    for (deviation& each : fault.details) {
        const site_parts site = each.site.parts();
        each.arguments.clear();
        if (is_site_of(site_place::writing, site) &&
            site.object() == draw.place.site.parts().object())
            each.arguments = {"sectors", sectors};
    }
    return fault;
}

constexpr fault_placement torn_write_placement{
    .name = torn_write_name,
    .suits = [](const moment& it) { return it.unsynced_writes != 0 && !it.site.empty(); },
    .nodes_min = 1,
    .hits_several_nodes = false,
    .interrupts_recovery = true,
    .generator = gen::fault_by<place_torn_write>,
    .is_in_plan = [](const fault_plan& plan) { return plan.allows(fault_kind::writeback); }};

constexpr fault_placement crash_placement{
    .name = "power loss",
    .suits = suits_every_moment,
    .nodes_min = 1,
    .hits_several_nodes = true,
    .interrupts_recovery = true,
    .generator = gen::fault_by<place_power_loss>,
    .next = &torn_write_placement,
};

}  // namespace

constinit const fault_row crash_row{
    .plural = "crashes",
    .usual = true,
    .makes_faulty = true,
    .needs_program = false,
    .scope = "between any two events of the node",
    .sizes = crash_sizes,
    .windows = crash_windows,
    .sites = crash_sites,
    .gaps = no_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        return crash(draw.node.name());
    },
    .impact = node_impact::ends,
    .loses_messages = true,
    .may_be_permanent = true,
    .needs_bound = true,
    .milder = &crash_milder,
    .includes = crash_includes,
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::basic,
                    .is_hidden_by_tcp = false,
                    .placement = &crash_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
