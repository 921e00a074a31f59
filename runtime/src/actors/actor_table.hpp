#pragma once

#include <array>
#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/text/digest_table.hpp>

#include "actors/actor_cell.hpp"

namespace partita::detail {

/// Actors by name digest. Nearly every message needs a lookup and most nodes have one or two names,
/// so the first few are searched inline. Larger sets use a hash table.
class name_table {
   public:
    [[nodiscard]] actor_cell* find(std::uint64_t digest) const {
        if (many_.size() != 0) [[unlikely]] {
            actor_cell* const* const slot = many_.find(digest);
            return slot != nullptr ? *slot : nullptr;
        }
        for (const entry& each : few_) {
            if (each.digest == digest) return each.actor;
        }
        return nullptr;
    }
    /// A name that is taken passes to the new actor.
    void put(std::uint64_t digest, actor_cell*);
    /// Returns false if the actor has no name or lost it to another.
    bool erase(const actor_cell&);

   private:
    struct entry {
        std::uint64_t digest = 0;  // 0: free; names have a bit that is set
        actor_cell* actor = nullptr;
    };
    std::array<entry, 3> few_{};
    digest_table<actor_cell*> many_;
};

/// The actors of one node object, by name or by spawn ordinal (from 1). Young actors are indexed in
/// a vector. Survivors move periodically to a sorted list, so memory stays proportional to the
/// number of live actors.
class actor_table {
   public:
    explicit actor_table(std::uint64_t prefix) : prefix_(prefix) {}

    /// All bits of the actors' addresses but the ordinal.
    [[nodiscard]] std::uint64_t prefix() const { return prefix_; }
    /// The actor_id::local of the next actor.
    [[nodiscard]] std::uint64_t next_local() const { return prefix_ | (first_ + young_.size()); }
    [[nodiscard]] actor_cell* find(actor_id actor) const {
        if (actor.is_named()) return names.find(actor.local);
        actor_cell* const cell = find_spawned(actor);
        return cell != nullptr && cell->alive ? cell : nullptr;
    }
    /// Not by name. Also finds an actor that has ended, until it is removed.
    [[nodiscard]] actor_cell* find_spawned(actor_id actor) const {
        if (actor.local - actor.ordinal() != prefix_) return nullptr;
        const std::uint64_t index = actor.ordinal() - first_;
        return index < young_.size() ? young_[index].get() : find_old(actor.ordinal());
    }
    /// The actor on whose fiber the caller runs, or null.
    [[nodiscard]] fiber_cell* running_fiber() const;
    void add(std::unique_ptr<actor_cell>);
    void remove(std::uint64_t ordinal);
    /// Removes all, those of the highest ordinals last.
    void clear();

    name_table names;

   private:
    static constexpr std::size_t young_max = 4'096;
    using old_cell = std::pair<std::uint64_t, std::unique_ptr<actor_cell>>;

    [[nodiscard]] actor_cell* find_old(std::uint64_t ordinal) const;
    void promote_young();

    std::uint64_t prefix_;
    std::uint64_t first_ = 1;  // ordinal of young_[0]
    boost::container::small_vector<std::unique_ptr<actor_cell>, 2> young_;
    std::vector<old_cell> old_;  // by ordinal; null: removed
    std::size_t young_alive_ = 0;
    std::size_t old_alive_ = 0;
};

}  // namespace partita::detail
