#include <algorithm>
#include <map>
#include <set>
#include <stdexcept>

#include <partita/checkers/check.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/clients.hpp>

#include "../common/notes.hpp"
#include "messages.hpp"
#include "ring.hpp"
#include "store.hpp"

namespace partita::kv {
namespace {

bool is_write(const operation& each) {
    return each.command.name == "write" || each.command.name == "delete";
}

// ---- convergence -------------------------------------------------------------------------------

// After settling, all live owners of a key hold the same object, which contains or supersedes every
// acknowledged write. A write may be lost if at least a write quorum of nodes is down.

class convergence {
   public:
    /// Derives the final state of coordinators and replicas from their notes.
    explicit convergence(const evidence& trial)
        : trial_(trial), options_(options_of(trial.settings)) {
        for (const traced_event& each : trial.trace.events()) {
            if (each.kind == event_kind::crash) up_.erase(each.node);
            if (note_in<replica_started>(trial.trace, each)) {
                up_.insert(each.node);
                objects_.erase(each.node);
            }
            if (auto note = note_in<ring_is>(trial.trace, each))
                rosters_[each.node] = std::move(note->members);
            if (auto note = note_in<replica_holds>(trial.trace, each))
                objects_[each.node][note->key] = std::move(note->content);
            if (auto note = note_in<version_made>(trial.trace, each)) {
                const origin writer{each.node, note->what.deleted ? "" : note->what.value};
                versions_[note->key][writer].push_back({each.node, each.at, std::move(note->what)});
            }
        }
    }

    std::optional<finding> check() {
        for (const node_id each : up_) {
            if (auto violation = find_divergence(each)) return violation;
        }
        for (const operation& each : trial_.history) {
            if (!is_write(each) || each.response.kind != response_kind::ok) continue;
            const node_id node(each.command.node);
            const std::string& key = each.command.arguments[0];
            const auto replicas = live_owners(node, key);
            const object last = replicas.empty() ? object{} : objects_[replicas.front()][key];
            if (is_preserved(each, last) || may_be_lost(node, key)) continue;
            return finding{.kind = each.command.name == "delete" ? "deleted value is back"
                                                                 : "acknowledged write lost",
                           .explanation = "'" + to_text(each.command) + "' was acknowledged, but " +
                                          describe_replicas(replicas, key),
                           .citation = {.subject = each.invoked_position}};
        }
        return std::nullopt;
    }

   private:
    using noted_version = trace::noted<version>;
    using origin = std::pair<node_id, std::string>;  // the coordinator and the value, if any

    /// Returns the owners of `key` by the roster of `node`, merged with those of its members.
    [[nodiscard]] std::vector<node_id> owners(node_id node, const std::string& key) {
        roster all = rosters_[node];
        // Those may have left too, and then no longer learn of changes.
        for (roster previous; previous != all;) {
            previous = all;
            for (const node_id each : previous.members()) all.merge(rosters_[each]);
        }
        const std::set<node_id> members = all.members();
        const auto it = rings_.try_emplace(members, members, options_.partitions).first;
        return it->second.owners(key, options_.replicas);
    }
    [[nodiscard]] std::vector<node_id> live_owners(node_id node, const std::string& key) {
        auto all = owners(node, key);
        std::erase_if(all, [this](node_id each) { return !up_.contains(each); });
        return all;
    }
    [[nodiscard]] std::optional<finding> find_divergence(node_id node) {
        for (const auto& [key, versions] : versions_) {
            const auto all = live_owners(node, key);
            for (const node_id each : all) {
                if (objects_[each][key] == objects_[all.front()][key]) continue;
                return finding{"replicas differ", "of " + key + ", " + describe_replicas(all, key)};
            }
        }
        return std::nullopt;
    }
    /// Returns true if a write quorum of nodes is down, or a crash erased volatile storage.
    [[nodiscard]] bool may_be_lost(node_id node, const std::string& key) {
        const std::size_t quorum = std::min(options_.write_quorum, owners(node, key).size());
        return (!options_.durable && !trial_.crashed.empty()) ||
               trial_.nodes.size() - up_.size() >= quorum;
    }
    /// Returns true if `last` contains or supersedes the write. An absent key satisfies a delete.
    [[nodiscard]] bool is_preserved(const operation& write, const object& last) const {
        const bool deletes = write.command.name == "delete";
        const auto versions = versions_.find(write.command.arguments[0]);
        if (versions == versions_.end()) return false;
        if (deletes && last.absent()) return true;
        const auto matches = versions->second.find(
            {node_id(write.command.node), deletes ? "" : write.command.arguments[1]});
        if (matches == versions->second.end()) return false;
        // Values are unique; deletes are identified by their time.
        const auto& all = matches->second;
        auto it = deletes ? std::ranges::lower_bound(all, write.invoked, {}, &noted_version::at)
                          : all.begin();
        for (; it != all.end() && (!deletes || it->at <= write.responded); ++it) {
            if ((it->value.deleted || !deletes) &&
                covers(options_.versions, last, object{{it->value}}))
                return true;
        }
        return false;
    }
    [[nodiscard]] std::string describe_replicas(const std::vector<node_id>& all,
                                                const std::string& key) {
        return joined_names(all, [&](node_id each) {
            const object& content = objects_[each][key];
            return each.name() + " holds " + (content.absent() ? "nothing" : text_of(content));
        });
    }

