#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/label_list.hpp>
#include <partita/schedules/schedule.hpp>

namespace partita::detail {

/// Sorts the sites of actors into classes: by the type of a message or a timer, or by the operation
/// and the file, and by whether they follow a restart. Nodes and numbers do not count.
class actor_sites {
   public:
    enum class phase : std::uint8_t {
        ordinary,
        recovery,       ///< among the first of a node that has restarted
        peer_recovery,  ///< among the first of another node since then
        unsynced,       ///< a change of a file that a crash has found unsynced
    };
    struct description {
        std::string_view sort;  ///< see fault_point::sites
        std::string event;      ///< `receive commit (restarted node)`
        bool is_after = false;  ///< the site follows the event
        actor_sites::phase phase = phase::ordinary;

        auto operator<=>(const description&) const = default;
    };
    struct occurrence {
        std::string_view label;
        std::size_t class_id = 0;  ///< counts from 0
        std::size_t index = 0;     ///< among the sites
    };

    /// The result refers to `sites`, which are from a trial of the schedule. The class of a site
    /// depends only on what precedes it, so a fault at the site does not change it.
    [[nodiscard]] std::vector<occurrence> classify(const schedule&, const label_list& sites);
    [[nodiscard]] const description& class_at(std::size_t id) const { return classes_.at(id); }
    [[nodiscard]] std::size_t size() const { return classes_.size(); }
    /// Whether sites were left out because there are too many classes.
    [[nodiscard]] bool has_overflowed() const { return has_overflowed_; }

   private:
    static constexpr std::size_t phases = static_cast<std::size_t>(phase::unsynced) + 1;

    /// The labels that differ only in their ordinal. Parsing each would cost as much as its trial.
    struct stem {
        bool has_class = false;
        bool is_message = false;
        bool is_at_disk = false;
        bool is_restart = false;
        std::array<std::optional<std::uint16_t>, phases> class_ids{};
        std::uint64_t trial = 0;        ///< the last one that had it
        std::uint64_t ordinal_max = 0;  ///< in that trial
        std::uint64_t restart = 0;      ///< the last one that it has followed
        std::uint32_t count_since_restart = 0;
    };

    [[nodiscard]] stem& stem_of(std::string_view label);
    [[nodiscard]] bool is_repeated(stem&, std::string_view label) const;
    [[nodiscard]] std::optional<std::uint16_t> class_of(stem&, std::string_view label, phase);

    std::map<std::uint64_t, stem> stems_;  // by their digests
    std::vector<description> classes_;
    std::map<description, std::uint16_t> ids_;
    std::uint64_t trials_ = 0;
    std::uint64_t restarts_ = 0;  // in all trials
    bool has_overflowed_ = false;
};

}  // namespace partita::detail
