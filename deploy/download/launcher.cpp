// bin/partita of the download. It starts the program with the download's own dynamic loader, and
// so with its own C library. An executable can name its loader only by an absolute path, which is
// unknown until the download is unpacked. This launcher is therefore static, and finds the path.

#include <sys/auxv.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace {

constexpr int bad_input = 2;

/// A link to the loader. Linux names a process after the file that it executes.
constexpr const char* loader_name = "partita";
constexpr const char* program_name = "program";

[[noreturn]] void refuse(const char* path) {
    std::fprintf(stderr,
                 "partita: %s: %s; keep the download's folder whole, and link to its bin/partita\n",
                 path, std::strerror(errno));
    std::exit(bad_input);
}

/// Writes the path of a file in the download's lib/partita.
void find_file(const char* launcher, const char* name, char (&path)[PATH_MAX]) {
    const auto folder_size = static_cast<int>(std::strrchr(launcher, '/') - launcher);
    const int size =
        std::snprintf(path, sizeof path, "%.*s/../lib/partita/%s", folder_size, launcher, name);
    errno = ENAMETOOLONG;
    if (size >= PATH_MAX || ::access(path, R_OK) != 0) refuse(path);
}

}  // namespace

int main(int argc, char** argv) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): this entry is an address
    const auto* executed = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
    char launcher[PATH_MAX];
    if (::realpath("/proc/self/exe", launcher) == nullptr &&
        ::realpath(executed, launcher) == nullptr)
        refuse(executed);
    char loader[PATH_MAX];
    char program[PATH_MAX];
    find_file(launcher, loader_name, loader);
    find_file(launcher, program_name, program);

    char option[] = "--argv0";
    char* const first[] = {loader, option, argc > 0 ? argv[0] : launcher, program};
    const std::size_t first_count = sizeof first / sizeof first[0];
    const auto other_count = static_cast<std::size_t>(argc > 0 ? argc - 1 : 0);
    // One more element ends the list with null.
    auto** arguments =
        static_cast<char**>(std::calloc(first_count + other_count + 1, sizeof(char*)));
    if (arguments == nullptr) refuse(loader);
    std::memcpy(arguments, first, sizeof first);
    std::memcpy(arguments + first_count, argv + 1, other_count * sizeof(char*));
    ::execv(loader, arguments);
    refuse(loader);
}
