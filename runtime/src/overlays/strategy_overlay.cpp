#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/prefetch.hpp>

#include "overlays/common.hpp"

namespace partita {

// ---- membership_strategy -----------------------------------------------------------------------

payload& membership_strategy::add_datagram(const peer_address& peer, const message_type& type) {
    overlay_message& datagram = out_->messages.emplace_back();
    datagram.to = peer.id;
    datagram.type = &type;
    datagram.is_letter = true;
    datagram.address = peer.address;
    return datagram.content;
}

void membership_strategy::wake_after(duration time, std::uint32_t id) {
    out_->timers.emplace_back(time, id);
}

void membership_strategy::measure(const peer_address& peer) {
    if (oracle_) return measured(peer, oracle_(peer));
    say(peer, distance_probe{now_.time_since_epoch().count()});
}

void membership_strategy::hear_probe(node_id sender, const distance_probe& probe) {
    const peer_address peer{sender, {}};
    const std::int64_t now = now_.time_since_epoch().count();
    if (!probe.answered) return say(peer, distance_probe{probe.sent, probe.time, true});
    if (probe.time == 0) return say(peer, distance_probe{now, 1});
    // Unsigned, because a corrupted message can have any time.
    const auto elapsed = static_cast<std::uint64_t>(now) - static_cast<std::uint64_t>(probe.sent);
    measured(peer, duration(static_cast<std::int64_t>(elapsed)));
}

void membership_strategy::connect(const peer_address& peer) {
    if (peer.id == self_.id || connects_to(peer)) return;
    view_.push_back(peer);
    keep_warm(peer);
}

void membership_strategy::keep_warm(const peer_address& peer) {
    if (peer.id == self_.id) return;
    std::erase(out_->release, peer.id);  // the last request wins
    out_->connect.push_back({peer.id, {}, peer.address, {}});
}

void membership_strategy::release(const peer_address& peer) {
    const node_id id = peer.id;  // copy: `peer` may point into the view
    std::erase(view_, peer_address{id, {}});
    out_->release.push_back(id);
}

void membership_strategy::disconnect(const peer_address& peer) {
    const node_id id = peer.id;
    std::erase(view_, peer_address{id, {}});
    out_->disconnect.push_back(id);
}

bool membership_strategy::connects_to(const peer_address& peer) const {
    return detail::contains(view_, peer);
}

bool detail::may_be_an_island(const membership_strategy& strategy, node_id other) {
    constexpr std::size_t threshold = 10;
    std::set<node_id> all;  // view() and known() may overlap
    for (const peer_address& each : strategy.known()) all.insert(each.id);
    for (const peer_address& each : strategy.view()) all.insert(each.id);
    return all.size() < threshold && !all.contains(other);
}

// ---- strategy_overlay --------------------------------------------------------------------------

namespace {

constexpr std::uint32_t offer_timer = UINT32_MAX;  // strategies number their timers from 0
constexpr std::size_t lost_max = 8;
/// A faster reconnect indicates a race between both ends, not a failure.
constexpr duration outage_min = std::chrono::milliseconds(250);
constexpr std::size_t tries_max = 3;
constexpr std::size_t departed_max = 16;
constexpr std::size_t removals_max = 256;

}  // namespace

/// Floods the overlay when a node removes another, so that all views drop it. It is also sent to
/// the removed node whenever that connects. That node decides whether it must leave.
struct member_removal {
    node_id who;
    std::uint64_t number = 0;       ///< identifies the removal
    std::uint64_t incarnation = 0;  ///< the latest that a node on the way knew; 0: none
    duration age{0};                ///< for how long the sender has known of the removal
    std::uint32_t hops = 0;
    std::uint64_t check = 0;  ///< see checked()
};
PARTITA_MESSAGE(member_removal, who, number, incarnation, age, hops, check)

/// Adapts a membership_strategy to the overlay interface.
class strategy_overlay final : public overlay {
   public:
    strategy_overlay(std::unique_ptr<membership_strategy> strategy, const peer_spec& self,
                     std::uint64_t incarnation, std::vector<peer_spec> contacts, duration interval)
        : strategy_(std::move(strategy)),
          self_(self),
          contacts_(std::move(contacts)),
          interval_(interval),
          members_{self.id} {
        strategy_->self_ = {self.id, self.address};
        strategy_->incarnation_ = incarnation;
        std::erase_if(contacts_,
                      [&](const peer_spec& each) { return detail::is_self(each, self_); });
    }

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] bool knows_all() const override { return false; }
    /// Twice the depth of a tree of about ten thousand nodes, plus a margin.
    [[nodiscard]] std::size_t relays_most() const override { return 64; }
    [[nodiscard]] peer_spec self() const override { return self_; }
    [[nodiscard]] bool writes_letters() const override { return true; }
    void at(time_point now) override { strategy_->now_ = now; }
    [[nodiscard]] std::vector<peer_spec> contacts() const override { return contacts_; }
    [[nodiscard]] const membership_strategy* strategy() const override { return strategy_.get(); }

