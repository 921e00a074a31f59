#pragma once

#include "../base/user_memory.hpp"
#include "../tasks/process.hpp"

namespace partita::guest {

/// The system call. For some operations, `timeout` is a second count.
long futex(user<unsigned> word, int operation, unsigned value, user<timespec> timeout,
           user<unsigned> other_word, unsigned third_value);

/// Marks the robust mutexes of a thread as abandoned, and wakes the threads that wait for its end.
void release_futexes(thread&);

}  // namespace partita::guest
