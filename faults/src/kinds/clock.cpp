#include <algorithm>
#include <limits>

#include <partita/faults/gaps.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/faults/placement.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

/// A clock error: `+3s` is ahead, `-2s` is behind, `x1.01` runs 1% fast.
struct clock_error {
    static constexpr std::int64_t right_rate = machine_port::right_rate;
    duration ahead{0};
    std::int64_t rate = right_rate;  ///< microseconds reported per real second
};

/// From `0.1` to `10`, with up to six decimals.
std::optional<std::int64_t> parse_rate(std::string_view text) {
    const std::size_t point = text.find('.');
    const auto whole = parse_number<std::int64_t>(text.substr(0, point), 0, 10);
    std::string decimals(point == std::string_view::npos ? "0" : text.substr(point + 1));
    if (!whole || decimals.empty() || decimals.size() > 6) return std::nullopt;
    decimals.resize(6, '0');
    const auto part = parse_number<std::int64_t>(decimals, 0);
    if (!part) return std::nullopt;
    const std::int64_t rate = *whole * clock_error::right_rate + *part;
    constexpr std::int64_t factor_max = 10;
    const bool possible = rate >= clock_error::right_rate / factor_max &&
                          rate <= clock_error::right_rate * factor_max;
    return possible ? std::optional(rate) : std::nullopt;
}

std::optional<clock_error> parse_clock_error(std::string_view word) {
    if (word.starts_with('x')) {
        const auto rate = parse_rate(word.substr(1));
        return rate ? std::optional(clock_error{.rate = *rate}) : std::nullopt;
    }
    if (!word.starts_with('+') && !word.starts_with('-')) return std::nullopt;
    const auto shift = parse_duration(word.substr(1));
    if (!shift) return std::nullopt;
    return clock_error{.ahead = word.front() == '-' ? -*shift : *shift};
}

/// floor((time * factor + rounding) / divisor), with `time` capped at 2.9 years.
duration scaled(duration time, std::int64_t factor, std::int64_t divisor,
                std::int64_t rounding = 0) {
    if (factor == divisor) return time;
    const std::int64_t ticks =
        std::min(time.count(), std::numeric_limits<std::int64_t>::max() / 100);
    return duration(ticks / divisor * factor + (ticks % divisor * factor + rounding) / divisor);
}

/// A clock that is skewed from its construction on. It never reports a time before 0.
class wrong_clock final : public clock_port {
   public:
    wrong_clock(clock_port& real, const clock_error& error)
        : real_(real), error_(error), since_(real.now()) {
        error_.ahead = std::max(error_.ahead, -since_.time_since_epoch());
    }

    [[nodiscard]] time_point now() const override {
        const duration elapsed = scaled(real_.now() - since_, error_.rate, clock_error::right_rate);
        const time_point reading = later(since_, elapsed);
        return error_.ahead < duration{0} ? reading + error_.ahead : later(reading, error_.ahead);
    }
    timer_id start_timer(duration delay, envelope_ptr message) override {
        // Round up so that this clock has advanced by at least `delay` when the timer fires.
        const duration real = scaled(delay, clock_error::right_rate, error_.rate, error_.rate - 1);
        return real_.start_timer(real, std::move(message));
    }
    void cancel_timer(timer_id timer) override { real_.cancel_timer(timer); }

   private:
    clock_port& real_;
    clock_error error_;
    time_point since_;
};

constexpr own_word clock_word{
    .shown = "SHIFT",
    .expected =
        "a shift such as +3s or -2s, or a rate from x0.1 to x10 with up to six decimals such as "
        "x1.01",
    .example = "+3s",
    .fits = [](std::string_view word) { return parse_clock_error(word).has_value(); }};

/// Halves the shift, in whole milliseconds, so that shrinking finds the tolerated skew.
std::optional<std::string> half_of(std::string_view word) {
    const duration half = std::chrono::duration_cast<std::chrono::milliseconds>(
        parse_clock_error(word).value_or(clock_error{}).ahead / 2);
    if (half == duration{0}) return std::nullopt;
    return (half < duration{0} ? "-" : "+") + to_text(std::max(half, -half));
}

