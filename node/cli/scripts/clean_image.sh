# SPDX-License-Identifier: Apache-2.0
# Arguments: HOME BUILD_ID KEY...
# The last step of sf build, as root. Removes the working directory, the builder's SSH keys, and everything that would
# give all instances of the image the same identity. sf cannot log in again, so success is also reported on the console.
set -e
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
rm -rf "$1/work"
build_id=$2
shift 2

# Only cloud-init is sure to make new host keys, so other images keep those of OpenSSH.
if command -v cloud-init >/dev/null && test -d /run/cloud-init; then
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

cut -d: -f6 /etc/passwd | sort -u | while read -r home; do
  file=$home/.ssh/authorized_keys
  test -f "$file" || continue
  for key; do
    others=$(grep -vF -e "$key" "$file" || true)
    printf '%s\n' "$others" >"$file"
  done
done

# cloud-init has only locked the password of the image's source, so its hash would be shared with the image.
test ! -f /etc/shadow || sed -i 's/^\([^:]*\):!\$[^:]*:/\1:!:/' /etc/shadow
rm -f /etc/shadow- /var/lib/systemd/random-seed /var/lib/systemd/credential.secret /var/lib/dhcp/*.leases \
  /var/lib/dhcpcd/*.lease /var/lib/dhcpcd/duid /var/lib/dhcpcd/secret /etc/dropbear/*_host_key
# With these, systemd would catch up on daily jobs such as upgrades soon after each boot of an old image.
rm -f /var/lib/systemd/timers/stamp-*
test -h /var/lib/dbus/machine-id || rm -f /var/lib/dbus/machine-id
if test -s /etc/machine-id; then
  rm -rf "/var/log/journal/$(cat /etc/machine-id)"
  umount /etc/machine-id 2>/dev/null || true
  : >/etc/machine-id
fi
sync
fstrim -a 2>/dev/null || true
# sudo may log this script on the console, so the script does not spell the report out.
printf 'sf build %s is clean\n' "$build_id" 2>/dev/null >/dev/console || true
