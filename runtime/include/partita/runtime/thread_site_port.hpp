#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/ids.hpp>

/// The sites at which the threads of a program can stall. A program passes millions of them, so its
/// machine learns in advance which ones a trial needs, and reports only those.
namespace partita {

/// `call` includes the start of a thread, and `lock` is a call of a function such as
/// pthread_mutex_lock.
enum class place_kind : std::uint8_t { call, lock, atomic, access };
inline constexpr std::size_t place_kinds = 4;

/// Begins the place at which a thread has written a request or a reply to a TCP socket of its own
/// machine: `loopback SET`, `loopback "GET /orders"`.
inline constexpr std::string_view loopback_prefix = "loopback ";

/// What the faults at such a place do.
struct loopback_effect {
    duration stall{0};  ///< of the thread, after its write
    duration delay{0};
    /// The bytes that arrive before the others; 0 selects the middle.
    std::optional<std::uint64_t> split{};
    bool resets = false;
    /// Set by the machine. Tests rely on a token such as `PING` to arrive whole, and on localhost
    /// it does, so only a split that names its bytes acts on it.
    bool is_token = false;
};

/// One visit of a place, such as `munmap`, `return from futex`, `start` or `sell+0x1c`.
struct chosen_visit {
    std::string place;
    std::uint32_t thread = 0;   ///< its number, from 1; 0: the visits of all threads count
    std::uint64_t ordinal = 1;  ///< among the visits that are still to come
};

/// Which visits a machine reports in addition to those of the chosen places.
enum class survey_depth : std::uint8_t {
    none,
    calls,       ///< the first visits of every place that needs no breakpoint
    neighbours,  ///< of calls, and of instructions in the functions of the chosen places
    all,         ///< the first visits of every place
    offers,      ///< the same, and each may stall
};

struct thread_watch {
    std::vector<chosen_visit> choices;
    survey_depth depth = survey_depth::none;
    bool reads_loopback = false;  ///< the machine reports all visits of those places
};

struct thread_visit {
    std::string_view place;
    place_kind kind = place_kind::call;
    std::uint64_t group = 0;   ///< equal for the places of one library, package or namespace
    bool is_own_code = false;  ///< not in a library of the system or of the language
    std::uint32_t thread = 0;
    bool is_concurrent = false;  ///< the program has another thread that could use a stall
    bool is_last = false;        ///< later visits of the place are not reported
};

class thread_site_port {
   public:
    /// Returns nothing until the trial has sites. A machine asks until it gets an answer.
    [[nodiscard]] virtual std::optional<thread_watch> watch(node_id) = 0;
    /// Returns how long the thread stalls; usually 0.
    virtual duration visit(node_id, const thread_visit&) = 0;
    /// The same for a place on the loopback interface. Adds to the effect.
    virtual void visit_loopback(node_id, const thread_visit&, loopback_effect&) {}

   protected:
    ~thread_site_port() = default;
};

}  // namespace partita
