#pragma once

#include <list>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <protocol/container_records.hpp>
#include <protocol/machine_records.hpp>

#include "../base/abi.hpp"

namespace partita::guest {

// The figures about memory that programs see are constant.
inline constexpr long memory_bytes = 4L << 30;
inline constexpr long free_memory_bytes = 3L << 30;
inline constexpr long resident_bytes = 32 << 20;  ///< of each process
inline constexpr long clock_tick = 10 * millisecond;
inline constexpr std::string_view kernel_release = "5.10.0";
inline constexpr std::string_view kernel_version = "#1 SMP Partita";

struct known_host {
    std::vector<std::string> names;         ///< its own, and then its aliases
    std::vector<std::string> docker_names;  ///< which /etc/hosts lacks
    std::uint32_t address = 0;              ///< IPv4
    bool may_move = false;                  ///< see protocol::add_host
    bool has_moved = false;                 ///< a later host has its names
};

/// See protocol::add_mount.
struct mount_point : protocol::add_mount {
    std::string path;
    std::string origin;
    std::string inner_path;
    dev_t device = 0;
};

/// What a machine from an image has in addition.
struct container_settings : protocol::configure_container {
    std::string working_directory;
    std::vector<unsigned> groups;  ///< supplementary
    std::vector<protocol::set_limit> limits;
    std::list<mount_point> mounts;
};

/// What the simulator has configured.
struct machine_settings {
    std::string real_home;  ///< the directory that protocol::working_directory shows
    /// Of each job, unless the machine has an image.
    std::string start_directory{protocol::working_directory};
    std::vector<known_host> hosts;  ///< numbered from 1
    std::size_t own_host = 0;       ///< from 1; 0 if the node has no network
    std::optional<container_settings> container;
    std::string host_name = "localhost";
    /// The user and group of each job. Unless that is root, it owns all files of the real machine,
    /// so that a server can use its usual directories. Root sees their real owners, except that the
    /// files of `real_user` are its own.
    unsigned user = 0;
    unsigned group = 0;
    unsigned real_user = 0;
    std::uint64_t listing_seed = 0;  ///< selects the order of directory entries
    /// What programs see. One thread runs at a time in any case.
    unsigned processors = 1;
    long hang_time = 0;         ///< real processor time without a system call
    bool is_patient = false;    ///< a loop that may be finite gets all that time
    long memory_bytes_max = 0;  ///< 0: memory is not measured
    bool is_debugged = false;
    bool has_async_io = false;
    bool has_ipv6_localhost = false;
    bool has_real_directory = false;   ///< see protocol::configure
    bool has_docker_resolver = false;  ///< see protocol::docker_rules
    bool refuses_rings = false;
    bool has_selection = false;
    std::string selection;  ///< empty until a program has asked for it
    bool has_report_symbols = true;
    bool has_work_time = false;
    bool controls_instructions = true;  ///< see sites/uncontrolled.hpp
    /// A program has read random bytes, the date, or a directory whose order follows the seed.
    bool uses_chance = false;
    bool traces_calls = false;
    std::uint64_t clock_reads = 0;  ///< see protocol::call_ended
    bool reports_limits = false;
};
machine_settings& machine();
/// Whether the absolute path is the directory or lies below it.
bool is_within(std::string_view path, std::string_view directory);
/// The innermost mount that has the absolute path. Null on a machine without an image.
const mount_point* mount_at(std::string_view path);
/// The part of the path below the mount: empty, or it begins with a slash.
std::string_view path_below(const mount_point&, std::string_view path);
/// The file of the real machine that an absolute path without links shows.
std::string real_path(std::string_view path);

/// A bit for each processor.
inline unsigned long processor_mask() { return ~0UL >> (64 - machine().processors); }

/// The node's random numbers, which programs can observe.
std::uint64_t next_random();
/// Those of its processor. Their use does not change the others.
std::uint64_t next_hardware_random();
void fill_random(std::span<char>);
void seed_random(std::uint64_t);

}  // namespace partita::guest
