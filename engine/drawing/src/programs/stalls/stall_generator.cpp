#include "stall_generator.hpp"

#include <algorithm>
#include <bit>

#include <partita/faults/drawn_stalls.hpp>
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

/// Requires: draws_stalls().
stall_odds odds_in(const schedule& input) {
    const std::string& text = input.application.parameters.at(std::string(drawn_stalls_parameter));
    return parse_drawn_stalls(text).value().value().odds;
}

void set_odds(const drawn_stalls& draw, schedule& draft) {
    draft.application.parameters[std::string(drawn_stalls_parameter)] = to_text(draw);
}

/// An interpreter is never small, because its executable counts as the program's own code.
bool is_small_program(const place_table& table) {
    constexpr std::size_t own_places_max = 2'000;
    return table.has_own_code() && table.own_count() <= own_places_max;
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

/// A program may run other code on several processors, so that world has a survey of its own.
std::optional<schedule> stall_generator::next_survey() {
    schedule draft = base_;
    if (surveys_ == 1 && varies_processors_ && has_places() && plan_.allows(fault_kind::stall)) {
        draft.application.parameters[std::string(processors_parameter)] = several_processors;
    } else if (surveys_ != 0) {
        return std::nullopt;
    }
    ++surveys_;
    return draft;
}

stall_generator::node_tables& stall_generator::tables_for(const schedule& input) {
    return tables_.at(varies_processors_ && has_several_processors(input) ? 1 : 0);
}

std::vector<place_visits> stall_generator::learn_places(const schedule& input,
                                                        const trial_report& report) {
    const auto is_known = [&](const place_visits& visits) {
        return std::ranges::any_of(tables_, [&](const node_tables& it) {
            return it.contains(visits.node) && it.at(visits.node).places().contains(visits.place);
        });
    };
    std::vector<place_visits> new_places;
    for (const place_visits& each : report.tally.places) {
        if (!plan_.covers(node_id(each.node)) ||
            (!plan_.allows(fault_kind::stall) && !each.place.starts_with(loopback_prefix)))
            continue;
        if (each.thread == 0 && !is_known(each)) new_places.push_back(each);
        tables_for(input)[each.node].add(each);
    }
    for (const place_visits& each : report.tally.places) {
        const auto table = tables_for(input).find(each.node);
        if (has_body_ && table != tables_for(input).end() &&
            table->second.places().contains(each.place))
            sweep_.add(each, is_small_program(table->second));
    }
    return new_places;
}

void stall_generator::learn(const schedule& input, const trial_report& report,
                            const std::optional<schedule>& with_odds) {
    // A trial lasts whole seconds, but a runner prints until its end.
    if (const auto& lines = report.tally.timeline.lines; trials_++ == 0)
        usual_time_ = lines.empty() ? report.tally.time : lines.back().time;
    has_wakeups_ = has_wakeups_ || report.tally.wakeups != 0;
    uses_chance_ = uses_chance_ || report.tally.uses_chance;
    start_work_ = report.tally.start_work;
    work_in_seed_ += report.work;
    if (ladder_) ladder_->learn(input, report);
    if (ladder_ && ladder_->has_just_reached_top()) sweep_.begin_again();
    const std::vector<place_visits> new_places = learn_places(input, report);
    if (with_odds && draws_stalls(*with_odds)) {
        const stall_odds draw = odds_in(*with_odds);
        draw_counts& counts = draws_.at(draw.is_eager ? 1 : 0);
        ++counts.trials;
        counts.with_stalls += report.drawn_stalls.size() > 1 ? 1 : 0;
        if (report.verdict == verdict::holds)
            rare_orders_.learn(*with_odds, report, draw, new_places);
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

/// Another seed repeats all that precedes the body, such as the imports of an interpreter. Even a
/// cheap start takes longer than a small test, but a runtime may draw all its chance from it.
bool stall_generator::shares_start() const {
    constexpr std::uint64_t cheap_start_work = 20'000;
    if (start_work_ <= cheap_start_work)
        return start_work_ != 0 && trials_ > odds::small_test_trials && !*gen::seldom();
    // A test without threads has little else to vary.
    const std::uint64_t work_per_start_work =
        is_of_test_ && !has_wakeups_ ? 1 : odds::work_per_boot_work;
    return work_in_seed_ < work_per_start_work * start_work_;
}

/// A program may draw its whole workload at its start.
void stall_generator::vary_world(schedule& draft, bool keeps_world) {
    constexpr std::uint64_t seeds = 1'000'000;
    auto& parameters = draft.application.parameters;
    // Other faults have their sites in the world as it is.
    if (keeps_world && fault_count(draft) != 0) return;
    if (varies_processors_) {
        parameters.erase(std::string(processors_parameter));
        if (!tables_.back().empty() && !*gen::one_in(odds::trials_per_single_processor))
            parameters.emplace(processors_parameter, several_processors);
    }
    if (keeps_world || *gen::seldom()) return;
    const std::string seed = std::to_string(1 + *gen::below(seeds));
    if (shares_start()) {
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

/// Where the threads seldom run at the same time, a trial finds few moments for a stall of its own.
std::optional<stall_pace> stall_generator::draw_pace_for(const place_table& table) const {
    // The sum of longer stalls would not fit into stall_odds.
    constexpr duration named_length_max = std::chrono::hours(24);
    const auto& sizes = plan_.sizes.at(static_cast<std::size_t>(fault_kind::stall));
    if (std::ranges::any_of(sizes, [&](duration it) { return it > named_length_max; }))
        return std::nullopt;
    const auto weight_of = [](std::uint64_t weight, const draw_counts& counts) {
        return 1 + weight * counts.with_stalls / counts.trials;
    };
    const std::size_t choice = *gen::weighted_index(
        {weight_of(
             is_small_program(table) ? odds::small_interleaving_weight : odds::interleaving_weight,
             draws_.front()),
         weight_of(odds::interleaving_weight, draws_.back()), odds::known_places_weight});
    return choice == draws_.size() ? std::nullopt : std::optional(draw_pace(choice == 1));
}

stall_odds stall_generator::interleave(const place_table& table, stall_pace pace, schedule& draft) {
    const auto& sizes = plan_.sizes.at(static_cast<std::size_t>(fault_kind::stall));
    const std::size_t allowed =
        std::min<std::size_t>(plan_.most_of(fault_kind::stall), odds::stalls_max);
    const std::size_t stalls = std::min(stall_count(draft) - stall_count(base_), allowed);
    const duration delay = std::min(delay_of(draft) - delay_of(base_), drawn_delay_max);
    stall_limits limits{.delay_max = std::min(draw_delay_max(), drawn_delay_max - delay),
                        .stalls_max = static_cast<std::uint32_t>(allowed - stalls)};
    if (!sizes.empty()) {
        limits.length = gen::pick(sizes);
        limits.delay_max = *limits.length * limits.stalls_max;
    }
    stall_odds draw = draw_interleaving(table, pace, limits);
    const std::size_t others = draft.deviations.size();
    if (stalls == 0 && draw.stalls_max > 1) add_at_exit(table, draw.length_max, draft);
    if (draft.deviations.size() != others) {
        --draw.stalls_max;
        bound_delay(draft, others, limits.delay_max / 2);
        draw.delay_max -= std::min(delay_of(draft) - delay_of(base_), limits.delay_max);
    }
    return draw;
}

/// The race is often in the new code itself, which is a small part of all visits.
void stall_generator::continue_rare_order(schedule& draft) {
    const rare_orders::order& order = rare_orders_.take_turn();
    draft = order.schedule;
    const bool stays_in_new_code = *gen::coin();
    place_table new_code;
    for (const place_visits& each : order.new_places) new_code.add(each);
    stall_odds draw = interleave(stays_in_new_code ? new_code : tables_for(draft).at(order.node),
                                 order.pace, draft);
    if (stays_in_new_code) draw.own_kibibytes = 0;
    draw.first_visit = order.visit;
    draw.functions.push_back(order.visit.place);
    set_odds({order.node, std::move(draw)}, draft);
}

/// One stall has all the delay of its trial, so it outlasts all that such a delay can.
void stall_generator::add_at_exchange(schedule& draft) {
    add_stall(draft, sweep_.take_turn(), ladder_ ? drawn_stall_max : draw_length(long_scale));
}

/// Otherwise a process often ends before its other threads have run. A survey has this place only
/// if one of them could run. Computing takes no time, so they need only the time of their stalls.
void stall_generator::add_at_exit(const place_table& table, duration others_delay,
                                  schedule& draft) {
    const auto exit = table.places().find("exit_group");
    if (exit == table.places().end() || !*gen::seldom()) return;
    const duration length = ladder_ ? std::min(others_delay + drawn_stall_min, drawn_stall_max)
                                    : draw_length(long_scale);
    add_stall(draft, draw_visits(exit->second, 1).front(), length);
}

duration stall_generator::draw_delay_max() { return ladder_ ? ladder_->draw() : drawn_delay_max; }

/// Shortens the deviations from `first` on, which are stalls. One factor keeps their proportions,
/// and with these the order of the threads.
void stall_generator::bound_delay(schedule& draft, std::size_t first, duration total) {
    if (!plan_.sizes.at(static_cast<std::size_t>(fault_kind::stall)).empty()) return;
    const auto begin = draft.deviations.begin() + static_cast<std::ptrdiff_t>(first);
    schedule added;
    added.deviations.assign(begin, draft.deviations.end());
    added = with_delay_within(std::move(added), total);
    std::ranges::move(added.deviations, begin);
}

void stall_generator::add_stalls(schedule& draft, bool keeps_world) {
    if (rare_orders_.has_turn() && *gen::coin()) return continue_rare_order(draft);
    vary_world(draft, keeps_world);
    const auto& [node, table] = draw_node(tables_for(draft));
    const std::size_t others = draft.deviations.size();
    if (has_loopback_kinds_ && has_loopback_places(table) &&
        (!plan_.allows(fault_kind::stall) || *gen::one_in(odds::trials_per_unusual_noise))) {
        add_loopback_faults(table, plan_, draft);
        if (plan_.sizes.at(static_cast<std::size_t>(fault_kind::loopback_delay)).empty())
            bound_delay(draft, others, draw_delay_max());
        draft = canonical(std::move(draft));
        return;
    }
    const bool has_swept = is_small_program(table) && trials_ > odds::small_sweep_trials;
    if (!sweep_.empty() && *gen::seldom() && (!has_swept || *gen::seldom())) {
        add_at_exchange(draft);
        bound_delay(draft, others, draw_delay_max());
        draft = canonical(std::move(draft));
        return;
    }
    if (const auto pace = draw_pace_for(table))
        return set_odds({node, interleave(table, *pace, draft)}, draft);
    add_in_table(table, draft);
    add_at_exit(table, delay_of(draft), draft);
    bound_stalls(draft, others);
}

void stall_generator::add_in_table(const place_table& table, schedule& draft) {
    constexpr std::uint64_t many_accesses = 1'000;
    const std::size_t others = draft.deviations.size();
    if (table.count(place_kind::access) > many_accesses && *gen::coin()) {
        if (*gen::coin()) {
            add_long_stalls(table, draft);
        } else {
            add_at_accesses(table, draft);
        }
    }
    if (draft.deviations.size() == others) add_at_places(table, 1, draft);
}

void stall_generator::bound_stalls(schedule& draft, std::size_t others) {
    const std::size_t allowed = plan_.most_of(fault_kind::stall);
    while (draft.deviations.size() - others > allowed) {
        const auto index = others + *gen::below(draft.deviations.size() - others);
        draft.deviations.erase(draft.deviations.begin() + static_cast<std::ptrdiff_t>(index));
    }
    bound_delay(draft, others, draw_delay_max());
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
