#include <cli/options/plan_options.hpp>

#include <algorithm>
#include <iterator>
#include <span>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/kind_list.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::cli {
namespace {

/// A search takes the lengths of its faults from the pace of the system.
constexpr const char* drawn_lengths_text = "a drawn length";

/// Calls allow_kinds(). Throws failure, in which `origin` names the list.
void allow_or_refuse(fault_plan& plan, const std::string& list, const application& app,
                     const std::string& origin) {
    if (const auto status = allow_kinds(plan, list, app); !status)
        throw failure(origin + " " + list + ": " + status.error().message);
}

void limit(fault_plan& plan, fault_kind kind, const std::optional<std::uint64_t>& most) {
    if (most) (void)plan.allow(kind, static_cast<std::uint32_t>(*most));
}

/// Removes a kind from the plan. Throws failure if --kinds names it, other than through `all`.
void exclude(fault_plan& plan, fault_kind kind, const plan_options& options,
             const std::string& reason) {
    if (!plan.allows(kind)) return;
    const std::string name(to_text(kind));
    if (names_kind(options.kinds.value_or(""), kind))
        throw failure("--kinds " + name + ": " + reason);
    (void)plan.allow(kind, 0);
}

declared_faults declared_faults_of(const subject& target) {
    return target.app.usual_faults ? target.app.usual_faults(target.config()) : declared_faults{};
}

/// An application can have usual kinds of its own, as a single program has its stalls. `usual` then
/// stands for those. A `faults:` line is the user's own choice, which `usual` overrides.
std::string with_own_usual_kinds(const std::string& list, const subject& target) {
    const std::string own = target.app.file ? "" : declared_faults_of(target).kinds;
    return own.empty() ? list : with_usual_replaced(list, own);
}

/// A single program has only one machine, so a kind that --kinds names also acts within that.
std::vector<fault_kind> implied_kinds(const plan_options& options, const subject& target) {
    if (!options.kinds || !has_one_machine(target.app)) return {};
    std::vector<fault_kind> kinds = all_fault_kinds();
    std::erase_if(kinds, [&](fault_kind it) {
        const std::optional<fault_kind> outer = row_of(it).in_programs.within_machine;
        return !outer || !names_kind(*options.kinds, *outer) || names_kind(*options.kinds, it);
    });
    return kinds;
}

/// Throws failure for an unknown node.
std::vector<node_id> nodes_named(const std::string& list, const subject& target) {
    const std::vector<node_id> all = nodes_of(target.config());
    const auto name_of = [&](node_id it) { return host_name(target.app.host_names, it); };
    std::vector<node_id> nodes;
    for (std::size_t begin = 0; begin <= list.size();) {
        const std::size_t end = std::min(list.find(',', begin), list.size());
        const std::string name = list.substr(begin, end - begin);
        const auto match = std::ranges::find_if(
            all, [&](node_id it) { return it.name() == name || name_of(it) == name; });
        if (match == all.end()) {
            constexpr std::size_t names_max = 12;
            const std::span first(all.data(), std::min(all.size(), names_max));
            throw failure("--only: found " + shown(name) +
                          ", expected nodes separated by commas: " + joined_names(first, name_of) +
                          (all.size() > names_max ? ", ..." : ""));
        }
        if (std::ranges::count(nodes, *match) == 0) nodes.push_back(*match);
        begin = end + 1;
    }
    return nodes;
}

/// `usual` is the plan if neither the options nor the subject name kinds.
fault_plan plan_of(const plan_options& options, const subject& target, const fault_plan& usual) {
    const application& app = target.app;
    const declared_faults declared = declared_faults_of(target);
    fault_plan plan;
    if (options.kinds) {
        allow_or_refuse(plan, with_own_usual_kinds(*options.kinds, target), app, "--kinds");
    } else if (!declared.kinds.empty()) {
        allow_or_refuse(plan, declared.kinds, app, "faults:");
    } else {
        plan = usual;
    }
    // A list of single kinds allows one faulty node. The groups stand for the default search, so
    // they keep the tolerance that it has.
    const bool lists_single_kinds = (options.kinds && !names_group(*options.kinds)) ||
                                    (!declared.kinds.empty() && !names_group(declared.kinds));
    if (!lists_single_kinds) plan.tolerance = usual.tolerance;
    // They belong to the application's own code, whichever faults the user selects.
    if (!app.choices.empty() && !names_kind(options.kinds.value_or(""), fault_kind::choice))
        (void)plan.allow(fault_kind::choice);
    if (options.only) plan.nodes = nodes_named(*options.only, target);
    limit(plan, fault_kind::omission, options.omissions);
    limit(plan, fault_kind::crash, options.crashes);
    for (const fault_kind kind : all_fault_kinds()) {
        if (row_of(kind).impact == node_impact::ends && plan.most_of(kind) != fault_plan::unbounded)
            plan.tolerance = std::max(plan.tolerance, plan.most_of(kind));
    }
    plan.tolerance = declared.tolerance.value_or(plan.tolerance);
    if (options.tolerance) plan.tolerance = static_cast<std::uint32_t>(*options.tolerance);
    const bool has_given_tolerance = declared.tolerance || options.tolerance;
    if (const auto& offer = app.cluster_offer; offer && offer->expects_full_stops())
        plan.allows_full_stop = !has_given_tolerance && !options.only;
    // A reboot takes all containers away at once, unless the user has asked for just that.
    const bool spares_container =
        std::ranges::any_of(app.containers, [&](node_id it) { return !plan.covers(it); });
    if ((spares_container || (has_given_tolerance && plan.tolerance < app.containers.size())) &&
        !names_kind(options.kinds.value_or(declared.kinds), fault_kind::reboot))
        (void)plan.allow(fault_kind::reboot, 0);
    plan.membership = options.membership;
    if (std::ranges::none_of(app.custom_faults, [](const auto& it) { return bool(it.words); })) {
        exclude(plan, fault_kind::custom, options,
                "application " + app.name +
                    " has no custom faults with an argument generator (custom_fault)");
    }
    return plan;
}

/// Crashes, partitions and the faults of programs can repeat indefinitely, and any subset of
/// unsynced writes can survive, so these kinds get a small default bound.
fault_plan with_usual_bounds(fault_plan plan) {
    constexpr std::uint32_t few = 2;
    const std::uint32_t most =
        plan.tolerance == fault_plan::unbounded ? few : std::max(few, plan.tolerance);
    for (const fault_kind kind : all_fault_kinds()) {
        if (row_of(kind).needs_bound && plan.most_of(kind) == fault_plan::unbounded)
            (void)plan.allow(kind, most);
    }
    return plan;
}

/// The lengths that a search draws for the kind. Empty if it takes the sizes of the plan.
std::string drawn_range(const fault_plan& plan, fault_kind kind, fault_lengths lengths) {
    if (lengths == fault_lengths::sizes || !plan.sizes.at(static_cast<std::size_t>(kind)).empty())
        return "";
    if (kind == fault_kind::stall) return to_text(delay_unit) + " to " + to_text(drawn_stall_max);
    if (kind == fault_kind::loopback_delay) return "up to 16ms";
    const bool is_placed = row_of(kind).in_programs.placement != nullptr;
    return lengths == fault_lengths::all_drawn && is_placed && !plan.sizes_of(kind).empty()
               ? drawn_lengths_text
               : "";
}

/// The line of stalls in a random search.
std::string drawn_stall_line(const fault_plan& plan, std::optional<duration> delay_reached) {
    constexpr fault_kind stall = fault_kind::stall;
    if (drawn_range(plan, stall, fault_lengths::stalls_drawn).empty()) return in_words(plan, stall);
    const duration total = delay_reached.value_or(drawn_delay_max);
    const std::string range = "up to " + to_text(std::min(total, drawn_stall_max)) + " each, and " +
                              to_text(total) + " in a trial";
    const std::uint32_t most = plan.most_of(stall);
    return std::string(row_of(stall).plural) +
           (most == fault_plan::unbounded ? " unbounded" : " <= " + std::to_string(most)) + " (" +
           std::string(row_of(stall).scope) + "; " + range + ")";
}

}  // namespace

