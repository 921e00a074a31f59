#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/volume_port.hpp>

/// What the programs of a trial do with their files, in bytes. Only a trial that is being explained
/// records this. The recording changes neither its sites nor its trace. Paths are relative to the
/// working directory if they lie below it, and otherwise absolute.
namespace partita {

struct file_range {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;

    [[nodiscard]] std::uint64_t size() const { return end - begin; }
};
PARTITA_MESSAGE(file_range, begin, end)

/// Those up to `sync` are sites.
enum class file_action : std::uint8_t {
    create,
    link,
    rename,
    remove,
    write,
    punch,
    resize,
    rest,  ///< no call: a fault damages the file while its node has no power
    sync,
    read,
    map,
    look_up,
    list
};

/// What a fault has done to a site.
enum class call_fault : std::uint8_t {
    none,
    not_done,  ///< the node has lost power first
    cut,       ///< SIGKILL has ended the write after disk_call::done_bytes
    failed,
    full,     ///< a write may have written disk_call::done_bytes
    ignored,  ///< it has reported success, and done nothing
    flipped,
    misdirected,
    // Of a file at rest. disk_call::range has the bytes that they concern.
    truncated,
    reverted,
    spoiled
};

/// The system call that has caused a disk_call. A store through a mapping has none.
struct call_origin {
    std::uint64_t serial = 0;  ///< within one boot; a system call can cause several entries
    std::string system_call{};
    std::string argument{};  ///< of a look-up: the path as the program has passed it
    std::string program{};
    std::int32_t process = 0;
    std::int32_t thread = 0;
    std::uint64_t job = 0;    ///< index in file_log::jobs
    std::uint64_t stack = 0;  ///< index in file_log::stacks
    /// Of an asynchronous operation: the serial that the next call had when it was submitted.
    std::optional<std::uint64_t> submission{};
};
PARTITA_MESSAGE(call_origin, serial, system_call, argument, program, process, thread, job, stack,
                submission)

struct disk_call {
    node_id node;
    std::uint64_t event = 0;  ///< of its site; without a site, the last event before it
    file_action action = file_action::read;
    std::string label{};     ///< of its site: `write db #3`
    std::string path{};      ///< at that time; empty for a sync of the whole disk
    std::string new_path{};  ///< of a rename
    inode_number file = 0;
    inode_number directory = 0;  ///< whose sync covers a change of a name
    /// That it asks for. For a resize, the bytes between the old and the new size.
    file_range range{};
    std::uint64_t old_size = 0;       ///< of the file
    std::uint64_t done_bytes = 0;     ///< read or written; 1 for a look-up that finds its file
    std::uint64_t durable_bytes = 0;  ///< that it overwrites, cuts off, removes or replaces
    call_fault fault = call_fault::none;
    std::uint64_t faulty_offset = 0;  ///< of the flipped bit, or where a misdirected write lands
    std::optional<call_origin> origin{};

    // What happens to a change later.
    /// The last event at the time when a power loss or a failed sync finds it unsynced; 0: never.
    std::uint64_t unsynced_at = 0;
    bool is_stored = false;  ///< all or a part of it has reached the disk
    /// The bytes of the disk that it has set. Whole sectors include the bytes of earlier writes.
    std::vector<file_range> stored{};

    [[nodiscard]] bool is_site() const { return action <= file_action::sync; }
    [[nodiscard]] bool changes_name() const { return action <= file_action::remove; }
    [[nodiscard]] bool truncates() const {
        return action == file_action::resize && range.begin < old_size;
    }
};
PARTITA_MESSAGE(disk_call, node, event, action, label, path, new_path, file, directory, range,
                old_size, done_bytes, durable_bytes, fault, faulty_offset, origin, unsynced_at,
                is_stored, stored)

/// A command that a machine has started. The texts are cut at 1 MiB.
struct logged_job {
    node_id node;
    std::vector<std::string> words{};  ///< may begin with `NAME=value`
    bool is_program = false;           ///< of its node, which `kill` ends
    std::uint64_t start_event = 0;     ///< the last event before it
    std::uint64_t end_event = 0;       ///< the same; valid if it has a status
    std::optional<std::int32_t> status{};
    bool is_ended_by_fault = false;
    std::string input{};
    std::string output{};   ///< standard output
    std::string printed{};  ///< both streams
};
PARTITA_MESSAGE(logged_job, node, words, is_program, start_event, end_event, status,
                is_ended_by_fault, input, output, printed)

struct file_log {
    std::vector<disk_call> calls;  ///< in order
    /// The program's own functions, innermost first: `save (shop.c:12)`. May be empty.
    std::vector<std::vector<std::string>> stacks;
    std::vector<logged_job> jobs;
};
PARTITA_MESSAGE(file_log, calls, stacks, jobs)

/// An fsync that the program does not call. It takes no time and has no site.
struct added_sync {
    node_id node;
    std::string after;  ///< the label of a site
    inode_number inode = 0;
};

/// Shared by the volumes and machines of one trial. Its owner attaches it to each volume.
struct file_recording {
    static constexpr std::size_t calls_max = 200'000;

    // Set by the owner.
    std::uint64_t events = 0;          ///< of the trace so far
    std::set<node_id> logged_nodes{};  ///< the others log only their jobs
    std::vector<added_sync> added_syncs{};
    /// Added to the time for which each machine has been up. glibc derives temporary names from it.
    std::chrono::nanoseconds added_uptime{0};
    /// Called before a job starts, with its index. May be empty.
    std::function<void(std::size_t job, const volume_port&)> at_job{};

    file_log log{};
    /// The real working directory of the logged nodes, and the paths in it that they have used.
    std::string directory{};
    std::set<std::string> inputs{};
    std::optional<call_origin> origin{};  ///< of the request that a volume gets next

    [[nodiscard]] bool is_full() const { return log.calls.size() >= calls_max; }
};

/// A volume_port of the simulator also has this type.
class recorded_volume {
   public:
    /// The recording must outlive the volume. It stays attached after a power loss.
    virtual void attach(file_recording&) = 0;
    /// Null unless one is attached.
    [[nodiscard]] virtual file_recording* recording() const = 0;

   protected:
    ~recorded_volume() = default;
};

}  // namespace partita
