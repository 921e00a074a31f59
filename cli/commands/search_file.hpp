#pragma once

#include <string>

#include <engine/searching/exploration.hpp>

namespace partita::cli {

/// The file of `explore --continue`.
class search_file {
   public:
    /// Creates a missing file. Throws failure if it is unusable, or if such a search learns nothing
    /// that lasts.
    search_file(std::string path, const engine::subject&, const fault_plan&);

    [[nodiscard]] const search_memory& start() const { return start_; }
    /// One line: whether the file has earlier searches, and how far they have got.
    [[nodiscard]] std::string start_in_words() const;

    /// An error does not end the search. It is printed, and the next call tries again.
    void save(const engine::exploration&) const;

   private:
    std::string path_;
    std::string key_;
    search_memory start_;
};

}  // namespace partita::cli
