#include "machine_warnings.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <system_error>

#include <partita/processes/dates.hpp>

namespace partita::detail {
namespace {

using certificate_pointer = std::unique_ptr<X509, decltype(&X509_free)>;

// A computer's store of trusted authorities usually has some that are newer than the simulated
// date, and a program reads them all without needing them. It is a directory or one long file.
constexpr std::string_view authorities_directory = "/usr/share/ca-certificates/";
constexpr std::size_t chain_certificates_max = 16;

/// Empty if the file cannot be read, or is too large for a chain of certificates.
std::string content_of_small_file(const std::string& real_file) {
    constexpr std::uintmax_t bytes_max = std::uintmax_t{128} << 10;
    std::error_code status;
    const std::uintmax_t size = std::filesystem::file_size(real_file, status);
    if (status || size > bytes_max) return "";
    std::string content(size, '\0');
    std::ifstream file(real_file, std::ios::binary);
    return file.read(content.data(), std::ssize(content)) ? content : "";
}

/// Reads PEM or DER. Stops after one more than a chain can have.
std::vector<certificate_pointer> certificates_in(const std::string& content) {
    constexpr char der_sequence = 0x30;
    const bool is_pem = content.find("CERTIFICATE-----") != std::string::npos;
    std::vector<certificate_pointer> all;
    if (!is_pem && !content.starts_with(der_sequence)) return all;
    const std::unique_ptr<BIO, decltype(&BIO_free)> input(
        BIO_new_mem_buf(content.data(), static_cast<int>(content.size())), BIO_free);
    // OpenSSL would otherwise ask for the password of an encrypted block on the terminal.
    const auto no_password = [](char*, int, int, void*) { return -1; };
    while (input && all.size() <= chain_certificates_max) {
        X509* const next = is_pem
                               ? PEM_read_bio_X509_AUX(input.get(), nullptr, no_password, nullptr)
                               : d2i_X509_bio(input.get(), nullptr);
        if (next == nullptr) break;
        all.emplace_back(next, X509_free);
    }
    ERR_clear_error();  // the end of the input is an error too
    return all;
}

/// The date from which all certificates in the file are valid, if it has any.
std::optional<std::chrono::sys_seconds> validity_start_of(const std::string& real_file) {
    const auto chain = certificates_in(content_of_small_file(real_file));
    if (chain.empty() || chain.size() > chain_certificates_max) return std::nullopt;
    std::chrono::sys_seconds latest{};
    for (const certificate_pointer& each : chain) {
        std::tm parts{};
        if (ASN1_TIME_to_tm(X509_get0_notBefore(each.get()), &parts) == 1)
            latest =
                std::max(latest, std::chrono::sys_seconds(std::chrono::seconds(timegm(&parts))));
    }
    return latest;
}

}  // namespace

void machine_warnings::add_withheld_call(const std::string& program, const std::string& call,
                                         const std::string& reason) {
    withheld_.emplace(program, call + ", which Partita " + reason);
}

void machine_warnings::add_read_file(std::string_view real_file, std::chrono::sys_seconds date) {
    read_files_.emplace(real_file, date);
}

std::vector<std::string> machine_warnings::refusals() const {
    std::vector<std::string> all;
    all.reserve(withheld_.size());
    for (const auto& [program, call] : withheld_) {
        all.push_back(program + " called " + call +
                      ". A program that cannot use other calls fails for this reason");
    }
    return all;
}

std::vector<std::string> machine_warnings::sentences() const {
    std::vector<std::string> all;
    const std::string project = (files_.project() / "").string();
    for (const auto& [real_file, date] : read_files_) {
        const std::string path =
            real_file.starts_with(project) ? real_file.substr(project.size()) : path_of(real_file);
        if (path.starts_with(authorities_directory)) continue;
        const auto start = validity_start_of(real_file);
        if (!start || *start <= date) continue;
        all.push_back("a program read the certificate " + path +
                      ", which is not yet valid: it begins at " + start_date_text(*start) +
                      ", and the simulated date was " + start_date_text(date) +
                      ". Set the date with `--set start-date=today` or, in a cluster file, with "
                      "the line `date: today`; both also take a date");
        break;  // the others have the same cure
    }
    return all;
}

}  // namespace partita::detail
