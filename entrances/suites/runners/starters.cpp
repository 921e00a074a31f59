// The tools that can precede a runner in a command, such as `uv run` or `npx`.
//
// Partita runs a runner's command on the real computer, and only the options that it adds keep the
// tests from running there. So a name counts as a runner only if the words before it are known to
// start it with all further words: `make pytest` and `npm run jest` are other programs.

#include <algorithm>
#include <array>

#include <entrances/suites/runners/runner.hpp>
#include <partita/text/list.hpp>

namespace partita::engine::suites {
namespace {

struct starter_row {
    std::string_view names;
    std::string_view verbs{};
    /// The options whose value may be the next word. The value of any other would be taken for the
    /// program, so that the runner is not recognised.
    std::string_view value_options{};
};

constexpr auto starter_table = std::to_array<starter_row>(
    {{"python pypy", "", "-W -X"},
     {"coverage", "run", "--source --include --omit --rcfile --data-file"},
     {"uv uvx", "run tool",
      "-w --with --with-editable --with-requirements --from --extra --group --no-group "
      "--only-group --package --project -p --python --env-file"},
     {"poetry pipenv pdm rye", "run"},
     {"conda mamba micromamba", "run", "-n --name -p --prefix"},
     {"node nodejs", "",
      "-r --require --import --loader --experimental-loader -C --conditions --env-file "
      "--disable-warning --test-concurrency --test-coverage-exclude --test-coverage-include "
      "--test-global-setup --test-isolation --test-name-pattern --test-random-seed "
      "--test-reporter --test-reporter-destination --test-shard --test-skip-pattern "
      "--test-timeout"},
     {"npx", "", "-p --package"},
     {"yarn pnpm", "run exec dlx"},
     {"dotenv", "", "-e -v"},
     {"ruby", "", "-I -r"},
     {"bundle", "exec"},
     {"timeout", "", "-k --kill-after -s --signal"},
     {"env cross-env nice"}});

bool is_among(const std::string& word, std::string_view words) {
    return std::ranges::count(words_in(std::string(words)), word) != 0;
}

/// Such as the limit of `timeout`.
bool is_quantity(const std::string& word) {
    return word.find_first_of("0123456789") == 0 &&
           word.find_first_not_of("0123456789.smhd") == std::string::npos;
}

bool is_variable(const std::string& word) {
    return word.find('=') != std::string::npos && word.find('=') < word.find('/');
}

}  // namespace

std::size_t started_by(const word_list& command, std::size_t tool) {
    std::string name = file_name_of(command.at(tool));
    name.erase(name.find_last_not_of("0123456789.") + 1);  // python3.12
    if (name.starts_with("python")) name = "python";
    const auto* const row = std::ranges::find_if(
        starter_table, [&](const starter_row& it) { return is_among(name, it.names); });
    if (row == starter_table.end()) return tool;
    for (std::size_t index = tool + 1; index < command.size(); ++index) {
        const std::string& word = command[index];
        // These options would remove the variables that a plug-in reads.
        if (name == "env" && word.starts_with('-')) return tool;
        if (name == "python" && word.starts_with("-m") && word != "-m") return index;
        if (is_among(word, row->value_options)) {
            ++index;
        } else if (!word.starts_with('-') && !is_among(word, row->verbs) && !is_quantity(word) &&
                   !is_variable(word)) {
            const bool is_script = is_among(name, "yarn pnpm") && command[index - 1] != "exec" &&
                                   has_package_script(word);
            return is_script ? tool : index;
        }
    }
    return command.size();
}

std::size_t program_in(const word_list& command, const word_list& names) {
    auto index =
        static_cast<std::size_t>(std::ranges::find_if_not(command, is_variable) - command.begin());
    while (index < command.size() && std::ranges::count(names, file_name_of(command[index])) == 0) {
        const std::size_t next = started_by(command, index);
        if (next == index) break;
        index = next;
    }
    return index;
}

bool names_program(const word_list& command, const word_list& names) {
    const std::size_t index = program_in(command, names);
    return index < command.size() && std::ranges::count(names, file_name_of(command[index])) != 0;
}

word_list with_options(word_list command, const word_list& options) {
    const auto program = command.begin() + static_cast<std::ptrdiff_t>(program_in(command, {}));
    command.insert(std::find(program, command.end(), "--"), options.begin(), options.end());
    return command;
}

}  // namespace partita::engine::suites
