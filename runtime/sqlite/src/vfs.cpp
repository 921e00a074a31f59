#include <partita/sqlite/vfs.hpp>

#include <sqlite3.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <memory>
#include <new>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/file_port.hpp>

namespace partita {
namespace {

thread_local context* current = nullptr;

/// The current actor's directory on a real node. There `system_vfs` does the work, so that locks
/// and the WAL index are shared with other SQLite programs.
thread_local std::string_view real_directory;
sqlite3_vfs* system_vfs = nullptr;

bool is_simulated() { return current != nullptr && real_directory.empty(); }

/// Binds SQLite calls to `actor`, which may be null.
void begin_turn(context* actor) {
    const bool was_simulated = is_simulated();
    real_directory = actor == nullptr ? std::string_view() : actor->files().directory();
    current = actor;
    // Real nodes draw it too, so that the replay of a recording gets the same later numbers.
    const auto seed = actor == nullptr ? 0 : static_cast<int>(actor->random().next() | 1);
    // With 0, the random numbers are the system's.
    if (was_simulated || is_simulated())
        sqlite3_test_control(SQLITE_TESTCTRL_PRNG_SEED, is_simulated() ? seed : 0, nullptr);
}

/// Wraps a callback that may wait for the disk, while other actors run. A fiber cancelled there
/// gets an error code, because exceptions must not propagate through SQLite.
template <auto* function>
struct guarded;
template <typename... Arguments, int (*function)(Arguments...)>
struct guarded<function> {
    static int call(Arguments... arguments) {
        context* const actor = current;
        int code = SQLITE_IOERR;
        try {
            code = function(arguments...);
        } catch (...) {
        }
        if (current != actor) begin_turn(actor);
        return code;
    }
};

/// State shared by a node's connections to one database: locks and the WAL index.
struct open_database {
    const file_port* disk;
    std::string name;
    int readers = 0;
    const sqlite3_file* writer = nullptr;             ///< holds more than a shared lock
    bool closed_to_readers = false;                   ///< the writer waits for readers to finish
    std::array<int, SQLITE_SHM_NLOCK> index_locks{};  ///< readers; -1: a writer
    std::vector<std::unique_ptr<std::byte[]>> index;
};

struct file_handle : sqlite3_file {
    std::unique_ptr<disk_file> file;
    std::shared_ptr<open_database> database;
    int lock = SQLITE_LOCK_NONE;
    bool syncs_names = false;
};

file_handle& handle_of(sqlite3_file* file) { return *static_cast<file_handle*>(file); }

/// Returns SQLITE_OK, SQLITE_FULL for a full disk, or `fallback`.
template <typename T>
int code_of(const disk_result<T>& status, int fallback) {
    if (status) return SQLITE_OK;
    return status.error() == disk_error::full ? SQLITE_FULL : fallback;
}

std::shared_ptr<open_database> database_of(const file_port& disk, std::string_view name) {
    thread_local std::vector<std::weak_ptr<open_database>> databases;
    std::erase_if(databases, [](const auto& each) { return each.expired(); });
    for (const auto& each : databases) {
        auto entry = each.lock();
        if (entry->disk == &disk && entry->name == name) return entry;
    }
    auto database = std::make_shared<open_database>();
    database->disk = &disk;
    database->name = name;
    databases.push_back(database);
    return database;
}

// ---- an open file ------------------------------------------------------------------------------

int close_file(sqlite3_file* file) {
    handle_of(file).~file_handle();
    return SQLITE_OK;
}

int read_file(sqlite3_file* file, void* buffer, int count, sqlite3_int64 offset) {
    const std::span<std::byte> bytes(static_cast<std::byte*>(buffer),
                                     static_cast<std::size_t>(count));
    const auto size = handle_of(file).file->read(static_cast<std::uint64_t>(offset), bytes);
    if (!size) return SQLITE_IOERR_READ;
    std::ranges::fill(bytes.subspan(*size), std::byte{0});
    return *size == bytes.size() ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

int write_file(sqlite3_file* file, const void* buffer, int count, sqlite3_int64 offset) {
    const std::span bytes(static_cast<const std::byte*>(buffer), static_cast<std::size_t>(count));
    return code_of(handle_of(file).file->write(static_cast<std::uint64_t>(offset), bytes),
                   SQLITE_IOERR_WRITE);
}

int resize_file(sqlite3_file* file, sqlite3_int64 bytes) {
    return code_of(handle_of(file).file->resize(static_cast<std::uint64_t>(bytes)),
                   SQLITE_IOERR_TRUNCATE);
}

int sync_file(sqlite3_file* file, int) {
    file_handle& self = handle_of(file);
    if (!self.file->sync()) return SQLITE_IOERR_FSYNC;
    if (!std::exchange(self.syncs_names, false) || current == nullptr) return SQLITE_OK;
    return code_of(current->files().sync_names(), SQLITE_IOERR_DIR_FSYNC);
}

int size_of_file(sqlite3_file* file, sqlite3_int64* bytes) {
    const auto size = handle_of(file).file->size();
    *bytes = static_cast<sqlite3_int64>(size.value_or(0));
    return code_of(size, SQLITE_IOERR_FSTAT);
}

/// See "File Locking And Concurrency In SQLite Version 3", section 3.
int lock_file(sqlite3_file* file, int level) {
    file_handle& self = handle_of(file);
    if (self.lock >= level || !self.database) return SQLITE_OK;
    open_database& shared = *self.database;
    if (level == SQLITE_LOCK_SHARED) {
        if (shared.closed_to_readers) return SQLITE_BUSY;
        ++shared.readers;
    } else {
        if (shared.writer != nullptr && shared.writer != file) return SQLITE_BUSY;
        shared.writer = file;
        shared.closed_to_readers = level == SQLITE_LOCK_EXCLUSIVE;
        if (shared.closed_to_readers && shared.readers > 1) {
            self.lock = SQLITE_LOCK_PENDING;
            return SQLITE_BUSY;
        }
    }
    self.lock = level;
    return SQLITE_OK;
}

int unlock_file(sqlite3_file* file, int level) {
    file_handle& self = handle_of(file);
    if (self.lock <= level || !self.database) return SQLITE_OK;
    open_database& shared = *self.database;
    if (shared.writer == file) {
        shared.writer = nullptr;
        shared.closed_to_readers = false;
    }
    if (level == SQLITE_LOCK_NONE) --shared.readers;
    self.lock = level;
    return SQLITE_OK;
}

int lock_index(sqlite3_file* file, int first, int count, int flags) {
    const std::span locks =
        std::span(handle_of(file).database->index_locks)
            .subspan(static_cast<std::size_t>(first), static_cast<std::size_t>(count));
    const bool exclusive = (flags & SQLITE_SHM_EXCLUSIVE) != 0;
    const bool is_lock = (flags & SQLITE_SHM_LOCK) != 0;
    const auto conflicts = [exclusive](int each) { return exclusive ? each != 0 : each < 0; };
    if (is_lock && std::ranges::any_of(locks, conflicts)) return SQLITE_BUSY;
    for (int& each : locks) each += is_lock == exclusive ? -1 : 1;
    return SQLITE_OK;
}

int map_index(sqlite3_file* file, int region, int bytes, int extend, void volatile** address) {
    auto& index = handle_of(file).database->index;
    const auto slot = static_cast<std::size_t>(region);
    while (extend != 0 && index.size() <= slot)
        index.push_back(std::make_unique<std::byte[]>(static_cast<std::size_t>(bytes)));
    *address = slot < index.size() ? index[slot].get() : nullptr;
    return SQLITE_OK;
}

int unmap_index(sqlite3_file* file, int discard) {
    if (discard != 0) handle_of(file).database->index.clear();
    return SQLITE_OK;
}

constexpr sqlite3_io_methods file_methods{
    .iVersion = 2,  // without memory mapping
    .xClose = close_file,
    .xRead = guarded<read_file>::call,
    .xWrite = guarded<write_file>::call,
    .xTruncate = guarded<resize_file>::call,
    .xSync = guarded<sync_file>::call,
    .xFileSize = guarded<size_of_file>::call,
    .xLock = lock_file,
    .xUnlock = unlock_file,
    .xCheckReservedLock =
        [](sqlite3_file* file, int* is_locked) {
            *is_locked =
                handle_of(file).database && handle_of(file).database->writer != nullptr ? 1 : 0;
            return SQLITE_OK;
        },
    .xFileControl = [](sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; },
    .xSectorSize = [](sqlite3_file*) { return 4096; },
    .xDeviceCharacteristics = [](sqlite3_file*) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; },
    .xShmMap = map_index,
    .xShmLock = lock_index,
    .xShmBarrier = [](sqlite3_file*) {},
    .xShmUnmap = unmap_index,
    .xFetch = nullptr,
    .xUnfetch = nullptr,
};

// ---- the files of a node -----------------------------------------------------------------------

/// Reserves a name that no file has, and that no other actor is about to create.
std::shared_ptr<open_database> reserve_temporary_name(const file_port& disk) {
    const std::vector<std::string> names = disk.names();
    for (int number = 1;; ++number) {
        auto reservation = database_of(
            disk, number == 1 ? "sqlite-temporary" : "sqlite-temporary-" + std::to_string(number));
        if (reservation.use_count() == 1 && !std::ranges::binary_search(names, reservation->name))
            return reservation;
    }
}

int full_path(sqlite3_vfs*, const char* name, int size, char* output) {
    if (!real_directory.empty())
        return system_vfs->xFullPathname(
            system_vfs, (std::filesystem::path(real_directory) / name).c_str(), size, output);
    sqlite3_snprintf(size, output, "%s", name);
    return SQLITE_OK;
}

int open_file(sqlite3_vfs*, const char* name, sqlite3_file* memory, int flags, int* out_flags) {
    if (!real_directory.empty()) {
        // Private, as all files of a node. Closing a descriptor would release the process's locks.
        constexpr int new_database = SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_CREATE;
        if (name != nullptr && (flags & new_database) == new_database)
            (void)::mknod(name, S_IFREG | S_IRUSR | S_IWUSR, 0);
        return system_vfs->xOpen(system_vfs, name, memory, flags, out_flags);
    }
    auto* const handle = new (memory) file_handle{};
    if (current == nullptr) return SQLITE_CANTOPEN;
    file_port& disk = current->files();
    const bool is_temporary = name == nullptr || (flags & SQLITE_OPEN_DELETEONCLOSE) != 0;
    const auto temporary = name == nullptr ? reserve_temporary_name(disk) : nullptr;
    const std::string_view path = temporary ? temporary->name.c_str() : name;
    const bool creates = (flags & SQLITE_OPEN_CREATE) != 0;
    auto file = disk.open(path, creates);
    if (!file) return code_of(file, SQLITE_CANTOPEN);
    if (is_temporary) (void)disk.remove(path);
    handle->file = std::move(*file);
    constexpr int journals = SQLITE_OPEN_MAIN_JOURNAL | SQLITE_OPEN_SUPER_JOURNAL | SQLITE_OPEN_WAL;
    handle->syncs_names = creates && (flags & journals) != 0;
    if ((flags & SQLITE_OPEN_MAIN_DB) != 0) handle->database = database_of(disk, path);
    handle->pMethods = &file_methods;
    if (out_flags != nullptr) *out_flags = flags;
    return SQLITE_OK;
}

int remove_file(sqlite3_vfs*, const char* name, int sync) {
    if (current == nullptr) return SQLITE_IOERR_DELETE;
    if (!is_simulated()) return system_vfs->xDelete(system_vfs, name, sync);
    const auto status = current->files().remove(name);
    if (!status && status.error() == disk_error::not_found) return SQLITE_IOERR_DELETE_NOENT;
    if (!status || sync == 0) return code_of(status, SQLITE_IOERR_DELETE);
    return code_of(current->files().sync_names(), SQLITE_IOERR_DIR_FSYNC);
}

/// As on Unix, an empty file counts as missing.
int access_file(sqlite3_vfs*, const char* name, int flags, int* exists) {
    if (current == nullptr) return SQLITE_IOERR_ACCESS;
    if (!is_simulated()) return system_vfs->xAccess(system_vfs, name, flags, exists);
    const auto size =
        current->files().open(name, false).and_then([](const auto& file) { return file->size(); });
    *exists = size.value_or(0) != 0 ? 1 : 0;
    return size || size.error() == disk_error::not_found ? SQLITE_OK : SQLITE_IOERR_ACCESS;
}

int current_time(sqlite3_vfs*, sqlite3_int64* now) {
    constexpr sqlite3_int64 epoch_ms = 210'866'760'000'000;  // 1970, in Julian days
    const duration time = current == nullptr ? duration{} : current->now().time_since_epoch();
    *now = epoch_ms + std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    return SQLITE_OK;
}

/// Inherits the rest, such as extensions, from the default VFS.
bool register_vfs() {
    sqlite3_initialize();
    system_vfs = sqlite3_vfs_find(nullptr);
    static sqlite3_vfs vfs = *system_vfs;
    vfs.iVersion = 2;
    vfs.szOsFile = std::max<int>(sizeof(file_handle), system_vfs->szOsFile);
    vfs.zName = sqlite_vfs;
    vfs.xOpen = guarded<open_file>::call;
    vfs.xDelete = guarded<remove_file>::call;
    vfs.xAccess = guarded<access_file>::call;
    vfs.xFullPathname = guarded<full_path>::call;
    vfs.xSleep = [](sqlite3_vfs*, int microseconds) {
        return real_directory.empty() ? 0 : system_vfs->xSleep(system_vfs, microseconds);
    };
    vfs.xCurrentTimeInt64 = current_time;
    return sqlite3_vfs_register(&vfs, 0) == SQLITE_OK;
}

}  // namespace

sqlite_turn::sqlite_turn(context& self) : previous_(current) {
    static const bool registered = register_vfs();
    (void)registered;
    static const bool has_no_seed = sqlite3_compileoption_used("UNTESTABLE") != 0;
    if (has_no_seed && self.files().directory().empty())
        throw std::runtime_error("simulation needs an SQLite built without SQLITE_UNTESTABLE");
    begin_turn(&self);
}

sqlite_turn::~sqlite_turn() { begin_turn(previous_); }

}  // namespace partita
