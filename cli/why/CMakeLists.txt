partita_add_library(
    why INTERNAL COLD PRECOMPILED trials PUBLIC partita::options partita::explaining)

include(PartitaPage)
partita_inline_page(partita_why why)
