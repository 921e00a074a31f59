#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <mutex>

#include <partita/runtime/interposition.hpp>
#include <partita/runtime/random_source.hpp>

#include "causal_messages.hpp"
#include "tcp_proxy.hpp"
#include "test_cluster.hpp"

#include "program.hpp"

// Four nodes exchange messages while their connections are reset, they are partitioned, and they
// stop and restart. Order and delivery must hold, and resource use must not grow. `tools/soak
// SECONDS` runs the test for longer.

namespace partita::parity::soak_test {

using namespace std::chrono_literals;
using test::tick;

constexpr int nodes = 4;

struct plain_number {
    std::uint64_t incarnation = 0;
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(plain_number, incarnation, value)
struct sure_number {
    std::uint64_t incarnation = 0;
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(sure_number, incarnation, value)

/// Collects violations. Thread-safe.
class violation_log {
   public:
    void add(const std::string& violation) {
        const std::lock_guard guard(mutex_);
        if (++count_ <= 10) text_ += violation + "\n";
    }
    [[nodiscard]] std::string text() const {
        const std::lock_guard guard(mutex_);
        return text_;
    }

   private:
    mutable std::mutex mutex_;
    std::size_t count_ = 0;
    std::string text_;
};

/// Keeps the last log lines of the nodes, since an hour of faults logs too many. Thread-safe.
class last_lines {
   public:
    void add(const std::string& line) {
        const std::lock_guard guard(mutex_);
        lines_.push_back(line);
        if (lines_.size() > 100) lines_.pop_front();
    }
    [[nodiscard]] std::string text() const {
        const std::lock_guard guard(mutex_);
        std::string all;
        for (const std::string& line : lines_) all += line + "\n";
        return all;
    }

   private:
    mutable std::mutex mutex_;
    std::deque<std::string> lines_;
};

/// The state of one incarnation of a node. Used on the node's thread.
struct node_state {
    using numbered = std::pair<std::uint64_t, std::uint64_t>;  // sender incarnation, value
    bool quiet = false;
    std::map<node_id, std::uint64_t> plain_sent;
    std::map<node_id, std::uint64_t> reliable_sent;
    std::map<node_id, numbered> plain_received;
    std::map<node_id, numbered> reliable_received;
    /// All values up to this one reached this incarnation or an earlier one.
    std::map<node_id, numbered> reliable_complete;
    std::uint64_t causal_received = 0;
};

/// Sends to all nodes every few milliseconds.
class traffic_source {
   public:
    using accepts = messages<tick, plain_number, sure_number, letter>;
    traffic_source(node_id self, std::uint64_t incarnation, std::shared_ptr<node_state> state,
                   violation_log* wrong)
        : incarnation_(incarnation),
          state_(std::move(state)),
          wrong_(wrong),
          checker_(self, incarnation) {}

    void on_start(context& self) { on_message(self, tick{}); }
    void on_message(context& self, const tick&) {
        (void)self.send_after(4ms, tick{});
        if (state_->quiet) return;
        const std::uint64_t turn = ++turns_;
        for (const node_id to : self.members()) {
            if (to == self.node()) continue;
            const actor_id peer = self.peer(to);
            self.send(peer, plain_number{incarnation_, ++state_->plain_sent[to]});
            if (turn % 2 == 0) send_reliably(self, to);
            if (turn % 8 == to.bits() % 8) self.send(peer, checker_.write(to, 1), causally);
        }
    }
    void on_message(context& self, const plain_number& it) {
        node_state::numbered& last = state_->plain_received[self.sender().node];
        const node_state::numbered now(it.incarnation, it.value);
        if (now <= last) report(self, "a plain message came twice, or out of order", last, now);
        last = now;
    }
    void on_message(context& self, const sure_number& it) {
        node_state::numbered& last = state_->reliable_received[self.sender().node];
        node_state::numbered& whole = state_->reliable_complete[self.sender().node];
        const node_state::numbered now(it.incarnation, it.value);
        if (whole.first < it.incarnation) whole = {it.incarnation, 0};
        // Values that an earlier incarnation acknowledged may be skipped.
        if (now <= last) report(self, "a reliable message came twice, or late", last, now);
        if (it.value > whole.second + 1) report(self, "a reliable one is lost", whole, now);
        last = now;
        whole = std::max(whole, now);
    }
    void on_message(context& self, const letter& it) {
        ++state_->causal_received;
        const node_id from = self.sender().node;
        if (const auto late = checker_.read(from, it)) {
            wrong_->add(self.node().name() + ": " + *late);
        }
        if (it.hops == 0 || state_->quiet) return;
        for (const node_id to : self.members()) {
            if (to == self.node() || to == from) continue;
            self.send(self.peer(to), checker_.write(to, it.hops - 1), causally);
        }
    }

