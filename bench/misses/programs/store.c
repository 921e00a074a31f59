#define _GNU_SOURCE  // for O_DIRECT
#include "store.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "bug.h"

enum { records_per_snapshot = 4, snapshot_magic = 0x736e6170, name_size = 64 };
enum { direct_log_size = 8192 };

// The third record of a log crosses a page, so a crash can tear it.
struct record {
    int value;
    char padding[1492];
    int complement;
};

static struct {
    int magic;
    int count;
    int values[values_max];
} set = {.magic = snapshot_magic};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int log_file = -1;
static int log_records;
// After a failed write or sync, the log's content on the disk is unknown until it is cleared.
static bool is_log_suspect;

static void refuse_to_open(const char* reason) {
    fprintf(stderr, "cannot open the store: %s\n", reason);
    exit(1);
}

static bool exists(const char* path) { return access(path, F_OK) == 0; }

static bool contains(int value) {
    for (int index = 0; index < set.count; ++index) {
        if (set.values[index] == value) return true;
    }
    return false;
}

static void insert(int value) {
    if (has_bug("no-deduplication") || !contains(value)) set.values[set.count++] = value;
}

// Files

static bool sync_directory(const char* path) {
    const int directory = open(path, O_RDONLY);
    const bool is_synced = fsync(directory) == 0;
    close(directory);
    return is_synced;
}

// Returns the number of bytes, or -1.
static ssize_t read_file(const char* path, void* content, size_t size) {
    const int file = open(path, O_RDONLY);
    if (file < 0) return -1;
    const ssize_t length = read(file, content, size);
    close(file);
    return length;
}

struct file_options {
    bool is_in_place;
    bool keeps_old_bytes;
    bool is_exclusive;
    bool is_preallocated;
    bool is_unsynced;
};

// Atomic and durable if no option is set.
static bool replace_file(const char* path, const void* content, size_t size,
                         struct file_options options) {
    char draft[name_size];
    snprintf(draft, sizeof draft, options.is_in_place ? "%s" : "%s.new", path);
    const int flags = options.is_exclusive ? O_EXCL : options.keeps_old_bytes ? 0 : O_TRUNC;
    const int file = open(draft, O_WRONLY | O_CREAT | flags, S_IRUSR | S_IWUSR);
    if (file < 0) return false;
    const bool is_written = (!options.is_preallocated || posix_fallocate(file, 0, size) == 0) &&
                            write(file, content, size) == (ssize_t)size &&
                            (options.is_unsynced || fsync(file) == 0);
    close(file);
    return is_written && (options.is_in_place || rename(draft, path) == 0) &&
           sync_directory("data");
}

// Snapshots

static size_t snapshot_size(void) { return (char*)&set.values[set.count] - (char*)&set; }

static bool clear_log(void) {
    is_log_suspect = ftruncate(log_file, 0) != 0 || fsync(log_file) != 0;
    log_records = 0;
    return !is_log_suspect;
}

static bool checkpoint(void) {
    const bool relies_on_rename = has_bug("preallocated-snapshot") && exists("data/snapshot");
    const bool overwrites = has_bug("snapshot-overwritten") && exists("data/snapshot");
    const struct file_options options = {
        .is_in_place = has_bug("snapshot-in-place") || overwrites,
        .keeps_old_bytes = overwrites,
        .is_exclusive = has_bug("leftover-draft"),
        .is_preallocated = relies_on_rename,
        .is_unsynced = relies_on_rename || has_bug("snapshot-unsynced")};
    if (has_bug("log-cleared-first") && !clear_log()) return false;
    const bool is_saved = replace_file("data/snapshot", &set, snapshot_size(), options);
    return (is_saved || has_bug("snapshot-error-ignored")) && clear_log();
}

// Opening

static void remove_owner(void) { unlink("data/owner"); }

