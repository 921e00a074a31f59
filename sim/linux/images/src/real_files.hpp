#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <partita/text/json.hpp>

struct evp_md_ctx_st;

/// Files of the real computer, and their digests. The private functions of this library report
/// errors with refuse(), because most arise deep inside a stream or a tree.
namespace partita::images {

/// The limits of docs/programs/images.md.
inline constexpr std::uint64_t image_bytes_max = std::uint64_t{32} << 30;
inline constexpr std::uint64_t image_entries_max = 2'000'000;
inline constexpr std::size_t layers_max = 256;
inline constexpr std::size_t document_bytes_max = 16 << 20;

inline constexpr std::size_t piece_bytes = 256 << 10;  ///< of one read

[[noreturn]] void refuse(const std::string& message, error_code = error_code::bad_input);
/// Appends the text of errno.
[[noreturn]] void refuse_file(const std::filesystem::path&);

/// Returns the result of `body`, or what it has refused.
template <typename Body>
[[nodiscard]] auto guarded(const Body& body) -> result<std::invoke_result_t<Body>> {
    try {
        if constexpr (std::is_void_v<std::invoke_result_t<Body>>) {
            body();
            return {};
        } else {
            return body();
        }
    } catch (const json_refusal& refusal) {
        return tl::unexpected(refusal.why);
    } catch (const std::filesystem::filesystem_error& failure) {
        return fail(error_code::bad_input,
                    failure.path1().string() + ": " + failure.code().message());
    }
}

/// Parses the text and returns `read(json_reader)`.
template <typename Read>
auto read_document(std::string_view text, std::string_view name, const Read& read) {
    auto value = read_json(text, name, {.bytes_max = document_bytes_max}, read);
    if (!value) refuse(value.error().message);
    return std::move(*value);
}

class descriptor {
   public:
    explicit descriptor(int number = -1) : number_(number) {}
    descriptor(descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
    descriptor& operator=(descriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~descriptor();

    [[nodiscard]] int operator*() const { return number_; }
    [[nodiscard]] bool is_open() const { return number_ >= 0; }

   private:
    int number_;
};

/// Refuses anything else, because reading a FIFO or a device might not end.
[[nodiscard]] descriptor open_regular_file(const std::filesystem::path&);
/// Refuses a file of more than document_bytes_max.
[[nodiscard]] std::string read_small_file(const std::filesystem::path&);

/// A new file. Pieces with only zeros become holes.
class file_writer {
   public:
    explicit file_writer(std::filesystem::path);
    void write(std::string_view bytes, std::uint64_t offset);
    void finish(std::uint64_t size);

   private:
    std::filesystem::path path_;
    descriptor file_;
};
void write_new_file(const std::filesystem::path&, std::string_view content);

class sha256 {
   public:
    sha256();
    void add(std::string_view bytes);
    /// `sha256:` and 64 digits. Call once.
    [[nodiscard]] std::string digest();

   private:
    std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> state_;
};
[[nodiscard]] std::string digest_of(std::string_view bytes);

inline constexpr std::string_view digest_prefix = "sha256:";
/// Returns the digits. Refuses any other form, so the result can be the name of a file.
[[nodiscard]] std::string digits_of(const std::string& digest);

}  // namespace partita::images