   private:
    static constexpr send_options causally{.causal = true};

    void send_reliably(context& self, node_id to) {
        self.send(self.peer(to), sure_number{incarnation_, ++state_->reliable_sent[to]},
                  {.reliable = true});
    }
    void report(context& self, const char* problem, const node_state::numbered& last,
                const node_state::numbered& now) {
        const auto text = [](const node_state::numbered& it) {
            return std::to_string(it.second) + " of life " + std::to_string(it.first);
        };
        wrong_->add(self.node().name() + ", from " + self.sender().node.name() + ": " + problem +
                    ": after " + text(last) + " came " + text(now));
    }

    std::uint64_t incarnation_;
    std::shared_ptr<node_state> state_;
    violation_log* wrong_;
    causal_order_checker checker_;
    std::uint64_t turns_ = 0;
};

std::string name_of(int number) { return "n" + std::to_string(number); }

/// The nodes, each behind a proxy, and the faults that can be injected.
class disturbed_nodes {
   public:
    disturbed_nodes() {
        for (int number = 1; number <= nodes; ++number) start(number);
    }

    void start(int number) {
        const std::size_t index = index_of(number);
        auto options = testing::node_called(name_of(number), unused_);
        options.log = [this](const std::string& line) { log_.add(line); };
        options.listen = own_address(number);
        options.advertise = own_address(10 + number);
        options.incarnation = ++incarnations_[index];
        options.overlay_with = [](const peer_spec& self, std::uint64_t) {
            std::vector<node_id> all;
            for (int each = 1; each <= nodes; ++each) all.emplace_back(name_of(each));
            return std::make_unique<preset_overlay>(self.id, std::move(all));
        };
        const auto former = std::exchange(states_[index], std::make_shared<node_state>());
        if (former) states_[index]->reliable_complete = former->reliable_complete;
        nodes_[index] = testing::opened(options, [&](node& here) {
            here.spawn<traffic_source>("talker", here.id(), incarnations_[index], states_[index],
                                       &wrong);
        });
        for (int other = 1; other <= nodes; ++other) {
            if (other == number) continue;
            const peer_spec peer{node_id(name_of(other)), name_of(other), own_address(10 + other),
                                 ""};
            nodes_[index]->connect(peer);
        }
    }
    void stop(int number) { nodes_[index_of(number)].reset(); }
    void reset(int number) { proxies_[index_of(number)]->reset_all(); }
    /// Starts or stops dropping the messages between these two nodes.
    void cut(int one, int other, bool off) {
        for (const auto& [here, there] : {std::pair(one, other), std::pair(other, one)}) {
            nodes_[index_of(here)]->run([off, to = node_id(name_of(there))](node& it) {
                if (!off) return (void)it.hooks().remove("cut");
                it.hooks().install("cut", [to](direction way, const envelope& message) {
                    const bool lost = way == direction::send && message.link_to == to;
                    return lost ? disposition::drop("cut") : disposition::pass();
                });
            });
        }
    }
    /// Stops new sends and returns a snapshot of each ledger.
    std::array<node_state, nodes> stop_sending() {
        std::array<node_state, nodes> all;
        each_state([](node_state& it) { it.quiet = true; });
        for (int number = 1; number <= nodes; ++number) all[index_of(number)] = copy_of(number);
        return all;
    }
    void resume_sending() {
        each_state([](node_state& it) { it.quiet = false; });
    }
    [[nodiscard]] node_state copy_of(int number) {
        node_state copy;
        nodes_[index_of(number)]->run([&](node&) { copy = *states_[index_of(number)]; });
        return copy;
    }
    /// Whether each node has all reliable messages from the current incarnations of its peers.
    [[nodiscard]] bool all_arrived() {
        const std::array<node_state, nodes> now = stop_sending();
        for (int from = 1; from <= nodes; ++from) {
            for (const auto& [to, last] : now[index_of(from)].reliable_sent) {
                const auto& received =
                    now[index_of(std::stoi(to.name().substr(1)))].reliable_complete;
                const auto found = received.find(node_id(name_of(from)));
                if (found == received.end() ||
                    found->second != node_state::numbered(incarnations_[index_of(from)], last)) {
                    return false;
                }
            }
        }
        return true;
    }
    [[nodiscard]] bool all_connected() {
        for (const auto& each : nodes_) {
            std::size_t peers = 0;
            each->run([&](node& here) { peers = here.connected().size(); });
            if (peers != nodes - 1) return false;
        }
        return true;
    }
    [[nodiscard]] std::string log() const { return log_.text(); }

