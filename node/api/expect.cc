// SPDX-License-Identifier: Apache-2.0
#include "node/api/expect.h"

#include "node/types/error.h"

namespace sf::api {

Result<void> CheckExpected(const nlohmann::json& expected, const nlohmann::json& current,
                           const std::string& name) {
  if (expected == false) {
    if (current.is_null()) return {};
    return Because(Reason::kNameInUse,
                   InField("expect", Fail(Code::kConflict, "{:.300} already exists", name)));
  }
  if (!expected.is_object()) return WrongField("expect", "must be an object or false");
  if (current.is_null())
    return InField("expect", Fail(Code::kNotFound, "{:.300} no longer exists", name));
  for (const auto& field : expected.items()) {
    if (current.value(field.key(), nlohmann::json()) != field.value())
      return InField("expect", Fail(Code::kConflict, "{:.300} was changed in the meantime", name));
  }
  return {};
}

}  // namespace sf::api
