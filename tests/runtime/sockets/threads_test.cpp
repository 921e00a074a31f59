#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <map>
#include <mutex>

#include <partita/runtime/interposition.hpp>

#include "socket_cluster.hpp"

namespace threads_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;

struct token {
    std::uint64_t hops = 0;
};
PARTITA_MESSAGE(token, hops)
struct numbered {
    std::uint64_t sender = 0;
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(numbered, sender, number)
struct leave {};
PARTITA_MESSAGE(leave)

constexpr std::size_t threads = 3;
constexpr channel wide{"wide"};
constexpr channel reliable_channel{"kept"};

/// Passes tokens on to the next in a line; the last one counts them.
class line_member {
   public:
    using accepts = messages<token>;
    line_member(actor_id next, std::atomic<std::uint64_t>& hops) : next_(next), hops_(hops) {}
    void on_message(context& self, const token& it) {
        if (next_ == actor_id{}) {
            hops_ += it.hops;
        } else {
            self.send(next_, token{it.hops + 1});
        }
    }

   private:
    actor_id next_;
    std::atomic<std::uint64_t>& hops_;
};

/// The numbers received from each sender. Several threads write to it.
class record {
   public:
    void add(const numbered& it) {
        const std::lock_guard guard(mutex_);
        numbers_[it.sender].push_back(it.number);
        ++count_;
    }
    [[nodiscard]] std::size_t count() const { return count_; }
    [[nodiscard]] std::map<std::uint64_t, std::vector<std::uint64_t>> by_sender() const {
        const std::lock_guard guard(mutex_);
        return numbers_;
    }

   private:
    mutable std::mutex mutex_;
    std::map<std::uint64_t, std::vector<std::uint64_t>> numbers_;
    std::atomic<std::size_t> count_{0};
};

class reader {
   public:
    using accepts = messages<numbered, leave>;
    explicit reader(record& to) : to_(to) {}
    void on_message(context&, const numbered& it) { to_.add(it); }
    void on_message(context& self, const leave&) { self.exit("told to"); }

   private:
    record& to_;
};

class watcher {
   public:
    using accepts = messages<down>;
    watcher(std::vector<actor_id> watched, std::atomic<int>& downs)
        : watched_(std::move(watched)), downs_(downs) {}
    void on_start(context& self) {
        for (const actor_id each : watched_) self.monitor(each, {.reliable = true});
    }
    void on_message(context&, const down& it) { downs_ += it.reason == "exit: told to" ? 1 : 1000; }

   private:
    std::vector<actor_id> watched_;
    std::atomic<int>& downs_;
};

template <typename Action>
auto on_thread(socket_node& target, std::size_t thread, const Action& action) {
    std::promise<decltype(action(std::declval<node&>()))> result;
    target.post_to(thread, [&](node& here) { result.set_value(action(here)); });
    return result.get_future().get();
}

class socket_nodes_of_several_threads : public ::testing::Test {
   protected:
    void start() {
        n1_ = node_of_threads("n1", nullptr);
        n2_ = node_of_threads("n2", n1_.get());
        ASSERT_TRUE(eventually([&] {
            return is_connected(*n1_, n2_->id()) && is_connected(*n2_, n1_->id());
        })) << log_.text();
        // The other threads learn the route slightly later than the first.
        ASSERT_TRUE(
            eventually([&] { return all_have_route(*n1_, *n2_) && all_have_route(*n2_, *n1_); }));
    }
    std::unique_ptr<socket_node> node_of_threads(const std::string& name,
                                                 const socket_node* other) {
        std::vector<peer_spec> contacts;
        if (other != nullptr) contacts = {contact_at(other->self().address)};
        auto options = node_called(name, log_, contacts);
        options.threads = threads;
        options.channels = {{.name = "wide", .parallelism = 4},
                            {.name = "kept", .parallelism = 4, .reliable = true}};
        return opened(options);
    }
    static bool all_have_route(socket_node& from, socket_node& to) {
        bool all = true;
        for (std::size_t thread = 0; thread < threads; ++thread) {
            all = all && on_thread(from, thread, [&](node& here) {
                      return here.overlay().next_hop(to.id()).has_value();
                  });
        }
        return all;
    }
    /// Three readers on each thread of n2.
    std::vector<actor_id> readers(record& to) {
        std::vector<actor_id> result;
        for (std::size_t index = 0; index < 3 * threads; ++index) {
            result.push_back(on_thread(*n2_, index % threads,
                                       [&](node& here) { return here.spawn<reader>("", to); }));
        }
        return result;
    }
    /// Starts a fiber on every thread of n1 for each reader. Each fiber sends 0 to `last`.
    void send_numbers(const std::vector<actor_id>& to, std::uint64_t last, const channel& lane) {
        for (std::size_t thread = 0; thread < threads; ++thread) {
            for (std::size_t index = 0; index < to.size(); ++index) {
                const std::uint64_t sender = thread * 100 + index;
                n1_->post_to(thread, [=, reader = to[index]](node& here) {
                    here.spawn_fiber("", [=](fiber_context& self) {
                        for (std::uint64_t number = 0; number <= last; ++number) {
                            self.send(reader, numbered{sender, number}, {.channel = lane});
                            if (number % 16 == 0) self.sleep(1ms);
                        }
                    });
                });
            }
        }
    }

