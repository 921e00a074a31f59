#include "transaction_view.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "reading/records.hpp"

namespace partita::detail {
namespace {

const history_values empty_list;

/// Extracts the appends and reads of each transaction. The add_ functions return an error message,
/// or an empty string.
class transaction_reader {
   public:
    transaction_reader(transaction_view& view, step_meter& meter) : view_(view), meter_(meter) {}

    std::string add_transaction(const client_operation& operation) {
        const auto index = static_cast<std::uint32_t>(view_.committed.size());
        const history_values* responses = micro_operations_of(operation);
        if (!responses && operation.function != "txn") {
            return unknown_function(operation, "txn");
        }
        const history_values* requests =
            operation.argument.nothing() ? responses : operation.argument.list();
        if (!requests) return "a txn takes a list of micro-operations";
        if (!responses || responses->size() != requests->size()) {
            return "the result is not the list of its micro-operations";
        }
        for (std::uint32_t micro = 0; micro < requests->size(); ++micro) {
            auto reason = add_micro(index, micro, (*requests)[micro], (*responses)[micro]);
            if (!reason.empty()) return reason;
        }
        mark_last_appends(index);
        view_.committed.push_back(operation.outcome == response_kind::ok);
        view_.first_append.push_back(static_cast<std::uint32_t>(view_.appends.size()));
        view_.first_read.push_back(static_cast<std::uint32_t>(view_.reads.size()));
        return {};
    }

   private:
    std::string add_micro(std::uint32_t index, std::uint32_t micro, const history_value& request,
                          const history_value& response) {
        using enum micro_operation::functions;
        const bool has_lists = view_.type == stored_type::lists;
        const auto call = parse_micro_operation(request);
        const auto reply = parse_micro_operation(response);
        meter_.spend();
        if (!call || !reply) {
            return "`" + shortened(to_text(reply ? request : response)) + "` is neither " +
                   (has_lists ? R"(["append", key, element] nor ["r", key, list])"
                              : R"(["w", key, value] nor ["r", key, value])");
        }
        if (call->function == (has_lists ? write : append)) {
            return "`" + shortened(to_text(request)) + "` needs the model " +
                   (has_lists ? "rw-register" : "list-append");
        }
        if (call->function == write && call->value->nothing())
            return "cannot write the initial value";
        if (call->function != reply->function || *call->key != *reply->key ||
            (!call->reads() && *call->value != *reply->value)) {
            return "the result `" + to_text(response) + "` does not match the request `" +
                   to_text(request) + "`";
        }
        return call->reads() ? add_read(index, micro, *reply) : add_append(index, micro, *call);
    }

    std::string add_append(std::uint32_t index, std::uint32_t micro,
                           const micro_operation& append) {
        const std::uint32_t key = view_.keys(*append.key);
        const auto number = static_cast<std::uint32_t>(view_.appends.size());
        const auto [first, fresh] = view_.append_of.try_emplace({key, *append.value}, number);
        if (!fresh) {
            const transaction_append& earlier = view_.appends[first->second];
            const std::string text = view_.text_of(earlier) + " again, after " +
                                     location(*view_.history, earlier.transaction);
            if (view_.type == stored_type::registers)
                return "writes " + text + "; values that repeat need the model multi-register";
            return "appends " + text +
                   "; each element may be appended once, so that reads identify its writer";
        }
        view_.appends.push_back(
            {.transaction = index, .key = key, .micro = micro, .value = append.value});
        return {};
    }

    std::string add_read(std::uint32_t index, std::uint32_t micro, const micro_operation& read) {
        if (view_.outcome(index) != response_kind::ok) return {};
        const history_values* list = read.value->nothing() ? &empty_list : read.value->list();
        if (!list && view_.type == stored_type::lists) {
            return "a read must return a list or null, not `" + to_text(*read.value) + "`";
        }
        view_.reads.push_back({.transaction = index,
                               .key = view_.keys(*read.key),
                               .micro = micro,
                               .list = list,
                               .value = read.value});
        return {};
    }