static void lock_directory(void) {
    if (has_bug("stale-lock") || has_bug("stale-pid")) {
        pid_t owner = 0;
        const bool has_owner = read_file("data/owner", &owner, sizeof owner) == sizeof owner;
        if (has_owner && (has_bug("stale-lock") || kill(owner, 0) == 0))
            refuse_to_open("it is locked");
        owner = getpid();
        if (!replace_file("data/owner", &owner, sizeof owner, (struct file_options){0}))
            refuse_to_open("disk error");
        atexit(remove_owner);
    } else if (!has_bug("no-lock") && flock(open("data", O_RDONLY), LOCK_EX) != 0) {
        refuse_to_open("no lock");
    }
}

static void check_format(bool is_new_directory) {
    char expected[name_size] = "set 1";
    char found[name_size] = "";
    if (has_bug("bound-to-host-name")) gethostname(expected, sizeof expected);
    const struct file_options options = {.is_in_place = has_bug("format-in-place"),
                                         .is_unsynced = has_bug("format-unsynced")};
    const bool is_new = has_bug("half-created") ? is_new_directory : !exists("data/format");
    if (is_new && !replace_file("data/format", expected, strlen(expected), options))
        refuse_to_open("disk error");
    read_file("data/format", found, sizeof found - 1);
    if (strcmp(found, expected) != 0) refuse_to_open("unknown format");
}

static void load_snapshot(void) {
    if (!exists("data/snapshot") || has_bug("snapshot-ignored")) return;
    const ssize_t size = read_file("data/snapshot", &set, sizeof set);
    if (set.magic != snapshot_magic || size != (ssize_t)snapshot_size())
        refuse_to_open("damaged snapshot");
}

static void replay_log(void) {
    struct record record;
    if (has_bug("first-record-skipped")) lseek(log_file, sizeof record, SEEK_SET);
    for (ssize_t size = read(log_file, &record, sizeof record); size != 0;
         size = read(log_file, &record, sizeof record)) {
        if (size < 0) refuse_to_open("disk error");
        const bool is_whole = size == sizeof record && record.complement == ~record.value;
        if (!is_whole && has_bug("torn-record-is-fatal")) refuse_to_open("damaged log");
        if (!is_whole && size == sizeof record && has_bug("zeros-are-fatal"))
            refuse_to_open("damaged log");
        if (!is_whole) return;
        insert(record.value);
    }
}

int store_open(void) {
    pthread_mutex_lock(&mutex);
    const bool is_new_directory = mkdir("data", S_IRWXU) == 0;
    if ((!is_new_directory && errno != EEXIST) || !sync_directory("."))
        refuse_to_open("disk error");
    lock_directory();
    check_format(is_new_directory);
    log_file = open("data/log", O_RDWR | O_CREAT, S_IRUSR | S_IWUSR);
    if (log_file < 0 || (!has_bug("log-name-unsynced") && !sync_directory("data")))
        refuse_to_open("disk error");
    load_snapshot();
    replay_log();
    // The records may be only in the page cache, so a snapshot must cover them before any read.
    if (lseek(log_file, 0, SEEK_END) > 0) {
        if (has_bug("recovery-clears-log-first")) clear_log();
        if (!checkpoint()) refuse_to_open("cannot write a snapshot");
    }
    const int count = set.count;
    pthread_mutex_unlock(&mutex);
    return count;
}

// Adding

static bool write_record(const struct record* record) {
    const ssize_t size = pwrite(log_file, record, sizeof *record, log_records * sizeof *record);
    if (has_bug("short-write")) return size >= 0;
    return size == sizeof *record || has_bug("write-error-ignored");
}

// Submits the sync without waiting for the write.
static bool write_and_sync_at_once(const struct record* record) {
    static aio_context_t context;
    if (context == 0 && syscall(SYS_io_setup, 2, &context) != 0) return false;
    struct iocb write_request = {.aio_lio_opcode = IOCB_CMD_PWRITE,
                                 .aio_fildes = open("data/log", O_WRONLY | O_DIRECT),
                                 .aio_nbytes = direct_log_size};
    static _Alignas(direct_log_size) struct record records[direct_log_size / sizeof *record + 1];
    records[log_records] = *record;
    write_request.aio_buf = (unsigned long)records;
    struct iocb sync_request = {.aio_lio_opcode = IOCB_CMD_FSYNC, .aio_fildes = log_file};
    struct iocb* requests[] = {&write_request, &sync_request};
    struct io_event events[2];
    const bool is_done = syscall(SYS_io_submit, context, 2, requests) == 2 &&
                         syscall(SYS_io_getevents, context, 2, 2, events, NULL) == 2;
    close(write_request.aio_fildes);
    return is_done && events[0].res >= 0 && events[1].res >= 0;
}

