// A long workload at a steady rate, as Maelstrom runs it, and the statistics of a trial.

#include <algorithm>
#include <map>

#include <partita/applications/maelstrom.hpp>
#include <partita/runtime/text_message.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/run.hpp>

#include "actors.hpp"
#include "workloads.hpp"

namespace partita::maelstrom {
namespace {

using namespace std::chrono_literals;

// ---- the load ----

std::optional<double> load_rate_of(const settings& config) {
    return parse_number<double>(config.value("load-rate"), 0.01, 1e6);
}

std::optional<std::size_t> load_clients_of(const settings& config) {
    if (config.is("load-clients", "nodes")) return nodes_of(config).size();
    return parse_number<std::size_t>(config.value("load-clients"), 1, 1'000'000);
}

/// The clients of a load. Each has at most one open request.
class client_pool {
   public:
    client_pool(live_trial& trial, std::vector<node_id> nodes, std::size_t count)
        : trial_(trial), nodes_(std::move(nodes)), last_invoked_(count) {
        for (std::size_t each = 0; each < count; ++each) idle_.push_back(each);
    }

    /// Lets a random idle client send a request. Returns false if all are busy.
    bool send(const load_generator& next, random_source& random) {
        std::erase_if(busy_, [this](std::size_t each) {
            if (last_of(each) == nullptr) return false;
            idle_.push_back(each);
            return true;
        });
        if (idle_.empty()) return false;
        std::swap(idle_[random.below(idle_.size())], idle_.back());
        const std::size_t client = idle_.back();
        idle_.pop_back();
        busy_.push_back(client);
        const std::string request = next({sent_++, client, last_of(client), random});
        trial_.take(nodes_[client % nodes_.size()].name() + " " + request + " &");
        const auto events = trial_.trace().events();
        last_invoked_[client] = std::ranges::find(events.rbegin(), events.rend(),
                                                  event_kind::invoke, &traced_event::kind)
                                    ->at;
        return true;
    }

   private:
    /// Returns null while the request is open. No two requests begin at the same time.
    [[nodiscard]] const operation* last_of(std::size_t client) const {
        const std::optional<time_point>& time = last_invoked_[client];
        if (!time) return nullptr;
        const history& finished = trial_.history();
        const auto match = std::ranges::lower_bound(finished, *time, {}, &operation::invoked);
        return match != finished.end() && match->invoked == *time ? &*match : nullptr;
    }

