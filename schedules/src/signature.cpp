#include <partita/schedules/signature.hpp>

#include <algorithm>
#include <map>
#include <optional>

#include <partita/schedules/codec.hpp>

#include <partita/schedules/node_names.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

#include "lexer.hpp"
#include "site_words.hpp"

namespace partita {
namespace detail {
namespace {

/// The words of one fault, without ordinals and durations; nodes have their original names.
using fault_words = std::vector<std::string>;

/// The number of orders of similar faults to compare before breaking ties by input order.
constexpr std::size_t orders_max = 1'000;

/// Above this count, faults are lettered in input order. No shrunk schedule is that large.
constexpr std::size_t ordered_faults_max = 64;

void append_words(fault_words& fault, const std::vector<std::string>& words) {
    for (const auto& word : words) {
        if (!ordinal_of(word) && !parse_duration(word)) fault.push_back(word);
    }
}

/// a, b, ..., z, aa, ab, ...
std::string alias_of(std::size_t index) {
    std::string letters(1, static_cast<char>('a' + index % 26));
    return index < 26 ? letters : alias_of(index / 26 - 1) + letters;
}

bool has_groups(const fault_words& fault) { return std::ranges::count(fault, "{") != 0; }

/// Assigns letters to nodes.
class node_aliases {
   public:
    /// Formats a fault, and assigns the next letters to its new nodes.
    std::string add(const fault_words& fault) {
        return joined_names(
            arranged(fault), [this](const auto& word) { return anonymize(word); }, " ");
    }

   private:
    /// Sorts the nodes within braces and the groups of a partition, whose order is irrelevant.
    [[nodiscard]] fault_words arranged(const fault_words& fault) const {
        if (!has_groups(fault)) return fault;
        const auto first = std::find(fault.begin(), fault.end(), "{");
        std::vector<std::vector<std::string>> groups;
        fault_words suffix;  // the words after the groups
        for (auto word = first; word != fault.end(); ++word) {
            if (*word == "{") {
                groups.emplace_back();
            } else if (is_node_name(*word)) {
                groups.back().push_back(*word);
            } else if (*word != "}") {
                suffix.push_back(*word);
            }
        }
        const auto sort_key = [&](const std::string& node) {  // nodes without a letter come last
            const auto match = aliases_.find(node);
            return std::pair(match == aliases_.end() ? "~" : match->second, node);
        };
        for (auto& each : groups) std::ranges::sort(each, {}, sort_key);
        if (std::find(fault.begin(), first, "partition") != first) {
            std::sort(groups.begin(), groups.end(), [&](const auto& one, const auto& other) {
                if (one.size() != other.size()) return one.size() < other.size();
                return std::ranges::lexicographical_compare(one, other, {}, sort_key, sort_key);
            });
        }
        fault_words words(fault.begin(), first);
        for (const auto& each : groups) {
            words.emplace_back("{");
            words.insert(words.end(), each.begin(), each.end());
            words.emplace_back("}");
        }
        words.insert(words.end(), suffix.begin(), suffix.end());
        return words;
    }

    std::string anonymize(const std::string& word) {
        if (is_node_name(word))
            return aliases_.try_emplace(word, alias_of(aliases_.size())).first->second;
        return word == "{" || word == "}" ? word : quote_if_needed(word);
    }

    std::map<std::string, std::string> aliases_;
};

/// Tries every order of faults that minimises each next line, and keeps the smallest result.
class order_search {
   public:
    std::vector<std::string> run(std::vector<fault_words> faults) {
        extend({}, {}, std::move(faults));
        return std::move(*best_);
    }

   private:
    using lines = std::vector<std::string>;

    void extend(const node_aliases& letters, lines prefix, std::vector<fault_words> rest) {
        if (rest.empty()) {
            ++orders_;
            std::sort(prefix.begin(), prefix.end());
            if (!best_ || prefix < *best_) best_ = std::move(prefix);
            return;
        }
        // Groups come last, because only the other faults distinguish their nodes.
        const bool only_groups = std::ranges::all_of(rest, has_groups);
        lines next;
        std::optional<std::string> minimum;
        for (std::size_t index = 0; index < rest.size(); ++index) {
            next.push_back(node_aliases(letters).add(rest[index]));
            if (has_groups(rest[index]) != only_groups) continue;
            if (!minimum || next[index] < *minimum) minimum = next[index];
        }
        for (std::size_t index = 0; index < rest.size() && orders_ < orders_max; ++index) {
            const auto end = rest.begin() + static_cast<std::ptrdiff_t>(index);
            const bool is_repetition = std::find(rest.begin(), end, rest[index]) != end;
            if (next[index] == *minimum && !is_repetition) take(letters, prefix, rest, index);
        }
    }

    void take(node_aliases letters, lines prefix, std::vector<fault_words> rest,
              std::size_t index) {
        prefix.push_back(letters.add(rest[index]));
        rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(index));
        extend(letters, std::move(prefix), std::move(rest));
    }

    std::size_t orders_ = 0;
    std::optional<lines> best_;
};

/// The deviations and fault steps of a schedule, in canonical order.
std::vector<fault_words> faults_of(const schedule& input) {
    std::vector<fault_words> faults;
    for (const auto& each : canonical(input).deviations) {
        fault_words fault{each.action};
        append_words(fault, label_words(each.site.text()));
        append_words(fault, each.arguments);
        faults.push_back(std::move(fault));
    }
    for (const auto& each : input.steps) {
        if (const auto* const entry = std::get_if<fault_step>(&each)) {
            fault_words fault{"fault", entry->name};
            append_words(fault, entry->arguments);
            faults.push_back(std::move(fault));
        }
    }
    // Named nodes get the same letters as n1 to nN.
    const std::vector<std::string> names = node_names_in(input);
    for (fault_words& fault : faults) {
        for (std::string& word : fault) {
            const auto name = std::ranges::find(names, word);
            if (name != names.end()) word = "n" + std::to_string(name - names.begin() + 1);
        }
    }
    return faults;
}

/// Returns the faults as sorted lines with nodes replaced by a, b, ... in order of first
/// appearance. Faults are ordered to minimise each next line, so schedules that differ only in node
/// names give equal lines. All ties are tried, up to orders_max orders.
std::vector<std::string> anonymized_lines(const std::vector<fault_words>& faults) {
    if (faults.size() <= ordered_faults_max) return order_search().run(faults);
    node_aliases letters;
    std::vector<std::string> lines;
    lines.reserve(faults.size());
    for (const auto& fault : faults) lines.push_back(letters.add(fault));
    std::sort(lines.begin(), lines.end());
    return lines;
}

}  // namespace
}  // namespace detail

std::string skeleton(const schedule& input) {
    return joined(detail::anonymized_lines(detail::faults_of(input)), "; ");
}

std::string signature_of(const schedule& input, const violation& failure) {
    std::string subject = input.application.name;
    for (const auto& [name, value] : input.application.parameters) {
        // Node count, latency and seed can expose a bug but do not cause it.
        if (name != "nodes" && name != "latency" && name != "seed")
            subject.append(" ").append(name).append("=").append(value);
    }
    return to_hex(site_hasher{}
                      .word(subject)
                      .word(failure.property)
                      .word(failure.kind)
                      .word(skeleton(input))
                      .id()
                      .value);
}

}  // namespace partita
