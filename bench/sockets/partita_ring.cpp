// Partita in the services of the talk's second evaluation, which ran on Riak Core: an echo and a
// key-value store on a hash ring of three nodes. dist_ring.erl is the same on Distributed Erlang.
//     --parallelism K   connections of the channel that the ring uses
// A key belongs to one of 64 partitions, each of which is a vnode: an actor, on the nodes in turn.
// ring: a request goes to the vnode of its key, which sends the payload back.
// kvs: a request goes to the three vnodes that hold its key, on three nodes, and is done when two
// have answered. One in ten writes; a read takes the newest value that it heard of.
// The client is one of the three nodes. What it asks itself crosses no network.
#include <array>
#include <csignal>
#include <future>
#include <partita/runtime/blob.hpp>
#include <random>
#include <unordered_map>

#include "peers/measured.hpp"
#include "sockets/partita_node.hpp"

namespace partita::bench {
namespace {

constexpr std::size_t nodes = 3;
constexpr std::size_t partitions = 64;
constexpr std::size_t holders_a_key = 3;
constexpr std::size_t quorum = 2;
constexpr std::size_t requests_a_write = 10;
constexpr int stored_keys = 10'000;
constexpr int echoed_keys = 1'024;
constexpr channel vnode_channel{"vnode"};

/// To every node, in the order of the ring.
struct open_vnodes {
    std::uint32_t place = 0;
    std::uint32_t payload_bytes = 0;
};
PARTITA_MESSAGE(open_vnodes, place, payload_bytes)
struct vnodes_opened {
    std::vector<actor_id> vnodes;  // by partition
};
PARTITA_MESSAGE(vnodes_opened, vnodes)

struct ring_echo {
    std::uint64_t request = 0;
    blob data;
};
PARTITA_MESSAGE(ring_echo, request, data)
struct ring_echoed {
    std::uint64_t request = 0;
    blob data;
};
PARTITA_MESSAGE(ring_echoed, request, data)

struct get {
    std::uint64_t request = 0;
    std::string key;
};
PARTITA_MESSAGE(get, request, key)
struct got {
    std::uint64_t request = 0;
    std::uint64_t stamp = 0;
    blob value;
};
PARTITA_MESSAGE(got, request, stamp, value)

/// The later stamp wins.
struct put {
    std::uint64_t request = 0;
    std::string key;
    std::uint64_t stamp = 0;
    blob value;
};
PARTITA_MESSAGE(put, request, key, stamp, value)
struct stored {
    std::uint64_t request = 0;
};
PARTITA_MESSAGE(stored, request)

/// Holds keys. Unwritten keys have a value, too, so that every read moves a payload.
class vnode {
   public:
    using accepts = messages<ring_echo, get, put>;
    explicit vnode(blob first) : first_{0, std::move(first)} {}

    void on_message(context& self, const ring_echo& asked) {
        answer(self, ring_echoed{asked.request, asked.data});
    }
    void on_message(context& self, const get& asked) {
        const auto found = written_.find(asked.key);
        const version& held = found == written_.end() ? first_ : found->second;
        answer(self, got{asked.request, held.stamp, held.value});
    }
    void on_message(context& self, const put& asked) {
        version& held = written_.try_emplace(asked.key, first_).first->second;
        if (asked.stamp > held.stamp) held = {asked.stamp, asked.value};
        answer(self, stored{asked.request});
    }

   private:
    struct version {
        std::uint64_t stamp = 0;
        blob value;
    };

    /// By the connection of the client, not of the vnode: clients are spread evenly.
    template <typename Answer>
    void answer(context& self, const Answer& message) {
        self.send(self.sender(), message,
                  {.channel = vnode_channel, .partition_key = self.sender().ordinal()});
    }

    version first_;
    std::unordered_map<std::string, version> written_;
};

/// Opens what a node has of the ring.
class ring_desk {
   public:
    using accepts = messages<open_vnodes>;
    void on_message(context& self, const open_vnodes& asked) {
        const blob first(std::string(asked.payload_bytes, 'x'));
        vnodes_opened opened;
        for (std::size_t at = asked.place; at < partitions; at += nodes) {
            opened.vnodes.push_back(self.spawn<vnode>("", first));
        }
        self.reply(self.caller(), opened);
    }
};

/// Where keys are. The same arithmetic as in dist_ring.erl.
class hash_ring {
   public:
    using preference_list = std::array<actor_id, holders_a_key>;

