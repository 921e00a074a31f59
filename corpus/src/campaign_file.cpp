#include <partita/corpus/campaign_results.hpp>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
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

std::int64_t signed_of(std::uint64_t number) { return static_cast<std::int64_t>(number); }

/// Inserts one row; `values` are in column order.
template <typename... Values>
result<void> insert(const store::database& file, const std::string& table,
                    const Values&... values) {
    std::string placeholders;
    for (std::size_t column = 0; column < sizeof...(values); ++column)
        placeholders += column == 0 ? "?" : ", ?";
    auto row = file.prepare("INSERT INTO " + table + " VALUES (" + placeholders + ")");
    if (!row) return tl::unexpected(row.error());
    int index = 0;
    (row->bind(++index, values), ...);
    return row->step().map([](bool) {});
}

result<void> insert_unit(const store::database& file, const campaign_unit& unit) {
    const std::int64_t number = signed_of(unit.number);
    const std::string digest = to_hex(unit.digest);
    auto status =
        insert(file, "campaign_units", number, std::string_view(unit.command),
               signed_of(unit.trials), signed_of(unit.failing), signed_of(unit.inconclusive),
               std::string_view(digest), to_text(unit.end), std::string_view(unit.note));
    for (const std::string& id : unit.found) {
        status = status.and_then(
            [&] { return insert(file, "campaign_found", number, std::string_view(id)); });
    }
    return status;
}

result<void> insert_all(const store::database& file, const campaign_results& results) {
    auto status = insert(file, "campaign", std::string_view(results.campaign),
                         std::string_view(results.program));
    std::int64_t number = 0;
    for (const campaign_search& each : results.searches) {
        status = status.and_then([&] {
            return insert(file, "campaign_searches", ++number, std::string_view(each.line),
                          signed_of(each.units));
        });
    }
    for (const campaign_shard& each : results.shards) {
        status = status.and_then([&] {
            return insert(file, "campaign_shards", signed_of(each.number), signed_of(each.count));
        });
    }
    for (const campaign_unit& each : results.units)
        status = status.and_then([&] { return insert_unit(file, each); });
    for (const counterexample& each : results.found) {
        status = status.and_then([&] { return store::check_storable(each, file); }).and_then([&] {
            return store::put_row(file, each);
        });
    }
    return status;
}

result<std::string> bytes_of(const store::database& file) {
    sqlite3_int64 size = 0;
    const std::unique_ptr<unsigned char, void (*)(void*)> bytes(
        sqlite3_serialize(file.handle(), "main", &size, 0), &sqlite3_free);
    if (bytes == nullptr) return file.failure(SQLITE_NOMEM);
    return std::string(reinterpret_cast<const char*>(bytes.get()), static_cast<std::size_t>(size));
}

// ---- reading -----------------------------------------------------------------------------------

/// Reads rows until the first error.
class row_reader {
   public:
    explicit row_reader(const store::database& file) : file_(file) {}

    /// Maps `read` over the rows of a query.
    template <typename Read>
    auto rows(const std::string& query, const Read& read)
        -> std::vector<std::invoke_result_t<Read, const store::statement&>> {
        std::vector<std::invoke_result_t<Read, const store::statement&>> all;
        auto cursor = file_.prepare(query);
        auto more = cursor ? cursor->step() : tl::unexpected(cursor.error());
        for (; !error_ && more && *more; more = cursor->step()) all.push_back(read(*cursor));
        if (!more) refuse(more.error());
        return all;
    }
    void refuse(const error& failure) {
        if (!error_) error_ = failure;
    }
    [[nodiscard]] const std::optional<error>& wrong() const { return error_; }

   private:
    const store::database& file_;
    std::optional<error> error_;
};

std::uint64_t count_in(const store::statement& row, int column) {
    return static_cast<std::uint64_t>(row.integer(column));
}

