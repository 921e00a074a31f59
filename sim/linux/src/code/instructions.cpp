// What all processors have in common. Each decodes its instructions in processor/.

#include "instructions.hpp"

#include <algorithm>
#include <list>
#include <map>

#include <partita/runtime/progress.hpp>

namespace partita::detail {
namespace {

struct decoded_file {
    const code_file* file = nullptr;
    std::optional<std::vector<instruction_site>> all{};
    std::map<std::uint64_t, std::vector<instruction_site>> by_function{};  ///< by their starts
};

decoded_file& decoded(const code_file& file) {
    static thread_local std::list<decoded_file> cache;
    const auto it = std::ranges::find(cache, &file, &decoded_file::file);
    return it != cache.end() ? *it : cache.emplace_back(decoded_file{&file});
}

}  // namespace

const std::vector<instruction_site>& sites_in(const code_file& file) {
    auto& all = decoded(file).all;
    if (all) return *all;
    std::vector<instruction_site>& sites = all.emplace();
    if (file.is_runtime_library()) return sites;
    for (const code_file::function& each : file.functions()) {
        count_progress();
        if (each.is_of_sanitizer) continue;
        std::ranges::move(sites_in(file, each), std::back_inserter(sites));
    }
    return sites;
}

std::span<const instruction_site> cached_sites_in(const code_file& file,
                                                  const code_file::function& owner) {
    if (owner.is_of_sanitizer || file.is_runtime_library()) return {};
    decoded_file& cache = decoded(file);
    if (!cache.all) {
        const auto [entry, is_new] = cache.by_function.try_emplace(owner.start);
        if (is_new) entry->second = sites_in(file, owner);
        return entry->second;
    }
    const auto first_from = [&](std::uint64_t offset) {
        return std::ranges::lower_bound(
            *cache.all, offset, {},
            [](const auto& it) -> std::uint64_t { return it.point.offset; });
    };
    const std::uint64_t begin = file.offset_of(owner.start).value();
    return {first_from(begin), first_from(begin + owner.end - owner.start)};
}

}  // namespace partita::detail
