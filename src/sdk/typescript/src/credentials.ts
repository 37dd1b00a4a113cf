// Gets and refreshes access tokens. Secrets live in closures, so that logging a client shows none.

import { type AssertionSource, assertionFileOfEnvironment, readAssertion } from "./assertion.js";
import { form, path } from "./encoding.js";
import { ApiError, missingField } from "./errors.js";
import { Flight } from "./flight.js";
import type { RefreshToken, Tokens } from "./generated/types.js";
import { newIdempotencyKey } from "./platform.js";
import { readJson, type Transport } from "./transport.js";

/** At most one of `token`, `apiKey`, `clientId` and `session`. */
export interface Credentials {
  /** An access token, or a function that returns the current one. */
  token?: string | TokenSource | undefined;
  /** The API key of a service account. */
  apiKey?: string | undefined;
  /** An application with `api_access.service`. Requires one of the next three. */
  clientId?: string | undefined;
  clientSecret?: string | undefined;
  /**
   * The file with the token of a CI job or a pod, for a federated credential. It is read at each sign-in. The default
   * is `CONCLAVE_CLIENT_ASSERTION_FILE`.
   */
  clientAssertionFile?: string | undefined;
  /** Returns such a token, at each sign-in. */
  clientAssertion?: AssertionSource | undefined;
  /** The response of a sign-in, or only its `refresh_token`. That works once, so give it to only one client. */
  session?: Partial<Tokens> | undefined;
  /** Gets the new tokens of `session`, to store them. If it throws, so does the client's next call. */
  onRefresh?: ((tokens: Tokens) => void | Promise<void>) | undefined;
}

/** Is called for each request, and once more with the token if a node has rejected that. */
export type TokenSource = (rejected?: string) => string | Promise<string>;

type Grant = Pick<Tokens, "access_token" | "expires_in">;

export function tokenSource(transport: Transport, account: string, credentials: Credentials): TokenSource | undefined {
  const { token, apiKey, clientId, clientSecret, session, onRefresh } = credentials;
  if ([token, apiKey, clientId, session].filter(Boolean).length > 1) {
    throw new TypeError("Pass only one of `token`, `apiKey`, `clientId` and `session`.");
  }
  const assertion = selectAssertion(credentials);
  const mistake = typeof token === "string" && NOT_TOKENS[token.trim().slice(0, 4)];
  if (mistake) throw new TypeError(`\`token\` must be an access token, but is ${mistake}.`);

  const post = (endpoint: string, body: object, key: string): Promise<Tokens> =>
    transport.send<Tokens>({
      method: "POST",
      target: path`/v1/accounts/${account}/` + endpoint,
      headers: { "content-type": "application/json", "idempotency-key": key },
      body: JSON.stringify(body),
      read: readJson,
    });

  if (token) return typeof token === "string" ? () => token : token;
  // Secrets from files often end with a newline.
  if (apiKey)
    return refreshing(() => post("service-accounts/sign-in", { api_key: apiKey.trim() }, newIdempotencyKey()));
  if (clientId && assertion) return refreshing(() => signInWorkload(transport, account, clientId, assertion));
  if (clientId) {
    const body = form({ ...GRANT, client_id: clientId, client_secret: clientSecret?.replace(/[\r\n]+$/, "") });
    return refreshing(() => transport.sendToOidc<Tokens>(account, "token", { ...FORM_POST, body }));
  }
  return session && sessionSource(session, (body, key) => post("tokens/refresh", body, key), onRefresh);
}

/** Checks that a client has exactly one proof. Returns that, unless it is a secret. */
function selectAssertion(credentials: Credentials): AssertionSource | string | undefined {
  const { clientId, clientSecret, clientAssertion, clientAssertionFile } = credentials;
  if (clientAssertion && typeof clientAssertion !== "function") {
    throw new TypeError("`clientAssertion` must be a function that returns the current token.");
  }

  const proofs = [clientSecret, clientAssertion, clientAssertionFile].filter(Boolean).length;
  const fallback = clientId && proofs === 0 ? assertionFileOfEnvironment() : undefined;
  if (!fallback && proofs !== (clientId ? 1 : 0)) {
    throw new TypeError(
      "Pass `clientId` and one of `clientSecret`, `clientAssertionFile`, `clientAssertion` together.",
    );
  }
  return clientAssertion || clientAssertionFile || fallback;
}

