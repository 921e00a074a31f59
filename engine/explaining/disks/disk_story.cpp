#include <engine/explaining/disks/disk_story.hpp>

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <span>

#include <engine/explaining/disks/call_text.hpp>
#include <engine/explaining/disks/range_set.hpp>
#include <engine/explaining/disks/recorded_trial.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>

namespace partita::engine {
namespace {

constexpr std::size_t findings_max = 4;
/// Enough to reach the function that has decided to write, below a store's layers of I/O.
constexpr std::size_t story_frames_max = 6;

// ---- selection ---------------------------------------------------------------------------------

bool is_repaired_by(const disk_damage& damage, const std::vector<missing_sync>& syncs) {
    return std::ranges::any_of(syncs, [&](const missing_sync& it) {
        return std::ranges::binary_search(damage.calls, it.after);
    });
}

/// How much speaks for a damage as the cause. 0: too little to mention it.
int weight_of(const disk_story& story, const disk_damage& damage, bool has_failing_job) {
    constexpr int proved = 4;
    constexpr int unusual = 3;
    constexpr int read = 2;
    if (story.power_loss.fails_without_loss && damage.kind == damage_kind::lost) return 0;
    if (is_repaired_by(damage, story.missing_syncs)) return proved;
    // A shrunk schedule has no such damage that it does not need.
    if (story.log->calls[damage.calls.front()].action == file_action::rest) return proved;
    if (damage.kind == damage_kind::torn || damage.kind == damage_kind::altered)
        return damage.reader ? unusual : 0;
    // Every update destroys old bytes, so that matters only if the recovery fails.
    if (damage.kind >= damage_kind::destroyed && !has_failing_job) return 0;
    // The experiment has shown that the other losses are harmless.
    if (damage.kind == damage_kind::lost && !story.missing_syncs.empty()) return 0;
    return damage.is_read_exactly ? read : damage.reader ? 1 : 0;
}

/// A program that has heard from other nodes may have failed because of what they have sent.
bool fails_in_isolation(const logged_job& job, const trace& log) {
    return std::ranges::none_of(
        log.events().subspan(job.start_event, job.end_event - job.start_event),
        [&](const traced_event& it) {
            return it.kind == event_kind::deliver && it.node == job.node &&
                   it.source.node != job.node;
        });
}

void select_findings(disk_story& story, const outcome& result) {
    const std::optional<std::size_t> job = failing_job(*story.log, result, story.incidents);
    const bool has_failing_job = job.has_value();
    std::vector<std::pair<int, damage_index>> weighted;
    for (std::size_t incident = story.incidents.size(); incident-- > 0;) {
        for (std::size_t damage = 0; damage < story.incidents[incident].damages.size(); ++damage) {
            const damage_index index{incident, damage};
            if (const int weight = weight_of(story, story[index], has_failing_job))
                weighted.emplace_back(weight, index);
        }
    }
    std::ranges::stable_sort(weighted, std::greater{}, &std::pair<int, damage_index>::first);
    story.is_conclusive = !story.missing_syncs.empty();
    for (const auto& [weight, index] : weighted) {
        // The weakest count only if there is nothing better, or if they concern the same file.
        const disk_call& change = story.log->calls[story[index].calls.back()];
        const disk_call& best = story.log->calls[story[weighted.front().second].calls.back()];
        const bool is_companion = story[index].kind == damage_kind::destroyed &&
                                  change.node == best.node && change.file == best.file;
        if (weight == 1 && weighted.front().first > 1 && !is_companion) continue;
        if (story.findings.size() == findings_max) break;
        story.findings.push_back(index);
    }
    if (job && !story.findings.empty() && fails_in_isolation(story.log->jobs[*job], result.trace))
        story.is_conclusive = true;
    std::ranges::sort(story.findings, {}, [&](damage_index it) {
        return std::pair(it.incident, story[it].calls.back());
    });
}

// ---- sentences ---------------------------------------------------------------------------------

/// The file or directory whose sync covers the change.
std::string synced_path(const disk_call& change) {
    if (!change.changes_name()) return change.path;
    const std::filesystem::path entry = change.new_path.empty() ? change.path : change.new_path;
    return entry.has_parent_path() ? entry.parent_path().string() : ".";
}

std::string event_text(std::uint64_t event) { return "event " + std::to_string(event); }

class story_writer {
   public:
    story_writer(const disk_story& story, const name_map& hosts)
        : story_(story), log_(*story.log), hosts_(hosts) {}

