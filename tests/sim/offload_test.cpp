// context::offload in simulation.

#include <array>
#include <stdexcept>

#include <gtest/gtest.h>

#include <small_world.hpp>

namespace partita::test::offload_test {

using numbers = std::vector<std::int64_t>;

/// Notes a timer and the results of two pieces of work, if they answer the right requests.
struct offloader {
    using accepts = messages<number, tick>;
    void on_start(context& self) {
        requests = {self.offload([] { return number{0}; }, 1s),
                    self.offload([] { return number{1}; })};
        self.send_after(500ms, tick{});
    }
    void on_message(context& self, const number& result) {
        if (self.answered() == requests.at(static_cast<std::size_t>(result.value)))
            self.note(result);
    }
    void on_message(context& self, const tick&) { self.note(number{-1}); }
    std::vector<request_id> requests{};
};

number failing_work() { throw std::runtime_error("bad work"); }

TEST(offload, a_result_arrives_after_its_simulated_time) {
    small_world nodes(1, [](node& here) { here.spawn<offloader>("offloader"); });
    nodes.finish();
    EXPECT_EQ(nodes.numbers("n1"), (numbers{1, -1, 0}));
}

TEST(offload, a_crash_loses_the_result) {
    small_world nodes(1, [](node& here) {
        if (here.incarnation() == 1) here.spawn<offloader>("offloader");
    });
    nodes->run_for(100ms);
    nodes.crash("n1");
    nodes.restart("n1");
    nodes.finish();
    EXPECT_EQ(nodes.numbers("n1"), numbers{1});
}

TEST(offload, the_work_of_a_fiber_has_the_stack_of_a_thread) {
    small_world nodes(1, [](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            self.note(self.sync_offload([] {
                std::array<volatile char, 1'000'000> buffer{};
                buffer.back() = 7;
                return number{buffer.front() + buffer.back()};
            }));
        });
    });
    nodes.finish();
    EXPECT_EQ(nodes.numbers("n1"), numbers{7});
}

TEST(offload, a_fiber_waits_for_the_result_or_the_exception) {
    small_world nodes(1, [](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            self.note(
                self.sync_offload([value = std::make_unique<int>(7)] { return number{*value}; }));
            EXPECT_THROW((void)self.sync_offload(failing_work), std::runtime_error);
            self.note(number{self.now().time_since_epoch() / usual_work_time});
        });
    });
    nodes.finish();
    EXPECT_EQ(nodes.numbers("n1"), (numbers{7, 2}));
}

TEST(offload, an_exception_ends_the_actor) {
    small_world nodes(1, [](node& here) {
        here.spawn_fiber("", [](fiber_context& self) {
            self.offload(failing_work);
            (void)self.receive<number>();
        });
    });
    nodes.finish();
    EXPECT_EQ(nodes->end().value().text, "exception: bad work");
    EXPECT_EQ(nodes->find(node_id("n1"))->actors(), 0u);
}

}  // namespace partita::test::offload_test
