#include <gtest/gtest.h>

#include <array>
#include <string>

#include <partita/runtime/overlay.hpp>

#include "reserved_port.hpp"
#include "socket_cluster.hpp"

// Nodes that listen on all interfaces do not know the address at which others reach them.

namespace addresses_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;

class nodes_that_listen_everywhere : public ::testing::Test {
   protected:
    /// Opens a node that has the machine to itself, as in a container.
    std::unique_ptr<socket_node> on_machine(const std::string& name, const std::string& machine,
                                            const std::string& announced,
                                            std::vector<peer_spec> contacts = {}) {
        auto options = node_called(name, log, std::move(contacts));
        options.listen = machine + port;
        options.advertise = announced + port;
        return opened(options);
    }
    bool are_connected(socket_node& one, socket_node& other) {
        return eventually(
            [&] { return is_connected(one, other.id()) && is_connected(other, one.id()); });
    }

    log_lines log;
    const reserved_port reservation;
    const std::string port = reservation.address("");
};

TEST_F(nodes_that_listen_everywhere, are_dialled_at_their_source_address) {
    const auto n1 = opened(node_called("n1", log));
    // The announced address resolves to ::1, which has no listener.
    auto n2 = on_machine("n2", "127.0.0.1", "[::]", {contact_at(n1->self().address)});
    ASSERT_TRUE(are_connected(*n1, *n2)) << log.text();
    n1->run([](node& here) { here.join(contact_named("n2")); });
    n2.reset();
    EXPECT_TRUE(eventually([&] { return log.count("n1: no connection to 127.0.0.1" + port) != 0; }))
        << log.text();
}

TEST_F(nodes_that_listen_everywhere, are_reached_at_their_discovered_address) {
    const auto n1 = on_machine("n1", "127.0.0.2", "0.0.0.0");
    const auto n2 = on_machine("n2", "127.0.0.3", "0.0.0.0");
    // All local connections come from 127.0.0.1, which has no listener.
    n1->connect({n2->id(), "n2", "127.0.0.1" + port, ""});
    ASSERT_TRUE(eventually([&] { return log.count("n1: no connection to") != 0; })) << log.text();
    n1->run([&](node& here) { here.join(contact_at("127.0.0.3" + port)); });
    EXPECT_TRUE(are_connected(*n1, *n2)) << log.text();
}

TEST_F(nodes_that_listen_everywhere, do_not_dial_themselves_repeatedly) {
    const auto n1 = on_machine("n1", "127.0.0.2", "0.0.0.0", {contact_at("127.0.0.2" + port)});
    ASSERT_TRUE(eventually([&] { return n1->count().refused != 0; }));
    std::this_thread::sleep_for(300ms);  // six times the longest pause between attempts
    EXPECT_LE(n1->count().refused, 2U) << "once a lane";
    EXPECT_LE(log.count("a connection ended"), 1U) << log.text();
    // A name may resolve differently later; the current failure is reported once.
    const auto n2 = on_machine("n2", "localhost", "0.0.0.0", {contact_at("localhost" + port)});
    ASSERT_TRUE(eventually([&] { return n2->count().refused > 5; }));
    EXPECT_EQ(log.count("n2: a connection ended"), 1U) << log.text();
}

TEST_F(nodes_that_listen_everywhere, announce_the_address_that_routes_to_their_contact) {
    const auto n1 = opened(node_called("n1", log));
    const std::string& contact = n1->self().address;
    const auto everywhere = [&](const std::string& name) {
        auto options = node_called(name, log, {contact_at(contact)});
        options.listen = "0.0.0.0:0";
        options.towards = contact;
        return opened(options);
    };
    const auto n2 = everywhere("n2");
    EXPECT_EQ(n2->self().address.find("127.0.0.1:"), 0U) << n2->self().address;
    // n2 and n3 learn of each other only from n1.
    const auto n3 = everywhere("n3");
    EXPECT_TRUE(are_connected(*n2, *n3)) << log.text();
}

/// Each node dials a host name, and is dialled by the other, whose address contains no host name.
TEST(nodes_that_join_each_other_at_once, become_neighbours_although_already_connected) {
    log_lines log;
    for (int left = 20; left > 0; --left) {
        const std::array<reserved_port, 2> ports;
        const auto node_at = [&](std::size_t own) {
            auto options = node_called("n" + std::to_string(own + 1), log);
            options.listen = ports[own].address();
            options.overlay_with = [contact = contact_at(ports[1 - own].address("localhost"))](
                                       const peer_spec& self, std::uint64_t incarnation) {
                overlay_options overlay_setup = parse_overlay("hyparview").value();
                overlay_setup.contacts = {contact};
                return make_overlay(overlay_setup, self, incarnation);
            };
            return opened(options);
        };
        const auto n1 = node_at(0);
        const auto n2 = node_at(1);
        const auto has_neighbour = [](socket_node& member) {
            return member.run([](node& here) { return !here.overlay().neighbours().empty(); });
        };
        ASSERT_TRUE(eventually([&] { return has_neighbour(*n1) && has_neighbour(*n2); }))
            << log.text();
    }
}

}  // namespace addresses_test
