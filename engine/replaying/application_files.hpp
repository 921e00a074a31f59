#pragma once

#include <filesystem>
#include <string>

#include <engine/replaying/catalog.hpp>

/// Applications that a file describes; see application::load.
namespace partita::engine {

/// Returns the application of the file, which the catalog owns. Reads each file once.
[[nodiscard]] result<const application*> load_application(const catalog&, const application& blank,
                                                          const std::string& path);

/// The same for a stored counterexample, which an earlier release may have found with a line that
/// is now refused as a mistake. Reads such a line as that release did, and prints a warning.
[[nodiscard]] result<const application*> load_with_mistakes(const catalog&,
                                                            const application& blank,
                                                            const std::string& path);

/// Whether the file can be read and has this text.
[[nodiscard]] bool has_description(const application& blank, const std::string& path,
                                   const std::string& text);

/// Returns the application that `target` describes, or null if it is not such a file. Throws
/// failure if the description is invalid.
[[nodiscard]] const application* application_in_file(const catalog&, const std::string& target);

/// Converts a path that is relative to `directory` into one for the working directory.
[[nodiscard]] std::string path_within(const std::filesystem::path& directory,
                                      const std::string& path);
/// The inverse. Both keep absolute paths.
[[nodiscard]] std::string path_from(const std::filesystem::path& directory,
                                    const std::string& path);

}  // namespace partita::engine
