partita_add_library(nemesis PUBLIC partita::actors partita::schedules rapidcheck)
partita_add_bundle(faults nemesis runtime)
