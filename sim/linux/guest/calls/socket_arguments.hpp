#pragma once

#include "../net/socket.hpp"

// What socket_calls.cpp and message_calls.cpp share.
namespace partita::guest {

result<socket*> socket_of(int number);

result<socket_address> read_socket_address(user<char> address, int size);
/// Writes as much as `size` allows, and then sets it to the size of the whole address.
long write_socket_address(const socket_address&, user<char> address, user<int> size);

void add_message_calls();

}  // namespace partita::guest
