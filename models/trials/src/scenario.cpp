#include <partita/trials/scenario.hpp>

#include <algorithm>
#include <utility>

#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>

namespace partita {
namespace {

constexpr std::string_view rule = "----";
constexpr std::string_view verdict_word = "verdict";

std::string_view trimmed(std::string_view line) {
    const auto begin = line.find_first_not_of(" \t\r");
    if (begin == std::string_view::npos) return {};
    return line.substr(begin, line.find_last_not_of(" \t\r") - begin + 1);
}

std::vector<std::string_view> lines_of(std::string_view text) {
    std::vector<std::string_view> lines;
    while (!text.empty()) {
        const auto end = std::min(text.find('\n'), text.size());
        std::string_view line = text.substr(0, end);
        while (line.ends_with('\r')) line.remove_suffix(1);
        lines.push_back(line);
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return lines;
}

/// Whether the line is `directive`, ignoring a trailing comment.
bool is_directive(std::string_view line, std::string_view directive) {
    line = trimmed(line);
    return line.starts_with(directive.front()) &&
           words_in(line.substr(0, std::min(line.find(" #"), line.find("\t#")))) ==
               words_in(directive);
}

/// Splits a text into the schedule and the expected output. The schedule parser receives other
/// lines as empty ones, so its errors have the line numbers of the file.
class scenario_reader {
   public:
    explicit scenario_reader(std::string_view text) {
        const std::vector<std::string_view> lines = lines_of(text);
        bool expecting = false;
        begin_block(1);
        for (std::size_t index = 0; index < lines.size(); ++index) {
            const bool empty = trimmed(lines[index]).empty();
            if (expecting && empty) {
                expecting = false;
                begin_block(index + 2);
            } else if (expecting) {
                blocks_.back().expected.emplace_back(trimmed(lines[index]));
            } else if (trimmed(lines[index]) == rule) {
                blocks_.back().rule_line = index + 1;
                expecting = true;
            } else if (is_directive(lines[index], "show notes")) {
                notes_lines_.push_back(index + 1);
            } else if (is_directive(lines[index], verdict_word)) {
                verdict_lines_.push_back(index + 1);
            } else {
                for_parser_ += lines[index];
            }
            for_parser_ += '\n';
        }
    }

    [[nodiscard]] const std::string& for_parser() const { return for_parser_; }

    result<std::vector<scenario_block>> blocks(const located_schedule& input,
                                               std::string_view source) {
        const auto error_at = [&](std::size_t line, const std::string& message) {
            return fail(error_code::bad_input,
                        std::string(source) + ":" + std::to_string(line) + ":1: " + message);
        };
        if (verdict_lines_.size() > 1) return error_at(verdict_lines_[1], "a second `verdict`");
        using kind = scenario_directive::kind;
        for (std::size_t index = 0; index < input.step_lines.size(); ++index) {
            add({kind::takes_step, index, input.step_lines[index]});
        }
        for (std::size_t index = 0; index < input.deviation_lines.size(); ++index) {
            add({kind::deviates, index, input.deviation_lines[index]});
        }
        for (const std::size_t line : notes_lines_) {
            const auto steps =
                std::ranges::lower_bound(input.step_lines, line) - input.step_lines.begin();
            add({kind::shows_notes, static_cast<std::size_t>(steps), line});
        }
        for (const std::size_t line : verdict_lines_) {
            if (!input.step_lines.empty() && input.step_lines.back() > line) {
                return error_at(input.step_lines.back(), "a step after `verdict`");
            }
            add({kind::shows_verdict, 0, line});
        }
        for (scenario_block& each : blocks_)
            std::ranges::sort(each.directives, {}, &scenario_directive::line);
        return std::move(blocks_);
    }

   private:
    void begin_block(std::size_t line) {
        blocks_.emplace_back();
        first_lines_.push_back(line);
    }
    void add(const scenario_directive& directive) {
        const auto next = std::ranges::upper_bound(first_lines_, directive.line);
        blocks_[static_cast<std::size_t>(next - first_lines_.begin()) - 1].directives.push_back(
            directive);
    }

    std::vector<scenario_block> blocks_;
    std::vector<std::size_t> first_lines_;  // of each block
    std::vector<std::size_t> verdict_lines_;
    std::vector<std::size_t> notes_lines_;
    std::string for_parser_;
};

std::vector<std::string> verdict_lines(const outcome& outcome) {
    std::string line(to_text(outcome.verdict));
    if (!outcome.violation) return {line};
    return {line + ": " + outcome.violation->property + ": " + outcome.violation->kind,
            "because " + outcome.violation->explanation};
}

/// Formats the output of each directive.
class directive_printer {
   public:
    directive_printer(const scenario& input, const outcome& outcome)
        : scenario_(input), schedule_(input.schedule), outcome_(outcome) {
        responses_.resize(input.steps_before + schedule_.steps.size());
        for (const operation& each : outcome.history) {
            if (each.step < responses_.size()) responses_[each.step] = &each;
        }
    }

    [[nodiscard]] std::vector<std::string> lines_for(const scenario_directive& directive) {
        switch (directive.what) {
            case scenario_directive::kind::shows_notes:
                return notes_before(scenario_.steps_before + directive.index);
            case scenario_directive::kind::takes_step:
                return {line_of(directive.index)};
            case scenario_directive::kind::deviates:
                return {to_text(schedule_.deviations[directive.index]) +
                        (directive.index < outcome_.met.size() && !outcome_.met[directive.index]
                             ? " : NOT MET"
                             : "")};
            case scenario_directive::kind::shows_verdict:
                break;
        }
        return verdict_lines(outcome_);
    }

   private:
    /// Returns the notes since the previous call. After the last step, returns all that remain.
    std::vector<std::string> notes_before(std::size_t next_step) {
        const trace& events = outcome_.trace;
        const bool is_end = next_step >= std::min(responses_.size(), outcome_.step_starts.size());
        std::vector<std::string> lines;
        for (; next_event_ < events.events().size() &&
               (is_end || next_event_ < outcome_.step_starts[next_step]);
             ++next_event_) {
            const traced_event& event = events.events()[next_event_];
            if (event.kind != event_kind::note) continue;
            std::string text =
                scenario_.note_formats.empty()
                    ? event.node.name() + " " + events.message_text(event)
                    : note_text(scenario_.note_formats, events, event, scenario_.host_names);
            if (!text.empty()) lines.push_back(std::move(text));
        }
        if (lines.empty()) lines.emplace_back("NO NOTES");
        return lines;
    }
    [[nodiscard]] std::string line_of(std::size_t own_index) const {
        const std::size_t index = scenario_.steps_before + own_index;
        const step& current = schedule_.steps[own_index];
        const std::string line = to_text(current);
        if (index >= outcome_.steps_taken) return line + " : NOT REACHED";
        if (std::holds_alternative<check_step>(current)) {
            return line +
                   (outcome_.failed_check == index ? " : " + outcome_.violation->kind : " : OK");
        }
        if (!std::holds_alternative<command>(current)) return line;
        return line + " : " + (responses_[index] ? responses_[index]->shown : "NO RESPONSE");
    }

    const scenario& scenario_;
    std::size_t next_event_ = 0;
    const schedule& schedule_;
    const outcome& outcome_;
    std::vector<const operation*> responses_;
};

/// Escapes control characters and trims blanks, to match a line read from a file.
std::string printable(const std::string& line) {
    std::string text;
    for (const char byte : line) {
        if (byte == '\n') {
            text += "\\n";
        } else if (is_control(byte)) {
            text += hex_escape(byte);
        } else {
            text += byte;
        }
    }
    return std::string(trimmed(text));
}

bool has_verdict(const scenario& scenario) {
    return std::ranges::any_of(scenario.blocks, [](const scenario_block& block) {
        return std::ranges::count(block.directives, scenario_directive::kind::shows_verdict,
                                  &scenario_directive::what) != 0;
    });
}

std::optional<scenario_mismatch> compare(const scenario_block& block,
                                         const std::vector<std::string>& output) {
    const auto [expected, other] = std::ranges::mismatch(block.expected, output);
    if (expected == block.expected.end() && other == output.end()) return std::nullopt;
    const auto line =
        block.rule_line + 1 + static_cast<std::size_t>(expected - block.expected.begin());
    return scenario_mismatch{
        line, "- " + (expected == block.expected.end() ? "(nothing more)" : *expected) + "\n+ " +
                  (other == output.end() ? "(nothing more)" : *other)};
}

}  // namespace

std::string note_text(const std::vector<told_note>& formats, const trace& events,
                      const traced_event& note) {
    return note_text(formats, events, note, {});
}

std::string note_text(const std::vector<told_note>& formats, const trace& events,
                      const traced_event& note, const name_map& hosts) {
    const auto format = std::ranges::find(formats, note.type->hash, &told_note::type);
    const std::string text = format == formats.end() ? "" : format->in_words(events.payload(note));
    return text.empty() ? "" : host_name(hosts, note.node) + " " + masked_prose(text);
}

bool scenario::has_expectations() const {
    return std::ranges::any_of(blocks,
                               [](const scenario_block& each) { return each.rule_line != 0; });
}

result<scenario> parse_scenario(std::string_view text, std::string_view source,
                                const parse_bounds& bounds) {
    if (text.size() > bounds.bytes_max) {
        return fail(error_code::bad_input, std::string(source) + ":1:1: more than " +
                                               std::to_string(bounds.bytes_max) + " bytes");
    }
    scenario_reader reader(text);
    auto input = locate_schedule(reader.for_parser(), source, bounds);
    if (!input) return tl::unexpected(input.error());
    auto blocks = reader.blocks(*input, source);
    if (!blocks) return tl::unexpected(blocks.error());
    return scenario{.source = std::string(source),
                    .text = std::string(text),
                    .schedule = std::move(input->schedule),
                    .blocks = std::move(*blocks),
                    .app_line = input->app_line};
}

std::string schedule_text(std::string_view text) { return scenario_reader(text).for_parser(); }

std::vector<std::vector<std::string>> shown(const scenario& scenario, const outcome& trial) {
    directive_printer printer(scenario, trial);
    std::vector<std::vector<std::string>> outputs;
    for (const scenario_block& block : scenario.blocks) {
        std::vector<std::string>& lines = outputs.emplace_back();
        for (const scenario_directive& each : block.directives) {
            for (const std::string& line : printer.lines_for(each))
                lines.push_back(printable(line));
        }
    }
    return outputs;
}

std::optional<scenario_mismatch> mismatch(const scenario& scenario, const outcome& trial) {
    const auto outputs = shown(scenario, trial);
    for (std::size_t index = 0; index < scenario.blocks.size(); ++index) {
        if (scenario.blocks[index].rule_line == 0) continue;
        if (auto difference = compare(scenario.blocks[index], outputs[index])) return difference;
    }
    if (trial.verdict == verdict::holds || has_verdict(scenario)) return std::nullopt;
    const auto lines = static_cast<std::size_t>(std::ranges::count(scenario.text, '\n'));
    return scenario_mismatch{lines, "- holds (the default without `verdict`)\n+ " +
                                        joined(verdict_lines(trial), "\n+ ")};
}

std::string rewritten(const scenario& scenario, const outcome& trial) {
    const auto outputs = shown(scenario, trial);
    const auto lines = lines_of(scenario.text);
    std::string text;
    std::size_t cursor = 0;  // lines
    const auto copy_to = [&](std::size_t end) {
        for (; cursor < std::min(end, lines.size()); ++cursor)
            text.append(lines[cursor]).append("\n");
    };
    const auto put = [&](const std::vector<std::string>& output) {
        text.append(rule).append("\n");
        for (const std::string& each : output) text.append(each).append("\n");
    };
    for (std::size_t index = 0; index < scenario.blocks.size(); ++index) {
        const scenario_block& block = scenario.blocks[index];
        if (block.rule_line != 0) {
            copy_to(block.rule_line - 1);
            put(outputs[index]);
            cursor = block.rule_line + block.expected.size();
        } else if (!block.directives.empty()) {
            copy_to(lines.size());
            put(outputs[index]);
        }
    }
    copy_to(lines.size());
    if (trial.verdict == verdict::holds || has_verdict(scenario)) return text;
    if (!text.ends_with("\n\n")) text += "\n";
    text.append(verdict_word).append("\n");
    auto ending = verdict_lines(trial);
    for (std::string& line : ending) line = printable(line);
    put(ending);
    return text;
}

}  // namespace partita
