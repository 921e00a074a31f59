#include <engine/explaining/disks/incidents.hpp>

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include <engine/explaining/disks/range_set.hpp>

namespace partita::engine {
namespace {

constexpr std::size_t incidents_max = 8;

/// Nothing later can have caused the violation.
std::uint64_t last_relevant_event(const outcome& result) {
    return result.citation.event != 0 ? result.citation.event : result.trace.size();
}

/// Finds the first call after an incident that can see a damage.
class reader_finder {
   public:
    reader_finder(const file_log& log, const disk_incident& incident, std::uint64_t last_event)
        : log_(log) {
        for (const std::size_t index : incident.sites) {
            const disk_call& call = log.calls[index];
            if (const std::string* const name = name_given_by(call))
                new_names_[call.file].push_back(name);
        }
        // A killed program does nothing more, but its calls can have the event of the kill.
        for (std::size_t index = incident.sites.back() + 1; index < log.calls.size(); ++index) {
            const disk_call& call = log.calls[index];
            if (call.node != incident.node || call.event < incident.event ||
                call.event > last_event || (call.origin && call.origin->job == incident.job))
                continue;
            if (call.action == file_action::look_up) {
                look_ups_.try_emplace(call.path, index);
            } else if (call.action == file_action::list) {
                listings_.try_emplace(call.file, index);
            } else {
                uses_[call.file].push_back(index);
            }
        }
    }

    void find(disk_damage& damage) const {
        const disk_call& change = log_.calls[damage.calls.back()];
        damage.reader = change.changes_name() ? reader_of_name(change)
                                              : reader_of_bytes(change.file, damage.ranges);
        damage.is_read_exactly = damage.reader.has_value();
        if (!damage.reader) damage.reader = user_of(change, damage.ranges);
    }

   private:
    /// Bytes that a program has written again no longer show the damage.
    [[nodiscard]] std::optional<std::size_t> reader_of_bytes(
        inode_number file, const std::vector<file_range>& ranges) const {
        const auto uses = uses_.find(file);
        if (uses == uses_.end()) return std::nullopt;
        const range_set damaged = set_of(ranges);
        range_set replaced;
        for (const std::size_t index : uses->second) {
            const disk_call& call = log_.calls[index];
            if (call.is_site()) {
                if (call.fault == call_fault::none) replaced.add(call.range);
            } else if (std::ranges::any_of(replaced.gaps_in(call.range),
                                           [&](file_range it) { return damaged.overlaps(it); })) {
                return index;
            }
        }
        return std::nullopt;
    }

    /// A look-up below a directory also depends on its name.
    [[nodiscard]] std::optional<std::size_t> reader_of_name(const disk_call& change) const {
        for (const std::string* const path : {&change.new_path, &change.path}) {
            if (path->empty()) continue;
            if (const auto it = look_ups_.find(*path); it != look_ups_.end()) return it->second;
            const auto below = look_ups_.lower_bound(*path + '/');
            if (below != look_ups_.end() && below->first.starts_with(*path + '/'))
                return below->second;
        }
        return std::nullopt;
    }

    /// A program can notice a name in a listing, and missing bytes at the end by the file's size.
    [[nodiscard]] std::optional<std::size_t> user_of(const disk_call& change,
                                                     const std::vector<file_range>& ranges) const {
        if (change.changes_name()) {
            const auto it = listings_.find(change.directory);
            return it == listings_.end() ? std::nullopt : std::optional(it->second);
        }
        if (!ranges.empty() && ranges.back().end <= change.old_size && !change.truncates())
            return std::nullopt;
        if (const auto uses = uses_.find(change.file); uses != uses_.end()) {
            for (const std::size_t index : uses->second) {
                if (!log_.calls[index].is_site()) return index;
            }
        }
        std::vector<const std::string*> names{&change.path};
        if (const auto it = new_names_.find(change.file); it != new_names_.end())
            names.insert(names.end(), it->second.begin(), it->second.end());
        for (auto name = names.rbegin(); name != names.rend(); ++name) {
            if (const auto it = look_ups_.find(**name); it != look_ups_.end()) return it->second;
        }
        return std::nullopt;
    }

