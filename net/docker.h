// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/protocols/http_client.h"

namespace sf::net {

inline constexpr char kDockerSocket[] = "/run/docker.sock";

/// The wanted state of a container: on the host's network, with no rights but `capabilities`, and a
/// read-only file system.
struct ContainerSpec {
  std::string name;
  std::string image;
  std::vector<std::string> command = {};            ///< appended to the image's entrypoint
  std::map<std::string, std::string> folders = {};  ///< of the host, by their path inside
  std::vector<std::string> capabilities = {};
  /// Under systemd, the container runs in this slice. If it is empty, Docker chooses one.
  std::string slice = {};
};

struct Container {
  std::string id;
  std::string name;
  bool running = false;
  int exit_code = 0;
};

/// The containers of this cluster, by the Engine API of this host's Docker. A label with the
/// cluster's id marks them. A container of the same name without this label is somebody else's and
/// is never changed (kConflict).
///
/// The API version is the oldest that both sides support.
///
/// All calls can be repeated. Errors name the container and quote Docker. Thread: worker (blocks;
/// each call has a timeout); one at a time.
class Docker {
 public:
  Docker(std::string socket, std::string cluster_id)
      : socket_(std::move(socket)), cluster_id_(std::move(cluster_id)) {}

  /// Creates an image from `tar`, a root file system, unless `name` ("repository:tag") has this
  /// content already, which a digest in a label shows. Returns whether it was created.
  Result<bool> EnsureImage(const std::string& name, const std::string& tar,
                           const std::vector<std::string>& entrypoint);

  /// Removes the images that this cluster made, with any release, and returns their names.
  /// kConflict if a container uses one.
  Result<std::vector<std::string>> RemoveImages();
  /// Removes those of them that no container uses, except `kept`.
  Result<void> RemoveUnusedImages(const std::string& kept);

  /// Runs the container. It is left alone if it runs as specified, and created again otherwise.
  Result<Container> Ensure(const ContainerSpec& spec);
  Result<Container> Inspect(const std::string& name);  ///< kNotFound
  Result<std::vector<std::string>> List();             ///< names, also of stopped containers
  Result<void> Remove(const std::string& name);
  /// Runs a program in the container until it ends, and returns its output. kNotReady, with its
  /// standard error as message, if its exit status is not 0.
  Result<std::string> Run(const std::string& name, const std::vector<std::string>& command);

 private:
  struct Found {
    Container container;
    std::string digest;  ///< of the request that created it
  };
  /// The names of this cluster's images, by their ids. An image without a name has its id.
  Result<std::map<std::string, std::string>> ListImages();
  /// kConflict if the container is not ours.
  Result<Found> Find(const std::string& name);
  Result<Container> Create(const ContainerSpec& spec, const std::string& body);
  /// `request.url` is a path of the API, without its version.
  Result<HttpResponse> Call(const std::string& what, HttpRequest request);
  Result<HttpResponse> Ask(const std::string& what, HttpRequest request);
  Result<std::string> AgreeOnVersion(const std::string& what);

  std::string socket_;
  std::string cluster_id_;
  HttpClient http_;
  std::string version_;  ///< empty before it is agreed, and after a failed call
};

}  // namespace sf::net
