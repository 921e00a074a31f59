#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records.hpp"
#include "time_names.hpp"

namespace partita::detail {

/// Follows the name of an entry in an error.
inline constexpr std::string_view unordered_time =
    " looks like a time and is not in the order of the lines: use --line-order to ignore it, or "
    "name it \"time\" if it is the real time";

/// The value of a number or a date.
[[nodiscard]] std::optional<long double> time_in(const history_value&);

/// Reads the times in the records of one file, and makes sure that no order in real time is lost:
/// where an entry that looks like a time is left unread and matters, the file is refused. Functions
/// throw history_error.
class record_times {
   public:
    /// Turns to the next record, and replaces the names of its entries with their plain_name.
    void begin(history_record&);
    /// The name of an entry of the current record as the file has it.
    [[nodiscard]] const std::string& spelling(std::size_t index) const { return spellings_[index]; }
    /// Whether its name is that of a timeout or a similar setting.
    [[nodiscard]] bool is_setting(std::size_t index) const { return names_[index].is_setting; }

    /// The index of the entry that has the role, unless there is none or it is ambiguous.
    [[nodiscard]] std::optional<std::size_t> find(time_role) const;
    /// Removes that entry and returns its time; times with units are converted to one unit.
    [[nodiscard]] std::optional<long double> take(time_role);
    /// Like take, for an invocation or a response, whose own role is `start` or `end`. A time in an
    /// unknown notation stays in the record, as does one that may be a version; see watch_order.
    [[nodiscard]] std::optional<long double> take_of_event(time_role own_role, bool has_index);

    /// The entries of the current record that look like times and have not been taken, as
    /// `"a", "b"`. Empty if there are none.
    [[nodiscard]] std::string unread() const;
    /// Call for each event that has no time. Its line decides its order, which is right only while
    /// the unread times of such events ascend.
    void watch_order(bool is_invocation);
    /// Call after the last record. Returns notes on the times that were left unread.
    [[nodiscard]] std::vector<std::string> finish() const;

   private:
    struct unread_clock {
        history_value latest;
        bool orders_events = false;  ///< invocations have it too, unlike the time of a commit
        std::optional<history_error> descent;
    };

    [[nodiscard]] long double take_at(std::size_t index);
    /// Many protocols call the version of a value `ts`. Sorting by that would hide stale reads.
    /// Requires: the entry holds a time.
    [[nodiscard]] bool may_be_version(std::size_t index, bool has_index) const;

    history_record* record_ = nullptr;
    std::vector<std::string> spellings_;
    std::vector<time_name> names_;
    std::map<std::string, time_name> known_names_;  // a cache, by spelling
    std::map<std::string, unread_clock> unread_clocks_;
    std::string without_unit_;  // the name of a time that was taken and has no unit
    std::string with_unit_;     // likewise, with a unit other than nanoseconds
};

/// Finds a record that lacks its start or end although it may have it under an unknown name. An
/// unread entry that complete records have too is something else.
class missing_times {
   public:
    /// The arguments are results of record_times::unread().
    void add_complete(std::string unread);
    void add_incomplete(std::string unread, const history_error&);
    /// Call after the last record. Throws history_error.
    void finish() const;

   private:
    std::set<std::string> complete_;
    std::map<std::string, history_error> incomplete_;  // the first of each
};

}  // namespace partita::detail
