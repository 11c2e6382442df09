#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Installs the packages that building, running and testing Shaken Fist need. Every part is safe to repeat, and no
# package is ever removed.
#
#   provision.sh packages [GROUP...]   print the packages of these groups: client, build, clang, run, page, package,
#                                      quickstart, test, lint, box, machine, vagrant, bench, arm64, unpacked, libc++;
#                                      and of their parts: hosts, format, tidy, unit, sanitizers, host,
#                                      functional, pytest, mariadb, bootstrap, debian, systemd
#   provision.sh missing [GROUP...]    print those that are not installed; any Docker counts as Debian's
#   provision.sh install [GROUP...]    install those that are missing (no group: all up to test)
#   provision.sh services start        start MariaDB, virtlogd, libvirtd and dockerd unless they run
#   provision.sh services stop         stop those that `services start` started
set -euo pipefail

main() {
  case ${1-} in
    packages) shift; packages "$@" ;;
    missing) shift; missing "$@" ;;
    install) shift; need_root; install_missing "$@" ;;
    services)
      need_root
      case ${2-} in
        start) start_services ;;
        stop) stop_services ;;
        *) usage ;;
      esac ;;
    -h | --help) help ;;
    *) usage ;;
  esac
}

help() { sed -n '3,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"; }
usage() { help >&2; exit 2; }

die() { echo "provision: $*" >&2; exit 1; }
need_root() { [ "$(id -u)" = 0 ] || die "this changes the machine: run it with sudo"; }

# ---- packages --------------------------------------------------------------------------------

# version_of PACKAGE: prints the installed version, or else the one that apt offers. A virtual package has none.
version_of() {
  dpkg-query -W -f '${db:Status-Abbrev} ${Version}\n' "$1" 2>/dev/null | sed -n '1s/^.i  *//p' | grep . ||
    LC_ALL=C apt-cache -o APT::Cmd::Pattern-Only=true policy "$1" 2>/dev/null | sed -n 's/^  Candidate: \([0-9]\)/\1/p'
}

exists() { [ -n "$(version_of "$1")" ]; }
if_exists() { ! exists "$1" || echo "$1"; }
is_older() { dpkg --compare-versions "$(version_of "$1")" lt-nl "$2"; }

# SF_ARCHITECTURE asks for the packages of another machine.
is_amd64() { [ "${SF_ARCHITECTURE:-$(dpkg --print-architecture)}" = amd64 ]; }

# The only list of Debian packages in this repository.
packages() {
  local group
  [ $# -gt 0 ] || set -- build clang run page package quickstart test
  for group; do
    case $group in
      # To build only sf. vagrant/toolchain adds a newer GCC and CMake, where those of Debian are too old.
      client) tr -s ' \n' '\n' <<'LIST'
        g++ cmake make ninja-build pkg-config libcli11-dev libcurl4-openssl-dev libfmt-dev
        libacl1-dev libarchive-dev libmd-dev libsodium-dev libutf8proc-dev libyaml-dev nlohmann-json3-dev
LIST
      ;;
      build)
        packages client
        tr -s ' \n' '\n' <<'LIST'
        ccache git catch2 libbrotli-dev libcpp-httplib-dev libcrypt-dev
        libkainjow-mustache-dev libmsgpack-cxx-dev libmysqlcppconn-dev libnftables-dev libnl-3-dev
        libnl-nf-3-dev libspdlog-dev libssl-dev libsystemd-dev libuv1-dev libvirt-dev libxml2-dev
        prometheus-cpp-dev zlib1g-dev
LIST
      ;;
      run)
        is_older qemu-system-common 1:8 || echo qemu-system-modules-spice
        if is_amd64; then printf '%s\n' qemu-system-x86 ovmf; else printf '%s\n' qemu-system-arm qemu-efi-aarch64 ipxe-qemu; fi
        tr -s ' \n' '\n' <<'LIST'
        ca-certificates mariadb-server-core mariadb-client-core galera-4 socat
        libvirt-daemon-system libvirt-clients qemu-utils swtpm swtpm-tools pci.ids
        docker.io apparmor dnsmasq-base iproute2 iputils-ping nftables kmod procps wireguard-tools
LIST
      ;;
      # JavaScript libraries for the consoles, screens and graphs on the web page. The page works without them.
      page)
        # An old libjs-xterm is broken, and node-xterm has the parts of a working one.
        ! is_older libjs-xterm 5 || echo node-xterm
        tr -s ' \n' '\n' <<'LIST'
        libjs-chart.js libjs-xterm novnc
LIST
      ;;
      package) tr -s ' \n' '\n' <<'LIST'
        dpkg-dev file help2man
LIST
      ;;
      quickstart) packages hosts && echo slirp4netns ;;
      # For the quick build.
      clang) printf '%s\n' clang-22 lld-22 ;;
      # For several hosts on one machine, and the small guest.
      hosts)
        if_exists docker-cli # Otherwise it is a part of docker.io.
        packages bootstrap
        if is_amd64; then echo syslinux; else echo systemd-boot-efi; fi
        tr -s ' \n' '\n' <<'LIST'
        python3 curl util-linux busybox-static cpio dosfstools kmod mtools
        syslinux-common xz-utils dropbear-bin openssh-client