    [[nodiscard]] std::string finding(damage_index index) const {
        const disk_incident& incident = story_.incidents[index.incident];
        const disk_damage& damage = story_[index];
        const std::size_t principal = principal_call(story_, damage);
        const disk_call& change = log_.calls[principal];
        std::string text = "At " + event_text(change.event) + ", ";
        if (change.action == file_action::rest) {
            text += "while " + subject_text(change, hosts_) + " has no power, a fault of " +
                    path_text(change.path) + " " + fault_text(change) + ".";
        } else {
            text += sentence(change) + " " + later_name(incident, principal) +
                    effect(incident, damage, principal);
        }
        if (!damage.reader) return text + " No later call reads that.";
        const disk_call& reader = log_.calls[*damage.reader];
        return text + " After " + event_text(reader.event) + ", " + sentence(reader);
    }

    /// The losses that are not findings. Empty if there are none.
    [[nodiscard]] std::string other_losses(std::size_t number) const {
        constexpr std::size_t listed_max = 3;
        const disk_incident& incident = story_.incidents[number];
        std::set<std::size_t> findings;
        for (const damage_index each : story_.findings) {
            if (each.incident == number) findings.insert(each.damage);
        }
        std::vector<std::string> losses;
        bool is_read = false;
        for (std::size_t index = 0; index < incident.damages.size(); ++index) {
            const disk_damage& damage = incident.damages[index];
            const bool is_loss =
                damage.kind == damage_kind::lost || damage.kind == damage_kind::torn;
            if (findings.contains(index) || !is_loss) continue;
            losses.push_back(loss_text(incident, damage));
            is_read = is_read || damage.is_read_exactly;
        }
        if (losses.empty()) return "";
        if (losses.size() > listed_max) {
            losses[listed_max] = grouped(losses.size() - listed_max) + " more";
            losses.resize(listed_max + 1);
        }
        return cause_text(incident) + (findings.empty() ? " loses " : " also loses ") +
               joined(losses, "; ") + (is_read ? "." : ". No later call reads any of that.");
    }

    [[nodiscard]] std::string syncs() const {
        const std::span<const missing_sync> all = story_.missing_syncs;
        const std::size_t count = std::min(all.size(), findings_max);
        const auto place_of = [&](const missing_sync& it) {
            const disk_call& change = log_.calls[it.after];
            const std::string path = path_text(synced_path(change));
            return (!change.changes_name() ? path
                    : path == "."          ? "the working directory"
                                           : "the directory " + path) +
                   " after " + event_text(change.event);
        };
        std::string text = std::string(all.size() == 1 ? "A sync is" : "Syncs are") +
                           " missing: the trial holds with an fsync of " +
                           joined_names(all.first(count), place_of, ", and of ");
        text += count < all.size() ? ", and " + grouped(all.size() - count) + " more." : ".";
        const missing_sync& first = all.front();
        const disk_call& change = log_.calls[first.after];
        if (first.survivor)
            text += " As it is, the change of " + event_text(log_.calls[*first.survivor].event) +
                    " reaches the disk before that of " + event_text(change.event) + ".";
        if (const disk_call* const early = overtaking_sync(first.after))
            text += " The sync of " + event_text(early->event) +
                    " does not cover that write, which had been submitted but had not completed. "
                    "Wait for the write before the sync, or link the two.";
        if (first.own_sync)
            text += " The program's own sync comes only at " +
                    event_text(log_.calls[*first.own_sync].event) + ".";
        if (change.action == file_action::write && change.is_stored && change.durable_bytes != 0)
            text += " An earlier power loss could still tear that write.";
        return text;
    }

   private:
    /// A sync of the same file between the submission of an asynchronous change and its effect.
    [[nodiscard]] const disk_call* overtaking_sync(std::size_t index) const {
        const disk_call& change = log_.calls[index];
        if (!change.origin || !change.origin->submission) return nullptr;
        while (index-- > 0) {
            const disk_call& call = log_.calls[index];
            if (call.node != change.node || !call.origin) continue;
            if (call.origin->serial < *change.origin->submission) break;
            if (call.action == file_action::sync && call.file == change.file) return &call;
        }
        return nullptr;
    }

    [[nodiscard]] std::string sentence(const disk_call& call) const {
        return subject_text(call, hosts_) + " " + action_text(call) + " (" +
               caller_text(log_, call, story_frames_max) + ").";
    }

