#pragma once

#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include <partita/runtime/context_access.hpp>
#include <partita/runtime/node.hpp>

namespace partita {
namespace detail {

template <typename>
inline constexpr bool is_optional = false;
template <typename T>
inline constexpr bool is_optional<std::optional<T>> = true;
template <typename>
inline constexpr bool is_variant = false;
template <typename... Types>
inline constexpr bool is_variant<std::variant<Types...>> = true;

/// Defines the equivalent of hears_unlisted for another member function.
#define PARTITA_TAKES_UNLISTED(function)                                                 \
    template <typename It, typename Message>                                             \
    concept has_##function = requires(It & it, context & self, const Message& message) { \
        it.function(self, message);                                                      \
    };                                                                                   \
    template <typename It>                                                               \
    struct any_##function : It {                                                         \
        using It::function;                                                              \
        void function(context&, ...);                                                    \
    };                                                                                   \
    template <typename It, typename Listed>                                              \
    [[nodiscard]] consteval bool function##_unlisted() {                                 \
        using other = unlisted_message<Listed>;                                          \
        if constexpr (!std::is_final_v<It> && !std::is_same_v<Listed, messages<>>) {     \
            if (!has_##function<any_##function<It>, other>) return true;                 \
        }                                                                                \
        return has_##function<It, other> && !has_##function<It, nobody>;                 \
    }
PARTITA_TAKES_UNLISTED(on_call)
PARTITA_TAKES_UNLISTED(on_cast)
PARTITA_TAKES_UNLISTED(on_info)
#undef PARTITA_TAKES_UNLISTED

template <typename Implementation>
struct server_lists {
    static auto calls() {
        if constexpr (requires { typename Implementation::calls; }) {
            return typename Implementation::calls{};
        } else {
            return messages<>{};
        }
    }
    static auto casts() {
        if constexpr (requires { typename Implementation::casts; }) {
            return typename Implementation::casts{};
        } else {
            return messages<>{};
        }
    }
    static auto infos() {
        if constexpr (requires { typename Implementation::infos; }) {
            return typename Implementation::infos{};
        } else {
            return messages<>{};
        }
    }
};

}  // namespace detail

/// A handler actor that answers calls, after gen_server. The implementation is a plain class:
///
///     struct counter {
///         using calls = messages<add>;    // sum  on_call(context&, const add&)
///         using casts = messages<reset>;  // void on_cast(context&, const reset&)
///         using infos = messages<down>;   // void on_info(context&, const down&)
///         ...
///     };
///     here.spawn<server<counter>>("counter", arguments of its constructor...);
///
/// on_call returns the reply: a message, a variant of messages, or an optional of either. To defer
/// it, return nullopt or void, store self.caller() and pass it to self.reply later. Casts come from
/// other actors, infos from the runtime or timers. Each list is optional. on_start(context&) is
/// called first, if defined. If on_stop(context&, std::string_view reason) is defined, the server
/// traps exits and calls it last when asked to stop or when a linked actor ends abnormally, but not
/// when the server is killed, fails or ends itself.
template <typename Implementation>
class server {
    using lists = detail::server_lists<Implementation>;
    using calls = decltype(lists::calls());
    using casts = decltype(lists::casts());
    using infos = decltype(lists::infos());
    static constexpr bool stops =
        requires(Implementation object, context& self, std::string_view reason) {
        object.on_stop(self, reason);
    };
    using exits = std::conditional_t<stops, messages<exited>, messages<>>;
    static_assert(!stops || !detail::lists<exited, infos>, "on_stop is what takes exits");
    static_assert(!detail::on_call_unlisted<Implementation, calls>(),
                  "an on_call takes a message that is not listed in `calls`");
    static_assert(!detail::on_cast_unlisted<Implementation, casts>(),
                  "an on_cast takes a message that is not listed in `casts`");
    static_assert(!detail::on_info_unlisted<Implementation, infos>(),
                  "an on_info takes a message that is not listed in `infos`");

   public:
    using accepts = detail::joined_t<calls, casts, infos, exits>;

    template <typename... Arguments>
    explicit server(Arguments&&... arguments)
        : implementation_{std::forward<Arguments>(arguments)...} {}

    void on_start(context& self) {
        if constexpr (stops) self.trap_exits(true);
        if constexpr (requires { implementation_.on_start(self); }) implementation_.on_start(self);
    }

    template <described Message>
    void on_message(context& self, const Message& message) {
        if constexpr (detail::lists<Message, calls>) {
            answer(self, message);
        } else if constexpr (detail::lists<Message, casts>) {
            implementation_.on_cast(self, message);
        } else if constexpr (detail::lists<Message, infos>) {
            implementation_.on_info(self, message);
        } else {
            stop(self, message);
        }
    }

   private:
    template <typename Request>
    void answer(context& self, const Request& request) {
        if constexpr (std::is_void_v<decltype(implementation_.on_call(self, request))>) {
            implementation_.on_call(self, request);
        } else {
            const auto recipient = self.caller();
            reply(self, recipient, implementation_.on_call(self, request));
        }
    }
    template <typename Reply>
    void reply(context& self, const caller& recipient, const Reply& value) {
        if constexpr (detail::is_optional<Reply>) {
            if (value) reply(self, recipient, *value);
        } else if constexpr (detail::is_variant<Reply>) {
            std::visit([&](const auto& each) { self.reply(recipient, each); }, value);
        } else {
            self.reply(recipient, value);
        }
    }
    void stop(context& self, const exited& notice) {
        if (!notice.asked && notice.reason == end_reason::normal) return;
        const std::string reason =
            notice.asked ? notice.reason : detail::over_a_link(notice.reason);
        implementation_.on_stop(self, std::string_view(reason));
        detail::context_access::end(self, reason);
    }

    Implementation implementation_;
};

}  // namespace partita
