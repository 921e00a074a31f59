#include <gtest/gtest.h>

#include <atomic>
#include <stdexcept>

#include <partita/runtime/client.hpp>
#include <partita/runtime/socket_node.hpp>

#include "raw_peer.hpp"
#include "socket_cluster.hpp"

// Guests are clients that are not nodes. The node survives any guest input, and either returns an
// error or closes the connection.

namespace guest_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;

struct question {
    std::uint64_t number = 0;
    blob weight;
};
PARTITA_MESSAGE(question, number, weight)
struct no_question {};
PARTITA_MESSAGE(no_question)
struct reply_to_it {
    std::uint64_t number = 0;
    blob weight;
};
PARTITA_MESSAGE(reply_to_it, number, weight)

class node_with_guests : public ::testing::Test {
   protected:
    void start(const std::function<void(socket_node_options&)>& change = {}) {
        auto options = node_called("n1", log);
        options.serve = [](node&, const envelope& request, const answer_function& answer) {
            question read;
            if (!decode(request.payload, read)) throw std::runtime_error("this is no question");
            envelope_ptr response(new envelope);
            response->type = &message_type_of<reply_to_it>;
            encode(response->payload, reply_to_it{read.number, read.weight});
            answer(std::move(response));
        };
        if (change) change(options);
        node_ = opened(options);
    }
    [[nodiscard]] client_options to_node() const {
        client_options options;
        options.address = node_->self().address;
        return options;
    }
    /// The node answers another guest.
    [[nodiscard]] bool answers() const {
        const auto guest = client::open(to_node());
        return guest && (*guest)->ask<reply_to_it>(question{7, {}}, 20s)->number == 7;
    }
    /// A guest's connection, under the test's control.
    [[nodiscard]] static bool greet(raw_frames& frames) {
        detail::handshake_options self;
        self.self = {"guest", 1, "", ""};
        self.cluster = "partita";
        detail::handshake side(self, {std::string(detail::guest_lane), 0, 1}, {}, {});
        const detail::handshake_frame hello = side.start();
        frames.send(hello.kind, hello.body);
        return frames.shake_hands(side);
    }

    log_lines log;
    std::unique_ptr<socket_node> node_;
};

std::vector<std::byte> message_of(const detail::message_header& header,
                                  std::span<const std::byte> content) {
    const auto front = detail::encode(header);
    std::vector<std::byte> body(front.begin(), front.end());
    body.insert(body.end(), content.begin(), content.end());
    return body;
}

std::vector<std::byte> encoded_question(const question& request) {
    detail::message_header header;
    header.type = message_type_of<question>.hash;
    header.correlation = request.number;
    payload content;
    encode(content, request);
    return message_of(header, std::as_const(content).bytes());
}

TEST_F(node_with_guests, answers_questions) {
    start();
    EXPECT_TRUE(answers());
    EXPECT_TRUE(answers());
}

TEST_F(node_with_guests, does_not_match_a_late_answer_to_the_next_question) {
    std::function<void()> answer_the_first;
    start([&](auto& options) {
        const auto at_once = options.serve;
        options.serve = [&, at_once](node& here, const envelope& request, answer_function answer) {
            question read;
            if (!decode(request.payload, read) || read.number != 1)
                return at_once(here, request, std::move(answer));
            const auto saved = std::make_shared<const envelope>(request);
            answer_the_first = [&here, at_once, saved, answer] { at_once(here, *saved, answer); };
        };
    });
    const auto guest = client::open(to_node());
    ASSERT_TRUE(guest);
    ASSERT_FALSE((*guest)->ask<reply_to_it>(question{1, {}}, 10ms));
    ASSERT_TRUE(eventually([&] {
        bool arrived = false;
        node_->run([&](node&) { arrived = answer_the_first != nullptr; });
        return arrived;
    }));
    node_->run([&](node&) { answer_the_first(); });
    for (int turn = 0; turn < 2; ++turn) node_->run([](node&) {});  // the answer is sent by then
    ASSERT_TRUE((*guest)->is_connected());
    const auto second = (*guest)->ask<reply_to_it>(question{2, {}}, 20s);
    ASSERT_TRUE(second);
    EXPECT_EQ(second->number, 2U);
}

