// The requests of etcd's robustness tests: ranges, transactions and leases, with revisions. The
// reader removes members with zero values, so a member that is missing is zero.

#include <map>

#include "reading/records.hpp"
#include "stock_models.hpp"

namespace partita::detail {
namespace {

struct etcd_entry {
    history_value value;
    std::int64_t revision = 0;
    std::int64_t version = 0;
    std::int64_t lease = 0;
    bool operator==(const etcd_entry&) const = default;
};
struct etcd_state {
    std::int64_t revision = 1;
    std::map<history_value, etcd_entry> entries;
    std::set<std::int64_t> leases;
    bool operator==(const etcd_state&) const = default;
};

std::int64_t number_member(const history_value& map, std::string_view name) {
    const std::int64_t* const number = member(map, {name}).number();
    return number == nullptr ? 0 : *number;
}

std::span<const history_value> list_member(const history_value& map, std::string_view name) {
    const history_values* const list = member(map, {name}).list();
    return list == nullptr ? std::span<const history_value>() : *list;
}

std::string request_type(const history_value& request) {
    const std::string* const type = member(request, {"type"}).text();
    return type == nullptr ? "" : plain_name(*type);
}

bool range_matches(const etcd_state& store, const history_value& range,
                   const history_value& response) {
    const history_value& start = member(range, {"start"});
    const history_value& end = member(range, {"end"});
    const std::int64_t limit = number_member(range, "limit");
    auto pairs = list_member(response, "kvs");
    std::int64_t count = 0;
    for (auto it = store.entries.lower_bound(start);
         it != store.entries.end() && (end.nothing() ? it->first == start : it->first < end);
         ++it) {
        if (++count > limit && limit != 0) continue;
        if (pairs.empty() || member(pairs[0], {"key"}) != it->first ||
            number_member(pairs[0], "modrevision") != it->second.revision ||
            (member(range, {"keysonly"}).nothing() &&
             member(pairs[0], {"value"}) != it->second.value))
            return false;
        pairs = pairs.subspan(1);
    }
    return pairs.empty() && count == number_member(response, "count");
}

bool condition_holds(const etcd_state& store, const history_value& condition) {
    const auto match = store.entries.find(member(condition, {"key"}));
    const bool exists = match != store.entries.end();
    const std::int64_t version = number_member(condition, "expectedversion");
    if (version > 0) return exists && match->second.version == version;
    return number_member(condition, "expectedrevision") == (exists ? match->second.revision : 0);
}

bool conditions_hold(const etcd_state& store, const history_value& transaction) {
    return std::ranges::all_of(list_member(transaction, "conditions"),
                               [&](const auto& it) { return condition_holds(store, it); });
}

/// Returns whether the response is the correct one.
bool apply_transaction(etcd_state& store, const history_value& transaction,
                       const history_value& response) {
    const bool succeeds = conditions_hold(store, transaction);
    const auto requests =
        list_member(transaction, succeeds ? "operationsonsuccess" : "operationsonfailure");
    const auto results = list_member(response, "results");
    bool matches =
        succeeds == member(response, {"failure"}).nothing() && results.size() == requests.size();
    const std::int64_t revision = store.revision + 1;
    for (std::size_t index = 0; index < requests.size(); ++index) {
        const std::string type = request_type(requests[index]);
        const history_value& request = member(requests[index], {"put", "delete", "range"});
        const std::int64_t lease = number_member(request, "leaseid");
        if (type == "rangeoperation") {
            matches = matches && range_matches(store, request, results[index]);
        } else if (type == "deleteoperation") {
            const bool existed = store.entries.erase(member(request, {"key"})) != 0;
            if (existed) store.revision = revision;
            matches = matches && number_member(results[index], "deleted") == (existed ? 1 : 0);
        } else if (lease == 0 || store.leases.contains(lease)) {
            etcd_entry& entry = store.entries[member(request, {"key"})];
            entry = {.value = member(request, {"value"}),
                     .revision = revision,
                     .version = entry.version + 1,
                     .lease = lease};
            store.revision = revision;
        }
    }
    return matches;
}

std::string request_error(const client_operation& operation) {
    const std::string type = request_type(operation.argument);
    const history_value& body = member(operation.argument, {type});
    const auto requests = list_member(body, "operationsonsuccess");
    const bool has_requests =
        !requests.empty() && std::ranges::none_of(requests, [](const auto& it) {
            return member(it, {"put", "delete", "range"}).nothing();
        });
    const bool is_valid = (type == "txn" && has_requests) ||
                          (type == "range" && !member(body, {"start", "end"}).nothing()) ||
                          is_among(type, {"leasegrant", "leaserevoke", "defragment", "compact"});
    return is_valid ? "" : wrong_argument(operation, "a request of etcd's robustness tests");
}

/// Whether the response of a transaction shows that it created a revision.
bool has_written(const client_operation& operation) {
    const history_value& response = member(operation.result, {"txn"});
    const bool succeeded = member(response, {"failure"}).nothing();
    return std::ranges::any_of(list_member(response, "results"),
                               [](const auto& it) { return number_member(it, "deleted") != 0; }) ||
           std::ranges::any_of(
               list_member(member(operation.argument, {"txn"}),
                           succeeded ? "operationsonsuccess" : "operationsonfailure"),
               [](const auto& it) {
                   return request_type(it) == "putoperation" &&
                          number_member(member(it, {"put"}), "leaseid") == 0;
               });
}

/// What the responses of a whole history show about each revision. Without it, a search would try
/// the writes that timed out in every order.
class revision_index {
   public:
    explicit revision_index(const client_history& history) {
        for (const client_operation& each : history) {
            for (const char* branch : {"operationsonsuccess", "operationsonfailure"}) {
                for (const history_value& request :
                     list_member(member(each.argument, {"txn"}), branch))
                    ++values_[member(member(request, {"put"}), {"value"})].puts;
            }
            const history_value& range = member(each.argument, {"range"});
            if (each.outcome != response_kind::ok) continue;
            const std::int64_t past = number_member(range, "revision");
            const std::int64_t revision = past != 0 ? past : number_member(each.result, "revision");
            if (has_written(each)) writers_[revision] = each.invoked;
            if (range.nothing()) continue;
            const history_value& response = member(each.result, {"range"});
            auto& responses = ranges_[revision][range];
            if (responses.empty() || *responses.back() != response) responses.push_back(&response);
            for (const history_value& pair : list_member(response, "kvs")) {
                const std::int64_t written = number_member(pair, "modrevision");
                std::int64_t& last = last_read_[member(pair, {"key"})][written];
                last = std::max(last, revision);
                written_keys_[written] = member(pair, {"key"});
                values_[member(pair, {"value"})].revision = written;
            }
        }
    }

