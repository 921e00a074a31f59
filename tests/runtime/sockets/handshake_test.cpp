#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <partita/runtime/security.hpp>
#include "protocol/handshake.hpp"

namespace handshake_test {

using namespace partita::detail;
using testing::HasSubstr;

const std::string secret = "sixteen bytes or more of it";

handshake_nonce nonce_of(std::uint8_t number) {
    handshake_nonce nonce;
    nonce.fill(number);
    return nonce;
}

handshake_options side(const std::string& node, std::uint8_t nonce) {
    return {.self = {node, 5, node + ".example:4000", "voter"},
            .cluster = "blue",
            .secret = secret,
            .nonce = nonce_of(nonce)};
}

const lane_identity lane{"gossip", 2, 4};

handshake dialler(const handshake_options& options = side("n1", 1),
                  const std::string& expected = {}, admission admit = {}) {
    return {options, lane, partita::node_id(expected), std::move(admit)};
}

handshake acceptor(const handshake_options& options = side("n2", 2), admission admit = {}) {
    return {options, std::move(admit)};
}

/// Returns the frame that a step sends. Throws if there is none.
handshake_frame sent_by(const handshake_step& step) { return step.send.value(); }

/// A frame in transit, and its sender.
struct sent_frame {
    bool from_dialler;
    handshake_frame frame;
};

/// The frames and the result of one handshake.
struct transcript {
    std::vector<sent_frame> sent_frames;
    handshake_step dialler;
    handshake_step acceptor;
    [[nodiscard]] bool done() const { return dialler.done && acceptor.done; }
};

using frame_editor = std::function<void(std::size_t, handshake_frame&)>;

/// Relays frames until both ends are idle, passing each through `edit` with its number.
transcript carry(handshake& from, handshake& to, const frame_editor& edit = {}) {
    transcript all;
    std::deque<sent_frame> sent{{true, from.start()}};
    while (!sent.empty()) {
        sent_frame next = std::move(sent.front());
        sent.pop_front();
        all.sent_frames.push_back(next);
        if (edit) edit(all.sent_frames.size() - 1, next.frame);
        handshake_step& end = next.from_dialler ? all.acceptor : all.dialler;
        end = next.from_dialler ? to.on_frame(next.frame.kind, next.frame.body)
                                : from.on_frame(next.frame.kind, next.frame.body);
        if (end.send) sent.push_back({!next.from_dialler, *end.send});
    }
    return all;
}

transcript carry(const handshake_options& left, const handshake_options& right,
                 const std::string& expected = {}) {
    handshake from = dialler(left, expected);
    handshake to = acceptor(right);
    return carry(from, to);
}

bool is_line(const std::string& text) {
    return !text.empty() && std::none_of(text.begin(), text.end(), [](unsigned char character) {
        return character < ' ' || character == 0x7f;
    });
}

/// Both ends know why there is no connection: one detected it and notified the other.
void expect_refused(const transcript& result, refusal_code code, const std::string& part) {
    ASSERT_TRUE(result.dialler.failed && result.acceptor.failed);
    for (const auto& end : {result.dialler, result.acceptor}) {
        EXPECT_FALSE(end.done);
        EXPECT_EQ(end.failed->code, code);
        EXPECT_THAT(end.failed->text, HasSubstr(part));
        EXPECT_TRUE(is_line(end.failed->text));
    }
}

TEST(net_handshake, two_nodes_with_one_secret_authenticate_in_four_frames) {
    handshake from = dialler(side("n1", 1), "n2");
    handshake to = acceptor();
    const transcript all = carry(from, to);
    ASSERT_TRUE(all.done());
    std::vector<frame_kind> kinds;
    for (const sent_frame& each : all.sent_frames) kinds.push_back(each.frame.kind);
    EXPECT_THAT(kinds, testing::ElementsAre(frame_kind::hello, frame_kind::challenge,
                                            frame_kind::proof, frame_kind::welcome));
    EXPECT_EQ(from.peer(), side("n2", 2).self);
    EXPECT_EQ(to.peer(), side("n1", 1).self);
    EXPECT_EQ(to.lane(), lane);
}

TEST(net_handshake, the_longest_names_fit_into_a_frame) {
    handshake_options left = side(std::string(name_bytes_max, 'a'), 1);
    handshake_options right = side(std::string(name_bytes_max, 'b'), 2);
    for (auto* each : {&left, &right}) {
        each->self.address = std::string(name_bytes_max, 'c');
        each->self.tag = std::string(tag_bytes_max, 'd');
        each->cluster = std::string(name_bytes_max, 'e');
    }
    const lane_identity wide{std::string(name_bytes_max, 'f'), 1023, lane_count_max};
    ASSERT_TRUE(check(left.self) && check(wide));
    handshake from(left, wide, partita::node_id(right.self.node), {});
    handshake to = acceptor(right);
    EXPECT_TRUE(carry(from, to).done());
    EXPECT_EQ(to.lane(), wide);
}

TEST(net_handshake, an_oversized_identity_is_refused_by_its_sender) {
    handshake_options oversized = side("n1", 1);
    oversized.self.tag = std::string(handshake_body_bytes_max, 'd');
    handshake from = dialler(oversized);
    const handshake_frame first = from.start();
    EXPECT_EQ(first.kind, frame_kind::refusal);
    EXPECT_LE(first.body.size(), handshake_body_bytes_max);
    handshake to = acceptor(oversized);
    const handshake_step answer =
        to.on_frame(frame_kind::hello, dialler(side("n2", 2)).start().body);
    ASSERT_TRUE(answer.failed);
    EXPECT_THAT(answer.failed->text, HasSubstr("too long"));
    EXPECT_LE(sent_by(answer).body.size(), handshake_body_bytes_max);
}

TEST(net_handshake, no_frame_shows_the_secret) {
    for (const sent_frame& each : carry(side("n1", 1), side("n2", 2)).sent_frames) {
        const std::string body(reinterpret_cast<const char*>(each.frame.body.data()),
                               each.frame.body.size());
        EXPECT_EQ(body.find(secret), std::string::npos);
    }
}

/// SHA-256 of bytes, as bytes.
std::string sha256(std::span<const std::byte> bytes) {
    std::string sum(SHA256_DIGEST_LENGTH, '\0');
    SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
           reinterpret_cast<unsigned char*>(sum.data()));
    return sum;
}

