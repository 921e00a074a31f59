// What the tests of all components share.
//
// Offsets within a function depend on the compiler, so a witness stalls only at the start of a
// function or at a system call. That is why some functions are `noinline`.
#pragma once

#include <functional>
#include <initializer_list>
#include <map>
#include <string_view>

using test_table = std::map<std::string_view, void (*)()>;

test_table lock_free_tests();
test_table reclamation_tests();
test_table blocking_tests();

/// Aborts with the message `failure` unless the condition holds.
void require(bool condition, const char* failure);

/// Starts a thread for each task, in this order, and waits for all of them.
void run_together(std::initializer_list<std::function<void()>> tasks);
