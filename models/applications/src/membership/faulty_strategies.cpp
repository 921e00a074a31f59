// HyParView, X-BOT, Cyclon and SCAMP with known bugs.

#include <algorithm>
#include <vector>

#include <partita/runtime/cyclon.hpp>
#include <partita/runtime/hyparview.hpp>
#include <partita/runtime/scamp.hpp>
#include <partita/runtime/strategy_row.hpp>

#include "bugs.hpp"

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
        suppresses_greeting_ = true;
        published::on(sender, message);
        suppresses_greeting_ = false;
    }

   protected:
    void greet(const peer_address& peer, std::uint64_t number) override {
        if (!suppresses_greeting_) published::greet(peer, number);
    }

   private:
    bool suppresses_greeting_ = false;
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
        // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): drop() erases it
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
            return location_of(peer) == location_of(self()) ? local : remote;
        });
    }

   private:
    [[nodiscard]] static int location_of(const peer_address& peer) {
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
        const auto farthest = std::ranges::max_element(
            view(), {}, [this](const peer_address& it) { return distance_to(it); });
        return farthest == view().end() || !distance_to(*farthest) ? nullptr : &*farthest;
    }
    void look_for_islands() override {}
};

hyparview_options with_xbot() {
    hyparview_options result;
    result.xbot = true;
    return result;
}

/// H13: shuffles with the youngest entry, not the oldest, so it never detects dead nodes.
class youngest_first final : public cyclon {
   public:
    using cyclon::cyclon;

   protected:
    [[nodiscard]] entry take_partner() override {
        const auto youngest = std::ranges::min_element(entries(), {}, &entry::age);
        const entry partner = *youngest;
        entries().erase(youngest);
        return partner;
    }
    /// As in the paper, which relies on the choice of the partner alone.
    [[nodiscard]] bool precedes_failure(const entry&) const override { return false; }
};

/// H9: keeps a subscription with a fixed probability, regardless of view size.
class fair_coin final : public scamp {
   public:
    using scamp::scamp;

   protected:
    [[nodiscard]] bool keeps(const views&) override { return random().chance(2, 5); }
};

/// H11: the replacement's index is a 1-based quotient instead of a remainder.
class miscounted_leave final : public scamp {
   public:
    using scamp::scamp;
    void leave() override {
        const views& here = at(0);
        for (std::size_t number = 1; number <= here.in.size(); ++number) {
            const held& other = here.out.at(number / here.out.size() - 1);
            say({here.in[number - 1], {}}, scamp_words::replace{other.peer, 0});
        }
        scamp::leave();
    }
};

/// H12: uses milliseconds instead of seconds.
class impatient final : public scamp {
   public:
    using scamp::scamp;

   protected:
    [[nodiscard]] duration patience() const override { return scamp::patience() / 1000; }
};

}  // namespace

std::vector<overlay_row> variants() {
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
        strategy_row<youngest_first>("cyclon-youngest-first"),
        strategy_row<fair_coin>("scamp-fair-coin"),
        strategy_row<miscounted_leave>("scamp-miscounted-leave"),
        strategy_row<impatient>("scamp-impatient"),
    };
}

}  // namespace partita::membership
