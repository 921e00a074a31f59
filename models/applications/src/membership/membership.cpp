#include <partita/applications/membership.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/cyclon.hpp>
#include <partita/runtime/hyparview.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/overlay_change.hpp>

#include "../common/notes.hpp"
#include "bugs.hpp"

namespace partita::membership {
namespace {

/// Noted whenever a node's views change.
struct node_views {
    bool belongs = true;
    std::vector<node_id> neighbours;
    std::vector<node_id> known;
    bool waits = false;  ///< the overlay keeps crashed nodes, which may restart
    bool operator==(const node_views&) const = default;
};
PARTITA_MESSAGE(node_views, belongs, neighbours, known, waits)

/// The sampling timer.
struct look {};
PARTITA_MESSAGE(look)
/// Asks the node to join or leave.
struct belong {
    bool does = true;
};
PARTITA_MESSAGE(belong, does)

constexpr std::string_view sampler_name = "onlooker";
/// Long enough for several of a strategy's periodic rounds.
constexpr duration settle_time = std::chrono::minutes(2);

/// Samples the views of its node and executes leave and join.
class view_sampler {
   public:
    using accepts = messages<look, belong>;
    view_sampler(node& here, std::vector<node_id> nodes) : node_(&here), nodes_(std::move(nodes)) {}

    void on_start(context& self) { on_message(self, look{}); }
    void on_message(context& self, const look&) {
        const overlay& routes = node_->overlay();
        self.send_after(std::chrono::seconds(1), look{});
        const membership_strategy* const strategy = routes.strategy();
        const bool waits = strategy == nullptr || overlay_state_of(*node_).is_moving;
        node_views sample{belongs_, routes.neighbours(), {}, waits};
        if (strategy != nullptr)
            for (const peer_address& each : strategy->known()) sample.known.push_back(each.id);
        std::sort(sample.known.begin(), sample.known.end());
        // Also note unchanged views periodically, so that properties see the elapsed time.
        constexpr int period = 30;
        if (sample != last_views_ || ++samples_ % period == 0) self.note(sample);
        last_views_ = std::move(sample);
    }
    void on_message(context& self, const belong& request) {
        if (belongs_ == request.does) return;
        belongs_ = request.does;
        if (!belongs_) return self.leave();
        for (const node_id each : nodes_) {
            if (each != self.node()) self.join(contact_named(each.name()));
        }
    }

