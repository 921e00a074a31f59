#pragma once

#include <chrono>
#include <limits>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/schedules/site.hpp>
#include <partita/text/number.hpp>

namespace partita {

/// Which application a schedule is for, and with which parameters: `app lampson-2pc nodes=4`. A
/// parameter that is absent has the application's default.
struct application_reference {
    std::string name;
    std::map<std::string, std::string> parameters;
    bool operator==(const application_reference&) const = default;
};

/// An argument of a command has the wrong form: bad input, not a violation.
class bad_argument : public std::invalid_argument {
   public:
    using std::invalid_argument::invalid_argument;
    std::string word;  ///< the argument, if known
};

/// A step of the workload that the application declares: `n1 write x 1`, `join n1 n2`. `node` is
/// empty for a command of the whole cluster.
struct command {
    std::string node;
    std::string name;
    std::vector<std::string> arguments;
    /// The next step does not wait for its response: `n1 write x 1 &`.
    bool background = false;
    bool operator==(const command&) const = default;

    // These read the argument with that index, from 0, or throw bad_argument.

    /// An integer or a floating-point number in decimal digits.
    template <typename Number = std::int64_t>
    [[nodiscard]] Number number(
        std::size_t index,
        std::type_identity_t<Number> minimum = std::numeric_limits<Number>::lowest(),
        std::type_identity_t<Number> maximum = std::numeric_limits<Number>::max()) const {
        if (const auto value = parse_number<Number>(word(index), minimum, maximum)) return *value;
        if constexpr (std::is_integral_v<Number>) {
            refuse(index, "a whole number from " + std::to_string(minimum) + " to " +
                              std::to_string(maximum));
        } else {
            refuse(index, "a number such as 12.5" +
                              (minimum > std::numeric_limits<Number>::lowest()
                                   ? ", at least " + std::to_string(minimum)
                                   : "") +
                              (maximum < std::numeric_limits<Number>::max()
                                   ? ", at most " + std::to_string(maximum)
                                   : ""));
        }
    }
    /// `1.5s`, `20ms`.
    [[nodiscard]] std::chrono::nanoseconds duration(std::size_t index) const;
    [[nodiscard]] const std::string& choice(std::size_t index,
                                            const std::vector<std::string>& choices) const;
    [[nodiscard]] const std::string& word(std::size_t index) const;
    /// For forms of your own: `refuse(0, "an account such as a-17")`.
    [[noreturn]] void refuse(std::size_t index, const std::string& expectation) const;
};

/// A fault begun or ended between two commands: `fault partition { n1 } { n2 n3 }`,
/// `fault resolve_all`. Each brace is a separate argument. faults/ interprets the words.
struct fault_step {
    std::string name;
    std::vector<std::string> arguments;
    bool operator==(const fault_step&) const = default;
};

/// Virtual time that passes between two steps: `wait 2s`. Never negative.
struct wait_step {
    std::chrono::nanoseconds duration{0};
    bool operator==(const wait_step&) const = default;
};

/// Every command in the background must have responded before the next step: `await`.
struct await_step {
    bool operator==(const await_step&) const = default;
};

/// Checks a property of the application against the run so far: `check linearizable`.
struct check_step {
    std::string property;
    bool operator==(const check_step&) const = default;
};

using step = std::variant<command, fault_step, wait_step, await_step, check_step>;

/// An answer other than the undisturbed one at one site: `omit n1 -> n2 commit #1`,
/// `delay n1 -> n2 commit #1 by 3s`. faults/ interprets the action and its arguments.
struct deviation {
    std::string action;
    site_label site;
    std::vector<std::string> arguments;
    bool operator==(const deviation&) const = default;
    auto operator<=>(const deviation&) const = default;
};

/// The input of a trial apart from the application: the workload and the deviations from the
/// undisturbed run. Plain data, independent of the network. Equal schedules give the same trial in
/// every process and build.
struct schedule {
    application_reference application;
    std::vector<step> steps;
    std::vector<deviation> deviations;
    bool operator==(const schedule&) const = default;
};

/// The version of the text and JSON forms that this build writes, and the newest it reads.
inline constexpr int schedule_version = 1;

/// Sorts the deviations by site and action and drops exact repetitions: the form that is stored and
/// digested, so that the order in which a search met the sites does not matter.
[[nodiscard]] schedule canonical(schedule);

/// With this parameter, a machine draws stalls while its program runs; see drawn_stalls.hpp.
inline constexpr std::string_view drawn_stalls_parameter = "drawn-stalls";
[[nodiscard]] bool draws_stalls(const schedule&);

/// Returns the number of deviations and fault steps. Drawn stalls count as one.
[[nodiscard]] std::size_t fault_count(const schedule&);

}  // namespace partita
