#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/faults/drawn_stalls.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/runtime/thread_site_port.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::detail {

/// Numbers the visits that the machines of one trial report, and makes sites of them. The numbers
/// continue after a restart of a program or a machine.
class thread_visits final : public thread_site_port {
   public:
    /// `stalls` are the sites of threads in the schedule. `is_open` tells whether the trial has
    /// sites at the moment. All arguments must outlive this.
    thread_visits(const std::vector<thread_site>& stalls, const std::optional<drawn_stalls>&,
                  survey_depth, nemesis&, const bool& is_open);

    /// Makes a site of every visit, with its thread and without. Call before the first.
    void list_all() {
        depth_ = std::max(depth_, survey_depth::all);
        lists_all_ = true;
    }
    /// Offers the sites on the loopback interface to a search. Call before the first visit.
    void offer_loopback() { offers_loopback_ = true; }
    /// No drawn stall acts while this is true. It must outlive this.
    void suspend_draw_by(const bool& is_suspended) { is_suspended_ = &is_suspended; }
    /// Whether the node's machine has anything to report.
    [[nodiscard]] bool watches(node_id) const;
    [[nodiscard]] std::optional<thread_watch> watch(node_id) override;
    duration visit(node_id, const thread_visit&) override;
    void visit_loopback(node_id, const thread_visit&, loopback_effect&) override;

    /// The visits that were made while a program had several threads, by node and place.
    [[nodiscard]] std::vector<place_visits> survey() const;
    /// The stalls that a machine has drawn, as lines that have the same effect.
    [[nodiscard]] const std::vector<deviation>& drawn() const { return drawn_; }

   private:
    struct visit_range {
        std::uint64_t count = 0;
        std::uint64_t first = 0;  ///< of those with a rival; 0: none
        std::uint64_t last = 0;
        std::uint32_t earlier_stalls = 0;  ///< see place_visits
    };
    struct place_state {
        place_kind kind = place_kind::call;
        std::uint64_t group = 0;
        bool is_own_code = false;
        bool has_more = false;
        std::map<std::uint32_t, visit_range> threads;  ///< 0: all
    };
    using place_table = std::map<std::string, place_state, std::less<>>;

    [[nodiscard]] bool is_site(const std::string& node, const thread_visit&,
                               std::uint32_t thread) const;
    [[nodiscard]] bool draws_at(node_id id) const { return draw_ && draw_->node == id.name(); }
    void add_drawn(const thread_site&, duration length);
    /// `loopback` is null at any other place.
    [[nodiscard]] duration count_visit(node_id, const thread_visit&, loopback_effect* loopback);

    const std::vector<thread_site>& stalls_;
    const std::optional<drawn_stalls>& draw_;
    survey_depth depth_;
    bool lists_all_ = false;
    bool offers_loopback_ = false;
    nemesis& injector_;
    const bool& is_open_;
    const bool* is_suspended_ = nullptr;
    bool has_begun_draw_ = false;
    std::map<node_id, place_table> nodes_;
    std::vector<deviation> drawn_;
};

}  // namespace partita::detail