    void expect(bool later) const override {
        constexpr std::size_t strategy_bytes = 256;
        if (!later) return detail::prefetch(strategy_.get(), strategy_bytes);
        detail::prefetch(strategy_->view().data(), strategy_->view().size() * sizeof(peer_address));
    }

    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override {
        if (!connected_.contains(destination)) return std::nullopt;
        return destination;
    }

    [[nodiscard]] std::vector<node_id> neighbours() const override {
        std::vector<node_id> result;
        for (const peer_address& each : strategy_->view()) result.push_back(each.id);
        std::ranges::sort(result);
        return result;
    }

    [[nodiscard]] std::vector<peer_spec> absent() const override {
        std::vector<peer_spec> down;
        for (const dated_peer& each : lost_)
            down.push_back(detail::spec_of(each.peer.id, each.peer.address));
        return down;
    }

    [[nodiscard]] overlay_actions handle(const overlay_event& event) override {
        overlay_actions out;
        strategy_->out_ = &out;
        std::visit([&](const auto& each) { on(each, out); }, event);
        strategy_->out_ = nullptr;
        for (const node_id each : out.disconnect) {
            connected_.erase(each);
            erase_peer(offered_, each);
            erase_peer(lost_, each);
        }
        std::erase_if(out.release, [&](node_id each) { return holds({each, {}}); });
        const bool is_directed = strategy_->has_directed_links();
        const bool is_link_event =
            std::holds_alternative<peer_found>(event) || std::holds_alternative<peer_lost>(event);
        if (!out.connect.empty() || !out.release.empty() || !out.disconnect.empty() ||
            (is_directed && is_link_event)) {
            std::vector<node_id> current = neighbours();
            if (is_directed) {
                for (const auto& [id, number] : connected_) detail::set_listed(current, id, true);
            }
            detail::set_listed(current, self_.id, true);
            detail::update_members(members_, std::move(current), out);
        }
        const bool must_join = strategy_->is_alone() || joined_ < contacts_.size();
        if (!has_left_ && must_join && !contacts_.empty()) out.tick = until_next_contact();
        return out;
    }

   private:
    struct dated_peer {
        peer_address peer;
        time_point since;
        std::size_t tries = 0;  // left for an offered former neighbour; see end_offer()
    };

    struct dated_removal {
        member_removal notice;
        time_point since;
    };

    static void erase_peer(std::vector<dated_peer>& peers, node_id id) {
        std::erase_if(peers, [id](const dated_peer& each) { return each.peer.id == id; });
    }

    /// An isolated node retries sooner, because the contacts it tried may all be down.
    [[nodiscard]] duration until_next_contact() const {
        constexpr std::size_t doublings_max = 10;
        if (!strategy_->is_alone()) return interval_;
        return std::min<duration>(
            interval_, std::chrono::seconds(1) * (1 << std::min(isolated_tries_, doublings_max)));
    }

    void on(const overlay_started& event, overlay_actions& out) {
        strategy_->random_ = random_source(event.seed);
        strategy_->start();
        if (contacts_.empty()) return;
        // Spread joins over the contacts.
        next_contact_ = strategy_->random_.below(contacts_.size());
        join(contacts_[next_contact_], out);
    }

    void on(const join_asked& request, overlay_actions& out) {
        const peer_address contact{request.contact.id, request.contact.address};
        if (contact.id == self_.id) return;
        if (request.is_down) {
            if (lost_.size() >= lost_max || connected_.contains(contact.id)) return;
            lost_.push_back({contact, strategy_->now()});
            return out.connect.push_back(request.contact);
        }
        if (std::exchange(has_left_, false)) rejoined_at_ = strategy_->now();
        for (const std::uint32_t each : std::exchange(deferred_timers_, {})) strategy_->wake(each);
        std::erase(contacts_, request.contact);
        contacts_.push_back(request.contact);
        join(request.contact, out);
    }

    /// A contact known only by address is connected first to learn its id.
    void join(const peer_spec& contact, overlay_actions& out) {
        ++joined_;
        if (contact.id != node_id{}) return strategy_->join({contact.id, contact.address});
        unidentified_.insert(contact.address);
        out.connect.push_back(contact);
    }

    void on(const leave_asked& request, overlay_actions& out) {
        if (request.who == self_.id) return depart(out);
        if (request.life != 0) return forget(request.who, out);  // it has left by itself
        if (has_left_) return;
        const std::uint64_t origin = mix_bits(self_.id.bits() + mix_bits(strategy_->incarnation_));
        on_removal({.who = request.who, .number = origin + ++removals_started_}, {}, out);
    }

