// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/types/field.h"

namespace sf {

/// A whole request for an object that exists has these further fields.
template <class Create>
struct Update : Create {
  bool replace = false;
  bool dry_run = false;
};

template <class Create>
void ListApiFields(Update<Create>& request, auto field) {
  ListApiFields(static_cast<Create&>(request), field);
  field("replace", request.replace,
        {.about = "Allow a change that replaces the object or deletes disks"});
  field("dry_run", request.dry_run, {.about = "Validate the request without changing anything"});
}

}  // namespace sf
