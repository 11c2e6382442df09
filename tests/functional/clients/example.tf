# SPDX-License-Identifier: Apache-2.0
# command_line/test_manual.py imitates the calls with which the provider applies this file.

terraform {
  required_providers {
    shakenfist = { source = "shakenfist/shakenfist" }
  }
}

provider "shakenfist" {
  server_url = "http://192.0.2.11:13000"
  namespace  = "team1"
  key        = "a long secret"
}

resource "shakenfist_network" "front" {
  name         = "front"
  netblock     = "10.0.0.0/24"
  provide_dhcp = true
  provide_nat  = true
}

resource "shakenfist_instance" "web1" {
  name   = "web1"
  cpus   = 1
  memory = 1024
  disk {
    size = 8
    base = "http://example.com/debian.qcow2"
    bus  = "virtio"
    type = "disk"
  }
  video {
    model  = "cirrus"
    memory = 16384
  }
  network {
    network_uuid = shakenfist_network.front.id
  }
  metadata = {
    owner = "ops"
  }
}

resource "shakenfist_float" "web1" {
  interface = shakenfist_instance.web1.network[0].interface_uuid
}
