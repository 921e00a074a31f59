#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include <partita/faults/fault_row.hpp>

#include "measured_trial.hpp"

namespace partita::detail {

/// The faults of a schedule for programs, by their time from the first step. A new fault must not
/// begin before an earlier one, whose site it could move.
class timed_faults {
   public:
    /// The faults of a trial whose steps are waits, faults and starts of clients, apart from its
    /// undisturbed ones. Leaves out the faults that begin after `until`, or after a step whose
    /// length is not known. A fault with a length is shortened, so that it ends by `latest_end`.
    /// Requires: `until` precedes `latest_end`, if that is given.
    timed_faults(const application&, const measured_trial&, duration until = duration::max(),
                 duration latest_end = duration::max());

    /// `length`: nullopt if the fault outlasts the workload; it ends with the steps.
    void add_step(duration time, const fault_step&, std::optional<duration> length);
    /// `time` is that of its site, and `length` how long its effect lasts.
    void add_deviation(duration time, deviation, std::optional<duration> length);
    /// With the length that its words give.
    void add_deviation(duration time, deviation);
    /// A step or a deviation, with its details.
    void add(placed_fault);
    /// For a line that only changes the effect of another.
    void add_detail(deviation line) { deviations_.push_back(std::move(line)); }

    /// Adds a step that is no fault. It follows those that have the same time.
    void add_work(duration time, step line) { steps_.emplace(time, std::move(line)); }
    /// Removes the calls of a generated workload after this time, and returns all other steps.
    std::vector<step> drop_calls_after(duration time);
    /// The times at which a fault begins or ends, in no order.
    [[nodiscard]] std::vector<duration> changes() const;

    /// Spreads the starts of clients that follow the latest fault's beginning evenly over this
    /// time, in their order. Requires: that beginning precedes `begin`, and `begin` <= `end`.
    void move_launches(duration begin, duration end);
    /// Removes those starts, and returns them.
    std::vector<step> take_late_launches();
    /// Of the starts that follow the end of all faults by more than `margin`, keeps only the first
    /// few and the last, which may be a check.
    void drop_idle_launches(duration margin);
    /// Adds a step that follows all those with a time.
    void add_last(step line) { tail_.push_back(std::move(line)); }

    [[nodiscard]] duration last_begin() const { return last_begin_; }
    [[nodiscard]] duration last_end() const { return last_end_; }
    /// When the node has last started again by that time, after it was ended or crashed.
    [[nodiscard]] std::optional<duration> last_restart(node_id, duration time) const;
    /// How many faults have begun by that time: of that kind, or of any.
    [[nodiscard]] std::size_t count_until(duration time, std::optional<fault_kind> = {}) const;
    [[nodiscard]] std::set<node_id> ever_faulty() const;
    [[nodiscard]] std::set<node_id> faulty_at(duration time) const;
    /// Those, and the nodes that may refuse work because they have not restarted since a disk
    /// error. A node that an operator changes is one of them at all times: nothing shows when that
    /// ends, and an earlier fault may last until it begins.
    [[nodiscard]] std::set<node_id> unreliable_at(duration time) const;
    [[nodiscard]] std::size_t size() const { return faults_.size(); }

    /// The steps last until all faults have ended.
    [[nodiscard]] schedule to_schedule() const;

   private:
    struct timed_fault {
        fault_kind kind;
        duration begin{0};
        duration end{0};
        std::vector<node_id> faulty;
    };

    void note(fault_kind, duration time, std::optional<duration> length, std::vector<node_id>);

    const application* application_;
    application_reference reference_;
    duration work_end_;
    std::multimap<duration, step> steps_;
    std::vector<deviation> deviations_;
    std::vector<timed_fault> faults_;
    std::vector<step> tail_;
    std::set<node_id> changed_;  // by an operator
    duration last_begin_{0};
    duration last_end_{0};
};

}  // namespace partita::detail
