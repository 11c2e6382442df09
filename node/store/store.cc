// SPDX-License-Identifier: Apache-2.0
#include "node/store/store.h"

namespace sf::store {

Result<void> Store::Together(Finish finish, const std::function<Result<void>(Store&)>& body) {
  bool rolled_back_on_purpose = false;
  auto done = database.Transaction<void>([&](Session& session) -> Result<void> {
    Store nested(*this, session, finish);
    TRY(body(nested));
    TRY(nested.database.CheckEnclosing());
    if (finish == Finish::kCommit) return {};
    rolled_back_on_purpose = true;
    return Fail(Code::kInvalid, "a dry run");
  });
  if (rolled_back_on_purpose) return {};
  return done;
}

}  // namespace sf::store
