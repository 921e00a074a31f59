#pragma once

#include <functional>
#include <vector>

#include <partita/faults/fault_row.hpp>

namespace partita {

struct nemesis_environment;

/// The faults that have begun and not ended, and their effects on messages, disks and ports.
/// Crashes and pauses are in node_faults.
class active_faults {
   public:
    explicit active_faults(const nemesis_environment& environment) : environment_(environment) {}

    /// Oldest first.
    [[nodiscard]] const std::vector<read_fault>& all() const { return faults_; }
    [[nodiscard]] bool empty() const { return faults_.empty(); }
    /// Returns the newest fault if this step began it, otherwise null.
    [[nodiscard]] read_fault* newest_if(const fault_step&);

    void begin(const read_fault&);
    /// Ends the newest fault that `ending` names, if there is one.
    void end(const read_fault& ending);
    /// Ends all faults of a kind. Reports each error of the application's handlers.
    void end_all(fault_kind, const std::function<void(const error&)>& report);

    /// The combined effect on a message.
    [[nodiscard]] disposition effect_on(const passing&) const;
    void apply_to(node_id, disk_operation&) const;
    /// Applies the faults of its ports to a node that has just started.
    void apply_to(node&) const;
    /// Whether a partition blocks all messages from `from` to `to`.
    [[nodiscard]] bool is_cut(node_id from, node_id to) const;
    /// The kind_bit() of each fault so far that has changed a message or met a disk operation.
    [[nodiscard]] std::uint64_t acting_kinds() const { return acting_kinds_; }

   private:
    void set_ports(const read_fault&, bool enabled) const;
    void notify_change(fault_kind) const;

    const nemesis_environment& environment_;
    std::vector<read_fault> faults_;
    mutable std::uint64_t acting_kinds_ = 0;
};

/// The bit of a kind in a set of kinds.
[[nodiscard]] constexpr std::uint64_t kind_bit(fault_kind kind) {
    static_assert(fault_kinds_max <= 64);
    return std::uint64_t{1} << static_cast<unsigned>(kind);
}

/// Adds the effect of one more fault to `sum`.
void combine(disposition& sum, disposition&& change);

}  // namespace partita
