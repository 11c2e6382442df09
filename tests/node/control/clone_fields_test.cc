// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/clone_fields.h"

#include <set>

#include "tests/catch.h"

namespace sf::control {

/// Initialises a field of any type.
struct AnyField {
  template <class T>
  operator T() const;
};

namespace {

/// Returns the number of fields of an aggregate, which is the most initialisers that it accepts.
/// Each base class counts as one.
template <class Record, class... Fields>
constexpr std::size_t CountFields() {
  if constexpr (requires { Record{Fields()..., AnyField()}; }) {
    return CountFields<Record, Fields..., AnyField>();
  } else {
    return sizeof...(Fields);
  }
}

template <class Record, class... Members>
void CheckListsEachFieldOnce(const std::tuple<Members...>& listed, std::size_t fields) {
  const Record record;
  const auto distinct = std::apply(
      [&](auto... member) { return std::set<const void*>{&(record.*member)...}; }, listed);
  INFO("each field belongs in exactly one list of node/control/instances/clone_fields.h");
  CHECK(distinct.size() == sizeof...(Members));
  CHECK(distinct.size() == fields);
}

TEST_CASE("Clone: each field of a spec is either copied or listed as left out") {
  constexpr std::size_t kBases = 2;
  CheckListsEachFieldOnce<InstanceSpec>(std::tuple_cat(kClonedOfSpec, kNotClonedOfSpec),
                                        CountFields<InstanceSpec>() - kBases +
                                            CountFields<InstanceSettings>() +
                                            CountFields<InstanceHistory>());
}

TEST_CASE("Clone: each field of an interface is either copied or listed as left out") {
  constexpr std::size_t kBases = 1;
  CheckListsEachFieldOnce<InterfaceSpec>(
      std::tuple_cat(kClonedOfInterface, kNotClonedOfInterface),
      CountFields<InterfaceSpec>() - kBases + CountFields<IngressSpec>());
}

}  // namespace
}  // namespace sf::control
