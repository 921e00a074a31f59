// Replays runs of real nodes in simulation: `cluster --record`, `replay FILE`.

#include "program_runs.hpp"

#include <algorithm>
#include <future>

#include <partita/applications/stock.hpp>
#include <partita/cli/program.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/schedules/codec.hpp>

#include <cli/recordings/recording.hpp>
#include <engine/replaying/schedule_source.hpp>

namespace partita::test::recording_test {

using nlohmann::json;

constexpr const char* commit_lost =
    "app lampson-2pc nodes=4\n"
    "n1 broadcast 42\n"
    "omit n1 -> n3 commit #1\n";

/// Runs a schedule on a cluster and returns the recording as JSON.
json recorded(const test_directory& here, const std::string& schedule, int code) {
    here.write("some.schedule", schedule);
    const auto run = here.call(words("cluster some.schedule --record rec.json"));
    EXPECT_EQ(run.code, code) << run;
    return json::parse(text_of(here / "rec.json"));
}

TEST(recording, of_a_trial_that_holds_replays_equal) {
    const test_directory here;
    const json recording_json = recorded(here, "app skeen-3pc nodes=3\nn1 broadcast 42\n", 0);
    EXPECT_EQ(recording_json["partita_recording"], 4);
    EXPECT_EQ(recording_json["nodes"].size(), 3u);
    const auto run = here.call(words("replay rec.json"));
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_TRUE(contains(run.out, "equal: ")) << run;
    EXPECT_TRUE(contains(run.out, " events on 3 nodes\n")) << run;
    EXPECT_TRUE(contains(run.out, "verdict: holds\n")) << run;
}

TEST(recording, of_a_lost_commit_replays_equal_with_its_verdict) {
    const test_directory here;
    const json recording_json = recorded(here, commit_lost, 1);
    EXPECT_EQ(recording_json["verdict"], "violated");
    const auto run = here.call(words("replay rec.json --json --trace"));
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_EQ(run.json()["equal"], true) << run;
    EXPECT_EQ(run.json()["verdict"], "violated");
    EXPECT_GT(run.json()["events"], 20);
    EXPECT_FALSE(run.json()["trace"].empty());
}

TEST(recording, of_a_crash_and_a_partition_replays_equal) {
    const test_directory here;
    recorded(here,
             "app lampson-2pc nodes=3\n"
             "fault crash n3\n"
             "fault restart n3\n"
             "n1 broadcast 1\n"
             "fault partition { n1 n2 } { n3 }\n"
             "n1 broadcast 2\n",
             here.call({"run", "lampson-2pc", "--nodes", "3", "--with", "fault crash n3", "--with",
                        "fault restart n3", "--with", "n1 broadcast 1", "--with",
                        "fault partition { n1 n2 } { n3 }", "--with", "n1 broadcast 2"})
                 .code);
    const auto run = here.call(words("replay rec.json"));
    EXPECT_TRUE(contains(run.out, "equal: ")) << run;
}

/// The recording includes clock readings, timers and peer events. The cases run concurrently: they
/// mostly wait, and the processes also add load.
TEST(recording, of_each_stock_application_replays_equal) {
    std::vector<std::future<void>> all;
    for (const application& each : stock_applications()) {
        all.push_back(std::async(std::launch::async, [name = each.name] {
            const test_directory here;
            const auto run = here.call({"cluster", name, "--record", "rec.json"});
            EXPECT_EQ(run.code, 0) << name << run;
            const auto again = here.call(words("replay rec.json"));
            EXPECT_TRUE(contains(again.out, "equal: ")) << again;
        }));
    }
    for (auto& each : all) each.get();
}

TEST(recording, of_every_overlay_and_of_one_that_changes_replays_equal) {
    std::vector<std::future<void>> all;
    const auto expect_equal = [&](const std::string& schedule) {
        all.push_back(std::async(std::launch::async, [schedule] {
            const test_directory here;
            recorded(here, schedule, 0);
            const auto again = here.call(words("replay rec.json"));
            EXPECT_TRUE(contains(again.out, "equal: ")) << schedule << again;
        }));
    };
    for (const std::string& overlay : overlay_names()) {
        expect_equal("app gossip nodes=4 overlay=" + overlay + "\nn1 put x 1\nn2 put x 2\n");
    }
    expect_equal(
        "app kv nodes=3 overlay=full-mesh\n"
        "n1 write x 1\n"
        "fault switch n2 hyparview:active=2,passive=3\n"
        "fault crash n3\n"
        "n2 write x 2\n"
        "fault restart n3\n"
        "wait 12s\n"
        "n3 read x\n");
    for (auto& each : all) each.get();
}

TEST(recording, of_a_leader_that_crashes_and_restarts_replays_equal) {
    const test_directory here;
    recorded(here,
             "app raft nodes=3\n"
             "n1 write x 1\n"
             "fault crash n1\n"
             "n2 write x 2 &\n"
             "n3 read x\n"
             "await\n"
             "fault restart n1\n"
             "n1 read x\n",
             0);
    const auto run = here.call(words("replay rec.json"));
    EXPECT_TRUE(contains(run.out, "equal: ")) << run;
}

struct heartbeat {};
PARTITA_MESSAGE(heartbeat)

class heart {
   public:
    using accepts = messages<heartbeat>;
    void on_start(context& self) { beat(self); }
    void on_message(context& self, const heartbeat&) { beat(self); }

