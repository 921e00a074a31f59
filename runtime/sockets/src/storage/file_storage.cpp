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

constexpr std::uint64_t compaction_bytes_min = std::uint64_t{1} << 20;

constexpr const char* log_name = "storage.log";
constexpr const char* new_log_name = "storage.log.new";
constexpr const char* lock_name = "storage.lock";

/// Also creates parents. Flushes each new entry so that it survives a crash.
result<void> make_directory(const std::filesystem::path& directory) {
    std::error_code ignored;  // mkdir reports the same error
    if (std::filesystem::is_directory(directory, ignored)) return {};
    if (!directory.has_filename()) return make_directory(directory.parent_path());
    auto parent = directory.parent_path();
    if (parent.empty()) parent = ".";
    if (auto status = make_directory(parent); !status) return status;
    if (::mkdir(directory.c_str(), S_IRWXU | S_IRWXG | S_IRWXO) < 0 && errno != EEXIST)
        return cannot_create_directory(directory);
    return flush_directory(parent);
}

result<file_handle> lock_directory(const file_handle& directory) {
    auto lock = directory.open_entry(lock_name, O_RDWR | O_CREAT);
    if (!lock) return lock;
    if (uninterrupted([&] { return ::flock(lock->number(), LOCK_EX | LOCK_NB); }) == 0) return lock;
    if (errno != EWOULDBLOCK) return lock->cannot("lock");
    return fail(error_code::unavailable, "the storage directory " + directory.path() +
                                             " is in use by another node: " + lock->path() +
                                             " is locked");
}

/// One file in the format of file_log.hpp.
struct log_file {
    file_handle handle;
    std::uint64_t id = 0;
    std::uint64_t bytes = 0;
};

/// A locked directory and its current log.
class log_directory {
   public:
    /// Loads the log into `entries`. Creates an empty log if there is none.
    [[nodiscard]] result<void> open(const std::string& path, log_entries& entries) {
        if (auto status = make_directory(path); !status) return status;
        auto directory = file_handle::open_directory(path);
        if (!directory) return tl::unexpected(directory.error());
        auto lock = lock_directory(*directory);
        if (!lock) return tl::unexpected(lock.error());
        directory_ = std::move(*directory);
        lock_ = std::move(*lock);
        ::unlinkat(directory_.number(), new_log_name, 0);  // left by an interrupted compaction
        return load(entries);
    }

    [[nodiscard]] std::uint64_t bytes() const { return log_.bytes; }

    /// Returns when the record is durable. After an error, the log must not be written again.
    [[nodiscard]] result<void> append(std::string record) {
        seal(record, log_.id, log_.bytes);
        auto status = log_.handle.write(record, log_.bytes);
        if (status) status = log_.handle.flush_data();
        if (status) {
            log_.bytes += record.size();
        } else if (const auto truncation = log_.handle.resize(log_.bytes); !truncation) {
            // Without the truncation, the next open may read the record from the page cache.
            status.error().message += "; " + truncation.error().message;
        }
        return status;
    }

    /// Writes and flushes a log with only this record, under a temporary name. After an error, the
    /// current log is still usable.
    [[nodiscard]] result<log_file> write_draft(std::string record) const {
        std::uint64_t id = 0;
        if (::getrandom(&id, sizeof id, 0) != sizeof id)
            return fail(error_code::unavailable,
                        "cannot draw a random number: " + reason_of(errno));
        auto file = directory_.open_entry(new_log_name, O_RDWR | O_CREAT | O_TRUNC);
        if (!record.empty()) seal(record, id, log_header_bytes);
        auto status =
            file.and_then([&](const file_handle& it) { return it.write(log_header(id), 0); });
        if (status) status = file->write(record, log_header_bytes);
        if (status) status = file->flush();
        if (status) return log_file{std::move(*file), id, log_header_bytes + record.size()};
        ::unlinkat(directory_.number(), new_log_name, 0);
        return tl::unexpected(status.error());
    }

    /// Makes a draft the current log. After an error, neither may take more records: after a crash,
    /// the name could refer to either.
    [[nodiscard]] result<void> install(log_file draft) {
        if (::renameat(directory_.number(), new_log_name, directory_.number(), log_name) < 0)
            return draft.handle.cannot("rename");
        if (auto status = directory_.flush(); !status) return status;
        log_ = std::move(draft);
        log_.handle.set_path(log_path());
        return {};
    }

