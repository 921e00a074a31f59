#pragma once

#include <string>
#include <vector>

/// The modes of the test program other than running tests.
namespace partita::parity {

/// `--node ...`: a node in a process of its own, until it is killed.
int run_until_killed(const std::vector<std::string>& arguments);

}  // namespace partita::parity
