#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "storage/file_storage.hpp"
#include "storage_directory.hpp"

namespace file_storage_test {

using namespace partita::detail;
using namespace partita::storage_test;
using partita::storage_port;
using testing::HasSubstr;

/// A disk that loses unflushed data at a power loss, and whose flushes can be made to fail. While
/// it exists, it records every flush of this program.
class watched_disk {
   public:
    watched_disk() { watching_ = this; }
    ~watched_disk() { watching_ = nullptr; }
    watched_disk(const watched_disk&) = delete;
    watched_disk& operator=(const watched_disk&) = delete;

    /// The flush after `count` more fails.
    void fail_after(int count) { until_failure_ = count; }
    /// Writes the files that the last flushed directory would contain after a power loss now.
    void write_survivors(const fs::path& directory) const {
        for (const auto& [name, inode] : names_) {
            const auto found = bytes_.find(inode);
            write_file(directory / name, found == bytes_.end() ? "" : found->second);
        }
    }
    [[nodiscard]] bool has_flushed(const fs::path& directory) const {
        return directories_.count(directory) == 1;
    }
    static int flush(int file, long call) {
        if (watching_ != nullptr && watching_->until_failure_-- == 0) {
            errno = EIO;
            return -1;
        }
        const auto returned = static_cast<int>(::syscall(call, file));
        if (returned == 0 && watching_ != nullptr) watching_->remember(file);
        return returned;
    }

   private:
    static ino_t inode_of(const fs::path& file) {
        struct stat facts {};
        return ::stat(file.c_str(), &facts) == 0 ? facts.st_ino : 0;
    }
    void remember(int file) {
        const fs::path path = "/proc/self/fd/" + std::to_string(file);
        if (!fs::is_directory(path)) {
            bytes_[inode_of(path)] = bytes_in(path);
            return;
        }
        directories_.insert(fs::canonical(path));
        names_.clear();
        for (const auto& each : fs::directory_iterator(fs::canonical(path))) {
            names_[each.path().filename()] = inode_of(each.path());
        }
    }

    static inline watched_disk* watching_ = nullptr;
    int until_failure_ = -1;
    std::set<fs::path> directories_;
    std::map<std::string, ino_t> names_;
    std::map<ino_t, std::string> bytes_;
};

}  // namespace file_storage_test

// Replaces the C library's functions in this whole program: the only way to make a flush fail.
extern "C" int fsync(int file) { return file_storage_test::watched_disk::flush(file, SYS_fsync); }
extern "C" int fdatasync(int file) {
    return file_storage_test::watched_disk::flush(file, SYS_fdatasync);
}

namespace file_storage_test {

/// Returns the message that sync() throws.
std::string sync_error(storage_port& storage) {
    try {
        storage.sync();
    } catch (const storage_error& error) {
        return error.what();
    }
    return "synced";
}

/// Runs `body` in a child process and returns its result.
std::string run_in_child(const std::function<std::string()>& body) {
    int ends[2];
    if (::pipe(ends) != 0) std::abort();
    const pid_t child = ::fork();
    if (child == 0) {
        const std::string output = body();
        const auto written = ::write(ends[1], output.data(), output.size());
        ::_exit(written == static_cast<ssize_t>(output.size()) ? 0 : 1);
    }
    ::close(ends[1]);
    std::string output(4096, '\0');
    output.resize(
        static_cast<std::size_t>(std::max<ssize_t>(0, ::read(ends[0], output.data(), 4096))));
    ::close(ends[0]);
    ::waitpid(child, nullptr, 0);
    return output;
}

/// Simulates a full disk once a file reaches the given size.
class file_size_limit {
   public:
    explicit file_size_limit(rlim_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
        ::getrlimit(RLIMIT_FSIZE, &before_);
        const rlimit limit{bytes, before_.rlim_max};
        ::setrlimit(RLIMIT_FSIZE, &limit);
    }
    ~file_size_limit() {
        ::setrlimit(RLIMIT_FSIZE, &before_);
        std::signal(SIGXFSZ, handler_);
    }
    file_size_limit(const file_size_limit&) = delete;
    file_size_limit& operator=(const file_size_limit&) = delete;

