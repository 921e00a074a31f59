#include <engine/searching/grouping.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <partita/text/failure_words.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::engine {
namespace {

/// The lines that speak of a failure, in order and without numbers. A known format or a signal
/// identifies a failure better, so it has none then.
std::vector<std::string> complaints_of(const violation& problem) {
    std::vector<std::string> complaints;
    if (!problem.failure || !problem.failure->errors.empty() || !problem.failure->signal.empty())
        return complaints;
    for (const std::string& line : problem.failure->lines) {
        if (speaks_of_failure(line)) complaints.push_back(stable_words(line));
    }
    return complaints;
}

}  // namespace

std::vector<std::string> first_starts_in(const subject& target, const bug_group& bug) {
    const schedule named = with_host_names(target.app.host_names, bug.shrunk.smallest);
    const auto is_drawn = [&](std::string_view name) {
        return named.application.parameters.contains(std::string(name)) &&
               !target.base.application.parameters.contains(std::string(name));
    };
    // Without a set-up, no parameter shows it.
    if (target.app.prologue ? !is_drawn(partita::detail::first_start_parameter) &&
                                  !is_drawn(partita::detail::setup_sync_parameter)
                            : !bug.was_put_off)
        return {};
    std::set<std::string> machines;
    for (const deviation& each : named.deviations) machines.emplace(each.site.parts().node());
    for (const step& each : named.steps) {
        const auto* const fault = std::get_if<fault_step>(&each);
        if (fault != nullptr && !fault->arguments.empty())
            machines.insert(fault->arguments.front());
    }
    std::vector<std::string> names;
    for (const auto& [id, name] : target.app.host_names) {
        if (machines.contains(name)) names.push_back(name);
    }
    return names;
}

bug_group* bug_with(std::span<bug_group> bugs, const failure_needs& needs) {
    const auto bug = std::ranges::find_if(
        bugs, [&](const bug_group& it) { return is_same_bug(needs, it.needs); });
    return bug == bugs.end() ? nullptr : &*bug;
}

std::vector<std::size_t> first_with_same_cause(std::span<const violation> failures) {
    std::map<std::string, std::size_t> counts;  // of the failures with that complaint
    std::size_t complaining = 0;
    for (const violation& each : failures) {
        const std::vector<std::string> complaints = complaints_of(each);
        if (!complaints.empty()) ++complaining;
        for (const std::string& text : std::set(complaints.begin(), complaints.end()))
            ++counts[text];
    }
    std::map<std::string, std::size_t> causes;
    std::vector<std::size_t> firsts;
    firsts.reserve(failures.size());
    for (const violation& each : failures) {
        std::vector<std::string> complaints = complaints_of(each);
        std::erase_if(complaints, [&](const auto& it) { return counts.at(it) == complaining; });
        const std::size_t own = firsts.size();
        firsts.push_back(
            complaints.empty()
                ? own
                : causes.emplace(each.kind + "\n" + complaints.back(), own).first->second);
    }
    return firsts;
}

}  // namespace partita::engine
