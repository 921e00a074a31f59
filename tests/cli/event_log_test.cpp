// The transfer of events from a worker to its parent.

#include <partita/workers/event_log.hpp>

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace partita::test::event_log_test {

std::string print_in_worker(std::span<const std::byte>) { return "as the worker prints it"; }

TEST(event_log, a_type_known_only_to_the_worker_reaches_the_parent_by_name) {
    cli::shared_log log;
    const cli::pipe_pair pipe = cli::make_pipe();
    cli::event_sender worker(log, pipe.workers);
    {
        // Like a type that `partita node` creates from a peer's message: the parent lacks this
        // memory.
        const auto name = std::make_unique<std::string>("stranger");
        const auto met =
            std::make_unique<message_type>(message_type{*name, name_hash(*name), &print_in_worker});
        envelope message;
        message.type = met.get();
        message.source = {node_id("n2"), 1};
        message.destination = {node_id("n1"), 1};
        message.ordinal = 7;
        message.payload.append("abc", 3);
        worker.record({event_kind::drop, {}, node_id("n1"), {}, &message, {}, "nobody takes it"});
    }

    cli::frame_buffer frames;
    const auto sent = log.left();
    frames.incoming().assign(sent.begin(), sent.end());
    const auto frame = frames.next();
    ASSERT_TRUE(frame);
    cli::frame_reader reader(*frame);
    ASSERT_EQ(reader.take<std::uint8_t>(), cli::event_item);
    trace received;
    cli::take_event(reader, received);
    ASSERT_EQ(received.events().size(), 1U);
    const traced_event& event = received.events().front();
    EXPECT_EQ(message_label(event), "n2 -> n1 stranger #7");
    EXPECT_EQ(event.type->hash, name_hash("stranger"));
    EXPECT_EQ(received.message_text(event), "3 bytes of an unknown type");
}

}  // namespace partita::test::event_log_test
