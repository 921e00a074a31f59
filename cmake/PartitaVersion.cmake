# A script: writes ${version} and the commit of ${source} into the C++ file ${output}, unless that
# has them already. A checkout with changes gets the suffix `-modified`.
set(digits 8)

# Git replaces this in the archives that it writes; see .gitattributes.
set(commit "$Format:%H$")
set(suffix "")
if(EXISTS ${source}/.git)  # or Git would name the commit of a project that has a copy of Partita
    # The build runs the code of this checkout, so it trusts the checkout of another user too.
    file(REAL_PATH ${source} checkout)
    unset(ENV{GIT_DIR})  # a hook of another repository may have started the build
    unset(ENV{GIT_WORK_TREE})
    unset(ENV{GIT_INDEX_FILE})
    set(git git -c safe.directory=${checkout} --no-optional-locks -C ${checkout})
    execute_process(COMMAND ${git} rev-parse --verify HEAD OUTPUT_VARIABLE commit ERROR_QUIET)
    execute_process(COMMAND ${git} status --porcelain --untracked-files=no
                    OUTPUT_VARIABLE changes ERROR_QUIET)
    if(NOT changes STREQUAL "")
        set(suffix -modified)
    endif()
endif()
if(commit MATCHES "^[0-9a-f]+")
    string(SUBSTRING ${commit} 0 ${digits} commit)
    string(APPEND commit "${suffix}")
else()
    set(commit "unknown commit")
endif()

file(CONFIGURE OUTPUT ${output} @ONLY CONTENT [[
#include <engine/replaying/version.hpp>

const char* const partita::engine::version_and_commit = "@version@ (@commit@)";
]])
