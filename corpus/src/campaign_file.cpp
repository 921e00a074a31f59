#include <partita/corpus/campaign_results.hpp>

#include <algorithm>
#include <memory>
#include <tuple>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "content.hpp"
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

result<void> insert_all(const store::database& file, const campaign_results& results) {
    auto status = file.execute(tables);
    const auto insert = [&](const std::string& clause, store::query_parameters values) {
        if (status) status = file.query("INSERT INTO " + clause, values);
    };
    insert("campaign VALUES (?, ?)", {results.campaign, results.program});
    for (const campaign_search& search : results.searches)
        insert("campaign_searches (line, units) VALUES (?, ?)", {search.line, search.units});
    for (const campaign_shard& shard : results.shards)
        insert("campaign_shards VALUES (?, ?)", {shard.number, shard.count});
    for (const campaign_unit& unit : results.units) {
        insert("campaign_units VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
               {unit.number, unit.command, unit.trials, unit.failing, unit.inconclusive,
                to_hex(unit.digest), to_text(unit.end), unit.note});
        for (const std::string& id : unit.found)
            insert("campaign_found VALUES (?, ?)", {unit.number, id});
    }
    for (const counterexample& finding : results.found) {
        if (status) status = store::check_storable(finding, file);
        if (status) status = store::put_row(file, finding);
    }
    return status;
}

result<std::string> serialize(const store::database& file) {
    sqlite3_int64 size = 0;
    const std::unique_ptr<unsigned char, void (*)(void*)> bytes(
        sqlite3_serialize(file.handle(), "main", &size, 0), &sqlite3_free);
    if (bytes == nullptr) return file.failure(SQLITE_NOMEM);
    return std::string(reinterpret_cast<const char*>(bytes.get()), static_cast<std::size_t>(size));
}

// ---- reading -----------------------------------------------------------------------------------

campaign_unit read_unit(store::query_row row) {
    campaign_unit unit;
    unit.number = row.number(0);
    unit.command = row.text(1);
    unit.trials = row.number(2);
    unit.failing = row.number(3);
    unit.inconclusive = row.number(4);
    unit.digest = parse_hex(row.text(5)).value_or(0);
    unit.end = unit_end::cut_short;  // an unknown word must not count as complete
    for (const unit_end each : {unit_end::complete, unit_end::nondeterministic}) {
        if (row.text(6) == to_text(each)) unit.end = each;
    }
    unit.note = row.text(7);
    return unit;
}

bool contains_id(const std::vector<counterexample>& found, const std::string& id) {
    const auto it = std::lower_bound(
        found.begin(), found.end(), id,
        [](const counterexample& each, const std::string& key) { return each.id < key; });
    return it != found.end() && it->id == id;
}

/// Checks that the units match the included shards.
result<void> check_units(const store::database& file, const campaign_results& results) {
    constexpr std::uint64_t units_max = 100'000'000;
    std::uint64_t total = 0;
    for (const campaign_search& each : results.searches) total += std::min(each.units, units_max);
    if (total > units_max) return file.failure(error_code::bad_input, "damaged: too many units");
    std::vector<std::uint64_t> expected;
    for (const campaign_shard& each :
         results.shards.empty() ? std::vector{campaign_shard{}} : results.shards) {
        if (each.count == 0 || each.number == 0 || each.number > each.count)
            return file.failure(error_code::bad_input, "damaged: invalid shard " + to_text(each));
        const auto units = units_of(each, total);
        expected.insert(expected.end(), units.begin(), units.end());
    }
    std::sort(expected.begin(), expected.end());
    const bool matches = std::equal(
        expected.begin(), expected.end(), results.units.begin(), results.units.end(),
        [](std::uint64_t number, const campaign_unit& unit) { return unit.number == number; });
    if (matches) return {};
    return file.failure(error_code::bad_input,
                        "damaged: has " + counted(results.units.size(), "unit") +
                            " of work, expected " + std::to_string(expected.size()));
}

/// Records that unit `number` found the counterexample `id`. Fails if either is missing.
result<void> link_finding(const store::database& file, std::uint64_t number, const std::string& id,
                          campaign_results& results) {
    const auto unit = std::lower_bound(
        results.units.begin(), results.units.end(), number,
        [](const campaign_unit& each, std::uint64_t key) { return each.number < key; });
    if (unit == results.units.end() || unit->number != number || !contains_id(results.found, id)) {
        return file.failure(error_code::bad_input,
                            "lacks counterexample " + escaped(id) + ", which '" +
                                (unit == results.units.end() ? "" : unit->command) + "' found");
    }
    unit->found.push_back(id);
    return {};
}

result<campaign_results> read_all(const store::database& file) {
    const auto table_count = file.integer(
        "SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = 'campaign'");
    if (!table_count) return tl::unexpected(table_count.error());
    if (*table_count == 0) {
        return file.failure(error_code::bad_input,
                            "a corpus without campaign results (use corpus merge)");
    }
    campaign_results results;
    result<void> status;
    const auto select = [&](const std::string& sql, auto& values, const auto& read) {
        if (status) status = file.select(sql, {}, values, read);
    };
    std::vector<std::pair<std::string, std::string>> identity;
    select("SELECT id, program FROM campaign", identity,
           [](auto row) { return std::pair(row.text(0), row.text(1)); });
    select("SELECT line, units FROM campaign_searches ORDER BY number", results.searches,
           [](auto row) {
               return campaign_search{row.text(0), row.number(1)};
           });
    select("SELECT number, count FROM campaign_shards ORDER BY number", results.shards,
           [](auto row) {
               return campaign_shard{row.number(0), row.number(1)};
           });
    select(
        "SELECT number, command, trials, failing, inconclusive, digest, end, note "
        "FROM campaign_units ORDER BY number",
        results.units, read_unit);
    select(store::select_rows("ORDER BY id"), results.found,
           [&](auto row) { return store::read_row(row, file); });
    if (!status) return tl::unexpected(status.error());
    if (identity.size() != 1) return file.failure(error_code::bad_input, "damaged: no campaign");
    std::tie(results.campaign, results.program) = identity.front();
    status = check_units(file, results).and_then([&] {
        return file.query(
            "SELECT unit, counterexample FROM campaign_found ORDER BY 1, 2", {},
            [&](auto row) { return link_finding(file, row.number(0), row.text(1), results); });
    });
    return status.map([&] { return std::move(results); });
}

}  // namespace

std::string content_digest(std::string_view bytes) { return store::sha256_hex(bytes); }

result<std::string> to_corpus_bytes(const campaign_results& results) {
    auto file = store::database::open(":memory:", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
                                      "the results of a campaign");
    if (!file) return tl::unexpected(file.error());
    return store::migrate(*file, store::corpus_migrations())
        .and_then([&] { return file->execute("BEGIN"); })
        .and_then([&] { return insert_all(*file, results); })
        .and_then([&] { return file->execute("COMMIT"); })
        .and_then([&] { return serialize(*file); });
}

result<campaign_results> read_campaign_results(const std::filesystem::path& path) {
    return store::open_corpus_file({.path = path}).and_then(read_all);
}

}  // namespace partita
