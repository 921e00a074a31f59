// Finds the files of a Compose project, and has Compose parse them.

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <mutex>
#include <sstream>

#include <partita/compose/compose.hpp>
#include <partita/images/tool.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/json.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>

namespace partita::compose {
namespace {

namespace fs = std::filesystem;
using argument_list = std::vector<std::string>;

/// In the order in which Compose looks for them.
constexpr std::array usual_names{"compose.yaml", "compose.yml", "docker-compose.yml",
                                 "docker-compose.yaml"};
constexpr std::string_view own_suffix = ".partita";
constexpr std::string_view name_letters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

/// Empty unless it is a readable text of at most 16 MiB.
std::string text_in(const fs::path& file) {
    constexpr std::uintmax_t bytes_max = 16 << 20;
    std::error_code error;
    if (fs::file_size(file, error) > bytes_max || error) return "";
    std::ifstream stream(file, std::ios::binary);
    const auto content = decode_text({std::istreambuf_iterator<char>(stream), {}});
    return content ? content->text : "";
}

bool is_json(const std::string& text) {
    const std::size_t start = text.find_first_not_of(" \t\r\n");
    return start != std::string::npos && text[start] == '{';
}

bool is_schedule(const std::string& json) {
    if (json.find("\"deviations\"") == std::string::npos) return false;
    return read_json(json, "", {}, [](const json_reader& it) { return !it.has("services"); })
        .value_or(true);
}

std::optional<fs::path> first_existing(const fs::path& directory, const argument_list& names) {
    for (const std::string& each : names) {
        if (std::error_code ignored; is_regular_file(directory / each, ignored))
            return directory / each;
    }
    return std::nullopt;
}

/// The team's file, the override that Compose itself would add, and ours.
std::vector<fs::path> project_files(const fs::path& target) {
    const fs::path directory = target.parent_path();
    const auto with_endings = [](const std::string& stem) {
        return argument_list{stem + ".yaml", stem + ".yml"};
    };
    fs::path base = target;
    std::optional<fs::path> own;
    if (target.stem().extension() == own_suffix) {
        argument_list names = with_endings(target.stem().stem());
        names.insert(names.end(), usual_names.begin(), usual_names.end());
        base = first_existing(directory, names).value_or(target);
        if (base == target) return {target};
        own = target;
    }
    std::vector<fs::path> files{base};
    const bool is_usual = std::ranges::count(usual_names, base.filename()) != 0;
    if (const auto added =
            is_usual ? first_existing(directory, {"compose.override.yml", "compose.override.yaml",
                                                  "docker-compose.override.yml",
                                                  "docker-compose.override.yaml"})
                     : std::nullopt)
        files.push_back(*added);
    if (!own)
        own = first_existing(directory, with_endings(base.stem().string().append(own_suffix)));
    if (!own && is_usual) own = first_existing(directory, with_endings("compose.partita"));
    if (own) files.push_back(*own);
    return files;
}

/// Compose drops such a key from its JSON, so its lines would be lost unnoticed.
std::optional<std::string> misplaced_key_in(const fs::path& file) {
    std::istringstream lines(text_in(file));
    std::size_t top_column = std::string::npos;
    std::size_t number = 1;
    for (std::string line; std::getline(lines, line); ++number) {
        const std::size_t column = line.find_first_not_of(" \r");
        if (column == std::string::npos || line[column] == '#' || line.starts_with("---")) continue;
        top_column = std::min(top_column, column);
        if (column == top_column || !line.substr(column).starts_with("x-partita:")) continue;
        return legible(file.filename().string()) + ":" + std::to_string(number) +
               ": expected x-partita at the top level, next to `services`";
    }
    return std::nullopt;
}

std::optional<argument_list> compose_program() {
    for (argument_list words :
         {argument_list{"docker", "compose"}, argument_list{"docker-compose"}}) {
        words.insert(words.end(), {"version", "--short"});
        const auto answer = images::run_tool(words);
        // Version 1 prints no JSON.
        if (!answer || !answer->has_succeeded || answer->output.starts_with("1.")) continue;
        words.resize(words.size() - 2);
        return words;
    }
    return std::nullopt;
}

std::optional<std::string> variable_of_process(const std::string& name) {
    const char* const value = std::getenv(name.c_str());
    return value != nullptr ? std::optional<std::string>(value) : std::nullopt;
}

/// Reads lines `NAME=VALUE`. Compose prints a value with line breaks as it is, so a line that is no
/// assignment continues the last one.
secret_values assignments_in_lines(const std::string& text) {
    secret_values values;
    std::string* last = nullptr;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const std::size_t sign = line.find_first_not_of(name_letters);
        if (sign != 0 && sign != std::string::npos && line[sign] == '=') {
            last = &(values[line.substr(0, sign)] = line.substr(sign + 1));
        } else if (last != nullptr) {
            *last += "\n" + line;
        }
    }
    return values;
}

/// Those of a file such as `.env`, as far as one line has each. Only Compose knows all syntax.
secret_values variables_in(const fs::path& file) {
    secret_values values;
    std::istringstream lines(text_in(file));
    for (std::string line; std::getline(lines, line);) {
        line.erase(line.find_last_not_of(" \t\r") + 1);
        if (line.starts_with("export ")) line.erase(0, line.find(' ') + 1);
        for (auto [name, value] : assignments_in_lines(line)) {
            const bool is_quoted = value.size() > 1 && value.front() == value.back() &&
                                   (value.front() == '"' || value.front() == '\'');
            values[name] =
                is_quoted ? value.substr(1, value.size() - 2) : value.substr(0, value.find(" #"));
        }
    }
    return values;
}

/// A file that is included has a `.env` of its own, or an `env_file`. Compose does not print them,
/// so this takes each word that names such a file.
void add_included_variables(const fs::path& file, secret_values& values, int depth = 0) {
    constexpr int depth_max = 4;
    std::string text = text_in(file);
    if (depth == depth_max || text.find("include") == std::string::npos) return;
    std::ranges::replace_if(
        text,
        [](char it) { return std::string_view("[]{},\"'\r\n").find(it) != std::string::npos; },
        ' ');
    for (const std::string& word : words_in(text)) {
        const fs::path other = file.parent_path() / word;
        const bool is_project = has_compose_name(word);
        if (!is_project && word.find("env") == std::string::npos) continue;
        if (std::error_code ignored; !fs::is_regular_file(other, ignored)) continue;
        for (auto& [name, value] :
             variables_in(is_project ? other.parent_path() / ".env" : other)) {
            if (values.try_emplace(name, value).first->second != value)
                values.try_emplace(other.parent_path().filename().string() + "." + name, value);
        }
        if (is_project) add_included_variables(other, values, depth + 1);
    }
}

/// Those that the text names after a dollar sign. The paths of this computer are no secrets.
secret_values variables_named_in(const std::string& text, const secret_values& all) {
    secret_values values;
    for (auto sign = text.find('$'); sign != text.npos; sign = text.find('$', sign + 1)) {
        // Two signs are one for the service's own shell.
        if (text.compare(sign, 2, "$$") == 0) {
            ++sign;
            continue;
        }
        const std::size_t begin = sign + (text.compare(sign, 2, "${") == 0 ? 2 : 1);
        const std::string name =
            text.substr(begin, text.find_first_not_of(name_letters, begin) - begin);
        const std::optional<std::string> value =
            all.contains(name) ? all.at(name) : variable_of_process(name);
        std::error_code ignored;
        if (value && !(value->starts_with('/') && fs::exists(*value, ignored)))
            values[name] = *value;
    }
    return values;
}

result<translation> translate_yaml(const std::string& path, const fs::path& file) {
    std::optional<argument_list> words = compose_program();
    if (!words) {
        return fail(error_code::unavailable,
                    path +
                        ": reading it needs Docker Compose 2 or later, but no Docker engine: "
                        "install `docker-compose` from conda-forge or Docker's releases, or pass "
                        "the result of `docker compose config --format json` as a file");
    }
    surroundings around{file.parent_path()};
    secret_values of_file = variables_in(file.parent_path() / ".env");
    for (const fs::path& each : project_files(file)) {
        around.source_text += text_in(each) + "\n";
        if (const auto mistake = misplaced_key_in(each))
            return fail(error_code::bad_input, *mistake);
        words->insert(words->end(), {"--file", each});
    }
    const auto ask = [&](const argument_list& question) {
        argument_list all = *words;
        all.insert(all.end(), question.begin(), question.end());
        return images::run_tool(all).value_or(images::tool_result{});
    };
    const images::tool_result whole = ask({"--profile", "*", "config", "--format", "json"});
    // Older versions lack this option.
    for (auto& [name, value] : assignments_in_lines(ask({"config", "--environment"}).output)) {
        if (!variable_of_process(name)) of_file[name] = std::move(value);
    }
    std::erase_if(of_file, [](const auto& it) {
        return it.first.starts_with("COMPOSE_") || variable_of_process(it.first);
    });
    // This has the files that others include.
    const std::string all_text =
        around.source_text + ask({"--profile", "*", "config", "--no-interpolate"}).output;
    around.variables = variables_named_in(all_text, of_file);
    around.variables.insert(of_file.begin(), of_file.end());
    for (const fs::path& each : project_files(file)) add_included_variables(each, around.variables);
    if (!whole.has_succeeded) {
        // Compose may quote a value.
        for (const auto& [name, value] : around.variables)
            remember_secret(name, value, around.source_text);
        return fail(error_code::bad_input, path + ": Compose refuses it: " + whole.complaint());
    }
    if (whole.output.find("\"profiles\"") != std::string::npos) {
        for (std::string& each : words_in(ask({"config", "--services"}).output))
            around.active_services.insert(std::move(each));
    }
    around.variable = [&](const std::string& name) {
        return of_file.contains(name) ? of_file.at(name) : variable_of_process(name);
    };
    return translate(whole.output, path, around);
}

/// Resolves the directory only, as for a cluster file.
fs::path absolute_file(const fs::path& file) {
    std::error_code ignored;
    return weakly_canonical(absolute(file, ignored).parent_path(), ignored) / file.filename();
}

}  // namespace

