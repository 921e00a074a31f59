// A shrink leaves a stall wherever it was found, often long before the operation that matters. Two
// experiments find that operation and its rival: move the stall later until the failure disappears,
// and then hold back the operations that other threads perform in the meantime.

#include <partita/trials/delays.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <partita/faults/thread_site.hpp>
#include <partita/trials/place_listing.hpp>
#include <partita/trials/stalls.hpp>

#include "stall_lengths.hpp"

namespace partita {
namespace detail {
namespace {

struct listed_visit {
    site_label site;  ///< with its thread
    std::uint32_t thread = 0;
};

/// Returns an index below `count` at which `holds` is true, and false at the next. It looks near
/// the beginning first, because a loop repeats its operations. Requires: it is true at 0.
std::size_t end_of_run(std::size_t count, const auto& holds) {
    std::size_t inside = 0;
    std::size_t outside = 1;
    while (outside < count && holds(outside)) inside = std::exchange(outside, 2 * outside);
    outside = std::min(outside, count);
    while (outside - inside > 1) {
        const std::size_t middle = inside + (outside - inside) / 2;
        if (holds(middle)) {
            inside = middle;
        } else {
            outside = middle;
        }
    }
    return inside;
}

class order_experiments {
   public:
    order_experiments(const application& app, violation expected, runner& trials)
        : app_(app), expected_(std::move(expected)), trials_(trials) {}

    [[nodiscard]] std::optional<changed_order> order_of(const schedule& failing,
                                                        const deviation& stall) {
        std::vector<listed_visit> own = visits_from(failing, stall.site);
        if (own.empty()) return std::nullopt;
        const std::uint32_t thread = own.front().thread;
        std::erase_if(own, [&](const listed_visit& it) { return it.thread != thread; });
        const auto moved_to = [&](std::size_t index) {
            schedule moved = failing;
            std::ranges::find(moved.deviations, stall.site, &deviation::site)->site =
                own[index].site;
            return moved;
        };
        const std::size_t last =
            end_of_run(own.size(), [&](std::size_t index) { return fails(moved_to(index)); });
        return with_rival(moved_to(last), {stall.action, own[last].site, stall.arguments});
    }

   private:
    [[nodiscard]] bool is_expected(const trial_report& report) const {
        return report.violation && same_failure(*report.violation, expected_);
    }

    [[nodiscard]] bool fails(const schedule& input) {
        const schedule candidate = canonical(input);
        return is_expected(trials_.run_one({&candidate, {}, wanted::verdict}));
    }

    /// The visit at which the thread stalls, and all later ones on its node. Empty if the program
    /// notices the breakpoints that list them.
    [[nodiscard]] std::vector<listed_visit> visits_from(const schedule& input,
                                                        const site_label& start) {
        schedule listing = canonical(input);
        listing.application.parameters[app_.detail_parameter] = all_places_value;
        const trial_report report = trials_.run_one({&listing, {}, wanted::sites});
        if (!is_expected(report)) return {};
        const std::string node = thread_site_of(start.parts()).value().node;
        std::vector<listed_visit> visits;
        bool has_started = false;
        // Each visit has a label with its thread, and then one without.
        for (const std::string_view label : report.sites) {
            const std::optional<thread_site> site = parse_thread_site(label);
            if (!site || site->node != node) continue;
            if (site->thread != 0 && !has_started) visits.clear();
            if (site->thread != 0) visits.push_back({site_label(label), site->thread});
            has_started = has_started || label == start.text();
        }
        if (!has_started) return {};
        return visits;
    }

    /// A thread that only starts or wakes the rival must come first too, so the latest counts.
    [[nodiscard]] std::optional<changed_order> with_rival(const schedule& failing,
                                                          const deviation& late) {
        constexpr std::size_t threads_max = 8;
        constexpr duration margin = std::chrono::milliseconds(1);
        const std::vector<listed_visit> visits = visits_from(failing, late.site);
        std::map<std::uint32_t, std::vector<std::size_t>> meanwhile;  // indices by thread
        for (std::size_t index = 1;
             index < visits.size() && visits[index].thread != visits.front().thread; ++index) {
            if (meanwhile.size() < threads_max || meanwhile.contains(visits[index].thread))
                meanwhile[visits[index].thread].push_back(index);
        }
        const std::string length = to_text(2 * stall_length(late) + margin);
        const auto order_with = [&](std::size_t index) {
            changed_order order{late, {late.action, visits[index].site, {"for", length}}, failing};
            std::erase_if(order.restored.deviations,
                          [&](const deviation& it) { return it.site == order.overtaking.site; });
            order.restored.deviations.push_back(order.overtaking);
            return order;
        };
        std::size_t latest = 0;
        for (const auto& entry : meanwhile) {
            const std::vector<std::size_t>& indices = entry.second;
            const auto prevents = [&](std::size_t position) {
                return !fails(order_with(indices[position]).restored);
            };
            if (indices.back() > latest && prevents(0))
                latest = std::max(latest, indices[end_of_run(indices.size(), prevents)]);
        }
        if (latest == 0) return std::nullopt;
        return order_with(latest);
    }

    const application& app_;
    violation expected_;
    runner& trials_;
};

}  // namespace
}  // namespace detail

std::vector<changed_order> changed_orders(const application& app, const schedule& failing,
                                          runner& trials) {
    // Each takes some tens of trials.
    constexpr std::size_t stalls_max = 3;
    if (stall_count(failing) == 0) return {};
    const trial_report report = trials.run_one({&failing, {}, wanted::verdict});
    if (report.verdict != verdict::violated || !report.violation || report.lost) return {};
    std::vector<deviation> stalls = detail::stalls_of(without_unmet_stalls(failing, report));
    // The delay of a write cannot move within a thread.
    std::erase_if(stalls, [](const deviation& it) { return it.action != "stall"; });
    stalls.resize(std::min(stalls.size(), stalls_max));
    detail::order_experiments experiments(app, *report.violation, trials);
    std::vector<changed_order> orders;
    for (const deviation& each : stalls) {
        if (auto order = experiments.order_of(failing, each)) orders.push_back(std::move(*order));
    }
    return orders;
}

}  // namespace partita
