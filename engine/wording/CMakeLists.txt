# Values as text and as JSON.
partita_add_library(wording INTERNAL COLD PRECOMPILED trials PUBLIC partita::isolation)

# Of the copies of an inline function or template, a linker keeps the first. Those of the COLD
# libraries would slow trials down, so a program that links this one links the hot ones first.
set_property(
    TARGET partita_wording PROPERTY INTERFACE_LINK_LIBRARIES_DIRECT
    partita::runner partita::nemesis partita::world partita::actors partita::schedules
    partita::messages partita::text)
