# SPDX-License-Identifier: Apache-2.0
"""A web server on `infra` that hears no ICMP, as many servers behind firewalls and load balancers do."""

import contextlib
from collections.abc import Iterator

from support.cluster import Bed

BYTES = 200_000


@contextlib.contextmanager
def deaf_server(bed: Bed) -> Iterator[str]:
    """Yields the URL of a file of BYTES."""
    (bed.dir / "infra/www/large").write_bytes(bytes(BYTES))
    bed.run("infra", "nft", "add table ip deaf; add chain ip deaf in { type filter hook input priority 0; };"
                            " add rule ip deaf in ip protocol icmp drop")
    try:
        bed.run("infra", "ip", "route", "flush", "cache")  # An earlier test may have taught it the MTU.
        yield f"http://{bed.settings['BED_INFRA']}/large"
    finally:
        bed.run("infra", "nft", "delete table ip deaf")
