partita_add_library(disks INTERNAL COLD PRECOMPILED trials PUBLIC partita::wording)
