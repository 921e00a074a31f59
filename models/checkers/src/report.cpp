#include "report.hpp"

#include <algorithm>
#include <utility>

#include <partita/checkers/initial_state.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {

bool step_meter::reserve(std::uint64_t bytes) {
    bytes_ += bytes;
    no_memory_ = no_memory_ || bytes_ > bounds_.memory_bytes_max;
    return !no_memory_;
}

check_outcome holds(const step_meter& meter) {
    check_outcome outcome;
    outcome.steps = meter.steps();
    return outcome;
}

check_outcome bound_exceeded(const step_meter& meter) {
    check_outcome outcome = holds(meter);
    outcome.verdict = verdict::inconclusive;
    outcome.kind = meter.no_memory() ? "memory bound" : "step bound";
    outcome.explanation = meter.no_memory() ? "the check needs more memory than it may use"
                                            : "the check needs more steps than it may take";
    return outcome;
}

check_outcome never_read(const step_meter& meter) {
    check_outcome outcome = bound_exceeded(meter);
    outcome.kind = "never read";
    outcome.explanation = "no read came after what was acknowledged, so nothing is known of it";
    return outcome;
}

check_outcome violated(std::string kind, std::string explanation, std::vector<std::size_t> evidence,
                       const step_meter& meter) {
    check_outcome outcome = holds(meter);
    outcome.verdict = verdict::violated;
    outcome.kind = std::move(kind);
    outcome.explanation = std::move(explanation);
    std::erase(evidence, absent);
    outcome.evidence = without_repeats(evidence);
    return outcome;
}

std::string location(const client_history& history, std::size_t operation) {
    const std::size_t line = history[operation].line;
    if (is_initial(history[operation])) return "assumed";
    if (line == 0) return "operation " + std::to_string(operation);
    return (history[operation].command.empty() ? "line " : "step ") + std::to_string(line);
}

tl::unexpected<error> bad_input(const client_history& history, std::size_t operation,
                                const std::string& reason) {
    return fail(error_code::bad_input,
                location(history, operation) + ": " + without_controls(reason, 600));
}

std::string unknown_function(const client_operation& operation, const std::string& expected) {
    if (operation.function == "etcd") return "a request of etcd needs the model etcd";
    if (operation.function == "drain")
        return "drain needs the model unordered-queue or total-queue";
    return "unknown function " + operation.function + "; expected " + expected;
}

std::string wrong_argument(const client_operation& operation, const std::string& expected) {
    return operation.function + " of " + shortened(to_text(operation.argument)) + "; expected " +
           expected;
}

std::string wrong_result(const client_operation& operation, const std::string& expected) {
    return operation.function + " returned " + shortened(to_text(operation.result)) +
           "; expected " + expected;
}

bool is_plain_read(const client_operation& read) {
    const history_values* const list = read.argument.list();
    if (list != nullptr && list->size() == 2 && list->back().nothing()) return false;
    return read.argument.nothing() || read.outcome != response_kind::ok ||
           read.argument == read.result;
}

std::string quoter::operator()(std::size_t operation) {
    if (!named_.insert(operation).second) return location(history_, operation);
    return "`" + shortened(to_text(history_[operation])) + "` (" + location(history_, operation) +
           ")";
}

std::string shortened(std::string text) {
    constexpr std::size_t quoted_max = 240;
    if (text.size() <= quoted_max) return text;
    constexpr std::size_t half = (quoted_max - 5) / 2;
    return text.substr(0, half) + " ... " + text.substr(text.size() - half);
}

std::vector<std::size_t> witness_of(linearization_points points) {
    std::ranges::stable_sort(points, {}, [](const auto& it) { return it.first; });
    std::vector<std::size_t> order;
    order.reserve(points.size());
    for (const auto& each : points) order.push_back(each.second);
    return order;
}

std::vector<std::size_t> without_repeats(const std::vector<std::size_t>& indices) {
    std::vector<std::size_t> unique;
    std::set<std::size_t> members;
    for (const std::size_t index : indices) {
        if (members.insert(index).second) unique.push_back(index);
    }
    return unique;
}

}  // namespace partita::detail
