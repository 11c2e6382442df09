# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The stages of tests/run: a row of the table and a function stage_NAME for each. A stage with modules gets the chosen
# ones as arguments, and runs all if it gets none.
# shellcheck disable=SC2154  # tests/run sets the options

# The group of a stage, whose members run side by side, and what it needs: needs of vagrant/require, or "compiler".
stage_table() {
  cat <<'TABLE'
format         sources  packages:format program:clang-format-19
tidy           sources  packages:tidy program:/usr/bin/python3
build          sources  compiler
unit           tests    compiler packages:unit program:qemu-img program:isoinfo
sim            tests    compiler
host           tests    hosts compiler packages:host
scripts        tests    hosts packages:package packages:format packages:tidy
package        tests    hosts compiler packages:systemd
functional     tests    hosts compiler packages:functional
alone          -        hosts compiler packages:functional
quickstart     -        hosts compiler packages:quickstart packages:page
lint           -        apt packages:lint compiler
cppcheck       -        packages:lint program:cppcheck
address        -        compiler packages:unit packages:sanitizers
release        -        compiler
asan           -        compiler packages:unit packages:sanitizers
tsan           -        compiler packages:unit packages:sanitizers
fuzz           -        compiler packages:sanitizers
api_fuzz       -        hosts compiler packages:sanitizers
races          -        hosts compiler packages:functional
chaos          -        hosts compiler packages:test
upgrade        -        hosts compiler packages:test
client         -        hosts compiler packages:test
provider       -        hosts compiler packages:test
restarts       -        hosts compiler packages:test
servers        -        hosts compiler packages:test
life           -        hosts compiler packages:test
rotation       -        hosts compiler packages:test
generations    -        hosts compiler packages:test
sick           -        hosts compiler packages:test
busy           -        hosts compiler packages:test
machine        -        hosts compiler packages:test
arm64          -        hosts compiler packages:test packages:arm64
arm64_machine  -        hosts compiler packages:test packages:arm64
vagrant        -        hosts compiler packages:test packages:vagrant
installation   -        hosts packages:tidy packages:debian
fresh          -        hosts packages:tidy packages:debian
bench          -        hosts compiler packages:test packages:bench
coverage       -        hosts compiler packages:test
clang-tidy     -        packages:lint compiler
TABLE
}

# ---- parts of stages -------------------------------------------------------------------------

# Once for each run.
configure() {
  [ ! -e "$logs/$1.configured" ] || return 0
  cmake --preset "$1" >"$logs/cmake-$1.log" 2>&1 || { cat "$logs/cmake-$1.log"; return 1; }
  touch "$logs/$1.configured"
}

# build PRESET TARGET...: one at a time, because stages run side by side.
build() {
  flock 8
  configure "$1" && cmake --build --preset "$1" --parallel "$jobs" --target "${@:2}"
} 8>"$logs/build.lock"

sources() { find node gossip compute net images templates tests -name "$1"; }

# Runs a program that is built with a sanitizer. A finding ends it, with a trace. ThreadSanitizer needs
# fixed addresses, which address space randomisation may use for something else.
sanitized() {
  ASAN_OPTIONS=detect_stack_use_after_return=1 UBSAN_OPTIONS=print_stacktrace=1 \
    TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1:suppressions=$root/tests/tsan.supp \
    setarch --addr-no-randomize "$@"
}

make_guests() { tests/guests/tiny && tests/guests/tiny cirros; }

# module STAGE.MODULE COMMAND...: runs the command, and tells tests/run which module has failed.
module() { "${@:2}" || { echo "failed: $1"; return 1; }; }

