// The file system of /dev, and the character devices.

#include <linux/magic.h>
#include <linux/random.h>

#include "../host/machine.hpp"
#include "../tasks/gaps.hpp"
#include "open_file.hpp"

namespace partita::guest::tree {
namespace {

/// The numbers of Linux: the major number is in the high byte.
enum device_number : unsigned {
    null_device = 0x103,
    zero_device = 0x105,
    full_device = 0x107,
    random_device = 0x108,
    urandom_device = 0x109,
    terminal_device = 0x500,
    terminal_multiplexer = 0x502,
};

struct device_name {
    std::string_view path;
    unsigned device = 0;
    std::string_view link_target{};
};

constexpr std::string_view device_directory = "/dev";
constexpr device_name device_names[] = {
    {"/dev/null", null_device},
    {"/dev/zero", zero_device},
    {"/dev/full", full_device},
    {"/dev/random", random_device},
    {"/dev/urandom", urandom_device},
    {"/dev/tty", terminal_device},
    {"/dev/ptmx", terminal_multiplexer},
    {"/dev/fd", 0, "/proc/self/fd"},
    {"/dev/stdin", 0, "/proc/self/fd/0"},
    {"/dev/stdout", 0, "/proc/self/fd/1"},
    {"/dev/stderr", 0, "/proc/self/fd/2"},
};

long enter_device_row(std::string_view path) {
    for (const protocol::table_row& row : protocol::file_section.rows) {
        if (row.family == row_family::file && row.name == path) return enter_row(row);
    }
    return 0;
}

class device_file_system final : public file_system {
   public:
    device_file_system() : file_system(storage::memory, TMPFS_MAGIC) {}

    result<inode_pointer> find(const std::string& path) override {
        if (path == device_directory) return make_roots_image(path, S_IFDIR | 0755);
        for (const device_name& name : device_names) {
            if (name.path != path) continue;
            inode_pointer image = make_roots_image(
                path, name.device != 0 ? S_IFCHR | DEFFILEMODE : S_IFLNK | ACCESSPERMS);
            image->attributes.device = name.device;
            image->link_target = name.link_target;
            return image;
        }
        return -ENOENT;
    }

    result<std::vector<listed_entry>> list(const std::string& /*path*/) override {
        std::vector<listed_entry> entries;
        for (const device_name& name : device_names) {
            entries.push_back({std::string(name.path.substr(device_directory.size() + 1)),
                               as<unsigned char>(name.device != 0 ? DT_CHR : DT_LNK)});
        }
        return entries;
    }

   private:
    inode_pointer make_roots_image(const std::string& path, unsigned mode) {
        inode_pointer image = make_image(path, image_attributes(mode));
        image->attributes.user = image->attributes.group = 0;
        return image;
    }
};

class open_character_device final : public open_file {
   public:
    using open_file::open_file;

    long read_at(io_buffer& buffer, long /*offset*/) override {
        if (number() == null_device) return 0;
        count_own_progress();
        if (is_random()) machine().uses_chance = true;
        char piece[page_bytes] = {};
        long total = 0;
        while (buffer.remaining() > 0) {
            const std::size_t size = std::min(buffer.remaining(), sizeof piece);
            if (is_random()) fill_random({piece, size});
            const long count = buffer.fill({piece, size});
            if (count < 0) return total > 0 ? total : count;
            total += count;
        }
        return total;
    }

    long write_at(io_buffer& buffer, long /*offset*/) override {
        if (number() == full_device) return -ENOSPC;
        const std::size_t size = buffer.remaining();
        buffer.advance(size);
        return as<long>(size);
    }

    long seek(long /*offset*/, int /*whence*/) override { return 0; }

    long control(unsigned request, long argument) override {
        constexpr int entropy_bits = 256;
        if (request == RNDGETENTCNT && is_random()) return user<int>{argument}.write(entropy_bits);
        return open_file::control(request, argument);
    }

   private:
    [[nodiscard]] unsigned number() const { return node().attributes.device; }
    [[nodiscard]] bool is_random() const {
        return number() == random_device || number() == urandom_device;
    }
};

}  // namespace

std::unique_ptr<file_system> make_devices() { return std::make_unique<device_file_system>(); }

result<std::shared_ptr<description>> open_device(const entry_pointer& entry, int flags) {
    const unsigned device = entry->node->attributes.device;
    for (const device_name& name : device_names) {
        if (name.device != device || device == 0) continue;
        TRY(enter_device_row(name.path));
        // No process has a controlling terminal.
        if (device == terminal_device) break;
        return std::make_shared<open_character_device>(entry, flags);
    }
    return -ENXIO;
}

bool is_zero_device(const inode& node) {
    return node.type() == S_IFCHR && node.attributes.device == zero_device;
}

}  // namespace partita::guest::tree
