#include <cli/nodes/hosted_application.hpp>

#include <algorithm>
#include <utility>

#include <cli/report/failure.hpp>
#include <partita/runtime/address.hpp>
#include <partita/runtime/overlay_change.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/deployment.hpp>
#include <partita/trials/founding.hpp>

namespace partita::cli {
namespace {

using parameter_values = std::map<std::string, std::string>;

parameter_values values_in(const std::vector<std::string>& parameters) {
    parameter_values values;
    for (const std::string& each : parameters) {
        const std::size_t sign = each.find('=');
        if (sign == 0 || sign == std::string::npos) {
            throw failure("'" + each + "': expected PARAM=VALUE");
        }
        values[each.substr(0, sign)] = each.substr(sign + 1);
    }
    return values;
}

overlay_options overlay_in(const application& application, const node_setup& setup) {
    overlay_options options = value_or_throw(parse_overlay(setup.overlay, application.overlays));
    if (row_of(options).takes_all) {
        throw failure("--overlay " + setup.overlay +
                      ": cannot be joined; start with full-mesh, then use the command `switch`");
    }
    for (const std::string& each : setup.contacts) {
        if (const auto read = parse_address(each); !read) throw failure("--join: " + read.error());
        options.contacts.push_back(contact_at(each));
    }
    const peer_spec self{node_id(setup.name), setup.name, {}, {}};
    if (setup.first && !make_overlay(options, self, 1)->knows_all())
        throw failure("--first: expected an overlay with full membership, such as full-mesh");
    return options;
}

/// Logs connection and membership changes.
class membership_logger {
   public:
    using accepts = messages<node_up, node_down, member_joined, member_left>;
    membership_logger(node& here, hosted_application::log_function log)
        : here_(&here), log_(std::move(log)) {}
    void on_start(context& self) { self.monitor_nodes(); }
    void on_message(context& self, const node_up& event) { log(self, event.node.name() + " up"); }
    void on_message(context& self, const node_down& event) {
        log(self, event.node.name() + " down: " + event.reason);
    }
    void on_message(context& self, const member_joined& event) {
        log(self, event.node.name() + (knows_all() ? " joined" : " added as a neighbour"));
    }
    void on_message(context& self, const member_left& event) {
        log(self, event.node.name() + (knows_all() ? " left" : " removed as a neighbour"));
    }

   private:
    /// With partial views, the events concern neighbours, not membership.
    [[nodiscard]] bool knows_all() const { return here_->overlay().knows_all(); }
    void log(const context& self, const std::string& message) const {
        log_(self.self().node.name() + ": " + message);
    }

    node* here_;
    hosted_application::log_function log_;
};

}  // namespace

void set_parallelism(std::vector<channel_options>& channels, const std::string& channel,
                     std::uint32_t count) {
    auto it = std::ranges::find(channels, channel, &channel_options::name);
    if (it == channels.end()) it = channels.emplace(it);
    it->name = channel;
    it->parallelism = count;
}

hosted_application::hosted_application(const application& app, node_setup setup, log_function log)
    : app_(app),
      setup_(std::move(setup)),
      log_(std::move(log)),
      values_(values_in(setup_.parameters)),
      service_(command_service(app, open_, [this] { return status_; })) {
    if (setup_.first) {
        const std::string count = std::to_string(*setup_.first);
        if (values_.contains("nodes"))
            throw failure("--first " + count + ": cannot be combined with nodes=NAMES");
        parameter_values counted = values_;
        counted["nodes"] = count;
        set_status({value_or_throw(deployed_settings_of(app, counted)),
                    app.name + " waits until the first " + count +
                        " nodes are connected (--join, --discover)"});
    } else {
        const settings parameters = value_or_throw(deployed_settings_of(app, values_));
        set_status({parameters, naming_problem(parameters)});
    }
    overlay_ = overlay_in(app, setup_);
}

void hosted_application::start(node& here) {
    know_overlays(here, app_.overlays);
    if (app_.start && setup_.first) {
        await_first_nodes(here, *setup_.first);
    } else if (app_.start) {
        if (!status_->obstacle.empty()) log_(setup_.name + ": " + status_->obstacle);
        app_.start(here, status_->parameters);
    }
    here.spawn<membership_logger>("", here, log_);
    spawn_view_reporter(here);
}

void hosted_application::await_first_nodes(node& here, std::uint64_t count) {
    const auto settled = [this, &here](const std::vector<std::string>& names) {
        log_(setup_.name + ": the first nodes are " + joined(names));
        parameter_values values = values_;
        values["nodes"] = joined(names, ",");
        set_status({value_or_throw(deployed_settings_of(app_, values)), ""});
        app_.start(here, status_->parameters);
    };
    const auto waits = [this](const std::string& reason) { log_(setup_.name + ": " + reason); };
    here.spawn<founder>("partita.founder", founding_options{count, settled, waits});
}

void hosted_application::set_status(application_status status) {
    status_ = std::make_shared<const application_status>(std::move(status));
}

/// Without names, the application uses n1 to nN.
std::string hosted_application::naming_problem(const settings& parameters) const {
    const std::string& name = setup_.name;
    const bool follows_overlay =
        std::ranges::count(app_.parameters, "members", &parameter::name) != 0 &&
        parameters.is("members", "overlay");
    const std::vector<node_id> nodes = nodes_of(parameters);
    if (follows_overlay || !parse_number(parameters.value("nodes")) ||
        std::ranges::count(nodes, node_id(name)) != 0)
        return {};
    return app_.name + " assumes the nodes " + joined_names(nodes, &node_id::name) +
           ", but this node is " + name + ": start each node with nodes=" + name +
           ",... or with --first " + parameters.value("nodes");
}

}  // namespace partita::cli
