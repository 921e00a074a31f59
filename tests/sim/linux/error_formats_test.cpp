#include <gtest/gtest.h>

#include <chrono>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "output/failure_reader.hpp"

namespace partita::error_formats_test {
namespace {

using namespace std::chrono_literals;
using detail::failure_reader;

void print_to(failure_reader& reader, const std::string& output, duration time = {},
              output_stream stream = output_stream::standard_error) {
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);)
        reader.add(stream, line, time_point{} + time);
}

program_failure failure_in(const std::string& output) {
    failure_reader reader;
    print_to(reader, output);
    return reader.blame({}, nullptr);
}

bool are_one(const std::string& one, const std::string& other) {
    failure_identity stored = identity_of(failure_in(one));
    stored.lines.clear();
    return same_identity(stored, identity_of(failure_in(other)));
}

std::string traceback(const std::string& statement, const std::string& exception, int line = 3) {
    return "Traceback (most recent call last):\n  File \"/shop/pay.py\", line " +
           std::to_string(line) + ", in pay\n    " + statement + "\n" + exception + "\n";
}

struct sample {
    const char* output;
    const char* errors;
};

constexpr sample samples[]{
    {R"( FAIL  pay.test.mjs > shop > pays
AssertionError: expected 3 to be 4

- Expected
+ Received

 ❯ pay.test.mjs:3:17
      3|   expect(total).toBe(4);
       |                 ^

⎯⎯⎯⎯⎯⎯[1/1]⎯
)",
     "shop > pays fails: AssertionError: expected 3 to be 4 at pay.test.mjs:3"},
    {R"(Failures:

  1) shop pays
     Failure/Error: Integer("x")

     ArgumentError:
       invalid value
     # ./spec/shop_spec.rb:3:in `Integer'