    live_trial& trial_;
    std::vector<node_id> nodes_;
    std::vector<std::optional<time_point>> last_invoked_;  // by client
    std::vector<std::size_t> idle_;
    std::vector<std::size_t> busy_;
    std::uint64_t sent_ = 0;
};

// ---- statistics ----

/// Counts the messages that neither come from a client nor go to one.
struct message_counter final : observer {
    event_id record(const trace_event& event) override {
        const envelope* const content = event.message;
        const bool is_sent = event.kind == event_kind::send || event.kind == event_kind::local;
        if (is_sent && content != nullptr && content->type != nullptr &&
            is_text_message(content->type) && content->source.node != client_relay &&
            content->destination.node != client_relay)
            ++count;
        return {};
    }
    std::uint64_t count = 0;
};

std::uint64_t whole_ms(duration time) { return static_cast<std::uint64_t>(time / 1ms); }

/// Of two middle values, the median is the greater one.
std::optional<latency_summary> summary_of(std::vector<duration> times) {
    if (times.empty()) return std::nullopt;
    std::ranges::sort(times);
    return latency_summary{whole_ms(times[times.size() / 2]), whole_ms(times.back())};
}

/// For each value that the last read returns: the time from its acknowledgement, or from the first
/// read that returns it if that is earlier, to the start of the last read that lacks it.
std::vector<duration> stable_latencies(const history& commands) {
    struct value_times {
        time_point confirmed = time_point::max();
        time_point last_absent;
        const operation* last_present = nullptr;
    };
    std::map<std::int64_t, value_times> values;
    for (const operation& each : commands) {
        if (each.command.name == "read") continue;
        value_times& times = values[each.command.number(0)];
        if (each.response.kind == response_kind::ok)
            times.confirmed = std::min(times.confirmed, each.responded);
    }
    const operation* last_read = nullptr;
    for (const operation& read : commands) {
        if (read.command.name != "read" || read.response.kind != response_kind::ok) continue;
        last_read = &read;
        const history_value result = history_value_of(json_of(read.response.value));
        for (const history_value& each : result.list() ? *result.list() : history_values{}) {
            const auto match = each.number() ? values.find(*each.number()) : values.end();
            if (match == values.end()) continue;
            match->second.confirmed = std::min(match->second.confirmed, read.responded);
            match->second.last_present = &read;
        }
        for (auto& [value, times] : values) {
            if (times.last_present != &read) times.last_absent = read.invoked;
        }
    }
    std::vector<duration> latencies;
    for (const auto& [value, times] : values) {
        if (last_read != nullptr && times.last_present == last_read)
            latencies.push_back(std::max(times.last_absent - times.confirmed, duration{0}));
    }
    return latencies;
}

statistics statistics_of(const application& app, const history& commands, std::uint64_t messages) {
    statistics totals;
    totals.operations = commands.size();
    totals.messages = messages;
    std::vector<duration> latencies;
    for (const operation& each : commands) {
        if (each.command.background)
            totals.load_ms = whole_ms(each.invoked - commands.front().invoked);
        if (each.response.kind == response_kind::ok)
            latencies.push_back(each.responded - each.invoked);
    }
    totals.request_latency = summary_of(std::move(latencies));
    const std::string name = app.name.substr(name_prefix.size());
    if (name == "broadcast" || name == "g-set")
        totals.stable_latency = summary_of(stable_latencies(commands));
    return totals;
}

}  // namespace

std::vector<parameter> load_parameters() {
    return {{"load", "0s", "how long clients send random requests after the last step"},
            {"load-rate", "5", "their requests per second, all together"},
            {"load-clients", "nodes", "how many clients send them"}};
}

result<void> check_load_parameters(const settings& config) {
    const auto invalid = [&](const std::string& name, const char* expected) {
        return fail(error_code::bad_input,
                    name + "=" + config.value(name) + ": expected " + expected);
    };
    const auto time = parse_duration(config.value("load"));
    if (!time || *time > 10min) return invalid("load", "a duration of at most 600s");
    if (!load_rate_of(config)) return invalid("load-rate", "a number from 0.01 to 1000000");
    if (!load_clients_of(config))
        return invalid("load-clients", "nodes, or a number from 1 to 1000000");
    return {};
}

bool has_load(const settings& config) {
    return *parse_duration(config.value("load")) > duration{0};
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): each trial needs its own state
void run_load(load_generator next, live_trial& trial, const settings& config) {
    // The load ends early at this size of the trace, which leaves room for the final reads.
    constexpr std::uint64_t events_max = 300'000;
    constexpr duration tick = 1us;
    constexpr duration busy_gap_min = 1ms;
    const auto gap_ticks_mean = static_cast<std::int64_t>(1s / tick / *load_rate_of(config));
    random_source random(config.number("seed"));
    client_pool clients(trial, nodes_of(config), *load_clients_of(config));
    duration left = *parse_duration(config.value("load"));
    std::size_t events_read = 0;
    const auto is_broken = [&] {
        const auto events = trial.trace().events();
        return std::ranges::any_of(events.subspan(std::exchange(events_read, events.size())),
                                   [](const traced_event& it) {
                                       return it.kind == event_kind::note &&
                                              it.type->hash == message_type_of<protocol_error>.hash;
                                   });
    };
    while (left > duration{0} && trial.trace().size() < events_max && !is_broken()) {
        duration gap = tick * random.between(1, 2 * gap_ticks_mean);
        if (!clients.send(next, random)) gap = std::max(gap, busy_gap_min);
        left -= gap;
        // A reply enters the history at the start of the next step.
        if (gap > tick) trial.take("wait " + partita::to_text(gap - tick));
        trial.take("wait " + partita::to_text(tick));
    }
    trial.take("await");
}

observation observe(const application& app, const schedule& input) {
    message_counter messages;
    const outcome result = run(
        app, input, {.detail = trace_detail::notes, .record_sites = false, .listener = &messages});
    return {.verdict = result.verdict,
            .violation = result.violation,
            .addresses_n0 = !result.trace.notes<addressed_n0>().empty(),
            .statistics = statistics_of(app, result.history, messages.count)};
}

}  // namespace partita::maelstrom
