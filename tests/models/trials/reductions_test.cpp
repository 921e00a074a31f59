#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <partita/trials/run.hpp>

/// Reduced and divided searches are compared with whole ones, on random programs in which many
/// messages commute.
namespace reductions_test {

using namespace partita;
using namespace std::chrono_literals;

struct summand {
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(summand, value)
struct total {
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(total, value)

/// Adds up its messages. Only at some counts does it note the sum, send, or start a timer.
struct adder {
    using accepts = messages<summand>;
    std::uint64_t seed = 0;
    std::uint64_t sum = 0;
    std::uint64_t count = 0;
    [[nodiscard]] auto state() const { return std::tie(sum, count); }

    void on_start(context& self) {
        random_source random(seed);
        for (std::uint64_t left = random.below(3); left > 0; --left) send(self, random);
    }
    void on_message(context& self, const summand& message) {
        constexpr std::uint64_t count_max = 4;
        sum += message.value;
        ++count;
        if (mix_bits(seed + count) % 2 == 0) return;
        self.note(total{sum});
        if (count >= count_max) return;
        random_source random(seed + sum);
        switch (random.below(6)) {
            case 0:
                return self.send(self.self(), summand{random.next()});
            case 1:
                return void(self.send_after(1500us, summand{random.next()}));
            case 2:
                return;
            default:
                return send(self, random);
        }
    }
    /// Half of all messages go to the first node, so that they compete.
    static void send(context& self, random_source& random) {
        const auto& nodes = self.members();
        const node_id target = nodes[random.chance(1, 2) ? 0 : random.below(nodes.size())];
        self.send(self.peer(target), summand{random.next()});
    }
};

application adders(std::uint64_t seed) {
    const std::uint64_t nodes = 3 + seed % 3;
    return define_application("adders")
        .nodes({.least = nodes, .most = nodes, .usual = nodes})
        .on_start([=](node& here, const settings&) {
            here.spawn<adder>("adder", adder{mix_bits(seed ^ name_hash(here.id().name()))});
        })
        .always("lucky", "no total is a multiple of 11", [](const evidence& trial) {
            for (const auto& each : trial.trace.notes<total>()) {
                if (each.value.value % 11 == 0) return std::optional(finding{"unlucky", ""});
            }
            return std::optional<finding>{};
        });
}

/// A digest of what each node noted, in order.
class totals_by_node final : public observer {
   public:
    event_id record(const trace_event& event) override {
        if (event.kind == event_kind::note) {
            std::uint64_t& digest = digests[event.node];
            digest = mix_bits(digest + digest_of(event.message->payload.bytes()));
        }
        return {};
    }
    std::map<node_id, std::uint64_t> digests;
};

struct search_result {
    certificate counts;
    std::map<std::map<node_id, std::uint64_t>, schedule> outcomes;  ///< with a shortest schedule
};

search_result search(const application& target, const fault_plan& plan,
                     const exhaust_options& options) {
    const schedule base = undisturbed(target);
    local_runner trials(target, plan);
    trials.prepare(base);
    search_result result;
    function_runner observed([&](const trial_request& request) {
        totals_by_node notes;
        trial_report report = trials.run_prepared(request.decisions, request.what, &notes);
        if (!report.vain && !result.outcomes.contains(notes.digests))
            result.outcomes.emplace(notes.digests, trials.describe(request));
        return report;
    });
    try {
        result.counts = exhaust_dynamic(observed, base, options);
    } catch (const decision_missed& error) {
        ADD_FAILURE() << error.what() << (plan.skips_commuting ? ", with" : ", without")
                      << " the reduction\n"
                      << to_text(trials.describe({&base, error.decisions}));
    }
    return result;
}

std::vector<fault_plan> plans() {
    const fault_plan order = fault_plan::of(fault_kind::order);
    return {order, fault_plan(order).allow(fault_kind::reordering),
            fault_plan(order).allow(fault_kind::omission, 1),
            fault_plan(order).allow(fault_kind::duplication, 1)};
}

exhaust_options bounds_of(std::uint32_t deviations) {
    return {.decisions_max = deviations, .trials_max = 1'500};
}

void compare_commuting(std::uint64_t programs) {
    std::uint64_t skipped = 0;
    for (std::uint64_t seed = 1; seed <= programs; ++seed) {
        fault_plan plan = plans()[seed % plans().size()];
        const exhaust_options options =
            bounds_of(static_cast<std::uint32_t>(1 + mix_bits(seed) % 3));
        SCOPED_TRACE("program " + std::to_string(seed) + ", " + in_words(plan) + ", " +
                     std::to_string(options.decisions_max) + " deviations");
        const search_result whole = search(adders(seed), plan, options);
        if (whole.counts.stopped) continue;
        plan.skips_commuting = true;
        const search_result reduced = search(adders(seed), plan, options);
        skipped += reduced.counts.commuting;
        for (const auto& [outcome, example] : whole.outcomes) {
            if (reduced.outcomes.contains(outcome)) continue;
            ADD_FAILURE() << "lost the outcome of\n" << to_text(example);
            break;
        }
    }
    EXPECT_GT(skipped, programs / 10);
}
TEST(commuting, loses_no_outcome_within_the_same_number_of_deviations) { compare_commuting(150); }
TEST(commuting, DISABLED_loses_no_outcome_of_many_programs) { compare_commuting(4'000); }

/// A revisited wait is the oldest at quiescence, so its trial ends before a later decision.
TEST(revisits, may_end_in_vain_before_other_decisions) {
    const fault_plan plan = fault_plan::of(fault_kind::order).allow(fault_kind::reordering);
    EXPECT_FALSE(search(adders(1'393), plan, bounds_of(3)).counts.stopped);
}

TEST(parts, have_the_minimal_failures_of_one_search_with_waits) {
    std::uint64_t with_long_waits = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        const fault_plan plan = plans()[seed % plans().size()];
        exhaust_options options = bounds_of(2);
        const certificate whole = search(adders(seed), plan, options).counts;
        if (whole.stopped) continue;
        std::multiset<decision_set> expected;
        for (const failing_trial& each : whole.minimal_failing) {
            expected.insert(each.decisions);
            with_long_waits += each.decisions.size() > deviations_of(each.decisions) ? 1 : 0;
        }
        std::multiset<decision_set> merged;
        for (std::uint32_t part = 0; part < 3; ++part) {
            options.part = {part, 3};
            const certificate found = search(adders(seed), plan, options).counts;
            EXPECT_EQ(found.minimal, found.minimal_failing.size());
            for (const failing_trial& each : found.minimal_failing) merged.insert(each.decisions);
        }
        EXPECT_EQ(merged, expected) << "program " << seed;
    }
    EXPECT_GT(with_long_waits, 0U);
}

}  // namespace reductions_test