Finished in 0.01576 seconds
)",
     "shop pays fails: ArgumentError: invalid value at shop_spec.rb:3"},
    {R"(Traceback (most recent call last):
  File "/shop/a.py", line 2, in load
    return json.loads("{")
           ^^^^^^^^^^^^^^^
  File "/usr/lib/python3.11/json/decoder.py", line 353, in raw_decode
    obj, end = self.scan_once(s, idx)
json.decoder.JSONDecodeError: Expecting name

The above exception was the direct cause of the following exception:

Traceback (most recent call last):
  File "/shop/a.py", line 4, in <module>
    raise RuntimeError("cannot load") from e
RuntimeError: cannot load
)",
     "RuntimeError: cannot load in <module> (a.py:4); caused by json.decoder.JSONDecodeError: "
     "Expecting name in load (a.py:2)"},
    {R"(  + Exception Group Traceback (most recent call last):
  |   File "/shop/a.py", line 9, in main
  |     async with asyncio.TaskGroup() as group:
  | ExceptionGroup: unhandled errors (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/shop/a.py", line 3, in pay
    |     {}["k"]
    | KeyError: 'k'
    +------------------------------------
)",
     "ExceptionGroup: unhandled errors (1 sub-exception) in main (a.py:9); caused by KeyError: "
     "'k' in pay (a.py:3)"},
    {R"(F
======================================================================
FAIL: test_1 (__main__.C.test_1)
----------------------------------------------------------------------
Traceback (most recent call last):
  File "/shop/t.py", line 3, in test_1
    self.assertEqual(1, 2, "money")
AssertionError: 1 != 2 : money

----------------------------------------------------------------------
Ran 2 tests in 0.001s

FAILED (failures=1)
)",
     "C.test_1 fails: AssertionError: 1 != 2 : money in test_1 (t.py:3)"},
    {R"(=================================== FAILURES ===================================
____________________________________ test_a ____________________________________

    def test_a():
>       assert x == 4
E       assert 3 == 4

test_p.py:3: AssertionError
____________________________________ test_b ____________________________________

>   def test_b(): raise ValueError("bad")
E   ValueError: bad

test_p.py:4: ValueError
=========================== short test summary info ============================
FAILED test_p.py::test_a - assert 3 == 4
FAILED test_p.py::test_b - ValueError: bad
)",
     "test_a fails: AssertionError: `assert x == 4`: assert 3 == 4 at test_p.py:3; "
     "test_b fails: ValueError: bad at test_p.py:4"},
    {R"(node:assert:90
  throw new AssertionError(obj);
  ^

AssertionError [ERR_ASSERTION]: Expected values to be strictly equal:

1 !== 2

    at pay (/shop/c.js:1:19)
    at node:internal/main/run_main_module:28:49 {
  code: 'ERR_ASSERTION',
}

Node.js v20.20.2
)",
     "AssertionError [ERR_ASSERTION]: Expected values to be strictly equal: 1 !== 2 in pay "
     "(c.js:1)"},
    {"\n/shop/e.js:1\nthrow \"str\"\n^\nstr\n(Use `node --trace-uncaught ...`)\n\nNode.js "
     "v20\n",
     "str at e.js:1"},
    {"log: TypeError: no\n    at /shop/a.js:7:2\n", "TypeError: no at a.js:7"},
    {R"(    not ok 1 - one
      ---
      error: 'no'
      name: 'TypeError'
      stack: |-
        TestContext.<anonymous> (/shop/d.js:1:88)
        new Promise (<anonymous>)
      ...
not ok 2 - later # TODO
)",
     "one fails: TypeError: no in TestContext.<anonymous> (d.js:1)"},
    {"\u2716 two (0.2ms)\n  TypeError: no\n      at pay (/shop/d.js:1:128)\n\n\u2139 tests 2\n",
     "two fails: TypeError: no in pay (d.js:1)"},
    {R"(    1) pays

  0 passing (4ms)
  1 failing

  1) shop
       pays:
     Error: no price
      at Context.<anonymous> (test/a.js:5:12)
)",
     "shop pays fails: Error: no price in Context.<anonymous> (a.js:5)"},
    {"  \u25cf pays\n\n    expect(received).toBe(expected)\n\n    Expected: 4\n\n"
     "    > 3 |   expect(total).toBe(4);\n        |   ^\n\n"
     "      at Object.toBe (a.test.js:3:17)\n\nTests: 1 failed\n",
     "pays fails: expect(received).toBe(expected) Expected: 4 in Object.toBe (a.test.js:3)"},
    {"Exception in thread \"main\" java.lang.IllegalStateException: wrap\n"
     "\tat A.main(A.java:1)\nCaused by: java.lang.NumberFormatException: x\n"
     "\tat java.base/java.lang.Integer.parseInt(Integer.java:668)\n\tat A.f(A.java:2)\n"
     "\t... 1 more\n",
     "java.lang.IllegalStateException: wrap in A.main (A.java:1); caused by "
     "java.lang.NumberFormatException: x in A.f (A.java:2)"},
    {"There was 1 failure:\n1) pays(T)\njava.lang.AssertionError: no\n"
     "\tat org.junit.Assert.fail(Assert.java:89)\n\tat T.pays(T.java:5)\n\nFAILURES!!!\n",
     "pays(T) fails: java.lang.AssertionError: no in T.pays (T.java:5)"},
    {R"(Failures (1):
  JUnit Jupiter:T:pays()
    MethodSource [className = 'T', methodName = 'pays', methodParameterTypes = '']
    => org.opentest4j.AssertionFailedError: expected: <4> but was: <3>
       org.junit.jupiter.api.Assertions.assertEquals(Assertions.java:527)
       T.pays(T.java:5)
       [...]
)",
     "T:pays() fails: org.opentest4j.AssertionFailedError: expected: <4> but was: <3> in "
     "T.pays (T.java:5)"},
    {"[ERROR] Tests run: 1, Failures: 1, Time elapsed: 0.1 s <<< FAILURE!\n"
     "[ERROR] shop.T.pays -- Time elapsed: 0.1 s <<< FAILURE!\njava.lang.AssertionError: no\n"
     "\tat shop.T.pays(T.java:5)\n\n[INFO] Results:\n",
     "shop.T.pays fails: java.lang.AssertionError: no in shop.T.pays (T.java:5)"},
    {"panic: nil map [recovered]\n\tpanic: nil map\n\ngoroutine 20 [running]:\n"
     "panic({0x508f40, 0x551e20})\n\t/usr/lib/go-1.19/src/runtime/panic.go:884 +0x212\n"
     "main.(*till).pay(0xc000098680?)\n\t/shop/a.go:4 +0x27\nexit status 2\n",
     "panic: nil map in main.(*till).pay (a.go:4)"},
    {"--- FAIL: TestA (0.00s)\n    --- FAIL: TestA/sub (0.00s)\n        a_test.go:3: got 3\n",
     "TestA/sub fails: got 3 at a_test.go:3; TestA fails"},
    {"=== RUN   TestA\n    a_test.go:2: fine\n--- PASS: TestA (0.00s)\n=== RUN   TestB\n"
     "    a_test.go:7: \n        \tError Trace:\t/shop/a_test.go:7\n"
     "        \tError:      \tShould be true\n--- FAIL: TestB (0.00s)\n",
     "TestB fails: Should be true at a_test.go:7"},
    {"WARNING: DATA RACE\nWrite at 0x00c0 by goroutine 7:\n  main.pay()\n"
     "      /shop/a.go:8 +0x30\n\nPrevious read at 0x00c0 by main goroutine:\n  main.main()\n"
     "      /shop/a.go:9 +0x8\n==================\n",
     "data race in main.pay (a.go:8); data race in main.main (a.go:9)"},
    {"thread 'main' (13583) panicked at r.rs:1:12:\nassertion `left == right` failed\n"
     "  left: 1\n right: 2\n",
     "panic: assertion `left == right` failed left: 1 right: 2 at r.rs:1"},
    {"==== PANIC ====\npanicked at src/r.rs:2:5:\nno key\n\nPlease report this.\n",
     "panic: no key at r.rs:2"},
    {"thread 'main' panicked at 'assertion failed: a < 3', src/r.rs:2:5\n",
     "panic: `a < 3` at r.rs:2"},
    {"test one ... FAILED\n\nfailures:\n\n---- one stdout ----\n\n"
     "thread 'one' panicked at r.rs:2:44:\nno price\n\nfailures:\n    one\n",
     "one fails: panic: no price at r.rs:2"},
    {"s: s.cpp:3: int shop::pay(int): Assertion `c<3' failed.\n",
     "assertion failed: `c<3` in shop::pay (s.cpp:3)"},
    {"Assertion failed: f(c) (s.c: pay: 3)\n", "assertion failed: `f(c)` in pay (s.c:3)"},
    {"terminate called after throwing an instance of 'std::out_of_range'\n  what():  no\n",
     "std::out_of_range: no"},
    {R"(==13607==ERROR: AddressSanitizer: heap-use-after-free on address 0x602000000010 at pc 0x5
READ of size 4 at 0x602000000010 thread T0
    #0 0x7faa796b76a8 in __interceptor_memcpy ../../src/libsanitizer/asan/asan.cpp:52
    #1 0x55cac41d62d4 in pay(int, char) /shop/s.c:3
SUMMARY: AddressSanitizer: heap-use-after-free /shop/s.c:3 in pay
)",
     "AddressSanitizer: heap-use-after-free in pay (s.c:3)"},
    {"WARNING: ThreadSanitizer: data race (pid=7)\n    #0 pay s.c:3 (s+0x12)\n\n"
     "    #0 main <null> (s+0x40)\nSUMMARY: ThreadSanitizer: data race\n",
     "ThreadSanitizer: data race in pay (s.c:3); ThreadSanitizer: data race in main (s)"},
    {"s.c:3:67: runtime error: division by zero\n",
     "UndefinedBehaviorSanitizer: division by zero at s.c:3"},
    {"[ RUN      ] shop.pays\nt.cpp:3: Failure\nExpected equality of these values:\n  total\n"
     "    Which is: 3\n  4\n[  FAILED  ] shop.pays (0 ms)\n[  FAILED  ] shop.pays\n",
     "shop.pays fails: `total == 4`: Which is: 3 at t.cpp:3"},
    {"------------------------------\npays\n------------------------------\nt.cpp:2\n"
     "..............................\n\nt.cpp:3: FAILED:\n  REQUIRE( total == 4 )\n"
     "with expansion:\n  3 == 4\n\n",
     "pays fails: `REQUIRE( total == 4 )`: 3 == 4 at t.cpp:3"},
    {"TEST CASE:  pays\n\nt.cpp:3: ERROR: CHECK( total == 4 ) is NOT correct!\n"
     "  values: CHECK( 3 == 4 )\n\n",
     "pays fails: `CHECK( total == 4 )`: values: CHECK( 3 == 4 ) at t.cpp:3"},
    {"not ok 1 - timer\n# exit code 134\n"
     "# Assertion failed in test/t.c on line 12: `a == b` (1 == 2)\n",
     "timer fails: assertion failed: `a == b`: (1 == 2) at t.c:12"},
};

