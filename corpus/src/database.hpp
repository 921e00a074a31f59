#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <sqlite3.h>

#include <partita/text/result.hpp>

namespace partita::detail::store {

/// The current row of a query. Columns count from 0.
struct query_row {
    sqlite3_stmt* statement = nullptr;

    [[nodiscard]] std::string text(int column) const;
    [[nodiscard]] std::uint64_t number(int column) const;
};

/// The values of `?1`, `?2` and so on.
using query_parameters = std::initializer_list<std::variant<std::string_view, std::uint64_t>>;
using row_visitor = std::function<result<void>(query_row)>;

/// Owns a connection to one SQLite file. `name` identifies the file in errors.
class database {
   public:
    /// Opens with the flags of sqlite3_open_v2. Reads no more than the first page's header, and
    /// writes nothing.
    [[nodiscard]] static result<database> open(const std::string& file, int flags,
                                               std::string name);

    /// Runs statements and discards any rows.
    [[nodiscard]] result<void> execute(const std::string& statements) const;
    /// Runs one statement and passes each row to `visit`, up to the first error.
    [[nodiscard]] result<void> query(std::string_view sql, query_parameters,
                                     const row_visitor& visit = {}) const;
    /// Appends `read(row)`, a T or a result<T>, to `values` for each row.
    template <typename T, typename Read>
    [[nodiscard]] result<void> select(std::string_view sql, query_parameters parameters,
                                      std::vector<T>& values, const Read& read) const {
        return query(sql, parameters, [&](query_row row) {
            return result<T>(read(row)).map([&](T&& value) { values.push_back(std::move(value)); });
        });
    }
    /// The first column of a query's first row, or 0 or empty if there is none.
    [[nodiscard]] result<std::int64_t> integer(std::string_view sql) const;
    [[nodiscard]] result<std::string> text(std::string_view sql) const;

    [[nodiscard]] sqlite3* handle() const { return handle_.get(); }
    /// Returns an error prefixed with the file name.
    [[nodiscard]] tl::unexpected<error> failure(error_code, std::string_view reason) const;
    /// Converts a SQLite result code to an error.
    [[nodiscard]] tl::unexpected<error> failure(int code) const;

   private:
    struct closer {
        void operator()(sqlite3* handle) const { sqlite3_close_v2(handle); }
    };
    database(sqlite3* handle, std::string name) : handle_(handle), name_(std::move(name)) {}

    std::unique_ptr<sqlite3, closer> handle_;
    std::string name_;
};

/// `immediate` takes the write lock at once; `exclusive` also blocks readers (outside WAL). Both
/// wait up to the busy timeout, and fail if the file was moved or deleted since it was opened,
/// because writes would be lost. `deferred` reads one snapshot.
enum class lock_mode { deferred, immediate, exclusive };

/// Runs `body` in a transaction. Commits if it succeeds and rolls back otherwise.
[[nodiscard]] result<void> transact(const database&, lock_mode,
                                    const std::function<result<void>()>& body);

/// Whether the path no longer names the file that is open.
[[nodiscard]] bool has_moved(const database&);

}  // namespace partita::detail::store
