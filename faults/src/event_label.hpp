#pragma once

#include <string>
#include <utility>

#include <partita/faults/event_site.hpp>
#include <partita/schedules/chooser.hpp>

namespace partita {

/// The label of a message that reaches its destination.
[[nodiscard]] inline event_label label_of(const envelope& message) {
    return {.node = message.destination.node,
            .other = message.source.node,
            .channel = message.channel,
            .type = message.type,
            .ordinal = message.ordinal,
            .is_copy = message.is_copy};
}

/// The label of a timer, of the receipt of a write, or of a message of a node to itself.
[[nodiscard]] event_label label_of_local(const envelope&, std::uint64_t ordinal = 0);

/// The digest of a node's name as a word of a label.
[[nodiscard]] std::uint64_t word_of(node_id);
/// The identity of the label, after the words of `prefix`.
[[nodiscard]] site_id id_of(const event_label&, site_hasher prefix = {});
[[nodiscard]] std::string to_text(const event_label&);

/// A site whose label is only built on request: most trials need identities alone.
template <typename Label>
class lazy_site final : public site {
   public:
    lazy_site(site_id identity, std::uint64_t number, Label label)
        : site(identity, number), label_(std::move(label)) {}
    void spell(std::string& out) const override { out += label_(); }

   private:
    Label label_;
};

}  // namespace partita
