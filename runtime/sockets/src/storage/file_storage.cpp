#include "storage/file_storage.hpp"

#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>

#include "storage/directory_files.hpp"
#include "storage/file_handle.hpp"
#include "storage/file_log.hpp"

namespace partita::detail {

namespace {

constexpr std::uint64_t rewrite_beyond_bytes = std::uint64_t{1} << 20;

constexpr const char* log_name = "storage.log";
constexpr const char* new_log_name = "storage.log.new";
constexpr const char* lock_name = "storage.lock";

result<file_handle> open_directory(const std::filesystem::path& directory) {
    return file_handle::open_at(AT_FDCWD, directory.c_str(), O_RDONLY | O_DIRECTORY, directory);
}

/// Also creates parents. Flushes each new entry so that it survives a crash.
result<void> make_directory(const std::filesystem::path& directory) {
    std::error_code ignored;  // mkdir reports the same error
    if (std::filesystem::is_directory(directory, ignored)) return {};
    if (!directory.has_filename()) return make_directory(directory.parent_path());
    auto parent = directory.parent_path();
    if (parent.empty()) parent = ".";
    if (auto status = make_directory(parent); !status) return status;
    if (::mkdir(directory.c_str(), S_IRWXU | S_IRWXG | S_IRWXO) < 0 && errno != EEXIST) {
        const std::string reason = reason_of(errno);
        return fail(error_code::unavailable,
                    "cannot create the directory " + directory.string() + ": " + reason);
    }
    return open_directory(parent).and_then([](const file_handle& it) { return it.flush(); });
}

result<file_handle> lock_directory(const file_handle& directory) {
    auto lock = file_handle::open_at(directory.number(), lock_name, O_RDWR | O_CREAT,
                                     directory.path() + "/" + lock_name);
    if (!lock) return lock;
    if (uninterrupted([&] { return ::flock(lock->number(), LOCK_EX | LOCK_NB); }) == 0) return lock;
    if (errno != EWOULDBLOCK) return lock->cannot("lock");
    return fail(error_code::unavailable, "the storage directory " + directory.path() +
                                             " is in use by another node: " + lock->path() +
                                             " is locked");
}

result<std::uint64_t> random_number() {
    std::uint64_t number = 0;
    if (::getrandom(&number, sizeof number, 0) == sizeof number) return number;
    return fail(error_code::unavailable, "cannot draw a random number: " + reason_of(errno));
}

/// Why a log was not replaced.
struct replace_failure {
    std::string text;
    bool is_old_in_use = false;  ///< the old log is still usable
};

/// The log of a directory and its exclusive lock.
class log_file {
   public:
    /// Loads the log into `entries`. Creates an empty log if there is none.
    [[nodiscard]] static result<log_file> open(const std::string& directory, log_entries& entries);

    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
    /// Returns when the record is durable. After an error, the log must not be written again.
    [[nodiscard]] result<void> append(std::string record);
    /// Replaces the log with one that holds only this record.
    [[nodiscard]] tl::expected<void, replace_failure> replace(std::string record);

   private:
    [[nodiscard]] std::string path_of(const char* name) const {
        return directory_.path() + "/" + name;
    }
    [[nodiscard]] result<void> read(log_entries&);
    [[nodiscard]] result<void> start_empty();
    /// Writes and flushes the new log under its temporary name.
    [[nodiscard]] result<log_file> written_new(std::string record) const;

