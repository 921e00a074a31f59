#pragma once

#include <archive.h>
#include <archive_entry.h>

#include <filesystem>
#include <memory>
#include <string>

#include "real_files.hpp"

namespace partita::images {

/// Reads a tar file, plain or compressed with gzip or zstd, and computes its digests on the way.
class tar_stream {
   public:
    /// `name` is for messages.
    tar_stream(const std::filesystem::path&, std::string name);
    tar_stream(const tar_stream&) = delete;
    tar_stream& operator=(const tar_stream&) = delete;

    /// Returns null after the last entry. The entry is valid until the next call.
    [[nodiscard]] archive_entry* next();
    /// Writes the content of the current entry to a new file.
    void copy_content(archive_entry*, const std::filesystem::path& target);

    struct digests {
        std::string stored;  ///< of the file
        std::string plain;   ///< of the tar file inside it
    };
    /// Reads the rest. Call once.
    [[nodiscard]] digests finish();

   private:
    using handle = std::unique_ptr<archive, int (*)(archive*)>;

    // The stages of the stream: file, decompression, tar. Both return -1 after an error.
    la_ssize_t read_stored();
    la_ssize_t read_plain();
    [[noreturn]] void refuse_stream() const;

    std::string name_;
    descriptor file_;
    std::string stored_ = std::string(piece_bytes, '\0');
    std::string plain_ = std::string(piece_bytes, '\0');
    sha256 stored_hash_;
    sha256 plain_hash_;
    std::uint64_t plain_bytes_ = 0;
    bool is_empty_ = false;
    handle decompressor_{archive_read_new(), archive_read_free};
    handle tar_{archive_read_new(), archive_read_free};
};

}  // namespace partita::images
