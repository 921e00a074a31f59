#include <cli/debug/folder_texts.hpp>

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <sstream>

#include <engine/explaining/disks/call_text.hpp>
#include <engine/explaining/disks/range_set.hpp>
#include <partita/processes/command_shell.hpp>
#include <partita/processes/inspection.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/secrets.hpp>

namespace partita::cli {
namespace {

// ---- scripts -----------------------------------------------------------------------------------
// A text of the user appears only as a quoted word, and never in a comment.

/// A server of a trial listens on all addresses, often without a password. So each script begins by
/// running itself again in a network that has only loopback. The user and the rights stay the same.
constexpr std::string_view own_network = R"sh(
# The programs get a network of their own, which no other computer can reach.
case $PARTITA_NETWORK in
own | shared) ;;
*)
    user= drop=
    if ! unshare --net true 2>/dev/null; then
        user='--map-current-user --keep-caps' drop='setpriv --inh-caps=-all --ambient-caps=-all'
    fi
    if ! unshare --net $user true; then
        echo 'This needs unshare(1). Set PARTITA_NETWORK=shared to use the real network.' >&2
        exit 125
    fi
    echo "To join the network: nsenter -t $$ -n${user:+ -U --preserve-credentials}" >&2
    PARTITA_NETWORK=own exec unshare --net $user sh -c \
        'PATH=$PATH:/usr/sbin:/sbin ip link set lo up || exit 125; exec "$@"' sh $drop sh "$0" "$@"
    ;;
esac

)sh";

constexpr std::string_view script_start = R"sh(here=$(cd "$(dirname "$0")" && pwd -P) || exit 125
scratch=$(mktemp -d) && scratch=$(cd "$scratch" && pwd -P) || exit 125
trap 'chmod -R u+rwx "$scratch"; rm -rf "$scratch"' EXIT
trap 'exit 125' HUP INT TERM
work=$scratch/work
)sh";

/// The simulated working directory becomes the real one, and a secret comes from its variable.
std::string script_word(const std::string& word) {
    const std::string name = word.substr(0, word.find('='));
    if (marked_names(word) == std::vector{name} && word == name + "=" + mark_of(name))
        return name + "=\"${" + name + ":?}\"";
    const std::string_view home = simulated_directory();
    const std::size_t position = word.find(home);
    if (position == std::string::npos) return shell_line({word});
    const std::string rest = word.substr(position + home.size());
    return (position == 0 ? "" : shell_line({word.substr(0, position)})) + "\"$work\"" +
           (rest.empty() ? "" : script_word(rest));
}

std::string script_path(const std::string& path) {
    if (path.starts_with('/')) return script_word(path);
    return path == "." ? "\"$work\"" : "\"$work\"/" + shell_line({path});
}

/// Programs of a trial have these variables too. The words may begin with more.
std::string script_command(const std::vector<std::string>& words) {
    return "env HOME=\"$work\" LANG=C.UTF-8 TZ=UTC " + joined_names(words, script_word, " ");
}

/// The commands of the operations take the place of the shell through which the trial has run
/// them. `file` has their commands_script().
std::string script_command(const logged_job& job, const std::string& file) {
    const auto session = command_shell::session_of(job);
    if (!session) return script_command(job.words);
    return script_command(session->variables) + (session->variables.empty() ? "" : " ") +
           "sh \"$here/" + file + "\"";
}

std::string commands_script(const command_shell::session& session) {
    std::string text = "#!/bin/sh\n# The operations, in order. $HOME is the working directory.\n" +
                       std::string(own_network);
    for (const std::string& each : session.commands) {
        const bool names_directory = each.find(simulated_directory()) != std::string::npos;
        text += (names_directory ? "work=$HOME; eval " + script_word(each) : each) + "\n";
    }
    return text;
}

/// What the job reads on standard input. A shell of commands needs none in the scripts.
std::string input_of(const logged_job& job) {
    return command_shell::session_of(job) ? "" : job.input;
}

