#include "program_reports.hpp"

#include <utility>

#include "machine/guest_process.hpp"
#include "report_payloads.hpp"

namespace partita::detail {

void program_reports::add(context& self, const protocol::record& next,
                          const trial_resources* resources) {
    const auto message = next.as<protocol::program_message>();
    pieces_ += next.data;
    if (message.has_more_pieces == 0)
        add_line(self, std::exchange(pieces_, {}), message, resources);
}

void program_reports::add_line(context& self, std::string_view line,
                               const protocol::program_message& message,
                               const trial_resources* resources) {
    constexpr std::size_t assertions_max = 30'000;
    const result<program_report> report = parse_report(line);
    // A payload may span lines, and the rest of the message may follow it.
    const bool is_assertion = report && std::holds_alternative<program_assertion>(*report);
    if (message.is_unfinished != 0 && !is_assertion && has_payload(line)) return;
    if (!report) {
        if (!std::exchange(has_invalid_line_, true))
            self.note(invalid_report{report.error().message});
    } else if (const auto* const assertion = std::get_if<program_assertion>(&*report)) {
        const auto quoting_job =
            quotes_disk_error(*assertion) ? std::optional(message.job) : std::nullopt;
        if (assertions_
                .emplace(assertion->name, assertion->kind, assertion->is_evaluated,
                         assertion->condition, quoting_job)
                .second)
            self.note(*assertion);
    } else if (const auto* const guidance = std::get_if<program_guidance>(&*report)) {
        const auto [best, is_new] = best_scores_.emplace(guidance->name, guidance->score);
        if (!is_new && best->second >= guidance->score) return;
        best->second = guidance->score;
        self.note(*guidance);
    } else if (const auto* const suspension = std::get_if<fault_suspension>(&*report)) {
        self.note(*suspension);
        if (resources != nullptr && resources->suspend_faults)
            resources->suspend_faults(suspension->time);
    } else if (std::holds_alternative<setup_announcement>(*report)) {
        self.note(setup_announcement{});
    } else if (std::holds_alternative<logged_event>(*report) && resources != nullptr &&
               resources->output != nullptr) {
        resources->output->on_line(self.node(), line, true);
    }
    if (assertions_.size() + best_scores_.size() > assertions_max)
        cannot_simulate("assertion limit: a machine has reported more than 30,000 assertions");
}

}  // namespace partita::detail
