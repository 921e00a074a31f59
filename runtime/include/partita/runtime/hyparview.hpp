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

/// As of the paper's experiments, where it gives them.
struct hyparview_options {
    std::uint32_t active = 5;           ///< most neighbours
    std::uint32_t passive = 30;         ///< most nodes known besides
    std::uint32_t active_walk = 6;      ///< steps of a forwarded join (ARWL)
    std::uint32_t passive_walk = 3;     ///< steps left when it is put into a passive view (PRWL)
    std::uint32_t shuffle_active = 3;   ///< of the active view in a shuffle
    std::uint32_t shuffle_passive = 4;  ///< of the passive view
    std::uint32_t shuffle_walk = 6;     ///< steps of a shuffle
    duration shuffle_every = std::chrono::seconds(10);
    duration answer_within = std::chrono::seconds(3);  ///< a node that is asked to be a neighbour
    std::uint32_t warm = 0;  ///< of the passive view kept connected, to be neighbours at once
    std::string tag;         ///< what this node is: `server`
    std::string reserve;     ///< nodes with that tag have places of their own in the active view,
    std::uint32_t reserved = 0;  ///< so many
    bool xbot = false;           ///< neighbours are exchanged for nearer ones
    duration xbot_every = std::chrono::seconds(10);
    std::uint32_t candidates = 2;  ///< looked at each time (PSL)
    std::uint32_t unbiased = 1;    ///< neighbours, the farthest, that stay as they are (UN)
    [[nodiscard]] std::string_view wrong() const {
        if (active == 0 || passive == 0) return "active and passive of 1 or more";
        if (reserved >= active) return "reserved of less than active";
        const bool turns = shuffle_every != duration{0} && xbot_every != duration{0};
        return turns ? "" : "shuffle_every and xbot_every of 1ms or more";
    }
    bool operator==(const hyparview_options&) const = default;
};
PARTITA_MESSAGE(hyparview_options, active, passive, active_walk, passive_walk, shuffle_active,
                shuffle_passive, shuffle_walk, shuffle_every, answer_within, warm, tag, reserve,
                reserved, xbot, xbot_every, candidates, unbiased)

