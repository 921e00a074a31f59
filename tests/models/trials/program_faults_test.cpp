// The faults of programs, on machines that only record what they are asked to do.

#include <gtest/gtest.h>

#include <list>

#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/schedules/search.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/programs.hpp>

#include <relay_application.hpp>

namespace program_faults_test {

using namespace partita;
using namespace partita::test;
using namespace std::chrono_literals;

struct tcp_data {};
PARTITA_MESSAGE(tcp_data)

struct echo_server {
    using accepts = messages<tcp_data>;
    void on_message(context& self, const tcp_data&) { self.reply(self.caller(), tcp_data{}); }
};

using call_list = std::vector<std::string>;

class recording_machine final : public machine_port {
   public:
    recording_machine(node& host, call_list& calls) : host_(host), calls_(calls) { record("boot"); }

    void control(program_action action, duration grace) override {
        constexpr std::array names{"kill", "stop", "start", "freeze", "thaw"};
        record(names.at(static_cast<std::size_t>(action)) +
               (action == program_action::stop ? " " + to_text(grace) : ""));
        if (action <= program_action::start) is_running_ = action == program_action::start;
    }
    [[nodiscard]] bool is_running() const override { return is_running_; }
    [[nodiscard]] bool fits(stream_action, const envelope&) const override { return true; }
    void alter_stream(stream_action action, const envelope&, std::uint64_t bytes) override {
        constexpr std::array names{"reset", "split", "join"};
        record(names.at(static_cast<std::size_t>(action)) + (" " + std::to_string(bytes)));
    }
    void reset_connection(node_id peer) override {
        record("reset " + (peer == node_id{} ? "any" : peer.name()));
    }
    void clock_changed(std::int64_t rate) override { record("rate " + std::to_string(rate)); }

   private:
    void record(const std::string& call) {
        const auto time_ms = host_.real_clock().now().time_since_epoch() / 1ms;
        if (call != "boot" || host_.incarnation() > 1)
            calls_.push_back(host_.id().name() + " " + call + " at " + std::to_string(time_ms));
    }

    node& host_;
    call_list& calls_;
    bool is_running_ = true;
};

/// A client sends packets to n1. The trial fails if `fails` holds for the calls of the machines.
class program_faults : public testing::Test {
   protected:
    program_faults() {
        const auto ask = [](fiber_context& self, const command&) {
            const bool has_reply =
                self.call<tcp_data>(actor_id::named(node_id("n1"), "echo"), tcp_data{}, 1s)
                    .has_value();
            return has_reply ? response::ok() : response::unknown("timeout");
        };
        app = define_application("machines")
                  .nodes({.least = 2, .most = 2, .usual = 2})
                  .on_start([this](node& host, const settings&) {
                      if (is(host, "n1") && host.incarnation() == 1) calls.clear();
                      host.set_machine(&machines.emplace_back(host, calls));
                      host.spawn<echo_server>("echo");
                  })
                  .command({.usage = "ask", .run = ask, .on_node = false})
                  .workload({"ask"})
                  .always("survives", "", [this](const evidence&) {
                      const bool has_failed = fails && fails(joined(calls));
                      return has_failed ? std::optional(finding{"lost", ""}) : std::nullopt;
                  });
        app.outside_nodes = [](const settings&) { return std::vector{node_id("c1")}; };
        app.runs_programs = true;
    }

    static schedule parsed(const std::string& lines) {
        return schedule_of("app machines latency=1ms\n" + lines);
    }
    /// Returns the calls of a trial, or why the schedule was refused.
    std::string calls_in(const std::string& lines) {
        const outcome result = run(app, parsed(lines));
        return result.violation ? result.violation->explanation : joined(calls);
    }
    void fail_on(const std::string& call) {
        fails = [call](const std::string& all) { return all.find(call) != std::string::npos; };
    }
    std::string shrunk(const std::string& lines, const fault_plan& plan) {
        local_runner trials(app);
        const std::string text =
            to_text(shrink(parsed(lines), trials, {.weaken = weakenings(app, plan)}).smallest);
        return text.substr(text.find("1ms\n") + 4);
    }

