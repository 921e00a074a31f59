#include <cli/debug/bug_folder.hpp>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>
#include <set>
#include <vector>

#include <cli/debug/disk_export.hpp>
#include <cli/debug/folder_texts.hpp>
#include <cli/report/failure.hpp>
#include <engine/explaining/disks/recorded_trial.hpp>
#include <partita/processes/inspection.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/secrets.hpp>

namespace partita::cli {
namespace {

using folder_path = std::filesystem::path;

/// Programs would see a folder in their working directory, and a trial must not depend on it.
class draft_folder {
   public:
    draft_folder() {
        std::string pattern = std::filesystem::temp_directory_path() / "partita-export-XXXXXX";
        if (::mkdtemp(pattern.data()) == nullptr)
            throw failure(escaped(pattern) + ": cannot be made");
        path_ = pattern;
    }
    draft_folder(const draft_folder&) = delete;
    draft_folder& operator=(const draft_folder&) = delete;
    ~draft_folder() {
        std::error_code ignored;
        std::filesystem::remove_all(path_, ignored);
    }

    [[nodiscard]] const folder_path& path() const { return path_; }

    void add(const std::string& name, std::string_view bytes) const {
        std::ofstream out(path_ / name, std::ios::binary);
        out << bytes;
        out.close();
        if (!out) throw failure(escaped((path_ / name).string()) + ": cannot be written");
        if (name.ends_with(".sh"))
            std::filesystem::permissions(path_ / name, std::filesystem::perms::owner_exec,
                                         std::filesystem::perm_options::add);
    }

    void deliver(const folder_path& directory) const {
        using enum std::filesystem::copy_options;
        check_export_directory(directory);
        std::filesystem::create_directories(directory);
        for (const auto& each : std::filesystem::directory_iterator(path_)) {
            const folder_path target = directory / each.path().filename();
            std::error_code error;  // if it is on another file system
            std::filesystem::rename(each, target, error);
            if (error) std::filesystem::copy(each, target, recursive | copy_symlinks);
        }
    }

