#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <engine/explaining/disks/incidents.hpp>
#include <engine/explaining/disks/missing_syncs.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/power_loss.hpp>

/// Explains in bytes what the faults of a trial have done to its files. All texts are legible().
namespace partita::engine {

/// The indices of an incident, and of one of its damages.
struct damage_index {
    std::size_t incident = 0;
    std::size_t damage = 0;
};

struct disk_story {
    std::optional<file_log> log{};  ///< nullopt: unknown, and then there are no incidents
    std::vector<disk_incident> incidents{};
    std::vector<missing_sync> missing_syncs{};
    power_loss_need power_loss{power_loss_role::no_crash};
    std::vector<damage_index> findings{};  ///< the few damages that it describes, in order
    /// An experiment, or a command that fails on the files alone, shows that the disk is the cause.
    bool is_conclusive = false;

    [[nodiscard]] const disk_damage& operator[](damage_index index) const {
        return incidents[index.incident].damages[index.damage];
    }
};

/// `files` is the result of file_log_of(). For a violation, runs the trial with kills and with
/// further syncs. The story is empty unless has_program_disks().
[[nodiscard]] disk_story disk_story_of(const application&, const schedule&, const outcome&,
                                       std::optional<file_log> files, const isolation_options&);

[[nodiscard]] std::vector<std::string> disk_paragraphs(const disk_story&, const name_map& hosts);

/// The paragraph that names the missing syncs, or nothing.
[[nodiscard]] std::string missing_sync_text(const disk_story&, const name_map& hosts);

/// The change that stands for a damage: the one after which a sync is missing, or its first write.
[[nodiscard]] std::size_t principal_call(const disk_story&, const disk_damage&);

/// The changes and the readers of the findings, and the calls next to the missing syncs. Ascending.
[[nodiscard]] std::vector<std::size_t> telling_calls(const disk_story&);

/// `sqlite3 on db`.
[[nodiscard]] std::string subject_text(const disk_call&, const name_map& hosts);

/// The JSON of the findings and the missing syncs. Requires: the story has a log.
[[nodiscard]] std::string disk_story_json(const disk_story&, const name_map& hosts);

}  // namespace partita::engine