    void forget(node_id peer, overlay_actions& out) {
        strategy_->lost({peer, {}});
        out.disconnect.push_back(peer);
    }

    void on_removal(member_removal notice, node_id sender, overlay_actions& out) {
        const bool is_own = notice.who == self_.id;
        if (is_own && notice.incarnation < strategy_->incarnation_) return;
        const auto is_same = [&](const auto& each) { return each.notice.number == notice.number; };
        if (std::ranges::any_of(removals_, is_same) || notice.hops++ > relays_most()) return;
        notice.incarnation = std::max(notice.incarnation, incarnation_of(notice.who));
        if (removals_.size() >= removals_max) removals_.erase(removals_.begin());
        removals_.push_back({notice, strategy_->now()});
        if (has_left_ || (is_own && rejoined_at_ && notice.age > strategy_->now() - *rejoined_at_))
            return;
        for (const auto& [id, incarnation] : connected_) {
            if (id != sender) send_removal(id, removals_.back(), out);
        }
        if (is_own) return depart(out);
        std::erase_if(contacts_, [&](const peer_spec& each) { return each.id == notice.who; });
        forget(notice.who, out);
    }

    void send_removal(node_id peer, const dated_removal& removal, overlay_actions& out) const {
        member_removal notice = removal.notice;
        notice.age = strategy_->now() - removal.since;
        out.messages.push_back(detail::datagram_of(peer, checked(notice)));
    }

    /// 0 if the peer is neither connected nor among the last that were lost.
    [[nodiscard]] std::uint64_t incarnation_of(node_id peer) const {
        if (const auto it = connected_.find(peer); it != connected_.end()) return it->second;
        std::uint64_t latest = 0;
        for (const auto& [id, incarnation] : departed_) {
            if (id == peer) latest = incarnation;
        }
        return latest;
    }

    void depart(overlay_actions& out) {
        strategy_->leave();
        has_left_ = true;
        contacts_.clear();
        for (const peer_address& each : std::vector(strategy_->view())) strategy_->disconnect(each);
        for (const auto& [id, incarnation] : connected_) out.disconnect.push_back(id);
        for (const dated_peer& each : lost_) out.disconnect.push_back(each.peer.id);
        connected_.clear();
        lost_.clear();
        for (dated_peer& each : offered_) each.tries = 0;
    }

    void on(const peer_found& event, overlay_actions& out) {
        const peer_address peer{event.peer.id, event.peer.address};
        if (has_left_) return out.disconnect.push_back(peer.id);
        // With directed links, a restarted node cannot restore the links that led to it.
        const std::uint64_t previous = incarnation_of(peer.id);
        const bool has_restarted =
            strategy_->has_directed_links() && previous != 0 && previous != event.incarnation;
        connected_[peer.id] = event.incarnation;
        for (const dated_removal& each : removals_) {
            if (each.notice.who == peer.id && each.notice.incarnation == event.incarnation)
                send_removal(peer.id, each, out);
        }
        strategy_->found(peer);
        const auto it = std::ranges::find(lost_, peer, &dated_peer::peer);
        if (it != lost_.end()) {
            const bool is_outage = has_restarted || strategy_->now() - it->since >= outage_min;
            if (is_outage) strategy_->regained(peer);
            lost_.erase(it);
            // With directed links, a try can succeed and leave the peer unknown here.
            const std::size_t directed_tries = is_outage ? 0 : 1;
            offer(peer, out, strategy_->has_directed_links() ? directed_tries : tries_max);
        }
        on(contact_known{peer.address, peer.id}, out);
    }

    void on(const contact_known& contact, overlay_actions& out) {
        if (unidentified_.erase(contact.address) == 0) return;
        const peer_address peer{contact.id, contact.address};
        for (peer_spec& each : contacts_) {
            if (each.id == node_id{} && each.address == peer.address) each.id = peer.id;
        }
        strategy_->join(peer);
        offer(peer, out);
    }

    /// Keeps the connection open for a while, so that the strategy can claim it.
    void offer(const peer_address& peer, overlay_actions& out, std::size_t tries = 0) {
        if (offered_.empty()) out.timers.emplace_back(interval_, offer_timer);
        offered_.push_back({peer, strategy_->now(), tries});
    }

    /// Resets of connections can make a few nodes forget all the others, although each has come
    /// back at once. So a node that knows few does not give up a former neighbour yet.
    void end_offer(const dated_peer& offered, overlay_actions& out) {
        const peer_address& peer = offered.peer;
        if (strategy_->connects_to(peer) || holds(peer)) return;
        if (offered.tries == 0 || !detail::may_be_an_island(*strategy_, peer.id))
            return out.release.push_back(peer.id);
        strategy_->regained(peer);
        offer(peer, out, offered.tries - 1);
    }

