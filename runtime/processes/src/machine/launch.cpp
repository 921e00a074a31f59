#include "launch.hpp"

#include <linux/seccomp.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <partita/runtime/progress.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "../../protocol/machine_records.hpp"
#include "guest_process.hpp"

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

launch launch_of(const program& target, const std::vector<std::string>& command) {
    launch start;
    const std::string directories =
        target.search_path ? *target.search_path : directories_for({command}, target.directory);
    const std::string messages(protocol::message_file);
    start.variables = {
        "PATH=" + directories + (directories.empty() ? "" : ":") + std::string(usual_search_path),
        "HOME=" + std::string(protocol::working_directory), "LANG=C.UTF-8", "TZ=UTC",
        "PYTHONDONTWRITEBYTECODE=1",
        // rdrand and rdseed cannot be trapped, but these libraries can do without them.
        "OPENSSL_ia32cap=~0x4000000000000000:~0x40000", "SYSTEMD_RDRAND=0",
        "PARTITA_REPORT=" + messages, "ANTITHESIS_SDK_LOCAL_OUTPUT=" + messages,
        "ANTITHESIS_OUTPUT_DIR=" + std::string(protocol::report_directory),
        "ANTITHESIS_STOP_FAULTS=" + std::string(protocol::stop_faults_file)};
    for (const std::string& each : target.environment) start.set(each);
    auto word = command.begin();
    for (; word != command.end() && is_assignment(*word); ++word) start.set(*word);
    start.arguments.assign(word, command.end());
    return start;
}

result<std::string> find_executable(const program& target, const launch& start) {
    if (start.arguments.empty()) return fail(error_code::bad_input, "expected a program");
    const std::string& name = start.arguments.front();
    const bool is_path = name.find('/') != std::string::npos;
    const fs::path directory = directory_of(target);
    std::istringstream folders(is_path ? ":" : start.search_path());
    std::error_code ignored;
    for (std::string folder; std::getline(folders, folder, ':');) {
        const fs::path file = directory / (fs::path(folder) / name);
        if (!fs::is_regular_file(file, ignored)) continue;
        if (access(file.c_str(), R_OK | X_OK) == 0) return (fs::path(folder) / name).string();
        if (is_path) return fail(error_code::bad_input, shown(name) + " is not executable");
    }
    return fail(error_code::not_found, "no program " + shown(name) + (is_path ? "" : " in PATH"));
}

struct account {
    std::uint32_t user = 1000;
    std::uint32_t group = 1000;
};

result<account> account_of(const std::string& name) {
    if (name.empty() || name == "node") return account{};
    const auto number = parse_number<std::uint32_t>(name, 0, INT32_MAX);
    if (number == account{}.user) return account{};
    passwd entry{};
    passwd* match = nullptr;
    std::string strings(1 << 14, '\0');
    if (number) {
        getpwuid_r(*number, &entry, strings.data(), strings.size(), &match);
    } else {
        getpwnam_r(name.c_str(), &entry, strings.data(), strings.size(), &match);
    }
    if (match != nullptr) return account{entry.pw_uid, entry.pw_gid};
    if (number) return account{*number, *number};
    return fail(error_code::not_found, "no user " + shown(name) + " on this machine");
}

result<void> check_format(const fs::path& directory, const std::string& executable,
                          const std::string& name) {
    constexpr std::size_t machine_offset = 18;
    constexpr char machine_x86_64 = 0x3e;
    std::string start(256, '\0');
    std::ifstream(directory / executable).read(start.data(), std::ssize(start));
    if (start.starts_with("\177ELF\2") && start[machine_offset] == machine_x86_64) return {};
    if (!start.starts_with("#!")) {
        return fail(error_code::bad_input,
                    shown(name) + " is neither a script with #! nor an x86-64 executable");
    }
    std::string interpreter;
    std::istringstream(start.substr(2, start.find_first_of("\n\0", 0, 2) - 2)) >> interpreter;
    if (!interpreter.empty() && access((directory / interpreter).c_str(), X_OK) == 0) return {};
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

std::string directory_of(const program& target) {
    std::error_code ignored;
    return fs::canonical(original_path(target.directory), ignored).string();
}

std::string configuration_records(const program& target, node_id self, boot_mode mode) {
    const auto owner = account_of(target.user);
    if (!owner) cannot_simulate("no user: " + owner.error().message);
    std::string records;
    protocol::append_record(
        records,
        protocol::configure{.user = owner->user,
                            .group = owner->group,
                            .real_user = getuid(),
                            .traces_calls = target.traces_calls,
                            .reports_limits = target.notes_limits,
                            .is_first = mode.is_first,
                            .processors = target.processors,
                            .hang_ms = static_cast<std::uint32_t>(program_hang_time.count()),
                            .memory_bytes_max = static_cast<std::int64_t>(target.memory_bytes_max),
                            .is_debugged = mode.is_debugged},
        directory_of(target));
    for (const network_host& each : target.hosts)
        protocol::append_record(records, protocol::add_host{each.node == self}, each.name);
    return records;
}

std::string job_record(const program& target, const std::vector<std::string>& command, job_id job,
                       bool is_program) {
    const launch start = launch_of(target, command);
    const auto executable = find_executable(target, start);
    if (!executable) cannot_simulate("no program: " + executable.error().message);
    std::string words = *executable + '\0';
    for (const auto* const list : {&start.arguments, &start.variables}) {
        for (const std::string& each : *list) words += each + '\0';
    }
    if (words.size() > protocol::data_bytes_max)
        cannot_simulate("command limit: a command and its variables have more than 1 MiB");
    std::string record;
    protocol::append_record(
        record,
        protocol::start_job{job, static_cast<std::uint32_t>(start.arguments.size()), is_program},
        words);
    return record;
}

}  // namespace detail

std::string original_path(const std::string& path) {
    const char* const directory = std::getenv("PARTITA_ORIGINAL_DIRECTORY");
    return directory == nullptr ? path : (std::filesystem::path(directory) / path).string();
}

result<void> check_program(const program& target) {
    if (detail::guest_image().empty())
        return fail(error_code::unsupported, "unchanged programs run only on x86-64 Linux");
    // A system that allows filters rejects only the null pointer.
    if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) == 0 || errno != EFAULT)
        return fail(error_code::unsupported,
                    "this system forbids seccomp filters, which unchanged programs need");
    if (const auto owner = detail::account_of(target.user); !owner)
        return tl::unexpected(owner.error());
    const detail::launch start = detail::launch_of(target, target.command);
    return detail::find_executable(target, start).and_then([&](const std::string& executable) {
        return detail::check_format(detail::directory_of(target), executable,
                                    start.arguments.front());
    });
}

}  // namespace partita
