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
    std::string expected_node;
    std::string channel;
    std::uint32_t lane_index = 0;
    std::uint32_t lane_count = 0;
    handshake_nonce nonce{};
};
PARTITA_MESSAGE(hello_body, start, self, cluster, expected_node, channel, lane_index, lane_count,
                nonce)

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

template <typename Body>
std::vector<std::byte> bytes_of(const Body& body) {
    payload output;
    encode(output, body);
    const bytes_view bytes = std::as_const(output).bytes();
    return {bytes.begin(), bytes.end()};
}

bool is_text(std::string_view text, std::size_t bytes_max) {
    return text.size() <= bytes_max && std::none_of(text.begin(), text.end(), is_control);
}

std::string one_line(std::string_view text) { return without_controls(text, name_bytes_max); }
std::string quoted_line(std::string_view text) { return '"' + one_line(text) + '"'; }

introduction introduction_of(const node_identity& self) {
    return {node_id(self.node), self.node, self.life, self.address, self.tag};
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
    unsigned length = 0;
    if (EVP_Digest(bytes.data(), bytes.size(), sum.data(), &length, EVP_sha256(), nullptr) != 1) {
        throw std::runtime_error("OpenSSL cannot compute SHA-256");
    }
    return sum;
}

/// Proves that `role` holds the secret and saw exactly this transcript. All fields after the role
/// have a fixed length, so the encoding is unambiguous.
sha256_digest proof_of(std::string_view role, const std::string& secret, const std::string& session,
                       bytes_view hello, bytes_view challenge) {
    std::vector<std::uint8_t> input(role.begin(), role.end());
    for (const bytes_view part : {std::as_bytes(std::span(session)), hello, challenge}) {
        const sha256_digest sum = digest_of_bytes(part);
        input.insert(input.end(), sum.begin(), sum.end());
    }
    sha256_digest proof;
    unsigned length = 0;
    // A null key would reuse the previous key; c_str() is never null.
    if (HMAC(EVP_sha256(), secret.c_str(), static_cast<int>(secret.size()), input.data(),
             input.size(), proof.data(), &length) == nullptr) {
        throw std::runtime_error("OpenSSL cannot compute HMAC-SHA256");
    }
    return proof;
}

bool same(const sha256_digest& left, const sha256_digest& right) {
    return CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

bytes_view without_proof(bytes_view challenge) {
    return challenge.first(challenge.size() - sizeof(sha256_digest));
}

handshake_step sending(frame_kind kind, std::vector<std::byte> body, bool done) {
    return {handshake_frame{kind, std::move(body)}, done, std::nullopt};
}

handshake_step refusing(refusal reason) {
    return {refusal_frame(reason), false, std::move(reason)};
}

handshake_step silent_failure(refusal_code code, std::string text) {
    return {std::nullopt, false, refusal{code, std::move(text)}};
}

/// The other side's refusal is not answered.
handshake_step refused(bytes_view body) {
    const auto failure = [](refusal_code code, const std::string& text) {
        return silent_failure(code, "refused by the other side: " + one_line(text));
    };
    if (outlived_body notice;
        partita::decode(body, notice) && notice.code == refusal_code::outlived) {
        return failure(notice.code, notice.text);
    }
    refusal_body message;
    if (!partita::decode(body, message) || message.code < refusal_code::malformed ||
        message.code > refusal_code::name_taken) {
        return silent_failure(refusal_code::malformed, "refused, and the reason does not decode");
    }
    return failure(message.code, message.text);
}

handshake_frame outlived_frame(const refusal& reason, const sha256_digest& proof) {
    return {frame_kind::refusal,
            bytes_of(outlived_body{reason.code, one_line(reason.text), reason.life, proof})};
}

std::string out_of_place(frame_kind kind, std::string_view expected) {
    return "expected a " + std::string(expected) + ", not a " + std::string(to_text(kind));
}

/// Checks common to both state machines. Returns nullopt if the frame should be processed.
std::optional<handshake_step> turned_away(bool ended, frame_kind kind, bytes_view body,
                                          frame_kind expected) {
    if (ended) {
        return silent_failure(refusal_code::malformed, "a frame after the end of the handshake");
    }
    if (body.size() > handshake_body_bytes_max) {
        return refusing({refusal_code::malformed, "a handshake frame that is too long"});
    }
    if (kind == frame_kind::refusal) return refused(body);
    if (kind == expected) return std::nullopt;
    return refusing({refusal_code::malformed, out_of_place(kind, to_text(expected))});
}

/// Decodes a hello of this version, or returns a refusal.
tl::expected<hello_body, refusal> read_hello(bytes_view bytes) {
    hello_start start;
    const bytes_view front = bytes.first(std::min(bytes.size(), hello_start_bytes));
    if (!partita::decode(front, start) || start.magic != hello_magic) {
        return tl::unexpected(refusal{refusal_code::malformed, "a hello that is not Partita's"});
    }
    if (start.version != handshake_version) {
        return tl::unexpected(refusal{
            refusal_code::wrong_version,
            "the dialler speaks version " + std::to_string(start.version) +
                " of the protocol, the acceptor version " + std::to_string(handshake_version)});
    }
    hello_body hello;
    if (!partita::decode(bytes, hello)) {
        return tl::unexpected(refusal{refusal_code::malformed, "a hello that does not decode"});
    }
    return hello;
}

std::optional<refusal> objection_of(const admission& admit, const node_identity& peer,
                                    const lane_identity& lane) {
    return admit ? admit(peer, lane) : std::nullopt;
}

constexpr const char* oversized_handshake = "names, address and tag are too long for a handshake";

std::string two_names(std::string_view name) {
    return "node " + quoted_line(name) + " dialled itself, or a node of the same name";
}

}  // namespace

