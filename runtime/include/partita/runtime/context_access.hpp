#pragma once

#include <string>
#include <string_view>
#include <type_traits>

#include <partita/runtime/context.hpp>

namespace partita {
class node;
}  // namespace partita

namespace partita::detail {

/// Context operations reserved for the built-in actors (supervisor, server, state_machine).
struct context_access {
    /// Ends the actor for exactly that reason.
    static void end(context&, std::string_view reason);
    /// An exception in an actor linked with this one, or spawned while this one is the starting
    /// actor, only ends that actor. It is not an application failure.
    static void tolerate_exceptions(context&);
    [[nodiscard]] static actor_id exchange_starting(context&, actor_id);
    [[nodiscard]] static bool ended(const context&);
    /// Sets the values of sender() and caller().
    static void set_origin(context&, actor_id sender, const partita::caller&);
    [[nodiscard]] static partita::node& node_of(context&);
    /// The event that is being handled. Those that it causes have higher numbers.
    [[nodiscard]] static event_id current_event(const context&);
};

/// "linked: REASON", with one prefix however long the chain.
[[nodiscard]] std::string over_a_link(std::string_view reason);

template <typename... Lists>
struct joined_lists;
template <typename... Types>
struct joined_lists<messages<Types...>> {
    using type = messages<Types...>;
};
template <typename... First, typename... Second, typename... Rest>
struct joined_lists<messages<First...>, messages<Second...>, Rest...> {
    using type = typename joined_lists<messages<First..., Second...>, Rest...>::type;
};
/// Concatenates message lists.
template <typename... Lists>
using joined_t = typename joined_lists<Lists...>::type;

template <typename Type, typename List>
inline constexpr bool lists = false;
template <typename Type, typename... Types>
inline constexpr bool lists<Type, messages<Types...>> = (std::is_same_v<Type, Types> || ...);

}  // namespace partita::detail
