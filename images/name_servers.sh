# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Arguments: the name servers of the config drive. Without any, DHCP provides them.
# On Red Hat's systems, cloud-init only adds to resolv.conf, and tells NetworkManager to leave that file alone. So the copy
# of a guest would keep the servers of the original's network. This boothook replaces them, at the first boot only.
file=/etc/resolv.conf
[ ! -e /var/lib/cloud/instance/sem/config_ssh ] || exit 0
[ ! -h $file ] || exit 0
grep -qs '^[;#] Created by cloud-init' $file || exit 0

if [ $# = 0 ]; then
  : >$file
  rm -f /etc/NetworkManager/conf.d/99-cloud-init.conf
  pkill -HUP -x NetworkManager
else
  other_lines=$(grep -v '^nameserver' $file)
  { printf '%s\n' "$other_lines" && printf 'nameserver %s\n' "$@"; } >$file
fi
exit 0 # cloud-init would report any other status as a degraded boot.
