#include <partita/applications/advertisement.hpp>

#include <algorithm>
#include <map>

#include <partita/runtime/node.hpp>
#include <partita/runtime/node_events.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/digest_table.hpp>

#include "common/clients.hpp"
#include "common/notes.hpp"
#include "common/planted.hpp"
#include "common/replicas.hpp"

namespace partita::advertisement {
namespace {

constexpr planted_bug planted[] = {
    {"V1", "one-number", "all clients share one counter, merged by maximum",
     "Shapiro, Preguiça, Baquero, Zawirski, RR-7506 (2011), section 3.1.1: why a G-counter has one "
     "entry per replica",
     "app advertisement bug=one-number nodes=3\n"},
    {"V2", "forgets-own", "a restarted client resets its count to 0",
     "Bieniusa et al. 2012, section 4: counters must be durable",
     "app advertisement bug=forgets-own nodes=3\n"
     "wait 2s\n"
     "fault crash n2\n"
     "fault restart n2\n"},
    {"V3", "told-once", "updates are sent once and never repeated",
     "Demers et al. 1987, section 1.2: direct mail",
     "app advertisement bug=told-once nodes=3\n"
     "fault partition { n2 } { n1 n3 }\n"
     "wait 6s\n"},
    {"V4", "does-not-wait", "a client continues without an acknowledgement",
     "Meiklejohn and Van Roy, PPDP 2015, section 6: offline clients show it too often",
     "app advertisement bug=does-not-wait nodes=3\n"
     "fault partition { n2 } { n1 n3 }\n"
     "wait 12s\n"},
};
using bug = common::bug_selector<planted>;

constexpr std::string_view client_name = "advertisement";
constexpr std::string_view shown_key = "advertisement/shown";

/// The impression count of one client.
struct impressions {
    node_id by;
    std::uint64_t count = 0;
};
PARTITA_MESSAGE(impressions, by, count)

/// The counts that changed since the last acknowledgement.
struct news {
    std::vector<impressions> counts;
    std::uint64_t position = 0;  ///< in the sender's log, from origin_for(); echoed in the reply
};
PARTITA_MESSAGE(news, counts, position)
/// Acknowledges `news`.
struct heard {
    std::uint64_t position = 0;
    std::uint64_t life = 0;  ///< incarnation of the acknowledging node
};
PARTITA_MESSAGE(heard, position, life)

struct read_total {};
PARTITA_MESSAGE(read_total)
struct total_is {
    std::uint64_t total = 0;
};
PARTITA_MESSAGE(total_is, total)

// Timers.
struct next_time {};
PARTITA_MESSAGE(next_time)
using common::tell_again;

// Notes.
struct shown {};
PARTITA_MESSAGE(shown)
struct neighbour_lost {};
PARTITA_MESSAGE(neighbour_lost)
struct knows_of {
    std::uint64_t total = 0;
};
PARTITA_MESSAGE(knows_of, total)

struct client_options {
    std::uint64_t threshold = 0;
    duration interval{};
    bug planted{};
    bool tells_lives_apart = false;
};

/// One client. The overlay chooses its neighbours.
class client {
   public:
    using accepts = messages<next_time, tell_again, news, heard, read_total, node_up, node_down>;
    client(const client_options& options, std::uint64_t incarnation)
        : options_(options), incarnation_(incarnation) {}

    void on_start(context& self) {
        if (options_.planted != "forgets-own")
            own_count_ = common::load_number(self.storage(), shown_key);
        learn({self.node(), own_count_}, {});
        noted_total_ = total_;
        self.note(knows_of{total_});
        self.monitor_nodes();
        const auto period = static_cast<std::uint64_t>(options_.interval.count());
        self.send_after(duration(self.random().below(period)), next_time{});
    }

    void on_message(context& self, const next_time&) {
        if (total_ >= options_.threshold) return;
        self.send_after(options_.interval, next_time{});
        if (options_.planted != "does-not-wait" && !all_acknowledged()) return;
        // With this bug, the count includes the impressions of other clients.
        const bool is_shared = options_.planted == "one-number";
        own_count_ = is_shared ? total_ + 1 : own_count_ + 1;
        common::save_number(self.storage(), shown_key, own_count_);
        self.note(shown{});
        learn({is_shared ? node_id("n1") : self.node(), own_count_}, {});
        timer_.arm_soon(self);
    }