    void on(const peer_lost& event, overlay_actions& out) {
        if (const auto link = connected_.extract(event.peer); link && !event.is_well) {
            if (departed_.size() >= departed_max) departed_.erase(departed_.begin());
            departed_.emplace_back(link.key(), link.mapped());
        }
        if (has_left_) return;
        const auto& view = strategy_->view();
        const auto it = std::ranges::find(view, event.peer, &peer_address::id);
        if (it == view.end()) {
            if (!event.is_well) strategy_->lost({event.peer, {}});
            return;
        }
        // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the view may change
        const peer_address peer = *it;
        if (was_refused_by(peer)) {
            std::erase_if(offered_, [&](const dated_peer& each) {
                return each.peer == peer && each.tries == 0;
            });
            return strategy_->lost(peer);
        }
        erase_peer(lost_, peer.id);
        lost_.push_back({peer, strategy_->now()});
        if (lost_.size() > lost_max) {
            const peer_address oldest = lost_.front().peer;
            lost_.erase(lost_.begin());
            if (!strategy_->connects_to(oldest)) out.release.push_back(oldest.id);
        }
        strategy_->lost(peer);
    }

    void on(const peer_said& event, overlay_actions& out) {
        if (const auto notice = detail::verified<member_removal>(*event.type, *event.content))
            return on_removal(*notice, event.from, out);
        if (has_left_) return;
        if (const auto probe = detail::decoded<distance_probe>(*event.type, *event.content))
            return strategy_->hear_probe(event.from, *probe);
        out.understood = *event.type != message_type_of<distance_probe> &&
                         strategy_->hear(event.from, *event.type, *event.content);
    }

    void on(const overlay_tick&, overlay_actions& out) {
        if (has_left_ || contacts_.empty()) return;
        next_contact_ = (next_contact_ + 1) % contacts_.size();
        const peer_spec& contact = contacts_[next_contact_];
        isolated_tries_ = strategy_->is_alone() ? isolated_tries_ + 1 : 0;
        if (strategy_->is_alone() ||
            (joined_ < contacts_.size() && detail::may_be_an_island(*strategy_, contact.id)))
            return join(contact, out);
        ++joined_;
    }

    void on(const overlay_timer& timer, overlay_actions& out) {
        if (timer.which == offer_timer) {
            for (const dated_peer& each : std::exchange(offered_, {})) end_offer(each, out);
        } else if (has_left_) {
            deferred_timers_.push_back(timer.which);
        } else {
            strategy_->wake(timer.which);
        }
    }

    /// Whether the overlay itself asks for that connection.
    [[nodiscard]] bool holds(const peer_address& peer) const {
        return detail::contains(offered_, peer, &dated_peer::peer) ||
               detail::contains(lost_, peer, &dated_peer::peer);
    }

    /// Whether the peer closed the connection immediately, which means that it has left.
    [[nodiscard]] bool was_refused_by(const peer_address& peer) const {
        return std::ranges::any_of(offered_, [&](const dated_peer& each) {
            return each.peer == peer && strategy_->now() - each.since < outage_min;
        });
    }

    std::unique_ptr<membership_strategy> strategy_;
    peer_spec self_;
    std::vector<peer_spec> contacts_;
    duration interval_;
    std::set<std::string> unidentified_;          // addresses of contacts with unknown ids
    std::map<node_id, std::uint64_t> connected_;  // with their incarnations
    std::vector<std::pair<node_id, std::uint64_t>> departed_;  // the last that were lost
    std::vector<dated_removal> removals_;                      // the latest
    std::uint64_t removals_started_ = 0;
    std::optional<time_point> rejoined_at_;
    // The last few lost neighbours. They are redialled and then rejoined, because they may lead to
    // the other side of a partition.
    std::vector<dated_peer> lost_;
    std::vector<dated_peer> offered_;  // connections held by offer()
    std::vector<node_id> members_;
    std::size_t next_contact_ = 0;
    std::size_t isolated_tries_ = 0;  // consecutive contacts tried while isolated
    std::size_t joined_ = 0;          // contacts joined or skipped
    bool has_left_ = false;
    std::vector<std::uint32_t> deferred_timers_;  // timers that expired after leaving
};

std::unique_ptr<overlay> make_strategy_overlay(std::unique_ptr<membership_strategy> strategy,
                                               const peer_spec& self, std::uint64_t incarnation,
                                               std::vector<peer_spec> contacts, duration interval) {
    return std::make_unique<strategy_overlay>(std::move(strategy), self, incarnation,
                                              std::move(contacts), interval);
}

}  // namespace partita
