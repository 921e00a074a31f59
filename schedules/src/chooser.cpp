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

std::size_t deviations_of(std::span<const decision> decisions) {
    return static_cast<std::size_t>(std::ranges::count_if(
        decisions, [](const decision& each) { return each.action != wait_longer; }));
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

void vocabulary::spell(std::span<const decision> decisions, std::vector<deviation>& out) const {
    for (const decision& each : decisions) {
        const site_label site(label_of(each.site));
        if (const auto action = actions_.find(each.action); action != actions_.end()) {
            out.push_back({action->second.verb, site, action->second.arguments});
            continue;
        }
        if (!is_wait(each)) {
            const std::string& other = label_of(held_until(each.action));
            out.push_back({"hold", site, words_in("until " + other)});
            continue;
        }
        std::uint64_t events = 0;
        while (arrival_of(site.id(), events) != each.site) ++events;
        const std::vector<std::string> past{"past", std::to_string(events + 1)};
        const auto match = std::ranges::find_if(out, [&](const deviation& line) {
            return events > 0 && line.site == site && !line.arguments.empty() &&
                   line.arguments.front() == "past";
        });
        if (match != out.end()) {
            match->arguments = past;
        } else {
            out.push_back({each.action == let_overtake ? "reorder" : "hold", site, past});
        }
    }
}

deviation vocabulary::spelled(const decision& choice) const {
    std::vector<deviation> deviations;
    spell({&choice, 1}, deviations);
    return deviations.front();
}

std::string with_names(std::string_view label, const name_map& names) {
    std::string text;
    for (const std::string& word : words_in(label)) {
        const auto other = names.find(word);
        if (!text.empty()) text += ' ';
        text += other == names.end() ? word : other->second;
    }
    return text;
}

decision vocabulary::renamed(const decision& choice, const name_map& names) {
    const std::string& label = label_of(choice.site);
    const std::string other = with_names(label, names);
    const site_id old_id = site_id_of(label);
    const site_id new_id = site_id_of(other);
    decision mapping{new_id, choice.action};
    if (choice.site != old_id) mapping.site = unsynced_of(new_id);
    add(mapping.site, other);
    if (const auto action = actions_.find(choice.action); action != actions_.end()) {
        std::vector<std::string> arguments = action->second.arguments;
        for (std::string& each : arguments) {
            if (const auto word = names.find(each); word != names.end()) each = word->second;
        }
        mapping.action = add_action(action->second.verb, std::move(arguments));
    }
    return mapping;
}

void scripted_chooser::start_again(decision_set decisions, std::uint64_t salt) {
    decisions_ = std::move(decisions);
    met_.assign(decisions_.size(), false);
    fixed_ = decisions_.size();
    if (salt_) salt_ = salt;
    index_sites();
}

void scripted_chooser::index_sites() {
    for (const decision& each : decisions_) has_decision_.set(each.site.value % site_buckets);
}

void scripted_chooser::report_times(trial_timeline& out) {
    decision_times_.resize(decisions_.size());
    out.site_times = std::move(label_times_);
    out.deviation_times = std::move(decision_times_);
}

bool scripted_chooser::is_wanted(const site& point) const {
    const std::uint64_t period = point.ordinal / thinned_after_;
    return !salt_ || period == 0 || mix_bits(point.id.value ^ *salt_) % period == 0;
}

void scripted_chooser::record_site(const site& point, std::span<const action_id> alternatives) {
    constexpr std::size_t capacity = 16;
    if (offers_.capacity() == 0) offers_.reserve(capacity);
    for (const action_id each : alternatives) offers_.push_back({point.id, each});
    if (takes_labels_) {
        point.spell(labels_.lines);
        labels_.lines.push_back('\n');
        if (now_) label_times_.push_back(now_());
    }
    if (words_ != nullptr && !words_->knows(point.id)) words_->add(point.id, point.label());
}

action_id scripted_chooser::choose(const site& point, std::span<const action_id> alternatives) {
    // A site is asked again after each answer, because a schedule may name several.
    const bool first_question = std::exchange(last_site_, point.id) != point.id;
    if (first_question && ((takes_labels_ && is_wanted(point)) || !alternatives.empty()))
        record_site(point, alternatives);
    if (std::exchange(is_extensible_, false) && !first_question) {
        for (const action_id each : alternatives) offers_.push_back({point.id, each});
    }
    if (has_decision_[point.id.value % site_buckets]) {
        for (std::size_t index = 0; index < decisions_.size(); ++index) {
            if (decisions_[index].site == point.id && !met_[index]) return meet(index, point);
        }
    }
    if (windows_.empty()) return {};
    const auto index = windows_.take(point.id, point.ordinal, window_clock_());
    if (!index) return {};
    fixed_ordinals_[*index] = point.ordinal;
    return meet(*index, point);
}

action_id scripted_chooser::meet(std::size_t index, const site& point) {
    met_[index] = true;
    ++met_count_;
    if (now_) {
        decision_times_.resize(decisions_.size());
        decision_times_[index] = now_();
    }
    if (index < fixed_) {
        std::erase_if(offers_, [&](const decision& each) { return each.site == point.id; });
    } else {
        offers_.clear();
        is_extensible_ = true;
    }
    return decisions_[index].action;
}

void scripted_chooser::report(trial_report& out) {
    out.met = std::move(met_);
    out.fixed_ordinals = std::move(fixed_ordinals_);
    out.offers = std::move(offers_);
    out.sites = std::move(labels_);
}

}  // namespace partita
