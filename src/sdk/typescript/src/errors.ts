/** The base of the SDK's errors. Invalid arguments are a `TypeError` instead. */
export class ConclaveError extends Error {
  override name = "ConclaveError";
}

/** A node responded with an error that another node would repeat. */
export class ApiError extends ConclaveError {
  override name = "ApiError";
  /** A stable code such as `name_taken`. `unknown` if the response is not Conclave's. */
  readonly code: string;
  /** For people. Its wording can change. */
  readonly detail: string;
  /** The invalid field of the request. */
  readonly field: string | undefined;
  /** Finds the request in the node's log. */
  readonly requestId: string | undefined;
  /** Seconds to wait before a retry. */
  readonly retryAfter: number | undefined;
  /** The whole response (RFC 9457). Loggers skip it, because it can have secrets such as the `flow` of a sign-in. */
  declare readonly body: Readonly<Record<string, unknown>>;

  constructor(
    readonly status: number,
    headers: { get(name: string): string | null },
    body: string,
  ) {
    super();
    const problem = parseProblem(body) ?? readPlainText(headers, body);
    Object.defineProperty(this, "body", { value: problem });
    // The second names are OAuth's.
    this.code = asString(problem.code ?? problem.error) ?? "unknown";
    this.detail = asString(problem.detail ?? problem.error_description) ?? "Unexpected response.";
    this.message = `${status} ${this.code}: ${this.detail}${urlHint(status, this.code, headers.get("location"))}`;
    this.field = asString(problem.field);
    this.requestId = headers.get("x-request-id") ?? undefined;
    const retryAfter = headers.get("retry-after") ?? "";
    this.retryAfter = /^\d+$/.test(retryAfter) ? Number(retryAfter) : undefined;
  }
}

/** No node served the request in time. */
export class UnavailableError extends ConclaveError {
  override name = "UnavailableError";

  constructor(
    /** Why the attempts failed. */
    readonly cause: unknown,
    /** Whether a write may have been applied. */
    readonly outcomeUnknown = false,
    /** Repeat the call with this key, and the write is applied only once. */
    readonly idempotencyKey?: string,
  ) {
    super(`Conclave is unavailable: ${describe(cause)}`);
  }
}

/** The verifier rejected a token. Respond with 401. */
export class InvalidTokenError extends ConclaveError {
  override name = "InvalidTokenError";
}

/** The token is genuine, but its session has ended. */
export class RevokedTokenError extends InvalidTokenError {
  override name = "RevokedTokenError";
}

/** The token is valid, but may not do this. Respond with 403. */
export class ForbiddenError extends ConclaveError {
  override name = "ForbiddenError";
  /** Such as `no_role`, `condition_failed`, `insufficient_scope` or `wrong_organization`. */
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** For a successful response without a field that the SDK itself relies on. */
export function missingField(name: string): ConclaveError {
  return new ConclaveError(`The response has no valid ${name}. Is the URL that of Conclave?`);
}

/** Node's `fetch` says only "fetch failed". Its `cause` has the reason, such as an untrusted certificate. */
function describe(error: unknown): string {
  const text = (one: unknown): string => String(Object(one).message || Object(one).code || one);
  const { cause } = Object(error);
  return cause ? `${text(error)}: ${text(cause)}` : text(error);
}

function urlHint(status: number, code: string, location: string | null): string {
  // A browser hides the status and the target of a redirect.
  if (status === 0) return " (Redirects are not followed)";
  // The query of a proxy's sign-in page can hold secrets.
  if (location && status < 400) return ` (Redirects are not followed. This one leads to ${location.split("?")[0]})`;
  const isUnrouted = status === 404 && ["unknown", "route_not_found"].includes(code);
  return isUnrouted ? " (Check that `url` is the cluster's, such as https://id.example.com)" : "";
}

function parseProblem(body: string): Record<string, unknown> | undefined {
  try {
    return Object(JSON.parse(body));
  } catch {
    return undefined;
  }
}

/** An error of the AuthZEN API is one line of text. A node's response has a request ID. */
function readPlainText(headers: { get(name: string): string | null }, body: string): Record<string, unknown> {
  const isOfNode = headers.get("content-type")?.startsWith("text/plain") && headers.get("x-request-id");
  const detail = body.trim();
  if (!isOfNode || !/^.{1,1000}$/.test(detail)) return {};
  return { detail, error: /error="(\w+)"/.exec(headers.get("www-authenticate") ?? "")?.[1] };
}

function asString(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}