    hash_ring() = default;
    /// What each node opened, by its place.
    explicit hash_ring(const std::array<std::vector<actor_id>, nodes>& opened) {
        for (std::size_t partition = 0; partition < partitions; ++partition) {
            preferred_[partition] = from(partition, opened);
        }
    }
    [[nodiscard]] const preference_list& holders(std::string_view key) const {
        std::uint32_t hash = 0x811c9dc5;  // FNV-1a
        for (const char each : key) hash = (hash ^ static_cast<unsigned char>(each)) * 0x01000193;
        return preferred_[hash % partitions];
    }

   private:
    /// Clockwise, one vnode of each node.
    static preference_list from(std::size_t partition,
                                const std::array<std::vector<actor_id>, nodes>& opened) {
        preference_list found;
        std::array<bool, nodes> seen{};
        for (std::size_t count = 0; count < holders_a_key; ++partition) {
            const std::size_t at = partition % partitions;
            if (std::exchange(seen[at % nodes], true)) continue;
            found[count++] = opened[at % nodes][at / nodes];
        }
        return found;
    }

    std::array<preference_list, partitions> preferred_;
};

/// What the clients of one repetition share; all are on one thread.
struct ring_repetition {
    const hash_ring& ring;
    command::task what;
    blob data;
    std::size_t asking = 0;   // clients with requests to make
    std::size_t running = 0;  // clients that some answer may still reach
    latencies seen{};
    bench_clock::time_point ended{};
    std::promise<void> done{};
};

/// Makes one request after the other, for keys that were drawn before, and coordinates each. Stays
/// until the last late answer is there: no repetition has to carry what another left behind.
class ring_client {
   public:
    using accepts = messages<ring_echoed, got, stored>;
    ring_client(ring_repetition& shared, std::size_t place, std::vector<std::string> keys)
        : shared_(shared), place_(place), keys_(std::move(keys)) {}

    void on_start(context& self) { ask(self); }
    void on_message(context& self, const ring_echoed& answer) { heard(self, answer.request); }
    void on_message(context& self, const stored& answer) { heard(self, answer.request); }
    void on_message(context& self, const got& answer) {
        if (answer.request == request_ && (missing_ == quorum || answer.stamp > newest_.stamp)) {
            newest_ = answer;
        }
        heard(self, answer.request);
    }

   private:
    void ask(context& self) {
        const std::string& key = keys_[request_++];
        const auto& holders = shared_.ring.holders(key);
        sent_ = bench_clock::now();
        if (shared_.what == command::task::ring) {
            missing_ = 1;
            owed_ += 1;
            return send(self, holders[0], ring_echo{request_, shared_.data});
        }
        missing_ = quorum;
        owed_ += holders.size();
        // The first request of each is another one of ten.
        if ((place_ + request_) % requests_a_write == 0) {
            const auto stamp = static_cast<std::uint64_t>(sent_.time_since_epoch().count());
            const put wanted{request_, key, stamp, shared_.data};
            for (const actor_id each : holders) send(self, each, wanted);
        } else {
            const get wanted{request_, key};
            for (const actor_id each : holders) send(self, each, wanted);
        }
    }
    template <typename Request>
    void send(context& self, actor_id to, const Request& message) {
        self.send(to, message, {.channel = vnode_channel, .partition_key = self.self().ordinal()});
    }

    void heard(context& self, std::uint64_t request) {
        --owed_;
        if (request == request_ && missing_ != 0 && --missing_ == 0) answered(self);
        if (missing_ != 0 || owed_ != 0) return;
        if (--shared_.running == 0) shared_.done.set_value();
        self.exit();
    }
    void answered(context& self) {
        const auto now = bench_clock::now();
        shared_.seen.add(now - sent_);
        if (request_ < keys_.size()) return ask(self);
        if (--shared_.asking == 0) shared_.ended = now;
    }

