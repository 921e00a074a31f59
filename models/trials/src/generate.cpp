#include "generate.hpp"

#include <algorithm>
#include <iterator>
#include <set>

#include <rapidcheck/Random.h>
#include <partita/runtime/channel_options.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/arguments.hpp>

#include "argument_source.hpp"

namespace partita::detail {

using namespace std::chrono_literals;

namespace {

/// How many commands overlap at most unless the application says more.
constexpr std::size_t clients_usual = 3;

std::vector<std::string> drawn_words(const argument_generator& from, random_source& random) {
    constexpr std::uint64_t sizes = rc::kNominalSize + 1;
    const auto size = static_cast<int>(random.below(sizes));
    return from.source().words(rc::Random(random.next()), size).value();
}

/// Whether its first argument names what it is about. A number is a value: equal ones would hide
/// whose it is.
bool is_subject(const command& asked) {
    return !asked.arguments.empty() && !parse_number(asked.arguments.front());
}

/// 0: the application does not say. One whose own workload overlaps may overlap.
std::size_t clients_most_of(const application& application) {
    const bool overlaps = std::ranges::any_of(application.workload, [](const step& each) {
        const auto* const asked = std::get_if<command>(&each);
        return asked != nullptr && asked->background;
    });
    return application.clients_most != 0 || !overlaps ? application.clients_most : clients_usual;
}

}  // namespace

std::vector<fault_step> all_custom(const application& application) {
    constexpr int draws = 200;
    constexpr std::size_t most = 16;
    std::vector<fault_step> all;
    for (const custom_fault& each : application.custom_faults) {
        if (!each.words) continue;
        std::set<std::vector<std::string>> known;
        random_source random(0);
        for (int draw = 0; draw < draws && known.size() < most; ++draw)
            known.insert(drawn_words(each.words, random));
        for (std::vector<std::string> words : known) {
            if (each.on_node) words.insert(words.begin(), "NODE");
            all.push_back({each.name, std::move(words)});
        }
    }
    return all;
}

// ---- sites -------------------------------------------------------------------------------------

namespace {

/// The word before the ordinal, and for the event of a node which it is: `receive commit`.
std::string_view type_in(std::string_view label) {
    const std::size_t ordinal = label.rfind(' ');
    const std::size_t type = label.rfind(' ', ordinal - 1);
    return label.substr(type + 1, ordinal - type - 1);
}

/// How the label of a message goes on by which an overlay keeps its members.
const std::string membership_words = " on " + std::string(membership_channel.name) + " ";

/// One of the labels that are wanted; a type of message, or a file, is drawn before its labels, so
/// that a rare one comes as often as a heartbeat.
template <typename Labels, typename Wanted>
std::optional<std::string_view> draw_label(const Labels& all, random_source& random,
                                           const Wanted& is_wanted) {
    std::vector<std::pair<std::string_view, std::vector<std::string_view>>> types;
    for (const std::string_view label : all) {
        if (!is_wanted(label)) continue;
        const std::string_view type = type_in(label);
        const auto known = std::find_if(types.begin(), types.end(),
                                        [&](const auto& each) { return each.first == type; });
        auto& into = known == types.end() ? types.emplace_back(type, 0).second : known->second;
        into.push_back(label);
    }
    if (types.empty()) return std::nullopt;
    return pick(pick(types, random).second, random);
}

std::optional<std::string_view> draw_site(const label_list& all, site_place place, bool membership,
                                          random_source& random) {
    return draw_label(all, random, [&](std::string_view label) {
        return is_site_of(place, label) &&
               (membership || label.find(membership_words) == std::string_view::npos);
    });
}

}  // namespace

// ---- the generator -----------------------------------------------------------------------------

schedule_generator::schedule_generator(const application& application,
                                       const application_reference& reference,
                                       const fault_plan& plan, const options& given)
    : application_(application),
      reference_(reference),
      plan_(plan),
      base_(given.base),
      nodes_(nodes_of(*settings_of(application, reference))),
      commands_max_(given.commands_max == 0 ? application.commands_most : given.commands_max),
      clients_most_(given.base != nullptr ? SIZE_MAX : clients_most_of(application)),
      random_(given.seed) {
    for (const command_definition& each : application.commands) {
        if (each.arguments && !application.script) commands_.push_back(&each);
    }
    if (plan.allows(fault_kind::custom)) custom_ = all_custom(application);
    actions_ = actions_of({plan, application.rewrites, nodes_, custom_});
    // What a message waits for is drawn with its site.
    for (const fault_kind kind : {fault_kind::order, fault_kind::reordering}) {
        if (!plan.reverses(kind)) continue;
        for (const site_form& each : row_of(kind).sites) {
            if (each.place == site_place::arriving) actions_.push_back({kind, &each, {}});
        }
    }
}

schedule schedule_generator::draw() {
    if (base_ != nullptr) return around_base();
    // Where even an undisturbed command waits for a timeout, as for an election, faults that last
    // find more than single ones: they come first, and more often.
    constexpr std::int64_t timeout_ms_min = 100;
    const bool lasting_only =
        pace_.at(0) >= timeout_ms_min && (recent_.all.size() <= 1 || random_.chance(3, 4));
    // Who cannot be reached does harm to whatever elects.
    const bool cuts = plan_.allows(fault_kind::partition) && random_.chance(1, 4);
    const arsenal with = cuts ? arsenal{fault_kind::partition} : draw_arsenal(lasting_only);
    focus_.clear();
    tempo_ = 0;
    strikes_late_ = random_.chance(1, 4);
    in_use_ = commands_;
    if (random_.chance(2, 3))
        std::erase_if(in_use_, [this](const auto*) { return random_.chance(1, 2); });
    if (in_use_.empty()) in_use_ = commands_;
    clients_ = draw_clients();
    // Until some have held, what overlaps only because no bound was declared has no faults.
    const bool is_test = clients_most_ == 0 && clients_ > 1 && overlaps_held_ < overlaps_tested;
    schedule made =
        lasting_only && !is_test ? drawn_with_faults(with) : drawn_in_any_way(with, is_test);
    made = allowed_of(application_, plan_, {commands_max_, clients_}, std::move(made));
    const bool works = std::any_of(made.steps.begin(), made.steps.end(), [](const step& each) {
        return std::holds_alternative<command>(each);
    });
    // Something has to happen. What the application does usually may always be done.
    if (!works && !application_.script) {
        for (step& each : undisturbed(application_, reference_.parameters).steps)
            made.steps.push_back(std::move(each));
    }
    return made;
}

schedule schedule_generator::drawn_in_any_way(const arsenal& with, bool must_be_calm) {
    if (!commands_.empty() && (random_.chance(1, 8) || must_be_calm)) return calm();
    if (!calm_.all.empty() && random_.chance(1, 3)) return between_events();
    if (clients_ > 1 && !contests_.all.empty() && random_.chance(1, 8))
        return bad_network(pick(contests_.all, random_));
    return drawn_with_faults(with);
}

schedule schedule_generator::drawn_with_faults(const arsenal& with) {
    const bool varies = !recent_.all.empty() && random_.chance(1, 2);
    const bool plays = !varies && !commands_.empty() && random_.chance(3, 4);
    const fault_kind kind = random_.chance(2, 3) ? fault_kind::partition : fault_kind::crash;
    const bool rotates =
        plan_.allows(kind) && nodes_.size() > 1 && !commands_.empty() && random_.chance(1, 4);
    return rotates ? rotation(kind) : varies ? variation(with) : plays ? acts(with) : story(with);
}

std::size_t schedule_generator::draw_clients() {
    if (clients_most_ != 0) return clients_most_;
    return overlap_violation_ || !random_.chance(1, 4) ? 1 : clients_usual;
}

void schedule_generator::tried_schedules::keep(tried_schedule one, std::size_t most) {
    if (all.size() < most) return all.push_back(std::move(one));
    all[next] = std::move(one);
    next = (next + 1) % most;
}

bool schedule_generator::learn(const schedule& tried, const trial_report& seen) {
    pace_.at(1) = std::max<std::int64_t>(seen.tally.slowest / 1ms, 2);
    if (recent_.all.empty()) pace_.at(0) = pace_.at(1);
    bool fresh = (seen.occurred & ~marks_) != 0;
    marks_ |= seen.occurred;
    for (const std::uint32_t each : seen.tally.behaviours)
        fresh = seen_.insert(each).fresh || fresh;
    if (base_ != nullptr) {
        if (recent_.all.empty()) recent_.keep({tried, seen.sites}, 1);
        if (fresh) fertile_.keep({tried, seen.sites}, 512);
        return fresh;
    }
    const duration waited = longest_wait(tried);
    if (waited >= long_wait) {
        if (fault_count(tried) == 0) learn_patience(waited, seen.tally.events);
        if (seen.tally.events > long_wait_events_max) return fresh;  // too expensive to vary
    }
    if (tried.deviations.empty()) recent_.keep({tried, seen.sites}, 128);
    if (fresh) fertile_.keep({tried, seen.sites}, 512);
    if (fault_count(tried) == 0) {
        learn_overlap(seen);
        if (seen.verdict == verdict::holds) calm_.keep({tried, seen.sites}, 64);
        if (seen.tally.clients > 1 && tried.steps.size() == seen.tally.clients)
            contests_.keep({tried, seen.sites}, 32);
    }
    return fresh;
}

/// A trial with commands that overlap, and without faults.
void schedule_generator::learn_overlap(const trial_report& seen) {
    if (clients_most_ != 0 || seen.tally.clients < 2) return;
    if (seen.verdict == verdict::holds) ++overlaps_held_;
    if (seen.verdict == verdict::violated && !overlap_violation_)
        overlap_violation_ = seen.violation;
}

/// Ten times as long makes at most about ten times as many events.
void schedule_generator::learn_patience(duration waited, std::uint32_t events) {
    constexpr std::uint32_t events_most = 2'000;
    constexpr std::uint32_t trials_least = 4;
    constexpr int factor = 10;
    if (events > events_most) {
        patience_max_ = std::min(patience_max_, waited / factor);
        patience_ = std::min(patience_, patience_max_);
    } else if (waited >= patience_ && ++patient_trials_ >= trials_least) {
        patience_ = std::min(patience_ * factor, patience_max_);
        patient_trials_ = 0;
    }
}

schedule_generator::arsenal schedule_generator::draw_arsenal(bool lasting_only) {
    const bool some_only = random_.chance(2, 3);
    arsenal some;
    arsenal allowed;
    for (const fault_kind kind : all_fault_kinds()) {
        if (!plan_.allows(kind) || (lasting_only && kind == fault_kind::order)) continue;
        allowed.push_back(kind);
        if (!some_only || random_.chance(1, 3)) some.push_back(kind);
    }
    if (some.empty() && !allowed.empty()) some.push_back(pick(allowed, random_));
    return some;
}

std::optional<step> schedule_generator::draw_command() {
    if (commands_.empty()) return std::nullopt;
    const command_definition& which = *pick(in_use_, random_);
    command made;
    made.name = which.name;
    made.arguments = drawn_words(which.arguments, random_);
    // Commands that are about one thing (a key, a lock) get into each other's way.
    constexpr int attempts = 4;
    for (int again = 0; again < attempts && !focus_.empty(); ++again) {
        if (made.arguments.empty() || made.arguments.front() == focus_) break;
        made.arguments = drawn_words(which.arguments, random_);
    }
    if (focus_.empty() && is_subject(made) && random_.chance(3, 4)) focus_ = made.arguments.front();
    if (which.on_node) made.node = pick(nodes_, random_).name();
    made.background = clients_ > 1 && random_.chance(1, 2);
    return step{std::move(made)};
}

/// That node's, and nobody waits for it if clients may overlap. Requires: there are commands.
step schedule_generator::draw_command_at(node_id where) {
    step asked = *draw_command();
    auto& what = std::get<command>(asked);
    if (!what.node.empty()) what.node = where.name();
    what.background = clients_ > 1;
    return asked;
}

/// How long a schedule takes over things, in milliseconds: as the application does when nothing is
/// wrong, or did under faults; or anything from a message's way to longer than anybody waits.
std::int64_t schedule_generator::tempo() {
    // The longest seldom: an application that never rests has work all the while.
    constexpr std::array<std::int64_t, 9> scales{3, 3, 30, 30, 300, 300, 3'000, 3'000, 15'000};
    if (tempo_ == 0 || random_.chance(1, 8))
        tempo_ = random_.chance(1, 2) ? scales.at(random_.below(scales.size()))
                                      : pace_.at(random_.below(pace_.size()));
    return tempo_;
}

/// On no timer's grid.
step schedule_generator::draw_wait() {
    const std::int64_t scale = tempo();
    return wait_step{std::chrono::milliseconds(random_.between(scale / 2, scale * 3 / 2))};
}

std::optional<fault_step> schedule_generator::draw_fault(const arsenal& with,
                                                         const std::string& where) {
    if (with.empty()) return std::nullopt;
    const std::vector<node_id>& targets = plan_.nodes.empty() ? nodes_ : plan_.nodes;
    const node_id node = where.empty() ? pick(targets, random_) : node_id(where);
    std::vector<fault_step> custom = custom_;
    for (fault_step& each : custom) {
        if (application_.find_custom_fault(each.name)->on_node)
            each.arguments.front() = node.name();
    }
    const auto bits = static_cast<std::uint32_t>(random_.next() >> 40);
    return row_of(pick(with, random_)).draw({node, bits, nodes_, plan_, custom});
}

void schedule_generator::add_deviation(const arsenal& with, const tried_schedule& from,
                                       schedule& to) {
    if (with.empty()) return;
    std::vector<const site_action*> actions;
    const fault_kind kind = pick(with, random_);
    for (const site_action& each : actions_) {
        if (each.kind == kind) actions.push_back(&each);
    }
    if (actions.empty()) return;
    site_action taken = *pick(actions, random_);
    const auto site = draw_site(from.sites, taken.form->place, plan_.membership, random_);
    if (!site) return;
    if (taken.form->argument == fault_word::event) {
        const auto event = draw_label(events_after(*site, from.sites), random_,
                                      [](std::string_view) { return true; });
        taken.arguments.text = event && !random_.chance(1, 8) ? std::string(*event) : "quiet";
    }
    if (taken.form->place == site_place::arriving && taken.form->argument == fault_word::bit)
        taken.arguments.bit = 1 + random_.below(std::uint64_t{1} << random_.below(4));
    to.deviations.push_back({std::string(taken.form->verb), site_label(*site), words_of(taken)});
}

/// What the application draws at random, and which of two messages comes first when they are sent
/// at about the same time, is the world's choice, too: unless it was asked for, another one each
/// time (what random priorities do for threads: Burckhardt et al., ASPLOS 2010).
void schedule_generator::vary_world(std::map<std::string, std::string>& parameters) {
    constexpr std::uint64_t seeds = 1'000'000;
    const bool another_seed = random_.chance(1, 2);
    const bool jitter = random_.chance(3, 4);
    if (another_seed) parameters.try_emplace("seed", std::to_string(1 + random_.below(seeds)));
    if (jitter) parameters.try_emplace("latency", std::string(jittering_latency));
}

/// A few steps that go together.
std::vector<step> schedule_generator::draw_scene(const arsenal& with) {
    std::vector<step> made;
    const auto work = [&](std::uint64_t count) {
        for (; count > 0; --count) {
            if (auto asked = draw_command()) made.push_back(std::move(*asked));
            if (random_.chance(1, 4)) made.push_back(draw_wait());
        }
    };
    const std::uint64_t what = random_.below(10);
    if (what < 4) {
        work(1 + random_.below(3));
    } else if (what < 5) {
        made.push_back(draw_wait());
    } else if (what < 8) {
        // What happened while something was wrong, often where it happened, and who knows of it?
        work(random_.below(3));
        std::string where;
        const command* const first = made.empty() ? nullptr : std::get_if<command>(&made.front());
        if (first != nullptr && random_.chance(2, 3)) where = first->node;
        if (const auto begun = draw_fault(with, where)) {
            if (random_.chance(1, 3)) made.insert(made.begin(), draw_wait());
            made.insert(made.begin(), step{*begun});
            made.emplace_back(end(*begun));
        }
        auto asked = random_.chance(1, 2) ? draw_command() : std::nullopt;
        if (asked) ask_everybody(std::get<command>(std::move(*asked)), made);
    } else if (auto asked = draw_command()) {
        ask_everybody(std::get<command>(std::move(*asked)), made);
    }
    return made;
}

/// The same on each node: where they differ, it shows.
void schedule_generator::ask_everybody(command asked, std::vector<step>& into) {
    std::vector<node_id> order = nodes_;
    random_.shuffle(order);
    constexpr std::size_t most = 5;
    order.resize(std::min(order.size(), most));
    for (const node_id each : order) {
        if (!asked.node.empty()) asked.node = each.name();
        into.emplace_back(asked);
    }
}

/// Several nodes have work, something is wrong, and time passes.
std::vector<step> schedule_generator::draw_act(const arsenal& with) {
    std::vector<step> act;
    std::vector<node_id> order = nodes_;
    random_.shuffle(order);
    if (random_.chance(1, 4)) act.push_back(draw_wait());
    for (const node_id each : order) {
        if (random_.chance(1, 2)) continue;
        act.push_back(draw_command_at(each));
    }
    act.push_back(draw_wait());
    const auto begun = random_.chance(3, 4) ? draw_fault(with) : std::nullopt;
    if (!begun) return act;
    // Mostly all the while. A crash needs no time to do harm, and comes after the work.
    std::size_t from = 0;
    std::size_t to = act.size();
    if (begun->name == "crash" && random_.chance(2, 3)) {
        from = to = act.size() - random_.below(2);
    } else if (strikes_late_) {
        from = random_.below(act.size() + 1);
        to = from + random_.below(act.size() + 1 - from);
    }
    act.insert(act.begin() + static_cast<std::ptrdiff_t>(to), step{end(*begun)});
    act.insert(act.begin() + static_cast<std::ptrdiff_t>(from), step{*begun});
    return act;
}

/// Again and again the world changes as a whole: what was wrong is over, something else is. What
/// takes several leaders, one after the other, needs that.
schedule schedule_generator::acts(const arsenal& with) {
    schedule made{reference_, {}, {}};
    vary_world(made.application.parameters);
    for (std::uint64_t left = 2 + random_.below(6); left > 0; --left) {
        for (step& each : draw_act(with)) made.steps.push_back(std::move(each));
    }
    if (random_.chance(1, 2)) ask_everybody(std::get<command>(*draw_command()), made.steps);
    return made;
}

/// One node after the other is cut off, with work that only it knows of, for as long as the others
/// need to do without it: what each of them left behind meets in the end. Or it crashes in the
/// middle of work: what did it forget? Or its clock is set just before it is cut off: what does it
/// still take for granted, when others have gone on?
schedule schedule_generator::rotation(fault_kind kind) {
    schedule made{reference_, {}, {}};
    vary_world(made.application.parameters);
    const auto pass = [&] {
        const std::int64_t scale = tempo();
        made.steps.emplace_back(
            wait_step{std::chrono::milliseconds(random_.between(scale, 4 * scale))});
    };
    pass();
    node_id struck;
    for (std::uint64_t left = 2 + random_.below(4); left > 0; --left) {
        const node_id before = struck;
        while (struck == before) struck = pick(nodes_, random_);
        if (kind == fault_kind::partition && plan_.allows(fault_kind::clock) &&
            random_.chance(1, 2)) {
            const fault_step set = *draw_fault({fault_kind::clock}, struck.name());
            const auto ask = [&](node_id where) {
                made.steps.push_back(draw_command_at(where));
                std::get<command>(made.steps.back()).background = false;
            };
            ask(struck);
            made.steps.emplace_back(set);
            made.steps.emplace_back(isolation(struck, nodes_));
            ask(pick(nodes_, random_));
            ask(struck);
            made.steps.emplace_back(end(isolation(struck, nodes_)));
            made.steps.emplace_back(end(set));
            continue;
        }
        if (kind == fault_kind::partition) {
            made.steps.emplace_back(isolation(struck, nodes_));
            made.steps.push_back(draw_command_at(struck));
            pass();
            made.steps.emplace_back(end(isolation(struck, nodes_)));
        } else {
            made.steps.push_back(draw_command_at(struck));
            made.steps.push_back(draw_command_at(pick(nodes_, random_)));
            pass();
            made.steps.emplace_back(crash(struck.name()));
            made.steps.emplace_back(restart(struck.name()));
            ask_everybody(std::get<command>(*draw_command()), made.steps);
        }
    }
    return made;
}

/// Scenes, and faults that last over some of them; at the end often all healed, and work again.
schedule schedule_generator::story(const arsenal& with) {
    schedule made{reference_, {}, {}};
    vary_world(made.application.parameters);
    // Most bugs need little: short stories come often, and are quick.
    const std::uint64_t length = 1 + random_.below(std::uint64_t{2} << random_.below(3));
    std::vector<fault_step> open;
    for (std::uint64_t at = 0; at < length; ++at) {
        const std::uint64_t what = random_.below(8);
        if (what < 6) {
            for (step& each : draw_scene(with)) made.steps.push_back(std::move(each));
        } else if (what < 7 || open.empty()) {
            const auto begun = draw_fault(with);
            if (!begun) continue;
            made.steps.emplace_back(*begun);
            open.push_back(*begun);
        } else {
            const std::size_t which = random_.below(open.size());
            made.steps.emplace_back(end(open[which]));
            open.erase(open.begin() + static_cast<std::ptrdiff_t>(which));
        }
    }
    if (random_.chance(1, 2)) {
        for (const fault_step& each : open) made.steps.emplace_back(end(each));
        for (step& each : draw_scene(with)) made.steps.push_back(std::move(each));
    }
    return made;
}

namespace {

/// What the first command that has arguments is about.
std::string subject_of(const schedule& given) {
    for (const step& each : given.steps) {
        const auto* const asked = std::get_if<command>(&each);
        if (asked != nullptr && is_subject(*asked)) return asked->arguments.front();
    }
    return {};
}

std::size_t size_of(const schedule& given) { return given.steps.size() + given.deviations.size(); }

}  // namespace

schedule schedule_generator::variation(const arsenal& with) {
    const bool explores = !fertile_.all.empty() && random_.chance(1, 2);
    const std::vector<tried_schedule>& choice = explores ? fertile_.all : recent_.all;
    // The smaller of two: where much goes wrong little gets done.
    const tried_schedule& one = pick(choice, random_);
    const tried_schedule& other = pick(choice, random_);
    const tried_schedule& from = size_of(one.schedule) < size_of(other.schedule) ? one : other;
    schedule made = from.schedule;
    focus_ = subject_of(made);
    for (std::uint64_t count = 1 + random_.below(1 + random_.below(4)); count > 0; --count)
        vary(with, from, made);
    if (!commands_.empty() && random_.chance(1, 2))
        ask_everybody(std::get<command>(*draw_command()), made.steps);
    return made;
}

void schedule_generator::insert(schedule& to, step what) {
    const auto at = static_cast<std::ptrdiff_t>(random_.below(to.steps.size() + 1));
    to.steps.insert(to.steps.begin() + at, std::move(what));
}

void schedule_generator::add_lasting_fault(const arsenal& with, schedule& made) {
    const auto begun = draw_fault(with);
    if (!begun) return;
    const std::size_t at = random_.below(made.steps.size() + 1);
    const std::size_t until = at + random_.below(made.steps.size() + 1 - at);
    made.steps.insert(made.steps.begin() + static_cast<std::ptrdiff_t>(until), end(*begun));
    made.steps.insert(made.steps.begin() + static_cast<std::ptrdiff_t>(at), step{*begun});
}

void schedule_generator::vary(const arsenal& with, const tried_schedule& from, schedule& made) {
    const std::uint64_t what = random_.below(12);
    if (what < 3) {
        const bool follows = !commands_.empty() && random_.chance(1, 2);
        std::vector<step> scene = follows ? draw_act(with) : draw_scene(with);
        const auto at = static_cast<std::ptrdiff_t>(follows ? made.steps.size()
                                                            : random_.below(made.steps.size() + 1));
        made.steps.insert(made.steps.begin() + at, std::make_move_iterator(scene.begin()),
                          std::make_move_iterator(scene.end()));
    } else if (what < 4) {
        add_lasting_fault(with, made);
    } else if (what < 6) {
        add_deviation(with, from, made);
    } else if (what < 7) {
        insert(made, draw_wait());
    } else if (what < 9 && !made.deviations.empty()) {
        made.deviations.erase(made.deviations.begin() +
                              static_cast<std::ptrdiff_t>(random_.below(made.deviations.size())));
    } else if (!made.steps.empty()) {
        const std::size_t at = random_.below(made.steps.size());
        step moved = std::move(made.steps[at]);
        made.steps.erase(made.steps.begin() + static_cast<std::ptrdiff_t>(at));
        if (random_.chance(1, 2)) insert(made, std::move(moved));
    }
}

}  // namespace partita::detail