   private:
    [[nodiscard]] std::string log_path() const { return directory_.path() + "/" + log_name; }

    [[nodiscard]] result<void> start_empty() {
        return write_draft({}).and_then([this](log_file it) { return install(std::move(it)); });
    }

    [[nodiscard]] result<void> load(log_entries& entries) {
        struct stat info {};
        const std::string path = log_path();
        if (::fstatat(directory_.number(), log_name, &info, 0) < 0) {
            if (errno == ENOENT) return start_empty();
            const std::string reason = reason_of(errno);
            return fail(error_code::unavailable, "cannot inspect " + path + ": " + reason);
        }
        if (!S_ISREG(info.st_mode))
            return fail(error_code::unavailable, path + " is not a regular file");
        auto file = directory_.open_entry(log_name, O_RDWR);
        if (!file) return tl::unexpected(file.error());
        const auto data = file->read(static_cast<std::size_t>(info.st_size));
        if (!data) return tl::unexpected(data.error());
        auto contents = read_log(*data);
        if (!contents) return fail(error_code::unavailable, path + ", " + contents.error().message);
        if (contents->valid_bytes == 0) return start_empty();
        log_ = {std::move(*file), contents->id, contents->valid_bytes};
        entries = std::move(contents->entries);
        if (log_.bytes != data->size()) {
            if (auto status = log_.handle.resize(log_.bytes); !status) return status;
        }
        // A killed process may have left the bytes or the name in the kernel's memory only.
        if (auto status = log_.handle.flush(); !status) return status;
        return directory_.flush();
    }

    file_handle directory_;
    file_handle lock_;
    log_file log_;
};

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
        if (auto status = log_.emplace().open(directory, entries_); !status) return status;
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
        auto status = log_->append(changes());
        if (status) {
            unsynced_.clear();
            status = compact();
        }
        if (status) return;
        note_failure(status.error());
        throw storage_error(failure_);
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
            if (queue_.empty()) return;  // an actor may have written its last batch in on_stop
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
            for (const auto& [key, value] : batch.changes)
                append_change(record, key, value ? &*value : nullptr);
        }
        const std::lock_guard log_guard(log_mutex_);
        if (!failure_.empty()) return disk_error::failed;
        const auto status = log_->append(std::move(record));
        const std::lock_guard guard(mutex_);
        if (!status) {
            note_failure(status.error());
            const bool full = failure_.find(reason_of(ENOSPC)) != std::string::npos;
            return full ? disk_error::full : disk_error::failed;
        }
        for (const queued_batch& batch : batches) {
            for (const auto& [key, value] : batch.changes) value ? set(key, *value) : unset(key);
        }
        // These batches are durable, so only later ones get an error of the compaction.
        if (const auto compaction = compact(); !compaction) note_failure(compaction.error());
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
            append_change(record, key, it != entries_.end() ? &it->second : nullptr);
        }
        return record;
    }

    /// Rewrites a large log that is mostly obsolete, unless there are unsynced changes. An error
    /// makes the log unusable.
    [[nodiscard]] result<void> compact() {
        const std::uint64_t bytes = log_->bytes();
        if (!unsynced_.empty() || bytes <= compaction_threshold_ || live_bytes_ >= bytes / 2)
            return {};
        std::string record = unsealed_record();
        record.reserve(record.size() + live_bytes_);
        for (const auto& [key, value] : entries_) append_change(record, key, &value);
        auto draft = log_->write_draft(std::move(record));
        compaction_threshold_ = draft ? compaction_bytes_min : bytes + bytes / 2;
        return draft ? log_->install(std::move(*draft)) : result<void>();
    }

    void note_failure(const error& cause) {
        failure_ = cause.message;
        if (on_failure_) on_failure_(failure_);
    }

    std::mutex log_mutex_;  // guards log_, compaction_threshold_, failure_; lock before mutex_
    mutable std::mutex mutex_;
    log_entries entries_;
    std::set<std::string, std::less<>> unsynced_;  // keys that differ from the log
    std::uint64_t live_bytes_ = 0;                 // size of a compacted log
    std::optional<log_directory> log_;             // none: in memory only
    std::uint64_t compaction_threshold_ = compaction_bytes_min;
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
