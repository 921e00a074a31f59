#include <cli/nodes/security_arguments.hpp>

#include <sys/stat.h>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>

namespace partita::cli {
namespace {

/// The bytes of the file without the line end that editors and `openssl rand` put there.
std::string secret_in(const std::string& file) {
    std::string secret = read_file(file);
    while (!secret.empty() && (secret.back() == '\n' || secret.back() == '\r')) secret.pop_back();
    const auto checked = partita::check({secret, std::nullopt});
    if (!checked) throw failure(file + ": " + checked.error());
    if (secret.empty()) throw failure(file + ": expected a secret, but the file is empty");
    struct stat status {};
    constexpr mode_t others = S_IROTH | S_IWOTH;
    if (::stat(file.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
        (status.st_mode & others) != 0) {
        complain(file + ": all users of this machine can read the secret (chmod 600)");
    }
    return secret;
}

}  // namespace

void security_arguments::declare(declaration& parser) {
    parser.word(
        {"--cluster", "NAME", "Cluster name; other clusters are refused (default: partita)"},
        cluster);
    parser.word({"--secret-file", "FILE", "The cluster's secret, 16 to 1024 bytes"}, secret_file);
    parser.word({"--tls-cert", "FILE", "Certificate to present, PEM"}, certificate);
    parser.word({"--tls-key", "FILE", "Private key of the certificate, PEM"}, key);
    parser.word({"--tls-ca", "FILE", "Trusted root certificates, PEM"}, authority);
}

security_options security_arguments::read() const {
    security_options options;
    if (secret_file) options.secret = secret_in(*secret_file);
    if (!certificate.empty() || !key.empty() || !authority.empty()) {
        options.tls = tls_options{certificate, key, authority};
    }
    if (const auto checked = partita::check(options); !checked) throw failure(checked.error());
    return options;
}

void client_arguments::declare(declaration& parser) {
    parser.word({"--name", "NAME", "Name in the client's TLS certificate (default: guest)"}, name);
    security_arguments::declare(parser);
}

client_options client_arguments::connection_to(const std::string& address) const {
    return {.address = address, .cluster = cluster, .name = name, .security = read()};
}

}  // namespace partita::cli
