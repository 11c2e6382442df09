// SPDX-License-Identifier: Apache-2.0
// Creates an instance with types that were generated from the API's description:
//   npx openapi-typescript http://192.0.2.11:13000/openapi.json -o api.ts
import createClient from "openapi-fetch";
import type { operations, paths } from "./api.js";

declare const process: { env: Record<string, string> };

const { SHAKENFIST_API_URL, SHAKENFIST_NAMESPACE, SHAKENFIST_KEY } = process.env;
const api = createClient<paths>({
  baseUrl: SHAKENFIST_API_URL,
  headers: { Authorization: `Basic ${btoa(`${SHAKENFIST_NAMESPACE}:${SHAKENFIST_KEY}`)}` },
});

const body: operations["createInstance"]["requestBody"]["content"]["application/json"] = {
  name: "typed", cpus: 1, memory: 64, disk: [{ size: 1 }],
};
const { data, error } = await api.POST("/instances", { body });
if (!data) throw new Error(JSON.stringify(error));

const events = await api.GET("/instances/{ref}/events", { params: { path: { ref: data.uuid }, query: { limit: 1 } } });
console.log(data.name, events.data?.length);
