#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "messages.hpp"
#include "server.hpp"

namespace partita::raft {

inline constexpr std::string_view replica_name = "raft";

/// The replicated state machine: registers by key, and which clients have been served. Sessions are
/// never forgotten: a trial is short.
class registers {
   public:
    /// Applies the request. With `sessions`, skips it if its client was already served.
    void apply(const request& input, bool sessions);
    [[nodiscard]] std::string value_of(const std::string& key) const;

   private:
    std::map<std::string, std::string> values_;
    std::set<actor_id> done_;
};

void spawn_replica(node&, const server::options&);

}  // namespace partita::raft
