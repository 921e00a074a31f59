#pragma once

#include <linux/aio_abi.h>
#include <time.h>

#include "../base/user_memory.hpp"

// Linux's native asynchronous I/O. The id of a context is the address of its ring of events, which
// programs may read without a system call.
namespace partita::guest::async {

/// fs.aio-max-nr and fs.aio-nr.
inline constexpr long aio_events_max = 65536;
long reserved_aio_events();

// io_setup, io_destroy, io_submit, io_cancel and io_getevents.
long set_up_aio(unsigned events, user<long> id);
long destroy_aio(long id);
long submit_aio(long id, long count, user<long> requests);
long cancel_aio(long id, user<iocb> request);
long collect_aio(long id, long count_min, long count_max, user<io_event> events,
                 user<timespec> timeout);

}  // namespace partita::guest::async
