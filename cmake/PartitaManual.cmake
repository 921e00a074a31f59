# A script: writes the completion scripts and the manual page of ${program} into ${share}.

# partita_manual_section(WORD...) appends the help of that sub-command, and of those below it.
function(partita_manual_section)
    execute_process(COMMAND ${program} ${ARGV} --help OUTPUT_VARIABLE help
                    COMMAND_ERROR_IS_FATAL ANY)
    # man wraps lines itself, so join the continuations of examples and descriptions.
    string(REGEX REPLACE "( \\\\)?\n   +" "  " text "${help}")
    string(REPLACE "\\" "\\e" text "${text}")
    string(REPLACE "REQUIRED " "REQUIRED  " text "${text}")  # two spaces end the name of an entry
    string(REPLACE "-" "\\-" text "${text}")
    string(REPLACE "'" "\\(aq" text "${text}")
    string(REGEX REPLACE "\n(Commands [A-Za-z ]+:|[A-Z][a-z]+:)" "\n.PP\n\\\\fB\\1\\\\fR" text
                         "${text}")
    string(REGEX REPLACE "\n  ([^ \n]+( [^ \n]+)*)  +" "\n.TP\n\\\\fB\\1\\\\fR\n\\\\&" text
                         "${text}")
    string(REGEX REPLACE "  +" " " text "${text}")
    string(REGEX REPLACE "\n\n+" "\n" text "${text}")
    string(JOIN " " title partita ${ARGV})
    file(APPEND ${page} ".SS ${title}\n${text}")
    string(REGEX MATCH "\n(Subcommands:|Commands ).*" commands "${help}")
    string(REGEX MATCHALL "\n  [a-z][a-z-]*" commands "${commands}")
    list(TRANSFORM commands STRIP)
    foreach(command IN LISTS commands)
        partita_manual_section(${ARGV} ${command})
    endforeach()
endfunction()

set(page ${share}/man/man1/partita.1)
file(WRITE ${page} ".TH PARTITA 1\n.SH NAME\n"
     "partita \\- deterministic simulation and fault injection for servers and actors\n"
     ".SH DESCRIPTION\n")
partita_manual_section()
file(APPEND ${page} ".SH SEE ALSO\nshare/doc/partita/docs/README.md of the installation\n")

foreach(path IN ITEMS bash-completion/completions/partita zsh/vendor-completions/_partita
                      fish/vendor_completions.d/partita.fish)
    string(REGEX MATCH "^[a-z]+" shell ${path})
    execute_process(COMMAND ${program} completion ${shell} OUTPUT_VARIABLE script
                    COMMAND_ERROR_IS_FATAL ANY)
    file(WRITE ${share}/${path} "${script}")
endforeach()
