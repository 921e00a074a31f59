// The floor of the benchmark of bugs: long trials of plain randomness. It takes nothing from
// earlier trials but the names of their messages and of the places for stalls.

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <engine/editing/place_table.hpp>
#include <engine/editing/timed_steps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/cluster_offer.hpp>
#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/supervision.hpp>

#include "allowed.hpp"
#include "shapes.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

const auto& pick(const auto& items, random_source& random) {
    return items[random.below(items.size())];
}

class floor_shapes final : public shape_table {
   public:
    explicit floor_shapes(const search_setting& search)
        : app_(search.app),
          plan_(search.plan),
          base_(search.undisturbed),
          nodes_(nodes_of(settings_of(app_, base_.application).value())),
          random_(mix_bits(search.options.seed)) {
        for (const fault_kind kind : all_fault_kinds()) {
            const program_role& role = row_of(kind).in_programs;
            const bool can_act =
                !app_.runs_programs || (!role.is_hidden_by_tcp && !role.within_machine);
            // A lost node or link matters most.
            const bool is_sudden =
                row_of(kind).impact == node_impact::ends && kind != fault_kind::stop;
            const std::size_t weight = kind == fault_kind::partition ? 9 : is_sudden ? 3 : 1;
            if (plan_.allows(kind) && check_fault_kind(app_, kind) && can_act &&
                !row_of(kind).windows.empty() && kind != fault_kind::custom)
                kinds_.insert(kinds_.end(), weight, kind);
        }
        for (const command_definition& each : app_.commands) {
            if (each.arguments && each.effect == command_effect::operation)
                commands_.push_back(&each);
        }
        if (has_one_machine(app_)) base_.application.parameters.emplace(processors_parameter, "4");
    }

    std::vector<std::string_view> names() const override { return {"floor"}; }
    void report(explore_outcome& outcome) const override {
        outcome.draws_commands = !commands_.empty();
    }

    std::optional<drawn_trial> next_survey(const shape_counts&, const shape_counts&) override {
        if (!has_one_machine(app_) || !plan_.allows(fault_kind::stall) ||
            std::exchange(has_surveyed_, true))
            return std::nullopt;
        return drawn_trial{base_};
    }

    trial_worth learn(const drawn_trial&, const trial_report& report) override {
        for (const place_visits& each : report.tally.places) places_.add(each);
        if (app_.runs_programs) return {};
        for (const std::string_view label : report.sites) {
            const site_parts site(label);
            if (site.relation() == site_relation::none && site.names_message())
                messages_[std::string(site.type())][std::string(site.stem())] = site.ordinal();
        }
        return {};
    }

    drawn_trial draw() override {
        schedule trial{base_.application, {}, {}};
        auto& parameters = trial.application.parameters;
        const bool shares_setup = app_.runs_programs && app_.prologue;
        parameters.emplace(shares_setup ? late_seed_parameter : "seed",
                           std::to_string(1 + random_.below(1'000'000)));
        for (const auto& [name, values] : app_.varied_values) {
            if (random_.chance(2, 3)) parameters.emplace(name, pick(values, random_));
        }
        const duration scale = app_.runs_programs ? pick(std::array{1s, 4s, 12s}, random_)
                                                  : pick(std::array{30ms, 150ms, 600ms}, random_);
        if (!kinds_.empty() && !has_one_machine(app_)) add_storm(trial, scale);
        const std::size_t clients =
            app_.runs_programs ? SIZE_MAX : std::max<std::size_t>(app_.clients_most, 1);
        trial = restrict_to_plan(app_, plan_, {.commands = SIZE_MAX, .clients = clients},
                                 std::move(trial));
        if (app_.runs_programs && injects_disk_errors(trial))
            trial.application.parameters.emplace(disk_exits_parameter, "restart");
        add_noise(trial, scale);
        if (!places_.places().empty()) add_stalls(trial);
        return {std::move(trial), 0};
    }

   private:
    [[nodiscard]] duration up_to(duration most) { return 1ms * random_.between(1, most / 1ms); }

