#include <partita/corpus/search_store.hpp>

#include "memory_rows.hpp"
#include "opening.hpp"

namespace partita {

result<search_memories> read_search_memories(const std::filesystem::path& path) {
    using namespace detail::store;
    const result<database> file = open_corpus_file({.path = path});
    if (!file && file.error().code == error_code::not_found) return search_memories{};
    if (!file) return tl::unexpected(file.error());
    return detail::as_result([&] {
        const transaction snapshot(*file, lock_mode::deferred);
        return read_memories(*file);
    });
}

result<void> add_search_memories(const std::filesystem::path& path, const search_memories& added) {
    using namespace detail::store;
    constexpr std::chrono::minutes wait_for_other_searches{1};
    return detail::as_result([&] {
        const database file = detail::value_or_throw(open_corpus_file(
            {.path = path, .write = true, .busy_timeout = wait_for_other_searches}));
        const transaction change(file, lock_mode::immediate);
        search_memories all = read_memories(file);
        merge(all, added);
        for (auto& [system, memory] : all) memory.drop_spent();
        write_memories(file, all);
        change.commit();
    });
}

}  // namespace partita
