// Rumour mongering as Demers et al. measured it. Cycles are synchronous: a partner replies with its
// state at the start of the cycle. A rumour ends after k consecutive useless contacts (the paper
// states this for pull, and its numbers imply it for push).

#include <algorithm>
#include <cstdio>
#include <limits>
#include <string>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/node.hpp>
#include <partita/sim/world.hpp>

#include "tables.hpp"

namespace partita {
namespace {

constexpr duration cycle = std::chrono::seconds(1);
constexpr std::string_view monger_name = "monger";

struct new_cycle {};
PARTITA_MESSAGE(new_cycle)
struct rumour {};
PARTITA_MESSAGE(rumour)
/// Requests the rumour.
struct pull {
    bool needy = false;  ///< the sender lacked the rumour when the cycle began
};
PARTITA_MESSAGE(pull, needy)
struct feedback {
    bool useful = false;
};
PARTITA_MESSAGE(feedback, useful)

enum class variant : std::uint8_t {
    push_feedback_counter,
    push_blind_coin,
    pull_feedback_counter,
    // Anti-entropy: every node compares with a partner in every cycle, indefinitely.
    compare_push,
    compare_pull,
    compare_both
};
[[nodiscard]] constexpr bool compares(variant mode) { return mode >= variant::compare_push; }

/// The parameters and statistics of one rumour, shared by all nodes.
struct epidemic {
    variant mode;
    std::uint32_t k = 1;
    std::vector<node_id> nodes;
    std::size_t infective = 0;
    std::size_t informed = 0;
    std::size_t sent = 0;
    std::size_t arrived = 0;
    std::int64_t last = 0;  ///< the cycle in which the last node learned it
};

class monger {
   public:
    using accepts = messages<new_cycle, rumour, pull, feedback>;
    explicit monger(epidemic& all) : epidemic_(&all) {}

    void on_start(context& self) {
        if (self.node() == epidemic_->nodes.front()) learn(self);
        if (acts_every_cycle()) wait_for_next(self);
    }
    void on_message(context& self, const new_cycle&) {
        if (compares(epidemic_->mode)) return compare(self);
        if (epidemic_->mode == variant::pull_feedback_counter) {
            // All pulls in one cycle count as one contact (footnote to table 3).
            if (std::exchange(was_pulled_, false)) count_contact(std::exchange(was_needed_, false));
            self.send(partner(self), pull{!knew_before_cycle(self)});
            return wait_for_next(self);
        }
        if (!infective_) return;
        ++epidemic_->sent;
        self.send(partner(self), rumour{});
        if (epidemic_->mode == variant::push_blind_coin && self.random().chance(1, epidemic_->k))
            stop();
        if (infective_) wait_for_next(self);
    }
    void on_message(context& self, const rumour&) {
        ++epidemic_->arrived;
        const bool useful = !knew_before_cycle(self);
        if (!knows_) learn(self);
        if (epidemic_->mode == variant::push_feedback_counter)
            self.send(self.sender(), feedback{useful});
    }
    void on_message(context& self, const pull& request) {
        if (!infective_ || !knew_before_cycle(self)) return;
        ++epidemic_->sent;
        was_pulled_ = true;
        was_needed_ = was_needed_ || request.needy;
        self.send(self.sender(), rumour{});
    }
    void on_message(context&, const feedback& message) { count_contact(message.useful); }

   private:
    /// Returns true if the node acts in every cycle, even when not infective.
    [[nodiscard]] bool acts_every_cycle() const {
        return compares(epidemic_->mode) || epidemic_->mode == variant::pull_feedback_counter;
    }
    void compare(context& self) {
        const actor_id other = partner(self);
        if (knows_ && epidemic_->mode != variant::compare_pull) self.send(other, rumour{});
        if (!knows_ && epidemic_->mode != variant::compare_push) self.send(other, pull{true});
        wait_for_next(self);
    }
    [[nodiscard]] static std::int64_t cycle_of(const context& self) {
        return self.now().time_since_epoch() / cycle;
    }
    [[nodiscard]] bool knew_before_cycle(const context& self) const {
        return knows_ && learned_in_cycle_ < cycle_of(self);
    }
    [[nodiscard]] actor_id partner(context& self) const {
        const std::vector<node_id>& nodes = epidemic_->nodes;
        for (;;) {
            const node_id peer = nodes[self.random().below(nodes.size())];
            if (peer != self.node()) return self.peer(peer);
        }
    }
    void wait_for_next(context& self) {
        self.send_after((cycle_of(self) + 1) * cycle - self.now().time_since_epoch(), new_cycle{});
    }
    void learn(context& self) {
        knows_ = infective_ = true;
        learned_in_cycle_ = cycle_of(self);
        ++epidemic_->informed;
        ++epidemic_->infective;
        epidemic_->last = std::max(epidemic_->last, learned_in_cycle_);
        if (!acts_every_cycle()) wait_for_next(self);
    }
    void count_contact(bool useful) {
        useless_ = useful ? 0 : useless_ + 1;
        if (useless_ >= epidemic_->k) stop();
    }
    void stop() {
        if (std::exchange(infective_, false)) --epidemic_->infective;
    }

