#include <partita/sqlite/vfs.hpp>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <set>
#include <string>

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <small_world.hpp>
#include <socket_cluster.hpp>
#include <temporary_directory.hpp>

static thread_local std::vector<std::filesystem::path> synced_files;

/// Replaces the function of the C library in this program.
extern "C" int fsync(int descriptor) {
    synced_files.push_back(
        std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor)));
    return static_cast<int>(::syscall(SYS_fsync, descriptor));
}

namespace vfs_test {

using namespace partita;
using namespace partita::test;

struct connection {
    explicit connection(const char* file = "db", const char* vfs = sqlite_vfs) {
        sqlite3_open_v2(file, &database, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, vfs);
    }
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;
    ~connection() { sqlite3_close(database); }

    int run(const std::string& sql) {
        return sqlite3_exec(
            database, sql.c_str(),
            [](void* self, int, char** values, char**) {
                static_cast<connection*>(self)->value = values[0] == nullptr ? "" : values[0];
                return 0;
            },
            this, nullptr);
    }
    std::string ask(const std::string& sql) {
        const int code = run(sql);
        return code == SQLITE_OK ? value : sqlite3_errstr(code);
    }

    sqlite3* database = nullptr;
    std::string value;
};

/// Runs the body on n1, in a fiber with the default stack size.
small_world on_n1(const std::function<void(context&)>& body) {
    small_world it(1, [body](node& here) { here.spawn_fiber("main", body); });
    it.finish();
    EXPECT_EQ(it.end_text(), "");
    return it;
}

TEST(sqlite_vfs, lets_connections_share_a_database_with_a_rollback_journal) {
    on_n1([](context& self) {
        const sqlite_turn turn(self);
        connection one;
        connection other;
        EXPECT_EQ(one.run("CREATE TABLE t(x); INSERT INTO t VALUES(1)"), SQLITE_OK);
        EXPECT_EQ(other.run("BEGIN; SELECT x FROM t"), SQLITE_OK);
        EXPECT_EQ(one.run("BEGIN IMMEDIATE; UPDATE t SET x = 2"), SQLITE_OK);
        EXPECT_EQ(other.run("UPDATE t SET x = 3"), SQLITE_BUSY);
        EXPECT_EQ(one.run("COMMIT"), SQLITE_BUSY) << "somebody reads";
        EXPECT_EQ(connection().run("SELECT x FROM t"), SQLITE_BUSY) << "somebody waits to write";
        EXPECT_EQ(other.run("COMMIT"), SQLITE_OK);
        EXPECT_EQ(one.run("COMMIT"), SQLITE_OK);
        EXPECT_EQ(other.ask("SELECT x FROM t"), "2");
        EXPECT_EQ(connection("another").ask("SELECT count(*) FROM sqlite_schema"), "0");
    });
}

TEST(sqlite_vfs, gives_readers_of_a_wal_a_stable_snapshot) {
    on_n1([](context& self) {
        const sqlite_turn turn(self);
        connection one;
        EXPECT_EQ(one.ask("PRAGMA journal_mode = wal"), "wal");
        EXPECT_EQ(one.run("CREATE TABLE t(x); INSERT INTO t VALUES(1)"), SQLITE_OK);
        connection other;
        EXPECT_EQ(other.ask("BEGIN; SELECT x FROM t"), "1");
        EXPECT_EQ(one.run("BEGIN IMMEDIATE; UPDATE t SET x = 2"), SQLITE_OK);
        EXPECT_EQ(connection().run("UPDATE t SET x = 3"), SQLITE_BUSY);
        EXPECT_EQ(one.run("COMMIT"), SQLITE_OK);
        EXPECT_EQ(other.ask("SELECT x FROM t"), "1");
        EXPECT_EQ(other.ask("COMMIT; SELECT x FROM t"), "2");
    });
}

TEST(sqlite_vfs, has_the_clock_and_the_random_numbers_of_the_actor) {
    const auto drawn = [] {
        const small_world it = on_n1([](context& self) {
            const sqlite_turn turn(self);
            connection one(":memory:");
            self.note(word{one.ask("SELECT datetime('now')")});
            self.note(word{one.ask("SELECT hex(randomblob(16))")});
        });
        return it.words();
    };
    const auto first = drawn();
    EXPECT_EQ(first.at(0), "1970-01-01 00:00:00");
    EXPECT_EQ(first, drawn());
}

/// Fills a temporary table that is too large for the cache, and counts its own rows in it.
std::string count_in_temporary_file(const std::string& mark) {
    return connection(":memory:")
        .ask(
            "PRAGMA temp_store = FILE; PRAGMA temp.cache_size = 1; CREATE TEMP TABLE t AS WITH "
            "c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c WHERE x < 100) "
            "SELECT zeroblob(2000), " +
            mark + " v FROM c; SELECT count(*) FROM t WHERE v = " + mark);
}

TEST(sqlite_vfs, never_opens_an_existing_file_as_a_temporary_one) {
    on_n1([](context& self) {
        const sqlite_turn turn(self);
        const auto other = self.files().open("sqlite-temporary", true);
        EXPECT_EQ(count_in_temporary_file("1"), "100");
        EXPECT_EQ(other.value()->size(), 0U);
    });
}

class sqlite_on_a_real_node : public ::testing::Test {
   protected:
    /// Runs the function in an actor on each thread.
    void run(std::size_t threads, const std::function<void(context&)>& body) {
        socket_node_options options;
        options.name = "n1";
        options.storage_directory = data.path();
        options.threads = threads;
        std::atomic<std::size_t> finished = 0;
        const auto counted_body = [&](context& self) {
            body(self);
            ++finished;
        };
        const auto here = partita::testing::opened(options, [&](node& all) {
            for (std::size_t each = 0; each < threads; ++each)
                all.on_thread(each,
                              [&](node& one) { one.spawn<starter>("", starter{counted_body}); });
        });
        EXPECT_TRUE(partita::testing::eventually([&] { return finished == threads; },
                                                 std::chrono::minutes(2)));
    }
    [[nodiscard]] connection outsider() const {
        return connection((data / "files/db").c_str(), nullptr);
    }

