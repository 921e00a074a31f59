#include "actors.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/node_events.hpp>
#include <partita/runtime/overlay.hpp>

namespace partita::traffic {

struct item {
    actor_id sender;
    std::string sender_name;  ///< of its node
    std::uint32_t number = 0;
    bool wants_receipt = false;
    bool is_reliable = false;
    actor_id witness{};  ///< another reader of a causal item for many, which gets hints
    std::string padding;
};
PARTITA_MESSAGE(item, sender, sender_name, number, wants_receipt, is_reliable, witness, padding)

struct receipt {
    std::uint32_t number = 0;
};
PARTITA_MESSAGE(receipt, number)

/// Follows a causal item to its reader by way of a third node, and must not arrive first.
struct hint {
    actor_id sender;
    actor_id reader;
    std::uint32_t number = 0;
};
PARTITA_MESSAGE(hint, sender, reader, number)

struct next_batch {};
PARTITA_MESSAGE(next_batch)
struct retire {};
PARTITA_MESSAGE(retire)
struct report {};
PARTITA_MESSAGE(report)

namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t batch_size = 10;
constexpr duration slow_read = 2ms;
constexpr std::array readers{reader::handler, reader::fiber, reader::slow};
constexpr std::size_t starters = 2;  // one for each thread

/// How long a sender stays for late notifications. A search can hold each back for minutes.
duration linger() { return is_simulated() ? duration(100h) : duration(30min); }

/// Also the name of the reader's topic.
std::string name_of(reader style) { return "reader-" + std::to_string(static_cast<int>(style)); }

/// A broadcast goes to the actors that have the name of its sender.
std::string broadcast_name(node_id origin, reader style) {
    return name_of(style) + "-" + std::to_string(origin.bits());
}

std::string starter_name(std::size_t index) { return "starter-" + std::to_string(index); }

step step_of(const undelivered& notice) {
    return notice.tries == 0 ? step::refused : step::abandoned;
}

// ---- readers ----

class handler_reader {
   public:
    using accepts = messages<item, hint, undelivered>;
    explicit handler_reader(std::string topic) : topic_(std::move(topic)) {}

    void on_start(context& self) const {
        if (!topic_.empty()) self.subscribe(topic_);
    }
    void on_message(context& self, const item& it) {
        const auto note = [&](step kind) {
            record(self, {kind, it.sender, self.self(), it.number});
        };
        note(step::received);
        if (self.sender() != it.sender || self.sender().node.name() != it.sender_name)
            note(step::misattributed);
        const auto hinted = hinted_.find(it.sender);
        if (hinted != hinted_.end() && it.number <= hinted->second) note(step::overtaken);
        if (it.witness.valid() && it.witness.node != self.node() && it.number % batch_size == 1)
            self.send(it.witness, hint{it.sender, it.witness, it.number}, {.causal = true});
        if (it.wants_receipt)
            self.reply(self.caller(), receipt{it.number}, {.reliable = it.is_reliable});
    }
    void on_message(context& self, const hint& it) {
        if (it.reader.node != self.node()) return self.send(it.reader, it, {.causal = true});
        hinted_[it.sender] = std::max(hinted_[it.sender], it.number);
    }
    static void on_message(context& self, const undelivered& notice) {
        if (notice.type == message_type_of<receipt>.name)
            record(self, {step_of(notice), notice.destination, self.self()});
    }

   private:
    std::string topic_;
    std::map<actor_id, std::uint32_t> hinted_;
};

void spawn_reader(node& here, const std::string& name, reader style, const std::string& topic) {
    if (style == reader::handler) {
        here.spawn<handler_reader>(name, topic);
        return;
    }
    here.on_thread(here.threads() - 1, [=](node& there) {
        there.spawn_fiber(name, [=](fiber_context& self) {
            handler_reader state(topic);
            state.on_start(self);
            while (const auto message = self.receive<item, hint, undelivered>()) {
                std::visit([&](const auto& it) { state.on_message(self, it); }, *message);
                if (style == reader::slow) self.sleep(slow_read);
            }
        });
    });
}

// ---- senders ----

/// What handlers and fibers do alike to send a flow.
class flow_source {
   public:
    explicit flow_source(const flow& plan) : plan_(plan) {}

