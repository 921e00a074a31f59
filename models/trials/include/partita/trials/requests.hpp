#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <partita/runtime/request_reader.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/application.hpp>

/// The sites of a request are other names for the sites of its packets: `after` names the packet
/// that completes it, and all others the packet that begins it. Searches use the packets, and
/// schedules for people use the requests. See docs/programs/tcp.md.
namespace partita {

/// The requests in the packets of one trial.
class packet_requests {
   public:
    /// Has no requests unless the application reads them.
    explicit packet_requests(const application&);
    /// Requires: a full trace.
    packet_requests(const application&, const trace&);

    /// Call for each message when it is sent.
    void add(const envelope&);

    /// For an event of a message.
    [[nodiscard]] std::span<const request_part> in(const traced_event&) const;
    /// For a label that ends in a packet.
    [[nodiscard]] std::span<const request_part> in(const message_label_parts&) const;
    /// The labels that name the same site by a request.
    [[nodiscard]] std::vector<std::string> request_labels(std::string_view packet_label) const;
    /// The inverse. Nothing if the trial has no such request.
    [[nodiscard]] std::optional<std::string> packet_label(std::string_view request_label) const;

   private:
    /// The source, the destination, the type and the ordinal.
    using packet_key = std::tuple<node_id, node_id, std::string, std::uint64_t>;
    void add(packet_key, const message_type&, std::span<const std::byte> payload);
    [[nodiscard]] std::span<const request_part> in(const packet_key&) const;

    std::unique_ptr<request_reader> reader_;
    std::map<packet_key, std::vector<request_part>> packets_;
};

/// Whether a label of an application that reads requests names one.
[[nodiscard]] bool names_request(const site_label&);
[[nodiscard]] bool names_request(const application&, const schedule&);

/// Both take the full trace of the schedule. The first leaves packets of unknown protocols alone,
/// and may move a fault to another packet of its request. Neither changes `omit`, which loses only
/// one packet but all of a request.
[[nodiscard]] schedule with_request_sites(const application&, schedule, const trace&);
[[nodiscard]] schedule with_packet_sites(const application&, schedule, const trace&);

}  // namespace partita
