#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "disk_errors.hpp"
#include "output/failure_reader.hpp"

namespace partita::detail::defects_test {

/// Of a program that prints these lines, and then aborts in `function` of the C library, if any.
program_defect defect_after(const std::vector<std::string>& lines, const char* function = "abort") {
    failure_reader reader;
    for (const std::string& each : lines) reader.add(output_stream::standard_error, each, {});
    if (function == nullptr) return reader.blame({}, nullptr).defect;
    const crash_backtrace crash{"db", "SIGABRT", {{.function = function, .is_runtime = true}}};
    return reader.blame({}, &crash).defect;
}

TEST(program_defect, is_what_the_allocator_or_the_stack_protector_has_found) {
    EXPECT_EQ(defect_after({"free(): double free detected in tcache 2"}), program_defect::heap);
    EXPECT_EQ(defect_after({"corrupted size vs. prev_size"}), program_defect::heap);
    EXPECT_EQ(defect_after({"*** stack smashing detected ***: terminated"}), program_defect::stack);
}

TEST(program_defect, shows_in_the_stack_if_standard_error_goes_elsewhere) {
    EXPECT_EQ(defect_after({}, "free"), program_defect::heap);
    EXPECT_EQ(defect_after({}, "__stack_chk_fail"), program_defect::stack);
}

TEST(program_defect, is_no_message_of_the_program_itself) {
    EXPECT_EQ(defect_after({"cannot write the log"}), program_defect::none);
    EXPECT_EQ(defect_after({"malloc(): Cannot allocate memory"}, nullptr), program_defect::none);
    EXPECT_EQ(defect_after({"Traceback (most recent call last):", "  File \"a.py\", line 1, in f",
                            "SanitizerTimeout: late"},
                           nullptr),
              program_defect::none);
}

TEST(program_defect, is_a_misuse_that_the_runtime_of_go_reports) {
    const auto defect_of = [](const std::string& line) {
        return defect_after(
            {line, "", "goroutine 7 [running]:", "shop.pay()", "\t/shop/pay.go:3 +0x27"}, nullptr);
    };
    for (const char* const each :
         {"panic: send on closed channel", "panic: close of closed channel [recovered]",
          "waiting...panic: send on closed channel", "panic: sync: negative WaitGroup counter",
          "fatal error: sync: unlock of unlocked mutex"})
        EXPECT_EQ(defect_of(each), program_defect::runtime) << each;
    for (const char* const each : {"panic: gave up before a send on closed channel",
                                   "panic: sync: the leader has not answered"})
        EXPECT_EQ(defect_of(each), program_defect::none) << each;
    EXPECT_EQ(
        defect_after({"recovered panic: send on closed channel", "panic: timed out"}, nullptr),
        program_defect::none);
}

TEST(program_defect, is_never_a_deliberate_end) {
    program_failure failure;
    EXPECT_TRUE(is_deliberate_end("SIGABRT", &failure));
    failure.defect = program_defect::heap;
    EXPECT_FALSE(is_deliberate_end("SIGABRT", &failure));
}

}  // namespace partita::detail::defects_test
