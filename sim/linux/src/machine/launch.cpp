#include "launch.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <span>
#include <sstream>

#include <partita/processes/program_start.hpp>
#include <partita/runtime/progress.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/secrets.hpp>

#include "../../processor/facts.hpp"
#include "../../protocol/machine_records.hpp"
#include "container_launch.hpp"
#include "guest_process.hpp"
#include "guest_start.hpp"

namespace partita {
namespace detail {
namespace {

namespace fs = std::filesystem;

/// A command with all its variables, and without the words that set them.
struct launch {
    std::vector<std::string> arguments;
    std::vector<std::string> variables;

    void set(const std::string& assignment) {
        const std::string name = assignment.substr(0, assignment.find('=') + 1);
        std::erase_if(variables, [&](const std::string& it) { return it.starts_with(name); });
        variables.push_back(assignment);
    }
    [[nodiscard]] std::string search_path() const {
        constexpr std::string_view prefix = "PATH=";
        return std::ranges::find_if(variables,
                                    [&](const auto& it) { return it.starts_with(prefix); })
            ->substr(prefix.size());
    }
};

bool is_assignment(const std::string& word) {
    const std::size_t end =
        word.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789");
    return end != word.npos && end != 0 && word[end] == '=' && (word[0] < '0' || word[0] > '9');
}

std::vector<std::string> computer_variables(const program& target, const machine_files& files,
                                            const std::vector<std::string>& command) {
    const std::string directories =
        target.search_path ? *target.search_path : directories_for({command}, files);
    return {
        "PATH=" + directories + (directories.empty() ? "" : ":") + std::string(usual_search_path),
        "HOME=" + std::string(protocol::working_directory), "LANG=C.UTF-8", "TZ=UTC",
        "PYTHONDONTWRITEBYTECODE=1"};
}

/// Empty unless the word is a variables_file_word.
std::string variables_file_in(const std::string& word) {
    return word.starts_with(variables_file_word) ? word.substr(variables_file_word.size()) : "";
}

void set_from_file(launch& start, const machine_files& files, const std::string& path) {
    report_real_file(files.real_file(path));
    std::istringstream fields(files.first_bytes(path, protocol::data_bytes_max));
    for (std::string each; std::getline(fields, each, '\0');) {
        const std::string name = each.substr(0, each.find('=') + 1);
        const auto earlier = std::ranges::find_if(start.variables, [&](const std::string& it) {
            return it.starts_with(name) && it != name;
        });
        if ((name == "PATH=" || name == "LD_LIBRARY_PATH=") && earlier != start.variables.end())
            each += ":" + earlier->substr(name.size());
        if (!name.empty()) start.set(unmasked(each, known_secrets()));
    }
}

launch launch_of(const program& target, const machine_files& files,
                 const std::vector<std::string>& command, node_id self, const user_account& owner) {
    launch start;
    for (const std::string& each : target.container ? container_variables(target, self, owner)
                                                    : computer_variables(target, files, command))
        start.set(each);
    const std::string messages(protocol::message_file);
    for (const std::string& each : std::vector<std::string>{
             // These libraries are faster without the emulation of random instructions.
             "OPENSSL_ia32cap=~0x4000000000000000:~0x40000", "SYSTEMD_RDRAND=0",
             "PARTITA_REPORT=" + messages, "ANTITHESIS_SDK_LOCAL_OUTPUT=" + messages,
             "ANTITHESIS_OUTPUT_DIR=" + std::string(protocol::report_directory),
             "ANTITHESIS_STOP_FAULTS=" + std::string(protocol::stop_faults_file)})
        start.set(each);
    for (const std::string& each : target.environment) start.set(each);
    auto word = command.begin();
    for (; word != command.end() && is_assignment(*word); ++word) {
        if (const std::string file = variables_file_in(*word); !file.empty()) {
            set_from_file(start, files, file);
        } else {
            start.set(*word);
        }
    }
    start.arguments.assign(word, command.end());
    return start;
}

result<std::string> find_executable(const machine_files& files, const launch& start) {
    if (start.arguments.empty()) return fail(error_code::bad_input, "expected a program");
    const std::string& name = start.arguments.front();
    const bool is_path = name.find('/') != std::string::npos;
    std::istringstream folders(is_path ? ":" : start.search_path());
    for (std::string folder; std::getline(folders, folder, ':');) {
        const fs::path file = fs::path(folder) / name;
        if (!files.is_regular_file(file)) continue;
        if (files.allows(file, R_OK | X_OK)) return file.string();
        if (is_path) return fail(error_code::bad_input, shown(name) + " is not executable");
    }
    if (is_path && files.is_in_shared_volume(name)) return name;
    const std::string message = "no program " + shown(name) + (is_path ? "" : " in PATH");
    return fail(error_code::not_found, message + (files.mounts().empty() ? "" : " in the image"));
}

result<user_account> account_named(const machine_files& files, const std::string& name) {
    constexpr std::uint32_t usual_id = 1000;
    const bool is_container = !files.mounts().empty();
    const std::string user = name.empty() && is_container ? "0" : name;
    const auto number = parse_number<std::uint32_t>(user, 0, INT32_MAX);
    if (!is_container && (user.empty() || user == "node" || number == usual_id))
        return user_account{usual_id, usual_id};
    if (const auto account = files.account_of(user)) return *account;
    // Docker gives an unknown number the group of root, and knows root without /etc/passwd.
    if (number) return user_account{*number, is_container ? 0 : *number};
    if (is_container && user == "root") return user_account{};
    return fail(error_code::not_found,
                "no user " + shown(user) + (is_container ? " in the image" : " on this machine"));
}

/// `text` is `USER[:GROUP]`.
result<user_account> account_of(const machine_files& files, const std::string& text) {
    const std::size_t colon = text.find(':');
    result<user_account> account = account_named(files, text.substr(0, colon));
    if (!account || colon == std::string::npos || colon + 1 == text.size()) return account;
    return group_named(files, text.substr(colon + 1)).map([&](std::uint32_t it) {
        account->group = it;
        return *account;
    });
}

/// The files of a bind mount that this user owns belong to the machine's user. So a replay sees
/// the same owners, whichever user runs it and has copied the project.
std::uint32_t owner_of_project(const machine_files& files) {
    struct stat status {};
    return ::stat(files.project().c_str(), &status) == 0 ? status.st_uid : 0;
}

std::string simulated_path(const std::string& path) {
    return (fs::path(protocol::working_directory) / path).lexically_normal();
}

result<void> check_format(const machine_files& files, const std::string& executable,
                          const std::string& name) {
    constexpr std::size_t machine_offset = 18;
    constexpr std::size_t header_bytes = 256;  // as many as Linux reads
    std::string start = files.first_bytes(executable, header_bytes);
    start.resize(header_bytes);
    if (start.starts_with("\177ELF\2") &&
        static_cast<std::uint8_t>(start[machine_offset]) == processor::elf_machine)
        return {};
    if (!start.starts_with("#!")) {
        return fail(error_code::bad_input, shown(name) + " is neither a script with #! nor an " +
                                               std::string(processor::name) + " executable");
    }
    // As on Linux, a carriage return is a part of the name.
    std::string interpreter = start.substr(2);
    interpreter.erase(0, interpreter.find_first_not_of(" \t"));
    constexpr std::string_view name_ends(" \t\n\0", 4);
    interpreter.resize(std::min(interpreter.find_first_of(name_ends), interpreter.size()));
    if (!interpreter.empty() && files.allows(interpreter, X_OK)) return {};
    return fail(error_code::not_found, shown(name) + ": no interpreter " + shown(interpreter));
}

}  // namespace

/// The twin that checks determinism has another environment, and gets the original value under
/// another name.
std::string users_search_path() {
    const char* value = std::getenv("PARTITA_ORIGINAL_PATH");
    if (value == nullptr && std::getenv("PARTITA_TWIN") == nullptr) value = std::getenv("PATH");
    return value != nullptr ? value : "";
}

machine_files files_of(const program& target, node_id self) {
    std::error_code ignored;
    const fs::path project = fs::canonical(original_path(target.directory), ignored);
    return target.container ? machine_files(project, with_usual_mounts(target, self))
                            : machine_files(project);
}

const std::string& user_of(const program& target) {
    return target.user.empty() && target.container ? target.container->image->user : target.user;
}

result<std::uint32_t> group_named(const machine_files& files, const std::string& name) {
    if (const auto number = parse_number<std::uint32_t>(name, 0, INT32_MAX)) return *number;
    for (const group_account& each : files.groups()) {
        if (each.name == name) return each.number;
    }
    if (name == "root") return 0;
    return fail(error_code::not_found, "no group " + shown(name) + " in /etc/group");
}

result<void> check_program_files(const program& target, const machine_files& files) {
    const auto owner = account_of(files, user_of(target));
    if (!owner) return tl::unexpected(owner.error());
    if (target.container) {
        if (const auto groups = container_groups(target, files, *owner); !groups)
            return tl::unexpected(groups.error());
    }
    if (std::error_code ignored;
        !target.start_directory.empty() &&
        !fs::is_directory(files.real_file(target.start_directory), ignored))
        return fail(error_code::not_found, "no directory " + shown(target.start_directory));
    const launch start = launch_of(target, files, target.command, {}, *owner);
    const auto assignments =
        std::span(target.command).first(target.command.size() - start.arguments.size());
    for (const std::string& each : assignments) {
        if (const std::string file = variables_file_in(each);
            !file.empty() && !files.is_regular_file(file))
            return fail(error_code::not_found, "no file of variables " + shown(file));
    }
    return find_executable(files, start).and_then([&](const std::string& executable) {
        return files.is_regular_file(executable)
                   ? check_format(files, executable, start.arguments.front())
                   : result<void>{};
    });
}

std::string configuration_records(const program& target, const machine_files& files, node_id self,
                                  boot_mode mode) {
    const auto owner = account_of(files, user_of(target));
    if (!owner) cannot_simulate("no user: " + owner.error().message);
    std::string records;
    protocol::append_record(
        records,
        protocol::configure{.user = owner->user,
                            .group = owner->group,
                            .real_user = target.container ? owner_of_project(files) : getuid(),
                            .traces_calls = target.traces_calls,
                            .reports_limits = target.notes_limits,
                            .is_first = mode.is_first,
                            .is_patient = target.is_patient,
                            .processors = target.processors,
                            .hang_ms = static_cast<std::uint32_t>(program_hang_time.count()),
                            .memory_bytes_max = static_cast<std::int64_t>(target.memory_bytes_max),
                            .is_debugged = mode.is_debugged,
                            .docker = !target.has_docker_rules ? protocol::docker_rules::none
                                      : target.is_unconfined   ? protocol::docker_rules::resolver
                                                               : protocol::docker_rules::all,
                            .controls_instructions = target.controls_instructions,
                            .has_async_io = target.has_async_io,
                            .has_report_symbols = target.has_report_symbols,
                            .has_selection = !target.selection.empty(),
                            .has_work_time = target.has_work_time,
                            .has_ipv6_localhost = target.has_ipv6_localhost,
                            .has_real_directory = target.has_real_directory},
        files.project().native());
    records += host_records(target.hosts, self, 0);
    if (!target.start_directory.empty())
        protocol::append_record(records, protocol::enter_directory{},
                                simulated_path(target.start_directory));
    if (!target.container) return records;
    const auto groups = container_groups(target, files, *owner);
    if (!groups) cannot_simulate("no user: " + groups.error().message);
    return records + container_records(target, files, self, *groups);
}

std::string job_record(const program& target, const machine_files& files,
                       const std::vector<std::string>& command, const job_request& request) {
    const auto owner = account_of(files, request.user.empty() ? user_of(target) : request.user);
    if (!owner) cannot_simulate("no user: " + owner.error().message);
    launch start = launch_of(target, files, command, request.node, *owner);
    auto executable = find_executable(files, start);
    if (!executable) cannot_simulate("no program: " + executable.error().message);
    // A test may start itself again, from any directory.
    if (!target.start_directory.empty() && !executable->starts_with('/'))
        start.arguments.front() = *executable = simulated_path(*executable);
    std::string words = *executable + '\0';
    for (const auto* const list : {&start.arguments, &start.variables}) {
        for (const std::string& each : *list) words += each + '\0';
    }
    if (words.size() > protocol::data_bytes_max)
        cannot_simulate("command limit: a command and its variables have more than 1 MiB");
    std::string record;
    protocol::append_record(
        record,
        protocol::start_job{.job = request.job,
                            .arguments = static_cast<std::uint32_t>(start.arguments.size()),
                            .is_program = request.is_program,
                            .user = owner->user,
                            .group = owner->group,
                            .joined_job = request.joined_job,
                            .keeps_children = request.keeps_children},
        words);
    return record;
}

void append_job_input(std::string& records, job_id job, std::string_view bytes) {
    for (std::size_t done = 0; done < bytes.size(); done += protocol::data_bytes_max) {
        protocol::append_record(records, protocol::job_input{job},
                                bytes.substr(done, protocol::data_bytes_max));
    }
}

}  // namespace detail

std::string original_path(const std::string& path) {
    const char* const directory = std::getenv("PARTITA_ORIGINAL_DIRECTORY");
    return directory == nullptr ? path : (std::filesystem::path(directory) / path).string();
}

std::string real_file_of(const program& target, const std::string& path) {
    return detail::files_of(target).real_file(path);
}

result<planned_start> planned_start_of(const program& target) {
    const detail::machine_files files = detail::files_of(target);
    const auto owner = detail::account_of(files, detail::user_of(target));
    if (!owner) return tl::unexpected(owner.error());
    const detail::launch start = detail::launch_of(target, files, target.command, {}, *owner);
    return detail::find_executable(files, start).map([&](const std::string& executable) {
        planned_start plan{.arguments = start.arguments,
                           .variables = {},
                           .directory = target.container ? files.working_directory()
                                                         : std::string(protocol::working_directory),
                           .real_executable = files.real_file(executable)};
        for (const std::string& each : start.variables)
            plan.variables[each.substr(0, each.find('='))] = each.substr(each.find('=') + 1);
        return plan;
    });
}

result<void> check_program(const program& target) {
    if (auto status = detail::check_computer(); !status) return status;
    return detail::check_program_files(target, detail::files_of(target));
}

}  // namespace partita
