#pragma once

#include <partita/runtime/context.hpp>

namespace partita {

/// The name of a VFS that keeps databases among the files of a node (context::files()):
///
///     const sqlite_turn turn(self);
///     sqlite3_open_v2("orders.db", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, sqlite_vfs);
///
/// All journal modes work. In simulation it makes the disk operations that SQLite's VFS for Unix
/// makes, and a locked database returns SQLITE_BUSY at once. On a real node it is that VFS: other
/// threads and programs can open the database, and random numbers are the system's.
inline constexpr const char* sqlite_vfs = "partita";

/// While one lives, calls of SQLite in this thread are that actor's: its node's files and clock,
/// and random numbers of its own. The actor must not wait meanwhile, but for the disk. Needed for
/// every call but sqlite3_close, which without one leaves a journal to whoever opens the database
/// next: destructors may close connections. SQLite has one source of random numbers for the whole
/// process: of trials that run in several threads at once, files may differ in salts and checksums.
class sqlite_turn {
   public:
    explicit sqlite_turn(context& self);
    ~sqlite_turn();
    sqlite_turn(const sqlite_turn&) = delete;
    sqlite_turn& operator=(const sqlite_turn&) = delete;

   private:
    context* before_;
};

}  // namespace partita
