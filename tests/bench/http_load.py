# SPDX-License-Identifier: Apache-2.0
"""What the API is measured with: an instance, and a load of requests."""

import json
import pathlib
import re
import subprocess
import tempfile

from support import disk_images

EVENTS = 100
SECONDS = 2  # for each load
UNITS = {"us": 1e-3, "ms": 1, "s": 1e3}


def make_one_of_each(node):
    client = node.client()
    network = client.call("POST", "/networks", {
        "name": "net-0", "netblock": "10.0.0.0/16", "provide_dhcp": False, "provide_nat": False})
    image = pathlib.Path(node.bed.settings["BED_WWW_DIR"]) / "api.qcow2"
    image.write_bytes(disk_images.qcow2())
    made = client.create("vm-0", f"{node.bed.settings['BED_WWW_URL']}/{image.name}",
                         network=[{"network_uuid": network["uuid"]}])
    client.wait(made["uuid"], "created")
    node.virsh("destroy", f"sf-{node.cluster_id[:8]}-{made['uuid']}")
    node.bed.sql(node.database, "INSERT INTO events (position, object_type, object, timestamp, type, node, message,"
                 f" extra) SELECT -1, 'instance', '{made['uuid']}', UNIX_TIMESTAMP(), 'status', 'h1',"
                 f" CONCAT('event ', seq), '{{}}' FROM seq_1_to_{EVENTS}")
    return network["uuid"], made


def wrk(url, token, connections, body=None):
    """Returns the requests per second, and the median and the 99th percentile in milliseconds."""
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        if body:
            script.write(f'wrk.method = "POST"\nwrk.body = [[{json.dumps(body)}]]\n'
                         'wrk.headers["Content-Type"] = "application/json"\n')
        if token:
            script.write(f'wrk.headers["Authorization"] = "Bearer {token}"\n')
        script.flush()
        said = subprocess.run(
            ["wrk", "-t1", f"-c{connections}", f"-d{SECONDS}s", "--timeout", "30s", "--latency",
             "-s", script.name, url], check=True, text=True, capture_output=True).stdout
    wrong = re.search(r"Non-2xx.*|Socket errors.*", said)
    if wrong:
        raise RuntimeError(f"{url}: {wrong[0]}")
    latency = {name: float(value) * UNITS[unit]
               for name, value, unit in re.findall(r"(\d+)%\s+([\d.]+)(us|ms|s)\b", said)}
    return float(re.search(r"Requests/sec:\s+([\d.]+)", said)[1]), latency["50"], latency["99"]
