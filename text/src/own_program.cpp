#include <partita/text/own_program.hpp>

#include <link.h>
#include <sys/auxv.h>

#include <algorithm>
#include <span>
#include <system_error>

namespace partita {
namespace {

/// Reads an entry of the auxiliary vector that is an address.
template <typename Value>
const Value* auxiliary_pointer(unsigned long type) {
    return reinterpret_cast<const Value*>(::getauxval(type));  // NOLINT(performance-no-int-to-ptr)
}

/// True if this program needs a dynamic loader, and Linux has not loaded one for it.
bool is_started_by_loader() {
    const std::span headers(auxiliary_pointer<ElfW(Phdr)>(AT_PHDR), ::getauxval(AT_PHNUM));
    const bool needs_loader =
        std::ranges::any_of(headers, [](const auto& it) { return it.p_type == PT_INTERP; });
    return needs_loader && ::getauxval(AT_BASE) == 0;
}

}  // namespace

std::vector<std::string> own_program::command() const {
    if (!is_started_by_loader) return {name};
    return {std::filesystem::read_symlink("/proc/self/exe"), name};
}

own_program find_own_program() {
    if (is_started_by_loader()) {
        // The loader replaces this entry with its operand, which the launcher makes absolute.
        const char* const path = auxiliary_pointer<char>(AT_EXECFN);
        return {.file = path, .name = path, .is_started_by_loader = true};
    }
    constexpr const char* link = "/proc/self/exe";
    std::error_code ignored;
    return {.file = link, .name = std::filesystem::read_symlink(link, ignored)};
}

}  // namespace partita
