#include <partita/applications/program_nodes.hpp>

#include <partita/sim/trace.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>

namespace partita {
namespace {

std::string gap_text(const program_gap& gap) {
    return gap.call + ", which is not simulated" + (gap.text.empty() ? "" : " (" + gap.text + ")");
}

}  // namespace

application with_programs(application app) {
    app.parameters.insert(
        app.parameters.end(),
        {{"calls", "off", "record every system call in the trace", {"off", "on"}},
         {"disk", "ext4", "what survives a power loss; posix is stricter", {"ext4", "posix"}},
         {"limits", "off", "print harmless differences from Linux", {"off", "on"}}});
    const application formats =
        define_application(app.name)
            .tells<program_limit>([](const program_limit& it) { return it.text; })
            .tells<program_gap>([](const program_gap& it) {
                return "meets a gap: " + it.program + " uses " + gap_text(it);
            })
            .tells<child_crash>([](const child_crash& it) {
                return "loses a child: " + it.program + " was killed by " + it.signal;
            });
    app.told.insert(app.told.end(), formats.told.begin(), formats.told.end());
    app.excuse = [](const trace& events, const violation& failure) {
        return after_gap(failure, first_gap({}, events));
    };
    app.uncontrolled = uncontrolled_in_programs;
    app.has_slow_trials = true;
    app.bounds_are_findings = false;
    app.minor_messages = {"tcp_ack"};
    app.detail_parameter = "calls";
    app.limits_parameter = "limits";
    app.former_defaults = {{"disk", "posix"}};
    return app;
}

void apply_settings(const settings& parameters, program& target) {
    target.traces_calls = parameters.is("calls", "on");
    target.disk = parameters.is("disk", "posix") ? disk_model::posix : disk_model::ext4;
    target.notes_limits = parameters.is("limits", "on");
}

std::optional<std::string> first_gap(const name_map& hosts, const trace& events,
                                     std::uint64_t before_event) {
    for (const traced_event& each : events.events()) {
        if (each.id.value >= before_event) break;
        if (const auto gap = note_in<program_gap>(events, each))
            return gap->program + " on " + host_name(hosts, each.node) + " used " + gap_text(*gap);
    }
    return std::nullopt;
}

std::optional<violation> after_gap(const violation& failure,
                                   const std::optional<std::string>& gap) {
    if (!gap || failure.property == "schedule") return std::nullopt;
    return violation{"gaps", "missing system call",
                     *gap + ". That may be the cause of this failure: " + failure.kind + ": " +
                         failure.explanation};
}

}  // namespace partita
