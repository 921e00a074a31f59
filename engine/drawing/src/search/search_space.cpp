#include "search_space.hpp"

#include <algorithm>

#include <partita/faults/kind.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/sampling.hpp>

namespace partita::detail {

namespace {

using namespace std::chrono_literals;

std::vector<const command_definition*> drawn_commands_of(const application& app) {
    std::vector<const command_definition*> commands;
    for (const command_definition& each : app.commands) {
        if (each.arguments && !app.script && needs_commands(app)) commands.push_back(&each);
    }
    return commands;
}

/// The least usual time between two packets of one link and class, up to half a second.
duration period_in(const measured_trial& trial) {
    constexpr std::size_t repeats_min = 6;
    // Shorter gaps are those within one exchange.
    constexpr duration gap_min = 8ms;
    std::map<std::pair<std::string_view, std::uint64_t>, std::pair<duration, std::vector<duration>>>
        series;
    for (const moment& each : trial.moments) {
        if (!each.site.parts().names_message()) continue;
        auto& [last, gaps] = series[{each.site.parts().stem(), each.series}];
        if (each.time - last >= gap_min) gaps.push_back(each.time - last);
        last = each.time;
    }
    constexpr duration period_max = 500ms;
    // Most timeouts of a system without heartbeats are between one and ten seconds.
    constexpr duration usual_period = 200ms;
    std::optional<duration> period;
    for (auto& [key, entry] : series) {
        std::vector<duration>& gaps = entry.second;
        std::ranges::sort(gaps);
        if (gaps.size() >= repeats_min)
            period = std::min(period.value_or(period_max), gaps[gaps.size() / 3]);
    }
    return period.value_or(usual_period);
}

}  // namespace

bool fault_form::suits(const moment& place) const {
    if (placement != nullptr && place.kind != moment_kind::event) return placement->suits(place);
    return std::ranges::any_of(
        actions, [&](const site_action& it) { return !gen::site_for(it, place).empty(); });
}

bool is_at_disk(const moment& place) {
    return place.kind == moment_kind::write || place.kind == moment_kind::sync ||
           (place.kind == moment_kind::event && place.site.parts().verb() == "sync");
}

bool fault_form::ends_suddenly() const {
    return row_of(kind).impact == node_impact::ends && kind != fault_kind::stop;
}

std::uint64_t fault_form::weight_at(const moment& place) const {
    if (!interrupts() || kind == fault_kind::reset) return 1;
    const std::uint64_t usual = odds::interruption_weight;
    if (!is_at_disk(place) || (!ends_suddenly() && kind != fault_kind::disk)) return usual;
    const std::string_view verb = place.site.parts().verb();
    // A power loss drops a write in any case.
    const bool is_decisive = verb == "sync" || (verb == "write" && kind != fault_kind::crash) ||
                             (verb == "rename" && ends_suddenly());
    return usual * (is_decisive ? odds::disk_weight : 2);
}

search_space::search_space(const search_setting& search)
    : search_setting(search),
      nodes(nodes_of(settings_of(app, undisturbed.application).value())),
      victims(plan.nodes.empty() ? nodes : plan.nodes),
      offer(app.cluster_offer ? *app.cluster_offer : cluster_offer{}),
      commands(drawn_commands_of(app)),
      commands_max(options.commands_max == 0 ? app.commands_most : options.commands_max),
      custom(sample_custom_faults(app)),
      user_lines(app, undisturbed,
                 !needs_commands(app) ? !options.base || options.has_usual_workload
                                      : !options.base && !commands.empty()) {
    // A file with only written clients has no offer, but may have `ready` lines.
    if (!app.cluster_offer && app.prologue && app.find_command(ready_step_name) != nullptr)
        offer.ready_step = command{.node = {}, .name = ready_step_name, .arguments = {}};
}

void search_space::measure(const measured_trial& trial) {
    period = period_in(trial);
    work_begin = trial.work_begin;
    work_end = std::max(trial.work_end, user_lines.length());
    const auto has_moment = [&](moment_kind kind) {
        return std::ranges::count(trial.moments, kind, &moment::kind) != 0;
    };
    const moment any_time{
        .node = {}, .has_children = std::ranges::any_of(trial.moments, &moment::has_children)};
    const bool has_streams = !has_moment(moment_kind::event) && has_moment(moment_kind::time);
    sizes_bind_steps = has_streams;
    for (const fault_kind kind : all_fault_kinds()) {
        if (!plan.allows(kind) || !check_fault_kind(app, kind) || kind == fault_kind::heal)
            continue;
        const fault_row& row = row_of(kind);
        const fault_placement* placement = row.in_programs.placement;
        const auto has_step = [&](const fault_placement* it) {
            return it != nullptr ? nodes.size() >= it->nodes_min && it->suits(any_time)
                                 : row.draw({nodes.front(), 0, nodes, plan, custom}).has_value();
        };
        const fault_form actions{
            kind, std::string(to_text(kind)), has_streams ? nullptr : placement,
            gen::drawn_actions(kind, {plan, app.rewrites, nodes, custom, app.alternatives_max()}),
            has_step(placement)};
        if (has_streams && row.in_programs.is_hidden_by_tcp && !trial.has_datagrams) {
            hidden_kinds.push_back(kind);
        } else if (!has_streams || row.in_programs.has_other_forms(plan)) {
            forms.push_back(actions);
        }
        for (; has_streams && placement != nullptr; placement = placement->next) {
            if (nodes.size() >= placement->nodes_min &&
                (placement->is_in_plan == nullptr || placement->is_in_plan(plan)))
                forms.push_back(
                    {kind, std::string(placement->name), placement, {}, has_step(placement)});
        }
    }
}

bool search_space::is_off(std::string_view part) const {
    return std::ranges::count(options.parts_off, part) != 0;
}

std::size_t search_space::minority() const {
    const std::size_t count = (victims.size() - 1) / 2;
    return count < plan.tolerance ? count : 0;
}

const fault_form* search_space::hardest_form() const {
    for (const fault_kind kind : {fault_kind::crash, fault_kind::kill}) {
        for (const fault_form& each : forms) {
            if (each.has_step && each.kind == kind) return &each;
        }
    }
    return nullptr;
}

bool search_space::allows_fault_at(const moment& place) const {
    return place.kind != moment_kind::output && plan.covers(place.node) &&
           (plan.membership || place.site.parts().channel() != membership_channel.name);
}

std::vector<node_id> spared_starts_in(const search_setting& search) {
    if (search.options.judges_first_start || !search.app.usual_faults) return {};
    return search.app.usual_faults(settings_of(search.app, search.reference).value()).spared_starts;
}

std::string family_of(const site_class& name) {
    return name.activity.substr(
        0, std::min(name.activity.find(" ("),
                    std::min(name.activity.find(" from "), name.activity.find(" to "))));
}

bool search_space::is_free(std::string_view parameter) const {
    return std::ranges::count(app.parameters, parameter, &partita::parameter::name) != 0 &&
           !undisturbed.application.parameters.contains(std::string(parameter));
}

rc::Gen<placed_fault> search_space::fault_at(const fault_form& form, const moment& place,
                                             duration length, std::span<const moment> trial) const {
    const placement_draw draw{.kind = form.kind,
                              .place = place,
                              .moments = trial,
                              .plan = plan,
                              .nodes = nodes,
                              .custom = custom,
                              .wanted_length = length};
    if (form.placement != nullptr && place.kind != moment_kind::event)
        return form.placement->generator(draw);
    return place.site.empty() ? gen::any_step(draw) : gen::action_among(form.actions, draw);
}

}  // namespace partita::detail
