#include <cli/report/occurrences.hpp>

#include <algorithm>

#include <partita/text/json.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {

std::string in_words(const application& application, const std::vector<std::uint64_t>& occurred,
                     std::uint64_t trials) {
    std::string text;
    for (std::size_t index = 0; index < occurred.size(); ++index) {
        const occurrence& each = application.occurrences[index];
        text += "sometimes " + each.name + ": ";
        text += occurred[index] == 0
                    ? "NEVER in " + counted(trials, "trial") + " (" + each.about + ")\n"
                    : "in " + grouped(occurred[index]) + " of " + counted(trials, "trial") + "\n";
    }
    return text;
}

std::string json_of_occurrences(const application& application,
                                const std::vector<std::uint64_t>& occurred) {
    std::vector<std::string> all;
    for (std::size_t index = 0; index < occurred.size(); ++index) {
        const occurrence& each = application.occurrences[index];
        all.push_back(json_object{}
                          .text("name", each.name)
                          .text("about", each.about)
                          .number("trials", occurred[index])
                          .done());
    }
    return json_array(all);
}

bool some_never(const std::vector<std::uint64_t>& occurred) {
    return std::find(occurred.begin(), occurred.end(), 0) != occurred.end();
}

}  // namespace partita::cli
