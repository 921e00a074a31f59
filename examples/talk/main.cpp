// Two small applications for docs/actors/talk.md: `transfer` shows channels and interposition, and
// `chat` shows reliable and causal delivery.

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/interposition.hpp>

using namespace partita;
using namespace std::chrono_literals;

struct chunk {
    std::string bytes;
};
PARTITA_MESSAGE(chunk, bytes)
struct stored {};
PARTITA_MESSAGE(stored)

struct sink {
    using accepts = messages<chunk>;
    static void on_message(context& self, const chunk&) { self.reply(self.caller(), stored{}); }
};

constexpr std::uint32_t chunks = 16;

/// Sends 16 MB on that channel. Each chunk has a partition key of its own.
response run_upload(fiber_context& self, const command& it) {
    const std::string& name = it.choice(0, {"default", "bulk"});
    for (std::uint64_t key = 0; key < chunks; ++key) {
        self.send(actor_id::named(node_id("n2"), "sink"), chunk{std::string(1'000'000, 'x')},
                  {.channel = name == "bulk" ? channel("bulk") : channel(), .partition_key = key});
    }
    for (std::uint64_t key = 0; key < chunks; ++key) {
        if (!self.receive<stored>(5s)) return response::unknown("timeout");
    }
    return response::ok();
}

response run_ping(fiber_context& self, const command&) {
    const auto reply = self.call<stored>(actor_id::named(node_id("n2"), "sink"), chunk{}, 5s);
    return reply ? response::ok() : response::unknown("timeout");
}

void start_transfer(node& here, const settings& parameters) {
    here.spawn<sink>("sink");
    if (!parameters.is("hook", "on")) return;
    here.hooks().install("slow replies", [](direction way, const envelope& message) {
        const bool is_reply = way == direction::send && *message.type == message_type_of<stored>;
        return is_reply ? disposition::hold(250ms, "my hook") : disposition{};
    });
}

application transfer() {
    return define_application("transfer")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option({.name = "hook", .usual = "off", .choices = {"off", "on"}})
        .channel({.name = "bulk", .parallelism = chunks})
        .on_start(start_transfer)
        .command({.usage = "upload CHANNEL", .run = run_upload})
        .command({.usage = "ping", .run = run_ping})
        .workload({"n1 ping"});
}

struct post {
    std::string text;
};
PARTITA_MESSAGE(post, text)

/// n1 sends a question to n3 and to n2, which sends its answer to n3.
struct member {
    using accepts = messages<post>;
    send_options delivery;

    void on_message(context& self, const post& it) const {
        const actor_id reader = self.peer(node_id("n3"));
        if (self.node() == reader.node) return self.note(it);
        if (self.node() == node_id("n2")) return self.send(reader, post{"answer"}, delivery);
        self.send(reader, it, delivery);
        self.send(self.peer(node_id("n2")), it, delivery);
    }
};

response run_ask(fiber_context& self, const command&) {
    self.send(self.local("member"), post{"question"});
    return response::ok();
}

std::optional<finding> reads_both(const evidence& trial) {
    const auto posts = trial.trace.notes<post>();
    if (posts.size() < 2) return finding{"lost", "n3 misses a post"};
    if (posts[0].value.text != "question") return finding{"reordered", "n3 reads the answer first"};
    return std::nullopt;
}

application chat() {
    return define_application("chat")
        .nodes({.least = 3, .most = 3, .usual = 3})
        .option({.name = "delivery", .usual = "plain", .choices = {"plain", "reliable", "causal"}})
        .on_start([](node& here, const settings& parameters) {
            here.spawn<member>("member",
                               send_options{.reliable = !parameters.is("delivery", "plain"),
                                            .causal = parameters.is("delivery", "causal")});
        })
        .command({.usage = "ask", .run = run_ask})
        .workload({"n1 ask"})
        .always("in-order", "n3 reads the question, and then the answer", reads_both);
}

int main(int argc, char** argv) { return run_program(argc, argv, {transfer(), chat()}); }