   private:
    folder_path path_;
};

// ---- the jobs after the fault ------------------------------------------------------------------

/// Without a job that fails: the program that first reads a damage, or else the one after the last
/// incident.
std::optional<std::size_t> restarted_program(const file_log& log,
                                             const std::vector<disk_incident>& incidents) {
    std::optional<std::size_t> reader;
    std::optional<std::size_t> program;
    for (const disk_incident& incident : incidents) {
        const auto job = std::ranges::find_if(
            log.jobs, [&](const logged_job& it) { return it.is_program && follows(it, incident); });
        if (job != log.jobs.end()) program = static_cast<std::size_t>(job - log.jobs.begin());
        if (!incident.damages.empty() && incident.damages.front().reader)
            reader = log.calls[*incident.damages.front().reader].origin->job;
    }
    return reader ? reader : program;
}

std::optional<aftermath> aftermath_of(const file_log& log, const outcome& result,
                                      std::vector<disk_incident> incidents,
                                      std::optional<node_id> node) {
    std::erase_if(incidents, [&](const disk_incident& it) { return node && it.node != *node; });
    const std::optional<std::size_t> failing = failing_job(log, result, incidents);
    const std::optional<std::size_t> check = failing ? failing : restarted_program(log, incidents);
    if (!check) return std::nullopt;
    const auto incident = std::find_if(incidents.rbegin(), incidents.rend(), [&](const auto& it) {
        return follows(log.jobs[*check], it);
    });
    // A program that was running all the time has read the damage.
    if (incident == incidents.rend()) return std::nullopt;
    aftermath next{*incident, *check, {}, *check, failing.has_value()};
    std::set<std::size_t> writers;
    for (const disk_call& each : log.calls) {
        if (each.is_site() && each.origin) writers.insert(each.origin->job);
    }
    for (std::size_t index = *check; index-- > 0;) {
        const logged_job& job = log.jobs[index];
        if (!follows(job, *incident) || job.status != 0 || !writers.contains(index) ||
            job.end_event > log.jobs[*check].start_event)
            continue;
        next.first_job = index;
        next.recoveries.insert(next.recoveries.begin(), index);
    }
    return next;
}

// ---- files -------------------------------------------------------------------------------------

/// Adds the files of the real working directory that the programs have used. `origins` are the
/// paths that the disk has taken over; it may have changed or removed them.
void add_unchanged_files(const file_recording& recording, const std::set<std::string>& origins,
                         const folder_path& tree) {
    const std::string home = std::string(simulated_directory()) + "/";
    // A directory precedes its entries, and was used if they were.
    for (const std::string& each : recording.inputs) {
        const folder_path source = folder_path(recording.directory) / each;
        const folder_path target = tree / each;
        bool is_reachable = !origins.contains(home + each) &&
                            !std::filesystem::exists(std::filesystem::symlink_status(target));
        for (folder_path parent = folder_path(each).parent_path(); is_reachable && !parent.empty();
             parent = parent.parent_path())
            is_reachable = is_directory(std::filesystem::symlink_status(tree / parent));
        if (!is_reachable) continue;
        const std::filesystem::file_status status = std::filesystem::symlink_status(source);
        if (is_directory(status)) std::filesystem::create_directory(target);
        if (is_symlink(status)) std::filesystem::copy_symlink(source, target);
        if (!is_regular_file(status)) continue;
        std::filesystem::copy_file(source, target);
        // As in a trial.
        std::filesystem::permissions(target, std::filesystem::perms::owner_write,
                                     std::filesystem::perm_options::add);
    }
}

/// Runs the trial, and exports the working directory at the start of each of the jobs.
void export_trees(const application& app, const schedule& input, node_id id,
                  const std::map<std::size_t, folder_path>& trees) {
    std::map<std::size_t, std::set<std::string>> origins;
    std::optional<std::string> problem;
    file_recording recording{.logged_nodes = {id}};
    recording.at_job = [&](std::size_t job, const volume_port& disk) {
        if (!trees.contains(job)) return;
        const std::vector<std::string> paths = disk.list().origins;
        origins[job] = {paths.begin(), paths.end()};
        // The trial would take an exception for the application's.
        try {
            (void)export_disk(disk, trees.at(job));
        } catch (const failure& error) {
            problem = error.what();
        }
    };
    (void)run_recorded(app, input, recording);
    if (problem) throw failure(*problem);
    if (origins.size() != trees.size())
        throw failure("--export: the trial differs from run to run");
    for (const auto& [job, tree] : trees) add_unchanged_files(recording, origins[job], tree);
}

/// Programs leave scratch files behind. They matter only if a command uses them after the fault.
void remove_scratch_files(const file_log& log, const aftermath& next, const folder_path& tree) {
    std::set<folder_path> used;  // with all their directories
    for (const disk_call& each : log.calls) {
        if (each.node != next.incident.node || !each.origin || each.origin->job < next.first_job)
            continue;
        for (folder_path path = each.path; path.has_relative_path(); path = path.parent_path())
            used.insert(path);
    }
    const folder_path root = tree / "_root";
    for (const folder_path& scratch : {folder_path("tmp"), folder_path("var/tmp")}) {
        // Nothing may be removed through a link.
        if (!is_directory(root / scratch) ||
            canonical(root / scratch) != canonical(tree) / "_root" / scratch)
            continue;
        const std::vector<folder_path> entries(std::filesystem::directory_iterator(root / scratch),
                                               {});
        for (const folder_path& each : entries) {
            if (!used.contains("/" / scratch / each.filename())) remove_all(each);
        }
        for (folder_path parent = root / scratch; parent != tree && is_empty(parent);
             parent = parent.parent_path())
            remove(parent);
    }
}

std::string bytes_of_file(const folder_path& file, std::uint64_t offset, std::uint64_t count) {
    std::string bytes(count, '\0');
    std::ifstream in(file, std::ios::binary);
    in.seekg(static_cast<std::streamoff>(offset));
    if (!in.read(bytes.data(), std::ssize(bytes)))
        throw failure("--export: the torn file is no longer at " +
                      escaped(file.filename().string()));
    return bytes;
}

/// Adds `before/` and `torn.bin`. The schedule has no power loss at the end.
tl::expected<reproduction, std::string> add_reproduction(const application& app,
                                                         const schedule& input, node_id id,
                                                         const draft_folder& folder) {
    file_recording recording{.logged_nodes = {id}};
    const outcome result = run_recorded(app, input, recording);
    const file_log& log = recording.log;
    const auto next = aftermath_of(log, result, incidents_of(log, result), id);
    if (!next || !next->incident.job)
        return tl::unexpected<std::string>("The kill precedes all disk calls of the program");
    const auto fault = injection_of(app, input, log, next->incident);
    if (!fault) return tl::unexpected("There is no script for that: " + fault.error());
    const folder_path after = folder.path() / "after";
    export_trees(app, input, id,
                 {{*next->incident.job, folder.path() / "before"}, {next->first_job, after}});
    if (const std::string& path = fault->call.path; fault->torn_bytes != 0) {
        folder.add("torn.bin",
                   bytes_of_file(after / (path.starts_with('/') ? "_root" + path : path),
                                 fault->call.range.begin, fault->torn_bytes));
    }
    std::filesystem::remove_all(after);
    const logged_job& job = log.jobs[*next->incident.job];
    return reproduction{*fault, job, log.jobs[next->check].input == job.output};
}

}  // namespace

std::string export_bug_folder(const exported_trial& trial, const folder_path& directory) try {
    if (trial.result.verdict != verdict::violated)
        throw failure("--export: expected a trial that fails; --files exports the files of any");
    const schedule input = amended(trial.schedule, trial.result);
    const disk_story story = disk_story_of(
        trial.app, input, trial.result,
        file_log_of(trial.app, input, trial.result, trial.isolation), trial.isolation);
    if (!story.log && has_program_disks(trial.app, trial.result.trace))
        throw failure("--export: the trial has more than " + grouped(file_recording::calls_max) +
                      " disk calls, or differs from run to run; --files exports only the files");
    const auto next = story.log
                          ? aftermath_of(*story.log, trial.result, story.incidents, trial.node)
                          : std::nullopt;
    if (!next)
        throw failure(
            "--export: expected a command that starts after a crash, a kill or a disk error of its "
            "node, and a disk operation before that fault; --files exports only the files");
    const node_id id = next->incident.node;
    const draft_folder folder;
    export_trees(trial.app, input, id, {{next->first_job, folder.path() / "files"}});
    remove_scratch_files(*story.log, *next, folder.path() / "files");
    const settings config = value_or_throw(settings_of(trial.app, input.application));
    folder_facts facts{.story = story,
                       .hosts = trial.app.host_names,
                       .because = legible_lines(trial.result.violation->explanation),
                       .aftermath = *next,
                       .has_outside_files = exists(folder.path() / "files" / "_root"),
                       .is_posix = config.has("disk") && config.is("disk", "posix")};
    const bool is_power_loss = next->incident.kind == incident_kind::power_loss;
    const auto is_spoiled = [&](std::size_t it) {
        return story.log->calls[it].fault == call_fault::spoiled;
    };
    if (std::ranges::any_of(next->incident.sites, is_spoiled)) {
        facts.no_reproduction =
            "The failure needs a block that cannot be read, which calls.txt names. The files here "
            "can be read, so check.sh may pass. `strace -e inject=read:error=EIO -P FILE` makes "
            "the reads of a file fail";
    } else if (is_power_loss && !story.power_loss.with_kills) {
        facts.no_reproduction =
            "No kill that Partita has tried causes this failure, and strace cannot inject a power "
            "loss. To confirm it, compare calls.txt with the output of `strace -f -y` on the "
            "program";
    } else if (auto plan = add_reproduction(
                   trial.app, is_power_loss ? *story.power_loss.with_kills : input, id, folder)) {
        facts.reproduction = std::move(*plan);
    } else {
        facts.no_reproduction = plan.error();
    }
    for (const auto& [name, text] : folder_texts(facts)) folder.add(name, masked(text));
    folder.deliver(directory);
    return directory.string() + " has the files of " + host_name(trial.app.host_names, id) +
           " after event " + std::to_string(next->incident.event) +
           ", with the unchanged ones that its programs have used; see its README.md" +
           (facts.has_outside_files ? ", because some lie outside the working directory" : "");
} catch (const std::filesystem::filesystem_error& error) {
    throw failure(escaped(error.path1().string()) + ": " + error.code().message());
}

}  // namespace partita::cli
