#include <algorithm>
#include <chrono>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include <overlay_page.hpp>
#include <partita/options/files.hpp>
#include <partita/options/trial_options.hpp>
#include <partita/report/failure.hpp>
#include <partita/report/session.hpp>
#include <partita/report/terminal.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/sim/latency.hpp>
#include <partita/studies/overlay_study.hpp>
#include <partita/text/json.hpp>

#include "stock_commands.hpp"

namespace partita::cli {
namespace {

constexpr std::size_t nodes_most = 100'000;
constexpr std::size_t drawn_most = 2'000;

struct overlay_arguments {
    trial_options trial;
    std::uint64_t cycles = 50;
    std::uint64_t crash = 0;  // percent
    std::string out = "overlay.html";
};

/// One moment, and a broadcast then, over the tree that those before have left.
struct snapshot {
    std::string label;
    time_point at;
    std::vector<bool> there;  ///< joined, and up
    view_graph views;         ///< without those that are not there
    overlay_study::broadcast_result broadcast;
};

template <typename Numbers>
std::string numbers_as_json(const Numbers& numbers) {
    std::string text = "[";
    for (const auto each : numbers) text += (text.size() > 1 ? "," : "") + std::to_string(each);
    return text + "]";
}

void count(std::vector<std::uint64_t>& by, std::size_t value) {
    if (by.size() <= value) by.resize(value + 1);
    ++by[value];
}

/// How many nodes have so many neighbours, and how many pairs are so many steps apart.
std::string shape_as_json(const snapshot& now, random_source random) {
    constexpr int sources = 30;
    std::vector<view_graph::place> there;
    std::vector<std::uint64_t> degrees;
    for (view_graph::place each = 0; each < now.there.size(); ++each) {
        if (!now.there[each]) continue;
        there.push_back(each);
        count(degrees, now.views.view(each).size());
    }
    const view_graph both = now.views.undirected();
    std::vector<std::uint64_t> paths;
    std::uint64_t largest = 0;  // part in which all reach each other
    for (int left = sources; left > 0; --left) {
        std::uint64_t reached = 0;
        for (const std::uint32_t steps : both.distances(there[random.below(there.size())])) {
            if (steps == view_graph::unreached) continue;
            ++reached;
            if (steps > 0) count(paths, steps);
        }
        largest = std::max(largest, reached);
    }
    return json_object{}
        .raw("degrees", numbers_as_json(degrees))
        .raw("paths", numbers_as_json(paths))
        .number("largest", largest)
        .real("clustering", both.clustering() * 100)
        .real("symmetry", now.views.symmetry() * 100)
        .done();
}

/// Nodes at random with all between them and the sender, so that their tree is whole.
std::vector<view_graph::place> drawn_of(const snapshot& from, random_source random) {
    std::vector<view_graph::place> order(from.there.size());
    std::iota(order.begin(), order.end(), view_graph::place{0});
    if (order.size() <= drawn_most) return order;
    random.shuffle(order);
    std::vector<bool> taken(order.size());
    std::vector<view_graph::place> drawn;
    for (view_graph::place each : order) {
        while (drawn.size() < drawn_most && !taken[each]) {
            taken[each] = true;
            drawn.push_back(each);
            if (from.broadcast.parents[each] != view_graph::unreached)
                each = from.broadcast.parents[each];
        }
    }
    std::sort(drawn.begin(), drawn.end());
    return drawn;
}

std::string as_json(const snapshot& now, const std::vector<view_graph::place>& drawn,
                    random_source random) {
    constexpr std::int64_t not_reached = -1;
    constexpr std::int64_t not_there = -2;
    std::vector<std::int64_t> parents;
    for (std::size_t each = 0; each < now.there.size(); ++each) {
        const view_graph::place parent = now.broadcast.parents[each];
        const std::int64_t none = now.there[each] ? not_reached : not_there;
        parents.push_back(parent == view_graph::unreached ? none : std::int64_t{parent});
    }
    std::vector<std::string> views;
    for (const view_graph::place each : drawn)
        views.push_back(numbers_as_json(now.views.view(each)));
    return json_object{}
        .text("label", now.label)
        .real("at", std::chrono::duration<double>(now.at.time_since_epoch()).count())
        .number("messages", now.broadcast.messages)
        .raw("shape", shape_as_json(now, random))
        .raw("parents", numbers_as_json(parents))
        .raw("views", json_array(views))
        .done();
}

/// While nodes join, while the overlay goes on, and after the crash.
class observation {
   public:
    /// `silence`: longer than a message takes.
    observation(overlay_study& study, const overlay_arguments& given,
                overlay_study::contact through, duration silence)
        : study_(study), given_(given), through_(through), silence_(silence) {}

