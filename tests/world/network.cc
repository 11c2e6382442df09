// SPDX-License-Identifier: Apache-2.0
// These take the place of gossip, of HTTP between programs, and of the networks of guests.
#include <algorithm>
#include <utility>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cluster/cluster.h"
#include "node/http/message.h"
#include "node/protocols/http_client.h"
#include "node/reconcile/agents/agents.h"
#include "node/reconcile/networks/mesh_keeper.h"
#include "tests/world/world.h"

namespace sf {
namespace {

using world::Host;
using world::World;

bool was_sent = false;

Result<HttpResponse> Deliver(const std::string& method, const std::string& url,
                             const HttpHeaders& headers, const std::string& body) {
  const std::size_t begin = url.find("//") + 2;
  Host& host = World::Current().FindHost(url.substr(begin, url.find(':', begin) - begin));
  http::Request request;
  request.method = method;
  request.target = url.substr(url.find('/', begin));
  const std::size_t end = request.target.find('?');
  request.path = request.target.substr(0, end);
  if (end != std::string::npos) {
    for (const std::string& pair : SplitAt(request.target.substr(end + 1), '&')) {
      const std::size_t equals = std::min(pair.find('='), pair.size());
      request.query.emplace(pair.substr(0, equals),
                            http::DecodeFormText(pair.substr(std::min(equals + 1, pair.size()))));
    }
  }
  request.headers.assign(headers.begin(), headers.end());
  request.body = body;
  request.remote_address = "192.0.2.100";
  request.request_id = RandomHex(8);
  const bool is_up = host.is_up();
  auto response = host.Serve(request);
  was_sent = is_up;
  if (!response) return Fail(Code::kUnavailable, "{}: no answer", url);
  return *std::move(response);
}

}  // namespace

Result<HttpResponse> HttpClient::Request(const HttpRequest& request) {
  return Deliver(request.method, request.url, request.headers, request.body);
}

bool HttpClient::WasSent() const { return was_sent; }

Result<HttpHead> HttpClient::Download(const HttpDownload& download, const OnHead& on_head,
                                      const Sink& sink, const std::stop_token& /*stop*/) {
  const HttpResponse response = TRY(Deliver("GET", download.url, download.headers, ""));
  if (on_head(response.head) && !response.body.empty()) TRY(sink(response.body));
  return response.head;
}

Result<std::unique_ptr<Cluster>> Cluster::Join(EventLoop& loop, WorkerPool& workers,
                                               store::Store& /*store*/,
                                               store::CurrentPicture& /*rows*/,
                                               ClusterSettings settings, Outside outside) {
  Host& host = *Host::Current();
  host.on_nudged = outside.on_nudged;
  auto cluster =
      std::unique_ptr<Cluster>(new Cluster(loop, workers, std::move(settings), std::move(outside)));
  host.advert = cluster->advert_;
  return cluster;
}

void Cluster::SetLimit(const gossip::Amounts& limit) {
  Host::Current()->advert.capacity.limit = limit;
}

void Cluster::SetInstances(std::size_t count, const gossip::Amounts& used) {
  Host::Current()->advert.capacity.instances = static_cast<std::int64_t>(count);
  Host::Current()->advert.capacity.used = used;
}

void Cluster::SetImages(std::set<std::uint32_t> marks) {
  Host::Current()->advert.images = std::move(marks);
}

void Cluster::Nudge(const NodeId& node) {
  for (Host& host : World::Current().hosts()) {
    if (host.name() == node && host.is_up()) host.Post(host.on_nudged);
  }
}

void Cluster::Tick() {
  ClusterView view;
  for (const Host& host : World::Current().hosts()) {
    view.members.push_back(host.AsMember());
    view.members.back().self = host.name() == settings_.self;
    if (host.serves_networks()) view.role.holder = host.name();
  }
  const bool has_changed = !std::ranges::equal(view.members, view_.Read()->members, {},
                                               &MemberView::state, &MemberView::state);
  view_.Write(std::move(view));
  if (has_changed) outside_.on_peers_changed();
}

Result<reconcile::MeshEnd> reconcile::MeshKeeper::Join(const Network& /*network*/,
                                                       const Interface& interface) {
  return MeshEnd{net::TapName(interface.uuid)};
}

void reconcile::MeshKeeper::Describe(NodeRecord& /*node*/) {}

Result<void> net::GuestNics::Remove(const InstanceId& /*instance*/) { return {}; }

Result<void> reconcile::Agents::Flush(const InstanceId& id) {
  return Fail(Code::kNotReady, "instance {} has no agent", id);
}

}  // namespace sf
