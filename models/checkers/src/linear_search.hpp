#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <partita/checkers/linearizability.hpp>

#include "value_numbers.hpp"

namespace partita::detail {

using numbered_objects = std::vector<std::unique_ptr<numbered_object>>;

/// State shared by the searches of one check.
struct search_context {
    const model_family& family;
    kept_order order = kept_order::real_time;
    const client_history& history;
    const search_options& options;
    numbered_objects& objects;
    std::size_t bytes_max = 0;
};

/// One operation as input to a search.
struct operation_constraint {
    std::size_t index = 0;     ///< in the history
    std::uint32_t object = 0;  ///< index in search_context::objects
    std::uint32_t number = 0;  ///< in its object
    std::uint32_t lane = 0;    ///< order is kept within a lane
    std::uint64_t invoked = 0;
    std::uint64_t responded = client_operation::never;
    bool required = true;          ///< false: of unknown outcome
    std::uint32_t only_at = none;  ///< if set, it takes effect only in this state
    /// Never takes effect; the search records the states in which it was tried.
    bool blocked = false;
    /// Left out of the search. In a prefix that ends before its response, its outcome is unknown.
    bool failed = false;
    const std::vector<std::uint32_t>* never_at = nullptr;  ///< states where it takes no effect
};
using operation_constraints = std::vector<operation_constraint>;

struct search_operation {
    operation_constraint claim;
    numbered_object* states = nullptr;
    std::uint32_t object = 0;  ///< index in search_problem::objects
    std::uint32_t group = 0;   ///< only for an operation of unknown outcome
    bool read_only = false;
    bool leads_anywhere = false;
    bool unseen = false;               ///< skipped: no operation needs its effect
    std::uint32_t before = none;       ///< the state that it requires, if there is only one
    std::uint32_t after = none;        ///< the state that it results in, if there is only one
    std::uint32_t needs = none;        ///< index of `before` in search_problem::watched
    std::uint32_t produced_begin = 0;  ///< in search_problem::produced
    std::uint32_t produced_end = 0;
    std::uint64_t mark = 0;  ///< for hashes of sets of operations
};

/// A state of an object that some operation needs: how many required operations still need it, and
/// how many operations can still lead to it.
struct watched_state {
    std::uint32_t object = 0;
    std::uint32_t state = 0;
    std::uint32_t needed = 0;
    std::uint32_t producers = 0;
};

/// The operations of a search.
/// Invariant: `operations` holds the required ones in order of invocation, then group by group the
/// others.
struct search_problem {
    std::vector<search_operation> operations;
    std::size_t required = 0;
    std::uint32_t lanes = 1;
    std::vector<numbered_object*> objects;
    std::vector<std::uint32_t> groups;  ///< where each group begins in `operations`; then the end

    std::vector<watched_state> watched;
    std::vector<std::uint32_t> produced;                     ///< indices into `watched`
    std::vector<std::vector<std::uint32_t>> watch_of_state;  ///< by object and state
    std::vector<std::uint32_t> anywhere;                     ///< leads_anywhere count, by object

    [[nodiscard]] std::uint32_t watch_of(std::uint32_t object, std::uint32_t state) const {
        const auto& watches = watch_of_state[object];
        return state < watches.size() ? watches[state] : none;
    }
};

/// The visited configurations: sets of operations with the resulting states, compared exactly. An
/// entry ends with counts of operations of unknown outcome.
class search_memo {
   public:
    enum class answer : std::uint8_t { fresh, visited, full };

    /// With `match_smaller`, a stored entry that differs only by smaller counts also matches, and
    /// `hash` must not depend on the counts. Adds the number of entries compared to `steps`.
    answer add(std::uint64_t hash, const std::vector<std::uint32_t>& entry, std::size_t counts,
               bool match_smaller, std::size_t bytes_max, std::uint64_t& steps);

    [[nodiscard]] std::size_t bytes() const {
        return slots_.capacity() * sizeof(slot) + words_.capacity() * sizeof(std::uint32_t);
    }

   private:
    /// The entries of one hash: a list through `words_`.
    struct slot {
        std::uint64_t hash = 0;
        std::uint32_t first = 0;  // 1 + index in words_; 0: free
    };