    void mark_last_appends(std::size_t index) {
        std::set<std::uint32_t> keys;
        for (std::size_t each = view_.appends.size(); each-- > view_.first_append[index];)
            view_.appends[each].last = keys.insert(view_.appends[each].key).second;
    }

    transaction_view& view_;
    step_meter& meter_;
};

/// Infers the order of appends, then finds the anomalies that single reads show.
class read_checker {
   public:
    read_checker(transaction_view& view, step_meter& meter)
        : view_(view),
          meter_(meter),
          longest_(view.keys.size(), nullptr),
          first_failed_(view.keys.size(), none) {}

    void run() {
        find_orders();
        for (std::uint32_t key = 0; key < view_.orders.size(); ++key) find_failed(key);
        for (std::uint32_t each = 0; each < view_.committed.size(); ++each) {
            check_internal(each);
            check_own_appends(each);
            if (meter_.spent()) return;
        }
        for (const transaction_read& read : view_.reads) {
            meter_.spend();
            if (!read.compatible || view_.orders[read.key].empty()) continue;
            check_aborted(read);
            check_intermediate(read);
        }
        find_lost_updates();
        collect_versions();
    }

   private:
    void collect_versions() {
        for (const transaction_read& read : view_.reads) {
            if (read.list->size() == view_.orders[read.key].size())
                view_.versions[read.key].front().readers.push_back(read.transaction);
        }
        for (std::uint32_t number = 0; number < view_.appends.size(); ++number) {
            const transaction_append& append = view_.appends[number];
            if (append.position == none && append.last && view_.committed[append.transaction] &&
                !view_.unusable[append.key])
                view_.versions[append.key].push_back({number, {}});
        }
    }

    /// The appends of one transaction to one key keep their order.
    void check_own_appends(std::uint32_t transaction) {
        std::map<std::uint32_t, const transaction_append*> latest;
        for (const transaction_append& append : view_.appends_of(transaction)) {
            const transaction_append* const previous = std::exchange(latest[append.key], &append);
            if (previous == nullptr || previous->position <= append.position ||
                !view_.committed[transaction])
                continue;
            const transaction_read& read = *longest_[append.key];
            view_.report(
                "incompatible orders", {read.transaction, transaction}, [&](quoter& quote) {
                    return observation_text(read, append, quote) +
                           ", but not after its earlier append of " + to_text(*previous->value);
                });
        }
    }

    [[nodiscard]] std::string key_text(const transaction_read& read) const {
        return to_text(view_.keys[read.key]);
    }
    [[nodiscard]] std::string list_text(const transaction_read& read) const {
        return shortened(to_text({*read.list})) + " in " + key_text(read);
    }

    /// Marks compatible reads and committed transactions, and sets the positions of appends.
    void find_orders() {
        for (const transaction_read& read : view_.reads) {
            const transaction_read*& longest = longest_[read.key];
            if (!longest || longest->list->size() < read.list->size()) longest = &read;
        }
        for (const transaction_read* longest : longest_) {
            if (longest) order_appends(*longest);
        }
        for (transaction_read& read : view_.reads) compare(read);
    }

    void order_appends(const transaction_read& read) {
        std::vector<std::uint32_t>& order = view_.orders[read.key];
        meter_.spend(read.list->size());
        const bool usable = check_elements(read);
        view_.unusable[read.key] = !usable;
        for (const history_value& element : *read.list) {
            const auto match = view_.append_of.find({read.key, element});
            if (match == view_.append_of.end()) continue;
            transaction_append& append = view_.appends[match->second];
            if (view_.outcome(append.transaction) == response_kind::unknown) {
                view_.committed[append.transaction] = true;
            }
            if (!usable) continue;
            append.position = static_cast<std::uint32_t>(order.size());
            order.push_back(match->second);
        }
    }

