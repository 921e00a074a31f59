#include <partita/schedules/site_windows.hpp>

#include <algorithm>
#include <functional>
#include <utility>

#include <partita/schedules/trial.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/quote.hpp>

#include "site_words.hpp"

namespace partita {

bool has_window(const deviation& line) {
    const std::vector<std::string>& words = line.arguments;
    return words.size() >= 2 && words[words.size() - 2] == "during" &&
           words.back().find("..") != std::string::npos;
}

result<time_window> window_of(const deviation& line) {
    const std::string_view range = line.arguments.back();
    const auto begin = parse_duration(range.substr(0, range.find("..")));
    const auto end = parse_duration(range.substr(range.find("..") + 2));
    if (begin && end && begin->count() >= 0 && *begin <= *end) return time_window{*begin, *end};
    return fail(error_code::bad_input,
                "expected two times in order, as in 'during 3s..5s', found " + shown(range));
}

deviation without_window(deviation line) {
    if (has_window(line)) line.arguments.resize(line.arguments.size() - 2);
    return line;
}

deviation with_window(deviation line, time_window window) {
    line = without_window(std::move(line));
    line.arguments.emplace_back("during");
    line.arguments.push_back(to_text(window.begin) + ".." + to_text(window.end));
    return line;
}

schedule with_fixed_ordinals(schedule input, const trial_report& report) {
    for (const auto& [index, ordinal] : report.fixed_ordinals) {
        if (index >= input.deviations.size() || !has_window(input.deviations[index])) continue;
        deviation& line = input.deviations[index];
        line = without_window(std::move(line));
        line.site = site_label(line.site.parts().with_ordinal(ordinal));
    }
    return input;
}

void site_windows::add(std::size_t index, const deviation& line, site_id site) {
    site_hasher stem;
    for (const std::string& word : detail::label_words(line.site.parts().stem())) {
        const std::optional<std::uint64_t> number = detail::ordinal_of(word);
        stem = number ? stem.ordinal(*number) : stem.word(word);
    }
    entries_.push_back({.window = window_of(line).value(),
                        .stem = stem,
                        .variant = site.value ^ line.site.id().value,
                        .sites_left = line.site.parts().ordinal(),
                        .index = index});
    is_sorted_ = false;
}

std::optional<std::size_t> site_windows::take(site_id site, std::uint64_t ordinal,
                                              std::chrono::nanoseconds now) {
    if (!std::exchange(is_sorted_, true))
        std::ranges::sort(entries_, std::greater{},
                          [](const entry& it) { return std::pair(it.window.begin, it.index); });
    for (auto it = entries_.end(); it != entries_.begin() && (--it)->window.begin <= now;) {
        if (it->window.end < now) {
            it = entries_.erase(it);
        } else if ((it->stem.ordinal(ordinal).id().value ^ it->variant) == site.value &&
                   std::exchange(it->last_ordinal, ordinal) != ordinal && --it->sites_left == 0) {
            const std::size_t index = it->index;
            entries_.erase(it);
            return index;
        }
    }
    return std::nullopt;
}

}  // namespace partita
