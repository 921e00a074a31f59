#include <partita/corpus/campaign_results.hpp>

#include <algorithm>
#include <memory>
#include <sstream>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/secrets.hpp>

#include "memory_rows.hpp"
#include "opening.hpp"
#include "rows.hpp"

namespace partita {

namespace store = detail::store;

namespace {

// Added to the corpus tables. As there, unsigned 64-bit numbers are stored as text.
constexpr const char* tables = R"(
    CREATE TABLE campaign (
        id TEXT PRIMARY KEY NOT NULL,
        program TEXT NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE campaign_inputs (
        path TEXT PRIMARY KEY NOT NULL,
        digest TEXT NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE campaign_searches (
        number INTEGER PRIMARY KEY,
        line TEXT NOT NULL,
        units INTEGER NOT NULL
    ) STRICT;
    CREATE TABLE campaign_shards (
        number INTEGER PRIMARY KEY,
        count INTEGER NOT NULL
    ) STRICT;
    CREATE TABLE campaign_units (
        number INTEGER PRIMARY KEY,
        command TEXT NOT NULL,
        trials INTEGER NOT NULL,
        failing INTEGER NOT NULL,
        inconclusive INTEGER NOT NULL,
        digest TEXT NOT NULL,
        end TEXT NOT NULL,
        note TEXT NOT NULL
    ) STRICT;
    CREATE TABLE campaign_found (
        unit INTEGER NOT NULL,
        counterexample TEXT NOT NULL,
        PRIMARY KEY (unit, counterexample)
    ) STRICT, WITHOUT ROWID;
)";

// ---- writing -----------------------------------------------------------------------------------

// Only results with an excuse have this table. Its `subjects` are separated by line breaks.
constexpr const char* excuse_rows = R"(
    CREATE TABLE IF NOT EXISTS campaign_excuses (
        unit INTEGER NOT NULL,
        name TEXT NOT NULL,
        subjects TEXT NOT NULL,
        trials INTEGER NOT NULL,
        schedule TEXT NOT NULL,
        PRIMARY KEY (unit, name)
    ) STRICT, WITHOUT ROWID;
)";

void insert_all(const store::database& file, const campaign_results& results) {
    file.execute(tables);
    const auto insert = [&](const std::string& clause, const store::query_parameters& values) {
        file.change("INSERT INTO " + clause, values);
    };
    insert("campaign VALUES (?, ?)", {results.campaign, results.program});
    for (const campaign_search& search : results.searches)
        insert("campaign_searches (line, units) VALUES (?, ?)", {search.line, search.units});
    for (const campaign_shard& shard : results.shards)
        insert("campaign_shards VALUES (?, ?)", {shard.number, shard.count});
    for (const auto& [path, digest] : results.inputs)
        insert("campaign_inputs VALUES (?, ?)", {path, digest});
    for (const campaign_unit& unit : results.units) {
        insert("campaign_units VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
               {unit.number, unit.command, unit.trials, unit.failing, unit.inconclusive,
                to_hex(unit.digest), to_text(unit.end), masked(unit.note)});
        for (const std::string& id : unit.found)
            insert("campaign_found VALUES (?, ?)", {unit.number, id});
        if (!unit.excuses.entries.empty()) file.execute(excuse_rows);
        for (const excused_trials& each : unit.excuses.entries) {
            insert("campaign_excuses VALUES (?, ?, ?, ?, ?)",
                   {unit.number, to_text(each.id), masked(joined(each.subjects, "\n")), each.trials,
                    masked(to_json(each.example))});
        }
    }
    for (const counterexample& finding : results.found) {
        store::check_storable(finding, file);
        store::put_row(file, finding);
    }
    if (!results.learned.empty()) store::write_memories(file, results.learned);
}

std::string serialize(const store::database& file) {
    sqlite3_int64 size = 0;
    const std::unique_ptr<unsigned char, void (*)(void*)> bytes(
        sqlite3_serialize(file.handle(), "main", &size, 0), &sqlite3_free);
    if (bytes == nullptr) file.refuse(SQLITE_NOMEM);
    return std::string(reinterpret_cast<const char*>(bytes.get()), static_cast<std::size_t>(size));
}

// ---- reading -----------------------------------------------------------------------------------

campaign_unit read_unit(const store::cursor& row) {
    campaign_unit unit;
    unit.number = row.number(0);
    unit.command = row.text(1);
    unit.trials = row.number(2);
    unit.failing = row.number(3);
    unit.inconclusive = row.number(4);
    unit.digest = parse_hex(row.text(5)).value_or(0);
    unit.end = unit_end::cut_short;  // an unknown word must not count as complete
    for (const unit_end each : {unit_end::complete, unit_end::nondeterministic, unit_end::idle,
                                unit_end::not_run, unit_end::holds_on_base}) {
        if (row.text(6) == to_text(each)) unit.end = each;
    }
    unit.note = row.text(7);
    return unit;
}

/// Checks that the units match the included shards.
void check_units(const store::database& file, const campaign_results& results) {
    constexpr std::uint64_t units_max = 100'000'000;
    std::uint64_t total = 0;
    for (const campaign_search& each : results.searches) total += std::min(each.units, units_max);
    if (total > units_max) file.refuse(error_code::bad_input, "damaged: too many units");
    std::vector<std::uint64_t> expected;
    for (const campaign_shard& each :
         results.shards.empty() ? std::vector{campaign_shard{}} : results.shards) {
        if (each.count == 0 || each.number == 0 || each.number > each.count)
            file.refuse(error_code::bad_input, "damaged: invalid shard " + to_text(each));
        const auto units = units_of(each, total);
        expected.insert(expected.end(), units.begin(), units.end());
    }
    std::sort(expected.begin(), expected.end());
    if (std::ranges::equal(expected, results.units, {}, {}, &campaign_unit::number)) return;
    file.refuse(error_code::bad_input, "damaged: has " + counted(results.units.size(), "unit") +
                                           " of work, expected " + std::to_string(expected.size()));
}

/// Records that unit `number` found the counterexample `id`. Fails if either is missing.
void link_finding(const store::database& file, std::uint64_t number, const std::string& id,
                  campaign_results& results) {
    const auto unit = std::ranges::lower_bound(results.units, number, {}, &campaign_unit::number);
    if (unit == results.units.end() || unit->number != number ||
        !std::ranges::binary_search(results.found, id, {}, &counterexample::id)) {
        file.refuse(error_code::bad_input, "lacks counterexample " + escaped(id) + ", which '" +
                                               (unit == results.units.end() ? "" : unit->command) +
                                               "' found");
    }
    unit->found.push_back(id);
}

/// Requires: the units have been read and checked.
void read_excuses(const store::database& file, campaign_results& results) {
    if (!file.has_table("campaign_excuses")) return;
    store::cursor row(file, "SELECT unit, name, subjects, trials, schedule FROM campaign_excuses");
    while (row.next()) {
        const auto unit =
            std::ranges::lower_bound(results.units, row.number(0), {}, &campaign_unit::number);
        const bool is_deleted = is_deleted_excuse(row.text(1));
        const result<excuse> id = is_deleted ? excuse::deleted : parse_excuse(row.text(1));
        result<schedule> example = parse_schedule_json(row.text(4), "an excuse");
        if (unit == results.units.end() || unit->number != row.number(0) || !id || !example)
            file.refuse(error_code::bad_input, "damaged: an excuse cannot be read");
        excused_trials entry{.id = *id, .trials = row.number(3), .example = std::move(*example)};
        std::istringstream subjects(row.text(is_deleted ? 1 : 2));
        for (std::string each; std::getline(subjects, each);) entry.subjects.push_back(each);
        unit->excuses.add(entry);
    }
}

campaign_results read_all(const store::database& file) {
    if (!file.has_table("campaign"))
        file.refuse(error_code::bad_input, "a corpus without campaign results (use corpus merge)");
    const auto select = [&](const std::string& columns, const std::string& table) {
        return store::cursor(file, "SELECT " + columns + " FROM " + table + " ORDER BY number");
    };
    campaign_results results;
    results.campaign = file.text("SELECT id FROM campaign");
    results.program = file.text("SELECT program FROM campaign");
    for (auto row = select("line, units", "campaign_searches"); row.next();)
        results.searches.push_back({row.text(0), row.number(1)});
    for (auto row = select("number, count", "campaign_shards"); row.next();)
        results.shards.push_back({row.number(0), row.number(1)});
    const char* columns = "number, command, trials, failing, inconclusive, digest, end, note";
    for (auto row = select(columns, "campaign_units"); row.next();)
        results.units.push_back(read_unit(row));
    for (store::cursor row(file, store::select_rows("ORDER BY id")); row.next();)
        results.found.push_back(store::read_row(row, file));
    if (file.has_table("campaign_inputs")) {  // version 0.1 wrote none
        for (store::cursor row(file, "SELECT path, digest FROM campaign_inputs"); row.next();)
            results.inputs.emplace(row.text(0), row.text(1));
    }
    if (file.integer("SELECT count(*) FROM campaign") != 1)
        file.refuse(error_code::bad_input, "damaged: no campaign");
    check_units(file, results);
    read_excuses(file, results);
    results.learned = store::read_memories(file);
    store::cursor link(file, "SELECT unit, counterexample FROM campaign_found ORDER BY 1, 2");
    while (link.next()) link_finding(file, link.number(0), link.text(1), results);
    return results;
}

}  // namespace

result<std::string> to_corpus_bytes(const campaign_results& results) {
    return detail::as_result([&] {
        const store::database file(":memory:", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
                                   "the results of a campaign");
        store::migrate(file, store::corpus_migrations());
        file.execute("BEGIN");
        insert_all(file, results);
        file.execute("COMMIT");
        return serialize(file);
    });
}

result<campaign_results> read_campaign_results(const std::filesystem::path& path) {
    return detail::as_result(
        [&] { return read_all(detail::value_or_throw(store::open_corpus_file({.path = path}))); });
}

}  // namespace partita
