#include <engine/searching/exhaustive/exhaustion.hpp>

#include <algorithm>
#include <set>
#include <utility>

#include <engine/replaying/filtering_runner.hpp>
#include <engine/searching/exhaustive/resumable_runner.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/worklist.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/sampling.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/trials/worklist_notes.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::engine {
namespace {

/// Returns `receive commit` for `n2 at receive n1 -> n2 commit #1` and `command` for `n1 at command
/// #2`. Empty if the label is not a node event.
std::string event_kind_of(const std::string& label) {
    const site_parts site(label);
    if (site.relation() != site_relation::at) return "";
    return std::string(site.verb()) + (site.object().empty() ? "" : " " + std::string(site.type()));
}

std::vector<std::string> events_without_crash(const vocabulary& words,
                                              const std::vector<decision>& tried) {
    std::set<std::string> kinds;
    for (const auto& [site, label] : words.fresh()) kinds.insert(event_kind_of(label));
    kinds.erase("");
    for (const decision& each : tried) {
        std::vector<deviation> taken;
        words.spell({&each, 1}, taken);
        if (taken.front().action == "crash" || taken.front().action == "restart")
            kinds.erase(event_kind_of(taken.front().site.text()));
    }
    return {kinds.begin(), kinds.end()};
}

/// Reports that a trial holds if the loop only counts its failure. Keeps the first inconclusive
/// trial, which the loop tries on the base.
class skipping_runner final : public filtering_runner {
   public:
    skipping_runner(runner& next, search_loop& loop) : filtering_runner(next), loop_(loop) {}

   private:
    sink filtered(std::span<const trial_request> requests, const sink& callback) override {
        return [this, requests, &callback](std::size_t index, const trial_report& report) {
            if (auto& first = loop_.result.first_inconclusive;
                !first && report.verdict == verdict::inconclusive)
                first.emplace(with_named_events(describe(requests[index]), report), report);
            const bool is_skipped =
                report.verdict == verdict::violated &&
                loop_.count_if_skipped(with_named_events(describe(requests[index]), report),
                                       report);
            callback(index, is_skipped ? without_failure(report) : report);
        };
    }

    search_loop& loop_;
};

class exhaustive_source final : public trial_source {
   public:
    explicit exhaustive_source(const exhaustive_options& options) : options_(options) {}

    [[nodiscard]] fault_plan offered_faults() const override { return options_.offered; }

    void run(search_loop& loop) override {
        PARTITA_ASSERT(loop.request.store != nullptr);
        const subject& target = loop.request.target;
        const search_setup setup{target.app, options_.offered, loop.request.isolation, target.base};
        try {
            run_trials(loop, setup);
        } catch (const trial_diverged& error) {
            loop.workers().set_deadline(real_clock::time_point::max());
            cause_ = cause_of(setup, loop.workers(), error);
        }
        certificate& found = counts.found;
        if (!found.asymmetry.empty()) throw failure("--symmetry: " + found.asymmetry);
        counts.defect = cause_.defect;
        found.stopped = found.stopped || cause_.defect;
        found.complete = found.complete && !cause_.defect;
        counts.search_seconds = std::max(loop.seconds() - storing_seconds_, 1e-6);
        counts.trials_per_second =
            static_cast<double>(found.trials - std::min(trials_read_, found.trials)) /
            counts.search_seconds;
        counts.assertions = loop.assertions();
        add_to_result(loop);
        describe_findings(loop);
    }

    exhaustive_counts counts;

   private:
    void run_trials(search_loop& loop, const search_setup& setup) {
        process_runner& workers = loop.workers();
        std::optional<resumable_runner> resumable;
        if (const auto& resume = options_.resume)
            resumable.emplace(workers, resume->file, resume->identity, resume->project);
        runner& plain = resumable ? static_cast<runner&>(*resumable) : workers;
        judged_runner judged(setup.app, plain, loop.assertions(), &loop.result.excuses);
        // Actors have nothing for it to count, and their trials take microseconds.
        const bool is_judged =
            setup.app.assertions_in || partita::detail::system_of(setup.app).budgets.shares_worker;

        const auto show = [&](const progress& status) {
            if (loop.request.on_progress) loop.request.on_progress(status);
            if (!resumable || !resumable->is_reading()) return;
            trials_read_ = status.trials;
            loop.restart_budget();  // reading the stored trials does not count
            workers.set_deadline(loop.end_of_budget());
        };
        const failing_function store = [&](const failing_trial& it) {
            store_failure(loop, setup, it);
        };
        exhaust_options bounds = options_.bounds;
        bounds.minimality_runner = &workers;  // the file has only the search's own trials
        loop.restart_budget();
        workers.set_deadline(loop.end_of_budget());
        runner& all = is_judged ? judged : plain;
        skipping_runner skipping(all, loop);
        search_space_of(loop.request.target, loop.request.skips_failures() ? skipping : all, bounds,
                        show, options_.stores_at_end ? failing_function{} : store);
        workers.set_deadline(real_clock::time_point::max());
        if (options_.stores_at_end) std::ranges::for_each(counts.found.minimal_failing, store);
    }

