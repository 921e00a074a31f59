#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "program.hpp"

int main(int count, char** arguments) {
    const std::vector<std::string> words(arguments + 1, arguments + count);
    if (!words.empty() && words.front() == "--node") {
        return partita::parity::run_until_killed({words.begin() + 1, words.end()});
    }
    ::testing::InitGoogleTest(&count, arguments);
    return RUN_ALL_TESTS();
}