/// Checks that the last 32 bytes of a frame are the documented proof.
void expect_proof(const handshake_frame& frame, const std::string& signed_text) {
    std::string right(SHA256_DIGEST_LENGTH, '\0');
    HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
         reinterpret_cast<const unsigned char*>(signed_text.data()), signed_text.size(),
         reinterpret_cast<unsigned char*>(right.data()), nullptr);
    ASSERT_GE(frame.body.size(), right.size());
    const auto proof = std::span(frame.body).last(right.size());
    EXPECT_EQ(std::string(reinterpret_cast<const char*>(proof.data()), proof.size()), right);
}

TEST(net_handshake, the_proofs_are_the_documented_ones) {
    handshake from = dialler();
    handshake to = acceptor();
    from.bind("the session");
    to.bind("the session");
    const transcript all = carry(from, to);
    ASSERT_TRUE(all.done());
    const std::string session = "the session";
    const std::span<const std::byte> challenge = all.sent_frames[1].frame.body;
    const std::string before =
        sha256(std::as_bytes(std::span(session))) + sha256(all.sent_frames[0].frame.body);
    expect_proof(all.sent_frames[1].frame,
                 "partita acceptor" + before + sha256(challenge.first(challenge.size() - 32)));
    expect_proof(all.sent_frames[2].frame, "partita dialler" + before + sha256(challenge));
}

