#!/usr/bin/env bash
# Builds and tests copies of the examples against this build of Partita.
#     check_consumer.sh find_package|add_subdirectory SOURCE BUILD WORK PYTHON CMAKE-ARGUMENT...
set -euo pipefail

way=$1 source=$2 build=$3 work=$4 python=$5
shift 5
arguments=("$@")

user=$work/user
rm -rf "$work"
mkdir -p "$user"
# Use copies, so that the examples cannot find other files of the checkout.
cp -R "$source"/examples/{consumer,checker,simulation} "$user"

must_not_configure() {
    local why=$1 said=$2
    shift 2
    if cmake -S "$user/refused" -B "$user/refused/build" "$@" >"$user/refused.log" 2>&1; then
        echo "configured although it must not: $why"
        exit 1
    fi
    # CMake wraps its messages.
    tr -s '[:space:]' ' ' <"$user/refused.log" | grep -q "$said" || {
        echo "refused without '$said': $why"
        cat "$user/refused.log"
        exit 1
    }
}

# build_and_test SOURCE BUILD CMAKE-ARGUMENT...
build_and_test() {
    cmake -S "$1" -B "$2" "${@:3}"
    cmake --build "$2" --parallel 2
    ctest --test-dir "$2" --output-on-failure --no-tests=error
}

case $way in
find_package)
    cmake --install "$build" --prefix "$user/prefix" >/dev/null
    arguments+=("-DCMAKE_PREFIX_PATH=$user/prefix")
    mkdir "$user/refused"
    # shellcheck disable=SC2016 # CMake expands it
    printf '%s\n' 'cmake_minimum_required(VERSION 3.25)' 'project(refused LANGUAGES CXX)' \
        'find_package(partita ${WANTED} CONFIG REQUIRED)' >"$user/refused/CMakeLists.txt"
    must_not_configure "a newer minor version" "version: 0\." -DWANTED=0.99 "${arguments[@]}"
    must_not_configure "a component that does not exist" "no component nonesuch.*checkers" \
        "-DWANTED=0.1;COMPONENTS;checkers;nonesuch" "${arguments[@]}"
    must_not_configure "a missing library" "install libcurl4-openssl-dev" -DWANTED=0.1 \
        -DCMAKE_DISABLE_FIND_PACKAGE_CURL=ON "${arguments[@]}"
    cmake -S "$user/refused" -B "$user/refused/build" \
        "-DWANTED=0.1;COMPONENTS;checkers;OPTIONAL_COMPONENTS;nonesuch;discovery"
    # A new project passes; a counterexample fails it without an error of CMake.
    "$user/prefix/bin/partita" new "$user/my-app"
    build_and_test "$user/my-app" "$work/my-app" "${arguments[@]}"
    "$work/my-app/my-app" explore my-app --set sync=no --seed 1 \
        --corpus "$user/my-app/regressions" || [ $? -eq 1 ]
    report=$(ctest --test-dir "$work/my-app" -R regressions --output-on-failure 2>&1) && exit 1
    [[ $report == *reproduces* && $report != *"CMake Error"* ]] || exit 1
    # A component must not require the dependencies of other components.
    unneeded=()
    for package in Boost OpenSSL PkgConfig SQLite3 Threads rapidcheck; do
        unneeded+=("-DCMAKE_DISABLE_FIND_PACKAGE_$package=ON")
    done
    build_and_test "$user/checker" "$work/checker" "${arguments[@]}" "${unneeded[@]}"
    build_and_test "$user/simulation" "$work/simulation" "${arguments[@]}" \
        -DCMAKE_DISABLE_FIND_PACKAGE_{OpenSSL,PkgConfig}=ON
    ;;
add_subdirectory)
    launcher="$python;$source/tests/deploy/packaging/reuse_object.py;$build;$work"
    arguments+=("-DPARTITA_SOURCE_DIR=$source" "-DCMAKE_CXX_COMPILER_LAUNCHER=$launcher")
    ;;
*)
    echo "unknown way $way; expected find_package or add_subdirectory"
    exit 2
    ;;
esac

build_and_test "$user/consumer" "$work" "${arguments[@]}"
if find "$work/partita" -name 'libpartita_*.a' 2>/dev/null |
    grep -E '_(applications|studies|discovery|sqlite)\.a'; then
    echo "libraries that are not linked must not be built"
    exit 1
fi
rm -r "$user/consumer/regressions"
ctest --test-dir "$work" -R regressions -V --no-tests=error | grep "no counterexamples yet"

cmake --install "$work" --prefix "$user/own"
if [ -e "$user/own/include/partita" ]; then
    echo "installing the user's project must not install Partita as well"
    exit 1
fi
