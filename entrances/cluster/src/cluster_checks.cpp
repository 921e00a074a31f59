#include "cluster_checks.hpp"

#include <algorithm>

#include <partita/checkers/initial_state.hpp>
#include <partita/runtime/node.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/clients.hpp>
#include <partita/trials/printed_history.hpp>

#include "noted_failures.hpp"

namespace partita::detail {
namespace {

std::vector<std::string> items_of_option(std::string value) {
    std::ranges::replace(value, ',', ' ');
    return words_in(value);
}

result<void> set_option(cluster_check& check, const std::string& word,
                        const std::function<result<node_id>(const std::string&)>& client_named) {
    const std::string key = lower_case(word.substr(0, word.find('=')));
    const std::string value = word.substr(key.size() + 1);
    const std::vector<std::string> items = items_of_option(value);
    if (key == "initial" && !check.initial) {
        check.initial = value;
    } else if (key == "functions" && check.functions.empty() && !items.empty()) {
        check.functions = items;
    } else if (key == "clients" && check.clients.empty() && !items.empty()) {
        for (const std::string& each : items) {
            const result<node_id> client = client_named(each);
            if (!client) return tl::unexpected(client.error());
            check.clients.push_back(*client);
        }
    } else {
        return fail(error_code::bad_input,
                    "found " + shown(word) +
                        ", expected one each of initial=VALUE, clients=A,B and functions=F,G");
    }
    return {};
}

/// May insert the operations that create the initial state.
result<check_outcome> apply_check(const cluster_check& check, client_history& operations) {
    if (!check.initial) return check.checker->check(operations, {});
    return check_from(initial_value(*check.initial), *check.checker, operations);
}

/// Whether the checker refuses the history only because of what its operations returned.
bool has_unexpected_result(const history_checker& checker, client_history operations) {
    for (client_operation& each : operations) {
        each.outcome = response_kind::fail;
        each.result = {};
    }
    return checker.check(operations, {}).has_value();
}

std::optional<finding> judge_by_model(const cluster_check& check, const name_map& hosts,
                                      const evidence& facts, bool is_cut_short) {
    auto printed = printed_history(facts.trace, hosts, check.clients);
    if (!printed) {
        throw unusable_output(printed.error().message +
                              "; a client prints only its history to standard output");
    }
    // A misspelt function would leave its operations unchecked.
    const bool lacks_function = std::ranges::any_of(check.functions, [&](const std::string& it) {
        return std::ranges::count(*printed, it, &client_operation::function) == 0;
    });
    std::erase_if(*printed, [&](const client_operation& it) {
        return !check.functions.empty() && std::ranges::count(check.functions, it.function) == 0;
    });
    client_history operations = *printed;
    if (check.weaken) check.weaken(operations, facts);
    if (check.adapt) {
        std::vector<time_point> times;
        for (const auto& each : facts.trace.notes<history_line>()) times.push_back(each.at);
        if (auto failure = check.adapt(operations, times)) return failure;
    }
    const auto outcome = apply_check(check, operations);
    // A server that has lost its data may answer with null where a number belongs.
    if (!outcome && facts.is_disturbed && has_unexpected_result(*check.checker, *printed))
        return finding{"unexpected result", outcome.error().message};
    if (!outcome) throw unusable_output("output of the clients: " + outcome.error().message);
    if (outcome->verdict == verdict::violated) return finding_of(outcome, operations);
    if (is_cut_short) return std::nullopt;
    if (lacks_function && !facts.is_disturbed)
        throw bound_reached{"no client printed one of the functions of the check"};
    if (std::ranges::count(*printed, response_kind::ok, &client_operation::outcome) == 0)
        throw bound_reached{no_success_kind};
    return finding_of(outcome);
}

/// A trial that ends early has a better reason than that its checker has not run.
std::optional<finding> judge_by_program(std::size_t index, const evidence& facts) {
    for (const traced_event& each : facts.trace.events()) {
        const auto end = note_in<checker_verdict>(facts.trace, each);
        if (!end || end->check != index || end->status == 0) continue;
        const std::string description = description_of(facts.trace, each, end->description);
        if (end->status != 1) {
            throw unusable_output(description +
                                  "; expected 0 if the history is right, and 1 if it is wrong");
        }
        return finding{.kind = "checker failed",
                       .explanation = description,
                       .citation = {.event = each.id.value, .words = description},
                       .failure = failure_of(facts.trace, each)};
    }
    return std::nullopt;
}

}  // namespace

result<cluster_check> parse_check(
    const std::vector<std::string>& words,
    const std::function<result<node_id>(const std::string&)>& client_named) {
    cluster_check check;
    std::vector<std::string> model;
    for (auto word = words.begin(); word != words.end(); ++word) {
        if (model.empty() && lower_case(*word) == "run") {
            check.command.assign(word + 1, words.end());
            if (!check.command.empty() && !check.initial && check.functions.empty()) return check;
            return fail(error_code::bad_input, "expected `check: [clients=A,B] run COMMAND`");
        }
        if (word->find('=') == std::string::npos) {
            model.push_back(*word);
        } else if (auto status = set_option(check, *word, client_named); !status) {
            return tl::unexpected(status.error());
        }
    }
    const std::string name = lower_case(shell_line(model));
    const auto match = std::ranges::find_if(history_checkers(), [&](const history_checker& it) {
        return name == it.model || name == it.model + " " + it.consistency;
    });
    if (match == history_checkers().end()) {
        return fail(error_code::bad_input,
                    "unknown check " + shown(shell_line(model)) +
                        ": expected MODEL [CONSISTENCY] from `check --list`, or `run COMMAND`");
    }
    check.checker = &*match;
    client_history none;
    return apply_check(check, none).map([&](const check_outcome&) { return check; });
}

std::vector<printed_operation> operations_under(const std::vector<cluster_check>& checks,
                                                const trace& log) {
    const auto lines = log.notes<history_line>();
    // The records of an array on one line have consecutive line numbers.
    const auto line = [&](std::size_t number) -> const auto& {
        return lines[std::clamp<std::size_t>(number, 1, lines.size()) - 1];
    };
    const auto selects = [](const auto& names, const auto& name) {
        return names.empty() || std::ranges::count(names, name) != 0;
    };
    std::vector<printed_operation> operations;
    for (client_operation& each : printed_history(log).value_or(client_history{})) {
        const node_id client = line(each.line).node;
        const time_point ended = line(each.response_line).at;
        const bool is_modelled = std::ranges::any_of(checks, [&](const cluster_check& it) {
            return it.checker != nullptr && selects(it.clients, client) &&
                   selects(it.functions, each.function);
        });
        operations.push_back({.operation = std::move(each),
                              .client = client,
                              .ended = ended,
                              .is_modelled = is_modelled});
    }
    return operations;
}

std::optional<finding> check_histories(const std::vector<cluster_check>& checks,
                                       const std::string& property, const name_map& hosts,
                                       const evidence& facts, bool is_cut_short) {
    if (checks.empty()) {
        if (!printed_history(facts.trace, hosts).value_or(client_history{}).empty())
            throw bound_reached{"the clients print a history, but the cluster file has no check"};
        return std::nullopt;
    }
    // One check that cannot decide must not hide the violation of another.
    std::optional<bound_reached> bound;
    for (std::size_t index = 0; index < checks.size(); ++index) try {
            if (checks[index].property != property) continue;
            if (facts.trace.notes<history_line>().empty()) {
                if (is_cut_short) return std::nullopt;
                throw bound_reached{"no client printed an operation"};
            }
            if (auto failure = checks[index].checker == nullptr
                                   ? judge_by_program(index, facts)
                                   : judge_by_model(checks[index], hosts, facts, is_cut_short))
                return failure;
        } catch (const bound_reached& reason) {
            bound = reason;
        }
    if (bound) throw bound_reached{bound->which};
    return std::nullopt;
}

}  // namespace partita::detail