TEST(net_handshake, other_secrets_are_refused) {
    auto left = side("n1", 1);
    left.secret += "?";
    expect_refused(carry(left, side("n2", 2)), refusal_code::wrong_secret, "same secret");
}

TEST(net_handshake, a_node_without_a_secret_and_one_with_refuse_each_other) {
    auto without = side("n1", 1);
    without.secret.clear();
    expect_refused(carry(without, side("n2", 2)), refusal_code::wrong_secret, "same secret");
    auto acceptor_without = side("n2", 2);
    acceptor_without.secret.clear();
    expect_refused(carry(side("n1", 1), acceptor_without), refusal_code::wrong_secret, "secret");
    EXPECT_TRUE(carry(without, acceptor_without).done());
}

TEST(net_handshake, a_dialler_that_does_not_check_the_acceptor_is_still_refused) {
    handshake to = acceptor();
    auto stranger = side("n1", 1);
    stranger.secret = "some other secret, long enough";
    handshake from = dialler(stranger);
    handshake accomplice = acceptor([] {
        auto options = side("n2", 2);
        options.secret = "some other secret, long enough";
        return options;
    }());
    // The accomplice makes the stranger write a proof with the wrong secret.
    const auto hello = from.start();
    ASSERT_TRUE(to.on_frame(hello.kind, hello.body).send);
    const auto challenge = sent_by(accomplice.on_frame(hello.kind, hello.body));
    const auto proof = sent_by(from.on_frame(challenge.kind, challenge.body));
    ASSERT_EQ(proof.kind, frame_kind::proof);
    const auto end = to.on_frame(proof.kind, proof.body);
    ASSERT_TRUE(end.failed);
    EXPECT_EQ(end.failed->code, refusal_code::wrong_secret);
    EXPECT_EQ(sent_by(end).kind, frame_kind::refusal);
}

TEST(net_handshake, another_cluster_is_refused) {
    auto left = side("n1", 1);
    left.cluster = "green";
    expect_refused(carry(left, side("n2", 2)), refusal_code::wrong_cluster,
                   "\"n1\" is of cluster \"green\", node \"n2\" of cluster \"blue\"");
}

TEST(net_handshake, another_node_than_the_one_dialled_is_refused) {
    expect_refused(carry(side("n1", 1), side("n2", 2), "n3"), refusal_code::wrong_node,
                   "dialled node \"n3\", reached node \"n2\"");
}

TEST(net_handshake, a_node_does_not_connect_to_itself) {
    expect_refused(carry(side("n1", 1), side("n1", 2)), refusal_code::self_connection, "itself");
    handshake_options other = side("n1", 2);
    ++other.self.incarnation;
    expect_refused(carry(side("n1", 1), other), refusal_code::name_taken, "of the same name");
}

TEST(net_handshake, proofs_cannot_be_relayed_between_two_tls_sessions) {
    handshake from = dialler();
    handshake to = acceptor();
    from.bind("the session with who stands between");
    to.bind("the session of who stands between");
    expect_refused(carry(from, to), refusal_code::wrong_secret, "same secret");
    handshake bound = dialler();
    handshake unbound = acceptor();
    bound.bind("one session");
    expect_refused(carry(bound, unbound), refusal_code::wrong_secret, "same secret");
    handshake same = dialler();
    handshake other_end = acceptor();
    same.bind("one session");
    other_end.bind("one session");
    EXPECT_TRUE(carry(same, other_end).done());
}

TEST(net_handshake, the_admission_check_of_either_side_may_refuse) {
    const admission none = [](const node_identity& peer, const lane_identity& wanted) {
        return refusal{refusal_code::unknown_channel,
                       "no channel " + wanted.channel + " for " + peer.node};
    };
    handshake from = dialler();
    handshake to = acceptor(side("n2", 2), none);
    expect_refused(carry(from, to), refusal_code::unknown_channel, "no channel gossip for n1");
    handshake strict = dialler(side("n1", 1), "n2", none);
    handshake other = acceptor();
    expect_refused(carry(strict, other), refusal_code::unknown_channel, "for n2");
}

