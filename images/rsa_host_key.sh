# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# A job skips the RSA host key, but its sshd may be set up to use no other. This script runs at the end of the first boot,
# so it also sees the settings that the user data has written.
key=/etc/ssh/ssh_host_rsa_key
[ ! -e $key ] || exit 0
grep -qsi '^[[:space:]]*HostKey.*rsa' /etc/ssh/sshd_config /etc/ssh/sshd_config.d/* || exit 0

ssh-keygen -q -t rsa -N '' -f $key
for name in ssh sshd; do
  systemctl reset-failed $name
  if systemctl restart $name || service $name restart; then break; fi
done 2>/dev/null
exit 0 # cloud-init would report any other status as a failed boot.