    const evidence& trial_;
    store_options options_;
    std::set<node_id> up_;
    std::map<node_id, roster> rosters_;
    std::map<node_id, std::map<std::string, object>> objects_;
    std::map<std::string, std::map<origin, std::vector<noted_version>>> versions_;  // oldest first
    std::map<std::set<node_id>, ring> rings_;
};

std::optional<finding> converges(const evidence& trial) { return convergence(trial).check(); }

// ---- the model of consistency=deck -------------------------------------------------------------

// It wrongly assumes that a read returns the last acknowledged write and that a timed-out write has
// no effect. Reads that overlap a write of their key are not checked.

bool writes(const operation& each, const std::string& key) {
    return is_write(each) && each.command.arguments[0] == key;
}

std::string value_written(const operation& each) {
    return each.command.name == "delete" ? std::string(common::not_found)
                                         : each.command.arguments[1];
}

bool overlap(const operation& one, const operation& other) {
    return one.invoked_position < other.responded_position &&
           other.invoked_position < one.responded_position;
}

/// Returns the expected result of a read, or nullopt if concurrent writes make it uncertain.
std::optional<std::string> expected_value(const operation& read, const history& all) {
    const std::string& key = read.command.arguments[0];
    const operation* last = nullptr;
    for (const operation& each : all) {
        if (!writes(each, key)) continue;
        if (overlap(each, read)) return std::nullopt;
        if (each.response.kind != response_kind::ok ||
            each.responded_position > read.invoked_position)
            continue;
        if (last == nullptr || each.responded_position > last->responded_position) last = &each;
    }
    if (last == nullptr) return std::string(common::not_found);
    const bool alone = std::ranges::none_of(all, [&](const operation& each) {
        return &each != last && writes(each, key) && overlap(each, *last);
    });
    return alone ? std::optional(value_written(*last)) : std::nullopt;
}

std::string_view kind_of_difference(const operation& read, const history& all) {
    for (const operation& each : all) {
        if (!writes(each, read.command.arguments[0]) || value_written(each) != read.response.value)
            continue;
        return each.response.kind == response_kind::unknown ? "unacknowledged write visible"
                                                            : "stale read";
    }
    return read.response.value == common::not_found ? "stale read" : "value never written";
}

/// Returns true if the network was partitioned at some time during the operation.
bool overlaps_partition(const trace& trace, const operation& call) {
    bool is_partitioned = false;
    for (const traced_event& each : trace.events()) {
        if (each.at > call.responded) break;
        if (each.at >= call.invoked && is_partitioned) return true;
        if (each.kind != event_kind::fault) continue;
        const std::string_view text = trace.text(each);
        const auto starts = [&](std::string_view prefix) { return text.starts_with(prefix); };
        if (starts("fault partition") || starts("fault one_way")) is_partitioned = true;
        // Treat the end of one partition as the end of all. This can only omit violations.
        if (starts("fault end partition") || starts("fault end one_way") || starts("fault heal") ||
            starts("fault resolve_all"))
            is_partitioned = false;
    }
    return is_partitioned;
}

std::optional<finding> reads_return_acknowledged(const evidence& trial) {
    for (const operation& each : trial.history) {
        if (each.command.name != "read" || each.response.kind != response_kind::ok) continue;
        const auto expected = expected_value(each, trial.history);
        if (!expected || each.response.value == *expected) continue;
        return finding{.kind = std::string(kind_of_difference(each, trial.history)),
                       .explanation = "'" + to_text(each.command) + "' gave " +
                                      each.response.value + " where " + *expected +
                                      " was acknowledged last",
                       .citation = {.subject = each.invoked_position}};
    }
    return std::nullopt;
}

/// The A of CAP: no read times out while the network is partitioned.
std::optional<finding> available_when_partitioned(const evidence& trial) {
    for (const operation& each : trial.history) {
        if (each.command.name != "read" || each.response != response::unknown("timeout")) continue;
        if (!overlaps_partition(trial.trace, each)) continue;
        return finding{.kind = "no quorum",
                       .explanation = "'" + to_text(each.command) +
                                      "' timed out while the network was partitioned",
                       .citation = {.subject = each.invoked_position}};
    }
    return std::nullopt;
}

// ---- selection of properties -------------------------------------------------------------------

using names = std::set<std::string, std::less<>>;

names selected_properties(const settings& settings) {
    const std::string& level = settings.value("consistency");
    if (level == "eventual" || level == "causal" || level == "sequential") return {level};
    if (level == "strong") return {"linearizable"};
    if (level == "deck") return {"strong-reads", "available"};
    if (level == "sessions")
        return {"read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"};
    const store_options options = options_of(settings);
    const bool quorums_intersect = options.read_quorum + options.write_quorum > options.replicas;
    names guarantees;
    if (options.exchange) guarantees.insert("eventual");
    if (options.atomic && options.durable && quorums_intersect &&
        options.versions == versioning::timestamps)
        guarantees.insert("linearizable");
    return guarantees;
}

// ---- checkers of histories ---------------------------------------------------------------------

/// Removes keys that were deleted. These checkers identify a write by its unique value, and a
/// delete repeats the initial empty value.
client_history without_deleted(client_history all) {
    std::set<history_value> deleted;
    for (const client_operation& each : all) {
        if (each.function == "write" && each.argument.nothing()) deleted.insert(each.key);
    }
    std::erase_if(all, [&](const client_operation& each) { return deleted.contains(each.key); });
    return all;
}

const history_checker& checker(std::string_view consistency) {
    for (const history_checker& each : history_checkers()) {
        if (each.model == "register" && each.consistency == consistency) return each;
    }
    throw std::logic_error("no checker of registers: " + std::string(consistency));
}

/// Returns a property that is checked if the parameters select it.
property selectable(const std::string& name, std::string summary,
                    std::function<std::optional<finding>(const evidence&)> check) {
    const auto is_promised = [name](const settings& settings) {
        return selected_properties(settings).contains(name);
    };
    return {name, std::move(summary), std::move(check), is_promised};
}

property history_property(const std::string& name, std::string summary) {
    return selectable(name, std::move(summary), [name](const evidence& trial) {
        client_history all = common::register_history(trial.history);
        const bool any_order = name == "linearizable" || name == "sequential";
        if (!any_order) all = without_deleted(std::move(all));
        return finding_of(checker(name).check(all, {}), all);
    });
}

}  // namespace

std::vector<property> store_properties() {
    return {
        history_property("linearizable", "each operation takes effect atomically while it runs"),
        history_property("sequential", "one total order respects the order of each client"),
        history_property("causal", "no client reads a value that it knows was overwritten"),
        history_property("read-your-writes", "a client reads its own writes, or later ones"),
        history_property("monotonic-reads", "a client never reads an older value than before"),
        history_property("monotonic-writes", "all clients see a client's writes in order"),
        history_property("writes-follow-reads",
                         "no client sees a write without what its writer had read"),
        selectable("eventual", "all owners converge, and no acknowledged write is lost", converges),
        selectable("strong-reads", "a read returns the last acknowledged value",
                   reads_return_acknowledged),
        selectable("available", "no read times out because the network is partitioned",
                   available_when_partitioned),
    };
}

}  // namespace partita::kv
