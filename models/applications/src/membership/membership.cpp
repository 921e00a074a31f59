#include <partita/applications/membership.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/cyclon.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/overlay_change.hpp>

#include "../common/notes.hpp"
#include "faulty.hpp"

namespace partita::membership {
namespace {

/// What a node says of itself whenever it changes.
struct node_views {
    bool belongs = true;
    std::vector<node_id> neighbours;
    std::vector<node_id> known;
    bool waits = false;  ///< its overlay keeps whoever crashed: that one may come back
    bool operator==(const node_views&) const = default;
};
PARTITA_MESSAGE(node_views, belongs, neighbours, known, waits)

struct look {};
PARTITA_MESSAGE(look)
struct belong {
    bool does = true;
};
PARTITA_MESSAGE(belong, does)

constexpr std::string_view onlooker_name = "onlooker";

/// Looks at the views of its node, and has it leave and join.
class onlooker {
   public:
    using accepts = messages<look, belong>;
    onlooker(node& home, std::vector<node_id> nodes) : home_(&home), nodes_(std::move(nodes)) {}

    void on_start(context& self) { on_message(self, look{}); }
    void on_message(context& self, const look&) {
        const overlay& ways = home_->overlay();
        constexpr duration pause = std::chrono::seconds(1);
        self.send_after(pause, look{});
        const membership_strategy* const strategy = ways.strategy();
        const bool waits = strategy == nullptr || overlay_state_of(*home_).is_moving;
        node_views now{belongs_, ways.neighbours(), {}, waits};
        if (strategy != nullptr)
            for (const peer_address& each : strategy->known()) now.known.push_back(each.id);
        std::sort(now.known.begin(), now.known.end());
        // Now and then in any case: a property is to know how long it all took.
        constexpr int often = 30;
        if (now != said_ || ++looks_ % often == 0) self.note(now);
        said_ = std::move(now);
    }
    void on_message(context& self, const belong& told) {
        if (belongs_ == told.does) return;
        belongs_ = told.does;
        if (!belongs_) return self.leave();
        for (const node_id each : nodes_) {
            if (each != self.node()) self.join(contact_named(each.name()));
        }
    }