TEST(net_handshake, an_outdated_node_learns_the_newer_incarnation_only_after_authentication) {
    const admission later = [](const node_identity&, const lane_identity&) {
        return refusal{refusal_code::outlived, "a later life is known", 77};
    };
    handshake behind = dialler();
    handshake knows = acceptor(side("n2", 2), later);
    const transcript refused = carry(behind, knows);
    expect_refused(refused, refusal_code::outlived, "later life");
    EXPECT_EQ(refused.dialler.outlived_by, 77U);
    EXPECT_EQ(refused.acceptor.outlived_by, 0U);
    handshake knowing = dialler(side("n1", 1), "", later);
    handshake old = acceptor();
    const transcript reversed = carry(knowing, old);
    expect_refused(reversed, refusal_code::outlived, "later life");
    EXPECT_EQ(reversed.acceptor.outlived_by, 77U);

    // The claim is ignored when it comes from an unauthenticated peer.
    const handshake_frame claim = refusal_frame({refusal_code::outlived, "believe me", 99});
    handshake fresh = dialler();
    (void)fresh.start();
    EXPECT_EQ(fresh.on_frame(claim.kind, claim.body).outlived_by, 0U);
    handshake open = acceptor();
    handshake stranger = dialler();
    (void)open.on_frame(frame_kind::hello, stranger.start().body);
    EXPECT_EQ(open.on_frame(claim.kind, claim.body).outlived_by, 0U);
}

TEST(net_handshake, the_admission_check_runs_only_for_authenticated_peers) {
    int checks = 0;
    const admission count = [&](const node_identity&, const lane_identity&) {
        ++checks;
        return std::nullopt;
    };
    auto stranger = side("n1", 1);
    stranger.secret = "some other secret, long enough";
    handshake from = dialler(stranger, "", count);
    handshake to = acceptor(side("n2", 2), count);
    EXPECT_TRUE(carry(from, to).acceptor.failed);
    EXPECT_EQ(checks, 0);
    handshake member = dialler(side("n1", 1), "", count);
    handshake again = acceptor(side("n2", 2), count);
    EXPECT_TRUE(carry(member, again).done());
    EXPECT_EQ(checks, 2);
}

TEST(net_handshake, a_recorded_dialler_cannot_be_replayed_to_a_fresh_acceptor) {
    const transcript recorded = carry(side("n1", 1), side("n2", 2));
    ASSERT_TRUE(recorded.done());
    handshake fresh = acceptor(side("n2", 3));
    const auto& hello = recorded.sent_frames[0].frame;
    const auto& proof = recorded.sent_frames[2].frame;
    EXPECT_TRUE(fresh.on_frame(hello.kind, hello.body).send);
    const auto end = fresh.on_frame(proof.kind, proof.body);
    ASSERT_TRUE(end.failed);
    EXPECT_EQ(end.failed->code, refusal_code::wrong_secret);
}

TEST(net_handshake, a_recorded_acceptor_cannot_be_replayed_to_a_fresh_dialler) {
    const transcript recorded = carry(side("n1", 1), side("n2", 2));
    handshake fresh = dialler(side("n1", 3));
    (void)fresh.start();
    const auto& challenge = recorded.sent_frames[1].frame;
    const auto end = fresh.on_frame(challenge.kind, challenge.body);
    ASSERT_TRUE(end.failed);
    EXPECT_EQ(end.failed->code, refusal_code::wrong_secret);
}

TEST(net_handshake, an_acceptors_own_proof_sent_back_to_it_is_refused) {
    handshake to = acceptor();
    handshake honest = dialler();
    const auto hello = honest.start();
    const auto challenge = sent_by(to.on_frame(hello.kind, hello.body));
    ASSERT_GT(challenge.body.size(), 32u);
    const auto proof = std::span(challenge.body).last(32);
    const auto end = to.on_frame(frame_kind::proof, proof);
    ASSERT_TRUE(end.failed);
    EXPECT_EQ(end.failed->code, refusal_code::wrong_secret);
}

