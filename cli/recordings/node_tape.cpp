#include <cli/recordings/node_tape.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include <cli/report/failure.hpp>
#include <engine/replaying/files.hpp>

namespace partita::cli {
namespace {

constexpr std::string_view tape_title = "partita node recording ";
constexpr std::string_view tape_first_line = "partita node recording 1\n";

/// The length, a checksum of the length, and one of the content: four bytes each.
constexpr std::size_t frame_head_bytes = 12;
/// Stays free for the frame that marks a cut.
constexpr std::size_t cut_frame_bytes = frame_head_bytes + 3;
/// Bounds the memory that one long handler needs.
constexpr std::size_t unflushed_bytes_max = 1 << 20;

std::string checksum_of(std::string_view bytes) {
    return wire_text(static_cast<std::uint32_t>(digest_of(span_of(bytes))));
}

std::string framed(std::string_view content) {
    const std::string length = wire_text(static_cast<std::uint32_t>(content.size()));
    return (length + checksum_of(length) + checksum_of(content)).append(content);
}

struct tape_frames {
    std::vector<std::string> tapes;
    std::size_t valid_bytes = 0;
    bool is_damaged = false;  ///< what follows is not just an incomplete frame
};

/// Requires: the file begins with tape_first_line.
tape_frames frames_in(std::string_view file) {
    tape_frames result{{}, tape_first_line.size(), false};
    for (;;) {
        const std::string_view rest = file.substr(result.valid_bytes);
        // A power loss can leave zeros at the end of a file.
        if (rest.size() < frame_head_bytes || rest.find_first_not_of('\0') == rest.npos)
            return result;
        if (rest.substr(4, 4) != checksum_of(rest.substr(0, 4))) break;
        const auto length = wire_value<std::uint32_t>(rest.substr(0, 4));
        const std::string_view content = rest.substr(frame_head_bytes, length);
        if (content.size() < length) return result;
        if (content.empty() || rest.substr(8, 4) != checksum_of(content)) break;
        if (content.front() == static_cast<char>(tape_kind::setup)) result.tapes.emplace_back();
        if (!result.tapes.empty()) result.tapes.back().append(content);
        result.valid_bytes += frame_head_bytes + length;
    }
    result.is_damaged = true;
    return result;
}

std::string last_system_error() { return std::generic_category().message(errno); }

}  // namespace

// ---- items -------------------------------------------------------------------------------------

void refuse_tape() { throw failure("the recording is damaged: an item does not decode"); }

void pack(std::string& out, std::uint64_t number) {
    for (; number >= 128; number >>= 7) out += static_cast<char>((number & 127) | 128);
    out += static_cast<char>(number);
}

void pack(std::string& out, std::string_view bytes) {
    pack(out, bytes.size());
    out.append(bytes);
}

std::uint64_t unpacker::number() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
        const auto byte = static_cast<unsigned char>(rest_.front());
        rest_.remove_prefix(1);
        value |= std::uint64_t{byte & 127U} << shift;
        if (byte < 128) return value;
    }
    refuse_tape();
}

std::string_view unpacker::bytes() {
    const std::uint64_t length = number();
    if (length > rest_.size()) refuse_tape();
    const std::string_view value = rest_.substr(0, length);
    rest_.remove_prefix(length);
    return value;
}

tape_item unpacker::item() {
    const std::uint64_t kind = number();
    if (kind > static_cast<std::uint64_t>(tape_kind::cut)) refuse_tape();
    return {static_cast<tape_kind>(kind), number(), bytes()};
}

// ---- reading -----------------------------------------------------------------------------------

bool is_node_recording(const std::string& path) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(path, ignored)) return false;
    std::string start(tape_title.size(), '\0');
    std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start));
    return start == tape_title;
}