static bool rewrite_first_byte_synchronously(void) {
    const int file = open("data/log", O_RDWR | O_DSYNC);
    char byte = 0;
    const bool is_synced = pread(file, &byte, 1, 0) == 1 && pwrite(file, &byte, 1, 0) == 1;
    close(file);
    return is_synced;
}

static bool sync_log(void) {
    if (has_bug("no-sync")) return true;
    if (has_bug("wrong-range-synced")) return rewrite_first_byte_synchronously();
    if (has_bug("unlocked-sync")) pthread_mutex_unlock(&mutex);
    const bool is_synced = fdatasync(log_file) == 0;
    if (has_bug("unlocked-sync")) pthread_mutex_lock(&mutex);
    return is_synced || (has_bug("sync-retried") && fdatasync(log_file) == 0);
}

__attribute__((noinline)) static void print_in_small_buffer(const char* message) {
    char buffer[16];
    char* volatile line = buffer;
    strcpy(line, message);
    fputs(line, stderr);
}

static void handle_log_error(struct record* record) {
    is_log_suspect = true;
    if (has_bug("double-free")) free_twice(record);
    if (has_bug("null-pointer")) follow_null_pointer();
    if (has_bug("message-overflow")) print_in_small_buffer("cannot append a record to the log\n");
    if (has_bug("wrong-assertion")) assert(contains(record->value));
    if (has_bug("log-removed-after-error")) unlink("data/log");
}

static bool append(int value) {
    if ((is_log_suspect || log_records >= records_per_snapshot) && !checkpoint()) return false;
    struct record* const record = calloc(1, sizeof *record);
    record->value = value;
    record->complement = ~value;
    const bool is_durable = has_bug("sync-before-completion") ? write_and_sync_at_once(record)
                                                              : write_record(record) && sync_log();
    if (is_durable) {
        ++log_records;
        insert(value);
    } else {
        handle_log_error(record);
    }
    free(record);
    return is_durable;
}

static bool append_under_lock_file(int value) {
    const int file = open("data/writing", O_WRONLY | O_CREAT | O_EXCL, S_IRUSR);
    if (file < 0) return false;
    close(file);
    const bool is_durable = append(value);
    unlink("data/writing");
    return is_durable;
}

// The word is as before after each append, so the file never changes on the disk.
static bool append_under_mapped_lock(int value) {
    static volatile char* is_locked;
    if (is_locked == NULL) {
        if (!exists("data/lock")) replace_file("data/lock", "", 1, (struct file_options){0});
        const int file = open("data/lock", O_RDWR);
        is_locked = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    }
    if (*is_locked) return false;
    *is_locked = 1;
    const bool is_durable = append(value);
    *is_locked = 0;
    return is_durable;
}

static bool append_under_any_lock(int value) {
    if (has_bug("stale-mapped-lock")) return append_under_mapped_lock(value);
    return has_bug("stale-write-lock") ? append_under_lock_file(value) : append(value);
}

bool store_add(int value) {
    static bool is_waiting_for_repair;
    pthread_mutex_lock(&mutex);
    while (is_waiting_for_repair) pause();
    const bool is_durable = set.count < values_max && append_under_any_lock(value);
    is_waiting_for_repair = !is_durable && has_bug("hang-after-error");
    pthread_mutex_unlock(&mutex);
    return is_durable;
}

void store_list(char* list) {
    pthread_mutex_lock(&mutex);
    *list = '\0';
    for (int index = 0; index < set.count; ++index)
        list += sprintf(list, index == 0 ? "%d" : ",%d", set.values[index]);
    pthread_mutex_unlock(&mutex);
}

void store_close(void) {
    if (has_bug("background-snapshot") && fork() == 0) {
        sleep(1);
        replace_file("data/snapshot", &set, snapshot_size(),
                     (struct file_options){.is_in_place = true});
        _exit(0);
    }
    close(log_file);
}