    /// Programs often write a file under a temporary name. Empty, or a sentence and a blank.
    [[nodiscard]] std::string later_name(const disk_incident& incident, std::size_t index) const {
        const disk_call& change = log_.calls[index];
        for (auto it = incident.sites.rbegin(); !change.changes_name() && *it > index; ++it) {
            const disk_call& call = log_.calls[*it];
            if (const std::string* const name = name_given_by(call);
                name != nullptr && call.file == change.file)
                return "The file gets the name " + path_text(*name) + " at " +
                       event_text(call.event) + ". ";
        }
        return "";
    }

    [[nodiscard]] std::string cause_text(const disk_incident& incident) const {
        return (incident.kind == incident_kind::kill ? "The kill of " : "The power loss of ") +
               legible(host_name(hosts_, incident.node)) + " at " + event_text(incident.event);
    }

    /// The bytes of the writes that are not in the file.
    [[nodiscard]] static std::vector<file_range> missing_bytes(const disk_incident& incident,
                                                               const disk_damage& damage) {
        range_set bytes;
        for (const std::size_t index : damage.calls) {
            for (const file_range each : incident.missing.at(index)) bytes.add(each);
        }
        return bytes.ranges();
    }

    [[nodiscard]] std::string loss_text(const disk_incident& incident,
                                        const disk_damage& damage) const {
        constexpr std::array nouns{"creation", "link", "renaming", "removal"};
        const disk_call& change = log_.calls[damage.calls.back()];
        const std::string path = path_text(change.path);
        if (change.changes_name())
            return std::string("the ") + nouns.at(static_cast<std::size_t>(change.action)) +
                   " of " + path;
        const std::uint64_t bytes = bytes_in(missing_bytes(incident, damage));
        return (bytes != 0 ? counted(bytes, "byte") : "a change to the size or holes") + " of " +
               path;
    }

    [[nodiscard]] std::string effect(const disk_incident& incident, const disk_damage& damage,
                                     std::size_t principal) const {
        const disk_call& change = log_.calls[principal];
        const std::string cause = cause_text(incident);
        if (damage.kind == damage_kind::altered) return "That change " + fault_text(change) + ".";
        if (damage.kind == damage_kind::destroyed) return cause + " leaves that change in place.";
        if (damage.kind == damage_kind::last) return cause + " comes before any further change.";
        const std::vector<file_range> missing = missing_bytes(incident, damage);
        if (damage.kind == damage_kind::torn) {
            const std::vector<file_range> present = set_of(missing).gaps_in(change.range);
            return cause + " tears that write: the file gets " + ranges_text(present) +
                   ", but not the other " + grouped(bytes_in(missing)) + ".";
        }
        const std::size_t others = damage.calls.size() - 1;
        const std::string text =
            cause + " loses that change" +
            (others == 0 ? "" : " and " + counted(others, "other") + " to the file");
        // The crash has its event before it looks at the changes.
        if (change.unsynced_at < incident.event)
            return text + ". A failed sync has dropped it at " + event_text(change.unsynced_at) +
                   ".";
        if (missing.empty()) return text + ", which no sync has made durable.";
        return text + ": " + loss_text(incident, damage) +
               (bytes_in(missing) == 1 ? " was" : " were") + " never synced" +
               (others == 0 ? "." : " (" + ranges_text(missing) + ").");
    }

