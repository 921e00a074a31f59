#include "template_lines.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"
#include "layout_builder.hpp"

namespace partita::detail {
namespace {

/// Each directory in it is a template.
constexpr std::string_view image_templates = "/opt/antithesis/test/v1";

std::set<std::string> templates_in_image(const program& target) {
    std::set<std::string> directories;
    std::error_code status;
    for (std::filesystem::directory_iterator it(real_file_of(target, std::string(image_templates)),
                                                status);
         !status && it != std::filesystem::directory_iterator(); it.increment(status)) {
        std::error_code ignored;
        const std::filesystem::path name = it->path().filename();
        if (it->is_directory(ignored) && !name.native().starts_with('.') &&
            !name.native().starts_with("helper_"))
            directories.insert(image_templates / name);
    }
    return directories;
}

/// The machine's program with its mounts, which may add test commands to the image's.
program with_draft_mounts(const cluster_host& host, const container_draft& draft) {
    program target = host.program;
    for (const mount_draft& each : draft.mounts) {
        if (each.mount.content == container_mount::source::computer)
            target.container->mounts.push_back(each.mount);
    }
    return target;
}

/// A command keeps its file's name unless another has that too.
void make_names_unique(std::vector<template_command>& commands, const cluster_layout& cluster) {
    const bool has_several = test_template{commands}.suites().size() > 1;
    std::map<std::string, std::size_t> counts;
    for (template_command& each : commands) {
        if (has_several) each.name = each.suite + "/" + each.name;
        ++counts[each.name];
    }
    for (template_command& each : commands) {
        if (counts[each.name] == 1) continue;
        const auto is_its_host = [&](const cluster_host& it) {
            return it.address.node == each.node;
        };
        each.name += "/" + std::ranges::find_if(cluster.hosts, is_its_host)->address.name;
    }
    std::ranges::stable_sort(commands, {}, &template_command::name);
}

}  // namespace

result<void> apply_template(layout_builder& builder, const cluster_line& line) {
    if (line.words.size() != 1) return bad_values(line);
    builder.has_template_line = true;
    if (line.name.empty() && line.words.front() == "off") return {};
    const auto is_unnamed = [](const template_draft& it) { return it.host == "tests"; };
    const bool shares_usual =
        line.name.empty() && std::ranges::any_of(builder.templates, is_unnamed);
    template_draft draft{line.number, shares_usual ? "tests" : line.name, line.words.front()};
    if (draft.host.empty() || builder.find(draft.host) == nullptr) {
        if (builder.is_faulty(line.name))
            return fail(error_code::bad_input, "a template cannot be faulty");
        const auto host = builder.add_host(
            host_role::client, line.name.empty() ? builder.unless_taken("tests") : line.name);
        if (!host) return tl::unexpected(host.error());
        (*host)->is_group = draft.has_made_host = true;
        draft.host = (*host)->address.name;
    }
    builder.templates.push_back(std::move(draft));
    return {};
}

void find_templates_in_images(layout_builder& builder, bool has_workload) {
    if (builder.has_template_line) return;
    std::vector<std::string> spared;
    for (cluster_host& host : builder.layout.hosts) {
        const container_draft* const draft = builder.containers.find(host.address.name);
        if (draft == nullptr || host.is_task) continue;
        const std::set<std::string> directories =
            templates_in_image(with_draft_mounts(host, *draft));
        if (directories.empty()) continue;
        if (has_workload) {
            builder.layout.remarks.push_back("the test commands of " + host.address.name +
                                             " do not run, because the file has a workload");
            continue;
        }
        for (const std::string& each : directories)
            builder.templates.push_back({draft->line, host.address.name, each});
        builder.layout.hopes_for_announcement = true;
        // Its commands keep what they know in its files, and would lose that in a power loss.
        if (host.role != host_role::server || host.is_spared || !draft->settings.ports.empty() ||
            !draft->settings.image->ports.empty() || builder.is_faulty(host.address.name))
            continue;
        host.is_spared = true;
        spared.push_back(host.address.name);
    }
    builder.number_hosts();
    if (spared.empty()) return;
    builder.layout.remarks.push_back("no fault reaches " + joined(spared) +
                                     ": a machine that has test commands and exposes no port has "
                                     "faults only if `faulty` names it");
}

result<void> finish_templates(layout_builder& builder) {
    if (builder.templates.empty()) return {};
    test_template all;
    for (const template_draft& draft : builder.templates) {
        const cluster_host& host = *builder.find(draft.host);
        auto tests = test_template::read(draft.directory, host.program);
        if (!tests) return fail_at_line(builder.path(), draft.line, tests.error().message);
        for (template_command& each : tests->commands) {
            each.node = host.address.node;
            builder.add_command({.number = draft.line}, draft.host, {each.path});
            all.commands.push_back(std::move(each));
        }
    }
    const template_draft& first = builder.templates.front();
    if (const auto status = all.check_work(); !status)
        return fail_at_line(builder.path(), first.line, status.error().message);
    make_names_unique(all.commands, builder.layout);
    const result<cluster_host*> starter =
        first.has_made_host ? builder.find(first.host)
                            : builder.add_host(host_role::client, builder.unless_taken("tests"));
    if (!starter) return fail_at_line(builder.path(), first.line, starter.error().message);
    (*starter)->is_group = builder.layout.has_setup = true;
    (*starter)->tests = std::move(all);
    return {};
}

}  // namespace partita::detail