    ring_repetition& shared_;
    std::size_t place_;
    std::vector<std::string> keys_;
    std::uint64_t request_ = 0;  // the number of the present one, from 1
    std::size_t missing_ = 0;    // answers until it is done
    std::size_t owed_ = 0;       // answers to all of them
    got newest_;
    bench_clock::time_point sent_;
};

/// A node is called by where it listens: a client knows no more of it.
std::unique_ptr<socket_node> ring_node(const command& asked, const std::string& name,
                                       const std::string& listen,
                                       const std::vector<std::string>& contacts) {
    socket_node_options options = options_for(asked, name, listen, contacts);
    channel_options lanes;
    lanes.name = vnode_channel.name;
    lanes.parallelism = static_cast<std::uint32_t>(asked.option("--parallelism", 1));
    options.channels = {lanes};
    return opened(options, [](partita::node& here) { here.spawn<ring_desk>("desk"); });
}

class key_source {
   public:
    explicit key_source(command::task what) : what_(what) {}

    std::vector<std::string> draw(std::size_t count) {
        std::vector<std::string> drawn;
        while (drawn.size() < count) drawn.push_back(std::to_string(next()));
        return drawn;
    }

   private:
    int next() {
        if (what_ == command::task::ring) return any_(source_);
        for (;;) {
            const int key = static_cast<int>(usual_(source_));
            if (key >= 0 && key < stored_keys) return key;
        }
    }

    command::task what_;
    std::mt19937_64 source_{1};
    std::uniform_int_distribution<int> any_{0, echoed_keys - 1};
    std::normal_distribution<double> usual_{stored_keys / 2.0, stored_keys / 6.0};
};

class ring_load {
   public:
    explicit ring_load(const command& asked)
        : asked_(asked), keys_(asked.what), node_(first_node(asked)) {}

    void run() {
        open();
        for (std::size_t done = 0; done < asked_.repetitions; ++done) measure();
    }

   private:
    static std::unique_ptr<socket_node> first_node(const command& asked) {
        std::vector<std::string> contacts;
        for (const endpoint& each : asked.servers) contacts.push_back(each.text());
        return ring_node(asked, "client", own_address(asked) + ":0", contacts);
    }

    void open() {
        std::array<node_id, nodes> members{node_->id()};
        for (std::size_t at = 1; at < nodes; ++at) {
            members[at] = node_id(asked_.servers[at - 1].text());
        }
        std::promise<void> ready;
        node_->post([&](partita::node& here) {
            here.spawn_fiber("", [&](fiber_context& self) {
                std::array<std::vector<actor_id>, nodes> opened;
                for (std::uint32_t place = 0; place < nodes;) {
                    const open_vnodes wanted{place,
                                             static_cast<std::uint32_t>(asked_.payload_bytes)};
                    const auto answer = self.call<vnodes_opened>(
                        actor_id::named(members[place], "desk"), wanted, std::chrono::seconds(1));
                    if (answer) opened[place++] = answer->vnodes;
                }
                ring_ = hash_ring(opened);
                ready.set_value();
            });
        });
        ready.get_future().wait();
    }

    void measure() {
        ring_repetition shared{.ring = ring_,
                               .what = asked_.what,
                               .data = blob(std::string(asked_.payload_bytes, 'y')),
                               .asking = asked_.actors,
                               .running = asked_.actors};
        shared.seen.reserve(asked_.actors * asked_.count);
        std::vector<std::vector<std::string>> keys;
        for (std::size_t actor = 0; actor < asked_.actors; ++actor) {
            keys.push_back(keys_.draw(asked_.count));
        }
        const auto begun = bench_clock::now();
        node_->post([&](partita::node& here) {
            for (std::size_t actor = 0; actor < asked_.actors; ++actor) {
                here.spawn<ring_client>("", shared, actor, std::move(keys[actor]));
            }
        });
        shared.done.get_future().wait();
        print_requests(asked_.what == command::task::ring ? "ring" : "kvs", "partita", asked_,
                       shared.ended - begun, std::move(shared.seen));
    }

    command asked_;
    key_source keys_;
    hash_ring ring_;
    std::unique_ptr<socket_node> node_;
};

void run(const command& asked) {
    if (asked.what == command::task::pingpong) throw bad_command("the ring has no pingpong");
    if (asked.what != command::task::serve) return ring_load(asked).run();
    const std::string endpoint = asked.servers.front().text();
    const auto node = ring_node(asked, endpoint, endpoint, {});
    serve_until_stdin_closes();
}

}  // namespace
}  // namespace partita::bench

int main(int count, char** words) {
    using namespace partita::bench;
    std::signal(SIGTERM, [](int) { _exit(0); });
    return run_peer(count, words, {{"--parallelism"}}, run, on_a_ring);
}