TEST_F(node_with_guests, reports_why_it_refuses_a_guest) {
    start([](auto& options) { options.security.secret = "the secret of the node"; });
    client_options options = to_node();
    options.security.secret = "the secret of nobody";
    const auto wrong_secret = client::open(options);
    ASSERT_FALSE(wrong_secret);
    EXPECT_NE(wrong_secret.error().find("secret"), std::string::npos) << wrong_secret.error();
    options.cluster = "elsewhere";
    const auto wrong_cluster = client::open(options);
    ASSERT_FALSE(wrong_cluster);
    EXPECT_NE(wrong_cluster.error().find("cluster"), std::string::npos) << wrong_cluster.error();
}

TEST_F(node_with_guests, reports_that_it_serves_no_guests) {
    start([](auto& options) { options.serve = {}; });
    const auto guest = client::open(to_node());
    ASSERT_FALSE(guest);
    EXPECT_NE(guest.error().find("answers no guests"), std::string::npos) << guest.error();
}

TEST_F(node_with_guests, keeps_serving_after_an_invalid_question) {
    start();
    const auto guest = client::open(to_node());
    ASSERT_TRUE(guest);
    EXPECT_FALSE((*guest)->ask<reply_to_it>(no_question{}, 10ms).has_value());
    const raw_socket socket(node_->self().address);
    raw_frames frames(socket);
    ASSERT_TRUE(greet(frames));
    detail::message_header header;
    header.type = message_type_of<question>.hash;
    frames.send(detail::frame_kind::message, message_of(header, std::vector<std::byte>(3)));
    EXPECT_TRUE(eventually([&] { return log.count("this is no question") != 0; })) << log.text();
    EXPECT_TRUE(answers());
}

TEST_F(node_with_guests, disconnects_a_guest_that_stalls_in_the_middle_of_a_question) {
    start([](auto& options) { options.timing.silence_max = 2s; });
    const raw_socket socket(node_->self().address);
    raw_frames frames(socket);
    ASSERT_TRUE(greet(frames));
    const auto whole =
        detail::small_frame(detail::frame_kind::message, 2, encoded_question({1, {}}));
    socket.write(std::span(whole).first(whole.size() / 2));
    socket.wait_for_close();
    EXPECT_TRUE(answers());
}

TEST_F(node_with_guests, disconnects_a_guest_that_asks_and_never_reads) {
    constexpr std::size_t bound = 1 << 20;
    start([](auto& options) { options.limits.queue_bytes_max = bound; });
    const raw_socket socket(node_->self().address);
    raw_frames frames(socket);
    ASSERT_TRUE(greet(frames));
    const blob weight(std::string(10'000, 'w'));
    for (std::uint64_t number = 1; number < 3'000; ++number)
        frames.send(detail::frame_kind::message, encoded_question({number, weight}));
    EXPECT_TRUE(eventually([&] { return node_->count().connections == 0; })) << log.text();
    EXPECT_TRUE(answers());
}

TEST_F(node_with_guests, keeps_serving_after_a_guest_sends_many_unknown_types) {
    start();
    std::uint64_t number = 0;
    while (number < 21'000) {
        const raw_socket socket(node_->self().address);
        raw_frames frames(socket);
        ASSERT_TRUE(greet(frames));
        for (int each = 0; each < 700; ++each) {
            detail::message_header header;
            header.type = mix_bits(++number);
            header.correlation = number;
            payload content;
            encode(content, question{number, {}});
            frames.send(detail::frame_kind::message,
                        message_of(header, std::as_const(content).bytes()));
        }
        for (int each = 0; each < 700; ++each) {
            auto frame = frames.receive();
            if (frame && frame->first == detail::frame_kind::type_name) frame = frames.receive();
            ASSERT_TRUE(frame) << number << "\n" << log.text();
        }
    }
    EXPECT_TRUE(answers()) << log.text();
}

TEST_F(node_with_guests, is_detected_as_stopped_before_the_next_question) {
    start();
    const auto guest = client::open(to_node());
    ASSERT_TRUE(guest);
    EXPECT_TRUE((*guest)->is_connected());
    node_.reset();
    EXPECT_TRUE(eventually([&] { return !(*guest)->is_connected(); }));
}

}  // namespace guest_test
