#include "cluster_file.hpp"

#include <algorithm>
#include <array>
#include <cassert>
#include <filesystem>

#include <partita/applications/program_nodes.hpp>
#include <partita/sim/link_model.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/kind_list.hpp>

#include "program_assertions.hpp"

namespace partita::detail {
namespace {

auto bad_input(std::string message) { return fail(error_code::bad_input, std::move(message)); }

// ---- lines -------------------------------------------------------------------------------------

/// `KEY [HOST]: WORDS`.
struct labelled_line {
    std::size_t number = 0;
    std::string key;  ///< empty if the line has no valid label
    std::string host;
    word_list words;
};

/// The lines that list `NAME=value` need no colon, and their values may end in one.
labelled_line labelled(const word_line& line) {
    const word_list& words = line.words;
    const auto ends_label = [](const std::string& it) {
        return it.ends_with(':') || it.find('=') != std::string::npos;
    };
    const auto last = std::ranges::find_if(words, ends_label);
    const bool has_colon = last != words.end() && last->find('=') == std::string::npos;
    const auto rest = has_colon ? last + 1 : words.begin() + 1;
    word_list label(words.begin(), rest);
    if (has_colon) label.back().pop_back();
    std::erase(label, "");
    if (label.empty() || label.size() > 2) return {line.number, "", "", words};
    const std::string key = lower_case(label[0]);
    if (!has_colon && key != "env" && key != "param") return {line.number, "", "", words};
    return {line.number, key, label.size() == 2 ? lower_case(label[1]) : "", {rest, words.end()}};
}

/// Quotes the pattern of each `forbid` line, whose backslashes, quotes and blanks are its own.
std::string with_quoted_patterns(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    std::string quoted;
    bool is_continued = false;
    while (!text.empty()) {
        const std::string_view line =
            text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
        text.remove_prefix(line.size());
        const std::size_t colon = line.find(':');
        const word_list label = words_in(lower_case(std::string(line.substr(0, colon))));
        const std::size_t start = line.find_first_not_of(blanks, colon + 1);
        const std::size_t last = line.find_last_not_of(blanks);
        if (is_continued || colon == line.npos || start == line.npos || label.empty() ||
            label.front() != "forbid") {
            quoted += line;
            is_continued = last != line.npos && line[last] == '\\' &&
                           !line.substr(line.find_first_not_of(blanks)).starts_with('#');
            continue;
        }
        std::string_view pattern = line.substr(start, last + 1 - start);
        if (pattern.size() > 2 && pattern.front() == '\'' && pattern.back() == '\'')
            pattern = pattern.substr(1, pattern.size() - 2);
        quoted +=
            std::string(line.substr(0, colon)) + ": " + shell_line({std::string(pattern)}) + "\n";
    }
    return quoted;
}

/// Returns the name in `NAME=value`.
result<std::string> assigned_name(const std::string& word) {
    constexpr std::string_view letters =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
    const std::size_t end = word.find_first_not_of(letters);
    if (end == 0 || end == std::string::npos || word[end] != '=' || is_digit(word[0]))
        return bad_input("found " + shown(word) + ", expected NAME=value");
    return word.substr(0, end);
}

/// Replaces each `${NAME}` that has a value. Does not look into the values.
std::string substituted(std::string_view word, const std::map<std::string, std::string>& values) {
    std::string text;
    while (!word.empty()) {
        const std::size_t end = word.starts_with("${") ? word.find('}') : std::string::npos;
        const auto value = end == std::string::npos
                               ? values.end()
                               : values.find(std::string(word.substr(2, end - 2)));
        const bool is_parameter = value != values.end();
        text += is_parameter ? std::string_view(value->second) : word.substr(0, 1);
        word.remove_prefix(is_parameter ? end + 1 : 1);
    }
    return text;
}

// ---- faults ------------------------------------------------------------------------------------

/// Parses `KIND ... [, at most N [at once]]`. Commas count as blanks.
result<declared_faults> faults_in(const word_list& line) {
    std::string text = joined(line, " ");
    std::ranges::replace(text, ',', ' ');
    const word_list words = words_in(text);
    if (words.empty()) return bad_input("expected faults, such as `kill crash, at most 1`");
    const auto limit = std::ranges::find(words, "at");
    const word_list kinds(words.begin(), limit);
    application programs;
    programs.runs_programs = true;
    for (const std::string& each : kinds) {
        fault_plan plan;
        if (const auto status = allow_kinds(plan, each, programs); !status)
            return bad_input(shown(each) + ": " + status.error().message);
    }
    declared_faults faults{joined(kinds, ","), std::nullopt};
    if (limit == words.end()) return faults;
    const word_list rest(limit, words.end());
    const std::string number = rest.size() > 2 ? rest[2] : "";
    const std::string phrase = joined(rest, " ");
    faults.tolerance = parse_number<std::uint32_t>(number, 0, cluster_hosts_max);
    if (faults.tolerance &&
        (phrase == "at most " + number || phrase == "at most " + number + " at once"))
        return faults;
    return bad_input("found " + shown(phrase) + ", expected `at most N`, a number of nodes");
}

// ---- the layout --------------------------------------------------------------------------------

/// Each add_ function is one pass over all lines, so that a line may name a host that a later line
/// declares, and the settings of one host override those of all.
class layout_builder {
   public:
    explicit layout_builder(std::string directory) : directory_(std::move(directory)) {}

