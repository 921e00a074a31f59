#include <engine/searching/triage.hpp>

#include <partita/schedules/excuses.hpp>

namespace partita::engine {

bool triage::count_if_listed(const schedule& failing, const trial_report& report) {
    return is_doubtful(failing, report) && delays_.count_if_listed(failing, report) &&
           excuses_.grant(excuse::sensitive_to_time, failing);
}

std::optional<shrink_outcome> triage::examine(const schedule& failing, const trial_report& report,
                                              runner& trials) {
    if (!is_doubtful(failing, report))
        return shrink_outcome{.smallest = failing, .report = report, .minimal = false};
    std::optional<shrink_outcome> least = delays_.screen(failing, report, trials);
    if (!least) excuses_.grant(excuse::sensitive_to_time, failing);
    return least;
}

}  // namespace partita::engine
