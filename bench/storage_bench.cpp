// Durable commits per second: the log of a real node, SQLite, and a bare append with fdatasync.
// Each iteration commits one change per writer with one flush, as the writer thread of a node does.
// The files are in the working directory.

#include <benchmark/benchmark.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>

#include <partita/runtime/random_source.hpp>

#include "../runtime/sockets/src/storage/file_storage.hpp"

namespace {

void require(bool succeeded, const char* operation) {
    if (!succeeded) throw std::runtime_error(std::string(operation) + " failed");
}

class node_log {
   public:
    explicit node_log(const std::string& directory)
        : storage_(partita::detail::open_storage(directory).value()) {}
    void put(const std::string& key, const std::string& value) { storage_->put(key, value); }
    void commit() { storage_->sync(); }

   private:
    std::unique_ptr<partita::storage_port> storage_;
};

class sqlite_table {
   public:
    explicit sqlite_table(const std::string& directory) {
        sqlite3* database = nullptr;
        require(sqlite3_open((directory + "/data").c_str(), &database) == SQLITE_OK, "open");
        database_.reset(database);
        execute(
            "PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL;"
            "PRAGMA cache_size=-262144; CREATE TABLE kv(key PRIMARY KEY, value); BEGIN");
        sqlite3_stmt* statement = nullptr;
        sqlite3_prepare_v2(database,
                           "INSERT INTO kv VALUES(?1, ?2) ON CONFLICT DO UPDATE SET value=?2", -1,
                           &statement, nullptr);
        upsert_.reset(statement);
    }
    void put(const std::string& key, const std::string& value) {
        sqlite3_bind_blob64(upsert_.get(), 1, key.data(), key.size(), nullptr);
        sqlite3_bind_blob64(upsert_.get(), 2, value.data(), value.size(), nullptr);
        require(sqlite3_step(upsert_.get()) == SQLITE_DONE, "INSERT");
        sqlite3_reset(upsert_.get());
    }
    void commit() { execute("COMMIT; BEGIN"); }

   private:
    void execute(const char* sql) {
        require(sqlite3_exec(database_.get(), sql, nullptr, nullptr, nullptr) == SQLITE_OK, sql);
    }

    std::unique_ptr<sqlite3, decltype(&sqlite3_close)> database_{nullptr, sqlite3_close};
    std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_finalize)> upsert_{nullptr, sqlite3_finalize};
};

class bare_append {
   public:
    explicit bare_append(const std::string& directory)
        : file_(creat((directory + "/data").c_str(), S_IRUSR | S_IWUSR)) {}
    bare_append(const bare_append&) = delete;
    bare_append& operator=(const bare_append&) = delete;
    ~bare_append() { close(file_); }
    void put(const std::string& key, const std::string& value) {
        record_.append(key).append(value);
    }
    void commit() {
        require(write(file_, record_.data(), record_.size()) == std::ssize(record_), "write");
        require(fdatasync(file_) == 0, "fdatasync");
        record_.clear();
    }

   private:
    int file_;
    std::string record_;
};

template <typename Store>
void commits(benchmark::State& state) {
    constexpr std::uint64_t keys = 10'000;
    std::string directory = "storage_bench.XXXXXX";
    require(mkdtemp(directory.data()) != nullptr, "mkdtemp");
    {
        Store store(directory);
        partita::random_source random(1);
        std::string value(static_cast<std::size_t>(state.range(1)), 'v');
        for (std::uint64_t key = 0; key < keys; ++key) store.put(std::to_string(key), value);
        store.commit();
        for ([[maybe_unused]] const auto iteration : state) {
            // SQLite does not write pages whose content is unchanged.
            value.assign(value.size(), static_cast<char>(value.front() + 1));
            for (std::int64_t writer = 0; writer < state.range(0); ++writer)
                store.put(std::to_string(random.below(keys)), value);
            store.commit();
        }
    }
    state.SetItemsProcessed(state.iterations() * state.range(0));
    std::filesystem::remove_all(directory);
}

void workloads(benchmark::internal::Benchmark* suite) {
    suite->ArgNames({"writers", "bytes"})->ArgsProduct({{1, 8, 64}, {100, 4096}})->UseRealTime();
}

BENCHMARK_TEMPLATE(commits, node_log)->Apply(workloads);
BENCHMARK_TEMPLATE(commits, sqlite_table)->Apply(workloads);
BENCHMARK_TEMPLATE(commits, bare_append)->Apply(workloads);

}  // namespace
