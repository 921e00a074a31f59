#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include <tl/expected.hpp>

#include <partita/runtime/context.hpp>

namespace partita {
namespace detail {

/// One type: itself. Several: a variant.
template <typename... Types>
struct one_of {
    using type = std::variant<Types...>;
};
template <typename Type>
struct one_of<Type> {
    using type = Type;
};
template <typename... Types>
using one_of_t = typename one_of<Types...>::type;

/// A message of none of these types counts as damaged.
template <typename Result, typename First, typename... Rest>
[[nodiscard]] decoding decode_as(const envelope& message, std::optional<Result>& result,
                                 decoding status = decoding::damaged) {
    (void)detail::registered_type<First>::done;
    if (message.type->hash == message_type_of<First>.hash) {
        First value{};
        status = detail::decode_message(*message.type, message.payload, value);
        if (status == decoding::done) result.emplace(std::move(value));
        if (status != decoding::other_layout) return status;
    }
    if constexpr (sizeof...(Rest) != 0) {
        return decode_as<Result, Rest...>(message, result, status);
    } else {
        return status;
    }
}

/// Selects what ends a wait: a message of one of `types`, or a reply with `correlation`.
struct awaited {
    std::span<const std::uint64_t> types;
    std::uint64_t correlation = 0;
    std::uint64_t correlations = 1;  ///< length of the range starting at `correlation`
};

}  // namespace detail

struct multicall_options {
    send_options send{};
    std::size_t quorum = SIZE_MAX;  ///< stop after this many replies
    bool monitored = true;          ///< see request_options
};

/// The result of one request of a multicall.
template <typename... Replies>
struct call_result {
    actor_id actor;
    tl::expected<detail::one_of_t<Replies...>, call_error> answer =
        tl::unexpected(call_error::timeout);
};

/// The context of a fiber actor, which adds blocking operations.
class fiber_context : public context {
   public:
    using context::context;

    /// Returns the next message of one of `Types`, or nullopt on timeout. Other messages stay in
    /// the mailbox, in order. Without a timeout it waits indefinitely, and a deadlock ends the
    /// trial as violated.
    template <described... Types>
    [[nodiscard]] std::optional<detail::one_of_t<Types...>> receive(
        std::optional<duration> timeout = {}) {
        return take<Types...>(0, deadline_after(timeout));
    }
    /// Sends a request and waits for its reply. Late replies to earlier calls are dropped. The
    /// timeout includes any wait for room to send.
    /// `call<ok, error>(target, request, 4s)` yields a variant, `call<ok>(...)` an `ok`.
    template <described... Replies, described Request>
    [[nodiscard]] tl::expected<detail::one_of_t<Replies...>, call_error> call(
        actor_id target, const Request& request, duration timeout,
        const send_options& options = {}) {
        const std::uint64_t correlation = next_correlation();
        const std::optional<time_point> deadline = deadline_after(timeout);
        ask(target, encoded(request), correlation, options, deadline);
        auto answer = take<Replies...>(correlation, deadline);
        expect_no_reply();
        if (!answer) return tl::unexpected(call_error::timeout);
        return std::move(*answer);
    }
    /// Like call(), but monitors the actor and fails early with no_actor or node_down. Costs two
    /// extra messages.
    template <described... Replies, described Request>
    [[nodiscard]] tl::expected<detail::one_of_t<Replies...>, call_error> call_monitored(
        actor_id target, const Request& request, duration timeout,
        const send_options& options = {}) {
        const actor_id targets[] = {target};
        auto results = multicall<Replies...>(targets, request, timeout, {.send = options});
        return std::move(results.front().answer);
    }
    /// Sends `request` to all `actors` and returns the results in the same order. Waits until each
    /// has replied or is known to be down, a quorum has replied, or `timeout` expires.
    template <described... Replies, typename Actors, described Request>
    [[nodiscard]] std::vector<call_result<Replies...>> multicall(
        const Actors& actors, const Request& request, duration timeout,
        const multicall_options& options = {});
    void sleep(duration);
    /// Writes a batch, as write() does, and waits until it is durable or failed.
    [[nodiscard]] disk_result<void> sync_write(const storage_batch&);
    /// Joins and waits until the contact is connected on all channels and both nodes are members of
    /// one overlay. The join continues after a timeout.
    [[nodiscard]] tl::expected<void, join_error> sync_join(const peer_spec& contact,
                                                           duration timeout);

