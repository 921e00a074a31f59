#include "opening.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <system_error>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "rows.hpp"

namespace partita::detail::store {
namespace {

// ---- locating the file -------------------------------------------------------------------------

/// The location of a corpus, determined without opening it. Opening and closing a file that SQLite
/// has open in this process would drop SQLite's locks.
struct file_location {
    /// absolute, symbolic links resolved, as SQLite names its files
    std::filesystem::path file;
    std::string name;  ///< for errors: the caller's path, on one line
    bool exists = false;
    std::uintmax_t size = 0;  ///< of the file, in bytes
    bool log = false;         ///< a journal or write-ahead log exists
    bool directory_writable = false;
    bool writable = false;  ///< the file and its directory
};

namespace fs = std::filesystem;

bool may_write(const fs::path& path) {
    return ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) == 0;
}

fs::path with_suffix(const fs::path& file, const char* suffix) { return fs::path(file) += suffix; }

// Ignores the empty journal that some journal modes leave after a clean close.
bool has_log(const fs::path& file) {
    std::error_code ignored;
    const auto journal_size = fs::file_size(with_suffix(file, "-journal"), ignored);
    return fs::exists(with_suffix(file, "-wal"), ignored) ||
           (journal_size != static_cast<std::uintmax_t>(-1) && journal_size > 0);
}

std::string directory_of(const fs::path& path) {
    return path.has_parent_path() ? path.parent_path().string() : ".";
}

// Returns why the path cannot hold a corpus; empty if it can.
std::string path_problem(const fs::path& path) {
    std::error_code failure;
    const fs::file_status status = fs::status(path, failure);
    if (status.type() == fs::file_type::none) {
        return "cannot be opened: " + failure.message();
    }
    if (fs::is_directory(status)) {
        return "a directory, expected a file";
    }
    if (fs::exists(status)) {
        return fs::is_regular_file(status) ? "" : "not a regular file";
    }
    if (fs::is_symlink(fs::symlink_status(path, failure))) {
        return "a broken symbolic link";
    }
    const std::string directory = directory_of(path);
    return fs::is_directory(directory, failure)
               ? ""
               : "the directory " + escaped(directory) + " does not exist";
}

/// Returns unavailable for a missing directory, a non-regular file, or denied permission.
result<file_location> locate(const fs::path& path) {
    file_location location;
    location.name = escaped(path.string());
    if (path.empty() || !path.has_filename()) {
        return fail(error_code::bad_input, location.name + ": expected the path of a corpus file");
    }
    if (const std::string reason = path_problem(path); !reason.empty()) {
        return fail(error_code::unavailable, location.name + ": " + reason);
    }
    std::error_code failure;
    location.exists = fs::exists(path, failure);
    const fs::path directory = fs::canonical(directory_of(path), failure);
    location.file = location.exists ? fs::canonical(path, failure) : directory / path.filename();
    if (failure) {
        return fail(error_code::unavailable,
                    location.name + ": cannot be opened: " + failure.message());
    }
    location.size = location.exists ? fs::file_size(location.file, failure) : 0;
    location.log = location.exists && has_log(location.file);
    location.directory_writable = may_write(location.file.parent_path());
    location.writable = location.directory_writable && location.exists && may_write(location.file);
    return location;
}

// ---- files that are new ------------------------------------------------------------------------

// Concurrent switches to WAL can both fail, each blocked by the other's read lock.
constexpr int switches_max = 10;

bool has_rows(const database& file) {
    const auto tables = file.integer("SELECT count(*) FROM sqlite_schema WHERE type = 'table'");
    if (!tables || *tables == 0) {
        return !tables;
    }
    const auto rows = file.integer("SELECT count(*) FROM counterexamples");
    return !rows || *rows > 0;
}

/// Switches to WAL mode, in which readers and the writer do not block each other. Not needed for
/// safety: without shared memory, or if the file stays busy, it keeps its journal mode until the
/// next open.
void use_write_ahead_log(database& file) {
    for (int number = 0; number < switches_max; ++number) {
        if (file.execute("PRAGMA journal_mode = WAL")) return;
        if ((sqlite3_errcode(file.handle()) & 0xff) != SQLITE_BUSY) return;
        // Wait up to the busy timeout for the lock holder to finish.
        if (!file.execute("BEGIN IMMEDIATE; ROLLBACK")) return;
    }
}

/// Undoes a failed attempt to create a corpus, unless another process is using the file or has
/// added rows.
void discard_unused(const file_location& location) {
    std::error_code ignored;
    const auto file = database::open(location.file.string(), SQLITE_OPEN_READWRITE, location.name);
    // The exclusive mode needs no shared memory, for which there may be no space. The lock lasts
    // until the file is closed; a process that waits for it then checks whether the file has moved.
    if (!file || !file->execute("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE")) return;
    if (has_moved(*file) || has_rows(*file)) return;
    if (location.exists) {
        std::filesystem::resize_file(location.file, 0, ignored);
    } else {
        std::filesystem::remove(location.file, ignored);
    }
}

// ---- one attempt -------------------------------------------------------------------------------

// Open skips the integrity check above this size; damage is then detected on read.
constexpr std::int64_t checked_bytes_max = 64 << 20;
// A retry means that another process removed the file after failing to initialize it.
constexpr int attempts_max = 10;

/// Opens the file so that SQLite takes no locks, ignores its journal and log, and writes nothing.
result<database> open_immutable(const file_location& location) {
    std::string uri = "file:";
    for (const char byte : location.file.native())
        uri += {'%', hex_digits[(byte >> 4) & 15], hex_digits[byte & 15]};
    return database::open(uri + "?immutable=1", SQLITE_OPEN_READONLY | SQLITE_OPEN_URI,
                          location.name);
}

// Readers also open read-write if permitted, so that they can recover a log after a crash and leave
// none on close. With no write permission and no log, the file is opened as immutable.
result<database> connect(const file_location& location, bool write) {
    if (!write && !location.writable && !location.log) return open_immutable(location);
    const int flags = SQLITE_OPEN_READWRITE | (write && !location.exists ? SQLITE_OPEN_CREATE : 0);
    return database::open(location.file.string(), flags, location.name);
}

void set_option(const database& file, int option, bool enable) {
    sqlite3_db_config(file.handle(), option, enable ? 1 : 0, nullptr);
}

/// Rejects another application's file before SQLite can apply a journal or log to it. Accepts a
/// corpus, an empty file, or a database with neither tables nor an application_id.
result<void> check_not_foreign(const file_location& location) {
    if (location.size == 0) return {};
    const auto file = open_immutable(location);
    if (!file) return tl::unexpected(file.error());
    // Makes SQLite accept a file that is shorter than its page count, as it is during a checkpoint.
    set_option(*file, SQLITE_DBCONFIG_WRITABLE_SCHEMA, true);
    const auto application = file->integer("PRAGMA application_id");
    if (!application) return tl::unexpected(application.error());
    if (*application == corpus_application_id) return {};
    const auto tables = file->integer("SELECT count(*) FROM sqlite_schema");
    if (!tables) return tl::unexpected(tables.error());
    if (*application == 0 && *tables == 0) return {};
    return file->failure(error_code::bad_input, "a SQLite database, but not a corpus");
}

// EXTRA equals FULL in WAL mode and is equally durable before the switch to WAL. The other settings
// stop an untrusted file from running triggers, views or functions.
result<void> configure(database& file, const open_request& request) {
    const auto wait = std::clamp<std::int64_t>(request.busy_timeout.count(), 0, INT_MAX);
    sqlite3_busy_timeout(file.handle(), static_cast<int>(wait));
    set_option(file, SQLITE_DBCONFIG_DEFENSIVE, true);
    set_option(file, SQLITE_DBCONFIG_ENABLE_TRIGGER, false);
    set_option(file, SQLITE_DBCONFIG_ENABLE_VIEW, false);
    const std::string query_only = request.write ? "OFF" : "ON";
    return file.execute(
        "PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON;"
        "PRAGMA foreign_keys = ON; PRAGMA synchronous = EXTRA;"
        "PRAGMA query_only = " +
        query_only);
}

result<void> check_writable(const database& file, const open_request& request) {
    return request.write && sqlite3_db_readonly(file.handle(), "main") == 1
               ? result<void>(file.failure(SQLITE_READONLY))
               : result<void>();
}

result<void> check_intact(const database& file) {
    const auto pages = file.integer("PRAGMA page_count");
    const auto page_size = file.integer("PRAGMA page_size");
    if (!pages || !page_size) {
        return tl::unexpected((pages ? page_size : pages).error());
    }
    if (*pages * *page_size > checked_bytes_max) {
        return {};
    }
    const auto report = file.text("PRAGMA quick_check(1)");
    if (!report) {
        return tl::unexpected(report.error());
    }
    return *report == "ok" ? result<void>() : result<void>(file.failure(SQLITE_CORRUPT));
}

/// Checks the schema version and the integrity. Migrates the file if it is opened for writing.
result<void> check_and_migrate(database& file, const open_request& request) {
    int version = 0;
    auto status = transact(file, lock_mode::deferred, [&] {
        return schema_version(file, request.schema).map([&](int value) { version = value; });
    });
    if (!status) return status;
    const int newest = request.schema.back().version;
    if (!request.write && version == 0)
        return file.failure(error_code::not_found, "no such corpus");
    if (!request.write && version < newest) {
        return file.failure(error_code::unsupported,
                            "has the older schema version " + std::to_string(version) +
                                ", and this build reads version " + std::to_string(newest) +
                                "; open it for writing once to migrate it");
    }
    status = check_intact(file);
    if (status && version < newest) status = migrate(file, request.schema);
    if (status && request.write) use_write_ahead_log(file);
    return status;
}

result<void> prepare(database& file, const file_location& location, const open_request& request) {
    // Do not checkpoint a crashed writer's log into a file that may yet be rejected.
    set_option(file, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, location.log);
    auto status = check_not_foreign(location)
                      .and_then([&] { return check_writable(file, request); })
                      .and_then([&] { return configure(file, request); })
                      .and_then([&] { return check_and_migrate(file, request); })
                      .and_then([&] { return file.query(select_rows("LIMIT 1"), {}); });
    if (status && request.write) {
        set_option(file, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, false);
    }
    return status;
}

// Checks that do not need to open the file.
result<void> check_location(const file_location& location, const open_request& request) {
    if (location.size == 0 && !request.write) {
        return fail(error_code::not_found, location.name + ": no such corpus");
    }
    // SQLite treats a file of one byte as empty and would overwrite it.
    if (location.size == 1) {
        return fail(error_code::bad_input, location.name + ": not a database");
    }
    if (request.write && !location.directory_writable) {
        return fail(error_code::unavailable,
                    location.name + ": read-only, its directory is not writable");
    }
    return {};
}

// Tries to open once. Sets `moved` if the file was removed during the attempt.
result<database> attempt(const file_location& location, const open_request& request, bool& moved) {
    auto file = connect(location, request.write);
    if (!file) {
        return file;
    }
    auto status = prepare(*file, location, request);
    if (status) {
        return file;
    }
    moved = has_moved(*file);
    return tl::unexpected(std::move(status.error()));
}

}  // namespace

result<database> open_corpus_file(const open_request& request) {
    for (int number = 1;; ++number) {
        const auto location = locate(request.path);
        const auto status = location.and_then(
            [&](const file_location& target) { return check_location(target, request); });
        if (!status) {
            return tl::unexpected(status.error());
        }
        bool moved = false;
        auto file = attempt(*location, request, moved);
        if (file || !moved || number == attempts_max) {
            if (!file && location->size == 0) {
                discard_unused(*location);
            }
            return file;
        }
    }
}

}  // namespace partita::detail::store
