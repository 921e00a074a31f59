#include "memory_rows.hpp"

#include <algorithm>
#include <string>

#include <partita/schedules/codec.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>

namespace partita::detail::store {
namespace {

// As in the other tables, unsigned 64-bit numbers are stored as text.
constexpr const char* memory_tables = R"(
    DROP TABLE IF EXISTS searches;
    DROP TABLE IF EXISTS search_points;
    DROP TABLE IF EXISTS search_signs;
    DROP TABLE IF EXISTS search_trials;
    CREATE TABLE searches (
        number INTEGER PRIMARY KEY,
        system TEXT NOT NULL UNIQUE,
        trials INTEGER NOT NULL
    ) STRICT;
    CREATE TABLE search_points (
        search INTEGER NOT NULL,
        point TEXT NOT NULL,
        turns INTEGER NOT NULL,
        PRIMARY KEY (search, point)
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE search_signs (
        search INTEGER NOT NULL,
        sign TEXT NOT NULL,
        PRIMARY KEY (search, sign)
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE search_trials (
        search INTEGER NOT NULL,
        digest TEXT NOT NULL,
        sign TEXT NOT NULL,
        extensions INTEGER NOT NULL,
        is_spent INTEGER NOT NULL,
        schedule TEXT NOT NULL,
        PRIMARY KEY (search, digest)
    ) STRICT;
)";

[[noreturn]] void refuse_memory(const database& file) {
    file.refuse(error_code::bad_input, "damaged: what a search has learned cannot be read");
}

std::uint64_t digest_in(const database& file, const cursor& row, int column) {
    const auto digest = parse_hex(row.text(column));
    if (!digest) refuse_memory(file);
    return *digest;
}

std::uint64_t count_in(const database& file, const cursor& row, int column, std::uint64_t most) {
    if (row.number(column) > most) refuse_memory(file);
    return row.number(column);
}

std::uint32_t small_count_in(const database& file, const cursor& row, int column) {
    return static_cast<std::uint32_t>(count_in(file, row, column, INT32_MAX));
}

void read_rows(const database& file, std::uint64_t search, search_memory& memory) {
    const auto select = [&](const std::string& columns_and_table) {
        return cursor(file, "SELECT " + columns_and_table + " WHERE search = ?", {search});
    };
    for (cursor row = select("point, turns FROM search_points"); row.next();)
        memory.tried_points[row.text(0)] = small_count_in(file, row, 1);
    for (cursor row = select("sign FROM search_signs"); row.next();)
        memory.signs.push_back(digest_in(file, row, 0));
    std::ranges::sort(memory.signs);
    for (cursor row = select("digest, sign, extensions, is_spent, schedule FROM search_trials");
         row.next();) {
        result<schedule> lines = parse_schedule_json(row.text(4), "a trial");
        if (!lines) refuse_memory(file);
        memory.origins[digest_in(file, row, 0)] = {.schedule = std::move(*lines),
                                                   .sign = digest_in(file, row, 1),
                                                   .extensions = small_count_in(file, row, 2),
                                                   .is_spent = row.number(3) != 0};
    }
}

}  // namespace

search_memories read_memories(const database& file) {
    constexpr std::uint64_t trials_max = std::uint64_t{1} << 48U;
    search_memories memories;
    if (!file.has_table("searches")) return memories;
    for (cursor row(file, "SELECT number, system, trials FROM searches"); row.next();) {
        search_memory& memory = memories[row.text(1)];
        memory.trials = count_in(file, row, 2, trials_max);
        read_rows(file, row.number(0), memory);
    }
    return memories;
}

void write_memories(const database& file, const search_memories& memories) {
    file.execute(memory_tables);
    const auto insert = [&](const std::string& clause, const query_parameters& values) {
        file.change("INSERT INTO " + clause, values);
    };
    std::uint64_t search = 0;
    for (const auto& [system, memory] : memories) {
        insert("searches VALUES (?, ?, ?)", {++search, masked(system), memory.trials});
        // A point that was read with a mark may have been tried again with the value.
        std::map<std::string, std::uint64_t> points;
        for (const auto& [point, turns] : memory.tried_points) {
            // The last field names the class of sites, which may have a file or a request.
            const std::size_t name = point.rfind('\t') + 1;
            points[point.substr(0, name) + masked_output(point.substr(name))] = turns;
        }
        for (const auto& [point, turns] : points)
            insert("search_points VALUES (?, ?, ?)", {search, point, turns});
        for (const std::uint64_t sign : memory.signs)
            insert("search_signs VALUES (?, ?)", {search, to_hex(sign)});
        for (const auto& [digest, origin] : memory.origins) {
            insert("search_trials VALUES (?, ?, ?, ?, ?, ?)",
                   {search, to_hex(digest), to_hex(origin.sign), std::uint64_t{origin.extensions},
                    std::uint64_t{origin.is_spent ? 1U : 0U}, masked(to_json(origin.schedule))});
        }
    }
}

}  // namespace partita::detail::store
