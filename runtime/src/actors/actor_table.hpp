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
    /// False when the name is not that actor's.
    bool erase(std::uint64_t digest, const actor_cell*);

   private:
    struct entry {
        std::uint64_t digest = 0;  // 0: free; names have a bit that is set
        actor_cell* actor = nullptr;
    };
    std::array<entry, 3> few_{};
    digest_table<actor_cell*> many_;
};

/// Actors by spawn ordinal, from 1. Recent actors are indexed in a vector. Survivors move
/// periodically to a sorted list, so memory stays proportional to the number of live actors.
class cell_table {
   public:
    [[nodiscard]] std::uint64_t next_ordinal() const { return first_ + young_.size(); }
    void add(std::unique_ptr<actor_cell>);
    /// Null when there is none (any longer).
    [[nodiscard]] actor_cell* find(std::uint64_t ordinal) const {
        const std::uint64_t index = ordinal - first_;
        if (index < young_.size()) return young_[index].get();
        return old_.empty() ? nullptr : find_old(ordinal);
    }
    template <typename Condition>
    [[nodiscard]] actor_cell* find_if(const Condition& matches) const {
        for (const auto& each : young_) {
            if (each && matches(*each)) return each.get();
        }
        for (const auto& [ordinal, each] : old_) {
            if (each && matches(*each)) return each.get();
        }
        return nullptr;
    }
    void remove(std::uint64_t ordinal);
    /// Removes all, those of the highest ordinals last.
    void clear();

   private:
    static constexpr std::size_t young_max = 4'096;
    using old_cell = std::pair<std::uint64_t, std::unique_ptr<actor_cell>>;

    [[nodiscard]] actor_cell* find_old(std::uint64_t ordinal) const;
    void grow_old();

    std::uint64_t first_ = 1;  // ordinal of young_[0]
    boost::container::small_vector<std::unique_ptr<actor_cell>, 2> young_;
    std::vector<old_cell> old_;  // by ordinal; null: removed
    std::size_t young_alive_ = 0;
    std::size_t old_alive_ = 0;
};

/// The actors of one node object, by name or ordinal.
class actor_table {
   public:
    /// The prefix: all bits of its actors' addresses but the ordinal.
    explicit actor_table(std::uint64_t address_prefix) : prefix_(address_prefix) {}

    [[nodiscard]] actor_cell* find(actor_id actor) const {
        if (actor.is_named()) return names_.find(actor.local);
        if (actor.local - actor.ordinal() != prefix_) return nullptr;
        actor_cell* const cell = cells_.find(actor.ordinal());
        return cell != nullptr && cell->alive ? cell : nullptr;
    }
    /// Linear search.
    template <typename Condition>
    [[nodiscard]] actor_cell* find_if(const Condition& matches) const {
        return cells_.find_if(matches);
    }
    [[nodiscard]] std::uint64_t prefix() const { return prefix_; }

    /// The actor_id::local of the next actor.
    [[nodiscard]] std::uint64_t next_local() const { return prefix_ | cells_.next_ordinal(); }
    void add(std::unique_ptr<actor_cell> cell) { cells_.add(std::move(cell)); }
    void remove(const actor_cell& cell) { cells_.remove(cell.id.ordinal()); }
    void clear() { cells_.clear(); }

    void name(std::uint64_t digest, actor_cell& cell) { names_.put(digest, &cell); }
    /// Returns false if the actor has no name or lost it to another.
    bool forget_name(const actor_cell& cell) { return names_.erase(cell.name_digest, &cell); }

   private:
    std::uint64_t prefix_;
    name_table names_;
    cell_table cells_;
};

}  // namespace partita::detail