campaign_unit unit_in(const store::statement& row) {
    campaign_unit unit;
    unit.number = count_in(row, 0);
    unit.command = row.text(1);
    unit.trials = count_in(row, 2);
    unit.failing = count_in(row, 3);
    unit.inconclusive = count_in(row, 4);
    unit.digest = parse_hex(row.text(5)).value_or(0);
    unit.end = unit_end::cut_short;  // an unknown word must not count as complete
    for (const unit_end each : {unit_end::complete, unit_end::nondeterministic}) {
        if (row.text(6) == to_text(each)) unit.end = each;
    }
    unit.note = row.text(7);
    return unit;
}

struct found_row {
    std::uint64_t unit = 0;
    std::string id;
};

bool has(const std::vector<counterexample>& found, const std::string& id) {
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
            return file.failure(error_code::bad_input, "damaged: no shard is " + to_text(each));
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

result<void> add_findings(const store::database& file, const std::vector<found_row>& rows,
                          campaign_results& results) {
    for (const found_row& each : rows) {
        const auto unit = std::lower_bound(
            results.units.begin(), results.units.end(), each.unit,
            [](const campaign_unit& one, std::uint64_t key) { return one.number < key; });
        if (unit == results.units.end() || unit->number != each.unit ||
            !has(results.found, each.id)) {
            return file.failure(error_code::bad_input,
                                "lacks counterexample " + escaped(each.id) + ", which '" +
                                    (unit == results.units.end() ? "" : unit->command) + "' found");
        }
        unit->found.push_back(each.id);
    }
    return {};
}

result<campaign_results> read_all(const store::database& file) {
    const auto table_count = file.integer(
        "SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = 'campaign'");
    if (!table_count) return tl::unexpected(table_count.error());
    if (*table_count == 0) {
        return file.failure(error_code::bad_input,
                            "a corpus, but not of a campaign (corpus merge takes in any)");
    }
    campaign_results results;
    row_reader reader(file);
    const auto identity = reader.rows("SELECT id, program FROM campaign", [](const auto& row) {
        return std::pair(row.text(0), row.text(1));
    });
    results.searches = reader.rows("SELECT line, units FROM campaign_searches ORDER BY number",
                                   [](const auto& row) {
                                       return campaign_search{row.text(0), count_in(row, 1)};
                                   });
    results.shards = reader.rows("SELECT number, count FROM campaign_shards ORDER BY number",
                                 [](const auto& row) {
                                     return campaign_shard{count_in(row, 0), count_in(row, 1)};
                                 });
    results.units = reader.rows(
        "SELECT number, command, trials, failing, inconclusive, digest, end, note "
        "FROM campaign_units ORDER BY number",
        unit_in);
    const auto findings =
        reader.rows("SELECT unit, counterexample FROM campaign_found ORDER BY unit, counterexample",
                    [](const auto& row) {
                        return found_row{count_in(row, 0), row.text(1)};
                    });
    results.found = reader.rows(store::select_rows("ORDER BY id"), [&](const auto& row) {
        auto entry = store::read_row(row, file);
        if (!entry) reader.refuse(entry.error());
        return std::move(entry).value_or(counterexample{});
    });
    if (reader.wrong()) return tl::unexpected(*reader.wrong());
    if (identity.size() != 1) return file.failure(error_code::bad_input, "damaged: no campaign");
    std::tie(results.campaign, results.program) = identity.front();
    return check_units(file, results)
        .and_then([&] { return add_findings(file, findings, results); })
        .map([&] { return std::move(results); });
}

}  // namespace

std::string content_digest(std::string_view bytes) { return store::sha256_hex(bytes); }

result<std::string> to_corpus_bytes(const campaign_results& results) {
    auto file = store::database::open(":memory:", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
                                      "the results of a campaign");
    if (!file) return tl::unexpected(file.error());
    return store::migrate(*file, store::corpus_migrations())
        .and_then([&] { return file->execute("BEGIN"); })
        .and_then([&] { return file->execute(tables); })
        .and_then([&] { return insert_all(*file, results); })
        .and_then([&] { return file->execute("COMMIT"); })
        .and_then([&] { return bytes_of(*file); });
}

result<campaign_results> read_campaign_results(const std::filesystem::path& path) {
    return store::open_corpus_file({.path = path}).and_then(read_all);
}

}  // namespace partita