std::string check_script(const folder_facts& facts) {
    const file_log& log = *facts.story.log;
    const logged_job& check = log.jobs[facts.aftermath.check];
    std::string text =
        "#!/bin/sh\n"
        "# check.sh [DIRECTORY [INPUT]]: runs the command on a copy of files/, or of DIRECTORY.\n"
        "# Exits with the code of the command, or with 125 if it cannot start it.\n" +
        std::string(own_network).append(script_start) + "input=${2:-" +
        (input_of(check).empty() ? "/dev/null" : "$here/input.txt") + "}\n" +
        "exec <\"$input\"\n"
        "cp -a -- \"${1:-$here/files}/.\" \"$work\" && cd \"$work\" || exit 125\n";
    for (const std::size_t each : facts.aftermath.recoveries)
        text += script_command(log.jobs[each].words) + " </dev/null >&2\n";
    return text + script_command(check, "commands.sh") + "\n";
}

std::string strace_command(const injection& fault) {
    const std::string& name = fault.call.origin->system_call;
    std::string text = "strace -f -qq -o \"$scratch/strace.txt\"";
    for (const std::string& each : fault.paths) {
        // A descriptor has an absolute path, and an argument has its own spelling.
        const bool is_argument = fault.call.changes_name() || name.find("open") != name.npos ||
                                 name == "creat" || name == "truncate";
        text += " -P " + (is_argument ? script_word(each) : script_path(each));
    }
    return text + " -e trace=" + name + " -e inject=" + name + ":" + fault.action +
           ":when=" + std::to_string(fault.ordinal);
}

std::string reproduction_script(const reproduction& plan) {
    const injection& fault = plan.fault;
    std::string text =
        "#!/bin/sh\n"
        "# Runs the program on a copy of before/, injects the fault with strace, and runs "
        "check.sh\n"
        "# on the result. Exits with the code of check.sh, or with 125 if the fault did not "
        "happen.\n" +
        std::string(own_network).append(script_start) +
        "cp -a \"$here/before/.\" \"$work\" && cd \"$work\" || exit 125\n" + strace_command(fault) +
        " \\\n    " + script_command(plan.job, "before-commands.sh") + " \\\n    <" +
        (input_of(plan.job).empty() ? "/dev/null" : "\"$here/before-input.txt\"") +
        " >\"$scratch/output.txt\"\n"
        "if ! grep -q -e 'killed by SIGKILL' -e '(INJECTED)' \"$scratch/strace.txt\"; then\n"
        "    echo 'strace has not injected the fault' >&2\n"
        "    exit 125\n"
        "fi\n";
    if (fault.torn_bytes != 0) {
        const std::string offset = std::to_string(fault.call.range.begin);
        text +=
            "# strace cannot stop a write midway, so it has killed the program before it. This\n"
            "# adds the first pages of that write, as the simulated run has written them.\n"
            "dd if=\"$here/torn.bin\" of=" +
            script_path(fault.call.path) + " seek=" + offset +
            " oflag=seek_bytes conv=notrunc status=none || exit 125\n";
    }
    return text + "sh \"$here/check.sh\" \"$work\"" +
           (plan.checks_output ? " \"$scratch/output.txt\"" : "") + "\n";
}

// ---- calls.txt ---------------------------------------------------------------------------------

std::string fate_text(const disk_incident& incident, const disk_call& call, std::size_t index) {
    if (call.fault != call_fault::none) return fault_text(call);
    const auto missing = incident.missing.find(index);
    if (missing == incident.missing.end()) return "";
    const std::uint64_t bytes = bytes_in(missing->second);
    if (bytes == 0 || bytes == call.range.size()) return "is lost";
    return "loses " + ranges_text(missing->second);
}