    application app;
    call_list calls;
    std::list<recording_machine> machines;
    std::function<bool(const std::string&)> fails;
};

TEST_F(program_faults, restart_starts_an_ended_program_on_the_same_machine) {
    EXPECT_EQ(calls_in("fault kill n1\nwait 1s\nfault restart n1\nfault restart n1"),
              "n1 kill at 0, n1 start at 1000");
    EXPECT_EQ(calls_in("fault stop n1\nfault stop n2 3s\nfault resolve_all"),
              "n1 stop 10s at 0, n2 stop 3s at 0, n1 start at 0, n2 start at 0");
}

TEST_F(program_faults, a_freeze_ends_by_thaw_resume_resolve_all_or_the_end_of_the_steps) {
    for (const char* line : {"fault thaw n1", "fault resume n1", "fault resolve_all", ""}) {
        EXPECT_EQ(calls_in("fault freeze n1\nwait 1s\n" + std::string(line)),
                  "n1 freeze at 0, n1 thaw at 1000");
    }
}

TEST_F(program_faults, a_node_that_is_killed_and_then_crashes_restarts_once) {
    EXPECT_EQ(calls_in("fault kill n1\nfault crash n1\nwait 1s\nfault resolve_all"),
              "n1 kill at 0, n1 boot at 1000");
    EXPECT_EQ(calls_in("kill n1 at receive c1 -> n1 tcp_data #1 for 5s\nask\nfault crash n1\n"
                       "fault restart n1\nfault kill n1\nwait 9s"),
              "n1 kill at 1, n1 boot at 2, n1 kill at 2");
    EXPECT_EQ(calls_in("fault crash n1\nfault kill n1\nfault freeze n1\nfault reset n1"), "");
}

TEST_F(program_faults, the_packets_of_clients_are_sites_and_are_still_delivered) {
    const std::string site = " n1 at receive c1 -> n1 tcp_data #1";
    EXPECT_EQ(calls_in("ask\nkill" + site + " for 2s"), "n1 kill at 1, n1 start at 2001");
    EXPECT_EQ(calls_in("ask\nstop" + site), "n1 stop 10s at 1");
    EXPECT_EQ(calls_in("ask\nwait 3s\nfreeze" + site + " for 2s"),
              "n1 freeze at 1, n1 thaw at 2001");
    EXPECT_EQ(calls_in("ask\nsplit" + site + " after 4"), "n1 split 4 at 1");
    EXPECT_EQ(calls_in("ask\nreset n1 at send n1 -> c1 tcp_data #1"), "n1 reset 0 at 1");
    EXPECT_EQ(run(app, parsed("ask\nkill" + site)).history.at(0).response, response::ok());
}

TEST_F(program_faults, a_client_has_only_split_and_join) {
    const std::string site = " c1 at receive n1 -> c1 tcp_data #1";
    EXPECT_EQ(calls_in("ask\njoin" + site), "c1 join 0 at 2");
    EXPECT_NE(calls_in("ask\nkill" + site).find("c1 is a client"), std::string::npos);
}

TEST_F(program_faults, a_step_resets_one_connection) {
    EXPECT_EQ(calls_in("fault reset n1\nfault reset n1 n2"), "n1 reset any at 0, n1 reset n2 at 0");
}

TEST_F(program_faults, a_machine_learns_the_rate_of_its_clock_also_after_a_power_loss) {
    EXPECT_EQ(calls_in("fault clock n1 x2\nfault crash n1\nfault restart n1\nfault end clock n1"),
              "n1 rate 2000000 at 0, n1 boot at 0, n1 rate 2000000 at 0, n1 rate 1000000 at 0");
}

TEST_F(program_faults, only_they_are_offered_at_the_packets_of_clients) {
    const auto trials_with = [&](fault_kind kind) {
        local_runner trials(app, fault_plan::of(kind, 1));
        return exhaust_dynamic(trials, undisturbed(app), {}).trials - 1;
    };
    EXPECT_EQ(trials_with(fault_kind::pause), 4U) << "on two nodes, after two events";
    EXPECT_EQ(trials_with(fault_kind::omission), 0U);
    EXPECT_EQ(trials_with(fault_kind::freeze), 10U)
        << "the same, at two packets, and at four sites while n1 is idle";
    EXPECT_EQ(trials_with(fault_kind::reset), 2U);
    EXPECT_EQ(trials_with(fault_kind::segmentation), 6U) << "three at n1, three at the client";
}

TEST_F(program_faults, a_random_search_draws_and_counts_each_kind) {
    fault_plan plan;
    for (const fault_kind each : usual_fault_kinds(app)) plan.allow(each);
    const explore_outcome result = explore(app, {app.name, {}}, plan, {.trials_max = 1'000});
    EXPECT_FALSE(result.first_inconclusive)
        << to_text(result.first_inconclusive->first)
        << result.first_inconclusive->second.violation->explanation;
    for (std::size_t each = trial_tally::killed; each < trial_tally::stalled; ++each)
        EXPECT_NE(result.effects[each], 0U) << each;
    // All three forms weigh the same, and both `crash` and `restart` count as a power loss.
    EXPECT_GE(result.effects[trial_tally::killed] * 2, result.effects[trial_tally::crashed]);
}

TEST_F(program_faults, a_random_search_reaches_a_power_loss_after_a_recovery) {
    fails = [](const std::string& all) {
        return all.find("n1 boot", all.find("n1 start")) != all.npos;
    };
    const fault_plan plan = fault_plan::of(fault_kind::kill).allow(fault_kind::crash);
    EXPECT_TRUE(explore(app, {app.name, {}}, plan, {.trials_max = 200}).found);
}

TEST_F(program_faults, shrinking_prefers_the_mildest_even_outside_the_plan) {
    fails = [](const std::string& all) {
        return all.find("boot") != all.npos || all.find("start") != all.npos;
    };
    EXPECT_EQ(shrunk("fault crash n1\nfault restart n1", fault_plan::of(fault_kind::crash)),
              "fault kill n1\nfault restart n1\n");
    fail_on("n1 boot");
    EXPECT_EQ(shrunk("fault crash n1\nfault restart n1", fault_plan::of(fault_kind::crash)),
              "restart n1 at end #1\n");
}

TEST_F(program_faults, a_power_loss_is_needed_only_if_kills_hold) {
    local_runner trials(app);
    const schedule with_crash = parsed("fault crash n1\nfault restart n1");
    fail_on("n1 boot");
    EXPECT_EQ(power_loss_in(with_crash, trials), power_loss_role::needed);
    fail_on("n1");
    EXPECT_EQ(power_loss_in(with_crash, trials), power_loss_role::kill_suffices);
    EXPECT_EQ(power_loss_in(parsed("fault kill n1"), trials), power_loss_role::no_crash);
}

TEST_F(program_faults, actors_refuse_them_and_may_have_custom_faults_of_these_names) {
    app.runs_programs = false;
    std::vector<fault_kind> usual = usual_fault_kinds();
    std::erase(usual, fault_kind::backlog);  // with its outside client, it has no real nodes
    EXPECT_EQ(usual_fault_kinds(app), usual);
    for (const char* line : {"fault kill n1", "fault thaw n1", "kill n1 at command #1"})
        EXPECT_NE(calls_in(line).find("not of application machines"), std::string::npos) << line;
    const application with_custom = define_application("own").custom_fault(
        {.usage = "reset NODE",
         .strike = [](node&, const std::vector<std::string>&, bool) { return result<void>{}; }});
    EXPECT_EQ(parse_fault(with_custom, {"reset", {"n1"}})->kind, fault_kind::custom);
}

}  // namespace program_faults_test