   private:
    node* node_;
    std::vector<node_id> nodes_;
    node_views last_views_{false, {}, {}, false};
    int samples_ = 0;
    bool belongs_ = true;
};

/// Runs `join` and `leave`.
response run_change(fiber_context& self, const command& request) {
    self.send(self.local(sampler_name), belong{request.name == "join"});
    return response::ok();
}

// ---- properties --------------------------------------------------------------------------------

using all_views = std::map<node_id, node_views>;

/// Returns the final views of the members.
all_views views_in(const evidence& trial) {
    all_views last = common::last_notes<node_views>(trial.trace);
    std::erase_if(last, [](const auto& each) { return !each.second.belongs; });
    return last;
}

/// Returns the nodes that `first` can reach, over links in either direction.
std::set<node_id> group_of(const all_views& views, node_id first) {
    std::set<node_id> reached{first};
    for (std::size_t before = 0; before != reached.size();) {
        before = reached.size();
        for (const auto& [node, view] : views) {
            for (const node_id each : view.neighbours) {
                if (!views.contains(each)) continue;
                if (reached.contains(node)) reached.insert(each);
                if (reached.contains(each)) reached.insert(node);
            }
        }
    }
    return reached;
}

/// Returns a node that is unreachable from the first, if any.
std::optional<node_id> find_unreachable(const all_views& views) {
    if (views.empty()) return std::nullopt;
    const std::set<node_id> reached = group_of(views, views.begin()->first);
    for (const auto& [node, view] : views) {
        if (!reached.contains(node)) return node;
    }
    return std::nullopt;
}

/// X-BOT keeps exchanging neighbours and may briefly split a small cluster. Only a lasting split is
/// a violation.
bool were_connected_recently(const evidence& trial) {
    constexpr duration window = std::chrono::seconds(100);
    const time_point end = trial.trace.events().back().at;
    all_views views;
    for (const traced_event& each : trial.trace.events()) {
        if (each.kind == event_kind::crash) views.erase(each.node);
        auto note = note_in<node_views>(trial.trace, each);
        if (!note) continue;
        views.erase(each.node);
        if (note->belongs) views[each.node] = std::move(*note);
        if (end - each.at < window && !find_unreachable(views)) return true;
    }
    return false;
}

/// A group whose views are filled by its own members admits no other node. Returns whether that
/// explains the split: the nodes that have a free slot can all reach each other.
bool are_groups_closed(const all_views& views, std::size_t view_full) {
    std::set<node_id> open_group;
    for (const auto& [node, view] : views) {
        if (view.neighbours.size() >= view_full) continue;
        if (open_group.empty()) open_group = group_of(views, node);
        if (!open_group.contains(node)) return false;
    }
    return true;
}

std::optional<finding> all_are_connected(const evidence& trial, const promises& limits) {
    // `static` does not repair links, so a leaving node may remove the only path.
    if (common::overlay_switches(trial).contains("static")) return std::nullopt;
    const all_views views = views_in(trial);
    const node_id server = trial.nodes.front();
    const bool lost_server =
        !views.contains(server) || std::ranges::any_of(trial.history, [&](const operation& it) {
            return it.command.node == server.name() && it.command.name == "leave";
        });
    if (trial.settings.is("overlay", "client-server") && lost_server) return std::nullopt;
    const std::optional<node_id> outsider = find_unreachable(views);
    if (!outsider || were_connected_recently(trial)) return std::nullopt;
    if (common::overlay_switches(trial).empty() && are_groups_closed(views, limits.closed_at))
        return std::nullopt;
    return finding{"not connected", "there is no way from " + views.begin()->first.name() + " to " +
                                        outsider->name()};
}

std::optional<finding> views_are_current(const evidence& trial) {
    const all_views views = views_in(trial);
    const std::set<node_id> up = common::live_nodes(trial);
    for (const auto& [node, view] : views) {
        if (common::contains(view.neighbours, node) || common::contains(view.known, node))
            return finding{"has itself in its view", node.name()};
        for (const node_id each : view.neighbours) {
            if (!views.contains(each) && (up.contains(each) || !view.waits))
                return finding{"a neighbour that is gone", node.name() + " has " + each.name()};
        }
    }
    return std::nullopt;
}

/// Nodes sample their views once a second, at different times. A link lost just before the end may
/// therefore be reported by only one side.
bool has_changed_recently(const evidence& trial, node_id node) {
    constexpr duration window = std::chrono::seconds(2);
    const time_point end = trial.trace.events().back().at;
    const node_views* last = nullptr;
    bool has_changed = false;
    const auto notes = trial.trace.notes<node_views>();
    for (const auto& each : notes) {
        if (each.node != node) continue;
        if (last == nullptr || each.value != *last) has_changed = end - each.at < window;
        last = &each.value;
    }
    return has_changed;
}

/// The promises apply only to the initial overlay.
std::optional<finding> promises_are_kept(const evidence& trial, const promises& limits) {
    if (!common::overlay_switches(trial).empty()) return std::nullopt;
    const all_views views = views_in(trial);
    for (const auto& [node, view] : views) {
        if (view.neighbours.size() > limits.view_most || view.known.size() > limits.known_most)
            return finding{"a view is too large",
                           node.name() + " has " + std::to_string(view.neighbours.size()) +
                               " neighbours and knows " + std::to_string(view.known.size())};
        for (const node_id each : view.known) {
            if (limits.forgets && !views.contains(each))
                return finding{"somebody is not forgotten", node.name() + " knows " + each.name()};
        }
        for (const node_id each : view.neighbours) {
            if (limits.disjoint && common::contains(view.known, each))
                return finding{"in both views", node.name() + " has " + each.name() + " twice"};
            const auto other = views.find(each);
            if (limits.symmetric && other != views.end() &&
                !common::contains(other->second.neighbours, node) &&
                !has_changed_recently(trial, node) && !has_changed_recently(trial, each))
                return finding{"one-way link",
                               node.name() + " has " + each.name() + ", which does not have it"};
        }
    }
    return std::nullopt;
}

/// Counts all events of the trial. Most are messages of the overlay.
std::optional<finding> is_quiet(const evidence& trial) {
    // All nodes join again after each overlay switch.
    const double limit = 5'000 * static_cast<double>(1 + common::overlay_switches(trial).size());
    if (trial.trace.events().empty()) return std::nullopt;
    const duration time = trial.trace.events().back().at.time_since_epoch();
    const double minutes = std::chrono::duration<double, std::ratio<60>>(time).count();
    const double events = static_cast<double>(trial.trace.size()) /
                          static_cast<double>(trial.nodes.size()) / std::max(minutes, 1.0);
    if (events <= limit) return std::nullopt;
    return finding{"too much is said",
                   std::to_string(std::lround(events)) + " events a minute on each node"};
}

application_builder membership_application(const std::function<promises(const settings&)>& limits) {
    return define_application("membership")
        .about("nodes that only maintain an overlay, with any membership strategy")
        .nodes({.least = 2, .most = 1'000, .usual = 8})
        .on_start([](node& here, const settings& settings) {
            here.spawn<view_sampler>(sampler_name, here, nodes_of(settings));
        })
        .command({.usage = "leave",
                  .about = "leaves the overlay",
                  .run = run_change,
                  .arguments = no_arguments()})
        .command({.usage = "join",
                  .about = "joins the overlay again",
                  .run = run_change,
                  .arguments = no_arguments()})
        .workload({"wait 10s"})
        .always("connected", "every node can reach every other node",
                [limits](const evidence& trial) {
                    return all_are_connected(trial, limits(trial.settings));
                })
        .always("in-step", "no view contains a node that has left", views_are_current)
        .always("bounds", "views meet the strategy's guarantees",
                [limits](const evidence& trial) {
                    return promises_are_kept(trial, limits(trial.settings));
                })
        .always("quiet", "at most 5,000 events per node and minute, plus 5,000 per overlay switch",
                is_quiet)
        .bounds({.settle_max = settle_time});
}

/// The options of the trial's overlay, if it has this name.
template <typename Options>
std::optional<Options> options_of(const settings& settings, std::string_view name) {
    const std::string& overlay = settings.value("overlay");
    const std::size_t colon = overlay.find(':');
    const std::string_view strategy = std::string_view(overlay).substr(0, colon);
    if (strategy != name) return std::nullopt;
    const auto options =
        parse_options(colon == overlay.npos ? "" : overlay.substr(colon + 1), Options{});
    return options ? std::optional(*options) : std::nullopt;
}

/// Cyclon tests one entry per shuffle, so it needs time to go through a view.
bool forgets(const settings& settings) {
    constexpr std::size_t spare_rounds = 2;
    auto options = options_of<cyclon_options>(settings, "cyclon");
    if (!options) options = options_of<cyclon_options>(settings, "cyclon-youngest-first");
    if (!options) return false;
    const std::size_t entries = std::min<std::size_t>(options->view, settings.number("nodes") - 1);
    return entries + spare_rounds <= static_cast<std::size_t>(settle_time / options->every);
}

}  // namespace

application tested(const overlay_row& strategy, const promises& limits) {
    return membership_application([limits](const settings&) { return limits; })
        .overlay(strategy)
        .overlay_usual(strategy.name);
}

application views() {
    application_builder builder = membership_application([](const settings& settings) {
        const std::string& overlay = settings.value("overlay");
        const bool is_hyparview = overlay.starts_with("hyparview") || overlay.starts_with("xbot");
        // SCAMP's views grow logarithmically. When 200 nodes start at once, the largest has 48
        // entries, or at least 86 if views are unbalanced.
        const std::size_t nodes = settings.number("nodes");
        const bool is_large = overlay.starts_with("scamp") && nodes >= 200;
        const auto plain = options_of<hyparview_options>(settings, "hyparview");
        return promises{.symmetric = is_hyparview,
                        .disjoint = is_hyparview,
                        .view_most = is_large ? nodes / 3 : SIZE_MAX,
                        .forgets = forgets(settings),
                        .closed_at = plain ? plain->active : SIZE_MAX};
    });
    for (const overlay_row& each : variants()) builder.overlay(each);
    return builder.overlay_usual("hyparview");
}

}  // namespace partita::membership
