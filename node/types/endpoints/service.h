// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/types/apply_lock.h"
#include "node/types/change.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/event.h"
#include "node/types/instance_request.h"
#include "node/types/lab_deadline.h"
#include "node/types/metadata.h"
#include "node/types/node.h"
#include "node/types/scope.h"
#include "node/types/status.h"

namespace sf::endpoints {

inline constexpr Endpoint<Empty, Bytes> kGetHomePage = {
    {.id = "getHomePage",
     .method = kGet,
     .path = "/",
     .summary = "List the capabilities that clients check for; a browser is redirected to /ui",
     .access = Access::kPublic,
     .media_type = "text/html"}};

inline constexpr Endpoint<Empty, Bytes> kGetMetrics = {
    {.id = "getMetrics",
     .method = kGet,
     .path = "/metrics",
     .summary = "Metrics of this node, for Prometheus",
     .access = Access::kPublic,
     .media_type = "text/plain"}};

inline constexpr Endpoint<Empty, Bytes> kGetInstanceMetrics = {
    {.id = "getInstanceMetrics",
     .method = kGet,
     .path = "/metrics/instances",
     .summary = "Metrics of your instances on this node, for Prometheus",
     .media_type = "text/plain"}};

inline constexpr Endpoint<Empty, Bytes> kGetWebPage = {{.id = "getWebPage",
                                                        .method = kGet,
                                                        .path = "/ui",
                                                        .summary = "The web page",
                                                        .access = Access::kPublic,
                                                        .media_type = "text/html"}};

inline constexpr Endpoint<Empty, Bytes> kGetWebPageFile = {{.id = "getWebPageFile",
                                                            .method = kGet,
                                                            .path = "/ui/{file}",
                                                            .summary = "A file of the web page",
                                                            .access = Access::kPublic,
                                                            .media_type = "text/javascript"}};

inline constexpr Endpoint<Empty, Bytes> kGetWebPageLibrary = {
    {.id = "getWebPageLibrary",
     .method = kGet,
     .path = "/ui/lib/{path}",
     .summary = "A JavaScript library of the web page. If it is not installed on this node, the "
                "error names its package.",
     .access = Access::kPublic,
     .form = Form::kFolder,
     .media_type = "text/javascript"}};

inline constexpr Endpoint<Empty, JsonObject> kGetApiDescription = {
    {.id = "getApiDescription",
     .method = kGet,
     .path = "/openapi.json",
     .summary = "This document",
     .access = Access::kPublic,
     .example = R"({"openapi": "3.1.0"})"}};

inline constexpr Endpoint<AllEventsQuery, std::vector<EventView>> kListEvents = {
    {.id = "listEvents",
     .method = kGet,
     .path = "/events",
     .summary = "List the events of a namespace, or of the whole cluster for administrators, "
                "newest first. Events outlive their objects.",
     .is_scoped = true,
     .errors = {404},
     .can_wait = true}};

inline constexpr Endpoint<Scope, StatusView> kGetStatus = {
    {.id = "getStatus",
     .method = kGet,
     .path = "/status",
     .summary = "Get the problems of the cluster and its nodes; namespaces other than system get "
                "their own problems and limits",
     .is_scoped = true,
     .errors = {404}}};

inline constexpr Endpoint<Empty, std::string> kCheckLiveness = {
    {.id = "checkLiveness",
     .method = kGet,
     .path = "/livez",
     .summary = "Liveness check: 200 while this node is responding",
     .access = Access::kPublic,
     .example = R"("ok")"}};

inline constexpr Endpoint<Empty, std::string> kCheckReadiness = {
    {.id = "checkReadiness",
     .method = kGet,
     .path = "/readyz",
     .summary = "Readiness check: 200 while this node can reach the database",
     .access = Access::kPublic,
     .errors = {503},
     .example = R"("ok")"}};

inline constexpr Endpoint<Empty, HealthView> kCheckHealth = {
    {.id = "checkHealth",
     .method = kGet,
     .path = "/healthz",
     .summary = "Get the problems and statistics of this node. 503 if it cannot read or write the "
                "database.",
     .access = Access::kPublic,
     .errors = {503}}};

inline constexpr Endpoint<Empty, Bytes> kGetAuthority = {
    {.id = "getAuthority",
     .method = kGet,
     .path = "/authority",
     .summary = "Get the CA certificates of the nodes, as PEM; empty without API_TLS_CA",
     .access = Access::kPublic,
     .media_type = "text/plain"}};

inline constexpr Endpoint<Empty, ClientView> kDescribeClient = {
    {.id = "describeClient",
     .method = kGet,
     .path = "/client",
     .summary = "Get the platform that this node's sf binary runs on, and how to verify this node "
                "when downloading it",
     .errors = {404}}};

inline constexpr Endpoint<Empty, Bytes> kGetClient = {{.id = "getClient",
                                                       .method = kGet,
                                                       .path = "/client/sf",
                                                       .summary = "Download this node's sf binary",
                                                       .access = Access::kPublic,
                                                       .errors = {404},
                                                       .media_type = "application/octet-stream"}};

inline constexpr Endpoint<DryRunRequest, std::vector<StepOutcome>> kTrySteps = {
    {.id = "trySteps",
     .method = kPost,
     .path = "/dry-run",
     .summary = "Validate several creations, changes and deletions together, without applying any. "
                "The response lists them in a valid order.",
     .repeat = Repeat::kSafe,
     .form = Form::kRead,
     .errors = {404, 406, 409, 507}}};

inline constexpr Endpoint<ApplyLockRequest, void> kTakeApplyLock = {
    {.id = "takeApplyLock",
     .method = kPost,
     .path = "/apply-lock",
     .summary = "Acquire the advisory lock of a namespace for 15 s, as sf apply does. It does not "
                "block other requests.",
     .repeat = Repeat::kSafe,
     .errors = {404, 409}}};

inline constexpr Endpoint<ApplyLockRequest, void> kRenewApplyLock = {
    {.id = "renewApplyLock",
     .method = kPut,
     .path = "/apply-lock",
     .summary = "Renew the lock for another 15 s. This works even after it has expired, unless "
                "another holder has acquired it since.",
     .repeat = Repeat::kSafe,
     .errors = {404, 409}}};

inline constexpr Endpoint<ApplyLockRequest, void> kReleaseApplyLock = {
    {.id = "releaseApplyLock",
     .method = kDelete,
     .path = "/apply-lock",
     .summary = "Release the lock, if this holder has it",
     .repeat = Repeat::kSafe,
     .errors = {404}}};

inline constexpr Endpoint<Scope, std::vector<LabDeadlineView>> kListLabDeadlines = {
    {.id = "listLabDeadlines",
     .method = kGet,
     .path = "/lab-deadlines",
     .summary = "List the lab files of one namespace that have a deadline",
     .errors = {404}}};

inline constexpr Endpoint<LabDeadlineRequest, void> kSetLabDeadline = {
    {.id = "setLabDeadline",
     .method = kPut,
     .path = "/lab-deadlines",
     .summary = "Set when the cluster deletes all instances, groups and networks whose metadata "
                "key sf-apply has this name",
     .repeat = Repeat::kSafe,
     .errors = {404, 409, 507}}};

}  // namespace sf::endpoints