   private:
    node* home_;
    std::vector<node_id> nodes_;
    node_views said_{false, {}, {}, false};
    int looks_ = 0;
    bool belongs_ = true;
};

command_definition command_named(std::string usage, std::string about, bool does) {
    command_definition made;
    made.usage = std::move(usage);
    made.about = std::move(about);
    made.arguments = no_arguments();
    made.run = [does](fiber_context& self, const command&) {
        self.send(self.local(onlooker_name), belong{does});
        return response::ok();
    };
    return made;
}

// ---- what must hold ----------------------------------------------------------------------------

using all_views = std::map<node_id, node_views>;

/// Of the nodes that belong.
all_views views_in(const evidence& seen) {
    all_views last = common::last_notes<node_views>(seen.trace);
    std::erase_if(last, [](const auto& each) { return !each.second.belongs; });
    return last;
}

bool has(const std::vector<node_id>& nodes, node_id one) {
    return std::find(nodes.begin(), nodes.end(), one) != nodes.end();
}

/// One that has no way from the first; nothing: all have.
std::optional<node_id> cut_off_in(const all_views& views) {
    if (views.empty()) return std::nullopt;
    std::set<node_id> reached{views.begin()->first};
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
    for (const auto& [node, view] : views) {
        if (!reached.contains(node)) return node;
    }
    return std::nullopt;
}

/// X-BOT goes on exchanging neighbours and may split a small cluster, which then mends itself: only
/// who was cut off all the time is.
bool were_connected_lately(const evidence& seen) {
    constexpr duration lately = std::chrono::seconds(100);
    const time_point end = seen.trace.events().back().at;
    all_views views;
    for (const traced_event& each : seen.trace.events()) {
        if (each.kind == event_kind::crash) views.erase(each.node);
        auto said = common::note_in<node_views>(seen.trace, each);
        if (!said) continue;
        said->belongs ? (void)(views[each.node] = std::move(*said)) : (void)views.erase(each.node);
        if (end - each.at < lately && !cut_off_in(views)) return true;
    }
    return false;
}

/// The overlays that nodes were told to move to.
std::set<std::string> moves_in(const evidence& seen) {
    std::set<std::string> all;
    for (const traced_event& each : seen.trace.events()) {
        if (each.kind != event_kind::fault) continue;
        const std::string text(seen.trace.text(each));
        if (text.starts_with("fault switch ")) all.insert(text.substr(text.rfind(' ') + 1));
    }
    return all;
}

bool has_used(const evidence& trial, const std::string& overlay) {
    return trial.settings.is("overlay", overlay) || moves_in(trial).contains(overlay);
}

std::optional<finding> all_are_connected(const evidence& seen) {
    // Nobody makes links there but who is told to: those that leave may take the only way.
    if (moves_in(seen).contains("static")) return std::nullopt;
    const all_views views = views_in(seen);
    const bool lost_server = !views.contains(node_id("n1")) ||
                             std::ranges::any_of(seen.history, [](const operation& it) {
                                 return it.command.node == "n1" && it.command.name == "leave";
                             });
    if (seen.settings.is("overlay", "client-server") && lost_server) return std::nullopt;
    const std::optional<node_id> lonely = cut_off_in(views);
    if (!lonely || were_connected_lately(seen)) return std::nullopt;
    return finding{"not connected",
                   "there is no way from " + views.begin()->first.name() + " to " + lonely->name()};
}

std::optional<finding> views_are_in_step(const evidence& seen) {
    const all_views views = views_in(seen);
    const std::set<node_id> up = common::up_in(seen);
    // A ring never announces that a node leaves, and `static` only once.
    const bool keeps_leavers = has_used(seen, "ring") || has_used(seen, "static");
    for (const auto& [node, view] : views) {
        if (has(view.neighbours, node) || has(view.known, node))
            return finding{"has itself in its view", node.name()};
        if (keeps_leavers) continue;
        for (const node_id each : view.neighbours) {
            if (!views.contains(each) && (up.contains(each) || !view.waits))
                return finding{"a neighbour that is gone", node.name() + " has " + each.name()};
        }
    }
    return std::nullopt;
}

/// Views are looked at each second, and not at the same time: whoever lost a neighbour just before
/// the end has said so, and that one has not.
bool has_changed_lately(const evidence& seen, node_id node) {
    constexpr duration lately = std::chrono::seconds(2);
    const time_point end = seen.trace.events().back().at;
    const node_views* last = nullptr;
    bool has_changed = false;
    const auto notes = seen.trace.notes<node_views>();
    for (const auto& each : notes) {
        if (each.node != node) continue;
        if (last == nullptr || each.value != *last) has_changed = end - each.at < lately;
        last = &each.value;
    }
    return has_changed;
}

/// They are those of the overlay that the nodes began with.
std::optional<finding> promises_are_kept(const evidence& seen, const promises& made) {
    if (!moves_in(seen).empty()) return std::nullopt;
    const all_views views = views_in(seen);
    for (const auto& [node, view] : views) {
        if (view.neighbours.size() > made.view_most || view.known.size() > made.known_most)
            return finding{"a view is too large",
                           node.name() + " has " + std::to_string(view.neighbours.size()) +
                               " neighbours and knows " + std::to_string(view.known.size())};
        for (const node_id each : view.known) {
            if (made.forgets && !views.contains(each))
                return finding{"somebody is not forgotten", node.name() + " knows " + each.name()};
        }
        for (const node_id each : view.neighbours) {
            if (made.disjoint && has(view.known, each))
                return finding{"in both views", node.name() + " has " + each.name() + " twice"};
            const auto other = views.find(each);
            if (made.symmetric && other != views.end() && !has(other->second.neighbours, node) &&
                !has_changed_lately(seen, node) && !has_changed_lately(seen, each))
                return finding{"one-way link",
                               node.name() + " has " + each.name() + ", which does not have it"};
        }
    }
    return std::nullopt;
}

/// All events of the trial count, of which most are messages of the overlay.
std::optional<finding> is_quiet(const evidence& seen) {
    // With each other overlay all join once more.
    const double most = 5'000 * static_cast<double>(1 + moves_in(seen).size());
    constexpr double least_minutes = 1;
    if (seen.trace.events().empty()) return std::nullopt;
    const duration time = seen.trace.events().back().at.time_since_epoch();
    const double minutes = std::chrono::duration<double, std::ratio<60>>(time).count();
    const double events = static_cast<double>(seen.trace.size()) /
                          static_cast<double>(seen.nodes.size()) / std::max(minutes, least_minutes);
    if (events <= most) return std::nullopt;
    return finding{"too much is said",
                   std::to_string(std::lround(events)) + " events a minute on each node"};
}

application_builder tested_by(std::function<promises(const settings&)> promised) {
    trial_bounds bounds;
    bounds.settle_max = std::chrono::minutes(2);  // several rounds of what a strategy repeats
    return define_application("membership")
        .about("nodes that only keep an overlay, by any membership strategy")
        .nodes({.least = 2, .most = 1'000, .usual = 8})
        .on_start([](node& here, const settings& settings) {
            here.spawn<onlooker>(onlooker_name, here, nodes_of(settings));
        })
        .command(command_named("leave", "the node belongs no longer", false))
        .command(command_named("join", "it belongs again", true))
        .workload({"wait 10s"})
        .always("connected", "there is a way from each node to each", all_are_connected)
        .always("in-step", "no view has who is gone", views_are_in_step)
        .always("bounds", "views are as promised",
                [promised = std::move(promised)](const evidence& seen) {
                    return promises_are_kept(seen, promised(seen.settings));
                })
        .always("quiet",
                "a node has at most 5,000 events a minute, and as many more for each change of the "
                "overlay",
                is_quiet)
        .bounds(bounds);
}

}  // namespace

namespace {

/// Where all fit into a view, Cyclon's shuffles copy entries instead of exchanging them, also those
/// of nodes that are gone.
bool forgets(const settings& settings) {
    const std::string& overlay = settings.value("overlay");
    if (!overlay.starts_with("cyclon")) return false;
    const std::size_t sign = std::min(overlay.size(), overlay.find(':'));
    const auto given = parse_options(
        std::string_view(overlay).substr(std::min(sign + 1, overlay.size())), cyclon_options{});
    return given && given->view + 3 <= settings.number("nodes");
}

}  // namespace

application tested(const overlay_row& strategy, const promises& promised) {
    return tested_by([promised](const settings&) { return promised; })
        .overlay(strategy)
        .overlay_usual(strategy.name);
}

application views() {
    application_builder made = tested_by([](const settings& settings) {
        const std::string& overlay = settings.value("overlay");
        const bool is_hyparview = overlay.starts_with("hyparview") || overlay.starts_with("xbot");
        // Views of SCAMP grow with the logarithm of the nodes. When 200 begin at once, the greatest
        // has 48, and 86 and more where views are not balanced.
        const std::size_t nodes = settings.number("nodes");
        const bool is_large = overlay.starts_with("scamp") && nodes >= 200;
        return promises{.symmetric = is_hyparview,
                        .disjoint = is_hyparview,
                        .view_most = is_large ? nodes / 3 : SIZE_MAX,
                        .forgets = forgets(settings)};
    });
    for (const overlay_row& each : variants()) made.overlay(each);
    return made.overlay_usual("hyparview");
}

}  // namespace partita::membership
