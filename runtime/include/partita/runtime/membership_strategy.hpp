#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/payload.hpp>
#include <partita/runtime/random_source.hpp>

namespace partita {

struct overlay_actions;

/// The information that strategies exchange to reach a node.
struct peer_address {
    node_id id;
    std::string address;  ///< `host:port`; empty in simulation
    std::string tag{};    ///< lets a strategy distinguish kinds of nodes
    bool operator==(const peer_address& other) const { return id == other.id; }
};
PARTITA_MESSAGE(peer_address, id, address, tag)

/// Echoed to measure round-trip time. The second probe excludes connection setup.
struct distance_probe {
    std::int64_t sent = 0;   ///< nanoseconds on the prober's clock
    std::uint32_t time = 0;  ///< probe number
    bool answered = false;
};
PARTITA_MESSAGE(distance_probe, sent, time, answered)

/// Chooses a node's neighbours under partial membership: HyParView, SCAMP, Cyclon, or your own. A
/// state machine without ports: it receives events and emits messages, timers and connection
/// requests, which the runtime executes in simulation or on sockets. Deterministic for the same
/// events and seed.
///
///     struct hello { peer_address address; };
///     PARTITA_MESSAGE(hello, address)
///
///     /// Each node connects to the three nodes that it heard from most recently.
///     class latest final : public strategy_of<latest, hello> {
///        public:
///         void join(const peer_address& contact) override { say(contact, hello{self()}); }
///         void lost(const peer_address& peer) override { release(peer); }
///         void on(node_id, const hello& message) {
///             if (!connects_to(message.address)) say(message.address, hello{self()});
///             connect(message.address);
///             if (view().size() > 3) release(view().front());
///         }
///     };
///
/// See docs/actors/overlays.md for using it in an application, `partita node` or a test.
class membership_strategy {
   public:
    virtual ~membership_strategy() = default;

    // ---- events --------------------------------------------------------------------------------

    /// Called when the node starts, before any join. May start timers.
    virtual void start() {}
    /// Joins the contact's overlay. Called repeatedly while is_alone().
    virtual void join(const peer_address& contact) = 0;
    /// This node is leaving. All its connections are closed afterwards.
    virtual void leave() {}
    /// A timer has expired.
    virtual void wake(std::uint32_t id) { (void)id; }
    /// A connection requested by either side is up. say() does not need one.
    virtual void found(const peer_address&) {}
    /// A connection was lost or failed, or a message could not be delivered.
    virtual void lost(const peer_address&) {}
    /// A lost neighbour is reachable again and may lead to nodes unknown on this side.
    virtual void regained(const peer_address& peer) { join(peer); }
    /// Reports the round-trip time requested by measure().
    virtual void measured(const peer_address&, duration) {}
    /// Returns false if the type is unknown or the payload does not decode.
    [[nodiscard]] virtual bool hear(node_id sender, const message_type&, const payload&) = 0;

    // ---- queries -------------------------------------------------------------------------------

    /// The requested neighbours, in order of request.
    [[nodiscard]] const std::vector<peer_address>& view() const { return view_; }
    /// Other known nodes, usable as fallback contacts.
    [[nodiscard]] virtual std::vector<peer_address> known() const { return {}; }
    /// Whether the node must join again.
    [[nodiscard]] virtual bool is_alone() const { return view_.empty(); }
    /// Whether a neighbour need not have this node in its view. Broadcasts and routes then use a
    /// link in both directions, so that they reach a node that is in no view.
    [[nodiscard]] virtual bool has_directed_links() const { return false; }

    /// Returns the distance to a node. Without an oracle, probes measure it.
    using distance_oracle = std::function<duration(const peer_address&)>;
    void take_distances_from(distance_oracle oracle) { oracle_ = std::move(oracle); }

   protected:
    [[nodiscard]] const peer_address& self() const { return self_; }
    /// Sets the tag that other nodes see. Call it in start().
    void bear_tag(const std::string& tag) { self_.tag = tag; }
    /// Increases with each restart.
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
    [[nodiscard]] random_source& random() { return random_; }
    /// The time of the current event on the node's clock.
    [[nodiscard]] time_point now() const { return now_; }

    /// Sends a message, which may be lost. Needs no connection.
    template <described T>
    void say(const peer_address& peer, const T& message) {
        encode(add_datagram(peer, message_type_of<T>), message);
    }
    /// Requires: id < 2^31.
    void wake_after(duration, std::uint32_t id);
    /// Requests a call of measured(), which may come immediately, later or never.
    void measure(const peer_address&);
    /// Adds the peer to the view and keeps it connected.
    void connect(const peer_address&);
    /// Keeps a non-neighbour connected, so that it can be promoted immediately.
    void keep_warm(const peer_address&);
    /// Stops requesting the connection. It stays open while the peer requests it.
    void release(const peer_address&);
    /// Closes the connection even if the peer still requests it.
    void disconnect(const peer_address&);
    [[nodiscard]] bool connects_to(const peer_address&) const;

   private:
    friend class strategy_overlay;
    [[nodiscard]] payload& add_datagram(const peer_address&, const message_type&);
    void hear_probe(node_id sender, const distance_probe&);

    peer_address self_;
    std::uint64_t incarnation_ = 1;
    random_source random_{0};
    time_point now_{};
    distance_oracle oracle_;
    std::vector<peer_address> view_;
    overlay_actions* out_ = nullptr;  // output of the current event
};

/// A strategy with the message types `Words`. For each, `Self` defines `on(node_id sender, const
/// Word&)`, or takes `Word&` to modify and forward it.
template <typename Self, described... Words>
class strategy_of : public membership_strategy {
   public:
    [[nodiscard]] bool hear(node_id sender, const message_type& type,
                            const payload& content) final {
        (void)(detail::registered_type<Words>::done && ...);
        bool decoded = false;
        (void)((type.hash == message_type_of<Words>.hash &&
                (decoded = take<Words>(sender, type, content), true)) ||
               ...);
        return decoded;
    }

   private:
    template <typename Word>
    [[nodiscard]] bool take(node_id sender, const message_type& type, const payload& content) {
        Word message{};
        if (detail::decode_message(type, content, message) != detail::decoding::done) return false;
        static_cast<Self&>(*this).on(sender, message);
        return true;
    }
};

}  // namespace partita
