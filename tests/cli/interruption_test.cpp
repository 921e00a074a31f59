// An interrupted search reports and saves its findings. A killed search has already saved them.

#include <signal.h>

#include <filesystem>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>
#include <partita/workers/interruptions.hpp>

#include "background_program.hpp"

namespace partita::test::interruption_test {

using nlohmann::json;

/// The last complete line of `--progress json`, or an empty object if there is none yet.
json last_progress(const background_program& search) {
    const std::string output = search.err();
    const std::size_t end = output.rfind("}\n");
    if (end == std::string::npos) return json::object();
    const std::size_t begin = output.rfind("\n{", end);
    return json::parse(output.substr(begin == std::string::npos ? 0 : begin + 1, end - begin));
}

TEST(interruption, exhaust_reports_and_saves_its_findings) {
    const test_directory here;
    background_program search(here, "search",
                              words("exhaust lampson-2pc --nodes 4 --kinds all --progress json"));
    ASSERT_TRUE(becomes_true([&] { return last_progress(search).value("failing", 0) > 0; }))
        << search.err();
    for (const char* key : {"trials", "decisions", "trials_per_second", "seconds"}) {
        EXPECT_TRUE(last_progress(search).contains(key)) << key;
    }
    const std::vector<pid_t> workers = search.children();
    search.signal(SIGINT);
    const auto done = search.end();
    EXPECT_EQ(done.code, 1) << done;
    EXPECT_TRUE(contains(done.out, "coverage   not all explored")) << done;
    EXPECT_TRUE(contains(done.out, "stopped: interrupted after ")) << done;
    EXPECT_TRUE(contains(done.out, "minimal counterexamples:\n")) << done;
    expect_all_exited(workers);
    const std::string last = last_line(done.out);
    ASSERT_TRUE(last.starts_with("replay: partita replay ")) << done;
    EXPECT_EQ(here.call(words(last.substr(std::string("replay: partita ").size()))).code, 1);
}

TEST(interruption, every_search_reports_the_interruption) {
    for (const char* line :
         {"explore raft --kinds omission --seed 1 --trials 1000000000 --progress json --json",
          "exhaust skeen-3pc --nodes 5 --kinds delay,omission --progress json --json",
          "zoo raft --trials 1000000000 --progress json --json"}) {
        const test_directory here;
        background_program search(here, "search", words(line));
        ASSERT_TRUE(becomes_true([&] { return last_progress(search).contains("trials"); })) << line;
        search.signal(SIGTERM);
        const auto done = search.end();
        EXPECT_EQ(done.code, done.json().value("verdict", "") == "violated" ? 1 : 4)
            << line << done;
        EXPECT_EQ(done.json()["interrupted"], true) << line << done;
    }
}

TEST(interruption, a_second_signal_ends_the_program_at_once) {
    const test_directory here;
    const auto main = [](int, char**) {
        const cli::interruptions handlers;
        ::raise(SIGTERM);
        std::cout << cli::interruptions::came() << std::endl;
        ::raise(SIGINT);
        std::cout << "still here" << std::endl;
        return 0;
    };
    const auto done = here.call_function(main, {"program"});
    EXPECT_EQ(done.code, -1) << done;
    EXPECT_EQ(done.out, std::to_string(SIGTERM) + "\n") << done;
}

TEST(interruption, a_program_that_has_no_time_for_its_report_still_fails) {
    const test_directory here;
    const auto main = [](int, char**) -> int {
        const cli::interruptions handlers;
        engine::interruptions::note_failure(true);
        ::raise(SIGTERM);
        ::raise(SIGALRM);  // its time is over
        return 0;
    };
    EXPECT_EQ(here.call_function(main, {"program"}).code, 1);
}

/// Fails in its first trial, which is run twice, and hangs in all that follow.
application fails_then_hangs() {
    return define_application("hanging")
        .nodes({.least = 1, .most = 1, .usual = 1})
        .always("passes", "the first trial fails", [](const evidence&) -> std::optional<finding> {
            constexpr std::uintmax_t twice = 2;
            std::ofstream("failed", std::ios::app) << ".";
            if (std::filesystem::file_size("failed") > twice) ::pause();
            return finding{"failed", "as it always does"};
        });
}

TEST(interruption, explore_saves_a_finding_before_shrinking_it) {
    const test_directory here;
    background_program search(here, "search", [] {
        std::vector<std::string> line = words("mine explore hanging --seed 1 --watchdog 1h");
        std::vector<char*> arguments;
        for (std::string& word : line) arguments.push_back(word.data());
        return run_program(static_cast<int>(line.size()), arguments.data(), {fails_then_hangs()});
    });
    const auto is_saved = [&] {
        const auto listed = here.call(words("corpus list --json"));
        return listed.code == 0 && listed.json().size() == 1;
    };
    EXPECT_TRUE(becomes_true(is_saved)) << search.err();
    search.signal(SIGKILL);
    EXPECT_EQ(search.end().code, -1);
    EXPECT_TRUE(is_saved());
}

TEST(interruption, regress_reports_replayed_and_skipped_counterexamples) {
    const test_directory here;
    std::filesystem::create_directory(here / "stories");
    here.write("stories/1.schedule", "app hanging nodes=1\n");
    here.write("stories/2.schedule", "app hanging nodes=2\n");
    const application hangs = define_application("hanging")
                                  .nodes({.least = 1, .most = 2, .usual = 1})
                                  .always("ends", "two nodes never do", [](const evidence& trial) {
                                      if (trial.nodes.size() == 2) ::pause();
                                      return std::optional<finding>();
                                  });
    background_program suite(here, "suite", [&hangs] {
        std::vector<std::string> line =
            words("mine regress --from stories --junit report.xml --progress json --watchdog 1h");
        std::vector<char*> arguments;
        for (std::string& word : line) arguments.push_back(word.data());
        return run_program(static_cast<int>(line.size()), arguments.data(), {hangs});
    });
    ASSERT_TRUE(becomes_true([&] { return last_progress(suite).value("trials", 0) == 1; }));
    suite.signal(SIGINT);
    const auto done = suite.end();
    EXPECT_EQ(done.code, 4) << done;
    EXPECT_TRUE(contains(done.out, "1 counterexample: 0 reproduce, 1 fixed")) << done;
    EXPECT_TRUE(contains(done.err, "interrupted: 1 counterexample not replayed")) << done;
    EXPECT_TRUE(contains(text_of(here / "report.xml"), "message=\"interrupted\""));
}

}  // namespace partita::test::interruption_test
