#include <partita/faults/kind.hpp>
#include <partita/trials/kind_list.hpp>

#include <algorithm>
#include <sstream>

#include <partita/faults/fault_row.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/programs.hpp>

namespace partita {
namespace {

/// One part of a list: `delay=2:500ms+3s`.
struct kind_part {
    std::string name;
    std::string most;   ///< without `=`; empty if absent
    std::string sizes;  ///< without `:`
};

std::vector<kind_part> kind_parts_of(const std::string& list) {
    std::vector<kind_part> all;
    std::istringstream parts(list);
    for (std::string each; std::getline(parts, each, ',');) {
        const std::size_t colon = std::min(each.find(':'), each.size());
        const std::size_t bound = std::min(each.find('='), colon);
        kind_part& part = all.emplace_back();
        part.name = each.substr(0, bound);
        if (bound != colon) part.most = each.substr(bound + 1, colon - bound - 1);
        if (colon != each.size()) part.sizes = each.substr(colon + 1);
        // Make `omission=` and `delay:` fail to parse.
        if (bound != colon && part.most.empty()) part.most = "?";
        if (colon != each.size() && part.sizes.empty()) part.sizes = "?";
    }
    return all;
}

std::optional<duration> size_in(const std::string& word) {
    if (word == "permanent" || word == "good") return duration{0};  // `good` is the older word
    if (word == "quiet") return until_quiet;
    if (word == "once") return at_once;
    const auto read = parse_duration(word);
    return read && *read > duration{0} ? std::optional(*read) : std::nullopt;
}

/// Parses `500ms+3s`. The error states what was expected.
result<std::vector<duration>> sizes_in(const std::string& list, fault_kind kind) {
    if (row_of(kind).sizes.empty())
        return fail(error_code::bad_input, "expected no sizes: faults of that kind have none");
    const bool is_crash = kind == fault_kind::crash;
    const bool may_be_permanent = row_of(kind).may_be_permanent;
    std::vector<duration> sizes;
    std::istringstream words(list);
    for (std::string word; std::getline(words, word, '+');) {
        const auto size = size_in(word);
        const bool needs_crash = size && (*size == until_quiet || *size == at_once);
        if (!size || (needs_crash && !is_crash) || (*size == duration{0} && !may_be_permanent)) {
            return fail(error_code::bad_input,
                        "expected sizes such as 500ms+3s after ':'" +
                            std::string(may_be_permanent ? ", or permanent" : "") +
                            (is_crash ? ", once (restart immediately), or quiet "
                                        "(restart when no event is pending)"
                                      : "") +
                            "; a bound comes first: delay=1:3s");
        }
        sizes.push_back(*size);
    }
    return sizes;
}

}  // namespace

result<void> allow_kinds(fault_plan& plan, const std::string& list, const application& app) {
    const auto refuse = [](const std::string& reason) {
        return fail(error_code::bad_input, reason);
    };
    if (list.empty() || list.back() == ',')
        return refuse("expected a kind of fault after each comma");
    for (const kind_part& each : kind_parts_of(list)) {
        const auto most = each.most.empty() ? std::optional(fault_plan::unbounded)
                                            : parse_number<std::uint32_t>(each.most, 0, 1'000'000);
        if (!most) return refuse("expected a number from 0 to 1000000 after '='");
        if (each.name == "usual" && each.sizes.empty()) {
            allow_usual_kinds(plan, app, *most);
            continue;
        }
        if (each.name == "all" || each.name == to_text(fault_kind::disk))
            plan.has_only_slow_disks = false;
        if (each.name == "all" && each.sizes.empty()) {
            for (const fault_kind one : all_fault_kinds(app)) (void)plan.allow(one, *most);
            continue;
        }
        const auto kind = parse_fault_kind(each.name);
        if (!kind) {
            std::vector<std::string> choices{"all", "usual"};
            for (const fault_kind one : all_fault_kinds(app)) choices.emplace_back(to_text(one));
            return refuse("unknown fault '" + each.name + "': expected one or more of " +
                          joined(choices) +
                          ", separated by commas, each with an optional bound: omission=2");
        }
        if (const auto status = check_fault_kind(app, *kind); !status)
            return refuse(status.error().message);
        (void)plan.allow(*kind, *most);
        if (each.sizes.empty()) continue;
        auto sizes = sizes_in(each.sizes, *kind);
        if (!sizes) return refuse(sizes.error().message);
        (void)plan.sized(*kind, std::move(*sizes));
    }
    return {};
}

std::string with_usual_replaced(const std::string& list, const std::string& kinds) {
    const auto text_of = [](const kind_part& it) {
        return it.name + (it.most.empty() ? "" : "=" + it.most) +
               (it.sizes.empty() ? "" : ":" + it.sizes);
    };
    std::vector<kind_part> parts;
    bool has_usual = false;
    for (const kind_part& each : kind_parts_of(list)) {
        if (each.name != "usual" || !each.sizes.empty()) {
            parts.push_back(each);
            continue;
        }
        has_usual = true;
        for (kind_part replacement : kind_parts_of(kinds)) {
            if (replacement.most.empty()) replacement.most = each.most;
            parts.push_back(std::move(replacement));
        }
    }
    // A list with a mistake stays as it is, so that its error quotes what the user has written.
    return has_usual && !list.ends_with(',') ? joined_names(parts, text_of, ",") : list;
}

bool names_group(const std::string& list) {
    return std::ranges::any_of(kind_parts_of(list), [](const kind_part& it) {
        return it.name == "all" || it.name == "usual";
    });
}

bool names_kind(const std::string& list, fault_kind kind) {
    return std::ranges::count(kind_parts_of(list), to_text(kind), &kind_part::name) != 0;
}

}  // namespace partita
