#include <partita/faults/generators.hpp>
#include <partita/workloads/drawing.hpp>

#include <algorithm>
#include <bit>
#include <chrono>
#include <map>
#include <numeric>
#include <utility>

#include <rapidcheck/Gen.h>
#include <rapidcheck/gen/Numeric.h>
#include <rapidcheck/gen/Select.h>

#include <partita/text/assert.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/sampling.hpp>

namespace partita::workloads {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t usual_calls = 20;

/// Both limits are included.
rc::Gen<std::uint64_t> from_to(std::uint64_t low, std::uint64_t high) {
    return rc::gen::inRange(low, high + 1);
}

/// Pairs of a weight and a value.
rc::Gen<std::uint64_t> weighted(
    std::initializer_list<std::pair<std::size_t, std::uint64_t>> choices) {
    return rc::gen::weightedElement<std::uint64_t>(choices);
}

/// `must_write`: a transaction does not only read.
void draw_arguments_of(call& request, random_source& random, bool must_write) {
    constexpr int attempts_max = 256;
    const operation& definition = *request.operation;
    const argument_generator generator = generator_of(definition);
    for (int attempt = 0;; ++attempt) {
        PARTITA_ASSERT(attempt < attempts_max);
        request.arguments = detail::draw_arguments(generator, random);
        if (call_of(definition, request.arguments) &&
            (!must_write || is_update(request) == definition.is_update))
            return;
    }
}

/// Nothing if the call has no key, or a negative one.
std::optional<std::uint64_t> key_of(const call& request) {
    const std::vector<argument>& arguments = request.operation->arguments;
    if (arguments.empty() || arguments.front().kind != argument_kind::key) return std::nullopt;
    return parse_number<std::uint64_t>(request.arguments.front());
}

/// Turns calls into steps, and gives them their arguments.
class step_writer {
   public:
    step_writer(const repertoire& offer, random_source& random) : offer_(offer), random_(random) {}

    /// Later calls get other unique values than these steps have.
    void follow(const std::vector<step>& earlier) {
        // A written schedule may have any values.
        constexpr std::uint64_t skipped_value_max = UINT32_MAX;
        for (const step& each : earlier) {
            const auto* const line = std::get_if<command>(&each);
            if (line == nullptr || line->name != call_command) continue;
            const call request = parse_call(*offer_.workload, line->arguments).value();
            for (const std::size_t index : unique_arguments(request)) {
                const auto value =
                    parse_number<std::uint64_t>(request.arguments[index], 0, skipped_value_max);
                last_unique_ = std::max(last_unique_, value.value_or(0));
            }
            if (const auto key = key_of(request); key && *key <= skipped_value_max)
                last_single_key_ = std::max(last_single_key_, *key);
            count_update(request);
        }
    }

    void skip_values(std::uint64_t count) { last_unique_ += count; }

    /// The next call reads a key that has been updated, the latest one for a `rank` of 0.
    void read_back(std::size_t rank) {
        if (!latest_keys_.empty()) next_key_ = latest_keys_[rank % latest_keys_.size()];
    }

    /// Later calls name only this many keys.
    void limit_keys(std::uint64_t count) { keys_max_ = count; }

    /// Later calls use what earlier ones have written, and this share of them a key that is written
    /// once. The usual steps do neither, because written schedules name their events.
    void vary_targets(std::uint64_t single_keys_percent) {
        single_keys_percent_ = single_keys_percent;
    }

    /// `server` is an index of repertoire::servers. `is_enabled`: the call gets the first argument
    /// of the last update; see operation::enabled_by.
    void add(call request, std::size_t server, duration gap, bool is_enabled = false) {
        if (!request.operation->is_update && !next_key_ && !can_afford_read())
            request.operation = &offer_.workload->operations.front();
        // A workload without an update would show nothing, so its first transaction must write.
        draw_arguments_of(request, random_, !has_update_);
        has_update_ = has_update_ || is_update(request);
        if (const auto key = key_of(request))
            request.arguments.front() = std::to_string(*key % keys_max_);
        if (const auto key = std::exchange(next_key_, std::nullopt); key && key_of(request)) {
            request.arguments.front() = std::to_string(*key);
        } else if (single_keys_percent_) {
            vary_target(request);
        }
        count_update(request);
        if (is_enabled && !request.arguments.empty())
            request.arguments.front() = last_update_.arguments.at(0);
        follow_owner(request, is_enabled);
        request.process = 1 + (request.client - 1) % offer_.processes;
        if (is_update(request)) last_update_ = request;
        for (const std::size_t index : unique_arguments(request))
            request.arguments[index] = std::to_string(++last_unique_);
        if (server != 0) request.server = offer_.servers.at(server);
        steps_.emplace_back(command_of(request));
        if (gap > 0ms) steps_.emplace_back(wait_step{gap});
    }

