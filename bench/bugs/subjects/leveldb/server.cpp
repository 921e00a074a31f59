// A key-value server on LevelDB, with one thread for each connection. It speaks the protocol of
// adapters. An object has two entries: its number, and a body that also contains the number.

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <thread>

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include "json_field.hpp"

namespace {

std::string body_key(const std::string& key) { return key + ".body"; }

std::string report(const leveldb::Status& status) {
    std::fprintf(stderr, "%s\n", status.ToString().c_str());
    return R"({"error":"storage error"})";
}

class store {
   public:
    explicit store(const leveldb::Options& options) : options_(options) { reopen(); }

    std::string answer(const std::string& request) {
        std::shared_lock lock(mutex_);
        if (!is_usable_) {
            lock.unlock();
            reopen();
            lock.lock();
        }
        if (!database_) return R"({"type":"fail","error":"the database is not open"})";
        const std::string function = json_field(request, "f");
        const std::string key = json_field(request, "key");
        if (function == "get") return get(key);
        if (function == "delete") return remove(key);
        if (function == "put")
            return put(key, json_field(request, "value"), std::stoul(json_field(request, "size")));
        if (function != "compact") return R"({"type":"fail","error":"unknown function"})";
        database_->CompactRange(nullptr, nullptr);
        return "{}";
    }

    [[noreturn]] void close_and_exit() {
        const std::unique_lock lock(mutex_);
        database_.reset();
        std::_Exit(0);
    }

   private:
    void reopen() {
        const std::unique_lock lock(mutex_);
        if (is_usable_) return;
        database_.reset();
        leveldb::DB* database = nullptr;
        const leveldb::Status status = leveldb::DB::Open(options_, "data", &database);
        database_.reset(database);
        is_usable_ = status.ok();
        if (!status.ok()) report(status);
    }

    std::string get(const std::string& key) {
        leveldb::ReadOptions options;
        options.verify_checksums = true;
        options.snapshot = database_->GetSnapshot();
        std::string number;
        std::string body;
        const std::array statuses{database_->Get(options, key, &number),
                                  database_->Get(options, body_key(key), &body)};
        database_->ReleaseSnapshot(options.snapshot);
        for (const leveldb::Status& status : statuses)
            if (!status.ok() && !status.IsNotFound()) return report(status);
        // No client writes this number, so the check rejects entries that do not belong together.
        if (body.substr(0, body.find(' ')) != number) return R"({"value":999999999})";
        return number.empty() ? "{}" : R"({"value":)" + number + "}";
    }

    std::string put(const std::string& key, const std::string& number, std::size_t padding_bytes) {
        leveldb::WriteBatch batch;
        batch.Put(key, number);
        batch.Put(body_key(key), number + std::string(padding_bytes, ' '));
        return commit(batch);
    }

    std::string remove(const std::string& key) {
        leveldb::WriteBatch batch;
        batch.Delete(key);
        batch.Delete(body_key(key));
        return commit(batch);
    }

    std::string commit(leveldb::WriteBatch& batch) {
        leveldb::WriteOptions options;
        options.sync = true;
        const leveldb::Status status = database_->Write(options, &batch);
        if (status.ok()) return "{}";
        // After some errors LevelDB refuses all writes until it is opened again.
        leveldb::WriteBatch empty;
        if (!database_->Write(options, &empty).ok()) is_usable_ = false;
        return report(status);
    }

    const leveldb::Options options_;
    std::shared_mutex mutex_;  // exclusive only to open or close the database
    std::unique_ptr<leveldb::DB> database_;
    std::atomic<bool> is_usable_ = false;
};

void serve(store& objects, int connection) {
    std::FILE* const input = fdopen(connection, "r");
    constexpr int request_bytes_max = 1024;
    std::array<char, request_bytes_max> line{};
    while (std::fgets(line.data(), request_bytes_max, input) != nullptr) {
        const std::string request = line.data();
        if (!request.ends_with('\n')) break;
        const std::string answer = objects.answer(request) + '\n';
        if (send(connection, answer.data(), answer.size(), MSG_NOSIGNAL) < 0) break;
    }
    std::fclose(input);
}

[[noreturn]] void accept_connections(store& objects) {
    constexpr int port = 7000;
    constexpr int enabled = 1;
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    if (bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
        listen(listener, SOMAXCONN) != 0) {
        std::perror("listen");
        std::_Exit(1);
    }
    while (true) {
        const int connection = accept(listener, nullptr, nullptr);
        if (connection >= 0) std::thread(serve, std::ref(objects), connection).detach();
    }
}

}  // namespace

int main(int count, char** arguments) {
    if (count != 3) {
        std::fputs("usage: server WRITE_BUFFER_BYTES REUSE_LOGS\n", stderr);
        return 2;
    }
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    leveldb::Options options;
    options.create_if_missing = true;
    options.compression = leveldb::kNoCompression;
    options.write_buffer_size = std::stoul(arguments[1]);
    options.reuse_logs = std::string(arguments[2]) == "on";
    store objects(options);
    std::thread(accept_connections, std::ref(objects)).detach();
    int signal = 0;
    sigwait(&signals, &signal);
    objects.close_and_exit();
}
