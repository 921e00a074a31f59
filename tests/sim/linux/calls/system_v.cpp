#include <sys/sem.h>
#include <sys/shm.h>

#include "support.hpp"

namespace conformance {
namespace {

/// System V objects outlive their process, so these remove them.
struct segment {
    int id = OK(shmget(IPC_PRIVATE, 100, 0600));
    ~segment() { shmctl(id, IPC_RMID, nullptr); }

    [[nodiscard]] char* attach(int flags = 0) const {
        return static_cast<char*>(shmat(id, nullptr, flags));
    }
    [[nodiscard]] shmid_ds state() const {
        shmid_ds result{};
        OK(shmctl(id, IPC_STAT, &result));
        return result;
    }
};

struct semaphores {
    int id = OK(semget(IPC_PRIVATE, 2, 0600));
    ~semaphores() { semctl(id, 0, IPC_RMID); }

    [[nodiscard]] long change(short amount, short flags = 0) const {
        sembuf operation{0, amount, flags};
        return SYS(semop, id, &operation, 1);
    }
    [[nodiscard]] int ask(int command) const { return semctl(id, 0, command); }
};

TEST(system_v, a_segment_is_shared_and_counts_its_attachments) {
    const segment memory;
    char* bytes = memory.attach();
    EQ(memory.state().shm_segsz, 100);
    EQ(memory.state().shm_cpid, getpid());
    EQ(run_child([&] {
           memory.attach()[0] = 'x';
           EQ(memory.state().shm_nattch, 3);
       }),
       0);
    EQ(bytes, "x");
    EQ(memory.state().shm_nattch, 1);
    OK(shmdt(bytes));
    FAILS(shmdt(bytes), EINVAL);
    EQ(memory.state().shm_nattch, 0);
    bytes = memory.attach(SHM_RDONLY);
    EQ(bytes, "x");
    FAILS(read(open("/dev/zero", O_RDONLY), bytes, 1), EFAULT);
}

TEST(system_v, a_removed_segment_lasts_until_it_is_detached) {
    const segment memory;
    char* bytes = memory.attach();
    OK(shmctl(memory.id, IPC_RMID, nullptr));
    bytes[0] = 1;
    EQ(memory.state().shm_perm.mode, SHM_DEST | 0600);
    OK(shmdt(bytes));
    FAILS(SYS(shmat, memory.id, nullptr, 0), EINVAL);
}

TEST(system_v, a_key_finds_its_segment) {
    const key_t key = 0x70000000 + getpid();
    FAILS(shmget(key, 100, 0), ENOENT);
    FAILS(shmget(IPC_PRIVATE, 0, 0600), EINVAL);
    const segment memory{OK(shmget(key, 100, IPC_CREAT | IPC_EXCL | 0600))};
    EQ(shmget(key, 0, 0), memory.id);
    FAILS(shmget(key, 100, IPC_CREAT | IPC_EXCL), EEXIST);
    FAILS(shmget(key, 101, 0), EINVAL);
}

TEST(system_v, the_mode_of_a_segment_is_enforced) {
    drop_root();
    const segment memory;
    shmid_ds state = memory.state();
    state.shm_perm.mode = 0400;
    OK(shmctl(memory.id, IPC_SET, &state));
    FAILS(SYS(shmat, memory.id, nullptr, 0), EACCES);
}

TEST(system_v, operations_on_semaphores_are_atomic) {
    const semaphores set;
    unsigned short values[] = {1, 0};
    OK(semctl(set.id, 0, SETALL, values));
    sembuf both[] = {{0, -1, 0}, {1, -1, 0}};
    FAILS(semtimedop(set.id, both, 2, &short_time), EAGAIN);
    EQ(set.ask(GETVAL), 1);
    OK(semctl(set.id, 1, SETVAL, 3));
    OK(semop(set.id, both, 2));
    OK(semctl(set.id, 0, GETALL, values));
    CHECK(values[0] == 0 && values[1] == 2);
    EQ(set.ask(GETPID), getpid());
    FAILS(set.change(-1, IPC_NOWAIT), EAGAIN);
    FAILS(semctl(set.id, 0, SETVAL, 40'000), ERANGE);
    both[0].sem_num = 2;
    FAILS(semop(set.id, both, 1), EFBIG);
    semid_ds state{};
    OK(semctl(set.id, 0, IPC_STAT, &state));
    EQ(state.sem_nsems, 2);
}

TEST(system_v, a_waiter_is_woken_by_a_change_or_by_removal) {
    const semaphores set;
    const pid_t child = spawn([&] {
        OK(set.change(-2));
        OK(set.change(0));
        FAILS(set.change(-1), EIDRM);
    });
    eventually([&] { return set.ask(GETNCNT) == 1; });
    OK(set.change(3));
    eventually([&] { return set.ask(GETZCNT) == 1; });
    OK(set.change(-1));
    eventually([&] { return set.ask(GETNCNT) == 1; });
    OK(set.ask(IPC_RMID));
    EQ(finish(child), 0);
}

TEST(system_v, the_end_of_a_process_undoes_marked_operations) {
    const semaphores set;
    EQ(run_child([&] {
           OK(set.change(2, SEM_UNDO));
           OK(set.change(1));
           raise(SIGKILL);
       }),
       -SIGKILL);
    EQ(set.ask(GETVAL), 1);
    interrupt_repeatedly(SA_RESTART);
    FAILS(set.change(-2), EINTR);
}

}  // namespace
}  // namespace conformance
