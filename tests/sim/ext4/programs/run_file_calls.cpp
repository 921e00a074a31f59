// `run_file_calls` sets up the files, and `run_file_calls PROGRAM` runs the calls. It prints a line
// with the errno of each call as soon as that has ended.

#include <cstdio>
#include <exception>

#include "../file_calls.hpp"

int main(int count, char** words) try {
    using namespace partita::test;
    if (count < 2) {
        set_up_files(".");
        return 0;
    }
    run_program(parse_program(words[1]), ".", kernel_work::skipped, [](int error) {
        std::printf("%d\n", error);
        (void)std::fflush(stdout);
    });
    return 0;
} catch (const std::exception& error) {
    (void)std::fprintf(stderr, "%s\n", error.what());
    return 1;
}
