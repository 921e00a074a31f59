// `mvn test`, with JUnit. Maven builds the tests, and Surefire then starts a script in place of
// `java`, which keeps its settings. A trial runs those tests without Maven.

#include <algorithm>
#include <cstdlib>
#include <map>

#include <entrances/suites/runners/listing.hpp>
#include <entrances/suites/runners/plugin.hpp>
#include <entrances/suites/runners/test_machine.hpp>
#include <partita/text/failure.hpp>
#include <partita/text/files.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/json.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::engine::suites {
namespace {

namespace fs = std::filesystem;

/// The last words are a directory, a name for dumps, and one or two files in that directory.
constexpr const char* java_keeper = R"sh(#!/bin/sh
kept=$(mktemp -d "$PARTITA_KEPT/XXXXXX")
pwd -P >"$kept/directory"
cat "/proc/$$/environ" >"$kept/variables"
while [ $# -gt 0 ]; do
    case $1 in -jar | @* | *.ForkedBooter) break ;; esac
    printf '%s\n' "$1"
    shift
done >"$kept/options"
while [ $# -gt 0 ] && [ ! -d "$1" ]; do shift; done
cp "$1/$3" "$kept/settings"
if [ $# -gt 3 ]; then cp "$1/$4" "$kept/system"; else : >"$kept/system"; fi
)sh";

/// The lines of a file of java.util.Properties, by their keys. Both keep their escapes.
std::map<std::string, std::string> properties_in(const fs::path& file) {
    std::map<std::string, std::string> properties;
    for (const std::string& each : lines_in(read_file(file))) {
        const std::size_t sign = each.find('=');
        if (!each.starts_with('#') && sign != std::string::npos)
            properties.emplace(each.substr(0, sign), each.substr(sign + 1));
    }
    return properties;
}

/// Paths have only characters of the first plane.
std::string unescaped_property(const std::string& value) {
    std::string quoted = "\"";
    for (std::size_t index = 0; index < value.size(); ++index) {
        const bool is_escape = value[index] == '\\' && index + 1 < value.size();
        if (is_escape && value[index + 1] != 'u' && value[index + 1] != '\\') continue;
        if (value[index] == '"') quoted += '\\';
        quoted += value[index];
        if (is_escape) quoted += value[++index];
    }
    return value_or_throw(read_json(quoted + '"', "Surefire's settings", json_bounds{},
                                    [](const json_reader& it) { return it.text(); }));
}

/// Surefire adds the launcher of JUnit to its own class path, if the project lacks it.
word_list class_path_in(const std::map<std::string, std::string>& settings) {
    word_list entries;
    for (const std::string prefix : {"classPathUrl.", "surefireClassPathUrl."}) {
        for (int index = 0; settings.contains(prefix + std::to_string(index)); ++index) {
            const std::string entry =
                unescaped_property(settings.at(prefix + std::to_string(index)));
            if (prefix == "classPathUrl." || file_name_of(entry).starts_with("junit-"))
                entries.push_back(entry);
        }
    }
    return entries;
}

bool begins_with_any(const std::string& key, std::string_view prefixes) {
    return std::ranges::any_of(words_in(std::string(prefixes)),
                               [&](const std::string& it) { return key.starts_with(it); });
}

/// The beginnings of the keys that the plug-in reads.
constexpr std::string_view plugin_keys =
    "tc. requestedTest groups excludegroups rerunFailingTestsCount configurationParameters "
    "includejunit5engines excludejunit5engines junit.vintage.execution. listener";
/// The same for those that this file reads, that Surefire has applied to `tc.`, that concern only
/// its own processes and reports, or that have no effect without `parallel`.
constexpr std::string_view settled_keys =
    "classPathUrl. surefireClassPathUrl. enableAssertions runOrder runStatisticsFile forkTestSet "
    "includes excludes specificTest junit.includes. junit.excludes. testClassesDirectory "
    "testSuiteDefinition failIfNoTests failFastCount preferTestsFromInStream pluginPid forkN "
    "processChecker shutdown systemExitTimeout mainCliOptions useManifestOnlyJar "
    "useSystemClassLoader childDelegation reportsDirectory isTrimStackTrace stackTrace "
    "enableouterrelements enableproperties testFwJar testng. junit.vintage.engine.detected "
    "threadcount perCoreThreadCount useUnlimitedThreads paralleloptimization paralleltimeout";

/// The keys of those that are set and have no effect in a trial. That includes unknown ones.
word_list ignored_settings_in(const std::map<std::string, std::string>& settings) {
    const std::string provider_key = "providerConfiguration";
    const std::string provider = settings.contains(provider_key) ? settings.at(provider_key) : "";
    const word_list unset{"", "0", "false", "none"};
    word_list ignored;
    for (const auto& [key, value] : settings) {
        // Surefire does not pass `parallel` on to JUnit 5.
        const bool is_settled =
            (key == provider_key && provider.find(".junit") != std::string::npos) ||
            (key == "parallel" && provider.ends_with("JUnitPlatformProvider")) ||
            begins_with_any(key, plugin_keys) || begins_with_any(key, settled_keys);
        if (!is_settled && std::ranges::count(unset, value) == 0) ignored.push_back(key);
    }
    return ignored;
}

word_list variables_of(const fs::path& module) { return variables_added(module / "variables", {}); }

/// Those that the plug-in reads, and the system properties. They are the same in each build.
std::string settings_for_plugin(const fs::path& module) {
    std::string text;
    for (const auto& [key, value] : properties_in(module / "settings")) {
        if (begins_with_any(key, plugin_keys))
            text.append(key).append("=").append(value).append("\n");
    }
    for (const auto& [key, value] : properties_in(module / "system")) {
        if (key != "user.dir" && key != "jvm" && key != "surefire.forkNumber")
            text.append("system.")
                .append(key)
                .append("=")
                .append(with_simulated_paths(value))
                .append("\n");
    }
    return text;
}

/// Equal for the JVMs of one execution.
std::string description_of(const fs::path& module) {
    std::map<std::string, std::string> settings = properties_in(module / "settings");
    return settings_for_plugin(module) +
           joined(variables_of(module) + ignored_settings_in(settings)) +
           settings["enableAssertions"] + read_file(module / "options");
}

std::string java_tool(const std::string& name) {
    const char* const home = std::getenv("JAVA_HOME");
    const auto tool =
        find_program(home != nullptr && *home != '\0' ? home + ("/bin/" + name) : name);
    if (!tool) throw failure("no program " + shown(name));
    return absolute(*tool);
}

word_list surefire_order(std::uint32_t order) {
    return {order == 2 ? "-Dsurefire.runOrder=reversealphabetical"
                       : "-Dsurefire.runOrder=alphabetical"};
}

/// With `reuseForks=false`, each class has a JVM of its own.
void add_classes(test_suite& suite, plugin_runner runner, const plugin_list& list) {
    std::map<std::string, std::vector<plugin_test>> classes;
    for (const plugin_test& each : list.tests)
        classes[each.title.substr(0, each.title.find_first_of("#$"))].push_back(each);
    runner.has_other_tests = true;
    for (const auto& [name, tests] : classes) {
        runner.group_name = name + ".*";
        add_plugin_group(
            suite, runner,
            {.command = list.command, .paths = {}, .tests = tests, .overlaps = list.overlaps});
    }
}

/// Compiles the plug-in for one execution, into that folder of suite_directory. Loads no test.
built_program java_program_of(const fs::path& module, const std::string& folder,
                              const std::string& suffix) {
    const std::string directory = project_path(lines_in(read_file(module / "directory")).at(0));
    const std::map<std::string, std::string> settings = properties_in(module / "settings");
    word_list class_path = class_path_in(settings);
    const auto has_jar = [&](std::string_view name) {
        return std::ranges::any_of(class_path,
                                   [&](auto& it) { return file_name_of(it).starts_with(name); });
    };
    if (!has_jar("junit")) throw failure(directory + ": expected tests of JUnit");
    const std::string main_class =
        has_jar("junit-platform-launcher") ? "PartitaPlatform" : "PartitaJUnit4";
    const fs::path own_folder = folder / fs::path(directory).relative_path();
    const fs::path own = absolute(own_path(own_folder / ("settings" + suffix))).lexically_normal();
    put_own_file(own, settings_for_plugin(module), false);
    output_of({java_tool("javac"), "-proc:none", "-cp", joined(class_path, ":"), "-d",
               module / "classes", put_plugin("PartitaTests"), put_plugin(main_class)});
    for (const fs::directory_entry& each : fs::directory_iterator(module / "classes"))
        put_own_file(own.parent_path() / each.path().filename(), read_file(each), false);
    class_path.push_back(own.parent_path());
    const bool asserts =
        !settings.contains("enableAssertions") || settings.at("enableAssertions") == "true";
    const std::string variables =
        put_variables(own_folder / ("variables" + suffix), variables_of(module));
    const word_list java = word_list{variables, java_tool("java")} +
                           (asserts ? word_list{"-ea"} : word_list{}) +
                           lines_in(read_file(module / "options")) +
                           word_list{"-cp", joined(class_path, ":"), main_class, own};
    return {directory, java};
}

void add_execution(test_suite& suite, const word_list& command, const fs::path& module,
                   const std::string& suffix) {
    const built_program program = java_program_of(module, "maven", suffix);
    const std::string& directory = program.directory;
    const word_list java(program.command.begin() + 1, program.command.end());
    const std::map<std::string, std::string> settings = properties_in(module / "settings");
    plugin_list list = lists_of(java, variables_of(module), directory).front();
    list.command = java;
    list.can_shuffle = true;
    // By default, the classes run in the order in which a directory lists them.
    const auto order = settings.find("runOrder");
    list.shuffles = order == settings.end() || !order->second.ends_with("alphabetical");
    if (!list.shuffles) list.order = order->second == "alphabetical" ? 1 : 2;
    const auto own_command_of = [command](const std::vector<plugin_test>& tests,
                                          std::uint32_t own_order) {
        return command + word_list{"-Dtest=" + joined(titles_of(tests), ",")} +
               surefire_order(own_order);
    };
    const plugin_runner runner{.name = "maven",
                               .variables = {program.command.front()},
                               .can_retry = true,
                               .own_command_of = own_command_of,
                               .group_name = (directory == "." ? "*" : directory + "::*") + suffix,
                               .directory = directory,
                               .orders_max = 2};
    for (const std::string& each : ignored_settings_in(settings))
        add_ignored_setting(suite, runner.name, "Surefire", each);
    if (settings.contains("forkTestSet")) return add_classes(suite, runner, list);
    add_plugin_group(suite, runner, list);
}

/// Returns the variable that starts PartitaGuard in each JVM.
std::string guard_variable(const build_directory& work) {
    const std::string name = "PartitaGuard";
    const fs::path jar = work.path / (name + ".jar");
    const fs::path cached =
        own_path(name + "-" + to_hex(name_hash(plugin_files_with(name).at(0).text)) + ".jar");
    if (exists(cached)) {
        copy_file(cached, jar);
    } else {
        // A toolchain may have an older JVM.
        output_of({java_tool("javac"), "-source", "8", "-target", "8", "-d", work.path,
                   put_plugin(name)});
        write_file(work.path / "manifest", "Premain-Class: " + name + "\n");
        output_of({java_tool("jar"), "cfm", jar, "manifest", name + ".class"}, {}, work.path);
        put_own_file(cached, read_file(jar), false);
    }
    const char* const own = std::getenv("JAVA_TOOL_OPTIONS");
    return "JAVA_TOOL_OPTIONS=\"-javaagent:" + jar.string() + "\" " + (own != nullptr ? own : "");
}

/// Builds the tests, and passes on each execution of Surefire. A module has several if they differ
/// in their settings; the suffix is empty for the first.
void with_executions(const word_list& command,
                     const std::function<void(const fs::path&, const std::string& suffix)>& use) {
    const build_directory work;
    // Surefire expects this name.
    const fs::path keeper = work.path / "bin" / "java";
    create_directories(keeper.parent_path());
    put_own_file(keeper, java_keeper, true);
    if (build_listener) build_listener(command.front());
    // Surefire fails when the script ends, which must not keep Maven from the other modules.
    const std::string log =
        output_of(command + word_list{"--batch-mode", "--fail-never", "-Dmaven.test.failure.ignore",
                                      "-DforkCount=1", "-Djvm=" + keeper.string()},
                  {work.variable(), guard_variable(work)});
    if (exists(work.path / "halted")) {
        throw failure(
            "Surefire would run the tests on the real computer; expected a pom that sets neither "
            "`jvm` nor a `forkCount` of 0");
    }
    std::string first_error;
    for (const std::string& each : lines_in(log)) {
        if (first_error.empty()) first_error = between(each, "[ERROR] ", "").value_or("");
        const auto problem = between(each, "] Failed to execute goal ", "");
        if (problem && problem->find("surefire") == std::string::npos)
            throw failure("mvn could not build the tests: " + legible(*problem));
    }
    std::vector<fs::path> modules(fs::directory_iterator(work.store()), {});
    if (modules.empty() && !first_error.empty())
        throw failure("mvn could not build the tests: " + legible(first_error));
    if (modules.empty()) throw failure("mvn has started no tests; it must fork a JVM for them");
    std::map<std::string, std::map<std::string, fs::path>> executions;  // by directory and settings
    for (const fs::path& each : modules)
        executions[read_file(each / "directory")].emplace(description_of(each), each);
    for (const auto& [directory, own] : executions) {
        int count = 0;
        for (const auto& [settings, module] : own)
            use(module, ++count == 1 ? "" : "-" + std::to_string(count));
    }
}

}  // namespace

bool is_maven(const word_list& command) {
    return names_program({command.front()}, {"mvn", "mvnw"}) &&
           std::ranges::count(command, "test") != 0;
}

test_suite list_maven(const word_list& command) {
    test_suite suite;
    with_executions(command, [&](const fs::path& module, const std::string& suffix) {
        add_execution(suite, command, module, suffix);
    });
    add_all_programs(suite, false);
    return suite;
}

followed_suite follow_maven(const word_list& command, test_machine& machine) {
    const std::vector<built_program> programs = machine.built_programs([&](const word_list&) {
        std::vector<built_program> built;
        with_executions(command, [&](const fs::path& module, const std::string& suffix) {
            built.push_back(java_program_of(module, machine.own_folder(), suffix));
            for (std::string& each : built.back().command) each = with_simulated_paths(each);
        });
        return built;
    });
    return followed_by_plugin("maven", command_of_programs(programs, {}));
}

}  // namespace partita::engine::suites
