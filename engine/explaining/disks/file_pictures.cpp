#include <engine/explaining/disks/file_pictures.hpp>

#include <algorithm>
#include <set>
#include <utility>

#include <engine/explaining/disks/call_text.hpp>
#include <engine/explaining/disks/range_set.hpp>
#include <partita/text/legible.hpp>

namespace partita::engine {
namespace {

/// Each range is cut up in the picture, so a write whose sectors alternate shows only the first.
constexpr std::size_t drawn_gaps_max = 8;

picture_row row_of_call(const file_log& log, const disk_incident& incident, std::size_t index) {
    constexpr std::size_t frames_max = 3;
    const disk_call& call = log.calls[index];
    picture_row row{call.is_site() ? call.event : 0, action_text(call),
                    caller_text(log, call, frames_max)};
    const auto add = [&](std::string_view kind, file_range range) {
        if (range.begin < range.end) row.spans.push_back({kind, range.begin, range.end});
    };
    if (call.fault != call_fault::none) row.text += "; " + fault_text(call);
    const auto missing = incident.missing.find(index);
    if (!call.is_site()) {
        add("read",
            {call.range.begin, call.action == file_action::read ? call.range.begin + call.done_bytes
                                                                : call.range.end});
    } else if (missing == incident.missing.end()) {
        const bool is_done = call.fault == call_fault::none || call.fault == call_fault::flipped;
        const bool discards = call.truncates() || call.action == file_action::punch;
        add(!is_done ? "lost" : discards ? "discarded" : "stored", call.range);
    } else if (missing->second.empty()) {
        row.text += "; is lost";
        add("lost", call.range);
    } else {
        std::vector<file_range> gaps = missing->second;
        const bool is_torn = bytes_in(gaps) < call.range.size();
        if (call.fault == call_fault::none) row.text += is_torn ? "; is torn" : "; is lost";
        gaps.resize(std::min(gaps.size(), drawn_gaps_max));
        const std::uint64_t end =
            gaps.size() < missing->second.size() ? gaps.back().end : call.range.end;
        for (const file_range each : set_of(gaps).gaps_in({call.range.begin, end}))
            add("stored", each);
        for (const file_range each : gaps) add("lost", each);
    }
    return row;
}

/// The changes of the file around those of its findings, and its first reads after the incident.
std::set<std::size_t> drawn_calls(const file_log& log, const disk_incident& incident,
                                  inode_number file, const std::set<std::size_t>& findings) {
    constexpr std::ptrdiff_t neighbours = 3;
    constexpr std::size_t reads_max = 3;
    std::vector<std::size_t> sites = incident.sites;
    std::erase_if(sites, [&](std::size_t it) { return log.calls[it].file != file; });
    std::set<std::size_t> calls = findings;
    for (auto it = sites.begin(); it != sites.end(); ++it) {
        if (!findings.contains(*it)) continue;
        calls.insert(it - std::min(neighbours, it - sites.begin()),
                     it + std::min(neighbours + 1, sites.end() - it));
    }
    std::size_t reads = 0;
    for (std::size_t index = incident.sites.back(); index < *findings.rbegin(); ++index) {
        const disk_call& call = log.calls[index];
        if (call.node == incident.node && call.file == file && call.event > incident.event &&
            !call.is_site() && reads++ < reads_max)
            calls.insert(index);
    }
    return calls;
}

file_picture picture_of(const disk_story& story, damage_index first, const name_map& hosts) {
    const file_log& log = *story.log;
    const disk_incident& incident = story.incidents[first.incident];
    const disk_call& change = log.calls[principal_call(story, story[first])];
    std::set<std::size_t> findings;
    for (const damage_index each : story.findings) {
        const std::size_t principal = principal_call(story, story[each]);
        if (each.incident != first.incident || log.calls[principal].file != change.file) continue;
        findings.insert(principal);
        if (story[each].reader) findings.insert(*story[each].reader);
    }
    const std::set<std::size_t> calls = drawn_calls(log, incident, change.file, findings);
    file_picture picture{path_text(change.path) + " on " +
                         legible(host_name(hosts, incident.node))};
    if (const std::uint64_t size = log.calls[*calls.begin()].old_size; size != 0)
        picture.rows.push_back(
            {.text = "the file before these calls", .spans = {{"old", 0, size}}});
    const auto add_rows = [&](auto begin, auto end) {
        for (; begin != end; ++begin) {
            picture.rows.push_back(row_of_call(log, incident, *begin));
            if (findings.contains(*begin)) picture.rows.back().kind = "finding";
        }
    };
    const auto later = calls.upper_bound(incident.sites.back());
    add_rows(calls.begin(), later);
    picture.rows.push_back({.event = incident.event,
                            .text = incident.kind == incident_kind::kill ? "kill" : "power loss",
                            .kind = "fault"});
    add_rows(later, calls.end());
    return picture;
}

}  // namespace

std::vector<file_picture> file_pictures(const disk_story& story, const name_map& hosts) {
    std::vector<file_picture> pictures;
    std::set<std::pair<std::size_t, inode_number>> files;
    for (const damage_index each : story.findings) {
        const inode_number file = story.log->calls[principal_call(story, story[each])].file;
        if (files.emplace(each.incident, file).second)
            pictures.push_back(picture_of(story, each, hosts));
    }
    return pictures;
}

}  // namespace partita::engine
