// The kinds of fault that apply to an application.

#include <partita/faults/kind.hpp>
#include <partita/trials/programs.hpp>

#include <vector>

#include <partita/trials/system_kind.hpp>

namespace partita {

result<void> check_fault_kind(const application& app, fault_kind kind) {
    return detail::system_of(app).faults->check_kind(app, kind);
}

std::vector<fault_kind> all_fault_kinds(const application& app) {
    std::vector<fault_kind> kinds = all_fault_kinds();
    std::erase_if(kinds, [&](fault_kind kind) { return !check_fault_kind(app, kind); });
    return kinds;
}

std::vector<fault_kind> usual_fault_kinds(const application& app) {
    const fault_plan usual = detail::system_of(app).faults->usual_plan(app);
    std::vector<fault_kind> kinds = all_fault_kinds();
    std::erase_if(kinds, [&](fault_kind kind) { return !usual.allows(kind); });
    return kinds;
}

void allow_usual_kinds(fault_plan& plan, const application& app, std::uint32_t most) {
    const bool had_failing_disks = plan.allows(fault_kind::disk) && !plan.has_only_slow_disks;
    for (const fault_kind kind : usual_fault_kinds(app)) (void)plan.allow(kind, most);
    plan.has_only_slow_disks =
        detail::system_of(app).faults->usual_plan(app).has_only_slow_disks && !had_failing_disks;
}

}  // namespace partita
