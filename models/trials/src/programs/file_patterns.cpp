#include <partita/trials/file_patterns.hpp>

#include <algorithm>
#include <cctype>
#include <optional>
#include <set>
#include <utility>

#include <partita/faults/fault_row.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

/// No name of a file has this form in a label, where `%` is escaped.
constexpr std::string_view file_wildcard = "%*";

std::size_t find_wildcard(std::string_view text) {
    std::size_t place = text.find('%');
    while (place != text.npos && !text.substr(place).starts_with(file_wildcard))
        place = text.find('%', place + file_wildcard.size());
    return place;
}

/// A colon within a name is escaped.
std::size_t find_name_end(std::string_view text) {
    std::size_t place = text.find_first_of("%:");
    while (place != text.npos && text[place] == '%') place = text.find_first_of("%:", place + 2);
    return place;
}

/// A wildcard stays within one name of the path, so the first place of each literal part is best.
bool fits_pattern(std::string_view text, std::string_view pattern) {
    for (bool is_first = true;; is_first = false) {
        const std::size_t end = find_wildcard(pattern);
        const std::string_view part = pattern.substr(0, end);
        const std::size_t place = end == pattern.npos ? text.rfind(part) : text.find(part);
        if (place == text.npos || place > (is_first ? 0 : find_name_end(text))) return false;
        text.remove_prefix(place + part.size());
        if (end == pattern.npos) return text.empty();
        pattern.remove_prefix(end + file_wildcard.size());
    }
}

std::string disk_label(node_id node, std::string_view operation) {
    return node.name() + " at " + std::string(operation);
}

/// In order. A power loss records the operations that it keeps a second time; these are left out.
std::vector<site_label> disk_sites_in(const trace& log) {
    std::vector<site_label> sites;
    std::set<site_id> ids;
    for (const traced_event& each : log.events()) {
        if (each.kind != event_kind::disk) continue;
        site_label site(disk_label(each.node, log.text(each)));
        if (ids.insert(site.id()).second) sites.push_back(std::move(site));
    }
    return sites;
}

/// The ordinal of a site under a pattern; 0 if it is not among `sites`.
std::uint64_t ordinal_under(std::string_view pattern, const site_label& site,
                            const std::vector<site_label>& sites) {
    std::uint64_t count = 0;
    for (const site_label& each : sites) {
        count += fits_pattern(each.parts().stem(), pattern) ? 1U : 0U;
        if (each == site) return count;
    }
    return 0;
}

/// The runs of letters, digits and `extra`, apart from those that begin with an escape.
std::vector<std::string_view> words_of_file(std::string_view file, std::string_view extra) {
    const auto is_part = [&](char it) {
        return std::isalnum(static_cast<unsigned char>(it)) != 0 || extra.find(it) != extra.npos;
    };
    std::vector<std::string_view> words;
    for (const auto* end = file.begin(); end != file.end();) {
        const auto* const begin = std::find_if(end, file.end(), is_part);
        end = std::find_if_not(begin, file.end(), is_part);
        const bool is_escaped = begin != file.begin() && (begin[-1] == '%' || begin[-1] == '\\');
        if (begin != end && !is_escaped) words.emplace_back(begin, end);
    }
    return words;
}

using file_words = std::set<std::string, std::less<>>;

file_words words_of_files(const std::vector<site_label>& sites) {
    file_words words;
    for (const site_label& each : sites) {
        for (const std::string_view word : words_of_file(each.parts().object(), "_"))
            words.emplace(word);
    }
    return words;
}

class pattern_finder {
   public:
    pattern_finder(const trace& log, const std::function<trace()>& in_other_world)
        : sites_(disk_sites_in(log)),
          words_(words_of_files(sites_)),
          in_other_world_(in_other_world) {}

    [[nodiscard]] site_label pattern_of(const site_label& site) {
        const site_parts parts = site.parts();
        const std::string start(
            parts.stem().substr(0, parts.stem().size() - parts.object().size()));
        const auto ordinal_of = [&](const std::string& it) {
            return ordinal_under(start + it, site, sites_);
        };
        const std::string file = without_numbers(without_random_words(parts.object()), ordinal_of);
        const std::uint64_t ordinal = file == parts.object() ? 0 : ordinal_of(file);
        return ordinal == 0 ? site : site_label(start + file + " #" + std::to_string(ordinal));
    }

