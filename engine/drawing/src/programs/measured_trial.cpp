#include "measured_trial.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include <engine/editing/timed_steps.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/text/assert.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/file_patterns.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/supervision.hpp>

#include "actors/actor_sites.hpp"
#include "site_names.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// A packet this soon after other activity probably belongs to it.
constexpr duration echo_time = 20ms;

bool is_among(const std::vector<node_id>& nodes, node_id id) {
    return std::ranges::count(nodes, id) != 0;
}

std::string_view sort_of(moment_kind kind) {
    if (kind == moment_kind::sync || kind == moment_kind::write) return "kinds of disk operation";
    if (kind == moment_kind::idle) return "idle connections";
    return kind == moment_kind::time ? "idle services" : "requests";
}

/// Turns the sites of one trial into moments, and names their classes.
class moment_reader {
   public:
    /// All arguments must outlive this.
    moment_reader(measured_trial& trial, const std::vector<node_id>& servers, const name_map& hosts,
                  const trial_timeline& timeline)
        : trial_(trial), servers_(servers), hosts_(hosts), timeline_(timeline) {}

    /// `NODE at send|receive SOURCE -> DESTINATION TYPE #N`
    void read_packet(moment place, const site_traffic& traffic) {
        // The last three carry the operations of a server that is an adapter.
        constexpr std::array<std::string_view, 6> work_types{
            "tcp_data", "udp", "tcp_connect", "op_request", "process_request", "op_reply"};
        const site_parts site = place.site.parts();
        const bool is_sent = site.is_at_send();
        const std::string_view type = site.type();
        place.peer = node_id(site.peer());
        place.connection = traffic.connection;
        place.protocol = static_cast<request_protocol>(traffic.protocol);
        place.begins_request = traffic.begins_request;
        place.begins_reply = traffic.begins_reply;
        // A node also has a site when a packet to it leaves, but does nothing then.
        if (place.peer == place.node) return;
        if (type == "tcp_close" || type == "tcp_reset") close(traffic.connection, place.time);
        if (std::ranges::count(work_types, type) == 0) return;
        const bool is_from_server = is_among(servers_, is_sent ? place.node : place.peer);
        const bool is_to_server = is_among(servers_, is_sent ? place.peer : place.node);
        place.kind = is_from_server == is_to_server ? moment_kind::heartbeat
                     : is_from_server               ? moment_kind::reply
                                                    : moment_kind::request;
        const bool connects = type == "tcp_connect";
        trial_.has_datagrams = trial_.has_datagrams || type == "udp";
        if (place.kind != moment_kind::heartbeat && place.time >= duration{0})
            note_work(place, connects);
        const std::string content = connects ? "a new connection" : request_name(traffic);
        if (traffic.connection != 0) note_use(traffic.connection, place, content);
        const bool is_named =
            traffic.request != 0 && content != "data" &&
            std::ranges::all_of(content, [](unsigned char it) { return std::isalpha(it) != 0; });
        const std::string peer = peer_name(place.peer);
        add(std::move(place), content + (is_sent ? " to " : " from ") + peer,
            is_named ? content : "");
    }

    /// `NODE at VERB FILE #N`. A commit syncs one write to a log, and a checkpoint first several
    /// blocks of a database and then its header, so the number of writes tells syncs apart.
    void read_disk(moment place) {
        const site_parts site = place.site.parts();
        std::string name = std::string(site.verb()) + " " + file_class_of(site.object());
        std::ranges::replace(name, ':', '/');
        std::uint32_t& writes = unsynced_[{place.node, std::string(site.object())}];
        place.kind = site.verb() == "sync" ? moment_kind::sync : moment_kind::write;
        if (place.kind == moment_kind::sync) place.unsynced_writes = std::exchange(writes, 0);
        if (is_site_of(site_place::writing, site)) ++writes;
        if (place.time >= duration{0}) last_disk_times_[place.node] = place.time;
        if (place.unsynced_writes == 2) name += " (two writes)";
        if (place.unsynced_writes > 2) name += " (more writes)";
        std::string pattern;
        for (const char each : file_class_of(site.object()))
            pattern += each == '*' ? std::string("%*") : std::string(1, each);
        if (pattern == site.object() || site.object().find('%') != std::string_view::npos)
            pattern.clear();
        add(std::move(place), name, std::move(pattern));
    }

