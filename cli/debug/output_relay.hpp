#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/processes/process_actor.hpp>

namespace partita::cli {

/// Passes what programs print to the user's streams, at once or on request. It also works in
/// a worker, whose standard output is not the user's.
class output_relay {
   public:
    struct options {
        bool is_live = false;
        bool only_to_errors = false;  ///< leaves standard output to a report
    };
    explicit output_relay(options);
    output_relay(const output_relay&) = delete;
    output_relay& operator=(const output_relay&) = delete;
    ~output_relay();

    /// Each line begins with `prefix`.
    void add(const std::string& prefix, output_stream, std::string_view bytes);
    /// The trial has begun again. What it prints as before is not shown twice.
    void restart();
    /// Shows the output that has been held back.
    void release();
    /// Ends incomplete lines, so that a report can follow.
    void end_lines();

   private:
    using source = std::pair<std::string, output_stream>;
    struct piece {
        source origin;
        std::string bytes;
    };
    struct sink {
        int descriptor = -1;
        std::optional<source> open_line{};
    };

    void show(const source&, std::string_view bytes);
    void write(const source&, std::string_view bytes);
    void notify(const std::string& line);
    [[nodiscard]] sink& sink_of(output_stream);

    options options_;
    std::array<sink, 2> sinks_;                 // by output_stream
    std::map<source, std::string> incomplete_;  // what cannot be shown yet
    std::vector<std::uint64_t> shown_;          // if live: the hash of each piece
    std::size_t position_ = 0;                  // in shown_, of the present attempt
    std::deque<piece> held_;                    // unless live
    std::size_t held_bytes_ = 0;
    bool has_dropped_ = false;
};

}  // namespace partita::cli
