#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <partita/runtime/membership_strategy.hpp>

namespace partita {

/// As in the paper's experiments.
struct cyclon_options {
    std::uint32_t view = 20;      ///< view size (c)
    std::uint32_t shuffle = 8;    ///< entries per shuffle (l)
    std::uint32_t walk = 5;       ///< steps of a join, about the average path length
    std::uint32_t connected = 5;  ///< entries kept connected as neighbours
    bool basic = false;           ///< ignore ages; shuffle with a random node
    duration every = std::chrono::seconds(10);
    [[nodiscard]] std::string_view wrong() const {
        if (view == 0 || shuffle == 0 || shuffle > view) return "1 <= shuffle <= view";
        return every == duration{0} ? "every=1ms or more" : "";
    }
    bool operator==(const cyclon_options&) const = default;
};
PARTITA_MESSAGE(cyclon_options, view, shuffle, walk, connected, basic, every)

/// Cyclon protocol messages.
namespace cyclon_words {

struct entry {
    peer_address peer;
    std::uint32_t age = 0;  ///< shuffles since `peer` created the entry
};
PARTITA_MESSAGE(entry, peer, age)

/// Sent by a new node to its contact.
struct join {
    peer_address who;
};
PARTITA_MESSAGE(join, who)

/// A random walk started by a join. Its last node adds the new node to its view.
struct walk {
    peer_address who;
    std::uint32_t steps = 0;  ///< remaining
};
PARTITA_MESSAGE(walk, who, steps)

/// The entry that the new node receives in exchange.
struct welcome {
    entry known;
};
PARTITA_MESSAGE(welcome, known)

struct shuffle {
    std::vector<entry> nodes;
};
PARTITA_MESSAGE(shuffle, nodes)
struct shuffle_reply {
    std::vector<entry> nodes;
};
PARTITA_MESSAGE(shuffle_reply, nodes)

}  // namespace cyclon_words

/// Cyclon (Voulgaris, Gavidia, van Steen, JNSM 2005): constantly changing views, known(), form a
/// random graph. Shuffles are datagrams, since a connection would be used only once. Neighbours are
/// a few current or former view entries, replaced periodically.
///
/// If views have free slots, a shuffle copies entries instead of exchanging them, and a departed
/// node would return from another view. A node therefore refuses the entries that a peer created
/// before it failed.
class cyclon
    : public strategy_of<cyclon, cyclon_words::join, cyclon_words::walk, cyclon_words::welcome,
                         cyclon_words::shuffle, cyclon_words::shuffle_reply> {
   public:
    using options = cyclon_options;
    explicit cyclon(const cyclon_options& config = {}) : options_(config) {}

    void start() override;
    void join(const peer_address& contact) override;
    void leave() override { entries_.clear(); }
    void wake(std::uint32_t) override;
    void found(const peer_address&) override;
    void lost(const peer_address&) override;
    [[nodiscard]] std::vector<peer_address> known() const override;
    [[nodiscard]] bool is_alone() const override { return entries_.empty(); }
    [[nodiscard]] bool has_directed_links() const override { return true; }

    virtual void on(node_id sender, const cyclon_words::join&);
    virtual void on(node_id sender, const cyclon_words::walk&);
    virtual void on(node_id sender, const cyclon_words::welcome&);
    virtual void on(node_id sender, const cyclon_words::shuffle&);
    virtual void on(node_id sender, const cyclon_words::shuffle_reply&);

   protected:
    using entry = cyclon_words::entry;
    /// Removes and returns the next shuffle partner. Requires: the view is not empty.
    [[nodiscard]] virtual entry take_partner();
    /// Whether to refuse the entry, because its node has failed since it created it.
    [[nodiscard]] virtual bool precedes_failure(const entry&) const;
    [[nodiscard]] std::vector<entry>& entries() { return entries_; }

   private:
    [[nodiscard]] bool knows(const peer_address&) const;
    /// Returns up to `limit` distinct entries.
    [[nodiscard]] std::vector<entry> random_entries(std::size_t limit);
    /// Merges new entries into free slots first, then into the slots of `sent`.
    void merge(const std::vector<entry>&, std::vector<entry>& sent);
    void fill_neighbours();
    void replace_oldest_neighbour();
    void note_failure(node_id);

    struct failure {
        node_id peer;
        std::uint32_t round = 0;
    };

    cyclon_options options_;
    std::vector<entry> entries_;
    std::vector<entry> sent_;        // in the last shuffle
    std::uint32_t rounds_ = 0;       // of shuffles
    node_id awaited_;                // the partner of the last shuffle, until it replies
    std::vector<failure> failures_;  // the latest; at most options_.view
};

}  // namespace partita
