// The program as a whole: help, completion, list, run, trace, explore.

#include "program_runs.hpp"

#include <algorithm>

#include <partita/cli/program.hpp>

namespace partita::test::program_test {

using nlohmann::json;

const std::vector<std::string> sub_commands{"list",   "faults",  "run",    "explore", "exhaust",
                                            "replay", "shrink",  "corpus", "regress", "trace",
                                            "node",   "cluster", "check",  "zoo",     "completion"};

TEST(program, every_sub_command_has_help_with_an_example) {
    const test_directory here;
    const auto all = here.call({"--help"});
    EXPECT_EQ(all.code, 0);
    for (const std::string& name : sub_commands) {
        EXPECT_TRUE(contains(all.out, name)) << name;
        const auto run = here.call({name, "--help"});
        EXPECT_EQ(run.code, 0) << run;
        EXPECT_TRUE(contains(run.out, "Example: ")) << run;
        EXPECT_TRUE(contains(run.out, "partita " + name)) << run;
    }
    for (const char* action : {"list", "show", "add", "remove", "export", "import", "merge"}) {
        const auto run = here.call({"corpus", action, "--help"});
        EXPECT_EQ(run.code, 0) << run;
        EXPECT_TRUE(contains(run.out, std::string("Example: partita corpus ") + action)) << run;
        EXPECT_TRUE(contains(run.out, "--corpus")) << run;
        EXPECT_TRUE(contains(run.out, "--json")) << run;
    }
}

/// Checks the help of a command and of all commands below it.
void expect_narrow_help(const test_directory& here, const std::string& command) {
    const auto run = here.call(words(command + " --help"));
    EXPECT_EQ(run.code, 0) << run;
    std::istringstream lines(run.out);
    bool lists_commands = false;
    for (std::string line; std::getline(lines, line);) {
        EXPECT_LE(line.size(), 80U) << command << ": " << line;
        if (lists_commands && line.starts_with("  ") && line[2] != ' ')
            expect_narrow_help(here, command + " " + words(line).front());
        lists_commands = lists_commands || line == "Subcommands:" || line.starts_with("Commands ");
    }
}

TEST(program, all_help_fits_80_columns) { expect_narrow_help(test_directory(), ""); }

TEST(program, help_groups_every_command_and_long_lists_of_options) {
    const test_directory here;
    const auto commands = here.call(words("--help"));
    EXPECT_TRUE(contains(commands.out, "Commands to find bugs:\n  run ")) << commands;
    EXPECT_FALSE(contains(commands.out, "Subcommands:")) << commands;
    const auto options = here.call(words("exhaust --help"));
    EXPECT_TRUE(contains(options.out, "Faults:\n  --kinds ")) << options;
}

TEST(program, printed_commands_keep_a_relative_path_but_completion_does_not) {
    const auto main = [](int argc, char** argv) {
        return run_program(argc, argv, stock_applications());
    };
    const test_directory here;
    const auto run = here.call_function(main, words("build/mine exhaust lampson-2pc --nodes 3"));
    EXPECT_TRUE(contains(run.out, "build/mine replay ")) << run;
    const auto script = here.call_function(main, words("build/mine completion bash"));
    EXPECT_TRUE(contains(script.out, "mine")) << script;
    EXPECT_FALSE(contains(script.out, "build/mine")) << script;
}

TEST(program, overlay_prints_the_data_of_its_page) {
    const auto run = test_directory().call(words("overlay gossip --nodes 8 --cycles 1 --json"));
    EXPECT_FALSE(run.json()["snapshots"].empty()) << run;
}

TEST(program, a_long_example_continues_as_in_a_shell) {
    const auto run = test_directory().call_function(
        [](int argc, char** argv) { return run_program(argc, argv, stock_applications()); },
        words("a-program-with-a-long-name explore --help"));
    EXPECT_TRUE(contains(run.out, " --kinds omission \\\n    --seed 1 --trials 10000\n")) << run;
}

TEST(program, printed_commands_work_for_a_file_that_looks_like_a_flag) {
    const test_directory here;
    std::filesystem::create_directory(here / "-d");
    here.write("-x", lost_commit);
    here.write("-d/lost.schedule", lost_commit);
    for (const char* line : {"run -- -x", "replay -- -x", "why -- -x", "regress -- -x",
                             "regress --from -d", "corpus add --corpus -c -- -x",
                             "run lampson-2pc --schedule -x", "cluster --record -r -- -x"}) {
        const auto first = here.call(words(line));
        const std::string prefix = "replay: partita ";
        ASSERT_TRUE(last_line(first.out).starts_with(prefix)) << line << "\n" << first;
        const auto again = here.call(words(last_line(first.out).substr(prefix.size())));
        EXPECT_TRUE(contains(again.out, "violated")) << line << "\n" << again;
    }
    EXPECT_TRUE(contains(here.call(words("new -- -d/shop")).out, "cd ./-d/shop\n"));
}

TEST(program, lists_applications_with_their_parameters) {
    const test_directory here;
    const json all = here.call(words("list --json")).json();
    ASSERT_GE(all.size(), stock_applications().size());  // plus one if its library is installed
    EXPECT_EQ(all[0]["name"], "lampson-2pc");
    EXPECT_EQ(all[0]["nodes"], json::parse(R"({"least": 2, "most": 16, "usual": 4})"));
    const auto one = here.call(words("list skeen-3pc"));
    EXPECT_TRUE(contains(one.out, "broadcast VALUE")) << one;
    EXPECT_TRUE(contains(unwrapped(one.out), "master, february-2019")) << one;
    EXPECT_FALSE(contains(one.out, "lampson")) << one;
}

TEST(program, completion_scripts_work_and_list_flags_and_applications) {
    const test_directory here;
    for (const char* shell : {"bash", "zsh", "fish"}) {
        const auto run = here.call({"completion", shell});
        EXPECT_EQ(run.code, 0) << run;
        for (const std::string& name : sub_commands)
            EXPECT_TRUE(contains(run.out, name)) << shell << name;
        EXPECT_TRUE(contains(run.out, "lampson-2pc")) << shell;
        EXPECT_TRUE(contains(run.out, "watchdog")) << shell;
    }
    here.write("completion.bash", here.call(words("completion bash")).out);
    const std::string check =
        "cd '" + (here / "").string() +
        "' && bash -c 'source completion.bash; COMP_WORDS=(partita exhaust --wa); "
        "COMP_CWORD=2; _partita; echo ${COMPREPLY[*]}; COMP_WORDS=(partita run lam); "
        "_partita; echo ${COMPREPLY[*]}; COMP_WORDS=(partita corpus re); "
        "_partita; echo ${COMPREPLY[*]}' > said";
    ASSERT_EQ(std::system(check.c_str()), 0);
    EXPECT_EQ(text_of(here / "said"), "--watchdog\nlampson-2pc\nremove\n");
}

TEST(program, run_prints_verdict_history_and_replay_command) {
    const test_directory here;
    const auto fine = here.call(words("run lampson-2pc --nodes 3"));
    EXPECT_EQ(fine.code, 0) << fine;
    EXPECT_TRUE(contains(fine.out, "verdict: holds\nn1 broadcast 42 : ok")) << fine;
    EXPECT_FALSE(contains(fine.out, "replay:")) << fine;

    const auto lost = here.call({"run", "lampson-2pc", "--with", "omit n1 -> n2 commit #1"});
    EXPECT_EQ(lost.code, 1);
    EXPECT_TRUE(contains(lost.out, "kind: ok but not delivered by all\n")) << lost;
    EXPECT_EQ(last_line(lost.out),
              "replay: partita run lampson-2pc --with 'omit n1 -> n2 commit #1' --trace");
}

TEST(program, run_takes_a_file_in_either_form) {
    const test_directory here;
    here.write("lost.schedule", lost_commit);
    const auto text = here.call(words("run lost.schedule --json"));
    EXPECT_EQ(text.code, 1) << text;
    here.write("lost.json", text.json()["schedule"].dump());
    const auto as_json = here.call(words("run lost.json --json"));
    EXPECT_EQ(as_json.out, text.out);
    const auto by_flag = here.call(words("run lampson-2pc --schedule lost.schedule --json"));
    EXPECT_EQ(by_flag.out, text.out);
    EXPECT_EQ(text.json()["history"].size(), 1u);
    EXPECT_EQ(text.json()["not_met"], json::array());
}

TEST(program, equal_schedules_give_equal_trace_hashes_and_seeds_matter) {
    const test_directory here;
    const auto hash = [&](const std::string& flags) {
        return here.call(words("run lampson-2pc --latency uniform:1ms..5ms --json " + flags))
            .json()["trace_hash"];
    };
    EXPECT_EQ(hash("--world-seed 7"), hash("--world-seed 7"));
    EXPECT_NE(hash("--world-seed 7"), hash("--world-seed 8"));
    EXPECT_EQ(hash("--set seed=7"), hash("--world-seed 7"));
}

TEST(program, trace_shows_one_column_per_node_with_faults_marked) {
    const test_directory here;
    here.write("lost.schedule", lost_commit);
    const auto table = here.call(words("trace lost.schedule"));
    EXPECT_EQ(table.code, 1);
    const std::string head = table.out.substr(0, table.out.find('\n'));
    EXPECT_TRUE(contains(head, "time (ms) | n1 ")) << table;
    EXPECT_EQ(std::count(head.begin(), head.end(), '|'), 4) << table;
    EXPECT_TRUE(contains(table.out, "x commit -> n2  OMITTED")) << table;
    EXPECT_FALSE(contains(table.out, "\x1b")) << "no colours but on a terminal";

    const json events = here.call(words("trace lost.schedule --json")).json();
    const auto dropped = std::find_if(events.begin(), events.end(),
                                      [](const json& each) { return each["kind"] == "drop"; });
    ASSERT_NE(dropped, events.end());
    EXPECT_EQ((*dropped)["type"], "commit");
    EXPECT_EQ((*dropped)["node"], "n1");
    EXPECT_EQ((*dropped)["destination"], "n2");
    EXPECT_EQ((*dropped)["at_ns"], 2'000'000);
    const std::size_t cause = (*dropped)["cause"];
    EXPECT_EQ(events[cause - 1]["kind"], "send");
    const auto lines = here.call(words("trace lost.schedule --lines"));
    EXPECT_EQ(static_cast<std::size_t>(std::count(lines.out.begin(), lines.out.end(), '\n')),
              events.size());
}

TEST(program, explore_with_a_seed_repeats_and_shrinks_its_finding) {
    const test_directory here;
    const std::string line = "explore lampson-2pc --kinds omission --seed 1 --trials 10000";
    const auto once = here.call(words(line));
    EXPECT_EQ(once.code, 1) << once;
    EXPECT_TRUE(once.out.starts_with("seed: 1\nverdict: violated\n")) << once;
    EXPECT_TRUE(contains(once.out, ", shrunk ")) << once;
    EXPECT_TRUE(last_line(once.out).starts_with("replay: partita replay ")) << once;
    EXPECT_EQ(here.call(words(line)).out, once.out);
    const json all = here.call(words("corpus list --json")).json();
    ASSERT_EQ(all.size(), 1u);
    EXPECT_EQ(all[0]["provenance"]["seed"], "1");
    EXPECT_EQ(all[0]["provenance"]["strategy"], "random");
    EXPECT_EQ(all[0]["schedule"]["deviations"].size() + all[0]["schedule"]["steps"].size(), 2u)
        << all;
}

TEST(program, results_fit_in_80_columns) {
    const test_directory here;
    const auto expect_narrow = [](const program_run& run) {
        EXPECT_GT(run.out.size(), 80U) << run;
        std::istringstream lines(run.out);
        for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 80U) << line;
    };
    for (const char* command : {"explore skeen-3pc --seed 1", "exhaust lampson-2pc", "list",
                                "list kv", "faults", "check --list", "zoo --list",
                                "zoo T3 --overlays --trials 1", "tables cyclon --scale 1"}) {
        expect_narrow(here.call(words(command)));
    }
    // These adapt to a terminal, which `script` provides.
    for (const char* command : {"corpus list", "run lampson-2pc --trace --no-color"}) {
        const std::string line = std::string("stty cols 80 -onlcr; '") + program + "' " + command;
        expect_narrow(here.call_program("/usr/bin/script", {"-qec", line, "typescript"}));
    }
    // For scripts, a pipe gets one line per counterexample.
    EXPECT_EQ(std::ranges::count(here.call(words("corpus list")).out, '\n'), 4);
}