    file_handle directory_;
    file_handle lock_;
    file_handle file_;
    std::uint64_t id_ = 0;
    std::uint64_t bytes_ = 0;
};

result<log_file> log_file::open(const std::string& directory, log_entries& entries) {
    if (auto status = make_directory(directory); !status) return tl::unexpected(status.error());
    auto handle = open_directory(directory);
    if (!handle) return tl::unexpected(handle.error());
    auto lock = lock_directory(*handle);
    if (!lock) return tl::unexpected(lock.error());
    log_file log;
    log.directory_ = std::move(*handle);
    log.lock_ = std::move(*lock);
    ::unlinkat(log.directory_.number(), new_log_name, 0);  // left by an interrupted replace()
    if (auto status = log.read(entries); !status) return tl::unexpected(status.error());
    return log;
}

result<void> log_file::read(log_entries& entries) {
    struct stat info {};
    const std::string path = path_of(log_name);
    if (::fstatat(directory_.number(), log_name, &info, 0) < 0) {
        if (errno == ENOENT) return start_empty();
        const std::string reason = reason_of(errno);
        return fail(error_code::unavailable, "cannot inspect " + path + ": " + reason);
    }
    if (!S_ISREG(info.st_mode))
        return fail(error_code::unavailable, path + " is not a regular file");
    auto file = file_handle::open_at(directory_.number(), log_name, O_RDWR, path);
    if (!file) return tl::unexpected(file.error());
    const auto bytes = file->read(static_cast<std::size_t>(info.st_size));
    if (!bytes) return tl::unexpected(bytes.error());
    auto contents = read_log(*bytes);
    if (!contents) {
        const log_damage& damage = contents.error();
        return fail(error_code::unavailable,
                    path + ", offset " + std::to_string(damage.offset) + ": " + damage.text);
    }
    if (contents->whole_bytes == 0) return start_empty();
    file_ = std::move(*file);
    id_ = contents->id;
    bytes_ = contents->whole_bytes;
    entries = std::move(contents->entries);
    if (bytes_ != bytes->size()) {
        if (auto truncation = file_.cut_to(bytes_); !truncation) return truncation;
    }
    // A process that was killed may have left the bytes or the name in the kernel's memory only.
    if (auto status = file_.flush(); !status) return status;
    return directory_.flush();
}

result<void> log_file::start_empty() {
    if (auto status = replace({}); !status)
        return fail(error_code::unavailable, status.error().text);
    return {};
}

result<void> log_file::append(std::string record) {
    seal(record, id_, bytes_);
    auto status = file_.write(record, bytes_);
    if (status) status = file_.flush_data();
    if (status) {
        bytes_ += record.size();
        return status;
    }
    // Truncate, or the next open could read the record from the page cache although its flush
    // failed.
    if (auto truncation = file_.cut_to(bytes_); !truncation) {
        return fail(error_code::unavailable,
                    status.error().message + "; " + truncation.error().message);
    }
    return status;
}

result<log_file> log_file::written_new(std::string record) const {
    const auto id = random_number();
    if (!id) return tl::unexpected(id.error());
    auto file = file_handle::open_at(directory_.number(), new_log_name, O_RDWR | O_CREAT | O_TRUNC,
                                     path_of(new_log_name));
    if (!file) return tl::unexpected(file.error());
    log_file log;
    log.file_ = std::move(*file);
    log.id_ = *id;
    log.bytes_ = log_header_bytes + record.size();
    if (!record.empty()) seal(record, *id, log_header_bytes);
    auto status = log.file_.write(log_header(*id), 0);
    if (status) status = log.file_.write(record, log_header_bytes);
    if (status) status = log.file_.flush();
    if (!status) return tl::unexpected(status.error());
    return log;
}

tl::expected<void, replace_failure> log_file::replace(std::string record) {
    auto new_log = written_new(std::move(record));
    if (!new_log) {
        ::unlinkat(directory_.number(), new_log_name, 0);
        return tl::unexpected(replace_failure{new_log.error().message, true});
    }
    // After a crash from here on, the name may refer to either log. Neither may take more records
    // until the directory is flushed.
    if (::renameat(directory_.number(), new_log_name, directory_.number(), log_name) < 0) {
        return tl::unexpected(
            replace_failure{new_log->file_.cannot("rename").value().message, false});
    }
    if (auto status = directory_.flush(); !status) {
        return tl::unexpected(replace_failure{status.error().message, false});
    }
    file_ = std::move(new_log->file_);
    file_.renamed(path_of(log_name));
    id_ = new_log->id_;
    bytes_ = new_log->bytes_;
    return {};
}

std::uint64_t bytes_of(std::string_view key, std::string_view value) {
    return change_head_bytes + key.size() + value.size();
}

class file_storage final : public storage_port {
   public:
    file_storage(receipt_function on_receipt, disk_failed_function on_failure,
                 std::function<void()> before_sync)
        : on_receipt_(std::move(on_receipt)),
          on_failure_(std::move(on_failure)),
          before_sync_(std::move(before_sync)) {}
    ~file_storage() override {
        {
            const std::lock_guard guard(queue_mutex_);
            stopping_ = true;
        }
        queue_filled_.notify_all();
        if (writer_.joinable()) writer_.join();
    }

