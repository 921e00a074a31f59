#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <partita/processes/inspection.hpp>

namespace partita::cli {

struct gdb_options {
    std::optional<std::string> socket;  ///< waits there for a debugger instead of starting gdb
    std::vector<std::string> commands;  ///< that gdb runs first
    bool is_batch = false;              ///< gdb exits after them
};

/// Gets a debugger connected, and waits for the end of a gdb that it has started.
class gdb_launcher {
   public:
    /// `project` is the real working directory of the programs. Throws failure.
    gdb_launcher(gdb_options, std::filesystem::path project);
    gdb_launcher(const gdb_launcher&) = delete;
    gdb_launcher& operator=(const gdb_launcher&) = delete;
    ~gdb_launcher();

    /// Returns the connected socket. Throws failure. Call once.
    [[nodiscard]] int connect(const inspected_process&);

   private:
    void start_gdb(const inspected_process&);

    gdb_options options_;
    std::filesystem::path project_;
    std::string private_directory_;  // of the socket, unless the user has named one
    std::string path_;               // empty until the socket exists
    int listener_ = -1;
    int gdb_ = 0;
};

}  // namespace partita::cli
