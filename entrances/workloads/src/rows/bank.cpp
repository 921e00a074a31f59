// Transfers between accounts. The read of the set-up determines the total, so the accounts may
// begin with any balances, or with none.

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <vector>

#include <partita/text/list.hpp>
#include <partita/workloads/review.hpp>

#include "rows.hpp"

namespace partita::workloads {
namespace {

constexpr std::size_t account_count = 4;
constexpr std::int64_t amount_max = 5;
/// Sums of fewer than a million numbers up to this size cannot overflow.
constexpr std::int64_t money_max = std::int64_t{1} << 42;

using balances = std::array<std::int64_t, account_count>;

bool is_money(std::int64_t number) { return -money_max <= number && number <= money_max; }

/// Sorted, because a query need not return the accounts in their order. One that it lacks has 0.
/// Nothing if the store has other accounts too.
std::optional<balances> balances_in(const ended_call& read) {
    const history_values& items = *read.value.list();
    if (items.size() > account_count) return std::nullopt;
    balances all{};
    for (std::size_t index = 0; index < items.size(); ++index) {
        const history_values* const row = items[index].list();
        all.at(index) = *(row != nullptr ? row->back() : items[index]).number();
        if (!is_money(all.at(index))) return std::nullopt;
    }
    std::ranges::sort(all);
    return all;
}

/// The least and the most that the transfers can have added to each account.
struct balance_changes {
    balances least{};
    balances most{};
    balances expected{};  ///< of those that count as a success

    void add(std::size_t account, std::int64_t amount, const ended_call& transfer) {
        // A conditional update may print nothing when it refuses, or a new balance of 0 when not.
        const bool is_certain = transfer.has_succeeded() && transfer.wording == flag_wording::exact;
        if (is_certain || amount < 0) least.at(account) += amount;
        if (is_certain || amount > 0) most.at(account) += amount;
        if (transfer.has_succeeded()) expected.at(account) += amount;
    }

    [[nodiscard]] bool leads_to(const balances& first, const balances& last) const {
        for (std::size_t account = 0; account < account_count; ++account) {
            const std::int64_t change = last.at(account) - first.at(account);
            if (change < least.at(account) || change > most.at(account)) return false;
        }
        return true;
    }
};

/// Nothing if a written schedule names another account.
std::optional<balance_changes> changes_by(const std::vector<ended_call>& calls) {
    balance_changes changes;
    for (const ended_call& each : calls) {
        if (!is_update(each.request) || each.outcome == response_kind::fail) continue;
        const std::vector<named_value> values = values_of(each.request);
        const auto from = static_cast<std::size_t>(*values.at(0).value.number());
        const auto to = static_cast<std::size_t>(*values.at(1).value.number());
        const std::int64_t amount = *values.at(2).value.number();
        if (std::max(from, to) >= account_count || !is_money(amount)) return std::nullopt;
        changes.add(from, -amount, each);
        changes.add(to, amount, each);
    }
    return changes;
}

/// Tries each order of the accounts. Requires: both are sorted.
bool can_lead_to(const balance_changes& changes, balances first, balances last) {
    do {
        do {
            if (changes.leads_to(first, last)) return true;
        } while (std::ranges::next_permutation(last).found);
    } while (std::ranges::next_permutation(first).found);
    return false;
}

/// Whether an account of the final read can pay any amount.
bool has_funds(const client_history& finals) {
    const history_values* const items = finals.empty() ? nullptr : finals.back().result.list();
    return items != nullptr && std::ranges::any_of(*items, [](const history_value& it) {
               return *(it.list() != nullptr ? it.list()->back() : it).number() >= amount_max;
           });
}

/// A store that ignores or forgets whole transfers keeps the total, and so passes the checker.
std::optional<objection> review_balances(const std::vector<ended_call>& calls) {
    const std::optional<balance_changes> changes = changes_by(calls);
    if (!changes) return std::nullopt;
    const std::optional<balances> first = balances_in(calls.front());
    const std::optional<balances> last = balances_in(calls.back());
    const std::string first_text = to_text(calls.front().value);
    if (first && last && !can_lead_to(*changes, *first, *last)) {
        const auto range_text = [&](std::size_t account) {
            const std::int64_t least = changes->least.at(account);
            const std::int64_t most = changes->most.at(account);
            return std::to_string(least) + (least == most ? "" : ".." + std::to_string(most));
        };
        std::vector<std::string> ranges(account_count);
        for (std::size_t account = 0; account < account_count; ++account)
            ranges[account] = range_text(account);
        return objection{.text = "the final `read` returned " + to_text(calls.back().value) +
                                 ", but the first returned " + first_text +
                                 ", and the transfers have changed the accounts by [" +
                                 joined(ranges, ",") + "]",
                         .violation_kind = "wrong balances"};
    }
    const auto shows_change = [&](const ended_call& it) {
        return !is_update(it.request) && it.has_succeeded() && it.value != calls.front().value;
    };
    if (changes->expected == balances{} || std::ranges::any_of(calls, shows_change))
        return std::nullopt;
    return blind_reads("each `read` returned " + first_text);
}

}  // namespace

workload bank_row() {
    const argument_generator accounts = one_of({"0", "1", "2", "3"});
    return {.name = "bank",
            .summary = "transfers amounts between four accounts, and reads all balances",
            .operations = {{.function = "transfer",
                            .arguments = {{"from", argument_kind::number, accounts},
                                          {"to", argument_kind::other, accounts},
                                          {"amount", argument_kind::number,
                                           one_integer(1, amount_max)}},
                            .reply = reply_form::flag,
                            .weight = 3},
                           {.function = "read", .is_update = false, .reply = reply_form::rows}},
            .model = "bank",
            .consistency = "total",
            .first_read = "read",
            .final_calls = one_final_read,
            .review_reads = review_balances,
            .must_accept = has_funds};
}

}  // namespace partita::workloads
