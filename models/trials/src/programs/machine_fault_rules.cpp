#include "machine_fault_rules.hpp"

#include <algorithm>

#include <partita/text/list.hpp>
#include <partita/trials/host_names.hpp>

namespace partita::detail {
namespace {

/// The error for a fault that names something other than a server.
error not_a_server(const application& app, const settings& parameters, const std::string& word) {
    const std::vector<node_id> servers = nodes_of(parameters);
    const auto name_of = [&](node_id id) { return host_name(app.host_names, id); };
    const bool is_client = app.outside_nodes && std::ranges::count(app.outside_nodes(parameters),
                                                                   word, &node_id::name) != 0;
    const std::string name = is_client ? name_of(node_id(word)) : word;
    const std::string problem = is_client ? name + " is a client, and is not in a line `faulty:`"
                                          : "unknown node '" + name + "'";
    return {error_code::unknown_name,
            problem + ": expected " + (servers.size() == 1 ? "" : "one of ") +
                joined_names(servers, name_of),
            name};
}

/// What the application lacks for that kind of fault. Empty if it lacks nothing.
std::string_view missing_for(const application& app, fault_kind kind) {
    const program_need need = row_of(kind).in_programs.need;
    if (need == program_need::containers && app.containers.empty())
        return "the services of a Compose file, or servers with the lines `image` and `restart`";
    if (need == program_need::tests && !app.has_tests) return "a line `tests`";
    const bool needs_calls = need == program_need::services || need == program_need::tests;
    return needs_calls && (app.nodes_usual < 2 || !app.read_requests) ? "two servers" : "";
}

class machine_fault_rules final : public fault_rules {
   public:
    result<void> check_kind(const application& app, fault_kind kind) const override {
        const std::string name(to_text(kind));
        if (const std::string_view missing = missing_for(app, kind); !missing.empty())
            return fail(error_code::unknown_name, name + " needs " + std::string(missing), name);
        if (row_of(kind).in_programs.use != program_use::never) return {};
        return fail(error_code::unknown_name, name + " is a fault of actors, not of programs",
                    name);
    }

    result<void> check_site(const application& app, const settings& parameters,
                            const site_action& action, const site_label& site) const override {
        const std::string node(site.parts().node());
        const bool needs_server = action.form->place < site_place::received_packet ||
                                  row_of(action.kind).in_programs.need != program_need::nothing;
        if (action.form->at_node() && node.starts_with('c') && needs_server)
            return tl::unexpected(not_a_server(app, parameters, node));
        return {};
    }

    std::optional<error> target_error(const application& app, const settings& parameters,
                                      const std::string& word) const override {
        return not_a_server(app, parameters, word);
    }

    /// The packets of clients are sites only for the faults of programs, and clients themselves
    /// only for segmentation.
    bool is_worth_drawing(const site_action& action, const site_parts& site,
                          std::span<const node_id> nodes) const override {
        constexpr std::string_view stream_data = "tcp_data";
        const auto is_inside = [&](std::string_view name) {
            return std::ranges::count(nodes, node_id(name)) != 0;
        };
        if (action.form->place != site_place::received_packet && !is_inside(site.node()))
            return false;
        if (!is_site_of(site_place::packet, site)) return true;
        if (!row_of(action.kind).needs_program) return is_inside(site.peer());
        return action.form->place < site_place::packet || site.type() == stream_data;
    }

    fault_plan usual_plan(const application& app) const override {
        fault_plan plan;
        for (const fault_kind kind : all_fault_kinds()) {
            if (row_of(kind).in_programs.use >= program_use::usual &&
                missing_for(app, kind).empty())
                (void)plan.allow(kind);
        }
        plan.has_only_slow_disks = true;
        plan.tolerance = 2;
        return plan;
    }

    /// One of each fault that can harm a program over TCP.
    fault_plan exhaustive_plan() const override {
        fault_plan plan;
        for (const fault_kind kind : all_fault_kinds()) {
            if (row_of(kind).in_programs.use == program_use::basic) (void)plan.allow(kind, 1);
        }
        return plan;
    }
};

}  // namespace

const fault_rules& machine_faults() {
    static constexpr machine_fault_rules rules{};
    return rules;
}

}  // namespace partita::detail
