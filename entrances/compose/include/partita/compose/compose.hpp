#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>
#include <partita/text/secrets.hpp>

/// Maps the result of `docker compose config` to a cluster file; see docs/programs/compose.md.
namespace partita::compose {

enum class treatment : std::uint8_t {
    harmless,  ///< ignored; it cannot change a verdict
    noted,     ///< ignored; each result has a note
    refused,   ///< its services cannot run
};

/// A key, or a use of one, that is not honoured.
struct key_finding {
    compose::treatment treatment = compose::treatment::refused;
    std::string key;  ///< such as `deploy.resources`
    std::string reason;
    std::vector<std::string> services{};
};

struct translation {
    /// Requires, to be run: no finding is a refusal.
    std::string cluster_text;
    std::vector<key_finding> findings;  ///< the refusals first
    std::set<std::string> honoured;     ///< keys of services
    std::vector<std::string> services;  ///< those that run
    std::vector<std::string> left_out;  ///< because of their profiles, or of `skip`

    /// The values of variables and secrets. The text has marks in their place.
    secret_values secrets{};
    /// By machine: further names that Docker resolves. They depend on the project's directory, so
    /// the text lacks them.
    std::map<std::string, std::vector<std::string>> docker_names{};
    /// The machines that do not have Docker's default profile of seccomp.
    std::set<std::string> unconfined{};

    /// The first refusal with its remedy, if there is one.
    [[nodiscard]] std::optional<std::string> refusal() const;
};

/// What the JSON leaves open.
struct surroundings {
    std::filesystem::path directory;  ///< absolute; paths become relative to it
    /// The services whose profiles Compose has found active.
    std::set<std::string> active_services{};
    /// For secrets. Returns nothing if the variable is not set.
    std::function<std::optional<std::string>(const std::string&)> variable{};
    /// The files that the user has written, without the values of variables. Empty for JSON.
    std::string source_text{};
    /// Those that the files name, and all of the file `.env`.
    secret_values variables{};
};

/// `source` names the input in errors.
[[nodiscard]] result<translation> translate(std::string_view json, const std::string& source,
                                            const surroundings&);

/// Whether it ends in `.yaml`, `.yml` or `.json`.
[[nodiscard]] bool has_compose_name(const std::string& path);
/// Whether the file is a Compose file or the JSON of one.
[[nodiscard]] bool is_compose_file(const std::string& path);
/// Adds the override files, and calls Compose unless the file is JSON. Does that once for each
/// file. Requires: is_compose_file().
[[nodiscard]] const result<translation>& translate_file(const std::string& path);
/// For application::translate. A refusal is an error.
[[nodiscard]] std::optional<result<std::string>> cluster_text_of(const std::string& path);

}  // namespace partita::compose
