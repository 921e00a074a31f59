#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "tests/call_review.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;
using enum call_mistake;

/// The tests call `front`, which calls `back`.
class call_review_test : public testing::Test {
   protected:
    std::size_t begin_call(const char* caller, const char* callee, const std::string& name) {
        log_.calls.push_back({.caller = node_id(caller),
                              .callee = node_id(callee),
                              .name = name,
                              .protocol = request_protocol::http,
                              .begin = log_.next(now_)});
        return log_.calls.size() - 1;
    }
    std::size_t begin_request() { return begin_call("c1", "n1", "POST /orders"); }

    void answer(std::size_t index, bool has_failed = false) {
        logged_call& call = log_.calls[index];
        call.handled = log_.next(now_);
        call.end = log_.next(now_);
        call.has_failed = has_failed;
    }

    void fail_attempts(int count, duration pause) {
        for (int attempt = 0; attempt < count; ++attempt) {
            const std::size_t call = begin_call("n1", "n2", "POST /charges");
            log_.calls[call].fault = proxy_fault::reject;
            answer(call, true);
            now_ += pause;
        }
    }

    void store(const std::string& file, bool is_synced) {
        logged_change change{.node = node_id("n2"),
                             .position = log_.next(now_).position,
                             .time = now_,
                             .file = file};
        change.content = appends_ ? change.position : 1;
        log_.changes.push_back(change);
        change.position = log_.next(now_).position;
        change.is_sync = true;
        if (is_synced) log_.changes.push_back(change);
    }

    /// A request of the run without faults.
    void charge_calmly(int count) {
        calm_position_ = log_.last_position + 1;
        const std::size_t request = begin_request();
        for (int item = 0; item < count; ++item) charge(true, false);
        answer(request);
    }

    /// `back` accepts the call, and stores something.
    void charge(bool is_synced, bool is_reply_lost) {
        const std::size_t call = begin_call("n1", "n2", "POST /charges");
        for (const std::string& each : files_) store(each, is_synced);
        log_.calls[call].is_accepted = true;
        answer(call, is_reply_lost);
        now_ += 1s;
    }

    [[nodiscard]] call_review review(poller_rule pollers = poller_rule::exempt) const {
        return review_calls(
            log_,
            {.first_position = 1, .now = now_, .bound = 10min, .calm_position = calm_position_},
            pollers);
    }
    [[nodiscard]] std::vector<call_mistake> mistakes() const {
        std::vector<call_mistake> all;
        for (const call_finding& each : review().findings) all.push_back(each.mistake);
        return all;
    }

    call_log log_;
    time_point now_{};
    std::vector<std::string> files_{"charges"};
    bool appends_ = true;
    std::optional<std::uint64_t> calm_position_;
};

TEST_F(call_review_test, a_few_attempts_with_pauses_are_no_mistake) {
    const std::size_t request = begin_request();
    fail_attempts(10, 100ms);
    answer(request, true);
    EXPECT_TRUE(mistakes().empty());
}

TEST_F(call_review_test, the_fifth_attempt_without_a_pause_makes_a_tight_loop) {
    begin_request();
    fail_attempts(4, 3ms);
    EXPECT_EQ(mistakes(), std::vector{quick_retry});
    fail_attempts(1, 3ms);
    EXPECT_EQ(mistakes(), (std::vector{quick_retry, tight_loop}));
}

TEST_F(call_review_test, the_attempts_of_requests_at_the_same_time_do_not_add_up) {
    for (int request = 0; request < 5; ++request) begin_request();
    fail_attempts(5, 3ms);
    EXPECT_TRUE(mistakes().empty());
}

TEST_F(call_review_test, attempts_that_outlast_the_bound_have_no_end) {
    begin_request();
    fail_attempts(9, 1min);
    EXPECT_TRUE(review().is_waiting);
    fail_attempts(2, 1min);
    EXPECT_EQ(mistakes(), std::vector{endless_retries});
    EXPECT_FALSE(review().is_waiting);
}

