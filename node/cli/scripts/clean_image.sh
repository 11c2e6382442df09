# SPDX-License-Identifier: Apache-2.0
# Arguments: HOME before KEYS
#            HOME after KEYS BUILD_ID [scrub]
# The first and the last step of sf build, as root. Together they remove the passwords and SSH keys that the guest had
# before the build's command, and KEYS, with which sf logs in.
# The last one also removes the working directory, and everything that would give all instances
# of the image the same identity. sf cannot log in again after it, so success is also reported on the console.
set -e
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
home=$1 step=$2 keys=$3 build_id=${4-} scrub=${5-}

has_cloud_init() { command -v cloud-init >/dev/null && test -d /run/cloud-init; }

# Lists the files with authorized keys.
key_files() {
  patterns=".ssh/authorized_keys .ssh/authorized_keys2 /etc/dropbear/authorized_keys"
  patterns="$patterns $(sshd -T 2>/dev/null | sed -n 's/^authorizedkeysfile //p')"
  awk -F: -v patterns="$patterns" '{
    for (i = split(patterns, files, " "); i > 0; i--) {
      gsub("%h", $6, files[i]); gsub("%u", $1, files[i]); gsub("%U", $3, files[i])
      print (files[i] ~ /^\// ? "" : $6 "/") files[i]
    } }' /etc/passwd | sort -u | while IFS= read -r file; do
    test ! -s "$file" || printf '%s\n' "$file"
  done
}

# Leaves only those lines of the file $1 that grep selects with the other arguments. The file keeps its owner.
keep_lines() {
  file=$1
  shift
  lines=$(grep "$@" "$file" || true)
  if test -n "$lines"; then printf '%s\n' "$lines" >"$file"; else : >"$file"; fi
}

# QEMU discards only whole clusters, so the rest of a cluster would keep the blocks of deleted files.
overwrite_free_space() {
  for reserve in /sys/fs/ext4/*/reserved_clusters; do test ! -w "$reserve" || echo 0 >"$reserve"; done
  df -Pk 2>/dev/null | awk '/^\/dev\// && !seen[$1]++ { print int($2 / 1024), $6 }' | while read -r megabytes top; do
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
  key_files | while IFS= read -r file; do
    others=$(grep -vF -e "$keys" "$file" | grep -c '^[^#]*AAAA' || true)
    test "$others" = 0 || echo "sf: removed the SSH keys in $file, unless the command adds them again"
    keep_lines "$file" -F -e "$keys"
  done
  # Without cloud-init, the built-in password may be the only way to log in. With "!", sshd might refuse the keys, too.
  if has_cloud_init && test -f /etc/shadow; then
    hash='[^:!*]\{13,\}'
    sed -n "s/^\([^:]*\):$hash:.*/sf: locked the password of \1, unless the command sets a new one/p" /etc/shadow
    sed -i "s/^\([^:]*\):$hash:/\1:*:/" /etc/shadow
  fi
  exit
fi

rm -rf "$home/work"
key_files | while IFS= read -r file; do keep_lines "$file" -vF -e "$keys"; done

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
