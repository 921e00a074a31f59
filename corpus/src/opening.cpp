#include "opening.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <optional>
#include <system_error>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "rows.hpp"

namespace partita::detail::store {
namespace {

namespace fs = std::filesystem;

// ---- locating the file -------------------------------------------------------------------------

/// The location of a corpus, determined without opening it. Opening and closing a file that SQLite
/// has open in this process would drop SQLite's locks.
struct file_location {
    fs::path file;     ///< absolute, symbolic links resolved, as SQLite names its files
    std::string name;  ///< for errors: the caller's path, on one line
    bool exists = false;
    std::uintmax_t size = 0;  ///< of the file, in bytes
    bool log = false;         ///< a journal or write-ahead log exists
    bool writable = false;    ///< the file and its directory
};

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

/// Checks all that is possible without opening the file.
file_location locate(const open_request& request) {
    using enum error_code;
    const fs::path& path = request.path;
    file_location location;
    location.name = escaped(path.string());
    const auto require = [&](bool condition, error_code code, const std::string& reason) {
        if (!condition) throw failure(error{code, location.name + ": " + reason});
    };
    require(path.has_filename(), bad_input, "expected the path of a corpus file");
    std::error_code system_error;
    const fs::file_status status = fs::status(path, system_error);
    require(fs::status_known(status), unavailable, "cannot be opened: " + system_error.message());
    require(!fs::is_directory(status), unavailable, "a directory, expected a file");
    location.exists = fs::exists(status);
    if (location.exists) {
        require(fs::is_regular_file(status), unavailable, "not a regular file");
        location.file = fs::canonical(path, system_error);
    } else {
        const fs::path directory = path.has_parent_path() ? path.parent_path() : ".";
        require(!fs::is_symlink(path, system_error), unavailable, "a broken symbolic link");
        require(fs::is_directory(directory, system_error), unavailable,
                "the directory " + escaped(directory.string()) + " does not exist");
        location.file = fs::canonical(directory, system_error) / path.filename();
    }
    require(!system_error, unavailable, "cannot be opened: " + system_error.message());
    location.size = location.exists ? fs::file_size(location.file, system_error) : 0;
    require(location.size != 0 || request.write, not_found, "no such corpus");
    // SQLite treats a file of one byte as empty and would overwrite it.
    require(location.size != 1, bad_input, "not a database");
    const bool may_create = may_write(location.file.parent_path());
    require(may_create || !request.write, unavailable, "read-only, its directory is not writable");
    location.log = location.exists && has_log(location.file);
    location.writable = may_create && location.exists && may_write(location.file);
    return location;
}

// ---- new files ---------------------------------------------------------------------------------

/// Switches to WAL mode, in which readers and the writer do not block each other. Not needed for
/// safety: without shared memory, or if the file stays busy, it keeps its journal mode until the
/// next open.
void use_write_ahead_log(const database& file) {
    // Concurrent switches can both fail, each blocked by the other's read lock.
    constexpr int switches_max = 10;
    for (int number = 0; number < switches_max; ++number) {
        if ((file.try_execute("PRAGMA journal_mode = WAL") & 0xff) != SQLITE_BUSY) return;
        // Wait up to the busy timeout for the lock holder to finish.
        if (file.try_execute("BEGIN IMMEDIATE; ROLLBACK") != SQLITE_OK) return;
    }
}

bool has_rows(const database& file) {
    return file.integer("SELECT count(*) FROM sqlite_schema WHERE type = 'table'") != 0 &&
           file.integer("SELECT count(*) FROM counterexamples") != 0;
}

/// Undoes a failed attempt to create a corpus, unless another process is using the file or has
/// added rows.
void discard_unused(const file_location& location) {
    std::error_code ignored;
    const database file(location.file.string(), SQLITE_OPEN_READWRITE, location.name);
    // The exclusive mode needs no shared memory, for which there may be no space. The lock lasts
    // until the file is closed; a process that waits for it then checks whether the file has moved.
    file.execute("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE");
    if (file.has_moved() || has_rows(file)) return;
    if (location.exists) {
        fs::resize_file(location.file, 0, ignored);
    } else {
        fs::remove(location.file, ignored);
    }
}

// ---- one attempt -------------------------------------------------------------------------------

/// Opens the file so that SQLite takes no locks, ignores its journal and log, and writes nothing.
database open_immutable(const file_location& location) {
    std::string uri = "file:";
    for (const char byte : location.file.native())
        uri += {'%', hex_digits[(byte >> 4) & 15], hex_digits[byte & 15]};
    return {uri + "?immutable=1", SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, location.name};
}

// Readers also open read-write if permitted, so that they can recover a log after a crash and leave
// none on close. With no write permission and no log, the file is opened as immutable.
database connect(const file_location& location, bool write) {
    if (!write && !location.writable && !location.log) return open_immutable(location);
    const int flags = SQLITE_OPEN_READWRITE | (write && !location.exists ? SQLITE_OPEN_CREATE : 0);
    return {location.file.string(), flags, location.name};
}

void set_option(const database& file, int option, bool enable) {
    sqlite3_db_config(file.handle(), option, enable ? 1 : 0, nullptr);
}

/// Rejects another application's file before SQLite can apply a journal or log to it.
void check_not_foreign(const file_location& location) {
    if (location.size == 0) return;
    const database file = open_immutable(location);
    // Makes SQLite accept a file that is shorter than its page count, as it is during a checkpoint.
    set_option(file, SQLITE_DBCONFIG_WRITABLE_SCHEMA, true);
    has_corpus_id(file);
}

// EXTRA equals FULL in WAL mode and is equally durable before the switch to WAL. The other settings
// stop an untrusted file from running triggers, views or functions.
void configure(const database& file, const open_request& request) {
    const auto wait = std::clamp<std::int64_t>(request.busy_timeout.count(), 0, INT_MAX);
    sqlite3_busy_timeout(file.handle(), static_cast<int>(wait));
    set_option(file, SQLITE_DBCONFIG_DEFENSIVE, true);
    set_option(file, SQLITE_DBCONFIG_ENABLE_TRIGGER, false);
    set_option(file, SQLITE_DBCONFIG_ENABLE_VIEW, false);
    file.execute("PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON");
    file.execute("PRAGMA foreign_keys = ON; PRAGMA synchronous = EXTRA");
    // An entry that is removed may have had a secret.
    file.execute("PRAGMA secure_delete = ON");
    file.execute(request.write ? "PRAGMA query_only = OFF" : "PRAGMA query_only = ON");
}

void check_intact(const database& file) {
    constexpr std::int64_t checked_bytes_max = 64 << 20;  // in larger files, reads detect damage
    const auto bytes = file.integer("PRAGMA page_count") * file.integer("PRAGMA page_size");
    if (bytes <= checked_bytes_max && file.text("PRAGMA quick_check(1)") != "ok")
        file.refuse(SQLITE_CORRUPT);
}

/// Checks the schema version and the integrity. Migrates the file if it is opened for writing.
void check_and_migrate(const database& file, const open_request& request) {
    const transaction snapshot(file, lock_mode::deferred);
    const int version = schema_version(file, request.schema);
    snapshot.commit();
    const int newest = request.schema.back().version;
    if (!request.write && version == 0) file.refuse(error_code::not_found, "no such corpus");
    if (!request.write && version < newest) {
        file.refuse(error_code::unsupported,
                    "has the older schema version " + std::to_string(version) +
                        ", and this build reads version " + std::to_string(newest) +
                        "; open it for writing once to migrate it");
    }
    check_intact(file);
    if (version < newest) migrate(file, request.schema);
    if (request.write) use_write_ahead_log(file);
}

void prepare(const database& file, const file_location& location, const open_request& request) {
    // Do not checkpoint a crashed writer's log into a file that may yet be rejected.
    set_option(file, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, location.log);
    check_not_foreign(location);
    if (request.write && sqlite3_db_readonly(file.handle(), "main") == 1)
        file.refuse(SQLITE_READONLY);
    configure(file, request);
    check_and_migrate(file, request);
    cursor(file, select_rows("LIMIT 1")).next();  // fails if a column is missing
    if (request.write) set_option(file, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, false);
}

}  // namespace

result<database> open_corpus_file(const open_request& request) {
    // A retry means that another process removed the file after failing to initialize it.
    constexpr int attempts_max = 10;
    for (int number = 1;; ++number) {
        const auto location = as_result([&] { return locate(request); });
        if (!location) return tl::unexpected(location.error());
        std::optional<database> file;
        const auto status = as_result([&] {
            file = connect(*location, request.write);
            prepare(*file, *location, request);
        });
        if (status) return std::move(*file);
        if (file && file->has_moved() && number < attempts_max) continue;
        file.reset();
        if (location->size == 0) (void)as_result([&] { discard_unused(*location); });
        return tl::unexpected(status.error());
    }
}

}  // namespace partita::detail::store