TEST(net_handshake, a_dialler_refuses_a_reflection_of_its_own_frames) {
    // An attacker reflects n1's frames to the accepting side of n1, under another name.
    handshake oracle = acceptor(side("n1", 9));
    handshake victim = dialler();
    const auto hello = victim.start();
    const auto plain = oracle.on_frame(hello.kind, hello.body);
    EXPECT_EQ(plain.failed->code, refusal_code::self_connection);

    handshake second = acceptor(side("n1", 9));
    handshake_options disguise = side("n7", 1);
    disguise.secret = "whatever it says here is not known";
    handshake forged = dialler(disguise);
    const auto posing = forged.start();
    const auto challenge = sent_by(second.on_frame(posing.kind, posing.body));
    ASSERT_EQ(challenge.kind, frame_kind::challenge);
    const auto end = victim.on_frame(challenge.kind, challenge.body);
    ASSERT_TRUE(end.failed);
    EXPECT_EQ(end.failed->code, refusal_code::wrong_secret);
}

TEST(net_handshake, one_flipped_bit_anywhere_ends_it) {
    const transcript good = carry(side("n1", 1), side("n2", 2));
    ASSERT_EQ(good.sent_frames.size(), 4u);
    for (std::size_t frame_index = 0; frame_index < good.sent_frames.size(); ++frame_index) {
        for (std::size_t bit = 0; bit < good.sent_frames[frame_index].frame.body.size() * 8;
             ++bit) {
            handshake from = dialler();
            handshake to = acceptor();
            const transcript bad = carry(from, to, [&](std::size_t number, handshake_frame& frame) {
                if (number == frame_index)
                    frame.body[bit / 8] ^= static_cast<std::byte>(1u << (bit % 8));
            });
            EXPECT_FALSE(bad.done()) << "frame " << frame_index << " bit " << bit;
            // Neither end is connected, except an acceptor whose last frame was altered.
            EXPECT_FALSE(bad.dialler.done);
            EXPECT_EQ(bad.acceptor.done, frame_index == 3 && !bad.acceptor.failed);
            EXPECT_TRUE(bad.dialler.failed || bad.acceptor.failed);
        }
    }
}

TEST(net_handshake, a_truncated_or_extended_frame_ends_it) {
    for (std::size_t frame_index = 0; frame_index < 4; ++frame_index) {
        for (const bool longer : {false, true}) {
            handshake from = dialler();
            handshake to = acceptor();
            const transcript bad = carry(from, to, [&](std::size_t number, handshake_frame& frame) {
                if (number == frame_index)
                    frame.body.resize(longer ? frame.body.size() + 1 : frame.body.size() - 1);
            });
            EXPECT_FALSE(bad.done()) << frame_index << longer;
            EXPECT_TRUE(bad.dialler.failed || bad.acceptor.failed);
        }
    }
}

TEST(net_handshake, a_frame_of_another_kind_ends_it) {
    const std::vector<std::byte> body(32);
    for (int number = 1; number <= 10; ++number) {
        const auto kind = static_cast<frame_kind>(number);
        handshake to = acceptor();
        handshake from = dialler();
        (void)from.start();
        const auto accepted = to.on_frame(kind, body);
        const auto dialled = from.on_frame(kind, body);
        EXPECT_TRUE(accepted.failed && dialled.failed) << number;
        EXPECT_EQ(accepted.send.has_value(), kind != frame_kind::refusal);
        EXPECT_EQ(dialled.send.has_value(), kind != frame_kind::refusal);
        EXPECT_TRUE(is_line(accepted.failed->text) && is_line(dialled.failed->text));
    }
}

