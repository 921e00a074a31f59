#pragma once

#include <utility>

#include <partita/runtime/message.hpp>
#include <partita/trials/application.hpp>

namespace partita {

struct traced_event;

/// `n2 leads in term 3`; empty if no format applies to the note.
[[nodiscard]] std::string note_text(const std::vector<told_note>& formats, const trace&,
                                    const traced_event& note);

template <described Note>
application_builder& application_builder::tells(std::function<std::string(const Note&)> format) {
    return tells({message_type_of<Note>.hash,
                  [format = std::move(format)](std::span<const std::byte> bytes) {
                      Note note{};
                      return decode(bytes, note) ? format(note) : std::string();
                  }});
}

}  // namespace partita
