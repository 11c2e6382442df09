# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# host_suite: the name of this machine's Debian, like trixie.
host_suite() { (. /etc/os-release && echo "$VERSION_CODENAME"); }

# debian_sources SUITE: the lines of sources.list of a Debian for mmdebstrap, from wherever this machine gets
# its own packages.
debian_sources() {
  ls /var/lib/apt/lists/*_Packages* >/dev/null 2>&1 || apt-get -qq update
  # shellcheck disable=SC2016  # these are apt's variables
  apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' \
    'Created-By: Packages' 'Origin: Debian' 'Component: main' | sort -u |
    sed -nE "s/ $(host_suite)(-[a-z]+)? main\$/ $1\1 main/p"
}

# make_debian SUITE FOLDER PACKAGES [OPTION...]: makes a Debian with apt and these packages, separated by commas.
# The options are mmdebstrap's. Its output is shown only if it fails.
make_debian() {
  local said
  said=$(mmdebstrap --mode=root --variant=apt --include="$3" --dpkgopt=force-unsafe-io \
    --aptopt='Acquire::Languages "none"' --aptopt='Acquire::Retries "3"' "${@:4}" \
    "$1" "$2" - <<<"$(debian_sources "$1")" 2>&1) || { tail -n 30 <<<"$said" >&2; return 1; }
}

# packages_in FILE.deb FIELD: the packages in Depends or Recommends, for make_debian.
packages_in() { dpkg-deb -f "$1" "$2" | sed 's/ *([^)]*)//g; s/ *|[^,]*//g; s/, */,/g'; }
