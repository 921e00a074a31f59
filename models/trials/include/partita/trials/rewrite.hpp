#pragma once

#include <partita/runtime/message.hpp>
#include <partita/trials/application.hpp>

namespace partita {

template <described Message>
application_builder& application_builder::rewrite(std::string_view name,
                                                  std::function<void(Message&)> alter) {
    return rewrite(name, message_type_of<Message>.hash,
                   [alter = std::move(alter)](std::span<const std::byte> bytes) {
                       payload output;
                       Message message{};
                       if (!decode(bytes, message)) {
                           output.assign(bytes);
                           return output;
                       }
                       alter(message);
                       encode(output, message);
                       return output;
                   });
}

}  // namespace partita