    std::vector<snapshot> take() {
        const std::size_t nodes = study_.names().size();
        for (const std::size_t percent : {10U, 50U, 100U}) {
            joined_ = std::max<std::size_t>(nodes * percent / 100, 2);
            study_.join_up_to(joined_, through_);
            add(std::to_string(joined_) + " nodes joined");
        }
        go_on({1, 5, 20, given_.cycles}, "after joining");
        healthy_ = taken_.size() - 1;
        if (given_.crash == 0) return std::move(taken_);
        study_.crash(static_cast<double>(given_.crash) / 100);
        const std::string crash = std::to_string(given_.crash) + " % crash";
        take_down(crash, silence_);  // who has it before anybody asks for it
        study_.run_for(std::chrono::seconds(1));
        add("1 s after " + crash);
        go_on({1, 5, 20}, "after " + crash);
        return std::move(taken_);
    }
    /// The last one before the crash.
    [[nodiscard]] std::size_t healthy() const { return healthy_; }

   private:
    void go_on(std::vector<std::uint64_t> cycles, const std::string& after) {
        std::uint64_t done = 0;
        for (const std::uint64_t each : cycles) {
            if (each <= done || each > given_.cycles) continue;
            study_.run(each - done);
            done = each;
            add(std::to_string(each) + (each == 1 ? " cycle " : " cycles ") + after);
        }
    }
    /// The first broadcast mends the tree where links have changed, the second one goes over it.
    void add(std::string label) {
        (void)study_.broadcast(first());
        take_down(std::move(label), study_.patience());
    }
    void take_down(std::string label, duration silence) {
        std::vector<bool> there(study_.names().size());
        for (view_graph::place each = 0; each < joined_; ++each) there[each] = is_up(each);
        const time_point at = study_.nodes().now();
        std::vector<bool> gone = there;
        gone.flip();
        view_graph views = study_.views().without(gone);
        taken_.push_back({std::move(label), at, std::move(there), std::move(views),
                          study_.broadcast(first(), silence)});
    }
    [[nodiscard]] bool is_up(view_graph::place node) {
        return study_.nodes().find(study_.names()[node]) != nullptr;
    }
    /// Who broadcasts.
    [[nodiscard]] view_graph::place first() {
        view_graph::place at = 0;
        while (!is_up(at)) ++at;
        return at;
    }

