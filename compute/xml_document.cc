// SPDX-License-Identifier: Apache-2.0
#include "compute/xml_document.h"

#include <libxml/parser.h>
#include <libxml/tree.h>
#include <libxml/xpath.h>

#include <mutex>
#include <utility>

namespace sf::compute {
namespace {

template <class T>
using XmlHandle = std::unique_ptr<T, void (*)(T*)>;

const xmlChar* ToXmlChars(const char* text) { return reinterpret_cast<const xmlChar*>(text); }

/// Returns null for malformed XML. It loads no file and no entity.
XmlHandle<xmlDoc> ParseXml(const std::string& text) {
  static std::once_flag initialised;
  std::call_once(initialised, xmlInitParser);
  return {xmlReadMemory(text.data(), static_cast<int>(text.size()), nullptr, "UTF-8",
                        XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING),
          xmlFreeDoc};
}

template <class Write>
std::string WrittenBy(Write write) {
  const XmlHandle<xmlBuffer> buffer(xmlBufferCreate(), xmlBufferFree);
  write(buffer.get());
  return reinterpret_cast<const char*>(xmlBufferContent(buffer.get()));
}

}  // namespace

struct XmlDocument::Tree {
  std::vector<xmlNode*> Select(const std::string& path) const {
    if (!document) return {};
    const XmlHandle<xmlXPathContext> context(xmlXPathNewContext(document.get()),
                                             xmlXPathFreeContext);
    const XmlHandle<xmlXPathObject> found(xmlXPathEval(ToXmlChars(path.c_str()), context.get()),
                                          xmlXPathFreeObject);
    if (!found || xmlXPathNodeSetIsEmpty(found->nodesetval)) return {};
    const xmlNodeSet& nodes = *found->nodesetval;
    return {nodes.nodeTab, nodes.nodeTab + nodes.nodeNr};
  }

  XmlHandle<xmlDoc> document;
};

XmlDocument::XmlDocument(std::string text)
    : original_(std::move(text)), tree_(std::make_unique<Tree>(Tree{ParseXml(original_)})) {}

XmlDocument::~XmlDocument() = default;

std::vector<std::string> XmlDocument::Values(const std::string& path) const {
  std::vector<std::string> values;
  for (const xmlNode* const node : tree_->Select(path))
    values.push_back(WrittenBy([node](xmlBuffer* buffer) { xmlNodeBufGetContent(buffer, node); }));
  return values;
}

std::string XmlDocument::Value(const std::string& path) const {
  const auto values = Values(path);
  return values.empty() ? "" : values.front();
}

std::string XmlDocument::Element(const std::string& path) const {
  const auto nodes = tree_->Select(path);
  if (nodes.empty()) return "";
  return WrittenBy([node = nodes.front()](xmlBuffer* buffer) {
    xmlNodeDump(buffer, node->doc, node, /*level=*/0, /*format=*/0);
  });
}

void XmlDocument::Append(const std::string& path, const std::string& child) {
  const auto parsed = ParseXml(child);
  if (!parsed) return;
  for (xmlNode* const node : tree_->Select(path)) {
    xmlAddChild(node,
                xmlDocCopyNode(xmlDocGetRootElement(parsed.get()), node->doc, /*recursive=*/1));
    is_edited_ = true;
  }
}

void XmlDocument::Remove(const std::string& path) {
  for (xmlNode* const node : tree_->Select(path)) {
    xmlUnlinkNode(node);
    xmlFreeNode(node);
    is_edited_ = true;
  }
}

void XmlDocument::SetAttribute(const std::string& path, const char* name,
                               const std::string& value) {
  for (xmlNode* const node : tree_->Select(path)) {
    xmlSetProp(node, ToXmlChars(name), ToXmlChars(value.c_str()));
    is_edited_ = true;
  }
}

void XmlDocument::RemoveAttribute(const std::string& path, const char* name) {
  for (xmlNode* const node : tree_->Select(path)) {
    if (xmlUnsetProp(node, ToXmlChars(name)) == 0) is_edited_ = true;
  }
}

std::string XmlDocument::Text() const { return is_edited_ ? Element("/*") : original_; }

}  // namespace sf::compute
