#include <assert.h>
#include <pthread.h>
#include <unistd.h>

#include "batch.h"
#include "bug.h"

enum { worker_count = 2, job_count = 4, failing_job = 3, no_job = -1, queue_size = 16, price = 10 };

static pthread_mutex_t queue_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_work = PTHREAD_COND_INITIALIZER;
static pthread_cond_t is_idle = PTHREAD_COND_INITIALIZER;
static int queue[queue_size];
static int head, tail, unfinished_jobs;
static bool is_closed, has_failed;

static pthread_mutex_t total_lock = PTHREAD_MUTEX_INITIALIZER;
static int total;

static pthread_mutex_t prices_lock = PTHREAD_MUTEX_INITIALIZER;
static int* volatile prices;
static volatile bool are_prices_loaded;
static _Atomic int price_loads;

static const char* volatile pool_name;

static void load_prices(void) {
    if (has_bug("published-early")) are_prices_loaded = true;
    int* const table = malloc(sizeof *table);
    *table = price;
    ++price_loads;
    prices = table;
    are_prices_loaded = true;
}

static int current_price(void) {
    if (has_bug("published-early") && are_prices_loaded) return *prices;
    const bool is_locked = !has_bug("loaded-twice");
    if (is_locked) pthread_mutex_lock(&prices_lock);
    if (!are_prices_loaded) load_prices();
    if (is_locked) pthread_mutex_unlock(&prices_lock);
    return *prices;
}

static void yield_queue_lock(void) {
    pthread_mutex_unlock(&queue_lock);
    pthread_mutex_lock(&queue_lock);
}

static void submit(int job, bool wakes_worker) {
    pthread_mutex_lock(&queue_lock);
    queue[tail++] = job;
    ++unfinished_jobs;
    if (wakes_worker) pthread_cond_signal(&has_work);
    pthread_mutex_unlock(&queue_lock);
}

static int take(void) {
    pthread_mutex_lock(&queue_lock);
    while (head >= tail && !is_closed) {
        if (has_bug("lost-wakeup")) yield_queue_lock();
        pthread_cond_wait(&has_work, &queue_lock);
        if (has_bug("wakeup-trusted")) break;
    }
    if (has_bug("check-then-take")) yield_queue_lock();
    const int job = is_closed ? no_job : queue[head++];
    pthread_mutex_unlock(&queue_lock);
    assert(job != 0 && "the slot was filled");
    return job;
}

static void finish(void) {
    pthread_mutex_lock(&queue_lock);
    if (--unfinished_jobs == 0) pthread_cond_signal(&is_idle);
    pthread_mutex_unlock(&queue_lock);
}

static void add_to_total(int amount) {
    if (has_bug("unlocked-total")) {
        total += amount;
        return;
    }
    if (pthread_mutex_trylock(&total_lock) != 0) {
        if (has_bug("busy-lock-drops-result")) return;
        pthread_mutex_lock(&total_lock);
    }
    total += amount;
    if (has_bug("lock-order")) {
        pthread_mutex_lock(&queue_lock);
        pthread_mutex_unlock(&queue_lock);
    }
    pthread_mutex_unlock(&total_lock);
}

static void hand_over(int job) {
    has_failed = true;
    if (has_bug("finished-before-retry")) finish();
    submit(job, !has_bug("retry-without-wakeup"));
    if (!has_bug("finished-before-retry")) finish();
}

static void* work(void* unused) {
    if (*pool_name == '\0') return unused;
    for (int job = take(); job != no_job; job = take()) {
        if (job == failing_job && !has_failed) {
            hand_over(job);
            break;
        }
        add_to_total(job * current_price());
        finish();
    }
    return unused;
}

// Returns the total at the moment at which the queue closes.
static int close_when_idle(void) {
    const useconds_t sleep_us = has_bug("short-sleep") ? 1000 : has_bug("long-sleep") ? 20000 : 0;
    if (sleep_us > 0) usleep(sleep_us);
    pthread_mutex_lock(&queue_lock);
    pthread_mutex_lock(&total_lock);  // as a report of progress would
    pthread_mutex_unlock(&total_lock);
    while (sleep_us == 0 && unfinished_jobs > 0) pthread_cond_wait(&is_idle, &queue_lock);
    is_closed = true;
    const int result = total;
    pthread_cond_broadcast(&has_work);
    pthread_mutex_unlock(&queue_lock);
    return result;
}

const char* run_jobs(void) {
    pthread_t workers[worker_count];
    if (!has_bug("configured-late")) pool_name = "jobs";
    for (int index = 0; index < worker_count; ++index)
        pthread_create(&workers[index], NULL, work, NULL);
    if (has_bug("configured-late")) pool_name = "jobs";
    for (int job = 1; job <= job_count; ++job) submit(job, true);
    const int result = close_when_idle();
    for (int index = 0; index < worker_count; ++index) pthread_join(workers[index], NULL);
    if (price_loads > 1) return "the prices were loaded twice";
    return result == price * job_count * (job_count + 1) / 2 ? "" : "the total is wrong";
}