/// From the last sync on, or from the sync before the first change that is lost or named.
std::string calls_text(const folder_facts& facts) {
    const file_log& log = *facts.story.log;
    const disk_incident& incident = facts.aftermath.incident;
    const std::vector<std::size_t>& sites = incident.sites;
    // A kill at a sync lets it complete, and then the calls before it are the interesting ones.
    std::size_t first = sites.back();
    if (!incident.missing.empty()) first = incident.missing.begin()->first;
    auto begin = std::ranges::lower_bound(sites, first);
    while (begin != sites.begin()) {
        const disk_call& call = log.calls[*--begin];
        if (call.action == file_action::sync && call.fault == call_fault::none) break;
    }
    std::string text;
    for (auto it = begin; it != sites.end(); ++it) {
        const disk_call& call = log.calls[*it];
        const std::string fate = fate_text(incident, call, *it);
        text += "event " + std::to_string(call.event) + ": " + subject_text(call, facts.hosts) +
                " " + action_text(call) + "\n" +
                (fate.empty()
                     ? ""
                     : (call.action == file_action::rest ? "    ! a fault " : "    ! the call ") +
                           fate + "\n") +
                "    " + caller_text(log, call, SIZE_MAX) + "\n";
    }
    constexpr std::array names{"power loss", "SIGKILL", "error"};
    return text + "event " + std::to_string(incident.event) + ": " +
           names.at(static_cast<std::size_t>(incident.kind)) + "\n";
}

// ---- README.md ---------------------------------------------------------------------------------

/// In an indented block, a text of the user is no markup.
std::string code_block(const std::string& text) {
    std::string block;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);)
        block += (line.empty() ? "" : "    " + legible(line)) + "\n";
    return block.ends_with("\n\n") ? block : block + "\n";
}

std::string prose(const std::string& text) { return wrapped(text, 0) + "\n"; }

std::string operations_text(const command_shell::session& session) {
    constexpr std::size_t shown_max = 8;
    const std::span<const std::string> all(session.commands);
    std::string text = all.size() > shown_max ? "...\n" : "";
    for (const std::string& each : all.last(std::min(all.size(), shown_max))) text += each + "\n";
    return code_block(text);
}

/// How the command ends in the simulation.
std::string ending_text(const logged_job& check, bool fails) {
    const auto session = command_shell::session_of(check);
    if (session && session->last_exit_code != "0") {
        return "In the simulation the last command ends with the status " +
               session->last_exit_code + ". `expected.txt` has what the commands print.";
    }
    if (session) {
        return "The last command does not fail in the simulation: the failure is in the results. "
               "`expected.txt` has what the commands print.";
    }
    if (fails) {
        return "In the simulation it ends with the status " + std::to_string(*check.status) +
               " and prints `expected.txt`.";
    }
    return std::string(
               "The command itself does not fail in the simulation: the failure is in what it "
               "returns to its clients. `expected.txt` has what it prints. ") +
           (check.input.empty() ? "A server keeps running, so join its network in another "
                                  "terminal, query it, and then stop it."
                                : "It reads their requests from `input.txt`.");
}

std::string check_section(const folder_facts& facts) {
    const logged_job& check = facts.story.log->jobs[facts.aftermath.check];
    const auto session = command_shell::session_of(check);
    std::string text =
        "## See the failure\n\n    sh check.sh\n\n" +
        prose("This copies `files/` to a temporary directory, and runs there:") +
        (session ? operations_text(*session) : code_block(legible_command(check.words))) +
        prose(ending_text(check, facts.aftermath.fails));
    if (!facts.has_outside_files) return text;
    return text +
           prose(
               "**The program has also changed files outside its working directory.** They "
               "are in `files/_root/`. The scripts do not put them in place, and the program "
               "uses the real paths, so run the scripts only in a container or a spare "
               "machine, after copying those files to `/`.");
}

