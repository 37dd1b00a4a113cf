// An application on openid-client. It shows the claims of its last ID token and of UserInfo, or the error of its last request.

import { createServer } from "node:http";
import * as client from "openid-client";

const { ISSUER, SECRET, URL: base, PORT } = process.env;
const configuration = await client.discovery(new URL(ISSUER), "portal", SECRET);
const verifier = client.randomPKCECodeVerifier();
const parameters = {
  redirect_uri: `${base}/callback`,
  scope: "openid email",
  code_challenge: await client.calculatePKCECodeChallenge(verifier),
  code_challenge_method: "S256",
};
let tokens;

async function readClaims(url) {
  tokens =
    url.pathname === "/callback"
      ? await client.authorizationCodeGrant(configuration, url, { pkceCodeVerifier: verifier })
      : await client.refreshTokenGrant(configuration, tokens.refresh_token);
  const claims = tokens.claims();
  return { claims, userinfo: await client.fetchUserInfo(configuration, tokens.access_token, claims.sub) };
}

createServer(async (request, response) => {
  const url = new URL(request.url, base);
  if (url.pathname === "/") {
    response.writeHead(303, { location: client.buildAuthorizationUrl(configuration, parameters).href }).end();
  } else if (url.pathname === "/callback" || url.pathname === "/refresh") {
    const shown = await readClaims(url).catch((error) => ({ error: error.error ?? error.cause?.status }));
    response.writeHead(200, { "content-type": "text/html" }).end(`<pre>${JSON.stringify(shown)}</pre>`);
  } else {
    response.end();
  }
}).listen(PORT, "127.0.0.1");
