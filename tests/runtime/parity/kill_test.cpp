#include <fcntl.h>
#include <gtest/gtest.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <set>
#include <sstream>

#include "causal_messages.hpp"
#include "test_cluster.hpp"

#include "program.hpp"

// n1 and n2 run in this process. n3 is a separate process that is killed with signal 9 while they
// send to it, and restarts at the same address. It writes the messages it receives to a file.

namespace partita::parity {
namespace kill_test {

using namespace std::chrono_literals;
using test::number;

/// The name and listen address of a node in either process.
struct node_address {
    std::string name;
    std::string address;
};

socket_node_options member(const node_address& self, testing::log_lines& log) {
    auto options = testing::node_called(self.name, log);
    options.listen = self.address;
    options.overlay_with = [](const peer_spec& own, std::uint64_t) {
        return std::make_unique<preset_overlay>(
            own.id, std::vector{node_id("n1"), node_id("n2"), node_id("n3")});
    };
    return options;
}
void connect(socket_node& from, const node_address& to) {
    from.connect({node_id(to.name), to.name, to.address, ""});
}

/// Lines that survive the process that wrote them.
class durable_lines {
   public:
    explicit durable_lines(const std::string& file)
        : file_(::open(file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)) {}
    durable_lines(const durable_lines&) = delete;
    durable_lines& operator=(const durable_lines&) = delete;
    ~durable_lines() { ::close(file_); }
    void write(const std::string& line) const {
        const std::string whole = line + "\n";
        if (::write(file_, whole.data(), whole.size()) < 0) ::_exit(3);
    }

   private:
    int file_;
};

struct writer {
    using accepts = messages<number, letter>;
    const durable_lines* to;
    causal_order_checker checker;
    void on_message(context&, const number& it) { to->write("number " + std::to_string(it.value)); }
    void on_message(context& self, const letter& it) {
        if (const auto wrong = checker.read(self.sender().node, it)) to->write("wrong " + *wrong);
        to->write("letter");
    }
};

/// On n1: sends a message to n3, and one to n2 that makes n2 send to n3.
struct first_writer {
    using accepts = messages<test::tick>;
    causal_order_checker checker;
    void on_start(context& self) { on_message(self, {}); }
    void on_message(context& self, const test::tick&) {
        self.send(test::actor_at("n3", "writer"), checker.write(node_id("n3"), 0),
                  {.causal = true});
        self.send(test::actor_at("n2", "second"), checker.write(node_id("n2"), 0),
                  {.causal = true});
        (void)self.send_after(10ms, test::tick{});
    }
};
struct second_writer {
    using accepts = messages<letter>;
    causal_order_checker checker;
    void on_message(context& self, const letter& it) {
        EXPECT_FALSE(checker.read(self.sender().node, it));
        self.send(test::actor_at("n3", "writer"), checker.write(node_id("n3"), 0),
                  {.causal = true});
    }
};

class process {
   public:
    explicit process(const std::vector<std::string>& arguments) {
        std::vector<std::string> words{"partita_parity_tests", "--node"};
        words.insert(words.end(), arguments.begin(), arguments.end());
        std::vector<char*> pointers;
        for (std::string& word : words) pointers.push_back(word.data());
        pointers.push_back(nullptr);
        const int failed =
            ::posix_spawn(&id_, "/proc/self/exe", nullptr, nullptr, pointers.data(), environ);
        if (failed != 0) throw std::runtime_error("cannot start a process");
    }
    process(const process&) = delete;
    process& operator=(const process&) = delete;
    ~process() { kill(); }
    void kill() {
        if (id_ == 0) return;
        ::kill(id_, SIGKILL);
        int status = 0;
        ::waitpid(id_, &status, 0);
        EXPECT_TRUE(WIFSIGNALED(status)) << "it had ended by itself: " << status;
        id_ = 0;
    }

