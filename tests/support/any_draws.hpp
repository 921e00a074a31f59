#pragma once

#include <cstddef>
#include <functional>

#include <gtest/gtest.h>
#include <rapidcheck.h>

namespace partita::test {

/// A uniform number below `n`; RapidCheck's own ranges start small. A property that draws all its
/// values this way compiles much faster than one with generators for its types.
inline std::size_t any_below(std::size_t n) {
    return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::size_t>(0, n));
}
inline bool any_chance(std::size_t percent) { return any_below(100) < percent; }

/// Checks that the body neither throws nor fails an RC_ASSERT for any drawn values.
inline void expect_always(const std::function<void()>& body) { EXPECT_TRUE(rc::check(body)); }

}  // namespace partita::test
