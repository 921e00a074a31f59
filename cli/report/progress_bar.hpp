#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include <partita/schedules/search.hpp>

#include <partita/text/number.hpp>

namespace partita::cli {

// Formats of progress output on standard error.
/// One line that is redrawn and finally erased. Terminals only.
inline constexpr const char* progress_line_form = "line";
/// One JSON object per line.
inline constexpr const char* progress_json_form = "json";
/// No output; the caller reports progress.
inline constexpr const char* progress_no_form = "none";

/// Shows progress at most five times per second. In a long search it also prints a line for each
/// completed number of deviations, or for programs every ten seconds, even without a terminal.
class progress_bar {
   public:
    using clock = std::chrono::steady_clock;

    explicit progress_bar(std::string_view form,
                          clock::duration patience = std::chrono::seconds(10));
    ~progress_bar();
    progress_bar(const progress_bar&) = delete;
    progress_bar& operator=(const progress_bar&) = delete;

    void show(const progress&);
    /// The search rests while a failure is shrunk. That has taken this many trials so far.
    void show_shrink(std::uint64_t trials);
    /// Prints lines that stay, unless the form is JSON or none. The result repeats them, so they
    /// wait until the command has run for `patience`, and are dropped if the shrink ends earlier.
    void announce(const std::string& text);
    /// Without a terminal, prints the time and this text, at most once in ten seconds.
    void log(const std::string& text);
    [[nodiscard]] double seconds() const;

   private:
    void show_completed(const progress&);
    void draw(const progress&);
    void announce_if_due();

    bool as_json_;
    bool as_line_;
    bool is_enabled_;
    clock::time_point begin_;
    clock::time_point due_;  ///< time of the next update
    clock::time_point announcement_due_;
    std::string announcement_;  ///< that waits
    progress last_{};           ///< of the search
    bool drawn_ = false;
    std::uint32_t lines_printed_ = 0;  ///< without a terminal
    std::uint32_t completed_ = 0;      ///< deviations
};

/// Rounds an estimate: `45 ms`, `12 s`, `3 min`, `7 h`, `20 days`.
[[nodiscard]] std::string rough_duration(double seconds);

}  // namespace partita::cli
