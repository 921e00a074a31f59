#include <algorithm>
#include <stdexcept>

#include <partita/schedules/trial.hpp>
#include <partita/text/list.hpp>

namespace partita {

action_id action_id_of(std::string_view verb, const std::vector<std::string>& arguments) {
    site_hasher words = site_hasher{}.word(verb);
    for (const std::string& each : arguments) words = words.word(each);
    return action_id{words.id().value};
}

std::size_t deviations_of(std::span<const decision> taken) {
    return static_cast<std::size_t>(std::ranges::count_if(
        taken, [](const decision& each) { return each.action != wait_longer; }));
}

void vocabulary::add(site_id id, std::string label) {
    if (knows(id)) return;
    labels_.insert(id.value).value = label;
    fresh_.emplace_back(id, std::move(label));
}

const std::string& vocabulary::label_of(site_id id) const {
    if (!knows(id)) throw std::out_of_range("no trial has met this site");
    return *labels_.find(id.value);
}

action_id vocabulary::add_action(std::string verb, std::vector<std::string> arguments) {
    const action_id id = action_id_of(verb, arguments);
    actions_.try_emplace(id, words{std::move(verb), std::move(arguments)});
    return id;
}

void vocabulary::spell(std::span<const decision> taken, std::vector<deviation>& into) const {
    for (const decision& each : taken) {
        const site_label site(label_of(each.site));
        if (const auto action = actions_.find(each.action); action != actions_.end()) {
            into.push_back({action->second.verb, site, action->second.arguments});
            continue;
        }
        if (!is_wait(each)) {
            const std::string& other = label_of(held_until(each.action));
            into.push_back({"hold", site, words_in("until " + other)});
            continue;
        }
        std::uint64_t passed = 0;
        while (arrival_of(site.id(), passed) != each.site) ++passed;
        const std::vector<std::string> past{"past", std::to_string(passed + 1)};
        const auto same = std::find_if(into.begin(), into.end(), [&](const deviation& one) {
            return passed > 0 && one.site == site && !one.arguments.empty() &&
                   one.arguments.front() == "past";
        });
        if (same != into.end()) {
            same->arguments = past;
        } else {
            into.push_back({each.action == let_overtake ? "reorder" : "hold", site, past});
        }
    }
}

deviation vocabulary::spelled(const decision& one) const {
    std::vector<deviation> deviations;
    spell({&one, 1}, deviations);
    return deviations.front();
}

std::string with_names(std::string_view label, const name_map& names) {
    std::string renamed;
    for (const std::string& word : words_in(label)) {
        const auto other = names.find(word);
        if (!renamed.empty()) renamed += ' ';
        renamed += other == names.end() ? word : other->second;
    }
    return renamed;
}

decision vocabulary::renamed(const decision& one, const name_map& names) {
    const std::string& label = label_of(one.site);
    const std::string other = with_names(label, names);
    const site_id before = site_id_of(label);
    const site_id after = site_id_of(other);
    decision found{after, one.action};
    if (one.site != before) found.site = unsynced_of(after);
    add(found.site, other);
    if (const auto action = actions_.find(one.action); action != actions_.end()) {
        std::vector<std::string> arguments = action->second.arguments;
        for (std::string& each : arguments) {
            if (const auto word = names.find(each); word != names.end()) each = word->second;
        }
        found.action = add_action(action->second.verb, std::move(arguments));
    }
    return found;
}

bool scripted_chooser::is_wanted(const site& where) const {
    constexpr std::uint64_t first_ones = 8;
    const std::uint64_t one_in = where.ordinal / first_ones;
    return !salt_ || one_in == 0 || mix_bits(where.id.value ^ *salt_) % one_in == 0;
}

void scripted_chooser::take_down(const site& where, std::span<const action_id> alternatives) {
    constexpr std::size_t usually = 16;
    if (offers_.capacity() == 0) offers_.reserve(usually);
    for (const action_id each : alternatives) offers_.push_back({where.id, each});
    if (takes_labels_) {
        where.spell(labels_.lines);
        labels_.lines.push_back('\n');
    }
    if (words_ != nullptr && !words_->knows(where.id)) words_->add(where.id, where.label());
}

action_id scripted_chooser::choose(const site& where, std::span<const action_id> alternatives) {
    // Asked again when the schedule named one answer for this site, and may name another.
    const bool first_question = std::exchange(last_asked_, where.id) != where.id;
    if (first_question && ((takes_labels_ && is_wanted(where)) || !alternatives.empty()))
        take_down(where, alternatives);
    if (std::exchange(adds_, false) && !first_question) {
        for (const action_id each : alternatives) offers_.push_back({where.id, each});
    }
    for (std::size_t at = 0; at < decisions_.size(); ++at) {
        if (decisions_[at].site != where.id || met_[at]) continue;
        met_[at] = true;
        ++met_count_;
        if (at < fixed_) {
            std::erase_if(offers_, [&](const decision& each) { return each.site == where.id; });
        } else {
            offers_.clear();
            adds_ = true;
        }
        return decisions_[at].action;
    }
    return {};
}

void scripted_chooser::report(trial_report& into) {
    into.met = std::move(met_);
    into.offers = std::move(offers_);
    into.sites = std::move(labels_);
}

}  // namespace partita