# Makes this many test hosts, linked to this machine, and sets the environment for the tests.
bed() {
  "$hosts" up -n "$1" --docker --link
  "$hosts" db create sf_test
  set -a
  eval "$("$hosts" env)"
  set +a
  export SF_TEST_SQL_URL=${BED_SQL_URL%/*}/sf_test
}

# The number of lanes of the functional tests: two for each processor, because tests mostly wait, but only one
# with the slow cases, which compute. Each lane gets 2 GB of the free memory and 5 GB of the free disk. Beyond eight
# lanes, the longest module decides when the tests end.
lanes() {
  local each=2 memory disk
  [ -z "${SF_LONG:-}" ] || each=1
  memory=$(awk '/^MemAvailable:/ { print int($2 / 2e6) }' /proc/meminfo)
  disk=$(($(df --output=avail -BGB /var/tmp | tr -dc 0-9) / 5))
  printf '%s\n' $((each * $(nproc))) "$memory" "$disk" 8 | sort -n | head -n 1 | sed 's/^0$/1/'
}

# Runs the test cases of Catch2 programs in parallel: each program in $jobs processes. It is also a failure
# if a program does not find one of its names again.
in_shares() {
  local program shares=$logs/shares
  rm -rf "$shares" && mkdir "$shares"
  for program; do
    # With --list-test-names-only, the exit status is the number of names.
    (sanitized "$program" --list-test-names-only '~[.]' || true) | sed 's/[],\["*\\]/\\&/g' |
      split -n "r/$jobs" - "$shares/${program##*/}."
    [ -s "$shares/${program##*/}.aa" ] || { echo "$program lists no test cases"; return 1; }
  done
  # The name of a share is that of its program, with an extension.
  # shellcheck disable=SC2016  # the inner shell expands these
  find "$shares" -type f -size +1c | sanitized xargs -P "$jobs" -I SHARE sh -c '
    program=$0/$(basename "${1%.*}")
    "$program" --input-file "$1" >"$1.log" 2>&1; status=$?
    grep -v "^Filters: " "$1.log"
    ! grep -q "^Invalid Filter\|^No test cases matched" "$1.log" && exit $status' "${program%/*}" SHARE
}

# ---- the stages ------------------------------------------------------------------------------

# Releases of clang-format disagree about some lines, so this is one that Debian 12 and 13 both have.
stage_format() { { sources '*.cc' && sources '*.h'; } | xargs -r clang-format-19 --dry-run -Werror; }

stage_tidy() {
  /usr/bin/python3 -B tests/tidy/check_test.py
  /usr/bin/python3 -B tests/tidy/tiers_test.py
  /usr/bin/python3 -B tests/tidy/check.py
}

stage_lint() {
  configure dev
  /usr/bin/python3 -m mypy --strict --allow-any-generics --no-warn-return-any --cache-dir build/mypy images/agent
  tests/tidy/lint_test.py
  tests/tidy/lint.py build/dev
}

# Makes beforehand what the later stages need, so that they do not wait for each other.
stage_build() {
  local targets=(unit_tests sim_tests sim_seeds host_tests functional_programs)
  if will_run functional; then
    make_guests &
  fi
  local status=0
  build "$preset" "${targets[@]}" || status=$?
  if will_run functional; then wait $!; fi
  return "$status"
}

stage_cppcheck() {
  cppcheck --quiet -j "$jobs" --std=c++20 --language=c++ --enable=warning,performance,portability \
    --suppressions-list=tests/cppcheck.supp --error-exitcode=1 -I . \
    -D__cppcheck__ -D__x86_64__ '-DNLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(...)=' node gossip compute net images
}

