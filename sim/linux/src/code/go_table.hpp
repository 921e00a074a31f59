#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace partita::detail {

/// The section `.gopclntab` of a program of Go 1.18 or later, which even a stripped one has.
class go_table {
   public:
    struct function {
        std::uint64_t start = 0;
        std::uint64_t end = 0;
        std::string_view name;
        std::string_view details;  ///< begins with its `_func`
    };
    /// Instructions that have the same value in a table.
    struct run {
        std::uint64_t start = 0;
        std::uint64_t end = 0;
        std::int32_t value = 0;
    };
    struct inlined_call {
        std::string_view name;     ///< empty if the entry is invalid
        std::uint64_t caller = 0;  ///< an instruction that belongs to the calling function
    };

    go_table() = default;
    /// `address` is that of the section, and `text` that of `.text`. `data`: the writable segments.
    go_table(std::string_view section, std::uint64_t address,
             const std::vector<std::string_view>& data, std::uint64_t text);

    /// Empty for another version.
    [[nodiscard]] std::vector<function> functions() const;
    [[nodiscard]] std::vector<run> lines_of(const function&) const;
    /// The values are for file_name().
    [[nodiscard]] std::vector<run> files_of(const function&) const;
    [[nodiscard]] std::string_view file_name(const function&, std::int32_t index) const;
    /// The values are for call_at(), or negative for the function's own instructions.
    [[nodiscard]] std::vector<run> inlined_runs_of(const function&) const;
    /// Addresses of which one is that of the trees of inlined calls. Which one depends on the
    /// release of Go.
    [[nodiscard]] std::vector<std::uint64_t> possible_trees() const;
    [[nodiscard]] inlined_call call_at(const function&, std::string_view trees,
                                       std::int32_t index) const;

   private:
    [[nodiscard]] std::string_view part(std::uint64_t header_word) const;
    [[nodiscard]] std::vector<run> runs_at(const function&, std::uint64_t field) const;

    std::string_view section_;
    std::string_view module_;  // begins with `moduledata`; empty if only the loader fills that in
    std::uint64_t text_ = 0;
    bool is_before_1_20_ = false;
};

}  // namespace partita::detail
