#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include <engine/replaying/filtering_runner.hpp>
#include <partita/faults/plan.hpp>
#include <partita/trials/application.hpp>

/// Keeps a shrink within the number of faulty nodes that the system is meant to survive. Without
/// the step that ends one fault, the next one can take a majority away, and a correct system then
/// fails in the same way.
namespace partita::engine {

/// The largest numbers of nodes that a schedule makes faulty together.
struct fault_overlap {
    std::size_t lasting = 0;  ///< the nodes whose fault or change has not ended
    /// Has an entry for each of those, and for each node for which no later step has waited. Entry
    /// N is the shortest time within which N + 1 such nodes were faulty.
    std::vector<duration> spans{};
};

/// Of the steps alone.
[[nodiscard]] fault_overlap overlap_of(const application&, const schedule&);
/// Of the steps and deviations that its trial has met. Only a report with wanted::sites has their
/// times; with another one, all steps count.
[[nodiscard]] fault_overlap overlap_of(const application&, const schedule&, const trial_report&);

/// Reports that a trial of a cluster holds if it has more faulty nodes than the plan, unless the
/// schedule `failing` has as many, and as close together. A plan that allows a full stop has no
/// such limit.
class tolerating_runner final : public filtering_runner {
   public:
    /// `next` and the application must outlive this.
    tolerating_runner(runner& next, const application&, const std::optional<fault_plan>&,
                      const schedule& failing, const trial_report&);

    void run(std::span<const trial_request> requests, const sink& callback) override {
        filtering_runner::run(with_times(requests), callback);
    }

   private:
    [[nodiscard]] std::vector<trial_request> with_times(std::span<const trial_request>) const;
    sink filtered(std::span<const trial_request>, const sink& callback) override;

    /// A failure that needs more faulty nodes at sites does not need more by steps.
    struct limits {
        std::size_t tolerance = 0;
        fault_overlap of_steps;
        fault_overlap of_all;
    };

    const application& app_;
    std::optional<limits> limits_;
};

}  // namespace partita::engine