    /// Whether the store can go from one revision to the next in this way.
    [[nodiscard]] bool allows(const etcd_state& before, const etcd_state& after,
                              const client_operation& writer) const {
        if (writers_.contains(after.revision) && writers_.at(after.revision) != writer.invoked)
            return false;
        const auto revision_of = [&](const history_value& key) {
            return lookup(after.entries, key).revision;
        };
        const history_value& written = lookup(written_keys_, after.revision);
        if (!written.nothing() && revision_of(written) != after.revision) return false;
        for (const auto& [key, entry] : before.entries) {
            if (revision_of(key) != entry.revision &&
                lookup(lookup(last_read_, key), entry.revision) >= after.revision)
                return false;
        }
        for (const auto& [key, entry] : after.entries) {
            if (entry.revision != after.revision || entry.value.nothing()) continue;
            const value_facts& facts = lookup(values_, entry.value);
            if (facts.puts == 1 && facts.revision != 0 && facts.revision != after.revision)
                return false;
        }
        return std::ranges::all_of(lookup(ranges_, after.revision), [&](const auto& it) {
            return std::ranges::all_of(it.second, [&](const auto* response) {
                return range_matches(after, it.first, *response);
            });
        });
    }

   private:
    struct value_facts {
        std::size_t puts = 0;
        std::int64_t revision = 0;  ///< 0: never read
    };
    template <typename Key, typename Value>
    static const Value& lookup(const std::map<Key, Value>& map, const Key& key) {
        static const Value empty{};
        const auto match = map.find(key);
        return match == map.end() ? empty : match->second;
    }