    /// Faulty clients are numbered after the servers.
    result<void> count_nodes(const labelled_line& line) {
        if (line.key == "node") ++last_node_;
        if (line.key != "faulty") return {};
        if (!line.host.empty() || line.words.empty())
            return bad_input("expected `faulty: NAME ...` with the names of clients");
        for (const std::string& each : line.words) faulty_.insert(lower_case(each));
        return {};
    }

    result<void> add_host(const labelled_line& line) {
        if (line.key == "node") return add_program(host_role::server, line);
        if (line.key == "client") return add_client(host_role::client, line);
        if (line.key == "final") return add_client(host_role::final_client, line);
        if (line.key == "template") return add_template(line);
        constexpr std::array other_keys{"setup",      "ready",  "env",      "user",     "check",
                                        "faults",     "param",  "children", "recovers", "faulty",
                                        "processors", "forbid", "memory"};
        if (std::ranges::count(other_keys, line.key) != 0) return {};
        // Without `cluster=`, a schedule has the first line of a cluster file.
        const bool may_be_schedule = line.key.empty() && layout_.hosts.empty();
        return bad_input(
            "found " + shown(line.key.empty() ? shell_line(line.words) : line.key) +
            ", expected `node NAME: COMMAND`, `client: COMMAND`, `final: COMMAND`, " +
            "or a line with one of " + joined(other_keys) + ", template" +
            (may_be_schedule ? "; a schedule begins with `app processes cluster=FILE`" : ""));
    }

    /// Its address and number come last, so that those of the programs do not depend on it.
    result<void> add_setup_host(const labelled_line& line) {
        if (line.key != "setup" || !line.host.empty() || find(host_role::setup) != nullptr)
            return {};
        return add(host_role::setup, {line.number, line.key, find("setup") ? "" : "setup", {}});
    }

    result<void> add_check(const labelled_line& line) {
        if (line.key != "check") return {};
        auto check = parse_check(line.words, [this](const std::string& name) -> result<node_id> {
            const cluster_host* const host = find(lower_case(name));
            if (host == nullptr || host->role == host_role::server)
                return bad_input("found " + shown(name) + ", expected the name of a client");
            return host->address.node;
        });
        if (!check) return tl::unexpected(check.error());
        if (!line.host.empty()) check->property = line.host;
        if (check->property != "history" && property_of_assertion(line.host) != line.host)
            return bad_input("found " + shown(line.host) +
                             ", expected a name that no property has");
        layout_.checks.push_back(*check);
        if (check->checker != nullptr || find(host_role::checker) != nullptr) return {};
        return add(host_role::checker,
                   {line.number, line.key, find("checker") ? "" : "checker", {}});
    }