TEST(error_formats, each_format_yields_its_errors) {
    for (const sample& each : samples)
        EXPECT_EQ(errors_text(failure_in(each.output).errors), each.errors) << each.output;
}

TEST(error_formats, colours_line_ends_and_the_stream_make_no_difference) {
    for (const sample& each : samples) {
        failure_reader reader;
        std::istringstream lines(each.output);
        for (std::string line; std::getline(lines, line);)
            reader.add(output_stream::standard_output, "\x1b[1;31m" + line + "\x1b[0m\r", {});
        EXPECT_EQ(reader.blame({}, nullptr).errors, failure_in(each.output).errors);
    }
}

TEST(error_formats, a_report_with_parts_missing_has_an_identity) {
    constexpr int attempts = 100;
    std::minstd_rand random(1);  // NOLINT(cert-msc51-cpp): the test must be repeatable
    for (const sample& each : samples) {
        for (int attempt = 0; attempt < attempts; ++attempt) {
            std::string output = each.output;
            const std::size_t start = random() % output.size();
            output.erase(start, random() % output.size());
            program_failure failure = failure_in(output);
            failure.signal = "SIGABRT";
            EXPECT_TRUE(identity_of(failure).text.starts_with("SIGABRT"));
        }
    }
}

TEST(error_formats, a_deep_stack_keeps_its_innermost_frame) {
    std::string output = "Traceback (most recent call last):\n";
    for (int depth = 0; depth < 2'000; ++depth) output += "  File \"a.py\", line 1, in outer\n";
    output += "  File \"a.py\", line 2, in inner\nKeyError: 1\n";
    EXPECT_EQ(errors_text(failure_in(output).errors), "KeyError: 1 in inner (a.py:2)");
}

TEST(failure_reader, an_exception_that_the_program_has_survived_is_not_blamed) {
    failure_reader reader;
    print_to(reader, traceback("read()", "OSError: reset"));
    print_to(reader, "the disk is full\n", 30s);
    const program_failure failure = reader.blame(time_point{} + 30s, nullptr);
    EXPECT_EQ(failure.errors, std::vector<reported_error>{});
    EXPECT_EQ(failure.lines, std::vector<std::string>{"the disk is full"});
}

TEST(failure_reader, a_clean_up_does_not_hide_the_reason) {
    const auto after_clean_up = [](const std::string& reason, const std::string& clean_up,
                                   duration delay) {
        failure_reader reader;
        print_to(reader, reason);
        print_to(reader, clean_up, delay);
        return identity_of(reader.blame(time_point{} + delay, nullptr));
    };
    const std::string one = traceback("pay()", "KeyError: 'k'");
    const std::string other = traceback("ship()", "OSError: reset");
    EXPECT_NE(after_clean_up(one, "done\n", 2s), after_clean_up(other, "done\n", 2s));
    const std::string at_exit =
        "Exception ignored in atexit callback\n" + traceback("f()", "ValueError: x");
    EXPECT_NE(after_clean_up(one, at_exit, 0s), after_clean_up(other, at_exit, 0s));
    EXPECT_NE(after_clean_up("FAIL: money\n", "done\n", 1s),
              after_clean_up("FAIL: orders\n", "done\n", 1s));
}

TEST(failure_reader, a_panic_that_the_program_has_survived_does_not_hide_the_reason) {
    const auto identity_with = [](const std::string& reason) {
        failure_reader reader;
        print_to(reader,
                 "thread 'worker' panicked at src/main.rs:3:5:\nharmless\nnote: run with "
                 "`RUST_BACKTRACE=1`\n");
        print_to(reader, reason, 2s);
        return identity_of(reader.blame(time_point{} + 2s, nullptr));
    };
    EXPECT_NE(identity_with("the ledger is corrupt\n"), identity_with("the disk is full\n"));
}

TEST(failure_identity, crashes_without_symbols_differ_by_their_machines) {
    const auto crash_of = [](const std::string& name) {
        return identity_of(
            {.program = name, .signal = "SIGSEGV", .errors = {detail::backtrace_error({})}});
    };
    EXPECT_FALSE(same_identity(crash_of("db"), crash_of("cache")));
    EXPECT_TRUE(same_identity(crash_of("db-1"), crash_of("db-2")));
}

TEST(failure_reader, a_watched_line_gets_the_errors_of_its_report) {
    failure_reader reader;
    print_to(reader, "ERROR in the handler\n");
    const auto failure = reader.watch_last_line();
    print_to(reader, traceback("read()", "OSError: reset") + traceback("f()", "KeyError: 1"));
    EXPECT_EQ(errors_text(failure->errors), "OSError: reset in pay (pay.py:3)");
}

TEST(failure_identity, ignores_lines_numbers_addresses_and_temporary_names) {
    EXPECT_TRUE(
        are_one(traceback("f()", "OSError: 1 item of key7 at 0x7f3a in /tmp/abc/log"),
                traceback("f()", "OSError: -12 items of key19 at 0xff in /tmp/xyz/log", 9)));
    EXPECT_EQ(stable_words("lost [1, 2] of abcdefab-cdef-4bcd-abcd-ef0123456789 in tmpq_x"),
              "lost of in");
}

TEST(failure_identity, separates_tests_assertions_and_messages) {
    EXPECT_FALSE(are_one("test test_1 ... FAILED\n", "test test_2 ... FAILED\n"));
    EXPECT_FALSE(are_one("FAIL test_1\n", "FAIL test_2\n"));
    EXPECT_FALSE(are_one(traceback("assert a == 1", "AssertionError"),
                         traceback("assert a == 2", "AssertionError")));
    EXPECT_FALSE(are_one(traceback("f()", "OSError: full"), traceback("f()", "OSError: reset")));
    EXPECT_FALSE(are_one("money was lost\n1 check failed\n", "no order\n1 check failed\n"));
}

TEST(failure_identity, separates_the_lines_of_one_build) {
    const auto identity_at = [](const std::string& line) {
        return identity_of(failure_in("thread 'main' panicked at r.rs:" + line + ":1:\nnone\n"));
    };
    EXPECT_FALSE(same_identity(identity_at("3"), identity_at("4")));
}

}  // namespace
}  // namespace partita::error_formats_test
