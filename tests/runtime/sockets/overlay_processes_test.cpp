// A partial view over real sockets, with one process per node. It forms, loses half of its nodes to
// kill -9 and repairs itself, and a message still reaches all remaining nodes. The default is 24
// processes; PARTITA_PROCESSES=200 gives the numbers of docs/actors/overlays.md.

#include <partita/runtime/socket_node.hpp>

#include <gtest/gtest.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <random>
#include <set>
#include <sstream>
#include <thread>

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <partita/runtime/context.hpp>

namespace overlay_processes_test {

using namespace partita;
using namespace std::chrono_literals;

struct word {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(word, number)

/// Forwards each word once to all its neighbours.
class flooder {
   public:
    using accepts = messages<word>;
    flooder(const overlay& routes, std::set<std::uint64_t>& received)
        : routes_(&routes), received_(&received) {}
    void on_message(context& self, const word& message) {
        if (!received_->insert(message.number).second) return;
        for (const node_id each : routes_->neighbours()) self.send(self.peer(each), message);
    }

   private:
    const overlay* routes_;
    std::set<std::uint64_t>* received_;
};

/// Runs a node and answers each line from the socket with one line.
[[noreturn]] void run_node(int line, const std::string& name, const std::string& contact) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    overlay_options overlay;
    overlay.kind = overlay_kind::hyparview;
    overlay.exchange_every = 1s;
    if (!contact.empty()) overlay.contacts.push_back(contact_at(contact));
    socket_node_options options;
    options.name = name;
    options.log = [](const std::string&) {};
    options.overlay_with = [&](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay(overlay, self, incarnation);
    };
    std::set<std::uint64_t> received;
    auto here = socket_node::open(
        options, [&](node& fresh) { fresh.spawn<flooder>("teller", fresh.overlay(), received); });
    if (!here) ::_exit(1);
    std::FILE* const in = ::fdopen(line, "r");
    char request[64];
    while (std::fgets(request, sizeof request, in) != nullptr) {
        std::istringstream words(request);
        std::string verb;
        std::uint64_t number = 0;
        words >> verb >> number;
        std::string answer;
        (void)(*here)->run([&](node& where) {
            if (verb == "address") answer = (*here)->self().address;
            if (verb == "heard") answer = received.contains(number) ? "yes" : "no";
            if (verb == "neighbours") {
                for (const node_id each : where.overlay().neighbours()) answer += each.name() + " ";
            }
            if (verb == "tell") {
                where.spawn_fiber("", [number](fiber_context& self) {
                    self.send(self.local("teller"), word{number});
                });
            }
        });
        answer += "\n";
        if (::send(line, answer.data(), answer.size(), MSG_NOSIGNAL) < 0) break;
    }
    ::_exit(0);
}

class process {
   public:
    process(const std::string& name, const std::string& contact) {
        std::array<int, 2> ends{};
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) std::abort();
        id_ = ::fork();
        if (id_ == 0) {
            ::close(ends[0]);
            run_node(ends[1], name, contact);
        }
        ::close(ends[1]);
        line_ = ::fdopen(ends[0], "r+");
    }
    process(const process&) = delete;
    process& operator=(const process&) = delete;
    ~process() {
        kill();
        std::fclose(line_);
    }
    void kill() {
        if (id_ == 0) return;
        ::kill(id_, SIGKILL);
        ::waitpid(id_, nullptr, 0);
        id_ = 0;
    }
    [[nodiscard]] std::string ask(const std::string& request) {
        const std::string sent = request + "\n";
        if (::send(::fileno(line_), sent.data(), sent.size(), MSG_NOSIGNAL) < 0) return {};
        char answer[512];
        if (std::fgets(answer, sizeof answer, line_) == nullptr) return {};
        std::string text = answer;
        text.pop_back();
        return text;
    }

   private:
    pid_t id_ = 0;
    std::FILE* line_ = nullptr;
};

using cluster = std::map<std::string, std::unique_ptr<process>>;

/// Returns true if every node has neighbours, all of them are alive, all views are symmetric, and
/// the graph is connected.
bool is_healthy(cluster& all) {
    std::map<std::string, std::set<std::string>> views;
    for (auto& [name, each] : all) {
        std::istringstream words(each->ask("neighbours"));
        for (std::string other; words >> other;) views[name].insert(other);
        if (views[name].empty()) return false;
    }
    for (const auto& [name, view] : views) {
        for (const std::string& other : view) {
            const auto found = views.find(other);
            if (found == views.end() || !found->second.contains(name)) return false;
        }
    }
    std::set<std::string> reached{views.begin()->first};
    std::vector<std::string> next(reached.begin(), reached.end());
    while (!next.empty()) {
        const std::string current = next.back();
        next.pop_back();
        for (const std::string& other : views[current]) {
            if (reached.insert(other).second) next.push_back(other);
        }
    }
    return reached.size() == all.size();
}

template <typename Condition>
bool within(std::chrono::seconds most, const Condition& holds) {
    const auto end = std::chrono::steady_clock::now() + most;
    while (!holds()) {
        if (std::chrono::steady_clock::now() > end) return false;
        std::this_thread::sleep_for(200ms);
    }
    return true;
}

bool reaches_all(cluster& all, std::uint64_t number) {
    (void)all.begin()->second->ask("tell " + std::to_string(number));
    return within(20s, [&] {
        return std::all_of(all.begin(), all.end(), [&](auto& each) {
            return each.second->ask("heard " + std::to_string(number)) == "yes";
        });
    });
}

TEST(hyparview_processes, survive_the_loss_of_half) {
    const char* const setting = std::getenv("PARTITA_PROCESSES");
    const int count = setting == nullptr ? 24 : std::atoi(setting);
    cluster all;
    std::string contact;
    for (int number = 1; number <= count; ++number) {
        const std::string name = "n" + std::to_string(number);
        all[name] = std::make_unique<process>(name, contact);
        if (number == 1) contact = all[name]->ask("address");
        ASSERT_FALSE(all[name]->ask("address").empty()) << name << " did not open";
    }
    ASSERT_TRUE(within(60s, [&] { return is_healthy(all); })) << "it does not form";
    EXPECT_TRUE(reaches_all(all, 1));

    std::mt19937 random(7);
    while (all.size() > static_cast<std::size_t>(count) / 2) {
        const auto victim = std::next(all.begin(), static_cast<long>(random() % all.size()));
        victim->second->kill();
        all.erase(victim);
    }
    EXPECT_TRUE(within(60s, [&] { return is_healthy(all); })) << "it does not repair itself";
    EXPECT_TRUE(reaches_all(all, 2));
}

}  // namespace overlay_processes_test
