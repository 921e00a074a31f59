// The files through which programs report assertions: the library of Antithesis' SDKs, the file for
// messages, and the program that stops the faults. See docs/programs/assertions.md. The runner of a
// test also reads its selection here.
#include <linux/magic.h>
#include <sys/mman.h>

#include <protocol/machine_records.hpp>

#include "../host/machine.hpp"
#include "mounts.hpp"
#include "open_file.hpp"

// The linker defines these for the file voidstar.so.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" const char _binary_voidstar_so_start[], _binary_voidstar_so_end[];

namespace partita::guest::tree {
namespace {

constexpr std::string_view library_file = "/usr/lib/libvoidstar.so";
constexpr std::string_view stop_faults_script =
    "#!/bin/sh\nprintf '{\"stop_faults\": %s}\\n' \"$1\" >>/run/partita/sdk.jsonl\n";

std::string_view content_of(std::string_view path) {
    if (path == library_file) return {_binary_voidstar_so_start, _binary_voidstar_so_end};
    return path == protocol::stop_faults_file ? stop_faults_script : "";
}

/// Older scripts for Antithesis write to `sdk.json`.
bool takes_messages(std::string_view path) {
    return path == protocol::message_file || path == "/run/partita/sdk.json";
}

/// Sends each message to the simulator. The file stays empty, so truncating it loses nothing.
class open_message_file final : public open_file {
   public:
    using open_file::open_file;

    long read_at(io_buffer& /*buffer*/, long /*offset*/) override { return 0; }

    long write_at(io_buffer& buffer, long /*offset*/) override {
        const long total = as<long>(buffer.remaining());
        while (buffer.remaining() > 0) add(TRY(buffer.take(protocol::data_bytes_max)));
        // The object may never end, and its first lines may suffice for a false assertion.
        if (has_line_end_ && !std::exchange(was_sent_unfinished_, true)) send_message(true);
        return total;
    }

    /// The beginning of an object may be all that a killed program has written.
    ~open_message_file() override {
        if (depth_ == 0 || has_line_end_) end_message();
    }

   private:
    /// A message ends with its object, because a line end is easily forgotten. Details may be any
    /// bytes, so they may span lines, or seem to close the object too early.
    void add(std::string_view bytes) {
        constexpr std::size_t message_bytes_max = 64 << 20;
        job_ = this_process().job;
        for (const char each : bytes) {
            if (each == '\n' && depth_ == 0) {
                end_message();
                continue;
            }
            if (each == '{' && starts_message()) end_message();
            message_ += each;
            if (message_.size() > message_bytes_max)
                reach_limit("message limit: a program has reported a line of more than 64 MiB");
            if (each == '\n') has_line_end_ = is_at_line_start_ = true;
            if (each == ' ' || each == '\t' || each == '\r' || each == '\n') {
                is_escaped_ = false;
            } else {
                add_visible(each);
            }
        }
    }

    void add_visible(char next) {
        is_at_line_start_ = false;
        last_visible_ = next;
        if (phase_ != phase::open) {
            phase_ = phase::trailing;
        } else if (closes_object(next)) {
            send_message(false);
            phase_ = phase::sent;
            has_line_end_ = false;
        }
    }

    /// Whether a brace begins the next message: after an object, or on a new line where JSON
    /// allows no value.
    [[nodiscard]] bool starts_message() const {
        const bool expects_value = !is_in_string_ && (last_visible_ == '[' ||
                                                      last_visible_ == ',' || last_visible_ == ':');
        return phase_ == phase::sent || (is_at_line_start_ && !expects_value);
    }

    bool closes_object(char next) {
        if (std::exchange(is_escaped_, false)) return false;
        is_escaped_ = is_in_string_ && next == '\\';
        if (next == '"') is_in_string_ = !is_in_string_;
        if (is_in_string_) return false;
        if (next == '{') ++depth_;
        return next == '}' && depth_ > 0 && --depth_ == 0;
    }

    void send_message(bool is_unfinished) {
        for (std::string_view rest = message_; !rest.empty();) {
            const std::string_view piece = rest.substr(0, protocol::data_bytes_max);
            rest.remove_prefix(piece.size());
            send(protocol::program_message{job_, !rest.empty(), is_unfinished}, piece);
        }
    }

    void end_message() {
        if (phase_ != phase::sent) send_message(false);
        message_.clear();
        phase_ = phase::open;
        depth_ = 0;
        is_in_string_ = is_escaped_ = false;
        has_line_end_ = is_at_line_start_ = was_sent_unfinished_ = false;
    }

    /// `trailing`: text follows the object that was sent, so the whole line is sent again.
    enum class phase : std::uint8_t { open, sent, trailing };

    std::string message_;
    decltype(process::job) job_ = 0;
    phase phase_ = phase::open;
    long depth_ = 0;  // of its braces
    char last_visible_ = 0;
    bool is_in_string_ = false;
    bool is_escaped_ = false;
    bool has_line_end_ = false;  // inside an object that is still open
    bool is_at_line_start_ = false;
    bool was_sent_unfinished_ = false;
};

bool is_selection(std::string_view path) {
    return machine().has_selection && path == protocol::selection_file;
}

/// Like a file of /proc, it reports no size.
class open_selection final : public open_file {
   public:
    using open_file::open_file;

    long read_at(io_buffer& buffer, long offset) override {
        const std::string_view text = machine().selection;
        return offset >= std::ssize(text) ? 0 : buffer.fill(text.substr(as<std::size_t>(offset)));
    }
    long write_at(io_buffer& /*buffer*/, long /*offset*/) override { return -EINVAL; }
};

/// Serves the directory, which takes other files too, and the library.
class report_file_system final : public file_system {
   public:
    report_file_system() : file_system(storage::memory, TMPFS_MAGIC) { is_of_partita = true; }

    result<inode_pointer> find(const std::string& path) override {
        if (path == protocol::report_directory)
            return make_image(path, image_attributes(S_IFDIR | ACCESSPERMS));
        if (takes_messages(path) || is_selection(path))
            return make_image(path, image_attributes(S_IFREG | DEFFILEMODE));
        if (content_of(path).empty()) return -ENOENT;
        inode_pointer image = make_image(path, image_attributes(S_IFREG | 0755));
        image->size = std::ssize(content_of(path));
        image->pages.add(0, image->size);
        return image;
    }

    result<std::vector<listed_entry>> list(const std::string& /*path*/) override {
        std::vector<listed_entry> entries;
        for (const std::string_view each : {protocol::message_file, protocol::stop_faults_file})
            entries.push_back({std::string(each.substr(each.rfind('/') + 1)), DT_REG});
        return entries;
    }

    result<std::shared_ptr<description>> open(const entry_pointer& entry, int flags) override {
        if (is_selection(path_of(*entry))) {
            if (machine().selection.empty()) ask(protocol::selection_wanted{});
            return std::make_shared<open_selection>(entry, flags);
        }
        if (!takes_messages(path_of(*entry))) return file_system::open(entry, flags);
        return std::make_shared<open_message_file>(entry, flags);
    }

    long open_image(const inode& image) override { return open_bytes(content_of(image.origin)); }
};

}  // namespace

void mount_report_files() {
    for (const std::string_view each : {protocol::report_directory, library_file})
        mount(each, std::make_unique<report_file_system>());
}

}  // namespace partita::guest::tree