    result<void> open(const std::string& directory) {
        directory_ = directory;
        auto log = log_file::open(directory, entries_);
        if (!log) return tl::unexpected(log.error());
        log_ = std::move(*log);
        for (const auto& [key, value] : entries_) live_bytes_ += bytes_of(key, value);
        return {};
    }

    void put(std::string_view key, std::string_view value) override {
        const std::lock_guard guard(mutex_);
        note_change(key);
        set(key, value);
    }

    void erase(std::string_view key) override {
        const std::lock_guard guard(mutex_);
        if (entries_.contains(key)) note_change(key);
        unset(key);
    }

    void sync() override {
        if (before_sync_) before_sync_();
        const std::lock_guard log_guard(log_mutex_);
        const std::lock_guard guard(mutex_);
        if (!failure_.empty()) throw storage_error("an earlier sync failed: " + failure_);
        if (!log_ || unsynced_.empty()) return;
        if (auto status = log_->append(changes()); !status) throw_failure(status.error().message);
        unsynced_.clear();
        if (is_outgrown()) rewrite();
    }

    void write(const storage_batch& batch, envelope_ptr receipt, clock_port& clock) override {
        if (!log_) return storage_port::write(batch, std::move(receipt), clock);
        if (!on_receipt_) {
            std::vector<queued_batch> batches;
            batches.push_back({batch, nullptr});
            conclude(*receipt, write_all(batches));
            clock.start_timer(batch_time, std::move(receipt));
            return;
        }
        {
            const std::lock_guard guard(queue_mutex_);
            queue_.push_back({batch, std::move(receipt)});
            if (!writer_.joinable()) writer_ = std::thread([this] { write_queued(); });
        }
        queue_filled_.notify_all();
    }

    [[nodiscard]] std::optional<std::string> value_of(std::string_view key) const override {
        const std::lock_guard guard(mutex_);
        const auto it = entries_.find(key);
        if (it == entries_.end()) return std::nullopt;
        return it->second;
    }

    [[nodiscard]] std::vector<std::string> keys() const override {
        const std::lock_guard guard(mutex_);
        std::vector<std::string> names;
        names.reserve(entries_.size());
        for (const auto& [key, value] : entries_) names.push_back(key);
        return names;
    }

    /// Opened on first use.
    file_port& files() override {
        const std::lock_guard guard(mutex_);
        if (!files_) {
            auto handle = open_files(directory_.empty() ? directory_ : directory_ + "/files");
            if (!handle) throw storage_error(handle.error().message);
            files_ = std::move(*handle);
        }
        return *files_;
    }

   private:
    struct queued_batch {
        storage_batch changes;
        envelope_ptr receipt;
    };

    /// The writer thread. Commits all queued batches together.
    void write_queued() {
        std::unique_lock guard(queue_mutex_);
        for (;;) {
            queue_filled_.wait(guard, [this] { return stopping_ || !queue_.empty(); });
            if (stopping_) return;
            std::vector<queued_batch> batches = std::exchange(queue_, {});
            guard.unlock();
            const std::optional<disk_error> error = write_all(batches);
            for (queued_batch& each : batches) on_receipt_(std::move(each.receipt), error);
            guard.lock();
        }
    }

