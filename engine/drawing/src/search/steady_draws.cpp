#include "steady_draws.hpp"

#include <cmath>
#include <limits>

#include <rapidcheck.h>

#include <partita/text/assert.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {
namespace {

/// Each candidate waits for a random time whose rate is its weight, and the first one wins. The
/// rounding of a logarithm could matter only between two times that agree in 15 digits.
std::size_t winner_of(const std::vector<candidate>& all, std::uint64_t seed) {
    constexpr int bits = std::numeric_limits<double>::digits;
    constexpr double whole = std::uint64_t{1} << bits;
    std::size_t winner = all.size();
    double first_time = std::numeric_limits<double>::max();
    for (std::size_t index = 0; index < all.size(); ++index) {
        if (all[index].weight == 0) continue;
        const auto weight = static_cast<double>(all[index].weight);
        const std::uint64_t random = mix_bits(seed ^ mix_bits(all[index].name));
        const double share = static_cast<double>(random >> (64 - bits)) / whole;
        if (share >= first_time * weight) continue;  // its logarithm is even greater
        const double time = -std::log1p(-share) / weight;
        if (time >= first_time) continue;
        first_time = time;
        winner = index;
    }
    PARTITA_ASSERT(winner != all.size());
    return winner;
}

}  // namespace

rc::Gen<std::size_t> steady_index(std::vector<candidate> all) {
    return [all = std::move(all)](const rc::Random& random, int) {
        return rc::shrinkable::just(winner_of(all, rc::Random(random).next()));
    };
}

}  // namespace partita::detail