    result<void> add_common_setting(const labelled_line& line) {
        if (!line.host.empty()) return {};
        if (line.key == "faulty") return check_faulty(line.words);
        if (line.key == "faults") return set_faults(line.words);
        for (cluster_host& each : layout_.hosts) {
            if (auto status = configure(each, line); !status) return status;
        }
        return {};
    }

    result<void> add_host_setting(const labelled_line& line) {
        if (line.host.empty() || is_declaration(line) || line.key == "check" ||
            line.key == "template")
            return {};
        if (line.key == "faults")
            return bad_input("found " + shown(line.host) + ", expected `" + line.key + ":`");
        if (cluster_host* const host = find(line.host)) return configure(*host, line);
        word_list names;
        for (const cluster_host& each : layout_.hosts) names.push_back(each.address.name);
        return fail_unknown("unknown host " + shown(line.host), names);
    }

    /// Requires: all settings are added.
    result<void> add_command(const labelled_line& line) {
        if (line.key == "check" || line.key == "template") return add_requirements(line);
        if (line.key == "ready" && line.host.empty() &&
            lower_case(shell_line(line.words)) == "announced") {
            layout_.has_setup = layout_.awaits_announcement = true;
            return {};
        }
        const bool is_job = line.key == "setup" || line.key == "ready";
        if (!is_job && !is_declaration(line)) return {};
        if (line.words.empty()) return bad_input("expected a command after the colon");
        cluster_host* const host = !is_job ? &layout_.hosts.at(program_hosts_.at(programs_++))
                                   : line.host.empty() ? find(host_role::setup)
                                                       : find(line.host);
        if (line.key == "ready" && (host == nullptr || host->role != host_role::server))
            return bad_input(
                "expected `ready NODE: COMMAND` with the name of a server, or `ready: announced`");
        assert(host != nullptr);  // add_host_setting() has refused unknown hosts
        if (is_job) (line.key == "setup" ? host->setup : host->probes).push_back(line.words);
        if (!is_job && host->is_group)
            (line.key == "client" ? host->clients : host->final_clients).push_back(line.words);
        layout_.has_setup = layout_.has_setup || is_job;
        layout_.requirements.emplace_back(line.number, host->program).second.command = line.words;
        return {};
    }

    cluster_layout take() {
        std::vector<word_list> commands;
        for (const auto& [line, target] : layout_.requirements) commands.push_back(target.command);
        layout_.search_path = directories_for(commands, directory_);
        for (cluster_host& host : layout_.hosts) {
            host.program.search_path = layout_.search_path;
            for (const cluster_host& each : layout_.hosts)
                host.program.hosts.push_back(each.address);
        }
        return std::move(layout_);
    }

   private:
    static bool is_declaration(const labelled_line& line) {
        return line.key == "node" || line.key == "client" || line.key == "final";
    }

    cluster_host* find(const std::string& name) {
        const auto host = std::ranges::find_if(
            layout_.hosts, [&](const cluster_host& it) { return it.address.name == name; });
        return host == layout_.hosts.end() ? nullptr : &*host;
    }
    cluster_host* find(host_role role) {
        const auto host = std::ranges::find(layout_.hosts, role, &cluster_host::role);
        return host == layout_.hosts.end() ? nullptr : &*host;
    }

    result<void> add_program(host_role role, const labelled_line& line) {
        program_hosts_.push_back(layout_.hosts.size());
        return add(role, line);
    }

    /// Clients with one name share a machine.
    result<void> add_client(host_role role, const labelled_line& line) {
        cluster_host* const host = find(line.host);
        if (host == nullptr || host->role == host_role::server || faulty_.contains(line.host) ||
            !host->tests.commands.empty())
            return add_program(role, line);
        host->is_group = true;
        if (role == host_role::client) host->role = role;
        program_hosts_.push_back(static_cast<std::size_t>(host - layout_.hosts.data()));
        return {};
    }

