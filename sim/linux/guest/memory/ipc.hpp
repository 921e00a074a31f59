#pragma once

#include <sys/sem.h>
#include <sys/shm.h>

#include "../base/user_memory.hpp"

// The system calls for System V shared memory and semaphores. Their objects last until they are
// removed or the machine loses power.
namespace partita::guest {

long open_segment(key_t, std::size_t bytes, int flags);
long attach_segment(int id, long address, int flags);
long detach_segment(long address);
long control_segment(int id, int command, user<shmid_ds>);

long open_semaphores(key_t, int count, int flags);
long operate_semaphores(int id, user<sembuf>, unsigned count, user<timespec> timeout);
long control_semaphores(int id, int index, int command, long argument);

// A container starts each time without such objects.
void remove_all_segments();
void remove_all_semaphores();

}  // namespace partita::guest
