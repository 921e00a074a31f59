#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "../common/clients.hpp"
#include "server.hpp"

namespace partita::raft {

inline constexpr std::string_view replica_name = "raft";

/// The replicated state machine: registers by key, and the clients that were served. Sessions never
/// expire, because trials are short.
class registers {
   public:
    /// Applies the request. With `sessions`, skips it if its client was already served.
    void apply(const request& input, bool sessions) {
        const bool is_new = served_.insert(input.client).second;
        if (sessions && !is_new) return;
        std::string& value = values_[input.key];
        if (input.kind == request_kind::write) value.clear();
        value += input.value;
    }
    [[nodiscard]] std::string value_of(const std::string& key) const {
        return values_.contains(key) ? values_.at(key) : std::string(common::not_found);
    }

   private:
    std::map<std::string, std::string> values_;
    std::set<actor_id> served_;
};

void spawn_replica(node&, const server::options&);

}  // namespace partita::raft
