#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/text/result.hpp>
#include <partita/trials/run.hpp>

namespace partita {

/// One executable line of a scenario.
struct scenario_directive {
    enum class kind { takes_step, deviates, shows_verdict, shows_notes };
    kind what = kind::takes_step;
    std::size_t index = 0;  ///< of the step or the deviation; for notes, of the next step
    std::size_t line = 0;   ///< in the file, from 1
};

/// Directives and their expected output.
struct scenario_block {
    std::vector<scenario_directive> directives;
    std::vector<std::string> expected;
    /// The line of `----`, from 1; 0: the block has no expected output.
    std::size_t rule_line = 0;
};

/// A schedule with expected output. Each block has schedule lines, `----`, their output and an
/// empty line. All blocks form one trial. `verdict` prints the verdict and may appear once, after
/// all steps; without it `holds` is expected. `show notes` prints the actors' notes since the
/// previous `show notes`.
///
///     # A minority cannot reach a quorum.
///     app kv
///     n1 write x 1
///     fault partition { n1 } { n2 n3 }
///     n1 read x
///     ----
///     n1 write x 1 : OK
///     fault partition { n1 } { n2 n3 }
///     n1 read x : TIMEOUT
struct scenario {
    std::string source;  ///< the name of the file, for messages
    std::string text;
    partita::schedule schedule;
    std::vector<scenario_block> blocks;
    /// application::told. If empty, `show notes` shows all notes with their fields.
    std::vector<told_note> note_formats{};
    std::size_t steps_before = 0;  ///< that the trial takes before those of the scenario
    std::size_t app_line = 0;      ///< in the file, from 1
    name_map host_names{};         ///< application::host_names, for notes

    /// Whether any block has expected output.
    [[nodiscard]] bool has_expectations() const;
};

/// Parses a scenario. A plain schedule is a scenario with one block. Errors name file, line and
/// column.
[[nodiscard]] result<scenario> parse_scenario(std::string_view text, std::string_view source,
                                              const parse_bounds& = {});

/// Blanks the lines that are not part of the schedule, which preserves line numbers.
[[nodiscard]] std::string schedule_text(std::string_view text);

/// Returns the output lines of each block: every step or deviation in schedule syntax, with a
/// suffix. A command gets ` : ` and its response or `NO RESPONSE`; a check gets ` : OK` or the kind
/// of violation; an unused deviation gets ` : NOT MET`; a step after the end of the trial gets ` :
/// NOT REACHED`.
[[nodiscard]] std::vector<std::vector<std::string>> shown(const scenario&, const outcome&);

/// A difference between expected and actual output.
struct scenario_mismatch {
    std::size_t line = 0;  ///< of the file
    std::string message;   ///< expected and shown, one line each, with `-` and `+`
};
/// The first mismatch. Nothing is compared in a block without `----`.
[[nodiscard]] std::optional<scenario_mismatch> mismatch(const scenario&, const outcome&);

/// Returns the scenario's text with the actual output as its expectations. Adds `----` where it is
/// missing, and a final `verdict` if the trial does not hold and there is none.
[[nodiscard]] std::string rewritten(const scenario&, const outcome&);

}  // namespace partita