    /// Call once, when the time of the work is known.
    void add_quiet_moments(const std::vector<node_id>& nodes, duration last_site) {
        constexpr std::int64_t times_per_node = 16;
        for (const auto& [number, connection] : open_) add_idle(number, last_site);
        const duration span = trial_.work_end - trial_.work_begin;
        for (std::int64_t part = 0; part < times_per_node; ++part) {
            const duration time = trial_.work_begin + span * part / times_per_node;
            for (const node_id each : nodes) add({.time = time, .node = each}, "between events");
        }
        // A fault at a site precedes its operation, so none would find what the last one has left
        // unsynced. With clients, the step `operations all` does.
        constexpr duration settle_time = 100ms;
        if (trial_.has_clients) return;
        for (const auto& [node, time] : last_disk_times_)
            add({.time = time + settle_time, .node = node}, "after its last disk operation");
    }

    /// A pool of workers may begin and end between two other moments. Call after all others.
    void add_times_with_children() {
        constexpr std::size_t marks_max = 64;
        const std::vector<children_mark>& marks = timeline_.children;
        for (std::size_t index = 0; index < std::min(marks.size(), marks_max); ++index) {
            const children_mark& begin = marks[index];
            const auto end =
                std::ranges::find(marks.begin() + static_cast<std::ptrdiff_t>(index) + 1,
                                  marks.end(), begin.node, &children_mark::node);
            if (!begin.has_children || begin.time < duration{0} || end == marks.end()) continue;
            const node_id node(begin.node);
            const auto is_within = [&](const moment& it) {
                return it.node == node && it.time > begin.time && it.time < end->time;
            };
            if (end->time > begin.time && std::ranges::none_of(trial_.moments, is_within))
                add({.time = (begin.time + end->time) / 2, .node = node}, "while it has children");
        }
    }

   private:
    /// As the first node sees it that has a site for it.
    struct open_connection {
        node_id node;
        node_id peer;
        duration last_use{0};
        std::string last_content{};
    };

    void add(moment place, const std::string& activity, std::string alias = {}) {
        site_class name{service_of(hosts_, place.node), activity, sort_of(place.kind),
                        std::move(alias)};
        place.series = mix_bits(name_hash(name.service)) ^ name_hash(activity);
        trial_.classes.try_emplace(place.series, std::move(name));
        trial_.moments.push_back(std::move(place));
    }

    [[nodiscard]] std::string peer_name(node_id id) const {
        return is_among(servers_, id) ? service_of(hosts_, id) : "a client";
    }

    [[nodiscard]] std::string request_name(const site_traffic& packet) const {
        const auto name = timeline_.request_names.find(packet.request);
        if (name == timeline_.request_names.end()) return "data";
        // An unknown protocol is named by its port, and two ports are two services.
        const bool needs_number = packet.request != (wording_of(name->second) | 1U);
        return needs_number ? "data (" + name->second + ")" : request_class_of(name->second);
    }

    /// A connection that is refused is no work, so the first data begins it, with its connection.
    void note_work(const moment& place, bool connects) {
        if (connects && !has_data_) trial_.work_begin = place.time;
        if (!std::exchange(trial_.has_clients, true)) trial_.work_begin = place.time;
        has_data_ = has_data_ || !connects;
        trial_.work_end = place.time;
        if (connects || place.kind != moment_kind::reply || !place.site.parts().is_at_send())
            return;
        // A long series of sites is sampled, but its ordinals count all of them.
        const std::uint64_t ordinal = place.site.parts().ordinal();
        std::uint64_t& replies = replies_[{place.node, place.peer}];
        if (ordinal > replies) trial_.operations += ordinal - std::exchange(replies, ordinal);
    }

    void note_use(std::uint32_t number, const moment& place, const std::string& content) {
        if (closed_.contains(number)) return;
        open_connection& connection =
            open_.try_emplace(number, open_connection{place.node, place.peer, place.time})
                .first->second;
        add_idle(number, place.time);
        connection.last_use = place.time;
        connection.last_content = content;
    }

    void close(std::uint32_t number, duration time) {
        if (!open_.contains(number)) return;
        add_idle(number, time);
        open_.erase(number);
        closed_.insert(number);
    }

