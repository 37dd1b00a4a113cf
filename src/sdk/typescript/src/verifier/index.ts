// The entry `conclave-iam/verifier`, for services. It is separate because it requires `jose`.

import type { Client } from "../client.js";
import { ForbiddenError, InvalidTokenError, missingField, RevokedTokenError } from "../errors.js";
import type { AuthzenAction, AuthzenResource } from "../generated/types.js";
import { isV1Token, KeySet, readHeader } from "./keys.js";
import { type StatusClaim, StatusLists } from "./status.js";

export { ForbiddenError, InvalidTokenError, RevokedTokenError, UnavailableError } from "../errors.js";

export interface VerifierOptions {
  /** Your API's identifier for OIDC tokens, or `conclave` for tokens of `/v1`. */
  audience: string;
  /** The `iss` of the tokens. The default is the account's. */
  issuer?: string | undefined;
  /** The time limit for fetching keys or a status list: 4,500 by default. Each node gets a third of it. */
  timeoutMs?: number | undefined;
  /** Rejects tokens that name no status list, and whose revocation would thus go unnoticed. */
  requireStatus?: boolean | undefined;
  /** Also accepts the access tokens of clients with `token_format: "keycloak"`. */
  keycloakFormat?: boolean | undefined;
  /** Rejects tokens that are not for an organization. */
  requireOrganization?: boolean | undefined;
}

export interface VerifyOptions {
  /** Rejects tokens that are not for the organization with this ID or slug. */
  organization: string;
}

/** The claims of an access token (RFC 9068). Times are seconds since 1970. */
export interface Claims {
  iss: string;
  aud: string | string[];
  sub: string;
  exp: number;
  iat: number;
  jti: string;
  sid?: string;
  client_id?: string;
  /** Separated by spaces. */
  scope?: string;
  /** As they were when the token was issued. */
  roles?: string[];
  groups?: string[];
  /** The ID and the slug of the organization that the user has signed in to, and the user's roles there. */
  org_id?: string;
  org_name?: string;
  org_roles?: string[];
  kind?: "root" | "user" | "service-account";
  username?: string;
  email?: string;
  /** Only the tokens of users have it, not those of machines. */
  auth_time?: number;
  acr?: string;
  amr?: string[];
  /** After a token exchange: the client that acts for `sub`. */
  act?: { sub: string };
  /** In Keycloak's format, these two replace `roles`. */
  realm_access?: { roles: string[] };
  resource_access?: Record<string, { roles: string[] }>;
  status?: StatusClaim;
  [claim: string]: unknown;
}

/** Verifies access tokens, including their revocation, without a request for each. Create one verifier and share it. */
export class Verifier {
  private readonly client: Client;
  private readonly audience: string;
  private readonly requireStatus: boolean;
  private readonly keycloakFormat: boolean;
  private readonly requireOrganization: boolean;
  private readonly keys: KeySet;
  private readonly lists: StatusLists;

  /** The client names the nodes and the account, and needs credentials only for `authorize`. */
  constructor(client: Client, options: VerifierOptions) {
    const { issuer, audience, timeoutMs = 4500 } = options;
    // `jose` would accept any audience.
    if (!audience) throw new TypeError("`audience` is required.");
    const transport = client.transport.withTimeouts(timeoutMs, timeoutMs / 3);
    this.client = client;
    this.audience = audience;
    this.requireStatus = options.requireStatus ?? false;
    this.keycloakFormat = options.keycloakFormat ?? false;
    this.requireOrganization = options.requireOrganization ?? false;
    this.keys = new KeySet(transport, client.account, audience === "conclave" ? "v1" : "oidc", issuer);
    this.lists = new StatusLists(transport, this.keys);
  }

  /** Returns the token's claims. Throws `InvalidTokenError` (respond with 401) or `UnavailableError` (503). */
  async verify(token: string, options?: VerifyOptions): Promise<Claims> {
    if (!token || token.length > MAX_TOKEN_LENGTH) throw new InvalidTokenError("The token is missing or too long.");
    const audience = this.audience;
    const typ = this.keycloakFormat && readHeader(token).typ === "JWT" ? "JWT" : "at+jwt";
    const claims = await this.keys.verify<Claims>(token, { typ, audience }).catch((error: unknown) => {
      const isOfV1 = error instanceof InvalidTokenError && audience !== "conclave" && isV1Token(token);
      throw isOfV1 ? new InvalidTokenError(V1_TOKEN) : error;
    });
    // ID tokens have the same header. No claim mapping can write this claim.
    if (typ === "JWT" && claims.typ !== "Bearer")
      throw new InvalidTokenError("The token is an ID token. Send the access token.");
    if (claims.cnf)
      throw new InvalidTokenError("The token is bound to a key (DPoP), but only bearer tokens are accepted.");
    if ((this.requireOrganization || options) && !claims.org_id) throw new InvalidTokenError(NO_ORGANIZATION);
    if (options && !isForOrganization(claims, options.organization))
      throw new InvalidTokenError("The token is for another organization.");
    if (claims.status) {
      if (await this.lists.isRevoked(claims.status)) throw new RevokedTokenError("The token is revoked.");
    } else if (this.requireStatus) {
      throw new InvalidTokenError("The token has no status. Enable `status_lists`, and get a new token.");
    }
    return claims;
  }

  /**
   * Like `verify`, and asks Conclave in one request whether the token may perform the action on the resource now. Also
   * throws `ForbiddenError` (403). The client needs `iam:checks:read` and `iam:tokens:introspect`.
   */
  async authorize(
    token: string,
    action: string | AuthzenAction,
    resource: AuthzenResource,
    context: Record<string, unknown> = {},
  ): Promise<Claims> {
    const claims = await this.verify(token);
    const subject = { type: "access_token", id: token, properties: { audience: this.audience } };
    const named = typeof action === "string" ? { name: action } : action;
    const response = await this.client.evaluate({ subject, action: named, resource, context });
    if (response?.decision === true) return claims;

    const { reason, error } = response?.context ?? {};
    if (!reason || !error) throw missingField("context");
    throw reason === "invalid_token" ? new InvalidTokenError(error.message) : new ForbiddenError(reason, error.message);
  }

  /** Stops polling, until the next token. */
  close(): void {
    this.lists.close();
  }
}

/** A route parameter that is `undefined` matches nothing. */
function isForOrganization(claims: Claims, organization: string): boolean {
  return Boolean(organization) && (claims.org_id === organization || claims.org_name === organization);
}

const NO_ORGANIZATION = "The token is not for an organization. Sign in with the parameter `organization`.";
const V1_TOKEN = 'The token is from a sign-in at /v1. Only a verifier with `audience: "conclave"` accepts it.';
const MAX_TOKEN_LENGTH = 8192;
