#include <algorithm>
#include <chrono>
#include <numeric>
#include <string>
#include <vector>

#include <cli/full/full_parts.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <engine/wording/json_report.hpp>
#include <overlay_page.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/sim/latency.hpp>
#include <partita/studies/overlay_study.hpp>

namespace partita::cli {
namespace {

constexpr std::size_t nodes_most = 100'000;
constexpr std::size_t drawn_max = 2'000;

struct overlay_arguments {
    trial_options trial;
    std::uint64_t cycles = 50;
    std::uint64_t crash = 0;  // percent
    std::string out = "overlay.html";
    bool json = false;
};

/// The overlay at one moment, and a broadcast over the tree left by earlier ones.
struct snapshot {
    std::string label;
    time_point at;
    std::vector<bool> present;  ///< joined, and up
    view_graph views;           ///< without absent nodes
    overlay_study::broadcast_result broadcast;
};

// The data that page.js reads.

struct overlay_shape {
    std::vector<std::uint64_t> degrees;  ///< a histogram
    std::vector<std::uint64_t> paths;    ///< a histogram of lengths
    std::uint64_t largest = 0;           ///< size of the largest connected component
    double clustering = 0;               ///< percent
    double symmetry = 0;                 ///< percent
};
PARTITA_MESSAGE(overlay_shape, degrees, paths, largest, clustering, symmetry)

struct snapshot_report {
    const snapshot& state;
    overlay_shape shape;
    std::string label = state.label;
    double at = std::chrono::duration<double>(state.at.time_since_epoch()).count();
    std::uint64_t messages = state.broadcast.messages;
    std::vector<std::int64_t> parents{};
    std::vector<std::span<const view_graph::place>> views{};  ///< of the drawn nodes
};
PARTITA_PARTIAL_MESSAGE(snapshot_report, label, at, messages, shape, parents, views)

struct overlay_report {
    const settings& config;
    std::string application;
    std::string overlay;
    std::string latency = config.value("latency");
    std::string seed = config.value("seed");
    std::size_t healthy = 0;
    std::vector<view_graph::place> drawn{};
    std::vector<snapshot_report> snapshots{};
};
PARTITA_PARTIAL_MESSAGE(overlay_report, application, overlay, latency, seed, healthy, drawn,
                        snapshots)

void count(std::vector<std::uint64_t>& histogram, std::size_t value) {
    if (histogram.size() <= value) histogram.resize(value + 1);
    ++histogram[value];
}

overlay_shape shape_of(const snapshot& now, random_source random) {
    constexpr int sources = 30;
    std::vector<view_graph::place> present;
    overlay_shape shape;
    for (view_graph::place each = 0; each < now.present.size(); ++each) {
        if (!now.present[each]) continue;
        present.push_back(each);
        count(shape.degrees, now.views.view(each).size());
    }
    const view_graph both = now.views.undirected();
    for (int left = sources; left > 0; --left) {
        std::uint64_t reached = 0;
        for (const std::uint32_t steps : both.distances(present[random.below(present.size())])) {
            if (steps == view_graph::unreached) continue;
            ++reached;
            if (steps > 0) count(shape.paths, steps);
        }
        shape.largest = std::max(shape.largest, reached);
    }
    shape.clustering = both.clustering() * 100;
    shape.symmetry = now.views.symmetry() * 100;
    return shape;
}

/// Samples nodes with their ancestors, so that the drawn broadcast tree is connected.
std::vector<view_graph::place> drawn_of(const snapshot& state, random_source random) {
    std::vector<view_graph::place> order(state.present.size());
    std::iota(order.begin(), order.end(), view_graph::place{0});
    if (order.size() <= drawn_max) return order;
    random.shuffle(order);
    std::vector<bool> taken(order.size());
    std::vector<view_graph::place> drawn;
    for (view_graph::place each : order) {
        while (drawn.size() < drawn_max && !taken[each]) {
            taken[each] = true;
            drawn.push_back(each);
            if (state.broadcast.parents[each] != view_graph::unreached)
                each = state.broadcast.parents[each];
        }
    }
    std::sort(drawn.begin(), drawn.end());
    return drawn;
}

snapshot_report describe_snapshot(const snapshot& now, const std::vector<view_graph::place>& drawn,
                                  random_source random) {
    constexpr std::int64_t not_reached = -1;
    constexpr std::int64_t not_present = -2;
    snapshot_report report{now, shape_of(now, random)};
    for (std::size_t each = 0; each < now.present.size(); ++each) {
        const view_graph::place parent = now.broadcast.parents[each];
        const std::int64_t none = now.present[each] ? not_reached : not_present;
        report.parents.push_back(parent == view_graph::unreached ? none : std::int64_t{parent});
    }
    for (const view_graph::place each : drawn) report.views.emplace_back(now.views.view(each));
    return report;
}

/// Takes snapshots during joins, in steady state and after the crash.
class observation {
   public:
    /// `silence`: longer than a message takes.
    observation(overlay_study& study, const overlay_arguments& args, overlay_study::contact through,
                duration silence)
        : study_(study), args_(args), through_(through), silence_(silence) {}

