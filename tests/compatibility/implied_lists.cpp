// Up to release 0.5, these headers included the lists of faults and excuses.
#include <partita/faults/plan.hpp>
#include <partita/schedules/trial.hpp>

static_assert(partita::fault_kinds > static_cast<std::size_t>(partita::fault_kind::hang));
static_assert(partita::excuse::disk_exit != partita::excuse::baseline);

// And this one included the nemesis.
#include <partita/trials/run.hpp>

static_assert(sizeof(partita::nemesis) > sizeof(partita::program_faults));
