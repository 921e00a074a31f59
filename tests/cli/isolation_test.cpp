#undef NDEBUG  // the planted assertion must fail in every build

#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/workers/isolation.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cassert>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include <partita/applications/commit.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>

namespace isolation_test {

using namespace std::chrono_literals;
using namespace partita;
using cli::isolation_options;
using cli::process_runner;

struct ping {
    int number = 0;
};
PARTITA_MESSAGE(ping, number)
struct start_pinging {};
PARTITA_MESSAGE(start_pinging)

/// A defect that runs inside the ping handler.
using defect = std::function<void(context&, const ping&)>;

class pinger {
   public:
    using accepts = messages<ping, start_pinging>;
    explicit pinger(defect wrong) : wrong_(std::move(wrong)) {}
    void on_message(context& self, const start_pinging&) {
        for (const node_id each : self.members()) {
            if (each != self.node()) self.send(self.peer(each), ping{1});
        }
        self.reply(self.caller(), start_pinging{});
    }
    void on_message(context& self, const ping& message) { wrong_(self, message); }

   private:
    defect wrong_;
};

/// n1 pings all other nodes, and each ping triggers the defect. With three nodes, every schedule
/// fails except the one that omits both pings.
application planted(defect wrong) {
    command_definition go;
    go.usage = "go";
    go.run = [](fiber_context& self, const command&) {
        (void)self.call<start_pinging>(self.local("ping"), start_pinging{}, 1s);
        return response::ok();
    };
    return define_application("planted")
        .nodes({.least = 1, .most = 9, .usual = 3})
        .on_start([wrong](node& here, const settings&) { here.spawn<pinger>("ping", wrong); })
        .command(go)
        .workload({"n1 go"});
}

volatile int* null_pointer = nullptr;
volatile bool keep_running = true;

// NOLINTNEXTLINE(misc-no-recursion)
int overflow(int depth) {
    volatile char buffer[4'096] = {};
    buffer[0] = static_cast<char>(depth);
    return keep_running ? overflow(depth + 1) + buffer[0] : 0;
}

void spin() {
    while (keep_running) {
    }
}

isolation_options quick(std::size_t jobs = 1) {
    return {.jobs = jobs, .watchdog = 600ms, .sentinel_every = 0};
}

/// One request for `base` per decision set.
std::vector<trial_request> requests_of(const schedule& base, const std::vector<decision_set>& sets,
                                       wanted detail_level = wanted::offers) {
    std::vector<trial_request> requests;
    for (const decision_set& each : sets) requests.push_back({&base, each, detail_level});
    return requests;
}

std::string kind_of(const trial_report& report) {
    return report.violation ? report.violation->kind : "";
}

/// Runs one trial in its own worker and returns the full report.
trial_report run_once(const application& app, const schedule& input) {
    return process_runner(app, {}, quick()).run_one({&input, {}, wanted::sites});
}

struct planted_defect {
    std::string name;
    std::string kind;
    defect wrong;
};

std::vector<planted_defect> defects() {
    return {
        {"segfault", "signal SIGSEGV", [](context&, const ping&) { *null_pointer = 1; }},
        {"abort", "signal SIGABRT", [](context&, const ping&) { std::abort(); }},
        {"assert", "signal SIGABRT",
         [](context&, const ping& message) { assert(message.number == 0); }},
        {"throw", "exception", [](context&, const ping&) { throw std::runtime_error("planted"); }},
        {"exit", "exit 3", [](context&, const ping&) { std::exit(3); }},
        {"handler_stack", "signal SIGSEGV", [](context&, const ping&) { (void)overflow(0); }},
        {"spin", "hang", [](context&, const ping&) { spin(); }},
    };
}

class isolation_of : public testing::TestWithParam<planted_defect> {};

TEST_P(isolation_of, finds_the_defect_in_every_trial_that_triggers_it) {
    const application broken = planted(GetParam().wrong);
    const schedule base = undisturbed(broken);
    process_runner trials(broken, fault_plan::of(fault_kind::omission), quick(2));
    // The undisturbed run fails, and a failed worker reports no offers, so list the sites here.
    const action_id omit = action_id_of("omit", {});
    const decision to_n2{site_id_of("n1 -> n2 ping #1"), omit};
    const decision to_n3{site_id_of("n1 -> n3 ping #1"), omit};
    const std::vector<decision_set> sets{{}, {to_n2}, {to_n3}, {to_n2, to_n3}};
    std::vector<trial_report> reports;
    trials.run(requests_of(base, sets), [&](std::size_t index, const trial_report& report) {
        EXPECT_EQ(index, reports.size());
        reports.push_back(report);
    });
    ASSERT_EQ(reports.size(), 4u);
    for (std::size_t index = 0; index < 3; ++index) {
        EXPECT_EQ(reports[index].verdict, verdict::violated) << index;
        EXPECT_EQ(kind_of(reports[index]), GetParam().kind) << index;
        EXPECT_EQ(reports[index].met, std::vector<bool>(sets[index].size(), true)) << index;
    }
    EXPECT_EQ(reports[3].verdict, verdict::holds);
    EXPECT_FALSE(trials.leak());
}

TEST_P(isolation_of, keeps_the_trace_up_to_the_defect) {
    const application broken = planted(GetParam().wrong);
    const outcome isolated = cli::run_isolated(broken, undisturbed(broken), quick());
    ASSERT_TRUE(isolated.violation);
    EXPECT_EQ(isolated.verdict, verdict::violated);
    EXPECT_EQ(isolated.violation->property, "no failures");
    EXPECT_EQ(isolated.violation->kind, GetParam().kind);
    EXPECT_EQ(isolated.trace_hash, isolated.trace.hash());
    const auto delivered_ping = [&](const traced_event& each) {
        return each.kind == event_kind::deliver && each.type == &message_type_of<ping>;
    };
    const auto events = isolated.trace.events();
    EXPECT_TRUE(std::any_of(events.begin(), events.end(), delivered_ping));
}

TEST_P(isolation_of, gives_shrinks_the_same_failure_and_hash_as_a_single_run) {
    const application broken = planted(GetParam().wrong);
    const schedule base = undisturbed(broken);
    process_runner trials(broken, {}, quick());
    const outcome isolated = cli::run_isolated(broken, base, quick());
    for (int again = 0; again < 2; ++again) {  // the second runs in a new worker
        const trial_report report = trials.run_one({&base, {}, wanted::sites});
        ASSERT_TRUE(report.violation);
        // A single run also reports which message was being handled.
        EXPECT_TRUE(same_failure(*report.violation, *isolated.violation));
        EXPECT_EQ(report.trace_hash, isolated.trace_hash);
    }
}

INSTANTIATE_TEST_SUITE_P(planted, isolation_of, testing::ValuesIn(defects()),
                         [](const auto& info) { return info.param.name; });

application overflowing_fiber() {
    command_definition go;
    go.usage = "go";
    go.run = [](fiber_context&, const command&) {
        (void)overflow(0);
        return response::ok();
    };
    return define_application("fiber")
        .on_start([](node&, const settings&) {})
        .command(go)
        .workload({"n1 go"});
}

TEST(isolation, survives_a_stack_overflow_in_a_fiber) {
    const application broken = overflowing_fiber();
    const outcome isolated = cli::run_isolated(broken, undisturbed(broken), quick());
    ASSERT_TRUE(isolated.violation);
    EXPECT_EQ(isolated.violation->kind, "signal SIGSEGV");
}

/// The explanation of a crash in the `nth` node start. The restart of n1 is the last start.
std::string start_crash_explanation(int nth) {
    const auto started = std::make_shared<int>(0);  // reset in each new worker
    const application broken = define_application("starting")
                                   .nodes({.least = 1, .most = 9, .usual = 3})
                                   .on_start([=](node&, const settings&) {
                                       if (++*started == nth) *null_pointer = 1;
                                   });
    const auto input = parse_schedule(
        "partita schedule 1\napp starting nodes=3\nfault crash n1\nfault restart n1\n", "test");
    return cli::run_isolated(broken, *input, quick()).violation.value().explanation;
}

TEST(isolation, reports_a_crash_during_node_start) {
    EXPECT_THAT(start_crash_explanation(1),
                testing::HasSubstr("SIGSEGV before any node handled anything"));
    EXPECT_THAT(start_crash_explanation(4),
                testing::HasSubstr("SIGSEGV while n1 came back (event "));
}

TEST(isolation, leaves_virtual_loops_and_deadlocks_to_the_simulator) {
    const application to_itself =
        planted([](context& self, const ping& message) { self.send(self.self(), message); });
    EXPECT_EQ(
        cli::run_isolated(to_itself, undisturbed(to_itself), {.watchdog = 60s, .sentinel_every = 0})
            .violation.value()
            .kind,
        "step bound");
    const application flooding = planted([](context& self, const ping& message) {
        while (keep_running) self.send(self.self(), message);
    });
    EXPECT_EQ(
        cli::run_isolated(flooding, undisturbed(flooding), {.watchdog = 60s, .sentinel_every = 0})
            .violation.value()
            .kind,
        "pending_max");
    const application ticking =
        planted([](context& self, const ping& message) { self.send_after(0s, message); });
    EXPECT_EQ(
        cli::run_isolated(ticking, undisturbed(ticking), {.watchdog = 60s, .sentinel_every = 0})
            .violation.value()
            .kind,
        "step bound");
    command_definition wait;
    wait.usage = "wait";
    wait.run = [](fiber_context& self, const command&) {
        (void)self.receive<ping>();
        return response::ok();
    };
    const application stuck = define_application("stuck")
                                  .on_start([](node&, const settings&) {})
                                  .command(wait)
                                  .workload({"n1 wait"});
    EXPECT_EQ(cli::run_isolated(stuck, undisturbed(stuck), quick()).violation.value().kind,
              "deadlock");
}

TEST(isolation, runs_like_the_same_trial_in_process) {
    const application app = commit::lampson_2pc();
    schedule input = undisturbed(app);
    input.deviations.push_back({"omit", site_label("n1 -> n2 commit #1"), {}});
    input.deviations.push_back({"omit", site_label("n1 -> n9 commit #1"), {}});
    const outcome here = run(app, input);
    const outcome there = cli::run_isolated(app, input, quick());
    EXPECT_EQ(there.verdict, here.verdict);
    EXPECT_EQ(there.violation, here.violation);
    EXPECT_EQ(there.trace_hash, here.trace_hash);
    EXPECT_EQ(there.trace.hash(), here.trace.hash());
    EXPECT_FALSE(first_divergence(there.trace, here.trace));
    EXPECT_EQ(there.counters, here.counters);
    EXPECT_EQ(there.met, here.met);
    EXPECT_EQ(there.sites, here.sites);
    EXPECT_EQ(there.steps_taken, here.steps_taken);
    ASSERT_EQ(there.history.size(), here.history.size());
    EXPECT_EQ(there.history[0].command, here.history[0].command);
    EXPECT_EQ(there.history[0].response, here.history[0].response);
    EXPECT_EQ(there.history[0].shown, here.history[0].shown);
    const trial_report report = run_once(app, input);
    EXPECT_EQ(report.verdict, here.verdict);
    EXPECT_EQ(report.violation, here.violation);
    EXPECT_EQ(report.trace_hash, here.trace_hash);
    EXPECT_EQ(report.met, here.met);
    EXPECT_EQ(report.sites, here.sites);
}

TEST(isolation, reports_which_sometimes_properties_occurred) {
    const application app = define_application("occurring")
                                .on_start([](node&, const settings&) {})
                                .sometimes("never", "", [](const evidence&) { return false; })
                                .sometimes("always", "", [](const evidence&) { return true; });
    EXPECT_EQ(run(app, undisturbed(app)).occurred, 2u);
    EXPECT_EQ(cli::run_isolated(app, undisturbed(app), quick()).occurred, 2u);
    EXPECT_EQ(run_once(app, undisturbed(app)).occurred, 2u);
}

TEST(isolation, runs_every_kind_of_step_and_deviation_unchanged) {
    const application app = commit::lampson_2pc();
    const schedule stored =
        parse_schedule(
            "app lampson-2pc nodes=3\nfault delay ingress n2 20ms\nwait 5ms\n"
            "n1 broadcast 5 &\nawait\ncheck atomic-broadcast\nfault resolve_all\n"
            "delay n1 -> n2 commit #1 by 3s\n"
            "crash n3 at receive n1 -> n3 commit #1 for 5s\n")
            .value();
    const outcome here = run(app, stored);
    EXPECT_EQ(run_once(app, stored).trace_hash, here.trace_hash);
    EXPECT_EQ(run_once(app, stored).violation, here.violation);
}

/// Every report of a search, in order, and its certificate's counts.
struct search_summary {
    std::vector<std::uint64_t> counts;
    std::vector<std::string> minimal;
    bool operator==(const search_summary&) const = default;
};

search_summary search_2pc(std::size_t jobs, bool dynamic) {
    const application app = commit::lampson_2pc();
    const schedule base = undisturbed(app);
    process_runner trials(app, fault_plan::of(fault_kind::omission), {.jobs = jobs});
    const certificate found =
        dynamic ? exhaust_dynamic(trials, base) : exhaust_static(trials, base);
    EXPECT_FALSE(trials.leak());
    search_summary summary{{found.schedules, found.executions, found.failing, found.minimal}, {}};
    for (const failing_trial& each : found.minimal_failing) {
        for (const deviation& one : trials.describe({&base, each.decisions}).deviations) {
            summary.minimal.push_back(one.site.text());
        }
        summary.minimal.push_back(std::to_string(each.report.trace_hash));
    }
    return summary;
}

TEST(isolation, gives_the_golden_numbers_with_any_number_of_jobs) {
    const search_summary dynamic = search_2pc(1, true);
    EXPECT_EQ(dynamic.counts[1], 729u);
    EXPECT_EQ(dynamic.counts[2], 19u);
    EXPECT_EQ(dynamic.counts[3], 3u);
    const search_summary powerset = search_2pc(1, false);
    EXPECT_EQ(powerset.counts[0], 4'096u);
    EXPECT_EQ(powerset.counts[2], 56u);
    EXPECT_EQ(powerset.counts[3], 3u);
    for (const std::size_t jobs : {2u, 3u}) {
        EXPECT_EQ(search_2pc(jobs, true), dynamic) << jobs;
        EXPECT_EQ(search_2pc(jobs, false), powerset) << jobs;
    }
}

TEST(isolation, reports_the_same_as_the_runner_in_this_process) {
    const application app = commit::lampson_2pc();
    const schedule base = undisturbed(app);
    const fault_plan plan = fault_plan::of(fault_kind::omission);
    local_runner here(app, plan);
    process_runner there(app, plan, {.jobs = 3});
    const std::vector<decision> offers = here.run_one({&base, {}, wanted::offers}).offers;
    std::vector<decision_set> sets{{}};
    for (const decision& one : offers) {
        for (const decision& other : offers) sets.push_back({one, other});
    }
    // After a decision has been offered, the runner knows its text.
    for (const wanted detail_level : {wanted::offers, wanted::verdict, wanted::sites}) {
        const std::vector<trial_request> requests = requests_of(base, sets, detail_level);
        std::size_t report_count = 0;
        there.run(requests, [&](std::size_t index, const trial_report& report) {
            ASSERT_EQ(index, report_count++);
            const trial_report expected = here.run_one(requests[index]);
            EXPECT_EQ(report.trace_hash, expected.trace_hash);
            EXPECT_EQ(report.verdict, expected.verdict);
            EXPECT_EQ(report.violation, expected.violation);
            EXPECT_EQ(report.met, expected.met);
            EXPECT_EQ(report.offers, expected.offers);
            EXPECT_EQ(report.sites, expected.sites);
        });
        EXPECT_EQ(report_count, sets.size());
        EXPECT_EQ(there.describe(requests.back()), here.describe(requests.back()));
    }
}

TEST(isolation, ends_a_search_in_which_every_trial_crashes) {
    const application broken = planted([](context&, const ping&) { *null_pointer = 1; });
    const schedule base = undisturbed(broken);
    process_runner trials(broken, fault_plan::of(fault_kind::omission), quick(3));
    const std::vector<trial_request> requests(200, {&base});
    std::size_t failed = 0;
    trials.run(requests, [&](std::size_t, const trial_report& report) {
        failed += kind_of(report) == "signal SIGSEGV" ? 1 : 0;
    });
    EXPECT_EQ(failed, 200u);
    EXPECT_EQ(exhaust_static(trials, base).failing,
              1u);  // the undisturbed run, which offers nothing
}

std::vector<pid_t> children() {
    std::ifstream list("/proc/self/task/" + std::to_string(getpid()) + "/children");
    std::vector<pid_t> found;
    for (pid_t each = 0; list >> each;) found.push_back(each);
    return found;
}

TEST(isolation, blames_no_trial_for_a_worker_killed_from_outside) {
    const application app = commit::skeen_3pc();
    const schedule base = undisturbed(app);
    const fault_plan plan = fault_plan::of(fault_kind::omission);
    process_runner trials(app, plan, {.jobs = 2});
    const std::vector<trial_request> requests(20'000, {&base, {}, wanted::offers});
    std::size_t report_count = 0;
    std::size_t killed = 0;
    trials.run(requests, [&](std::size_t, const trial_report& report) {
        EXPECT_EQ(report.verdict, verdict::holds);
        if (++report_count % 4'000 != 1) return;
        for (const pid_t each : children()) killed += kill(each, SIGKILL) == 0 ? 1 : 0;
    });
    EXPECT_EQ(report_count, requests.size());
    EXPECT_GE(killed, 5u);
}

/// A single trial and one of a batch must both end without a report, and name the cause.
void expect_no_result(const application& app, const std::string& cause) {
    const auto names_cause = testing::ThrowsMessage<std::runtime_error>(testing::HasSubstr(cause));
    EXPECT_THAT([&] { (void)run_once(app, undisturbed(app)); }, names_cause);
    EXPECT_THAT([&] { (void)cli::run_isolated(app, undisturbed(app), quick()); }, names_cause);
}

TEST(isolation, has_no_result_for_a_trial_whose_worker_is_killed_each_time) {
    expect_no_result(planted([](context&, const ping&) { raise(SIGKILL); }), "signal SIGKILL");
}

TEST(isolation, has_no_result_for_a_trial_that_is_blocked_on_the_real_computer) {
    expect_no_result(planted([](context&, const ping&) { ::pause(); }), "blocked on the real");
}

// The allocator of a sanitizer aborts instead.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) && !defined(__clang__)
void* volatile allocation = nullptr;

TEST(isolation, has_no_result_for_a_trial_beyond_a_limit_of_memory) {
    const application app = planted([](context&, const ping&) {
        constexpr rlim_t bytes_max = rlim_t{1} << 30;
        const rlimit limit{bytes_max, bytes_max};
        setrlimit(RLIMIT_DATA, &limit);
        allocation = ::operator new(bytes_max);
    });
    expect_no_result(app, "refuses more memory");
}

TEST(isolation, blames_a_trial_that_asks_for_more_memory_than_any_computer_has) {
    const application app =
        planted([](context&, const ping&) { allocation = ::operator new (std::size_t{1} << 60); });
    EXPECT_EQ(kind_of(run_once(app, undisturbed(app))), "exception");
}
#endif

std::size_t open_descriptors() {
    const std::filesystem::directory_iterator all("/proc/self/fd");
    return static_cast<std::size_t>(std::distance(begin(all), end(all)));
}

TEST(isolation, leaves_no_process_and_no_descriptor_behind) {
    const std::size_t before = open_descriptors();
    {
        const application broken = planted([](context&, const ping&) { std::abort(); });
        const schedule base = undisturbed(broken);
        process_runner trials(broken, fault_plan::of(fault_kind::omission), quick(3));
        process_runner single(broken, {}, quick());
        const std::vector<trial_request> requests(50, {&base, {}, wanted::offers});
        trials.run(requests, [&](std::size_t index, const trial_report&) {
            if (index % 10 == 0) (void)single.run_one({&base, {}, wanted::sites});
        });
        (void)cli::run_isolated(broken, base, quick());
    }
    EXPECT_EQ(open_descriptors(), before);
    EXPECT_EQ(waitpid(-1, nullptr, WNOHANG), -1);
    EXPECT_EQ(errno, ECHILD);
}

TEST(isolation, continues_after_the_sink_throws) {
    const application app = commit::lampson_2pc();
    const schedule base = undisturbed(app);
    process_runner trials(app, fault_plan::of(fault_kind::omission), {.jobs = 2});
    const std::vector<trial_request> requests(5'000, {&base});
    EXPECT_THROW(trials.run(requests,
                            [](std::size_t index, const trial_report&) {
                                if (index == 700) throw std::logic_error("enough");
                            }),
                 std::logic_error);
    EXPECT_EQ(exhaust_dynamic(trials, base).executions, 729u);
}

TEST(isolation, accepts_up_to_256_jobs) {
    const application app = commit::lampson_2pc();
    process_runner trials(app, fault_plan::of(fault_kind::omission), {.jobs = 256});
    EXPECT_EQ(exhaust_static(trials, undisturbed(app)).failing, 56u);
    EXPECT_THROW(process_runner(app, {}, {.jobs = 257}), std::invalid_argument);
    EXPECT_THROW(process_runner(app, {}, {.jobs = 0}), std::invalid_argument);
}

TEST(isolation, keeps_application_output_out_of_stdout) {
    const application loud = planted([](context&, const ping&) {
        std::printf("printed by the application\n");
        std::fflush(stdout);
    });
    testing::internal::CaptureStdout();
    std::printf("ours, still in the buffer ");
    const outcome isolated = cli::run_isolated(loud, undisturbed(loud), quick());
    const trial_report again = run_once(loud, undisturbed(loud));
    EXPECT_EQ(testing::internal::GetCapturedStdout(), "ours, still in the buffer ");
    EXPECT_EQ(isolated.verdict, verdict::holds);
    EXPECT_EQ(again.trace_hash, isolated.trace_hash);
}

TEST(isolation, reports_an_exception_in_a_property_as_a_violation) {
    const application broken =
        define_application("property")
            .on_start([](node&, const settings&) {})
            .always("throws", "", [](const evidence&) -> std::optional<finding> {
                throw std::runtime_error("planted");
            });
    const outcome isolated = cli::run_isolated(broken, undisturbed(broken), quick());
    EXPECT_EQ(isolated.violation.value().kind, "exception");
    EXPECT_EQ(run_once(broken, undisturbed(broken)).trace_hash, isolated.trace_hash);
}

}  // namespace isolation_test
