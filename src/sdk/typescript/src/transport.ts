// Sends a request to one node after another, until one serves it or the deadline has passed.

import type { Upload } from "./call.js";
import { nodeUrls, path } from "./encoding.js";
import { ApiError, UnavailableError } from "./errors.js";
import { type Fetch, type FetchResponse, sleep, TIMED_OUT, throwIfAborted, within } from "./platform.js";

export interface TransportOptions {
  /** The cluster's URL, or its nodes' URLs: an array, or separated by commas. */
  url: string | readonly string[];
  /** Allows plain HTTP to other hosts than this one. */
  allowHttp?: boolean | undefined;
  /** The time limit of a call with all its attempts: 15,000 by default. */
  timeoutMs?: number | undefined;
  /** The time after which the next node is tried: 5,500 by default. */
  attemptTimeoutMs?: number | undefined;
  /** Replaces the global `fetch`. */
  fetch?: Fetch | undefined;
}

export interface Request<T> {
  method: string;
  /** The path and query. */
  target: string;
  headers?: Record<string, string>;
  body?: Upload | undefined;
  /** Replaces the body after an attempt that may have been applied. */
  renewBody?(): Promise<Upload>;
  /** An `ApiError` from it ends the call, unless it is temporary. After other errors, the next node is tried. */
  read(response: FetchResponse): Promise<T>;
  /** False if a second attempt could take effect twice. */
  repeatable?: boolean | undefined;
  /** Lets an attempt take this long, also beyond the deadline. */
  transferMs?: number | undefined;
  /** Is set once an attempt may have been applied. A call that is sent again with another token keeps it. */
  outcome?: { unknown: boolean };
  deadline?: number;
  signal?: AbortSignal | undefined;
}

interface Node {
  readonly url: string;
  /** The number of its last failure among those of all nodes. */
  lastFailure: number;
}

export class Transport {
  readonly timeoutMs: number;
  readonly attemptTimeoutMs: number;
  readonly nodes: readonly Node[];
  private readonly fetch: Fetch;
  private failures = 0;

  constructor(
    options: TransportOptions,
    private readonly isAccountDefault: boolean,
  ) {
    this.nodes = nodeUrls(options.url, options.allowHttp).map((url) => ({ url, lastFailure: 0 }));
    this.timeoutMs = options.timeoutMs ?? 15_000;
    // A node responds within 5 seconds.
    this.attemptTimeoutMs = options.attemptTimeoutMs ?? 5_500;
    if (!(this.timeoutMs > 0 && this.attemptTimeoutMs > 0)) throw new TypeError("A timeout must be above 0.");
    // Browsers reject a call of `fetch` as a method of another object.
    this.fetch = (url, init) => (options.fetch ?? fetch)(url, init);
  }

  withTimeouts(timeoutMs: number, attemptTimeoutMs: number): Transport {
    const url = this.nodes.map((node) => node.url);
    return new Transport(
      { url, allowHttp: true, fetch: this.fetch, timeoutMs, attemptTimeoutMs },
      this.isAccountDefault,
    );
  }

  /** The node whose last failure is the longest ago. Calls thus stay with a node until it fails. */
  current(): Node {
    return this.nodes.reduce((best, node) => (node.lastFailure < best.lastFailure ? node : best));
  }

  avoid(node: Node): void {
    node.lastFailure = ++this.failures;
  }

