// The parts of the seam for applications that consist of actors.

#include <partita/faults/kind.hpp>
#include <partita/trials/system_kind.hpp>

#include "trial_attachment.hpp"
#include "trial_judge.hpp"

namespace partita::detail {
namespace {

/// Everything that actors do is simulated, so their properties have the last word.
class actor_judge final : public trial_judge {
   public:
    trial_end at_bound(std::string_view bound, venue&) const override {
        return {verdict::inconclusive, {"bounds", std::string(bound), std::string(bound)}};
    }
    std::optional<violation> incomplete(const application&,
                                        const std::function<evidence()>&) const override {
        return std::nullopt;
    }
    std::optional<violation> excuse(const application&, venue&, const violation&) const override {
        return std::nullopt;
    }
    std::optional<amendment> amend(const application&, const trace&,
                                   const settings&) const override {
        return std::nullopt;
    }
};

class actor_fault_rules final : public fault_rules {
   public:
    result<void> check_kind(const application& app, fault_kind kind) const override {
        if (kind == fault_kind::choice && app.choices.empty())
            return fail(error_code::unknown_name, "application " + app.name + " declares no choice",
                        "choice");
        if (kind == fault_kind::backlog && app.outside_nodes)
            return fail(error_code::unknown_name,
                        "backlog needs an application that can run on real nodes", "backlog");
        if (!row_of(kind).needs_program) return {};
        const std::string name(to_text(kind));
        return fail(
            error_code::unknown_name,
            name + " is a fault of the programs of a cluster file, not of application " + app.name,
            name);
    }
    result<void> check_site(const application&, const settings&, const site_action&,
                            const site_label&) const override {
        return {};
    }
    std::optional<error> target_error(const application&, const settings&,
                                      const std::string&) const override {
        return std::nullopt;
    }
    bool is_worth_drawing(const site_action&, const site_parts&,
                          std::span<const node_id>) const override {
        return true;
    }
    fault_plan usual_plan(const application& app) const override {
        fault_plan plan;
        for (const fault_kind kind : all_fault_kinds()) {
            if ((row_of(kind).usual || kind == fault_kind::choice) && check_kind(app, kind))
                (void)plan.allow(kind);
        }
        return plan;
    }
    fault_plan exhaustive_plan() const override { return fault_plan::of(fault_kind::omission); }
};

constexpr actor_judge judge_of_actors{};
constexpr actor_fault_rules faults_of_actors{};

// One rerun misses a comparison of two addresses with probability 1/2.
constexpr system_budgets budgets_of_actors{.search_time = std::nullopt,
                                           .determinism_reruns = 12,
                                           .twin_samples_max = SIZE_MAX,
                                           .type_probes_max = 256};

}  // namespace

system_kind actor_system() {
    return {.attach = [](const trial_parts&) { return std::unique_ptr<trial_attachment>(); },
            .judge = &judge_of_actors,
            .faults = &faults_of_actors,
            .budgets = budgets_of_actors,
            .wording = {}};
}

}  // namespace partita::detail