    log_lines log_;
    std::unique_ptr<socket_node> n1_;
    std::unique_ptr<socket_node> n2_;
};

TEST_F(socket_nodes_of_several_threads, pass_tokens_along_all_threads_of_both_nodes) {
    std::atomic<std::uint64_t> hops{0};
    start();
    constexpr std::uint64_t members = 4 * threads;
    constexpr std::uint64_t tokens = 100;
    actor_id next;
    for (std::uint64_t index = 0; index < members; ++index) {
        next = on_thread(index % 2 == 0 ? *n1_ : *n2_, index / 2 % threads,
                         [&](node& here) { return here.spawn<line_member>("", next, hops); });
    }
    n1_->post([next](node& here) {
        here.spawn_fiber("", [next](fiber_context& self) {
            for (std::uint64_t number = 0; number < tokens; ++number) self.send(next, token{});
        });
    });
    EXPECT_TRUE(eventually([&] { return hops == tokens * (members - 1); })) << hops;
    n1_.reset();
    n2_.reset();
}

/// Each sender's numbers, once and in order.
class lanes_of_several_threads : public socket_nodes_of_several_threads,
                                 public ::testing::WithParamInterface<channel> {};

TEST_P(lanes_of_several_threads, keep_the_order_of_each_sender_to_each_reader) {
    record received;
    start();
    const auto to = readers(received);
    send_numbers(to, 99, GetParam());
    const std::size_t senders = threads * to.size();
    EXPECT_TRUE(eventually([&] { return received.count() == senders * 100; })) << received.count();
    for (const auto& [sender, numbers] : received.by_sender()) {
        EXPECT_TRUE(std::is_sorted(numbers.begin(), numbers.end())) << sender;
        EXPECT_EQ(numbers.size(), 100U) << sender;
    }
    n1_.reset();
    n2_.reset();
}

INSTANTIATE_TEST_SUITE_P(of, lanes_of_several_threads, ::testing::Values(wide, reliable_channel),
                         [](const auto& param_info) { return std::string(param_info.param.name); });

TEST_F(socket_nodes_of_several_threads, hold_messages_back_and_send_them_by_their_own_lane) {
    record received;
    start();
    for (std::size_t thread = 0; thread < threads; ++thread) {
        on_thread(*n1_, thread, [](node& here) {
            here.hooks().install("late", [](direction way, const envelope& message) {
                const bool held = way == direction::send && message.channel == wide;
                return held ? disposition::hold(1ms, "late") : disposition::pass();
            });
            return true;
        });
    }
    constexpr std::uint64_t connections = 10;  // four for each declared channel, two built in
    const auto is_complete = [&] { return n2_->count().connections == connections; };
    ASSERT_TRUE(eventually(is_complete)) << n2_->count().connections;
    const auto to = readers(received);
    send_numbers(to, 49, wide);
    const std::size_t senders = threads * to.size();
    EXPECT_TRUE(eventually([&] { return received.count() == senders * 50; })) << received.count();
    for (const auto& [sender, numbers] : received.by_sender())
        EXPECT_TRUE(std::is_sorted(numbers.begin(), numbers.end())) << sender;
    EXPECT_TRUE(eventually(is_complete)) << log_.text();
    n1_.reset();
    n2_.reset();
}

TEST_F(socket_nodes_of_several_threads, do_not_change_the_member_list_while_an_actor_reads_it) {
    start();
    const bool same = on_thread(*n1_, 1, [&](node& here) {
        const std::vector<node_id>& members = here.members();
        n1_->post([](node& first) { first.leave(node_id("n2")); });
        const auto first_thread_has = [&] {
            return on_thread(*n1_, 0, [](node& first) { return first.members().size(); });
        };
        // By the time it answers again, the first thread has notified the others.
        if (!eventually([&] { return first_thread_has() == 1; })) return false;
        (void)first_thread_has();
        (void)here.overlay().next_hop(node_id("n2"));  // as for a message
        return &here.members() == &members && members.size() == 2;
    });
    EXPECT_TRUE(same) << log_.text();
    EXPECT_TRUE(eventually(
        [&] { return on_thread(*n1_, 1, [](node& here) { return here.members().size(); }) == 1; }));
}

TEST_F(socket_nodes_of_several_threads, report_exit_reasons_to_monitors_on_any_thread) {
    record received;
    std::atomic<int> downs{0};
    start();
    const auto watched = readers(received);
    for (std::size_t thread = 0; thread < threads; ++thread) {
        for (socket_node* each : {n1_.get(), n2_.get()}) {
            on_thread(*each, thread,
                      [&](node& here) { return here.spawn<watcher>("", watched, downs); });
        }
    }
    n1_->post([watched](node& here) {
        here.spawn_fiber("", [watched](fiber_context& self) {
            for (const actor_id each : watched) self.send(each, leave{}, {.reliable = true});
        });
    });
    const int expected = static_cast<int>(2 * threads * watched.size());
    // An actor that exited before it was watched is also reported, with a different reason.
    EXPECT_TRUE(eventually([&] { return downs % 1000 + downs / 1000 == expected; })) << downs;
    EXPECT_GT(downs % 1000, 0);
    n1_.reset();
    n2_.reset();
}

TEST_F(socket_nodes_of_several_threads, report_a_stopped_node_to_monitors_on_any_thread) {
    record received;
    std::atomic<int> downs{0};
    start();
    const auto watched = readers(received);
    for (std::size_t thread = 0; thread < threads; ++thread) {
        on_thread(*n1_, thread,
                  [&](node& here) { return here.spawn<watcher>("", watched, downs); });
    }
    n2_.reset();
    const int expected = static_cast<int>(threads * watched.size());
    EXPECT_TRUE(eventually([&] { return downs % 1000 + downs / 1000 == expected; })) << downs;
    n1_.reset();
}

TEST_F(socket_nodes_of_several_threads, reach_an_actor_by_its_name_from_every_thread) {
    record received;
    start();
    on_thread(*n1_, 2, [&](node& here) { return here.spawn<reader>("reader", received); });
    for (std::size_t thread = 0; thread < threads; ++thread) {
        for (socket_node* each : {n1_.get(), n2_.get()}) {
            each->post_to(thread, [thread](node& here) {
                here.spawn_fiber("", [thread](fiber_context& self) {
                    const auto to = actor_id::named(node_id("n1"), "reader");
                    self.send(to, numbered{thread, 1}, {.channel = wide});
                });
            });
        }
    }
    EXPECT_TRUE(eventually([&] { return received.count() == 2 * threads; })) << received.count();
    n1_.reset();
    n2_.reset();
}

TEST_F(socket_nodes_of_several_threads, refuse_a_causal_channel_with_an_error) {
    auto options = node_called("n1", log_);
    options.threads = 2;
    options.channels = {{.name = "told", .causal = true}};
    const auto result = socket_node::open(options, {});
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error(), "channel 'told': causal order needs a node of one thread, not of 2");
}

TEST_F(socket_nodes_of_several_threads, refuse_causal_order_for_one_message) {
    start();
    std::promise<std::string> why;
    n1_->post([&](node& here) {
        here.spawn_fiber("", [&](fiber_context& self) {
            try {
                self.send(actor_id::named(node_id("n2"), "x"), leave{}, {.causal = true});
                why.set_value("sent");
            } catch (const std::logic_error& refused) {
                why.set_value(refused.what());
            }
        });
    });
    EXPECT_EQ(why.get_future().get(), "causal order needs a node of one thread");
}

}  // namespace threads_test
