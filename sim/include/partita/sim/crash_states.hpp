#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/volume_port.hpp>

/// The states in which a kill or a power loss can leave a simulated disk; see
/// docs/programs/crash-test.md. They are computed by repeating the recorded requests of a trial on
/// copies of that disk.
namespace partita {

class log_cursor;
struct disk_log;

/// From now on, the timers of ext4 make a change only expected: it survives a power loss unless it
/// is withheld. Requires: the volume is simulated.
void distrust_timers(volume_port&);

/// What a machine has done to its disk, and what it has printed, during a part of a trial.
///
/// A *point* is a place in the recording that a schedule can name: before a disk operation, or a
/// moment that the caller adds.
class disk_recording {
   public:
    /// Begins with the present state. Requires: the volume is simulated and mounted.
    explicit disk_recording(volume_port&);

    void add_output(std::string_view bytes);
    /// The machine has changed something that survives a kill, but is not on the disk.
    void add_memory_change();
    /// The machine can store through a shared mapping. A kill leaves even stores that are undone
    /// before the disk learns of them.
    void add_shared_stores();
    /// Adds a point, unless nothing has happened since the last one. `site` is its label without
    /// the node, such as `after n1 at timer retry #1`. Requires: the machine is still up.
    void add_moment(std::string site);
    /// Adds a last point, at which no program runs, and ends the recording.
    void finish(std::string site);

    [[nodiscard]] const std::string& output() const;
    [[nodiscard]] const disk_log& log() const { return *log_; }

   private:
    std::shared_ptr<disk_log> log_;  // shared with the volume
};

/// Consecutive sectors of consecutive changes, as positions that only this library interprets.
struct kept_range {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    auto operator<=>(const kept_range&) const = default;
};

/// Sorted and disjoint.
using kept_selection = std::vector<kept_range>;

/// What a power loss does to the unsynced changes. Each member stands for the lines of one verb.
struct loss_choice {
    kept_selection kept{};
    kept_selection withheld{};  ///< whole changes
    kept_selection data{};
    std::map<std::uint64_t, std::uint64_t> sizes{};  ///< by the number of the change

    /// Whether `keep` alone describes it.
    [[nodiscard]] bool is_ordered() const {
        return withheld.empty() && data.empty() && sizes.empty();
    }
};

enum class crash_kind : std::uint8_t {
    kill_after,   ///< the operation of the point
    kill_before,  ///< the same, or at a moment
    kill_within,  ///< a write
    power_loss,
};

/// One way to reach a state.
struct crash_recipe {
    crash_kind kind = crash_kind::power_loss;
    std::size_t point = 0;
    std::uint64_t pages = 0;       ///< kill_within: how many are written
    loss_choice loss{};            ///< power_loss
    std::size_t kept_changes = 0;  ///< how many changes that keeps

    /// Less is easier to accept and to read.
    [[nodiscard]] std::pair<bool, std::size_t> weight() const {
        return {!loss.is_ordered(), kept_changes};
    }
};

/// The order in which states are worth trying.
enum class state_rank : std::uint8_t {
    torn_overwrite,   ///< durable data is half overwritten
    overwrite,        ///< some overwrites of durable data have happened, and others have not
    basic,            ///< a kill between operations, or all unsynced changes are lost
    other_overwrite,  ///< further ways to tear and combine overwrites
    other,
    unordered,  ///< further ways in which sizes and data can overtake each other
};

/// A distinct state. It has at least one recipe, and each is the simplest of its sort.
struct disk_state {
    std::uint64_t files = 0;   ///< a digest of names, links, modes, owners and content; no times
    std::uint64_t output = 0;  ///< a digest of what had been printed
    state_rank rank = state_rank::other;
    std::optional<crash_recipe> kill{};
    std::optional<crash_recipe> power_loss{};
    /// The kill also leaves what the disk does not have: stores through mappings, or files in
    /// memory. So only its trial has the state, and `files` is unique in its listing.
    bool needs_trial = false;

    /// The milder one.
    [[nodiscard]] const crash_recipe& recipe() const { return kill ? *kill : power_loss.value(); }
};

struct listing_options {
    bool compares_output = true;  ///< false: states with equal files are equal
    /// Of one point. Beyond that, only patterns of kept changes are listed.
    std::uint64_t states_per_point_max = 0;
    std::function<bool()> must_stop{};  ///< called often; may be null
};

struct state_listing {
    std::vector<disk_state> states;  ///< by rank, then by time
    std::size_t points = 0;
    std::size_t cut_points = 0;  ///< that have more states than are listed
    std::size_t cut_kills = 0;   ///< that need a trial, and are too many
    double unlisted_max = 0;     ///< an upper bound of the states of both; may be infinite
    bool has_stopped = false;    ///< because of must_stop; then `unlisted_max` is no bound
};

[[nodiscard]] state_listing list_states(const disk_recording&, const listing_options&);

/// A disk operation of a recording.
struct recorded_operation {
    std::string site;  ///< without the node: `at write db #3`
    disk_verb verb = disk_verb::write;
    bool can_be_short = false;  ///< a write of several pages
};

/// A rename or a link, by the paths of its directories. They are relative to the volume's home.
struct recorded_move {
    std::string from;
    std::string to;
    auto operator<=>(const recorded_move&) const = default;
};

/// What a schedule must contain for a recipe.
struct crash_plan {
    /// `keep`, `withhold`, `keep_data` or `keep_size`.
    struct detail {
        std::string verb;
        std::string site;
        std::vector<std::string> arguments{};
    };
    std::string site;
    std::optional<disk_verb> verb{};  ///< unless the site is a moment
    bool can_be_cut = false;          ///< it is a write that a kill can cut short
    std::vector<detail> details{};
};

/// Repeats a recording, which must outlive this. Ascending points cost one pass in total.
class crash_replay {
   public:
    explicit crash_replay(const disk_recording&);
    crash_replay(crash_replay&&) noexcept;
    crash_replay& operator=(crash_replay&&) noexcept;
    ~crash_replay();

    [[nodiscard]] std::vector<recorded_operation> operations();
    /// Those between two directories.
    [[nodiscard]] std::set<recorded_move> moves();
    [[nodiscard]] crash_plan plan_of(const crash_recipe&);
    /// Gives a simulated volume that is not mounted the files of the state. They are durable.
    void restore(const crash_recipe&, volume_port& target);
    [[nodiscard]] std::string_view output_of(const crash_recipe&) const;
    [[nodiscard]] time_point time_of(const crash_recipe&) const;

   private:
    std::unique_ptr<log_cursor> cursor_;
};

}  // namespace partita
