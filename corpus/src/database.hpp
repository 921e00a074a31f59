#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <sqlite3.h>

#include <partita/text/failure.hpp>

/// Functions of this namespace that return no result throw `failure`. Public functions call them
/// within as_result().
namespace partita::detail::store {

/// The values of `?1`, `?2` and so on.
using query_parameters = std::vector<std::variant<std::string_view, std::uint64_t>>;

/// Owns a connection to one SQLite file. `name` identifies the file in errors.
class database {
   public:
    /// Opens with the flags of sqlite3_open_v2. Reads no more than the first page's header, and
    /// writes nothing.
    database(const std::string& file, int flags, std::string name);

    /// Runs statements and discards any rows.
    void execute(const std::string& statements) const;
    /// Like execute(), but returns SQLite's result code.
    [[nodiscard]] int try_execute(const std::string& statements) const;
    /// Runs one statement and returns the number of rows that it changed.
    int change(std::string_view sql, const query_parameters&) const;
    /// The first column of a query's first row, or 0 or empty if there is none.
    [[nodiscard]] std::int64_t integer(std::string_view sql) const;
    [[nodiscard]] std::string text(std::string_view sql) const;
    /// Requires: the name needs no quotes.
    [[nodiscard]] bool has_table(const std::string& name) const {
        return integer("SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = '" +
                       name + "'") != 0;
    }

    /// Whether the path no longer names the file that is open.
    [[nodiscard]] bool has_moved() const;
    [[nodiscard]] sqlite3* handle() const { return handle_.get(); }

    /// Throws an error that begins with the file name.
    [[noreturn]] void refuse(error_code, const std::string& reason) const;
    /// The same for any extended result code of SQLite, including future ones.
    [[noreturn]] void refuse(int code) const;

   private:
    std::unique_ptr<sqlite3, int (*)(sqlite3*)> handle_{nullptr, sqlite3_close_v2};
    std::string name_;
};

/// Iterates over the rows of one statement. Columns count from 0.
class cursor {
   public:
    cursor(const database&, std::string_view sql, const query_parameters& = {});

    /// Moves to the first or next row. Returns false after the last.
    bool next();
    [[nodiscard]] std::string text(int column) const;
    [[nodiscard]] std::uint64_t number(int column) const;

   private:
    const database& file_;
    std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> statement_{nullptr, sqlite3_finalize};
};

/// `immediate` takes the write lock at once; `exclusive` also blocks readers (outside WAL). Both
/// wait up to the busy timeout, and fail if the file was moved or deleted since it was opened,
/// because writes would be lost. `deferred` reads one snapshot.
enum class lock_mode { deferred, immediate, exclusive };

/// Rolls back on destruction, unless it was committed.
class transaction {
   public:
    transaction(const database&, lock_mode);
    void commit() const { file_.execute("COMMIT"); }

   private:
    const database& file_;
    std::unique_ptr<sqlite3, void (*)(sqlite3*)> rollback_;
};

}  // namespace partita::detail::store
