#pragma once

#include <map>
#include <string>
#include <string_view>

#include <engine/explaining/timeline.hpp>

namespace partita::engine {

/// The words of a violation that single out some requests, such as the id of an order.
class story_values {
   public:
    story_values(const timeline&, const outcome&);

    /// From 0, if the text has none of them, to 100 for one that is rare and looks like a name.
    [[nodiscard]] int weight_of(std::string_view text) const;

   private:
    std::map<std::string, int, std::less<>> weights_;
};

}  // namespace partita::engine
