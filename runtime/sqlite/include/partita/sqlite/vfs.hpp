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

/// While this object exists, SQLite calls on this thread use the actor's files, clock and random
/// numbers. The actor must not wait during that time, except for the disk. Required for every call
/// except sqlite3_close, so destructors may close connections; the journal is then left for the
/// next open. SQLite has one random generator per process, so the files of trials that run on
/// concurrent threads may differ in salts and checksums.
class sqlite_turn {
   public:
    explicit sqlite_turn(context& self);
    ~sqlite_turn();
    sqlite_turn(const sqlite_turn&) = delete;
    sqlite_turn& operator=(const sqlite_turn&) = delete;

   private:
    context* previous_;
};

}  // namespace partita
