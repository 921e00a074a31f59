// HyParView and X-BOT with known bugs.

#include <algorithm>
#include <vector>

#include <partita/runtime/hyparview.hpp>

#include "faulty.hpp"

namespace partita::membership {
namespace {

namespace words = hyparview_words;

/// HyParView as published, for lossless TCP links: shuffles do not detect one-way links.
class published : public hyparview {
   public:
    using hyparview::hyparview;
    using hyparview::on;
    void on(node_id, words::shuffle& message) override { hyparview::on(node_id{}, message); }
};

/// H1: the node that accepts a joiner at the end of a walk does not notify it.
class one_way_join final : public published {
   public:
    using published::on;
    using published::published;
    void on(node_id sender, const words::forward_join& message) override {
        keeps_quiet_ = true;
        published::on(sender, message);
        keeps_quiet_ = false;
    }

   protected:
    void greet(const peer_address& peer, std::uint64_t number) override {
        if (!keeps_quiet_) published::greet(peer, number);
    }

   private:
    bool keeps_quiet_ = false;
};

/// H2: only a connection that was up is watched.
class late_answer final : public hyparview {
   public:
    using hyparview::hyparview;
    void found(const peer_address& peer) override {
        watched_.push_back(peer.id);
        hyparview::found(peer);
    }
    void lost(const peer_address& peer) override {
        if (std::erase(watched_, peer.id) != 0) hyparview::lost(peer);
    }

   private:
    std::vector<node_id> watched_;
};

/// H3: a parting ends the current link even if it refers to an earlier one.
class stale_parting final : public published {
   public:
    using published::on;
    using published::published;
    void on(node_id sender, const words::parting& message) override {
        const auto it = std::find(view().begin(), view().end(), peer_address{sender, {}});
        if (it == view().end()) return;
        const peer_address peer = *it;
        drop(peer);
        remember(peer, message.number);
    }
};

/// H4: a node that has a neighbour ignores further contacts.
class first_contact final : public hyparview {
   public:
    using hyparview::hyparview;
    void join(const peer_address& contact) override {
        if (view().empty()) hyparview::join(contact);
    }
};

/// H7: a dead neighbour occupies its slot, blocking others, until a shuffle is sent to it.
class tests_when_sending final : public hyparview {
   public:
    using hyparview::hyparview;
    void found(const peer_address& peer) override {
        std::erase(departed_, peer);
        hyparview::found(peer);
    }
    void lost(const peer_address& peer) override {
        if (!connects_to(peer)) return hyparview::lost(peer);
        std::erase(departed_, peer);
        departed_.push_back(peer);
    }
    void wake(std::uint32_t tag) override {
        const bool shuffles = tag == 0 && !view().empty();
        const peer_address target = shuffles ? view()[random().below(view().size())] : self();
        if (std::erase(departed_, target) != 0) hyparview::lost(target);
        hyparview::wake(tag);
    }

   private:
    std::vector<peer_address> departed_;
};

/// Nodes with even and odd names are in two places, far from each other.
class two_places : public hyparview {
   public:
    explicit two_places(const hyparview_options& config) : hyparview(config) {
        take_distances_from([this](const peer_address& peer) {
            constexpr duration local = std::chrono::milliseconds(1);
            constexpr duration remote = std::chrono::milliseconds(50);
            return place_of(peer) == place_of(self()) ? local : remote;
        });
    }

   private:
    [[nodiscard]] static int place_of(const peer_address& peer) {
        return (peer.id.name().back() - '0') % 2;
    }
};

/// H5: drops an exchanged neighbour without notifying it.
class one_sided_exchange final : public two_places {
   public:
    using two_places::on;
    using two_places::two_places;
    void on(node_id, words::shuffle& message) override { hyparview::on(node_id{}, message); }
    void on(node_id sender, const words::exchange& message) override {
        using step = words::exchange::step;
        if (message.agreed && message.at == step::from_old && connects_to(message.fresh))
            drop(message.fresh);
        two_places::on(sender, message);
    }
};

/// H6: exchanges the farthest neighbours first and does not search for islands.
class no_far_link final : public two_places {
   public:
    using two_places::two_places;

   protected:
    [[nodiscard]] const peer_address* worst() const override {
        const auto nearer = [this](const peer_address& one, const peer_address& other) {
            return distance_to(one) < distance_to(other);
        };
        const auto farthest = std::max_element(view().begin(), view().end(), nearer);
        return farthest == view().end() || !distance_to(*farthest) ? nullptr : &*farthest;
    }
    void look_for_islands() override {}
};

hyparview_options with_xbot() {
    hyparview_options result;
    result.xbot = true;
    return result;
}

}  // namespace

std::vector<overlay_row> variants_of_hyparview() {
    return {
        strategy_row<published>("hyparview-published"),
        strategy_row<one_way_join>("hyparview-one-way-join"),
        strategy_row<late_answer>("hyparview-late-answer"),
        strategy_row<stale_parting>("hyparview-stale-parting"),
        strategy_row<first_contact>("hyparview-first-contact"),
        strategy_row<tests_when_sending>("hyparview-tests-when-sending"),
        strategy_row<two_places, &with_xbot>("xbot-two-places"),
        strategy_row<one_sided_exchange, &with_xbot>("xbot-one-sided"),
        strategy_row<no_far_link, &with_xbot>("xbot-no-far-link"),
    };
}

}  // namespace partita::membership
