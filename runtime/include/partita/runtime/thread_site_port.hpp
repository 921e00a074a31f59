#pragma once

#include <array>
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

/// How a machine draws stalls while its program runs. Some visits of the watched places take a
/// drawn time, and the thread stalls if another one could run within that time. The visits of these
/// places are reported, as in a survey.
struct stall_odds {
    /// The value of a share or a chance that stands for all.
    static constexpr std::uint32_t whole = 1'024;
    static constexpr std::uint32_t doublings_max = 16;

    std::uint64_t seed = 0;
    /// Of the places of each place_kind, the part that is watched. The start of a thread always is.
    std::array<std::uint32_t, place_kinds> shares{};
    /// Instructions are watched in the functions of these places, and in this much of the program's
    /// own code.
    std::vector<std::string> functions{};
    std::uint32_t own_kibibytes = 0;
    /// Nothing is drawn before this visit. Its thread is 0.
    std::optional<chosen_visit> first_visit{};

    /// That a visit takes any time. It may exceed `whole`, for `favours_first_visits`.
    std::uint32_t chance = whole;
    bool favours_first_visits = false;  ///< the nth visit of a place has an nth of the chance
    /// Such a visit takes up to twice this, before its doublings.
    duration unit{0};
    std::uint32_t thread_doublings = 0;  ///< each thread has up to this many, throughout the trial
    std::uint32_t doubling_chance = 0;   ///< of each further one, for a single visit
    /// A thread also stalls while all others wait, because a timer or a request may wake one.
    bool is_eager = false;
    bool names_threads = false;  ///< the sites count the visits of one thread

    duration length_min{0};
    duration length_max{0};
    duration delay_max{0};  ///< of all stalls together
    std::uint32_t stalls_max = 0;
};

struct thread_watch {
    std::vector<chosen_visit> choices;
    survey_depth depth = survey_depth::none;
    bool reads_loopback = false;  ///< the machine reports all visits of those places
    std::optional<stall_odds> odds{};
};

struct thread_visit {
    std::string_view place;
    place_kind kind = place_kind::call;
    std::uint64_t group = 0;   ///< equal for the places of one library, package or namespace
    bool is_own_code = false;  ///< not in a library of the system or of the language
    std::uint32_t thread = 0;
    bool is_concurrent = false;  ///< the program has another thread that could use a stall
    bool is_last = false;        ///< later visits of the place are not reported
    duration drawn_stall{0};     ///< that the machine proposes; the port may refuse it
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