    std::map<std::int64_t, std::map<history_value, std::vector<const history_value*>>> ranges_;
    std::map<std::int64_t, std::uint64_t> writers_;  // their invocations
    std::map<std::int64_t, history_value> written_keys_;
    std::map<history_value, std::map<std::int64_t, std::int64_t>> last_read_;
    std::map<history_value, value_facts> values_;
};

struct etcd_model {
    using state = etcd_state;
    const revision_index* index = nullptr;

    [[nodiscard]] state initial() const { return {}; }
    [[nodiscard]] std::optional<state> step(const state& before,
                                            const client_operation& operation) const {
        const std::string type = request_type(operation.argument);
        if (type == "defragment" || type == "compact") return before;
        const bool has_response = operation.outcome == response_kind::ok;
        const std::int64_t revision = number_member(operation.result, "revision");
        if (has_response && revision != before.revision && revision != before.revision + 1)
            return std::nullopt;
        const history_value& request = member(operation.argument, {type});
        const history_value& response = member(operation.result, {type});
        const std::int64_t lease = number_member(request, "leaseid");
        // A request with neither a response nor an effect need not be part of the order.
        if (!has_response && !conditions_hold(before, request) &&
            std::ranges::all_of(list_member(request, "operationsonfailure"), [](const auto& it) {
                return request_type(it) == "rangeoperation";
            }))
            return std::nullopt;
        state store = before;
        bool matches = true;
        if (type == "txn") {
            matches = apply_transaction(store, request, response);
        } else if (type == "range") {
            const std::int64_t past = number_member(request, "revision");
            matches = past == 0 || past == store.revision ? range_matches(store, request, response)
                                                          : past < store.revision;
        } else if (type == "leasegrant") {
            if (lease != 0) store.leases.insert(lease);
        } else if (store.leases.erase(lease) != 0 &&
                   std::erase_if(store.entries,
                                 [&](const auto& it) { return it.second.lease == lease; }) != 0) {
            ++store.revision;
        }
        if (has_response && (!matches || revision != store.revision)) return std::nullopt;
        if (index != nullptr && store.revision != before.revision &&
            !index->allows(before, store, operation))
            return std::nullopt;
        return store;
    }

    [[nodiscard]] bool read_only(const client_operation& operation) const {
        return is_among(request_type(operation.argument), {"range", "defragment", "compact"});
    }

    [[nodiscard]] std::uint64_t hash(const state& store) const {
        std::uint64_t digest = hash_of_state(store.revision) ^ hash_of_state(store.leases);
        for (const auto& [key, each] : store.entries)
            digest = mixed(digest ^ hash_of_state(each.value)) ^ hash_of_state(each.revision);
        return digest;
    }
};

}  // namespace

result<check_outcome> check_etcd(kept_order order, const client_history& history,
                                 const check_bounds& bounds, const search_options& options) {
    if (auto status = validate(history, request_error); !status)
        return tl::unexpected(status.error());
    // The index uses later responses, so an explanation about a prefix needs a search without it.
    constexpr std::uint64_t step_cost = 10;  // relative to other models: a step copies the store
    const auto search = [&](const revision_index* index) {
        return check_order(family_of(etcd_model{index}), order, history,
                           {bounds.steps_max / step_cost, bounds.memory_bytes_max},
                           {options.reductions, index == nullptr});
    };
    const revision_index revisions(history);
    check_outcome outcome = search(&revisions);
    if (outcome.verdict != verdict::violated || !options.explain) return outcome;
    const check_outcome explained = search(nullptr);
    outcome.explanation = explained.verdict == verdict::holds
                              ? "a read at a past revision does not match that revision"
                              : "no order of the requests gives these responses";
    return explained.verdict == verdict::violated ? explained : outcome;
}

}  // namespace partita::detail
