// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <variant>

#include "net/link.h"

struct nl_msg;

namespace sf::net {

struct FreeMessage {
  void operator()(nl_msg* message) const;
};
using MessageHandle = std::unique_ptr<nl_msg, FreeMessage>;

struct AllLinks {};
struct LinkNamed {
  std::string name;
};
struct LinksOfKind {
  std::string kind;
};
struct AllFdbEntries {};
struct FdbEntriesOf {
  int link = 0;
};
struct AllAddresses {};
struct AllProxyNeighbours {};
struct RouteTo {
  IpAddress address;
};
/// A query to the kernel.
using Question = std::variant<AllLinks, LinkNamed, LinksOfKind, AllFdbEntries, FdbEntriesOf,
                              AllAddresses, AllProxyNeighbours, RouteTo>;

MessageHandle ToMessage(const Question& question);
MessageHandle ToMessage(const Change& change);

/// Returns the messages of AddChecksumRule(), which nft's own syntax cannot express.
std::string ChecksumRuleBatch();

/// Whether the kernel's answer (an errno, or 0) means that the change is in effect.
bool IsDone(const Change& change, int error);

/// "remove link 7"
std::string Describe(const Change& change);
std::string Describe(const Question& question);

}  // namespace sf::net
