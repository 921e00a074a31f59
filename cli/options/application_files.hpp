#pragma once

#include <filesystem>
#include <string>

#include <cli/report/session.hpp>

/// Applications that a file describes; see application::load.
namespace partita::cli {

/// Returns the application of the file, which the session owns. Reads each file once.
[[nodiscard]] result<const application*> load_application(const session&, const application& blank,
                                                          const std::string& path);

/// Returns the application that `target` describes, or null if it is not such a file. Throws
/// failure if the description is invalid.
[[nodiscard]] const application* application_in_file(const session&, const std::string& target);

/// Converts a path that is relative to `directory` into one for the working directory.
[[nodiscard]] std::string path_within(const std::filesystem::path& directory,
                                      const std::string& path);
/// The inverse. Both keep absolute paths.
[[nodiscard]] std::string path_from(const std::filesystem::path& directory,
                                    const std::string& path);

}  // namespace partita::cli