TEST_F(call_review_test, a_request_that_waits_for_a_hung_call_has_no_timeout) {
    const std::size_t request = begin_request();
    const std::size_t call = begin_call("n1", "n2", "POST /charges");
    log_.calls[call].fault = proxy_fault::hang;
    now_ += 9min;
    EXPECT_TRUE(mistakes().empty());
    now_ += 1min;
    EXPECT_EQ(review().findings,
              (std::vector{call_finding{.mistake = no_timeout, .call = call, .request = request}}));
}

TEST_F(call_review_test, a_stream_is_no_request) {
    const std::size_t stream = begin_request();
    log_.calls[stream].is_stream = true;
    fail_attempts(1, 10min);
    EXPECT_TRUE(mistakes().empty());
}

TEST_F(call_review_test, a_request_can_also_be_forgotten_after_an_error) {
    begin_request();
    fail_attempts(1, 10min);
    EXPECT_EQ(mistakes(), std::vector{never_answered});
}

TEST_F(call_review_test, a_second_effect_needs_two_synced_changes) {
    begin_request();
    charge(true, true);
    charge(true, false);
    EXPECT_EQ(mistakes(), std::vector{synced_twice});
}

TEST_F(call_review_test, the_same_bytes_at_the_same_place_are_no_second_effect) {
    appends_ = false;
    begin_request();
    charge(true, true);
    charge(true, false);
    EXPECT_TRUE(mistakes().empty());
}

TEST_F(call_review_test, a_write_that_was_due_anyway_is_only_listed) {
    for (int beat = 0; beat < 3; ++beat, now_ += 1s) store("charges", true);
    begin_request();
    charge(true, true);
    charge(true, false);
    EXPECT_EQ(mistakes(), std::vector{written_twice});
}

TEST_F(call_review_test, a_repetition_that_stores_less_than_usual_is_only_listed) {
    const std::size_t request = begin_request();
    files_ = {"journal", "charges"};
    charge(true, true);
    files_.pop_back();
    charge(true, false);
    answer(request);
    charge_calmly(1);
    EXPECT_EQ(mistakes(), std::vector{synced_twice});
    files_.emplace_back("charges");
    charge_calmly(1);
    EXPECT_EQ(mistakes(), std::vector{written_twice});
}

TEST_F(call_review_test, the_run_without_faults_tells_retries_from_the_items_of_a_list) {
    const std::size_t request = begin_request();
    fail_attempts(6, 0s);
    answer(request, true);
    for (logged_call& each : log_.calls) each.content = each.begin.position;
    charge_calmly(1);
    EXPECT_EQ(mistakes(), std::vector{tight_loop});
    for (logged_call& each : log_.calls) each.content = 0;
    charge_calmly(6);
    EXPECT_TRUE(mistakes().empty());
}

TEST_F(call_review_test, a_list_of_different_items_excuses_no_equal_attempts) {
    const std::size_t request = begin_request();
    fail_attempts(6, 0s);
    answer(request, true);
    charge_calmly(6);
    for (logged_call& each : log_.calls) each.content = each.has_failed ? 0 : each.begin.position;
    EXPECT_EQ(mistakes(), (std::vector{quick_retry, tight_loop}));
}

TEST_F(call_review_test, a_change_without_a_sync_may_be_a_log) {
    begin_request();
    charge(true, true);
    charge(false, false);
    EXPECT_EQ(mistakes(), std::vector{written_twice});
}

TEST_F(call_review_test, the_same_call_in_the_next_request_is_no_retry) {
    const std::size_t first = begin_request();
    charge(true, true);
    answer(first, true);
    begin_request();
    charge(true, false);
    EXPECT_TRUE(mistakes().empty());
}

TEST_F(call_review_test, a_call_that_is_also_made_outside_of_requests_is_a_pollers) {
    answer(begin_call("n1", "n2", "POST /charges"));
    const std::size_t request = begin_request();
    fail_attempts(5, 3ms);
    EXPECT_TRUE(mistakes().empty());
    EXPECT_EQ(review().polled_call, std::optional(request + 1));
    EXPECT_EQ(review(poller_rule::judged).findings.back().mistake, tight_loop);
}

}  // namespace
}  // namespace partita::detail