TEST(net_handshake, a_frame_that_is_too_long_ends_it) {
    for (const frame_kind kind : {frame_kind::hello, frame_kind::refusal}) {
        handshake to = acceptor();
        const auto end = to.on_frame(kind, std::vector<std::byte>(handshake_body_bytes_max + 1));
        ASSERT_TRUE(end.failed);
        EXPECT_THAT(end.failed->text, HasSubstr("too long"));
    }
}

TEST(net_handshake, nothing_is_accepted_after_the_end) {
    handshake from = dialler();
    handshake to = acceptor();
    const transcript all = carry(from, to);
    ASSERT_TRUE(all.done());
    for (const sent_frame& each : all.sent_frames) {
        const auto accepted = to.on_frame(each.frame.kind, each.frame.body);
        const auto dialled = from.on_frame(each.frame.kind, each.frame.body);
        EXPECT_TRUE(accepted.failed && !accepted.done && !accepted.send);
        EXPECT_TRUE(dialled.failed && !dialled.done && !dialled.send);
    }
}

TEST(net_handshake, a_failure_is_final) {
    handshake to = acceptor();
    EXPECT_TRUE(to.on_frame(frame_kind::message, {}).failed);
    const auto hello = dialler().start();
    EXPECT_TRUE(to.on_frame(hello.kind, hello.body).failed);
}

TEST(net_handshake, another_version_is_distinguished_from_garbage) {
    auto hello = dialler().start();
    hello.body[4] = std::byte{1};
    hello.body.resize(20);  // other fields of that version
    handshake to = acceptor();
    const auto end = to.on_frame(hello.kind, hello.body);
    EXPECT_EQ(end.failed->code, refusal_code::wrong_version);
    EXPECT_THAT(end.failed->text, HasSubstr("the dialler speaks version 1"));
    hello.body[0] = std::byte{0};
    handshake other = acceptor();
    EXPECT_EQ(other.on_frame(hello.kind, hello.body).failed->code, refusal_code::malformed);
}

TEST(net_handshake, with_release_0_6_ends_with_the_upgrade_step_on_both_sides) {
    const auto bytes_of = [](const std::string& text) {
        const auto bytes = std::as_bytes(std::span(text));
        return std::vector(bytes.begin(), bytes.end());
    };
    // As that release encodes it: the code, the length in four bytes, and the text.
    const auto old_refusal = [&](const std::string& text) {
        return bytes_of(std::string{2, static_cast<char>(text.size()), 0, 0, 0} + text);
    };
    const std::string step = "upgrade them and their clients to one release, and start them again";
    const auto end = acceptor().on_frame(frame_kind::hello, bytes_of({"PTTA\1\0\0\0", 8}));
    EXPECT_TRUE(end.failed->text.ends_with(step));
    EXPECT_EQ(end.send->body, old_refusal(end.failed->text));

    handshake from = dialler();
    auto hello = from.start().body;
    hello.resize(8);
    EXPECT_EQ(hello, bytes_of({"PTTA\2\0\0\0", 8}));
    const auto refused = from.on_frame(frame_kind::refusal, old_refusal("another version"));
    EXPECT_TRUE(refused.failed->text.ends_with(step));
}

TEST(net_handshake, names_that_would_corrupt_a_log_are_refused) {
    for (const std::string& name : {std::string(), std::string("n\n1"), std::string("n\x1b[2J"),
                                    std::string("n\0", 2), std::string(name_bytes_max + 1, 'n')}) {
        auto left = side("n1", 1);
        left.self.node = name;
        expect_refused(carry(left, side("n2", 2)), refusal_code::malformed, "name");
        EXPECT_FALSE(check(left.self));
    }
    auto left = side("n1", 1);
    left.self.tag = "a\tb";
    expect_refused(carry(left, side("n2", 2)), refusal_code::malformed, "tag");
    left.self.tag.clear();
    left.self.address = "a\r";
    expect_refused(carry(left, side("n2", 2)), refusal_code::malformed, "address");
    left = side("n1", 1);
    left.cluster = "bl\nue";
    expect_refused(carry(left, side("n2", 2)), refusal_code::wrong_cluster, R"(bl\nue)");
}