    std::vector<snapshot> take() {
        const std::size_t nodes = study_.names().size();
        for (const std::size_t percent : {10U, 50U, 100U}) {
            joined_ = std::max<std::size_t>(nodes * percent / 100, 2);
            study_.join_up_to(joined_, through_);
            add(std::to_string(joined_) + " nodes joined");
        }
        run_cycles({1, 5, 20, args_.cycles}, "after joining");
        healthy_ = snapshots_.size() - 1;
        if (args_.crash == 0) return std::move(snapshots_);
        study_.crash(static_cast<double>(args_.crash) / 100);
        const std::string crash = std::to_string(args_.crash) + " % crash";
        take_snapshot(crash, silence_);  // coverage before any node requests the message
        study_.run_for(std::chrono::seconds(1));
        add("1 s after " + crash);
        run_cycles({1, 5, 20}, "after " + crash);
        return std::move(snapshots_);
    }
    /// Index of the last snapshot before the crash.
    [[nodiscard]] std::size_t healthy() const { return healthy_; }

   private:
    void run_cycles(const std::vector<std::uint64_t>& cycles, const std::string& after) {
        std::uint64_t done = 0;
        for (const std::uint64_t each : cycles) {
            if (each <= done || each > args_.cycles) continue;
            study_.run(each - done);
            done = each;
            add(std::to_string(each) + (each == 1 ? " cycle " : " cycles ") + after);
        }
    }
    /// The first broadcast repairs the tree where links changed; the second is measured.
    void add(std::string label) {
        (void)study_.broadcast(first());
        take_snapshot(std::move(label), study_.patience());
    }
    void take_snapshot(std::string label, duration silence) {
        std::vector<bool> present(study_.names().size());
        for (view_graph::place each = 0; each < joined_; ++each) present[each] = is_up(each);
        const time_point time = study_.nodes().now();
        std::vector<bool> absent = present;
        absent.flip();
        view_graph views = study_.views().without(absent);
        snapshots_.push_back({std::move(label), time, std::move(present), std::move(views),
                              study_.broadcast(first(), silence)});
    }
    [[nodiscard]] bool is_up(view_graph::place node) {
        return study_.nodes().find(study_.names()[node]) != nullptr;
    }
    /// The node that broadcasts.
    [[nodiscard]] view_graph::place first() {
        view_graph::place index = 0;
        while (!is_up(index)) ++index;
        return index;
    }

