#include <partita/faults/kind.hpp>
#include <partita/trials/causes.hpp>

#include <algorithm>
#include <cctype>

#include <partita/faults/fault_row.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita {
namespace {

/// Names such as `alice-0` and `etcd_server` are one word.
bool is_in_word(char it) {
    return std::isalnum(static_cast<unsigned char>(it)) != 0 || it == '-' || it == '_';
}

/// Calls `visit` with each word, until it returns false.
void for_each_word(std::string_view text, const auto& visit) {
    for (const auto* end = text.begin(); end != text.end();) {
        const auto* const begin = std::find_if(end, text.end(), is_in_word);
        end = std::find_if_not(begin, text.end(), is_in_word);
        if (begin != end && !visit(std::string_view(begin, end))) return;
    }
}

bool has_digit(std::string_view word) { return std::ranges::any_of(word, is_digit); }

std::string without_number(std::string name) {
    std::erase_if(name, [](char it) { return is_digit(it) || it == '-'; });
    return name;
}

void add_fault(failure_cause& cause, const application& app, fault_kind kind, node_id target) {
    // A kept change is a detail of its crash.
    if (kind == fault_kind::writeback) return;
    const std::string name = target == node_id{} ? "" : host_name(app.host_names, target);
    cause.faults.insert(std::string(to_text(kind)) + " " + without_number(name));
}

/// Whether `fault` has all effects of `earlier` on a program.
bool includes_fault(const std::string& fault, const std::string& earlier) {
    const auto lead_of = [](fault_kind kind) { return std::string(to_text(kind)) + " "; };
    for (const fault_kind kind : all_fault_kinds()) {
        if (!fault.starts_with(lead_of(kind))) continue;
        const std::string target = fault.substr(lead_of(kind).size());
        return std::ranges::any_of(all_fault_kinds(), [&](fault_kind other) {
            return includes_kind(kind, other) && earlier == lead_of(other) + target;
        });
    }
    return fault == earlier;
}

std::set<std::string_view> values_in(std::string_view text) {
    std::set<std::string_view> values;
    for_each_word(text, [&](std::string_view word) {
        if (has_digit(word)) values.insert(word);
        return true;
    });
    return values;
}

}  // namespace

std::uint32_t wording_of(std::string_view text) {
    constexpr std::size_t words_max = 16;
    constexpr std::size_t bytes_max = 512;
    std::uint64_t digest = 0;
    std::size_t words = 0;
    for_each_word(text.substr(0, bytes_max), [&](std::string_view word) {
        if (has_digit(word)) return true;
        digest = mix_bits(digest ^ name_hash(word));
        return ++words < words_max;
    });
    return static_cast<std::uint32_t>(digest);
}

failure_cause cause_of(const application& app, const failing_schedule& failure) {
    const violation& problem = failure.violation;
    failure_cause cause{problem.property + ": " + problem.kind, {}, problem.identity};
    // The identity names the mistake and its call, and many faults show the same one.
    if (app.has_tests && problem.property == calls_property) return cause;
    for (const step& each : failure.schedule.steps) {
        const auto* const words = std::get_if<fault_step>(&each);
        if (words == nullptr) continue;
        const auto fault = parse_fault(app, *words);
        if (!fault || fault->ends) continue;
        const std::vector<node_id> targets = fault->faulty();
        add_fault(cause, app, fault->kind,
                  targets.empty() ? fault->arguments.node : targets.front());
    }
    for (const deviation& each : failure.schedule.deviations) {
        const auto action = parse_action(each);
        if (!action) continue;
        // To stop a program before an operation, a schedule lets that fail and kills it there.
        const auto is_kill_here = [&](const deviation& it) {
            const auto other = it.site == each.site ? parse_action(it) : action;
            return other && other->kind == fault_kind::kill;
        };
        if (action->kind != fault_kind::disk ||
            std::ranges::none_of(failure.schedule.deviations, is_kill_here))
            add_fault(cause, app, action->kind, node_id(each.site.parts().node()));
    }
    return cause;
}

bool is_explained_by(const failure_cause& failure, const failure_cause& earlier) {
    const auto is_present = [&](const std::string& needed) {
        return std::ranges::any_of(failure.faults,
                                   [&](const auto& it) { return includes_fault(it, needed); });
    };
    // An earlier cause without an identity could be any bug of its kind, so it explains none.
    const bool is_same = failure.identity && earlier.identity
                             ? same_identity(*failure.identity, *earlier.identity)
                             : failure.identity == earlier.identity;
    return failure.symptom == earlier.symptom && is_same &&
           std::ranges::all_of(earlier.faults, is_present);
}

bool keeps_cause(const application& app, const failing_schedule& smallest,
                 const failing_schedule& candidate) {
    if (!same_failure(smallest.violation, candidate.violation)) return false;
    const failure_cause before = cause_of(app, smallest);
    const failure_cause after = cause_of(app, candidate);
    if (after.faults.size() >= before.faults.size()) return true;
    const std::set<std::string_view> old_values = values_in(smallest.violation.explanation);
    return old_values.empty() ||
           std::ranges::any_of(values_in(candidate.violation.explanation),
                               [&](std::string_view it) { return old_values.contains(it); });
}

}  // namespace partita
