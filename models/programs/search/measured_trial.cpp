#include "measured_trial.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>

#include <partita/faults/fault_row.hpp>
#include <partita/text/assert.hpp>

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// A packet this soon after other activity probably belongs to it.
constexpr duration echo_time = 20ms;

bool is_among(const std::vector<node_id>& nodes, node_id id) {
    return std::ranges::count(nodes, id) != 0;
}

/// `NODE at send|receive SOURCE -> DESTINATION TYPE #N`
std::optional<moment> packet_moment(const site_parts& site, const std::vector<node_id>& servers) {
    const bool is_sent = site.is_at_send();
    const std::string_view type = site.type();
    // The last two carry the operations of a server that is an adapter.
    constexpr std::array<std::string_view, 5> work_types{"tcp_data", "udp", "tcp_connect",
                                                         "op_request", "op_reply"};
    if (std::ranges::count(work_types, type) == 0) return std::nullopt;
    moment found;
    found.peer = node_id(site.peer());
    const bool is_at_server = is_among(servers, node_id(site.node()));
    const bool is_from_server = is_sent ? is_at_server : is_among(servers, found.peer);
    const bool is_to_server = is_sent ? is_among(servers, found.peer) : is_at_server;
    found.kind = is_from_server == is_to_server ? moment_kind::heartbeat
                 : is_from_server               ? moment_kind::reply
                                                : moment_kind::request;
    found.series = mix_bits(found.peer.bits() ^ name_hash(type)) + (is_sent ? 1 : 0);
    return found;
}

/// `NODE at VERB FILE #N`. Numbered files, such as the segments of a log, are one series.
moment disk_moment(const site_parts& site) {
    std::string name = std::string(site.verb()).append(site.object());
    std::erase_if(name, [](char it) { return it >= '0' && it <= '9'; });
    moment found;
    found.kind = site.verb() == "sync" ? moment_kind::sync : moment_kind::write;
    found.series = name_hash(name);
    return found;
}

std::optional<moment> moment_at(const site_parts& site, const std::vector<node_id>& nodes,
                                const std::vector<node_id>& servers) {
    const node_id node(site.node());
    const bool is_packet = is_site_of(site_place::packet, site);
    if (!is_among(nodes, node) || (!is_packet && !is_site_of(site_place::disk, site)))
        return std::nullopt;
    std::optional<moment> found = is_packet ? packet_moment(site, servers) : disk_moment(site);
    if (!found) return found;
    found->node = node;
    found->site = site_label(site.text());
    found->series = mix_bits(found->series ^ node.bits());
    return found;
}

/// Divides the series of packets by their requests, so that a rare request gets as many faults as
/// a frequent one of the same peer.
class request_series {
   public:
    /// `traffic` is that of all sites of the trial.
    explicit request_series(const std::vector<site_traffic>& traffic) {
        for (const site_traffic& each : traffic) {
            if (each.connection != 0 && each.request != 0)
                first_requests_.try_emplace(each.connection, each.request);
        }
    }

    [[nodiscard]] std::uint64_t divide(std::uint64_t series, const site_traffic& packet) {
        // Names that contain keys or random words would crowd out all other series, so the later
        // ones stay together.
        constexpr std::size_t requests_max = 16;
        const std::uint32_t request = request_of(packet);
        std::set<std::uint32_t>& requests = requests_[series];
        if (request != 0 && requests.size() < requests_max) requests.insert(request);
        return requests.contains(request) ? mix_bits(series ^ request) : series;
    }

   private:
    /// A packet without a request, such as the one that opens a connection, serves the first
    /// request of that connection.
    [[nodiscard]] std::uint32_t request_of(const site_traffic& packet) const {
        const auto first = first_requests_.find(packet.connection);
        return packet.request != 0 || first == first_requests_.end() ? packet.request
                                                                     : first->second;
    }

    std::map<std::uint32_t, std::uint32_t> first_requests_;      // by connection
    std::map<std::uint64_t, std::set<std::uint32_t>> requests_;  // by undivided series
};

/// Adds a moment of output for the first event of a node after each of its recorded lines.
void add_output(std::vector<moment>& moments, const std::vector<output_mark>& lines) {
    const std::size_t events = moments.size();
    for (const output_mark& line : lines) {
        const node_id node(line.node);
        const auto end = moments.begin() + static_cast<std::ptrdiff_t>(events);
        const auto next = std::find_if(
            std::ranges::lower_bound(moments.begin(), end, line.time, {}, &moment::time), end,
            [&](const moment& it) { return it.node == node; });
        if (next == end) continue;
        moment copy = *next;
        copy.kind = moment_kind::output;
        copy.series = line.wording;
        moments.push_back(std::move(copy));
    }
}

void mark_messages(std::vector<moment>& moments) {
    duration last_activity = -1h;
    for (moment& each : moments) {
        if (each.kind != moment_kind::heartbeat) {
            last_activity = each.time;
        } else if (each.time - last_activity <= echo_time) {
            each.kind = moment_kind::message;
        }
    }
}

}  // namespace

measured_trial::measured_trial(partita::schedule input, const trial_report& report,
                               const std::vector<node_id>& nodes,
                               const std::vector<node_id>& faulty_clients)
    : schedule(std::move(input)), deviation_times(schedule.deviations.size(), duration::max()) {
    std::vector<node_id> servers = nodes;
    std::erase_if(servers, [&](node_id it) { return is_among(faulty_clients, it); });
    const std::vector<duration>& times = report.tally.timeline.site_times;
    const std::vector<site_traffic>& traffic = report.tally.timeline.traffic;
    PARTITA_ASSERT(traffic.empty() || traffic.size() == times.size());
    request_series requests(traffic);
    std::size_t index = 0;
    for (auto label = report.sites.begin(); index < times.size(); ++label, ++index) {
        PARTITA_ASSERT(label != report.sites.end());
        for (std::size_t each = 0; each < deviation_times.size(); ++each) {
            if (schedule.deviations[each].site.text() == *label)
                deviation_times[each] = std::min(deviation_times[each], times[index]);
        }
        const site_parts site(*label);
        std::optional<moment> found = moment_at(site, nodes, servers);
        if (!found) continue;
        found->time = times[index];
        if (!traffic.empty()) found->series = requests.divide(found->series, traffic[index]);
        has_datagrams = has_datagrams || (site.names_message() && site.type() == "udp");
        if (found->kind == moment_kind::request || found->kind == moment_kind::reply) {
            if (!std::exchange(has_clients, true)) work_begin = found->time;
            work_end = found->time;
        }
        moments.push_back(std::move(*found));
    }
    if (!has_clients) work_end = times.empty() ? report.tally.time : times.back();
    add_output(moments, report.tally.timeline.lines);
    std::ranges::stable_sort(moments, {}, &moment::time);
    mark_messages(moments);
    constexpr std::int64_t times_per_node = 16;
    for (std::int64_t part = 0; part < times_per_node; ++part) {
        const duration time = work_begin + (work_end - work_begin) * part / times_per_node;
        for (const node_id each : nodes) moments.push_back({.time = time, .node = each});
    }
    std::ranges::stable_sort(moments, {}, &moment::time);
}

}  // namespace partita::detail