    epidemic* epidemic_;
    bool knows_ = false;
    bool infective_ = false;
    std::int64_t learned_in_cycle_ = 0;
    std::uint32_t useless_ = 0;
    bool was_pulled_ = false;  // in this cycle
    bool was_needed_ = false;  // by a node that lacked the rumour
};

epidemic spread(variant mode, std::uint32_t k, std::size_t nodes, std::uint64_t seed,
                workspace& space) {
    epidemic all{.mode = mode, .k = k, .nodes = {}};
    for (std::size_t number = 1; number <= nodes; ++number)
        all.nodes.emplace_back("n" + std::to_string(number));
    world_options options;
    options.seed = seed;
    options.events_max = std::numeric_limits<std::uint64_t>::max();
    options.detail = trace_detail::notes;
    options.numbers = false;
    world cluster(options, space);
    cluster.start(all.nodes, [&](node& fresh) { fresh.spawn<monger>(monger_name, all); });
    (void)cluster.run_until(
        [&] {
            return compares(mode) ? all.informed == nodes
                                  : all.infective == 0 && all.sent == all.arrived;
        },
        time_point::max());
    return all;
}

/// Published values, and tolerances for the mean of 300 runs.
struct line {
    std::uint32_t k;
    double residue;
    double residue_band;  ///< relative to `residue`
    double traffic;
    double last;
    double last_band;
};

std::string format_number(double value) {
    char text[32];
    (void)std::snprintf(text, sizeof text, "%.3g", value);
    return text;
}

void add_rumour_rows(const study_options& options, variant mode, const std::vector<line>& lines) {
    const std::size_t runs = options.scaled(300);
    workspace space;
    for (const line& each : lines) {
        double residue = 0;
        double traffic = 0;
        double last = 0;
        constexpr std::size_t nodes = 1000;
        for (std::size_t run = 0; run < runs; ++run) {
            const epidemic result =
                spread(mode, each.k, nodes, mix_bits(options.seed * 1000 + run), space);
            residue += 1 - static_cast<double>(result.informed) / nodes;
            traffic += static_cast<double>(result.sent) / nodes;
            last += static_cast<double>(result.last);
        }
        const auto mean = [&](double sum) { return sum / static_cast<double>(runs); };
        const std::string k = "k = " + std::to_string(each.k) + ": ";
        const auto row = [&](const std::string& label, double published, double band, double value,
                             int digits) {
            options.row({k + label, format_number(published), std::max(0.0, published - band),
                         published + band, value, digits});
        };
        row("residue", each.residue, each.residue * each.residue_band, mean(residue), 5);
        row("updates sent a node", each.traffic, 0.1, mean(traffic), 2);
        row("cycles to the last", each.last, each.last_band, mean(last), 1);
    }
}

}  // namespace

void make_rumours_push(const study_options& options) {
    add_rumour_rows(options, variant::push_feedback_counter,
                    {{1, 0.18, 0.12, 1.7, 16.8, 0.4},
                     {2, 0.037, 0.12, 3.3, 16.9, 0.4},
                     {3, 0.011, 0.12, 4.5, 17.4, 0.4},
                     {4, 0.0036, 0.3, 5.6, 17.5, 0.4},
                     {5, 0.0012, 0.3, 6.7, 17.7, 0.4}});
}

void make_rumours_blind(const study_options& options) {
    add_rumour_rows(options, variant::push_blind_coin,
                    // With k = 1 this is a random walk until it revisits a node: 39.3 steps, with
                    // a standard error of 1.2 over 300 runs.
                    {{1, 0.96, 0.1, 0.04, 38, 4},
                     {2, 0.20, 0.1, 1.6, 33, 1.5},
                     {3, 0.060, 0.1, 2.8, 32, 1.5},
                     {4, 0.021, 0.1, 3.9, 32, 1.5},
                     {5, 0.008, 0.4, 4.9, 32, 1.5}});
}

void make_rumours_pull(const study_options& options) {
    add_rumour_rows(options, variant::pull_feedback_counter,
                    {{1, 3.1e-2, 0.08, 2.7, 17.6, 0.5},
                     {2, 5.8e-4, 0.3, 4.5, 15.4, 0.5},
                     {3, 4.0e-6, 11.5, 6.1, 14.0, 0.5}});
}

void make_anti_entropy(const study_options& options) {
    struct comparison {
        std::string label;
        variant mode;
        double expected;
        double band;
    };
    const std::size_t nodes = options.scaled(10'000);
    const std::size_t runs = options.scaled(30);
    workspace space;
    for (const comparison& each : {comparison{"push", variant::compare_push, 23.8, 0.9},
                                   comparison{"pull", variant::compare_pull, 17.6, 1},
                                   comparison{"push and pull", variant::compare_both, 11.5, 0.6}}) {
        double last = 0;
        for (std::size_t run = 0; run < runs; ++run) {
            const std::uint64_t seed = mix_bits(options.seed * 1000 + run);
            last += static_cast<double>(spread(each.mode, 0, nodes, seed, space).last);
        }
        // The paper gives a closed form only for push: log2 n + ln n + O(1).
        options.row({each.label + ": cycles until all have it",
                     each.mode == variant::compare_push ? "22.5 + c" : "",
                     each.expected - each.band, each.expected + each.band,
                     last / static_cast<double>(runs), 1});
    }
}

}  // namespace partita
