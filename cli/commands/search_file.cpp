#include "search_file.hpp"

#include <algorithm>
#include <utility>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/searching/continuing.hpp>
#include <partita/corpus/search_store.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {

search_file::search_file(std::string path, const subject& target, const fault_plan& plan)
    : path_(std::move(path)), key_(memory_key(target, plan)) {
    start_ = value_or_throw(read_search_memories(path_))[key_];
    if (const auto status = add_search_memories(path_, {}); !status)
        throw failure(status.error().message);
}

std::string search_file::start_in_words() const {
    if (start_.trials == 0)
        return escaped(path_) +
               " has no earlier search with this target, these settings and these faults\n";
    const auto points =
        std::ranges::count_if(start_.tried_points, [](const auto& it) { return it.second != 0; });
    return "continuing earlier searches, which have tried " +
           counted(static_cast<std::uint64_t>(points), "fault point") + "\n";
}

void search_file::save(const exploration& result) const {
    if (!result.outcome.memory || result.leak) return;
    const auto status = add_search_memories(path_, {{key_, *result.outcome.memory}});
    if (!status) complain("what the search has learned is not stored: " + status.error().message);
}

}  // namespace partita::cli