void declare(declaration& parser, plan_options& options) {
    constexpr number_range count{0, 1'000'000};
    parser.word(
        {"--kinds", "LIST",
         "Faults allowed, as KIND[=MAX][:SIZE] separated by commas: omission=2,delay:500ms. "
         "'usual' and 'all' name groups of kinds"},
        options.kinds);
    parser.number(
        {"--omissions", "K", "Adds omission=K to the kinds; a 'fault omission' step counts as one"},
        count, options.omissions);
    parser.number({"--crashes", "F", "Adds crash=F to the kinds"}, count, options.crashes);
    parser.number({"--tolerance", "F", "At most F nodes that crash, pause or are cut off"},
                  {0, 1'000}, options.tolerance);
    parser.word({"--only", "NODES", "Inject faults only into these nodes, separated by commas"},
                options.only);
    parser.toggle("--membership", "Also inject faults into the overlay's messages",
                  options.membership);
}

void warn_of_idle_option(const std::string& option, const std::string& reason) {
    complain("warning: " + option + " has no effect: " + reason);
}

void warn_of_idle_options(const trial_options& trial, const plan_options& options,
                          const subject& target) {
    if (trial.latency && has_one_machine(target.app))
        warn_of_idle_option("--latency", "a single program has no links");
    if (options.membership && target.config().is("overlay", "none"))
        warn_of_idle_option("--membership", "the nodes have no overlay");
    if (options.tolerance > 1U && target.config().number("nodes") == 1 && !target.app.file)
        warn_of_idle_option("--tolerance", "there is only one node");
}

fault_plan random_plan_of(const plan_options& options, const subject& target) {
    const fault_plan usual = detail::system_of(target.app).faults->usual_plan(target.app);
    fault_plan plan = plan_of(options, target, usual);
    if (has_one_machine(target.app) && (!options.kinds || names_group(*options.kinds))) {
        // A busy machine has these anyway.
        for (const fault_kind kind : {fault_kind::loopback_delay, fault_kind::loopback_split}) {
            if (!names_kind(options.kinds.value_or(""), kind)) (void)plan.allow(kind);
        }
    }
    for (const fault_kind kind : implied_kinds(options, target)) {
        const auto outer =
            static_cast<std::size_t>(row_of(kind).in_programs.within_machine.value());
        (void)plan.allow(kind, plan.most.at(outer));
        if (!row_of(kind).sizes.empty()) (void)plan.sized(kind, plan.sizes.at(outer));
    }
    // A random search sets this parameter, so that a server may exit after a disk error.
    if (target.config().has(partita::detail::disk_exits_parameter))
        plan.has_only_slow_disks = false;
    if (target.config().is("overlay", "none")) {
        exclude(plan, fault_kind::overlay_change, options,
                "the nodes have no overlay to change: expected --set overlay=full-mesh or another");
    }
    return plan;
}

std::vector<fault_kind> named_kinds(const plan_options& options, const subject& target) {
    const declared_faults declared = declared_faults_of(target);
    // A single program declares its stalls itself; only a file is the user's.
    const std::string list = options.kinds.value_or(target.app.file ? declared.kinds : "");
    std::vector<fault_kind> kinds = all_fault_kinds();
    std::erase_if(kinds, [&](fault_kind kind) {
        const bool has_own_option = (kind == fault_kind::omission && options.omissions) ||
                                    (kind == fault_kind::crash && options.crashes);
        return !has_own_option && !names_kind(list, kind);
    });
    std::ranges::copy(implied_kinds(options, target), std::back_inserter(kinds));
    return kinds;
}

std::vector<fault_kind> possible_kinds(const subject& target) {
    const bool has_custom_faults = std::ranges::any_of(
        target.app.custom_faults, [](const auto& it) { return bool(it.words); });
    std::vector<fault_kind> kinds = all_fault_kinds(target.app);
    std::erase_if(kinds, [&](fault_kind it) {
        return (it == fault_kind::custom && !has_custom_faults) ||
               (it == fault_kind::overlay_change && target.config().is("overlay", "none"));
    });
    return kinds;
}

std::vector<std::string> faults_left_off(const fault_plan& plan, const subject& target) {
    std::vector<std::string> names;
    for (const fault_kind kind : possible_kinds(target)) {
        if (!plan.allows(kind)) names.emplace_back(to_text(kind));
    }
    std::vector<std::string> lines;
    if (!names.empty()) lines.push_back("kinds that are off (--kinds): " + joined(names));
    if (plan.allows(fault_kind::disk) && plan.has_only_slow_disks)
        lines.emplace_back("full and failing disks (--kinds usual,disk)");
    if (limits_nodes(plan) && plan.tolerance < target.config().number("nodes")) {
        lines.push_back("more than " + counted(plan.tolerance, "faulty node") + " at once" +
                        (plan.allows_full_stop ? ", apart from full stops" : "") +
                        " (--tolerance)");
    }
    return lines;
}

bool has_default_program_faults(const plan_options& options, const subject& target) {
    return !detail::system_of(target.app).faults->exhaustive_plan().allows(fault_kind::omission) &&
           !options.kinds && !options.omissions && declared_faults_of(target).kinds.empty();
}

fault_plan exhaustive_plan_of(const plan_options& options, const subject& target) {
    // A bound on omissions asks for those alone.
    const fault_plan usual = options.omissions
                                 ? fault_plan::of(fault_kind::omission)
                                 : detail::system_of(target.app).faults->exhaustive_plan();
    fault_plan plan = plan_of(options, target, usual);
    plan.skips_unobservable = true;
    for (const fault_kind kind : kinds_of(plan)) {
        if (!row_of(kind).sites.empty()) continue;
        exclude(plan, kind, options,
                "expected faults that occur at a message or an event of a node; those between "
                "steps are for 'explore'");
    }
    return with_usual_bounds(plan);
}

std::uint32_t decisions_most(const fault_plan& plan) {
    std::uint64_t sum = 0;
    for (const fault_kind kind : kinds_of(plan)) sum += plan.most_of(kind);
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(sum, fault_plan::unbounded));
}

fault_plan plan_for_search(fault_plan plan) {
    const auto kinds = kinds_of(plan);
    if (kinds.size() == 1) (void)plan.allow(kinds.front());
    return plan;
}

trial_frame frame_of(const subject& target, const plan_options& options, std::string commands) {
    const settings config = target.config();
    trial_frame frame{.nodes = config.number("nodes"),
                      .commands = std::move(commands),
                      .overlay = !config.is("overlay", "none"),
                      .membership = options.membership,
                      .property = target.property,
                      .limits = target.app.bounds};
    for (const auto& [name, value] : target.base.application.parameters) {
        if (name != "nodes") frame.parameters.push_back(name + "=" + escaped(value));
    }
    if (options.only) {
        frame.only.emplace();
        for (const node_id each : nodes_named(*options.only, target))
            frame.only->push_back(host_name(target.app.host_names, each));
    }
    for (const deviation& each : target.base.deviations)
        frame.fixed_deviations.push_back(to_text(with_host_names(target.app.host_names, each)));
    return frame;
}

std::vector<std::string> shared_settings(const trial_frame& frame) {
    std::vector<std::string> lines{joined(frame.parameters, " ")};
    for (const std::string& each : frame.fixed_deviations)
        lines.push_back("in every schedule: " + each);
    if (frame.only) lines.push_back("faults only of " + joined(*frame.only));
    if (frame.property) lines.push_back("only the property " + *frame.property);
    return lines;
}

std::string format_limits(const trial_bounds& limits) {
    const bool stops_at_repeats = limits.repeats_max != duration{0};
    return "command_max=" + to_text(limits.command_max) +
           " settle_max=" + to_text(limits.settle_max) +
           (stops_at_repeats ? " repeats_max=" + to_text(limits.repeats_max) : "") +
           " events_max=" + grouped(limits.events_max) +
           " pending_max=" + grouped(limits.pending_max) +
           " mailbox_max=" + grouped(limits.mailbox_max);
}

std::string format_scope(const trial_frame& frame) {
    std::string text = counted(frame.nodes, "node") + ", " + frame.commands;
    if (frame.overlay && !frame.membership) text += ", the overlay's own messages left out";
    return text;
}

keyed<kind_bounds> bounds_by_kind(const fault_plan& plan, fault_lengths lengths) {
    keyed<kind_bounds> kinds;
    for (const fault_kind kind : kinds_of(plan)) {
        const auto most = only_if(plan.most_of(kind) != fault_plan::unbounded, plan.most_of(kind));
        std::vector<std::string> sizes;
        for (const duration each : plan.sizes_of(kind)) sizes.push_back(partita::in_words(each));
        if (plan.reverses(kind)) sizes = {"until an event"};
        if (const std::string range = drawn_range(plan, kind, lengths); !range.empty())
            sizes = {range};
        kinds.emplace_back(to_text(kind), kind_bounds{{most}, only_if(!sizes.empty(), sizes)});
    }
    return kinds;
}

std::vector<std::string> bound_lines(const fault_plan& plan, const std::string& qualifier) {
    std::vector<std::string> lines;
    for (const fault_kind kind : kinds_of(plan)) {
        // The tolerance decides whether two crashes can be those of two nodes.
        const std::uint32_t most = plan.most_of(kind);
        const bool needs_nodes = qualifier.empty() && limits_nodes(plan) && plan.tolerance != 0 &&
                                 row_of(kind).impact == node_impact::ends && most > 1 &&
                                 most != fault_plan::unbounded;
        const std::uint32_t nodes = std::min(plan.tolerance, most);
        const std::string spread =
            nodes == 1 ? ", all of the same node" : ", of up to " + counted(nodes, "node");
        lines.push_back(in_words(plan, kind, needs_nodes ? spread : ""));
    }
    if (limits_nodes(plan))
        lines.push_back("faulty nodes <= " + std::to_string(plan.tolerance) + qualifier);
    return lines;
}

std::vector<std::string> random_bound_lines(const fault_plan& plan, fault_lengths lengths,
                                            std::optional<duration> delay_reached) {
    const bool draws_all = lengths == fault_lengths::all_drawn;
    std::vector<std::string_view> unbounded;
    std::vector<std::string> lines;
    for (const fault_kind kind : kinds_of(plan)) {
        const bool is_slow_only = kind == fault_kind::disk && plan.has_only_slow_disks;
        const std::string_view name = is_slow_only ? "slow disks" : row_of(kind).plural;
        if (kind == fault_kind::stall) {
            lines.push_back(drawn_stall_line(plan, delay_reached));
        } else if (!draws_all || !plan.sizes.at(static_cast<std::size_t>(kind)).empty()) {
            lines.push_back(in_words(plan, kind));
        } else if (plan.most_of(kind) == fault_plan::unbounded) {
            unbounded.push_back(name);
        } else {
            lines.push_back(std::string(name) + " <= " + std::to_string(plan.most_of(kind)));
        }
    }
    if (lines.empty() && unbounded.empty()) return {"none has acted"};
    if (!unbounded.empty()) lines.insert(lines.begin(), joined(unbounded));
    if (draws_all && kinds_of(plan) != std::vector{fault_kind::stall}) {
        lines.push_back(std::string("each of ") + drawn_lengths_text + ", where no size is named");
    }
    if (limits_nodes(plan)) {
        lines.push_back("faulty nodes <= " + std::to_string(plan.tolerance) + " at once" +
                        (plan.allows_full_stop ? ", or all in a full stop" : ""));
    }
    return lines;
}

}  // namespace partita::cli
