# SPDX-License-Identifier: Apache-2.0
# A network with instances. docs/clients.md shows how to use this module.

terraform {
  required_providers {
    restapi = {
      source  = "Mastercard/restapi"
      version = "~> 3.0"
    }
  }
}

variable "network" {
  description = "The name of the network."
  type        = string
}

variable "netblock" {
  description = "Its addresses."
  type        = string
  default     = "10.0.0.0/24"
}

variable "instances" {
  description = "The instances by name. memory is in MB, user_data is plain text, and float adds a floating address, which needs open_ports."
  type = map(object({
    image      = string
    cpus       = optional(number)
    memory     = optional(number)
    ssh_key    = optional(string)
    user_data  = optional(string)
    float      = optional(bool, false)
    open_ports = optional(list(string))
  }))
}

# The provider would plan each change as one in place. So these resources hold the requests, and trigger replacements.
resource "terraform_data" "network" {
  input = { name = var.network, netblock = var.netblock }
}

resource "terraform_data" "instance" {
  for_each = var.instances
  input = {
    name      = each.key
    image     = each.value.image
    cpus      = each.value.cpus
    memory    = each.value.memory
    ssh_key   = each.value.ssh_key
    user_data = each.value.user_data == null ? null : base64encode(each.value.user_data)
    network = [merge(
      { network_uuid = restapi_object.network.id, float = each.value.float },
      { for field, ports in { open_ports = each.value.open_ports } : field => ports if ports != null }
    )]
  }
}

resource "restapi_object" "network" {
  path                    = "/networks"
  read_path               = "/networks/{id}?deleted=false"
  destroy_path            = "/networks/{id}?wait=60"
  id_attribute            = "uuid"
  data                    = jsonencode(terraform_data.network.input)
  ignore_server_additions = true

  lifecycle {
    replace_triggered_by = [terraform_data.network]

    # After a 404, the provider keeps the resource, and only empties its id and its data.
    postcondition {
      condition     = self.id != ""
      error_message = "Network ${var.network} was deleted by hand. To make a new one, apply with -replace."
    }
  }
}

resource "restapi_object" "instance" {
  for_each                = var.instances
  path                    = "/instances"
  create_path             = "/instances?wait=600"
  read_path               = "/instances/{id}?wait=60&deleted=false"
  destroy_path            = "/instances/{id}?wait=600"
  id_attribute            = "uuid"
  data                    = jsonencode(terraform_data.instance[each.key].input)
  ignore_server_additions = true

  lifecycle {
    replace_triggered_by = [terraform_data.instance[each.key]]

    postcondition {
      condition     = self.id != ""
      error_message = "Instance ${each.key} was deleted or replaced by hand. To make a new one, apply with -replace."
    }
    postcondition {
      condition     = try(self.api_data.state, "created") == "created"
      error_message = try("Instance ${each.key} is in state ${self.api_data.state}: ${self.api_data.error_message}", "")
    }
  }
}

locals {
  interfaces = { for name, one in restapi_object.instance : name => try(jsondecode(one.api_response).interfaces[0], {}) }
}

output "addresses" {
  description = "The address of each instance in the network."
  value       = { for name, nic in local.interfaces : name => try(nic.ipv4, null) }
}

output "floating_addresses" {
  description = "The floating address of each instance, or null."
  value       = { for name, nic in local.interfaces : name => try(nic.floating, null) }
}