   private:
    pid_t id_ = 0;
};

/// The output of each incarnation of n3.
struct written {
    std::vector<std::vector<std::int64_t>> numbers{{}};
    std::vector<std::size_t> letters{0};
    std::vector<std::string> wrong;
    [[nodiscard]] std::set<std::int64_t> all() const {
        std::set<std::int64_t> every;
        for (const auto& incarnation : numbers)
            every.insert(incarnation.begin(), incarnation.end());
        return every;
    }
};
written read(const std::string& file) {
    written result;
    std::ifstream from(file);
    for (std::string line; std::getline(from, line);) {
        if (line == "life ends") {
            result.numbers.emplace_back();
            result.letters.push_back(0);
        } else if (line.starts_with("number ")) {
            result.numbers.back().push_back(std::stoll(line.substr(7)));
        } else if (line == "letter") {
            ++result.letters.back();
        } else {
            result.wrong.push_back(line);
        }
    }
    return result;
}

TEST(a_node_that_is_killed, gets_every_reliable_message_in_some_incarnation_and_in_order) {
    constexpr std::int64_t last = 500;
    const test::temporary_directory directory;
    const std::string file = (directory.path() / "written").string();
    const std::array addresses{node_address{"n1", own_address(1)},
                               node_address{"n2", own_address(2)},
                               node_address{"n3", own_address(3)}};
    testing::log_lines log;
    const auto n1 = testing::opened(member(addresses[0], log));
    const auto n2 = testing::opened(member(addresses[1], log));
    for (const node_address& each : {addresses[1], addresses[2]}) connect(*n1, each);
    for (const node_address& each : {addresses[0], addresses[2]}) connect(*n2, each);
    const std::vector<std::string> arguments{addresses[2].address, file, addresses[0].address,
                                             addresses[1].address};
    process n3(arguments);
    ASSERT_TRUE(testing::eventually([&] {
        return testing::is_connected(*n1, node_id("n3")) &&
               testing::is_connected(*n2, node_id("n3")) &&
               testing::is_connected(*n1, node_id("n2"));
    })) << log.text();
    n2->run([](node& here) {
        here.spawn<second_writer>("second", causal_order_checker(here.id(), 1));
    });
    n1->run([](node& here) {
        here.spawn<first_writer>("first", causal_order_checker(here.id(), 1));
        here.spawn_fiber("numbers", [](fiber_context& self) {
            for (std::int64_t value = 1; value <= last; ++value) {
                self.send(test::actor_at("n3", "writer"), number{value}, {.reliable = true});
                self.sleep(2ms);
            }
        });
    });
    std::unique_ptr<process> next;
    for (int time = 0; time < 3; ++time) {
        EXPECT_TRUE(testing::eventually([&] {
            const auto now = read(file);
            return now.numbers.back().size() > 40 && now.letters.back() > 4;
        })) << log.text();
        time == 0 ? n3.kill() : next->kill();
        durable_lines(file).write("life ends");
        next = std::make_unique<process>(arguments);
    }
    EXPECT_TRUE(testing::eventually([&] { return read(file).all().size() == last; }))
        << read(file).all().size() << log.text();
    const written all = read(file);
    EXPECT_EQ(all.wrong, std::vector<std::string>());
    EXPECT_EQ(*all.all().rbegin(), last);
    ASSERT_EQ(all.numbers.size(), 4U);
    for (const auto& incarnation : all.numbers) {
        EXPECT_TRUE(std::is_sorted(incarnation.begin(), incarnation.end()));
        EXPECT_EQ(std::adjacent_find(incarnation.begin(), incarnation.end()), incarnation.end())
            << "repeated";
    }
}

}  // namespace kill_test

int run_until_killed(const std::vector<std::string>& arguments) {
    using namespace kill_test;
    if (arguments.size() != 4) return 2;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    testing::log_lines log;
    const durable_lines lines(arguments[1]);
    const auto node = testing::opened(member({"n3", arguments[0]}, log), [&](partita::node& here) {
        here.spawn<writer>("writer", &lines, causal_order_checker(here.id(), 1));
    });
    connect(*node, {"n1", arguments[2]});
    connect(*node, {"n2", arguments[3]});
    for (;;) ::pause();
}

}  // namespace partita::parity
