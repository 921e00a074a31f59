// `images`: lists and prunes the cache of images, and shows what one has.

#include <sys/stat.h>

#include <array>
#include <charconv>
#include <optional>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/json_report.hpp>
#include <engine/wording/layout.hpp>
#include <partita/images/cache.hpp>
#include <partita/images/image.hpp>
#include <partita/processes/dates.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "program_commands.hpp"

namespace partita::cli {
namespace {

struct images_arguments {
    std::optional<std::string> reference;
    std::optional<duration> unused_for;
    bool lists_files = false;
    bool prunes = false;
    bool json = false;
};

struct image_report {
    std::string digest;
    std::vector<std::string> names;
    std::uint64_t bytes = 0;
    std::uint64_t files = 0;
    std::string last_use;
};
PARTITA_MESSAGE(image_report, digest, names, bytes, files, last_use)

void print_images(const std::vector<images::cached_image>& all, bool is_json) {
    constexpr std::size_t digest_bytes = std::string_view("sha256:").size() + 12;
    constexpr std::size_t date_bytes = std::string_view("2030-01-31").size();
    constexpr std::size_t size_columns = 12;
    constexpr double megabyte = 1e6;
    std::vector<image_report> reports;
    reports.reserve(all.size());
    for (const images::cached_image& each : all)
        reports.push_back(
            {each.digest, each.names, each.bytes, each.files, start_date_text(each.last_use)});
    if (is_json) return print_json(reports);
    for (const image_report& each : reports) {
        print(each.digest.substr(0, digest_bytes) + "  " +
              padded(with_decimals(static_cast<double>(each.bytes) / megabyte, 1) + " MB",
                     size_columns) +
              "used " + each.last_use.substr(0, date_bytes) + "  " + joined(each.names) + "\n");
    }
}

/// The path, and the type, mode and owner as `find -printf '%y %m %U:%G'` prints them.
void print_file(const std::string& path, const images::index_entry& entry) {
    constexpr std::string_view types = "?pc?d?b?f?l?s???";  // by the upper bits of a mode
    constexpr int type_shift = 12;
    constexpr int octal = 8;
    const images::entry_header& header = entry.header;
    std::array<char, octal> mode{};
    std::to_chars(mode.data(), mode.data() + mode.size(), header.mode & ALLPERMS, octal);
    print(escaped(path) + " " + types.at((header.mode & S_IFMT) >> type_shift) + " " + mode.data() +
          " " + std::to_string(header.user) + ":" + std::to_string(header.group) +
          (S_ISLNK(header.mode) ? " " + escaped(entry.target) : "") + "\n");
}

int show_image(const images_arguments& args) {
    if (args.reference->empty()) throw failure("expected an image, such as postgres:16");
    const auto image = value_or_throw(images::find_image({*args.reference}, "."));
    if (args.lists_files) {
        value_or_throw(images::visit_files(*image, print_file));
        return exit_code::holds;
    }
    std::vector<images::cached_image> all = value_or_throw(images::list_cache());
    std::erase_if(all, [&](const images::cached_image& it) { return it.digest != image->digest; });
    print_images(all, args.json);
    return exit_code::holds;
}

int manage_images(const images_arguments& args) {
    if (args.unused_for && !args.prunes) throw failure("--unused-for: expected --prune too");
    if (args.prunes && args.reference) throw failure("--prune: expected no image");
    if (args.lists_files && (!args.reference || args.json))
        throw failure("--files: expected an image, and no --json");
    if (args.reference) return show_image(args);
    const auto all = value_or_throw(args.prunes ? images::prune_cache(args.unused_for.value_or(0s))
                                                : images::list_cache());
    print_images(all, args.json);
    if (args.json) return exit_code::holds;
    print(counted(all.size(), "image") + (args.prunes ? " removed from " : " in ") +
          value_or_throw(images::cache_directory()).string() + "\n");
    return exit_code::holds;
}

}  // namespace

void add_images(declaration& parser, session& invocation) {
    declaration command = parser.sub("images", "List or prune the cache of container images",
                                     "--prune --unused-for 168h");
    auto& args = command.runs<images_arguments>(invocation, manage_images);
    command.word({"IMAGE", "", "Get and unpack this image, and list only that"}, args.reference);
    command.toggle("--files", "List the files of IMAGE, with their modes and owners",
                   args.lists_files);
    command.toggle("--prune", "Remove the images that no command is using", args.prunes);
    command.duration({"--unused-for", "DURATION", "Keep those that were used more recently"},
                     {0s, 100'000h}, args.unused_for);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