   private:
    [[nodiscard]] std::string without_random_words(std::string_view file) {
        constexpr std::size_t longest_word_min = 6;  // as of mkstemp
        constexpr std::string_view usual_prefix = "tmp";
        std::string pattern(file);
        std::vector<std::string_view> words = words_of_file(file, "_");
        if (std::ranges::none_of(words, [](auto it) { return it.size() >= longest_word_min; }))
            return pattern;
        std::ranges::reverse(words);
        for (std::string_view word : words) {
            if (!is_random(word)) continue;
            if (word.starts_with(usual_prefix)) word.remove_prefix(usual_prefix.size());
            pattern.replace(static_cast<std::size_t>(word.data() - file.data()), word.size(),
                            file_wildcard);
        }
        return pattern;
    }

    [[nodiscard]] bool is_random(std::string_view word) {
        if (!other_words_) other_words_ = words_of_files(disk_sites_in(in_other_world_()));
        return !other_words_->contains(word) &&
               std::ranges::any_of(*other_words_, [&](const std::string& it) {
                   return it.size() == word.size() && !words_.contains(it);
               });
    }

    /// Short numbers and those with leading zeros are usually positions in a sequence, and stay.
    [[nodiscard]] static std::string without_numbers(const std::string& file,
                                                     const auto& ordinal_of) {
        constexpr std::size_t digits_min = 3;
        std::string pattern = file;
        std::vector<std::string_view> words = words_of_file(file, "");
        std::ranges::reverse(words);
        for (const std::string_view word : words) {
            const std::string_view number(std::ranges::find_if(word, is_digit), word.end());
            if (number.size() < digits_min || number.front() == '0' ||
                !std::ranges::all_of(number, is_digit))
                continue;
            const auto begin = static_cast<std::size_t>(number.data() - file.data());
            const std::size_t end = begin + number.size();
            std::string wider = std::string(pattern).replace(begin, number.size(), file_wildcard);
            // Nothing else would tell this file from the others of its directory.
            const bool is_whole_name =
                (begin == 0 || file[begin - 1] == ':') && (end == file.size() || file[end] == ':');
            if (!is_whole_name || ordinal_of(wider) == ordinal_of(pattern))
                pattern = std::move(wider);
        }
        return pattern;
    }

    std::vector<site_label> sites_;
    file_words words_;
    std::optional<file_words> other_words_;
    const std::function<trace()>& in_other_world_;
};

}  // namespace

bool has_file_pattern(const site_label& site) {
    return find_wildcard(site.text()) != std::string_view::npos &&
           is_site_of(site_place::disk, site.parts());
}

pattern_labels::pattern_labels(std::span<const site_label> patterns) {
    for (const site_label& each : patterns) counts_.emplace(each.parts().stem(), 0);
}

void pattern_labels::add(node_id node, std::string_view operation) {
    if (counts_.empty()) return;
    const std::string label = disk_label(node, operation);
    if (labels_.contains(label)) return;
    for (auto& [pattern, count] : counts_) {
        if (fits_pattern(site_parts(label).stem(), pattern))
            labels_[label].push_back(pattern + " #" + std::to_string(++count));
    }
}

std::vector<std::string> pattern_labels::of(const std::string& label) const {
    const auto it = labels_.find(label);
    return it == labels_.end() ? std::vector<std::string>{} : it->second;
}

schedule with_file_patterns(schedule input, const trace& log,
                            const std::function<trace()>& in_other_world) {
    pattern_finder finder(log, in_other_world);
    for (deviation& each : input.deviations) {
        if (is_site_of(site_place::disk, each.site.parts()))
            each.site = finder.pattern_of(each.site);
    }
    return input;
}

schedule with_file_names(schedule input, const trace& log) {
    if (std::ranges::none_of(input.deviations, has_file_pattern, &deviation::site)) return input;
    const std::vector<site_label> sites = disk_sites_in(log);
    for (deviation& each : input.deviations) {
        if (!has_file_pattern(each.site)) continue;
        const site_parts pattern = each.site.parts();
        std::uint64_t count = 0;
        for (const site_label& site : sites) {
            if (!fits_pattern(site.parts().stem(), pattern.stem()) || ++count < pattern.ordinal())
                continue;
            each.site = site;
            break;
        }
    }
    return input;
}

}  // namespace partita::detail
