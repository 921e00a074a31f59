#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// The applications that a program can run.
struct catalog {
    std::vector<application> applications;
    /// The applications of the files read so far, by absolute path; see application::load.
    mutable std::map<std::string, std::shared_ptr<const application>> loaded{};
};

/// Returns the named application, or an error that lists the valid names.
[[nodiscard]] result<const application*> find_application(const catalog&, std::string_view name);

/// Returns the application with only this property and the built-in ones (no failures, no
/// deadlock), or an error that lists the valid names.
[[nodiscard]] result<application> focused(const application&, const std::string& property);
/// Only trials show which assertions exist. Throws failure if none has had the one that focused()
/// has selected, so that a misspelt name does not hold.
void check_selected_assertion(const application&, const assertion_counts&);

}  // namespace partita::engine
