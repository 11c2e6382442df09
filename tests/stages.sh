# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The stages of tests/run: a row of the table and a function stage_NAME for each.
# shellcheck disable=SC2154  # tests/run sets the options

# An estimate of the minutes that a stage adds on two cores, if all is compiled and if nothing is; its group, whose stages
# run side by side; and what it needs. Needs are those of vagrant/require, and "compiler".
stage_table() {
  cat <<'TABLE'
format        0   0  -      program:clang-format-19
tidy          0   0  -      program:/usr/bin/python3
build         0   8  -      compiler
unit          1   1  pure   compiler program:qemu-img program:isoinfo
sim           1   1  pure   compiler
host          4   4  hosts  hosts compiler
package       4   4  hosts  hosts compiler
functional   15  15  hosts  hosts compiler
quickstart    1   4  -      hosts
lint          8   8  -      apt packages:lint compiler
cppcheck      3   3  -      packages:lint program:cppcheck
address       1   7  -      compiler
release       0   7  -      compiler
asan          3  20  -      compiler
tsan          3  15  -      compiler
fuzz          2   4  -      compiler
api_fuzz      2   2  -      hosts compiler
chaos         4   4  -      hosts compiler
upgrade      10  20  -      hosts compiler
client       15  20  -      hosts compiler
provider     15  15  -      hosts compiler
life         15  25  -      hosts compiler
busy         13  13  -      hosts compiler
machine      25  25  -      hosts compiler
arm64         4  20  -      hosts packages:arm64 compiler
arm64_machine 12 25  -      hosts packages:arm64
vagrant      45  45  -      hosts packages:vagrant compiler
installation 20  20  -      hosts
fresh        80  80  -      hosts
bench       100 100  -      hosts packages:bench compiler
coverage     10  40  -      hosts compiler
clang-tidy   90 120  -      packages:lint compiler
TABLE
}

# ---- parts of stages -------------------------------------------------------------------------

configure() { cmake --preset "$1" >"$logs/cmake-$1.log" 2>&1 || { cat "$logs/cmake-$1.log"; return 1; }; }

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

make_guests() {
  tests/guests/tiny && tests/guests/tiny cirros && tests/guests/debian 13 &&
    if [ -n "${SF_LONG:-}" ]; then tests/guests/debian 12; fi
}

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
  /usr/bin/python3 -B tests/tidy/check.py
}

stage_lint() {
  configure dev
  tests/tidy/lint_test.py
  tests/tidy/lint.py build/dev
}

