#pragma once

#include <cli/report/json_report.hpp>

namespace partita::cli {

/// The JSON member for application::uncontrolled.
[[nodiscard]] inline std::optional<std::string> uncontrolled_in(const application& app) {
    return only_if(!app.uncontrolled.empty(), app.uncontrolled);
}

/// The same as text.
[[nodiscard]] inline std::string format_uncontrolled(const application& app) {
    return app.uncontrolled.empty() ? "" : wrapped("not controlled: " + app.uncontrolled);
}

}  // namespace partita::cli
