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

/// The columns in the order in which rows are read and written.
std::string column_names() {
    return "application, schedule, " + joined_names(stored_fields, &stored_field::key);
}

std::string row_name(const counterexample& finding) {
    return "counterexample " + escaped(finding.id.substr(0, id_length));
}

// The table is not part of the schema: it exists once an entry has inputs. Builds that do not know
// it read and write the same file.
constexpr const char* create_inputs = R"(
    CREATE TABLE IF NOT EXISTS inputs (
        id TEXT NOT NULL,
        name TEXT NOT NULL,
        value TEXT NOT NULL,
        PRIMARY KEY (id, name)
    ) STRICT)";

bool has_inputs(const database& file) {
    return file.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'inputs'") != 0;
}

void read_inputs(const database& file, counterexample& finding) {
    if (!has_inputs(file)) return;
    cursor row(file, "SELECT name, value FROM inputs WHERE id = ?1", {finding.id});
    while (row.next()) finding.inputs[row.text(0)] = row.text(1);
    take_identity(finding);
}

}  // namespace

void remove_inputs(const database& file, std::string_view id) {
    if (has_inputs(file)) file.change("DELETE FROM inputs WHERE id = ?1", {id});
}

std::string select_rows(std::string_view clauses) {
    return "SELECT " + column_names() + " FROM counterexamples " + std::string(clauses);
}

counterexample read_row(const cursor& row, const database& file) {
    counterexample finding;
    const auto refuse = [&](const std::string& problem) {
        file.refuse(error_code::bad_input, row_name(finding) + " is damaged: " + problem);
    };
    int column = 2;
    for (const stored_field& field : stored_fields) {
        if (!set_field(field.key, row.text(column++), finding))
            refuse("a field has an invalid value");
    }
    auto plan = parse_schedule_json(row.text(1), "its schedule");
    if (!plan) refuse(plan.error().message);
    finding.schedule = std::move(*plan);
    if (row.text(0) != finding.schedule.application.name)
        refuse("its schedule is for another application");
    read_inputs(file, finding);
    if (const std::string problem = content_problem(finding); !problem.empty()) refuse(problem);
    return finding;
}

std::optional<counterexample> find_row(const database& file, std::string_view id) {
    cursor row(file, select_rows("WHERE id = ?1"), {id});
    return row.next() ? std::optional(read_row(row, file)) : std::nullopt;
}

void check_storable(const counterexample& finding, const database& file) {
    const auto refuse = [&](const std::string& problem) {
        file.refuse(error_code::bad_input, "cannot store " + row_name(finding) + ": " + problem);
    };
    if (const std::string problem = content_problem(finding); !problem.empty()) refuse(problem);
    const schedule content = canonical(finding.schedule);
    const auto copy = parse_schedule_json(to_json(content), "its schedule");
    if (!copy) refuse(copy.error().message);
    if (*copy != content) refuse("its schedule has no JSON form");
}

void put_row(const database& file, const counterexample& finding) {
    std::vector values{finding.schedule.application.name, to_json(canonical(finding.schedule))};
    for (const stored_field& field : stored_fields)
        values.push_back(field_value(field.key, finding));
    const std::string placeholders = joined_names(values, [](const auto&) { return "?"; });
    file.change("INSERT OR REPLACE INTO counterexamples (" + column_names() + ") VALUES (" +
                    placeholders + ")",
                {values.begin(), values.end()});
    remove_inputs(file, finding.id);
    const auto inputs = stored_inputs_of(finding);
    if (!inputs.empty()) file.execute(create_inputs);
    for (const auto& [name, value] : inputs)
        file.change("INSERT INTO inputs VALUES (?1, ?2, ?3)", {finding.id, name, value});
}

// ---- lookup by id prefix -----------------------------------------------------------------------

namespace {

constexpr std::size_t prefix_length_min = 4;
constexpr std::size_t abbreviation_length_min = 8;
constexpr std::size_t candidates_shown_max = 8;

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

std::string resolve_prefix(const database& file, std::string_view prefix) {
    const std::string key = lower_case(prefix);
    if (key.size() < prefix_length_min || key.size() > id_length || !is_hex(key, key.size())) {
        file.refuse(error_code::bad_input, "expected 4 to 64 hexadecimal digits of an id, found '" +
                                               escaped(prefix) + "'");
    }
    // `g` sorts after every hexadecimal digit.
    cursor row(file, "SELECT id FROM counterexamples WHERE id >= ?1 AND id < ?1 || 'g' ORDER BY id",
               {key});
    std::vector<std::string> ids;
    while (row.next()) ids.push_back(row.text(0));
    if (ids.empty()) file.refuse(error_code::not_found, "no counterexample " + key);
    if (ids.size() == 1) return ids.front();
    file.refuse(error_code::conflict, key + " matches " + std::to_string(ids.size()) +
                                          " counterexamples: " + candidates(ids));
}

// ---- merging -----------------------------------------------------------------------------------

namespace {

// Sort key of a finding's metadata, which is chosen as a whole: earliest date first, then field by
// field. A missing date sorts last.
auto metadata_key(const counterexample& finding) {
    const provenance& origin = finding.provenance;
    return std::tuple(origin.found_at.empty(), origin.found_at, origin.strategy, origin.seed,
                      origin.build, finding.verdict, finding.violation.explanation,
                      finding.trace_hash, finding.signature, finding.inputs);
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

}  // namespace partita::detail::store