LIST
      ;;
      test)
        packages format tidy unit sanitizers host functional debian systemd
        printf '%s\n' libcpp-jwt-dev libexpected-dev libwslay-dev libyaml-cpp-dev # For the older releases in tests of upgrades.
        printf '%s\n' btrfs-progs wrk libfaketime gcovr
      ;;
      format) echo clang-format-22 ;;
      pytest) printf '%s\n' python3 python3-pytest python3-pytest-timeout ;;
      tidy) packages pytest && echo git ;;
      unit) printf '%s\n' qemu-utils genisoimage libxml2-utils bzip2 xz-utils zstd zip zsh openssl openssh-client python3 ;;
      sanitizers) printf '%s\n' libclang-rt-22-dev llvm-22 ;;
      host)
        packages mariadb
        # Most tests have x86 guests on any machine. QEMU emulates them in either case.
        printf '%s\n' qemu-system-x86 ovmf isc-dhcp-client iputils-arping iptables
      ;;
      functional)
        packages page unit host pytest
        is_amd64 || printf '%s\n' qemu-user-static g++-x86-64-linux-gnu
        # The tests of the page are skipped without it. Ubuntu has only a snap.
        if_exists chromium
        printf '%s\n' python3-hypothesis python3-pytest-xdist python3-yaml tcpdump iperf3 wireguard-go keepalived isolinux jq rsync
        printf '%s\n' python3-aiosmtpd libfaketime restic bindfs rust-coreutils xfsprogs
      ;;
      # The machine's own server, which no node needs. The tests use its service, and its scripts for Galera.
      mariadb) printf '%s\n' mariadb-server mariadb-client ;;
      # To make a Debian in a folder. With gpg, mmdebstrap finds out whether apt lacks Debian's keys.
      bootstrap) printf '%s\n' mmdebstrap debian-archive-keyring gpg ;;
      # To make a Debian on a disk, and to manage it.
      debian)
        packages bootstrap
        ! is_amd64 || echo grub-pc-bin
        printf '%s\n' e2fsprogs fdisk grub-common ansible-core
      ;;
      # To try our Debian packages on machines with systemd.
      systemd) packages bootstrap mariadb pytest && printf '%s\n' systemd dbus lintian openssl wireguard-go restic ;;
      # tests/package/client installs these in a root of sid.
      libc++) printf '%s\n' clang-22 libc++-22-dev libc++abi-22-dev ;;
      lint) packages pytest && printf '%s\n' clang-tidy-22 cppcheck eslint flake8 mypy shellcheck ;;
      # To make the box of Vagrant, also without root.
      box) printf '%s\n' mmdebstrap uidmap fakeroot e2fsprogs fdisk grub-pc-bin grub-common qemu-utils ;;
      # In that box: a system, and all that building and running a node needs.
      machine)
        packages build package run page pytest | grep -vx novnc
        tr -s ' \n' '\n' <<'LIST'
        linux-image-cloud-amd64 initramfs-tools systemd-sysv udev dbus ifupdown isc-dhcp-client netbase
        openssh-server sudo rsync curl python3-hypothesis python3-yaml
LIST
      ;;
      vagrant) packages box && printf '%s\n' vagrant vagrant-libvirt rsync ;;
      bench) tr -s ' \n' '\n' <<'LIST'
        golang-go golang-github-hashicorp-memberlist-dev golang-github-hashicorp-serf-dev
        nghttp2-client iproute2 iputils-ping nftables rsync time
LIST
      ;;
      # With these an amd64 machine builds for arm64, and emulates it.
      arm64) printf '%s\n' g++-aarch64-linux-gnu qemu-user-static qemu-system-arm qemu-efi-aarch64 ipxe-qemu ;;
      # These are not installed: tests/promtool, tests/mysql and test_sites unpack them, and use parts.
      unpacked)
        printf '%s\n' mysql-server-core caddy pebble
        if exists promtool; then echo promtool; else echo prometheus; fi
      ;;
      *) die "no such group of packages: $group (provision.sh --help lists them)" ;;
    esac
  done | awk 'NF && !seen[$0]++'
}

# Held packages count as well, and so do the names that a package provides.
# Debian's Docker would replace the one from another source.
installed() {
  dpkg-query -W -f '${db:Status-Abbrev} ${Package}, ${Provides}\n' | sed -n 's/^.i  *//p' | tr , '\n' |
    awk 'NF { print $1 }'
  ! has_program dockerd || echo docker.io
  ! has_program docker || echo docker-cli
}

# Looks only where test hosts look.
has_program() { [ -x "$(PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin type -P "$1")" ]; }

missing() { packages "$@" | { grep -vxF -f <(installed) || true; }; }

