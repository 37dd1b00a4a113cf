import { checkQuery } from "./arguments.js";
import type { ApiResponse, Call, ConditionalOptions, Operation, ReadOptions } from "./call.js";
import { toCall } from "./call.js";
import { type Credentials, type TokenSource, tokenSource } from "./credentials.js";
import { headerValue, withQuery } from "./encoding.js";
import { ApiError, missingField, UnavailableError } from "./errors.js";
import { type EventOptions, type EventStream, follow } from "./events.js";
import { Operations } from "./generated/operations.js";
import { type FetchResponse, newIdempotencyKey, TIMED_OUT, type WebSocketClass, within } from "./platform.js";
import { expectSuccess, readJson, readText, Transport, type TransportOptions } from "./transport.js";

export interface ClientOptions extends TransportOptions, Credentials {
  /** The account's ID or slug. The default is that of `session`, or `main`. */
  account?: string | undefined;
  /** Replaces the global `WebSocket`, such as with that of the package `ws`. */
  WebSocket?: WebSocketClass | undefined;
}

type AnyOptions = ReadOptions & ConditionalOptions;

/** The `/v1` API of one account, with a method for each operation. Create one client and share it. */
export class Client extends Operations {
  readonly account: string;
  /** @internal */
  readonly transport: Transport;
  private readonly tokens: TokenSource | undefined;
  private readonly WebSocket: WebSocketClass | undefined;

  constructor(options: ClientOptions) {
    super();
    const account = options.account ?? options.session?.account;
    this.account = account ?? "main";
    this.transport = new Transport(options, this.account !== account);
    this.tokens = tokenSource(this.transport, this.account, options);
    this.WebSocket = options.WebSocket;
  }

  /** Returns the current access token, to call your own services with. */
  async accessToken(): Promise<string> {
    if (!this.tokens) throw new TypeError("The client has no credentials.");
    return waitForToken(this.tokens(), this.transport.timeoutMs);
  }

  protected call<T>(operation: Operation, options: AnyOptions = {}): Call<T> {
    return toCall(this.send<T>(operation, options));
  }

  protected async *items<T>(operation: Operation, options?: ReadOptions): AsyncGenerator<T, void, undefined> {
    for (let { query } = operation; ;) {
      const page = await this.call<{ items: T[]; next?: string | null }>({ ...operation, query }, options);
      if (!Array.isArray(page?.items)) throw missingField("items");
      yield* page.items;
      // With a filter, even an empty page can have `next`.
      if (!page.next) return;
      // The audit log's `after` only selects the first page.
      const { after: _, ...filter }: { after?: unknown } = query ?? {};
      query = { ...filter, cursor: page.next };
    }
  }

  protected async *results<T>(operation: Operation, options?: ReadOptions): AsyncGenerator<T, void, undefined> {
    const search = operation.json as { page?: { limit?: number | null } | null };
    if (search?.page?.limit === 0) throw new TypeError("`page.limit` must be above 0, or the pages never end.");

    for (let json: object = search; ;) {
      const found = await this.call<{ results: T[]; page?: { next_token?: string } }>({ ...operation, json }, options);
      if (!Array.isArray(found?.results)) throw missingField("results");
      yield* found.results;
      // Even an empty page can have a next one.
      if (!found.page?.next_token) return;
      json = { ...search, page: { ...search.page, token: found.page.next_token } };
    }
  }

  protected follow(operation: Operation, { signal }: EventOptions = {}): EventStream {
    const WebSocket = this.WebSocket ?? globalThis.WebSocket;
    if (!WebSocket)
      throw new TypeError("There is no global WebSocket. Pass the option `WebSocket`, from the package `ws`.");
    // A failed handshake has no status. This request for no events has one, and also fails over and refreshes the token.
    const authorize = async (query: object): Promise<string> => {
      await this.send({ ...operation, query: { ...query, until: 0 } }, { signal });
      return this.accessToken();
    };
    return follow({ transport: this.transport, WebSocket, authorize, signal }, operation.path(), operation.query);
  }