bool has_compose_name(const std::string& path) {
    const std::string ending = lower_case(fs::path(path).extension().string());
    return ending == ".yaml" || ending == ".yml" || ending == ".json";
}

bool is_compose_file(const std::string& path) {
    const std::string text = "\n" + text_in(path);
    // Schedules and counterexamples can be JSON too.
    if (is_json(text)) return text.find("\"services\"") != text.npos && !is_schedule(text);
    if (lower_case(text).find("\napp ") != text.npos) return false;
    const bool is_yaml = has_compose_name(path) && !lower_case(path).ends_with(".json");
    std::error_code ignored;
    return is_yaml ? fs::is_regular_file(path, ignored) : text.find("\nservices:") != text.npos;
}

const result<translation>& translate_file(const std::string& path) {
    static std::mutex mutex;
    static std::map<fs::path, result<translation>> translations;
    const std::scoped_lock lock(mutex);
    const fs::path file = absolute_file(path);
    if (const auto entry = translations.find(file); entry != translations.end())
        return entry->second;
    const std::string text = text_in(file);
    return translations
        .emplace(file, is_json(text) && !lower_case(path).ends_with("ml")
                           ? translate(text, path,
                                       {.directory = file.parent_path(),
                                        .variable = variable_of_process,
                                        .variables = variables_in(file.parent_path() / ".env")})
                           : translate_yaml(path, file))
        .first->second;
}

std::optional<result<std::string>> cluster_text_of(const std::string& path) {
    if (!is_compose_file(path)) return std::nullopt;
    return translate_file(path).and_then([&](const translation& it) -> result<std::string> {
        const std::optional<std::string> refusal = it.refusal();
        if (refusal) return fail(error_code::unsupported, path + ": " + *refusal);
        return it.cluster_text;
    });
}

}  // namespace partita::compose
