#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/text/result.hpp>

#include <partita/runtime/envelope.hpp>

#include "protocol/handshake.hpp"

// A restarted node is a new incarnation and needs a higher number, so that messages to or from an
// earlier incarnation are not mistaken for its own. The number is chosen as follows:
//
// - A node with storage keeps its number there and takes a greater one at each start.
// - A node without storage uses its clock, which may have gone back (another machine, a dead
//   battery). A peer that knows a later incarnation refuses the hello and reports that number. The
//   node picks a higher one and retries, which costs one round trip. Nodes connected only through
//   relays report it in an acknowledgement (delivery_layer).
// - Peers that knew the lower number treat the change as a restart. The node keeps its actors and
//   their addresses.
//
// Any peer may claim a later incarnation of a node, and the node must be able to exceed the claim
// with a number that all nodes accept. All nodes therefore accept the same range: up to a fixed
// time after now. With clock skew, a number at the end of the range is accepted once the slower
// clock catches up.
//
// Two nodes running under one name would overtake each other indefinitely. To detect this: an
// incarnation that was admitted, was replaced and reconnects has been running all along. It is
// refused while its replacement is connected. The node started last thus wins, which is also
// correct when a partitioned node returns after being replaced.
namespace partita::detail {

/// Returns the highest acceptable incarnation: about 67 years from now, so that nodes whose clock
/// starts in 1970 accept nodes with a correct clock.
[[nodiscard]] std::uint64_t incarnation_limit();
/// Returns the highest incarnation that a message claims. Such claims have a lasting effect.
[[nodiscard]] std::uint64_t latest_claimed(const envelope&);

/// This node's incarnation number.
class own_incarnation {
   public:
    /// If `initial` is 0, uses the clock.
    explicit own_incarnation(std::uint64_t initial);
    [[nodiscard]] std::uint64_t number() const { return number_; }
    /// Raises the number above the one stored in `directory`, then stores it. Ignores a stored
    /// number at or above `latest` (see incarnation_limit()), left by a clock that was far ahead.
    /// Requires: exclusive use of an existing directory.
    [[nodiscard]] result<void> store_in(const std::string& directory, std::uint64_t latest);
    /// Advances past an `incarnation` reported by a peer. Returns false if it is not newer, or if
    /// the new number could exceed `latest` (see incarnation_limit()).
    [[nodiscard]] bool advance_past(std::uint64_t incarnation, std::uint64_t latest);

   private:
    [[nodiscard]] result<void> write() const;

    std::uint64_t number_;
    std::string directory_;
};

/// Decides which peers may connect. Used on any thread.
class gatekeeper {
   public:
    virtual ~gatekeeper() = default;
    /// Returns a refusal for an authenticated peer, or nullopt to admit it. `accepted`: the peer
    /// dialled.
    [[nodiscard]] virtual std::optional<refusal> admit(const node_identity&, const lane_identity&,
                                                       bool accepted) = 0;
    /// An authenticated peer knows a later incarnation of this node.
    virtual void outlived_by(std::uint64_t incarnation) = 0;
};

/// Tracks each peer's last admitted incarnation and those it replaced.
class incarnation_table {
   public:
    using presence = std::function<bool(node_id)>;  ///< whether a connection to that node is open

    /// Admits an authenticated peer or returns a refusal. `latest`: see incarnation_limit().
    [[nodiscard]] std::optional<refusal> admit(const node_identity&, std::uint64_t latest,
                                               const presence&);
    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    /// Beyond this many names, disconnected peers are evicted.
    static constexpr std::size_t names_max = 20'000;

   private:
    struct entry {
        std::uint64_t incarnation = 0;
        std::string address;
        std::vector<std::uint64_t> replaced;  // the latest ones, in order
    };
    std::map<node_id, entry> entries_;
};

}  // namespace partita::detail
