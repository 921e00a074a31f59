#include <cli/report/scenario_text.hpp>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>

namespace partita::cli {

int print_scenario(const scenario& story, const outcome& result) {
    std::string text;
    for (const auto& block : shown(story, result)) {
        if (!text.empty() && !block.empty()) text += "\n";
        for (const std::string& line : block) text += line + "\n";
    }
    print(text);
    const auto difference = mismatch(story, result);
    if (!difference) return exit_code::holds;
    print(story.source + ":" + std::to_string(difference->line) + ": not as expected\n" +
          difference->message + "\n");
    return exit_code::violated;
}

}  // namespace partita::cli
