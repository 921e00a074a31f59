// Three connections write, read and checkpoint one SQLite database in WAL mode, in a random order.
// Exits with 1 if a committed row is missing in the end. Usage: wal [MMAP_BYTES]

#include <sqlite3.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <random>
#include <string>
#include <thread>
#include <vector>

namespace {

constexpr int threads = 3;
constexpr int operations = 40;
constexpr const char* file = "wal-test.db";

class connection {
   public:
    explicit connection(const std::string& mapped_bytes) {
        constexpr int busy_ms = 2'000;
        sqlite3_open(file, &handle_);
        sqlite3_busy_timeout(handle_, busy_ms);
        run("pragma synchronous = normal; pragma mmap_size = " + mapped_bytes);
    }
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;
    ~connection() { sqlite3_close(handle_); }

    bool run(const std::string& statements) {
        return sqlite3_exec(handle_, statements.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
    }
    /// The first column of the first row.
    std::string value(const char* query) {
        std::string text = "unreadable";
        const auto keep = [](void* target, int, char** values, char**) {
            *static_cast<std::string*>(target) = values[0];
            return 1;
        };
        sqlite3_exec(handle_, query, keep, &text, nullptr);
        return text;
    }

   private:
    sqlite3* handle_ = nullptr;
};

/// Returns the number of rows that it has committed.
int work(connection& database, std::mt19937 random) {
    int committed = 0;
    for (int step = 0; step < operations; ++step) {
        const auto kind = random() % 10;
        if (kind < 4) {
            const std::string bytes = std::to_string(64 << random() % 8);
            committed += database.run("insert into t values (zeroblob(" + bytes + "))") ? 1 : 0;
        } else {
            database.run(kind < 7 ? "select count(*) from t" : "pragma wal_checkpoint");
        }
        const auto pause = 10UL << random() % 10;
        std::this_thread::sleep_for(std::chrono::microseconds(pause + random() % pause));
    }
    return committed;
}

}  // namespace

int main(int count, char** arguments) {
    const std::string mapped_bytes = count > 1 ? arguments[1] : "100000000";
    connection(mapped_bytes).run("pragma journal_mode = wal; create table t(x)");
    std::atomic<int> committed = 0;
    {
        std::random_device entropy;
        std::vector<std::jthread> workers;
        workers.reserve(threads);
        for (int index = 0; index < threads; ++index) {
            workers.emplace_back([&, seed = entropy()] {
                connection database(mapped_bytes);
                committed += work(database, std::mt19937(seed));
            });
        }
    }
    connection database(mapped_bytes);
    const std::string rows = database.value("select count(*) from t");
    const std::string integrity = database.value("pragma integrity_check");
    std::remove(file);
    if (rows == std::to_string(committed) && integrity == "ok") return 0;
    std::fprintf(stderr, "SQLite %s: %d rows committed, %s found; integrity: %.60s\n",
                 sqlite3_libversion(), committed.load(), rows.c_str(), integrity.c_str());
    return 1;
}
