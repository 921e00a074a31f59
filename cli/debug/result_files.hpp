#pragma once

#include <filesystem>
#include <string>

#include <partita/runtime/volume_port.hpp>

namespace partita::cli {

/// Copies the disks of a trial's machines into a directory. A machine can shut down several times,
/// and only its last disk counts. Programs would also see the directory, and a trial must not
/// depend on it. So the copies stay in a temporary folder until finish().
class result_files {
   public:
    /// Throws failure unless the directory is new or empty, and can be written.
    explicit result_files(std::filesystem::path directory);
    result_files(const result_files&) = delete;
    result_files& operator=(const result_files&) = delete;
    ~result_files();

    /// Replaces the earlier copy of the machine. A fork may call it. finish() reports its errors.
    void add(const std::string& machine, const volume_port&) const;
    /// Moves each copy to a folder with the name of its machine. `is_single`: to the directory
    /// itself. Throws failure.
    void finish(bool is_single) const;

   private:
    std::filesystem::path directory_;
    std::filesystem::path copies_;
    struct shared_problem;
    shared_problem* problem_ = nullptr;
};

}  // namespace partita::cli