std::string reproduction_section(const folder_facts& facts) {
    const std::string title = "## Cause it on Linux\n\n";
    if (!facts.reproduction) return title + prose(facts.no_reproduction + ".");
    const auto& [fault, job, checks_output] = *facts.reproduction;
    const auto session = command_shell::session_of(job);
    std::string text = title;
    if (facts.aftermath.incident.kind == incident_kind::power_loss)
        text += prose("`files/` comes from a power loss, but a kill causes the same failure.");
    text += "    sh reproduce.sh\n\n" +
            prose(
                "This runs the program on a copy of `before/` under strace, and then `check.sh` "
                "on the result:") +
            code_block(strace_command(fault) + " \\\n    " +
                       (session ? "sh before-commands.sh" : legible_command(job.words))) +
            (session ? prose("That script has the operations before the fault:") +
                           operations_text(*session)
                     : "") +
            prose(fault.action.starts_with("error") ? "The error replaces the call that"
                                                    : "The kill comes just before the call that") +
            code_block(action_text(fault.call));
    if (fault.torn_bytes != 0) {
        text += prose(
            "**strace cannot tear a write.** On Linux, SIGKILL can end a write between two pages, "
            "and in the simulation it does so after " +
            counted(fault.torn_bytes, "byte") +
            ". The script imitates that: it copies these bytes (`torn.bin`) into the file with dd. "
            "For a real tear, send `kill -9` during that write, which usually takes many "
            "attempts.");
    }
    text += prose(
        "strace counts the calls of each thread separately, and kills only the process that makes "
        "the call. The count is that of the simulation; it can differ if the program's threads, "
        "timing or file names do.");
    std::set<std::string> clients;
    for (const logged_job& each : facts.story.log->jobs) {
        if (each.node != job.node && each.is_program && each.start_event < fault.call.event)
            clients.insert(host_name(facts.hosts, each.node) + ": " + legible_command(each.words));
    }
    if (clients.empty()) return text;
    return text +
           prose(
               "These programs were running on other machines. The script does not start them; "
               "if the program waits for requests, run them against it:") +
           code_block(joined(clients, "\n"));
}

std::string readme_text(const folder_facts& facts) {
    constexpr std::array faults{"a power loss", "SIGKILL", "a disk error"};
    const incident_kind kind = facts.aftermath.incident.kind;
    const std::string fault = faults.at(static_cast<std::size_t>(kind));
    const std::string model =
        kind != incident_kind::power_loss ? ""
        : facts.is_posix
            ? " The simulated disk keeps only what POSIX promises; ext4 may not leave this state."
            : " The simulated disk follows ext4 with its default options.";
    std::string text =
        "# A failure after " + fault + "\n\n" +
        prose("Partita, a simulator, has run the unchanged program and injected the fault." +
              model +
              " This folder needs only Linux and the program. Partita has not run the scripts "
              "on Linux. They use `unshare` and `ip` to give the programs a network of their own, "
              "and print the command that joins it.") +
        code_block(wrapped(facts.because, 0));
    std::string findings;
    for (const std::string& each : disk_paragraphs(facts.story, facts.hosts))
        findings += prose(each);
    if (!findings.empty()) text += "## What happens\n\n" + code_block(findings);
    text += check_section(facts) + reproduction_section(facts) +
            "## Contents\n\n"
            "- `files/`: the working directory after " +
            fault +
            ", with the unchanged files that the\n  programs have used\n"
            "- `calls.txt`: the disk calls since the last sync, and back to the first one that is\n"
            "  lost, with their callers\n";
    if (facts.reproduction) text += "- `before/`: the working directory at the program's start\n";
    return text;
}

}  // namespace

std::map<std::string, std::string> folder_texts(const folder_facts& facts) {
    const logged_job& check = facts.story.log->jobs[facts.aftermath.check];
    std::map<std::string, std::string> texts{{"README.md", readme_text(facts)},
                                             {"check.sh", check_script(facts)},
                                             {"calls.txt", calls_text(facts)},
                                             {"expected.txt", check.printed}};
    if (const auto session = command_shell::session_of(check)) {
        texts["commands.sh"] = commands_script(*session);
        texts["expected.txt"] = session->printed;
    } else if (!check.input.empty()) {
        texts["input.txt"] = check.input;
    }
    if (!facts.reproduction) return texts;
    texts["reproduce.sh"] = reproduction_script(*facts.reproduction);
    const logged_job& job = facts.reproduction->job;
    if (const auto session = command_shell::session_of(job)) {
        texts["before-commands.sh"] = commands_script(*session);
    } else if (!job.input.empty()) {
        texts["before-input.txt"] = job.input;
    }
    return texts;
}

}  // namespace partita::cli