    /// Whether every element was appended and appears once. Reports an anomaly if not.
    bool check_elements(const transaction_read& read) {
        std::vector<std::uint32_t> appends;
        for (const history_value& element : *read.list) {
            const auto append = view_.append_of.find({read.key, element});
            if (append == view_.append_of.end()) {
                view_.report("element never appended", {read.transaction}, [&](quoter& quote) {
                    return quote(read.transaction) + " observed " + to_text(element) + " in " +
                           key_text(read) + ", which nobody appended";
                });
                return false;
            }
            appends.push_back(append->second);
        }
        std::sort(appends.begin(), appends.end());
        const auto duplicate = std::adjacent_find(appends.begin(), appends.end());
        if (duplicate == appends.end()) return true;
        view_.report("duplicate elements", {read.transaction}, [&](quoter& quote) {
            return quote(read.transaction) + " observed " +
                   to_text(*view_.appends[*duplicate].value) + " more than once in " +
                   key_text(read);
        });
        return false;
    }

    void compare(transaction_read& read) {
        const transaction_read& longest = *longest_[read.key];
        meter_.spend(1 + read.list->size() / 16);
        if (std::equal(read.list->begin(), read.list->end(), longest.list->begin())) return;
        read.compatible = false;
        view_.unusable[read.key] = true;
        if (!check_elements(read)) return;
        view_.report("incompatible orders", {read.transaction, longest.transaction},
                     [&](quoter& quote) {
                         return quote(read.transaction) + " and " + quote(longest.transaction) +
                                " observed lists of " + key_text(read) +
                                " of which neither is the beginning of the other";
                     });
    }

    /// Finds the first observed append of a failed transaction, and any dirty update after it.
    void find_failed(std::uint32_t key) {
        const std::vector<std::uint32_t>& order = view_.orders[key];
        for (std::uint32_t position = 0; position < order.size(); ++position) {
            const transaction_append& append = view_.appends[order[position]];
            const bool failed = view_.outcome(append.transaction) == response_kind::fail;
            if (failed && first_failed_[key] == none) first_failed_[key] = position;
            if (failed || first_failed_[key] == none) continue;
            const transaction_append& dirty = view_.appends[order[first_failed_[key]]];
            view_.report(
                "dirty update", {append.transaction, dirty.transaction}, [&](quoter& quote) {
                    return quote(append.transaction) + " appended " + view_.text_of(append) +
                           " after " + to_text(*dirty.value) + ", which " +
                           quote(dirty.transaction) + " appended and took back";
                });
            return;
        }
    }

    void check_aborted(const transaction_read& read) {
        const std::uint32_t failed = first_failed_[read.key];
        if (failed == none || failed >= read.list->size()) return;
        const transaction_append& append = view_.appends[view_.orders[read.key][failed]];
        view_.report("G1a", {read.transaction, append.transaction}, [&](quoter& quote) {
            return observation_text(read, append, quote) + ", which failed: an aborted read";
        });
    }

    void check_intermediate(const transaction_read& read) {
        if (read.list->empty()) return;
        const transaction_append& append =
            view_.appends[view_.orders[read.key][read.list->size() - 1]];
        if (append.last || append.transaction == read.transaction) return;
        view_.report("G1b", {read.transaction, append.transaction}, [&](quoter& quote) {
            return observation_text(read, append, quote) +
                   " but not what that appended next: an intermediate read";
        });
    }
    [[nodiscard]] std::string observation_text(const transaction_read& read,
                                               const transaction_append& append,
                                               quoter& quote) const {
        const std::string reader = quote(read.transaction);  // first: quote() has state
        return reader + " observed the append of " + view_.text_of(append) + " by " +
               quote(append.transaction);
    }

    /// Checks that each read of a transaction reflects its earlier reads and appends.
    void check_internal(std::uint32_t transaction) {
        std::map<std::uint32_t, const history_values*> lists;  // as last read, by key
        std::map<std::uint32_t, history_values> own;           // appended since then, by key
        auto later = view_.appends_of(transaction);
        for (const transaction_read& read : view_.reads_of(transaction)) {
            for (; !later.empty() && later[0].micro < read.micro; later = later.subspan(1))
                own[later[0].key].push_back(*later[0].value);
            check_own_future(read, later);
            check_own_past(read, lists[read.key], own[read.key]);
            lists[read.key] = read.list;
            own[read.key].clear();
        }
    }

