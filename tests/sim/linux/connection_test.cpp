#include <cerrno>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "two_ends.hpp"

namespace partita::detail::tcp::connection_test {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

struct tcp_connection : testing::Test, two_ends {
    /// Completes the handshake, and forgets its packets.
    void establish() {
        connect();
        run_for(1s);
        ASSERT_TRUE(client.is_connected && server.is_connected);
        ASSERT_THAT(take_log(), ElementsAre("> connect", "< accept", "> ack"));
    }
    void write(std::size_t bytes) { client.link->write(std::string(bytes, 'x'), now); }
    /// Runs for an hour, and returns the whole seconds until the client's connection ended.
    std::int64_t seconds_until_end() {
        const time_point start = now;
        run_for(1h);
        EXPECT_FALSE(client.link);
        return (client.failed_at - start) / 1s;
    }
    /// Passes a write of the server to the client without delay.
    void deliver_by_hand(std::string_view bytes) {
        server.link->write(bytes, now);
        const packet content = *server.link->next_packet(now);
        last_sequence = content.sequence;
        client.link->receive(content, now);
    }
    position last_sequence = 0;
};

constexpr options quick_keepalive{
    .keepalive_idle = 5s, .keepalive_interval = 1s, .keepalive_probes = 3};

TEST_F(tcp_connection, the_server_sees_a_connection_after_the_third_packet) {
    connect();
    run_for(2500us);
    EXPECT_TRUE(client.is_connected);
    EXPECT_FALSE(server.is_connected);
    run_for(1ms);
    EXPECT_TRUE(server.is_connected);
}

TEST_F(tcp_connection, a_closed_port_refuses_at_once) {
    server.is_listening = false;
    connect();
    EXPECT_EQ(seconds_until_end(), 0);
    EXPECT_EQ(client.error, ECONNREFUSED);
}

TEST_F(tcp_connection, both_ends_can_connect_at_once) {
    server.link.emplace(server.start, now);
    connect();
    run_for(100ms);
    write(3);
    run_for(100ms);
    EXPECT_EQ(server.received(), "xxx");
}

TEST_F(tcp_connection, a_handshake_times_out_after_127_seconds) {
    cut_network();
    connect();
    EXPECT_EQ(seconds_until_end(), 127);
    EXPECT_EQ(client.error, ETIMEDOUT);
    EXPECT_EQ(take_log(), std::vector<std::string>(7, "> connect"));
}

TEST_F(tcp_connection, an_option_limits_the_requests) {
    cut_network();
    connect();
    client.link->configure({.connect_retries = 2}, now);
    EXPECT_EQ(seconds_until_end(), 7);
}

TEST_F(tcp_connection, data_times_out_after_15_minutes) {
    establish();
    cut_network();
    write(1);
    EXPECT_EQ(seconds_until_end(), 926);
    EXPECT_EQ(client.error, ETIMEDOUT);
}

TEST_F(tcp_connection, an_orphan_gives_up_sooner_and_reports_nothing) {
    establish();
    cut_network();
    write(1);
    client.link->release(now);
    EXPECT_EQ(seconds_until_end(), 103);
    EXPECT_EQ(client.error, 0);
}

TEST_F(tcp_connection, the_user_timeout_limits_unacknowledged_data) {
    establish();
    client.link->configure({.user_timeout = 10s}, now);
    cut_network();
    write(1);
    EXPECT_EQ(seconds_until_end(), 10);
    EXPECT_EQ(client.error, ETIMEDOUT);
}

TEST_F(tcp_connection, a_slow_network_causes_no_repetition) {
    delays = [] { return std::vector<duration>{300ms}; };
    establish();
    write(1);
    run_for(1min);
    EXPECT_THAT(take_log(), ElementsAre("> data 1", "< ack"));
}

TEST_F(tcp_connection, keepalive_detects_a_silent_peer) {
    establish();
    client.link->configure(quick_keepalive, now);
    run_for(6s);
    EXPECT_THAT(take_log(), ElementsAre("> ack", "< ack"));
    cut_network();
    EXPECT_EQ(seconds_until_end(), 7);
    EXPECT_EQ(client.error, ETIMEDOUT);
    EXPECT_THAT(take_log(), ElementsAre("> ack", "> ack", "> ack", "> reset"));
}

TEST_F(tcp_connection, the_user_timeout_replaces_the_number_of_probes) {
    establish();
    options chosen = quick_keepalive;
    chosen.user_timeout = 20s;
    client.link->configure(chosen, now);
    cut_network();
    EXPECT_EQ(seconds_until_end(), 20);
}

TEST_F(tcp_connection, a_restarted_peer_answers_keepalive_with_a_reset) {
    establish();
    client.link->configure(quick_keepalive, now);
    server.link.reset();
    EXPECT_EQ(seconds_until_end(), 5);
    EXPECT_EQ(client.error, ECONNRESET);
}

TEST_F(tcp_connection, a_new_connection_replaces_a_half_open_one) {
    establish();
    client = {.start = {.first = 1'000'000, .receive_bytes = usual_receive_bytes}};
    connect();
    run_for(20ms);
    EXPECT_THAT(take_log(),
                ElementsAre("> connect", "< ack", "> reset", "> connect", "< accept", "> ack"));
    EXPECT_EQ(server.error, ECONNRESET);
    EXPECT_TRUE(client.is_connected);
}

TEST_F(tcp_connection, a_slow_reader_slows_the_writer) {
    server.start.receive_bytes = 10 * segment_bytes;
    establish();
    write(20 * segment_bytes);
    run_for(1s);
    EXPECT_THAT(take_log(),
                ElementsAre("> data 14480", "< ack", "> ack", "< ack", "> ack", "< ack"));
    run_for(1h);
    EXPECT_EQ(client.acknowledged_bytes, 10 * segment_bytes);
    server.link->consume(10 * segment_bytes, server.start.receive_bytes);
    run_for(5ms);
    EXPECT_EQ(client.acknowledged_bytes, 20 * segment_bytes);
}

TEST_F(tcp_connection, a_probe_replaces_a_lost_window_update) {
    server.start.receive_bytes = 2 * segment_bytes;
    establish();
    write(3 * segment_bytes);
    run_for(10ms);
    server.link->consume(2 * segment_bytes, server.start.receive_bytes);
    ASSERT_TRUE(server.link->next_acknowledgement());
    run_for(300ms);
    EXPECT_EQ(client.acknowledged_bytes, 3 * segment_bytes);
}

TEST_F(tcp_connection, the_user_timeout_limits_a_closed_window) {
    establish();
    client.link->configure({.user_timeout = 10s}, now);
    write(2 * usual_receive_bytes);
    EXPECT_EQ(seconds_until_end(), 10);
}

TEST_F(tcp_connection, a_closed_window_does_not_keep_an_orphan) {
    establish();
    write(2 * usual_receive_bytes);
    client.link->release(now);
    EXPECT_LT(seconds_until_end(), 600);
    EXPECT_EQ(server.error, ECONNRESET);
}

TEST_F(tcp_connection, a_small_read_sends_no_window_update) {
    establish();
    write(100);
    run_for(1s);
    server.link->consume(100, usual_receive_bytes);
    run_for(1s);
    EXPECT_THAT(take_log(), ElementsAre("> data 100", "< ack"));
    EXPECT_EQ(client.link->deadline(), never);
}

TEST_F(tcp_connection, a_closed_socket_answers_data_with_a_reset) {
    establish();
    server.link->release(now);
    run_for(1s);
    EXPECT_TRUE(client.is_finished);
    write(1);
    run_for(1s);
    EXPECT_EQ(client.error, ECONNRESET);
}

TEST_F(tcp_connection, a_closed_socket_lingers_without_a_timer) {
    establish();
    client.link->release(now);
    run_for(2ms);
    EXPECT_EQ(client.link->expiry(), now + 60s);
    run_for(10s);
    server.link->release(now);
    run_for(1ms);
    EXPECT_EQ(client.link->expiry(), now + 60s);
    EXPECT_EQ(client.link->deadline(), never);
    EXPECT_THAT(take_log(), ElementsAre("> close", "< ack", "< close", "> ack"));
}

TEST_F(tcp_connection, a_reset_that_overtakes_lost_data_still_arrives) {
    establish();
    write(1);
    ASSERT_TRUE(client.link->next_packet(now));
    client.link->abort(0);
    run_for(1s);
    EXPECT_THAT(take_log(), ElementsAre("> reset", "< ack", "> reset"));
    EXPECT_EQ(server.error, ECONNRESET);
}

TEST_F(tcp_connection, writes_keep_their_boundaries_by_default) {
    establish();
    write(4), write(60'000);
    run_for(1s);
    EXPECT_THAT(take_log(), ElementsAre("> data 4", "> data 60000", "< ack", "< ack"));
}

TEST_F(tcp_connection, writes_can_be_joined) {
    client.start.joins = true;
    establish();
    write(4), write(4);
    run_for(1s);
    EXPECT_THAT(server.reads, ElementsAre("xxxxxxxx"));
}

TEST_F(tcp_connection, only_large_writes_are_cut_and_only_at_segments) {
    client.start.cuts = true;
    establish();
    std::set<std::size_t> sizes;
    for (int round = 0; round < 20; ++round) write(segment_bytes), write(3 * segment_bytes + 1);
    run_for(1s);
    for (const std::string& each : server.reads) sizes.insert(each.size());
    EXPECT_THAT(sizes, ElementsAre(1, 1448, 1449, 2896, 2897, 4344));
}

TEST_F(tcp_connection, a_split_delays_the_rest_and_the_end_of_the_stream) {
    establish();
    deliver_by_hand("abcd");
    client.link->split_at(last_sequence + 1, now);
    server.link->finish();
    client.link->receive(*server.link->next_packet(now), now);
    run_for(99us);
    EXPECT_FALSE(client.is_finished);
    run_for(1us);
    EXPECT_THAT(client.reads, ElementsAre("a", "bcd"));
    EXPECT_TRUE(client.is_finished);
}

TEST_F(tcp_connection, a_join_waits_for_the_next_data_or_a_short_time) {
    establish();
    deliver_by_hand("a");
    client.link->join_with_next(now);
    run_for(10ms);
    deliver_by_hand("b");
    run_for(10ms);
    deliver_by_hand("c");
    client.link->join_with_next(now);
    run_for(39ms);
    EXPECT_THAT(client.reads, ElementsAre("ab"));
    run_for(1ms);
    EXPECT_THAT(client.reads, ElementsAre("ab", "c"));
}

TEST_F(tcp_connection, unsent_writes_can_be_taken_back) {
    establish();
    write(1), write(2);
    server.link->receive(*client.link->next_packet(now), now);
    client.link->discard_new_writes();
    client.link->release(now);
    run_for(1s);
    EXPECT_EQ(server.received(), "x");
    EXPECT_TRUE(server.is_finished);
}

TEST_F(tcp_connection, packets_of_an_older_connection_change_nothing) {
    establish();
    for (const packet_kind kind : {packet_kind::connect, packet_kind::accept, packet_kind::data,
                                   packet_kind::close, packet_kind::reset, packet_kind::ack})
        server.link->receive({.kind = kind, .sequence = 5, .acknowledged = 7, .data = "old"}, now);
    run_for(1s);
    EXPECT_THAT(server.reads, IsEmpty());
    EXPECT_TRUE(!server.is_finished && server.link->is_established());
}

}  // namespace partita::detail::tcp::connection_test
