#include "protocol/handshake.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <partita/runtime/wire.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

namespace partita::detail {

using bytes_view = std::span<const std::byte>;
using sha256_digest = std::array<std::uint8_t, SHA256_DIGEST_LENGTH>;

/// "PTTA", read as little endian.
constexpr std::uint32_t hello_magic = 0x41545450;

/// Wire form of a node's identity. The redundant id detects builds that derive ids from names
/// differently.
struct introduction {
    node_id id;
    std::string node;
    std::uint64_t life = 0;
    std::string address;
    std::string tag;
};
PARTITA_MESSAGE(introduction, id, node, life, address, tag)

/// The prefix of hello in all versions.
struct hello_start {
    std::uint32_t magic = hello_magic;
    std::uint32_t version = handshake_version;
};
PARTITA_MESSAGE(hello_start, magic, version)
constexpr std::size_t hello_start_bytes = 2 * sizeof(std::uint32_t);

struct hello_body {
    hello_start start;
    introduction self;
    std::string cluster;
    node_id expected_node;
    std::string expected_name;  // for an error; the dialler may know only the id
    std::string channel;
    std::uint32_t lane_index = 0;
    std::uint32_t lane_count = 0;
    std::uint64_t lost_turn = 0;
    handshake_nonce nonce{};
};
PARTITA_MESSAGE(hello_body, start, self, cluster, expected_node, expected_name, channel, lane_index,
                lane_count, lost_turn, nonce)

/// The proof is last: it covers the preceding bytes.
struct challenge_body {
    introduction self;
    handshake_nonce nonce{};
    sha256_digest proof{};
};
PARTITA_MESSAGE(challenge_body, self, nonce, proof)

struct proof_body {
    sha256_digest proof{};
};
PARTITA_MESSAGE(proof_body, proof)

struct welcome_body {};
PARTITA_MESSAGE(welcome_body)

struct refusal_body {
    refusal_code code{};
    std::string text;
};
PARTITA_MESSAGE(refusal_body, code, text)

/// A refusal that names an incarnation. Carries a proof, as a dialler is not authenticated yet.
struct outlived_body {
    refusal_code code = refusal_code::outlived;
    std::string text;
    std::uint64_t life = 0;
    sha256_digest proof{};
};
PARTITA_MESSAGE(outlived_body, code, text, life, proof)

namespace {

constexpr std::string_view acceptor_role = "partita acceptor";
constexpr std::string_view dialler_role = "partita dialler";
constexpr std::string_view upgrade_step =
    "; releases up to 0.6 have version 1: stop all nodes, upgrade them and their clients to one "
    "release, and start them again";

template <typename Body>
std::vector<std::byte> bytes_of(const Body& body) {
    payload output;
    encode(output, body);
    const bytes_view bytes = std::as_const(output).bytes();
    return {bytes.begin(), bytes.end()};
}

std::string one_line(std::string_view text) { return without_controls(text, name_bytes_max); }
std::string quoted_line(std::string_view text) { return '"' + one_line(text) + '"'; }

/// `subject` names the text in the error.
result<void> check_text(const std::string& subject, std::string_view text, std::size_t bytes_max) {
    if (text.size() <= bytes_max && std::ranges::none_of(text, is_control)) return {};
    return fail(error_code::bad_input, subject + " is too long or has control characters");
}

introduction introduction_of(const node_identity& self) {
    return {node_id(self.node), self.node, self.incarnation, self.address, self.tag};
}

/// Validates an introduction and converts it to an identity.
result<node_identity> identity_of(introduction&& wire) {
    node_identity identity{std::move(wire.node), wire.life, std::move(wire.address),
                           std::move(wire.tag)};
    if (const auto status = check(identity); !status) return tl::unexpected(status.error());
    if (node_id(identity.node) != wire.id) {
        return fail(error_code::bad_input,
                    "the id of node " + identity.node + " does not follow from its name");
    }
    return identity;
}

sha256_digest digest_of_bytes(bytes_view bytes) {
    sha256_digest sum;
    if (EVP_Digest(bytes.data(), bytes.size(), sum.data(), nullptr, EVP_sha256(), nullptr) != 1) {
        throw std::runtime_error("OpenSSL cannot compute SHA-256");
    }
    return sum;
}

bool same(const sha256_digest& left, const sha256_digest& right) {
    return CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

bytes_view without_proof(bytes_view challenge) {
    return challenge.first(challenge.size() - sizeof(sha256_digest));
}

handshake_step refuse(refusal_code code, std::string text) {
    const refusal reason{code, std::move(text)};
    return {.send = refusal_frame(reason), .failed = reason};
}

handshake_step malformed(std::string text) {
    return refuse(refusal_code::malformed, std::move(text));
}

handshake_step wrong_secret(std::string_view dialler, std::string_view acceptor) {
    return refuse(refusal_code::wrong_secret, "nodes " + quoted_line(dialler) + " and " +
                                                  quoted_line(acceptor) +
                                                  " do not hold the same secret");
}

handshake_step wrong_node(std::string_view expected, std::string_view actual) {
    return refuse(refusal_code::wrong_node, "dialled node " + quoted_line(expected) +
                                                ", reached node " + quoted_line(actual));
}

handshake_step same_name(refusal_code code, std::string_view name) {
    return refuse(code,
                  "node " + quoted_line(name) + " dialled itself, or a node of the same name");
}

handshake_frame outlived_frame(const refusal& reason, const sha256_digest& proof) {
    return {frame_kind::refusal,
            bytes_of(outlived_body{reason.code, one_line(reason.text), reason.incarnation, proof})};
}

/// Returns the reason that the other side sent.
refusal decode_refusal(bytes_view body) {
    const std::string prefix = "refused by the other side: ";
    outlived_body notice;
    if (partita::decode(body, notice) && notice.code == refusal_code::outlived)
        return {notice.code, prefix + one_line(notice.text)};
    refusal_body message;
    if (!partita::decode(body, message) || message.code < refusal_code::malformed ||
        message.code > refusal_code::name_taken) {
        return {refusal_code::malformed, "refused, and the reason does not decode"};
    }
    std::string text = prefix + one_line(message.text);
    // Version 1 names no step.
    if (message.code == refusal_code::wrong_version && text.find(';') == std::string::npos)
        text += upgrade_step;
    return {message.code, std::move(text)};
}

/// Refuses a hello of another protocol or version.
std::optional<handshake_step> check_version(bytes_view hello) {
    hello_start start;
    const bytes_view front = hello.first(std::min(hello.size(), hello_start_bytes));
    if (!partita::decode(front, start) || start.magic != hello_magic)
        return malformed("a hello that is not Partita's");
    if (start.version == handshake_version) return std::nullopt;
    return refuse(refusal_code::wrong_version,
                  "the dialler speaks version " + std::to_string(start.version) +
                      " of the protocol, the acceptor version " +
                      std::to_string(handshake_version) + std::string(upgrade_step));
}

constexpr const char* oversized_handshake = "names, address and tag are too long for a handshake";

}  // namespace

result<void> check_name(std::string_view kind, std::string_view name) {
    return check_text("the " + std::string(kind) + " name " + quoted_line(name), name,
                      name_bytes_max);
}

result<void> check(const node_identity& identity) {
    const std::string& name = identity.node;
    if (name.empty()) return fail(error_code::bad_input, "a node without a name");
    auto status = check_name("node", name);
    if (status)
        status = check_text("the address of node " + name, identity.address, name_bytes_max);
    if (status) status = check_text("the tag of node " + name, identity.tag, tag_bytes_max);
    return status;
}

result<void> check(const lane_identity& lane) {
    if (auto status = check_name("channel", lane.channel); !status) return status;
    if (lane.count > lane_count_max || lane.index >= lane.count) {
        return fail(error_code::bad_input, "lane " + std::to_string(lane.index) + " of " +
                                               std::to_string(lane.count) + "; there are 1 to " +
                                               std::to_string(lane_count_max) + ", counted from 0");
    }
    return {};
}

handshake_frame refusal_frame(const refusal& reason) {
    if (reason.code == refusal_code::outlived) return outlived_frame(reason, {});
    return {frame_kind::refusal, bytes_of(refusal_body{reason.code, one_line(reason.text)})};
}

handshake::handshake(handshake_options options, lane_identity lane, node_id expected_node,
                     admission admit)
    : options_(std::move(options)),
      lane_(std::move(lane)),
      expected_node_(expected_node),
      admit_(std::move(admit)),
      expected_(frame_kind::challenge) {}

handshake::handshake(handshake_options options, admission admit)
    : options_(std::move(options)), admit_(std::move(admit)), expected_(frame_kind::hello) {}

handshake_frame handshake::start() {
    hello_ = bytes_of(hello_body{.start = {},
                                 .self = introduction_of(options_.self),
                                 .cluster = options_.cluster,
                                 .expected_node = expected_node_,
                                 .expected_name = expected_node_.name(),
                                 .channel = lane_.channel,
                                 .lane_index = lane_.index,
                                 .lane_count = lane_.count,
                                 .lost_turn = lane_.lost_turn,
                                 .nonce = options_.nonce});
    if (hello_.size() <= handshake_body_bytes_max) return {frame_kind::hello, hello_};
    expected_.reset();
    return refusal_frame({refusal_code::malformed, oversized_handshake});
}

handshake_step handshake::on_frame(frame_kind kind, bytes_view body) {
    if (!expected_)
        return {.failed =
                    refusal{refusal_code::malformed, "a frame after the end of the handshake"}};
    // The handshake ends with this frame, unless the frame's handler expects another one.
    const frame_kind expected = *std::exchange(expected_, std::nullopt);
    if (body.size() > handshake_body_bytes_max)
        return malformed("a handshake frame that is too long");
    if (kind == frame_kind::refusal) return on_refusal(body, expected);
    if (kind != expected) {
        return malformed("expected a " + std::string(to_text(expected)) + ", not a " +
                         std::string(to_text(kind)));
    }
    if (kind == frame_kind::hello) return on_hello(body);
    if (kind == frame_kind::challenge) return on_challenge(body);
    if (kind == frame_kind::proof) return on_proof(body);
    welcome_body welcome;
    if (!partita::decode(body, welcome)) return malformed("a welcome that does not decode");
    return {.done = true};
}

handshake_step handshake::on_hello(bytes_view body) {
    if (auto step = check_version(body)) return std::move(*step);
    hello_body hello;
    if (!partita::decode(body, hello)) return malformed("a hello that does not decode");
    auto dialler = identity_of(std::move(hello.self));
    if (!dialler) return malformed(dialler.error().message);
    const std::string& self = options_.self.node;
    if (hello.cluster != options_.cluster) {
        return refuse(refusal_code::wrong_cluster,
                      "node " + quoted_line(dialler->node) + " is of cluster " +
                          quoted_line(hello.cluster) + ", node " + quoted_line(self) +
                          " of cluster " + quoted_line(options_.cluster));
    }
    if (dialler->node == self) {
        const bool is_itself = dialler->incarnation == options_.self.incarnation;
        return same_name(is_itself ? refusal_code::self_connection : refusal_code::name_taken,
                         self);
    }
    if (hello.expected_node != node_id{} && hello.expected_node != node_id(self))
        return wrong_node(hello.expected_name, self);
    lane_ = {.channel = std::move(hello.channel),
             .index = hello.lane_index,
             .count = hello.lane_count,
             .lost_turn = hello.lost_turn};
    if (const auto status = check(lane_); !status) return malformed(status.error().message);
    peer_ = std::move(*dialler);
    hello_.assign(body.begin(), body.end());

    challenge_body challenge{introduction_of(options_.self), options_.nonce, {}};
    challenge.proof = proof_of(acceptor_role, without_proof(bytes_of(challenge)));
    challenge_ = bytes_of(challenge);
    if (challenge_.size() > handshake_body_bytes_max) return malformed(oversized_handshake);
    expected_ = frame_kind::proof;
    return {.send = handshake_frame{frame_kind::challenge, challenge_}};
}

handshake_step handshake::on_challenge(bytes_view body) {
    challenge_body challenge;
    if (!partita::decode(body, challenge)) return malformed("a challenge that does not decode");
    const std::string& self = options_.self.node;
    if (!same(proof_of(acceptor_role, without_proof(body)), challenge.proof))
        return wrong_secret(self, challenge.self.node);
    auto acceptor = identity_of(std::move(challenge.self));
    if (!acceptor) return malformed(acceptor.error().message);
    if (acceptor->node == self) return same_name(refusal_code::self_connection, self);
    if (expected_node_ != node_id{} && node_id(acceptor->node) != expected_node_)
        return wrong_node(expected_node_.name(), acceptor->node);
    const sha256_digest proof = proof_of(dialler_role, body);
    if (const auto reason = admit_ ? admit_(*acceptor, lane_) : std::nullopt) {
        const bool needs_proof = reason->code == refusal_code::outlived;
        return {.send = needs_proof ? outlived_frame(*reason, proof) : refusal_frame(*reason),
                .failed = reason};
    }
    peer_ = std::move(*acceptor);
    expected_ = frame_kind::welcome;
    return {.send = handshake_frame{frame_kind::proof, bytes_of(proof_body{proof})}};
}

handshake_step handshake::on_proof(bytes_view body) {
    proof_body message;
    if (!partita::decode(body, message)) return malformed("a proof that does not decode");
    if (!same(proof_of(dialler_role, challenge_), message.proof))
        return wrong_secret(peer_.node, options_.self.node);
    if (const auto reason = admit_ ? admit_(peer_, lane_) : std::nullopt)
        return {.send = refusal_frame(*reason), .failed = reason};
    return {.send = handshake_frame{frame_kind::welcome, bytes_of(welcome_body{})}, .done = true};
}

/// A refusal is not answered. Its incarnation counts only if the peer is authenticated: an acceptor
/// by its challenge, a dialler by the proof in the refusal.
handshake_step handshake::on_refusal(bytes_view body, frame_kind expected) const {
    handshake_step step{.failed = decode_refusal(body)};
    outlived_body notice;
    if (!partita::decode(body, notice)) return step;
    const bool is_authenticated =
        expected == frame_kind::welcome ||
        (expected == frame_kind::proof && same(proof_of(dialler_role, challenge_), notice.proof));
    if (is_authenticated) step.outlived_by = notice.life;
    return step;
}

/// Proves that `role` holds the secret and saw exactly this transcript. All fields after the role
/// have a fixed length, so the encoding is unambiguous.
sha256_digest handshake::proof_of(std::string_view role, bytes_view challenge) const {
    std::vector<std::uint8_t> input(role.begin(), role.end());
    for (const bytes_view part :
         {std::as_bytes(std::span(session_)), bytes_view(hello_), challenge}) {
        const sha256_digest sum = digest_of_bytes(part);
        input.insert(input.end(), sum.begin(), sum.end());
    }
    sha256_digest proof;
    const std::string& secret = options_.secret;
    // A null key would reuse the previous key; c_str() is never null.
    if (HMAC(EVP_sha256(), secret.c_str(), static_cast<int>(secret.size()), input.data(),
             input.size(), proof.data(), nullptr) == nullptr) {
        throw std::runtime_error("OpenSSL cannot compute HMAC-SHA256");
    }
    return proof;
}

}  // namespace partita::detail
