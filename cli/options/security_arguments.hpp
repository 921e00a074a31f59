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
    /// Like read(), for a client called `name` that connects to `address`.
    [[nodiscard]] client_options for_client(std::string address, std::string name) const;
};

}  // namespace partita::cli