  async send<T>(request: Request<T>): Promise<T> {
    const { signal, repeatable = true, deadline = Date.now() + this.timeoutMs } = request;
    const notBefore = new Map<Node, number>();
    const outcome = request.outcome ?? { unknown: false };
    let { body } = request;
    let cause: unknown;
    for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
      // `fetch` does not say whether a failed request was sent. So find a live node before an attempt that may be the
      // last one, or that may take long.
      if ((!repeatable || request.transferMs) && !outcome.unknown) {
        await this.send({ method: "GET", target: "/ping", read: readPing, deadline, signal });
      }
      const node = this.current();
      try {
        return await this.attempt(node, { ...request, body }, deadline);
      } catch (error) {
        throwIfAborted(signal);
        const response = error instanceof ApiError ? error : undefined;
        if (!response || response.status >= 500) this.avoid(node);
        if (response && this.isAccountDefault) nameDefaultAccount(response, request.target);
        if (response && !TEMPORARY.includes(response.status)) throw error;
        outcome.unknown ||= request.method !== "GET" && mayHaveActed(response);

        const now = Date.now();
        // An attempt that the deadline cuts short must not hide why the earlier ones have failed.
        if (!cause || now < deadline - FIRST_PAUSE_MS) cause = error;
        notBefore.set(node, now + 1000 * (response?.retryAfter ?? 0));
        // The random part keeps clients that failed together from returning together.
        const wait = Math.max(pause * (0.5 + Math.random()), (notBefore.get(this.current()) ?? 0) - now);
        if (now + wait >= deadline || (outcome.unknown && !repeatable)) {
          if (response?.status === 429 && !outcome.unknown) throw error;
          const key = repeatable ? request.headers?.["idempotency-key"] : undefined;
          throw new UnavailableError(cause, outcome.unknown, key);
        }
        await sleep(wait, signal);
        if (outcome.unknown && request.renewBody) body = await request.renewBody();
      }
    }
  }

  /** Calls `/oidc/ACCOUNT/ENDPOINT`. A slug redirects to the ID; only that is used, so no other host gets the request. */
  async sendToOidc<T>(account: string, endpoint: string, request: Omit<Request<T>, "target" | "read">): Promise<T> {
    let id: string | undefined;
    const read = (response: FetchResponse): Promise<T> => {
      id = /\/oidc\/([^/]+)\//.exec(response.headers.get("location") ?? "")?.[1];
      return readJson(response);
    };
    try {
      return await this.send({ ...request, target: path`/oidc/${account}/` + endpoint, read });
    } catch (error) {
      if (id === undefined) throw error;
      return this.send({ ...request, target: path`/oidc/${id}/` + endpoint, read });
    }
  }

  private async attempt<T>(node: Node, request: Request<T>, deadline: number): Promise<T> {
    throwIfAborted(request.signal);
    const { method, headers = {} } = request;
    // `BodyInit` excludes views of shared memory, which `Upload` cannot express before TypeScript 5.7.
    const body = (request.body ?? null) as BodyInit | null;
    const limitMs = request.transferMs ?? Math.min(this.attemptTimeoutMs, deadline - Date.now());
    const controller = new AbortController();
    const { signal } = controller;
    const init: RequestInit = { method, headers, body, signal, redirect: "manual", credentials: "omit" };
    try {
      const exchange = this.fetch(node.url + request.target, init).then(request.read);
      const result = await within(exchange, limitMs, request.signal);
      if (result === TIMED_OUT) throw new Error(`${node.url} did not respond in time.`);
      return result;
    } catch (error) {
      controller.abort();
      throw error;
    }
  }
}

export async function expectSuccess(response: FetchResponse): Promise<void> {
  if (response.status < 200 || response.status > 299) {
    throw new ApiError(response.status, response.headers, await response.text());
  }
}

export async function readText(response: FetchResponse): Promise<string> {
  await expectSuccess(response);
  return response.text();
}

export async function readJson<T>(response: FetchResponse): Promise<T> {
  const text = await readText(response);
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message would quote the body, which can have tokens.
    throw new Error("The response is not JSON. Check the URL.");
  }
}

/** A proxy need not route `/ping`, so only a server error counts against the node. */
function readPing(response: FetchResponse): Promise<string> {
  return response.status >= 500 ? readText(response) : response.text();
}

function nameDefaultAccount(error: ApiError, target: string): void {
  if (!WRONG_ACCOUNT_CODES.includes(error.code) || !/^\/(oidc|v1\/accounts)\//.test(target)) return;
  error.message += ' (The default account "main" was tried. Pass `account`, for example from CONCLAVE_ACCOUNT)';
}

function mayHaveActed(response: ApiError | undefined): boolean {
  if (!response) return true;
  const stated = response.body.outcome_unknown;
  // A response without a code is a proxy's, which may have forwarded the request.
  return typeof stated === "boolean" ? stated : response.status !== 429 && !response.body.code;
}

const WRONG_ACCOUNT_CODES = ["bad_credentials", "invalid_client", "invalid_token", "not_found"];
const TEMPORARY = [429, 502, 503, 504];
const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 1000;
