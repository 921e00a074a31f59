#include "database.hpp"

#include <array>
#include <cerrno>
#include <system_error>

#include <partita/text/quote.hpp>

namespace partita::detail::store {
namespace {

// Returns the operating system's error as a message suffix; empty if there is none.
std::string system_reason(sqlite3* connection) {
    const int number = connection == nullptr ? 0 : sqlite3_system_errno(connection);
    return number == 0 ? std::string{} : ": " + std::generic_category().message(number);
}

std::string sqlite_reason(int code, sqlite3* connection) {
    const char* text = connection == nullptr ? sqlite3_errstr(code) : sqlite3_errmsg(connection);
    return " (" + escaped(text) + ")";
}

// A short read means that the file is shorter than its page count.
bool is_damage(int code) {
    return (code & 0xff) == SQLITE_CORRUPT || code == SQLITE_IOERR_SHORT_READ ||
           code == SQLITE_IOERR_CORRUPTFS || code == SQLITE_IOERR_DATA;
}

// A full disk does not always give SQLITE_FULL, for example with shared memory.
bool is_full(int code, sqlite3* connection) {
    const int number = connection == nullptr ? 0 : sqlite3_system_errno(connection);
    return (code & 0xff) == SQLITE_FULL ||
           ((code & 0xff) == SQLITE_IOERR && (number == ENOSPC || number == EDQUOT));
}

/// Converts any (extended) SQLite result code, including future ones, to a one-line error that
/// begins with the file name. `connection` may be null.
error sqlite_failure(int code, sqlite3* connection, const std::string& name) {
    using enum error_code;
    if (is_damage(code)) {
        return {bad_input, name + ": damaged or truncated"};
    }
    if (is_full(code, connection)) {
        return {unavailable, name + ": no space left"};
    }
    switch (code & 0xff) {
        case SQLITE_NOTADB:
            return {bad_input, name + ": not a database"};
        case SQLITE_ERROR:
        case SQLITE_SCHEMA:
        case SQLITE_CONSTRAINT:
        case SQLITE_MISMATCH:
            return {bad_input, name + ": invalid corpus schema" + sqlite_reason(code, connection)};
        case SQLITE_TOOBIG:
            return {bad_input, name + ": an entry is too large"};
        case SQLITE_BUSY:
        case SQLITE_LOCKED:
        case SQLITE_PROTOCOL:
            return {unavailable, name + ": locked by another process"};
        case SQLITE_READONLY:
            return {unavailable, name + ": read-only"};
        case SQLITE_CANTOPEN:
        case SQLITE_PERM:
        case SQLITE_AUTH:
            return {unavailable, name + ": cannot be opened" + system_reason(connection)};
        case SQLITE_IOERR:
            return {unavailable, name + ": reading or writing failed" + system_reason(connection)};
        case SQLITE_NOMEM:
            return {unavailable, name + ": out of memory"};
        default:
            return {unavailable, name + ": SQLite failed" + sqlite_reason(code, connection)};
    }
}

void bind_value(sqlite3_stmt* statement, int index, std::string_view value) {
    const char* bytes = value.empty() ? "" : value.data();  // a null pointer would bind NULL
    sqlite3_bind_text64(statement, index, bytes, value.size(), SQLITE_STATIC, SQLITE_UTF8);
}

void bind_value(sqlite3_stmt* statement, int index, std::uint64_t value) {
    sqlite3_bind_int64(statement, index, static_cast<std::int64_t>(value));
}

void roll_back_if_open(sqlite3* connection) {
    if (sqlite3_get_autocommit(connection) == 0)
        sqlite3_exec(connection, "ROLLBACK", nullptr, nullptr, nullptr);
}

}  // namespace

std::string query_row::text(int column) const {
    const void* bytes = sqlite3_column_blob(statement, column);
    const int size = sqlite3_column_bytes(statement, column);
    return bytes == nullptr
               ? std::string{}
               : std::string(static_cast<const char*>(bytes), static_cast<std::size_t>(size));
}

std::uint64_t query_row::number(int column) const {
    return static_cast<std::uint64_t>(sqlite3_column_int64(statement, column));
}

result<database> database::open(const std::string& file, int flags, std::string name) {
    sqlite3* handle = nullptr;
    const int code = sqlite3_open_v2(file.c_str(), &handle, flags, nullptr);
    database db(handle, std::move(name));
    if (code != SQLITE_OK) {
        return db.failure(code);
    }
    sqlite3_extended_result_codes(handle, 1);
    return db;
}

result<void> database::execute(const std::string& statements) const {
    const int code = sqlite3_exec(handle_.get(), statements.c_str(), nullptr, nullptr, nullptr);
    if (code != SQLITE_OK) {
        return failure(code);
    }
    return {};
}

result<void> database::query(std::string_view sql, query_parameters parameters,
                             const row_visitor& visit) const {
    sqlite3_stmt* statement = nullptr;
    int code =
        sqlite3_prepare_v2(handle(), sql.data(), static_cast<int>(sql.size()), &statement, nullptr);
    if (code != SQLITE_OK) return failure(code);
    const std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> owner(statement, sqlite3_finalize);
    int index = 0;
    for (const auto& parameter : parameters)
        std::visit([&](auto value) { bind_value(statement, ++index, value); }, parameter);
    for (code = sqlite3_step(statement); code == SQLITE_ROW; code = sqlite3_step(statement)) {
        if (!visit) continue;
        if (auto status = visit({statement}); !status) return status;
    }
    if (code != SQLITE_DONE) return failure(code);
    return {};
}

result<std::int64_t> database::integer(std::string_view sql) const {
    std::vector<std::uint64_t> values;
    return select(sql, {}, values, [](query_row row) { return row.number(0); }).map([&] {
        return static_cast<std::int64_t>(values.empty() ? 0 : values.front());
    });
}

result<std::string> database::text(std::string_view sql) const {
    std::vector<std::string> values;
    return select(sql, {}, values, [](query_row row) { return row.text(0); }).map([&] {
        return values.empty() ? "" : values.front();
    });
}

tl::unexpected<error> database::failure(error_code code, std::string_view reason) const {
    return fail(code, name_ + ": " + std::string(reason));
}

tl::unexpected<error> database::failure(int code) const {
    return tl::unexpected(sqlite_failure(code, handle_.get(), name_));
}

result<void> transact(const database& file, lock_mode mode,
                      const std::function<result<void>()>& body) {
    constexpr std::array begin{"BEGIN DEFERRED", "BEGIN IMMEDIATE", "BEGIN EXCLUSIVE"};
    if (auto status = file.execute(begin[static_cast<std::size_t>(mode)]); !status) return status;
    const std::unique_ptr<sqlite3, void (*)(sqlite3*)> guard(file.handle(), roll_back_if_open);
    if (mode != lock_mode::deferred && has_moved(file))
        return file.failure(error_code::unavailable, "moved or deleted while it was open");
    return body().and_then([&] { return file.execute("COMMIT"); });
}

bool has_moved(const database& target) {
    int moved = 0;
    sqlite3_file_control(target.handle(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
    return moved != 0;
}

}  // namespace partita::detail::store
