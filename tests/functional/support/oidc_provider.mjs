// SPDX-License-Identifier: Apache-2.0
// Serves npm's oidc-provider with its own login form, which takes any password. The argument has the settings as JSON.
/* eslint-env node */

import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import Provider from "oidc-provider";

const { issuer, client, cert, key } = JSON.parse(process.argv[2]);
const provider = new Provider(issuer, {
  clients: [client],
  claims: { openid: ["sub"], email: ["email", "email_verified"], profile: ["name"] },
  pkce: { required: () => true },
  findAccount: (_, name) => ({ accountId: name, claims: () => ({ sub: name, email: `${name}@example.edu`, email_verified: true }) }),
});
// Its pages would load a font from the internet.
provider.use(async (context, next) => {
  await next();
  if (typeof context.body === "string") context.body = context.body.replace(/@import .*/, "");
});
const { hostname, port } = new URL(issuer);
createServer({ cert: readFileSync(cert), key: readFileSync(key) }, provider.callback()).listen(port, hostname);
