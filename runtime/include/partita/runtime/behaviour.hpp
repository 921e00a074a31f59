#pragma once

#include <cstdint>
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

#include <partita/runtime/envelope.hpp>

namespace partita {

class context;

/// The result of passing an envelope to an actor.
enum class handling : std::uint8_t { handled, not_accepted, undecodable, other_layout };

/// The interface through which a node runs a handler actor.
class behaviour {
   public:
    virtual ~behaviour() = default;
    virtual void on_start(context&) = 0;
    virtual handling on_envelope(context&, const envelope&) = 0;
    /// Whether on_envelope takes this type. Optional notices are sent only then.
    [[nodiscard]] virtual bool takes(const message_type&) const { return false; }
    /// Prefetch hint for an upcoming message: the actor's own memory if `later` is false, otherwise
    /// the memory it points to.
    virtual void expect(bool later) const { (void)later; }
    /// Return a copy of the actor and a digest of its state, if it declares one (`auto state()
    /// const { return std::tie(a_, b_); }`, with message field types). A search can then skip
    /// message orders that make no difference to the actor.
    [[nodiscard]] virtual std::unique_ptr<behaviour> copy() const { return nullptr; }
    [[nodiscard]] virtual std::uint64_t state_digest() const { return 0; }
};

namespace detail {

template <typename Handler, typename Message>
[[nodiscard]] handling handle(Handler& handler, context& self, const envelope& message) {
    (void)registered_type<Message>::done;
    Message value{};
    const decoding status = detail::decode_message(*message.type, message.payload, value);
    if (status != decoding::done) [[unlikely]]
        return status == decoding::damaged ? handling::undecodable : handling::other_layout;
    handler.on_message(self, std::as_const(value));
    return handling::handled;
}

template <typename Handler, typename... Types>
[[nodiscard]] handling dispatch(messages<Types...>, Handler& handler, context& self,
                                const envelope& message) {
    handling answer = handling::not_accepted;
    (void)((message.type->hash == message_type_of<Types>.hash &&
            (answer = handle<Handler, Types>(handler, self, message)) != handling::other_layout) ||
           ...);
    return answer;
}

template <typename... Types>
[[nodiscard]] bool is_listed(messages<Types...>, [[maybe_unused]] const message_type& type) {
    return ((type.hash == message_type_of<Types>.hash) || ...);
}

/// Converts to any message type that is neither listed nor a base of a listed type.
template <typename List>
struct unlisted_message;
template <typename... Types>
struct unlisted_message<messages<Types...>> {
    template <described T>
    // NOLINTNEXTLINE(google-explicit-constructor): the conversion is the test
    requires(!(std::is_base_of_v<T, Types> || ...)) operator const T&() const;
};
struct nobody {};

template <typename Handler, typename Message>
concept hears = requires(Handler& handler, context& self, const Message& message) {
    handler.on_message(self, message);
};

/// A handler that accepts any argument unless overload resolution is ambiguous.
template <typename Handler>
struct overheard : Handler {
    using Handler::on_message;
    void on_message(context&, ...);
};

/// Whether an on_message overload, other than a catch-all, takes an unlisted message.
template <typename Handler, typename Accepted>
[[nodiscard]] consteval bool hears_unlisted() {
    using other = unlisted_message<Accepted>;
    // Nothing derives from a final class, and one that accepts nothing may have no on_message.
    if constexpr (!std::is_final_v<Handler> && !std::is_same_v<Accepted, messages<>>) {
        if (!hears<overheard<Handler>, other>) return true;
    }
    return hears<Handler, other> && !hears<Handler, nobody>;
}

template <typename... Members>
void expect_tie(const std::tuple<const Members&...>&);

/// Only a state() that returns std::tie() of members declares one: others are ordinary getters.
template <typename Handler>
concept declares_state = std::is_copy_constructible_v<Handler> && requires(const Handler& handler) {
    detail::expect_tie(handler.state());
};

/// A class with `accepts` and on_message overloads, as a behaviour.
template <typename Handler>
class handler_behaviour final : public behaviour {
   public:
    template <typename... Arguments>
    explicit handler_behaviour(Arguments&&... arguments)
        : handler_{std::forward<Arguments>(arguments)...} {}
    void on_start(context& self) override {
        if constexpr (requires { handler_.on_start(self); }) handler_.on_start(self);
    }
    handling on_envelope(context& self, const envelope& message) override {
        static_assert(!hears_unlisted<Handler, typename Handler::accepts>(),
                      "an on_message takes a message that is not listed in `accepts`");
        return dispatch(typename Handler::accepts{}, handler_, self, message);
    }
    bool takes(const message_type& type) const override {
        return is_listed(typename Handler::accepts{}, type);
    }
    std::unique_ptr<behaviour> copy() const override {
        if constexpr (declares_state<Handler>)
            return std::make_unique<handler_behaviour>(std::in_place, handler_);
        return nullptr;
    }
    std::uint64_t state_digest() const override {
        payload bytes;
        if constexpr (declares_state<Handler>) {
            std::apply([&](const auto&... each) { (partita::encode(bytes, each), ...); },
                       handler_.state());
        }
        return digest_of(bytes.bytes());
    }
    handler_behaviour(std::in_place_t,
                      const Handler& original) requires std::is_copy_constructible_v<Handler>
        : handler_(original) {}

   private:
    Handler handler_;
};

}  // namespace detail
}  // namespace partita