    const disk_story& story_;
    const file_log& log_;
    const name_map& hosts_;
};

std::string power_loss_paragraph(const power_loss_need& need, const name_map& hosts) {
    if (need.role == power_loss_role::needed)
        return "The failure needs a power loss: the trial holds with a kill instead, then or at "
               "other times.";
    if (need.role == power_loss_role::unknown && need.fails_without_loss)
        return "The trial also fails if the power loss keeps all unsynced changes. So lost data is "
               "not the cause. At another time, a milder fault or none may do the same.";
    if (!need.with_kills) return "";
    const std::vector<std::string> lines =
        kill_lines(with_host_names(hosts, *need.with_kills), need.is_at_other_time);
    return "A kill is enough: the trial fails in the same way with `" +
           legible(joined(lines, "`, `")) + "` and no power loss.";
}

// ---- JSON --------------------------------------------------------------------------------------

struct story_call_report {
    std::size_t index;
    const file_log& log;
    std::uint64_t event = log.calls[index].event;
    std::string text = action_text(log.calls[index]);
    flattened<disk_call_report> call = members_of(log.calls[index], log);
};
PARTITA_PARTIAL_MESSAGE(story_call_report, event, text, call)

struct damage_report {
    damage_index index;
    const disk_story& story;
    const name_map& hosts;
    const disk_incident& incident = story.incidents[index.incident];
    std::string_view kind = std::array{"torn", "altered", "lost", "destroyed", "last"}.at(
        static_cast<std::size_t>(story[index].kind));
    std::string node = host_name(hosts, incident.node);
    std::string_view fault =
        std::array{"power loss", "kill", "disk error"}.at(static_cast<std::size_t>(incident.kind));
    std::uint64_t fault_event = incident.event;
    std::optional<story_call_report> change = report_on<story_call_report>(
        std::optional(principal_call(story, story[index])), *story.log);
    std::vector<file_range> ranges = story[index].ranges;
    std::optional<story_call_report> reader =
        report_on<story_call_report>(story[index].reader, *story.log);
};
PARTITA_PARTIAL_MESSAGE(damage_report, kind, node, fault, fault_event, change, ranges, reader)

struct sync_report {
    const missing_sync& sync;
    const file_log& log;
    std::string path = masked_output(synced_path(log.calls[sync.after]));
    std::uint64_t after_event = log.calls[sync.after].event;
};
PARTITA_PARTIAL_MESSAGE(sync_report, path, after_event)

struct disk_story_report {
    const disk_story& story;
    const name_map& hosts;
    std::vector<damage_report> damages = reports_on<damage_report>(story.findings, story, hosts);
    std::vector<sync_report> missing_syncs =
        reports_on<sync_report>(story.missing_syncs, *story.log);
};
PARTITA_PARTIAL_MESSAGE(disk_story_report, damages, missing_syncs)

}  // namespace

disk_story disk_story_of(const application& app, const schedule& input, const outcome& result,
                         std::optional<file_log> files, const isolation_options& isolation) {
    disk_story story{std::move(files)};
    if (result.verdict != verdict::violated || !has_program_disks(app, result.trace)) return story;
    if (check_fault_kind(app, fault_kind::kill)) {
        process_runner trials(app, {}, isolation);
        story.power_loss = power_loss_need_of(input, trials);
    }
    if (!story.log) return story;
    story.incidents = incidents_of(*story.log, result);
    // A kill loses nothing that a sync could save.
    if (story.power_loss.role != power_loss_role::kill_suffices &&
        !story.power_loss.fails_without_loss)
        story.missing_syncs =
            missing_syncs_of(app, input, result, *story.log, story.incidents, isolation);
    select_findings(story, result);
    return story;
}

std::string missing_sync_text(const disk_story& story, const name_map& hosts) {
    return story.missing_syncs.empty() ? "" : story_writer(story, hosts).syncs();
}

std::vector<std::string> disk_paragraphs(const disk_story& story, const name_map& hosts) {
    constexpr std::size_t summaries_max = 3;
    std::vector<std::string> paragraphs;
    if (story.log) {
        const story_writer writer(story, hosts);
        for (const damage_index each : story.findings) paragraphs.push_back(writer.finding(each));
        if (!story.missing_syncs.empty()) paragraphs.push_back(writer.syncs());
        const std::size_t count = story.power_loss.fails_without_loss ? 0 : story.incidents.size();
        for (std::size_t index = count - std::min(count, summaries_max); index < count; ++index)
            paragraphs.push_back(writer.other_losses(index));
    }
    paragraphs.push_back(power_loss_paragraph(story.power_loss, hosts));
    std::erase(paragraphs, "");
    return paragraphs;
}

std::size_t principal_call(const disk_story& story, const disk_damage& damage) {
    for (const missing_sync& each : story.missing_syncs) {
        if (std::ranges::binary_search(damage.calls, each.after)) return each.after;
    }
    const auto write = std::ranges::find_if(damage.calls, [&](std::size_t it) {
        return story.log->calls[it].action == file_action::write;
    });
    return write != damage.calls.end() ? *write : damage.calls.front();
}

std::vector<std::size_t> telling_calls(const disk_story& story) {
    std::set<std::size_t> calls;
    for (const damage_index each : story.findings) {
        calls.insert(principal_call(story, story[each]));
        if (story[each].reader) calls.insert(*story[each].reader);
    }
    const std::span<const missing_sync> syncs = story.missing_syncs;
    for (const missing_sync& each : syncs.first(std::min(syncs.size(), findings_max))) {
        calls.insert(each.after);
    }
    if (!syncs.empty() && syncs.front().survivor) calls.insert(*syncs.front().survivor);
    return {calls.begin(), calls.end()};
}

std::string subject_text(const disk_call& call, const name_map& hosts) {
    return legible((call.origin ? call.origin->program + " on " : "") +
                   host_name(hosts, call.node));
}

std::string disk_story_json(const disk_story& story, const name_map& hosts) {
    return as_json(disk_story_report{story, hosts});
}

}  // namespace partita::engine
