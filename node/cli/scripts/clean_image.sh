# SPDX-License-Identifier: Apache-2.0
# Arguments: HOME before
#            HOME after BUILD_ID [scrub]
# The first and the last step of sf build, as root. Together they remove the passwords and SSH keys that the guest had
# before the build's command. The last one also removes the working directory, and everything that would give all instances
# of the image the same identity. sf cannot log in again after it, so success is also reported on the console.
set -e
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
home=$1 step=$2 build_id=${3-} scrub=${4-}
mark='(removed by sf build)'

has_cloud_init() { command -v cloud-init >/dev/null && test -d /run/cloud-init; }

# Runs the sed script $1 on each file with authorized keys.
edit_keys() {
  patterns=".ssh/authorized_keys .ssh/authorized_keys2 /etc/dropbear/authorized_keys"
  patterns="$patterns $(sshd -T 2>/dev/null | sed -n 's/^authorizedkeysfile //p')"
  awk -F: -v patterns="$patterns" '{
    for (i = split(patterns, files, " "); i > 0; i--) {
      gsub("%h", $6, files[i]); gsub("%u", $1, files[i]); gsub("%U", $3, files[i])
      print (files[i] ~ /^\// ? "" : $6 "/") files[i]
    } }' /etc/passwd | sort -u | while IFS= read -r file; do
    test ! -s "$file" || sed -i "$1" "$(readlink -f "$file")"
  done
}

# QEMU discards only whole clusters, so the rest of a cluster would keep the blocks of deleted files.
overwrite_free_space() {
  for reserve in /sys/fs/ext4/*/reserved_clusters; do test ! -w "$reserve" || echo 0 >"$reserve"; done
  df -Pk / /var /home 2>/dev/null | awk '/^\/dev\// && !seen[$1]++ { print int($2 / 1024), $6 }' | while read -r megabytes top; do
    zeros=$top/.sf-build-zeros
    touch "$zeros" 2>/dev/null || continue
    chattr +C "$zeros" 2>/dev/null || true # btrfs would compress them.
    dd if=/dev/zero bs=1M count="$megabytes" >>"$zeros" 2>/dev/null || true
    sync
    # Once the file is written, the file system releases what it had reserved for that.
    dd if=/dev/zero bs=4k count=65536 >>"$zeros" 2>/dev/null || true
    sync
    rm "$zeros"
  done
}

if test "$step" = before; then
  # The build needs its own key until the end, so the keys only get a comment now.
  edit_keys "/$mark/!s/.\$/& $mark/"
  # Without cloud-init, the built-in password may be the only way to log in. With "!", sshd might refuse the keys, too.
  if has_cloud_init && test -f /etc/shadow; then
    hash='[^:!*]\{13,\}'
    sed -n "s/^\([^:]*\):$hash:.*/sf: locked the password of \1, unless the command sets a new one/p" /etc/shadow
    sed -i "s/^\([^:]*\):$hash:/\1:*:/" /etc/shadow
  fi
  exit
fi

rm -rf "$home/work"
edit_keys "/$mark/d"

# Only cloud-init is sure to make new host keys, so other images keep those of OpenSSH.
if has_cloud_init; then
  test -e /run/cloud-init/result.json || cloud-init status --wait >/dev/null || true
  # cloud-init would also delete the scripts that the build has installed for later boots.
  scripts=/var/lib/cloud/scripts aside=/var/lib/cloud-scripts.$$
  if test -d $scripts; then mv $scripts $aside; fi
  cloud-init clean --logs
  if test -d $aside; then rm -rf $scripts; mv $aside $scripts; fi
  rm -f /etc/ssh/ssh_host_*
  # On Red Hat's systems, cloud-init only adds to this file, and tells NetworkManager to leave it alone.
  if test ! -h /etc/resolv.conf && grep -qs '^[;#] Created by cloud-init' /etc/resolv.conf; then : >/etc/resolv.conf; fi
  rm -f /etc/NetworkManager/conf.d/99-cloud-init.conf
fi

# cloud-init has only locked the password of the image's source, so its hash would be shared with the image.
test ! -f /etc/shadow || sed -i 's/^\([^:]*\):!!*\$[^:]*:/\1:!:/' /etc/shadow
rm -f /etc/shadow- /var/backups/shadow.bak
test ! -s /etc/security/opasswd || : >/etc/security/opasswd
rm -f /var/lib/systemd/random-seed /var/lib/systemd/credential.secret /var/lib/dhcp/*.leases \
  /var/lib/dhcpcd/*.lease /var/lib/dhcpcd/duid /var/lib/dhcpcd/secret /etc/dropbear/*_host_key
# With these, systemd would catch up on daily jobs such as upgrades soon after each boot of an old image.
rm -f /var/lib/systemd/timers/stamp-*
test -h /var/lib/dbus/machine-id || rm -f /var/lib/dbus/machine-id
if test -s /etc/machine-id; then
  rm -rf /var/log/journal/*
  umount /etc/machine-id 2>/dev/null || true
  : >/etc/machine-id
fi
sync
test -z "$scrub" || overwrite_free_space
sync
fstrim -a 2>/dev/null || true
# sudo may log this script on the console, so the script does not spell the report out.
printf 'sf build %s is clean\n' "$build_id" 2>/dev/null >/dev/console || true
