#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/schedules/schedule.hpp>
#include <partita/text/result.hpp>

/// An *excuse* is a rule by which Partita disregards something that would be a failure, or helps
/// the system. Such a rule acts only after a grant(), so that the result names it. A skipped check
/// is recorded in the same way. See docs/programs/excuses.md.
namespace partita {

/// Only code that names an excuse needs their list, which is in excuses.hpp, so a new excuse does
/// not compile the rest again.
enum class excuse : std::uint8_t;

/// Every application has this parameter. Its value is `none`, or the names of the excuses that
/// must not apply, separated by commas.
inline constexpr std::string_view no_excuse_parameter = "no-excuse";

struct excuse_row {
    excuse id;
    std::string_view name;
    std::string_view sentence;  ///< `{}` stands for its subjects
    /// The option that turns it off, if that is not no_excuse_parameter.
    std::string_view own_option;
};

[[nodiscard]] std::span<const excuse_row> excuse_table();
[[nodiscard]] const excuse_row& excuse_row_of(excuse);
[[nodiscard]] std::string_view to_text(excuse);
[[nodiscard]] result<excuse> parse_excuse(std::string_view name);

/// `--set disk-exits=fail`.
[[nodiscard]] std::string option_against(excuse);

/// The excuses that the user has turned off.
class refused_excuses {
   public:
    /// Reads a value of no_excuse_parameter.
    [[nodiscard]] static result<refused_excuses> parse(std::string_view value);
    /// Requires: the parameter is valid if it is set.
    [[nodiscard]] static refused_excuses in(const application_reference&);

    [[nodiscard]] bool contains(excuse id) const { return (bits_ & bit_of(id)) != 0; }
    void add(excuse id) { bits_ |= bit_of(id); }

   private:
    [[nodiscard]] static std::uint64_t bit_of(excuse id) {
        return std::uint64_t{1} << static_cast<unsigned>(id);
    }

    std::uint64_t bits_ = 0;
};

struct granted_excuse {
    excuse id{};
    std::string subject{};  ///< such as the name of a machine; empty if the sentence has none
    bool operator==(const granted_excuse&) const = default;
};

/// The excuses of one trial.
class excuse_log {
   public:
    explicit excuse_log(refused_excuses refused = {}) : refused_(refused) {}

    /// Returns whether the rule may act, and if so records that it has.
    bool grant(excuse, std::string_view subject = {});

    [[nodiscard]] bool refuses(excuse id) const { return refused_.contains(id); }
    /// Forgets the grants of an excuse that has lost its experiment, and refuses it from now on.
    void withdraw(excuse);

    [[nodiscard]] const std::vector<granted_excuse>& granted() const { return granted_; }
    /// Each once, in the order of their first grants.
    [[nodiscard]] std::vector<granted_excuse> take() { return std::exchange(granted_, {}); }

   private:
    refused_excuses refused_;
    std::vector<granted_excuse> granted_;
};

/// The trials to which one excuse has applied.
struct excused_trials {
    excuse id{};
    std::vector<std::string> subjects{};  ///< sorted; only the first few
    std::uint64_t trials = 0;
    schedule example{};  ///< the first of them
    bool operator==(const excused_trials&) const = default;
};

/// `db exited or aborted after a disk error`.
[[nodiscard]] std::string sentence_of(const excused_trials&);

/// The excuses of a search, a replay or a campaign.
struct excuse_counts {
    std::vector<excused_trials> entries{};  ///< in the order of the table

    /// Counts one trial, whose own log has granted these.
    void add_trial(std::span<const granted_excuse>, const schedule&);

    /// For a rule about a whole trial. Returns whether it may act, which the parameters of the
    /// schedule decide, and if so counts the trial.
    bool grant(excuse, const schedule&, std::uint64_t trials = 1);

    void add(const excused_trials&);
    void add(const excuse_counts&);

    /// 0 if it has not applied.
    [[nodiscard]] std::uint64_t trials_of(excuse) const;

    bool operator==(const excuse_counts&) const = default;
};

}  // namespace partita

// Programs of users get the list with any header that has the type.
#ifndef PARTITA_EXPLICIT_INCLUDES
#include <partita/schedules/excuses.hpp>
#endif
