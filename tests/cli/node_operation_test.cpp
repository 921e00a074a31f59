// Operating `partita node`: recordings, the ordered stop, blocking work, and `partita retire`.

#include "background_program.hpp"

#include <array>
#include <csignal>
#include <cstdlib>
#include <map>
#include <memory>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/server.hpp>
#include <partita/runtime/supervisor.hpp>

namespace partita::test::node_operation_test {

using namespace std::chrono_literals;

struct order {
    std::string word;
};
PARTITA_MESSAGE(order, word)
struct receipt {
    std::string text;
};
PARTITA_MESSAGE(receipt, text)

void await_file(const std::string& name) {
    while (!std::filesystem::exists(name)) std::this_thread::sleep_for(10ms);
}

/// Answers with its previous word, which it saves when it is stopped.
struct keeper {
    using calls = messages<order>;
    void on_start(context& self) { word = self.storage().value_of(name).value_or("nothing"); }
    receipt on_call(context&, const order& request) {
        if (request.word == "throw") throw std::runtime_error("a bad word");
        if (request.word == "abort") std::abort();
        if (request.word == "block") await_file("unblock");
        if (request.word == "leak") return {std::to_string(::getpid())};
        return {std::exchange(word, request.word)};
    }
    void on_stop(context& self, std::string_view) {
        std::cerr << "stop " + name + "\n";
        self.write({{name, word}});
    }
    std::string name;
    std::string word{};
};

/// Its results differ between processes.
struct offloader {
    using accepts = messages<order, receipt>;
    void on_message(context& self, const order& request) {
        const auto work = [word = request.word] {
            if (word == "throw") throw std::runtime_error("bad work");
            if (word == "block") await_file("unblock");
            return receipt{std::to_string(::getpid())};
        };
        callers[self.offload(work)] = self.caller();
    }
    void on_message(context& self, const receipt& result) {
        self.reply(callers.at(self.answered()), result);
    }
    std::map<request_id, caller> callers{};
};

void start_actors(node& here, const settings&) {
    const auto keeper_of = [](const std::string& name) {
        return child<server<keeper>>(name, name);
    };
    here.spawn<supervisor>("first", supervision{.children = {keeper_of("a"), keeper_of("b")}});
    here.spawn<server<keeper>>("c", "c");
    here.spawn<supervisor>(
        "last", supervision{.children = {child_supervisor("inner", {.children = {keeper_of("d")}}),
                                         keeper_of("e")}});
    here.spawn<offloader>("offloader");
    here.spawn_fiber("counter", [](fiber_context& self) {
        for (int count = 1; self.receive<order>(); ++count)
            std::cerr << "counted " + std::to_string(count) + "\n";
    });
    if (here.threads() > 1)
        here.on_thread(1, [](node& other) { other.spawn<server<keeper>>("f", "f"); });
}

response run_tell(fiber_context& self, const command& line) {
    const node_id home = line.arguments.size() > 2 ? node_id(line.word(2)) : self.node();
    const auto reply = self.call_monitored<receipt>(actor_id::named(home, line.word(0)),
                                                    order{line.word(1)}, 1h, {.reliable = true});
    return reply ? response::ok(reply->text) : response::fail("no reply");
}

/// Uses each port whose answers a recording must have.
response run_mix(fiber_context& self, const command&) {
    const auto file = self.files().open("log", true).value();
    std::array<std::byte, 8> bytes{};
    const std::size_t count = file->read(0, bytes).value();
    if (!file->write(count, std::span(bytes).first(1))) return response::fail("no write");
    self.sleep(1ms);
    const receipt work = self.sync_offload([] { return receipt{std::to_string(::getpid())}; });
    return response::ok(std::to_string(count) + " " + work.text + " " +
                        std::to_string(self.random().below(1'000'000)) + " " +
                        std::to_string(self.now().time_since_epoch().count()));
}

/// Sends reliable messages of 1 MB without waiting for their acknowledgements.
response run_flood(fiber_context& self, const command& line) {
    for (int each = 0; each < 40; ++each) {
        self.send(actor_id::named(node_id(line.word(0)), "counter"),
                  order{std::string(1'000'000, 'x')}, {.reliable = true});
    }
    return response::ok("sent");
}

application_builder service(std::string_view name) {
    return define_application(name)
        .nodes({.least = 1, .most = 3, .usual = 2})
        .on_start(start_actors)
        .command({.usage = "tell ACTOR WORD [NODE]", .run = run_tell})
        .command({.usage = "flood NODE", .run = run_flood})
        .command({.usage = "mix", .run = run_mix})
        .workload({"n1 tell offloader x n2", "n2 tell a x n1"});
}

int service_main(int count, char** arguments) {
    const auto holds = [](const evidence&) { return std::optional<finding>(); };
    return run_program(count, arguments,
                       {service("service"), service("settles").eventually("holds", "", holds)});
}

std::unique_ptr<background_program> launch(const test_directory& here, const std::string& name,
                                           const std::string& line) {
    std::filesystem::remove(here / (name + ".out"));
    return std::make_unique<background_program>(here, name, [&line] {
        std::vector<std::string> all = words("partita " + line);
        std::vector<char*> arguments;
        arguments.reserve(all.size() + 1);
        for (std::string& word : all) arguments.push_back(word.data());
        arguments.push_back(nullptr);
        return service_main(static_cast<int>(all.size()), arguments.data());
    });
}

program_run call(const test_directory& here, const std::string& line) {
    return here.call_function(service_main, words("partita " + line));
}

struct service_node {
    service_node(const test_directory& directory, const std::string& name, const std::string& flags)
        : here(directory),
          process(launch(here, name, "node --app service --name " + name + " " + flags)) {
        EXPECT_TRUE(process->prints("\n")) << process->err();
        address = words(process->out().substr(0, process->out().find('\n'))).back();
    }
    [[nodiscard]] std::string ask(const std::string& line) const {
        const std::string out = call(here, "ask " + address + " --timeout 2m " + line).out;
        return out.substr(0, out.find('\n'));
    }
    void expect_log(const std::string& part) const {
        EXPECT_TRUE(process->prints_error(part)) << process->err();
    }
    program_run end(int signal) const {
        process->signal(signal);
        return process->end();
    }