# Prints the installed packages that apt would remove for these. If apt finds no solution, the installation says why.
displaced_by() {
  { apt-get --simulate --no-install-recommends --no-auto-remove install "$@" 2>/dev/null || true; } |
    awk '$1 == "Remv" { print $2 }' | xargs
}

refuse_conflicts() {
  local displaced package cause="the missing packages"
  displaced=$(displaced_by "$@")
  [ -n "$displaced" ] || return 0
  for package; do
    [ -z "$(displaced_by "$package")" ] || { cause=$package; break; }
  done
  die "installing $cause would remove $displaced. Nothing was installed: remove that yourself, or use a virtual machine"
}

# shellcheck disable=SC2086  # the list is words on purpose
install_missing() {
  local missing attempt
  "$(dirname "${BASH_SOURCE[0]}")/require" apt >&2
  missing=$(missing "$@")
  [ -n "$missing" ] || { echo "provision: every package is there"; return; }
  export DEBIAN_FRONTEND=noninteractive
  ls /var/lib/apt/lists/*_Packages* >/dev/null 2>&1 || apt-get -qq update || true
  for attempt in 1 2 3; do
    missing=$(missing "$@") # The names depend on apt's lists, which may be new.
    echo "provision: installing" "${missing//$'\n'/ }"
    refuse_conflicts $missing
    # Debian installs updates soon after it has booted. So wait for apt's lock instead of failing.
    if apt-get -qq -y --no-install-recommends --no-remove --no-auto-remove -o DPkg::Lock::Timeout=300 \
      -o Acquire::Retries=3 install $missing; then return; fi
    echo "provision: attempt $attempt failed; refreshing the package lists" >&2
    sleep $((attempt * 5))
    apt-get -qq update || true
  done
  die "could not install every package: see apt-get's words above"
}

# ---- services --------------------------------------------------------------------------------

state=/run/shakenfist-services # NAME.pid: "pid start-time"; NAME.unit: a systemd unit; NAME.log

# shellcheck disable=SC2016  # the probes are expanded by the shell that runs them
start_services() {
  [ -z "$(missing mariadb)" ] || install_missing mariadb
  mkdir -p "$state"
  if [ -d /run/systemd/system ]; then
    start_unit mariadb; start_unit virtlogd; start_unit libvirtd; start_unit docker
    return
  fi
  mkdir -p /run/mysqld && chown mysql:mysql /run/mysqld
  [ -d /var/lib/mysql/mysql ] || mariadb-install-db --user=mysql --skip-test-db >"$state/mysql.log"
  start mariadb 'mariadb-admin ping' mariadbd --user=mysql
  start virtlogd 'pid=$(cat /run/virtlogd.pid) && [ -d "/proc/$pid" ]' virtlogd
  start libvirtd 'virsh -c qemu:///system version' "${BASH_SOURCE[0]%/*}/without-dead-kvm" libvirtd
  # Without a bridge and firewall rules of its own: our containers get their links from us, and the
  # machine's network stays unchanged.
  start dockerd 'curl -sf --unix-socket /run/docker.sock http://docker/_ping' \
    dockerd --bridge=none --iptables=false --ip6tables=false --ip-forward=false
}

start_unit() {
  systemctl is-active --quiet "$1" && { echo "$1 runs"; return; }
  systemctl start "$1" || die "systemctl start $1 failed: see journalctl -u $1"
  touch "$state/$1.unit"
  echo "$1 started"
}

# start NAME PROBE COMMAND...: runs PROBE to find out whether the service runs. A list of processes
# would also contain those of test hosts (tests/hosts).
start() {
  local name=$1 probe=$2 try; shift 2
  bash -c "$probe" >/dev/null 2>&1 && { echo "$name runs"; return; }
  setsid "$@" >"$state/$name.log" 2>&1 </dev/null &
  echo "$! $(start_time $!)" >"$state/$name.pid"
  for try in $(seq 300); do
    bash -c "$probe" >/dev/null 2>&1 && { echo "$name started"; return; }
    kill -0 $! 2>/dev/null || break
    sleep 0.1
  done
  tail -n 20 "$state/$name.log" >&2
  die "$name did not start: its last words are above"
}

# The start time of a process, in ticks since boot. It tells whether a pid was used again.
start_time() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d' ' -f20; }

stop_services() {
  local name
  for name in dockerd libvirtd virtlogd mariadb; do stop "$name"; done
  for name in docker libvirtd virtlogd mariadb; do
    [ -e "$state/$name.unit" ] || continue
    systemctl stop "$name" && echo "$name stopped"
  done
  rm -rf "$state"
}

stop() {
  local pid began try
  [ -s "$state/$1.pid" ] || return 0
  read -r pid began <"$state/$1.pid"
  for try in $(seq 200); do
    if [ "$(start_time "$pid")" != "$began" ]; then echo "$1 stopped"; return; fi
    [ "$try" != 1 ] || kill -TERM "$pid"
    sleep 0.1
  done
  kill -KILL "$pid"
  echo "$1 killed: it did not stop within 20 s" >&2
}

main "$@"
