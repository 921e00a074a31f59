#pragma once

#include <string_view>

#include "../tasks/process.hpp"

// Finds the moment at which the body of a test begins; see protocol::await_body.
namespace partita::guest {

void await_body(std::string_view text);
/// Call when the thread enters a system call.
void check_body(const thread&);

}  // namespace partita::guest
