// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/model/namespace.h"
#include "node/store/sql/database.h"

// The files of NamespaceStore share these steps.
namespace sf::store {

/// Marks the row as changed when its keys or its trust change, because other nodes look only at the
/// row.
Result<void> NoteNamespaceChange(Session& session, const NamespaceId& name);

/// Replaces a key of the same name.
Result<void> InsertKey(Session& session, const NamespaceId& name, const NamespaceKey& key,
                       const Grantor& by);

}  // namespace sf::store
