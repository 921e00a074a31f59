#include "rows.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <tuple>

#include <partita/schedules/codec.hpp>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "content.hpp"

namespace partita::detail::store {
namespace {

// The columns, in the order in which rows are read and written here.
enum column {
    id,
    application,
    property,
    kind,
    explanation,
    verdict_name,
    schedule_json,
    trace_hash,
    signature,
    strategy,
    seed,
    build,
    found_at,
    status_name
};

constexpr std::string_view column_names =
    "id, application, property, kind, explanation, verdict, schedule, trace_hash, signature, "
    "strategy, seed, build, found_at, status";

// Reads all fields except the schedule. Returns false for an invalid name or number.
bool read_fields(query_row row, counterexample& finding) {
    finding.id = row.text(id);
    finding.violation = {row.text(property), row.text(kind), row.text(explanation)};
    finding.signature = row.text(signature);
    finding.provenance = {row.text(strategy), row.text(seed), row.text(build), row.text(found_at)};
    const std::string hash = row.text(trace_hash);
    finding.trace_hash = parse_hex(hash).value_or(0);
    return is_hex(hash, 16) && parse_verdict(row.text(verdict_name), finding.verdict) &&
           parse_status(row.text(status_name), finding.status);
}

std::string row_name(const std::string& row) {
    return "counterexample " + escaped(std::string_view(row).substr(0, id_length));
}

}  // namespace

std::string select_rows(std::string_view clauses) {
    return "SELECT " + std::string(column_names) + " FROM counterexamples " + std::string(clauses);
}

result<counterexample> read_row(query_row row, const database& file) {
    counterexample finding;
    const bool readable = read_fields(row, finding);
    const std::string prefix = row_name(finding.id) + " is damaged: ";
    if (!readable) {
        return file.failure(error_code::bad_input, prefix + "a field has an invalid value");
    }
    auto plan = parse_schedule_json(row.text(schedule_json), "its schedule");
    if (!plan) {
        return file.failure(error_code::bad_input, prefix + plan.error().message);
    }
    finding.schedule = std::move(*plan);
    if (row.text(application) != finding.schedule.application.name) {
        return file.failure(error_code::bad_input,
                            prefix + "its schedule is for another application");
    }
    if (const auto status = check_content(finding); !status) {
        return file.failure(error_code::bad_input, prefix + status.error().message);
    }
    return finding;
}

result<std::optional<counterexample>> find_row(const database& file, std::string_view key) {
    std::optional<counterexample> entry;
    const auto read = [&](query_row row) {
        return read_row(row, file).map([&](counterexample&& value) { entry = std::move(value); });
    };
    return file.query(select_rows("WHERE id = ?1"), {key}, read).map([&] { return entry; });
}

result<void> check_storable(const counterexample& finding, const database& file) {
    const std::string prefix = "cannot store " + row_name(finding.id) + ": ";
    if (const auto status = check_content(finding); !status) {
        return file.failure(error_code::bad_input, prefix + status.error().message);
    }
    const schedule content = canonical(finding.schedule);
    const auto copy = parse_schedule_json(to_json(content), "its schedule");
    if (!copy) {
        return file.failure(error_code::bad_input, prefix + copy.error().message);
    }
    return *copy == content ? result<void>()
                            : result<void>(file.failure(error_code::bad_input,
                                                        prefix + "its schedule has no JSON form"));
}

result<void> put_row(const database& file, const counterexample& finding) {
    const auto& [strategy_name, seed_text, build_name, date] = finding.provenance;
    return file.query(
        "INSERT OR REPLACE INTO counterexamples (" + std::string(column_names) +
            ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        {finding.id, finding.schedule.application.name, finding.violation.property,
         finding.violation.kind, finding.violation.explanation, to_text(finding.verdict),
         to_json(canonical(finding.schedule)), to_hex(finding.trace_hash), finding.signature,
         strategy_name, seed_text, build_name, date, to_text(finding.status)});
}

// ---- lookup by id prefix -----------------------------------------------------------------------

namespace {

constexpr std::size_t prefix_length_min = 4;
constexpr std::size_t abbreviation_length_min = 8;
constexpr std::size_t candidates_shown_max = 8;

bool is_prefix(std::string_view text) {
    return text.size() >= prefix_length_min && text.size() <= id_length &&
           is_hex(text, text.size());
}

// Returns the prefix length that distinguishes all `ids`. Requires: sorted and unique.
std::size_t distinct_length(const std::vector<std::string>& ids) {
    std::size_t length = abbreviation_length_min;
    for (std::size_t index = 1; index < ids.size(); ++index) {
        const auto [position, previous] =
            std::mismatch(ids[index].begin(), ids[index].end(), ids[index - 1].begin());
        length = std::max(length, static_cast<std::size_t>(position - ids[index].begin()) + 1);
    }
    return length;
}

std::string candidates(const std::vector<std::string>& ids) {
    const std::size_t length = distinct_length(ids);
    const std::size_t count = std::min(ids.size(), candidates_shown_max);
    const std::string list = joined_names(std::span(ids).first(count),
                                          [&](const auto& id) { return id.substr(0, length); });
    return count == ids.size() ? list
                               : list + " and " + std::to_string(ids.size() - count) + " more";
}

}  // namespace

result<std::string> resolve_prefix(const database& file, std::string_view prefix) {
    const std::string key = lower_case(prefix);
    if (!is_prefix(key)) {
        return file.failure(
            error_code::bad_input,
            "expected 4 to 64 hexadecimal digits of an id, found '" + escaped(prefix) + "'");
    }
    std::vector<std::string> ids;
    // `g` sorts after every hexadecimal digit.
    const auto status =
        file.select("SELECT id FROM counterexamples WHERE id >= ?1 AND id < ?1 || 'g' ORDER BY id",
                    {key}, ids, [](query_row row) { return row.text(0); });
    if (!status) return tl::unexpected(status.error());
    if (ids.empty()) {
        return file.failure(error_code::not_found, "no counterexample " + key);
    }
    if (ids.size() > 1) {
        return file.failure(error_code::conflict, key + " matches " + std::to_string(ids.size()) +
                                                      " counterexamples: " + candidates(ids));
    }
    return std::move(ids.front());
}

// ---- merging -----------------------------------------------------------------------------------

namespace {

// Sort key of a finding's metadata, which is chosen as a whole: earliest date first, then field by
// field. A missing date sorts last.
auto metadata_key(const counterexample& finding) {
    const provenance& origin = finding.provenance;
    return std::tuple<bool, const std::string&, const std::string&, const std::string&,
                      const std::string&, verdict, const std::string&, std::uint64_t,
                      const std::string&>(
        origin.found_at.empty(), origin.found_at, origin.strategy, origin.seed, origin.build,
        finding.verdict, finding.violation.explanation, finding.trace_hash, finding.signature);
}

// The lowest rank wins, so a merge never hides an observed failure.
auto rank(counterexample_status status) {
    using enum counterexample_status;
    constexpr std::array order{reproduces, stale, fixed, open};
    return std::find(order.begin(), order.end(), status) - order.begin();
}

}  // namespace

counterexample merged(const counterexample& left, const counterexample& right) {
    counterexample winner = metadata_key(right) < metadata_key(left) ? right : left;
    winner.status = rank(right.status) < rank(left.status) ? right.status : left.status;
    return winner;
}

result<std::size_t> merge_rows(const database& target, const database& source) {
    std::size_t new_rows = 0;
    const auto merge_entry = [&](const counterexample& entry) -> result<void> {
        const auto lookup = find_row(target, entry.id);
        if (!lookup) return tl::unexpected(lookup.error());
        const std::optional<counterexample>& current = *lookup;
        if (!current) ++new_rows;
        const counterexample winner = current ? merged(*current, entry) : entry;
        return winner == current ? result<void>() : put_row(target, winner);
    };
    const auto visit = [&](query_row row) { return read_row(row, source).and_then(merge_entry); };
    return source.query(select_rows("ORDER BY id"), {}, visit).map([&] { return new_rows; });
}

}  // namespace partita::detail::store
