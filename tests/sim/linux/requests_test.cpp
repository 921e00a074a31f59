#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "requests/connection_reader.hpp"

namespace partita::detail::requests::requests_test {

using namespace std::string_literals;
using enum side;
using testing::ElementsAre;

using conversation = std::vector<std::pair<side, std::string>>;

/// The complete messages if the streams are cut into pieces of that size.
std::vector<request_part> messages_in(const conversation& turns, std::size_t piece_bytes) {
    connection_reader reader(80);
    by_side<name_counts> counts;
    std::vector<request_part> messages;
    for (const auto& [sender, bytes] : turns) {
        for (std::size_t start = 0; start < bytes.size(); start += piece_bytes) {
            for (request_part& each :
                 reader.read(sender, bytes.substr(start, piece_bytes), counts[sender])) {
                if (each.ends && (!each.is_unknown || piece_bytes >= bytes.size()))
                    messages.push_back(std::move(each));
            }
        }
    }
    return messages;
}

/// Also checks that they do not depend on how the streams are cut.
std::vector<std::string> labels_in(const conversation& turns) {
    const auto labels = [&](std::size_t piece_bytes, bool with_unknown) {
        std::vector<std::string> all;
        for (const request_part& each : messages_in(turns, piece_bytes)) {
            if (with_unknown || !each.is_unknown)
                all.push_back(each.name + " #" + std::to_string(each.ordinal));
        }
        return all;
    };
    for (const std::size_t piece_bytes : {1U, 2U, 7U})
        EXPECT_EQ(labels(piece_bytes, false), labels(SIZE_MAX / 2, false)) << piece_bytes;
    return labels(SIZE_MAX / 2, true);
}

std::string big_endian_bytes(std::size_t number, int count) {
    std::string bytes;
    while (count-- > 0) bytes += static_cast<char>(number >> (8 * count));
    return bytes;
}

TEST(requests, http_replies_are_named_after_their_requests) {
    const conversation turns{
        {client,
         "POST /orders/17?a=1 HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}HEAD / HTTP/1.1\r\n\r\n"},
        {server,
         "HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n"
         "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"},
        {client, "POST /orders/18 HTTP/1.1\r\n\r\n"}};
    EXPECT_THAT(labels_in(turns),
                ElementsAre("POST /orders/* #1", "HEAD / #1", "201 for POST /orders/* #1",
                            "200 for HEAD / #1", "POST /orders/* #2"));
    EXPECT_EQ(messages_in(turns, 3).front().text, "POST /orders/17?a=1 {}");
}

TEST(requests, some_http_replies_have_a_length_but_no_body) {
    EXPECT_THAT(labels_in({{client, "GET /a HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n"},
                           {server,
                            "HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n"
                            "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"}}),
                ElementsAre("GET /a #1", "GET /b #1", "304 for GET /a #1", "404 for GET /b #1"));
}

TEST(requests, redis_replies_are_not_matched_once_they_can_be_switched_off) {
    EXPECT_THAT(labels_in({{client, "*3\r\n$6\r\nCLIENT\r\n$5\r\nREPLY\r\n$3\r\nOFF\r\n"},
                           {server, "-ERR\r\n"}})
                    .back(),
                "from port 80 #1");
}

TEST(requests, grpc_messages_are_named_after_their_method) {
    const auto frame = [](char type, char flags, const std::string& body) {
        return big_endian_bytes(body.size(), 3) + type + flags + big_endian_bytes(1, 4) + body;
    };
    const auto field = [](const std::string& name, const std::string& value) {
        return '\0' + big_endian_bytes(name.size(), 1) + name + big_endian_bytes(value.size(), 1) +
               value;
    };
    const std::string type = field("content-type", "application/grpc");
    const std::string message = "\0\0\0\0\2hi"s;
    EXPECT_THAT(
        labels_in({{client, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" +
                                frame(1, 4,
                                      field(":method", "POST") +
                                          field(":path", "/shop.Payments/Charge") + type) +
                                frame(0, 1, message)},
                   {server, frame(1, 4, field(":status", "200") + type) + frame(0, 0, message) +
                                frame(1, 5, field("grpc-status", "14"))}}),
        ElementsAre("shop.Payments/Charge #1", "reply for shop.Payments/Charge #1",
                    "status 14 for shop.Payments/Charge #1"));
}

TEST(requests, redis_commands_are_arrays_or_plain_lines) {
    EXPECT_THAT(labels_in({{client, "*2\r\n$3\r\nget\r\n$2\r\n\r\n\r\n*1\r\n$4\r\nEXEC\r\n"},
                           {server, "$-1\r\n-ERR EXEC without MULTI\r\n"}}),
                ElementsAre("GET #1", "EXEC #1", "reply for GET #1", "error for EXEC #1"));
    EXPECT_THAT(
        labels_in({{client, "SMEMBERS a\r\n"},
                   {server, "*2\r\n$1\r\n1\r\n$1\r\n2\r\n"},
                   {client, "SADD a 3\r\n"},
                   {server, ":1\r\n"}}),
        ElementsAre("SMEMBERS #1", "reply for SMEMBERS #1", "SADD #1", "reply for SADD #1"));
}

TEST(requests, postgres_queries_are_named_by_their_first_keyword) {
    const auto message = [](const std::string& type, const std::string& body) {
        return type + big_endian_bytes(body.size() + 4, 4) + body;
    };
    const std::string ready = message("Z", "I");
    const auto labels = labels_in({{client, message("", "\0\3\0\0user\0test\0\0"s)},
                                   {server, message("R", "\0\0\0\0"s) + ready},
                                   {client, message("Q", " insert into a values (1)\0"s)},
                                   {server, message("C", "INSERT 0 1\0"s) + ready},
                                   {client, message("Q", "COMMIT\0"s)},
                                   {server, message("E", "C40001\0Mconflict\0\0"s) + ready}});
    ASSERT_GE(labels.size(), 4U);
    EXPECT_THAT(
        std::vector(labels.end() - 4, labels.end()),
        ElementsAre("INSERT #1", "reply for INSERT #1", "COMMIT #1", "error for COMMIT #1"));
}

TEST(requests, http_methods_need_not_be_known) {
    EXPECT_THAT(
        labels_in(
            {{client, "QUERY /a HTTP/1.1\r\nContent-Length: 1\r\n\r\nxGET /b HTTP/1.1\r\n\r\n"},
             {server, "HTTP/1.1 204 None\r\n\r\nHTTP/1.1 204 None\r\n\r\n"}}),
        ElementsAre("QUERY /a #1", "GET /b #1", "204 for QUERY /a #1", "204 for GET /b #1"));
}

TEST(requests, redis_attributes_are_skipped) {
    const std::string attribute = "|1\r\n$3\r\nttl\r\n*2\r\n:1\r\n$0\r\n\r\n";
    EXPECT_THAT(
        labels_in({{client, "*1\r\n$4\r\nMGET\r\n*1\r\n$3\r\nSET\r\n"},
                   {server, "*2\r\n" + attribute + ":1\r\n:2\r\n" + attribute + "-ERR\r\n"}}),
        ElementsAre("MGET #1", "SET #1", "reply for MGET #1", "error for SET #1"));
}

TEST(requests, a_published_message_is_no_reply_in_either_version_of_redis) {
    for (const std::string type : {"*", ">"}) {
        const auto push = [&](const std::string& word, const std::string& last) {
            return type + "3\r\n$" + std::to_string(word.size()) + "\r\n" + word +
                   "\r\n$1\r\na\r\n" + last + "\r\n";
        };
        EXPECT_THAT(
            labels_in({{client,
                        "*3\r\n$9\r\nSUBSCRIBE\r\n$1\r\na\r\n$1\r\nb\r\n"
                        "*1\r\n$11\r\nUNSUBSCRIBE\r\n*1\r\n$4\r\nKEYS\r\n"},
                       {server, push("subscribe", ":1") + push("subscribe", ":2") +
                                    push("message", "$1\r\nx") + push("unsubscribe", ":1") +
                                    push("unsubscribe", ":0") + "*1\r\n$7\r\nmessage\r\n"}}),
            ElementsAre("SUBSCRIBE #1", "UNSUBSCRIBE #1", "KEYS #1", "reply for SUBSCRIBE #1",
                        "SUBSCRIBE #1", "MESSAGE #1", "reply for UNSUBSCRIBE #1", "UNSUBSCRIBE #1",
                        "reply for KEYS #1"));
    }
}

TEST(requests, lines_are_named_by_their_first_word_or_their_type) {
    EXPECT_THAT(
        labels_in({{client, "put a 1\n{\"id\": 1, \"type\": \"vote\"}\n"}, {server, "17\n"}}),
        ElementsAre("put #1", "vote #1", "line #1"));
}

TEST(requests, other_bytes_are_named_by_port) {
    EXPECT_THAT(labels_in({{client, "\x16\3\1"}, {server, "\x16\3\3"}}),
                ElementsAre("to port 80 #1", "from port 80 #1"));
    EXPECT_THAT(labels_in({{client, "GET / HTTP/1.1\r\n\r\n"}, {server, "\1\2"}}),
                ElementsAre("GET / #1", "from port 80 #1"));
}

TEST(requests, endless_input_falls_back_to_bytes) {
    for (const std::string start : {"GET /", "*1\r\n$", "word "}) {
        connection_reader reader(80);
        name_counts counts;
        (void)reader.read(client, start, counts);
        const std::string more(buffer_bytes_max, '1');
        for (int count = 0; count < 3; ++count) (void)reader.read(client, more, counts);
        const std::vector<request_part> parts = reader.read(client, more, counts);
        ASSERT_EQ(parts.size(), 1U) << start;
        EXPECT_TRUE(parts.front().is_unknown) << start;
    }
}

TEST(requests, a_name_cannot_break_a_label) {
    EXPECT_THAT(labels_in({{client, "GET /\"a\"{b}\\> HTTP/1.1\r\n\r\n"}}),
                ElementsAre(testing::MatchesRegex("[^\"{}>\\]* #1")));
}

}  // namespace partita::detail::requests::requests_test