   private:
    /// Returns the next message of one of `Types` that matches `correlation`, if nonzero.
    template <typename... Types>
    [[nodiscard]] std::optional<detail::one_of_t<Types...>> take(
        std::uint64_t correlation, std::optional<time_point> deadline) {
        static constexpr std::uint64_t hashes[] = {message_type_of<Types>.hash...};
        const detail::awaited filter{hashes, correlation};
        for (;;) {
            const envelope_ptr message = wait(filter, deadline);
            if (!message) return std::nullopt;
            std::optional<detail::one_of_t<Types...>> value;
            const detail::decoding status =
                detail::decode_as<detail::one_of_t<Types...>, Types...>(*message, value);
            if (status == detail::decoding::done) return value;
            reject(*message, status);
        }
    }
    [[nodiscard]] std::optional<time_point> deadline_after(std::optional<duration>) const;
    [[nodiscard]] envelope_ptr wait(const detail::awaited&, std::optional<time_point> deadline);
    /// Reserves `count` ids and returns the first. Their replies are kept until expect_no_reply.
    [[nodiscard]] std::uint64_t next_correlation(std::uint64_t count = 1);
    void expect_no_reply();
    void ask(actor_id, envelope_ptr&&, std::uint64_t correlation, const send_options&,
             std::optional<time_point> deadline);
    [[nodiscard]] bool has_room(actor_id, const send_options&);
    /// When a wait for room that began at `begin` tries again.
    [[nodiscard]] std::optional<time_point> next_look(time_point begin,
                                                      std::optional<time_point> deadline) const;
    void watch_call(actor_id, std::uint64_t correlation);
    void unwatch_call(actor_id, std::uint64_t correlation);
    void reject(const envelope&, detail::decoding);
};

template <described... Replies, typename Actors, described Request>
std::vector<call_result<Replies...>> fiber_context::multicall(const Actors& actors,
                                                              const Request& request,
                                                              duration timeout,
                                                              const multicall_options& options) {
    using reply = detail::one_of_t<Replies...>;
    static constexpr std::uint64_t hashes[] = {message_type_of<Replies>.hash...,
                                               message_type_of<request_failed>.hash};
    const std::optional<time_point> deadline = deadline_after(timeout);

    std::vector<call_result<Replies...>> results;
    // NOLINTNEXTLINE(performance-inefficient-vector-operation): the range may have no size
    for (const actor_id each : actors) results.push_back({each});
    const std::uint64_t first = next_correlation(results.size());
    // A target without room must not delay the others.
    std::vector<std::size_t> unasked;
    const auto try_ask = [&](std::size_t index) {
        const bool is_free = has_room(results[index].actor, options.send);
        if (is_free)
            ask(results[index].actor, encoded(request), first + index, options.send, now());
        return is_free;
    };
    for (std::size_t index = 0; index < results.size(); ++index) {
        if (options.monitored) watch_call(results[index].actor, first + index);
        if (!try_ask(index)) unasked.push_back(index);
    }
    const time_point begin = unasked.empty() ? time_point{} : now();

    std::vector<bool> settled(results.size(), false);
    std::size_t waiting = results.size();
    std::size_t replies = 0;
    bool timed_out = false;
    while (waiting != 0 && replies < options.quorum && !timed_out) {
        const auto wake = unasked.empty() ? deadline : next_look(begin, deadline);
        const envelope_ptr message = wait({hashes, first, results.size()}, wake);
        if (!message) {
            timed_out = wake == deadline;
            if (!timed_out) std::erase_if(unasked, try_ask);
            continue;
        }
        const std::size_t index = message->correlation - first;
        if (settled[index]) continue;  // duplicate
        std::optional<reply> value;
        std::optional<request_failed> failed;
        const detail::decoding status = detail::decode_as<reply, Replies...>(*message, value);
        if (status == detail::decoding::done) {
            results[index].answer = std::move(*value);
            ++replies;
        } else if (detail::decode_as<request_failed, request_failed>(*message, failed) ==
                   detail::decoding::done) {
            results[index].answer = tl::unexpected(failed->why);
        } else {
            reject(*message, status);
            continue;
        }
        settled[index] = true;
        --waiting;
        if (options.monitored) unwatch_call(results[index].actor, first + index);
    }
    for (const std::size_t index : unasked)  // sent if there is room by now, and otherwise lost
        ask(results[index].actor, encoded(request), first + index, options.send, now());
    for (std::size_t index = 0; index < results.size(); ++index) {
        if (settled[index]) continue;
        if (options.monitored) unwatch_call(results[index].actor, first + index);
        if (!timed_out) results[index].answer = tl::unexpected(call_error::unanswered);
    }
    expect_no_reply();
    return results;
}

}  // namespace partita
