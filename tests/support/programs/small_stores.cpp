// small_stores KIND create|serve FILE: stores that each have one bug at a crash. `serve` verifies
// the files, exits with 3 if they are damaged, updates them and waits.

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

namespace {

constexpr std::size_t page = 4096;
constexpr std::size_t record = 8;
std::string path;

int open_file(const std::string& name, int flags = 0) {
    return open(name.c_str(), O_RDWR | flags, S_IRUSR | S_IWUSR);
}

void put(int file, std::size_t offset, std::size_t count, char byte) {
    const std::string bytes(count, byte);
    if (pwrite(file, bytes.data(), count, static_cast<off_t>(offset)) < 0) std::abort();
}

std::string get(int file, std::size_t offset, std::size_t count) {
    std::string bytes(count, '\0');
    const ssize_t size = pread(file, bytes.data(), count, static_cast<off_t>(offset));
    return bytes.substr(0, size < 0 ? 0 : static_cast<std::size_t>(size));
}

void require(bool condition, const char* problem) {
    if (condition) return;
    std::fprintf(stderr, "damaged: %s\n", problem);
    std::exit(3);
}

/// The first moments of a server belong to the set-up, which has no faults.
void await_faults() {
    constexpr useconds_t time_us = 100'000;
    usleep(time_us);
}

void verify_pages(int file) {
    const std::string block = get(file, page, 3 * page);
    require(block == std::string(3 * page, block.at(0)), "the block is torn");
}

/// Overwrites a block of several pages in place.
void update_pages(int file) {
    await_faults();
    put(file, page, 3 * page, 'b');
    fsync(file);
}

/// Writes a page and then the pointer to it, without a sync between them.
void serve_pointer(int file) {
    if (get(file, 0, 1) == "p") require(get(file, 2 * page, 1) == "n", "the pointer is ahead");
    await_faults();
    put(file, 2 * page, page, 'n');
    put(file, 0, 1, 'p');
    fsync(file);
}

/// Syncs its index, but not the new file that the index names.
void serve_segment(int file) {
    const std::string name = path + ".segment";
    if (get(file, 0, 1) == "s")
        return require(get(open_file(name), 0, record).size() == record, "the segment is short");
    await_faults();
    put(open_file(name, O_CREAT), 0, record, 'n');
    put(file, 0, 1, 's');
    fsync(file);
}

/// Truncates the file and writes it again.
void serve_rewrite(int file) {
    require(get(file, 0, record).size() == record, "the file is short");
    await_faults();
    for (const char byte : {'b', 'c'}) {
        const int fresh = open_file(path, O_TRUNC);
        put(fresh, 0, record, byte);
        fsync(fresh);
    }
}

/// Removes the file before it renames the new one.
void serve_replace(int file) {
    require(file >= 0, "the file is missing");
    await_faults();
    const std::string name = path + ".new";
    for (const char byte : {'b', 'c'}) {
        put(open_file(name, O_CREAT), 0, record, byte);
        unlink(path.c_str());
        std::rename(name.c_str(), path.c_str());
    }
}

}  // namespace

int main(int count, char** words) {
    if (count != 4) return 2;
    const std::string kind = words[1];
    path = words[3];
    if (std::string(words[2]) == "create") {
        const int file = open_file(path, O_CREAT);
        put(file, 0, kind == "rewrite" ? record : 4 * page, 'a');
        return fsync(file);
    }
    const int file = open_file(path);
    if (kind == "pages") {
        verify_pages(file);
        update_pages(file);
    }
    if (kind == "pointer") serve_pointer(file);
    if (kind == "segment") serve_segment(file);
    if (kind == "rewrite") serve_rewrite(file);
    if (kind == "replace") serve_replace(file);
    pause();
}
