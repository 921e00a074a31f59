#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/scenario.hpp>

#include <engine/replaying/catalog.hpp>

namespace partita::engine {

/// A schedule read from a corpus or from a file: text, JSON or `corpus export` output.
struct stored_schedule {
    partita::schedule schedule;
    std::optional<counterexample> finding;  ///< set for a counterexample; has the same schedule
    std::optional<scenario> story;          ///< set for hand-written text
    std::string name;                       ///< the path or id prefix that the user gave
    std::string text{};                     ///< of the file; empty for a corpus entry
    located_schedule exported{};            ///< set for `corpus export` output
    std::filesystem::path directory{};      ///< of the file or corpus; paths are relative to it
    const application* app = nullptr;       ///< set by resolve(); the catalog owns it
    std::vector<std::string> notices{};     ///< set by resolve(): inputs that have changed
    std::filesystem::path collection{};  ///< its corpus, or the directory of its file; may be empty
};

[[nodiscard]] stored_schedule as_stored(const counterexample&, std::string name,
                                        const std::filesystem::path& corpus_file);

/// Throws failure with file, line and column.
[[nodiscard]] stored_schedule read_schedule(const std::filesystem::path&);

/// Reads the `*.schedule` files of a directory, or else all entries of a corpus. Throws failure.
[[nodiscard]] std::vector<stored_schedule> read_schedules(const std::filesystem::path&);

/// Reads the named file, or else the corpus entry with this id prefix. Throws failure.
[[nodiscard]] stored_schedule find_schedule(const std::string& id_or_file,
                                            const std::string& corpus_file);

/// Returns the entries of a corpus, except damaged ones. Warns about those and counts them.
[[nodiscard]] std::vector<counterexample> readable_entries(const corpus&,
                                                           std::size_t* damaged = nullptr);

/// Finds the schedule's application, and loads its file, or `file` instead. Then rewrites the
/// schedule for this command: the path becomes relative to the working directory, and hosts become
/// `n1`.
[[nodiscard]] result<void> resolve(const catalog&, stored_schedule&,
                                   const std::optional<std::string>& file = {});
/// Calls resolve() and returns the application. Throws failure with the file and line.
[[nodiscard]] const application& application_of(const catalog&, stored_schedule&,
                                                const std::optional<std::string>& file = {});

/// Returns the counterexample with an equivalent schedule, and with the id of that.
[[nodiscard]] counterexample with_schedule(const counterexample&, schedule);

/// Returns the schedule as a file or corpus in `directory` must store it, so that it still names
/// the same file of its application. A counterexample then has another id. Returns nothing if the
/// schedule needs no change, or if its application cannot be loaded.
[[nodiscard]] std::optional<stored_schedule> moved_to(const catalog&, stored_schedule,
                                                      const std::filesystem::path& directory);

/// Returns the schedule to run. A hand-written one without steps gets the default workload; only
/// then does `note_on_steps` return a notice.
[[nodiscard]] schedule effective_schedule(const application&, const stored_schedule&);
[[nodiscard]] std::string note_on_steps(const application&, const stored_schedule&);
/// Throws failure with the offending line if the application cannot run the schedule.
void check_file(const application&, const stored_schedule&);

/// Whether `text` looks like a recording. Does not validate it.
[[nodiscard]] bool is_recording(std::string_view text);

}  // namespace partita::engine
