# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Argument: "ipv6" if the guest uses DHCPv6.
# cloud-init gives the copy of a disk new host keys, but leaves it the machine ID of its source. This boothook replaces
# that, at the first boot only. A restore and an undo keep the instance ID, and so have no first boot.
for mark in /var/lib/cloud/instance/sem/config_*; do
  [ ! -e "$mark" ] || exit 0
done
[ "$(find /var/lib/cloud/instances -mindepth 1 -maxdepth 1 | wc -l)" -gt 1 ] || exit 0

old=$(cat /etc/machine-id 2>/dev/null)
new=$(echo "$INSTANCE_ID" | tr -d -)
[ -n "$old" ] && [ ${#new} = 32 ] && [ "$new" != "$old" ] || exit 0
echo "$new" >/etc/machine-id || exit 0
[ ! -f /var/lib/dbus/machine-id ] || echo "$new" >/var/lib/dbus/machine-id
[ -d /run/systemd/system ] || exit 0

# journalctl reads only the directory of the present ID.
for journal in /var/log/journal /run/log/journal; do
  [ ! -d "$journal/$old" ] || mv -T "$journal/$old" "$journal/$new"
done
systemctl try-restart systemd-journald

# The lease of DHCPv6 belongs to an ID that networkd derives from the old one, and the next boot would wait for its end.
# Since version 253, networkd releases it when it stops.
if [ "$1" = ipv6 ] && [ "$(systemctl --version | awk '{ print $2; exit }')" -ge 253 ] &&
  systemctl --quiet is-active systemd-networkd; then
  systemctl restart systemd-networkd
  /lib/systemd/systemd-networkd-wait-online --any --ipv4 --timeout=30
fi
exit 0 # cloud-init would report any other status as a degraded boot.
