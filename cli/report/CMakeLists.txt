partita_add_library(
    report INTERNAL COLD PRECOMPILED trials PUBLIC partita::replaying
    PRIVATE pugixml::pugixml)
