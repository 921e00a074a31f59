#include <cli/options/completion.hpp>

#include <algorithm>

#include <cli/report/layout.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

using names = std::vector<std::string>;

/// A sub-command with the words that lead to it: " corpus list".
struct place {
    std::string path;
    const command_tree* tree;
};

void collect(const std::string& path, const command_tree& tree, std::vector<place>& out) {
    out.push_back({path, &tree});
    for (const command_tree& sub : tree.subs) collect(path + " " + sub.name, sub, out);
}

std::vector<place> places_in(const command_tree& tree) {
    std::vector<place> all;
    collect("", tree, all);
    return all;
}

/// Returns the completion candidates.
std::string words_at(const place& position, const names& applications) {
    names words;
    for (const command_tree& sub : position.tree->subs) words.push_back(sub.name);
    if (position.tree->name == "completion") words.emplace_back("bash zsh fish");
    if (position.tree->takes_application) words.push_back(joined(applications, " "));
    for (const command_tree::flag& flag : position.tree->flags) words.push_back(flag.name);
    return joined(words, " ");
}

/// Returns the code that bash and zsh share. It finishes the loop over the typed words, in which
/// `word` is the current one, and sets `candidates`.
std::string candidate_selection(const std::string& word, const command_tree& tree,
                                const names& applications) {
    names patterns;
    std::string branches;
    for (const place& each : places_in(tree)) {
        const std::string path = "\"" + each.path + "\"";
        if (!each.path.empty()) patterns.push_back(path);
        branches +=
            "        " + path + ") candidates=\"" + words_at(each, applications) + "\" ;;\n";
    }
    const std::string next = "\"$place " + word + "\"";
    return "        case " + next + " in\n            " + joined(patterns, "|") +
           ") place=" + next + " ;;\n        esac\n    done\n    case \"$place\" in\n" + branches +
           "    esac\n";
}

/// Single-quotes text for fish, whose escapes differ from other shells.
std::string fish_quoted(const std::string& text) {
    std::string quoted = "'";
    for (const char character : text) {
        if (character == '\'' || character == '\\') quoted += '\\';
        quoted += character;
    }
    return quoted + "'";
}

/// Returns the fish condition under which this sub-command is being typed.
std::string fish_condition(const place& position) {
    const std::string test = "__fish_seen_subcommand_from ";
    names conditions;
    for (const std::string& word : words_in(position.path)) conditions.push_back(test + word);
    if (const auto& subs = position.tree->subs; !subs.empty())
        conditions.push_back("not " + test + joined_names(subs, &command_tree::name, " "));
    return joined(conditions, "; and ");
}

}  // namespace

std::string bash_completion(const std::string& program, const command_tree& tree,
                            const names& applications) {
    const std::string function = as_identifier("_" + program);
    return function +
           "() {\n"
           "    local current=\"${COMP_WORDS[COMP_CWORD]}\" place=\"\" candidates=\"\" at\n"
           "    for ((at = 1; at < COMP_CWORD; ++at)); do\n" +
           candidate_selection("${COMP_WORDS[at]}", tree, applications) +
           "    COMPREPLY=($(compgen -W \"$candidates\" -- \"$current\"))\n"
           "    if [[ ${#COMPREPLY[@]} -eq 0 ]]; then COMPREPLY=($(compgen -f -- \"$current\")); "
           "fi\n"
           "}\n"
           "complete -F " +
           function + " " + shell_line({program}) + "\n";
}

std::string zsh_completion(const std::string& program, const command_tree& tree,
                           const names& applications) {
    const std::string function = as_identifier("_" + program);
    return "#compdef " + shell_line({program}) + "\n" + function +
           "() {\n"
           "    local place=\"\" candidates=\"\" at\n"
           "    for ((at = 2; at < CURRENT; ++at)); do\n" +
           candidate_selection("${words[at]}", tree, applications) +
           "    compadd -- ${=candidates}\n"
           "    _files\n"
           "}\n"
           "compdef " +
           function + " " + shell_line({program}) + "\n";
}

std::string fish_completion(const std::string& program, const command_tree& tree,
                            const names& applications) {
    std::string text;
    for (const place& each : places_in(tree)) {
        const std::string head =
            "complete -c " + fish_quoted(program) + " -n " + fish_quoted(fish_condition(each));
        for (const command_tree& sub : each.tree->subs) {
            text +=
                head + " -f -a " + fish_quoted(sub.name) + " -d " + fish_quoted(sub.about) + "\n";
        }
        if (each.tree->name == "completion") text += head + " -f -a 'bash zsh fish'\n";
        for (const std::string& name : applications) {
            if (each.tree->takes_application) text += head + " -a " + fish_quoted(name) + "\n";
        }
        for (const command_tree::flag& flag : each.tree->flags) {
            text += head + " -l " + flag.name.substr(2) + (flag.takes_value ? " -r" : "") + " -d " +
                    fish_quoted(flag.about) + "\n";
        }
    }
    return text;
}

}  // namespace partita::cli
