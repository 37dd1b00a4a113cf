import { decodeJwt, decodeProtectedHeader, importJWK, jwtVerify } from "jose";
import { path } from "../encoding.js";
import { InvalidTokenError, UnavailableError } from "../errors.js";
import { Flight } from "../flight.js";
import { readJson, type Transport } from "../transport.js";

interface Jwks {
  keys: { kid: string; alg: string }[];
}

interface Key {
  alg: string;
  material: CryptoKey | Uint8Array;
}

/** Verifies the JWTs of one issuer with its cached public keys. The key determines the algorithm, never the token. */
export class KeySet {
  private readonly flight = new Flight<void>();
  private keys = new Map<string, Key>();
  private issuer: string | undefined;
  private fetchedAt = -Infinity;
  /** Apart, so that a routine refresh does not delay the key that replaces a leaked one. */
  private readonly requestedAt = { routine: -Infinity, unknownKey: -Infinity };
  /** Of the last request, if that has failed. */
  private failure: { error: unknown; at: number } | undefined;

  constructor(
    private readonly transport: Transport,
    private readonly account: string,
    private readonly api: "v1" | "oidc",
    private readonly configuredIssuer: string | undefined,
  ) {}

  async verify<T extends { exp: number }>(jwt: string, expected: { typ: string; audience?: string }): Promise<T> {
    const { alg, material } = await this.find(keyId(jwt, expected.typ));
    const options = { ...expected, algorithms: [alg], clockTolerance: LEEWAY_SECONDS };
    const { payload } = await jwtVerify(jwt, material, options).catch((error: { code?: string; claim?: string }) => {
      if (error.code === "ERR_JWT_EXPIRED") throw expired();
      // The library's message can quote the token's header, which anybody can write.
      throw new InvalidTokenError(`The token has a wrong ${error.claim ?? "signature"}.`);
    });
    // The issuer of `/v1` is not public. Its keys sign only for this account, but also the tokens of `/api/v1`.
    const isOurs = this.issuer ? payload.iss === this.issuer : payload.iss?.startsWith("urn:conclave:");
    if (!isOurs) throw new InvalidTokenError("The token has a wrong iss.");
    // The leeway is only for `nbf`.
    if (Date.now() >= (payload.exp ?? 0) * 1000) throw expired();
    return payload as T;
  }

  private async find(kid: string): Promise<Key> {
    // A request that is under way may have been served before this key existed. If so, a new one follows below.
    if (this.keys.size > 0 && !this.keys.has(kid)) await this.flight.running;
    // Old keys may include a leaked one, so they serve only while the cluster is unavailable.
    const isOutage = this.failure !== undefined && since(this.failure.at) < FRESH_MS;
    const isUsable = this.keys.has(kid) && since(this.fetchedAt) < (isOutage ? MAX_AGE_MS : 2 * FRESH_MS);
    const cause = this.keys.size === 0 || this.keys.has(kid) ? "routine" : "unknownKey";
    if ((!isUsable || since(this.fetchedAt) >= FRESH_MS) && since(this.requestedAt[cause]) >= PAUSE_MS) {
      this.requestedAt[cause] = Date.now();
      void this.flight.join(() => this.refresh());
    }
    if (!isUsable) await this.flight.running;
    const key = this.keys.get(kid);
    // Without current keys, an unknown one may be new: a 401 would sign its users out.
    if (since(this.fetchedAt) >= MAX_AGE_MS || (!key && this.failure)) throw unavailable(this.failure?.error);
    if (!key) throw new InvalidTokenError("The token is not signed by a key of this issuer.");
    return key;
  }

  private async refresh(): Promise<void> {
    try {
      this.issuer = this.configuredIssuer ?? (await this.discoverIssuer());
      const keys = new Map<string, Key>();
      for (const jwk of (await this.get<Jwks>("jwks.json")).keys) {
        if (ALGORITHMS.includes(jwk.alg)) keys.set(jwk.kid, { alg: jwk.alg, material: await importJWK(jwk, jwk.alg) });
      }
      this.keys = keys;
      this.fetchedAt = Date.now();
      this.failure = undefined;
    } catch (error) {
      this.failure = { error, at: Date.now() };
    }
  }

  private async discoverIssuer(): Promise<string | undefined> {
    if (this.api === "v1") return undefined;
    return (await this.get<{ issuer: string }>(".well-known/openid-configuration")).issuer;
  }

  private get<T>(endpoint: string): Promise<T> {
    // A node that is cut off would otherwise serve its old keys, while another node has the current ones.
    const headers: Record<string, string> = this.keys.size > 0 ? { "conclave-consistency": "linearizable" } : {};
    if (this.api === "oidc") return this.transport.sendToOidc(this.account, endpoint, { method: "GET", headers });
    const target = path`/v1/accounts/${this.account}/` + endpoint;
    return this.transport.send<T>({ method: "GET", target, headers, read: readJson });
  }
}

export function unavailable(cause: unknown): UnavailableError {
  return cause instanceof UnavailableError ? cause : new UnavailableError(cause);
}

/** A clock that is set back must not make old data look fresh. */
export function since(time: number): number {
  return Math.abs(Date.now() - time);
}

/** Reads the issuer without verifying it, so this may only choose the text of an error. */
export function isV1Token(jwt: string): boolean {
  try {
    return String(decodeJwt(jwt).iss).startsWith("urn:conclave:");
  } catch {
    return false;
  }
}

function keyId(jwt: string, expectedTyp: string): string {
  const { alg, typ, kid = "" } = readHeader(jwt);
  if (alg === "HS256") {
    throw new InvalidTokenError("The token is signed with the nodes' jwt_secret (HS256), which has no public key.");
  }
  if (typ === "JWT" && typ !== expectedTyp) {
    throw new InvalidTokenError("The token is an ID token, or has Keycloak's format, which requires keycloakFormat.");
  }
  return kid;
}

export function readHeader(jwt: string): { alg?: string; typ?: string; kid?: string } {
  try {
    return decodeProtectedHeader(jwt);
  } catch {
    throw new InvalidTokenError("The token is not a JWT.");
  }
}

function expired(): InvalidTokenError {
  return new InvalidTokenError("The token has expired.");
}

const ALGORITHMS = ["EdDSA", "ES256", "RS256"];
const LEEWAY_SECONDS = 5;
const FRESH_MS = 30_000;
/** Keys are used this long while the cluster is unavailable. */
const MAX_AGE_MS = 24 * 3_600_000;
/** The shortest time between two requests for the keys, because anybody can send tokens with unknown key IDs. */
const PAUSE_MS = 1000;
