partita_add_library(checkers WARM PUBLIC partita::text partita::schedules)