std::vector<std::string> read_tapes(const std::string& path) {
    const std::string file = read_file(path, tape_bytes_max);
    if (!file.starts_with(tape_title))
        throw failure(path + ": expected a recording of `node --record`");
    if (!file.starts_with(tape_first_line))
        throw failure(path + ": expected version 1 of a node's recording, which this build reads");
    tape_frames frames = frames_in(file);
    if (frames.is_damaged) {
        throw failure(path + ": the recording is damaged after its first " +
                      std::to_string(frames.valid_bytes) + " bytes; a copy of those replays");
    }
    if (frames.tapes.empty()) throw failure(path + ": the recording has no start of a node");
    return std::move(frames.tapes);
}

// ---- writing -----------------------------------------------------------------------------------

tape_writer::tape_writer(std::string path, std::uint64_t bytes_max,
                         std::function<void(const std::string&)> on_cut)
    : path_(std::move(path)), bytes_max_(bytes_max), on_cut_(std::move(on_cut)) {
    std::error_code ignored;
    const bool is_new = !std::filesystem::exists(path_, ignored) ||
                        (std::filesystem::is_regular_file(path_, ignored) &&
                         std::filesystem::is_empty(path_, ignored));
    if (!is_new && !is_node_recording(path_))
        throw failure("--record " + path_ + ": expected a new file, or the recording of a node");
    open_locked();
    if (!is_new && std::filesystem::file_size(path_, ignored) <= bytes_max_ / 2) {
        const std::string file = read_file(path_, tape_bytes_max);
        const tape_frames frames =
            file.starts_with(tape_first_line) ? frames_in(file) : tape_frames{};
        if (!frames.is_damaged) size_ = frames.valid_bytes;
    }
    const auto refuse = [this] {
        throw failure("--record " + path_ + ": cannot write: " + last_system_error());
    };
    if (!is_new && size_ == 0) {
        if (std::rename(path_.c_str(), (path_ + ".old").c_str()) != 0) refuse();
        ::close(file_);
        open_locked();
    }
    if (::ftruncate(file_, static_cast<off_t>(size_)) != 0) refuse();
    if (size_ == 0 && !write(tape_first_line)) refuse();
}

tape_writer::~tape_writer() { ::close(file_); }

void tape_writer::open_locked() {
    // It has the application's messages and stored values, so only the owner may read it.
    file_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (file_ < 0) throw failure("--record " + path_ + ": cannot write: " + last_system_error());
    const auto refuse = [this](const std::string& reason) {
        ::close(file_);
        throw failure("--record " + path_ + ": " + reason);
    };
    if (::flock(file_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        refuse("another node is writing this file");
    if (::fchmod(file_, 0600) != 0) refuse("cannot make it private: " + last_system_error());
}

void tape_writer::add(const tape_item& item) {
    if (is_cut_) return;
    pack(items_, static_cast<std::uint64_t>(item.kind));
    pack(items_, item.number);
    pack(items_, item.bytes);
    if (items_.size() > unflushed_bytes_max) flush();
}

void tape_writer::flush() {
    if (items_.empty()) return;
    if (size_ + frame_head_bytes + items_.size() + cut_frame_bytes > bytes_max_)
        return cut("it has reached --record-bytes-max");
    if (!write(framed(items_))) return cut(last_system_error());
    items_.clear();
}

bool tape_writer::write(std::string_view bytes) {
    for (std::size_t done = 0; done < bytes.size();) {
        const ssize_t count = ::pwrite(file_, bytes.data() + done, bytes.size() - done,
                                       static_cast<off_t>(size_ + done));
        if (count < 0 && errno == EINTR) continue;
        if (count <= 0) return false;
        done += static_cast<std::size_t>(count);
    }
    size_ += bytes.size();
    return true;
}

void tape_writer::cut(const std::string& reason) {
    items_ = std::string();
    add({tape_kind::cut});
    // If these fail too, the file ends like that of a node that was killed.
    if (::ftruncate(file_, static_cast<off_t>(size_)) == 0) (void)write(framed(items_));
    items_.clear();
    is_cut_ = true;
    on_cut_("the recording " + path_ + " ends here: " + reason);
}

}  // namespace partita::cli
