#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "messages.hpp"
#include "store.hpp"

namespace partita::kv {

/// Runs quorum reads and writes (Gifford 1979) for local clients, as in Dynamo: sends to all owners
/// and replies once a quorum has answered. With atomic=on, a read first stores its result on a
/// write quorum, and a write first fetches the latest timestamp from a read quorum (Attiya,
/// Bar-Noy, Dolev 1995; for several writers Lynch, Shvartsman 1997). An operation may time out, but
/// never reports a definite failure.
class coordinator {
   public:
    using accepts = messages<client_read, client_write, client_echo, object_found, object_stored,
                             late_replicas, operation_over>;

    explicit coordinator(shared_view view) : view_(std::move(view)) {}

    void on_message(context&, const client_read&);
    void on_message(context&, const client_write&);
    void on_message(context&, const client_echo&);
    void on_message(context&, const object_found&);
    void on_message(context&, const object_stored&);
    void on_message(context&, const late_replicas&);
    void on_message(context&, const operation_over&);

   private:
    struct open_operation {
        operation_number id;
        caller client;
        std::string key;
        std::vector<node_id> owners{};
        std::optional<client_write> write{};  // none: a read

        std::set<node_id> heard{};  // owners that answered the read
        std::vector<std::pair<node_id, object>> answers{};
        object found{};  // folded() over the answers

        bool storing = false;
        object content{};            // to be stored
        std::set<node_id> stored{};  // owners that have it, or whose stand-in has
        std::size_t acknowledged = 0;
        std::size_t needed = 0;
        std::map<node_id, node_id> stand_ins{};  // owner to fallback node

        bool answered = false;
        timer_id late{};
        timer_id over{};
    };
    using operations = std::map<std::uint64_t, open_operation>;

    [[nodiscard]] bool has(bug defect) const { return view_->options.planted == defect; }
    [[nodiscard]] operations::iterator find(const operation_number&);
    open_operation& begin(context&, const std::string& key);
    void ask(context&, open_operation&);
    void decide(context&, open_operation&);
    void write_back(context&, open_operation&);
    void write(context&, open_operation&, std::int64_t latest);
    void put(context&, open_operation&);
    void answer(context&, open_operation&);
    void finish_if_complete(context&, operations::iterator);
    void repair_stale(context&, const open_operation&);
    void hint(context&, open_operation&, node_id owner, node_id holder);
    [[nodiscard]] timestamp stamp(context&, std::int64_t clock, std::int64_t latest);

    shared_view view_;
    std::uint64_t last_number_ = 0;
    std::int64_t last_time_ = 0;
    operations open_;
    std::map<std::string, version_vector> past_;  // what clients here have seen or written
};

}  // namespace partita::kv
