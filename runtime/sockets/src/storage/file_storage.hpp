#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

#include <partita/runtime/ports.hpp>

#include <partita/text/result.hpp>

namespace partita::detail {

/// Thrown by sync() on a disk error. The message is one line with the file and reason.
class storage_error : public std::runtime_error {
   public:
    using std::runtime_error::runtime_error;
};

/// Receives a batch's receipt and result, on any thread.
using receipt_function = std::function<void(envelope_ptr, std::optional<disk_error>)>;
/// Called once, on any thread, when the storage fails permanently. Must not call the storage.
using disk_failed_function = std::function<void(const std::string& reason)>;

/// Opens a key-value store backed by a change log (file_log.hpp) in `directory`, which is created
/// with its parents if missing. With an empty name, data stays in memory and sync() does nothing.
/// Thread-safe; keys() are in ascending order.
///
/// sync() writes all pending changes as one record and returns once it is durable, so recovery
/// yields only states at calls of sync(). The destructor does not sync: shutdown loses the same
/// data as a crash. When a log exceeds 1 MiB and more than half is obsolete, sync() also compacts
/// it. If there is no space for both logs, the old one stays in use, and compaction is retried
/// after it has grown by half. All data is also kept in memory; opening and compacting need twice
/// that memory.
///
/// Opening truncates a bad final record, as left by a crash during sync(), and flushes what it
/// read, so data once visible is never lost. A bad record followed by others was once complete and
/// is an error, as is a wrong magic or version; the file is then unchanged. Damage to the last
/// record is indistinguishable from a crash, and truncation at a record boundary is undetectable.
///
/// A second concurrent open, in any process, fails. The lock is a flock on a separate file; a child
/// forked without exec also holds it.
///
/// After a failed sync() (storage_error), all later ones fail too. Recovery yields the state of the
/// last successful sync() or, if truncating the new record failed or only compaction failed, that
/// of the failed one; never a partial state. There is no retry: after a failed flush the kernel may
/// mark lost pages as clean (fsync(2), EIO), and writing a new file would persist changes that were
/// reported as failed. To recover, reopen as after a crash.
///
/// write() queues batches for a background thread, which writes all queued batches as one record.
/// Without a receipt_function, it writes synchronously and the clock delivers the receipt. Without
/// a directory, it uses storage_port::write.
///
/// `before_sync` is called first in each sync(), on the thread that calls it.
[[nodiscard]] result<std::unique_ptr<storage_port>> open_storage(
    const std::string& directory, receipt_function = {}, disk_failed_function = {},
    std::function<void()> before_sync = {});

}  // namespace partita::detail
