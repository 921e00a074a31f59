#include <partita/trials/sampling.hpp>

#include <algorithm>
#include <set>

#include <rapidcheck/Random.h>

#include <partita/trials/argument_source.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::detail {

bool has_preconditions(const application& app) {
    // Those of the commands for programs depend on no response, so no fault can break them.
    return !system_of(app).budgets.shares_worker &&
           std::ranges::count(app.parameters, preconditions_parameter, &parameter::name) == 0 &&
           std::ranges::any_of(app.commands, [](const auto& it) { return bool(it.precondition); });
}

std::vector<std::string> draw_arguments(const argument_generator& generator,
                                        random_source& random) {
    constexpr std::uint64_t sizes = rc::kNominalSize + 1;
    const auto size = static_cast<int>(random.below(sizes));
    return generator.source().words(rc::Random(random.next()), size).value();
}

std::vector<fault_step> sample_custom_faults(const application& application) {
    constexpr int draws = 200;
    constexpr std::size_t limit = 16;
    std::vector<fault_step> faults;
    for (const custom_fault& each : application.custom_faults) {
        if (!each.words) continue;
        std::set<std::vector<std::string>> samples;
        random_source random(0);
        for (int draw = 0; draw < draws && samples.size() < limit; ++draw)
            samples.insert(draw_arguments(each.words, random));
        for (std::vector<std::string> words : samples) {
            if (each.on_node) words.insert(words.begin(), "NODE");
            faults.push_back({each.name, std::move(words)});
        }
    }
    return faults;
}

}  // namespace partita::detail
