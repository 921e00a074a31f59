#pragma once

#include "abi.hpp"

// The guest kernel's memory. Everything from `new` is shared by all processes of the node. Global
// variables are not: each real process has its own copy.
namespace partita::guest {

/// Call before the first allocation.
void create_heap();
/// Chooses whether a real fork shares the heap or gets a copy.
void share_heap(bool shared);

// A fork of a snapshot with several real processes needs one new heap for all of them.

/// Returns a real descriptor of a copy of the heap.
long copy_heap();
/// Makes the copy available to the next real fork of this process.
void offer_heap(long copy);
/// Call after that fork. The child changes to the copy.
void settle_heap(bool is_child);

/// Returns the shared pointer-sized slot of a global variable. It is null at first.
void*& shared_slot(const void* variable);

/// A global variable whose value all processes share. It is constructed at its first use:
///
///     constinit shared_state<lock_table> locks;
template <typename State>
class shared_state {
   public:
    State* operator->() {
        if (state_ == nullptr) [[unlikely]] {
            void*& slot = shared_slot(this);
            if (slot == nullptr) slot = new State();
            state_ = static_cast<State*>(slot);
        }
        return state_;
    }
    State& operator*() { return *operator->(); }

   private:
    State* state_ = nullptr;
};

}  // namespace partita::guest