   private:
    rlimit before_{};
    void (*handler_)(int);
};

// ---- durability

TEST(file_storage, synced_changes_are_there_after_reopening) {
    const storage_directory directory;
    {
        const auto storage = opened(directory.path());
        storage->put("b", "2");
        storage->put("a", "1");
        storage->put("c", "3");
        storage->erase("c");
        EXPECT_EQ(storage->keys(), (std::vector<std::string>{"a", "b"}));
        EXPECT_EQ(storage->value_of("c"), std::nullopt);
        storage->sync();
    }
    EXPECT_EQ(contents(directory.path()), (entries{{"a", "1"}, {"b", "2"}}));
}

TEST(file_storage, unsynced_changes_are_lost_after_a_clean_close) {
    const storage_directory directory;
    {
        const auto storage = opened(directory.path());
        storage->put("kept", "1");
        storage->sync();
        storage->put("kept", "2");
        storage->put("lost", "3");
        EXPECT_EQ(storage->value_of("kept"), "2");
    }
    EXPECT_EQ(contents(directory.path()), (entries{{"kept", "1"}}));
}

struct operation {
    int kind = 0;  // 0..3 put, 4 erase, 5..6 sync, 7 reopen
    int key = 0;
    std::string value;
};

std::ostream& operator<<(std::ostream& to, const operation& it) {
    return to << it.kind << " key " << it.key << " value of " << it.value.size();
}

rc::Gen<std::vector<operation>> any_operations() {
    const auto value =
        rc::gen::oneOf(rc::gen::arbitrary<std::string>(),
                       rc::gen::map(rc::gen::inRange<std::size_t>(0, 300'000),
                                    [](std::size_t bytes) { return std::string(bytes, 'v'); }));
    return rc::gen::container<std::vector<operation>>(rc::gen::construct<operation>(
        rc::gen::inRange(0, 8), rc::gen::inRange(0, 6), rc::gen::noShrink(value)));
}

std::string key_of(const operation& it) {
    return std::string(static_cast<std::size_t>(it.key), 'k');
}

void apply(const operation& it, storage_port& storage, entries& model) {
    if (it.kind <= 3) {
        storage.put(key_of(it), it.value);
        model[key_of(it)] = it.value;
    } else if (it.kind == 4) {
        storage.erase(key_of(it));
        model.erase(key_of(it));
    }
}

RC_GTEST_PROP(file_storage, behaves_as_a_map_that_reverts_to_its_last_sync_when_reopened, ()) {
    const storage_directory directory;
    auto storage = opened(directory.path());
    entries model, synced;
    for (const auto& it : *any_operations()) {
        apply(it, *storage, model);
        if (it.kind == 5 || it.kind == 6) {
            storage->sync();
            synced = model;
        } else if (it.kind == 7) {
            storage.reset();
            storage = opened(directory.path());
            model = synced;
        }
        RC_ASSERT(contents(*storage) == model);
    }
}

RC_GTEST_PROP(file_storage, a_power_loss_goes_back_to_the_last_sync, ()) {
    const storage_directory directory, survivors;
    watched_disk disk;
    const auto storage = opened(directory.path());
    entries model, synced;
    for (const auto& it : *any_operations()) {
        apply(it, *storage, model);
        if (it.kind == 5 || it.kind == 6) {
            storage->sync();
            synced = model;
        }
    }
    disk.write_survivors(survivors.path());
    RC_ASSERT(contents(survivors.path()) == synced);
}

TEST(file_storage, data_read_after_opening_survives_a_power_loss) {
    const storage_directory directory, survivors;
    {
        const auto storage = opened(directory.path());
        storage->put("a", "1");
        storage->sync();
    }
    const watched_disk disk;  // nothing is flushed yet, as after a kill during sync()
    const auto loaded = contents(directory.path());
    disk.write_survivors(survivors.path());
    EXPECT_EQ(loaded, (entries{{"a", "1"}}));
    EXPECT_EQ(contents(survivors.path()), loaded);
}

RC_GTEST_PROP(file_storage, a_failing_flush_at_any_point_costs_whole_syncs_only, ()) {
    const storage_directory directory;
    auto storage = opened(directory.path());
    entries model, synced;
    bool failed = false;
    {
        watched_disk disk;
        disk.fail_after(*rc::gen::inRange(0, 12));
        for (const auto& it : *any_operations()) {
            apply(it, *storage, model);
            if (it.kind != 5 && it.kind != 6) continue;
            if (sync_error(*storage) != "synced") {
                failed = true;
                break;
            }
            synced = model;
        }
    }
    if (failed) RC_ASSERT(sync_error(*storage) != "synced");
    storage.reset();
    const auto found = contents(directory.path());
    RC_ASSERT(found == synced || (failed && found == model));
}

TEST(file_storage, data_synced_by_a_killed_writer_survives) {
    const storage_directory directory;
    const std::string padding(40'000, 'p');  // the log is rewritten every 20 syncs or so
    int reported = 0;
    for (int round = 0; round < 20; ++round) {
        int ends[2];
        ASSERT_EQ(::pipe(ends), 0);
        const pid_t child = ::fork();
        if (child == 0) {
            const auto storage = opened(directory.path());
            for (int count = reported + 1;; ++count) {
                storage->put("count", std::to_string(count));
                storage->put("again " + std::to_string(count % 7), padding);
                storage->put("twin", std::to_string(count));
                storage->sync();
                if (::write(ends[1], &count, sizeof count) != sizeof count) ::_exit(1);
            }
        }
        ::close(ends[1]);
        int count = 0;
        bool is_killed = false;
        for (int reads = 0; ::read(ends[0], &count, sizeof count) == sizeof count; ++reads) {
            reported = count;
            if (reads >= 3 * round && !is_killed) is_killed = ::kill(child, SIGKILL) == 0;
        }
        ::close(ends[0]);
        ::waitpid(child, nullptr, 0);
        ASSERT_TRUE(is_killed);
        const auto storage = opened(directory.path());
        const int found = std::stoi(storage->value_of("count").value());
        EXPECT_GE(found, reported);
        EXPECT_LE(found, reported + 1);
        EXPECT_EQ(storage->value_of("twin"), std::to_string(found));
        reported = found;
    }
}

TEST(file_storage, threads_can_share_it) {
    const storage_directory directory;
    {
        const auto storage = opened(directory.path());
        std::vector<std::thread> threads;
        for (int thread = 0; thread < 4; ++thread) {
            threads.emplace_back([&, thread] {
                for (int count = 0; count < 50; ++count) {
                    const auto key = std::to_string(thread) + "." + std::to_string(count);
                    storage->put(key, "x");
                    storage->put("shared", key);
                    if (storage->value_of(key) != "x") std::abort();
                    if (count % 10 == 9) storage->erase(key);
                    if (count % 5 == 4) storage->sync();
                }
            });
        }
        for (std::thread& each : threads) each.join();
        EXPECT_EQ(storage->keys().size(), 4u * 45 + 1);
    }
    EXPECT_EQ(contents(directory.path()).size(), 4u * 45 + 1);
}

TEST(file_storage, without_a_directory_it_keeps_all_data_in_memory) {
    const auto storage = opened("");
    storage->put("a", "1");
    storage->sync();
    storage->erase("nothing");
    EXPECT_EQ(contents(*storage), (entries{{"a", "1"}}));
    EXPECT_EQ(contents(*opened("")), entries{});
}

TEST(file_storage, missing_directories_are_made_with_their_parents) {
    const storage_directory directory;
    const watched_disk disk;
    EXPECT_EQ(contents(directory.path() / "a" / "b" / "c/"), entries{});
    EXPECT_TRUE(disk.has_flushed(directory.path()));
    EXPECT_TRUE(disk.has_flushed(directory.path() / "a" / "b"));
    EXPECT_TRUE(fs::is_regular_file(directory.path() / "a" / "b" / "c" / "storage.log"));
}

// ---- obsolete records

TEST(file_storage, a_mostly_obsolete_log_is_rewritten_without_loss) {
    const storage_directory directory;
    auto storage = opened(directory.path());
    storage->put("old", "kept");
    std::size_t largest = 0;
    std::size_t rewrites = 0;
    for (int count = 0; count < 60; ++count) {
        const auto before = bytes_in(directory.log()).size();
        storage->put("big " + std::to_string(count % 3), std::string(60'000, 'x'));
        storage->sync();
        const auto after = bytes_in(directory.log()).size();
        largest = std::max(largest, after);
        rewrites += after < before ? 1 : 0;
    }
    EXPECT_LE(largest, std::size_t{1} << 20);
    EXPECT_EQ(rewrites, 3u);
    const auto model = contents(*storage);
    EXPECT_EQ(model.size(), 4u);
    storage.reset();
    EXPECT_EQ(contents(directory.path()), model);
    EXPECT_FALSE(fs::exists(directory.path() / "storage.log.new"));
}

TEST(file_storage, erased_values_make_a_log_small_again) {
    const storage_directory directory;
    auto storage = opened(directory.path());
    storage->put("a", std::string(1'100'000, 'x'));
    storage->sync();
    storage->erase("a");
    storage->sync();
    EXPECT_LT(bytes_in(directory.log()).size(), 100u);
    storage.reset();
    EXPECT_EQ(contents(directory.path()), entries{});
}

TEST(file_storage, a_mostly_current_log_is_not_rewritten) {
    const storage_directory directory;
    const auto storage = opened(directory.path());
    for (int count = 0; count < 30; ++count) {
        storage->put(std::to_string(count), std::string(60'000, 'x'));
        storage->sync();
    }
    EXPECT_GT(bytes_in(directory.log()).size(), 30u * 60'000);
}

TEST(file_storage, the_temporary_file_of_a_killed_rewrite_is_removed) {
    const storage_directory directory;
    write_file(directory.path() / "storage.log.new", "half");
    EXPECT_EQ(contents(directory.path()), entries{});
    write_file(directory.path() / "storage.log.new", "half");
    EXPECT_EQ(contents(directory.path()), entries{});
    EXPECT_FALSE(fs::exists(directory.path() / "storage.log.new"));
}

// ---- system errors

TEST(file_storage, a_second_opener_gets_a_clear_error_in_this_process_and_in_another) {
    const storage_directory directory;
    auto storage = opened(directory.path());
    const std::string expected = "the storage directory " + directory.path().string() +
                                 " is in use by another node: " + directory.path().string() +
                                 "/storage.lock is locked";
    EXPECT_EQ(error_of(directory.path()), expected);
    EXPECT_EQ(run_in_child([&] { return error_of(directory.path()); }), expected);
    storage.reset();
    EXPECT_EQ(error_of(directory.path()), "opened");
}

TEST(file_storage, a_directory_that_cannot_be_written_is_an_error_that_names_it) {
    const storage_directory directory;
    fs::create_directory(directory.path() / "closed");
    fs::permissions(directory.path(), fs::perms(0755));
    fs::permissions(directory.path() / "closed", fs::perms(0555));
    const auto refused = [&](const fs::path& place) {
        return run_in_child([&]() -> std::string {
            // Permissions do not apply to root.
            if (::geteuid() == 0 && ::seteuid(65534) != 0) return "cannot become nobody";
            return error_of(directory.path() / place);
        });
    };
    const std::string closed = (directory.path() / "closed").string();
    EXPECT_EQ(refused("closed"), "cannot open " + closed + "/storage.lock: Permission denied");
    EXPECT_EQ(refused("closed/new"),
              "cannot create the directory " + closed + "/new: Permission denied");
}

TEST(file_storage, a_directory_that_is_a_file_and_a_log_that_is_a_directory_are_refused) {
    const storage_directory directory;
    write_file(directory.path() / "file", "");
    EXPECT_THAT(error_of(directory.path() / "file"), HasSubstr("file: Not a directory"));
    EXPECT_THAT(error_of(directory.path() / "file" / "below"),
                HasSubstr("file/below: Not a directory"));
    fs::create_directory(directory.log());
    EXPECT_EQ(error_of(directory.path()), directory.log().string() + " is not a regular file");
}

TEST(file_storage, a_full_disk_fails_this_sync_and_all_later_ones_and_loses_no_earlier_one) {
    const storage_directory directory;
    auto storage = opened(directory.path());
    storage->put("a", "1");
    storage->sync();
    const auto size = bytes_in(directory.log()).size();
    storage->put("a", std::string(1000, 'x'));
    const std::string reason = "cannot write " + directory.log().string() + ": File too large";
    {
        const file_size_limit limit(size + 500);
        EXPECT_EQ(sync_error(*storage), reason);
    }
    EXPECT_EQ(bytes_in(directory.log()).size(), size);
    EXPECT_EQ(storage->value_of("a"), std::string(1000, 'x'));
    storage->put("b", "2");
    EXPECT_EQ(sync_error(*storage), "an earlier sync failed: " + reason);
    storage.reset();
    EXPECT_EQ(contents(directory.path()), (entries{{"a", "1"}}));
}

TEST(file_storage, a_failed_flush_fails_all_later_syncs_and_is_not_read_back) {
    const storage_directory directory;
    auto storage = opened(directory.path());
    storage->put("a", "1");
    storage->sync();
    storage->put("a", "2");
    const std::string reason = "cannot flush " + directory.log().string() + ": Input/output error";
    {
        watched_disk disk;
        disk.fail_after(0);
        EXPECT_EQ(sync_error(*storage), reason);
    }
    EXPECT_EQ(sync_error(*storage), "an earlier sync failed: " + reason);
    storage.reset();
    EXPECT_EQ(contents(directory.path()), (entries{{"a", "1"}}));
}

/// Its next sync rewrites the log.
std::unique_ptr<storage_port> about_to_be_rewritten(const fs::path& directory) {
    auto storage = opened(directory);
    storage->put("a", std::string(1'100'000, 'x'));
    storage->sync();
    storage->put("a", "small");
    return storage;
}

TEST(file_storage, a_failed_rewrite_leaves_the_old_log_in_use) {
    const storage_directory directory;
    auto storage = about_to_be_rewritten(directory.path());
    watched_disk disk;
    disk.fail_after(1);  // the record's own flush works, that of the new log does not
    storage->sync();
    EXPECT_GT(bytes_in(directory.log()).size(), 1'100'000u);
    EXPECT_FALSE(fs::exists(directory.path() / "storage.log.new"));
    storage->put("b", "2");
    storage->sync();
    EXPECT_GT(bytes_in(directory.log()).size(), 1'100'000u);  // not tried again so soon
    storage->put("b", std::string(600'000, 'y'));
    storage->sync();
    EXPECT_LT(bytes_in(directory.log()).size(), 601'000u);
    const auto model = contents(*storage);
    storage.reset();
    EXPECT_EQ(contents(directory.path()), model);
}

TEST(file_storage, a_new_log_accepts_no_records_after_its_directory_flush_fails) {
    const storage_directory directory;
    auto storage = about_to_be_rewritten(directory.path());
    const std::string reason = "cannot flush " + directory.path().string() + ": Input/output error";
    {
        watched_disk disk;
        disk.fail_after(2);
        EXPECT_EQ(sync_error(*storage), reason);
    }
    storage->put("b", "2");
    EXPECT_EQ(sync_error(*storage), "an earlier sync failed: " + reason);
    storage.reset();
    EXPECT_EQ(contents(directory.path()), (entries{{"a", "small"}}));
}

}  // namespace file_storage_test
