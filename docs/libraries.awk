# Puts the declarations of a header into the group of its library, include/partita/LIBRARY/. A
# comment directly above the namespace describes the file. Line numbers do not change.
function opened() { return "/** \\addtogroup " library " */ /** @{ */" }
function print_held(at) {
    for (at = 1; at <= held; ++at) print lines[at]
    held = 0
}
/^#pragma once$/ {
    library = FILENAME
    sub(/\/[^\/]*$/, "", library)
    sub(/.*\//, "", library)
    if (library == "partita") library = "trials"
    print opened()
    next
}
/^$/ { print_held() }
/^$/ || (held && /^\/\/\//) { lines[++held] = $0; next }
/^namespace partita.*{$/ {
    if (held > 1) lines[1] = "/// \\file"
    print_held()
    print "/** @} */ " $0 " " opened()
    next
}
/^}  \/\/ namespace partita/ { print_held(); print "/** @} */ } " opened(); next }
{ print_held(); print }
END { print_held(); print "/** @} */" }