    void on_message(context& self, const news& update) {
        const std::uint64_t before = total_;
        for (const impressions& each : update.counts) learn(each, self.sender().node);
        self.send(self.sender(), heard{update.position, incarnation_});
        if (total_ != before) timer_.arm_soon(self);
    }
    void on_message(context& self, const heard& answer) {
        neighbour* const peer = common::lookup(neighbours_, self.sender().node);
        if (peer == nullptr || peer->incarnation != answer.life) return;
        const std::uint64_t position = answer.position - origin_for(*peer);
        if (options_.tells_lives_apart && position > log_.size()) return;
        peer->acknowledged = std::max(peer->acknowledged, position);
    }
    /// Batches updates into one note, because each client receives updates from all clients.
    void on_message(context& self, const tell_again&) {
        timer_.fired();
        if (std::exchange(noted_total_, total_) != total_) self.note(knows_of{total_});
        for (auto& [id, each] : neighbours_) send_changes(self, id, each);
        if (!all_acknowledged() && !neighbours_.empty()) timer_.arm(self);
    }

    void on_message(context& self, const node_up& up) {
        neighbours_[up.node] = {up.incarnation, 0};
        timer_.arm_soon(self);
    }
    void on_message(context& self, const node_down& down) {
        self.note(neighbour_lost{});
        neighbours_.erase(down.node);
    }
    void on_message(context& self, const read_total&) {
        self.reply(self.caller(), total_is{total_});
    }

   private:
    struct neighbour {
        std::uint64_t incarnation = 0;
        std::size_t acknowledged = 0;  // length of a prefix of log_
    };
    struct change {
        node_id client;
        node_id source;
    };

    /// Each restart of either node begins a new range of positions, because late news or a late
    /// answer can reach the next incarnation.
    [[nodiscard]] std::uint64_t origin_for(const neighbour& peer) const {
        constexpr std::uint64_t range = std::uint64_t{1} << 32;
        return options_.tells_lives_apart ? (incarnation_ + peer.incarnation - 2) * range : 0;
    }
    void learn(const impressions& update, node_id sender) {
        std::uint64_t& count = counts_.insert(update.by.bits()).value;
        if (update.count <= count) return;
        total_ += update.count - count;
        count = update.count;
        log_.push_back({update.by, sender});
    }
    /// Sends the changes that the peer has neither acknowledged nor supplied. After a restart, it
    /// has lost those that it had supplied.
    void send_changes(context& self, node_id id, neighbour& peer) {
        news update{{}, origin_for(peer) + log_.size()};
        for (std::size_t i = peer.acknowledged; i < log_.size(); ++i) {
            if (log_[i].source != id || (options_.tells_lives_apart && peer.incarnation > 1))
                update.counts.push_back({log_[i].client, *counts_.find(log_[i].client.bits())});
        }
        if (!update.counts.empty()) self.send(self.peer(id), update);
        if (update.counts.empty() || options_.planted == "told-once")
            peer.acknowledged = log_.size();
    }
    [[nodiscard]] bool all_acknowledged() const {
        return !neighbours_.empty() && std::ranges::all_of(neighbours_, [&](const auto& each) {
            return each.second.acknowledged == log_.size();
        });
    }

