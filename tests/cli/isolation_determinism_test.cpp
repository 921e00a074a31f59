#include <dlfcn.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include <partita/applications/commit.hpp>
#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/search.hpp>

#include <partita/workers/isolation.hpp>

namespace isolation_determinism_test {

using namespace std::chrono_literals;
using namespace partita;

struct word {
    std::string text;
};
PARTITA_MESSAGE(word, text)

using sender = std::function<void(context&, actor_id)>;

class listener {
   public:
    using accepts = messages<word>;
    void on_message(context&, const word&) {}
};

/// A command that sends words to another node. `talk` determines their order and content.
application talking(sender talk) {
    command_definition go;
    go.usage = "go";
    go.run = [talk](fiber_context& self, const command&) {
        talk(self, actor_id::named(node_id("n2"), "listener"));
        return response::ok();
    };
    return define_application("talking")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([](node& here, const settings&) { here.spawn<listener>("listener"); })
        .command(go)
        .workload({"n1 go"});
}

void send_clock(context& self, actor_id to) {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    self.send(to, word{std::to_string(now.count())});
}

void send_by_address(context& self, actor_id to) {
    std::vector<std::unique_ptr<std::string>> owned;
    std::unordered_set<std::string*> names;
    for (const char* each : {"a", "b", "c", "d", "e"}) {
        names.insert(owned.emplace_back(std::make_unique<std::string>(each)).get());
    }
    for (const std::string* each : names) self.send(to, word{*each});
}

void send_by_hash(context& self, actor_id to) {
    std::unordered_map<std::string, int> names;
    for (const char* each : {"alpha", "beta", "gamma", "delta", "epsilon"}) names[each] = 1;
    for (const auto& each : names) self.send(to, word{each.first});
}

void compare_addresses(context& self, actor_id to) {
    const auto one = std::make_unique<int>(1);
    const auto other = std::make_unique<int>(2);
    self.send(to, word{std::less<>{}(one.get(), other.get()) ? "below" : "above"});
}

struct leak {
    std::string name;
    sender talk;
};

/// The address sanitizer delays the reuse of freed memory, so the order of addresses does not vary.
#if defined(__SANITIZE_ADDRESS__)
constexpr bool addresses_repeat = true;
#elif defined(__has_feature)
constexpr bool addresses_repeat = __has_feature(address_sanitizer);
#else
constexpr bool addresses_repeat = false;
#endif

class sentinel : public testing::TestWithParam<leak> {
   protected:
    void SetUp() override {
        const std::string name = GetParam().name;
        if (addresses_repeat && (name == "pointer_set" || name == "address")) GTEST_SKIP();
    }
};

TEST_P(sentinel, finds_the_leak_and_where_the_traces_diverge) {
    const application leaking = talking(GetParam().talk);
    const schedule base = undisturbed(leaking);
    cli::process_runner trials(leaking, fault_plan::of(fault_kind::omission),
                               {.jobs = 2, .sentinel_every = 1});
    const std::vector<trial_request> requests(500, {&base, {}, wanted::offers});
    std::size_t report_count = 0;
    trials.run(requests, [&](std::size_t, const trial_report&) { ++report_count; });
    ASSERT_TRUE(trials.leak());
    EXPECT_EQ(trials.leak()->schedule, base);
    EXPECT_NE(trials.leak()->where.first, trials.leak()->where.second);
    const std::size_t before = report_count;
    trials.run(requests, [&](std::size_t, const trial_report&) { ++report_count; });
    EXPECT_EQ(report_count, before);  // the runner stops after it finds a leak
    EXPECT_THROW((void)trials.run_one(requests.front()), std::logic_error);
}

TEST_P(sentinel, is_confirmed_by_a_check_of_one_schedule) {
    const application leaking = talking(GetParam().talk);
    const auto found = cli::isolated_determinism(leaking, undisturbed(leaking), {});
    ASSERT_TRUE(found);
    EXPECT_GT(found->event, 0u);
    EXPECT_NE(found->first.find(" send n1 -> n2 word"), std::string::npos) << found->first;
    EXPECT_NE(found->second.find(" send n1 -> n2 word"), std::string::npos) << found->second;
}

INSTANTIATE_TEST_SUITE_P(planted, sentinel,
                         testing::Values(leak{"clock", send_clock},
                                         leak{"pointer_set", send_by_address},
                                         leak{"address", compare_addresses}),
                         [](const auto& info) { return info.param.name; });

/// The iteration order of a container keyed by strings is the same in every run with one standard
/// library. Replays are safe, but another library gives a different trace. See docs/decisions/0011.
TEST(sentinel, does_not_see_the_order_of_containers_keyed_by_strings) {
    const application sound = talking(send_by_hash);
    const schedule base = undisturbed(sound);
    cli::process_runner trials(sound, fault_plan::of(fault_kind::omission),
                               {.jobs = 2, .sentinel_every = 1});
    const std::vector<trial_request> requests(300, {&base, {}, wanted::offers});
    std::size_t holding = 0;
    trials.run(requests, [&](std::size_t, const trial_report& report) {
        holding += report.verdict == verdict::holds ? 1 : 0;
    });
    EXPECT_FALSE(trials.leak());
    EXPECT_EQ(holding, 300u);
    EXPECT_FALSE(cli::isolated_determinism(sound, base, {}));
}

TEST(sentinel, finds_nothing_in_the_stock_protocols) {
    for (const application& app :
         {commit::lampson_2pc(), commit::bernstein_ctp(), commit::skeen_3pc()}) {
        cli::process_runner trials(app, fault_plan::of(fault_kind::omission),
                                   {.jobs = 2, .sentinel_every = 1});
        const certificate found = exhaust_dynamic(trials, undisturbed(app), {.decisions_max = 2});
        EXPECT_GT(found.executions, 50u);
        EXPECT_FALSE(trials.leak()) << app.name << ": " << trials.leak()->where.first;
        EXPECT_FALSE(cli::isolated_determinism(app, undisturbed(app), {}));
    }
}

/// Linking Partita does not replace the string hash of the standard library.
TEST(string_hashing, is_not_replaced) {
    constexpr const char* name = "_ZSt11_Hash_bytesPKvmm";  // all string hashing calls this
    void* const library = dlopen("libstdc++.so.6", RTLD_LAZY);
    ASSERT_NE(library, nullptr);
    ASSERT_NE(dlsym(library, name), nullptr);
    EXPECT_EQ(dlsym(RTLD_DEFAULT, name), dlsym(library, name));
    dlclose(library);
}

}  // namespace isolation_determinism_test
