#pragma once

#include <cstdint>
#include <memory>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/stack_pool.hpp>
#include <partita/runtime/trial_resources.hpp>
#include <partita/sim/trace.hpp>
#include <partita/text/digest_table.hpp>

namespace partita {

namespace detail {
class event_queue;
}  // namespace detail

/// Pools, stacks and tables that successive trials reuse to avoid allocation, and what their
/// programs have done, so the programs' files must not change. They never affect an
/// outcome. Use with one world at a time, on one thread.
class workspace {
   public:
    workspace();
    explicit workspace(const stack_pool::options&);
    ~workspace();
    workspace(const workspace&) = delete;
    workspace& operator=(const workspace&) = delete;

    /// Null once it has failed.
    [[nodiscard]] trial_cache* cache() { return cache_.has_failed ? nullptr : &cache_; }

   private:
    friend class world;
    envelope_pool envelopes_;
    stack_pool stacks_;
    std::unique_ptr<detail::event_queue> queue_;
    digest_table<std::uint64_t> ordinals_;  // how many messages of each kind
    digest_table<std::uint32_t> places_;    // node indexes, by node_id::bits()
    trace trace_;                           // of the last trial, unless that was taken
    trial_cache cache_;
};

}  // namespace partita
