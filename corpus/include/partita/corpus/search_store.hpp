#pragma once

#include <filesystem>

#include <partita/schedules/search_memory.hpp>
#include <partita/text/result.hpp>

/// A file from which searches continue. It is a corpus (see corpus.hpp) with further tables, so one
/// file can also have counterexamples, or the results of a campaign.
namespace partita {

/// A missing file has learned nothing. An error names the file.
[[nodiscard]] result<search_memories> read_search_memories(const std::filesystem::path&);

/// Merges them into the file in one transaction, so searches may share it. Creates a missing file.
[[nodiscard]] result<void> add_search_memories(const std::filesystem::path&,
                                               const search_memories&);

}  // namespace partita