/** An attempt with an unknown outcome may use up a single-use token, so the next one reads the source again. */
async function signInWorkload(
  transport: Transport,
  account: string,
  clientId: string,
  source: AssertionSource | string,
): Promise<Tokens> {
  let token = "";
  let mayBeSpent = false;
  async function renewBody(): Promise<string> {
    const fresh = await readAssertion(source, transport.timeoutMs);
    mayBeSpent = fresh === token;
    token = fresh;
    return form({ ...GRANT, client_id: clientId, client_assertion_type: JWT_BEARER, client_assertion: token });
  }

  const body = await renewBody();
  try {
    return await transport.sendToOidc<Tokens>(account, "token", { ...FORM_POST, body, renewBody });
  } catch (error) {
    if (error instanceof ApiError && error.code === "invalid_client") {
      error.message += ` (${mayBeSpent ? SPENT_HINT : ""}${TEST_HINT})`;
    }
    throw error;
  }
}

function sessionSource(
  session: Partial<Tokens>,
  post: (body: RefreshToken, key: string) => Promise<Tokens>,
  onRefresh: Credentials["onRefresh"],
): TokenSource {
  const { access_token = "", expires_in = 0 } = session;
  if (!session.refresh_token) return () => access_token;
  let { refresh_token } = session;
  // One key for each refresh token: after a lost response, another key would count as theft and revoke the session.
  let key = newIdempotencyKey();

  async function refresh(): Promise<Tokens> {
    const tokens = await post({ refresh_token }, key).catch((error: unknown) => {
      // The cluster would repeat its rejection for the same key.
      if (error instanceof ApiError && [401, 403].includes(error.status) && error.body.code) key = newIdempotencyKey();
      throw error;
    });
    key = newIdempotencyKey();
    refresh_token = tokens.refresh_token ?? refresh_token;
    return { ...tokens, refresh_token };
  }
  return refreshing(refresh, { access_token, expires_in: access_token ? expires_in : 0 }, onRefresh);
}

/**
 * Refreshes a token in the background when a fifth of its lifetime remains. Calls wait only if it has expired, all for
 * the same refresh. That runs to its end even if they are aborted, so that no new refresh token is lost.
 */
function refreshing(
  grant: () => Promise<Tokens>,
  first: Grant = { access_token: "", expires_in: 0 },
  onRefresh?: Credentials["onRefresh"],
): TokenSource {
  const flight = new Flight<void>();
  let held = hold(first, Date.now());
  // Errors of `onRefresh`. Nobody awaits a refresh in the background, so the next call throws them.
  const unreported: unknown[] = [];

  async function refresh(): Promise<void> {
    const now = Date.now();
    held.refreshAt = now + RETRY_PAUSE_MS;
    const tokens = await grant();
    if (typeof tokens?.access_token !== "string") throw missingField("access_token");
    if (typeof tokens.expires_in !== "number") throw missingField("expires_in");
    // First, because `onRefresh` may call the client.
    held = hold(tokens, now);
    try {
      await onRefresh?.(tokens);
    } catch (error) {
      unreported.push(error);
    }
  }

  function current(): string {
    if (unreported.length > 0) throw unreported.shift();
    return held.token;
  }

  return (rejected) => {
    if (rejected === held.token) held.expiresAt = 0;
    if (Date.now() >= held.expiresAt) return flight.join(refresh).then(current);
    if (Date.now() >= held.refreshAt) void flight.join(refresh);
    return current();
  };
}

function hold(grant: Grant, issuedAt: number): { token: string; refreshAt: number; expiresAt: number } {
  const lifetimeMs = grant.expires_in * 1000;
  return { token: grant.access_token, refreshAt: issuedAt + 0.8 * lifetimeMs, expiresAt: issuedAt + lifetimeMs };
}

const NOT_TOKENS: Record<string, string> = {
  cak_: "an API key: pass it as `apiKey`",
  ccs_: "a client secret: pass it as `clientSecret`, with `clientId`",
  crt_: "a refresh token: pass it as `session: { refresh_token }`",
};
const RETRY_PAUSE_MS = 2000;
const FORM_POST = { method: "POST", headers: { "content-type": "application/x-www-form-urlencoded" } };
const GRANT = { grant_type: "client_credentials", scope: "conclave" };
const JWT_BEARER = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
const SPENT_HINT = "An earlier attempt failed, and may have used up the token if it is single-use. ";
const TEST_HINT = "An administrator can see which rule fails with `conclave app federated-credentials test`";
