// SPDX-License-Identifier: Apache-2.0
#include "net/services_image.h"

#include <archive.h>
#include <archive_entry.h>

#include <sstream>

#include "net/services_folder.h"
#include "net/sysctl.h"
#include "node/base/file.h"
#include "node/process/child_process.h"

namespace sf::net {
namespace {

constexpr char kProgram[] = "/usr/sbin/sf-services";
constexpr char kDnsmasq[] = "/usr/sbin/dnsmasq";

/// Contents by their absolute paths. A path that ends in a slash is a folder.
using ImageFiles = std::map<std::string, std::string>;

/// Adds this host's `program` as `path`, with its loader and libraries. The libraries go to
/// /usr/lib, because the container's loader knows neither this host's cache nor our own folder.
Result<void> AddProgram(const std::string& program, const char* path, ImageFiles& files) {
  constexpr std::size_t kLargest = std::size_t{1} << 30;
  files[path] = TRY(ReadWhole(program, kLargest));
  std::istringstream lines(TRY(RunChild({"ld.so", "--list", program}, {})));
  for (std::string line; std::getline(lines, line);) {
    std::string name, arrow, library;
    std::istringstream(line) >> name >> arrow >> library;
    const bool is_loader = name.starts_with('/');
    const std::string inside = is_loader ? name : "/usr/lib/" + name;
    if ((is_loader || library.starts_with('/')) && !files.contains(inside))
      files[inside] = TRY(ReadWhole(is_loader ? name : library, kLargest));
  }
  return {};
}

/// Otherwise Docker chooses their mode, and dnsmasq's user might not get through them.
void AddParentDirectories(ImageFiles& files) {
  ImageFiles parents;
  for (const auto& [path, content] : files) {
    for (auto slash = path.find('/', 1); slash != path.npos; slash = path.find('/', slash + 1))
      parents.try_emplace(path.substr(0, slash + 1));
  }
  files.merge(parents);
}

/// All entries belong to root, are executable and dated 0, so the same files give the same bytes.
Result<std::string> Tar(const ImageFiles& files) {
  std::string bytes;
  const auto append = [](archive*, void* to, const void* piece, std::size_t size) {
    static_cast<std::string*>(to)->append(static_cast<const char*>(piece), size);
    return static_cast<la_ssize_t>(size);
  };
  const std::unique_ptr<archive, decltype(&archive_write_free)> tar(archive_write_new(),
                                                                    archive_write_free);
  const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(),
                                                                            archive_entry_free);
  bool good = archive_write_set_format_ustar(tar.get()) == ARCHIVE_OK &&
              archive_write_open(tar.get(), &bytes, nullptr, append, nullptr) == ARCHIVE_OK;
  for (const auto& [path, content] : files) {
    archive_entry_set_pathname(entry.get(), path.c_str() + 1);
    archive_entry_set_mode(entry.get(), (path.ends_with('/') ? AE_IFDIR : AE_IFREG) | 0755);
    archive_entry_set_size(entry.get(), std::ssize(content));
    good = good && archive_write_header(tar.get(), entry.get()) == ARCHIVE_OK &&
           archive_write_data(tar.get(), content.data(), content.size()) >= 0;
  }
  if (good && archive_write_close(tar.get()) == ARCHIVE_OK) return bytes;
  return Fail(Code::kInternal, "cannot pack the image: {}", archive_error_string(tar.get()));
}

}  // namespace

Result<std::string> ServicesImage(const std::string& sf_services, const std::string& dnsmasq) {
  ImageFiles files;
  TRY(AddProgram(sf_services, kProgram, files));
  TRY(AddProgram(dnsmasq, kDnsmasq, files));
  // RunChild() needs prlimit.
  for (const char* tool : {"/usr/bin/ping", "/usr/bin/prlimit"}) TRY(AddProgram(tool, tool, files));
  // dnsmasq looks up its default user, or root if the template is that of an older release.
  files["/etc/passwd"] = "root:x:0:0:root:/:/bin/false\nnobody:x:65534:65534::/:/bin/false\n";
  files["/etc/group"] = "root:x:0:\n";
  files["/etc/nsswitch.conf"] = "passwd: files\ngroup: files\nhosts: files\n";
  for (const std::string folder : {"/dev", "/proc", "/run", "/sys", "/tmp",
                                   ServicesFolder::kInContainer, kSysctlsInContainer}) {
    files[folder + "/"] = "";
  }
  AddParentDirectories(files);
  return Tar(files);
}

std::vector<std::string> ServicesEntrypoint() {
  return {kProgram, ServicesFolder::kInContainer, kDnsmasq};
}

std::vector<std::string> PingCommand(const NetworkId& network, const std::string& address) {
  return {kProgram, "ping", ServicesFolder::kInContainer, network.value, address};
}

ContainerSpec ServicesContainer(const std::string& image, const std::string& folder) {
  return {.name = "shakenfist-services",
          .image = image,
          .command = {},
          .folders = {{ServicesFolder::kInContainer, folder}, {kSysctlsInContainer, kSysctls}},
          // For namespaces and links. dnsmasq needs raw sockets, low ports, and a user of its own.
          .capabilities = {"NET_ADMIN", "SYS_ADMIN", "NET_RAW", "NET_BIND_SERVICE", "SETUID",
                           "SETGID", "CHOWN", "KILL"},
          // The package gives this slice more weight than all guests have.
          .slice = "shakenfist.slice"};
}

}  // namespace sf::net
