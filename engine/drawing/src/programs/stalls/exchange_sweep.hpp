#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

#include <partita/schedules/trial.hpp>

namespace partita::detail {

/// The visits at which the threads and processes of a test pass data to each other, each in turn.
/// The first visits of all places come first: they belong to the test, and not to what follows it.
class exchange_sweep {
   public:
    /// Ignores a place at which nothing is exchanged, or that it has already. In a small
    /// program, the places of its own code come before the system calls.
    void add(const place_visits&, bool is_small_program);
    /// Call when trials may have their longest stalls, which the earlier turns have lacked.
    void begin_again();

    [[nodiscard]] bool empty() const { return places_.empty(); }
    /// Requires: it is not empty.
    [[nodiscard]] site_label take_turn();

   private:
    struct swept_place {
        place_visits visits;
        std::uint64_t turns = 0;
        std::uint64_t turn_cost = 1;  ///< relative to the other places
    };

    std::map<std::tuple<std::string, std::string, std::uint32_t>, swept_place> places_;
};

}  // namespace partita::detail
