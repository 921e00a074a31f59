#include "cluster_file.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

namespace partita::detail {
namespace {

using word_list = std::vector<std::string>;

auto bad(std::string message) { return fail(error_code::bad_input, std::move(message)); }

result<void> set_checker(cluster_file& cluster, const word_list& words) {
    if (cluster.checker != nullptr) return bad("a second check: expected one");
    for (const history_checker& each : history_checkers()) {
        const std::string name = lower_case(shell_line(words));
        if (name != each.model && name != each.model + " " + each.consistency) continue;
        cluster.checker = &each;
        return {};
    }
    return bad("unknown check " + shown(shell_line(words)) +
               ": expected MODEL [CONSISTENCY] from `check --list`");
}

result<void> add_process(cluster_file& cluster, process_role role, std::string name,
                         const program& target) {
    constexpr std::size_t processes_max = 254;
    if (cluster.processes.size() == processes_max) return bad("more than 254 programs");
    const std::size_t servers = cluster.nodes_with(process_role::server).size();
    const node_id id(role == process_role::server
                         ? "n" + std::to_string(servers + 1)
                         : "c" + std::to_string(cluster.processes.size() - servers + 1));
    if (name.empty()) name = id.name();
    if (name.size() > 63 || name == "localhost" || name[0] < 'a' ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos)
        return bad("found " + shown(name) + ", expected a host name such as db-1");
    if (std::ranges::any_of(cluster.processes,
                            [&](const auto& it) { return it.host.name == name; }))
        return bad("the name " + name + " is used twice");
    cluster.processes.push_back({role, {name, id}, target});
    return check_program(target);
}

result<void> add_line(cluster_file& cluster, const word_list& words, const std::string& directory) {
    const auto colon =
        std::ranges::find_if(words, [](const auto& it) { return it.ends_with(':'); });
    if (colon != words.end()) {
        word_list label(words.begin(), colon + 1);
        label.back().pop_back();
        std::erase(label, "");
        const std::string key = label.empty() || label.size() > 2 ? "" : lower_case(label[0]);
        const std::string name = label.size() == 2 ? lower_case(label[1]) : "";
        const program target{{colon + 1, words.end()}, directory};
        if (key == "node") return add_process(cluster, process_role::server, name, target);
        if (key == "client") return add_process(cluster, process_role::client, name, target);
        if (key == "final") return add_process(cluster, process_role::final_client, name, target);
        if (key == "check" && name.empty()) return set_checker(cluster, target.command);
    }
    return bad(
        "found " + shown(shell_line(words)) +
        ", expected `node NAME: COMMAND`, `client: COMMAND`, `final: COMMAND` or `check: MODEL`");
}

}  // namespace

std::vector<node_id> cluster_file::nodes_with(process_role role) const {
    std::vector<node_id> nodes;
    for (const cluster_process& each : processes) {
        if (each.role == role) nodes.push_back(each.host.node);
    }
    return nodes;
}

result<cluster_file> read_cluster_file(const std::string& path) {
    std::error_code status;
    const std::uintmax_t size = std::filesystem::file_size(original_path(path), status);
    if (status) return bad(path + ": " + status.message());
    if (size > 1 << 20) return bad(path + ": a cluster file has at most 1 MiB");
    std::ifstream file(original_path(path), std::ios::binary);
    const auto lines =
        decode_text({std::istreambuf_iterator<char>(file), {}}).and_then([&](const auto& it) {
            return shell_words(it.text, path);
        });
    if (!lines) return tl::unexpected(lines.error());
    if (lines->empty() || lower_case(shell_line(lines->front().words)) != "app processes")
        return bad(path + ": expected `app processes` as the first line");
    cluster_file cluster;
    const std::string directory = std::filesystem::path(path).parent_path() / ".";
    for (auto line = lines->begin() + 1; line != lines->end(); ++line) {
        if (const auto outcome = add_line(cluster, line->words, directory); !outcome)
            return bad(path + ":" + std::to_string(line->number) + ": " + outcome.error().message);
    }
    if (cluster.nodes_with(process_role::server).empty())
        return bad(path + ": expected a line `node NAME: COMMAND`");
    return cluster;
}

}  // namespace partita::detail
