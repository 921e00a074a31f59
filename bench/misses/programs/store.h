// A durable set of numbers in the directory `data`: a snapshot, and a log of later additions.
// One process has it open at a time. Its threads may call these functions concurrently.
#pragma once

#include <stdbool.h>

enum { values_max = 1024, list_size = 8 * values_max };

// Creates or recovers the store, and returns the number of its values. Exits with 1 if it cannot.
int store_open(void);

// Returns true when the value is durable. After false it may or may not be in the set, and a later
// call succeeds once the disk works again.
bool store_add(int value);

// Writes the values to `list`, which has `list_size` bytes, with commas between them.
void store_list(char* list);

void store_close(void);