    [[nodiscard]] std::vector<step> take() { return std::exchange(steps_, {}); }

   private:
    /// A read of a set or a log returns all that was written. With a chance that falls as they
    /// grow, the cost of a trial stays proportional to its calls.
    [[nodiscard]] bool can_afford_read() {
        constexpr std::uint64_t small_size = 100;
        return !offer_.workload->only_grows || updates_ <= small_size ||
               random_.chance(small_size, updates_);
    }

    void count_update(const call& request) {
        if (!is_update(request)) return;
        ++updates_;
        const auto key = key_of(request);
        if (!key) return;
        constexpr std::size_t latest_keys_max = 16;
        ++updates_by_key_[*key];
        std::erase(latest_keys_, *key);
        latest_keys_.insert(latest_keys_.begin(), *key);
        if (latest_keys_.size() > latest_keys_max) latest_keys_.pop_back();
    }

    void vary_target(call& request) {
        constexpr std::uint64_t whole = 100;
        const operation& function = *request.operation;
        const auto key = key_of(request);
        if (key && function.arguments.back().kind == argument_kind::offset && random_.chance(1, 2))
            request.arguments.back() = std::to_string(random_.below(updates_by_key_[*key] + 1));
        const std::uint64_t first = offer_.workload->shared_keys;
        if (!key || offer_.workload->only_grows || function.is_removal ||
            !random_.chance(single_keys_percent_.value(), whole))
            return;
        // A read takes the newest such key, which a stale server lacks.
        if (function.is_update) last_single_key_ = std::max(last_single_key_ + 1, first);
        request.arguments.front() = std::to_string(last_single_key_);
    }

    /// A lock would stay with its first owner for long if all clients tried equally often to
    /// release it.
    void follow_owner(call& request, bool is_enabled) {
        if (request.operation == &offer_.workload->operations.front() && owner_ == 0)
            owner_ = request.client;
        if (!request.operation->needs_owner || owner_ == 0) return;
        if (is_enabled || random_.chance(3, 4)) request.client = owner_;
        if (request.client == owner_) owner_ = 0;
    }

