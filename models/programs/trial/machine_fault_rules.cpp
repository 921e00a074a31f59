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

class machine_fault_rules final : public fault_rules {
   public:
    result<void> check_kind(const application&, fault_kind kind) const override {
        if (kind != fault_kind::local_order) return {};
        const std::string name(to_text(kind));
        return fail(error_code::unknown_name,
                    name + " holds the timers and messages of actors, not those of programs", name);
    }

    result<void> check_site(const application& app, const settings& parameters,
                            const site_action& action, const site_label& site) const override {
        const std::string node = site.text().substr(0, site.text().find(' '));
        if (action.form->at_node() && node.starts_with('c') &&
            action.form->place < site_place::received_packet)
            return tl::unexpected(not_a_server(app, parameters, node));
        return {};
    }

    std::optional<error> target_error(const application& app, const settings& parameters,
                                      const std::string& word) const override {
        return not_a_server(app, parameters, word);
    }

    /// The packets of clients are sites only for the faults of programs, and clients themselves
    /// only for segmentation.
    bool is_worth_drawing(const site_action& action, std::string_view label,
                          std::span<const node_id> nodes) const override {
        constexpr std::string_view stream_data = "tcp_data";
        const auto is_inside = [&](std::string_view name) {
            return std::ranges::count(nodes, node_id(name)) != 0;
        };
        if (action.form->place != site_place::received_packet &&
            !is_inside(label.substr(0, label.find(' '))))
            return false;
        if (!is_site_of(site_place::packet, label)) return true;
        // NODE at send|receive SOURCE -> DESTINATION TYPE #N
        const std::vector<std::string> words = words_in(label);
        if (!row_of(action.kind).needs_program) return is_inside(words[3]) && is_inside(words[5]);
        return action.form->place < site_place::packet || words[words.size() - 2] == stream_data;
    }

    fault_plan usual_plan(const application& app) const override {
        fault_plan plan;
        for (const fault_kind kind : all_fault_kinds()) {
            // Programs that are meant for production must expect these too.
            const bool happens_to_machines = kind == fault_kind::clock ||
                                             kind == fault_kind::disk ||
                                             kind == fault_kind::writeback;
            if ((row_of(kind).usual || row_of(kind).needs_program || happens_to_machines) &&
                check_kind(app, kind))
                (void)plan.allow(kind);
        }
        plan.has_only_slow_disks = true;
        plan.tolerance = 2;
        return plan;
    }

    /// One of each fault that can harm a program over TCP.
    fault_plan exhaustive_plan() const override {
        using enum fault_kind;
        fault_plan plan;
        for (const fault_kind kind : {partition, crash, kill, freeze, reset})
            (void)plan.allow(kind, 1);
        return plan;
    }
};

}  // namespace

const fault_rules& machine_faults() {
    static constexpr machine_fault_rules rules{};
    return rules;
}

}  // namespace partita::detail
