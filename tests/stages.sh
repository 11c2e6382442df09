# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The stages of tests/run: a row of the table and a function stage_NAME for each. A stage with modules gets the chosen
# ones as arguments, and runs all if it gets none.
# shellcheck disable=SC2154  # tests/run sets the options

# A stage's tier, its group, and what it needs.
#   tier    run: in plain tests/run; ci: with --ci. The others run by name, as tests/gate does. A stage of both tiers has
#           marks beside its cases.
#   group   In a tier, its members run side by side. Daemons miss their deadlines on a busy machine, so nothing that
#           only computes, such as a compiler or a linter, belongs to the groups "machines" and "hosts".
#   needs   those of vagrant/require, "compiler" or "micromamba"
stage_table() {
  cat <<'TABLE'
format         run     sources  packages:format program:clang-format-22
tidy           run     sources  packages:tidy program:/usr/bin/python3
lint           ci      sources  apt packages:lint compiler
build          run,ci  sources  compiler
unit           run     units    compiler packages:unit program:qemu-img program:isoinfo
sim            run     units    compiler packages:unit
world          run     units    hosts compiler packages:host
scripts        ci      machines hosts packages:package packages:format packages:tidy
package        ci      machines hosts compiler packages:systemd
host           run,ci  hosts    hosts compiler packages:host
functional     run,ci  hosts    hosts compiler packages:functional
trixie         -       -        hosts micromamba packages:bootstrap
quickstart     -       -        hosts compiler packages:quickstart packages:page packages:pytest
cppcheck       -       -        packages:lint program:cppcheck
fuzz           -       -        compiler packages:sanitizers
api_fuzz       -       -        hosts compiler packages:sanitizers packages:pytest
races          -       -        hosts compiler packages:functional
chaos          -       -        hosts compiler packages:test
client         -       -        hosts compiler micromamba packages:test
arm64          -       -        hosts compiler micromamba packages:test packages:arm64
arm64_machine  -       -        hosts compiler micromamba packages:test packages:arm64
vagrant        -       -        hosts compiler packages:test packages:vagrant
installation   -       -        hosts micromamba packages:tidy packages:debian
fresh          -       -        hosts micromamba packages:tidy packages:debian
bench          -       -        hosts compiler packages:test packages:bench
coverage       -       -        hosts compiler packages:test
TABLE
}
has_modules() { [[ $1 =~ ^(host|package|functional|fresh|bench)$ ]]; }

# ---- parts of stages -------------------------------------------------------------------------

# Once for each run.
configure() {
  [ ! -e "$logs/$1.configured" ] || return 0
  cmake --preset "$1" >"$logs/cmake-$1.log" 2>&1 || { cat "$logs/cmake-$1.log"; return 1; }
  touch "$logs/$1.configured"
}

