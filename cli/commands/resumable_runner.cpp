#include <cli/commands/resumable_runner.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/runtime/compression.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/frame.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/messages.hpp>

namespace partita::cli {
namespace {

// File format: a header, then compressed blocks. Each block has the new input files, the new
// labels, then a record_header and a report per trial.

struct file_header {
    std::array<char, 16> format{'p', 'a', 'r', 't', 'i', 't', 'a', ' ',
                                's', 'e', 'a', 'r', 'c', 'h', ' ', '1'};
    std::uint64_t search = 0;
};

struct block_header {
    std::uint64_t bytes = 0;
    std::uint64_t digest = 0;  ///< detects a partially written block
};

struct record_header {
    std::uint32_t request = 0;  ///< the low 32 bits of the request's digest
    std::uint32_t bytes = 0;
};

constexpr std::uint64_t block_bytes_max = 1u << 30;
constexpr std::size_t block_bytes_usual = 4u << 20;
constexpr std::chrono::seconds block_time_max{1};

std::uint64_t digest_of(std::span<const std::byte> bytes) {
    return name_hash({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

std::uint32_t digest_of(const trial_request& request) {
    std::uint64_t digest = 0;
    for (const decision& each : request.decisions)
        digest = mix_bits(digest ^ mix_bits(each.site.value ^ mix_bits(each.action.value)));
    return static_cast<std::uint32_t>(digest);
}

template <typename Value>
bool read_at(int file, std::int64_t position, Value& value) {
    return ::pread(file, &value, sizeof value, position) == static_cast<ssize_t>(sizeof value);
}

bool write_at(int file, std::int64_t position, std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        const ssize_t written = ::pwrite(file, bytes.data(), bytes.size(), position);
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) return false;
        position += written;
        bytes = bytes.subspan(static_cast<std::size_t>(written));
    }
    return true;
}

/// Opens the file with an exclusive lock. Throws failure.
int open_locked(const std::string& file) {
    const int descriptor = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (descriptor < 0) throw failure("--resume " + file + ": " + std::strerror(errno));
    struct flock whole {};
    whole.l_type = F_WRLCK;
    if (::fcntl(descriptor, F_SETLK, &whole) == 0) return descriptor;
    ::close(descriptor);
    throw failure("--resume " + file + ": another search is using it");
}

}  // namespace

resumable_runner::resumable_runner(process_runner& trials, std::string file,
                                   const std::string& search, const std::filesystem::path& project)
    : trials_(trials),
      file_(std::move(file)),
      project_(project),
      inputs_(project),
      descriptor_(open_locked(file_)),
      position_(sizeof(file_header)),
      written_at_(std::chrono::steady_clock::now()) {
    file_header expected;
    expected.search = name_hash(search);
    file_header found;
    const auto refuse = [this](const std::string& reason) {
        ::close(descriptor_);
        throw failure("--resume " + file_ + ": " + reason);
    };
    if (::lseek(descriptor_, 0, SEEK_END) == 0) {
        if (!write_at(descriptor_, 0, std::as_bytes(std::span(&expected, 1))))
            refuse(std::strerror(errno));
    } else if (!read_at(descriptor_, 0, found) || found.format != expected.format) {
        refuse("expected a new file, or one that --resume wrote");
    } else if (found.search != expected.search) {
        refuse("it belongs to another search, or to another version of the program or its files");
    }
}

resumable_runner::~resumable_runner() {
    if (is_at_end_) write_block();
    if (descriptor_ >= 0) ::close(descriptor_);
}

void resumable_runner::run(std::span<const trial_request> requests, const sink& done) {
    if (requests.empty() || requests.front().what != wanted::offers)
        return trials_.run(requests, done);
    std::size_t index = 0;
    for (; index < requests.size() && read(requests[index]); ++index) {
        if (interruptions::came() != 0) throw interrupted();
        done(index, report_);
    }
    const auto rest = requests.subspan(index);
    if (rest.empty()) return;
    trials_.run(rest, [&](std::size_t offset, const trial_report& report) {
        append(rest[offset], report);
        done(index + offset, report);
    });
}

// ---- reading -----------------------------------------------------------------------------------

bool resumable_runner::read(const trial_request& request) {
    if (is_at_end_ || (taken_ == block_.size() && !read_block())) return false;
    record_header record;
    std::memcpy(&record, block_.data() + taken_, sizeof record);
    if (record.request != digest_of(request)) {
        throw trial_diverged("the search requests different trials from those saved in " + file_);
    }
    frame_reader(std::span(block_).subspan(taken_ + sizeof record, record.bytes)).take(report_);
    taken_ += sizeof record + record.bytes;
    return true;
}

bool resumable_runner::read_block() {
    block_header header;
    block_.clear();
    if (read_at(descriptor_, position_, header) && header.bytes <= block_bytes_max) {
        const std::int64_t begin = position_ + static_cast<std::int64_t>(sizeof header);
        block_.resize(header.bytes);
        const ssize_t bytes = ::pread(descriptor_, block_.data(), block_.size(), begin);
        if (bytes == static_cast<ssize_t>(header.bytes) && digest_of(block_) == header.digest) {
            block_ = decompress_block(block_);
            frame_reader values(block_);
            if (const auto path = changed_input(values.take<input_files>(), project_)) {
                throw failure("--resume " + file_ + ": " + escaped(*path) +
                              " has changed since the stored trials read it");
            }
            for (auto& [site, label] : values.take<std::vector<std::pair<site_id, std::string>>>())
                trials_.words().add(site, std::move(label));
            labels_written_ = trials_.words().fresh().size();
            taken_ = block_.size() - values.rest().size();
            position_ = begin + bytes;
            return true;
        }
    }
    // Discard the incomplete tail.
    block_ = {};
    is_at_end_ = true;
    if (::ftruncate(descriptor_, position_) != 0)
        throw failure("--resume " + file_ + ": " + std::strerror(errno));
    return false;
}

// ---- writing -----------------------------------------------------------------------------------

void resumable_runner::append(const trial_request& request, const trial_report& report) {
    if (descriptor_ < 0) return;
    payload encoded;
    encode(encoded, report);
    const record_header record{digest_of(request), static_cast<std::uint32_t>(encoded.size())};
    unwritten_.append(&record, sizeof record);
    unwritten_.append(encoded.bytes().data(), encoded.size());
    const auto time = std::chrono::steady_clock::now();
    if (unwritten_.size() >= block_bytes_usual || time - written_at_ >= block_time_max)
        write_block();
}

void resumable_runner::write_block() {
    written_at_ = std::chrono::steady_clock::now();
    if (descriptor_ < 0 || unwritten_.size() == 0) return;
    const auto labels = trials_.words().fresh();
    payload whole;
    try {
        encode(whole, inputs_.take_new());
    } catch (const failure& change) {
        return stop_saving(change.what());
    }
    encode(whole, std::vector(labels.begin() + static_cast<std::ptrdiff_t>(labels_written_),
                              labels.end()));
    whole.append(unwritten_.bytes().data(), unwritten_.size());
    const std::vector<std::byte> block = compress_block(whole.bytes());
    unwritten_.clear();
    labels_written_ = labels.size();
    const block_header header{block.size(), digest_of(block)};
    const std::int64_t begin = position_ + static_cast<std::int64_t>(sizeof header);
    // Writing the header last commits the block.
    if (write_at(descriptor_, begin, block) &&
        write_at(descriptor_, position_, std::as_bytes(std::span(&header, 1)))) {
        position_ = begin + static_cast<std::int64_t>(block.size());
        return;
    }
    stop_saving(std::strerror(errno));
}

void resumable_runner::stop_saving(const std::string& reason) {
    complain("--resume " + file_ + ": " + reason +
             "; the search continues, but no longer saves its progress");
    ::close(descriptor_);
    descriptor_ = -1;
}

}  // namespace partita::cli
