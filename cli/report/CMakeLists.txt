partita_add_library(
    report INTERNAL COLD PRECOMPILED trials PUBLIC partita::searching
    PRIVATE pugixml::pugixml)
