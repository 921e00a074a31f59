#include <partita/applications/payments.hpp>

#include <map>
#include <set>

#include <partita/runtime/node.hpp>
#include <partita/sim/trace.hpp>

#include "common/planted.hpp"
#include "common/replicas.hpp"

namespace partita::payments {
namespace {

using std::chrono::milliseconds;

constexpr planted_bug planted[] = {
    {"Y1", "erases-journal-first", "recovery erases the journal before the checkpoint is durable",
     "Mohan et al., ARIES, 1992: recovery must be repeatable",
     R"(app payments bug=erases-journal-first
n1 pay n2
restart n1 at receive n2 -> n1 receipt #1
restart n1 at sync #3
)"},
    {"Y2", "trusts-sender", "a credit is confirmed unsynced, because its sender keeps it in memory",
     "well known", R"(app payments bug=trusts-sender
n1 pay n2
restart n1 at sync #3
restart n2 after n1 -> n2 credit #1
)"},
    {"Y3", "forgets-credits", "a restarted node accepts the last credit again",
     "Lampson, Reliable messages and connection establishment, 1993",
     R"(app payments bug=forgets-credits
n1 pay n2
restart n2 at send n2 -> n1 receipt #1
omit n2 -> n1 receipt #2
)"},
};
using bug = common::bug_selector<planted>;

constexpr std::int64_t first_balance = 100;
constexpr duration flush_delay = milliseconds(50);

/// The numbers of the credits between one node and a peer.
struct exchange {
    std::uint64_t sent = 0;
    std::uint64_t confirmed = 0;  ///< by the peer
    std::uint64_t received = 0;
};
PARTITA_MESSAGE(exchange, sent, confirmed, received)

struct checkpoint {
    std::uint64_t generation = 0;  ///< names the journal that follows it
    std::int64_t balance = first_balance;
    std::map<node_id, exchange> peers;
};
PARTITA_MESSAGE(checkpoint, generation, balance, peers)

struct journal_entry {
    std::int64_t amount = 0;
    node_id peer;
    exchange numbers;  ///< after the change
};
PARTITA_MESSAGE(journal_entry, amount, peer, numbers)

struct pay {
    node_id peer;
};
PARTITA_MESSAGE(pay, peer)
struct paid {};
PARTITA_MESSAGE(paid)
struct credit {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(credit, number)
struct receipt {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(receipt, number)
/// Asks for the credits after this one again.
struct rewind {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(rewind, number)
/// The credits after this one follow.
struct rewound {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(rewound, number)
struct flush {};
PARTITA_MESSAGE(flush)
struct balance_is {
    std::int64_t coins = 0;
};
PARTITA_MESSAGE(balance_is, coins)

class account {
   public:
    using accepts = messages<pay, credit, receipt, rewind, rewound, flush, common::tell_again>;
    account(bug defect, std::vector<node_id> peers, bool has_restarted)
        : bug_(defect), peers_(std::move(peers)), has_restarted_(has_restarted) {}

    void on_start(context& self) {
        if (!has_restarted_) return;
        recover(self.storage());
        self.note(balance_is{state_.balance});
        for (const auto& [peer, numbers] : state_.peers) {
            oldest_in_memory_[peer] = numbers.confirmed;
            // The last receipt may not have left.
            if (numbers.received != 0) self.send(account_at(peer), receipt{numbers.received});
        }
        if (bug_ == "trusts-sender") rewinding_.insert(peers_.begin(), peers_.end());
        repeat(self);
    }

    void on_message(context& self, const pay& request) {
        exchange numbers = state_.peers[request.peer];
        ++numbers.sent;
        record(self, {-1, request.peer, numbers});
        self.storage().sync();
        self.reply(self.caller(), paid{});
        send_next(self, request.peer);
    }

    void on_message(context& self, const credit& offer) {
        const node_id peer = self.sender().node;
        if (rewinding_.contains(peer)) return;
        exchange numbers = state_.peers[peer];
        const bool is_unsure = bug_ == "forgets-credits" && contacts_.insert(peer).second;
        if (offer.number == numbers.received + 1 ||
            (is_unsure && offer.number == numbers.received)) {
            numbers.received = offer.number;
            record(self, {1, peer, numbers});
            if (bug_ == "trusts-sender") {
                self.send_after(flush_delay, flush{});
            } else {
                self.storage().sync();
            }
        }
        self.send(account_at(peer), receipt{numbers.received});
    }

    void on_message(context& self, const receipt& answer) {
        const node_id peer = self.sender().node;
        if (answer.number <= state_.peers[peer].confirmed) return;
        confirm(self, peer, answer.number);
    }

    void on_message(context& self, const rewind& request) {
        const node_id peer = self.sender().node;
        const std::uint64_t number = std::max(request.number, oldest_in_memory_[peer]);
        self.send(account_at(peer), rewound{number});
        confirm(self, peer, number);
    }

