partita_add_library(debug INTERNAL COLD PUBLIC partita::report partita::disks partita::processes)