    const test_directory& here;
    std::unique_ptr<background_program> process;
    std::string address;
};

void expect_output(const program_run& run, int code, const std::vector<std::string>& parts) {
    EXPECT_EQ(run.code, code) << run;
    for (const std::string& each : parts) EXPECT_TRUE(contains(run.out + run.err, each)) << run;
}

// ---- recordings --------------------------------------------------------------------------------

TEST(node_recording, replays_across_a_stop_and_a_kill_without_the_storage) {
    const test_directory here;
    const std::string flags = "--data data --record tape --drain 1h";
    std::vector<std::string> lines{"n1 tell a two : ok one", "The recording of n1 ends at ",
                                   "equal: "};
    for (const int signal : {SIGTERM, SIGKILL, SIGTERM}) {
        const service_node n1(here, "n1", flags);
        (void)n1.ask(lines.size() == 3 ? "tell a one" : "tell a two");
        lines.push_back("n1 mix : ok " + n1.ask("mix"));
        n1.end(signal);
    }
    std::filesystem::remove_all(here / "data");
    expect_output(call(here, "replay tape"), 0, lines);
    expect_output(call(here, "replay tape --trace"), 0, {"! RESTART"});
}

TEST(node_recording, replays_several_nodes_or_one_without_its_peer) {
    const test_directory here;
    const std::string secret = "a secret of more than sixteen bytes";
    here.write("secret", secret);
    const service_node first(here, "first-node", "--secret-file secret --record one");
    const service_node second(here, "second-node",
                              "--secret-file secret --record two --join " + first.address);
    first.expect_log("second-node joined");
    second.expect_log("first-node joined");
    EXPECT_EQ(first.ask("--secret-file secret tell c one second-node"), "nothing");
    EXPECT_EQ(first.ask("--secret-file secret tell c throw second-node"), "FAIL, no reply");
    second.expect_log("second-node: exception: a bad word (in actor 'c', which handles order)\n");
    first.end(SIGTERM);
    second.end(SIGTERM);
    EXPECT_FALSE(contains(text_of(here / "one"), secret));

    expect_output(call(here, "replay one"), 0, {"tell c one second-node : ok nothing", "1 node\n"});
    expect_output(call(here, "replay two"), 1, {"second-node: exception: a bad word", "equal: "});
    expect_output(call(here, "replay one two --trace"), 1, {"equal: ", " on 2 nodes\n"});
    expect_output(call(here, "why one two --html page.html"), 1,
                  {"first-node sends", "order{word: \"throw\"}"});
    expect_output(call(here, "replay one --here"), 0, {"equal: "});
    expect_output(call(here, "replay one one"), 2, {"given twice"});
    expect_output(call(here, "replay one secret"), 2, {"secret: expected one ID or FILE"});
}

TEST(node_recording, shows_what_happened_before_and_after_a_crash) {
    const test_directory here;
    const std::string flags = "--data data --record tape";
    {
        const service_node n1(here, "n1", flags);
        EXPECT_EQ(n1.ask("tell a one"), "nothing");
        expect_output(call(here, "ask " + n1.address + " tell a abort"), 4, {});
    }
    const service_node n1(here, "n1", flags);
    EXPECT_EQ(n1.ask("tell b two"), "nothing");
    n1.end(SIGTERM);
    expect_output(call(here, "replay tape"), 1,
                  {"n1: signal SIGABRT: while it handled order{word: \"abort\"}",
                   "tell a one : ok nothing", "tell b two : ok nothing"});
    expect_output(call(here, "why tape"), 1, {"tell a abort", "SIGABRT"});
}

TEST(node_recording, reports_a_replay_that_differs) {
    const test_directory here;
    const service_node n1(here, "n1", "--record tape");
    (void)n1.ask("tell a leak");
    n1.end(SIGTERM);
    expect_output(call(here, "replay tape"), 3, {"diverged", "recorded: local receipt"});
}

TEST(node_recording, ends_at_its_limit_and_begins_a_new_file_at_the_next_start) {
    const test_directory here;
    const std::string flags = "--record tape --record-bytes-max 8192";
    const service_node n1(here, "n1", flags);
    EXPECT_EQ(n1.ask("tell a one"), "nothing");
    for (int count = 0; count < 5; ++count) (void)n1.ask("tell b " + std::string(1'000, 'x'));
    n1.expect_log("n1: the recording tape ends here: it has reached --record-bytes-max\n");
    EXPECT_EQ(n1.ask("tell a two"), "one");
    n1.end(SIGTERM);
    EXPECT_LE(std::filesystem::file_size(here / "tape"), 8192u);
    expect_output(call(here, "replay tape"), 4, {"tell a one", "at its limit of size", "equal: "});
    const std::string full = text_of(here / "tape");
    service_node(here, "n1", flags + " --drain 0s").end(SIGTERM);
    EXPECT_EQ(text_of(here / "tape.old"), full);
    expect_output(call(here, "replay tape"), 0, {"equal: "});
}

TEST(node_recording, replays_up_to_a_torn_end_and_refuses_damage) {
    const test_directory here;
    const service_node n1(here, "n1", "--record tape");
    (void)n1.ask("mix");
    expect_output(call(here, "node --app service --name n2 --record tape"), 2, {"another node"});
    n1.end(SIGTERM);
    std::string tape = text_of(here / "tape");
    constexpr std::size_t parts = 12;
    for (std::size_t part = 2; part < parts; ++part) {
        here.write("torn", tape.substr(0, tape.size() * part / parts));
        expect_output(call(here, "replay torn"), 0, {"The recording of n1 ends", "equal: "});
    }
    tape[tape.size() / 2] ^= 1;
    here.write("damaged", tape);
    expect_output(call(here, "replay damaged"), 2, {"damaged: the recording is damaged after"});
    here.write("notes", "not a recording");
    expect_output(call(here, "node --app service --record notes"), 2, {"expected a new file"});
    expect_output(call(here, "node --app service --record x --threads 2"), 2, {"of one thread"});
}

TEST(cluster_recording, has_the_results_of_offloaded_work_and_the_steps_of_a_recovery) {
    const test_directory here;
    for (const std::string name : {"service", "settles"}) {
        expect_output(call(here, "cluster " + name + " --record run.json"), 0, {});
        expect_output(call(here, "replay run.json"), 0, {"equal: "});
    }
}

// ---- stopping and blocking ---------------------------------------------------------------------

TEST(node_stop, stops_top_level_actors_newest_first_on_all_threads) {
    const test_directory here;
    const service_node n1(here, "n1", "--threads 2 --drain 1h");
    n1.process->signal(SIGHUP);
    EXPECT_EQ(n1.ask("tell a one"), "nothing");
    expect_output(n1.end(SIGTERM), 0, {"stop f\nstop e\nstop d\nstop c\nstop b\nstop a\n"});
    EXPECT_EQ(service_node(here, "n1", "").ask("tell a two"), "one");
}

TEST(node_stop, waits_until_its_reliable_messages_are_acknowledged) {
    const test_directory here;
    const service_node n1(here, "n1", "--drain 1h");
    const service_node n2(here, "n2", "--join " + n1.address);
    n1.expect_log("n2 joined");
    EXPECT_EQ(n1.ask("tell a one n2"), "nothing");
    n2.process->signal(SIGSTOP);
    EXPECT_EQ(n1.ask("flood n2"), "sent");
    n1.process->signal(SIGTERM);
    n1.expect_log("stop a");
    n2.process->signal(SIGCONT);
    expect_output(n1.process->end(), 0, {});
    n2.expect_log("counted 40");
}

TEST(blocked_handler, is_named_in_the_log_and_stops_neither_health_nor_the_exit) {
    const test_directory here;
    const service_node n1(here, "n1", "--health 1s --drain 100ms");
    const auto client = launch(here, "client", "ask " + n1.address + " --timeout 1h tell a block");
    n1.expect_log(" s in actor 'a', which handles order\n");
    n1.expect_log(", 1 thread blocked\n");
    expect_output(n1.end(SIGTERM), 0, {"too short for the supervisors", "exiting while a handler"});
}

TEST(offloaded_work, leaves_the_thread_free_and_ends_its_actor_by_an_exception) {
    const test_directory here;
    const service_node n1(here, "n1", "");
    const auto client =
        launch(here, "client", "ask " + n1.address + " --timeout 1h tell offloader block");
    const std::string process = std::to_string(n1.process->process());
    EXPECT_EQ(n1.ask("tell offloader x"), process);
    here.write("unblock", "");
    EXPECT_EQ(client->end().out, process + "\n");
    EXPECT_EQ(n1.ask("tell offloader throw"), "FAIL, no reply");
    n1.expect_log("n1: exception: bad work (in actor 'offloader'");
}

// ---- retiring ----------------------------------------------------------------------------------

TEST(retire_command, removes_a_stopped_member_or_the_node_itself) {
    const test_directory here;
    const service_node n1(here, "n1", "");
    const service_node n2(here, "n2", "--join " + n1.address);
    const service_node n3(here, "n3", "--join " + n1.address);
    n1.expect_log("n2 joined");
    n1.expect_log("n3 joined");
    n2.expect_log("n3 joined");
    n3.end(SIGKILL);
    expect_output(call(here, "retire " + n1.address + " n3"), 0, {"n3 has left the cluster\n"});
    n2.expect_log("n3 left");
    expect_output(call(here, "retire " + n1.address + " n3"), 2,
                  {"n1 has no member 'n3': expected one of n1, n2\n"});
    expect_output(here.call_function(service_main, {"partita", "retire", n1.address, ""}), 2,
                  {"NAME is empty"});
    expect_output(call(here, "retire --json " + n2.address), 0,
                  {"{\"retired\":\"n2\",\"confirmed\":true}\n"});
    n1.expect_log("n2 left");
}

TEST(retire_command, with_partial_views_cannot_tell_whether_a_distant_node_has_left) {
    const test_directory here;
    const service_node n1(here, "n1", "--overlay hyparview");
    const service_node n2(here, "n2", "--overlay hyparview --join " + n1.address);
    n1.expect_log("n2 added as a neighbour");
    expect_output(call(here, "retire " + n1.address + " n7"), 4,
                  {"cannot tell", "n7 is not its neighbour"});
    expect_output(call(here, "retire " + n1.address + " n2"), 0, {"n2 has left"});
    n1.expect_log("n2 removed as a neighbour");
}

}  // namespace partita::test::node_operation_test