   private:
    static void beat(context& self) {
        self.send_after(std::chrono::milliseconds(100), heartbeat{});
    }
};

/// A simulated trial ends when only heartbeats are left; real nodes run until settle_max.
TEST(recording, of_an_application_with_a_bound_on_repetition_replays_equal) {
    const application hearts =
        define_application("hearts")
            .nodes({.least = 2, .most = 2, .usual = 2})
            .bounds({.settle_max = std::chrono::seconds(2),
                     .repeats_max = std::chrono::milliseconds(500)})
            .on_start([](node& here, const settings&) { here.spawn<heart>("heart"); });
    const test_directory here;
    const auto call = [&](std::vector<std::string> line) {
        return here.call_function(
            [&](int count, char** words) { return run_program(count, words, {hearts}); },
            std::move(line));
    };
    const auto run = call({"mine", "cluster", "hearts", "--record", "rec.json"});
    ASSERT_EQ(run.code, 0) << run;
    const auto again = call({"mine", "replay", "rec.json"});
    EXPECT_EQ(again.code, 0) << again;
    EXPECT_TRUE(contains(again.out, "equal: ")) << again;
}

TEST(recording, altered_in_one_byte_diverges_and_reports_the_event) {
    const test_directory here;
    json recording_json = recorded(here, commit_lost, 1);
    json* altered = nullptr;
    std::size_t number = 0;
    for (json& each : recording_json["nodes"][1]["events"]) {
        const bool counts = each["kind"] == "send" || each["kind"] == "deliver" ||
                            each["kind"] == "fire" || each["kind"] == "note";
        if (counts) ++number;
        if (each["kind"] != "deliver" || each["source"] == "n2") continue;
        altered = &each;
        break;
    }
    ASSERT_NE(altered, nullptr);
    std::string payload = (*altered)["payload"];
    payload[0] = payload[0] == '0' ? '1' : '0';
    (*altered)["payload"] = payload;
    here.write("rec.json", recording_json.dump());
    const auto run = here.call(words("replay rec.json"));
    EXPECT_EQ(run.code, 3) << run;
    EXPECT_TRUE(contains(run.out, "diverged from the recording\n")) << run;
    EXPECT_TRUE(contains(run.out, "n2, event " + std::to_string(number) + ":\n")) << run;
    EXPECT_TRUE(contains(run.out, "recorded: deliver n1 -> n2")) << run;
    EXPECT_TRUE(contains(run.out, "replayed: deliver n1 -> n2")) << run;
    EXPECT_TRUE(contains(run.out, "possible cause: ")) << run;
}

TEST(recording, with_a_different_verdict_diverges) {
    const test_directory here;
    recorded(here, commit_lost, 1);
    std::string text = text_of(here / "rec.json");
    const std::string verdict_field = "\"verdict\":\"violated\"";
    text.replace(text.find(verdict_field), verdict_field.size(), "\"verdict\":\"holds\"");
    here.write("rec.json", text);
    const auto run = here.call(words("replay rec.json"));
    EXPECT_EQ(run.code, 3) << run;
    EXPECT_TRUE(contains(run.out, "verdict:\n    recorded: holds")) << run;
}

TEST(recording, that_is_malformed_is_rejected_in_one_line) {
    const test_directory here;
    recorded(here, "app lampson-2pc nodes=2\nn1 broadcast 42\n", 0);
    const std::string good = text_of(here / "rec.json");
    const auto replaced = [&](const std::string& part, const std::string& other) {
        std::string text = good;
        return text.replace(text.find(part), part.size(), other);
    };
    const std::vector<std::pair<std::string, std::string>> cases{
        {good.substr(0, good.size() / 2), "bad.json:1:"},
        {"{\"partita_recording\":3", "expected '}'"},
        {"{\"partita_recording\":3}", "$: the key \"schedule\" is missing"},
        {replaced("\"partita_recording\":4", "\"partita_recording\":1"), "expected version 2 to 4"},
        {replaced("\"kind\":\"", "\"kind\":\"un"), "expected the kind of an event"},
        {replaced("\"at_ns\":", "\"at_ns\":-"), ".at_ns: expected an integer from 0"},
        {replaced("\"at_ns\":", "\"at_ns\":1.5"), "expected"},
        {replaced("\"payload\":\"", "\"payload\":\"xy"), "hexadecimal digits"},
        {replaced("\"node\":\"n2\"", "\"node\":\"n7\""), "$.nodes[1]: expected n2"},
        {replaced("\"name\":\"lampson-2pc\"", "\"name\":\"kvv\""), "unknown application 'kvv'"},
        {good + "x", "not JSON"},
    };
    for (const auto& [text, message] : cases) {
        here.write("bad.json", text);
        const auto run = here.call(words("replay bad.json"));
        EXPECT_EQ(run.code, 2) << message << run;
        EXPECT_EQ(run.out, "") << run;
        EXPECT_EQ(std::count(run.err.begin(), run.err.end(), '\n'), 1) << run;
        EXPECT_TRUE(contains(run.err, message)) << message << "\n" << run;
    }
}

TEST(recording, round_trips_through_json) {
    cli::recording original;
    original.schedule.application = {"some", {{"nodes", "1"}}};
    original.verdict = verdict::violated;
    original.violation = violation{"p", "k", "a \"quoted\"\nline \t and \x01"};
    original.step_times = {time_point(duration{5})};
    original.end = time_point(duration{9});
    original.responses = {{"n1 go", "ok"}};
    cli::recorded_event event;
    event.time = time_point(duration{7});
    event.kind = event_kind::deliver;
    event.source = "n1";
    event.destination = "n2";
    event.type = "ping";
    event.ordinal = 3;
    event.payload = {std::byte{0}, std::byte{0xff}, std::byte{0x1a}};
    event.text = "why";
    original.nodes = {{"n1", {event}}};
    const std::string text = cli::to_json(original);
    EXPECT_TRUE(cli::is_recording(text));
    EXPECT_FALSE(cli::is_recording(to_json(original.schedule)));
    const cli::recording read = cli::parse_recording(text, "rec.json");
    EXPECT_EQ(cli::to_json(read), text);
    EXPECT_EQ(read.schedule, original.schedule);
    EXPECT_EQ(read.violation->explanation, original.violation->explanation);
    EXPECT_EQ(read.nodes[0].events[0].payload, event.payload);
}

}  // namespace partita::test::recording_test
