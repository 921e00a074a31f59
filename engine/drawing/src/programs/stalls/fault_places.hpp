#pragma once

#include <list>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <engine/editing/place_table.hpp>

namespace partita::detail {

/// The places for stalls in trials with faults, such as the code of an election or a recovery.
/// The output depends only on the sequence of calls.
class fault_places {
   public:
    /// By node.
    using node_tables = std::map<std::string, place_table>;

    /// Takes the survey of a schedule with faults. `usual` has the places of undisturbed trials.
    void add(schedule, std::span<const place_visits>, const node_tables& usual);

    [[nodiscard]] bool empty() const { return surveys_.empty(); }
    /// Whether some code that only a fault reaches has had few trials.
    [[nodiscard]] bool has_new_code() const;

    struct choice {
        const partita::schedule& schedule;
        const place_table& places;  ///< of one node; not empty
    };
    /// Valid until the next add(). Requires: not empty().
    [[nodiscard]] choice take_turn();

   private:
    struct survey {
        partita::schedule schedule;
        node_tables only_after_fault{};  ///< the places that no undisturbed trial has
        node_tables repeated{};          ///< the visits of other places beyond the usual ones
        node_tables all{};
        std::uint64_t new_places = 0;  ///< of the first kind, which no earlier survey had either
        std::uint64_t turns = 0;

        /// Whether those places have had few turns.
        [[nodiscard]] bool is_new() const;
    };
    [[nodiscard]] static std::uint64_t weight_of(const survey&);

    std::list<survey> surveys_;
    std::set<std::pair<std::string, std::string>> places_;  // nodes and places of the first kind
};

}  // namespace partita::detail
