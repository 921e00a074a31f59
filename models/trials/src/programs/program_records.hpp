#pragma once

#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/trial_resources.hpp>
#include <partita/sim/world.hpp>
#include <partita/trials/run.hpp>

namespace partita::detail {

/// Records for explanations what a trace lacks: the output of programs, and what crashes lose.
class program_records final : public output_observer {
   public:
    /// The world must outlive this.
    explicit program_records(const world& simulation) : world_(simulation) {}

    void on_line(node_id, std::string_view line, bool is_workload) override;
    /// Call when the faults have decided what survives of the operation.
    void on_unsynced(node_id, const disk_operation&);
    void move_into(trial_course&);

    output_observer* next = nullptr;  ///< also receives the lines

   private:
    const world& world_;
    trial_course records_;
    std::size_t bytes_ = 0;
};

}  // namespace partita::detail
