// Chooses the files and the instructions that get breakpoints for coverage.

#include <partita/processes/code_map.hpp>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>

#include <partita/runtime/progress.hpp>

#include "instructions.hpp"
#include "source_tables.hpp"

namespace partita::detail {
namespace {

using address_list = std::vector<std::uint64_t>;

/// Its blocks say nothing about the program that it runs, and some copy their own code. A user's
/// program may well be named `node`, so symbols decide where a runtime exports any.
bool is_interpreter(const code_file& file) {
    constexpr std::array<std::string_view, 9> symbols{
        "Py_Initialize", "JNI_CreateJavaVM", "napi_create_object",
        "ruby_init",     "perl_alloc",       "enif_alloc",
        "zend_execute",  "shell_execve",     "coreclr_initialize"};
    return file.name() == "dash" || file.name() == "java" ||
           std::ranges::any_of(symbols, [&](std::string_view it) { return file.defines(it); });
}

std::optional<code_omission> omission_of(const code_file& file, const std::filesystem::path& path,
                                         const coverage_options& options) {
    const std::string name = path.filename();
    const bool is_of_python = path.parent_path().filename() == "lib-dynload";
    if (file.is_runtime_library()) return code_omission::system_library;
    if (std::ranges::none_of(options.files, [&](const auto& it) { return name.starts_with(it); })) {
        if (is_interpreter(file)) return code_omission::interpreter;
        if ((file.is_of_system() || is_of_python) && name.find(".so") != name.npos)
            return code_omission::system_library;
        if (!options.files.empty()) return code_omission::unselected;
    }
    const bool is_unknown_go =
        !file.go_build_information().empty() && file.go().functions().empty();
    if (is_unknown_go || file.functions().empty()) return code_omission::unreadable;
    return std::nullopt;
}

bool is_library_function(const code_file::function& function) {
    constexpr std::array<std::string_view, 4> prefixes{
        "std::", "__gnu_cxx::", "__cxxabiv1::", "_cgo_"};
    return function.is_of_sanitizer || std::ranges::any_of(prefixes, [&](std::string_view it) {
               return function.name.starts_with(it);
           });
}

/// Adds the functions that have only a symbol, and returns the starts of those without even that.
address_list read_symbol_sources(const code_file& file, source_tables& tables) {
    address_list unnamed;
    for (const code_file::function& each : file.functions()) {
        if (tables.described.contains(each.start) || is_library_function(each)) continue;
        if (each.name.empty()) {
            unnamed.push_back(each.start);
            continue;
        }
        const std::string name = name_in_source(each.name);
        source_function& function = tables.functions[name];
        function.name = name;
        function.has_unknown_copies = true;
        function.ranges.push_back({each.start, each.end});
    }
    return unnamed;
}

void sort_addresses(address_list& addresses) {
    count_progress();
    std::ranges::sort(addresses);
    addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
}

/// A breakpoint anywhere else would change an instruction or data.
address_list instructions_among(address_list addresses, const control_flow& flow) {
    sort_addresses(addresses);
    address_list result;
    std::ranges::set_intersection(addresses, flow.instructions, std::back_inserter(result));
    return result;
}

/// Of the compiled functions that contain one of the ascending addresses.
control_flow flow_around(const code_file& file, const address_list& addresses) {
    control_flow flow;
    for (const code_file::function& each : file.functions()) {
        count_progress();
        const auto first = std::ranges::lower_bound(addresses, each.start);
        if (first != addresses.end() && *first < each.end) add_control_flow(file, each, flow);
    }
    std::ranges::sort(flow.calls, {}, &control_flow::call::target);
    return flow;
}

/// Leaves it out if none of its copies can be watched.
void add_source_function(source_function function, const code_file& file, const control_flow& flow,
                         code_map& map) {
    // An inlined copy of so little code may have no instruction, and then is in no table.
    constexpr std::uint64_t vanishing_bytes_max = 32;
    count_progress();
    const auto unwatched = std::erase_if(function.ranges, [&](const address_range& it) {
        return !std::ranges::binary_search(map.points, it.start);
    });
    std::uint64_t bytes = 0;
    for (const address_range& each : function.ranges) {
        bytes += each.end - each.start;
        function.callers.push_back(file.function_at(each.start)->start);
        const auto& calls = flow.calls;
        for (auto it = std::ranges::lower_bound(calls, each.start, {}, &control_flow::call::target);
             it != calls.end() && it->target == each.start; ++it)
            function.callers.push_back(it->caller);
    }
    if (unwatched != 0 || bytes <= vanishing_bytes_max) function.has_unknown_copies = true;
    if (bytes != 0) map.functions.push_back(std::move(function));
}

code_map map_of_file(const code_file& file, bool has_lines) {
    source_tables tables{has_lines};
    read_go_sources(file, tables);
    read_dwarf_sources(file, tables);
    address_list starts = read_symbol_sources(file, tables);
    for (const auto& [key, function] : tables.functions) {
        for (const address_range& each : function.ranges) starts.push_back(each.start);
    }
    sort_addresses(starts);
    const control_flow flow = flow_around(file, starts);
    code_map map;
    map.blocks = instructions_among(flow.blocks, flow);
    starts.insert(starts.end(), map.blocks.begin(), map.blocks.end());
    for (auto& [source, lines] : tables.lines) {
        for (const line_range& each : lines) starts.push_back(each.range.start);
        map.lines[source] = std::move(lines);
    }
    map.points = instructions_among(std::move(starts), flow);
    for (auto& [key, function] : tables.functions)
        add_source_function(std::move(function), file, flow, map);
    return map;
}

}  // namespace

std::string name_in_source(std::string name) {
    constexpr std::array<std::string_view, 8> suffixes{
        "~", ".cold", ".part.", ".isra.", ".constprop.", ".lto_priv.", ".llvm.", ".localalias"};
    for (const std::string_view each : suffixes)
        name.resize(std::min(name.find(each), name.size()));
    // Rust appends `::h` and a hash of the instance.
    constexpr std::size_t hash_bytes = 19;
    const std::size_t hash = name.rfind("::h");
    if (hash != name.npos && name.size() - hash == hash_bytes &&
        name.find_last_not_of("0123456789abcdef") == hash + 2)
        name.resize(hash);
    return name;
}

code_map map_code(const std::string& real_file, const coverage_options& options) {
    const std::filesystem::path path = real_file;
    std::error_code ignored;  // no file has the size that results
    const auto bytes = static_cast<std::int64_t>(std::filesystem::file_size(path, ignored));
    const code_file* const file = path.is_absolute() ? code_file::open(real_file, bytes) : nullptr;
    if (file == nullptr) return {code_omission::unreadable};
    if (const auto omission = omission_of(*file, path, options)) return {omission};
    return map_of_file(*file, options.has_lines);
}

}  // namespace partita::detail
