#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/text/result.hpp>
#include "protocol/frame.hpp"

/// Mutual authentication at the start of a connection, before any message:
///
///     dialler                                   acceptor
///       hello      identity, lane, nonce    ->
///                                           <-  challenge  identity, nonce, proof
///       proof                               ->
///                                           <-  welcome
///
/// Either side may send a refusal with a reason at any point. The proofs are
///
///     HMAC-SHA256(secret, "partita acceptor" | H(session) | H(hello) | H(challenge before proof))
///     HMAC-SHA256(secret, "partita dialler"  | H(session) | H(hello) | H(challenge))
///
/// where H is SHA-256 of a frame's body. This is the challenge-response of ISO/IEC 9798-4 (mutual,
/// three passes), bound to the transcript as in TLS (RFC 8446, section 4.4). The distinct roles
/// prevent reflection, and the two nonces prevent replay.
///
/// Both sides are pure state machines: no socket, clock or randomness. They accept two frames of at
/// most handshake_body_bytes_max each and fail on anything else. The owner must enforce a timeout.
namespace partita::detail {

/// Covers all that follows the hello. Releases up to 0.6 have 1. The frame header, the start of
/// the hello and the refusal are the same in all versions, so that each side can log the reason.
inline constexpr std::uint32_t handshake_version = 2;
inline constexpr std::size_t name_bytes_max = 255;
inline constexpr std::size_t tag_bytes_max = 1024;
inline constexpr std::uint32_t lane_count_max = 1024;
/// The channel that a client, which is not a node, names in its hello.
inline constexpr std::string_view guest_lane = "partita.guest";

/// 32 unique, unpredictable bytes (RAND_bytes).
using handshake_nonce = std::array<std::uint8_t, 32>;

/// One incarnation of a node, as it announces itself.
struct node_identity {
    std::string node;               ///< its name, not empty
    std::uint64_t incarnation = 0;  ///< higher is newer
    std::string address;            ///< what others dial
    std::string tag;                ///< its roles
    bool operator==(const node_identity&) const = default;
};

/// Which of the connections between two nodes this is.
struct lane_identity {
    std::string channel;
    std::uint32_t index = 0;
    std::uint32_t count = 1;
    std::uint64_t lost_turn = 0;  ///< of the connection that it replaces; see peer_lane
    bool operator==(const lane_identity&) const = default;
};

/// Validate a local or remote identity: lengths, control characters, lane index. The error is one
/// line. Valid identities always fit in a frame.
[[nodiscard]] result<void> check_name(std::string_view kind, std::string_view name);
[[nodiscard]] result<void> check(const node_identity&);
[[nodiscard]] result<void> check(const lane_identity&);

/// The settings of one side. Requires: check(self), and check_name of the cluster.
struct handshake_options {
    node_identity self;
    std::string cluster;
    std::string secret;  ///< empty: proofs are made with the empty key
    handshake_nonce nonce{};
};

enum class refusal_code : std::uint8_t {
    malformed = 1,  ///< not what the handshake expects here
    wrong_version,
    wrong_cluster,
    wrong_node,       ///< not the node that was dialled
    self_connection,  ///< the node dialled itself
    wrong_secret,
    wrong_certificate,  ///< does not name the node
    unknown_channel,
    too_many_connections,
    going_away,
    outlived,   ///< a later incarnation of the node is known
    name_taken  ///< another node of that name runs
};

struct refusal {
    refusal_code code = refusal_code::malformed;
    std::string text;               ///< one line that makes sense on both sides
    std::uint64_t incarnation = 0;  ///< for `outlived`: the later one
};

/// A frame to send; the connection's owner numbers it.
struct handshake_frame {
    frame_kind kind = frame_kind::refusal;
    std::vector<std::byte> body;
};

/// Encodes a refusal. An `outlived` refusal is encoded without a proof.
[[nodiscard]] handshake_frame refusal_frame(const refusal&);

/// The result of one frame. The caller sends `send` if it is set. It then uses the connection if
/// `done`, closes it if `failed`, and otherwise waits for the next frame.
struct handshake_step {
    std::optional<handshake_frame> send{};
    bool done = false;
    std::optional<refusal> failed{};
    /// A later incarnation of this node, reported by the authenticated peer; 0 if none.
    std::uint64_t outlived_by = 0;
};

/// Decides on an authenticated peer; nullopt admits it. Called once, after checking the peer's
/// proof and before sending our proof or welcome, so a refusal is still possible. Unauthenticated
/// peers thus learn nothing about channels or connected nodes. An empty function admits all peers.
using admission = std::function<std::optional<refusal>(const node_identity&, const lane_identity&)>;

/// One side of a handshake. It rejects a peer that lacks the secret or has this node's name.
class handshake {
   public:
    /// The dialling side. Also rejects an acceptor that is not `expected_node` (null: any node).
    handshake(handshake_options, lane_identity, node_id expected_node, admission);
    /// The accepting side. Also rejects a dialler that expects another cluster or node.
    handshake(handshake_options, admission);

    /// Binds the proofs to a TLS session (tls_stream::binding()), so that they cannot be relayed
    /// between sessions. Requires: called before the first frame, on both sides or neither.
    void bind(std::string session) { session_ = std::move(session); }
    /// Returns the hello, or a refusal if the hello would exceed the frame limit.
    /// Requires: called once on the dialling side, before on_frame.
    [[nodiscard]] handshake_frame start();
    [[nodiscard]] handshake_step on_frame(frame_kind, std::span<const std::byte> body);

    /// Both require: done.
    [[nodiscard]] const node_identity& peer() const { return peer_; }
    [[nodiscard]] const lane_identity& lane() const { return lane_; }

   private:
    [[nodiscard]] handshake_step on_hello(std::span<const std::byte> body);
    [[nodiscard]] handshake_step on_challenge(std::span<const std::byte> body);
    [[nodiscard]] handshake_step on_proof(std::span<const std::byte> body);
    [[nodiscard]] handshake_step on_refusal(std::span<const std::byte> body,
                                            frame_kind expected) const;
    [[nodiscard]] std::array<std::uint8_t, 32> proof_of(std::string_view role,
                                                        std::span<const std::byte> challenge) const;

    handshake_options options_;
    lane_identity lane_;
    node_id expected_node_;
    admission admit_;
    std::optional<frame_kind> expected_;  // the next frame; nullopt after the end
    std::string session_;
    std::vector<std::byte> hello_;
    std::vector<std::byte> challenge_;
    node_identity peer_;
};

}  // namespace partita::detail
