#include <partita/options/schedule_source.hpp>

#include <sstream>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/codec.hpp>

#include <partita/options/files.hpp>
#include <partita/options/site_check.hpp>
#include <partita/report/failure.hpp>

namespace partita::cli {
namespace {

namespace fs = std::filesystem;

bool is_json(std::string_view text) {
    const std::size_t begin = text.find_first_not_of(" \t\r\n");
    return begin != std::string_view::npos && text[begin] == '{';
}

/// Returns the column of the word that the error quotes, or else of the first word.
std::size_t column_of(std::string_view line, const std::string& message) {
    const std::size_t prefix_end = message.find("': ");
    const std::size_t open =
        message.find('\'', prefix_end == std::string::npos ? 0 : prefix_end + 3);
    const std::size_t close = message.find('\'', open + 1);
    std::size_t offset = std::string_view::npos;
    if (open != std::string::npos && close != std::string::npos) {
        offset = line.find(message.substr(open + 1, close - open - 1));
    }
    if (offset == std::string_view::npos) offset = line.find_first_not_of(" \t");
    return offset == std::string_view::npos ? 1 : offset + 1;
}

[[noreturn]] void refuse(const fs::path& file, const std::string& text, std::size_t number,
                         const std::string& message) {
    std::istringstream lines(text);
    std::string line;
    for (std::size_t index = 0; index < number; ++index) std::getline(lines, line);
    throw failure(file.string() + ":" + std::to_string(number) + ":" +
                  std::to_string(column_of(line, message)) + ": " + message);
}

/// Checks each part of a schedule alone; throws with its line.
void check_parts(const application& application, const fs::path& file, const std::string& text,
                 const located_schedule& read) {
    const auto alone = [&](const schedule& part, std::size_t line) {
        auto checked = check_schedule(application, part);
        if (checked) checked = check_nodes(application, part);
        if (!checked) refuse(file, text, line, checked.error().message);
    };
    for (std::size_t index = 0; index < read.step_lines.size(); ++index) {
        alone({read.schedule.application, {read.schedule.steps[index]}, {}},
              read.step_lines[index]);
    }
    for (std::size_t index = 0; index < read.deviation_lines.size(); ++index) {
        alone({read.schedule.application, {}, {read.schedule.deviations[index]}},
              read.deviation_lines[index]);
    }
}

std::size_t app_line_in(const std::string& text) {
    std::istringstream lines(text);
    std::string line;
    for (std::size_t number = 1; std::getline(lines, line); ++number) {
        if (line.starts_with("app ")) return number;
    }
    return 1;
}

}  // namespace

stored_schedule read_schedule(const fs::path& file) {
    const std::string text = read_text_file(file).text;
    stored_schedule read;
    read.name = file.string();
    if (is_json(text)) {
        read.schedule = need(parse_schedule_json(text, read.name));
    } else if (text.starts_with("# id:")) {
        read.finding = need(parse_counterexample(text, read.name));
        read.schedule = read.finding->schedule;
    } else {
        read.story = need(parse_scenario(text, read.name));
        read.schedule = read.story->schedule;
    }
    return read;
}

stored_schedule find_schedule(const std::string& id_or_file, const std::string& corpus_file) {
    if (is_file(id_or_file)) return read_schedule(id_or_file);
    const bool is_id = id_or_file.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
    if (!is_id)
        throw failure(id_or_file +
                      ": no such file; expected the id of a counterexample, or a schedule file");
    const corpus store = need(corpus::open(corpus_file, corpus::access::read));
    stored_schedule found;
    found.finding = need(store.find(id_or_file));
    found.schedule = found.finding->schedule;
    found.name = id_or_file;
    found.in_corpus = true;
    return found;
}

const application& application_of(const session& invocation, const fs::path& file,
                                  const schedule& input) {
    const auto found = find_application(invocation, input.application.name);
    if (found) return **found;
    const std::string text = read_text_file(file).text;
    if (is_json(text)) throw failure(file.string() + ": " + found.error().message);
    refuse(file, text, app_line_in(text), found.error().message);
}

static bool lacks_steps(const application& application, const stored_schedule& read) {
    return !read.finding && read.schedule.steps.empty() && !application.workload.empty();
}

schedule meant_by(const application& application, const stored_schedule& read) {
    schedule result = read.schedule;
    if (lacks_steps(application, read))
        result.steps = undisturbed(application, result.application.parameters).steps;
    return result;
}

std::string note_on_steps(const application& application, const stored_schedule& read) {
    if (!lacks_steps(application, read)) return {};
    return read.name + " has no steps: the usual workload of " + application.name + " runs\n";
}

void check_file(const application& application, const fs::path& file, const schedule& whole) {
    const auto checked = check_input(application, whole);
    if (checked) return;
    // The file is well-formed, so look for the line that causes the error.
    const std::string text = read_text_file(file).text;
    if (is_json(text)) throw failure(file.string() + ": " + checked.error().message);
    if (!settings_of(application, whole.application)) {
        refuse(file, text, app_line_in(text), checked.error().message);
    }
    if (const auto read = locate_schedule(schedule_text(text))) {
        check_parts(application, file, text, *read);
        for (std::size_t index = 0; index < read->step_lines.size(); ++index) {
            const auto* const request = std::get_if<command>(&read->schedule.steps[index]);
            if (request &&
                checked.error().message.starts_with(
                    "'" + to_text(command{request->node, request->name, request->arguments}) +
                    "':"))
                refuse(file, text, read->step_lines[index], checked.error().message);
        }
    }
    throw failure(file.string() + ": " + checked.error().message);
}

}  // namespace partita::cli
