// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <vector>

#include "node/control/context.h"
#include "node/control/differences.h"
#include "node/model/group.h"

namespace sf::control {

// These functions turn the request of a group into members, and compare members with it.

/// Returns a member whose images and networks are not looked up. It is pure.
Result<WantedInstance> ParseMember(const Group& group, const nlohmann::json& request);

/// Returns member `number` as the group's owner would ask for it now.
Result<WantedInstance> DescribeMember(Context& context, const Group& group,
                                      std::int64_t number = 1);

/// Creates member `number`, in the place of one that is gone.
Result<void> MakeMember(Context& context, const Group& group, std::int64_t number,
                        const Tenure& tenure);

/// Call this when a group gets a new request. Its URLs may have other files by now, so this node
/// looks at them again, and RehearseMember() waits for that.
Result<void> RefreshImages(Context& context, const WantedInstance& member);

/// Returns the error that MakeMember() or the build would have if `member` were deleted first, as
/// far as it can be known. Has this node fetch new images, and returns kNotReady until they are
/// fetched.
Result<void> RehearseMember(Context& context, const Group& group, const Instance& member,
                            const Tenure& tenure);

/// Returns the differences that only a replacement of `member` can remove. Its owner may have added
/// further interfaces. The function is pure.
std::vector<Difference> CompareMember(const Instance& member, const WantedInstance& described,
                                      ImageNames names);

/// Finds the members that can stay. `group` has the new request, and `described` is its member, if
/// that could be looked up. The function is pure.
store::RequestEffects CompareRequests(const Group& before, const Group& group,
                                      const Result<WantedInstance>& described,
                                      const std::vector<Instance>& members, ImageNames names);

/// `error` is about the request for the members, which `body` has in its field `instance`.
std::unexpected<Error> InMember(const nlohmann::json& body, Error error);

}  // namespace sf::control
