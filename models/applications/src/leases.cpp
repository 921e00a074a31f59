#include <partita/applications/leases.hpp>

#include <map>

#include <partita/runtime/node.hpp>

#include "common/planted.hpp"
#include "common/replicas.hpp"

namespace partita::leases {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr planted_bug planted[] = {
    {"L1", "no-fence", "the store accepts requests with stale leases",
     "Kleppmann, How to do distributed locking, 2016", R"(app leased-lock bug=no-fence
n3 add &
n1 add
skew n1 at receive n3 -> n1 ask #2 by +750ms
)"},
    {"L2", "trusts-clock", "a client checks its lease by its own clock, without fencing",
     "Gray and Cheriton, Leases, 1989, section 5", R"(app leased-lock bug=trusts-clock
n2 add &
n2 add
skew n1 at receive n2 -> n1 ask #2 by +750ms
)"},
    {"L3", "late-fence", "the store checks the fencing token on writes only", "well known",
     R"(app leased-lock bug=late-fence
n3 add &
n1 add
skew n1 at receive n3 -> n1 ask #2 by +750ms
)"},
    {"L4", "forgets-number", "lease numbers are reset when n1 restarts",
     "Burrows, Chubby, 2006, section 2.4", R"(app leased-lock bug=forgets-number
n3 add &
n2 add
crash n1 at receive n2 -> n1 ask #1 for 10ms
)"},
};
using bug = common::bug_selector<planted>;

constexpr duration lease_time = seconds(2);
constexpr duration work_time = milliseconds(1500);
constexpr duration lock_timeout = seconds(10);

struct ask {};
PARTITA_MESSAGE(ask)
struct lease {
    std::uint64_t number = 0;  ///< 0: another client holds the lock
    std::int64_t until = 0;    ///< by n1's clock; 0: rely on fencing
};
PARTITA_MESSAGE(lease, number, until)
struct give_back {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(give_back, number)

struct read_number {
    std::uint64_t lease = 0;
};
PARTITA_MESSAGE(read_number, lease)
struct number_is {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(number_is, number)
struct write_number {
    std::uint64_t lease = 0;
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(write_number, lease, number)
struct written {
    bool done = false;  ///< false: there is a newer lease
};
PARTITA_MESSAGE(written, done)

/// The lock service, on the first node.
class lock_service {
   public:
    using accepts = messages<ask, give_back>;
    explicit lock_service(bug defect) : bug_(defect) {}

    void on_start(context& self) {
        if (bug_ != "forgets-number") last_ = common::load_number(self.storage(), "lease");
        // A lease from the previous incarnation may still be valid.
        if (last_ != 0) expiry_ = self.now() + lease_time;
    }
    void on_message(context& self, const ask&) {
        if (self.now() < expiry_) return self.reply(self.caller(), lease{});
        common::save_number(self.storage(), "lease", ++last_);
        expiry_ = self.now() + lease_time;
        const bool sends_expiry = bug_ == "trusts-clock";
        self.reply(self.caller(),
                   lease{last_, sends_expiry ? expiry_.time_since_epoch().count() : 0});
    }
    void on_message(context&, const give_back& release) {
        if (release.number == last_) expiry_ = {};
    }

   private:
    bug bug_;
    std::uint64_t last_ = 0;
    time_point expiry_;
};

/// Stores the number, on the second node.
class fenced_store {
   public:
    using accepts = messages<read_number, write_number>;
    explicit fenced_store(bug defect) : bug_(defect) {}

    void on_message(context& self, const read_number& request) {
        if (bug_ != "late-fence" && !admit(self, request.lease)) return;
        self.reply(self.caller(), number_is{common::load_number(self.storage(), "number")});
    }
    void on_message(context& self, const write_number& request) {
        const bool done = admit(self, request.lease);
        if (done) common::save_number(self.storage(), "number", request.number);
        self.reply(self.caller(), written{done});
    }

   private:
    /// Returns true unless the store has seen a newer lease.
    bool admit(context& self, std::uint64_t number) {
        if (bug_ == "no-fence" || bug_ == "trusts-clock") return true;
        const std::uint64_t newest = common::load_number(self.storage(), "newest");
        if (number > newest) common::save_number(self.storage(), "newest", number);
        return number >= newest;
    }

    bug bug_;
};

/// Locates the lock and the store. Real nodes can have any names, so a local actor answers.
struct ask_places {};
PARTITA_MESSAGE(ask_places)
struct places {
    node_id lock{"n1"};
    node_id store{"n2"};
};
PARTITA_MESSAGE(places, lock, store)
class locator {
   public:
    using accepts = messages<ask_places>;
    explicit locator(const places& nodes) : nodes_(nodes) {}
    void on_message(context& self, const ask_places&) { self.reply(self.caller(), nodes_); }

   private:
    places nodes_;
};

void start_node(node& here, const settings& settings) {
    const std::vector<node_id> all = nodes_of(settings);
    const places nodes{all[0], all[1]};
    if (here.id() == nodes.lock) here.spawn<lock_service>("lock", bug(settings));
    if (here.id() == nodes.store) here.spawn<fenced_store>("store", bug(settings));
    if (nodes.lock != places{}.lock || nodes.store != places{}.store)
        here.spawn<locator>("guide", nodes);
}

response run_add(fiber_context& self, const command&) {
    places nodes;
    if (self.whereis("guide").valid())
        nodes = self.call<places>(self.local("guide"), ask_places{}, seconds(1)).value_or(nodes);
    const actor_id lock = actor_id::named(nodes.lock, "lock");
    const actor_id store = actor_id::named(nodes.store, "store");
    const time_point deadline = self.now() + lock_timeout;
    lease grant;
    while (grant.number == 0) {
        if (self.now() > deadline) return response::fail("no lock");
        if (const auto reply = self.call<lease>(lock, ask{}, seconds(1))) grant = *reply;
        if (grant.number == 0) self.sleep(milliseconds(100));
    }
    const auto value = self.call<number_is>(store, read_number{grant.number}, seconds(1));
    if (!value) return response::fail("no number");
    self.sleep(work_time);
    if (grant.until != 0 && self.now().time_since_epoch().count() >= grant.until)
        return response::fail("too late");
    const auto ack =
        self.call<written>(store, write_number{grant.number, value->number + 1}, seconds(1));
    self.send(lock, give_back{grant.number});
    if (!ack) return response::unknown("timeout");
    return ack->done ? response::ok(std::to_string(value->number + 1)) : response::fail("too late");
}

std::optional<finding> counted_once(const evidence& trial) {
    std::map<std::string, command> results;
    for (const operation& each : trial.history) {
        if (each.response.kind != response_kind::ok) continue;
        const auto [first, is_new] = results.emplace(each.response.value, each.command);
        if (!is_new) {
            return finding{"counted twice", first->second.node + " and " + each.command.node +
                                                " both made it " + each.response.value};
        }
    }
    return std::nullopt;
}

}  // namespace

const std::span<const planted_bug> bugs = planted;

application leased_lock() {
    return define_application("leased-lock")
        .about("a lock with leases and fencing tokens, and a number that it protects")
        .nodes({.least = 2, .most = 9, .usual = 3})
        .option(bug::option())
        .on_start(start_node)
        .command({.usage = "add",
                  .about = "increments the number under the lock and returns it",
                  .run = run_add,
                  .arguments = no_arguments()})
        .workload({"n1 add", "n3 add"})
        .commands_most(4)
        .clients_most(3)
        .always("counted", "no two additions return the same number", counted_once);
}

}  // namespace partita::leases