TEST(net_handshake, invalid_lanes_are_refused) {
    for (const lane_identity& bad :
         {lane_identity{"a\n", 0, 1}, lane_identity{std::string(name_bytes_max + 1, 'c'), 0, 1},
          lane_identity{"", 1, 1}, lane_identity{"", 0, 0}, lane_identity{"", 0, 1025}}) {
        EXPECT_FALSE(check(bad));
        handshake from(side("n1", 1), bad, {}, {});
        handshake to = acceptor();
        expect_refused(carry(from, to), refusal_code::malformed, "");
    }
    EXPECT_TRUE(check(lane_identity{"", 1023, 1024}));
}

TEST(net_handshake, a_refusal_reaches_the_log_as_one_line) {
    const auto frame = refusal_frame({refusal_code::too_many_connections, "full\x1b[2J\nup"});
    handshake from = dialler();
    (void)from.start();
    const auto end = from.on_frame(frame.kind, frame.body);
    EXPECT_EQ(end.failed->code, refusal_code::too_many_connections);
    EXPECT_EQ(end.failed->text, R"(refused by the other side: full\x1b[2J\nup)");
    EXPECT_FALSE(end.send);
}

TEST(security_options, report_which_option_is_invalid) {
    partita::security_options options;
    EXPECT_TRUE(check(options));
    options.secret = "short";
    EXPECT_THAT(check(options).error(), HasSubstr("16 to 1024 bytes, not 5"));
    options.secret.assign(1025, 'x');
    EXPECT_FALSE(check(options));
    options.secret.assign(1024, 'x');
    EXPECT_TRUE(check(options));
    options.tls = partita::tls_options{"a.pem", "a.key", ""};
    EXPECT_THAT(check(options).error(), HasSubstr("three files"));
    options.tls->authority_file = "authority.pem";
    EXPECT_TRUE(check(options));
}

RC_GTEST_PROP(net_handshake, random_frames_never_connect, ()) {
    const auto any_bytes =
        rc::gen::container<std::vector<std::uint8_t>>(rc::gen::arbitrary<std::uint8_t>());
    const bool with_hello = *rc::gen::arbitrary<bool>();
    handshake to = acceptor();
    handshake from = dialler();
    const auto hello = from.start();
    if (with_hello) RC_ASSERT(to.on_frame(hello.kind, hello.body).send.has_value());
    for (int frames = 0; frames < 4; ++frames) {
        const auto kind = static_cast<frame_kind>(*rc::gen::inRange(0, 12));
        const auto bytes = *any_bytes;
        const auto body = std::as_bytes(std::span(bytes));
        const auto accepted = to.on_frame(kind, body);
        RC_ASSERT(!accepted.done && accepted.failed && is_line(accepted.failed->text));
        const auto dialled = from.on_frame(kind, body);
        RC_ASSERT(!dialled.done && dialled.failed && is_line(dialled.failed->text));
    }
}

RC_GTEST_PROP(net_handshake, frames_of_honest_nodes_in_any_other_order_never_connect, ()) {
    // Replays all frames of two diallers and two acceptors to new ones.
    std::vector<handshake_frame> recorded_frames;
    for (const std::uint8_t nonce : {1, 3}) {
        const transcript each = carry(side("n1", nonce), side("n2", nonce));
        for (const sent_frame& sent : each.sent_frames) recorded_frames.push_back(sent.frame);
    }
    handshake from = dialler(side("n1", 5));
    handshake to = acceptor(side("n2", 6));
    (void)from.start();
    for (int frames = 0; frames < 4; ++frames) {
        const auto& frame =
            recorded_frames[*rc::gen::inRange<std::size_t>(0, recorded_frames.size())];
        RC_ASSERT(!to.on_frame(frame.kind, frame.body).done);
        RC_ASSERT(!from.on_frame(frame.kind, frame.body).done);
    }
}

}  // namespace handshake_test
