// `threads NAME` runs one test. It passes under any delays, unless MUTANTS has the same name.

#include <cstdio>
#include <cstdlib>
#include <thread>
#include <vector>

#include "testing.hpp"

void require(bool condition, const char* failure) {
    if (condition) return;
    std::fprintf(stderr, "%s\n", failure);
    std::abort();
}

void run_together(std::initializer_list<std::function<void()>> tasks) {
    std::vector<std::thread> threads(tasks.begin(), tasks.end());
    for (std::thread& each : threads) each.join();
}

int main(int count, char** arguments) {
    test_table tests = lock_free_tests();
    tests.merge(reclamation_tests());
    tests.merge(blocking_tests());
    const std::string_view name = count == 2 ? arguments[1] : "";
    if (name == "none") {  // the control of the whole subject
        for (const auto& each : tests) each.second();
    } else if (tests.contains(name)) {
        tests.at(name)();
    } else {
        std::fputs("usage: threads BUG|none\n", stderr);
        return 2;
    }
}
