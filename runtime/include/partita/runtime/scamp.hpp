#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <partita/runtime/membership_strategy.hpp>

namespace partita {

struct scamp_options {
    std::uint32_t copies = 4;  ///< subscription copies beyond one per view entry (c)
    std::uint32_t walk = 100;  ///< maximum hops per copy
    /// Spread a subscription from a random node, because all nodes may share one contact.
    bool indirect = false;
    duration lease{0};                         ///< subscription renewal interval; 0s: never
    duration beat = std::chrono::seconds(10);  ///< heartbeat interval
    std::uint32_t window = 10;                 ///< resubscribe after this many silent intervals
    /// Nodes within this round-trip time form a cluster with its own views; 0s: one cluster.
    duration near{0};
    std::uint32_t bridges = 5;  ///< one node in this many also has an inter-cluster view
    [[nodiscard]] std::string_view wrong() const {
        if (beat == duration{0}) return "beat=1ms or more";
        return bridges == 0 || window == 0 || walk == 0 ? "1 or more" : "";
    }
    bool operator==(const scamp_options&) const = default;
};
PARTITA_MESSAGE(scamp_options, copies, walk, indirect, lease, beat, window, near, bridges)

/// SCAMP protocol messages. `level` is 0 within a cluster and 1 between clusters.
namespace scamp_words {

/// Asks the receiver to spread a subscription.
struct subscribe {
    peer_address who;
    std::uint32_t level = 0;
    std::uint32_t steps = 0;   ///< remaining hops before it is spread
    std::uint32_t copies = 0;  ///< 0: a new node; derived from the view size
};
PARTITA_MESSAGE(subscribe, who, level, steps, copies)

/// Confirms a subscription. The new node adds the sender to its view.
struct accepted {
    peer_address who;
    std::uint32_t level = 0;
};
PARTITA_MESSAGE(accepted, who, level)

/// A copy of a subscription.
struct forwarded {
    peer_address who;
    std::uint32_t level = 0;
    std::uint32_t steps = 0;  ///< remaining
};
PARTITA_MESSAGE(forwarded, who, level, steps)

/// The sender has added the receiver to its view.
struct kept {
    std::uint32_t level = 0;
};
PARTITA_MESSAGE(kept, level)

/// The sender is leaving, and may name a replacement.
struct replace {
    std::optional<peer_address> by;
    std::uint32_t level = 0;
};
PARTITA_MESSAGE(replace, by, level)

struct heartbeat {};
PARTITA_MESSAGE(heartbeat)

/// Requests the known clusters.
struct survey {
    peer_address who;
    std::uint32_t steps = 0;
};
PARTITA_MESSAGE(survey, who, steps)
struct clusters {
    std::vector<peer_address> nodes;  ///< at least one per known cluster
};
PARTITA_MESSAGE(clusters, nodes)

}  // namespace scamp_words

/// SCAMP (Ganesh, Kermarrec, Massoulie): views grow logarithmically with the cluster size, which no
/// node knows. All view entries are neighbours. `scamp` follows NGC 2001; `scamp-v2` adds the
/// indirection and leases of IEEE ToC 2003; `hiscamp` (SIGOPS EW 2002) runs one instance per
/// cluster of nearby nodes and one between clusters.
///
/// Unlike in the paper, a renewal keeps its previous number of copies. Treating it as a new
/// subscription would grow views without bound.
class scamp
    : public strategy_of<scamp, scamp_words::subscribe, scamp_words::accepted,
                         scamp_words::forwarded, scamp_words::kept, scamp_words::replace,
                         scamp_words::heartbeat, scamp_words::survey, scamp_words::clusters> {
   public:
    using options = scamp_options;
    explicit scamp(const scamp_options& config = {}) : options_(config) {}

    void start() override;
    void join(const peer_address& contact) override;
    void leave() override;
    void wake(std::uint32_t id) override;
    void lost(const peer_address&) override;
    void regained(const peer_address&) override;
    void measured(const peer_address&, duration) override;
    [[nodiscard]] bool has_directed_links() const override { return true; }

    virtual void on(node_id sender, const scamp_words::subscribe&);
    virtual void on(node_id sender, const scamp_words::accepted&);
    virtual void on(node_id sender, const scamp_words::forwarded&);
    virtual void on(node_id sender, const scamp_words::kept&);
    virtual void on(node_id sender, const scamp_words::replace&);
    virtual void on(node_id sender, const scamp_words::heartbeat&);
    virtual void on(node_id sender, const scamp_words::survey&);
    virtual void on(node_id sender, const scamp_words::clusters&);

   protected:
    struct held {
        peer_address peer;
        time_point since;
    };
    struct views {
        std::vector<held> out;    ///< the view
        std::vector<node_id> in;  ///< nodes that reported having this node in their view
    };
    /// Whether to add a new node to the view instead of forwarding its subscription.
    [[nodiscard]] virtual bool keeps(const views& lists);
    /// Time without a heartbeat after which the node is considered isolated.
    [[nodiscard]] virtual duration patience() const { return options_.beat * options_.window; }
    [[nodiscard]] views& at(std::uint32_t number) { return levels_[number == 0 ? 0 : 1]; }

   private:
    void add_to_view(const peer_address&, std::uint32_t level);
    void remove_from_view(const peer_address&, std::uint32_t level);
    /// A random view entry other than this peer, or null.
    [[nodiscard]] const peer_address* random_entry_except(const peer_address&, const views&);
    void subscribe(const peer_address& contact, std::uint32_t level);
    void renew();
    void choose_cluster();

    scamp_options options_;
    std::array<views, 2> levels_;
    time_point last_heard_{};
    // While it looks for a cluster:
    std::optional<peer_address> contact_;
    std::optional<peer_address> nearest_;
    duration distance_{0};
};

}  // namespace partita