    /// For the time from the last use of an open connection until `end`.
    void add_idle(std::uint32_t number, duration end) {
        // A shorter gap is a packet on its way, or a request that is being answered.
        constexpr duration gap_min = 10ms;
        // Bounds the time that is spent on counting.
        constexpr std::size_t ranked_max = 64;
        const open_connection& idle = open_.at(number);
        if (end - idle.last_use < gap_min) return;
        // An early reset leaves the most time for a reaction, such as a new connection.
        constexpr duration arrival_time = 3ms;
        constexpr int parts = 32;
        const duration time = idle.last_use + std::max(arrival_time, (end - idle.last_use) / parts);
        moment place{.time = std::chrono::ceil<std::chrono::milliseconds>(time),
                     .node = idle.node,
                     .kind = moment_kind::idle,
                     .peer = idle.peer};
        std::string activity = "with " + peer_name(idle.peer) + ", after " + idle.last_content;
        // Servers may have connections from the set-up, which have no site.
        if (!is_among(servers_, idle.peer) && open_.size() <= ranked_max) {
            std::size_t alike = 0;
            std::size_t all = 0;
            for (const auto& [other, each] : open_) {
                if (each.node != idle.node || each.peer != idle.peer) continue;
                place.connection_rank += other <= number ? 1 : 0;
                alike += each.last_content == idle.last_content ? 1 : 0;
                ++all;
            }
            // A pool runs other code when all of its connections are taken, or all are free.
            if (all > 1 && alike == all) activity += " on each";
        }
        add(place, activity);
        // A program may watch a connection only for a while after its last use.
        constexpr duration long_gap = 250ms;
        if (end - idle.last_use < long_gap) return;
        place.time = std::chrono::ceil<std::chrono::milliseconds>((idle.last_use + end) / 2);
        add(std::move(place), activity);
    }

    measured_trial& trial_;
    const std::vector<node_id>& servers_;
    const name_map& hosts_;
    const trial_timeline& timeline_;
    bool has_data_ = false;                                              // of a client
    std::map<std::pair<node_id, std::string>, std::uint32_t> unsynced_;  // writes, by file
    std::map<std::pair<node_id, node_id>, std::uint64_t> replies_;       // by server and client
    std::map<std::uint32_t, open_connection> open_;                      // by number
    std::set<std::uint32_t> closed_;
    std::map<node_id, duration> last_disk_times_;
};

/// Adds a moment of output for the first event of a node after each of its recorded lines.
void add_output(std::vector<moment>& moments, const std::vector<output_mark>& lines) {
    const std::size_t events = moments.size();
    for (const output_mark& line : lines) {
        const node_id node(line.node);
        const auto end = moments.begin() + static_cast<std::ptrdiff_t>(events);
        const auto next = std::find_if(
            std::ranges::lower_bound(moments.begin(), end, line.time, {}, &moment::time), end,
            [&](const moment& it) { return it.node == node && !it.site.empty(); });
        if (next == end) continue;
        moment copy = *next;
        copy.kind = moment_kind::output;
        copy.series = line.wording;
        moments.push_back(std::move(copy));
    }
}

/// Requires: both are sorted by time.
void mark_children(std::vector<moment>& moments, const std::vector<children_mark>& marks) {
    std::map<node_id, bool> has_children;
    auto next = marks.begin();
    for (moment& each : moments) {
        for (; next != marks.end() && next->time < each.time; ++next)
            has_children[node_id(next->node)] = next->has_children;
        each.has_children = has_children[each.node];
    }
}

