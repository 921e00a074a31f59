// Replays a counterexample in other builds: `regress --programs`, `bisect`.

#include "program_runs.hpp"

#include <map>

namespace partita::test::versions_test {

using nlohmann::json;

class versions : public testing::Test {
   protected:
    versions() {
        for (const char* version : {"1", "2", "3", "4", "5"}) {
            const std::string name = here.write("v" + std::string(version),
                                                "#!/bin/sh\nVERSION=" + std::string(version) +
                                                    " exec '" + versioned_program + "' \"$@\"\n");
            std::filesystem::permissions(here / name, std::filesystem::perms::owner_all);
        }
        const auto found = here.call_program(versioned_program, words("exhaust keeping --json"));
        id = found.json()["counterexamples"][0].get<std::string>().substr(0, 6);
    }
    [[nodiscard]] program_run call(const std::string& line) const {
        return here.call_program(versioned_program, words(line));
    }

    const test_directory here;
    std::string id;
};

TEST_F(versions, regress_reports_the_result_of_each_program) {
    const auto run = call("regress " + id + " --programs ./v1 ./v3 ./v5");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, "./v1  " + id + "  exact, reproduces  kept: ok but not kept\n"))
        << run;
    EXPECT_TRUE(contains(run.out, "./v3  " + id + "  trace changed, fixed  (was kept: ")) << run;
    EXPECT_TRUE(contains(run.out, "./v5  " + id + "  stale  kept: ")) << run;
    EXPECT_TRUE(contains(run.out, "has no command 'keep'")) << run;
    EXPECT_TRUE(contains(run.out, "3 replays: 1 reproduces, 1 fixed, 1 stale\n")) << run;
    EXPECT_EQ(last_line(run.out), "replay: ./v1 replay " + id + " --trace");
    EXPECT_EQ(call("corpus list --json").json()[0]["status"], "open") << "said by others";
    EXPECT_EQ(call("regress --json --programs ./v3 ./v4").json()[1]["program"], "./v4");
    EXPECT_EQ(call("regress --programs ./v3 ./v4").code, 0);
}

TEST_F(versions, the_path_of_a_program_may_look_like_a_flag) {
    std::filesystem::create_directory(here / "-d");
    std::filesystem::rename(here / "v1", here / "-d/v1");
    const auto run = call("regress " + id + " --programs=-d/v1");
    EXPECT_EQ(last_line(run.out), "replay: ./-d/v1 replay " + id + " --trace") << run;
}

TEST_F(versions, an_interrupted_regress_reports_the_programs_that_finished) {
    here.write("v2", "#!/bin/sh\nkill -TERM \"$REGRESS_PID\"\n");
    here.write("v3", "#!/bin/sh\ntouch started\n");
    const auto run =
        here.call_program("/bin/sh", {"-c", "export REGRESS_PID=$$; exec ./v1 regress " + id +
                                                " --junit report.xml --programs ./v1 ./v2 ./v3"});
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "./v1  " + id + "  exact, reproduces")) << run;
    EXPECT_TRUE(contains(run.err, "interrupted: 2 replays skipped")) << run;
    EXPECT_TRUE(contains(text_of(here / "report.xml"), id + " in ./v3"));
    EXPECT_FALSE(std::filesystem::exists(here / "started"));
}

TEST_F(versions, bisect_names_the_first_program_with_the_fix) {
    const auto run = call("bisect " + id + " --programs ./v1 ./v2 ./v2 ./v3 ./v4 ./v4");
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_TRUE(last_line(unwrapped(run.out)).starts_with("fixed by ./v3; ./v2 still fails"))
        << run;
    const json by_one_of = call("bisect --json " + id + " --programs ./v1 ./v5 ./v4").json();
    EXPECT_EQ(by_one_of["fixed_by"], "./v4");
    EXPECT_EQ(by_one_of["asked"][2]["replay"], "stale");
}

TEST_F(versions, bisect_reports_unsuitable_endpoints) {
    const std::map<std::string, int> codes{{"./v1 ./v3 ./v2", 1}, {"./v5 ./v4", 4}};
    for (const auto& [programs, code] : codes) {
        const auto run = call("bisect " + id + " --programs " + programs);
        EXPECT_EQ(run.code, code) << programs << run;
        EXPECT_TRUE(last_line(run.out).starts_with("no fix found")) << run;
    }
    const auto nothing = call("bisect " + id + " --programs ./v3 ./v4");
    EXPECT_EQ(nothing.code, 2) << nothing;
    EXPECT_TRUE(contains(nothing.err, "./v3: the failure does not occur")) << nothing;
}

TEST_F(versions, a_bad_schedule_is_not_blamed_on_the_program) {
    here.write("odd.schedule", "app keeping\n\nn1 keep it\n");
    const auto run = call("regress odd.schedule --programs ./v1");
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_TRUE(contains(run.err, "odd.schedule:3:")) << run;
}

TEST_F(versions, reports_a_path_that_is_not_a_partita_program) {
    for (const char* wrong : {"./nothing", "/bin/true", "./partita.db"}) {
        const auto run = call("regress " + id + " --programs ./v1 " + wrong);
        EXPECT_EQ(run.code, 2) << run;
        EXPECT_TRUE(contains(
            run.err, std::string(wrong) + ": expected a program built with partita::run_program"))
            << run;
    }
    // The stock program does not have this application.
    const auto stock = call("regress " + id + " --programs " + std::string(program));
    EXPECT_EQ(stock.code, 4) << stock;
    EXPECT_TRUE(contains(stock.out, "unknown application 'keeping'")) << stock;
}

}  // namespace partita::test::versions_test
