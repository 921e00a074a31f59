#pragma once

#include <string>
#include <vector>

#include <partita/schedules/search.hpp>

#include <cli/report/session.hpp>
#include <cli/searches/findings.hpp>

namespace partita::cli {

/// Formats one paragraph per finding.
[[nodiscard]] std::string format_findings(const findings&, const std::vector<schedule>& minimal);
/// The command that replays the first of them; empty when there is none.
[[nodiscard]] std::string replay_of_first(const session&, const std::vector<std::string>& run_words,
                                          const findings&, const std::vector<schedule>& minimal,
                                          const std::string& corpus_file);

/// The kinds of events (`receive commit`, `timer retry`) of nodes at which a search could have
/// crashed the node, and never did.
[[nodiscard]] std::vector<std::string> events_without_crash(const vocabulary&,
                                                            const std::vector<decision>& tried);

/// Bounds the one kind of a plan by the most decisions that a complete search tried.
void limit_to_sites(fault_plan&, const certificate&);

}  // namespace partita::cli
