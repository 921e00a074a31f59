#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace partita::cli {

/// The packets of gdb's remote protocol on a stream socket, which it owns.
class gdb_channel {
   public:
    explicit gdb_channel(int socket) : socket_(socket) {}
    gdb_channel(const gdb_channel&) = delete;
    gdb_channel& operator=(const gdb_channel&) = delete;
    ~gdb_channel();

    /// Waits for a packet. Nothing: the debugger has closed the connection.
    [[nodiscard]] std::optional<std::string> receive();
    void send(std::string_view packet);
    /// Whether the user has pressed Ctrl-C, or the debugger has ended. Does not wait.
    [[nodiscard]] bool is_interrupted();
    void stop_acknowledging() { acknowledges_ = false; }

   private:
    /// Returns false at the end of the connection.
    bool read_more();
    void write_all(std::string_view bytes) const;

    int socket_;
    std::string input_;
    bool acknowledges_ = true;
};

}  // namespace partita::cli
