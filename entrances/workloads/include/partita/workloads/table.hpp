#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/checkers/check.hpp>
#include <partita/trials/arguments.hpp>

/// The workloads that Partita generates. To add one, write a file in `src/rows`, and name it in
/// `src/rows.hpp` and `src/table.cpp`.
namespace partita::workloads {

struct call;
struct ended_call;
struct objection;

enum class argument_kind : std::uint8_t {
    number,
    key,     ///< a number that names the object; the `key` of the history
    unique,  ///< a number that the checker requires to differ from all others of this kind
    other,   ///< a number that must differ from the preceding argument
    /// All remaining words: `r KEY` and `VERB KEY VALUE`, whose values are unique.
    micro_operations,
    offset,  ///< a position among the updates of the key
};

struct argument {
    std::string name;  ///< of the placeholder `${name}`, and of the member of a request
    argument_kind kind = argument_kind::number;
    argument_generator values{};
    std::string verb{};  ///< of the micro-operations that write
};

/// What the reply to an operation means; see result_of().
enum class reply_form : std::uint8_t {
    none,     ///< ignored
    flag,     ///< `false` and 0 are a definite refusal; any other reply is a success
    token,    ///< `false`, 0 and nothing are a definite refusal; a success is another number
    value,    ///< one value, or nothing if the key or the queue has none
    number,   ///< nothing is 0
    list,     ///< nothing is the empty list
    rows,     ///< a list whose items may be pairs of a name and a value
    offset,   ///< a number
    entries,  ///< a list of pairs of numbers; a pair may be a text, such as `3|17`
};

struct operation {
    std::string function;
    std::vector<argument> arguments{};
    /// If it fails, an update has an unknown outcome, and a read has had no effect.
    bool is_update = true;
    bool is_required = true;  ///< a cluster file must say how to carry it out
    reply_form reply = reply_form::none;
    std::uint32_t weight = 1;  ///< its usual share of the operations
    /// If not empty, a working store may refuse the operation, but not directly after an update of
    /// this function with the same first argument.
    std::string enabled_by{};
    bool is_removal = false;   ///< of the key that it names, or else of any value
    bool needs_owner = false;  ///< only the client of the update in `enabled_by` can carry it out

    [[nodiscard]] bool may_be_refused() const {
        return reply == reply_form::flag || reply == reply_form::token;
    }
    /// `cas FROM TO`
    [[nodiscard]] std::string usage() const;
};

struct workload {
    std::string name;
    std::string summary;
    std::vector<operation> operations;  ///< the first is a required update
    std::string model;                  ///< of its history_checker
    std::string consistency;            ///< the default
    /// The function of a read without arguments that ends the set-up. May be empty.
    std::string first_read{};
    /// Returns what to call after the faults, given all earlier calls. These are required
    /// operations, and not empty.
    std::vector<call> (*final_calls)(const workload&, const std::vector<call>& earlier) = nullptr;
    /// The last final call is repeated until its result is null.
    bool repeats_until_empty = false;
    /// Replaces the general test of reads in review(), and may find what the checker does not look
    /// for. May be null. Requires: the first and the last call are reads that have succeeded.
    std::optional<objection> (*review_reads)(const std::vector<ended_call>&) = nullptr;
    /// Says which acknowledged update the final calls show to be lost, as a clause that begins with
    /// such a call. May be null if each level of the model finds that. Requires: all operations are
    /// those of this workload, and have results of the right form.
    std::optional<std::string> (*lost_update)(const client_history& earlier,
                                              const client_history& finals) = nullptr;
    bool only_grows = false;  ///< no operation undoes another
    /// A function without arguments, after which the first update can succeed. May be empty.
    std::string preparation{};
    /// Whether a working store must accept one of many first updates, given the final calls. Null
    /// if it never refuses one.
    bool (*must_accept)(const client_history& finals) = nullptr;
    bool may_have_lease = false;
    /// The words after its name that select this row, each time in alphabetical order. Empty in
    /// the rows of table().
    std::vector<std::string> contracts{};
    /// The calls of all clients use the keys below this number. Unless its data only grows, a
    /// search also writes larger ones, each once, so that no later update hides a loss.
    std::uint64_t shared_keys = 0;
    /// Returns reads of parts of what a successful final read has returned. May be null.
    std::vector<call> (*partial_reads)(const workload&, const client_operation& read) = nullptr;

    /// Returns null if there is none.
    [[nodiscard]] const operation* find(std::string_view function) const;
    /// Requires: it exists.
    [[nodiscard]] const operation& at(std::string_view function) const;
    [[nodiscard]] const history_checker& checker() const;
};

[[nodiscard]] const std::vector<workload>& table();
/// Returns null if there is none.
[[nodiscard]] const workload* find_workload(std::string_view name);
/// The variants of the rows of table(), which have their names and other contracts.
[[nodiscard]] const std::vector<workload>& contract_table();

/// Requires: it exists.
[[nodiscard]] const history_checker& checker_named(std::string_view model,
                                                   std::string_view consistency);

/// `txn`: one to four micro-operations on three keys, which read or use `verb`.
[[nodiscard]] operation transaction(const std::string& verb);

/// Draws all arguments of the operation, without regard to their kinds.
[[nodiscard]] argument_generator generator_of(const operation&);

}  // namespace partita::workloads
