/* Two threads add to a number, with a system call between its read and its write. With an
   argument, they take no lock. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int total;

static void *add(void *is_racy) {
    if (!is_racy) pthread_mutex_lock(&lock);
    const int earlier = total;
    getppid();
    total = earlier + 1;
    if (!is_racy) pthread_mutex_unlock(&lock);
    return NULL;
}

int main(int count, char **words) {
    (void)count;
    pthread_t other;
    pthread_create(&other, NULL, add, words[1]);
    add(words[1]);
    pthread_join(other, NULL);
    unsigned random = 0;
    getrandom(&random, sizeof random, 0);
    printf("%u %ld %p\n", random, (long)time(NULL), malloc(1));
    return total != 2;
}
