#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <sstream>

#include "listed_states.hpp"

namespace observed_states_test {

using namespace partita::test;

std::map<std::string, std::set<crash_picture>> observed_states() {
    std::map<std::string, std::set<crash_picture>> states;
    std::ifstream file("observed.txt");
    std::string program;
    for (std::string line; std::getline(file, line);) {
        if (line.empty() || line.starts_with('#')) continue;
        if (!line.starts_with(' ')) {
            program = line;
            continue;
        }
        crash_picture state;
        std::istringstream words(line);
        std::getline(words >> state.ended_calls >> std::ws, state.files);
        states[program].insert(state);
    }
    return states;
}

TEST(crash_test, lists_each_state_that_ext4_has_left) {
    const auto all = observed_states();
    ASSERT_FALSE(all.empty());
    for (const auto& [program, states] : all) {
        for (const crash_picture& each : look_for_states(parse_program(program), states).lacks)
            ADD_FAILURE() << program << "\n    " << each.ended_calls << " " << each.files;
    }
}

TEST(crash_test, lists_no_state_that_a_sync_rules_out) {
    const std::map<std::string, crash_picture> impossible{
        {"append b 10; fdatasync b", {2, "a=5000,0o,4096o,4999o b=110,0o,99o d/"}},
        {"write_dsync b 0 10", {1, "a=5000,0o,4096o,4999o b=100,0o,99o d/"}},
        {"write c 0 10; fsync c; rename c b", {3, "a=5000,0o,4096o,4999o b=10 d/"}},
        {"write c 0 10; rename c b", {2, "a=5000,0o,4096o,4999o b=0 d/"}},
        {"mkdir c; unlink b", {2, "a=5000,0o,4096o,4999o d/"}},
        {"chmod b; fsync b", {2, "a=5000,0o,4096o,4999o b=100,0o,99o d/"}}};
    for (const auto& [program, state] : impossible) {
        const listing_check check = look_for_states(parse_program(program), {state});
        EXPECT_TRUE(check.is_complete) << program;
        EXPECT_EQ(check.lacks.size(), 1U) << program;
    }
}

}  // namespace observed_states_test
