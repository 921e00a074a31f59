#include "tar_stream.hpp"

#include <unistd.h>

#include <utility>

#include <partita/text/legible.hpp>
#include <partita/text/quote.hpp>

namespace partita::images {

tar_stream::tar_stream(const std::filesystem::path& path, std::string name)
    : name_(std::move(name)), file_(open_regular_file(path)) {
    const auto from_file = [](archive*, void* stream, const void** bytes) {
        auto& self = *static_cast<tar_stream*>(stream);
        *bytes = self.stored_.data();
        return self.read_stored();
    };
    const auto from_decompressor = [](archive*, void* stream, const void** bytes) {
        auto& self = *static_cast<tar_stream*>(stream);
        *bytes = self.plain_.data();
        return self.read_plain();
    };
    archive_read_support_filter_gzip(decompressor_.get());
    archive_read_support_filter_zstd(decompressor_.get());
    archive_read_support_format_raw(decompressor_.get());
    archive_read_support_format_empty(decompressor_.get());
    if (archive_read_open(decompressor_.get(), this, nullptr, from_file, nullptr) != ARCHIVE_OK)
        refuse_stream();
    archive_entry* whole = nullptr;
    const int status = archive_read_next_header(decompressor_.get(), &whole);
    is_empty_ = status == ARCHIVE_EOF;
    if (status < ARCHIVE_WARN) refuse_stream();
    archive_read_support_format_tar(tar_.get());
    archive_read_support_format_empty(tar_.get());
    if (archive_read_open(tar_.get(), this, nullptr, from_decompressor, nullptr) != ARCHIVE_OK)
        refuse_stream();
}

la_ssize_t tar_stream::read_stored() {
    const ssize_t count = ::read(*file_, stored_.data(), stored_.size());
    if (count > 0) stored_hash_.add({stored_.data(), static_cast<std::size_t>(count)});
    return count;
}

la_ssize_t tar_stream::read_plain() {
    if (is_empty_) return 0;
    const la_ssize_t count = archive_read_data(decompressor_.get(), plain_.data(), plain_.size());
    if (count < 0) return -1;
    plain_hash_.add({plain_.data(), static_cast<std::size_t>(count)});
    plain_bytes_ += static_cast<std::uint64_t>(count);
    return plain_bytes_ > image_bytes_max ? -1 : count;
}

void tar_stream::refuse_stream() const {
    if (plain_bytes_ > image_bytes_max) refuse(name_ + ": expected at most 32 GiB");
    const char* reason = archive_error_string(decompressor_.get());
    if (reason == nullptr) reason = archive_error_string(tar_.get());
    refuse(name_ + ": expected a whole tar file, plain or compressed with gzip or zstd" +
           (reason != nullptr ? " (" + legible(reason) + ")" : ""));
}

archive_entry* tar_stream::next() {
    archive_entry* entry = nullptr;
    // A name outside the locale's character set gives a warning, and keeps its bytes.
    const int status = archive_read_next_header(tar_.get(), &entry);
    if (status == ARCHIVE_EOF) return nullptr;
    if ((status != ARCHIVE_OK && status != ARCHIVE_WARN) ||
        archive_entry_pathname(entry) == nullptr || archive_entry_size(entry) < 0)
        refuse_stream();
    return entry;
}

void tar_stream::copy_content(archive_entry* entry, const std::filesystem::path& target) {
    const auto size = static_cast<std::uint64_t>(archive_entry_size(entry));
    file_writer file(target);
    for (;;) {
        const void* bytes = nullptr;
        std::size_t count = 0;
        la_int64_t offset = 0;
        const int status = archive_read_data_block(tar_.get(), &bytes, &count, &offset);
        if (status == ARCHIVE_EOF) break;
        // The map of a sparse file can name any offset.
        if (status != ARCHIVE_OK || offset < 0 || static_cast<std::uint64_t>(offset) + count > size)
            refuse_stream();
        file.write({static_cast<const char*>(bytes), count}, static_cast<std::uint64_t>(offset));
    }
    file.finish(size);
}

tar_stream::digests tar_stream::finish() {
    for (const auto stage : {&tar_stream::read_plain, &tar_stream::read_stored}) {
        la_ssize_t count = 1;
        while (count > 0) count = (this->*stage)();
        if (count < 0) refuse_stream();
    }
    return {stored_hash_.digest(), plain_hash_.digest()};
}

}  // namespace partita::images
