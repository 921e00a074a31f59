#include <cli/options/trial_options.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <partita/runtime/computer.hpp>
#include <partita/runtime/progress.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/host_names.hpp>

#include <cli/report/failure.hpp>
#include <engine/replaying/application_files.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <engine/replaying/site_check.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/delays.hpp>

namespace partita::cli {
namespace {

/// A parameter set by a flag.
struct setting {
    std::string flag;
    std::string argument;  ///< of the flag
    std::string name;
    std::string value;
};

std::vector<setting> settings_in(const trial_options& options) {
    std::vector<setting> all;
    const auto add = [&](const char* flag, const char* name,
                         const std::optional<std::string>& value) {
        if (value) all.push_back({flag, *value, name, *value});
    };
    add("--nodes", "nodes", options.nodes);
    add("--variant", "variant", options.variant);
    add("--latency", "latency", options.latency);
    add("--world-seed", "seed", options.world_seed);
    add("--delay-max", "delay-max", options.delay_max);
    for (const std::string& each : options.set) {
        const std::size_t sign = each.find('=');
        if (sign == 0 || sign == std::string::npos) {
            throw failure("--set " + each + ": expected NAME=VALUE");
        }
        all.push_back({"--set", each, each.substr(0, sign), each.substr(sign + 1)});
    }
    return all;
}

/// Adds what `no-excuse=all` implies. A later option overrides that.
std::vector<setting> settings_for(const application& app, const trial_options& options) {
    std::vector<setting> all;
    for (const setting& each : settings_in(options)) {
        all.push_back(each);
        for (const auto& [name, value] : implied_by(app, each.name, each.value)) {
            if (!options.delay_max || name != "delay-max")
                all.push_back({each.flag, each.argument, name, value});
        }
    }
    return all;
}

void apply(const application& application, const setting& each, application_reference& reference) {
    const auto checked = settings_of(application, {application.name, {{each.name, each.value}}});
    if (!checked) throw failure(each.flag + " " + each.argument + ": " + checked.error().message);
    reference.parameters[each.name] = each.value;
}

/// Removes parameters with default values so that equal trials get equal schedules and ids. Keeps
/// the node count, on which every label depends, and what the user has set if it could change: the
/// seed, which a search varies, and the parameters of a file, whose defaults can be edited.
void normalise(const application& application, const std::vector<setting>& flags,
               application_reference& reference) {
    const settings usual = value_or_throw(settings_of(application, {application.name, {}}));
    std::erase_if(reference.parameters, [&](const auto& each) {
        const bool is_kept = (application.file || each.first == "seed") &&
                             std::ranges::count(flags, each.first, &setting::name) != 0;
        return each.first != "nodes" && !is_kept && usual.value(each.first) == each.second;
    });
    reference.parameters.emplace("nodes", usual.value("nodes"));
}

/// Applies --with. Returns true if its commands replace the existing steps.
/// A scenario with expectations keeps its steps, and commands come after them.
bool add_lines(const trial_options& options, schedule& base, std::optional<scenario>& story) {
    std::string text = "app " + base.application.name + "\n";
    for (const std::string& line : options.lines) {
        const auto alone = parse_schedule("app " + base.application.name + "\n" + line, "--with");
        if (!alone) {
            // Line 1 is not the user's.
            constexpr std::string_view place = "--with:2:";
            std::string message = alone.error().message;
            if (message.starts_with(place)) message.replace(0, place.size(), "column ");
            throw failure("--with '" + line + "': " + message);
        }
        text += line + "\n";
    }
    const schedule added = value_or_throw(parse_schedule(text, "--with"));
    const bool has_commands = std::ranges::any_of(added.steps, [](const step& each) {
        return std::holds_alternative<command>(each) || std::holds_alternative<check_step>(each);
    });
    // Faults and waits alone precede the default workload; commands replace it.
    const bool appends = has_commands && story && story->has_expectations();
    if (has_commands && !appends) base.steps.clear();
    base.steps.insert(appends ? base.steps.end() : base.steps.begin(), added.steps.begin(),
                      added.steps.end());
    base.deviations.insert(base.deviations.end(), added.deviations.begin(), added.deviations.end());
    if (story && !appends) story->steps_before = added.steps.size();
    return has_commands && !appends;
}

/// Returns the file that the options select for an application that needs one, if they do.
std::optional<std::string> file_for(const application& app, const trial_options& options) {
    std::optional<std::string> file;
    if (app.file) file = options.target;
    for (const setting& each : settings_in(options)) {
        if (each.name == app.file_parameter) file = each.value;
    }
    return file;
}

/// Returns the application that the options select, loaded from its file if it has one. `named` is
/// that of the target; null if the target is the schedule.
const application& select_application(const session& invocation, const trial_options& options,
                                      const application* named,
                                      std::optional<stored_schedule>& read) {
    if (read && (named == nullptr || named->name == read->schedule.application.name)) {
        const auto blank = find_application(invocation, read->schedule.application.name);
        if (named == nullptr && blank) named = *blank;
        return application_of(invocation, *read,
                              named != nullptr ? file_for(*named, options) : std::nullopt);
    }
    if (named->file_parameter.empty()) return *named;
    const auto file = file_for(*named, options);
    if (!file)
        throw failure("'" + named->name + "' needs a " + named->file_parameter +
                      " file: name the file instead");
    const application& blank = *value_or_throw(find_application(invocation, named->name));
    return *value_or_throw(load_application(invocation, blank, *file));
}

std::vector<std::string> words_for(const trial_options& options,
                                   const std::optional<std::string>& file) {
    if (file && !can_be_read_again(*file)) return {};
    std::vector<std::string> words{options.target};
    for (const setting& each : settings_in(options)) {
        // `run` lacks this option, and no trial depends on it.
        if (each.flag != "--delay-max") words.insert(words.end(), {each.flag, each.argument});
    }
    if (file && *file != options.target) words.insert(words.end(), {"--schedule", *file});
    for (const std::string& each : options.lines) words.insert(words.end(), {"--with", each});
    if (options.property) words.insert(words.end(), {"--property", *options.property});
    return words;
}

/// By its content, because a schedule may have any permissions.
bool is_executable(const std::string& file) {
    constexpr std::size_t start_bytes = 256;
    if (!std::filesystem::is_regular_file(file)) return false;  // a pipe can be read only once
    std::string start(start_bytes, '\0');
    std::ifstream(file, std::ios::binary).read(start.data(), std::ssize(start));
    // A schedule can begin with `#!` too, which is a comment there.
    return start.starts_with("\177ELF") ||
           (start.starts_with("#!/") && start.find("partita") == std::string::npos);
}

}  // namespace

std::map<std::string, std::string> implied_by(const application& app, std::string_view name,
                                              std::string_view value) {
    std::map<std::string, std::string> all;
    if (!refuses_all_excuses(name, value) || app.host_names.empty()) return all;
    for (const auto& [other, strictest] : strictest_parameters) {
        if (settings_of(app, {app.name, {{other, strictest}}})) all.emplace(other, strictest);
    }
    return all;
}

bool is_unaltered(const trial_options& options) {
    return settings_in(options).empty() && options.lines.empty() && !options.property;
}

void declare(declaration& parser, trial_options& options) {
    parser.path(
        {options.files ? "TARGET" : "APP", "",
         options.files
             ? "An application (see list), a cluster, Compose or schedule file, or -- PROGRAM ARGS"
             : "An application (see list), a cluster or Compose file, or -- PROGRAM ARGS",
         true},
        options.target);
    parser.word({"--nodes", "N", "Number of nodes, n1 to nN"}, options.nodes);
    parser.words({"--set", "NAME=VALUE", "A parameter of the application; may be repeated"},
                 options.set);
    parser.word({"--variant", "V", "Short for --set variant=V"}, options.variant);
    parser.word({"--latency", "MODEL",
                 "Per link: 1ms, uniform:1ms..5ms, exponential:1ms+4ms, pareto:1ms*1.5..10s"},
                options.latency);
    parser.word({"--world-seed", "S", "Random seed of the simulated world"}, options.world_seed);
    parser.word({"--schedule", "FILE", "Use the workload and faults in FILE"}, options.file);
    parser.words({"--with", "LINE",
                  "A line of a schedule, such as 'omit n1 -> n2 commit #1'; may be repeated"},
                 options.lines);
    parser.word({"--property", "NAME", "Check this property only"}, options.property);
}

int exit_code_of_run(const subject& target, const outcome& result) {
    if (!target.has_expectations()) return exit_code_of(result.verdict);
    return mismatch(*target.story, result) ? exit_code::violated : exit_code::holds;
}

subject subject_of(const session& invocation, const trial_options& options) {
    std::optional<std::string> file = options.file;
    const application* const described = application_in_file(invocation, options.target);
    const bool is_application =
        described != nullptr || find_application(invocation, options.target);
    const bool names_file = !is_application && is_file(options.target);
    if (names_file && is_executable(options.target) && find_application(invocation, "program")) {
        throw failure(options.target + " is a program; write -- before it, after all options: -- " +
                      legible_command({options.target}));
    }
    if (names_file && options.files) file = options.target;
    std::optional<stored_schedule> read;
    if (file) read = read_schedule(*file);
    if (!is_application && !names_file && options.target.find_first_of("/.") != std::string::npos)
        throw failure(options.target + ": no such file");
    if (names_file && !options.files) {
        throw failure(options.target + " is a file, not an application; use APP --schedule " +
                      options.target);
    }
    const application* named = described;
    if (named == nullptr && !names_file)
        named = value_or_throw(find_application(invocation, options.target));
    const application& app = select_application(invocation, options, named, read);
    subject target{app, {{app.name, {}}, {}, {}}, words_for(options, file)};
    if (read) {
        check_file(target.app, *read);
        target.base = effective_schedule(target.app, *read);
        target.note = note_on_steps(target.app, *read);
        for (const std::string& each : read->notices) target.note += wrapped(each);
        target.story = std::move(read->story);
    } else if (described != nullptr) {
        target.base.application.parameters[app.file_parameter] = options.target;
    }
    if (!read)
        target.base.application.parameters.insert(app.new_defaults.begin(), app.new_defaults.end());
    application unchecked = app;  // check_settings needs all parameters together
    unchecked.check_settings = nullptr;
    const std::vector<setting> flags = settings_for(unchecked, options);
    for (const setting& each : flags) apply(unchecked, each, target.base.application);
    if (!read)
        target.base.steps = undisturbed(target.app, target.base.application.parameters).steps;
    target.replaces_workload = add_lines(options, target.base, target.story);
    target.base = with_node_ids(app.host_names, std::move(target.base));
    normalise(unchecked, flags, target.base.application);
    value_or_throw(check_schedule(target.app, target.base));
    value_or_throw(options.lines.empty() ? check_nodes(target.app, target.base)
                                         : check_input(target.app, target.base));
    fix_date(target.app, target.base);
    target.has_schedule = read || !options.lines.empty();
    target.has_usual_workload =
        !target.replaces_workload && (!read || read->schedule.steps.empty());
    target.property = options.property;
    if (options.property) target.app = value_or_throw(focused(target.app, *options.property));
    return target;
}

void declare(declaration& parser, worker_options& options, bool with_jobs) {
    static const std::uint64_t processors = partita::detail::usable_processors();
    options.jobs = std::min<std::uint64_t>(processors, jobs_limit);
    if (with_jobs) {
        parser.number(
            {"--jobs", "J",
             "Worker processes, 1 to 256 (default: one per processor); does not affect results"},
            {1, jobs_limit}, options.jobs);
    }
    parser.duration(
        {"--watchdog", "DURATION", "Processor time after which a handler hangs (default: 10s)"},
        {1ms, 24h}, options.watchdog);
}

isolation_options isolation_of(const worker_options& options) {
    isolation_options isolation;
    isolation.jobs = options.jobs;
    if (options.watchdog) {
        isolation.watchdog = std::chrono::ceil<std::chrono::milliseconds>(*options.watchdog);
        program_hang_time = isolation.watchdog;
    }
    return isolation;
}

void declare_delay_max(declaration& parser, std::optional<std::string>& target) {
    parser.word({"--delay-max", "DURATION",
                 "A failure of programs that needs a longer delay is only listed, as sensitive to "
                 "time. auto: " +
                     to_text(delay_max_usual) +
                     ", plus two time slices of an interpreter (default: auto for a single "
                     "program, otherwise off)"},
                target);
}

void declare_all_events(declaration& parser, bool& target) {
    parser.toggle(
        "--all",
        "Also show node-local events, runtime messages and events after the verdict was certain",
        target);
}

void declare_progress(declaration& parser, std::string& target) {
    target = progress_line_form;
    parser.choice({"--progress", "FORM",
                   "Progress on standard error: line (default; rare unless on a terminal) or json"},
                  {progress_line_form, progress_json_form}, target);
}

void declare_corpus(declaration& parser, std::string& target) {
    target = corpus_usual;
    parser.word({"--corpus", "FILE", "The store of counterexamples (default: partita.db)"}, target);
}

}  // namespace partita::cli
