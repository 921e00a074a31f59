#pragma once

#include <map>
#include <string>

#include "socket_address.hpp"

namespace partita::guest {

struct option_name {
    int level = 0;
    int number = 0;
    auto operator<=>(const option_name&) const = default;
};

/// The value of an option, as getsockopt returns it.
template <typename Value>
std::string option_bytes(const Value& value) {
    return std::string(raw_bytes(value));
}

/// missing() for the row of an option.
long missing_option_part(option_name, std::string_view part, long outcome);

/// The options of a socket that are plain values. An accepted TCP socket gets a copy.
class socket_options {
   public:
    /// The default and the limit of the buffers: net.core.rmem_default, rmem_max and so on.
    static constexpr int usual_buffer_bytes = 212'992;

    /// Checks the value as Linux does. Both fail with -ENOPROTOOPT for other options.
    long set(option_name, std::string_view value);
    [[nodiscard]] result<std::string> bytes_of(option_name) const;

    /// Requires: the option is an integer.
    [[nodiscard]] int number(option_name) const;
    /// Whether the program has given it a value other than 0.
    [[nodiscard]] bool is_on(option_name) const;

    int send_bytes = usual_buffer_bytes;
    int receive_bytes = usual_buffer_bytes;
    bool has_chosen_send_bytes = false;
    int low_water = 1;  ///< SO_RCVLOWAT
    linger lingering{};

   private:
    long set_buffer_size(int option, int requested);

    std::map<option_name, int> numbers_;  // those that the program has set
};

}  // namespace partita::guest
