#pragma once

#include <string>
#include <string_view>

#include <partita/runtime/ids.hpp>
#include <partita/schedules/chooser.hpp>
#include <partita/schedules/schedule.hpp>

/// Translates between `n1` and the names in application::host_names. Trials, site ids and stored
/// counterexamples know only `n1`, so they do not change when a host is renamed.
namespace partita {

/// Whether a schedule can use this word for a node: it is neither a keyword nor like `n1` or `c1`.
[[nodiscard]] bool can_name_node(std::string_view host);

/// Returns `db` for `n1`, or `n1` if it has no other name.
[[nodiscard]] std::string host_name(const name_map& hosts, node_id);

/// Replaces only words in the place of a node, not a file or message type of the same name.
[[nodiscard]] schedule with_renamed_nodes(const name_map&, schedule);

/// The form for users. If there are hosts, it also has plainer words for two things:
/// `crash ... and restart` for the deviation `restart`, and `operation` and `result` for the
/// messages of a generated workload. Files, requests and commands have marks in place of secrets.
[[nodiscard]] deviation with_host_names(const name_map& hosts, deviation);
[[nodiscard]] schedule with_host_names(const name_map& hosts, schedule);
/// The inverse. Keeps what is already written in the stored form, such as `n1`.
[[nodiscard]] schedule with_node_ids(const name_map& hosts, schedule);

}  // namespace partita