# build PRESET TARGET...: one at a time, because stages run side by side. Once for each run, because the target deb
# packs anew each time.
build() {
  flock 8
  [ ! -e "$logs/$*.built" ] || return 0
  configure "$1" && cmake --build --preset "$1" --parallel "$jobs" --target "${@:2}" && touch "$logs/$*.built"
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
module() { row=$1 "${@:2}" || { echo "failed: $1"; return 1; }; }

# Makes this many test hosts, linked to this machine, and sets the environment for the tests.
bed() {
  "$hosts" up -n "$1" --docker --link
  "$hosts" db create sf_test
  set -a
  eval "$("$hosts" env)"
  set +a
  export SF_TEST_SQL_URL=${BED_SQL_URL%/*}/sf_test
}

# The number of lanes of the functional tests: three for two processors, because tests often wait, but only two with
# the slow cases, which compute. Each lane gets 2 GB of the free memory and 5 GB of the free disk. Beyond eight
# lanes, the longest module decides when the tests end. tests/plugins/load_limit.py pauses lanes if the load is high.
lanes() {
  local for_two=3 memory disk
  [ -z "${SF_LONG:-}" ] || for_two=2
  memory=$(awk '/^MemAvailable:/ { print int($2 / 2e6) }' /proc/meminfo)
  disk=$(($(df --output=avail -BGB /var/tmp | tr -dc 0-9) / 5))
  printf '%s\n' $((for_two * $(nproc) / 2)) "$memory" "$disk" 8 | sort -n | head -n 1 | sed 's/^0$/1/'
}

# A new name for a JUnit file of this stage or module. tests/run sums these files.
junit_file() { echo "$logs/${row:-$stage}.$(date +%s%N).xml"; }

run_ctest() {
  sanitized ctest --test-dir "build/$preset" --label-regex "$1" --no-tests=error --output-on-failure \
    --output-junit "$(junit_file)" "${@:2}"
}

run_pytest() { SF_BUILD=$root/build/$preset sanitized pytest-3 -v --junit-xml="$(junit_file)" "$@"; }

functional_tests() {
  build "$preset" functional_programs && make_guests && run_pytest tests/functional "$@"
}

# package_tests MODULE OPTION...: they take long, so the log gets their output at once.
package_tests() { build "$preset" deb && run_pytest --capture=no "tests/package/test_$1.py" "${@:2}"; }
package_script() { package_tests scripts -k "test_$1 or [$1]"; }

# ---- the stages ------------------------------------------------------------------------------

# Releases of clang-format disagree about some lines, so this is one that Debian 12 and 13 both have.
stage_format() { { sources '*.cc' && sources '*.h'; } | xargs -r clang-format-22 --dry-run -Werror; }

stage_tidy() {
  run_pytest tests/tidy/check_test.py
  /usr/bin/python3 -B tests/tidy/check.py
}

stage_lint() {
  configure dev
  /usr/bin/python3 -m mypy --strict --allow-any-generics --no-warn-return-any --cache-dir build/mypy images/agent
  run_pytest tests/tidy/lint_test.py
  tests/tidy/lint.py build/dev
}

# Makes beforehand what the later stages need, so that nothing is compiled beside their cases.
stage_build() {
  local targets=(unit_tests sim_tests sim_seeds host_tests functional_programs) status=0
  if will_run world; then targets+=(world_tests); fi
  if will_run functional; then
    make_guests &
  fi
  build "$preset" "${targets[@]}" || status=$?
  if will_run package; then build "$preset" deb || status=$?; fi
  if will_run functional; then wait $!; fi
  return "$status"
}

stage_cppcheck() {
  cppcheck --quiet -j "$jobs" --std=c++20 --language=c++ --enable=warning,performance,portability \
    --suppressions-list=tests/cppcheck.supp --error-exitcode=1 -I . \
    -D__cppcheck__ -D__x86_64__ '-DNLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(...)=' node gossip compute net images
}

stage_unit() { build "$preset" unit_tests && run_ctest unit --parallel "$jobs"; }
# Gossip in virtual time: each guarantee by itself, and then all of them with mixed faults. --slow adds
# more seeds, figures, and a day of packet loss with 1000 members.
stage_sim() {
  build "$preset" sim_tests sim_seeds
  local in=build/$preset/tests
  if [ -n "$sim_seconds" ]; then
    "$in/sim_seeds" --for "$sim_seconds"
    return
  fi
  run_ctest sim
  if [ -n "${SF_LONG:-}" ]; then
    "$in/sim_seeds"
    "$in/sim_tests" '[long]'
  fi
}

# Three nodes in one process, from seeds: see tests/world/README.md. With SF_WORLD_SECONDS, the seeds are new ones.
stage_world() {
  build "$preset" world_tests
  SF_WORLD_LOG=$root/build/tests/world-last-run.log "build/$preset/tests/world_tests" ${SF_WORLD_SECONDS:+'[seeds]'}
}

stage_trixie() { tests/trixie; }

# host_cases FILTER: runs these cases of tests/host on a new host. They share servers, and therefore one process.
host_cases() {
  local report
  report=$(junit_file)
  build "$preset" host_tests
  bed 1
  sanitized "$hosts" exec h1 "$root/build/$preset/tests/host_tests" --filenames-as-tags "$1" \
    --reporter junit --out "$report" || { sed -nE '/<(failure|error) /,/<\/(failure|error)>/p' "$report" && false; }
}

# A module is a file of tests/host.
stage_host() {
  local name left_out='~[.]' wanted=()
  [ -n "${SF_LONG:-}" ] || left_out+='~[slow]'
  case $tier in
    run) left_out+='~[alone]~[ci]' ;;
    ci) left_out+='~[alone][ci]' ;;
  esac
  for name; do
    [ -e "tests/host/${name#\~}_test.cc" ] || { echo "there is no module host.$name"; return 1; }
    if [[ $name = \~* ]]; then left_out+="~[#${name#\~}_test]"; else wanted+=("[#${name}_test]"); fi
  done
  host_cases "$(printf "%s$left_out\n" "${wanted[@]}" | paste -sd ,)"
}

# The scripts behind the README's two commands.
stage_scripts() { run_pytest tests/package/test_{requirements,provision,plugins,upgrade_refusal}.py tests/bench/suites_test.py; }

# A module is a test_NAME.py of tests/package, or a script there. CI has the quick ones, and tests/gate_parts the others.
stage_package() {
  local name status=0
  [ $# != 0 ] || set -- versions install cluster
  for name; do
    if [ -e "tests/package/test_$name.py" ]; then module "package.$name" package_tests "$name" || status=1
    else module "package.$name" package_script "$name" || status=1; fi
  done
  return $status
}

stage_client() { build "$preset" functional_programs && package_script client; }
stage_vagrant() { preset=release package_script vagrant; }
stage_arm64_machine() {
  tests/arm64/cross deb && tests/guests/tiny arm64 && tests/arm64/machine build/arm64/test/shakenfist_*.deb
}

# Runs the unit tests as arm64 programs, and then nodes of this machine with arm64 guests.
stage_arm64() {
  tests/arm64/cross unit
  tests/guests/tiny arm64
  SF_LONG=1 functional_tests --only=test_arm64
}

# The test has no network, so it cannot fetch the guest's kernel.
stage_quickstart() {
  if [ "$(uname -m)" = aarch64 ]; then tests/guests/tiny arm64; else tests/guests/tiny; fi
  run_pytest --capture=no tests/package/test_quickstart.py
}

stage_installation() { run_pytest --capture=no tests/package/test_scripts.py::test_installation; }

stage_functional() {
  local chosen=("${@/#/--only=}") workers=0 status=0
  case $tier in
    run) chosen+=(--tier core) ;;
    ci) chosen+=(--tier ci) ;;
    *) [ -z "$is_gate" ] || chosen+=(--tier core --tier gate) ;;
  esac
  [[ $# = 1 && $1 = *test_* ]] || workers=$(lanes)
  functional_modules "$workers" "${chosen[@]}" -m 'not alone' || status=1
  [ -n "$tier" ] || functional_modules 0 "${chosen[@]}" -m alone || status=1
  if [ "$(wc -l <"$flaky")" -ge 3 ]; then
    echo "FAILED: three modules or more are flaky"
    status=1
  fi
  return $status
}

# functional_modules WORKERS OPTION...: runs them side by side, and then alone each one that has timed out.
functional_modules() {
  local postponed first status=0
  postponed=$logs/timeouts/$(date +%s%N)
  # pytest exits with 5 if no case is selected. tests/run fails the stage if none has run at all.
  functional_tests "${@:2}" -n "$1" --dist loadfile --max-worker-restart 0 --postpone-timeouts "$postponed" ||
    [ $? = 5 ] || status=1
  for first in "$postponed"/*; do
    [ ! -d "$first" ] || run_again "$first" "${@:2}" || status=1
  done
  return $status
}

# run_again DIRECTORY OPTION...: the directory has the failure of the module after which it is named.
run_again() {
  local first=$1 second=$1.again module=${1##*/} pid status=0
  echo "$module has timed out, and runs again when the other stages have ended: see $first"
  for pid in "${running[@]}"; do tail --pid="$pid" -f /dev/null; done
  mkdir "$second"
  keep_daemon_logs "$module" "$first"
  run_pytest tests/functional "${@:2}" --module "$module" | tee "$second/pytest.log" || status=1
  keep_daemon_logs "$module" "$second"
  [ $status = 0 ] && echo "flaky: $(head -n 1 "$first/pytest.log"); logs: $first and $second" >>"$flaky"
}

keep_daemon_logs() { [ ! -d "build/$preset/functional/$1" ] || cp -rT "build/$preset/functional/$1" "$2"; }

# Sends random requests to every route of a node with sanitizers. A finding ends the node.
stage_api_fuzz() { build asan sf-node && preset=asan run_pytest tests/functional/api/fuzz_api.py; }

# Runs the random histories on daemons that delay their commits and reads, and drop hints.
stage_races() {
  export SF_RACE_SEED=${SF_RACE_SEED:-$RANDOM} SF_STEPS=${SF_STEPS:-500}
  echo "SF_RACE_SEED=$SF_RACE_SEED"
  functional_tests --only=test_{model,bytes,lab_histories,next_call} -n 4 --dist loadfile --timeout 7200
}

# Checks that no acknowledged change is lost, whatever fails. Without a time, it runs one round with a fixed
# seed, so that a failure is due to a change of the code. With a time, seeds are new.
stage_chaos() {
  build "$preset" sf-node sf
  [ -n "$chaos_seconds" ] || export SF_SEED=${SF_SEED:-1}
  SF_CHAOS_SECONDS=$chaos_seconds run_pytest --capture=no --timeout $((chaos_seconds + 3600)) tests/chaos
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
stage_fresh() {
  local suite
  [ $# != 0 ] || set -- trixie bookworm
  for suite; do module "fresh.$suite" tests/fresh "$suite"; done
}

# A suite is an executable of tests/bench. It writes its rows to the file in its argument.
stage_bench() {
  local suite name
  for name; do
    [[ -x tests/bench/$name || -x tests/bench/$name.py ]] || { echo "there is no suite '$name'"; return 1; }
  done
  run_pytest tests/bench/gossip_goals_test.py
  build release deb bench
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
    CCACHE_BASEDIR=$PWD cmake --build --preset release --parallel "$jobs" --target deb bench)
}

# Fuzzes every decoder of untrusted data, $jobs at a time. build/fuzz/corpus keeps useful inputs for the next
# run, and build/fuzz/found the inputs that fail.
stage_fuzz() {
  build asan fuzz_targets
  local targets=(build/asan/tests/fuzz/*_fuzz)
  rm -rf build/fuzz/found
  mkdir -p build/fuzz/found build/fuzz/corpus
  export fuzz_seconds
  export -f fuzz_one
  printf '%s\n' "${targets[@]}" | xargs -I TARGET -P "$jobs" bash -c 'fuzz_one TARGET' || true
  [ -z "$(find build/fuzz/found -name '*.log')" ]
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