    result<void> add_template(const labelled_line& line) {
        if (layout_.template_host() != nullptr) return bad_input("a second template: expected one");
        if (line.words.size() != 1 || faulty_.contains(line.host))
            return bad_input("expected `template [NAME]: DIRECTORY`, which cannot be faulty");
        auto tests = test_template::read(line.words[0], directory_);
        if (!tests) return tl::unexpected(tests.error());
        const std::string name = line.host.empty() && !find("tests") ? "tests" : line.host;
        if (auto status = add(host_role::client, {line.number, line.key, name, {}}); !status)
            return status;
        layout_.hosts.back().is_group = layout_.has_setup = true;
        layout_.hosts.back().tests = std::move(*tests);
        return {};
    }

    /// The programs of a `check` or `template` line.
    result<void> add_requirements(const labelled_line& line) {
        const auto require = [&](const cluster_host& host, word_list command) {
            layout_.requirements.emplace_back(line.number, host.program).second.command =
                std::move(command);
        };
        if (line.key == "template") {
            const cluster_host& host = *layout_.template_host();
            for (const template_command& each : host.tests.commands) require(host, {each.path});
        } else if (const cluster_check& check = layout_.checks.at(checks_++); !check.checker) {
            require(*find(host_role::checker), check.command);
        }
        return {};
    }

    result<void> add(host_role role, const labelled_line& line) {
        constexpr std::size_t name_bytes_max = 63;
        if (layout_.hosts.size() == cluster_hosts_max)
            return bad_input("more than " + counted(cluster_hosts_max, "program"));
        const bool is_faulty = role == host_role::client && faulty_.contains(line.host);
        const std::size_t servers = layout_.nodes_with(host_role::server).size();
        const std::size_t outsiders = layout_.hosts.size() - layout_.node_count();
        const node_id id(role == host_role::server ? "n" + std::to_string(servers + 1)
                         : is_faulty               ? "n" + std::to_string(++last_node_)
                                                   : "c" + std::to_string(outsiders + 1));
        const std::string name = line.host.empty() ? id.name() : line.host;
        if (name.size() > name_bytes_max || name == "localhost" || name[0] < 'a' ||
            name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos)
            return bad_input("found " + shown(name) + ", expected a host name such as db-1");
        if (find(name) != nullptr) return bad_input("the name " + name + " is used twice");
        layout_.hosts.push_back({role, {name, id}, {line.words, directory_}});
        layout_.hosts.back().is_faulty = is_faulty;
        layout_.hosts.back().program.restarts = !is_faulty;
        return {};
    }

    result<void> check_faulty(const word_list& names) {
        for (const std::string& each : names) {
            const cluster_host* const host = find(lower_case(each));
            if (host == nullptr || !host->is_faulty)
                return bad_input("found " + shown(each) +
                                 ", expected the NAME of a line `client NAME: COMMAND`");
        }
        return {};
    }

    /// Applies an `env`, `user`, `forbid` or `memory` line, and ignores others.
    result<void> configure(cluster_host& host, const labelled_line& line) {
        if (line.key == "forbid") {
            return line_pattern::parse(joined(line.words, " ")).map([&](const line_pattern& it) {
                host.forbidden_lines.push_back(it);
            });
        }
        if (line.key == "memory") {
            layout_.limits_memory = true;
            return parse_byte_count("memory", joined(line.words, "")).map([&](std::uint64_t it) {
                host.program.memory_bytes_max = std::min<std::uint64_t>(it, INT64_MAX);
            });
        }
        if (line.key == "user") {
            if (line.words.size() != 1 || line.words[0].empty())
                return bad_input("expected `user [NODE]: NAME`");
            host.program.user = line.words[0];
            // Checked before the commands, so that an unknown user is reported at its own line.
            layout_.requirements.emplace_back(
                line.number, program{.command = {"/bin/sh"}, .user = line.words[0]});
        }
        if (line.key != "env") return {};
        if (line.words.empty()) return bad_input("expected `env [NODE:] NAME=value ...`");
        for (const std::string& each : line.words) {
            const auto name = assigned_name(each);
            if (!name) return tl::unexpected(name.error());
            std::erase_if(host.program.environment,
                          [&](const std::string& it) { return it.starts_with(*name + "="); });
            host.program.environment.push_back(each);
        }
        return {};
    }

