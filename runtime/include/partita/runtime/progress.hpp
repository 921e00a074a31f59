#pragma once

#include <chrono>

#include <partita/text/progress.hpp>

namespace partita {

/// The real processor time after which a program that makes no system call is a hang.
inline std::chrono::milliseconds program_hang_time{10'000};

}  // namespace partita
