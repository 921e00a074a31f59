#include "usual_calls.hpp"

#include <algorithm>

#include "stored_changes.hpp"

namespace partita::detail {

bool usual_calls::is_calm(std::size_t call) const {
    return calm_position_ && log_.calls[call].begin.position >= *calm_position_;
}

void usual_calls::add(std::size_t call, std::size_t request, bool has_rivals) {
    const logged_call& own = log_.calls[call];
    if (own.protocol != request_protocol::http || (has_rivals && !is_calm(request))) return;
    call_list& group = groups_[{request, own.callee, own.name}];
    group.push_back(call);
    if (!is_calm(request)) return;
    call_counts& count = counts_[{log_.calls[request].name, own.callee, own.name}];
    count.all = std::max(count.all, group.size());
    count.copies = std::max(count.copies, ++copies_[{request, own.content}]);
}

usual_calls::call_counts usual_calls::counts_for(std::size_t call, std::size_t request) const {
    const auto count =
        counts_.find({log_.calls[request].name, log_.calls[call].callee, log_.calls[call].name});
    return count == counts_.end() ? call_counts{} : count->second;
}

std::size_t usual_calls::files_for(std::size_t call) const {
    const logged_call& own = log_.calls[call];
    std::size_t fewest = 0;
    for (std::size_t index = call; index < log_.calls.size(); ++index) {
        const logged_call& each = log_.calls[index];
        if (!is_calm(index) || !each.is_accepted || each.callee != own.callee ||
            each.name != own.name)
            continue;
        const std::optional<stored_change> change = change_during(log_, index);
        if (change && change->files != 0 && (fewest == 0 || change->files < fewest))
            fewest = change->files;
    }
    return fewest;
}

std::optional<call_finding> usual_calls::surplus_attempts(std::size_t request,
                                                          const call_list& calls) const {
    // A request that never ends is followed by no run without faults.
    constexpr std::size_t failures_max = 1'000;
    std::size_t failures = 0;
    std::size_t quick = 1;
    std::size_t quick_max = 1;
    for (std::size_t index = 1; index < calls.size(); ++index) {
        const logged_call& previous = log_.calls[calls[index - 1]];
        failures += previous.has_failed ? 1 : 0;
        quick = follows_at_once(log_.calls[calls[index]], previous) ? quick + 1 : 1;
        quick_max = std::max(quick_max, quick);
    }
    const std::size_t usual = count_for(calls.front(), request);
    const bool is_tight = quick_max >= (usual == 0 ? failures_max : usual * tight_attempts_min);
    if (!is_tight && failures < (usual == 0 ? failures_max : usual * endless_attempts_min))
        return std::nullopt;
    return call_finding{
        .mistake = is_tight ? call_mistake::tight_loop : call_mistake::endless_retries,
        .call = calls.back(),
        .request = request,
        .attempts = calls.size()};
}

std::optional<call_finding> usual_calls::surplus_effect(std::size_t request,
                                                        const call_list& calls) const {
    const std::size_t usual = count_for(calls.front(), request);
    // A request that fails may undo its effect with a further call.
    if (usual == 0 || calls.size() <= usual || !log_.calls[request].is_accepted)
        return std::nullopt;
    const std::size_t files_min = std::max<std::size_t>(files_for(calls.front()), 1);
    std::optional<std::size_t> lost;  // the last call whose caller has not learned of its effect
    std::size_t effects = 0;
    for (const std::size_t index : calls) {
        const logged_call& each = log_.calls[index];
        // While the callee is still at work, a change of this call could count for the next.
        if (!each.is_accepted || !each.end || each.handled.value().position > each.end->position)
            continue;
        const std::optional<stored_change> change = change_during(log_, index, lost);
        // A true repetition has settled it. The first request may do more than later ones.
        if (lost && !each.has_failed && log_.calls[*lost].content == each.content) lost.reset();
        if (!change || change->files < files_min) continue;
        if (++effects > usual && lost) {
            return call_finding{.mistake = call_mistake::synced_twice,
                                .call = index,
                                .request = request,
                                .attempts = calls.size(),
                                .changed_node = change->node,
                                .changed_file = change->file};
        }
        if (each.has_failed) lost = index;
    }
    return std::nullopt;
}

std::vector<call_finding> usual_calls::findings() const {
    std::vector<call_finding> all;
    for (const auto& [key, calls] : groups_) {
        const std::size_t request = std::get<0>(key);
        if (is_calm(request)) continue;
        if (auto finding = surplus_attempts(request, calls)) all.push_back(std::move(*finding));
        if (auto finding = surplus_effect(request, calls)) all.push_back(std::move(*finding));
    }
    return all;
}

}  // namespace partita::detail
