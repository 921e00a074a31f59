#pragma once

namespace partita {

/// Set in a process that has one thread and does nothing but run trials. These may then change the
/// state of the whole process to run faster.
inline bool is_worker_process = false;

}  // namespace partita
