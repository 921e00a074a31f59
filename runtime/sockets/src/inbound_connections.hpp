#pragma once

#include <map>

#include "node_group.hpp"

namespace partita::detail {

/// The connections that one thread has accepted, from peers and from clients.
class inbound_connections final : public connection::owner {
   public:
    inbound_connections(node_thread& thread, node_group& group) : thread_(thread), group_(group) {}

    void accept(connection::socket, std::uint64_t number);
    /// Closes the connection if it is not authenticated yet.
    void evict(std::uint64_t number);
    void close_from(node_id peer);
    /// Closes the connections of earlier incarnations. They are usually dead.
    void close_older(node_id peer, std::uint64_t incarnation);
    void abandon_all();

   private:
    void greeted(connection&) override;
    void ready(connection&) override;
    void received(connection&, envelope_ptr) override;
    void requested(connection&, bool) override;
    void closed(connection&, const std::string& reason, connection::ending cause) override;
    void serve(connection& client, envelope_ptr);
    void reply(connection& client, const envelope& answer);

    node_thread& thread_;
    node_group& group_;
    std::map<std::uint64_t, std::shared_ptr<connection>> accepted_;
    std::string last_refusal_;
};

}  // namespace partita::detail
