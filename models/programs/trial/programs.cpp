#include <partita/trials/programs.hpp>

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/weaken.hpp>

namespace partita {
namespace {

/// Whether a kill never happened although the crash that it replaces did. The trial then says
/// nothing about kills.
bool misses_kill(const schedule& variant, const trial_report& report,
                 const trial_report& original) {
    for (std::size_t index = 0; index < std::min(report.met.size(), original.met.size()); ++index) {
        if (variant.deviations[index].action == "kill" && original.met[index] && !report.met[index])
            return true;
    }
    return false;
}

}  // namespace

bool has_own_clients(const application& app) {
    const auto is_of_cluster = [](const command_definition& it) {
        return it.name == "sleep" || it.name == "final" || it.name == "start";
    };
    return app.runs_programs && !app.script && std::ranges::all_of(app.commands, is_of_cluster);
}

std::vector<fault_kind> all_fault_kinds(const application& application) {
    std::vector<fault_kind> kinds = all_fault_kinds();
    std::erase_if(kinds, [&](fault_kind kind) { return !check_fault_kind(application, kind); });
    return kinds;
}

std::vector<fault_kind> usual_fault_kinds(const application& application) {
    std::vector<fault_kind> kinds = all_fault_kinds(application);
    std::erase_if(kinds, [&](fault_kind kind) {
        // Programs that are meant for production must expect these too.
        const bool happens_to_machines =
            kind == fault_kind::clock || kind == fault_kind::disk || kind == fault_kind::writeback;
        return !row_of(kind).usual && !row_of(kind).needs_program &&
               !(application.runs_programs && happens_to_machines);
    });
    return kinds;
}

void allow_usual_kinds(fault_plan& plan, const application& application, std::uint32_t most) {
    const bool had_failing_disks = plan.allows(fault_kind::disk) && !plan.has_only_slow_disks;
    for (const fault_kind kind : usual_fault_kinds(application)) (void)plan.allow(kind, most);
    plan.has_only_slow_disks = application.runs_programs && !had_failing_disks;
}

result<void> check_fault_kind(const application& application, fault_kind kind) {
    const std::string name(to_text(kind));
    if (kind == fault_kind::local_order && application.runs_programs) {
        return fail(error_code::unknown_name,
                    name + " holds the timers and messages of actors, not those of programs", name);
    }
    if (!row_of(kind).needs_program || application.runs_programs) return {};
    return fail(error_code::unknown_name,
                name + " is a fault of the programs of a cluster file, not of application " +
                    application.name,
                name);
}

power_loss_role power_loss_in(const schedule& failing, runner& trials) {
    if (!has_crash(failing)) return power_loss_role::no_crash;
    const trial_report original = trials.run_one({&failing, {}, wanted::sites});
    const std::vector<schedule> variants = with_kills_for_crashes(failing, original.sites);
    if (!original.violation || variants.empty()) return power_loss_role::unknown;
    power_loss_role role = power_loss_role::needed;
    for (const schedule& each : variants) {
        const trial_report report = trials.run_one({&each, {}, wanted::verdict});
        if (report.verdict == verdict::holds && !misses_kill(each, report, original)) continue;
        if (report.violation && same_failure(*report.violation, *original.violation))
            return power_loss_role::kill_suffices;
        role = power_loss_role::unknown;
    }
    return role;
}

}  // namespace partita