    const repertoire& offer_;
    random_source& random_;
    std::vector<step> steps_;
    call last_update_;
    std::uint64_t last_unique_ = 0;
    std::uint64_t keys_max_ = UINT64_MAX;
    std::optional<std::uint64_t> single_keys_percent_;
    std::uint64_t last_single_key_ = 0;
    std::uint64_t updates_ = 0;
    std::map<std::uint64_t, std::uint64_t> updates_by_key_;
    std::vector<std::uint64_t> latest_keys_;
    std::optional<std::uint64_t> next_key_;
    std::uint32_t owner_ = 0;  // the client that holds a lock, if no calls overlap or fail
    bool has_update_ = false;
};

/// Each operation as often as its weight, in rounds, so that the first round has all of them.
std::vector<const operation*> in_rounds(const repertoire& offer,
                                        const std::vector<std::uint64_t>& factors) {
    std::vector<const operation*> all;
    for (std::uint64_t round = 0;; ++round) {
        const std::size_t before = all.size();
        for (std::size_t index = 0; index < factors.size(); ++index) {
            const operation& each = offer.workload->operations[index];
            if (round < each.weight * factors[index] &&
                std::ranges::count(offer.functions, each.function) != 0)
                all.push_back(&each);
        }
        if (all.size() == before) break;
    }
    PARTITA_ASSERT(!all.empty());
    return all;
}

std::vector<const operation*> usual_mix(const repertoire& offer) {
    return in_rounds(offer, std::vector<std::uint64_t>(offer.workload->operations.size(), 1));
}

/// Leaving an operation out, or letting it dominate, reaches states that an even mix does not, such
/// as a long queue. The first one always stays, because the others need what it writes.
std::vector<const operation*> draw_mix(const repertoire& offer) {
    std::vector<std::uint64_t> factors{*weighted({{3, 1}, {1, 4}})};
    while (factors.size() < offer.workload->operations.size())
        factors.push_back(*weighted({{1, 0}, {2, 1}, {1, 4}}));
    return in_rounds(offer, factors);
}

/// Keys that are written once keep the evidence of a loss, and shared ones make calls conflict.
std::uint64_t draw_single_keys_percent(const repertoire& offer) {
    if (offer.workload->shared_keys == 0 || offer.workload->only_grows) return 0;
    return *weighted({{1, 10}, {1, 50}, {1, 90}});
}

std::vector<step> any_steps(const repertoire& offer, std::uint32_t growth) {
    const std::vector<const operation*> mix = draw_mix(offer);
    // Short workloads are cheap; long ones reach checkpoints and compactions.
    const std::uint64_t calls_max = *weighted({{3, 8}, {4, 24}, {1, 96}});
    const std::uint64_t calls =
        growth == 1 ? *from_to(calls_max / 3, calls_max) : usual_calls * growth;
    // Without gaps the clients overlap; with long ones, the timers of servers expire between calls.
    const std::uint64_t gap_ms_max = *weighted({{1, 0}, {1, 10}, {2, 200}, {3, 1'000}, {1, 3'000}});
    // A workload that has grown writes no more bytes than the largest usual one.
    constexpr std::uint64_t bytes_max = 96'000'000;
    const std::uint64_t size_max =
        std::min({offer.size_max, bytes_max / calls,
                  *weighted({{3, 0}, {2, 500}, {2, 10'000}, {1, 100'000}, {1, 1'000'000}})});
    // The cost of checking a history grows quickly with its concurrency.
    const std::uint64_t clients_max =
        offer.clients *
        (offer.may_add_clients ? static_cast<std::uint64_t>(std::bit_width(growth)) : 1);
    const std::uint64_t clients = *from_to(growth == 1 ? 1 : offer.clients, clients_max);
    const std::uint64_t server_last = std::max<std::size_t>(offer.servers.size(), 1) - 1;
    // A client that stays with its server sees one side of a partition.
    const bool keeps_server = *from_to(0, 1) == 1;
    const std::uint64_t first_server = *from_to(0, server_last);

    random_source random(*gen::seed());
    step_writer steps(offer, random);
    steps.vary_targets(draw_single_keys_percent(offer));
    for (std::uint64_t index = 0; index < calls; ++index) {
        call request{index == 0 ? mix.front() : mix[*from_to(0, mix.size() - 1)]};
        request.client = static_cast<std::uint32_t>(*from_to(1, clients));
        if (request.operation->is_update) request.size = *from_to(0, size_max);
        const std::uint64_t server = keeps_server
                                         ? (first_server + request.client) % (server_last + 1)
                                         : *from_to(0, server_last);
        const auto gap_ms = static_cast<std::int64_t>(*from_to(0, gap_ms_max));
        steps.add(std::move(request), server, 1ms * gap_ms);
    }
    return steps.take();
}

/// The index of the one that is left if the burst avoids all others.
std::optional<std::uint64_t> only_server(const repertoire& offer, const work_burst& burst) {
    const auto is_left = [&](const std::string& it) {
        return std::ranges::count(burst.avoided, it) == 0;
    };
    if (std::ranges::count_if(offer.servers, is_left) != 1) return std::nullopt;
    return std::ranges::find_if(offer.servers, is_left) - offer.servers.begin();
}

std::vector<timed_command> any_bursts(const repertoire& offer, const std::vector<step>& earlier,
                                      const std::vector<work_burst>& bursts) {
    // There are few such trials, so most have all functions.
    const std::vector<const operation*> mix = *gen::seldom() ? draw_mix(offer) : usual_mix(offer);
    const std::uint64_t servers = std::max<std::size_t>(offer.servers.size(), 1);
    std::vector<std::uint32_t> clients(clients_of_bursts(offer));
    std::iota(clients.begin(), clients.end(), 1);
    // A client that goes from server to server spends most of a fault waiting for the faulty one.
    const bool keeps_server = clients.size() >= servers && !*gen::seldom();
    const std::uint64_t size_max =
        std::min(offer.size_max, *weighted({{4, 0}, {2, 500}, {1, 10'000}}));

    random_source random(*gen::seed());
    step_writer steps(offer, random);
    steps.follow(earlier);
    // Bursts that set the number of keys are meant to conflict.
    const bool shares_keys = !bursts.empty() && bursts.front().keys_max &&
                             (bursts.front().keys_max != UINT64_MAX || *gen::coin());
    steps.vary_targets(shares_keys ? 0 : draw_single_keys_percent(offer));
    steps.limit_keys(*weighted({{2, 1}, {2, 2}, {1, 4}, {1, UINT64_MAX}}));
    std::vector<std::tuple<duration, std::uint32_t, const work_burst*>> starts;
    const auto is_awaited = [](const work_burst& it) { return it.within != 0s; };
    // No call to a faulty server should keep that client waiting, if the others can spare it.
    const std::uint32_t awaited_client = clients.back();
    if (clients.size() > std::max<std::uint64_t>({2, servers, offer.processes}) &&
        std::ranges::any_of(bursts, is_awaited))
        clients.pop_back();
    for (const work_burst& each : bursts) {
        gen::shuffle(clients);
        std::vector<std::uint32_t> own = is_awaited(each) ? std::vector{awaited_client} : clients;
        if (each.has_few_clients && !is_awaited(each))
            std::erase_if(own, [&](std::uint32_t it) {
                return it > std::max<std::uint64_t>(servers, offer.processes);
            });
        for (std::size_t index = 0; index < each.calls; ++index) {
            starts.emplace_back(each.time + 1ms * *gen::between(0, each.span / 1ms),
                                own[index % own.size()], &each);
        }
    }
    std::ranges::stable_sort(starts, {}, [](const auto& it) { return std::get<0>(it); });
    std::vector<timed_command> calls;
    const std::vector<const operation*> all = usual_mix(offer);
    const auto read = std::ranges::find(all, false, &operation::is_update);
    std::map<std::pair<const work_burst*, std::uint64_t>, std::size_t> reads;  // by server
    for (const auto& [time, client, burst] : starts) {
        call request{calls.empty() ? mix.front() : gen::pick(mix)};
        if (burst->only_updates && !request.operation->is_update) request.operation = mix.front();
        const bool reads_back = burst->reads_back && read != all.end();
        if (reads_back) request.operation = *read;
        if (burst->keys_max) steps.limit_keys(*burst->keys_max);
        request.client = client;
        if (request.operation->is_update)
            request.size =
                *from_to(0, std::min(offer.size_max, burst->size_max.value_or(size_max)));
        std::uint64_t server = 0;
        if (is_awaited(*burst)) {
            constexpr int later_calls_share = 4;
            const std::size_t rank = reads[{burst, 0}]++;
            request.within = std::chrono::ceil<std::chrono::seconds>(
                std::min(burst->within, within_max) / (rank == 0 ? 1 : later_calls_share));
            if (reads_back) steps.read_back(rank);
            if (reads_back && rank >= servers && offer.workload->shared_keys == 0) continue;
            if (reads_back && servers > 1) request.server = offer.servers[calls.size() % servers];
        } else {
            server = only_server(offer, *burst)
                         .value_or(keeps_server ? (client - 1) % servers : *gen::below(servers));
            if (offer.servers.empty()
                    ? !burst->avoided.empty()
                    : std::ranges::count(burst->avoided, offer.servers[server]) != 0)
                continue;
            // The first read comes twice, because it may meet a broken connection.
            if (reads_back) steps.read_back(std::max<std::size_t>(reads[{burst, server}]++, 1) - 1);
        }
        steps.add(std::move(request), server, 0ms);
        calls.push_back({time, std::get<command>(steps.take().front())});
    }
    return calls;
}

}  // namespace

std::vector<step> usual_steps(const repertoire& offer) {
    // Ten seconds, in which a cluster can elect a leader and still have work.
    constexpr duration gap = 500ms;
    // Together these cross the borders of pages, and stay cheap.
    constexpr std::uint64_t size_step = 500;
    constexpr std::size_t calls_together = 3;
    random_source random(0);
    step_writer steps(offer, random);
    const std::vector<const operation*> mix = usual_mix(offer);
    const std::size_t servers = std::max<std::size_t>(offer.servers.size(), 1);
    for (std::size_t index = 0; index < std::max(usual_calls, servers); ++index) {
        // With a shift in each round, no function stays with one client or server.
        const std::size_t turn = index + index / mix.size();
        const operation* const next = mix[index % mix.size()];
        // In the first round each function must succeed, which shows that it works.
        const bool is_enabled = index < offer.functions.size() && !next->enabled_by.empty();
        // Processes that share files must overlap, and a stall then shows what their locks miss.
        const bool overlaps_next = offer.processes > 1 && index >= usual_calls / 2 &&
                                   index % calls_together != 0 && index + 1 < usual_calls;
        steps.add({.operation = next,
                   .client = static_cast<std::uint32_t>(1 + turn % offer.clients),
                   .size = next->is_update ? std::min(index * size_step, offer.size_max) : 0},
                  index % servers, overlaps_next ? 0ms : gap, is_enabled);
    }
    return steps.take();
}

std::vector<step> draw_steps(const repertoire& offer, random_source& random, std::uint32_t growth) {
    return gen::sample(random.next(), [&] { return any_steps(offer, growth); });
}

std::uint32_t clients_of_bursts(const repertoire& offer) {
    constexpr std::uint64_t clients_per_server = 2;
    // The cost of checking a history grows quickly with its concurrency.
    constexpr std::uint64_t added_clients_max = 8;
    const auto wanted = static_cast<std::uint32_t>(std::clamp(
        clients_per_server * offer.servers.size(), clients_per_server, added_clients_max));
    return offer.may_add_clients ? std::max(offer.clients, wanted) : offer.clients;
}

std::vector<call> ageing_calls(const repertoire& offer, std::uint64_t count) {
    constexpr std::uint64_t first_value = 1'000'000;
    constexpr std::uint64_t size_max = 16'000;
    std::vector<const operation*> mix = usual_mix(offer);
    std::erase_if(mix, [](const operation* it) { return !it->is_update; });
    random_source random(0);
    step_writer steps(offer, random);
    steps.skip_values(first_value);
    // Only a key that is written once shows a loss of old data. Each later trial reads all of them.
    constexpr std::uint64_t single_keys = 16;
    constexpr std::uint64_t whole = 100;
    steps.vary_targets(1 + whole * single_keys / (count + 4 * single_keys));
    // A read of data that only grows would have to carry all those bytes.
    const std::uint64_t size = offer.workload->only_grows ? 0 : std::min(offer.size_max, size_max);
    std::vector<call> calls;
    for (std::uint64_t index = 0; index < count; ++index) {
        steps.add({.operation = mix.at(index % mix.size()), .size = random.below(size + 1)}, 0,
                  0ms);
        calls.push_back(
            parse_call(*offer.workload, std::get<command>(steps.take().front()).arguments).value());
    }
    return calls;
}

std::vector<timed_command> draw_bursts(const repertoire& offer, const std::vector<step>& earlier,
                                       const std::vector<work_burst>& bursts,
                                       random_source& random) {
    return gen::sample(random.next(), [&] { return any_bursts(offer, earlier, bursts); });
}

std::vector<step> without_overwrites(const workload& row, std::vector<step> steps) {
    if (row.only_grows || row.shared_keys == 0) return steps;
    std::map<std::uint64_t, std::uint64_t> new_keys;
    std::uint64_t next_key = row.shared_keys;
    for (step& each : steps) {
        auto* const line = std::get_if<command>(&each);
        if (line == nullptr || line->name != call_command) continue;
        call request = parse_call(row, line->arguments).value();
        const auto key = key_of(request);
        if (!key) continue;
        if (is_update(request) && !request.operation->is_removal) new_keys[*key] = next_key++;
        if (new_keys.contains(*key)) request.arguments.front() = std::to_string(new_keys.at(*key));
        *line = command_of(request);
    }
    return steps;
}

std::vector<step> draw_lasting_updates(const repertoire& offer, const std::vector<step>& earlier,
                                       const std::vector<std::string>& servers,
                                       random_source& random) {
    constexpr std::uint64_t all_percent = 100;
    const workload& row = *offer.workload;
    if (!row.only_grows && row.shared_keys == 0) return {};
    step_writer steps(offer, random);
    steps.follow(earlier);
    steps.vary_targets(all_percent);
    for (std::size_t index = 0; index < std::max<std::size_t>(offer.servers.size(), 1); ++index) {
        if (offer.servers.empty() || std::ranges::count(servers, offer.servers[index]) != 0)
            steps.add({&row.operations.front()}, index, 0ms);
    }
    return steps.take();
}

call draw_call(const operation& function, std::uint64_t& last_unique) {
    random_source random(++last_unique);
    call request{&function};
    draw_arguments_of(request, random, true);
    for (const std::size_t index : unique_arguments(request))
        request.arguments[index] = std::to_string(++last_unique);
    return request;
}

call draw_probe(const workload& row, std::uint64_t& last_unique) {
    return draw_call(row.operations.front(), last_unique);
}

}  // namespace partita::workloads