    temporary_directory data;
};

TEST_F(sqlite_on_a_real_node, shares_its_locks_and_wal_with_other_programs) {
    run(1, [&](context& self) {
        const sqlite_turn turn(self);
        connection own;
        EXPECT_EQ(own.run("PRAGMA journal_mode = wal; CREATE TABLE t(x); BEGIN IMMEDIATE"),
                  SQLITE_OK);
        EXPECT_EQ(outsider().run("BEGIN IMMEDIATE"), SQLITE_BUSY);
        EXPECT_EQ(own.run("INSERT INTO t VALUES(1); COMMIT"), SQLITE_OK);
        EXPECT_EQ(outsider().ask("SELECT count(*) FROM t"), "1");
    });
}

TEST_F(sqlite_on_a_real_node, isolates_two_threads) {
    run(1, [](context& self) {
        const sqlite_turn turn(self);
        connection().run("CREATE TABLE t(n); INSERT INTO t VALUES(0)");
    });
    std::atomic<int> updates = 0;
    std::atomic<int> marks = 0;
    run(2, [&](context& self) {
        const sqlite_turn turn(self);
        connection own;
        for (int left = 300; left > 0; --left) {
            updates += own.run("PRAGMA synchronous = off; UPDATE t SET n = n + 1") == SQLITE_OK;
            EXPECT_EQ(count_in_temporary_file(std::to_string(++marks)), "100");
        }
    });
    EXPECT_EQ(outsider().ask("SELECT n FROM t"), std::to_string(updates));
}

TEST_F(sqlite_on_a_real_node, finds_a_journal_without_a_free_descriptor) {
    run(1, [&](context& self) {
        const sqlite_turn turn(self);
        EXPECT_TRUE(self.files().open("db-journal", true).value()->resize(512));
        rlimit usual{};
        ::getrlimit(RLIMIT_NOFILE, &usual);
        const rlimit exhausted{0, usual.rlim_max};
        ::setrlimit(RLIMIT_NOFILE, &exhausted);
        sqlite3_vfs* const vfs = sqlite3_vfs_find(sqlite_vfs);
        int exists = 0;
        vfs->xAccess(vfs, (data / "files/db-journal").c_str(), SQLITE_ACCESS_EXISTS, &exists);
        ::setrlimit(RLIMIT_NOFILE, &usual);
        EXPECT_EQ(exists, 1);
    });
}

TEST_F(sqlite_on_a_real_node, does_not_repeat_random_numbers) {
    run(1, [](context& self) {
        std::set<std::array<char, 16>> identifiers;
        for (int left = 200'000; left > 0; --left) {
            const sqlite_turn turn(self);
            std::array<char, 16> identifier{};
            sqlite3_randomness(identifier.size(), identifier.data());
            ASSERT_TRUE(identifiers.insert(identifier).second);
        }
    });
}

TEST_F(sqlite_on_a_real_node, syncs_the_parent_of_its_directory) {
    run(1, [&](context& self) {
        synced_files.clear();
        (void)self.files();
        EXPECT_EQ(synced_files, std::vector{std::filesystem::canonical(data.path())});
    });
}

}  // namespace vfs_test
