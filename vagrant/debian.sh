# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Functions that make a Debian from packages, for the box of Vagrant and for tests.

# host_suite: the name of this machine's release, like trixie or noble.
host_suite() { (. /etc/os-release && echo "$VERSION_CODENAME"); }

# kernel_name ARCHITECTURE: Linux's name for Debian's amd64 or arm64.
kernel_name() { if [ "$1" = amd64 ]; then echo x86_64; else echo aarch64; fi; }

is_foreign() { [ "$1" != "$(dpkg --print-architecture)" ]; }

# emulate ARCHITECTURE COMMAND...: returns if the kernel runs programs of that architecture. Otherwise it replaces
# this script by COMMAND, with qemu-user registered. That registration ends with the command's mount namespace.
emulate() {
  local name
  name=qemu-$(kernel_name "$1")
  # QEMU's default processor signs each return address, which takes very long to emulate.
  [ "$1" != arm64 ] || export QEMU_CPU=cortex-a72
  if ! is_foreign "$1" || [ -e "/proc/sys/fs/binfmt_misc/$name" ]; then return; fi
  # shellcheck disable=SC2016  # the inner shell expands these
  exec unshare --mount sh -ec 'mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc
    [ -e "/proc/sys/fs/binfmt_misc/$0" ] || cat "/usr/lib/binfmt.d/$0.conf" >/proc/sys/fs/binfmt_misc/register
    exec "$@"' "$name" "${@:2}"
}

# host_sources ORIGIN: the lines of sources.list by which this machine gets its release from Debian or Ubuntu.
host_sources() {
  ls /var/lib/apt/lists/*_Packages* >/dev/null 2>&1 || apt-get -qq update >&2
  # shellcheck disable=SC2016  # these are apt's variables
  apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' "Origin: $1" |
    sort -u | sed -nE "/ $(host_suite)(-updates|-security)? (main|universe)\$/p"
}

# guest_suite: this machine's release if that is one of Debian, and otherwise Debian 13.
guest_suite() { if [ -n "$(host_sources Debian)" ]; then host_suite; else echo trixie; fi; }

# debian_sources SUITE: this machine's sources of Debian, changed to that release. sid has no suites for updates.
debian_sources() { host_sources Debian | sed -E "s/ $(host_suite)(\S* main)\$/ $1\1/; / sid-/d"; }

# mirrors_for SUITE: prints mmdebstrap's mirrors, one a line. With none, mmdebstrap uses its default.
mirrors_for() {
  if [[ $1 = "$(host_suite)" && $1 != "$(guest_suite)" ]]; then
    host_sources "$(. /etc/os-release && echo "${ID^}")"
  elif [ -n "${SF_DEBIAN_MIRROR-}" ]; then
    echo "$SF_DEBIAN_MIRROR"
  else
    debian_sources "$1"
  fi
}

# make_debian SUITE FOLDER PACKAGES [OPTION...]: makes a system with apt and these packages, separated by commas. SUITE
# is a release of Debian, or this machine's own. The options are mmdebstrap's. Its output is shown only if it fails.
make_debian() {
  local said mirrors options=("${@:4}")
  mapfile -t mirrors < <(mirrors_for "$1")
  # The index of sid expires within days, if the mirror is a snapshot.
  [ "$1" != sid ] || options+=(--aptopt='Acquire::Check-Valid-Until "false"')
  said=$(mmdebstrap --mode=root --variant=apt --include="$3" --dpkgopt=force-unsafe-io \
    --aptopt='Acquire::Languages "none"' --aptopt='Acquire::Retries "3"' "${options[@]}" \
    "$1" "$2" "${mirrors[@]}" 2>&1 </dev/null) || { tail -n 30 <<<"$said" >&2; return 1; }
}

# packages_in FILE.deb FIELD: the packages in Depends or Recommends, for make_debian.
packages_in() { dpkg-deb -f "$1" "$2" | sed 's/ *([^)]*)//g; s/ *|[^,]*//g; s/, */,/g'; }

# configure_grub ROOT PARAMETER...: lets GRUB start the one kernel in ROOT at once, with a serial console.
configure_grub() {
  local kernel=("$1"/boot/vmlinuz-*)
  local version=${kernel[0]##*vmlinuz-}
  mkdir -p "$1/boot/grub"
  cat >"$1/boot/grub/grub.cfg" <<CFG
serial --unit=0 --speed=115200
terminal_input serial console
terminal_output serial console
set timeout=0
search --no-floppy --label root --set=root
linux /boot/vmlinuz-$version root=LABEL=root ro console=tty0 console=ttyS0,115200n8 ${*:2}
initrd /boot/initrd.img-$version
boot
CFG
}

# make_disk ROOT FILE MEGABYTES: writes a raw disk that a BIOS boots. It needs no loop device and no mount: mke2fs
# fills the file system from the folder, and GRUB is installed by writing boot.img and core.img one after the other.
make_disk() {
  # Only amd64 has GRUB for a BIOS. On another machine, ROOT must have it.
  local grub='' within=()
  ! is_foreign amd64 || grub=$1 within=(chroot "$1")
  truncate -s "$3M" "$2"
  echo 'start=2048, type=83, bootable' | sfdisk -q "$2"
  mke2fs -q -t ext4 -L root -O ^metadata_csum_seed -E offset=1048576,lazy_itable_init=0 -d "$1" \
    "$2" $((($3 - 1) * 1024))k
  "${within[@]}" grub-mkimage -O i386-pc -p '(hd0,msdos1)/boot/grub' \
    biosdisk part_msdos ext2 normal linux search search_label serial terminal configfile >"$2.core"
  [ "$(stat -c %s "$2.core")" -lt $((2047 * 512)) ] || { echo "GRUB does not fit before the partition" >&2; return 1; }
  dd if="$grub/usr/lib/grub/i386-pc/boot.img" of="$2" bs=440 count=1 conv=notrunc status=none
  dd if="$2.core" of="$2" bs=512 seek=1 conv=notrunc status=none
  rm "$2.core"
}
