#include "site_noise.hpp"

#include <algorithm>
#include <set>

#include <rapidcheck.h>

#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>

namespace partita::detail {
namespace {

bool is_light(const fault_form& form) {
    return !row_of(form.kind).makes_faulty && form.kind != fault_kind::disk;
}

/// A trial has some sites even without a fault.
std::int64_t rounds_of(const trial_draft& draft) {
    return odds::rounds_min + std::ranges::count(draft.faults(), true, &drafted_fault::is_timed);
}

/// Messages that are all equally late keep their order.
void vary_delay(drafted_fault& fault, duration most, random_source& random) {
    constexpr std::chrono::milliseconds unit(1);
    std::vector<std::string>& words = std::get<deviation>(fault.line).arguments;
    if (words.size() == 2 && words.front() == "by")
        words.back() = to_text(unit * random.between(1, 1 + most / unit));
}

void set_ordinal(deviation& line, std::uint64_t ordinal) {
    line.site = site_label(line.site.parts().with_ordinal(ordinal));
}

}  // namespace

/// How many sites of each series the earlier part of a trial has had.
class site_noise::ordinals {
   public:
    explicit ordinals(std::span<const moment> earlier) {
        for (const moment& each : earlier) {
            if (each.site.empty()) continue;
            if (each.kind != moment_kind::event) ++by_class_[{each.series, each.node, each.peer}];
            by_stem_[each.site.parts().stem()] = each.site.parts().ordinal();
        }
    }

    [[nodiscard]] std::uint64_t of(const series& sites) const {
        const moment& sample = sites.sample;
        const auto value_in = [](const auto& table, const auto& key) -> std::uint64_t {
            const auto entry = table.find(key);
            return entry == table.end() ? 0 : entry->second;
        };
        return sites.has_alias
                   ? value_in(by_class_, std::tuple(sample.series, sample.node, sample.peer))
                   : value_in(by_stem_, sample.site.parts().stem());
    }

