#include "database.hpp"

#include <array>
#include <cerrno>
#include <system_error>

#include <partita/text/quote.hpp>

namespace partita::detail::store {
namespace {

/// Returns the error for a result code, without the file name. `connection` may be null.
error sqlite_error(int code, sqlite3* connection) {
    using enum error_code;
    const int number = connection == nullptr ? 0 : sqlite3_system_errno(connection);
    const std::string system_reason =
        number == 0 ? "" : ": " + std::generic_category().message(number);
    const char* text = connection == nullptr ? sqlite3_errstr(code) : sqlite3_errmsg(connection);
    const std::string sqlite_reason = " (" + escaped(text) + ")";
    switch (code & 0xff) {
        case SQLITE_CORRUPT:
            return {bad_input, "damaged or truncated"};
        case SQLITE_FULL:
            return {unavailable, "no space left"};
        case SQLITE_IOERR:
            // A short read means that the file is shorter than its page count.
            if (code == SQLITE_IOERR_SHORT_READ || code == SQLITE_IOERR_CORRUPTFS ||
                code == SQLITE_IOERR_DATA)
                return sqlite_error(SQLITE_CORRUPT, connection);
            // A full disk does not always give SQLITE_FULL, for example with shared memory.
            if (number == ENOSPC || number == EDQUOT) return sqlite_error(SQLITE_FULL, connection);
            return {unavailable, "reading or writing failed" + system_reason};
        case SQLITE_NOTADB:
            return {bad_input, "not a database"};
        case SQLITE_ERROR:
        case SQLITE_SCHEMA:
        case SQLITE_CONSTRAINT:
        case SQLITE_MISMATCH:
            return {bad_input, "invalid corpus schema" + sqlite_reason};
        case SQLITE_TOOBIG:
            return {bad_input, "an entry is too large"};
        case SQLITE_BUSY:
        case SQLITE_LOCKED:
        case SQLITE_PROTOCOL:
            return {unavailable, "locked by another process"};
        case SQLITE_READONLY:
            return {unavailable, "read-only"};
        case SQLITE_CANTOPEN:
        case SQLITE_PERM:
        case SQLITE_AUTH:
            return {unavailable, "cannot be opened" + system_reason};
        case SQLITE_NOMEM:
            return {unavailable, "out of memory"};
        default:
            return {unavailable, "SQLite failed" + sqlite_reason};
    }
}

int bind_value(sqlite3_stmt* statement, int index, std::string_view value) {
    const char* bytes = value.empty() ? "" : value.data();  // a null pointer would bind NULL
    return sqlite3_bind_text64(statement, index, bytes, value.size(), SQLITE_TRANSIENT,
                               SQLITE_UTF8);
}

int bind_value(sqlite3_stmt* statement, int index, std::uint64_t value) {
    return sqlite3_bind_int64(statement, index, static_cast<std::int64_t>(value));
}

void roll_back_if_open(sqlite3* connection) {
    if (sqlite3_get_autocommit(connection) == 0)
        sqlite3_exec(connection, "ROLLBACK", nullptr, nullptr, nullptr);
}

}  // namespace

database::database(const std::string& file, int flags, std::string name) : name_(std::move(name)) {
    sqlite3* connection = nullptr;
    const int code = sqlite3_open_v2(file.c_str(), &connection, flags, nullptr);
    handle_.reset(connection);
    if (code != SQLITE_OK) refuse(code);
    sqlite3_extended_result_codes(connection, 1);
}

int database::try_execute(const std::string& statements) const {
    return sqlite3_exec(handle(), statements.c_str(), nullptr, nullptr, nullptr);
}

void database::execute(const std::string& statements) const {
    if (const int code = try_execute(statements); code != SQLITE_OK) refuse(code);
}

int database::change(std::string_view sql, const query_parameters& parameters) const {
    cursor(*this, sql, parameters).next();
    return sqlite3_changes(handle());
}

std::int64_t database::integer(std::string_view sql) const {
    cursor row(*this, sql);
    return row.next() ? static_cast<std::int64_t>(row.number(0)) : 0;
}

std::string database::text(std::string_view sql) const {
    cursor row(*this, sql);
    return row.next() ? row.text(0) : "";
}

bool database::has_moved() const {
    int moved = 0;
    sqlite3_file_control(handle(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
    return moved != 0;
}

void database::refuse(error_code code, const std::string& reason) const {
    throw failure(error{code, name_ + ": " + reason});
}

void database::refuse(int code) const {
    const error failure = sqlite_error(code, handle());
    refuse(failure.code, failure.message);
}

cursor::cursor(const database& file, std::string_view sql, const query_parameters& parameters)
    : file_(file) {
    sqlite3_stmt* statement = nullptr;
    int code = sqlite3_prepare_v2(file.handle(), sql.data(), static_cast<int>(sql.size()),
                                  &statement, nullptr);
    statement_.reset(statement);
    int index = 0;
    const auto bind_next = [&](auto value) { return bind_value(statement, ++index, value); };
    for (const auto& parameter : parameters) {
        if (code == SQLITE_OK) code = std::visit(bind_next, parameter);
    }
    if (code != SQLITE_OK) file.refuse(code);
}

bool cursor::next() {
    const int code = sqlite3_step(statement_.get());
    if (code != SQLITE_ROW && code != SQLITE_DONE) file_.refuse(code);
    return code == SQLITE_ROW;
}

std::string cursor::text(int column) const {
    const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement_.get(), column));
    const int size = sqlite3_column_bytes(statement_.get(), column);
    return bytes == nullptr ? "" : std::string(bytes, static_cast<std::size_t>(size));
}

std::uint64_t cursor::number(int column) const {
    return static_cast<std::uint64_t>(sqlite3_column_int64(statement_.get(), column));
}

transaction::transaction(const database& file, lock_mode mode)
    : file_(file), rollback_(file.handle(), roll_back_if_open) {
    constexpr std::array begin{"BEGIN DEFERRED", "BEGIN IMMEDIATE", "BEGIN EXCLUSIVE"};
    file.execute(begin[static_cast<std::size_t>(mode)]);
    if (mode != lock_mode::deferred && file.has_moved())
        file.refuse(error_code::unavailable, "moved or deleted while it was open");
}

}  // namespace partita::detail::store
