#include "container_lines.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"
#include "declared_ports.hpp"
#include "layout_builder.hpp"
#include "line_options.hpp"

namespace partita::detail {
namespace {

// ---- the options of `container` ----

/// `name` has no prefix `CAP_`, or is `all`. Returns a bit for each.
std::optional<std::uint64_t> capabilities_named(const std::string& text) {
    // In the order of their numbers.
    const word_list names = words_in(
        "chown dac_override dac_read_search fowner fsetid kill setgid setuid setpcap "
        "linux_immutable net_bind_service net_broadcast net_admin net_raw ipc_lock ipc_owner "
        "sys_module sys_rawio sys_chroot sys_ptrace sys_pacct sys_admin sys_boot sys_nice "
        "sys_resource sys_time sys_tty_config mknod lease audit_write audit_control setfcap "
        "mac_override mac_admin syslog wake_alarm block_suspend audit_read perfmon bpf "
        "checkpoint_restore");
    std::string name = lower_case(text);
    if (name.starts_with("cap_")) name.erase(0, std::string_view("cap_").size());
    if (name == "all") return (std::uint64_t{1} << names.size()) - 1;
    const auto match = std::ranges::find(names, name);
    if (match == names.end()) return std::nullopt;
    return std::uint64_t{1} << (match - names.begin());
}

/// `NAME=SOFT[:HARD]`, where -1 means no limit.
std::optional<resource_limit> limit_in(const std::string& text) {
    // In the order of their numbers.
    const word_list names = words_in(
        "cpu fsize data stack core rss nproc nofile memlock as locks sigpending msgqueue nice "
        "rtprio rttime");
    const std::size_t sign = text.find('=');
    const auto name = std::ranges::find(names, lower_case(text.substr(0, sign)));
    if (name == names.end() || sign == std::string::npos) return std::nullopt;
    // Linux has no unlimited number of descriptors; this is the default of fs.nr_open.
    const std::uint64_t unlimited = *name == "nofile" ? 1 << 20 : UINT64_MAX;
    const auto number = [&](const std::string& it) {
        return it == "-1" ? unlimited : parse_number<std::uint64_t>(it, 0, unlimited);
    };
    const std::size_t colon = text.find(':');
    const auto soft = number(text.substr(sign + 1, colon - sign - 1));
    const auto hard = colon == std::string::npos ? soft : number(text.substr(colon + 1));
    if (!soft || !hard || *soft > *hard) return std::nullopt;
    return resource_limit{static_cast<int>(name - names.begin()), *soft, *hard};
}

/// `HOST=ADDRESS`, as a line of /etc/hosts.
std::optional<std::string> hosts_line_in(const std::string& text) {
    const std::size_t sign = text.find('=');
    const std::string address = sign == std::string::npos ? "" : text.substr(sign + 1);
    in6_addr bytes{};
    if (sign == 0 || text.find_first_of(" \t\n#") != std::string::npos ||
        ::inet_pton(address.find(':') == address.npos ? AF_INET : AF_INET6, address.c_str(),
                    &bytes) != 1)
        return std::nullopt;
    return address + "\t" + text.substr(0, sign);
}

/// An option whose value `parse` turns into something for `use`.
line_option parsed_option(std::string_view name, std::string_view form, auto parse, auto use) {
    return {name, form, [=](const std::string& text) {
                const auto value = parse(text);
                if (value) use(*value);
                return value.has_value();
            }};
}

std::vector<line_option> container_options(container_draft& draft) {
    container& settings = draft.settings;
    const auto any_text = [](const std::string& it) { return std::optional(it); };
    const auto port_text = [](const std::string& it) {
        return parse_ports(it) ? std::optional(it) : std::nullopt;
    };
    const auto host_name = [](const std::string& it) {
        constexpr std::size_t bytes_max = 64;
        const bool is_valid = !it.empty() && it.size() <= bytes_max &&
                              std::ranges::all_of(it, [](char each) { return each > ' '; });
        return is_valid ? std::optional(it) : std::nullopt;
    };
    return {text_option("--workdir", "PATH", settings.working_directory),
            parsed_option("--hostname", "NAME", host_name,
                          [&](const std::string& it) { settings.host_name = it; }),
            flag_option("--init", settings.has_init),
            flag_option("--read-only", settings.is_read_only),
            flag_option("--interactive", draft.is_interactive),
            parsed_option("--expose", "PORT[-PORT][/PROTOCOL]", port_text,
                          [&](const std::string& it) { settings.ports.push_back(it); }),
            flag_option("--no-new-privileges", settings.has_no_new_privileges),
            parsed_option("--stop-signal", "SIGNAL", signal_named,
                          [&](int it) { draft.stop_signal = it; }),
            {"--stop-timeout", "DURATION",
             [&](const std::string& it) {
                 return duration_option("", settings.stop_grace.emplace()).apply(it);
             }},
            parsed_option("--group-add", "GROUP", any_text,
                          [&](const std::string& it) { settings.added_groups.push_back(it); }),
            parsed_option("--cap-add", "CAPABILITY", capabilities_named,
                          [&](std::uint64_t it) { settings.capabilities |= it; }),
            parsed_option("--cap-drop", "CAPABILITY", capabilities_named,
                          [&](std::uint64_t it) { settings.capabilities &= ~it; }),
            parsed_option("--ulimit", "NAME=SOFT[:HARD]", limit_in,
                          [&](const resource_limit& it) { settings.limits.push_back(it); }),
            parsed_option("--add-host", "HOST=ADDRESS", hosts_line_in,
                          [&](const std::string& it) { settings.added_hosts.push_back(it); })};
}

// ---- mounts ----

std::vector<line_option> owner_options(container_mount& mount) {
    const auto set_mode = [&mount](const std::string& text) {
        constexpr int octal = 8;
        constexpr std::uint32_t permissions_max = 07777;
        const char* const end = text.data() + text.size();
        const auto [rest, error] = std::from_chars(text.data(), end, mount.permissions, octal);
        return rest == end && error == std::errc{} && mount.permissions <= permissions_max;
    };
    return {{"--mode", "OCTAL", set_mode},
            number_option("--uid", mount.user),
            number_option("--gid", mount.group)};
}

/// `path` is where it appears.
result<void> add_mount(layout_builder& builder, const cluster_line& line, const std::string& path,
                       mount_draft added) {
    std::string& own = added.mount.path;
    own = (std::filesystem::path(path) / "").lexically_normal().parent_path();
    const auto is_within = [&](const std::string& it) { return (own + "/").starts_with(it + "/"); };
    if (!path.starts_with('/') || own == "/" || is_within("/proc") || is_within("/sys") ||
        is_within("/run/partita") || (is_within("/dev") && !is_within("/dev/shm"))) {
        return fail(error_code::bad_input,
                    "found " + shown(path) +
                        ", expected an absolute path outside /proc, /sys, /dev and /run/partita");
    }
    std::vector<mount_draft>& mounts = builder.containers.draft_of(line).mounts;
    for (const mount_draft& each : mounts) {
        if (each.mount.path != own) continue;
        return fail(error_code::bad_input,
                    "line " + std::to_string(each.line) + " has a mount at " + shown(own) + " too");
    }
    added.line = line.number;
    mounts.push_back(std::move(added));
    return {};
}

}  // namespace

result<void> apply_image(layout_builder& builder, const cluster_line& line) {
    if (line.words.size() != 1 || line.words.front().empty()) return bad_values(line);
    container_draft& draft = builder.containers.draft_of(line);
    draft.source.reference = line.words.front();
    draft.source_line = line.number;
    return {};
}

result<void> apply_build(layout_builder& builder, const cluster_line& line) {
    if (line.words.front().empty() || line.words.front().starts_with('-')) return bad_values(line);
    container_draft& draft = builder.containers.draft_of(line);
    draft.source.build = line.words;
    draft.source_line = line.number;
    return {};
}

result<void> apply_entrypoint(layout_builder& builder, const cluster_line& line) {
    builder.containers.draft_of(line).entrypoint = line.words;
    return {};
}

result<void> apply_container(layout_builder& builder, const cluster_line& line) {
    const auto rest =
        apply_options(line.words, container_options(builder.containers.draft_of(line)));
    if (!rest) return tl::unexpected(rest.error());
    return rest->empty() ? result<void>{} : bad_values(line);
}

result<void> apply_mount(layout_builder& builder, const cluster_line& line) {
    container_mount mount{.path = "", .content = container_mount::source::computer};
    bool may_be_missing = false;
    const auto rest = apply_options(line.words, {flag_option("--read-only", mount.is_read_only),
                                                 flag_option("--create", may_be_missing)});
    if (!rest) return tl::unexpected(rest.error());
    if (rest->size() != 2 || rest->front().empty()) return bad_values(line);
    mount.origin = rest->front();
    std::error_code ignored;
    const auto source =
        status(std::filesystem::path(original_path(builder.directory())) / mount.origin, ignored);
    if (exists(source) ? !is_directory(source) && !is_regular_file(source) : !may_be_missing)
        return fail(error_code::bad_input, "no file or directory " + shown(mount.origin));
    return add_mount(builder, line, rest->back(), {.mount = mount});
}

result<void> apply_volume(layout_builder& builder, const cluster_line& line) {
    container_mount mount{.path = ""};
    bool starts_empty = false;
    const auto rest = apply_options(line.words, {flag_option("--read-only", mount.is_read_only),
                                                 flag_option("--empty", starts_empty)});
    if (!rest) return tl::unexpected(rest.error());
    if (rest->empty() || rest->size() > 2) return bad_values(line);
    if (!starts_empty) mount.content = container_mount::source::image;
    return add_mount(builder, line, rest->back(),
                     {.mount = mount, .volume = rest->size() == 2 ? rest->front() : ""});
}

result<void> apply_tmpfs(layout_builder& builder, const cluster_line& line) {
    constexpr std::uint32_t usual_permissions = 01777;
    container_mount mount{
        .path = "", .place = container_mount::storage::memory, .permissions = usual_permissions};
    std::vector<line_option> options = owner_options(mount);
    options.push_back(flag_option("--read-only", mount.is_read_only));
    const auto rest = apply_options(line.words, options);
    if (!rest) return tl::unexpected(rest.error());
    if (rest->size() != 1) return bad_values(line);
    return add_mount(builder, line, rest->front(), {.mount = mount});
}

result<void> apply_file(layout_builder& builder, const cluster_line& line) {
    constexpr std::uint32_t usual_permissions = 0444;
    constexpr std::size_t text_bytes_max = 512 << 10;
    if (line.words.size() < 2) return bad_values(line);
    if (line.words[1].size() > text_bytes_max)
        return fail(error_code::bad_input, "expected a text of at most 512 KiB");
    container_mount mount{.path = "",
                          .content = container_mount::source::text,
                          .origin = line.words[1],
                          .is_read_only = true,
                          .permissions = usual_permissions};
    // The text may begin with hyphens, as a certificate does.
    const auto rest =
        apply_options({line.words.begin() + 2, line.words.end()}, owner_options(mount));
    if (!rest) return tl::unexpected(rest.error());
    if (!rest->empty()) return bad_values(line);
    return add_mount(builder, line, line.words.front(), {.mount = mount});
}

}  // namespace partita::detail
