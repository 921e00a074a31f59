#include <cli/searches/search_report.hpp>

#include <algorithm>
#include <set>

#include <partita/schedules/codec.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/report/certificate_text.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

constexpr std::size_t shown_max = 20;

std::string paragraph(const std::string& name, const counterexample& counterexample) {
    const violation& problem = counterexample.violation;
    std::string text = hanging("  " + name, problem.kind + ": " + problem.explanation, 8);
    for (const deviation& each : counterexample.schedule.deviations)
        text += "        " + to_text(each) + "\n";
    return text;
}

/// Returns `receive commit` for `n2 at receive n1 -> n2 commit #1` and `command` for `n1 at command
/// #2`. Empty if the label is not a node event.
std::string event_kind_of(const std::string& label) {
    const std::vector<std::string> words = words_in(label);
    if (words.size() < 4 || words[1] != "at") return "";
    return words.size() == 4 ? words[2] : words[2] + " " + words[words.size() - 2];
}

}  // namespace

std::string format_findings(const findings& store, const std::vector<schedule>& minimal) {
    const auto& all = store.all();
    std::string text;
    for (std::size_t index = 0; index < std::min(all.size(), shown_max); ++index)
        text += paragraph(store.name_of(all[index]).value_or("(not saved)"), all[index]);
    const std::size_t total = std::max(all.size(), minimal.size());
    if (total > shown_max) text += "  and " + grouped(total - shown_max) + " more\n";
    return text;
}

std::string replay_of_first(const session& invocation, const std::vector<std::string>& run_words,
                            const findings& store, const std::vector<schedule>& minimal,
                            const std::string& corpus_file) {
    const auto& all = store.all();
    if (all.empty())
        return minimal.empty() ? "" : run_line(invocation, run_words, minimal.front().deviations);
    const auto name = store.name_of(all.front());
    return name ? replay_line(invocation, *name, corpus_file)
                : run_line(invocation, run_words, all.front().schedule.deviations);
}

std::vector<std::string> events_without_crash(const vocabulary& words,
                                              const std::vector<decision>& tried) {
    std::set<std::string> kinds;
    for (const auto& [site, label] : words.fresh()) kinds.insert(event_kind_of(label));
    kinds.erase("");
    for (const decision& each : tried) {
        std::vector<deviation> taken;
        words.spell({&each, 1}, taken);
        if (taken.front().action == "crash" || taken.front().action == "restart")
            kinds.erase(event_kind_of(taken.front().site.text()));
    }
    return {kinds.begin(), kinds.end()};
}

void limit_to_sites(fault_plan& plan, const certificate& found) {
    const auto kinds = kinds_of(plan);
    if (kinds.size() != 1) return;
    (void)plan.allow(kinds.front(), static_cast<std::uint32_t>(found.by_decisions.size() - 1));
}

}  // namespace partita::cli
