#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <engine/explaining/disks/disk_story.hpp>
#include <engine/explaining/disks/injection.hpp>

/// The README, the scripts and the lists of the folder for a maintainer.
namespace partita::cli {

/// The jobs that run on the files that an incident has left. They are indices in file_log::jobs.
struct aftermath {
    disk_incident incident;
    std::size_t first_job = 0;              ///< it sees these files
    std::vector<std::size_t> recoveries{};  ///< they change the files and succeed, before `check`
    std::size_t check = 0;
    bool fails = false;  ///< otherwise `check` is the node's program, and its answers are wrong
};

/// A kill or an error that strace can inject.
struct reproduction {
    injection fault;
    logged_job job;  ///< that gets the fault
    /// The check reads what that job has printed, and so gets the output of the real run.
    bool checks_output = false;
};

struct folder_facts {
    const disk_story& story;  ///< has a log
    const name_map& hosts;
    std::string because;  ///< the explanation of the violation
    cli::aftermath aftermath;
    std::optional<cli::reproduction> reproduction{};
    std::string no_reproduction{};  ///< the reason
    bool has_outside_files = false;
    bool is_posix = false;  ///< the disk model
};

/// By their names in the folder. Those that end in `.sh` are scripts.
[[nodiscard]] std::map<std::string, std::string> folder_texts(const folder_facts&);

}  // namespace partita::cli