    void begin(context& self) {
        plan_.sender = self.self();
        if (plan_.method == method::broadcast)
            self.register_name(broadcast_name(self.node(), plan_.reader));
        item_ = {.sender = plan_.sender,
                 .sender_name = self.node().name(),
                 .wants_receipt = plan_.method == method::call,
                 .is_reliable = plan_.guarantee != guarantee::plain,
                 .witness = witness(self.node()),
                 .padding = std::string(plan_.bytes, 'x')};
        note(self, step::began);
        record(self, plan_);
    }
    /// Sends until a gap is due, and returns whether messages remain. `call` makes one call, and
    /// returns whether to go on.
    template <typename Call>
    bool send_batch(context& self, const Call& call) {
        bool goes_on = true;
        do {
            ++item_.number;
            if (plan_.method == method::call) {
                note(self, step::sent, item_.number);
                goes_on = call(destination(), item_, options());
            } else {
                goes_on = cast(self);
            }
            goes_on = goes_on && item_.number < plan_.count;
        } while (goes_on && (plan_.gap_ns == 0 || item_.number % batch_size != 0));
        if (goes_on) return true;
        if (plan_.method == method::broadcast) self.unregister_name();
        note(self, step::finished);
        return false;
    }
    void note(context& self, step kind, std::uint32_t number = 0) const {
        record(self, {kind, plan_.sender, {}, number});
    }
    void note_receipt(context& self, const receipt& reply, std::uint32_t expected) const {
        note(self, step::answered, reply.number);
        if (reply.number != expected) note(self, step::misattributed, expected);
    }
    void note_loss(context& self, const undelivered& notice) const {
        if (notice.type == message_type_of<item>.name)
            record(self, {step_of(notice), plan_.sender, notice.destination});
    }
    [[nodiscard]] duration gap() const { return duration(plan_.gap_ns); }

   private:
    [[nodiscard]] actor_id destination() const {
        return actor_id::named(plan_.target, name_of(plan_.reader));
    }
    /// Only handlers send hints, because a reader must not wait for another.
    [[nodiscard]] actor_id witness(node_id origin) const {
        if (plan_.guarantee != guarantee::causal || plan_.reader != reader::handler) return {};
        if (plan_.method == method::publish)
            return actor_id::named(plan_.witness, name_of(plan_.reader));
        if (plan_.method != method::broadcast || plan_.witness == origin) return {};
        return actor_id::named(plan_.witness, broadcast_name(origin, plan_.reader));
    }
    [[nodiscard]] send_options options() const {
        if (plan_.guarantee == guarantee::monotonic) return {.channel = state_channel};
        return {.channel = plan_.reader == reader::fiber ? wide_channel : channel{},
                .reliable = plan_.guarantee != guarantee::plain,
                .causal = plan_.guarantee == guarantee::causal};
    }
    bool cast(context& self) const {
        try {
            if (plan_.method == method::send) self.send(destination(), item_, options());
            if (plan_.method == method::broadcast) self.broadcast(item_, options());
            if (plan_.method == method::publish)
                self.publish(name_of(plan_.reader), item_, options());
        } catch (const std::logic_error&) {
            note(self, step::rejected);
            return false;
        }
        note(self, step::sent, item_.number);
        if (plan_.method == method::send && plan_.guarantee == guarantee::causal &&
            item_.number % batch_size == 1) {
            self.send(actor_id::named(plan_.witness, name_of(reader::handler)),
                      hint{plan_.sender, destination(), item_.number}, {.causal = true});
        }
        return true;
    }

    flow plan_;
    item item_;
};

class handler_sender {
   public:
    using accepts = messages<next_batch, receipt, request_failed, undelivered, retire>;
    explicit handler_sender(const flow& plan) : source_(plan) {}

    void on_start(context& self) {
        source_.begin(self);
        on_message(self, next_batch{});
    }
    void on_message(context& self, const next_batch&) {
        const auto call = [&](actor_id target, const item& request, const send_options& options) {
            open_[self.request(target, request, call_timeout, {options, false})] = request.number;
            return true;
        };
        if (source_.send_batch(self, call)) {
            self.send_after(source_.gap(), next_batch{});
        } else {
            self.send_after(linger(), retire{});
        }
    }
    void on_message(context& self, const receipt& reply) {
        source_.note_receipt(self, reply, close(self.answered()));
    }
    void on_message(context& self, const request_failed& failure) {
        const std::uint32_t number = close(failure.id);
        source_.note(self, number == 0 ? step::misattributed : step::unanswered, number);
    }
    void on_message(context& self, const undelivered& notice) { source_.note_loss(self, notice); }
    static void on_message(context& self, const retire&) { self.exit(); }