    result<void> set_faults(const word_list& words) {
        if (std::exchange(has_faults_, true)) return bad_input("a second `faults:`: expected one");
        return faults_in(words).map([this](const declared_faults& it) { layout_.faults = it; });
    }

    std::string directory_;
    cluster_layout layout_;
    std::vector<std::size_t> program_hosts_;  // the index of the host of each program
    std::size_t programs_ = 0;                // that add_command() has seen
    std::size_t checks_ = 0;                  // the same
    bool has_faults_ = false;
    std::set<std::string> faulty_;
    std::size_t last_node_ = 0;
};

}  // namespace

std::vector<node_id> cluster_layout::nodes_with(host_role role) const {
    std::vector<node_id> nodes;
    for (const cluster_host& each : hosts) {
        if (each.role == role) nodes.push_back(each.address.node);
    }
    return nodes;
}

std::vector<node_id> cluster_layout::final_nodes() const {
    std::vector<node_id> nodes;
    for (const cluster_host& each : hosts) {
        if (each.has_final_clients()) nodes.push_back(each.address.node);
    }
    return nodes;
}

const cluster_host* cluster_layout::template_host() const {
    const auto has_tests = [](const cluster_host& it) { return !it.tests.commands.empty(); };
    const auto host = std::ranges::find_if(hosts, has_tests);
    return host == hosts.end() ? nullptr : &*host;
}

std::size_t cluster_layout::node_count() const {
    return static_cast<std::size_t>(std::ranges::count_if(hosts, [](const cluster_host& it) {
        return it.role == host_role::server || it.is_faulty;
    }));
}

// ---- the file ----------------------------------------------------------------------------------

result<std::shared_ptr<const cluster_file>> cluster_file::parse(
    const application_file& source, const std::vector<parameter>& reserved) {
    const auto lines = shell_words(with_quoted_patterns(source.text), source.path);
    if (!lines) return tl::unexpected(lines.error());
    if (lines->empty() || lower_case(shell_line(lines->front().words)) != "app processes")
        return bad_input(source.path + ": expected `app processes` as the first line");
    auto file = std::make_shared<cluster_file>();
    file->path_ = source.path;
    file->lines_.assign(lines->begin() + 1, lines->end());
    for (const word_line& each : file->lines_) {
        if (const auto status = file->declare(each, reserved); !status)
            return file->error_at(each.number, status.error());
    }
    word_list values;
    for (const parameter& each : file->parameters_) values.push_back(each.usual);
    auto layout = file->build(values);
    if (!layout) return tl::unexpected(layout.error());
    file->usual_ = std::move(*layout);
    return file;
}

std::shared_ptr<const cluster_file> cluster_file::of_one_program() {
    auto file = std::make_shared<cluster_file>();
    file->is_one_program_ = true;
    file->parameters_ = {
        {"command", "none", "the program and its arguments, quoted as in a shell"}};
    file->usual_ = file->build({"none"}).value();
    return file;
}

result<duration> recovery_bound(const std::string& value) {
    using namespace std::chrono_literals;
    const auto bound = parse_duration(value == "off" ? usual_recovery_bound : value);
    if (bound && *bound >= 1s && *bound <= 24h) return *bound;
    return bad_input("recovers: found " + shown(value) + ", expected 1s to 24h, or off");
}

/// Reads the lines that declare parameters or their defaults.
result<void> cluster_file::declare(const word_line& source,
                                   const std::vector<parameter>& reserved) {
    const labelled_line line = labelled(source);
    if (line.key == "children") {
        children_ = joined(line.words, " ");
        if (line.host.empty() && (children_ == "on" || children_ == "off")) return {};
        return bad_input("expected `children: on` or `children: off`");
    }
    if (line.key == "recovers") {
        recovers_ = joined(line.words, " ");
        if (!line.host.empty()) return bad_input("expected `recovers: DURATION` without a name");
        return recovery_bound(recovers_).map([](duration) {});
    }
    if (line.key == "processors") {
        processors_ = joined(line.words, " ");
        if (!line.host.empty()) return bad_input("expected `processors: N` without a name");
        return check_processors(processors_);
    }
    if (line.key != "param") return {};
    if (!line.host.empty() || line.words.empty()) return bad_input("expected `param NAME=value`");
    for (const std::string& each : line.words) {
        const auto name = assigned_name(each);
        if (!name) return tl::unexpected(name.error());
        if (std::ranges::count(reserved, *name, &parameter::name) != 0)
            return bad_input("every cluster has a parameter " + *name + ": expected another name");
        if (std::ranges::count(parameters_, *name, &parameter::name) != 0)
            return bad_input("the parameter " + *name + " is declared twice");
        parameters_.push_back({*name, each.substr(name->size() + 1), "declared in " + path_});
        parameter_lines_.push_back(line.number);
    }
    return {};
}

result<cluster_layout> cluster_file::build(const word_list& values) const {
    std::vector<labelled_line> lines;
    std::map<std::string, std::string> declared;
    for (const word_line& source : lines_) {
        for (std::size_t index = declared.size();
             index < values.size() && parameter_lines_[index] < source.number; ++index)
            declared[parameters_[index].name] = values[index];
        for (std::string& word : lines.emplace_back(labelled(source)).words)
            word = substituted(word, declared);
    }
    if (is_one_program_) {
        const auto command = shell_words(values.front(), "command");
        if (!command) return tl::unexpected(command.error());
        if (command->size() != 1) return bad_input("command: expected a program and its arguments");
        lines = {{1, "client", "program", command->front().words},
                 {2, "faulty", "", {"program"}},
                 {3, "faults", "", {"stall"}}};
    }
    layout_builder builder(std::filesystem::path(path_).parent_path() / ".");
    for (const auto pass :
         {&layout_builder::count_nodes, &layout_builder::add_host, &layout_builder::add_setup_host,
          &layout_builder::add_check, &layout_builder::add_common_setting,
          &layout_builder::add_host_setting, &layout_builder::add_command}) {
        for (const labelled_line& each : lines) {
            if (const auto status = (builder.*pass)(each); !status)
                return error_at(each.number, status.error());
        }
    }
    cluster_layout layout = builder.take();
    if (!is_one_program_ && layout.nodes_with(host_role::server).empty())
        return bad_input(path_ +
                         ": expected a line `node NAME: COMMAND`; if clients need no server, add "
                         "`node idle: sleep infinity`");
    return layout;
}

const result<cluster_layout>& cluster_file::layout(const settings& parameters) const {
    word_list values;
    for (const parameter& each : parameters_) values.push_back(parameters.value(each.name));
    word_list key = values;
    const std::string& search_path = key.emplace_back(parameters.value(search_path_parameter));
    const std::scoped_lock lock(mutex_);
    if (const auto entry = layouts_.find(key); entry != layouts_.end()) return entry->second;
    auto layout = build(values).and_then([&](cluster_layout it) -> result<cluster_layout> {
        const cluster_host* const host = it.template_host();
        if (host != nullptr && host->tests.commands != usual_.template_host()->tests.commands)
            return bad_input(path_ + ": the commands of a template cannot depend on a parameter");
        it.search_path = search_path_in(search_path).value_or(it.search_path);
        for (cluster_host& each : it.hosts) each.program.search_path = it.search_path;
        for (auto& [line, target] : it.requirements) target.search_path = it.search_path;
        return with_checked_programs(std::move(it));
    });
    return layouts_.emplace(std::move(key), std::move(layout)).first->second;
}

result<cluster_layout> cluster_file::with_checked_programs(cluster_layout layout) const {
    for (const auto& [line, target] : layout.requirements) {
        std::vector<word_list> key{
            target.command, target.environment, {target.user, layout.search_path}};
        if (checked_programs_.contains(key)) continue;
        if (const auto status = check_program(target); !status)
            return error_at(line, status.error());
        checked_programs_.insert(std::move(key));
    }
    return layout;
}

tl::unexpected<error> cluster_file::error_at(std::size_t line, const error& cause) const {
    if (is_one_program_) return bad_input(cause.message);
    return bad_input(path_ + ":" + std::to_string(line) + ": " + cause.message);
}

}  // namespace partita::detail
