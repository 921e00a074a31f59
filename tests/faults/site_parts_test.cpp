#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/schedules/site.hpp>

namespace partita::site_parts_test {

using testing::ElementsAre;

TEST(site_parts, a_message_has_its_endpoints_channel_and_type) {
    const site_parts site("n1 -> n2 on votes commit #3");
    EXPECT_EQ(site.relation(), site_relation::none);
    EXPECT_EQ(site.node(), "n1");
    EXPECT_EQ(site.event_node(), "n2");
    EXPECT_EQ(site.channel(), "votes");
    EXPECT_EQ(site.type(), "commit");
    EXPECT_EQ(site.ordinal(), 3U);
    EXPECT_EQ(site.message_label(), site.text());
    EXPECT_EQ(site.verb(), "");
    EXPECT_EQ(site.peer(), "");
    EXPECT_EQ(site.with_ordinal(12), "n1 -> n2 on votes commit #12");
}

TEST(site_parts, the_peer_of_a_packet_is_its_other_end) {
    const site_parts sent("n1 at send n1 -> c1 tcp_data #2");
    EXPECT_TRUE(sent.is_at_send() && !sent.is_at_receive());
    EXPECT_EQ(sent.peer(), "c1");
    const site_parts received("n1 at receive c2 -> n1 tcp_data #2");
    EXPECT_TRUE(received.is_at_receive() && !received.is_at_send());
    EXPECT_EQ(received.peer(), "c2");
    EXPECT_EQ(received.message_label(), "c2 -> n1 tcp_data #2");
}

TEST(site_parts, the_name_of_a_request_may_contain_keywords) {
    const site_parts site(R"(n1 after c1 -> n1 "GRANT on db at noon" #1)");
    EXPECT_EQ(site.relation(), site_relation::after);
    EXPECT_EQ(site.type(), "GRANT on db at noon");
    EXPECT_EQ(site.channel(), "");
    EXPECT_EQ(with_message(site.message().value(), "tcp_data", 4), "n1 after c1 -> n1 tcp_data #4");
}

TEST(site_parts, the_event_after_which_a_site_lies_is_a_label) {
    const site_parts site("n2 after n1 at timer retry #2");
    EXPECT_EQ(site.event_node(), "n1");
    EXPECT_EQ(site.verb(), "");
    EXPECT_EQ(site_parts(site.event()).verb(), "timer");
}

TEST(site_parts, an_operation_of_a_disk_has_a_verb_and_a_file) {
    const site_parts site("n1 at sync data/wal #7");
    EXPECT_EQ(site.verb(), "sync");
    EXPECT_EQ(site.object(), "data/wal");
    EXPECT_FALSE(site.message());
    EXPECT_EQ(site_parts("n1 at sync #7").object(), "");
}

TEST(site_parts, the_site_of_a_thread_has_a_place) {
    for (const char* const label :
         {"db thread 3 at munmap #2", "db at sell+0x1c #1", "db thread 1 at return from read #4"})
        EXPECT_EQ(to_text(parse_thread_site(label).value()), label);
    for (const char* const label : {"db thread 0 at munmap #2", "db thread x at munmap #2",
                                    "db thread 3 #2", "db at sync db #1", "db at #1", "db at read"})
        EXPECT_FALSE(parse_thread_site(label)) << label;
}

TEST(site_parts, a_label_keeps_its_parts_when_it_moves) {
    site_label first("n1   at\tsync  a #1");
    const site_label second = std::move(first);
    EXPECT_EQ(second.parts().place(), "sync a");
    EXPECT_EQ(site_label().parts().node(), "");
}

TEST(site_parts, each_part_of_a_cut_label_lies_within_it) {
    for (const std::string whole : {R"(n1 at receive c1 -> n1 on x "GET /" #1)",
                                    "n1 thread 2 at return from read #1", " -> n1 after  -> #1"}) {
        for (std::size_t begin = 0; begin <= whole.size(); ++begin) {
            for (std::size_t size = 0; begin + size <= whole.size(); ++size) {
                const std::string label = whole.substr(begin, size);
                const site_parts site(label);
                const std::string_view name = site.message() ? site.message()->name : "";
                for (const std::string_view part :
                     {site.stem(), site.node(), site.event(), site.event_node(), site.object(),
                      site.message_label(), site.peer(), site.channel(), site.type(), name})
                    ASSERT_NE(label.find(part), label.npos) << label;
            }
        }
    }
}

std::vector<site_place> places_of(std::string_view label) {
    std::vector<site_place> places;
    for (int each = 0; each <= static_cast<int>(site_place::thread); ++each) {
        if (is_site_of(static_cast<site_place>(each), label))
            places.push_back(static_cast<site_place>(each));
    }
    return places;
}

TEST(site_parts, the_parts_decide_which_actions_fit_a_site) {
    using enum site_place;
    EXPECT_THAT(places_of("n1 -> n2 commit #1"), ElementsAre(leaving, arriving));
    EXPECT_THAT(places_of("n2 after n1 -> n2 commit #1"), ElementsAre(node, node_end, moment));
    EXPECT_THAT(places_of("n1 at timer retry #1"), ElementsAre(local, node, node_end, moment));
    EXPECT_THAT(places_of("n1 at send n1 -> n2 udp #1"),
                ElementsAre(node, node_end, moment, packet));
    EXPECT_THAT(places_of("n2 at receive n1 -> n2 udp #1"),
                ElementsAre(node, node_end, moment, packet, received_packet));
    EXPECT_THAT(places_of("n1 at write db #1"),
                ElementsAre(node, node_end, moment, disk, writing, unsynced));
    EXPECT_THAT(places_of("n1 at sync db #1"), ElementsAre(node, node_end, moment, disk));
    EXPECT_THAT(places_of("n1 at sync batch #1"), ElementsAre(node_end, moment));
    EXPECT_THAT(places_of("n1 thread 2 at write #1"), ElementsAre(thread));
}

}  // namespace partita::site_parts_test
