partita_add_library(
    report INTERNAL COLD PRECOMPILED trials PUBLIC partita::trials partita::corpus
    PRIVATE pugixml::pugixml)
