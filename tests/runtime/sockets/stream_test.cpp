#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <cstring>

#include <partita/runtime/names.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/runtime/wire.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>
#include "protocol/frame_reader.hpp"
#include "protocol/frame_writer.hpp"
#include "protocol/send_queue.hpp"
#include "protocol/type_table.hpp"

// How a connection writes and reads messages, tested without a socket.

namespace stream_test {

using namespace partita;
using namespace partita::detail;

struct letter {
    std::string subject;
    blob body;
    std::uint32_t pages = 0;
    blob appendix;
};
PARTITA_MESSAGE(letter, subject, body, pages, appendix)

std::string filled(std::size_t bytes, std::uint64_t seed) {
    std::string content(bytes, ' ');
    for (std::size_t offset = 0; offset < bytes; ++offset) {
        content[offset] = static_cast<char>(mix_bits(seed + offset / 16) >> (offset % 7));
    }
    return content;
}

letter letter_of(std::size_t subject, std::size_t body, std::size_t appendix) {
    return {filled(subject, 1), blob(filled(body, 2)), static_cast<std::uint32_t>(body),
            blob(filled(appendix, 3))};
}

bool same(const letter& left, const letter& right) {
    return left.subject == right.subject && left.body == right.body && left.pages == right.pages &&
           left.appendix == right.appendix;
}

envelope_ptr enveloped(envelope_pool& pool, const letter& content, std::uint64_t ordinal) {
    envelope_ptr result = pool.make();
    result->type = &message_type_of<letter>;
    result->source = actor_id{node_id("n1"), 17};
    result->destination = actor_id{node_id("n2"), 34};
    result->ordinal = ordinal;
    result->correlation = ordinal * 3;
    result->partition_key = ordinal * 5;
    result->is_reply = ordinal % 2 == 0;
    encode(result->payload, content);
    return result;
}

/// Moves queued bytes to the reader in pieces of random size. Calls `on_frame` for each frame.
template <typename Handler>
void move_all(send_queue& from, frame_reader& to, random_source& sizes, const Handler& on_frame) {
    payload content;
    while (!from.empty()) {
        const std::size_t wanted = 1 + sizes.below(sizes.chance(1, 2) ? 40 : 300'000);
        for (const iovec& piece : from.gather(wanted)) {
            const auto* source = static_cast<const std::byte*>(piece.iov_base);
            std::size_t left = piece.iov_len;
            while (left != 0) {
                const std::span<std::byte> buffer = to.free_space(left);
                std::memcpy(buffer.data(), source, buffer.size());
                to.filled(buffer.size());
                source += buffer.size();
                left -= buffer.size();
                for (;;) {
                    const auto frame = to.next(content);
                    RC_ASSERT(frame.has_value());
                    if (!*frame) break;
                    on_frame(**frame, content);
                }
            }
            from.consume(piece.iov_len);
        }
    }
}

TEST(net_stream, decodes_a_blob_without_copying_its_bytes) {
    payload encoded;
    const letter sent = letter_of(10, 100'000, 5'000);
    encode(encoded, sent);
    EXPECT_EQ(encoded.attachments().size(), 2U);
    letter attached;
    ASSERT_TRUE(decode(encoded, attached));
    EXPECT_TRUE(same(sent, attached));
    EXPECT_EQ(attached.body.bytes().data(), sent.body.bytes().data()) << "shared, not copied";
    letter flat;
    ASSERT_TRUE(decode(std::span<const std::byte>(encoded.bytes()), flat));
    EXPECT_TRUE(same(sent, flat));
    EXPECT_TRUE(encoded.attachments().empty());
    letter again;
    ASSERT_TRUE(decode(encoded, again));
    EXPECT_TRUE(same(sent, again));
}

TEST(net_stream, changing_a_payload_does_not_change_a_decoded_blob) {
    payload encoded;
    encode(encoded, letter_of(1, 50'000, 0));
    (void)std::as_const(encoded).bytes();
    letter first;
    ASSERT_TRUE(decode(encoded, first));
    const std::string before(first.body.text());
    encoded.bytes()[30'000] ^= std::byte{1};
    EXPECT_EQ(first.body.text(), before);
    letter second;
    ASSERT_TRUE(decode(encoded, second));
    EXPECT_NE(second.body.text(), before);
}

RC_GTEST_PROP(net_stream, carries_messages_in_any_pieces, ()) {
    envelope_pool pool;
    const auto size = [] {
        return *rc::gen::oneOf(rc::gen::inRange<std::size_t>(0, 200),
                               rc::gen::inRange<std::size_t>(4'000, 20'000),
                               rc::gen::inRange<std::size_t>(60'000, 400'000));
    };
    std::vector<letter> sent;
    const int count = *rc::gen::inRange(1, 12);
    for (int index = 0; index < count; ++index)
        sent.push_back(letter_of(size() % 300, size(), size()));
    frame_writer writer(*rc::gen::element(0, 0, 3), frame_limits{}.frame_bytes_max);
    send_queue queue;
    for (std::size_t index = 0; index < sent.size(); ++index) {
        envelope_ptr message = enveloped(pool, sent[index], index + 1);
        if (index % 3 == 0) {
            auto stamp = std::make_shared<delivery_stamp>();
            stamp->sequence = index;
            message->delivery = std::move(stamp);
        }
        RC_ASSERT(!writer.message(queue, std::move(message)));
    }
    frame_reader reader({});
    random_source sizes(*rc::gen::arbitrary<std::uint64_t>());
    std::size_t received = 0;
    std::size_t names = 0;
    move_all(queue, reader, sizes, [&](const incoming_frame& frame, const payload& content) {
        if (frame.kind == frame_kind::type_name) {
            const auto name = decode_type_name(frame.body);
            RC_ASSERT(name.has_value());
            RC_ASSERT(*name ==
                      (names == 0 ? "letter" : layout_announcement(message_type_of<letter>)[0]));
            ++names;
            return;
        }
        letter read;
        RC_ASSERT(decode(content, read));
        RC_ASSERT(same(read, sent[received]));
        RC_ASSERT(frame.header.ordinal == received + 1);
        RC_ASSERT(frame.header.correlation == (received + 1) * 3);
        RC_ASSERT(frame.header.is_reply == (received % 2 == 1));
        delivery_stamp stamp;
        RC_ASSERT(frame.extension.empty() == (received % 3 != 0));
        if (!frame.extension.empty()) {
            RC_ASSERT(decode(frame.extension, stamp));
            RC_ASSERT(stamp.sequence == received);
        }
        ++received;
    });
    RC_ASSERT(received == sent.size());
    RC_ASSERT(names == 2U);
    RC_ASSERT(pool.in_use() == 0U);
}

/// The dependencies of a causal message when this many nodes all know of each other.
causal_past past_of(std::uint64_t nodes) {
    causal_past result;
    for (std::uint64_t row = 1; row <= nodes; ++row) {
        result.rows.push_back({node_id("n" + std::to_string(row)), 1, row, false, {}});
        for (std::uint64_t entry = 1; entry <= nodes; ++entry)
            result.rows.back().entries.push_back(
                {node_id("n" + std::to_string(entry)), 1, row * entry});
    }
    return result;
}

TEST(net_stream, carries_the_stamps_of_a_hundred_nodes_in_causal_order) {
    envelope_pool pool;
    frame_writer writer(0, frame_limits{}.frame_bytes_max);
    send_queue queue;
    const std::array<std::uint64_t, 6> sizes{3, 52, 53, 75, 100, 2};
    for (const std::uint64_t nodes : sizes) {
        envelope_ptr message = enveloped(pool, letter_of(5, 20 * nodes, 0), nodes);
        auto stamp = std::make_shared<delivery_stamp>();
        stamp->causal = past_of(nodes);
        message->delivery = std::move(stamp);
        ASSERT_FALSE(writer.message(queue, std::move(message)));
    }
    frame_reader reader({});
    random_source pieces(1);
    std::size_t received = 0;
    move_all(queue, reader, pieces, [&](const incoming_frame& frame, const payload& content) {
        if (frame.kind != frame_kind::message) return;
        const std::uint64_t nodes = sizes.at(received++);
        delivery_stamp stamp;
        ASSERT_TRUE(decode(frame.extension, stamp)) << nodes;
        EXPECT_EQ(stamp.causal, past_of(nodes)) << nodes;
        letter read;
        ASSERT_TRUE(decode(content, read)) << nodes;
        EXPECT_TRUE(same(read, letter_of(5, 20 * nodes, 0))) << nodes;
    });
    EXPECT_EQ(received, sizes.size());
}

TEST(net_stream, refuses_a_frame_that_decompresses_beyond_the_limit) {
    envelope_pool pool;
    frame_writer writer(19, frame_limits{}.frame_bytes_max);
    send_queue queue;
    ASSERT_FALSE(
        writer.message(queue, enveloped(pool, {std::string(3'000'000, 'a'), {}, 0, {}}, 1)));
    frame_limits limits;
    limits.frame_bytes_max = 1'000'000;
    frame_reader reader(limits);
    payload content;
    std::optional<frame_error> error;
    for (const iovec& piece : queue.gather(1'000'000)) {
        const auto* source = static_cast<const std::byte*>(piece.iov_base);
        for (std::size_t done = 0; done < piece.iov_len && !error;) {
            const auto buffer = reader.free_space(piece.iov_len - done);
            std::memcpy(buffer.data(), source + done, buffer.size());
            reader.filled(buffer.size());
            done += buffer.size();
            for (;;) {
                const auto frame = reader.next(content);
                if (!frame) error = frame.error();
                if (!frame || !*frame) break;
            }
        }
    }
    ASSERT_TRUE(error);
    EXPECT_EQ(*error, frame_error::undecodable_compression);
}

TEST(net_stream, announces_each_long_name_of_a_source_once) {
    envelope_pool pool;
    send_queue queue;
    frame_writer writer(0, 1 << 20);
    remember_name("chat-node-1");
    remember_name("chat-node-2");
    for (const char* source :
         {"chat-node-1", "n1", "not known here", "chat-node-2", "chat-node-1"}) {
        envelope_ptr message = enveloped(pool, {}, 1);
        message->source.node = node_id(source);
        ASSERT_FALSE(writer.message(queue, std::move(message)));
    }
    EXPECT_EQ(queue.unsent().messages, 5U);
    frame_reader reader({});
    random_source sizes(1);
    std::vector<std::string> names;
    move_all(queue, reader, sizes, [&](const incoming_frame& frame, payload&) {
        if (frame.kind == frame_kind::node_name)
            names.emplace_back(reinterpret_cast<const char*>(frame.body.data()), frame.body.size());
    });
    EXPECT_EQ(names, (std::vector<std::string>{"chat-node-1", "chat-node-2"}));
    EXPECT_EQ(queue.unsent().weight, 0U);
}

/// Its layout does not fit into the name of one type.
template <typename Part>
using eight_of = std::tuple<Part, Part, Part, Part, Part, Part, Part, Part>;
struct wide_message {
    eight_of<eight_of<int>> numbers;
};
PARTITA_MESSAGE(wide_message, numbers)

TEST(net_layout, of_an_unknown_type_arrives_in_pieces_and_is_passed_on) {
    const message_type& sent = message_type_of<wide_message>;
    const std::vector<std::string> pieces = layout_announcement(sent);
    ASSERT_EQ(pieces.size(), 2U);
    for (const bool is_client : {false, true}) {
        announced_types receiver;
        for (const std::string& each : pieces) {
            EXPECT_FALSE(receiver.find(sent.hash));
            EXPECT_LE(each.size(), type_name_bytes_max);
            ASSERT_TRUE(announced_types::is_announcement(each) && receiver.add(each, is_client));
        }
        EXPECT_EQ(layout_announcement(*receiver.find(sent.hash)), pieces);
    }
}

TEST(net_layout, is_refused_when_truncated_or_endless) {
    const std::string whole = layout_announcement(message_type_of<letter>).at(0);
    for (std::size_t length = 1; length < whole.size(); ++length)
        EXPECT_FALSE(announced_types().add(whole.substr(0, length), false)) << length;
    const std::string first = layout_announcement(message_type_of<wide_message>).at(0);
    announced_types receiver;
    int count = 0;
    while (count < 10'000 && receiver.add(first, true)) ++count;
    EXPECT_LT(count, 10'000);
}

}  // namespace stream_test
