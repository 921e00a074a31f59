#include <cli/report/occurrences.hpp>

#include <algorithm>

#include <cli/report/layout.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {

std::vector<occurrence_report> occurrences_of(const application& app,
                                              const std::vector<std::uint64_t>& counts) {
    std::vector<occurrence_report> all;
    for (std::size_t index = 0; index < counts.size(); ++index)
        all.push_back({app.occurrences[index], counts[index]});
    return all;
}

std::string format_occurrences(const std::vector<occurrence_report>& all, std::uint64_t trials) {
    const std::string total = counted(trials, "trial");
    std::string text;
    for (const occurrence_report& each : all) {
        text += wrapped("sometimes " + each.name +
                        (each.trials == 0 ? ": NEVER in " + total + " (" + each.about + ")"
                                          : ": in " + grouped(each.trials) + " of " + total));
    }
    return text;
}

}  // namespace partita::cli
