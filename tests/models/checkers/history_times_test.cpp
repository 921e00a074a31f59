// Times under the names that test harnesses give them, and the other lines of Jepsen's logs.

#include <gmock/gmock.h>

#include <partita/checkers/history_codec.hpp>
#include <partita/checkers/linearizability.hpp>

namespace partita::times_test {

using testing::HasSubstr;

/// The verdict on a register, or the error.
std::string judge(const std::string& text, bool line_order = false) {
    const auto history =
        parse_history(text, "h", {.form = form_of(text), .line_order = line_order});
    if (!history) return history.error().message;
    return std::string(
        to_text(check_stock_model("register", kept_order::real_time, *history)->verdict));
}

/// A read that is stale only in real time. `times` gives the entries for a start and an end.
std::string stale_read(const std::function<std::string(int, int)>& times) {
    return R"({"process":1,"type":"ok","f":"read","value":1,)" + times(50, 60) + "}\n" +
           R"({"process":0,"type":"ok","f":"write","value":1,)" + times(10, 20) + "}\n" +
           R"({"process":0,"type":"ok","f":"write","value":2,)" + times(30, 40) + "}\n";
}

std::string entry(const std::string& name, int number) {
    return "\"" + name + "\":" + std::to_string(number);
}

std::string stale_read(const std::string& start, const std::string& end) {
    return stale_read([&](int from, int to) { return entry(start, from) + "," + entry(end, to); });
}

TEST(history_times, of_whole_operations_may_have_many_names) {
    const std::vector<std::pair<std::string, std::string>> names{{"start_ms", "end_ms"},
                                                                 {"startMs", "endMs"},
                                                                 {"startus", "endus"},
                                                                 {"invoked_at", "completed_at"},
                                                                 {"t0", "t1"},
                                                                 {"t_start", "t_end"},
                                                                 {"tstart", "tend"},
                                                                 {"started", "finished"},
                                                                 {"call_ts", "return_ts"},
                                                                 {"StartUnixNano", "EndUnixNano"},
                                                                 {"sent_ms", "recv_ms"},
                                                                 {"request_time", "response_time"}};
    for (const auto& [start, end] : names) {
        EXPECT_EQ(judge(stale_read(start, end)), "violated") << start;
        EXPECT_EQ(judge(stale_read(start, end), true), "violated") << start;
    }
}

TEST(history_times, are_converted_to_one_unit) {
    EXPECT_EQ(judge(stale_read([](int from, int to) {
                  return entry("start_us", 1'000 * from) + "," + entry("end_ms", to);
              })),
              "violated");
    EXPECT_EQ(judge(stale_read("start", "end_ms")),
              R"(h:1: "end_ms" has a unit and "start" has none: expected times in one unit)");
}

TEST(history_times, that_are_not_understood_are_refused_by_name) {
    const std::vector<std::pair<std::string, std::string>> names{
        {"start_tick", "end_tick"}, {"sent", "received"}, {"from", "to"},
        {"start_ms", "latency_ms"}, {"time", "duration"}, {"time", "end_time"},
        {"first_time", "last_time"}};
    for (const auto& [start, end] : names) {
        EXPECT_THAT(judge(stale_read(start, end)), HasSubstr('"' + end + '"')) << start;
        EXPECT_THAT(judge(stale_read(start, end), true), HasSubstr('"' + end + '"')) << start;
    }
    for (const std::string times : {R"("interval":[1,2])", R"("x":{"start":1,"end":2})",
                                    R"("x":"2026-01-31T12:00:00Z")", R"("start_ms":"1 ms")"}) {
        EXPECT_THAT(judge(stale_read([&](int, int) { return times; })),
                    HasSubstr("not understood as times: " + times.substr(0, times.find(':'))));
    }
}

TEST(history_times, are_not_confused_with_settings_and_ids) {
    EXPECT_EQ(judge(stale_read("timeout_ms", "request_id")), "holds");
}

TEST(history_times, order_the_events_of_concatenated_logs) {
    const auto overlapping = [](const std::string& start, const std::string& end) {
        return R"({"process":0,"type":"invoke","f":"write","value":1,)" + entry(start, 1) + "}\n" +
               R"({"process":0,"type":"ok","f":"write","value":1,)" + entry(end, 4) + "}\n" +
               R"({"process":1,"type":"invoke","f":"read",)" + entry(start, 2) + "}\n" +
               R"({"process":1,"type":"ok","f":"read","value":null,)" + entry(end, 3) + "}\n";
    };
    EXPECT_EQ(judge(overlapping("time_ms", "time_ms")), "holds");
    EXPECT_THAT(judge(overlapping("ts", "ts")), HasSubstr(R"(h:3: "ts" looks like a time)"));
    EXPECT_EQ(judge(overlapping("tick", "tick"), true), "violated");
    EXPECT_THAT(judge(overlapping("tick", "tick")), HasSubstr(R"(h:3: "tick" looks like a time)"));
    EXPECT_EQ(judge(overlapping("start_ms", "end_ms")), "holds");
    for (const std::string name : {"hlc", "elapsed", "now"})
        EXPECT_THAT(judge(overlapping(name, name)), HasSubstr('"' + name + "\" looks like a time"));
    EXPECT_EQ(judge(overlapping("attempt", "latency_ms")), "violated");
}

TEST(history_times, sort_by_ts_only_if_it_cannot_be_a_version) {
    const auto history = [](std::int64_t epoch, bool has_index) {
        std::string text;
        int index = 0;
        for (const auto& [record, time] :
             {std::pair(R"("process":0,"type":"invoke","f":"write","value":1)", 1),
              std::pair(R"("process":0,"type":"ok","f":"write","value":1)", 4),
              std::pair(R"("process":1,"type":"invoke","f":"read")", 2),
              std::pair(R"("process":1,"type":"ok","f":"read","value":null)", 3)}) {
            text += "{" + std::string(record) + R"(,"ts":)" + std::to_string(epoch + time) +
                    (has_index ? "," + entry("index", index++) : "") + "}\n";
        }
        return text;
    };
    EXPECT_EQ(judge(history(1'700'000'000, false)), "holds");
    EXPECT_THAT(judge(history(1'700'000'000, true)), HasSubstr("use --line-order"));
    EXPECT_THAT(judge(history(0, false)), HasSubstr("use --line-order"));
}

TEST(history_times, are_missed_in_a_single_record) {
    const std::string first = R"({"process":0,"f":"write","value":1,"start":1,"end":2,"mtime":7})";
    const std::string second = R"({"process":0,"f":"write","value":2,"start":3,)";
    EXPECT_THAT(judge(first + "\n" + second + R"("end_tick":4})"), HasSubstr(R"("end_tick")"));
    EXPECT_EQ(judge(first + "\n" + second + R"("mtime":8})"), "holds");
    EXPECT_THAT(judge(R"({"process":9,"type":"invoke","f":"write","value":0,"time":0}
{"process":9,"type":"ok","f":"write","value":0,"time":1}
{"process":0,"type":"ok","f":"read","value":null,"time":3,"start_tick":2})"),
                HasSubstr(R"("start_tick")"));
}

TEST(history_logs, may_end_with_the_results_of_jepsen) {
    const std::string results =
        "{:results {0 {:valid? true},\n   1 {:valid? true,\n"
        "      :ops [:invoke\n   7]}}}\n";
    const std::string prefix = "2026-01-05 10:00:00,001{GMT}\tINFO\t[worker] jepsen.";
    const auto log = [](const std::string& before) {
        return before + "0\t:invoke\t:write\t1\n" + before + "0\t:ok\t:write\t1\n";
    };
    EXPECT_EQ(judge(log(prefix + "util: ") + prefix + "core: " + results + "3 keys\n"), "holds");
    EXPECT_EQ(judge(log("") + results), "holds");
    // A damaged event is still refused.
    EXPECT_THAT(judge(log(prefix + "util: ") + prefix + "util: 1 :invo"), HasSubstr("h:3: "));
    EXPECT_THAT(judge(log("") + "  1 :invo"), HasSubstr("h:3: "));
}

}  // namespace partita::times_test
