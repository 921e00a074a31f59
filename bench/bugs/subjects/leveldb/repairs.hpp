// Functions for the edits in subject.toml that repair defects of LevelDB.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <string>

#include <db/log_reader.h>
#include <db/log_writer.h>
#include <leveldb/env.h>

namespace repairs {

struct memory_file : leveldb::WritableFile {
    leveldb::Status Append(const leveldb::Slice& data) override {
        bytes.append(data.data(), data.size());
        return {};
    }
    leveldb::Status Close() override { return {}; }
    leveldb::Status Flush() override { return {}; }
    leveldb::Status Sync() override { return {}; }

    std::string bytes;
};

/// Whether a log or manifest has only complete records: encoding them again gives the same size.
inline bool is_whole(leveldb::Env* environment, const std::string& path) {
    leveldb::SequentialFile* file = nullptr;
    if (!environment->NewSequentialFile(path, &file).ok()) return false;
    leveldb::log::Reader reader(file, nullptr, true, 0);
    memory_file copy;
    leveldb::log::Writer writer(&copy);
    std::string buffer;
    for (leveldb::Slice record; reader.ReadRecord(&record, &buffer);) writer.AddRecord(record);
    delete file;
    uint64_t size = 0;
    return environment->GetFileSize(path, &size).ok() && size == copy.bytes.size();
}

/// Writes the file over itself first, because Linux does not retry the writes of a failed sync.
inline bool make_durable(leveldb::Env* environment, const std::string& path) {
    std::string bytes;
    if (!leveldb::ReadFileToString(environment, path, &bytes).ok()) return false;
    const int file = open(path.c_str(), O_WRONLY);
    if (file < 0) return false;
    const ssize_t size = write(file, bytes.data(), bytes.size());
    const bool is_durable = size == static_cast<ssize_t>(bytes.size()) && fsync(file) == 0;
    close(file);
    return is_durable;
}

inline leveldb::Status sync_directory(const std::string& path) {
    const int directory = open(path.c_str(), O_RDONLY);
    if (directory < 0) return leveldb::Status::IOError(path, "cannot be opened");
    const bool is_durable = fsync(directory) == 0;
    close(directory);
    return is_durable ? leveldb::Status() : leveldb::Status::IOError(path, "cannot be synced");
}

}  // namespace repairs
