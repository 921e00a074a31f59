#include <partita/text/progress.hpp>
#include <partita/trials/printed_history.hpp>

#include <algorithm>

#include <partita/checkers/history_codec.hpp>
#include <partita/checkers/operation_counts.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>

namespace partita {
namespace {

struct client_line {
    node_id node;
    std::string text;  ///< empty if it was withdrawn
};

std::vector<client_line> client_lines(const trace& log, const std::vector<node_id>& clients) {
    std::vector<client_line> lines;
    for (const traced_event& each : log.events()) {
        if (auto note = note_in<history_line>(log, each)) {
            const bool is_wanted = clients.empty() || std::ranges::count(clients, each.node) != 0;
            lines.push_back({each.node, is_wanted ? std::move(note->line) : ""});
        }
        const auto withdrawal = note_in<history_withdrawal>(log, each);
        if (!withdrawal) continue;
        for (std::size_t index = withdrawal->first_line - 1; index < lines.size(); ++index) {
            if (lines[index].node == each.node) lines[index].text.clear();
        }
    }
    return lines;
}

}  // namespace

result<client_history> printed_history(const trace& log) { return printed_history(log, {}); }

result<client_history> printed_history(const trace& log, const name_map& hosts) {
    return printed_history(log, hosts, {});
}

std::string printed_history_text(const trace& log, const std::vector<node_id>& clients) {
    std::string text;
    for (const client_line& each : client_lines(log, clients)) {
        if (!each.text.empty()) text += each.text + "\n";
    }
    return text;
}

result<client_history> printed_history(const trace& log, const name_map& hosts,
                                       const std::vector<node_id>& clients) {
    constexpr std::size_t quoted_bytes_max = 200;
    constexpr std::string_view source = "output of the clients";
    const detail::unwatched_scope unwatched;
    const std::vector<client_line> lines = client_lines(log, clients);
    std::string text;
    for (const client_line& each : lines) text += each.text + "\n";
    auto operations = parse_history(text, source, {.form = form_of(text), .line_order = true});
    if (operations) return operations;
    std::string& message = operations.error().message;
    if (const std::size_t index = operations.error().index; index < lines.size()) {
        const client_line& line = lines[index];
        message += "; " + host_name(hosts, line.node) + " printed " +
                   in_quotes(line.text.substr(0, quoted_bytes_max)) +
                   (line.text.size() > quoted_bytes_max ? "..." : "");
    }
    return operations;
}

std::vector<function_outcomes> printed_operations(const trace& log) {
    return printed_operations_since(log, time_point::min());
}

std::vector<function_outcomes> printed_operations_since(const trace& log, time_point begin) {
    if (log.notes<history_check>().empty()) return {};
    const detail::unwatched_scope unwatched;
    client_history operations = printed_history(log).value_or(client_history{});
    if (begin != time_point::min()) {
        const auto lines = log.notes<history_line>();
        std::erase_if(operations,
                      [&](const client_operation& it) { return lines.at(it.line - 1).at < begin; });
    }
    std::vector<function_outcomes> counts;
    for (function_count& each : count_operations(operations))
        counts.push_back({std::move(each.function), each.ok, each.failed, each.unknown});
    return counts;
}

void add_operations(std::vector<function_outcomes>& total,
                    const std::vector<function_outcomes>& counts) {
    for (const function_outcomes& each : counts) {
        auto slot =
            std::ranges::lower_bound(total, each.function, {}, &function_outcomes::function);
        if (slot == total.end() || slot->function != each.function)
            slot = total.insert(slot, {each.function});
        slot->ok += each.ok;
        slot->failed += each.failed;
        slot->unknown += each.unknown;
    }
}

}  // namespace partita
