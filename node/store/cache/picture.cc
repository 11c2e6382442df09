// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/picture.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace sf::store {
namespace {

template <class T>
bool Fits(const std::optional<T>& wanted, const T& value) {
  return !wanted || *wanted == value;
}

/// Calls `visit` with the record `uuid`, if it exists, or with all records if it is unset.
template <class Map, class Id, class Visit>
void ForEach(const Map& map, const std::optional<Id>& uuid, Visit visit) {
  if (!uuid) {
    for (const auto& [id, kept] : map) visit(*kept);
  } else if (const auto named = map.find(*uuid); named != map.end()) {
    visit(*named->second);
  }
}

bool IsIn(const Instance& instance, const std::optional<NetworkId>& network) {
  return !network || std::ranges::contains(instance.interfaces, *network, &Interface::network);
}

template <class Record>
void SortByCreation(std::vector<const Kept<Record>*>& found) {
  std::ranges::sort(found, [](const Kept<Record>* a, const Kept<Record>* b) {
    return std::tie(a->created_at, a->uuid) < std::tie(b->created_at, b->uuid);
  });
}

}  // namespace

std::vector<const Kept<Instance>*> Picture::List(const InstanceFilter& filter) const {
  std::vector<const Kept<Instance>*> found;
  ForEach(instances, filter.uuid, [&](const Kept<Instance>& instance) {
    if (Fits(filter.name, instance.spec.name) &&
        Fits(filter.name_space, instance.spec.name_space) && Fits(filter.node, instance.node) &&
        Fits(filter.group, instance.member.group) && IsIn(instance, filter.network) &&
        filter.among.Contains(instance.uuid) &&
        (!filter.lineage || LineageOf(instance) == *filter.lineage) &&
        (!filter.only_failed || instance.state == InstanceState::kError)) {
      found.push_back(&instance);
    }
  });
  SortByCreation(found);
  return found;
}

std::vector<const Kept<Network>*> Picture::List(const NetworkFilter& filter) const {
  std::vector<const Kept<Network>*> found;
  ForEach(networks, filter.uuid, [&](const Kept<Network>& network) {
    if (Fits(filter.name, network.name) && Fits(filter.name_space, network.name_space) &&
        filter.among.Contains(network.uuid)) {
      found.push_back(&network);
    }
  });
  SortByCreation(found);
  return found;
}

std::vector<Interface> Picture::List(const InterfaceFilter& filter) const {
  std::vector<Interface> found;
  ForEach(instances, filter.instance, [&](const Instance& instance) {
    for (const Interface& interface : instance.interfaces) {
      if (Fits(filter.uuid, interface.uuid) && Fits(filter.network, interface.network)) {
        found.push_back(interface);
      }
    }
  });
  return found;
}

std::vector<Group> Picture::List(const GroupFilter& filter) const {
  std::vector<Group> found;
  std::ranges::copy_if(groups, std::back_inserter(found), [&](const Group& group) {
    return Fits(filter.uuid, group.uuid) && Fits(filter.name, group.name) &&
           Fits(filter.name_space, group.name_space);
  });
  return found;
}

const Interface* Picture::InterfaceForGroupPorts(const Instance& member) const {
  for (const Interface& nic : member.interfaces) {
    const auto network = networks.find(nic.network);
    if (!nic.ipv4.empty() && network != networks.end() && network->second->provide_nat) return &nic;
  }
  return nullptr;
}

std::vector<Guest> Picture::Guests(const std::optional<std::set<NetworkId>>& among) const {
  const auto is_listed = [&among](const NetworkId& network) {
    return !among || among->contains(network);
  };
  std::vector<Guest> guests;
  for (const auto& [id, instance] : instances) {
    if (std::ranges::none_of(instance->interfaces, is_listed, &Interface::network)) continue;
    const auto group = std::ranges::find(groups, instance->member.group, &Group::uuid);
    for (const Interface& one : instance->interfaces) {
      if (one.ipv4.empty()) continue;
      Guest& guest = guests.emplace_back(Guest{one.network, instance->spec.name, one.mac, one.ipv4,
                                               one.floating, one.published, one.open_ports});
      guest.instance = id;
      guest.floating_from = one.floating_from;
      if (group == groups.end()) continue;
      guest.group = group->name;
      guest.node = instance->node;
      guest.ready = instance->member.ready && IsThere(*instance);
      if (&one == InterfaceForGroupPorts(*instance)) guest.shared = group->published;
    }
  }
  std::erase_if(guests, [&](const Guest& guest) { return !is_listed(guest.network); });
  return guests;
}

std::vector<Picture::Shared<Instance>> Picture::InstancesChangedSince(const Picture& before) const {
  std::vector<Shared<Instance>> changed;
  for (const InstanceId& id : instances.ChangedSince(before.instances)) {
    for (const Picture* const rows : {&before, this}) {
      if (rows->instances.contains(id)) changed.push_back(rows->instances.at(id));
    }
  }
  return changed;
}

const NamespaceKey* Picture::FindKey(const NamespaceId& name_space, const std::string& name) const {
  const auto space = keys.find(name_space);
  if (space == keys.end()) return nullptr;
  const auto key = std::ranges::find(space->second, name, &NamespaceKey::name);
  return key == space->second.end() ? nullptr : &*key;
}

NamespaceId Picture::ParentOf(const NamespaceId& name_space) const {
  for (const auto& [parent, of_it] : children) {
    if (of_it.contains(name_space)) return parent;
  }
  return {};
}

std::vector<NamespaceId> Picture::WithChildren(const NamespaceId& name_space) const {
  std::vector<NamespaceId> all = {name_space};
  if (const auto found = children.find(name_space); found != children.end())
    all.insert(all.end(), found->second.begin(), found->second.end());
  return all;
}

Caller Picture::WithRelations(Caller caller) const {
  const auto trust = trusted_by.find(caller.name_space);
  caller.trusted_by = trust == trusted_by.end() ? std::set<NamespaceId>() : trust->second;
  const auto family = children.find(caller.name_space);
  caller.has_budget = family != children.end();
  caller.children = caller.has_budget ? family->second : std::set<NamespaceId>();
  caller.parent = ParentOf(caller.name_space);
  return caller;
}

Caller Picture::CallerFor(const NamespaceId& name_space) const {
  return WithRelations(Caller::Within(name_space));
}

}  // namespace sf::store