void mark_messages(std::vector<moment>& moments) {
    duration last_activity = -1h;
    for (moment& each : moments) {
        if (each.site.empty()) continue;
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
                               const std::vector<node_id>& faulty_clients, const name_map& hosts)
    : schedule(std::move(input)),
      deviation_times(schedule.deviations.size(), duration::max()),
      tests(report.tally.timeline.tests) {
    std::vector<node_id> servers = nodes;
    std::erase_if(servers, [&](node_id it) { return is_among(faulty_clients, it); });
    const std::vector<duration>& times = report.tally.timeline.site_times;
    const std::vector<site_traffic>& traffic = report.tally.timeline.traffic;
    PARTITA_ASSERT(traffic.empty() || traffic.size() == times.size());
    moment_reader reader(*this, servers, hosts, report.tally.timeline);
    std::size_t index = 0;
    for (auto label = report.sites.begin(); index < times.size(); ++label, ++index) {
        PARTITA_ASSERT(label != report.sites.end());
        const site_parts site(*label);
        const node_id node(site.node());
        const bool is_packet = is_site_of(site_place::packet, site);
        if (!is_among(nodes, node) || (!is_packet && !is_site_of(site_place::disk, site))) continue;
        moment place{.time = times[index], .node = node, .site = site_label(site.text())};
        if (is_packet) {
            reader.read_packet(std::move(place), traffic.empty() ? site_traffic{} : traffic[index]);
        } else if (!has_file_pattern(place.site)) {
            reader.read_disk(std::move(place));
        }
    }
    if (!has_clients)
        work_end = times.empty() ? report.tally.time : std::max(times.back(), duration{0});
    if (!report.tally.operations.empty()) operations = 0;
    for (const function_outcomes& each : report.tally.operations) operations += each.ok;
    reader.add_quiet_moments(nodes, times.empty() ? work_end : times.back());
    reader.add_times_with_children();
    std::ranges::stable_sort(moments, {}, &moment::time);
    add_output(moments, report.tally.timeline.lines);
    std::ranges::stable_sort(moments, {}, &moment::time);
    mark_messages(moments);
    mark_children(moments, report.tally.timeline.children);
}

site_label site_class::label_like(const moment& place) const {
    const site_parts site = place.site.parts();
    if (const auto packet = site.message()) return site_label(with_message(*packet, alias, 1));
    return site_label(place.node.name() + " at " + std::string(site.verb()) + " " + alias + " #1");
}

duration measured_trial::time_in_schedule(duration time) const {
    const auto next =
        std::ranges::upper_bound(step_times, time, {}, [](const auto& it) { return it.first; });
    if (next == step_times.begin()) return time;
    const auto [begin, waited] = *std::prev(next);
    return std::min(waited + (time - begin),
                    next == step_times.end() ? duration::max() : next->second);
}

measured_trial measure_trial(const application& app, const schedule& input,
                             const trial_report& report, const std::vector<node_id>& nodes,
                             actor_sites& sites) {
    const trial_timeline& timeline = report.tally.timeline;
    measured_trial trial;
    if (app.runs_programs) {
        trial = measured_trial(input, report, nodes, app.faulty_clients, app.host_names);
    } else {
        trial.schedule = input;
        for (const actor_sites::occurrence& each : sites.classify(input, report.sites)) {
            if (each.index >= timeline.site_times.size()) break;
            const actor_sites::description& name = sites.class_at(each.class_id);
            if (!trial.classes.contains(each.class_id))
                trial.classes[each.class_id] = {"", (name.is_after ? "after " : "") + name.event,
                                                name.sort};
            moment place{.time = timeline.site_times[each.index],
                         .node = {},
                         .kind = moment_kind::event,
                         .site = site_label(each.label),
                         .series = each.class_id};
            place.node = node_id(place.site.parts().node());
            trial.moments.push_back(std::move(place));
        }
    }
    // The steps that wait for clients at the end are not those of the draft.
    duration waited{0};
    for (std::size_t index = 0; index < timeline.step_times.size(); ++index) {
        trial.step_times.emplace_back(timeline.step_times[index], waited);
        if (index == input.steps.size()) break;
        const step& each = input.steps[index];
        const auto* const request = std::get_if<command>(&each);
        if (request != nullptr && request->name == operations_step_name) break;
        if (const auto* const wait = std::get_if<wait_step>(&each)) waited += wait->duration;
        if (has_effect(app, each, command_effect::time)) waited += timed_steps(app, {each}).length;
    }
    for (moment& each : trial.moments) each.time = trial.time_in_schedule(each.time);
    trial.deviation_times.assign(input.deviations.size(), duration::max());
    for (std::size_t index = 0;
         index < std::min(input.deviations.size(), timeline.deviation_times.size()); ++index) {
        if (report.met[index])
            trial.deviation_times[index] = trial.time_in_schedule(timeline.deviation_times[index]);
    }
    return trial;
}

}  // namespace partita::detail
