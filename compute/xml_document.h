// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

namespace sf::compute {

/// Reads and edits XML by XPath. Operators write their templates freely, so a search in the text
/// would miss other quotes, and find comments.
///
/// Malformed XML has no elements and stays as it is, so that libvirt names the fault.
///
/// Thread: one at a time.
class XmlDocument {
 public:
  explicit XmlDocument(std::string text);
  ~XmlDocument();
  XmlDocument(const XmlDocument&) = delete;
  XmlDocument& operator=(const XmlDocument&) = delete;

  /// Returns the text of each attribute or element at `path`.
  std::vector<std::string> Values(const std::string& path) const;
  /// Returns the first of these, or an empty text.
  std::string Value(const std::string& path) const;
  /// Returns the XML of the first element at `path`, or an empty text.
  std::string Element(const std::string& path) const;

  /// Adds the XML `child` at the end of each element at `path`.
  void Append(const std::string& path, const std::string& child);
  /// Removes each element at `path`. None of them may contain another one.
  void Remove(const std::string& path);
  void SetAttribute(const std::string& path, const char* name, const std::string& value);
  void RemoveAttribute(const std::string& path, const char* name);

  /// Returns the whole document. Without an edit, that is the original text.
  std::string Text() const;

 private:
  struct Tree;

  const std::string original_;
  const std::unique_ptr<Tree> tree_;
  bool is_edited_ = false;
};

}  // namespace sf::compute
