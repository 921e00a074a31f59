#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <cli/options/trial_options.hpp>
#include <engine/searching/exploration.hpp>

namespace partita::cli {

/// A report in both forms.
struct formatted_report {
    std::string text;
    std::string json;
};
[[nodiscard]] inline std::string to_json(const formatted_report& report) { return report.json; }

/// What an extension adds to the result of `explore`.
struct extension_report {
    std::optional<formatted_report> statistics;
    std::vector<std::string> notes;
};
PARTITA_PARTIAL_MESSAGE(extension_report, statistics, notes)

/// Lets a command that delegates to `explore` or `exhaust` take part in the search.
class search_extension {
   public:
    /// What `explore` does differently.
    struct preparation {
        std::optional<std::chrono::nanoseconds> budget;   ///< see search_request
        std::optional<std::chrono::nanoseconds> overrun;  ///< see search_request
        std::optional<schedule> suspect;                  ///< runs if no trial fails
        std::vector<excuse> excuses{};                    ///< apply to all trials
    };
    /// Called before the search. May throw to abandon it.
    [[nodiscard]] virtual preparation prepare(const subject&, const isolation_options&) = 0;
    /// Called before a failing trial is stored. May throw to abandon the search.
    virtual void screen(const schedule&) = 0;
    /// Called after `explore`.
    [[nodiscard]] virtual extension_report conclude(const exploration&) = 0;

   protected:
    ~search_extension() = default;
};

/// For finding_options::screen. `extension` may be null.
[[nodiscard]] inline std::function<void(const schedule&)> screen_of(search_extension* extension) {
    if (extension == nullptr) return {};
    return [extension](const schedule& it) { extension->screen(it); };
}

}  // namespace partita::cli
