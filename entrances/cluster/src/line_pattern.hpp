#pragma once

#include <regex.h>

#include <memory>
#include <string>
#include <string_view>

#include <partita/text/result.hpp>

namespace partita::detail {

/// An extended regular expression, as for `grep -E`. Cheap to copy.
class line_pattern {
   public:
    [[nodiscard]] static result<line_pattern> parse(const std::string& text);
    /// Looks at the first 4 KiB of the line, because some patterns take quadratic time.
    [[nodiscard]] bool matches(std::string_view line) const;
    /// As the user wrote it.
    [[nodiscard]] const std::string& text() const { return text_; }

   private:
    std::string text_;
    std::shared_ptr<regex_t> compiled_;
};

}  // namespace partita::detail