    slot& slot_of(std::uint64_t hash);
    [[nodiscard]] bool contains(const slot&, const std::vector<std::uint32_t>& entry,
                                std::size_t counts, bool match_smaller, std::uint64_t& steps) const;
    bool reserve(std::size_t words, std::size_t bytes_max);

    std::vector<slot> slots_;  // open addressing, a power of two, at most half full
    std::size_t used_ = 0;
    std::vector<std::uint32_t> words_;  // next entry, size, the entry's words
};

enum class search_end : std::uint8_t { running, found, impossible, no_memory };

/// Looks for an order of operations that the model allows, depth first. It can be run in slices.
class linear_search {
   public:
    linear_search(const search_context&, const operation_constraints&, const search_reductions&);

    /// Lets the only object begin in any of these states. Requires: no observations, because they
    /// assume the initial state; the search has not run; `states` outlives it.
    void begin_in_any(std::span<const std::uint32_t> states) { first_states_ = states; }

    /// Continues the search for about `steps` model steps.
    search_end run(std::uint64_t steps, std::size_t bytes_max);

    [[nodiscard]] std::uint64_t steps() const { return steps_; }
    [[nodiscard]] std::size_t bytes() const { return memo_.bytes() + object_bytes_; }
    /// After `found`: indices into the history.
    [[nodiscard]] std::vector<std::size_t> order() const;
    /// The latest response position that the search reached. The prefix before it has a legal
    /// order. Valid for problems with one lane.
    [[nodiscard]] std::uint64_t reached() const { return reached_; }
    /// The states in which a blocked operation was tried, in order of first occurrence.
    [[nodiscard]] const std::vector<std::uint32_t>& tried_in() const { return tried_in_; }
    [[nodiscard]] const search_problem& problem() const { return problem_; }

   private:
    /// Undo record of an applied operation.
    struct undo_record {
        std::uint32_t operation = 0;
        std::uint32_t state = 0;
        std::uint32_t last = 0;
    };
    /// One node of the search: what led to it, and which candidates are left to try.
    struct frame {
        std::size_t taken_before = 0;
        std::size_t first = 0;
        std::size_t next = 0;
        std::size_t end = 0;
    };

    void link_lanes();
    [[nodiscard]] std::uint64_t bound(std::uint32_t lane) const;

    search_end enter_first_state();
    search_end enter(std::size_t taken_before);
    void scan(std::uint32_t lane);
    void add_unknown();
    void sort_candidates(std::size_t first);
    search_memo::answer memoize();

    bool take(std::uint32_t operation);
    void set_state(const search_operation&, std::uint32_t next);
    void apply(std::uint32_t operation, std::uint32_t next);
    void undo_to(std::size_t count_left);
    void unlink(std::uint32_t operation);
    void relink(std::uint32_t operation);
    void count(const search_operation&, std::uint32_t delta);
    [[nodiscard]] bool makes_unreachable(const search_operation&, std::uint32_t old_state) const;
    [[nodiscard]] bool is_unreachable(std::uint32_t watch) const;

    search_problem problem_;
    search_reductions reductions_;
    std::uint64_t steps_ = 0;
    std::uint64_t reached_ = 0;
    std::size_t bytes_max_ = 0;
    std::size_t object_bytes_ = 0;
    bool started_ = false;
    std::span<const std::uint32_t> first_states_;  // that are still to be tried
    std::vector<std::uint32_t> tried_in_;

    // The required operations not yet taken, lane by lane: rings in order of invocation and of
    // response. The entries from index problem_.required are the heads of the lanes.
    struct links {
        std::uint32_t previous = 0;
        std::uint32_t next = 0;
    };
    std::vector<links> by_invocation_;
    std::vector<links> by_response_;

    std::size_t remaining_ = 0;          // required operations
    std::vector<std::uint32_t> states_;  // current state, by object
    std::vector<std::uint32_t> used_;    // operations taken, by group
    std::vector<std::uint32_t> set_;     // bits of the required operations taken
    std::uint32_t last_ = 0;             // one more than the highest bit that is set in set_
    std::uint64_t hash_ = 0;
    std::vector<undo_record> order_;
    std::vector<frame> frames_;
    std::vector<std::uint32_t> candidates_;  // of all frames
    std::vector<std::uint32_t> entry_;       // scratch buffer for memo lookups
    search_memo memo_;
};

}  // namespace partita::detail
