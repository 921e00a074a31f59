#include <engine/searching/power_loss.hpp>

#include <engine/wording/layout.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/power_loss.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

const char* sentence_of(power_loss_role role) {
    switch (role) {
        case power_loss_role::kill_suffices:
            return "needs no power loss: it also fails with kill in place of crash";
        case power_loss_role::needed:
            return "needs a power loss: the trial holds with a kill instead, then or at other "
                   "times";
        case power_loss_role::no_crash:
        case power_loss_role::unknown:
            break;
    }
    return "may need a power loss: trials with kills do not decide it";
}

}  // namespace

flattened<power_loss_report> power_loss_of(const application& app, const schedule& failing,
                                           verdict result, runner& trials) {
    if (!check_fault_kind(app, fault_kind::kill) || result != verdict::violated ||
        interruptions::came() != 0)
        return {};
    try {
        const power_loss_need need = power_loss_need_of(failing, trials);
        if (!need.with_kills)
            return {power_loss_report{need.role, std::nullopt, need.fails_without_loss}};
        return {
            power_loss_report{.role = need.role,
                              .kills = kill_lines(with_host_names(app.host_names, *need.with_kills),
                                                  need.is_at_other_time),
                              .is_at_other_time = need.is_at_other_time}};
    } catch (const interrupted&) {
        return {};
    }
}

std::string format_power_loss(const flattened<power_loss_report>& report,
                              const std::string& subject) {
    if (!report.group || report.group->role == power_loss_role::no_crash) return "";
    if (report.group->role == power_loss_role::unknown && report.group->fails_without_loss)
        return wrapped(
            subject +
            "may need no power loss: it also fails if the crash keeps all unsynced changes");
    const auto& kills = report.group->kills;
    return wrapped(subject + sentence_of(report.group->role) +
                   (report.group->is_at_other_time ? ", at another time" : "") +
                   (kills ? ": " + legible(joined(*kills, "; ")) : ""));
}

}  // namespace partita::engine
