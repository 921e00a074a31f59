#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/faults/generators.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/supervision.hpp>

#include "odds.hpp"
#include "programs/given_lines.hpp"
#include "programs/measured_trial.hpp"
#include "shapes.hpp"

namespace partita::detail {

/// One way to inject a kind of fault: a placement of its row, or else any of its actions or steps.
struct fault_form {
    fault_kind kind;
    std::string name;  ///< in the inventory
    const fault_placement* placement = nullptr;
    std::vector<site_action> actions{};
    bool has_step = false;  ///< it needs no site

    [[nodiscard]] bool suits(const moment&) const;
    /// Whether it leaves work half done.
    [[nodiscard]] bool interrupts() const {
        return placement != nullptr && placement->interrupts_recovery;
    }
    [[nodiscard]] bool ends_suddenly() const;
    /// Among all faults at all classes of site.
    [[nodiscard]] std::uint64_t weight_at(const moment&) const;
};

[[nodiscard]] bool is_at_disk(const moment&);
/// The same for the classes that differ only in their service, their peer or their phase.
[[nodiscard]] std::string family_of(const site_class&);

/// The nodes whose first start gets no faults.
[[nodiscard]] std::vector<node_id> spared_starts_in(const search_setting&);

/// What a search may draw, and what its trials have shown of the system's pace.
struct search_space : search_setting {
    explicit search_space(const search_setting&);
    search_space(const search_space&) = delete;
    search_space& operator=(const search_space&) = delete;

    /// Call once, for the undisturbed trial.
    void measure(const measured_trial&);
    /// Whether the application has the parameter, and the user has not set it.
    [[nodiscard]] bool is_free(std::string_view parameter) const;
    /// Whether the user has switched that one of search_parts() off.
    [[nodiscard]] bool is_off(std::string_view part) const;
    /// Whether the user has chosen the lengths of its steps.
    [[nodiscard]] bool has_sizes(fault_kind kind) const {
        return sizes_bind_steps && !plan.sizes.at(static_cast<std::size_t>(kind)).empty();
    }
    /// How many nodes can be out while a majority works. 0 unless the plan allows one more.
    [[nodiscard]] std::size_t minority() const;
    /// Of the steps that end a node, the one that loses most. Null if there is none.
    [[nodiscard]] const fault_form* hardest_form() const;
    [[nodiscard]] bool allows_fault_at(const moment&) const;
    /// Whether the search decides when clients work.
    [[nodiscard]] bool times_work() const {
        return !user_lines.has_workload() && (offer.draw_calls || !commands.empty());
    }
    /// The arguments must outlive the result. Requires: the form suits the moment.
    [[nodiscard]] rc::Gen<placed_fault> fault_at(const fault_form&, const moment&, duration length,
                                                 std::span<const moment> trial = {}) const;

    std::vector<node_id> nodes;
    std::vector<node_id> victims;  ///< those that the plan covers
    cluster_offer offer;
    std::vector<node_id> spared_starts = spared_starts_in(*this);
    std::vector<const command_definition*> commands;
    std::size_t commands_max;
    std::vector<fault_step> custom;
    given_lines user_lines;
    bool checks_outages =
        std::ranges::count(app.properties, availability_property, &property::name) != 0;
    /// Where each event is a site, the sizes of a plan are those of its deviations alone.
    bool sizes_bind_steps = true;
    std::vector<fault_form> forms;
    std::vector<fault_kind> hidden_kinds;  ///< allowed, but TCP would undo them

    const class site_noise* noise = nullptr;
    std::int64_t draws = 0;  ///< of trials
    duration period{0};      ///< of the most frequent event, which is usually a heartbeat
    struct round_costs {
        std::uint64_t work = 0;
        std::uint64_t rounds = 0;
    };
    std::array<round_costs, odds::scale_doublings> costs_by_scale{};  ///< by trial_odds::doublings
    duration work_begin{0};
    duration work_end{0};
    /// Runtimes hide most of their timers from the kernel, and few of those exceed a minute.
    duration longest_timer = std::chrono::seconds(70);
};

}  // namespace partita::detail
