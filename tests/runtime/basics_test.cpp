#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <set>
#include <stdexcept>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/runtime/stack_pool.hpp>
#include <partita/runtime/trace_event.hpp>

#include "live_node.hpp"

namespace basics_test {

using partita::actor_id;
using partita::node_id;
using partita::preset_overlay;
using partita::random_source;
using partita::stack_pool;

TEST(node_id, short_names_are_stored_verbatim) {
    for (const char* name : {"n1", "n12345", "a", "12345678"})
        EXPECT_EQ(node_id(name).name(), name);
    EXPECT_EQ(node_id{}.name(), "");
    EXPECT_NE(node_id("n1"), node_id("n2"));
}

TEST(node_id, order_is_by_length_then_characters) {
    EXPECT_LT(node_id("n2"), node_id("n10"));
    EXPECT_LT(node_id("n10"), node_id("n11"));
    EXPECT_LT(node_id{}, node_id("a"));
}

TEST(node_id, long_names_are_a_digest) {
    const node_id one("database-primary");
    EXPECT_EQ(one, node_id("database-primary"));
    EXPECT_NE(one, node_id("database-replica"));
    EXPECT_EQ(one.name().front(), '#');
    EXPECT_EQ(node_id::from_bits(one.bits()), one);
}

TEST(actor_id, a_named_actor_differs_from_a_spawned_one) {
    const actor_id named = actor_id::named(node_id("n1"), "kv");
    EXPECT_TRUE(named.is_named());
    EXPECT_TRUE(named.valid());
    EXPECT_FALSE((actor_id{node_id("n1"), 5}).is_named());
    EXPECT_FALSE(actor_id{}.valid());
    EXPECT_NE(named, actor_id::named(node_id("n1"), "kw"));
    EXPECT_NE(named, actor_id::named(node_id("n2"), "kv"));
}

TEST(channel, the_empty_name_is_the_default) {
    EXPECT_EQ(partita::channel(""), partita::channel{});
    EXPECT_NE(partita::channel("a"), partita::channel("b"));
}

TEST(time, later_never_wraps) {
    using namespace std::chrono_literals;
    using partita::later;
    using partita::time_point;
    EXPECT_EQ(later(time_point(1s), 2s), time_point(3s));
    EXPECT_EQ(later(time_point(1s), partita::duration::max()), time_point::max());
}

TEST(preset_overlay, lists_sorted_members_including_itself) {
    preset_overlay mesh(node_id("n2"), {node_id("n10"), node_id("n1"), node_id("n1")});
    EXPECT_EQ(mesh.members(), (std::vector{node_id("n1"), node_id("n2"), node_id("n10")}));
    EXPECT_EQ(mesh.next_hop(node_id("n10")), node_id("n10"));
    EXPECT_EQ(mesh.next_hop(node_id("n3")), std::nullopt);
}

TEST(preset_overlay, joins_and_leaves_do_not_affect_overlays_that_share_its_list) {
    const auto shared =
        std::make_shared<const std::vector<node_id>>(std::vector{node_id("n1"), node_id("n3")});
    preset_overlay one(shared);
    const preset_overlay other(shared);
    one.join(node_id("n2"));
    one.join(node_id("n2"));
    EXPECT_EQ(one.members(), (std::vector{node_id("n1"), node_id("n2"), node_id("n3")}));
    one.leave(node_id("n3"));
    one.leave(node_id("n9"));
    EXPECT_EQ(one.members(), (std::vector{node_id("n1"), node_id("n2")}));
    EXPECT_EQ(other.members(), *shared);
}

RC_GTEST_PROP(preset_overlay, is_a_sorted_set_after_any_joins_and_leaves, ()) {
    preset_overlay mesh(node_id("n1"), {});
    std::set<node_id> model{node_id("n1")};
    for (const int number : *rc::gen::container<std::vector<int>>(rc::gen::inRange(2, 40))) {
        const node_id id("n" + std::to_string(number / 2));
        number % 2 == 0 ? mesh.join(id) : mesh.leave(id);
        if (number % 2 == 0) model.insert(id);
        if (number % 2 != 0) model.erase(id);
    }
    RC_ASSERT(mesh.members() == std::vector<node_id>(model.begin(), model.end()));
}

TEST(random_source, is_the_same_in_every_build) {
    random_source random(42);
    EXPECT_EQ(random.next(), 13679457532755275413ULL);
    EXPECT_EQ(random.next(), 2949826092126892291ULL);
}

RC_GTEST_PROP(random_source, stays_in_range,
              (std::uint64_t seed, std::int64_t one, std::int64_t other)) {
    random_source random(seed);
    const auto [low, high] = std::minmax(one, other);
    for (int draw = 0; draw < 20; ++draw) {
        const std::int64_t value = random.between(low, high);
        RC_ASSERT(value >= low);
        RC_ASSERT(value <= high);
        RC_ASSERT(random.below(7) < 7U);
        RC_ASSERT(random.chance(3, 3));
        RC_ASSERT(!random.chance(0, 3));
    }
}

TEST(random_source, shuffles_all_permutations_about_equally) {
    random_source random(7);
    std::map<std::vector<int>, int> counts;
    for (int round = 0; round < 6'000; ++round) {
        std::vector<int> values{1, 2, 3};
        random.shuffle(values);
        ++counts[values];
    }
    EXPECT_EQ(counts.size(), 6U);
    for (const auto& [order, count] : counts) {
        EXPECT_GT(count, 850);
        EXPECT_LT(count, 1'150);
    }
}

/// Asks the kernel, so that the test needs no signal.
bool is_readable(const std::byte* address) {
    std::array<int, 2> ends{};
    EXPECT_EQ(pipe(ends.data()), 0);
    const bool is_copied = syscall(SYS_write, ends[1], address, 1) == 1;
    for (const int each : ends) close(each);
    return is_copied;
}

TEST(stack_pool, guards_each_running_stack_also_beyond_the_limit_of_mappings) {
    for (const bool marks_guards : {true, false}) {
        stack_pool pool({.guarded_max = 2, .marks_guards = marks_guards});
        std::vector<stack_pool::stack> all(6);
        for (stack_pool::stack& each : all) each = pool.take();
        const stack_pool::stack outer = all.front();
        if (outer.shares_guard) pool.enter(outer);
        for (std::size_t turn = 0; turn < 15; ++turn) {
            const stack_pool::stack inner = all[1 + turn % 5];
            if (inner.shares_guard) pool.enter(inner);
            for (const stack_pool::stack& each : {outer, inner}) {
                EXPECT_TRUE(is_readable(each.bottom));
                EXPECT_FALSE(is_readable(each.bottom - 4'097));
                EXPECT_FALSE(is_readable(each.bottom - stack_pool::guard_bytes));
            }
            if (inner.shares_guard) pool.leave(inner);
        }
    }
}

TEST(stack_pool, has_the_size_that_the_program_has_set) {
    const std::size_t usual = partita::fiber_stack_bytes();
    partita::set_fiber_stack_bytes(1U << 20);
    EXPECT_EQ(stack_pool().take().bytes, 1U << 20);
    partita::set_fiber_stack_bytes(usual);
    EXPECT_THROW(partita::set_fiber_stack_bytes(64), std::invalid_argument);
}

TEST(stack_pool, hands_out_stacks_that_do_not_overlap) {
    stack_pool pool({.stack_bytes = 1u << 20, .guarded_max = 2});
    std::set<std::byte*> bottoms;
    for (int count = 0; count < 40; ++count) bottoms.insert(pool.take().bottom);
    EXPECT_EQ(bottoms.size(), 40U);
    for (auto low = bottoms.begin(), high = std::next(low); high != bottoms.end(); ++low, ++high) {
        EXPECT_GE(*high - *low, 1 << 20);
    }
}

TEST(stack_pool, clamps_the_requested_stack_size) {
    EXPECT_EQ(stack_pool({.stack_bytes = 1}).take().bytes, 16U * 1024);
    EXPECT_EQ(stack_pool({.stack_bytes = 1ULL << 40}).take().bytes, 16U << 20);
}

TEST(event_kind, each_kind_has_a_distinct_name) {
    std::set<std::string_view> names;
    for (int kind = 0; kind <= static_cast<int>(partita::event_kind::disk_fault); ++kind) {
        names.insert(to_text(static_cast<partita::event_kind>(kind)));
    }
    EXPECT_EQ(names.size(), 23U);
}

// A trial creates and destroys several. glibc does not cache larger blocks, and consolidates its
// whole heap before it allocates one: searches were a fifth slower.
TEST(live_node, is_small_enough_for_fast_allocation) {
    EXPECT_LE(sizeof(partita::detail::live_node), 1032U);
}

}  // namespace basics_test