TEST(program, explore_gives_the_same_result_with_any_number_of_jobs) {
    const test_directory here;
    const std::string line = "explore skeen-3pc --kinds omission,delay --seed 5 --no-save --jobs ";
    EXPECT_EQ(here.call(words(line + "1")).out, here.call(words(line + "3")).out);
}

TEST(program, explore_without_a_seed_prints_the_chosen_seed) {
    const test_directory here;
    const auto run = here.call(words("explore lampson-2pc --kinds omission --no-save"));
    ASSERT_TRUE(run.out.starts_with("seed: ")) << run;
    EXPECT_TRUE(contains(run.out, "\nreplay: partita run - --trace <<'.'\npartita schedule 1\n"))
        << run;
    const auto again = here.call(words("explore lampson-2pc --kinds omission --no-save --seed " +
                                       run.out.substr(6, run.out.find('\n') - 6)));
    EXPECT_EQ(again.out, run.out);
}

TEST(program, a_printed_command_reproduces_the_failure) {
    const test_directory here;
    here.write("lost", "app lampson-2pc nodes=3\nn1 broadcast 42\nomit n1 -> n2 commit #1\n");
    const std::string path = std::filesystem::path(program).parent_path();
    const auto shell = [&](const std::string& line) {
        return here.call_program("/bin/sh", {"-c", "PATH='" + path + "':$PATH; " + line});
    };
    for (const char* command :
         {"partita exhaust lampson-2pc --nodes 3 --with 'crash n3 at end #1' --no-save",
          "partita exhaust lampson-2pc --with 'delay n1 -> n2 prepare #1 by 600ms' --no-save",
          "partita run - < lost", "partita run /dev/stdin < lost", "partita replay - < lost"}) {
        const std::string output = shell(command).out;
        const std::size_t start = output.rfind("replay: partita");
        ASSERT_NE(start, std::string::npos) << output;
        const auto again = shell("exec < /dev/null; " + output.substr(start + 8));
        EXPECT_TRUE(contains(again.out, "kind: ok but not delivered by all")) << output << again;
    }
}

