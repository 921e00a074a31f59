#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// A monitor, link or subscription between an actor of this node and another actor.
struct actor_tie {
    actor_id own;
    actor_id other;
    std::uint64_t number = 0;  ///< of a monitor
    actor_id alias{};          ///< of a link: the address by which `other` knows `own`
    bool reliable = false;
    /// The watcher awaits the reply with this number and gets request_failed, not `down`.
    bool for_reply = false;
};

/// A set of ties, which may repeat. No operation looks at other ties than those that it returns.
/// Results are ordered by `own`, and then by the time of add().
class actor_ties {
   public:
    actor_ties();
    ~actor_ties();
    actor_ties(const actor_ties&) = delete;
    actor_ties& operator=(const actor_ties&) = delete;

    /// Selects the ties of `own`. A number counts only together with `other`.
    struct selection {
        actor_id own;
        std::optional<actor_id> other{};
        std::optional<std::uint64_t> number{};
    };

    void add(const actor_tie&);
    [[nodiscard]] std::vector<actor_tie> find(const selection&) const;
    /// Removes and returns them.
    std::vector<actor_tie> extract(const selection&);

    /// The ties whose `other` is on that node. Requires: it is not the node of `own`.
    [[nodiscard]] std::vector<actor_tie> find_on(node_id) const;
    [[nodiscard]] bool involves(node_id) const;

   private:
    struct tables;
    std::unique_ptr<tables> tables_;  // from the first tie on, which keeps a node small
};

}  // namespace partita::detail
