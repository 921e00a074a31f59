#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>
#include <partita/workers/cli_names.hpp>

namespace partita::engine {

/// The progress of one command, as a list of blocks. The same command reads them and then appends
/// further ones. It loses at most the last block, even to SIGKILL. One process has the file at a
/// time.
class resume_file {
   public:
    /// What happens to a file that another search has left.
    enum class foreign : std::uint8_t { refuse, replace };

    /// `identity` covers all that the blocks depend on. Never replaces a file of another format.
    /// An error does not name the file.
    [[nodiscard]] static result<std::unique_ptr<resume_file>> open(std::filesystem::path,
                                                                   std::string_view identity,
                                                                   foreign);
    ~resume_file();
    resume_file(const resume_file&) = delete;
    resume_file& operator=(const resume_file&) = delete;

    /// Returns the next stored block, or nothing at the end or at a damaged one.
    [[nodiscard]] std::optional<std::vector<std::byte>> next();

    /// Adds a block after the last one that was read or added, and discards all that followed it.
    [[nodiscard]] result<void> append(std::span<const std::byte>);

    /// Lets the next append() discard all blocks.
    void rewind();

    /// Call when the command is complete.
    void remove() const;

   private:
    resume_file(std::filesystem::path, int descriptor);

    std::filesystem::path path_;
    int descriptor_;
    std::int64_t position_ = 0;  // the end of the last block that was read or added
    bool has_tail_ = true;       // bytes may follow it
};

}  // namespace partita::engine
