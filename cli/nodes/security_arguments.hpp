#pragma once

#include <optional>
#include <string>

#include <cli/options/declaration.hpp>
#include <partita/runtime/client.hpp>

namespace partita::cli {

/// Connection security options shared by nodes and clients.
struct security_arguments {
    std::string cluster = "partita";
    std::optional<std::string> secret_file;
    std::string certificate;
    std::string key;
    std::string authority;

    void declare(declaration& parser);
    /// Reads the files. Throws failure.
    [[nodiscard]] security_options read() const;
};

/// The options of a command that connects to a node.
struct client_arguments : security_arguments {
    std::string name = "guest";

    void declare(declaration& parser);
    /// Reads the files. Throws failure.
    [[nodiscard]] client_options connection_to(const std::string& address) const;
};

}  // namespace partita::cli