/// What HyParView nodes say to each other.
namespace hyparview_words {

/// "I am new."
struct join {
    peer_address who;
};
PARTITA_MESSAGE(join, who)

struct forward_join {
    peer_address who;
    std::uint32_t steps = 0;  ///< left to go
};
PARTITA_MESSAGE(forward_join, who, steps)

/// "You are in my active view", for the how-manieth time I put anybody there.
struct neighbour {
    peer_address who;
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(neighbour, who, number)

/// "Take me for a neighbour": answered by `neighbour` or `refusal`.
struct request {
    peer_address who;
    bool urgent = false;  ///< it has none, and must not be refused
};
PARTITA_MESSAGE(request, who, urgent)
struct refusal {};
PARTITA_MESSAGE(refusal)

/// "You are not in my active view any more": undoes `neighbour` up to that number.
struct parting {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(parting, number)

struct shuffle {
    peer_address origin;
    std::vector<peer_address> nodes;
    std::uint32_t neighbours = 0;  ///< so many of them, the last, are in its active view
    std::uint32_t steps = 0;
};
PARTITA_MESSAGE(shuffle, origin, nodes, neighbours, steps)
struct shuffle_reply {
    std::vector<peer_address> nodes;
};
PARTITA_MESSAGE(shuffle_reply, nodes)

/// X-BOT: `one` would have `fresh` for a neighbour instead of `old`. Then `other`, a neighbour of
/// `fresh`, has to get `old` for it, so that all four have as many neighbours as before. The word
/// goes from `one` to `fresh`, `other` and `old`, and back the same way.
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

/// HyParView (Leitao, Pereira, Rodrigues, DSN 2007): a small active view, symmetric, of nodes that
/// are connected, and a larger passive view of nodes to replace them by.
///
/// Beyond the paper: links are numbered, so that a `parting` that comes late ends no newer link.
/// In small clusters, groups of nodes that are full of each other find out that they are islands.
/// Places may be reserved, and neighbours exchanged for nearer ones by X-BOT (Leitao, Marques,
/// Pereira, Rodrigues, SRDS 2009).
class hyparview : public strategy_of<hyparview, hyparview_words::join,
                                     hyparview_words::forward_join, hyparview_words::neighbour,
                                     hyparview_words::request, hyparview_words::refusal,
                                     hyparview_words::parting, hyparview_words::shuffle,
                                     hyparview_words::shuffle_reply, hyparview_words::exchange> {
   public:
    using options = hyparview_options;
    explicit hyparview(const hyparview_options& given = {}) : options_(given) {}

    void start() override;
    void join(const peer_address& contact) override;
    void leave() override;
    void wake(std::uint32_t which) override;
    void lost(const peer_address&) override;
    void regained(const peer_address&) override;
    void measured(const peer_address&, duration) override;
    [[nodiscard]] std::vector<peer_address> known() const override;

    virtual void on(node_id from, const hyparview_words::join&);
    virtual void on(node_id from, const hyparview_words::forward_join&);
    virtual void on(node_id from, const hyparview_words::neighbour&);
    virtual void on(node_id from, const hyparview_words::request&);
    virtual void on(node_id from, const hyparview_words::refusal&);
    virtual void on(node_id from, const hyparview_words::parting&);
    virtual void on(node_id from, hyparview_words::shuffle&);
    virtual void on(node_id from, const hyparview_words::shuffle_reply&);
    virtual void on(node_id from, const hyparview_words::exchange&);

   protected:
    /// Puts it into the active view, for which another may have to go, and tells it.
    void add(const peer_address&);
    /// Says to a neighbour that it is one, by the number of that link.
    virtual void greet(const peer_address&, std::uint64_t number);
    void part_with(const peer_address&);
    /// Out of the active view, without a word.
    void drop(const peer_address&);
    void remember(const peer_address&, std::uint64_t ended = 0);
    /// The neighbour that X-BOT would rather not have; null: it knows none.
    [[nodiscard]] virtual const peer_address* worst() const;
    /// Asks somebody of whom it did not hear for long, who may belong to a cluster of its own.
    virtual void look_for_islands();
    [[nodiscard]] std::optional<duration> distance_to(const peer_address&) const;

   private:
    enum timer : std::uint32_t { shuffle_timer, xbot_timer, question_timers };  // and their numbers
    struct link {
        node_id peer;
        std::uint64_t ours = 0;
        std::uint64_t theirs = 0;  ///< 0: it has not said yet that I am its neighbour
    };
    struct spare {
        peer_address peer;
        std::uint64_t ended = 0;    ///< its `neighbour` up to that number is no more
        std::uint32_t unheard = 0;  ///< shuffles of mine since I heard of a way to it
    };

    void take_in(const std::vector<peer_address>&, std::vector<node_id>& given_away);
    /// Asks a node of the passive view to be a neighbour, while there is room.
    void fill();
    [[nodiscard]] bool has_room_for(const peer_address&) const;
    /// Reserved places that nobody has taken.
    [[nodiscard]] std::size_t places_left() const;
    /// Who goes when there is no room for that one.
    [[nodiscard]] const peer_address& least_wanted(const peer_address& for_whom);
    /// One of the active view but these two; nothing when there is none.
    [[nodiscard]] const peer_address* any_but(node_id one, node_id other = {});
    [[nodiscard]] std::vector<peer_address> some_spares(std::size_t most);
    void keep_some_warm();
    void heard_of_way_to(std::span<const peer_address>);
    void shuffle();
    void look_for_nearer();

    hyparview_options options_;
    std::vector<link> links_;     // of the active view, which is view()
    std::vector<spare> spares_;   // the passive view
    std::vector<node_id> warm_;   // of these, who is connected
    std::vector<node_id> sent_;   // in the last shuffle, and may make room for what comes back
    std::vector<node_id> asked_;  // by fill() since the last shuffle
    node_id awaited_;             // of them, who has not answered
    node_id islander_;            // who gets a place in any case
    node_id bridge_;              // who keeps it, for it may be the only way to others
    std::uint32_t question_ = 0;  // how many were asked ever
    std::uint64_t number_ = 0;    // of links

    // Of X-BOT:
    std::vector<std::pair<node_id, duration>> distances_;  // of neighbours and candidates
    std::vector<peer_address> candidates_;
    std::vector<node_id> expected_;  // for whom a place is kept, until the next round
    std::optional<hyparview_words::exchange> considered_;  // until its distance is known
};

}  // namespace partita