result<void> check_name(std::string_view kind, std::string_view name) {
    if (is_text(name, name_bytes_max)) return {};
    return fail(error_code::bad_input, "the " + std::string(kind) + " name " + quoted_line(name) +
                                           " is too long or has control characters");
}

result<void> check(const node_identity& identity) {
    if (identity.node.empty()) return fail(error_code::bad_input, "a node without a name");
    if (auto status = check_name("node", identity.node); !status) return status;
    if (!is_text(identity.address, name_bytes_max)) {
        return fail(error_code::bad_input, "the address of node " + identity.node +
                                               " is too long or has control characters");
    }
    if (!is_text(identity.tag, tag_bytes_max)) {
        return fail(error_code::bad_input,
                    "the tag of node " + identity.node + " is too long or has control characters");
    }
    return {};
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

dialling::dialling(handshake_options options, lane_identity lane, std::string expected_node,
                   admission admit)
    : options_(std::move(options)),
      lane_(std::move(lane)),
      expected_node_(std::move(expected_node)),
      admit_(std::move(admit)) {}

handshake_frame dialling::start() {
    hello_ = bytes_of(hello_body{{},
                                 introduction_of(options_.self),
                                 options_.cluster,
                                 expected_node_,
                                 lane_.channel,
                                 lane_.index,
                                 lane_.count,
                                 options_.nonce});
    if (hello_.size() <= handshake_body_bytes_max) return {frame_kind::hello, hello_};
    awaited_ = stage::ended;
    return refusal_frame({refusal_code::malformed, oversized_handshake});
}

handshake_step dialling::on_frame(frame_kind kind, bytes_view body) {
    const bool first = awaited_ == stage::challenged;
    const frame_kind expected = first ? frame_kind::challenge : frame_kind::welcome;
    if (auto step = turned_away(awaited_ == stage::ended, kind, body, expected)) {
        // The acceptor is trusted only after its challenge.
        outlived_body notice;
        const bool proved = awaited_ == stage::welcomed && kind == frame_kind::refusal;
        if (proved && partita::decode(body, notice)) step->outlived_by = notice.life;
        awaited_ = stage::ended;
        return std::move(*step);
    }
    return first ? on_challenge(body) : on_welcome(body);
}

handshake_step dialling::on_challenge(bytes_view body) {
    challenge_body challenge;
    if (!partita::decode(body, challenge)) {
        return refuse(refusal_code::malformed, "a challenge that does not decode");
    }
    const sha256_digest expected =
        proof_of(acceptor_role, options_.secret, session_, hello_, without_proof(body));
    if (!same(expected, challenge.proof)) {
        return refuse(refusal_code::wrong_secret, "nodes " + quoted_line(options_.self.node) +
                                                      " and " + quoted_line(challenge.self.node) +
                                                      " do not hold the same secret");
    }
    auto acceptor = identity_of(std::move(challenge.self));
    if (!acceptor) return refuse(refusal_code::malformed, acceptor.error().message);
    if (acceptor->node == options_.self.node) {
        return refuse(refusal_code::self_connection, two_names(acceptor->node));
    }
    if (!expected_node_.empty() && acceptor->node != expected_node_) {
        return refuse(refusal_code::wrong_node, "dialled node " + quoted_line(expected_node_) +
                                                    ", reached node " +
                                                    quoted_line(acceptor->node));
    }
    const sha256_digest proof = proof_of(dialler_role, options_.secret, session_, hello_, body);
    if (auto objection = objection_of(admit_, *acceptor, lane_)) {
        awaited_ = stage::ended;
        if (objection->code != refusal_code::outlived) return refusing(std::move(*objection));
        return {outlived_frame(*objection, proof), false, std::move(*objection)};
    }
    peer_ = std::move(*acceptor);
    awaited_ = stage::welcomed;
    return sending(frame_kind::proof, bytes_of(proof_body{proof}), false);
}

handshake_step dialling::on_welcome(bytes_view body) {
    welcome_body welcome;
    if (!partita::decode(body, welcome)) {
        return refuse(refusal_code::malformed, "a welcome that does not decode");
    }
    awaited_ = stage::ended;
    return {std::nullopt, true, std::nullopt};
}

handshake_step dialling::refuse(refusal_code code, std::string text) {
    awaited_ = stage::ended;
    return refusing({code, std::move(text)});
}

accepting::accepting(handshake_options options, admission admit)
    : options_(std::move(options)), admit_(std::move(admit)) {}

handshake_step accepting::on_frame(frame_kind kind, bytes_view body) {
    const bool first = awaited_ == stage::greeted;
    const frame_kind expected = first ? frame_kind::hello : frame_kind::proof;
    if (auto step = turned_away(awaited_ == stage::ended, kind, body, expected)) {
        outlived_body notice;
        const bool proves = awaited_ == stage::proved && kind == frame_kind::refusal &&
                            partita::decode(body, notice) && is_proof(notice.proof);
        if (proves) step->outlived_by = notice.life;
        awaited_ = stage::ended;
        return std::move(*step);
    }
    return first ? on_hello(body) : on_proof(body);
}

handshake_step accepting::on_hello(bytes_view body) {
    auto hello = read_hello(body);
    if (!hello) return refuse(hello.error().code, hello.error().text);
    auto dialler = identity_of(std::move(hello->self));
    if (!dialler) return refuse(refusal_code::malformed, dialler.error().message);
    const std::string& self = options_.self.node;
    if (hello->cluster != options_.cluster) {
        return refuse(refusal_code::wrong_cluster,
                      "node " + quoted_line(dialler->node) + " is of cluster " +
                          quoted_line(hello->cluster) + ", node " + quoted_line(self) +
                          " of cluster " + quoted_line(options_.cluster));
    }
    if (dialler->node == self) {
        const bool is_itself = dialler->life == options_.self.life;
        return refuse(is_itself ? refusal_code::self_connection : refusal_code::name_taken,
                      two_names(self));
    }
    if (!hello->expected_node.empty() && hello->expected_node != self) {
        return refuse(refusal_code::wrong_node, "dialled node " +
                                                    quoted_line(hello->expected_node) +
                                                    ", reached node " + quoted_line(self));
    }
    lane_ = {std::move(hello->channel), hello->lane_index, hello->lane_count};
    if (const auto status = check(lane_); !status) {
        return refuse(refusal_code::malformed, status.error().message);
    }
    peer_ = std::move(*dialler);
    hello_.assign(body.begin(), body.end());

    challenge_body challenge{introduction_of(options_.self), options_.nonce, {}};
    challenge_ = bytes_of(challenge);
    challenge.proof =
        proof_of(acceptor_role, options_.secret, session_, hello_, without_proof(challenge_));
    challenge_ = bytes_of(challenge);
    if (challenge_.size() > handshake_body_bytes_max) {
        return refuse(refusal_code::malformed, oversized_handshake);
    }
    awaited_ = stage::proved;
    return sending(frame_kind::challenge, challenge_, false);
}

handshake_step accepting::on_proof(bytes_view body) {
    proof_body message;
    if (!partita::decode(body, message)) {
        return refuse(refusal_code::malformed, "a proof that does not decode");
    }
    if (!is_proof(message.proof)) {
        return refuse(refusal_code::wrong_secret, "nodes " + quoted_line(peer_.node) + " and " +
                                                      quoted_line(options_.self.node) +
                                                      " do not hold the same secret");
    }
    awaited_ = stage::ended;
    if (auto objection = objection_of(admit_, peer_, lane_)) return refusing(std::move(*objection));
    return sending(frame_kind::welcome, bytes_of(welcome_body{}), true);
}

bool accepting::is_proof(const std::array<std::uint8_t, 32>& proof) const {
    return same(proof_of(dialler_role, options_.secret, session_, hello_, challenge_), proof);
}

handshake_step accepting::refuse(refusal_code code, std::string text) {
    awaited_ = stage::ended;
    return refusing({code, std::move(text)});
}

}  // namespace partita::detail
