#pragma once

#include <cstddef>
#include <functional>

#include <gtest/gtest.h>
#include <rapidcheck.h>

namespace partita::test {

/// Below `n`, evenly: RapidCheck's own ranges begin small. A property that draws all it needs in
/// this way compiles in a fraction of the time that generators of its types take.
inline std::size_t any_below(std::size_t n) {
    return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::size_t>(0, n));
}
inline bool any_chance(std::size_t percent) { return any_below(100) < percent; }

/// Checks that the body neither throws nor fails an RC_ASSERT for any drawn values.
inline void expect_always(const std::function<void()>& body) { EXPECT_TRUE(rc::check(body)); }

}  // namespace partita::test