   private:
    std::map<std::string_view, std::uint64_t> by_stem_;
    std::map<std::tuple<std::uint64_t, node_id, node_id>, std::uint64_t> by_class_;
};

std::int64_t site_noise::series::count_in(const trial_draft& draft) const {
    return 1 + sites * rounds_of(draft) / rounds;
}

site_noise::series* site_noise::series_of(const site_class& name, const moment& occurrence) {
    constexpr std::size_t stems_max = 64;
    site_type& type = types_[family_of(name)];
    if (type.stems.size() == stems_max) return nullptr;
    moment place = occurrence;
    if (is_at_disk(place)) type.sort = site_choice::disk;
    if (place.site.parts().names_message() &&
        (place.peer == node_id{} || std::ranges::count(space_.nodes, place.peer) != 0))
        type.sort = site_choice::messages;
    if (!name.alias.empty()) place.site = name.label_like(place);
    for (std::size_t index = 0; index < space_.forms.size(); ++index) {
        const fault_form& form = space_.forms[index];
        if (!form.suits(place) || !type.forms.insert(index).second) continue;
        if (is_light(form) && (!form.actions.empty() || form.kind == fault_kind::segmentation)) {
            light_[index].push_back({&type, &form});
        } else if (form.interrupts() || !form.actions.empty()) {
            const bool is_main = trials_ == 1 && is_at_disk(place);
            heavy_.push_back(
                {&type, &form, form.weight_at(place) * (is_main ? odds::main_file_weight : 1)});
        }
    }
    series& sites =
        type.stems
            .try_emplace(std::string(place.site.parts().stem()), series{place, !name.alias.empty()})
            .first->second;
    sites.sample.unsynced_writes = std::max(sites.sample.unsynced_writes, place.unsynced_writes);
    return &sites;
}

rc::Gen<std::size_t> site_noise::any_source(site_choice choice, const fault_form* form) const {
    constexpr std::uint64_t whole = 1 << 20;
    if (choice == site_choice::one_update) choice = site_choice::disk;
    std::vector<std::uint64_t> weights;
    weights.reserve(heavy_.size());
    for (const source& each : heavy_) {
        // A type that no ambush can reach would otherwise get all of them in the end.
        const std::uint64_t hits = std::min<std::uint64_t>(each.hits, 2 * odds::hits_per_halving);
        std::uint64_t weight = whole * each.weight / (odds::hits_per_halving + hits);
        if (choice == site_choice::messages && each.form->ends_suddenly())
            weight *= odds::loss_weight;
        if (choice != site_choice::any && choice != each.type->sort) weight = each.weight;
        weights.push_back(form != nullptr && each.form != form ? 0 : weight);
    }
    return gen::weighted_index(std::move(weights));
}

void site_noise::learn(const known_trial& trial) {
    ++trials_;
    for (const moment& each : trial.measured.moments) {
        if (each.site.empty() || each.time < space_.work_begin || !space_.allows_fault_at(each))
            continue;
        const auto slot =
            series_.insert(mix_bits(each.series) ^ name_hash(each.site.parts().stem()));
        if (slot.fresh) slot.value = series_of(trial.measured.classes.at(each.series), each);
        if (slot.value == nullptr) continue;
        ++slot.value->sites;
        if (std::exchange(slot.value->last_trial, trials_) == trials_) continue;
        slot.value->rounds += rounds_of(trial.draft);
        ++slot.value->trials;
    }
    for (const drafted_fault& fault : trial.draft.faults()) {
        for (source& each : heavy_) {
            if (each.form == fault.ambush_form &&
                each.type->stems.contains(std::get<deviation>(fault.line).site.parts().stem()))
                ++each.hits;
        }
    }
}

std::optional<drafted_fault> site_noise::fault_in(const series& sites, const fault_form& form,
                                                  const trial_draft& draft) const {
    if (!form.suits(sites.sample)) return std::nullopt;
    const duration length = *fault_length(*draft.odds, form.kind);
    std::vector<moment> past{sites.sample};
    // No trial has shown the write that this sync will have, so it is the first unsynced one.
    if (form.name == torn_write_name) {
        past.push_back(sites.sample);
        past.front().kind = moment_kind::write;
        past.front().site = site_label(sites.sample.node.name() + " at write " +
                                       std::string(sites.sample.site.parts().object()) + " #1");
    }
    drafted_fault fault{*space_.fault_at(form, past.back(), length, past), form.kind,
                        sites.sample.node};
    if (!std::holds_alternative<deviation>(fault.line)) return std::nullopt;
    fault.is_timed = false;
    fault.time = duration{0};
    return fault;
}

std::optional<drafted_fault> site_noise::ambush(const trial_draft& draft, node_id node,
                                                time_window window, site_choice choice) const {
    if (heavy_.empty() || window.end < window.begin) return std::nullopt;
    const fault_form* drawn = heavy_[*any_source(choice)].form;
    // A torn write is a power loss too, and only trials with large values have much to tear.
    const auto torn =
        std::ranges::find(heavy_, torn_write_name, [](const source& it) { return it.form->name; });
    if (choice != site_choice::messages && drawn->kind == fault_kind::crash &&
        torn != heavy_.end() && draft.odds->calls.size_max != 0)
        drawn = torn->form;
    const fault_form& form = *drawn;
    const rc::Gen<std::size_t> sources = any_source(choice, &form);
    // The node then stays down until the end of the window, so only one line can act.
    const bool stays_down = form.ends_suddenly() && !space_.has_sizes(form.kind);
    const bool is_counted = space_.plan.most_of(form.kind) != fault_plan::unbounded;
    std::vector<deviation> lines;
    std::vector<const series*> used;
    duration longest = std::chrono::milliseconds(1);
    for (std::int64_t left = odds::ambush_types_max; left > 0; --left) {
        std::vector<const series*> own;
        for (const auto& [stem, each] : heavy_[*sources].type->stems) {
            if (each.sample.node == node && std::ranges::count(used, &each) == 0)
                own.push_back(&each);
        }
        if (own.empty()) continue;
        const series& sites = *used.emplace_back(gen::pick(own));
        std::optional<drafted_fault> fault = fault_in(sites, form, draft);
        if (!fault || (!fault->length && !stays_down)) continue;
        auto& line = std::get<deviation>(fault->line);
        const auto length = std::ranges::find(line.arguments, "for");
        if (!parse_action(line).value().form->takes_window() ||
            (stays_down && length == line.arguments.end() &&
             (fault->length || !line.arguments.empty())))
            continue;
        if (stays_down) line.arguments.erase(length, line.arguments.end());
        if (!stays_down) longest = std::max(longest, *fault->length);
        // The sites of a type come together, so a transition has more than a round has on average.
        const std::int64_t most =
            std::min(choice == site_choice::one_update ? 2 : odds::ambush_ordinal_max,
                     1 + (*gen::coin() ? 2 : 1) * sites.sites / sites.rounds);
        set_ordinal(line, *rc::gen::oneOf(gen::magnitude(1, most), gen::between(1, most)));
        lines.push_back(with_window(std::move(line), window));
        for (deviation& each : fault->details)
            lines.push_back(with_window(std::move(each), window));
        if (is_counted) break;
        // Rare types are added until one is likely to occur. A file may have another name now.
        if (is_at_disk(sites.sample) && sites.has_alias && sites.trials < trials_ &&
            *gen::below(trials_) >= sites.trials)
            continue;
        if (*gen::between(1, sites.rounds) <= sites.sites) break;
    }
    if (lines.empty()) return std::nullopt;
    drafted_fault fault{{window.begin,
                         lines.front(),
                         window.end - window.begin + longest,
                         {lines.begin() + 1, lines.end()}},
                        form.kind,
                        node};
    fault.ambush_form = &form;
    return fault;
}

void site_noise::add_light(trial_draft& draft, std::span<const moment> earlier) const {
    const ordinals counts(earlier);
    for (const auto& [index, sources] : light_) {
        const fault_kind kind = space_.forms[index].kind;
        // Few programs mind these, so they wait until the usual faults have had their turn.
        if (kind == fault_kind::segmentation && space_.draws < odds::rounds_max) continue;
        // Such a site exists only for its fault, so a trial may have the fault at all of them.
        const bool has_own_sites = kind == fault_kind::choice || kind == fault_kind::backlog;
        // These two leave nodes with different knowledge.
        const bool is_usual =
            has_own_sites || kind == fault_kind::omission ||
            kind == (space_.plan.allows(fault_kind::reordering) ? fault_kind::reordering
                                                                : fault_kind::delay);
        const bool is_plain = draft.odds->has_plain_noise;
        if (is_plain ? !is_usual : *gen::one_in(odds::trials_per_unusual_noise) == is_usual)
            continue;
        random_source random(*gen::seed());
        for (const auto& [type, form, weight, hits] : sources) {
            if (*gen::coin()) continue;
            const std::int64_t sites_per_fault =
                has_own_sites && *gen::coin()
                    ? *gen::between(1, 2)
                    : *gen::magnitude(2, is_plain ? 2 : odds::sites_per_noise_max);
            for (const auto& [stem, each] : type->stems) {
                std::optional<drafted_fault> fault;
                const auto first = static_cast<std::int64_t>(counts.of(each));
                // Such noise causes further messages.
                const std::int64_t count = each.count_in(draft) + (is_plain ? odds::rounds_min : 0);
                for (auto left = std::min(count, odds::noise_ordinals_max); left > 0; --left) {
                    if (!random.chance(1, sites_per_fault)) continue;
                    if (!fault && !(fault = fault_in(each, *form, draft))) break;
                    set_ordinal(std::get<deviation>(fault->line), first + left);
                    if (is_plain && !space_.has_sizes(kind))
                        vary_delay(*fault, draft.odds->scale, random);
                    draft.add_light(*fault);
                    if (kind == fault_kind::choice) fault.reset();
                }
            }
        }
    }
}

void site_noise::add_heavy(trial_draft& draft, std::span<const moment> earlier) const {
    if (heavy_.empty()) return;
    const ordinals counts(earlier);
    const rc::Gen<std::size_t> sources = any_source();
    const std::int64_t total = earlier.empty() ? rounds_of(draft) : odds::rounds_min;
    for (std::int64_t left = *gen::between(1, total); left > 0;) {
        const auto& [type, form, weight, hits] = heavy_[*sources];
        for (auto repeats = *gen::magnitude(1, odds::noise_repeats_max); repeats > 0;
             --repeats, --left) {
            const series& each = gen::pick(type->stems).second;
            std::optional<drafted_fault> fault = fault_in(each, *form, draft);
            if (!fault) continue;
            fault->details.clear();
            const auto first = static_cast<std::int64_t>(counts.of(each));
            set_ordinal(
                std::get<deviation>(fault->line),
                first + *gen::between(1, std::max<std::int64_t>(each.count_in(draft) - first, 2)));
            // Otherwise the sites of the first start would count too.
            if (auto& line = std::get<deviation>(fault->line);
                earlier.empty() && (space_.app.prologue || space_.work_begin > duration{0}) &&
                parse_action(line).value().form->takes_window())
                line = with_window(std::move(line), {space_.work_begin,
                                                     std::max(space_.work_end, draft.work.length)});
            (void)draft.add(std::move(*fault));
        }
    }
}

}  // namespace partita::detail
