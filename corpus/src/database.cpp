#include "database.hpp"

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
            return {bad_input,
                    name + ": not laid out as a corpus" + sqlite_reason(code, connection)};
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

const char* begin_statement(transaction::kind kind) {
    switch (kind) {
        case transaction::kind::deferred:
            return "BEGIN DEFERRED";
        case transaction::kind::immediate:
            return "BEGIN IMMEDIATE";
        case transaction::kind::exclusive:
            return "BEGIN EXCLUSIVE";
    }
    return "BEGIN EXCLUSIVE";
}

int run(const database& target, const char* one_statement) {
    return sqlite3_exec(target.handle(), one_statement, nullptr, nullptr, nullptr);
}

}  // namespace

void statement::bind(int index, std::string_view value) {
    const char* bytes = value.empty() ? "" : value.data();  // a null pointer would bind NULL
    sqlite3_bind_text64(handle_.get(), index, bytes, value.size(), SQLITE_STATIC, SQLITE_UTF8);
}

void statement::bind(int index, std::int64_t value) {
    sqlite3_bind_int64(handle_.get(), index, value);
}

result<bool> statement::step() {
    const int code = sqlite3_step(handle_.get());
    if (code == SQLITE_ROW || code == SQLITE_DONE) {
        return code == SQLITE_ROW;
    }
    return tl::unexpected(sqlite_failure(code, sqlite3_db_handle(handle_.get()), *name_));
}

void statement::reset() { sqlite3_reset(handle_.get()); }

std::string statement::text(int column) const {
    const void* bytes = sqlite3_column_blob(handle_.get(), column);
    const int size = sqlite3_column_bytes(handle_.get(), column);
    return bytes == nullptr
               ? std::string{}
               : std::string(static_cast<const char*>(bytes), static_cast<std::size_t>(size));
}

std::int64_t statement::integer(int column) const {
    return sqlite3_column_int64(handle_.get(), column);
}

database::database(std::unique_ptr<sqlite3, closer> handle, std::string name)
    : handle_(std::move(handle)), name_(std::make_unique<const std::string>(std::move(name))) {}

result<database> database::open(const std::string& file, int flags, std::string name) {
    sqlite3* handle = nullptr;
    const int code = sqlite3_open_v2(file.c_str(), &handle, flags, nullptr);
    database db(std::unique_ptr<sqlite3, closer>(handle), std::move(name));
    if (code != SQLITE_OK) {
        return db.failure(code);
    }
    sqlite3_extended_result_codes(handle, 1);
    return db;
}

result<void> database::execute(const std::string& statements) {
    const int code = sqlite3_exec(handle_.get(), statements.c_str(), nullptr, nullptr, nullptr);
    if (code != SQLITE_OK) {
        return failure(code);
    }
    return {};
}

result<statement> database::prepare(std::string_view one_statement) const {
    sqlite3_stmt* handle = nullptr;
    const int code = sqlite3_prepare_v2(handle_.get(), one_statement.data(),
                                        static_cast<int>(one_statement.size()), &handle, nullptr);
    if (code != SQLITE_OK) {
        return failure(code);
    }
    return statement(handle, *name_);
}

result<std::int64_t> database::integer(std::string_view query) const {
    return prepare(query).and_then(
        [](statement&& row) { return row.step().map([&row](bool) { return row.integer(0); }); });
}

result<std::string> database::text(std::string_view query) const {
    return prepare(query).and_then(
        [](statement&& row) { return row.step().map([&row](bool) { return row.text(0); }); });
}

tl::unexpected<error> database::failure(error_code code, std::string_view reason) const {
    return fail(code, *name_ + ": " + std::string(reason));
}

tl::unexpected<error> database::failure(int code) const {
    return tl::unexpected(sqlite_failure(code, handle_.get(), *name_));
}

void transaction::rollback::operator()(const database* target) const {
    // A full disk or a failed write may have ended the transaction already.
    if (sqlite3_get_autocommit(target->handle()) == 0) {
        run(*target, "ROLLBACK");
    }
}

result<transaction> transaction::begin(const database& target, kind mode) {
    if (const int code = run(target, begin_statement(mode)); code != SQLITE_OK) {
        return target.failure(code);
    }
    transaction guard(target);
    if (mode != kind::deferred && has_moved(target)) {
        return target.failure(error_code::unavailable, "moved or deleted while it was open");
    }
    return guard;
}

result<void> transaction::commit() {
    if (const int code = run(*open_, "COMMIT"); code != SQLITE_OK) {
        return open_->failure(code);
    }
    return {};
}

bool has_moved(const database& target) {
    int moved = 0;
    sqlite3_file_control(target.handle(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
    return moved != 0;
}

}  // namespace partita::detail::store
