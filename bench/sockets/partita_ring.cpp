// The Riak Core workloads of the Partisan evaluation, on Partita: an echo service and a key-value
// store on a hash ring of three nodes. dist_ring.erl implements them on Distributed Erlang.
//     --parallelism K   connections of the channel that the ring uses
// Each key belongs to one of 64 partitions. Each partition has one actor, its vnode. Vnodes are
// assigned to the nodes round-robin.
// ring: a request goes to the vnode of its key, which returns the payload.
// kvs: a request goes to the three vnodes that hold its key, one per node, and completes after two
// responses. One request in ten is a write. A read returns the newest value that it received.
// The client is one of the three nodes. Requests to its own vnodes do not use the network.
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
constexpr std::size_t replicas_per_key = 3;
constexpr std::size_t quorum = 2;
constexpr std::size_t requests_per_write = 10;
constexpr int stored_keys = 10'000;
constexpr int echoed_keys = 1'024;
constexpr channel vnode_channel{"vnode"};

/// Sent to every node in ring order.
struct open_vnodes {
    std::uint32_t node_index = 0;
    std::uint32_t payload_bytes = 0;
};
PARTITA_MESSAGE(open_vnodes, node_index, payload_bytes)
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

/// The write with the highest stamp wins.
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
    explicit vnode(blob initial_value) : initial_version_{0, std::move(initial_value)} {}

    void on_message(context& self, const ring_echo& message) {
        respond(self, ring_echoed{message.request, message.data});
    }
    void on_message(context& self, const get& message) {
        const auto found = versions_.find(message.key);
        const version& current = found == versions_.end() ? initial_version_ : found->second;
        respond(self, got{message.request, current.stamp, current.value});
    }
    void on_message(context& self, const put& message) {
        version& current = versions_.try_emplace(message.key, initial_version_).first->second;
        if (message.stamp > current.stamp) current = {message.stamp, message.value};
        respond(self, stored{message.request});
    }

   private:
    struct version {
        std::uint64_t stamp = 0;
        blob value;
    };

    /// Selects the connection by client, not by vnode, because clients are spread evenly.
    template <typename Response>
    void respond(context& self, const Response& response) {
        self.send(self.sender(), response,
                  {.channel = vnode_channel, .partition_key = self.sender().ordinal()});
    }

    version initial_version_;
    std::unordered_map<std::string, version> versions_;
};

/// Spawns the vnodes of one node.
class vnode_factory {
   public:
    using accepts = messages<open_vnodes>;
    void on_message(context& self, const open_vnodes& request) {
        const blob initial_value(std::string(request.payload_bytes, 'x'));
        vnodes_opened response;
        for (std::size_t partition = request.node_index; partition < partitions;
             partition += nodes) {
            response.vnodes.push_back(self.spawn<vnode>("", initial_value));
        }
        self.reply(self.caller(), response);
    }
};

/// Maps keys to vnodes, with the same arithmetic as dist_ring.erl.
class hash_ring {
   public:
    using preference_list = std::array<actor_id, replicas_per_key>;

    hash_ring() = default;
    /// `vnodes_by_node` is in ring order.
    explicit hash_ring(const std::array<std::vector<actor_id>, nodes>& vnodes_by_node) {
        for (std::size_t partition = 0; partition < partitions; ++partition) {
            preference_lists_[partition] = make_preference_list(partition, vnodes_by_node);
        }
    }
    [[nodiscard]] const preference_list& holders(std::string_view key) const {
        std::uint32_t hash = 0x811c9dc5;  // FNV-1a
        for (const char character : key)
            hash = (hash ^ static_cast<unsigned char>(character)) * 0x01000193;
        return preference_lists_[hash % partitions];
    }

   private:
    /// Walks clockwise from `partition` and selects the first vnode of each node.
    static preference_list make_preference_list(
        std::size_t partition, const std::array<std::vector<actor_id>, nodes>& vnodes_by_node) {
        preference_list result;
        std::array<bool, nodes> is_node_used{};
        for (std::size_t count = 0; count < replicas_per_key; ++partition) {
            const std::size_t index = partition % partitions;
            if (std::exchange(is_node_used[index % nodes], true)) continue;
            result[count++] = vnodes_by_node[index % nodes][index / nodes];
        }
        return result;
    }

