#include "container_launch.hpp"

#include <algorithm>
#include <set>

#include <partita/text/list.hpp>

#include "../../protocol/container_records.hpp"
#include "launch.hpp"

namespace partita::detail {
namespace {

std::string container_host_name(const program& target, node_id self) {
    const std::string& own = target.container->host_name;
    return own.empty() ? name_of_host(target, self) : own;
}

/// Other containers are known only to the resolver.
std::string container_hosts_file(const program& target, node_id self) {
    std::string text = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n";
    for (const std::string& each : target.container->added_hosts) text += each + "\n";
    if (std::ranges::count(target.hosts, self, &network_host::node) == 0) return text;
    return text + address_text(target.hosts, self) + "\t" + container_host_name(target, self) +
           "\n";
}

protocol::mount_source source_of(const container_mount& mount) {
    using enum container_mount::source;
    return mount.content == image      ? protocol::mount_source::image
           : mount.content == computer ? protocol::mount_source::computer
           : mount.content == text     ? protocol::mount_source::text
                                       : protocol::mount_source::nothing;
}

protocol::mount_storage storage_of(const container_mount& mount) {
    using enum container_mount::storage;
    return mount.place == disk     ? protocol::mount_storage::disk
           : mount.place == memory ? protocol::mount_storage::memory
                                   : protocol::mount_storage::copy;
}

}  // namespace

container with_usual_mounts(const program& target, node_id self) {
    constexpr std::uint32_t file_permissions = 0644;
    constexpr std::uint32_t shared_permissions = 01777;
    container settings = *target.container;
    const auto file = [](const char* path, std::string content) {
        return container_mount{.path = path,
                               .content = container_mount::source::text,
                               .origin = std::move(content),
                               .permissions = file_permissions};
    };
    // The user's own mounts follow, and so cover these.
    settings.mounts.insert(settings.mounts.begin(),
                           {{.path = "/dev/shm",
                             .place = container_mount::storage::memory,
                             .permissions = shared_permissions},
                            file("/.dockerenv", ""),
                            file("/etc/hostname", container_host_name(target, self) + "\n"),
                            file("/etc/hosts", container_hosts_file(target, self)),
                            file("/etc/resolv.conf", "nameserver 127.0.0.11\noptions ndots:0\n")});
    return settings;
}

std::vector<std::string> container_variables(const program& target, node_id self,
                                             const user_account& owner) {
    std::vector<std::string> variables{"PATH=" + std::string(usual_search_path),
                                       "HOSTNAME=" + container_host_name(target, self),
                                       "HOME=" + owner.home};
    const std::vector<std::string>& own = target.container->image->environment;
    variables.insert(variables.end(), own.begin(), own.end());
    return variables;
}

result<std::vector<std::uint32_t>> container_groups(const program& target,
                                                    const machine_files& files,
                                                    const user_account& owner) {
    std::set<std::uint32_t> numbers{owner.group};
    // A user with an explicit group has no other.
    const bool has_memberships = user_of(target).find(':') == std::string::npos;
    for (const group_account& each : files.groups()) {
        if (has_memberships && std::ranges::count(each.members, owner.name) != 0)
            numbers.insert(each.number);
    }
    for (const std::string& each : target.container->added_groups) {
        const result<std::uint32_t> number = group_named(files, each);
        if (!number) return tl::unexpected(number.error());
        numbers.insert(*number);
    }
    return std::vector<std::uint32_t>(numbers.begin(), numbers.end());
}

std::string container_records(const program& target, const machine_files& files, node_id self,
                              const std::vector<std::uint32_t>& groups) {
    const container& settings = *target.container;
    std::string records;
    std::string data = files.working_directory() + '\0' + container_host_name(target, self) + '\0';
    data.append(reinterpret_cast<const char*>(groups.data()), groups.size() * sizeof groups[0]);
    protocol::append_record(records,
                            protocol::configure_container{settings.capabilities, settings.has_init,
                                                          settings.has_no_new_privileges},
                            data);
    for (const resource_limit& each : settings.limits) {
        protocol::append_record(
            records,
            protocol::set_limit{static_cast<std::uint64_t>(each.resource), each.soft, each.hard});
    }
    for (const container_mount& each : files.mounts()) {
        const bool is_of_image = each.content == container_mount::source::image;
        protocol::append_record(
            records,
            protocol::add_mount{.source = source_of(each),
                                .storage = storage_of(each),
                                .is_read_only = each.is_read_only,
                                .volume = each.volume,
                                .permissions = each.permissions,
                                .user = each.user,
                                .group = each.group},
            each.path + '\0' + (is_of_image ? each.image->directory.string() : each.origin) + '\0' +
                (is_of_image && each.origin != "/" ? each.origin : "") + '\0');
    }
    return records;
}

}  // namespace partita::detail
