#pragma once

#include <optional>
#include <utility>

#include <partita/runtime/message.hpp>
#include <partita/schedules/chooser.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/application.hpp>

namespace partita {

/// `n2 leads in term 3`; empty if no format applies to the note.
[[nodiscard]] std::string note_text(const std::vector<told_note>& formats, const trace&,
                                    const traced_event& note);
/// The same with application::host_names.
[[nodiscard]] std::string note_text(const std::vector<told_note>& formats, const trace&,
                                    const traced_event& note, const name_map& hosts);

/// Returns the content of the event if it is a note of this type.
template <described Note>
[[nodiscard]] std::optional<Note> note_in(const trace& events, const traced_event& event) {
    if (event.kind != event_kind::note || event.type->hash != message_type_of<Note>.hash)
        return std::nullopt;
    Note note{};
    return decode(events.payload(event), note) ? std::optional(std::move(note)) : std::nullopt;
}

template <described Note>
application_builder& application_builder::tells(std::function<std::string(const Note&)> format) {
    return tells({message_type_of<Note>.hash,
                  [format = std::move(format)](std::span<const std::byte> bytes) {
                      Note note{};
                      return decode(bytes, note) ? format(note) : std::string();
                  }});
}

}  // namespace partita
