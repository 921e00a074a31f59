#pragma once

#include <partita/trials/application.hpp>

namespace partita::sqlite {

/// The packaged SQLite library, unmodified, on the disk of each node: the application `sqlite`.
///
/// Each command is one transaction on a small local database. A starting node runs SQLite's
/// recovery and integrity check.
///
/// Properties: whole (`PRAGMA integrity_check` returns ok), durable (a restarted node has every
/// committed transaction, no partial one, and otherwise at most those in progress). Both hold with
/// `synchronous=full` regardless of which unsynced writes survive a crash, except that
/// `journal=delete` needs `extra` to be durable. Weaker settings may lose transactions and corrupt
/// databases without a WAL (SQLite's manual, PRAGMA synchronous).
[[nodiscard]] application database();

}  // namespace partita::sqlite