    /// Does not block readers during the append.
    [[nodiscard]] std::optional<disk_error> write_all(const std::vector<queued_batch>& batches) {
        std::string record = unsealed_record();
        for (const queued_batch& batch : batches) {
            for (const auto& [key, value] : batch.changes) {
                append_change(record, value ? change_kind::put : change_kind::erase, key,
                              value ? std::string_view(*value) : std::string_view());
            }
        }
        const std::lock_guard log_guard(log_mutex_);
        if (!failure_.empty()) return disk_error::failed;
        const auto status = log_->append(std::move(record));
        const std::lock_guard guard(mutex_);
        if (!status) {
            note_failure(status.error().message);
            const bool full = failure_.find(reason_of(ENOSPC)) != std::string::npos;
            return full ? disk_error::full : disk_error::failed;
        }
        for (const queued_batch& batch : batches) {
            for (const auto& [key, value] : batch.changes) value ? set(key, *value) : unset(key);
        }
        try {
            if (unsynced_.empty() && is_outgrown()) rewrite();
        } catch (const storage_error&) {
            // These batches are durable; later ones get the error.
        }
        return std::nullopt;
    }

    void set(std::string_view key, std::string_view value) {
        const auto it = entries_.find(key);
        if (it == entries_.end()) {
            entries_.emplace(key, value);
        } else {
            live_bytes_ -= bytes_of(key, it->second);
            it->second = value;
        }
        live_bytes_ += bytes_of(key, value);
    }
    void unset(std::string_view key) {
        const auto it = entries_.find(key);
        if (it == entries_.end()) return;
        live_bytes_ -= bytes_of(key, it->second);
        entries_.erase(it);
    }

    void note_change(std::string_view key) {
        if (log_ && unsynced_.find(key) == unsynced_.end()) unsynced_.emplace(key);
    }

    [[nodiscard]] std::string changes() const {
        std::string record = unsealed_record();
        for (const std::string& key : unsynced_) {
            const auto it = entries_.find(key);
            const bool exists = it != entries_.end();
            append_change(record, exists ? change_kind::put : change_kind::erase, key,
                          exists ? std::string_view(it->second) : std::string_view());
        }
        return record;
    }

    [[nodiscard]] bool is_outgrown() const {
        return log_->bytes() > rewrite_beyond_ && live_bytes_ < log_->bytes() / 2;
    }
    void rewrite() {
        std::string record = unsealed_record();
        record.reserve(record.size() + live_bytes_);
        for (const auto& [key, value] : entries_) {
            append_change(record, change_kind::put, key, value);
        }
        const auto status = log_->replace(std::move(record));
        if (!status && !status.error().is_old_in_use) throw_failure(status.error().text);
        rewrite_beyond_ = status ? rewrite_beyond_bytes : log_->bytes() + log_->bytes() / 2;
    }

    void note_failure(const std::string& reason) {
        failure_ = reason;
        if (on_failure_) on_failure_(reason);
    }
    [[noreturn]] void throw_failure(const std::string& reason) {
        note_failure(reason);
        throw storage_error(reason);
    }

    std::mutex log_mutex_;  // guards log_, rewrite_beyond_, failure_; lock before mutex_
    mutable std::mutex mutex_;
    log_entries entries_;
    std::set<std::string, std::less<>> unsynced_;  // keys that differ from the log
    std::uint64_t live_bytes_ = 0;                 // size of a compacted log
    std::optional<log_file> log_;                  // none: in memory only
    std::uint64_t rewrite_beyond_ = rewrite_beyond_bytes;
    std::string failure_;
    std::string directory_;             // empty: in memory only
    std::unique_ptr<file_port> files_;  // null until first use

    const receipt_function on_receipt_;
    const disk_failed_function on_failure_;
    const std::function<void()> before_sync_;
    std::mutex queue_mutex_;
    std::condition_variable queue_filled_;
    std::vector<queued_batch> queue_;
    bool stopping_ = false;
    std::thread writer_;  // started by the first batch
};

}  // namespace

result<std::unique_ptr<storage_port>> open_storage(const std::string& directory,
                                                   receipt_function on_receipt,
                                                   disk_failed_function on_failure,
                                                   std::function<void()> before_sync) {
    auto storage = std::make_unique<file_storage>(std::move(on_receipt), std::move(on_failure),
                                                  std::move(before_sync));
    if (directory.empty()) return storage;
    if (auto status = storage->open(directory); !status) return tl::unexpected(status.error());
    return storage;
}

}  // namespace partita::detail