    overlay_study& study_;
    const overlay_arguments& args_;
    overlay_study::contact through_;
    duration silence_;
    std::size_t joined_ = 1;
    std::size_t healthy_ = 0;
    std::vector<snapshot> snapshots_;
};

/// Longer than nearly every message takes.
duration silence_of(const latency_model& latency) {
    random_source random(1);
    duration most = std::chrono::milliseconds(5);
    for (int left = 1'000; left > 0; --left) most = std::max(most, sample(latency, random));
    return 4 * most;
}

int draw(session invocation, const overlay_arguments& args) {
    check_writable(args.out);
    // Only the workload limits an application's node count, and it does not run here.
    for (application& each : invocation.applications) each.nodes_most = nodes_most;
    const subject target = subject_of(invocation, args.trial);
    const settings config = target.config();
    const bool is_usual = !target.base.application.parameters.contains("overlay");
    const std::string name =
        is_usual && config.is("overlay", "none") ? "hyparview" : config.value("overlay");
    // Roles are assigned per node below.
    const auto chosen =
        parse_overlay(name == "client-server" ? name + ":client" : name, target.app.overlays);
    if (!chosen) throw failure("--set overlay=" + name + ": " + chosen.error());
    if (row_of(*chosen).takes_all)
        throw failure("--set overlay=" + name + ": expected an overlay that can be joined");
    if (config.number("nodes") < 2) throw failure("--nodes: expected 2 or more");
    const latency_model latency = *parse_latency(config.value("latency"));
    const duration silence = silence_of(latency);
    overlay_study study({.nodes = config.number("nodes"),
                         .overlay =
                             [&](const peer_spec& self, std::uint64_t incarnation) {
                                 overlay_options options = *chosen;
                                 if (row_of(options).has_roles)
                                     options.role = self.id.name() == "n1"
                                                        ? overlay_role::server
                                                        : client_among(config.number("nodes"));
                                 return make_overlay(options, self, incarnation);
                             },
                         .seed = config.number("seed"),
                         .latency = latency,
                         .silence = silence,
                         .start =
                             [&](node& local) {
                                 if (target.app.start) target.app.start(local, config);
                             }});
    // If there is a server, nodes join through it.
    observation observed(
        study, args,
        row_of(*chosen).has_roles ? overlay_study::contact::first : overlay_study::contact::any,
        silence);
    const std::vector<snapshot> all = observed.take();
    if (const auto& end = study.nodes().end())
        throw failure("the run ended early, at " + end->node.name() + ": " + end->text);
    overlay_report report{config, target.app.name, name};
    report.healthy = observed.healthy();
    report.drawn = drawn_of(all[report.healthy], study.random());
    for (const snapshot& each : all)
        report.snapshots.push_back(describe_snapshot(each, report.drawn, study.random()));
    write_file(args.out,
               joined(overlay_page_head, "") + as_json(report) + joined(overlay_page_tail, ""));
    if (args.json) {
        print_json(report);
    } else {
        print(args.out + ": " + name + ", " + config.value("nodes") + " nodes, " +
              std::to_string(all.size()) + " snapshots\n");
    }
    return exit_code::holds;
}

}  // namespace

void add_overlay(declaration& parser, session& invocation) {
    declaration command = parser.sub(
        "overlay", "Draw how an overlay forms, carries broadcasts and heals: one HTML page",
        "gossip --nodes 2000 --crash 50 --out overlay.html");
    auto& args = command.runs<overlay_arguments>(invocation, draw);
    command.word(
        {"APP", "",
         "An application (see list) or a cluster file: its nodes run, its workload does not", true},
        args.trial.target);
    command.word({"--nodes", "N", "Number of nodes, n1 to nN"}, args.trial.nodes);
    command.words({"--set", "NAME=VALUE", "A parameter; the default overlay is hyparview"},
                  args.trial.set);
    command.word({"--latency", "MODEL", "Per link: 1ms, uniform:1ms..5ms, ..."},
                 args.trial.latency);
    command.word({"--world-seed", "S", "Random seed of the simulated world"},
                 args.trial.world_seed);
    command.number({"--cycles", "N", "Cycles of 10 s to run after all nodes have joined"},
                   {1, 10'000}, args.cycles);
    command.number({"--crash", "PERCENT", "Share of nodes that crash together after the cycles"},
                   {0, 99}, args.crash);
    command.word({"--out", "FILE", "Output file (default: overlay.html)"}, args.out);
    command.toggle("--json", "Also print the data of the page as JSON", args.json);
}

}  // namespace partita::cli
