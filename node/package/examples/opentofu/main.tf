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

locals {
  requests = { for name, one in var.instances : name => {
    name      = name
    image     = one.image
    cpus      = one.cpus
    memory    = one.memory
    ssh_key   = one.ssh_key
    user_data = one.user_data == null ? null : base64encode(one.user_data)
    network = [merge(
      { network_uuid = restapi_object.network.id, float = one.float },
      { for field, ports in { open_ports = one.open_ports } : field => ports if ports != null }
    )]
  } }
}

# The provider would plan each change as one in place. So this resource holds the request, and triggers a replacement.
resource "terraform_data" "network" {
  input = { name = var.network, netblock = var.netblock }
}

# This holds the request from which the present disks were made. The plan shows fresh disks as its replacement.
resource "terraform_data" "disks" {
  for_each         = local.requests
  input            = each.value
  triggers_replace = [each.value.image, each.value.ssh_key, each.value.user_data, restapi_object.network.id]

  lifecycle {
    ignore_changes = [input]
  }
}

# In a state from the module of 0.7.0, this holds the last request, until the disks are replaced.
resource "terraform_data" "instance" {
  for_each = local.requests

  lifecycle {
    ignore_changes       = [input]
    replace_triggered_by = [terraform_data.disks[each.key]]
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

# This creates and deletes an instance, and the next two resources change it. The ID is the instance's first UUID.
# current:UUID follows it through all replacements.
resource "restapi_object" "instance" {
  for_each                = local.requests
  path                    = "/instances"
  create_path             = "/instances?wait=600"
  read_path               = "/instances/current:{id}?wait=600&deleted=false"
  update_method           = "GET"
  update_path             = "/instances/current:{id}"
  destroy_path            = "/instances/current:{id}?wait=600"
  id_attribute            = "uuid"
  data                    = jsonencode(each.value)
  ignore_server_additions = true

  lifecycle {
    ignore_changes       = [data]
    replace_triggered_by = [restapi_object.network.id]

    precondition {
      condition     = contains(["null", jsonencode(terraform_data.disks[each.key].input)], jsonencode(terraform_data.instance[each.key].input))
      error_message = "The module is new, and instance ${each.key} has changed. Apply the module first, and then the change."
    }
    postcondition {
      condition     = self.id != ""
      error_message = "Instance ${each.key} was deleted by hand. Restore it, or apply with -replace to make a new one."
    }
  }
}

# Only this request may replace disks, and it is sent only if the plan replaces terraform_data.disks.
resource "restapi_object" "disks" {
  for_each                = terraform_data.disks
  path                    = "/instances"
  create_method           = "GET"
  create_path             = "/instances/current:${restapi_object.instance[each.key].id}"
  read_path               = "/instances/current:{id}?wait=600"
  update_path             = "/instances/current:{id}?wait=600"
  destroy_method          = "GET"
  id_attribute            = "uuid"
  data                    = jsonencode(each.value.input)
  update_data             = jsonencode(merge(each.value.input, { restart = true, replace = true }))
  ignore_server_additions = true

  lifecycle {
    replace_triggered_by = [restapi_object.instance[each.key].id]

    postcondition {
      condition     = try(self.api_data.state, "created") == "created"
      error_message = try("Instance ${each.key} is in state ${self.api_data.state}: ${self.api_data.error_message}", "")
    }
  }
}

# All other changes. The cluster refuses one that would cost the disks, as after a disk was added by hand.
resource "restapi_object" "settings" {
  for_each                = local.requests
  depends_on              = [restapi_object.disks]
  path                    = "/instances"
  create_method           = "GET"
  create_path             = "/instances/current:${restapi_object.instance[each.key].id}"
  read_path               = "/instances/current:{id}?wait=600"
  update_path             = "/instances/current:{id}?wait=600"
  destroy_method          = "GET"
  id_attribute            = "uuid"
  data                    = jsonencode(each.value)
  update_data             = jsonencode(merge(each.value, { restart = true }))
  ignore_server_additions = true

  lifecycle {
    replace_triggered_by = [restapi_object.instance[each.key].id]

    postcondition {
      condition = !can(jsondecode(self.api_response).restart.state) || alltrue([
        for field in ["cpus", "memory"] : each.value[field] == null || tostring(each.value[field]) == try(self.api_data[field], "")
      ])
      error_message = "Instance ${each.key} has not been resized. See: sf instance show ${each.key}"
    }
  }
}

locals {
  interfaces = { for name, one in restapi_object.settings : name => try(jsondecode(one.api_response).interfaces[0], {}) }
}

output "addresses" {
  description = "The address of each instance in the network."
  value       = { for name, nic in local.interfaces : name => try(nic.ipv4, null) }
}

output "floating_addresses" {
  description = "The floating address of each instance, or null."
  value       = { for name, nic in local.interfaces : name => try(nic.floating, null) }
}
