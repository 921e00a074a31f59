#include "real_files.hpp"

#include <fcntl.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include <partita/text/assert.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/quote.hpp>

namespace partita::images {
namespace {

constexpr std::string_view digest_digits = "0123456789abcdef";
constexpr std::size_t digest_bytes = 32;

}  // namespace

void refuse(const std::string& message, error_code code) {
    throw json_refusal(fail(code, message).value());
}

void refuse_file(const std::filesystem::path& path) {
    const std::string reason = std::generic_category().message(errno);
    refuse(legible(path.string()) + ": " + reason);
}

descriptor::~descriptor() {
    if (is_open()) ::close(number_);
}

descriptor open_regular_file(const std::filesystem::path& path) {
    descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct stat status {};
    if (!file.is_open() || ::fstat(*file, &status) != 0) refuse_file(path);
    if (!S_ISREG(status.st_mode)) refuse(legible(path.string()) + ": expected a regular file");
    return file;
}

std::string read_small_file(const std::filesystem::path& path) {
    const descriptor file = open_regular_file(path);
    const auto size = static_cast<std::size_t>(::lseek(*file, 0, SEEK_END));
    if (size > document_bytes_max) refuse(legible(path.string()) + ": expected at most 16 MiB");
    std::string text(size, '\0');
    if (::pread(*file, text.data(), size, 0) != std::ssize(text)) refuse_file(path);
    return text;
}

file_writer::file_writer(std::filesystem::path path)
    : path_(std::move(path)),
      file_(::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, DEFFILEMODE)) {
    if (!file_.is_open()) refuse_file(path_);
}

void file_writer::write(std::string_view bytes, std::uint64_t offset) {
    if (bytes.find_first_not_of('\0') == std::string_view::npos) return;
    while (!bytes.empty()) {
        const ssize_t count =
            ::pwrite(*file_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (count <= 0) refuse_file(path_);
        bytes.remove_prefix(static_cast<std::size_t>(count));
        offset += static_cast<std::uint64_t>(count);
    }
}

void file_writer::finish(std::uint64_t size) {
    if (::ftruncate(*file_, static_cast<off_t>(size)) != 0) refuse_file(path_);
}

void write_new_file(const std::filesystem::path& path, std::string_view content) {
    file_writer file(path);
    file.write(content, 0);
    file.finish(content.size());
}

sha256::sha256() : state_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
    const int status = EVP_DigestInit_ex(state_.get(), EVP_sha256(), nullptr);
    PARTITA_ASSERT(status == 1);
}

void sha256::add(std::string_view bytes) {
    EVP_DigestUpdate(state_.get(), bytes.data(), bytes.size());
}

std::string sha256::digest() {
    std::array<unsigned char, digest_bytes> bytes{};
    EVP_DigestFinal_ex(state_.get(), bytes.data(), nullptr);
    std::string text(digest_prefix);
    for (const unsigned char each : bytes)
        text += {digest_digits[each >> 4U], digest_digits[each & 15U]};
    return text;
}

std::string digest_of(std::string_view bytes) {
    sha256 hash;
    hash.add(bytes);
    return hash.digest();
}

std::string digits_of(const std::string& digest) {
    if (!digest.starts_with(digest_prefix) ||
        digest.size() != digest_prefix.size() + 2 * digest_bytes ||
        digest.find_first_not_of(digest_digits, digest_prefix.size()) != std::string::npos)
        refuse("found the digest " + shown(digest) + ", expected sha256: and 64 digits");
    return digest.substr(digest_prefix.size());
}

}  // namespace partita::images