TEST(program, a_search_prints_its_settings_and_limits) {
    const test_directory here;
    for (const char* search : {"exhaust", "explore --seed 1 --verbose"}) {
        std::vector<std::string> line =
            words(std::string(search) + " bernstein-ctp --latency 2ms --trials 2 --no-save");
        line.insert(line.end(), {"--with", "omit n1 -> n2 commit #1"});
        const auto run = here.call(line);
        for (const char* text :
             {"settings   latency=2ms\n", "in every schedule: omit n1 -> n2 commit",
              "limits     command_max=", " settle_max=30s "})
            EXPECT_TRUE(contains(run.out, text)) << text << run;
        line.emplace_back("--json");
        const auto bounds = here.call(line).json()["bounds"];
        EXPECT_EQ(bounds["fixed_deviations"][0], "omit n1 -> n2 commit #1");
        EXPECT_EQ(bounds["limits"]["settle_max_ns"], 30'000'000'000);
    }
}

TEST(program, the_command_for_an_unsaved_schedule_checks_the_same_property) {
    const test_directory here;
    const std::string search =
        "explore kv --set r=1 --set w=1 --property linearizable --seed 1 --trials 300";
    const std::string command = "replay: partita run - --trace --property linearizable <<'.'\n";
    const auto unsaved = here.call(words(search + " --no-save"));
    const std::size_t position = unsaved.out.find(command);
    ASSERT_NE(position, std::string::npos) << unsaved;
    const std::string document = unsaved.out.substr(position + command.size());
    const std::string file = here.write("found", document.substr(0, document.rfind(".\n")));
    EXPECT_EQ(here.call({"run", file, "--property", "linearizable"}).code, 1);
    EXPECT_EQ(here.call({"run", file}).code, 0) << "the flag is needed";

    const std::string id = here.call(words(search + " --json")).json()["counterexamples"][0];
    const auto shrunk = here.call({"shrink", id});
    EXPECT_TRUE(contains(shrunk.out, command)) << shrunk;
}

TEST(program, exhaust_counts_the_counterexamples_that_it_does_not_list) {
    const test_directory here;
    const auto one = here.call(words("exhaust lampson-2pc --nodes 4 --save-most 1"));
    EXPECT_TRUE(contains(one.out, " 3 minimal") && contains(one.out, "  and 2 more\n")) << one;
    const auto none = here.call(words("exhaust lampson-2pc --nodes 4 --save-most 0"));
    EXPECT_TRUE(contains(none.out, "  3 not listed\n")) << none;
}

TEST(program, explore_that_finds_nothing_holds) {
    const test_directory here;
    const auto run = here.call(
        words("explore lampson-2pc --omissions 0 --kinds delay --seed 1 --trials 1 --json"));
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_EQ(run.json()["failing"], 0);
    EXPECT_FALSE(std::filesystem::exists(here / "partita.db"));
}

}  // namespace partita::test::program_test