    const file_log& log_;
    std::map<std::string, std::size_t> look_ups_;  // the first of each path
    std::map<inode_number, std::size_t> listings_;
    std::map<inode_number, std::vector<std::size_t>> uses_;
    std::map<inode_number, std::vector<const std::string*>> new_names_;  // before the incident
};

/// A byte of a write is missing unless that write or a later change has set its place on the disk.
void find_missing(const file_log& log, disk_incident& incident) {
    std::map<inode_number, range_set> stored;
    for (auto it = incident.sites.rbegin(); it != incident.sites.rend(); ++it) {
        const disk_call& call = log.calls[*it];
        for (const file_range each : call.stored) stored[call.file].add(each);
        if (call.unsynced_at == 0) continue;
        if (call.action != file_action::write) {
            if (!call.is_stored) incident.missing[*it];
            continue;
        }
        const std::uint64_t begin =
            call.fault == call_fault::misdirected ? call.faulty_offset : call.range.begin;
        std::vector<file_range> gaps = stored[call.file].gaps_in({begin, begin + call.done_bytes});
        if (!gaps.empty()) incident.missing[*it] = std::move(gaps);
    }
}

void add_losses(const file_log& log, disk_incident& incident) {
    std::map<inode_number, std::pair<std::vector<std::size_t>, range_set>> contents;
    for (const auto& [index, gaps] : incident.missing) {
        const disk_call& call = log.calls[index];
        if (call.changes_name()) {
            incident.damages.push_back({damage_kind::lost, {index}});
        } else if (call.is_stored || incident.kind == incident_kind::kill) {
            incident.damages.push_back({damage_kind::torn, {index}, {call.range}});
        } else {
            auto& [calls, bytes] = contents[call.file];
            calls.push_back(index);
            if (call.action != file_action::write) bytes.add(call.range);
            for (const file_range each : gaps) bytes.add(each);
        }
    }
    for (const auto& [file, content] : contents)
        incident.damages.push_back({damage_kind::lost, content.first, content.second.ranges()});
}

/// Until a power loss, programs read what they have written, and not what the disk has.
void add_alterations(const file_log& log, disk_incident& incident) {
    for (const std::size_t index : incident.sites) {
        const disk_call& call = log.calls[index];
        const std::uint64_t offset = call.faulty_offset;
        range_set bytes;
        if (call.action == file_action::rest) {
            bytes.add(call.range);
        } else if (call.fault == call_fault::flipped) {
            bytes.add({offset, offset + 1});
        } else if (call.fault == call_fault::ignored || call.fault == call_fault::misdirected) {
            bytes.add(call.range);
            if (call.fault == call_fault::misdirected)
                bytes.add({offset, offset + call.done_bytes});
        } else {
            continue;
        }
        if (call.action != file_action::sync)
            incident.damages.push_back({damage_kind::altered, {index}, bytes.ranges()});
    }
}

/// An update is unfinished from its first missing change on, and after the last sync.
void add_destructions(const file_log& log, disk_incident& incident) {
    const std::size_t position = after_last_sync(log, incident);
    std::size_t first = position < incident.sites.size() ? incident.sites[position] : SIZE_MAX;
    if (!incident.missing.empty()) first = std::min(first, incident.missing.begin()->first);
    std::map<inode_number, std::size_t> latest;
    for (const std::size_t index : incident.sites) {
        const disk_call& call = log.calls[index];
        const bool survives = incident.kind == incident_kind::kill || call.is_stored;
        if (index >= first && call.durable_bytes != 0 && call.fault == call_fault::none &&
            survives && !incident.missing.contains(index))
            latest[call.file] = index;
    }
    for (const auto& [file, index] : latest)
        incident.damages.push_back({damage_kind::destroyed, {index}, {log.calls[index].range}});
}

/// A stale lock file, or a log that ends in half a record, has neither lost nor replaced bytes.
void add_last_change(const file_log& log, disk_incident& incident) {
    const auto last = std::find_if(incident.sites.rbegin(), incident.sites.rend(), [&](auto it) {
        return log.calls[it].action != file_action::sync && log.calls[it].fault == call_fault::none;
    });
    if (last != incident.sites.rend())
        incident.damages.push_back({damage_kind::last, {*last}, {log.calls[*last].range}});
}

/// A call that fails changes nothing, but a full disk can leave a part of a write.
void add_short_write(const file_log& log, disk_incident& incident, std::uint64_t last_event) {
    const std::size_t index = incident.sites.back();
    const disk_call& call = log.calls[index];
    if (call.fault != call_fault::full || call.done_bytes == 0) return;
    disk_damage damage{
        damage_kind::altered, {index}, {{call.range.begin + call.done_bytes, call.range.end}}};
    reader_finder(log, incident, last_event).find(damage);
    incident.damages.push_back(std::move(damage));
}

void add_damages(const file_log& log, disk_incident& incident, std::uint64_t last_event) {
    if (incident.kind == incident_kind::error) return add_short_write(log, incident, last_event);
    if (incident.kind == incident_kind::power_loss) {
        find_missing(log, incident);
        add_alterations(log, incident);
    }
    for (const std::size_t index : incident.sites) {
        const disk_call& call = log.calls[index];
        if (call.fault == call_fault::cut && call.done_bytes != 0 && call.origin &&
            call.origin->job == incident.job)
            incident.missing[index] = {{call.range.begin + call.done_bytes, call.range.end}};
    }
    add_losses(log, incident);
    add_destructions(log, incident);
    if (incident.damages.empty()) add_last_change(log, incident);
    const reader_finder readers(log, incident, last_event);
    for (disk_damage& each : incident.damages) readers.find(each);
    std::ranges::stable_sort(incident.damages, {}, [&](const disk_damage& it) {
        return std::tuple(!it.is_read_exactly, !it.reader, it.kind,
                          log.calls[it.calls.front()].changes_name(), it.calls.front());
    });
}

/// Without their sites and damages.
std::vector<disk_incident> bare_incidents(const file_log& log, const trace& events) {
    std::vector<disk_incident> all;
    std::map<node_id, std::vector<std::size_t>> programs;  // those that a fault has ended
    for (std::size_t index = 0; index < log.jobs.size(); ++index) {
        if (log.jobs[index].is_ended_by_fault) programs[log.jobs[index].node].push_back(index);
    }
    for (const traced_event& each : events.events()) {
        const std::uint64_t number = each.id.value;
        if (each.kind == event_kind::crash)
            all.push_back({incident_kind::power_loss, each.node, number});
        if (each.kind != event_kind::fault || events.reason(each) != "kill") continue;
        for (const std::size_t job : programs[each.subject]) {
            if (log.jobs[job].start_event < number && number <= log.jobs[job].end_event)
                all.push_back({incident_kind::kill, each.subject, number, job});
        }
    }
    std::set<std::size_t> jobs;  // with an error; only the first one of each counts
    for (const disk_call& each : log.calls) {
        if ((each.fault == call_fault::failed || each.fault == call_fault::full) && each.origin &&
            jobs.insert(each.origin->job).second)
            all.push_back({incident_kind::error, each.node, each.event, each.origin->job});
    }
    std::ranges::stable_sort(all, {}, &disk_incident::event);
    return all;
}

void add_sites(const file_log& log, disk_incident& incident, std::uint64_t boot_event) {
    // The files of the set-up, which precedes the first program, are durable.
    const auto program = std::ranges::find_if(
        log.jobs, [&](const logged_job& it) { return it.node == incident.node && it.is_program; });
    if (program != log.jobs.end()) boot_event = std::max(boot_event, program->start_event);
    // A killed program completes its call, which can have several sites.
    const std::uint64_t last =
        incident.kind == incident_kind::kill ? log.jobs[*incident.job].end_event : incident.event;
    for (std::size_t index = 0; index < log.calls.size(); ++index) {
        const disk_call& call = log.calls[index];
        if (call.node != incident.node || call.event <= boot_event) continue;
        if (call.event <= last) {
            if (call.is_site() && call.action != file_action::rest) incident.sites.push_back(index);
        } else if (call.action == file_action::rest && incident.kind == incident_kind::power_loss) {
            incident.sites.push_back(index);
        } else {
            break;
        }
    }
}

}  // namespace

std::vector<disk_incident> incidents_of(const file_log& log, const outcome& result) {
    const std::uint64_t last_event = last_relevant_event(result);
    const std::vector<disk_incident> all = bare_incidents(log, result.trace);
    std::set<node_id> nodes;
    for (const disk_call& each : log.calls) nodes.insert(each.node);
    std::vector<disk_incident> selected;
    std::size_t tried = 0;
    for (auto it = all.rbegin(); it != all.rend() && tried < incidents_max; ++it) {
        if (it->event > last_event || !nodes.contains(it->node)) continue;
        ++tried;
        const auto boot = std::find_if(std::next(it), all.rend(), [&](const disk_incident& other) {
            return other.kind == incident_kind::power_loss && other.node == it->node;
        });
        disk_incident incident = *it;
        add_sites(log, incident, boot == all.rend() ? 0 : boot->event);
        if (incident.sites.empty()) continue;
        add_damages(log, incident, last_event);
        selected.push_back(std::move(incident));
    }
    std::ranges::reverse(selected);
    return selected;
}

std::size_t after_last_sync(const file_log& log, const disk_incident& incident) {
    std::size_t position = incident.sites.size();
    for (; position > 0; --position) {
        const disk_call& call = log.calls[incident.sites[position - 1]];
        if (call.action == file_action::sync && call.fault == call_fault::none) break;
    }
    return position;
}

const std::string* name_given_by(const disk_call& call) {
    if (call.fault != call_fault::none) return nullptr;
    if (call.action == file_action::link) return &call.path;
    return call.action == file_action::rename ? &call.new_path : nullptr;
}

bool follows(const logged_job& job, const disk_incident& incident) {
    return job.node == incident.node && job.start_event >= incident.event;
}

std::optional<std::size_t> failing_job(const file_log& log, const outcome& result,
                                       const std::vector<disk_incident>& incidents) {
    std::set<std::pair<node_id, std::vector<std::string>>> successes;
    std::optional<std::size_t> first;
    for (std::size_t index = log.jobs.size(); index-- > 0;) {
        const logged_job& job = log.jobs[index];
        if (job.status == 0) successes.emplace(job.node, job.words);
        const auto precedes = [&](const disk_incident& it) { return follows(job, it); };
        if (job.status.value_or(0) == 0 || job.is_ended_by_fault ||
            successes.contains({job.node, job.words}) || std::ranges::none_of(incidents, precedes))
            continue;
        const auto earlier = std::span(log.jobs).first(index);
        const auto program = std::find_if(earlier.rbegin(), earlier.rend(), [&](const auto& it) {
            return it.node == job.node && it.is_program;
        });
        // A program that has no status may also have ended in a power loss.
        const auto interrupts = [&](const disk_incident& it) {
            return precedes(it) && it.kind == incident_kind::power_loss &&
                   it.event > program->start_event;
        };
        if (program != earlier.rend() &&
            (!program->status || program->end_event > job.start_event) &&
            std::ranges::none_of(incidents, interrupts))
            continue;
        // The note on the end of a job is the next event.
        if (job.end_event + 1 == result.citation.event) return index;
        first = index;
    }
    return first;
}

}  // namespace partita::engine