# Makes beforehand what the later stages need, so that no compiler takes processors from tests with time limits.
stage_build() {
  local targets=(unit_tests sim_tests sim_seeds)
  if will_run functional; then
    targets+=(host_tests functional_programs)
    { make_guests && tests/mysql && tests/promtool; } &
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
  nice "$in/sim_tests"
  if [ -z "${SF_LONG:-}" ]; then
    nice "$in/sim_seeds" --short
  else
    nice "$in/sim_seeds"
    nice "$in/sim_tests" '[long]'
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

stage_host() {
  build "$preset" host_tests
  local cases='~[.]'
  [ -n "${SF_LONG:-}" ] || cases+='~[slow]'
  bed 1
  sanitized "$hosts" exec h1 "$root/build/$preset/tests/host_tests" --durations yes "$cases"
}

stage_package() {
  build "$preset" deb
  local deb=(build/"$preset"/shakenfist_*.deb) old=()
  # The first release whose data and programs every later one keeps working.
  [ -z "${SF_LONG:-}" ] || old=("$(tests/package/of 9911278)")
  tests/package/versions
  tests/package/requirements
  tests/package/run "${deb[0]}"
  tests/package/cluster "${deb[0]}" "${old[@]}"
  tests/package/database "${deb[0]}"
}

stage_upgrade() {
  build "$preset" deb
  local release
  for release in ebc1711 11c2b25; do
    tests/package/upgrade build/"$preset"/shakenfist_*.deb "$(tests/package/of $release)"
  done
  tests/guests/tiny
  tests/package/line build/"$preset"/shakenfist_*.deb
  tests/package/line build/"$preset"/shakenfist_*.deb "$(tests/package/of ebc1711)"
  build "$preset" functional_programs
  rm -rf build/released && dpkg-deb -x "$(tests/package/of 11c2b25)" build/released
  SF_RELEASED=$root/build/released SF_BUILD=$root/build/$preset tests/functional/run test_released_programs
  SF_RELEASED=$root/build/released SF_BUILD=$root/build/$preset tests/functional/run -k older_sf test_lab_histories
  if grep -q =bookworm /etc/os-release; then tests/package/next_debian build/"$preset"/shakenfist_*.deb; fi
}

# SF_SEEDS: other lives, such as "$(seq 20)".
stage_life() {
  build "$preset" deb
  # shellcheck disable=SC2086  # a list of words
  tests/package/life build/"$preset"/shakenfist_*.deb "$(tests/package/of ebc1711)" ${SF_SEEDS:-1 2 3}
}

stage_client() {
  build "$preset" functional_programs
  tests/guests/tiny
  tests/package/client roots "build/$preset/node/cli/sf"
  tests/package/client compilers
}

stage_provider() { build "$preset" deb && tests/guests/tiny && tests/package/provider build/"$preset"/shakenfist_*.deb; }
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

stage_quickstart() { tests/package/quickstart; }
stage_installation() { tests/package/installation; }

# The functional tests make their own hosts, in SF_HOSTS_DIR.
# SF_MODULES: only these.
stage_functional() {
  build "$preset" functional_programs
  if [ -n "${SF_MODULES-}" ]; then tests/guests/tiny; else make_guests; fi
  # shellcheck disable=SC2086  # a list of words
  SF_BUILD=$root/build/$preset sanitized tests/functional/run --lanes "$(lanes)" ${SF_MODULES-}
}

# Sends random requests to every route of a node with sanitizers. A finding ends the node.
stage_api_fuzz() {
  build asan sf-node
  SF_BUILD=$root/build/asan tests/functional/run fuzz_api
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
stage_fresh() { tests/fresh; }

# A suite is an executable of tests/bench. It writes its rows to the file in its argument.
stage_bench() {
  local suite name
  /usr/bin/python3 -B tests/bench/gossip_goals_test.py
  build release sf-node bench sim_tests
  [ -z "$beside" ] || build_beside
  tests/guests/tiny
  tests/guests/debian
  bed 3
  mkdir -p build/bench
  for suite in tests/bench/*; do
    if [ ! -f "$suite" ] || [ ! -x "$suite" ]; then continue; fi
    name=$(basename "${suite%.*}")
    [[ ",${bench_suites:-$name}," = *,$name,* ]] || continue
    printf '\n-- %s, %d s after the start\n' "$name" "$SECONDS"
    rm -f "build/bench/$name.beside.json"
    if [ -n "$beside" ]; then
      SF_BUILD=$root/build/beside/build/release "$suite" "$root/build/bench/$name.beside.json"
      "$hosts" down && bed 3 # without the images that the other one has fetched
    fi
    SF_BUILD=$root/build/release "$suite" "$root/build/bench/$name.json"
    /usr/bin/python3 -B tests/bench/table.py "build/bench/$name"*.json
  done
}

# Its binaries are measured by the suites of this commit.
build_beside() {
  local there=build/beside
  rm -rf "$there" && mkdir -p "$there"
  git -c safe.directory='*' archive "$beside" | tar -x -C "$there"
  (cd "$there" && CCACHE_BASEDIR=$PWD cmake --preset release >/dev/null &&
    CCACHE_BASEDIR=$PWD cmake --build --preset release --parallel "$jobs" --target sf-node bench sim_tests)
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
