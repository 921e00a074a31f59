#include <engine/replaying/schedule_source.hpp>

#include <algorithm>
#include <sstream>

#include <partita/checkers/history_codec.hpp>
#include <partita/corpus/located_counterexample.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/host_names.hpp>

#include <engine/replaying/application_files.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/site_check.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <engine/replaying/stored_secrets.hpp>
#include <engine/wording/failure.hpp>

namespace partita::engine {
namespace {

namespace fs = std::filesystem;

bool is_history(std::string_view text) {
    const auto operations = parse_history(text, "", {.form = form_of(text)});
    return operations && !operations->empty();
}

bool is_json(std::string_view text) {
    const std::size_t begin = text.find_first_not_of(" \t\r\n");
    return begin != std::string_view::npos && text[begin] == '{';
}

/// Returns the line of the part that an error names, or else the `app` line.
std::size_t line_in(const scenario& story, const error& cause) {
    using kind = scenario_directive::kind;
    if (cause.part == schedule_part::app_line) return story.app_line;
    const kind wanted = cause.part == schedule_part::steps ? kind::takes_step : kind::deviates;
    for (const scenario_block& block : story.blocks) {
        for (const scenario_directive& each : block.directives)
            if (each.what == wanted && each.index == cause.index) return each.line;
    }
    return story.app_line;
}

/// The same for an exported counterexample, whose deviations were sorted after parsing.
std::size_t line_in_export(const stored_schedule& read, const error& cause) {
    const located_schedule& file = read.exported;
    if (cause.part == schedule_part::app_line) return file.app_line;
    if (cause.part == schedule_part::steps) return file.step_lines.at(cause.index);
    const auto& deviations = file.schedule.deviations;
    const auto it = std::ranges::find(deviations, read.schedule.deviations.at(cause.index));
    return file.deviation_lines.at(static_cast<std::size_t>(it - deviations.begin()));
}

/// Returns the offset of `word`, or else of the line's first word. Prefers a match at the start of
/// a word: `des=` is also the end of `nodes=`.
std::size_t offset_of(const std::string& word, std::string line) {
    std::ranges::replace(line, '\t', ' ');
    if (word.empty() || line.find(word) == std::string::npos) return line.find_first_not_of(' ');
    const std::size_t offset = (" " + line).find(" " + word);
    return offset != std::string::npos ? offset : line.find(word);
}

/// Throws failure with the position of the offending word.
[[noreturn]] void refuse(const stored_schedule& read, const error& cause) {
    if (cause.part == schedule_part::none || read.text.empty() || is_json(read.text))
        throw failure(read.name + ": " + cause.message);
    const std::size_t number =
        read.story ? line_in(*read.story, cause) : line_in_export(read, cause);
    std::istringstream lines(read.text);
    std::string line;
    for (std::size_t index = 0; index < number; ++index) std::getline(lines, line);
    throw failure(read.name + ":" + std::to_string(number) + ":" +
                  std::to_string(offset_of(cause.word, line) + 1) + ": " + cause.message);
}

/// Returns the text that the application's file had when the counterexample was stored, or null.
const std::string* stored_text(const stored_schedule& read, const application& app) {
    if (!read.finding) return nullptr;
    const auto input = read.finding->inputs.find(app.file_parameter);
    return input == read.finding->inputs.end() ? nullptr : &input->second;
}

/// Looks next to the schedule first, and then in the working directory. Of two files, a
/// counterexample takes the one with the stored text. But the path of an export leads up from its
/// directory, and from the working directory it would leave the project.
std::string locate_file(const stored_schedule& read, const application& blank,
                        const std::string& path) {
    const std::string near = path_within(read.directory, path);
    if (!is_file(path)) return near;
    if (!is_file(near)) return path;
    if (path.starts_with("../")) return near;
    const std::string* const text = stored_text(read, blank);
    return text != nullptr && !has_description(blank, near, *text) &&
                   has_description(blank, path, *text)
               ? path
               : near;
}

result<const application*> load_for(const catalog& systems, stored_schedule& read,
                                    const application& blank,
                                    const std::optional<std::string>& file) {
    auto& parameters = read.schedule.application.parameters;
    const std::string& key = blank.file_parameter;
    if (file) {
        parameters.erase("nodes");
        parameters[key] = *file;
    } else if (parameters.contains(key)) {
        parameters[key] = locate_file(read, blank, parameters[key]);
    } else if (is_file(read.name) && load_application(systems, blank, read.name)) {
        // It is that file itself, and stands for a trial without faults.
        parameters = {{key, read.name}};
        read.schedule.steps.clear();
        read.schedule.deviations.clear();
        read.story.reset();
    } else {
        return fail(error_code::bad_input,
                    "'" + blank.name + "' needs a " + key + " file: expected " + key + "=FILE");
    }
    const std::string subject = "the " + key + " file " + parameters[key];
    const std::string* const text = stored_text(read, blank);
    const std::string hint =
        "; the counterexample has the stored text in its lines `# input " + key + "`";
    if (text != nullptr && !is_file(parameters[key]))
        return fail(error_code::not_found, subject + " is missing" + hint);
    const auto app = read.finding ? load_with_mistakes(systems, blank, parameters[key])
                                  : load_application(systems, blank, parameters[key]);
    if (app && text != nullptr && !is_same_description(*(*app)->file, *text))
        read.notices.push_back(subject + " has changed" + hint);
    return app;
}

}  // namespace

bool is_recording(std::string_view text) {
    constexpr std::string_view key = "\"partita_recording\"";
    constexpr std::string_view blanks = " \t\r\n";
    const std::size_t begin = text.find_first_not_of(blanks);
    const std::size_t offset = text.find(key);
    if (begin == std::string_view::npos || text[begin] != '{') return false;
    if (offset == std::string_view::npos) return false;
    const std::size_t next = text.find_first_not_of(blanks, offset + key.size());
    // It must be a key: a schedule may contain the same word.
    return next == std::string_view::npos || text[next] == ':';
}

stored_schedule as_stored(const counterexample& finding, std::string name,
                          const fs::path& corpus_file) {
    return {.schedule = finding.schedule,
            .finding = finding,
            .story = {},
            .name = std::move(name),
            .directory = corpus_file.parent_path(),
            .collection = corpus_file};
}

stored_schedule read_schedule(const fs::path& file) {
    stored_schedule read;
    read.text = read_text_file(file).text;
    read.name = file.string();
    if (can_be_read_again(read.name)) {
        read.directory = file.parent_path();
        read.collection = read.directory.empty() ? "." : read.directory;
    }
    if (is_json(read.text)) {
        if (is_recording(read.text))
            throw failure(
                read.name +
                ": a recording, expected a schedule; replay and why read one from a file");
        auto parsed = parse_schedule_json(read.text, read.name);
        if (!parsed && is_history(read.text))
            throw failure(read.name + ": a history, expected a schedule; use `check --model`");
        read.schedule = value_or_throw(std::move(parsed));
    } else if (read.text.starts_with("# id:")) {
        auto [finding, exported] = value_or_throw(locate_counterexample(read.text, read.name));
        read.finding = std::move(finding);
        read.exported = std::move(exported);
        read.schedule = read.finding->schedule;
    } else {
        read.story = value_or_throw(parse_scenario(read.text, read.name));
        read.schedule = read.story->schedule;
    }
    return read;
}

std::vector<stored_schedule> read_schedules(const fs::path& path) {
    std::vector<stored_schedule> all;
    if (fs::is_directory(path)) {
        for (const fs::path& file : schedule_files_in(path)) all.push_back(read_schedule(file));
        return all;
    }
    const corpus store = value_or_throw(corpus::open(path, corpus::access::read));
    for (const counterexample& each : value_or_throw(store.list()))
        all.push_back(as_stored(each, each.id, path));
    return all;
}

stored_schedule find_schedule(const std::string& id_or_file, const std::string& corpus_file) {
    if (is_file(id_or_file)) return read_schedule(id_or_file);
    const bool is_id = id_or_file.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
    if (!is_id)
        throw failure(id_or_file +
                      ": no such file; expected the id of a counterexample, or a schedule file");
    const corpus store = value_or_throw(corpus::open(corpus_file, corpus::access::read));
    return as_stored(value_or_throw(store.find(id_or_file)), id_or_file, corpus_file);
}

result<void> resolve(const catalog& systems, stored_schedule& read,
                     const std::optional<std::string>& file) {
    if (read.app != nullptr) return {};
    auto app = find_application(systems, read.schedule.application.name);
    if (!app && read.finding)
        app.error().message += "; if it is your own, run its executable instead";
    if (app && (*app)->load) app = load_for(systems, read, **app, file);
    if (!app) return tl::unexpected(app.error());
    read.app = *app;
    restore_secrets(*read.app, read);
    read.schedule = with_node_ids(read.app->host_names, std::move(read.schedule));
    fix_date(*read.app, read.schedule);
    if (read.story) {
        read.story->note_formats = read.app->told;
        read.story->host_names = read.app->host_names;
    }
    return {};
}

const application& application_of(const catalog& systems, stored_schedule& read,
                                  const std::optional<std::string>& file) {
    if (const auto status = resolve(systems, read, file); !status)
        refuse(read, fail_in(schedule_part::app_line, 0, status.error()).value());
    return *read.app;
}

static bool lacks_steps(const application& application, const stored_schedule& read) {
    return !read.finding && read.schedule.steps.empty() && !application.workload.empty();
}

counterexample with_schedule(const counterexample& finding, schedule input) {
    counterexample entry = make_counterexample(std::move(input), finding.verdict, finding.violation,
                                               finding.trace_hash, finding.provenance);
    entry.status = finding.status;
    entry.inputs = finding.inputs;
    return entry;
}

std::optional<stored_schedule> moved_to(const catalog& systems, stored_schedule read,
                                        const fs::path& directory) {
    stored_schedule copy = read;
    copy.directory = directory;
    if (!resolve(systems, read) || !read.app->file) return std::nullopt;
    // The copy must find the file from its own directory: the working directory will change.
    const std::string& key = read.app->file_parameter;
    const std::string near = path_within(directory, copy.schedule.application.parameters[key]);
    if (resolve(systems, copy) && copy.app == read.app &&
        copy.schedule.application.parameters[key] == near)
        return std::nullopt;
    std::string& path = read.schedule.application.parameters[key];
    path = path_from(directory, path);
    read.directory = directory;
    if (read.finding)
        read.finding =
            without_former_secrets(*read.app, with_schedule(*read.finding, read.schedule));
    read.text = masked(to_text(effective_schedule(*read.app, read)));
    return read;
}

schedule effective_schedule(const application& application, const stored_schedule& read) {
    schedule result = read.schedule;
    if (lacks_steps(application, read))
        result.steps = undisturbed(application, result.application.parameters).steps;
    return result;
}

std::string note_on_steps(const application& application, const stored_schedule& read) {
    if (!lacks_steps(application, read)) return {};
    return read.name + " has no steps: the default workload of " + application.name + " runs\n";
}

void check_file(const application& application, const stored_schedule& read) {
    if (const auto checked = check_input(application, read.schedule); !checked)
        refuse(read, checked.error());
}

std::vector<counterexample> readable_entries(const corpus& store, std::size_t* damaged) {
    std::vector<error> errors;
    std::vector<counterexample> all = value_or_throw(store.list(&errors));
    for (const error& each : errors) warn(each.message + " (skipped)");
    if (damaged != nullptr) *damaged = errors.size();
    return all;
}

}  // namespace partita::engine
