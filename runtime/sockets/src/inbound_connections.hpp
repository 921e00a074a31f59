#pragma once

#include <map>

#include "node_group.hpp"

namespace partita::detail {

/// The connections that one thread has accepted: those of clients, and those of peers until their
/// handshake is done.
class inbound_connections final : public connection::owner {
   public:
    inbound_connections(node_thread& thread, node_group& group) : thread_(thread), group_(group) {}

    void accept(connection::socket, std::uint64_t number);
    /// Closes the connection if it is not authenticated yet.
    void evict(std::uint64_t number);
    void abandon_all();

   private:
    void greeted(connection&) override;
    void ready(connection&) override;
    void received(connection&, envelope_ptr) override;
    void closed(connection&, const std::string& reason, connection::ending cause) override;
    void reply(connection& client, const envelope& answer);

    node_thread& thread_;
    node_group& group_;
    std::map<std::uint64_t, std::shared_ptr<connection>> accepted_;
    std::string last_refusal_;
    bool is_closed_ = false;
};

}  // namespace partita::detail