    void search_space_of(const subject& target, runner& trials, const exhaust_options& bounds,
                         const progress_function& show, const failing_function& store) {
        if (options_.space != search_space::worklist) {
            const auto exhaust = options_.space == search_space::fixed     ? exhaust_static
                                 : options_.space == search_space::sampled ? exhaust_sampled
                                                                           : exhaust_dynamic;
            counts.found = exhaust(trials, target.base, bounds, show, store);
            return;
        }
        worklist_protocol protocol = target.app.annotations->protocol;
        protocol.background = target.app.annotations->background;
        const auto count = [&](bool is_original) {
            worklist_options options;
            options.original_causality = is_original;
            options.stop_at_first = bounds.stop_at_first;
            options.trials_max = bounds.trials_max;
            return exhaust_worklist(trials, target.base, protocol, options, show,
                                    is_original == options_.counts_as_original ? store : nullptr);
        };
        counts.variants = {.corrected = {count(false)}, .original = {count(true)}};
        counts.found =
            options_.counts_as_original ? counts.variants->original : counts.variants->corrected;
    }

    void store_failure(search_loop& loop, const search_setup& setup, const failing_trial& failing) {
        findings& store = *loop.request.store;
        if (store.leak()) return;
        const double start = loop.seconds();
        store.add(failing, [&](const decision_set& it) {
            return loop.workers().describe({&setup.base, it});
        });
        if (store.leak()) cause_ = cause_of(setup, failing, *store.leak());
        storing_seconds_ += loop.seconds() - start;
    }

    void add_to_result(search_loop& loop) const {
        search_result& result = loop.result;
        result.facts = facts_of(counts.found, options_.expects_faults);
        if (counts.defect) {
            result.facts.failures = 0;
            result.facts.doubt = bound_violation("defect of Partita", counts.defect->problem);
        }
        result.trials = counts.found.trials;
        result.digest = counts.found.digest;
        result.leak = cause_.leak;
        if (const auto& reason = counts.found.first_inconclusive;
            reason && !result.first_inconclusive) {
            result.first_inconclusive.emplace();
            result.first_inconclusive->second.violation = reason;
        }
    }

    void describe_findings(search_loop& loop) {
        const subject& target = loop.request.target;
        process_runner& workers = loop.workers();
        certificate& found = counts.found;
        if (loop.request.plan.allows(fault_kind::crash)) {
            (void)workers.describe({&target.base});  // adds the plan's actions to the vocabulary
            counts.never_crashed = events_without_crash(workers.words(), found.tried);
        }
        if (found.lost != 0) {
            found.complete = false;
            found.bound += (found.bound.empty() ? "" : "; ") +
                           std::string("nothing tried beyond ") + counted(found.lost, "trial") +
                           " that ended their process";
        }
        const bool can_run = interruptions::came() == 0 && !loop.result.leak && !workers.leak();
        for (const failing_trial& each : found.minimal_failing) {
            schedule& one =
                counts.minimal.emplace_back(workers.describe({&target.base, each.decisions}));
            if (can_run && std::ranges::any_of(each.decisions, is_wait))
                one = with_named_events(one, workers.run_one({&one, {}, wanted::sites}));
        }
        if (counts.minimal.empty() || !can_run) return;
        counts.power_loss = power_loss_of(target.app, counts.minimal.front(),
                                          found.minimal_failing.front().report.verdict, workers);
    }

    const exhaustive_options& options_;
    divergence_cause cause_;
    double storing_seconds_ = 0;
    std::uint64_t trials_read_ = 0;
};

/// Whether a command with a precondition follows one that changes the model.
bool has_dependent_command(const application& app, const schedule& input) {
    bool has_changed = false;
    for (const step& each : input.steps) {
        const auto* const request = std::get_if<command>(&each);
        const auto* const definition =
            request != nullptr ? app.find_command(request->name) : nullptr;
        if (definition == nullptr) continue;
        if (has_changed && definition->precondition) return true;
        if (definition->next_state) has_changed = true;
    }
    return false;
}

}  // namespace

subject with_preconditions(subject target, const isolation_options& isolation) {
    const std::string name(partita::detail::preconditions_parameter);
    schedule checked = target.base;
    if (!partita::detail::has_preconditions(target.app) ||
        !has_dependent_command(target.app, checked) ||
        !checked.application.parameters.emplace(name, "on").second ||
        run_isolated(target.app, checked, isolation).history.size() !=
            run_isolated(target.app, target.base, isolation).history.size())
        return target;
    target.base = std::move(checked);
    if (!target.words.empty()) target.words.insert(target.words.end(), {"--set", name + "=on"});
    return target;
}

exhaustion search_exhaustively(const search_request& request, const exhaustive_options& options) {
    exhaustive_source source(options);
    search_result result = search(request, source);
    for (const counterexample& each : request.store->all()) {
        bug_group& bug = result.bugs.emplace_back();
        bug.shrunk.smallest = bug.generated = each.schedule;
        bug.shrunk.report.verdict = source.counts.defect ? verdict::inconclusive : each.verdict;
        bug.shrunk.report.violation = each.violation;
        bug.id = each.id;
    }
    return {std::move(result), std::move(source.counts)};
}

}  // namespace partita::engine
