// SPDX-License-Identifier: Apache-2.0
#include "node/types/replicas.h"

#include "tests/catch.h"

namespace sf {

TEST_CASE("DescribeReplicaShortage: up to three nodes should each have a replica") {
  CHECK(DescribeReplicaShortage(1, 2) == "the database has only 1 of 2 replicas");
  CHECK(DescribeReplicaShortage(2, 9) == "the database has only 2 of 3 replicas");
  CHECK(DescribeReplicaShortage(1, 1).empty());
  CHECK(DescribeReplicaShortage(2, 2).empty());
  CHECK(DescribeReplicaShortage(3, 9).empty());
  CHECK(DescribeReplicaShortage(0, 9).empty());
}

}  // namespace sf