    overlay_study& study_;
    const overlay_arguments& given_;
    overlay_study::contact through_;
    duration silence_;
    std::size_t joined_ = 1;
    std::size_t healthy_ = 0;
    std::vector<snapshot> taken_;
};

/// Longer than nearly every message takes.
duration silence_of(const latency_model& latency) {
    random_source random(1);
    duration most = std::chrono::milliseconds(5);
    for (int left = 1'000; left > 0; --left) most = std::max(most, sample(latency, random));
    return 4 * most;
}

int draw(session in, const overlay_arguments& given) {
    // What limits an application to a few nodes is its workload, which does not run here.
    for (application& each : in.applications) each.nodes_most = nodes_most;
    const subject what = subject_of(in, given.trial);
    const settings with = need(settings_of(what.of, what.base.application));
    const bool is_usual = !what.base.application.parameters.contains("overlay");
    const std::string name =
        is_usual && with.is("overlay", "none") ? "hyparview" : with.value("overlay");
    // Who is what there is said below, node by node.
    const auto chosen =
        parse_overlay(name == "client-server" ? name + ":client" : name, what.of.overlays);
    if (!chosen) throw failure("--set overlay=" + name + ": " + chosen.error());
    if (row_of(*chosen).takes_all)
        throw failure("--set overlay=" + name + ": expected one that can be joined");
    if (with.number("nodes") < 2) throw failure("--nodes: expected 2 or more");
    const latency_model latency = *parse_latency(with.value("latency"));
    const duration silence = silence_of(latency);
    overlay_study study({.nodes = with.number("nodes"),
                         .overlay =
                             [&](const peer_spec& self, std::uint64_t incarnation) {
                                 overlay_options mine = *chosen;
                                 if (row_of(mine).has_roles)
                                     mine.role = self.id.name() == "n1"
                                                     ? overlay_role::server
                                                     : client_among(with.number("nodes"));
                                 return make_overlay(mine, self, incarnation);
                             },
                         .seed = with.number("seed"),
                         .latency = latency,
                         .silence = silence,
                         .start =
                             [&](node& fresh) {
                                 if (what.of.start) what.of.start(fresh, with);
                             }});
    // Where there is a server, it is the one to join at.
    observation observed(
        study, given,
        row_of(*chosen).has_roles ? overlay_study::contact::first : overlay_study::contact::any,
        silence);
    const std::vector<snapshot> all = observed.take();
    if (const auto& end = study.nodes().end())
        throw failure("the run ended early, at " + end->node.name() + ": " + end->text);
    const std::vector<view_graph::place> drawn = drawn_of(all[observed.healthy()], study.random());
    std::vector<std::string> snapshots;
    for (const snapshot& each : all) snapshots.push_back(as_json(each, drawn, study.random()));
    std::string page;
    for (const std::string_view each : overlay_page_head) page += each;
    page += json_object{}
                .text("application", what.of.name)
                .text("overlay", name)
                .text("latency", with.value("latency"))
                .text("seed", with.value("seed"))
                .number("healthy", observed.healthy())
                .raw("drawn", numbers_as_json(drawn))
                .raw("snapshots", json_array(snapshots))
                .done();
    for (const std::string_view each : overlay_page_tail) page += each;
    write_file(given.out, page);
    print(given.out + ": " + name + ", " + with.value("nodes") + " nodes, " +
          std::to_string(all.size()) + " snapshots\n");
    return exit_code::holds;
}

}  // namespace

void add_overlay(declaration& to, session& in) {
    const auto given = std::make_shared<overlay_arguments>();
    declaration command =
        to.sub("overlay", "Draw how an overlay forms, carries broadcasts and heals: one HTML page",
               in.program + " overlay gossip --nodes 2000 --crash 50 --out overlay.html");
    command.word(
        {"APP", "", "An application (see list): its actors run, its workload does not", true},
        given->trial.target);
    command.word({"--nodes", "N", "How many nodes, n1 to nN"}, given->trial.nodes);
    command.words({"--set", "NAME=VALUE", "A parameter; overlay=hyparview if none is said"},
                  given->trial.set);
    command.word({"--latency", "MODEL", "Per link: 1ms, uniform:1ms..5ms, ..."},
                 given->trial.latency);
    command.word({"--world-seed", "S", "Of all randomness in the world"}, given->trial.world_seed);
    command.number({"--cycles", "N", "Of 10 s each, once all have joined"}, {1, 10'000},
                   given->cycles);
    command.number({"--crash", "PERCENT", "Of the nodes, at once, after these cycles"}, {0, 99},
                   given->crash);
    command.word({"--out", "FILE", "The page (overlay.html)"}, given->out);
    command.chosen([&in, given] { in.chosen = [&in, given] { return draw(in, *given); }; });
}

}  // namespace partita::cli
