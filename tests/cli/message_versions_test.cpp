// One message as several builds would define it, in simulation and on sockets.

#include <gtest/gtest.h>

#include <deque>

#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>

#include <cli/real_cluster/cluster_venue.hpp>

namespace partita::test::message_versions_test {

using namespace std::chrono_literals;

namespace older {
struct payment {
    int account = 7;
};
PARTITA_MESSAGE(payment, account)
}  // namespace older
namespace present {
struct payment {
    int account = 0;
    int cents = 1;
};
PARTITA_MESSAGE(payment, account, cents)
}  // namespace present
namespace newer {
struct payment {
    int account = 7;
    int cents = 500;
    std::string reason = "tea";
};
PARTITA_MESSAGE(payment, account, cents, reason)
}  // namespace newer
namespace swapped {
struct payment {
    int cents = 500;
    int account = 7;
};
PARTITA_MESSAGE(payment, cents, account)
}  // namespace swapped

struct till {
    using accepts = messages<present::payment>;
    static void on_message(context& self, const present::payment& it) {
        self.reply(self.caller(), it);
    }
};

template <typename Payment>
response run_pay(fiber_context& self, const command&) {
    const auto reply =
        self.call<present::payment>(actor_id::named(node_id("n1"), "till"), Payment{}, 10s);
    return reply ? response::ok(to_text(*reply)) : response::unknown("timeout");
}

TEST(message_versions, may_differ_in_trailing_fields_and_in_nothing_else) {
    const application app =
        define_application("till")
            .on_start([](node& here, const settings&) { here.spawn<till>("till"); })
            .command({.usage = "older", .run = run_pay<older::payment>})
            .command({.usage = "newer", .run = run_pay<newer::payment>})
            .command({.usage = "swapped", .run = run_pay<swapped::payment>})
            .workload({"n2 older", "n2 newer", "n2 swapped"});
    const schedule input = undisturbed(app);
    cli::cluster_venue cluster(app, input, 30s);
    cluster.start();
    for (const outcome& each : {drive(app, input, cluster), run(app, input)}) {
        EXPECT_EQ(each.history.at(0).response.value, "payment{account: 7, cents: 1}");
        EXPECT_EQ(each.history.at(1).response.value, "payment{account: 7, cents: 500}");
        EXPECT_EQ(each.violation.value().kind, "another layout");
    }
}

namespace present {
enum class door : std::uint8_t { open };
enum class lamp : std::uint8_t { on };
struct report {
    std::variant<door, lamp> state;
};
PARTITA_MESSAGE(report, state)
}  // namespace present
namespace newer {
enum class door : std::uint8_t { open };
enum class lamp : std::uint8_t { on };
struct report {
    std::variant<door, lamp> state;
    int floor = 0;
};
PARTITA_MESSAGE(report, state, floor)
}  // namespace newer
namespace swapped {
struct report {
    std::variant<present::lamp, present::door> state;
};
PARTITA_MESSAGE(report, state)
}  // namespace swapped

struct porter {
    using accepts = messages<present::report>;
    static void on_message(context& self, const present::report& it) {
        self.reply(self.caller(), it);
    }
};

template <typename Report>
response run_report(fiber_context& self, const command&) {
    const auto reply =
        self.call<present::report>(actor_id::named(node_id("n1"), "porter"), Report{}, 10s);
    return reply ? response::ok() : response::unknown("timeout");
}

TEST(message_versions, differ_if_the_enums_of_a_variant_have_changed_places) {
    const application app =
        define_application("porter")
            .on_start([](node& here, const settings&) { here.spawn<porter>("porter"); })
            .command({.usage = "newer", .run = run_report<newer::report>})
            .command({.usage = "swapped", .run = run_report<swapped::report>})
            .workload({"n2 newer", "n2 swapped"});
    const schedule input = undisturbed(app);
    cli::cluster_venue cluster(app, input, 30s);
    cluster.start();
    for (const outcome& each : {drive(app, input, cluster), run(app, input)}) {
        EXPECT_EQ(each.history.at(0).response, response::ok());
        EXPECT_EQ(each.violation.value().kind, "another layout");
    }
}

namespace older {
struct batch {
    std::vector<payment> payments{{}, {}};
    int total = 2;
};
PARTITA_MESSAGE(batch, payments, total)
}  // namespace older
namespace newer {
struct batch {
    std::vector<payment> payments{{}, {}};
    int total = 2;
};
PARTITA_MESSAGE(batch, payments, total)
}  // namespace newer

template <typename Batch>
struct bank {
    using accepts = messages<Batch>;
    static void on_message(context& self, const Batch& it) { self.reply(self.caller(), it); }
};

template <typename Batch>
response run_batch(fiber_context& self, const command&) {
    Batch request;
    request.payments.back().account = 9;
    const auto reply = self.call<Batch>(actor_id::named(node_id("n1"), "bank"), request, 10s);
    return reply ? response::ok(to_text(*reply)) : response::unknown("timeout");
}

TEST(message_versions, may_differ_in_trailing_fields_of_nested_structs) {
    const application app =
        define_application("bank")
            .on_start([](node& here, const settings&) { here.spawn<bank<newer::batch>>("bank"); })
            .command({.usage = "older", .run = run_batch<older::batch>})
            .workload({"n2 older"});
    const schedule input = undisturbed(app);
    cli::cluster_venue cluster(app, input, 30s);
    cluster.start();
    for (const outcome& each : {drive(app, input, cluster), run(app, input)}) {
        EXPECT_EQ(each.history.at(0).response.value,
                  "batch{payments: [{account: 7}, {account: 9}], total: 2}");
    }
}

struct tree {
    std::variant<std::monostate, int, older::payment> value;
    std::deque<std::tuple<bool, std::string>> marks;
    std::vector<tree> children;
};
PARTITA_MESSAGE(tree, value, marks, children)

TEST(message_versions, have_variants_tuples_and_deques) {
    payload bytes;
    encode(bytes, tree{older::payment{}, {{true, "a"}}, {tree{}}});
    tree copy;
    ASSERT_TRUE(decode(bytes, copy));
    EXPECT_EQ(to_text(copy),
              "tree{value: payment{account: 7}, marks: [(true, \"a\")], children: [{value: none, "
              "marks: [], children: []}]}");
    bytes.bytes()[0] = std::byte{3};
    EXPECT_FALSE(decode(bytes, copy));
}

}  // namespace partita::test::message_versions_test