    std::array<preference_list, partitions> preference_lists_;
};

/// State shared by the clients of one repetition. They all run on one thread.
struct ring_repetition {
    const hash_ring& ring;
    command::task mode;
    blob data;
    std::size_t requesting = 0;  // clients with requests to make
    std::size_t running = 0;     // clients that still expect a response
    latencies round_trips{};
    bench_clock::time_point end_time{};
    std::promise<void> done{};
};

/// Sends and coordinates one request at a time, for keys that were generated in advance. Exits only
/// after the last late response, so that none reaches the next repetition.
class ring_client {
   public:
    using accepts = messages<ring_echoed, got, stored>;
    ring_client(ring_repetition& shared, std::size_t index, std::vector<std::string> keys)
        : shared_(shared), index_(index), keys_(std::move(keys)) {}

    void on_start(context& self) { send_next_request(self); }
    void on_message(context& self, const ring_echoed& response) {
        on_response(self, response.request);
    }
    void on_message(context& self, const stored& response) { on_response(self, response.request); }
    void on_message(context& self, const got& response) {
        if (response.request == request_ &&
            (responses_needed_ == quorum || response.stamp > newest_.stamp)) {
            newest_ = response;
        }
        on_response(self, response.request);
    }

   private:
    void send_next_request(context& self) {
        const std::string& key = keys_[request_++];
        const auto& holders = shared_.ring.holders(key);
        send_time_ = bench_clock::now();
        if (shared_.mode == command::task::ring) {
            responses_needed_ = 1;
            responses_pending_ += 1;
            return send(self, holders[0], ring_echo{request_, shared_.data});
        }
        responses_needed_ = quorum;
        responses_pending_ += holders.size();
        // The offset staggers the writes of different clients.
        if ((index_ + request_) % requests_per_write == 0) {
            const auto stamp = static_cast<std::uint64_t>(send_time_.time_since_epoch().count());
            const put message{request_, key, stamp, shared_.data};
            for (const actor_id holder : holders) send(self, holder, message);
        } else {
            const get message{request_, key};
            for (const actor_id holder : holders) send(self, holder, message);
        }
    }
    template <typename Request>
    void send(context& self, actor_id destination, const Request& message) {
        self.send(destination, message,
                  {.channel = vnode_channel, .partition_key = self.self().ordinal()});
    }

    void on_response(context& self, std::uint64_t request) {
        --responses_pending_;
        if (request == request_ && responses_needed_ != 0 && --responses_needed_ == 0)
            complete_request(self);
        if (responses_needed_ != 0 || responses_pending_ != 0) return;
        if (--shared_.running == 0) shared_.done.set_value();
        self.exit();
    }
    void complete_request(context& self) {
        const auto now = bench_clock::now();
        shared_.round_trips.add(now - send_time_);
        if (request_ < keys_.size()) return send_next_request(self);
        if (--shared_.requesting == 0) shared_.end_time = now;
    }

    ring_repetition& shared_;
    std::size_t index_;
    std::vector<std::string> keys_;
    std::uint64_t request_ = 0;          // number of the current request, from 1
    std::size_t responses_needed_ = 0;   // to complete the current request
    std::size_t responses_pending_ = 0;  // over all requests
    got newest_;
    bench_clock::time_point send_time_;
};

/// A server is named after its listen address, which is all that the client knows about it.
std::unique_ptr<socket_node> ring_node(const command& arguments, const std::string& name,
                                       const std::string& listen,
                                       const std::vector<std::string>& contacts) {
    socket_node_options options = make_node_options(arguments, name, listen, contacts);
    channel_options vnode_options;
    vnode_options.name = vnode_channel.name;
    vnode_options.parallelism = static_cast<std::uint32_t>(arguments.option("--parallelism", 1));
    options.channels = {vnode_options};
    return open_node(options, [](partita::node& here) { here.spawn<vnode_factory>("desk"); });
}

