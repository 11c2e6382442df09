#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# This script is the vendor data of an instance with the agent. cloud-init runs it early in each boot, as a boothook.
# All files are in /run, so that a snapshot has no agent that starts by itself.
agent=/run/sf-guest-agent.py
python=$(command -v python3 || readlink "/proc/$PPID/exe")
[ ! -e "$agent" ] || exit 0

cat >"$agent" <<'END_OF_AGENT'
@guest_agent.py@
END_OF_AGENT

# This stage of cloud-init precedes sysinit.target, so a unit with the default dependencies would wait for it.
start_unit() {
  systemd-run --quiet --no-block --unit=sf-guest-agent --description='Agent of Shaken Fist' \
    -p DefaultDependencies=no -p Conflicts=shutdown.target -p Before=shutdown.target \
    -p Restart=on-failure -p RestartSec=1 -p KillMode=process -p IgnoreOnIsolate=yes "$@" "$python" -BIS "$agent"
}

if [ -d /run/systemd/system ]; then
  # Neither needrestart nor a command that runs out of memory may end the agent. An older systemd lacks these settings.
  start_unit -p RefuseManualStop=yes -p OOMPolicy=continue 2>/dev/null ||
    start_unit -p RefuseManualStop=yes 2>/dev/null || start_unit
else
  setsid "$python" -BIS "$agent" </dev/null >/dev/null 2>&1 &
fi
exit 0 # cloud-init would report any other status as a degraded boot.
