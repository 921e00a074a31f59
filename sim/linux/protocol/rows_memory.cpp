#include "call_table.hpp"

#include <errno.h>

namespace partita::protocol {
namespace {

constexpr std::string_view no_swap = "the machine has no swap";
constexpr std::string_view no_numa = "Linux without NUMA";
constexpr std::string_view no_message_queues = "message queues are not simulated";

constexpr table_row memory_rows[] = {
    PARTITA_CALL(mmap).partial("a file with a block that cannot be read"),
    PARTITA_CALL(munmap),
    PARTITA_CALL(mprotect),
    PARTITA_CALL(mremap),
    PARTITA_CALL(brk),
    PARTITA_CALL(msync),
    PARTITA_CALL(madvise),
    PARTITA_CALL(mincore),
    PARTITA_CALL(membarrier),
    PARTITA_CALL(shmget),
    PARTITA_CALL(shmat),
    PARTITA_CALL(shmdt),
    PARTITA_CALL(semget),
    PARTITA_CALL(semop),
    PARTITA_CALL(semtimedop),
    PARTITA_CALL(futex).partial("requeueing to a mutex with priority inheritance"),
    PARTITA_CALL(shmctl).partial("the list of all objects, which ipcs reads"),
    PARTITA_CALL(semctl).partial("the list of all objects, which ipcs reads"),
    PARTITA_CALL(mlock).ignored(no_swap),
    PARTITA_CALL(mlock2).ignored(no_swap),
    PARTITA_CALL(munlock).ignored(no_swap),
    PARTITA_CALL(mlockall).ignored(no_swap),
    PARTITA_CALL(munlockall).ignored(no_swap),
    PARTITA_CALL(mbind).absent(ENOSYS, no_numa),
    PARTITA_CALL(get_mempolicy).absent(ENOSYS, no_numa),
    PARTITA_CALL(set_mempolicy).absent(ENOSYS, no_numa),
    PARTITA_CALL(move_pages).absent(ENOSYS, no_numa),
    PARTITA_CALL(migrate_pages).absent(ENOSYS, no_numa),
    PARTITA_CALL(pkey_alloc).absent(ENOSYS, "optional in Linux"),
    PARTITA_CALL(pkey_free).absent(ENOSYS, "optional in Linux"),
    PARTITA_CALL(pkey_mprotect).absent(ENOSYS, "optional in Linux"),
    PARTITA_CALL(userfaultfd).absent(ENOSYS, "optional in Linux"),
    PARTITA_CALL(futex_waitv).absent(ENOSYS, "newer than Linux 5.10"),
    PARTITA_CALL(memfd_secret).absent(ENOSYS, "newer than Linux 5.10"),
    PARTITA_CALL(process_mrelease).absent(ENOSYS, "newer than Linux 5.10"),
    PARTITA_CALL(remap_file_pages).refused(ENOSYS, "it is not simulated"),
    PARTITA_CALL(process_madvise).refused(ENOSYS, "it is not simulated"),
    PARTITA_CALL(msgget).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(msgsnd).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(msgrcv).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(msgctl).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(mq_open).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(mq_unlink).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(mq_timedsend).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(mq_timedreceive).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(mq_notify).refused(ENOSYS, no_message_queues),
    PARTITA_CALL(mq_getsetattr).refused(ENOSYS, no_message_queues),
};

}  // namespace

constinit const table_section memory_section{"Memory", memory_rows};

}  // namespace partita::protocol