    /// One fault after another, of which some overlap, with work before and during each.
    void add_storm(schedule& trial, duration scale) {
        const cluster_offer offer = app_.cluster_offer ? *app_.cluster_offer : cluster_offer{};
        if (!offer.draw_calls && app_.draw_workload) app_.draw_workload(trial, random_);
        timed_steps all(app_, trial.steps);
        all.length = 0s;
        std::vector<work_burst> bursts;
        for (std::int64_t left = random_.between(12, 32); left > 0; --left) {
            const duration begin = all.length + up_to(scale / 2) + 10ms;
            const fault_row& row = row_of(pick(kinds_, random_));
            const bool is_short = row.impact == node_impact::ends && random_.chance(1, 3);
            const duration end = begin + (is_short ? up_to(10ms) : scale / 2 + up_to(scale / 2));
            const duration before = begin - up_to(10ms);
            bursts.insert(bursts.end(), {{before, 3ms, 3}, {begin, end - begin, 3}});
            for (const duration time : {before, begin + up_to(end - begin)}) {
                if (!commands_.empty()) all.steps.emplace(time, draw_command());
                if (offer.draw_admin && random_.chance(1, 4))
                    all.steps.emplace(time,
                                      offer.draw_admin(pick(offer.servers, random_), random_));
            }
            const auto bits = static_cast<std::uint32_t>(random_.next() >> 40);
            const node_id victim = pick(nodes_, random_);
            if (const auto fault = row.draw({victim, bits, nodes_, plan_, {}})) {
                all.steps.emplace(begin, *fault);
                all.steps.emplace(end, ending_of(app_, *fault));
            }
            all.length = plan_.tolerance > 1 && random_.chance(1, 3) ? begin : end;
        }
        if (offer.draw_changes && plan_.tolerance >= nodes_.size() && random_.chance(1, 4))
            all.steps.emplace(all.length / 2, offer.draw_changes(random_).front());
        for (const timed_command& each : offer.draw_calls ? offer.draw_calls({}, bursts, random_)
                                                          : std::vector<timed_command>{})
            all.steps.emplace(each.time, each.line);
        trial.steps = all.in_order();
    }

    [[nodiscard]] command draw_command() {
        const command_definition& definition = *pick(commands_, random_);
        return {.node = definition.on_node ? pick(nodes_, random_).name() : "",
                .name = definition.name,
                .arguments = draw_arguments(definition, random_),
                .background = true};
    }

    /// Each type of message gets a rate of loss and one of lateness, on all links.
    void add_noise(schedule& trial, duration scale) {
        const auto draw_percent = [&](fault_kind kind) {
            return plan_.most_of(kind) == fault_plan::unbounded && plan_.nodes.empty()
                       ? pick(std::array{0U, 0U, 10U, 50U}, random_)
                       : 0;
        };
        const bool reorders = plan_.allows(fault_kind::reordering);
        for (const auto& [type, links] : messages_) {
            const unsigned loss = draw_percent(fault_kind::omission);
            const unsigned lateness =
                draw_percent(reorders ? fault_kind::reordering : fault_kind::delay);
            for (const auto& [stem, count] : links) {
                for (std::uint64_t ordinal = 1; ordinal <= std::min<std::uint64_t>(count + 4, 200);
                     ++ordinal) {
                    const bool is_lost = random_.chance(loss, 100);
                    if (!is_lost && !random_.chance(lateness, 100)) continue;
                    const site_label site(stem + " #" + std::to_string(ordinal));
                    trial.deviations.push_back(is_lost
                                                   ? deviation{"omit", site, {}}
                                                   : deviation{reorders ? "reorder" : "delay",
                                                               site,
                                                               {"by", to_text(up_to(2 * scale))}});
                }
            }
        }
    }

    /// Short ones, because a failure that needs a long delay does not count.
    void add_stalls(schedule& trial) {
        for (std::int64_t left = std::int64_t{2} << random_.below(6); left > 0; --left) {
            const site_label site = gen::sample(random_.next(), [this] {
                return draw_visits(places_.draw_place(places_.draw_kind()), 1).front();
            });
            add_stall(trial, site, 10us * random_.between(1, 100));
        }
    }

    const application& app_;
    const fault_plan& plan_;
    schedule base_;
    std::vector<node_id> nodes_;
    random_source random_;
    std::vector<fault_kind> kinds_;
    std::vector<const command_definition*> commands_;
    /// By type, and then by the label without its ordinal: the last such ordinal.
    std::map<std::string, std::map<std::string, std::uint64_t>> messages_;
    place_table places_;
    bool has_surveyed_ = false;
};

}  // namespace

std::unique_ptr<shape_table> floor_of(const search_setting& search) {
    return std::make_unique<floor_shapes>(search);
}

}  // namespace partita::detail
