partita_add_library(
    report INTERNAL COLD PRECOMPILED trials PUBLIC partita::simulation partita::corpus
    PRIVATE pugixml::pugixml)

# Of the copies of an inline function or template, a linker keeps the first. Those of the COLD
# libraries would slow trials down, so a program that links this one links the hot ones first.
set_property(
    TARGET partita_report PROPERTY INTERFACE_LINK_LIBRARIES_DIRECT
    partita::runner partita::nemesis partita::world partita::actors partita::schedules
    partita::messages partita::text)
