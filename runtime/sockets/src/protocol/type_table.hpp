#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>

namespace partita::detail {

/// Returns this program's type for `hash`, or a placeholder that prints the message size and is
/// named by a peer or by its hash. The pointer stays valid on any thread. Placeholders are never
/// freed, so their number is bounded; returns null beyond the bound.
[[nodiscard]] const message_type* interned_type(std::uint64_t hash);
/// Like interned_type, for a short-lived message: the type is reference-counted, not registered.
[[nodiscard]] std::shared_ptr<const message_type> temporary_type(std::uint64_t hash);
/// Records a type name sent by a peer.
void add_type_name(std::string_view name);

/// Announces the layout of the following messages of this type. Each piece travels as the name of a
/// type. Requires: the type has a layout.
[[nodiscard]] std::vector<std::string> layout_announcement(const message_type&);

/// The types of the messages on one connection, as their sender has announced them.
class announced_types {
   public:
    [[nodiscard]] static bool is_announcement(std::string_view name);
    /// Returns false if it is malformed or there are too many. The types of a client are not
    /// interned, because an untrusted one could fill the table.
    [[nodiscard]] bool add(std::string_view piece, bool is_client);
    /// Null if none was announced.
    [[nodiscard]] std::shared_ptr<const message_type> find(std::uint64_t hash) const;

   private:
    std::map<std::uint64_t, std::shared_ptr<const message_type>> types_;
    std::size_t layout_bytes_ = 0;  // of these types
    std::string incomplete_;        // the pieces of the next announcement
};

/// Registers a locally declared channel, exempt from the limit on peers' channels.
void declare_channel(std::string_view name);
/// Returns a channel with an interned name, or nullopt if peers have added too many.
[[nodiscard]] std::optional<channel> interned_channel(std::string_view name);

}  // namespace partita::detail
