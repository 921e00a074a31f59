// `partita node`: one real node per process.

#include "background_program.hpp"

#include <algorithm>
#include <csignal>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

namespace partita::test::node_command_test {

std::vector<std::string> node_words(const std::string& name,
                                    const std::vector<std::string>& more = {}) {
    std::vector<std::string> all{"node", "--app", "lampson-2pc", "--name", name};
    all.insert(all.end(), more.begin(), more.end());
    return all;
}

/// Waits for "n1 listening on " and returns the address after it.
std::string address_of(const background_program& node) {
    if (!node.prints(" listening on ")) return {};
    const std::string line = node.out();
    return line.substr(line.rfind(' ') + 1, line.find('\n') - line.rfind(' ') - 1);
}

TEST(node_command, prints_its_address_and_exits_cleanly_on_a_signal) {
    for (const int number : {SIGTERM, SIGINT}) {
        const test_directory here;
        background_program node(here, "n1", node_words("n1"));
        const std::string address = address_of(node);
        EXPECT_TRUE(address.starts_with("127.0.0.1:")) << address;
        EXPECT_EQ(node.out(), "n1 listening on " + address + "\n");
        node.signal(number);
        const auto run = node.end();
        EXPECT_EQ(run.code, 0) << run;
    }
}

TEST(node_command, joins_the_given_nodes_and_reports_membership_changes) {
    const test_directory here;
    background_program first(here, "n1", node_words("n1"));
    background_program second(here, "n2", node_words("n2", {"--join", address_of(first)}));
    EXPECT_TRUE(first.prints_error("n1: n2 joined\n")) << first.err();
    EXPECT_TRUE(first.prints_error("n1: n2 up\n")) << first.err();
    EXPECT_TRUE(second.prints_error("n2: n1 joined\n")) << second.err();
    second.signal(SIGKILL);
    EXPECT_TRUE(first.prints_error("n1: n2 down: ")) << first.err();
    first.signal(SIGTERM);
    EXPECT_EQ(first.end().code, 0);
}

TEST(node_command, finds_nodes_by_discovery) {
    const test_directory here;
    background_program first(here, "n1", node_words("n1"));
    background_program second(here, "n2",
                              node_words("n2", {"--discover", "list:" + address_of(first)}));
    EXPECT_TRUE(second.prints_error("n2: n1 joined\n")) << second.err();
    EXPECT_TRUE(first.prints_error("n1: n2 joined\n")) << first.err();
}

TEST(node_command, a_node_with_another_secret_or_cluster_is_refused) {
    const test_directory here;
    here.write("secret", "a secret of more than sixteen bytes\n");
    here.write("other", "another one of more than sixteen bytes\n");
    background_program first(here, "n1", node_words("n1", {"--secret-file", "secret"}));
    const std::string address = address_of(first);
    background_program wrong_secret(
        here, "n3", node_words("n3", {"--secret-file", "other", "--join", address}));
    background_program wrong_cluster(
        here, "n4",
        node_words("n4", {"--secret-file", "secret", "--cluster", "other", "--join", address}));
    EXPECT_TRUE(wrong_secret.prints_error("no connection to " + address)) << wrong_secret.err();
    EXPECT_TRUE(wrong_cluster.prints_error("no connection to " + address)) << wrong_cluster.err();
    background_program second(here, "n2",
                              node_words("n2", {"--secret-file", "secret", "--join", address}));
    EXPECT_TRUE(first.prints_error("n1: n2 joined\n")) << first.err();
    EXPECT_FALSE(contains(first.err(), "n3 joined")) << first.err();
    EXPECT_FALSE(contains(first.err(), "n4 joined")) << first.err();
}

TEST(ask_command, sends_commands_to_a_running_node_and_prints_the_responses) {
    const test_directory here;
    here.write("secret", "a secret of more than sixteen bytes\n");
    here.write("other", "another one of more than sixteen bytes\n");
    background_program node(here, "n1",
                            {"node", "--app", "gossip", "--name", "n1", "--secret-file", "secret",
                             "--metrics", "127.0.0.1:0"});
    const std::string address = address_of(node);
    const auto ask = [&](std::vector<std::string> words) {
        words.insert(words.begin(), {"ask", address, "--secret-file", "secret"});
        return here.call(words);
    };
    const auto written = ask({"put", "x", "17"});
    EXPECT_EQ(written.code, 0) << written;
    EXPECT_EQ(written.out, "OK\n") << written;
    EXPECT_EQ(ask({"read", "x"}).out, "17\n");

    const auto unknown = ask({"reed", "x"});
    EXPECT_EQ(unknown.code, 2) << unknown;
    EXPECT_TRUE(contains(unknown.err, "has no command 'reed': expected one of ")) << unknown;
    EXPECT_TRUE(contains(ask({"put", "x"}).err, "expected put KEY VALUE"));
    const auto wrong_secret = here.call({"ask", address, "--secret-file", "other", "read", "x"});
    EXPECT_EQ(wrong_secret.code, 2) << wrong_secret;
    EXPECT_EQ(here.call({"ask", "127.0.0.1:1", "read", "x"}).code, 2);
    // A guest does not become a member.
    EXPECT_FALSE(contains(node.err(), "joined")) << node.err();
}

/// An application whose command `work` ends when a file `done` exists in the working directory.
application worker() {
    command_definition work;
    work.usage = "work";
    work.run = [](fiber_context& self, const command&) {
        std::cerr << "at work" << std::endl;
        while (!std::filesystem::exists("done")) self.sleep(std::chrono::milliseconds(10));
        return response::ok("done");
    };
    command_definition greet;
    greet.usage = "greet";
    greet.run = [](fiber_context&, const command&) { return response::ok("hello"); };
    return define_application("worker").command(work).command(greet);
}

TEST(node_command, finishes_running_commands_and_rejects_new_ones_while_draining) {
    const test_directory here;
    const background_program node(here, "n1", [] {
        std::vector<std::string> line{"partita", "node", "--app",   "worker",
                                      "--name",  "n1",   "--drain", "1h"};
        std::vector<char*> arguments;
        for (std::string& word : line) arguments.push_back(word.data());
        arguments.push_back(nullptr);
        return run_program(static_cast<int>(line.size()), arguments.data(), {worker()});
    });
    const std::string address = address_of(node);
    background_program guest(here, "guest", {"ask", address, "--timeout", "1h", "work"});
    EXPECT_TRUE(node.prints_error("at work")) << node.err();
    EXPECT_EQ(here.call({"ask", address, "greet"}).out, "hello\n");
    node.signal(SIGTERM);
    program_run refused;
    EXPECT_TRUE(becomes_true([&] {
        return (refused = here.call({"ask", address, "greet"})).code;
    }));
    EXPECT_EQ(refused.code, 1) << refused;
    EXPECT_TRUE(contains(refused.out, "the node is ending")) << refused;
    here.write("done", "");
    const auto answered = guest.end();
    EXPECT_EQ(answered.out, "done\n") << answered;
}

TEST(node_command, exits_after_a_disk_error) {
    const test_directory here;
    background_program node(here, "n1", [] {
        ::signal(SIGXFSZ, SIG_IGN);
        const rlimit small{10'000, 10'000};
        ::setrlimit(RLIMIT_FSIZE, &small);
        return ::execl(program, "partita", "node", "--app", "kv", "--name", "n1", "--data", "data",
                       "nodes=n1", nullptr);
    });
    const std::string address = address_of(node);
    EXPECT_EQ(here.call({"ask", address, "write", "x", "1"}).out, "OK\n");
    (void)here.call({"ask", address, "write", "y", std::string(10'000, 'y')});
    const auto ended = node.end();
    EXPECT_EQ(ended.code, 2) << ended;
    EXPECT_TRUE(contains(ended.err, "n1 stopped after a disk error: cannot write ")) << ended;
}

TEST(switch_command, moves_running_nodes_to_another_overlay) {
    const test_directory here;
    background_program first(here, "n1", node_words("n1", {}));
    const std::string address = address_of(first);
    background_program second(here, "n2", node_words("n2", {"--join", address}));
    EXPECT_TRUE(first.prints_error("n1: n2 joined\n")) << first.err();
    EXPECT_EQ(here.call({"switch", address}).out, "initial overlay\n");
    EXPECT_EQ(here.call({"switch", address, "--json"}).out, R"({"overlay":null,"moving":false})"
                                                            "\n");
    const auto request = here.call({"switch", address, "hyparview:active=4"});
    EXPECT_EQ(request.code, 0) << request;
    EXPECT_EQ(request.out, "moving to hyparview:active=4\n");
    const auto other = here.call({"switch", address_of(second), "--wait", "1m"});
    EXPECT_EQ(other.code, 0) << other;
    EXPECT_EQ(other.out, "hyparview:active=4\n");
    const auto unknown = here.call({"switch", address, "torus"});
    EXPECT_EQ(unknown.code, 2) << unknown;
    EXPECT_TRUE(contains(unknown.err, "expected one of full-mesh, ")) << unknown;
}

/// Repeats the call until it prints `wanted`. Returns the last run, even after a timeout.
program_run poll_for_output(const test_directory& here, const std::vector<std::string>& words,
                            const std::string& wanted) {
    program_run run;
    (void)becomes_true([&] { return (run = here.call(words)).out == wanted; });
    return run;
}

TEST(members_command, reports_connections_and_stopped_nodes) {
    const test_directory here;
    const std::string long_name = "n2.default.svc";
    background_program first(here, "n1", node_words("n1"));
    const std::string address = address_of(first);
    background_program second(here, "n2", node_words(long_name, {"--join", address}));
    background_program third(here, "n3", node_words("n3", {"--join", address}));
    const auto whole = poll_for_output(here, {"members", address, "--graph"},
                                       "n1: n3 n2.default.svc\n"
                                       "n3: n1 n2.default.svc\n"
                                       "n2.default.svc: n1 n3\n");
    EXPECT_EQ(whole.code, 0) << whole;
    EXPECT_TRUE(contains(whole.out, "n2.default.svc: n1 n3\n")) << whole;
    EXPECT_TRUE(first.prints_error("n1: n2.default.svc joined\n")) << first.err();
    const std::string three = "n1 " + address + "\nn3 connected\nn2.default.svc connected\n";
    EXPECT_EQ(here.call({"members", address}).out, three);

    third.signal(SIGKILL);
    const auto without = poll_for_output(here, {"members", address_of(second), "--graph"},
                                         "n1: n2.default.svc\n"
                                         "n3: (does not answer)\n"
                                         "n2.default.svc: n1\n"
                                         "n3 does not answer but is known to n1 n2.default.svc\n");
    EXPECT_EQ(without.code, 1) << without;
    EXPECT_TRUE(contains(without.out, "n3 does not answer but is known to")) << without;
    const auto json = here.call({"members", address, "--graph", "--json"});
    EXPECT_TRUE(contains(json.out, R"("silent":["n3"],"findings":[{"kind":"silent","node":"n3")"))
        << json;
}

TEST(members_command, queries_several_nodes_that_are_not_connected) {
    const test_directory here;
    background_program first(here, "n1", node_words("n1"));
    background_program other(here, "n2", node_words("n2"));
    const std::string one = address_of(first);
    const std::string two = address_of(other);
    const auto apart = here.call({"members", one, two, "--graph"});
    EXPECT_EQ(apart.code, 1) << apart;
    EXPECT_TRUE(contains(apart.out, "n1: no connections\nn2: no connections\nn1 is isolated: "))
        << apart;
    const auto drawn = here.call({"members", one, two, "--dot"});
    EXPECT_EQ(drawn.out, "digraph members {\n  \"n1\";\n  \"n2\";\n}\n") << drawn;
    const auto half = here.call({"members", one, "127.0.0.1:1", "--graph"});
    EXPECT_EQ(half.code, 1) << half;
    EXPECT_TRUE(contains(half.out, "127.0.0.1:1")) << half;
    EXPECT_EQ(here.call({"members", one, two}).code, 2);
    EXPECT_EQ(here.call({"members", "127.0.0.1:1", "--graph"}).code, 2);
}

std::vector<std::string> node_of(const std::string& application, const std::string& name,
                                 const std::vector<std::string>& more) {
    std::vector<std::string> all = node_words(name, more);
    all[2] = application;
    return all;
}

TEST(node_command, members_with_undeclared_names_join_and_leave) {
    const test_directory here;
    const auto reads = [&](const background_program& node, const std::string& value) {
        const std::string address = address_of(node);
        return becomes_true([&] { return here.call({"ask", address, "read", "x"}).out == value; });
    };
    background_program first(here, "n1", node_of("gossip", "web-7f9c.default", {}));
    const std::string address = address_of(first);
    background_program second(here, "n2", node_of("gossip", "b", {"--join", address}));
    EXPECT_EQ(here.call({"ask", address, "put", "x", "17"}).code, 0);
    EXPECT_TRUE(reads(second, "17\n")) << second.err();
    first.signal(SIGKILL);
    background_program third(here, "n3", node_of("gossip", "c", {"--join", address_of(second)}));
    EXPECT_TRUE(reads(third, "17\n")) << third.err();
}

TEST(node_command, first_nodes_with_undeclared_names_find_each_other) {
    const test_directory here;
    const auto words = [](const std::string& name, std::vector<std::string> more) {
        more.insert(more.end(), {"--first", "2", "--data", name});
        return node_of("kv", name, more);
    };
    background_program first(here, "n1", words("kv-0.kv.default", {}));
    const std::string address = address_of(first);
    background_program second(here, "n2", words("kv-1.kv.default", {"--join", address}));
    const std::string both = ": the first nodes are kv-0.kv.default, kv-1.kv.default\n";
    EXPECT_TRUE(first.prints_error("kv-0.kv.default" + both)) << first.err();
    EXPECT_TRUE(second.prints_error("kv-1.kv.default" + both)) << second.err();
    // A node that joins later is not one of the first nodes, but learns their names.
    background_program third(here, "n3", words("kv-2.kv.default", {"--join", address}));
    EXPECT_TRUE(third.prints_error("kv-2.kv.default" + both)) << third.err();
    const auto written = here.call({"ask", "--retry", address, "write", "x", "1"});
    EXPECT_EQ(written.code, 0) << written;
    EXPECT_EQ(here.call({"ask", "--retry", address_of(second), "read", "x"}).out, "1\n");
}

TEST(node_command, keeps_acknowledged_data_by_default) {
    const test_directory here;
    const std::vector<std::string> words = node_of("kv", "n1", {"nodes=n1"});
    background_program first(here, "first", words);
    const auto written = here.call({"ask", "--retry", address_of(first), "write", "x", "17"});
    EXPECT_EQ(written.code, 0) << written;
    first.signal(SIGTERM);
    EXPECT_EQ(first.end().code, 0);
    const background_program second(here, "second", words);
    EXPECT_EQ(here.call({"ask", "--retry", address_of(second), "read", "x"}).out, "17\n");
}

TEST(node_command, writes_its_trace_when_it_ends) {
    const test_directory here;
    background_program node(here, "n1", node_words("n1", {"--trace", "n1.trace"}));
    ASSERT_NE(address_of(node), "");
    EXPECT_EQ(text_of(here / "n1.trace"), "");
    node.signal(SIGTERM);
    EXPECT_EQ(node.end().code, 0);
    EXPECT_TRUE(contains(text_of(here / "n1.trace"), " n1 spawn")) << text_of(here / "n1.trace");
}

void expect_refused(const test_directory& here, const std::vector<std::string>& more,
                    const std::string& message) {
    const auto run = here.call(node_words("n1", more));
    EXPECT_EQ(run.code, 2) << run;
    EXPECT_EQ(run.out, "") << run;
    EXPECT_EQ(std::count(run.err.begin(), run.err.end(), '\n'), 1) << run;
    EXPECT_TRUE(contains(run.err, message)) << message << "\n" << run;
}

TEST(node_command, reports_a_port_in_use_in_one_line) {
    const test_directory here;
    background_program node(here, "n1", node_words("n1"));
    const std::string address = address_of(node);
    expect_refused(here, {"--listen", address, "--data", "other"}, "cannot listen on " + address);
}

TEST(node_command, reports_bad_input_in_one_line) {
    const test_directory here;
    here.write("short", "abc\n");
    here.write("empty", "");
    expect_refused(here, {"--listen", "nowhere"}, "nowhere");
    expect_refused(here, {"--overlay", "torus"}, "overlay \"torus\": expected one of full-mesh");
    expect_refused(here, {"--discover", "magic:x"}, "magic");
    expect_refused(here, {"--secret-file", "missing"}, "missing: cannot be read");
    expect_refused(here, {"--secret-file", "short"}, "short: a secret has 16 to 1024 bytes");
    expect_refused(here, {"--secret-file", "empty"}, "empty: expected a secret");
    expect_refused(here, {"--tls-cert", "cert.pem"}, "TLS needs three files");
    expect_refused(here, {"--tls-cert", "a", "--tls-key", "b", "--tls-ca", "c"}, "a");
    expect_refused(here, {"--threads", "65"}, "--threads 65: expected a number from 1 to 64");
    expect_refused(here, {"--parallelism", "x"}, "--parallelism x: expected CHANNEL=N");
    expect_refused(here, {"--parallelism", "x=65"}, "--parallelism x=65");
    expect_refused(here, {"--trace", "no/such/place"}, "no/such/place");
    expect_refused(here, {"--first", "3", "nodes=3"},
                   "--first 3: cannot be combined with nodes=NAMES");
    expect_refused(here, {"--first", "3", "--data", "d", "--overlay", "hyparview"},
                   "--first: expected an overlay with full membership");
    expect_refused(here, {"colour"}, "'colour': expected PARAM=VALUE");
    expect_refused(here, {"colour=red"}, "colour");
    const auto unknown = here.call({"node", "--app", "kvv", "--name", "n1"});
    EXPECT_EQ(unknown.code, 2) << unknown;
    EXPECT_TRUE(contains(unknown.err, "unknown application 'kvv'")) << unknown;
    const auto nothing = here.call({"node", "--name", "n1"});
    EXPECT_EQ(nothing.code, 2) << nothing;
    EXPECT_TRUE(contains(nothing.err, "--app")) << nothing;
}

}  // namespace partita::test::node_command_test
