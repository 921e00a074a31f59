#include <engine/explaining/runtime_views.hpp>

#include <algorithm>

#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/stalls.hpp>

namespace partita::engine {
namespace {

std::vector<runtime_phrase> stacks_at(const application& app, schedule input, std::size_t stall,
                                      const isolation_options& isolation) {
    if (!app.runtime_stacks_in) return {};
    input.application.parameters[std::string(dump_parameter)] = std::to_string(stall);
    std::vector<runtime_phrase> stacks =
        app.runtime_stacks_in(run_warm(app, input, isolation).trace);
    for (runtime_phrase& each : stacks) each.text = legible(each.text);
    return stacks;
}

}  // namespace

std::optional<std::string> stalled_stack(const application& app, const schedule& input,
                                         std::size_t stall, const isolation_options& isolation) {
    const std::vector<runtime_phrase> stacks = stacks_at(app, input, stall, isolation);
    return !stacks.empty() && stacks.front().stalls ? std::optional(stacks.front().text)
                                                    : std::nullopt;
}

std::vector<std::string> runtime_paragraphs(const application& app, const schedule& input,
                                            const outcome& result,
                                            const isolation_options& isolation) {
    constexpr std::size_t stalls_max = 2;
    constexpr std::size_t stacks_max = 8;
    if (!app.thread_step_in) return {};
    std::vector<std::string> paragraphs;
    std::size_t stalls = 0;
    for (const traced_event& each : result.trace.events()) {
        const std::optional<thread_step> step = app.thread_step_in(result.trace, each);
        if (!step || step->stall == duration{0}) continue;
        if (++stalls > stalls_max) break;
        std::vector<runtime_phrase> stacks = stacks_at(app, input, stalls, isolation);
        if (stacks.empty()) continue;
        if (const std::size_t count = stacks.size(); count > stacks_max) {
            stacks.resize(stacks_max);
            stacks.push_back({"and " + grouped(count - stacks_max) + " more"});
        }
        paragraphs.push_back("When the stall of thread " + std::to_string(step->thread) +
                             " begins, " + joined_names(stacks, &runtime_phrase::text, "; ") + ".");
    }
    return paragraphs;
}

}  // namespace partita::engine
