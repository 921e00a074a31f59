#include "go_names.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace partita::detail {

// The name of a user's module need not begin with a domain, so the library's are listed. A module
// that begins like one of them, such as `index/kv`, takes precedence.
bool is_of_go_library(std::string_view name, std::string_view project) {
    constexpr std::string_view roots =
        " archive bufio bytes cmp compress container context crypto database debug embed encoding "
        "errors expvar flag fmt go hash html image index internal io iter log maps math mime net "
        "os path plugin reflect regexp runtime slices sort strconv strings structs sync syscall "
        "testing text time type unicode unique vendor weak ";
    name = name.substr(0, name.find('['));
    if (name.find('.') == name.npos) return true;  // assembly of the runtime
    const std::size_t slash = name.find('/');
    const std::string root(name.substr(0, slash != name.npos ? slash : name.find_first_of(".:")));
    return root != project && roots.find(" " + root + " ") != roots.npos;
}

std::string_view go_project_in(std::string_view build_information) {
    constexpr std::string_view mark = "path\t";
    const std::size_t start = build_information.find(mark);
    if (start == std::string_view::npos) return {};
    std::string_view path = build_information.substr(start + mark.size());
    path = path.substr(0, path.find('\n'));
    const std::size_t slash = path.find('/');
    return path.substr(0, path.find('.') < slash ? path.find('/', slash + 1) : slash);
}

bool is_go_synchronisation(std::string_view name) {
    constexpr auto prefixes = std::to_array<std::string_view>(
        {"runtime.chansend", "runtime.chanrecv", "runtime.closechan", "runtime.selectgo",
         "runtime.selectnb", "runtime.newproc", "sync.", "sync/atomic.", "internal/sync."});
    return std::ranges::any_of(prefixes, [&](std::string_view it) { return name.starts_with(it); });
}

}  // namespace partita::detail