    client_options options_;
    std::uint64_t incarnation_;
    std::uint64_t own_count_ = 0;  // on disk
    std::uint64_t total_ = 0;
    std::uint64_t noted_total_ = 0;
    digest_table<std::uint64_t> counts_;  // by client
    std::vector<change> log_;             // of counts_
    std::map<node_id, neighbour> neighbours_;
    common::backoff_timer<tell_again> timer_{std::chrono::milliseconds(200)};
};

response run_read(fiber_context& self, const command&) {
    const auto found =
        self.call<total_is>(self.local(client_name), read_total{}, common::local_timeout);
    return found ? response::ok(std::to_string(found->total)) : response::unknown("timeout");
}

// ---- properties --------------------------------------------------------------------------------

std::optional<finding> all_agree(const evidence& trial) {
    const auto last = common::last_notes<knows_of>(trial.trace);
    for (const auto& [node, note] : last) {
        const auto& [first, other] = *last.begin();
        if (note.total == other.total) continue;
        return finding{"clients differ in the end",
                       first.name() + " knows of " + std::to_string(other.total) +
                           " impressions, " + node.name() + " of " + std::to_string(note.total)};
    }
    return std::nullopt;
}

std::optional<finding> each_counts_once(const evidence& trial) {
    std::uint64_t all = 0;
    std::uint64_t live_total = 0;
    std::uint64_t crashes = 0;  // each may leave an impression stored but not shown
    for (const traced_event& each : trial.trace.events()) {
        if (each.kind == event_kind::crash) ++crashes;
        if (!note_in<shown>(trial.trace, each)) continue;
        ++all;
        if (!common::contains(trial.down, each.node)) ++live_total;
    }
    for (const auto& [node, note] : common::last_notes<knows_of>(trial.trace)) {
        const std::string detail = node.name() + " knows of " + std::to_string(note.total) +
                                   " impressions in the end, where there were " +
                                   std::to_string(all);
        if (note.total < live_total) return finding{"impressions lost", detail};
        if (note.total > all + crashes) return finding{"impressions counted twice", detail};
    }
    return std::nullopt;
}

/// A client needs a neighbour's acknowledgement before its next impression, so only groups of at
/// least two make progress. Each disconnected group may reach the threshold.
std::optional<finding> within_threshold(const evidence& trial) {
    const std::size_t times = trial.trace.notes<shown>().size();
    const bool was_split = !trial.trace.notes<neighbour_lost>().empty();
    const std::uint64_t groups = was_split ? std::max<std::uint64_t>(trial.nodes.size() / 2, 1) : 1;
    const std::uint64_t paid = groups * trial.settings.number("threshold");
    const auto crashes =
        std::ranges::count(trial.trace.events(), event_kind::crash, &traced_event::kind);
    const std::size_t starts = trial.nodes.size() + static_cast<std::size_t>(crashes);
    if (times <= paid + starts) return std::nullopt;
    return finding{"shown too often", std::to_string(times) + " times, where " +
                                          std::to_string(paid) + " were paid for, and " +
                                          std::to_string(starts) + " clients, each life for one"};
}

}  // namespace

const std::span<const planted_bug> bugs = planted;

application counter() {
    return define_application("advertisement")
        .about("clients count how often they show an advertisement, and stop at a threshold (Lasp)")
        .nodes({.least = 2, .most = 10'000, .usual = 3})
        .option({"threshold",
                 "9",
                 "how many impressions are paid for",
                 {"9", "100", "1000", "10000", "100000"}})
        .option({"every", "2s", "how often each client shows it", {"2s", "10s", "60s"}})
        // Stored recordings have the messages of the default.
        .option({.name = "incarnations",
                 .usual = "off",
                 .about = "whether a restart voids what a neighbour has sent or acknowledged",
                 .choices = {"off", "on"},
                 .deployed = "on"})
        .option(bug::option())
        .on_start([](node& here, const settings& settings) {
            const client_options options{settings.number("threshold"),
                                         *parse_duration(settings.value("every")), bug(settings),
                                         settings.is("incarnations", "on")};
            here.spawn<client>(client_name, options, here.incarnation());
        })
        .command({.usage = "read",
                  .about = "returns this client's total of impressions",
                  .run = run_read,
                  .arguments = no_arguments()})
        .command(common::idle_command({"300ms", "1s", "3s"}))
        .workload({"n1 idle 10s", "n2 read"})
        .always("agree", "all live clients end with the same total", all_agree)
        .always("counted", "no impression is lost or counted twice", each_counts_once)
        .always("enough",
                "each connected group exceeds the threshold by at most one per incarnation",
                within_threshold);
}

}  // namespace partita::advertisement
