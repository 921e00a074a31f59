#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/runtime/context.hpp>

/// Messages that carry their causal dependencies, and the checker that reads them: the sparse
/// matrix of Raynal, Schiper and Toueg (IPL 39, 1991). The application keeps the matrix, so the
/// guarantees of the runtime are checked independently of the runtime.
namespace partita::parity {

/// The last known message from one incarnation of a node to another node.
struct last_letter {
    node_id from;
    std::uint64_t incarnation = 0;
    node_id to;
    std::uint64_t number = 0;
    bool operator==(const last_letter&) const = default;
};
PARTITA_MESSAGE(last_letter, from, incarnation, to, number)

/// Sequence number per sender incarnation and destination.
struct letter {
    std::uint64_t incarnation = 0;
    std::uint64_t number = 0;
    std::uint64_t hops = 0;  ///< remaining rounds of replies
    std::vector<last_letter> after;
};
PARTITA_MESSAGE(letter, incarnation, number, hops, after)

/// One per incarnation of a node. Messages may be lost, but must arrive in causal order.
class causal_order_checker {
   public:
    causal_order_checker(node_id self, std::uint64_t incarnation)
        : self_(self), incarnation_(incarnation) {}

    [[nodiscard]] letter write(node_id to, std::uint64_t hops) {
        letter result{incarnation_, 0, hops, {}};
        for (const auto& [between, latest] : latest_) {
            result.after.push_back({between.first, latest.first, between.second, latest.second});
        }
        result.number = next_number(to);
        return result;
    }
    /// Returns an error text if the message arrived out of causal order.
    [[nodiscard]] std::optional<std::string> read(node_id from, const letter& it) {
        const last_letter own{from, it.incarnation, self_, it.number};
        const auto latest = latest_.find({from, self_});
        const bool late =
            latest != latest_.end() && latest->second >= std::pair(it.incarnation, it.number);
        for (const last_letter& each : it.after) learn(each);
        learn(own);
        if (!late) return std::nullopt;
        return "letter " + std::to_string(it.number) + " of " + from.name() +
               " came after one that follows it";
    }

   private:
    using way = std::pair<node_id, node_id>;
    using message_position = std::pair<std::uint64_t, std::uint64_t>;  // sender incarnation, number

    /// Only the latest incarnation of a sender matters to later messages.
    void learn(const last_letter& it) {
        message_position& latest = latest_[{it.from, it.to}];
        latest = std::max(latest, {it.incarnation, it.number});
    }
    [[nodiscard]] std::uint64_t next_number(node_id to) {
        message_position& latest = latest_[{self_, to}];
        latest = latest.first == incarnation_ ? message_position{incarnation_, latest.second + 1}
                                              : message_position{incarnation_, 1};
        return latest.second;
    }

    node_id self_;
    std::uint64_t incarnation_;
    std::map<way, message_position> latest_;
};

}  // namespace partita::parity