stage_unit() { build "$preset" unit_tests && in_shares "build/$preset/tests/unit"/*_tests; }
# Gossip in virtual time: each guarantee by itself, and then all of them with mixed faults. --long adds
# more seeds, figures, and a day of packet loss with 1000 members.
stage_sim() {
  build "$preset" sim_tests sim_seeds
  local in=build/$preset/tests
  if [ -n "$sim_seconds" ]; then
    "$in/sim_seeds" --for "$sim_seconds"
    return
  fi
  "$in/sim_tests"
  if [ -z "${SF_LONG:-}" ]; then
    "$in/sim_seeds" --short
  else
    "$in/sim_seeds"
    "$in/sim_tests" '[long]'
  fi
}

stage_asan() { preset=asan stage_unit; }
stage_address() { preset=address stage_unit; }
stage_tsan() { preset=tsan stage_unit; }

# The build that users install has another compiler and the optimiser, and so other warnings.
stage_release() {
  build release deb
  tests/package/hardened build/release/shakenfist_*.deb
}

# host_cases FILTER: runs these cases of tests/host on a new host.
host_cases() {
  build "$preset" host_tests
  bed 1
  sanitized "$hosts" exec h1 "$root/build/$preset/tests/host_tests" --durations yes --filenames-as-tags "$1"
}

# A module is a file of tests/host.
stage_host() {
  local name left_out='~[.]' wanted=()
  [ -n "${SF_LONG:-}" ] || left_out+='~[slow]'
  if is_short_tier; then left_out+='~[alone]'; fi
  for name; do
    [ -e "tests/host/${name#\~}_test.cc" ] || { echo "there is no module host.$name"; return 1; }
    if [[ $name = \~* ]]; then left_out+="~[#${name#\~}_test]"; else wanted+=("[#${name}_test]"); fi
  done
  host_cases "$(printf "%s$left_out\n" "${wanted[@]}" | paste -sd ,)"
}

# The scripts behind the README's two commands.
stage_scripts() {
  tests/package/requirements
  tests/package/provision
}

package_modules=(versions install run cluster database revival)
stage_package() {
  build "$preset" deb
  local name deb=(build/"$preset"/shakenfist_*.deb) packages
  [ $# != 0 ] || set -- "${package_modules[@]}"
  for name; do
    packages=("${deb[0]}")
    [ "$name" != versions ] || packages=()
    [ "$name" != install ] || packages=("build/$preset")
    # The first release whose data and programs every later one keeps working.
    [[ $name != cluster || -z ${SF_LONG-} ]] || packages+=("$(tests/package/of 9911278)")
    module "package.$name" "tests/package/$name" "${packages[@]}"
  done
}

stage_upgrade() {
  build "$preset" deb
  local release
  for release in ebc1711 11c2b25; do
    tests/package/upgrade build/"$preset"/shakenfist_*.deb "$(tests/package/of $release)"
  done
  tests/guests/tiny
  for release in 5172b2d 11500d1 6629ef9; do
    tests/package/upgrade build/"$preset"/shakenfist_*.deb "$(tests/package/of $release)" build/$release/templates
  done
  tests/package/line build/"$preset"/shakenfist_*.deb
  tests/package/line build/"$preset"/shakenfist_*.deb "$(tests/package/of ebc1711)"
  build "$preset" functional_programs
  rm -rf build/released && dpkg-deb -x "$(tests/package/of 11c2b25)" build/released
  SF_RELEASED=$root/build/released SF_BUILD=$root/build/$preset tests/functional/run test_released_programs
  SF_RELEASED=$root/build/released SF_BUILD=$root/build/$preset tests/functional/run -k older_sf test_lab_histories
  for release in 6629ef9 11500d1 5172b2d; do
    rm -rf build/released && dpkg-deb -x "$(tests/package/of $release)" build/released
    SF_RELEASED=$root/build/released SF_BUILD=$root/build/$preset tests/functional/run test_released_programs
    [ $release != 11500d1 ] || SF_NODE_11500D1=$root/build/released/usr/bin/sf-node SF_BUILD=$root/build/$preset \
      tests/functional/run -k FromRelease test_after_deletion
  done
  SF_OLDER_NODE=$root/build/released/usr/bin/sf-node SF_BUILD=$root/build/$preset tests/functional/run -k OlderNode test_restore
  if grep -q =bookworm /etc/os-release; then tests/package/next_debian build/"$preset"/shakenfist_*.deb; fi
}

# SF_SEEDS: other lives, such as "$(seq 20)".
stage_life() {
  build "$preset" deb
  # shellcheck disable=SC2086  # a list of words
  tests/package/life build/"$preset"/shakenfist_*.deb "$(tests/package/of ebc1711)" ${SF_SEEDS:-1 2 3}
}

stage_servers() {
  build "$preset" deb
  tests/guests/tiny
  tests/package/servers build/"$preset"/shakenfist_*.deb
  tests/package/reboots build/"$preset"/shakenfist_*.deb
}

stage_restarts() {
  build "$preset" deb
  tests/guests/tiny
  tests/package/restarts build/"$preset"/shakenfist_*.deb lan
  tests/package/restarts build/"$preset"/shakenfist_*.deb rented
}

stage_generations() {
  build "$preset" deb
  tests/guests/tiny
  tests/package/generations build/"$preset"/shakenfist_*.deb
}

stage_sick() {
  build "$preset" deb
  tests/guests/tiny
  tests/package/sick build/"$preset"/shakenfist_*.deb
}

stage_client() {
  build "$preset" functional_programs
  tests/guests/tiny
  tests/package/client roots "build/$preset/node/cli/sf"
  tests/package/client compilers
}

stage_provider() { build "$preset" deb && tests/guests/tiny && tests/package/provider build/"$preset"/shakenfist_*.deb; }
stage_rotation() { build "$preset" deb && tests/package/rotation build/"$preset"/shakenfist_*.deb "$(tests/package/of 5172b2d)"; }
stage_busy() { build release deb && tests/guests/tiny && tests/package/busy build/release/shakenfist_*.deb; }
stage_machine() { build release deb && tests/guests/tiny && tests/package/machine build/release/shakenfist_*.deb; }
stage_vagrant() { build release deb && tests/package/vagrant build/release/shakenfist_*.deb; }
stage_arm64_machine() {
  tests/arm64/cross deb && tests/guests/tiny arm64 && tests/arm64/machine build/arm64/test/shakenfist_*.deb
}

# Runs the unit tests as arm64 programs, and then nodes of this machine with arm64 guests.
stage_arm64() {
  tests/arm64/cross unit
  build "$preset" functional_programs
  tests/guests/tiny arm64
  SF_LONG=1 SF_BUILD=$root/build/$preset tests/functional/run test_arm64
}

# The test has no network, so it cannot fetch the guest's kernel.
stage_quickstart() {
  if [ "$(uname -m)" = aarch64 ]; then tests/guests/tiny arm64; else tests/guests/tiny; fi
  tests/package/quickstart
}

stage_installation() { tests/package/installation; }

# The functional tests make their own hosts, in SF_HOSTS_DIR.
stage_functional() {
  build "$preset" functional_programs
  make_guests
  if is_short_tier; then set -- --no-alone "$@"; fi
  SF_BUILD=$root/build/$preset sanitized tests/functional/run --lanes "$(lanes)" "$@"
}

# The tests of promised times.
stage_alone() {
  (host_cases '[alone]~[slow]')
  "$hosts" down
  build "$preset" functional_programs
  make_guests
  SF_LANE=alone SF_BUILD=$root/build/$preset sanitized tests/functional/run --alone
}

# Sends random requests to every route of a node with sanitizers. A finding ends the node.
stage_api_fuzz() {
  build asan sf-node
  SF_BUILD=$root/build/asan tests/functional/run fuzz_api
}

# Runs the random histories on daemons that delay their commits and reads, and drop hints.
stage_races() {
  build "$preset" functional_programs
  make_guests
  local seed=${SF_RACE_SEED:-$RANDOM}
  echo "SF_RACE_SEED=$seed"
  SF_RACE_SEED=$seed SF_STEPS=${SF_STEPS:-500} SF_BUILD=$root/build/$preset \
    tests/functional/run --lanes 4 test_model test_bytes test_lab_histories test_next_call
}

# Checks that no acknowledged change is lost, whatever fails. Without a time, it runs one round with a fixed
# seed, so that a failure is due to a change of the code. With a time, seeds are new.
stage_chaos() {
  build "$preset" sf-node sf
  [ -n "$chaos_time" ] || export SF_SEED=${SF_SEED:-1}
  SF_BUILD=$root/build/$preset tests/chaos/run ${chaos_time:+--for "$chaos_time"}
}

stage_clang-tidy() {
  configure dev
  sources '*.cc' | xargs -r -n 1 -P "$jobs" clang-tidy -p build/dev --quiet
}

# Only counts tests that take seconds. The functional tests cover more, but are not counted here.
stage_coverage() {
  local at=build/coverage
  build coverage unit_tests host_tests
  find $at -name '*.gcda' -delete
  local program
  for program in "$at"/tests/unit/*_tests; do "$program" '~[.]'; done
  bed 1
  "$hosts" exec h1 "$root/$at/tests/host_tests"
  gcovr --root . --object-directory $at --filter '(node|gossip|compute|net|images|templates)/' \
    --exclude-throw-branches -j "$jobs" --json-summary $at/coverage.json
  /usr/bin/python3 -B tests/coverage.py $at/coverage.json
}

# Builds everything anew, without the compiler cache.
fresh_modules=(trixie bookworm)
stage_fresh() {
  local suite
  [ $# != 0 ] || set -- "${fresh_modules[@]}"
  for suite; do module "fresh.$suite" tests/fresh "$suite"; done
}

# A suite is an executable of tests/bench. It writes its rows to the file in its argument.
stage_bench() {
  local suite name
  for name; do grep -q "^bench\.$name " tests/tiers || { echo "there is no suite '$name'"; return 1; }; done
  /usr/bin/python3 -B tests/bench/gossip_goals_test.py
  build release deb bench sim_tests host_tests
  [ -z "$beside" ] || build_beside
  tests/guests/tiny
  tests/guests/debian
  mkdir -p build/bench
  for suite in tests/bench/*; do
    if [ ! -f "$suite" ] || [ ! -x "$suite" ]; then continue; fi
    name=$(basename "${suite%.*}")
    [[ " ${*:-$name} " = *" $name "* ]] || continue
    printf '\n-- %s, %d s after the start\n' "$name" "$SECONDS"
    rm -f "build/bench/$name.beside.json"
    if [ -n "$beside" ]; then
      bed 3
      SF_BUILD=$root/build/beside/build/release "$suite" "$root/build/bench/$name.beside.json"
      "$hosts" down
    fi
    bed 3 # New hosts lack the images, meshes and guests of earlier suites.
    SF_BUILD=$root/build/release module "bench.$name" "$suite" "$root/build/bench/$name.json"
    "$hosts" down
    /usr/bin/python3 -B tests/bench/table.py "build/bench/$name"*.json
  done
}

# Its binaries are measured by the suites of this commit.
build_beside() {
  local there=build/beside
  rm -rf "$there" && mkdir -p "$there"
  git -c safe.directory='*' archive "$beside" | tar -x -C "$there"
  (cd "$there" && CCACHE_BASEDIR=$PWD cmake --preset release >/dev/null &&
    CCACHE_BASEDIR=$PWD cmake --build --preset release --parallel "$jobs" --target deb bench sim_tests host_tests)
}

# Fuzzes every decoder of untrusted data, $jobs at a time. build/fuzz/corpus keeps useful inputs for the next
# run, and build/fuzz/found the inputs that fail.
stage_fuzz() {
  build asan fuzz_targets
  local targets=(build/asan/tests/fuzz/*_fuzz) bad=0
  rm -rf build/fuzz/found
  mkdir -p build/fuzz/found build/fuzz/corpus
  export fuzz_seconds
  export -f fuzz_one
  printf '%s\n' "${targets[@]}" | xargs -I TARGET -P "$jobs" bash -c 'fuzz_one TARGET' || true
  bad=$(find build/fuzz/found -name '*.log' | wc -l)
  echo "test cases: ${#targets[@]} | $((${#targets[@]} - bad)) passed | $bad failed"
  [ "$bad" = 0 ]
}

fuzz_one() {
  local name=${1##*/} corpus=build/fuzz/corpus/${1##*/} found=build/fuzz/found/${1##*/} input
  mkdir -p "$corpus"
  # Without entropic scheduling, which counts every feature of every input, and took 90 % of the time.
  if UBSAN_OPTIONS=print_stacktrace=1 "$1" "$corpus" "-max_total_time=$fuzz_seconds" -max_len=4096 \
    -entropic=0 -timeout=10 "-artifact_prefix=$found-" -print_final_stats=1 >"$found.log" 2>&1; then
    printf '%-20s %10d executions\n' "$name" \
      "$(sed -n 's/^stat::number_of_executed_units: *//p' "$found.log")"
    rm "$found.log"
  else
    grep -v '^#' "$found.log" | tail -n 60
    for input in "$found"-*; do echo "FOUND by $name; to replay: $1 $input"; done
  fi
}