    void check_own_past(const transaction_read& read, const history_values* list,
                        const history_values& own) {
        const history_values& elements = *read.list;
        meter_.spend(1 + own.size());
        const bool ends = elements.size() >= own.size() &&
                          std::equal(own.rbegin(), own.rend(), elements.rbegin());
        const bool begins = !list || (elements.size() == list->size() + own.size() &&
                                      std::equal(list->begin(), list->end(), elements.begin()));
        if (ends && begins) return;
        view_.report("internal", {read.transaction}, [&](quoter& quote) {
            return quote(read.transaction) + " observed " + list_text(read) +
                   ", which is not what it had read and appended there itself";
        });
    }

    void check_own_future(const transaction_read& read, std::span<const transaction_append> later) {
        for (const transaction_append& append : later) {
            if (!read.compatible || append.key != read.key || append.position >= read.list->size())
                continue;
            view_.report("future read", {read.transaction}, [&](quoter& quote) {
                return quote(read.transaction) + " observed its own append of " +
                       view_.text_of(append) + " before it did it";
            });
        }
    }

    /// Finds two transactions that read the same version of a key and then append to it.
    void find_lost_updates() {
        std::map<std::pair<std::uint32_t, std::size_t>, std::uint32_t> updates;
        for (const transaction_read& read : view_.reads) {
            if (!read.compatible || !updates_key(read)) continue;
            const std::uint32_t first =
                updates.try_emplace({read.key, read.list->size()}, read.transaction).first->second;
            if (first == read.transaction) continue;
            view_.report("lost update", {read.transaction, first}, [&](quoter& quote) {
                return quote(read.transaction) + " and " + quote(first) + " both observed " +
                       list_text(read) +
                       " and then appended to it: one update was lost on the other";
            });
        }
    }
    [[nodiscard]] bool updates_key(const transaction_read& read) const {
        const auto appends = view_.appends_of(read.transaction);
        const auto own = std::ranges::find(appends, read.key, &transaction_append::key);
        return own != appends.end() && own->micro > read.micro;
    }

    transaction_view& view_;
    step_meter& meter_;
    std::vector<const transaction_read*> longest_;  // by key
    std::vector<std::uint32_t> first_failed_;       // by key, its position in the order
};

}  // namespace

std::optional<micro_operation> parse_micro_operation(const history_value& value) {
    using enum micro_operation::functions;
    static const history_value nothing;
    const history_values* const parts = value.list();
    if (!parts || parts->size() < 2 || parts->size() > 3 || !parts->front().text())
        return std::nullopt;
    const std::string name = plain_name(*parts->front().text());
    const history_value* const key = &(*parts)[1];
    if (name == "r" || name == "read")
        return {{read, key, parts->size() == 3 ? &parts->back() : &nothing}};
    if (parts->size() != 3 || (name != "w" && name != "write" && name != "append"))
        return std::nullopt;
    return {{name == "append" ? append : write, key, &parts->back()}};
}

const history_values* micro_operations_of(const client_operation& operation) {
    if (operation.outcome != response_kind::ok)
        return operation.argument.nothing() ? &empty_list : operation.argument.list();
    const bool repeats = operation.result.nothing() && operation.function != "txn";
    return (repeats ? operation.argument : operation.result).list();
}

result<transaction_view> view_transactions(const client_history& history, stored_type type,
                                           step_meter& meter) {
    transaction_view view;
    view.history = &history;
    view.type = type;
    transaction_reader reader(view, meter);
    const auto status =
        validate(history, [&](const auto& it) { return reader.add_transaction(it); });
    if (!status) return tl::unexpected(status.error());
    view.orders.resize(view.keys.size());
    view.unusable.resize(view.keys.size(), false);
    view.versions.resize(view.keys.size(), std::vector<key_version>(1));
    if (type == stored_type::lists) {
        read_checker(view, meter).run();
    } else {
        check_register_reads(view, meter);
    }
    return view;
}

}  // namespace partita::detail
