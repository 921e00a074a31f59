#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include <entrances/suites/lists/listed_test.hpp>

/// The tests that the last command has not reached in its time, as indices of the present list.
/// They only decide an order, so a file that cannot be read or written is ignored.
namespace partita::engine {

[[nodiscard]] std::set<std::size_t> load_unreached(const std::vector<listed_test>&);
/// Keeps what the file says about other tests.
void save_unreached(const std::vector<listed_test>&, const std::set<std::size_t>&);

}  // namespace partita::engine
