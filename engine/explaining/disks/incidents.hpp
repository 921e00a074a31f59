#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/runtime/file_log.hpp>
#include <partita/trials/run.hpp>

/// What the faults of a trial have done to its files. All of it is read from what the simulated
/// disk has stored, so it holds under either disk model. Calls are indices in file_log::calls.
namespace partita::engine {

/// In the order of their interest.
enum class damage_kind : std::uint8_t {
    torn,       ///< only a part of one write is in the file
    altered,    ///< the disk has ignored, flipped, misdirected or shortened one change, or
                ///< damaged a file at rest
    lost,       ///< the unsynced changes of one file's content, or one change of a name
    destroyed,  ///< one change has replaced durable bytes in an update that was not finished
    last,       ///< nothing is damaged, but the files are as this change has left them
};

struct disk_damage {
    damage_kind kind = damage_kind::lost;
    std::vector<std::size_t> calls{};     ///< ascending, and not empty
    std::vector<file_range> ranges{};     ///< of the file, that are concerned
    std::optional<std::size_t> reader{};  ///< the first call that can see the damage
    /// The reader asks for the very bytes or name. Otherwise it only uses the file or directory.
    bool is_read_exactly = false;
};

enum class incident_kind : std::uint8_t { power_loss, kill, error };

struct disk_incident {
    incident_kind kind = incident_kind::power_loss;
    node_id node;
    std::uint64_t event = 0;
    std::optional<std::size_t> job{};  ///< that is killed or gets the error
    /// The sites of the node from its boot or set-up to the incident, and then the files that a
    /// power loss has damaged at rest. Not empty.
    std::vector<std::size_t> sites{};
    /// The changes that are not wholly in the files afterwards. A write has the bytes that are not.
    std::map<std::size_t, std::vector<file_range>> missing{};
    std::vector<disk_damage> damages{};  ///< the most telling first
};

/// The last few before the violation, in order. Only a node with a disk event has any.
[[nodiscard]] std::vector<disk_incident> incidents_of(const file_log&, const outcome&);

/// The position in `sites` after the last sync that has passed its site without a fault, or 0.
[[nodiscard]] std::size_t after_last_sync(const file_log&, const disk_incident&);

/// The further name that a link or a rename gives to its file; otherwise null.
[[nodiscard]] const std::string* name_given_by(const disk_call&);

/// Whether the job starts on the node of the incident, and after it.
[[nodiscard]] bool follows(const logged_job&, const disk_incident&);

/// A job that follows one of the incidents and fails on its own: it is not a probe that succeeds
/// later, nor one that needs the running program of its node. Prefers the job of the violation.
[[nodiscard]] std::optional<std::size_t> failing_job(const file_log&, const outcome&,
                                                     const std::vector<disk_incident>&);

}  // namespace partita::engine