    void on_message(context& self, const rewound& answer) {
        const node_id peer = self.sender().node;
        if (rewinding_.erase(peer) != 0) state_.peers[peer].received = answer.number;
    }

    void on_message(context& self, const flush&) { self.storage().sync(); }

    void on_message(context& self, const common::tell_again&) {
        retry_.fired();
        repeat(self);
    }

   private:
    static actor_id account_at(node_id id) { return actor_id::named(id, "account"); }
    [[nodiscard]] std::string journal_key() const {
        return "journal-" + std::to_string(state_.generation);
    }

    void apply(const journal_entry& entry) {
        state_.balance += entry.amount;
        state_.peers[entry.peer] = entry.numbers;
    }

    /// The caller syncs.
    void record(context& self, const journal_entry& entry) {
        apply(entry);
        journal_.push_back(entry);
        self.storage().put(journal_key(), common::to_bytes(journal_));
        self.note(balance_is{state_.balance});
    }

    void recover(storage_port& disk) {
        state_ = common::load<checkpoint>(disk, "checkpoint").value_or(checkpoint{});
        const std::string old_key = journal_key();
        const auto entries = common::load<std::vector<journal_entry>>(disk, old_key);
        if (!entries) return;
        for (const journal_entry& each : *entries) apply(each);
        ++state_.generation;
        if (bug_ == "erases-journal-first") {
            disk.erase(old_key);
            disk.sync();
        }
        common::save(disk, "checkpoint", state_);
        disk.erase(old_key);
    }

    void confirm(context& self, node_id peer, std::uint64_t number) {
        exchange numbers = state_.peers[peer];
        numbers.confirmed = number;
        record(self, {0, peer, numbers});
        self.storage().sync();
        retry_.reset_backoff();
        send_next(self, peer);
    }

    void send_next(context& self, node_id peer) {
        const exchange& numbers = state_.peers[peer];
        if (numbers.confirmed >= numbers.sent) return;
        self.send(account_at(peer), credit{numbers.confirmed + 1});
        retry_.arm(self);
    }

    void repeat(context& self) {
        for (const node_id each : peers_) send_next(self, each);
        for (const node_id each : rewinding_) {
            self.send(account_at(each), rewind{state_.peers[each].received});
            retry_.arm(self);
        }
    }

    bug bug_;
    std::vector<node_id> peers_;
    bool has_restarted_;
    checkpoint state_;
    std::vector<journal_entry> journal_;
    common::backoff_timer<common::tell_again> retry_{milliseconds(200)};
    std::map<node_id, std::uint64_t> oldest_in_memory_;  // the credits after it can be sent again
    std::set<node_id> rewinding_;                        // peers that have not answered yet
    std::set<node_id> contacts_;                         // in this incarnation
};

void start_node(node& here, const settings& settings) {
    here.spawn<account>("account", bug(settings), common::without(nodes_of(settings), here.id()),
                        here.incarnation() > 1);
}

response run_pay(fiber_context& self, const command& request, const settings& settings) {
    const node_id peer(request.arguments.front());
    if (peer == self.node() || std::ranges::count(nodes_of(settings), peer) == 0)
        return response::fail("no such peer");
    return self.call<paid>(self.local("account"), pay{peer}, std::chrono::seconds(1))
               ? response::ok()
               : response::unknown("timeout");
}

std::optional<finding> is_conserved(const evidence& trial) {
    if (!trial.quiescent || !trial.down.empty()) return std::nullopt;
    std::map<node_id, std::int64_t> balances;
    for (const auto& each : trial.trace.notes<balance_is>()) balances[each.node] = each.value.coins;
    std::int64_t surplus = 0;
    for (const auto& [id, coins] : balances) surplus += coins - first_balance;
    if (surplus == 0) return std::nullopt;
    return finding{"wrong total", "the accounts have " + std::to_string(std::abs(surplus)) +
                                      (surplus > 0 ? " too many" : " too few")};
}

}  // namespace

const std::span<const planted_bug> bugs = planted;

application accounts() {
    return define_application("payments")
        .about("accounts that pay each other exactly once, with a journal and a checkpoint")
        .nodes({.least = 2, .most = 9, .usual = 3})
        .option(bug::option())
        .on_start(start_node)
        .command({.usage = "pay PEER",
                  .about = "moves one coin from this node to the peer",
                  .run = run_pay,
                  .arguments = one_of({"n1", "n2", "n3"})})
        .workload({"n1 pay n2", "n2 pay n1"})
        .commands_most(4)
        .clients_most(3)
        .always("conserved", "in the end, no coin is missing or extra", is_conserved);
}

}  // namespace partita::payments
