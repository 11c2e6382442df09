# SPDX-License-Identifier: Apache-2.0
"""A change with an unknown field is refused, so the API must know each field that the original's clients send."""

import re

from support.case import NodeTest
from support.cluster import gate

pytestmark = gate
NONSENSE = [[]]  # No request with this value changes anything.
NIC = "network_uuid address macaddress model float"
ANNOTATED = ("instances/{ref}", "networks/{ref}", "artifacts/{ref}", "interfaces/{uuid}", "blobs/{uuid}",
             "nodes/{name}", "auth/namespaces/{name}")
# The changes of sf-client up to 0.8.3, of its Ansible verbs, and of the Go client. Each other one has no body.
# 0.8.3 also sends `scopes` if its user asks for them. They are refused, because the key would have more rights.
FIELDS = {
    "POST /auth": "namespace key",
    "POST /auth/namespaces": "namespace key_name key",
    "POST /auth/namespaces/{name}/keys": "key_name key expiry",
    "PUT /auth/namespaces/{name}/keys": "key_name key expiry",
    "PUT /auth/namespaces/{name}/keys/{key}": "key",
    "POST /auth/namespaces/{name}/trust": "external_namespace",
    "POST /networks": "name namespace netblock provide_dhcp provide_nat provide_dns",
    "DELETE /networks": "confirm namespace clean_wait",
    "DELETE /networks/{ref}": "namespace",
    "POST /networks/{ref}/dns": "name value",
    "DELETE /networks/{ref}/dns": "name",
    "POST /instances": "name namespace cpus memory network disk ssh_key user_data video configdrive metadata"
                       " side_channels uefi secure_boot nvram_template placed_on",
    "POST /instances disk": "base size bus type",
    "POST /instances network": NIC,
    "POST /instances video": "model memory vdi",
    "DELETE /instances": "confirm namespace",
    "DELETE /instances/{ref}": "namespace",
    "POST /instances/{ref}/interfaces": "network",
    "POST /instances/{ref}/interfaces network": NIC,
    "POST /instances/{ref}/snapshot": "all device thin",
    "POST /instances/{ref}/agent/put": "blob_uuid path mode",
    "POST /instances/{ref}/agent/get": "path",
    "POST /instances/{ref}/agent/execute": "command_line",
    "POST /artifacts": "url shared namespace",
    "DELETE /artifacts": "confirm namespace",
    "POST /artifacts/{ref}/versions": "max_versions",
    "POST /artifacts/upload/{name}": "upload_uuid blob_uuid source_url shared namespace artifact_type",
    "POST /label/{name}": "blob_uuid",
    "POST /label/{namespace}/{name}": "blob_uuid",
    **{f"POST /{owner}/metadata": "key value" for owner in ANNOTATED},
    **{f"PUT /{owner}/metadata/{{key}}": "value" for owner in ANNOTATED},
}


class OriginalFields(NodeTest):
    def test_each_field_of_the_originals_clients_is_known(self) -> None:
        for place, fields in FIELDS.items():
            method, path, *parts = place.split()
            body = dict.fromkeys(fields.split(), NONSENSE)
            for part in parts:
                body = {part: [body] if path == "/instances" and part != "video" else body}
            path = re.sub(r"\{\w+\}", "absent", path)
            with self.subTest(place):
                self.assertNotIn("is not a known field", self.admin.request(method, path, body).error)
                self.assertIn("is not a known field", self.admin.refused(400, method, path, {**body, "colour": 1}))