constexpr std::array clock_windows{window_form{
    .name = "clock",
    .ended_by = {},
    .words = {fault_word::node, fault_word::own, fault_word::none},
    .own = &clock_word,
    .usual_time = {},
    .about = "the node's clock is ahead (`+3s`), behind (`-2s`) or fast (`x1.01`); running timers "
             "do not move; the newest clock fault applies",
    .effect = on_ports{[](const fault_arguments& arguments, node& target, bool enabled) {
        const auto error = parse_clock_error(arguments.text);
        target.set_clock(enabled ? std::make_shared<wrong_clock>(target.real_clock(), *error)
                                 : nullptr);
        if (machine_port* const machine = target.machine())
            machine->clock_changed(enabled ? error->rate : clock_error::right_rate);
    }},
    .weaker = [](const fault_arguments& arguments, const std::vector<node_id>&) {
        const auto half = half_of(arguments.text);
        return half ? std::vector{fault_step{"clock", {arguments.node.name(), *half}}}
                    : std::vector<fault_step>{};
    }}};

constexpr std::array clock_sites{
    site_form{.verb = "skew",
              .place = site_place::node,
              .keyword = "by",
              .argument = fault_word::own,
              .required = true,
              .own = &clock_word,
              .about = "the node's clock is wrong from this event on",
              .offered =
                  [](const site_offer& offer) {
                      std::vector<fault_arguments> all;
                      for (const duration each : offer.plan.sizes_of(fault_kind::clock)) {
                          all.emplace_back().text = "+" + to_text(each);
                          all.emplace_back().text = "-" + to_text(each);
                      }
                      return all;
                  },
              .fits = fits_every_message,
              .act =
                  [](const fault_arguments& arguments, const passing& context, nemesis& injector) {
                      injector.apply(fault_step{"clock", {context.here.name(), arguments.text}});
                      return disposition::pass();
                  },
              .weaker =
                  [](const fault_arguments& arguments, const site_label& site, const site_label&) {
                      const auto half = half_of(arguments.text);
                      return half ? std::vector{deviation{"skew", site, {"by", *half}}}
                                  : std::vector<deviation>{};
                  }}};

constexpr std::array clock_sizes{duration(std::chrono::seconds(3))};

std::vector<search_gap> clock_gaps(const fault_plan&) {
    return {{gap_subject::argument, "clocks that run fast or slow", "skew"}};
}

/// The clock is corrected after a while, which is a jump in the other direction.
placed_fault place_clock_jump(const placement_draw& draw) {
    using namespace std::chrono_literals;
    if (*gen::coin()) return *gen::any_step(draw);
    const std::string sign = *gen::coin() ? "+" : "-";
    const std::string shift = sign + to_text(draw.length().value());
    return {draw.place.time + 1us, fault_step{"clock", {draw.place.node.name(), shift}},
            draw.wanted_length};
}

constexpr fault_placement clock_placement{.name = "clock jump",
                                          .suits = suits_every_moment,
                                          .nodes_min = 1,
                                          .hits_several_nodes = false,
                                          .interrupts_recovery = false,
                                          .generator = gen::fault_by<place_clock_jump>};

}  // namespace

constinit const fault_row clock_row{
    .plural = "clock faults",
    .usual = false,
    .makes_faulty = false,
    .needs_program = false,
    .scope = {},
    .sizes = clock_sizes,
    .windows = clock_windows,
    .sites = clock_sites,
    .gaps = clock_gaps,
    .draw = [](const fault_draw& draw) -> std::optional<fault_step> {
        const std::string size = to_text(draw.plan.size_of(fault_kind::clock));
        const std::array<std::string, 4> all{"+" + size, "-" + size, "x1.1", "x0.9"};
        return fault_step{"clock", {draw.node.name(), all.at(draw.bits % all.size())}};
    },
    .impact = node_impact::none,
    .loses_messages = false,
    .may_be_permanent = false,
    .needs_bound = false,
    .milder = nullptr,
    .includes = {},
    .effect = nullptr,
    .sentences = {},
    .in_programs = {.use = program_use::usual,
                    .is_hidden_by_tcp = false,
                    .placement = &clock_placement,
                    .has_other_forms = in_no_plan}};

}  // namespace partita
