#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/membership_strategy.hpp>

namespace partita {

/// Defaults follow the paper's experiments where it states them.
struct hyparview_options {
    std::uint32_t active = 5;           ///< maximum size of the active view
    std::uint32_t passive = 30;         ///< maximum size of the passive view
    std::uint32_t active_walk = 6;      ///< steps of a forwarded join (ARWL)
    std::uint32_t passive_walk = 3;     ///< steps left when it is put into a passive view (PRWL)
    std::uint32_t shuffle_active = 3;   ///< active entries per shuffle
    std::uint32_t shuffle_passive = 4;  ///< passive entries per shuffle
    std::uint32_t shuffle_walk = 6;     ///< steps of a shuffle
    duration shuffle_every = std::chrono::seconds(10);
    duration answer_within = std::chrono::seconds(3);  ///< timeout of a neighbour request
    std::uint32_t warm = 0;      ///< passive entries kept connected for fast promotion
    std::string tag;             ///< this node's tag, such as `server`
    std::string reserve;         ///< tag for which active slots are reserved
    std::uint32_t reserved = 0;  ///< number of reserved slots
    bool xbot = false;           ///< neighbours are exchanged for nearer ones
    duration xbot_every = std::chrono::seconds(10);
    std::uint32_t candidates = 2;  ///< probed per round (PSL)
    std::uint32_t unbiased = 1;    ///< farthest neighbours exempt from exchange (UN)
    [[nodiscard]] std::string_view wrong() const {
        if (active == 0 || passive == 0) return "active and passive of 1 or more";
        if (reserved >= active) return "reserved of less than active";
        const bool periodic = shuffle_every != duration{0} && xbot_every != duration{0};
        return periodic ? "" : "shuffle_every and xbot_every of 1ms or more";
    }
    bool operator==(const hyparview_options&) const = default;
};
PARTITA_MESSAGE(hyparview_options, active, passive, active_walk, passive_walk, shuffle_active,
                shuffle_passive, shuffle_walk, shuffle_every, answer_within, warm, tag, reserve,
                reserved, xbot, xbot_every, candidates, unbiased)

/// HyParView protocol messages.
namespace hyparview_words {

/// Sent by a new node to its contact.
struct join {
    peer_address who;
};
PARTITA_MESSAGE(join, who)

struct forward_join {
    peer_address who;
    std::uint32_t steps = 0;  ///< remaining
};
PARTITA_MESSAGE(forward_join, who, steps)

/// The receiver was added to the sender's active view. `number` grows with each addition.
struct neighbour {
    peer_address who;
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(neighbour, who, number)

/// Asks to become a neighbour. Answered by `neighbour` or `refusal`.
struct request {
    peer_address who;
    bool urgent = false;  ///< the sender has no neighbours and must be accepted
};
PARTITA_MESSAGE(request, who, urgent)
struct refusal {};
PARTITA_MESSAGE(refusal)

/// The receiver was removed from the active view. Cancels `neighbour` up to `number`.
struct parting {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(parting, number)

struct shuffle {
    peer_address origin;
    std::vector<peer_address> nodes;
    std::uint32_t neighbours = 0;  ///< how many of the last `nodes` are from the active view
    std::uint32_t steps = 0;
};
PARTITA_MESSAGE(shuffle, origin, nodes, neighbours, steps)
struct shuffle_reply {
    std::vector<peer_address> nodes;
};
PARTITA_MESSAGE(shuffle_reply, nodes)

/// X-BOT: `one` wants to replace its neighbour `old` with `fresh`. `other`, a neighbour of `fresh`,
/// takes `old` in return, so that all four keep their degree. The message travels from `one` to
/// `fresh`, `other` and `old`, and back.
struct exchange {
    enum class step : std::uint8_t { to_fresh, to_other, to_old, from_old, from_other, from_fresh };
    peer_address one;
    peer_address old;
    peer_address fresh;
    peer_address other{};
    step at = step::to_fresh;
    bool agreed = false;
};
PARTITA_MESSAGE(exchange, one, old, fresh, other, at, agreed)

}  // namespace hyparview_words

/// HyParView (Leitao, Pereira, Rodrigues, DSN 2007): a small, symmetric active view of connected
/// nodes, and a larger passive view of replacements.
///
/// Extensions: links are numbered, so a late `parting` cannot end a newer link. Small clusters
/// detect islands, groups whose full views contain only each other. Slots may be reserved, and
/// X-BOT (Leitao, Marques, Pereira, Rodrigues, SRDS 2009) can swap neighbours for nearer ones.
class hyparview : public strategy_of<hyparview, hyparview_words::join,
                                     hyparview_words::forward_join, hyparview_words::neighbour,
                                     hyparview_words::request, hyparview_words::refusal,
                                     hyparview_words::parting, hyparview_words::shuffle,
                                     hyparview_words::shuffle_reply, hyparview_words::exchange> {
   public:
    using options = hyparview_options;
    explicit hyparview(const hyparview_options& config = {}) : options_(config) {}

    void start() override;
    void join(const peer_address& contact) override;
    void leave() override;
    void wake(std::uint32_t id) override;
    void lost(const peer_address&) override;
    void regained(const peer_address&) override;
    void measured(const peer_address&, duration) override;
    [[nodiscard]] std::vector<peer_address> known() const override;

    virtual void on(node_id sender, const hyparview_words::join&);
    virtual void on(node_id sender, const hyparview_words::forward_join&);
    virtual void on(node_id sender, const hyparview_words::neighbour&);
    virtual void on(node_id sender, const hyparview_words::request&);
    virtual void on(node_id sender, const hyparview_words::refusal&);
    virtual void on(node_id sender, const hyparview_words::parting&);
    virtual void on(node_id sender, hyparview_words::shuffle&);
    virtual void on(node_id sender, const hyparview_words::shuffle_reply&);
    virtual void on(node_id sender, const hyparview_words::exchange&);

   protected:
    /// Adds a peer to the active view and notifies it. May evict another.
    void add(const peer_address&);
    /// Sends `neighbour` with the link's number.
    virtual void greet(const peer_address&, std::uint64_t number);
    void part_with(const peer_address&);
    /// Removes a peer from the active view without notifying it.
    void drop(const peer_address&);
    void remember(const peer_address&, std::uint64_t ended = 0);
    /// The neighbour that X-BOT should replace, or null.
    [[nodiscard]] virtual const peer_address* worst() const;
    /// Contacts a node not heard of for a long time, which may be in a separate component.
    virtual void look_for_islands();
    [[nodiscard]] std::optional<duration> distance_to(const peer_address&) const;

   private:
    enum timer : std::uint32_t { shuffle_timer, xbot_timer, first_request_timer };
    struct link {
        node_id peer;
        std::uint64_t ours = 0;
        std::uint64_t theirs = 0;  ///< 0: not yet confirmed by the peer
    };
    struct spare {
        peer_address peer;
        std::uint64_t ended = 0;    ///< its `neighbour` messages up to this number are stale
        std::uint32_t unheard = 0;  ///< local shuffles since it was last known to be reachable
    };

    void merge_sample(const std::vector<peer_address>&, std::vector<node_id>& sent);
    /// Asks a node of the passive view to be a neighbour, while there is room.
    void fill_active_view();
    [[nodiscard]] bool has_room_for(const peer_address&) const;
    [[nodiscard]] std::size_t free_reserved_slots() const;
    /// The neighbour to evict for `newcomer`.
    [[nodiscard]] const peer_address& choose_victim(const peer_address& newcomer);
    /// A random neighbour other than these two, or null.
    [[nodiscard]] const peer_address* random_neighbour_except(node_id one, node_id other = {});
    [[nodiscard]] std::vector<peer_address> sample_spares(std::size_t limit);
    void refresh_warm();
    void mark_reachable(std::span<const peer_address>);
    void shuffle();
    void start_exchange();

    hyparview_options options_;
    std::vector<link> links_;         // of the active view, which is view()
    std::vector<spare> spares_;       // the passive view
    std::vector<node_id> warm_;       // connected passive entries
    std::vector<node_id> sent_;       // in the last shuffle; evicted first for the reply
    std::vector<node_id> requested_;  // by fill_active_view() since the last shuffle
    node_id awaited_;                 // has not answered fill_active_view() yet
    node_id islander_;                // admitted even if the view is full
    node_id bridge_;                  // not evicted: may be the only path to other nodes
    std::uint32_t requests_sent_ = 0;
    std::uint64_t number_ = 0;  // last link number

    // X-BOT state.
    std::vector<std::pair<node_id, duration>> distances_;  // of neighbours and candidates
    std::vector<peer_address> candidates_;
    std::vector<node_id> expected_;  // have a slot reserved until the next round
    std::optional<hyparview_words::exchange> pending_exchange_;  // until its distance is known
};

}  // namespace partita
