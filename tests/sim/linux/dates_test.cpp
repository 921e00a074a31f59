#include <chrono>

#include <gtest/gtest.h>

#include <partita/processes/dates.hpp>

namespace partita::dates_test {

TEST(parse_start_time, reads_a_fraction_of_a_second) {
    using namespace std::chrono_literals;
    EXPECT_EQ(parse_start_time("2023-11-14T22:13:20").value(), usual_start_date);
    EXPECT_EQ(parse_start_time("2023-11-14T22:13:20.98Z").value(), usual_start_date + 980ms);
    EXPECT_EQ(parse_start_time("2023-11-14T22:13:20.000001").value(), usual_start_date + 1us);
    for (const char* const text : {"2023-11-14.5", "2023-11-14T22:13:20.",
                                   "2023-11-14T22:13:20.1234567", "2023-11-14T22:13:20.-1"})
        EXPECT_FALSE(parse_start_time(text)) << text;
}

}  // namespace partita::dates_test