    violation_log wrong;

   private:
    static std::size_t index_of(int number) { return static_cast<std::size_t>(number - 1); }

    template <typename Change>
    void each_state(const Change& change) {
        for (std::size_t index = 0; index < nodes; ++index) {
            nodes_[index]->run([&](node&) { change(*states_[index]); });
        }
    }
    static std::unique_ptr<tcp_proxy> proxy(int number) {
        return std::make_unique<tcp_proxy>(own_address(10 + number), own_address(number));
    }

    testing::log_lines unused_;
    last_lines log_;
    std::array<std::unique_ptr<tcp_proxy>, nodes> proxies_{proxy(1), proxy(2), proxy(3), proxy(4)};
    std::array<std::uint64_t, nodes> incarnations_{};
    std::array<std::shared_ptr<node_state>, nodes> states_;
    std::array<std::unique_ptr<socket_node>, nodes> nodes_;
};

std::size_t open_files() {
    const std::filesystem::directory_iterator all("/proc/self/fd");
    return static_cast<std::size_t>(std::distance(begin(all), end(all)));
}
std::size_t resident_megabytes() {
    std::size_t whole = 0;
    std::size_t resident = 0;
    std::ifstream("/proc/self/statm") >> whole >> resident;
    return resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)) >> 20;
}

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define PARTITA_PARITY_SANITIZED
#endif
#endif
#ifdef PARTITA_PARITY_SANITIZED
constexpr std::size_t memory_slack_megabytes = 256;  // sanitizers keep freed memory
#else
constexpr std::size_t memory_slack_megabytes = 32;
#endif

/// Injects one random fault and ends it.
void disturb(disturbed_nodes& all, random_source& random) {
    const int one = 1 + static_cast<int>(random.below(nodes));
    const int other = 1 + (one + static_cast<int>(random.below(nodes - 1))) % nodes;
    const auto fault_time = 1ms * static_cast<int>(20 + random.below(180));
    switch (random.below(4)) {
        case 0:
            all.stop(one);
            std::this_thread::sleep_for(fault_time);
            return all.start(one);
        case 1:
            all.cut(one, other, true);
            std::this_thread::sleep_for(fault_time);
            return all.cut(one, other, false);
        default:
            all.reset(one);
            std::this_thread::sleep_for(fault_time);
    }
}

TEST(soak, keeps_delivery_guarantees_and_bounded_resource_use) {
    constexpr std::uint64_t seed = 1;
    random_source random(seed);
    disturbed_nodes all;
    ASSERT_TRUE(testing::eventually([&] { return all.all_connected(); })) << all.log();
    const std::size_t files = open_files();
    const auto begin = std::chrono::steady_clock::now();
    std::size_t memory = 0;
    for (;;) {
        const auto passed = std::chrono::steady_clock::now() - begin;
        if (passed > soak_time || !all.wrong.text().empty()) break;
        // One-time allocations are complete after a quarter of the time.
        if (passed < soak_time / 4) memory = resident_megabytes();
        disturb(all, random);
    }
    ASSERT_EQ(all.wrong.text(), "") << all.log();
    ASSERT_TRUE(testing::eventually([&] { return all.all_connected(); })) << all.log();
    all.resume_sending();
    ASSERT_TRUE(testing::eventually([&] { return all.copy_of(1).causal_received > 0; }));
    EXPECT_TRUE(testing::eventually([&] { return all.all_arrived(); })) << all.log();
    EXPECT_EQ(all.wrong.text(), "");
    EXPECT_TRUE(testing::eventually([&] { return open_files() <= files + 8; }))
        << open_files() << " files, and " << files << " at the start";
    EXPECT_LE(resident_megabytes(), memory + memory_slack_megabytes);
}

}  // namespace partita::parity::soak_test