   private:
    /// Returns the number of the request's item, or 0 if the request is not open.
    std::uint32_t close(request_id id) {
        const auto request = open_.extract(id);
        return request ? request.mapped() : 0;
    }

    flow_source source_;
    std::map<request_id, std::uint32_t> open_;
};

/// It reads no notification while it sends, so these must not depend on room in its mailbox.
void send_as_fiber(fiber_context& self, const flow& plan) {
    flow_source source(plan);
    source.begin(self);
    const auto call = [&](actor_id target, const item& request, const send_options& options) {
        const auto reply = self.call<receipt>(target, request, call_timeout, options);
        if (reply) source.note_receipt(self, *reply, request.number);
        if (!reply) source.note(self, step::unanswered, request.number);
        return reply.has_value();
    };
    while (source.send_batch(self, call)) self.sleep(source.gap());
    while (const auto notice = self.receive<undelivered>(linger())) source.note_loss(self, *notice);
}

/// By sender, how often its reliable items have left the node.
using transmissions = std::map<actor_id, std::uint32_t>;

std::shared_ptr<transmissions> count_transmissions(node& here) {
    auto counts = std::make_shared<transmissions>();
    here.hooks().install_pre("traffic", [counts](direction way, const envelope& message) {
        if (way == direction::send && message.delivery && message.relays == 0 &&
            message.type->hash == message_type_of<item>.hash)
            ++(*counts)[message.source];
    });
    return counts;
}

struct starter {
    using accepts = messages<flow, report, node_up, node_down>;
    bool knows_all = false;
    std::shared_ptr<transmissions> counts;  ///< only on the first thread

    void on_start(context& self) const {
        if (counts && !knows_all) self.monitor_nodes();
    }
    static void on_message(context& self, const node_up&) {
        record(self, {step::relinked, {}, {}});
    }
    static void on_message(context& self, const node_down&) {
        record(self, {step::relinked, {}, {}});
    }
    void on_message(context& self, const flow& order) const {
        if (order.method == method::broadcast &&
            self.whereis(broadcast_name(self.node(), order.reader)).valid())
            return;
        flow plan = order;
        plan.knows_all = knows_all;
        if (plan.is_fiber) {
            self.spawn_fiber("", [plan](fiber_context& fiber) { send_as_fiber(fiber, plan); });
        } else {
            self.spawn<handler_sender>("", plan);
        }
    }
    void on_message(context& self, const report&) const {
        for (const auto& [sender, count] : std::exchange(*counts, {}))
            record(self, {step::transmitted, sender, {}, count});
    }
};

}  // namespace

void start_actors(node& here, const std::vector<node_id>& nodes) {
    const auto index =
        static_cast<std::size_t>(std::ranges::find(nodes, here.id()) - nodes.begin());
    for (const reader style : readers) {
        spawn_reader(here, name_of(style), style, subscribes(index, style) ? name_of(style) : "");
        for (const node_id origin : nodes) {
            if (origin != here.id()) spawn_reader(here, broadcast_name(origin, style), style, "");
        }
    }
    const bool knows_all = here.overlay().knows_all();
    here.spawn<starter>(starter_name(0), knows_all, count_transmissions(here));
    here.on_thread(here.threads() - 1, [knows_all](node& there) {
        there.spawn<starter>(starter_name(1), knows_all, nullptr);
    });
}

void start_flow(context& self, const flow& plan) {
    // whereis() sees one thread, so the broadcasts to one reader all start on the same.
    const std::size_t key =
        plan.method == method::broadcast ? static_cast<std::size_t>(plan.reader) : plan.count;
    self.send(self.local(starter_name(key % starters)), plan);
}

void report_transmissions(context& self) { self.send(self.local(starter_name(0)), report{}); }

}  // namespace partita::traffic
