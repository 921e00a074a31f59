#include <partita/trials/clients.hpp>

#include <map>
#include <string>
#include <string_view>

#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

history_value value_of(const std::string& word) {
    if (word.empty()) return {};
    const auto number = parse_number<std::int64_t>(word);
    // `007` and `-0` stay strings: as numbers they would not round-trip.
    if (number && std::to_string(*number) == word) return {*number};
    return {word};
}

history_value argument_of(const std::vector<std::string>& words) {
    if (words.size() < 2) return {};
    if (words.size() == 2) return value_of(words[1]);
    history_values rest;
    for (std::size_t index = 1; index < words.size(); ++index)
        rest.push_back(value_of(words[index]));
    return {rest};
}

}  // namespace

client_history clients_of(const history& operations) {
    client_history entries;
    std::map<std::string, std::int64_t> clients;  // current process, by node
    std::int64_t next = 0;
    for (const operation& each : operations) {
        const command& request = each.command;
        client_operation entry;
        entry.process =
            request.background ? next++ : clients.try_emplace(request.node, next).first->second;
        if (!request.background && entry.process == next) ++next;
        entry.function = request.name;
        if (!request.arguments.empty()) entry.key = value_of(request.arguments[0]);
        entry.argument = argument_of(request.arguments);
        entry.outcome = each.response.kind;
        entry.invoked = each.invoked_position;
        entry.command = to_text(request);
        entry.line = each.step + 1;
        if (entry.outcome == response_kind::unknown) {
            if (!request.background) clients.erase(request.node);
        } else {
            entry.responded = each.responded_position;
            entry.result = value_of(each.response.value);
        }
        entries.push_back(std::move(entry));
    }
    return entries;
}

std::optional<finding> finding_of(const result<check_outcome>& check) {
    if (!check) return finding{"unusable history", check.error().message};
    if (check->verdict == verdict::holds) return std::nullopt;
    if (check->verdict == verdict::violated) {
        return finding{.kind = check->kind,
                       .explanation = check->explanation,
                       .decided = check->prefix_end,
                       .citation = {{check->evidence.begin(), check->evidence.end()},
                                    {check->edges.begin(), check->edges.end()}}};
    }
    if (check->kind == "step bound") throw bound_reached{"steps of the checker"};
    static thread_local std::string reason;  // must outlive the exception
    reason = check->kind;
    throw bound_reached{reason};
}

std::optional<finding> finding_of(const result<check_outcome>& check,
                                  const client_history& operations) {
    std::optional<finding> failure = finding_of(check);
    if (!failure) return failure;
    citation& cited = failure->citation;
    cited.by_line = true;
    for (std::uint64_t& each : cited.operations) each = operations.at(each).line;
    for (auto& [first, second] : cited.edges)
        std::tie(first, second) = std::pair(operations.at(first).line, operations.at(second).line);
    return failure;
}

}  // namespace partita
