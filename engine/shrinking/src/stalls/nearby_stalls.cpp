// Searches for other stalls that cause a known failure. A stall changes all that follows it, so
// removing or moving one at a time often loses a failure that another choice shows again.

#include "nearby_stalls.hpp"

#include <algorithm>

#include <engine/editing/place_table.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/delays.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace detail {
namespace {

/// A stall of the stored schedule, and the places that could stand for it.
struct stored_stall {
    deviation line;
    duration length{0};
    const surveyed_place* same = nullptr;       ///< null if the program no longer reaches it
    std::vector<const surveyed_place*> nearby;  ///< in the same function
    const place_table* table = nullptr;         ///< null if its node has no places
};

/// A survey that fails in another way than `expected`, and only with its breakpoints, has ended
/// too early. The survey without them is used in its place.
trial_report usable_survey_of(const schedule& input, const violation& expected, runner& trials) {
    trial_report report = trials.run_one({&input, {}, wanted::survey});
    if (!report.violation || same_failure(*report.violation, expected)) return report;
    trial_report calls = trials.run_one({&input, {}, wanted::call_survey});
    if (calls.violation && same_failure(*calls.violation, *report.violation)) return report;
    return calls;
}

class nearby_stall_search {
   public:
    nearby_stall_search(const schedule& input, const violation& expected, runner& trials,
                        std::uint64_t seed)
        : base_(input), random_(name_hash("nearby stalls") + seed) {
        std::erase_if(base_.deviations, is_stall_line);
        // With its stalls, because a place may be reached only after another stall.
        const trial_report report = usable_survey_of(input, expected, trials);
        base_ = with_named_events(std::move(base_), report);
        for (const place_visits& each : report.tally.places) tables_[each.node].add(each);
        for (const deviation& each : input.deviations) {
            if (is_stall_line(each)) stalls_.push_back(locate(each));
        }
    }

    [[nodiscard]] bool has_places() const {
        return std::ranges::none_of(stalls_,
                                    [](const stored_stall& it) { return it.nearby.empty(); });
    }
    [[nodiscard]] bool can_draw() const {
        return std::ranges::any_of(stalls_,
                                   [](const stored_stall& it) { return it.table != nullptr; });
    }

    /// After a change of the code, a stored place may belong to another bug.
    void prefer_stored_places(bool is_preferred) { prefers_stored_ = is_preferred; }

    /// Requires: can_draw().
    [[nodiscard]] schedule draw(const nearby_stall_options& options) {
        PARTITA_ASSERT(can_draw());
        return gen::sample(random_.next(), [&] { return with_other_stalls(options); });
    }

   private:
    [[nodiscard]] schedule with_other_stalls(const nearby_stall_options& options) const {
        constexpr std::uint64_t seeds = 1'000'000;
        schedule draft = base_;
        if (!options.keeps_world_seed && *gen::coin())
            draft.application.parameters["seed"] = std::to_string(1 + *gen::below(seeds));
        std::vector<const stored_stall*> order;
        for (const stored_stall& each : stalls_) {
            if (each.table != nullptr) order.push_back(&each);
        }
        gen::shuffle(order);
        // After a shrink, the longest stall is usually the cause, and the others only set it up.
        if (order.size() > options.places_max && !*gen::seldom())
            std::ranges::stable_sort(order, std::greater{}, &stored_stall::length);
        order.resize(std::min(order.size(), options.places_max));
        for (const stored_stall* const each : order) {
            if (each->same != nullptr && order.size() > 1 && *gen::coin()) {
                add_stall(draft, each->line.site, each->length);
            } else {
                add_replacement(*each, draft);
            }
        }
        return canonical(std::move(draft));
    }

    [[nodiscard]] stored_stall locate(const deviation& line) const {
        const thread_site site = thread_site_of(line.site.parts()).value();
        stored_stall stall{
            .line = line, .length = parse_duration(line.arguments.back()).value(), .nearby = {}};
        const auto table = tables_.find(site.node);
        if (table == tables_.end()) return stall;
        stall.table = &table->second;
        for (const auto& [name, place] : stall.table->places()) {
            if (name == site.place) stall.same = &place;
            if (function_of_place(name) == function_of_place(site.place))
                stall.nearby.push_back(&place);
        }
        // The place of a file without symbols names the whole file.
        if (site.place.find('@') != std::string::npos && stall.same != nullptr)
            stall.nearby = {stall.same};
        return stall;
    }

    void add_replacement(const stored_stall& stall, schedule& draft) const {
        constexpr std::uint64_t visit_doublings = 6;
        const surveyed_place* place = stall.same;
        if (place == nullptr || !prefers_stored_ || *gen::coin()) {
            place = !stall.nearby.empty() && !*gen::seldom()
                        ? gen::pick(stall.nearby)
                        : &stall.table->draw_place(stall.table->draw_kind());
        }
        const std::uint64_t count = std::uint64_t{1} << *gen::below(visit_doublings);
        const bool keeps_length = *gen::coin();
        const duration scale = draw_stall_scale();
        for (const site_label& each : draw_visits(*place, count))
            add_stall(draft, each, keeps_length ? stall.length : draw_stall_length(scale));
    }

    schedule base_;
    std::map<std::string, place_table> tables_;
    std::vector<stored_stall> stalls_;
    random_source random_;
    bool prefers_stored_ = true;
};

}  // namespace

nearby_stalls search_stalls_within(work_budget& budget, const schedule& input,
                                   const violation& expected, runner& trials,
                                   const nearby_stall_options& options, duration delay_max) {
    constexpr std::size_t trials_at_once = 4;
    nearby_stall_search search(input, expected, trials, options.seed);
    nearby_stalls found{.failing = {}, .has_places = search.has_places()};
    while (search.can_draw() && !found.failing && !budget.is_spent()) {
        search.prefer_stored_places(found.undecided * trials_at_once <= found.trials);
        std::vector<schedule> batch(std::min(trials_at_once, budget.trials_left()));
        std::vector<trial_request> requests;
        requests.reserve(batch.size());
        for (schedule& each : batch) {
            each = with_delay_within(search.draw(options), delay_max);
            requests.push_back({&each, {}, wanted::verdict});
        }
        found.trials += batch.size();
        trials.run(requests, [&](std::size_t index, const trial_report& report) {
            budget.charge(1, report.work);
            if (found.failing || !report.violation) return;
            if (!same_failure(*report.violation, expected)) return void(++found.undecided);
            schedule failing = with_named_events(batch[index], report);
            std::size_t position = 0;
            std::erase_if(failing.deviations,
                          [&](const deviation&) { return !report.met.at(position++); });
            found.failing = std::move(failing);
        });
    }
    if (found.failing) found.report = trials.run_one({&*found.failing, {}, wanted::sites});
    return found;
}

}  // namespace detail

std::size_t stall_count(const schedule& input) {
    return static_cast<std::size_t>(std::ranges::count_if(input.deviations, detail::is_stall_line));
}

nearby_stalls search_nearby_stalls(const schedule& input, const violation& expected, runner& trials,
                                   const nearby_stall_options& options) {
    detail::work_budget budget(options.trials_max
                                   ? detail::work_allowance::of_trials(*options.trials_max)
                                   : detail::nearby_stall_allowance);
    return detail::search_stalls_within(budget, input, expected, trials, options);
}

}  // namespace partita
