// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/types/codec.h"

namespace sf::cli {

/// Names a field of a request or an answer by the members that lead to it, so that the compiler
/// finds a wrong name: &InstanceView::name, or {&InstanceView::video, &VideoSpec::model}. A number
/// chooses an entry of a list.
class FieldPath {
 public:
  FieldPath() = default;

  template <class T, class Member, class... Steps>
  // NOLINTNEXTLINE(google-explicit-constructor): a member alone is the usual path.
  FieldPath(Member T::* first, Steps... steps) : text_(KeyOf(first)) {
    (text_.append("/").append(Step(steps)), ...);
  }

  /// Returns a text such as "video/model", or an empty one for no field.
  const std::string& text() const { return text_; }
  bool operator==(const FieldPath&) const = default;

 private:
  static std::string Step(int index) { return std::to_string(index); }
  static std::string Step(auto member) { return KeyOf(member); }

  std::string text_;
};

}  // namespace sf::cli
