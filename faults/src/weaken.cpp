#include <partita/faults/weaken.hpp>

#include <algorithm>
#include <optional>

#include <partita/faults/fault_row.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

/// The message of a node's site: `n1 -> n2 commit #1` of `n2 at receive n1 -> n2 commit #1`.
site_label message_of(const site_label& site) {
    for (const std::string_view marker : {" at receive ", " at send "}) {
        const std::size_t index = site.text().find(marker);
        if (index != std::string::npos)
            return site_label(site.text().substr(index + marker.size()));
    }
    return site;
}

std::vector<node_id> nodes_in(const schedule& base) {
    const auto count = base.application.parameters.find("nodes");
    if (count == base.application.parameters.end()) return {};
    const std::size_t node_count = parse_number(count->second).value_or(0);
    std::vector<node_id> all;
    for (std::size_t number = 1; number <= node_count; ++number)
        all.emplace_back("n" + std::to_string(number));
    return all;
}

bool loses_messages(const read_fault& fault) {
    return !fault.ends && (fault.kind == fault_kind::omission ||
                           fault.kind == fault_kind::partition || fault.kind == fault_kind::crash);
}

bool has_deviation_at(const schedule& base, const site_label& site) {
    return std::ranges::count(base.deviations, site, &deviation::site) != 0;
}

/// Adds schedules that replace the step with a deviation on a single message.
void add_single_messages(const schedule& base, std::size_t index,
                         const std::vector<std::string>& all, const deviation& substitute,
                         std::vector<schedule>& out) {
    for (const std::string& label : all) {
        const site_label site(label);
        if (has_deviation_at(base, site)) continue;
        schedule& candidate = out.emplace_back(base);
        candidate.steps.erase(candidate.steps.begin() + static_cast<std::ptrdiff_t>(index));
        candidate.deviations.push_back({substitute.action, site, substitute.arguments});
    }
}

void add_weaker_steps(const schedule& base, std::size_t index, const std::vector<std::string>& lost,
                      const std::vector<std::string>& late, std::vector<schedule>& all) {
    const auto* const start = std::get_if<fault_step>(&base.steps[index]);
    const auto fault = start == nullptr ? result<read_fault>{} : parse_fault(*start);
    if (start == nullptr || !fault || fault->ends) return;
    if (loses_messages(*fault)) add_single_messages(base, index, lost, {"omit", {}, {}}, all);
    if (fault->kind == fault_kind::delay) {
        const std::string time = to_text(fault->arguments.time);
        add_single_messages(base, index, late, {"delay", {}, {"by", time}}, all);
    }
    for (fault_step& each : fault->form->weaker(fault->arguments, nodes_in(base))) {
        all.emplace_back(base).steps[index] = std::move(each);
    }
}

void add_weaker_deviations(const schedule& base, std::size_t index, std::vector<schedule>& all) {
    const deviation& original = base.deviations[index];
    const auto action = parse_action(original);
    if (!action) return;
    for (deviation& each :
         action->form->weaker(action->arguments, original.site, message_of(original.site))) {
        if (each.site != original.site && has_deviation_at(base, each.site)) continue;
        if (!parse_action(each)) continue;  // at a disk, there is no message to omit
        all.emplace_back(base).deviations[index] = std::move(each);
    }
}

}  // namespace

std::vector<schedule> weaker(const schedule& base, const std::vector<std::string>& lost,
                             const std::vector<std::string>& late) {
    std::vector<schedule> all;
    for (std::size_t index = 0; index < base.steps.size(); ++index)
        add_weaker_steps(base, index, lost, late, all);
    for (std::size_t index = 0; index < base.deviations.size(); ++index)
        add_weaker_deviations(base, index, all);
    return all;
}

}  // namespace partita
