#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/checkers/client_history.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/trials/run.hpp>

/// A trace in the form that all explanations use: one sentence per event, and its place in a
/// space-time diagram. Events have their numbers in the trace, from 1; 0 means none.
namespace partita::engine {

/// A vertical line of the diagram: a node, or the clients of the node in the next column.
struct timeline_column {
    std::string name;
    bool client = false;
};
PARTITA_MESSAGE(timeline_column, name, client)

struct timeline_event {
    std::size_t number = 0;
    event_kind kind = event_kind::note;
    time_point at{};
    std::size_t cause = 0;
    /// Of its node; for a lost message, of the destination. Meaningless for the kind `fault`.
    std::size_t column = 0;
    std::string text{};     ///< `n2 receives from n1`
    std::string content{};  ///< `commit{id: 1}`
    /// For prose: the event with subject and verb, if sentence() lacks them or repeats itself.
    std::string clause{};
    std::string site{};  ///< of a disk operation whose clause does not name it
    /// The arrow that ends here, if any: `message`, `late`, `copy`, `altered`, `lost` or `call`.
    std::string_view arrow{};
    std::size_t origin = 0;                ///< the event at which the arrow begins
    std::size_t from = 0;                  ///< column
    std::size_t to = 0;                    ///< column
    bool fault = false;                    ///< a fault, or its effect
    bool minor = false;                    ///< hidden by default
    bool named = false;                    ///< the checker refers to it
    bool past = false;                     ///< in the causal past of the violation
    bool affects_program = false;          ///< a fault whose effect has no event of its own
    bool restarts_at_once = false;         ///< a crash that the clause of its restart includes
    std::string reason{};                  ///< see trace::reason()
    std::optional<std::size_t> subject{};  ///< the column of the node that a fault affects
    std::string request{};                 ///< the name of what a packet carries
    std::uint32_t connection = 0;          ///< of a packet, in the order of opening from 1; 0: none
    bool is_reset = false;
    bool is_reply = false;
    bool is_heartbeat = false;  ///< one of many packets like it between two servers
    bool compared = false;      ///< a note of another node, of the same type as a named one

    [[nodiscard]] std::string sentence() const {
        return content.empty() ? text : text + " " + content;
    }
};
PARTITA_PARTIAL_MESSAGE(timeline_event, number, kind, at, cause, column, text, content, arrow,
                        origin, from, to, fault, minor, named, past, connection)

/// A range of events in which a node is `down` or `paused`, or has a `partition` on its right.
struct timeline_span {
    std::string_view kind;
    std::size_t column = 0;
    std::size_t first = 0;
    std::size_t last = 0;
};
PARTITA_MESSAGE(timeline_span, kind, column, first, last)

struct operation_events {
    std::size_t invocation = 0;
    std::size_t response = 0;
};

/// A line that a program has printed, apart from a history.
struct timeline_line {
    std::size_t events_before = 0;
    time_point at{};
    std::size_t column = 0;
    std::string text{};
};

struct timeline {
    std::vector<timeline_column> columns;
    std::size_t active_columns = 0;  ///< the rest are outside nodes that only start their actors
    std::vector<timeline_event> events;
    std::vector<timeline_span> spans;
    /// The event of each operation::invoked_position and responded_position.
    std::vector<std::size_t> positions{0};
    /// The commands, or the history that client programs print.
    client_history operations;
    std::vector<operation_events> operation_ends;  ///< by operation
    std::vector<timeline_line> lines;
    std::size_t first_client = 0;  ///< the column; those before it can fail
    bool hides_details = false;    ///< see system_wording

    [[nodiscard]] timeline_event& operator[](std::size_t number) { return events.at(number - 1); }
    [[nodiscard]] const timeline_event& operator[](std::size_t number) const {
        return events.at(number - 1);
    }
};

/// Requires: a full trace. All texts of the result are legible().
[[nodiscard]] timeline timeline_of(const application&, const schedule&, const outcome&);

/// The indices of the operations that the violation cites, in its order, and their edges.
[[nodiscard]] citation cited_operations(const timeline&, const outcome&);

/// The operation without its outcome: `n1 write x 1`.
[[nodiscard]] std::string request_text(client_operation);

/// Shortens UTF-8 text to at most `bytes_max` bytes, the last three of which are dots.
[[nodiscard]] std::string clipped(std::string, std::size_t bytes_max);
/// Returns the event's clause if it has one, otherwise its sentence, shortened.
[[nodiscard]] std::string in_prose(const timeline_event&, std::size_t bytes_max);
/// Shortens the event's sentence. Drops field names, the innermost first, before it drops values.
[[nodiscard]] std::string abridged(const timeline_event&, std::size_t bytes_max);

}  // namespace partita::engine
