#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/compose/compose.hpp>
#include <partita/text/masks.hpp>

#include "values.hpp"

namespace partita::compose {

/// The keyword of its line in the cluster file.
enum class role : std::uint8_t { node, task, client, final, adapter, tests };

/// A service that runs.
struct service {
    std::string name;
    json_reader keys;
    compose::role role = compose::role::node;
    word_list machines{};  ///< one for each replica

    [[nodiscard]] bool is_server() const { return role == role::node || role == role::task; }
};

/// The whole file, and what has been found so far.
struct project {
    json_reader root;
    const surroundings& around;
    std::string_view text;                 ///< the JSON
    std::optional<json_reader> own_key{};  ///< x-partita
    std::map<std::string, service> services{};
    translation result{};
    /// Of its own secrets, so that its text does not depend on other projects.
    mask_set masks{};
    /// Of the variables that `masks` cannot hide. Their marks do no harm in a description.
    mask_set word_masks{};

    /// The word for a line, with marks in place of secrets.
    [[nodiscard]] std::string hidden(const std::string& word, bool keeps_syntax = false) const;
    /// Findings that differ only in their service are joined.
    void report(treatment, const std::string& key, const std::string& reason,
                const std::string& service_name);
};

/// Collects the lines of one machine.
class machine_lines {
   public:
    machine_lines(compose::project& whole, const compose::service& own, std::string name)
        : project(whole), service(own), name_(std::move(name)) {}

    compose::project& project;
    const compose::service& service;
    word_list options;  ///< of its line `container`
    word_list aliases;

    /// `KEYWORD NAME: WORDS`.
    void add(std::string_view keyword, const word_list& words);
    /// The same for words that are quoted already.
    void add_spelled(std::string_view keyword, const std::string& words);
    void report(treatment kind, const std::string& key, const std::string& reason) {
        project.report(kind, key, reason, service.name);
    }
    [[nodiscard]] const std::string& text() const { return text_; }

   private:
    std::string name_;
    std::string text_;
};

/// Returns the lines of one machine of the service.
[[nodiscard]] std::string lines_of(project&, const service&, const std::string& machine);

// The functions of the keys that give a machine files. Each gets the key's value.
void add_volumes(machine_lines&, const json_reader&);
void add_tmpfs(machine_lines&, const json_reader&);
void add_secrets(machine_lines&, const json_reader&);
void add_configs(machine_lines&, const json_reader&);
/// Adds the lines `image` and `build`.
void add_image(machine_lines&);

}  // namespace partita::compose
