#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/node.hpp>
#include <partita/trials/application.hpp>

/// What the protocols of a replicated log share: clients, failure detection and the property.
namespace protocols {

using namespace partita;

/// Each command is an actor, and appends its own address, which is unique. Null is a no-op.
using entry = actor_id;
using entry_list = std::vector<entry>;

struct request {
    entry value;
};
PARTITA_MESSAGE(request, value)

struct tick {};
PARTITA_MESSAGE(tick)

/// Asks whether the receiver has lost its leader too.
struct probe {};
PARTITA_MESSAGE(probe)

struct no_leader {
    std::size_t epoch = 0;
};
PARTITA_MESSAGE(no_leader, epoch)

template <typename... Types>
using replica_messages = messages<request, tick, probe, no_leader, Types...>;

/// A replica campaigns only if a majority has lost its leader, so a node that returns from a
/// partition does not disturb the others. Safety does not depend on that.
class log_replica {
   public:
    explicit log_replica(const settings&);
    virtual ~log_replica() = default;

    void on_start(context&);
    void on_message(context&, const request&);
    void on_message(context&, const tick&);
    void on_message(context&, const probe&);
    void on_message(context&, const no_leader&);

   protected:
    /// The highest view, ballot or epoch that this replica has joined.
    [[nodiscard]] virtual std::size_t epoch() const = 0;
    [[nodiscard]] virtual bool leads() const = 0;
    virtual void boot(context&) = 0;
    /// Begins an epoch above the highest one of a majority.
    virtual void campaign(context&, std::size_t epoch_max) = 0;
    /// Requires: leads().
    virtual void propose(context&, entry) = 0;
    virtual void on_tick(context&) = 0;

    [[nodiscard]] bool mutant(std::string_view name) const { return mutants_.contains(name); }
    [[nodiscard]] const std::vector<node_id>& nodes() const { return nodes_; }
    [[nodiscard]] std::size_t own_index() const { return own_index_; }
    [[nodiscard]] std::size_t majority() const { return nodes_.size() / 2 + 1; }
    /// The greatest length that a majority has reached; 0 if too few have reported one.
    [[nodiscard]] std::size_t majority_length(const std::map<node_id, std::size_t>&) const;
    /// The state machine, which a restart empties.
    [[nodiscard]] const entry_list& applied() const { return applied_; }
    /// Executes the next entry. A leader also replies to its client.
    void apply(context&, entry);
    void reset_timeout() { silent_ticks_ = 0; }

   private:
    [[nodiscard]] bool has_timed_out() const;

    std::set<std::string, std::less<>> mutants_;
    std::vector<node_id> nodes_;
    std::size_t own_index_ = 0;
    entry_list applied_;
    std::size_t silent_ticks_ = 0;
    std::map<node_id, std::size_t> leaderless_epochs_;
};

/// The elements from this index on; none if it is past the end.
template <typename T>
[[nodiscard]] std::vector<T> suffix(const std::vector<T>& values, std::size_t first) {
    if (first >= values.size()) return {};
    return {values.begin() + static_cast<std::ptrdiff_t>(first), values.end()};
}

/// Replaces the node's stable state, atomically and durably.
template <typename State>
void store(context& self, const State& state) {
    payload buffer;
    encode(buffer, state);
    const auto* characters = reinterpret_cast<const char*>(buffer.bytes().data());
    self.storage().put("state", {characters, buffer.size()});
    self.storage().sync();
}

/// The last state that the node has stored, or the default one.
template <typename State>
[[nodiscard]] State load(context& self) {
    State state;
    const auto text = self.storage().value_of("state");
    if (text && !decode(std::as_bytes(std::span(*text)), state))
        throw std::runtime_error("the stable state is corrupt");
    return state;
}

inline constexpr std::string_view replica_name = "replica";

void start_multi_paxos(node&, const settings&);
void start_viewstamped(node&, const settings&);
void start_zab(node&, const settings&);

}  // namespace protocols
