#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <engine/explaining/disks/disk_story.hpp>

/// The data from which the page draws the files of a disk_story. All texts are legible().
namespace partita::engine {

struct picture_span {
    std::string_view kind;  ///< `old`, `stored`, `lost`, `discarded` or `read`
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
};
PARTITA_MESSAGE(picture_span, kind, begin, end)

/// A call or a fault.
struct picture_row {
    std::uint64_t event = 0;  ///< 0: it has none of its own
    std::string text{};
    std::string caller{};
    std::string_view kind{};  ///< `fault`; `finding`; otherwise empty
    std::vector<picture_span> spans{};
};
PARTITA_MESSAGE(picture_row, event, text, caller, kind, spans)

struct file_picture {
    std::string title;
    std::vector<picture_row> rows{};
};
PARTITA_MESSAGE(file_picture, title, rows)

/// One for each file of a finding: its last changes, the fault, and the first reads.
[[nodiscard]] std::vector<file_picture> file_pictures(const disk_story&, const name_map& hosts);

}  // namespace partita::engine