  private async send<T>(operation: Operation, options: AnyOptions): Promise<ApiResponse<T>> {
    checkQuery(operation, options);
    const timeoutMs = options.timeoutMs ?? this.transport.timeoutMs;
    if (!(timeoutMs > 0)) throw new TypeError("A timeout must be above 0.");
    const deadline = Date.now() + timeoutMs;
    const isTransfer = operation.upload !== undefined || operation.response === "bytes";
    const request = {
      method: operation.method,
      target: withQuery(operation.path(), operation.query),
      headers: requestHeaders(operation, options),
      body: operation.upload ?? JSON.stringify(operation.json),
      read: (response: FetchResponse) => readResponse<T>(operation, response),
      repeatable: operation.repeatable,
      transferMs: isTransfer ? (options.timeoutMs ?? TRANSFER_MS) : undefined,
      outcome: { unknown: false },
      deadline,
      signal: options.signal,
    };
    // An undefined `token` is an error: a caller without one must not get the client's own rights.
    const source = "token" in options ? () => options.token ?? "" : this.tokens;
    if (operation.anonymous || !source) return this.transport.send(request);

    const sendWith = (token: string): Promise<ApiResponse<T>> =>
      this.transport.send({ ...request, headers: { ...request.headers, authorization: `Bearer ${token}` } });
    const getToken = (rejected?: string): Promise<string> =>
      waitForToken(source(rejected), deadline - Date.now(), options.signal).catch((error: unknown) => {
        if (!(error instanceof UnavailableError)) throw error;
        // The outcome and the key of a refresh are not those of the caller's write.
        throw new UnavailableError(error.cause, request.outcome.unknown, request.headers["idempotency-key"]);
      });
    const token = await getToken();
    try {
      return await sendWith(token);
    } catch (error) {
      if (!(error instanceof ApiError && error.code === "invalid_token")) throw error;
      const next = await getToken(token);
      if (next === token) throw error;
      return sendWith(next);
    }
  }
}

async function waitForToken(pending: string | Promise<string>, ms: number, signal?: AbortSignal): Promise<string> {
  const token = await within(Promise.resolve(pending), ms, signal);
  if (token === TIMED_OUT) throw new UnavailableError("The access token was not refreshed in time.");
  return headerValue("access token", token);
}

function requestHeaders(operation: Operation, options: AnyOptions): Record<string, string> {
  const headers = Object.entries({
    "content-type": contentType(operation),
    "idempotency-key": operation.keyed && (options.idempotencyKey ?? newIdempotencyKey()),
    "if-match": options.ifMatch,
    "conclave-consistency": options.consistency,
    ...options.headers,
  });
  const present = headers.filter((header): header is [string, string] => header[1] !== undefined);
  return Object.fromEntries(present.map(([name, value]) => [name.toLowerCase(), headerValue(`header ${name}`, value)]));
}

function contentType({ json, upload }: Operation): string | undefined {
  if (json !== undefined) return "application/json";
  // `fetch` sets the type of a form, with its boundary.
  const isForm = typeof upload === "object" && "append" in upload;
  return upload === undefined || isForm ? undefined : "application/octet-stream";
}

async function readResponse<T>(operation: Operation, response: FetchResponse): Promise<ApiResponse<T>> {
  const revision = response.headers.get("conclave-revision");
  return {
    data: (await readBody(operation, response)) as T,
    status: response.status,
    // A proxy that compresses responses makes the tag weak.
    etag: response.headers.get("etag")?.replace(/^W\//, ""),
    revision: revision ? Number(revision) : undefined,
    requestId: response.headers.get("x-request-id") ?? undefined,
  };
}

async function readBody(operation: Operation, response: FetchResponse): Promise<unknown> {
  switch (operation.response) {
    case "json":
      return readJson(response);
    case "text":
      return readText(response);
    case "bytes":
      await expectSuccess(response);
      return response.blob();
    case undefined:
      await readText(response);
      return undefined;
  }
}

const TRANSFER_MS = 600_000;