class key_source {
   public:
    explicit key_source(command::task mode) : mode_(mode) {}

    std::vector<std::string> draw(std::size_t count) {
        std::vector<std::string> keys;
        while (keys.size() < count) keys.push_back(std::to_string(next()));
        return keys;
    }

   private:
    int next() {
        if (mode_ == command::task::ring) return uniform_(random_);
        for (;;) {
            const int key = static_cast<int>(normal_(random_));
            if (key >= 0 && key < stored_keys) return key;
        }
    }

    command::task mode_;
    std::mt19937_64 random_{1};
    std::uniform_int_distribution<int> uniform_{0, echoed_keys - 1};
    std::normal_distribution<double> normal_{stored_keys / 2.0, stored_keys / 6.0};
};

class ring_load {
   public:
    explicit ring_load(const command& arguments)
        : arguments_(arguments), keys_(arguments.mode), node_(client_node(arguments)) {}

    void run() {
        open();
        for (std::size_t repetition = 0; repetition < arguments_.repetitions; ++repetition)
            measure();
    }

   private:
    static std::unique_ptr<socket_node> client_node(const command& arguments) {
        std::vector<std::string> contacts;
        for (const endpoint& server : arguments.servers) contacts.push_back(server.text());
        return ring_node(arguments, "client", local_address(arguments) + ":0", contacts);
    }

    void open() {
        std::array<node_id, nodes> members{node_->id()};
        for (std::size_t index = 1; index < nodes; ++index) {
            members[index] = node_id(arguments_.servers[index - 1].text());
        }
        std::promise<void> ready;
        node_->post([&](partita::node& here) {
            here.spawn_fiber("", [&](fiber_context& self) {
                std::array<std::vector<actor_id>, nodes> vnodes_by_node;
                for (std::uint32_t node_index = 0; node_index < nodes;) {
                    const open_vnodes request{node_index,
                                              static_cast<std::uint32_t>(arguments_.payload_bytes)};
                    const auto response =
                        self.call<vnodes_opened>(actor_id::named(members[node_index], "desk"),
                                                 request, std::chrono::seconds(1));
                    if (response) vnodes_by_node[node_index++] = response->vnodes;
                }
                ring_ = hash_ring(vnodes_by_node);
                ready.set_value();
            });
        });
        ready.get_future().wait();
    }

    void measure() {
        ring_repetition shared{.ring = ring_,
                               .mode = arguments_.mode,
                               .data = blob(std::string(arguments_.payload_bytes, 'y')),
                               .requesting = arguments_.actors,
                               .running = arguments_.actors};
        shared.round_trips.reserve(arguments_.actors * arguments_.count);
        std::vector<std::vector<std::string>> keys;
        for (std::size_t actor = 0; actor < arguments_.actors; ++actor) {
            keys.push_back(keys_.draw(arguments_.count));
        }
        const auto start_time = bench_clock::now();
        node_->post([&](partita::node& here) {
            for (std::size_t actor = 0; actor < arguments_.actors; ++actor) {
                here.spawn<ring_client>("", shared, actor, std::move(keys[actor]));
            }
        });
        shared.done.get_future().wait();
        print_requests(arguments_.mode == command::task::ring ? "ring" : "kvs", "partita",
                       arguments_, shared.end_time - start_time, std::move(shared.round_trips));
    }

    command arguments_;
    key_source keys_;
    hash_ring ring_;
    std::unique_ptr<socket_node> node_;
};

void run(const command& arguments) {
    if (arguments.mode == command::task::pingpong) throw bad_command("the ring has no pingpong");
    if (arguments.mode != command::task::serve) return ring_load(arguments).run();
    const std::string endpoint = arguments.servers.front().text();
    const auto node = ring_node(arguments, endpoint, endpoint, {});
    serve_until_stdin_closes();
}

}  // namespace
}  // namespace partita::bench

int main(int argc, char** argv) {
    using namespace partita::bench;
    std::signal(SIGTERM, [](int) { _exit(0); });
    return run_peer(argc, argv, {{"--parallelism"}}, run, ring_tasks);
}
