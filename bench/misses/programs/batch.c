// Runs the steps of the batch program, and exits with 1 at the first that goes wrong.
#include "batch.h"

#include <stdio.h>

int main(void) {
    const char* problem = run_jobs();
    if (*problem == '\0') problem = charge_order();
    if (*problem == '\0') problem = run_helper();
    if (*problem == '\0') return 0;
    fprintf(stderr, "%s\n", problem);
    return 1;
}
