#include "stall_generator.hpp"

#include <algorithm>
#include <bit>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/text/assert.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>

#include "loopback_faults.hpp"
#include "search/odds.hpp"
#include "start_dates.hpp"

namespace partita::detail {
namespace {

/// Enough for Go to run other goroutines while two threads stall.
constexpr std::string_view several_processors = "4";

/// Gives the longest stalls that a search draws.
constexpr duration long_scale = std::chrono::seconds(1);

bool has_several_processors(const schedule& input) {
    const auto entry = input.application.parameters.find(std::string(processors_parameter));
    return entry != input.application.parameters.end() && entry->second == several_processors;
}

/// A kind with a single place would otherwise get the same stall again and again.
place_kind draw_kind_by_size(const place_table& table) {
    std::vector<std::uint64_t> weights(place_kinds);
    for (std::size_t kind = 0; kind < place_kinds; ++kind)
        weights[kind] = std::bit_width(table.count(static_cast<place_kind>(kind)));
    return static_cast<place_kind>(*gen::weighted_index(std::move(weights)));
}

}  // namespace

stall_generator::stall_generator(const application& application, const schedule& base,
                                 const fault_plan& plan)
    : base_(base), plan_(plan), has_loopback_kinds_(!loopback_kinds_of(plan).empty()) {
    const settings config = settings_of(application, base.application).value();
    const auto is_automatic = [&](std::string_view name) {
        return config.has(name) && config.is(name, automatic_value);
    };
    varies_processors_ = is_automatic(processors_parameter);
    varies_start_ = is_automatic(start_parameter);
    has_body_ = base.application.parameters.contains(std::string(body_parameter));
    is_of_test_ = base.application.parameters.contains(std::string(test_parameter));
    for (const node_id each : nodes_of(config)) servers_.insert(each.name());
    if (delay_threshold_of(application, base.application) &&
        plan.sizes.at(static_cast<std::size_t>(fault_kind::stall)).empty())
        ladder_.emplace();
}

bool stall_generator::applies_to(const fault_plan& plan) {
    return plan.allows(fault_kind::stall) || !loopback_kinds_of(plan).empty();
}

bool stall_generator::has_loopback() const {
    return std::ranges::any_of(tables_.front(),
                               [](const auto& it) { return has_loopback_places(it.second); });
}

/// Later surveys have stalls and other seeds, so they reach the code for contention and for other
/// orders too. One costs about 25 trials, so the gaps between them grow.
std::optional<schedule> stall_generator::next_survey() {
    constexpr std::uint64_t trials_per_survey = 16;
    schedule draft = base_;
    if (surveys_ == 0) {
        ++surveys_;
        return draft;
    }
    if (!has_places() || !plan_.allows(fault_kind::stall)) return std::nullopt;
    if (surveys_ == 1 && varies_processors_) {
        draft.application.parameters[std::string(processors_parameter)] = several_processors;
    } else if (trials_ >= trials_per_survey * surveys_ * (surveys_ - 1) + trials_per_survey) {
        vary_world(draft, false);
        add_stalls(draft, trial_purpose::survey);
    } else {
        return std::nullopt;
    }
    ++surveys_;
    return draft;
}

void stall_generator::learn(const schedule& input, const trial_report& report) {
    // A trial lasts whole seconds, but a runner prints until its end.
    if (const auto& lines = report.tally.timeline.lines; trials_++ == 0)
        usual_time_ = lines.empty() ? report.tally.time : lines.back().time;
    has_wakeups_ = has_wakeups_ || report.tally.wakeups != 0;
    start_work_ = report.tally.start_work;
    work_in_seed_ += report.work;
    if (ladder_) ladder_->learn(input, report);
    node_tables& tables = tables_.at(varies_processors_ && has_several_processors(input) ? 1 : 0);
    for (const place_visits& each : report.tally.places) {
        if (!plan_.covers(node_id(each.node)) ||
            (!plan_.allows(fault_kind::stall) && !each.place.starts_with(loopback_prefix)))
            continue;
        tables[each.node].add(each);
        if (has_body_) sweep_.add(each);
    }
    for (std::size_t index = 0; index < input.deviations.size(); ++index) {
        const deviation& each = input.deviations[index];
        if (each.action != "stall" || index >= report.met.size() || !report.met[index]) continue;
        const thread_site site = thread_site_of(each.site.parts()).value();
        used_.emplace(site.node, site.place);
    }
}

/// Servers are the usual subject of a test.
const stall_generator::node_tables::value_type& stall_generator::draw_node(
    const node_tables& tables) {
    const bool is_any = *gen::seldom() || std::ranges::none_of(servers_, [&](const auto& it) {
        return tables.contains(it);
    });
    return gen::pick(
        tables, [&](const auto& it) { return is_any || servers_.contains(it.first) ? 1U : 0U; });
}

/// A program may draw its whole workload at its start.
void stall_generator::vary_world(schedule& draft, bool keeps_world) {
    constexpr std::uint64_t seeds = 1'000'000;
    auto& parameters = draft.application.parameters;
    // Other faults have their sites in the world as it is.
    if (keeps_world && fault_count(draft) != 0) return;
    if (varies_processors_) {
        parameters.erase(std::string(processors_parameter));
        if (!tables_.back().empty() && !*gen::seldom())
            parameters.emplace(processors_parameter, several_processors);
    }
    if (keeps_world || *gen::seldom()) return;
    const std::string seed = std::to_string(1 + *gen::below(seeds));
    // Another seed repeats all that precedes the body, such as the imports of an interpreter.
    constexpr std::uint64_t cheap_start_work = 20'000;
    // A test without threads has little else to vary.
    const std::uint64_t work_per_start_work =
        is_of_test_ && !has_wakeups_ ? 1 : odds::work_per_boot_work;
    if (start_work_ > cheap_start_work && work_in_seed_ < work_per_start_work * start_work_) {
        if (!parameters.contains("seed"))
            parameters.try_emplace(std::string(late_seed_parameter), seed);
        return;
    }
    work_in_seed_ = 0;
    parameters.try_emplace("seed", seed);
    if (varies_start_) parameters.try_emplace(std::string(start_parameter), "fresh");
    if (!is_of_test_) return;
    const auto today = parameters.find(std::string(today_parameter));
    const std::chrono::sys_seconds first =
        today == parameters.end() ? usual_start_date : parse_date(today->second).value();
    parameters.try_emplace(std::string(date_parameter),
                           date_text(draw_start_date(first, usual_time_)));
}

duration stall_generator::draw_length(duration scale) {
    const auto& sizes = plan_.sizes[static_cast<std::size_t>(fault_kind::stall)];
    if (!sizes.empty()) return gen::pick(sizes);
    const duration length = draw_stall_length(scale);
    PARTITA_ASSERT(length >= drawn_stall_min && length <= drawn_stall_max);
    return length;
}

/// Stalls can hide each other, but most places do not matter. So their number varies widely.
void stall_generator::add_at_places(const place_table& table, std::int64_t places_min,
                                    schedule& draft) {
    const bool mixes_kinds = *gen::coin();
    place_kind kind = draw_kind_by_size(table);
    const duration scale = draw_stall_scale();
    const std::int64_t places_max = std::clamp(std::ssize(table.places()) / odds::few_places,
                                               places_min + 1, odds::stalls_max / 2);
    const std::int64_t places = *gen::magnitude(places_min, places_max);
    duration total{0};
    for (std::int64_t left = places; left > 0; --left) {
        const std::int64_t count = *gen::coin() ? 1 : *gen::magnitude(1, odds::stalls_max / places);
        for (const site_label& each : draw_visits(table.draw_place(kind), count)) {
            const duration length = draw_length(scale);
            if (total < drawn_delay_max) add_stall(draft, each, length);
            total += length;
        }
        if (mixes_kinds) kind = draw_kind_by_size(table);
    }
}

/// A large program passes a window many times, but few of those passes can fail. So this takes few
/// places, and many visits of each.
void stall_generator::add_at_accesses(const place_table& table, schedule& draft) {
    using namespace std::chrono_literals;
    constexpr std::uint64_t share = odds::stalls_max / odds::few_places;
    const duration scale = *gen::seldom() ? 10ms : 2ms;
    for (std::int64_t left = odds::few_places; left > 0; --left) {
        const place_visits& visits = table.draw_any_place(place_kind::access).front();
        const std::uint64_t first = visits.first + (visits.has_more ? draw_offset(share) : 0);
        const std::uint64_t last =
            visits.has_more ? first + share - 1 : std::min(visits.last, first + share - 1);
        for (std::uint64_t ordinal = first; ordinal <= last; ++ordinal)
            add_stall(draft, label_of(visits, ordinal), draw_length(scale));
    }
}

/// Some races need a stall that outlasts a whole piece of background work, such as a flush, and few
/// such stalls fit into a trial. But nearly every window contains or ends at one of the few places
/// where threads exchange data.
void stall_generator::add_long_stalls(const place_table& table, schedule& draft) {
    using namespace std::chrono_literals;
    std::vector<const place_visits*> exchanges;
    for (const auto& [name, place] : table.places()) {
        // A thread that comes by once is starting or ending, which other trials cover.
        for (const place_visits& each : place) {
            if (each.thread != 0 && each.first != each.last) exchanges.push_back(&each);
        }
    }
    for (std::int64_t left = odds::few_places; left > 0 && !exchanges.empty(); --left) {
        const place_visits& visits = *gen::pick(exchanges);
        // Other stalls leave a thread less time, so its later visits may not happen.
        const std::uint64_t offset = *gen::below((visits.last - visits.first) / 2 + 1);
        add_stall(draft, label_of(visits, visits.first + offset), draw_length(70ms));
    }
}

void stall_generator::add_interleaving(const place_table& table, trial_purpose purpose,
                                       schedule& draft) {
    using namespace std::chrono_literals;
    // CPython passes its lock to another thread after 5 ms.
    constexpr std::array<duration, 4> scales{200us, 2ms, 6ms, 6ms};
    const duration scale = gen::pick(scales);
    const std::vector<site_label> sites = draw_interleaving(table, purpose);
    for (const site_label& each : sites) add_stall(draft, each, draw_length(scale));
}

/// One stall has all the delay of its trial, so it outlasts all that such a delay can.
void stall_generator::add_at_exchange(schedule& draft) {
    add_stall(draft, sweep_.take_turn(), ladder_ ? drawn_stall_max : draw_length(long_scale));
}

/// Otherwise a process often ends before its other threads have run. A survey has this place only
/// if one of them could run. Computing takes no time, so they need only the time of their stalls.
void stall_generator::add_at_exit(const place_table& table, schedule& draft) {
    const auto exit = table.places().find("exit_group");
    if (exit == table.places().end() || !*gen::seldom()) return;
    const duration length = ladder_ ? std::min(delay_of(draft) + drawn_stall_min, drawn_stall_max)
                                    : draw_length(long_scale);
    add_stall(draft, draw_visits(exit->second, 1).front(), length);
}

/// Shortens the deviations from `first` on, which are stalls. One factor keeps their proportions,
/// and with these the order of the threads.
void stall_generator::bound_delay(schedule& draft, std::size_t first) {
    if (!plan_.sizes.at(static_cast<std::size_t>(fault_kind::stall)).empty()) return;
    const auto begin = draft.deviations.begin() + static_cast<std::ptrdiff_t>(first);
    schedule added;
    added.deviations.assign(begin, draft.deviations.end());
    added = with_delay_within(std::move(added), ladder_ ? ladder_->draw() : drawn_delay_max);
    std::ranges::move(added.deviations, begin);
}

void stall_generator::add_stalls(schedule& draft, bool keeps_world) {
    vary_world(draft, keeps_world);
    add_stalls(draft, trial_purpose::test);
}

void stall_generator::add_stalls(schedule& draft, trial_purpose purpose) {
    const bool is_survey = purpose == trial_purpose::survey;
    const bool is_parallel = varies_processors_ && has_several_processors(draft);
    const auto& [node, table] = draw_node(tables_.at(is_parallel ? 1 : 0));
    const std::size_t others = draft.deviations.size();
    if (!is_survey && has_loopback_kinds_ && has_loopback_places(table) &&
        (!plan_.allows(fault_kind::stall) || *gen::one_in(odds::trials_per_unusual_noise))) {
        add_loopback_faults(table, plan_, draft);
        if (plan_.sizes.at(static_cast<std::size_t>(fault_kind::loopback_delay)).empty())
            bound_delay(draft, others);
        draft = canonical(std::move(draft));
        return;
    }
    if (!is_survey && !sweep_.empty() && *gen::seldom()) {
        add_at_exchange(draft);
        bound_delay(draft, others);
        draft = canonical(std::move(draft));
        return;
    }
    add_in_table(table, purpose, draft);
    add_at_exit(table, draft);
    bound_stalls(draft, others);
}

void stall_generator::add_in_table(const place_table& table, trial_purpose purpose,
                                   schedule& draft) {
    constexpr std::uint64_t many_accesses = 1'000;
    const std::size_t others = draft.deviations.size();
    const bool is_survey = purpose == trial_purpose::survey;
    if (!is_survey && table.count(place_kind::access) > many_accesses && *gen::coin()) {
        if (*gen::coin()) {
            add_long_stalls(table, draft);
        } else {
            add_at_accesses(table, draft);
        }
    } else if (is_survey || *gen::coin()) {
        add_interleaving(table, purpose, draft);
    }
    if (draft.deviations.size() == others) add_at_places(table, 1, draft);
}

void stall_generator::bound_stalls(schedule& draft, std::size_t others) {
    const std::size_t allowed = plan_.most_of(fault_kind::stall);
    while (draft.deviations.size() - others > allowed) {
        const auto index = others + *gen::below(draft.deviations.size() - others);
        draft.deviations.erase(draft.deviations.begin() + static_cast<std::ptrdiff_t>(index));
    }
    bound_delay(draft, others);
    draft = canonical(std::move(draft));
}

// ---- trials with faults ----

void stall_generator::learn_in_fault(const schedule& faults, const trial_report& report) {
    std::vector<place_visits> places = report.tally.places;
    std::erase_if(places, [this](const place_visits& it) {
        return !plan_.covers(node_id(it.node)) || it.place.starts_with(loopback_prefix);
    });
    if (report.verdict == verdict::holds) in_faults_.add(faults, places, tables_.front());
}

schedule stall_generator::draw_in_fault() {
    const auto [faults, table] = in_faults_.take_turn();
    schedule draft = faults;
    const std::size_t others = draft.deviations.size();
    add_at_places(table, 1, draft);
    bound_stalls(draft, others);
    return draft;
}

void stall_generator::add_unaimed_stalls(schedule& draft) {
    const std::size_t others = draft.deviations.size();
    add_at_places(draw_node(tables_.front()).second, 2 * odds::few_places, draft);
    bound_stalls(draft, others);
}

stall_coverages stall_generator::coverage() const {
    std::map<std::pair<std::string, std::string>, std::uint8_t> kinds;
    for (const node_tables& tables : tables_) {
        for (const auto& [node, table] : tables) {
            for (const auto& [name, place] : table.places())
                kinds[{node, name}] = place.front().kind;
        }
    }
    stall_coverages counts{};
    for (const auto& [place, kind] : kinds) {
        ++counts.at(kind).reached;
        counts.at(kind).used += used_.count(place);
    }
    return counts;
}

}  // namespace partita::detail
