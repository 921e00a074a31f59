#include <partita/faults/generators.hpp>
#include <partita/text/assert.hpp>

#include <algorithm>
#include <bit>
#include <numeric>

#include <rapidcheck.h>

#include <partita/faults/kind.hpp>

namespace partita::gen {

namespace {

using namespace std::chrono_literals;

std::int64_t whole_milliseconds(duration time) { return std::max<std::int64_t>(time / 1ms, 1); }
duration as_milliseconds(std::int64_t count) { return 1ms * count; }

placed_fault place_any_step(const placement_draw& draw) {
    const auto bits = static_cast<std::uint32_t>(*seed());
    fault_step line =
        row_of(draw.kind).draw({draw.place.node, bits, draw.nodes, draw.plan, draw.custom}).value();
    std::ranges::replace(line.arguments, std::string("NODE"), draw.place.node.name());
    return {draw.place.time, std::move(line), draw.wanted_length};
}

}  // namespace

rc::Gen<std::int64_t> between(std::int64_t low, std::int64_t high) {
    // rc::gen::inRange prepares shrinks, which cost more than the rest of a draw.
    const auto count = static_cast<std::uint64_t>(std::max(low, high) - low + 1);
    return [=](const rc::Random& random, int) {
        return rc::shrinkable::just(low +
                                    static_cast<std::int64_t>(rc::Random(random).next() % count));
    };
}

rc::Gen<std::int64_t> magnitude(std::int64_t low, std::int64_t high) {
    const auto doublings =
        static_cast<std::int64_t>(std::bit_width(static_cast<std::uint64_t>((high - 1) / low)));
    return rc::gen::mapcat(between(0, doublings - 1), [=](std::int64_t it) {
        return between(low << it, it + 1 >= doublings ? high : (low << (it + 1)) - 1);
    });
}

rc::Gen<duration> between(duration low, duration high) {
    return rc::gen::map(between(whole_milliseconds(low), whole_milliseconds(high)),
                        &as_milliseconds);
}

rc::Gen<duration> magnitude(duration low, duration high) {
    return rc::gen::map(magnitude(whole_milliseconds(low), whole_milliseconds(high)),
                        &as_milliseconds);
}

rc::Gen<bool> one_in(std::int64_t count) {
    return rc::gen::map(between(1, count), [count](std::int64_t it) { return it == count; });
}

rc::Gen<bool> coin() { return rc::gen::arbitrary<bool>(); }

rc::Gen<bool> seldom() { return one_in(3); }

rc::Gen<std::uint64_t> below(std::uint64_t count) {
    PARTITA_ASSERT(count != 0);
    return rc::gen::cast<std::uint64_t>(between(0, static_cast<std::int64_t>(count) - 1));
}

rc::Gen<std::uint64_t> seed() {
    return rc::gen::resize(rc::kNominalSize, rc::gen::arbitrary<std::uint64_t>());
}

rc::Gen<std::size_t> weighted_index(std::vector<std::uint64_t> weights) {
    std::partial_sum(weights.begin(), weights.end(), weights.begin());
    PARTITA_ASSERT(!weights.empty() && weights.back() != 0);
    const auto total = static_cast<std::int64_t>(weights.back());
    return rc::gen::map(between(1, total), [sums = std::move(weights)](std::int64_t it) {
        return static_cast<std::size_t>(
            std::ranges::lower_bound(sums, static_cast<std::uint64_t>(it)) - sums.begin());
    });
}

rc::Gen<placed_fault> fault_by(placed_fault (*place)(const placement_draw&),
                               const placement_draw& draw) {
    return rc::gen::exec([place, draw] { return place(draw); });
}

rc::Gen<placed_fault> any_step(const placement_draw& draw) {
    return fault_by(place_any_step, draw);
}

std::vector<site_action> drawn_actions(fault_kind kind, const site_offer& offer) {
    const bool is_free = offer.plan.sizes.at(static_cast<std::size_t>(kind)).empty();
    std::vector<site_action> actions;
    for (const site_form& form : row_of(kind).sites) {
        if (is_free && (form.argument == fault_word::time ||
                        (form.waits() && form.argument == fault_word::bit))) {
            actions.push_back({kind, &form, {}});
            continue;
        }
        // Nothing would end these two before the trial does.
        if (is_free && (form.argument == fault_word::groups || form.keyword == "until")) continue;
        for (fault_arguments& each : form.offered(offer))
            actions.push_back({kind, &form, std::move(each)});
    }
    return actions;
}

std::string_view site_for(const site_action& action, const moment& place) {
    if (place.site.empty()) return {};
    site_parts site = place.site.parts();
    const bool is_between_servers =
        place.kind == moment_kind::message || place.kind == moment_kind::heartbeat;
    // A trial lists a local event only as `NODE after EVENT`, and a packet only at its nodes.
    if (action.form->place == site_place::local) {
        if (site.relation() != site_relation::after) return {};
        site = site_parts(site.event());
    } else if (!action.form->at_node() && is_between_servers && site.is_at_send()) {
        site = site_parts(site.message_label());
    }
    return is_site_of(action.form->place, site) ? site.text() : std::string_view();
}

rc::Gen<placed_fault> action_among(std::span<const site_action> actions,
                                   const placement_draw& draw) {
    return rc::gen::exec([actions, draw] {
        constexpr std::int64_t overtaking_events_max = 16;
        std::vector<const site_action*> suitable;
        for (const site_action& each : actions) {
            if (!site_for(each, draw.place).empty()) suitable.push_back(&each);
        }
        site_action action = *pick(suitable);
        if (action.form->argument == fault_word::time &&
            draw.plan.sizes.at(static_cast<std::size_t>(draw.kind)).empty())
            action.arguments.time = draw.wanted_length;
        if (action.form->waits() && action.form->argument == fault_word::bit)
            action.arguments.bit = *magnitude(1, overtaking_events_max);
        return placed_fault{draw.place.time,
                            deviation{std::string(action.form->verb),
                                      site_label(site_for(action, draw.place)), words_of(action)},
                            length_of(action)};
    });
}

}  // namespace partita::gen
