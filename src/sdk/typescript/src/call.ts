// What the generated methods take and return.

export interface CallOptions {
  signal?: AbortSignal | undefined;
  /** Replaces the client's `timeoutMs`. */
  timeoutMs?: number | undefined;
  /** Replaces the client's credentials, for example to check a permission of your own caller. */
  token?: string;
  /** Further headers, such as `X-Forwarded-For`. */
  headers?: Readonly<Record<string, string>> | undefined;
}

export interface ReadOptions extends CallOptions {
  /** How fresh the data must be. The default is `linearizable`, and `acknowledged` for checks and introspection. */
  consistency?:
    | "linearizable"
    | "acknowledged"
    | "bounded"
    | `${"bounded" | "at-least" | "as-of"}=${number}`
    | undefined;
}

export interface WriteOptions extends CallOptions {
  /** Replaces the random key, so that you can repeat the call after an `UnavailableError` or a restart. */
  idempotencyKey?: string | undefined;
}

export interface ConditionalOptions extends WriteOptions {
  /** The `etag` of an earlier response. If the resource has changed since, the call fails with 412. */
  ifMatch?: string | undefined;
}

export interface ApiResponse<T> {
  data: T;
  status: number;
  /** For `ifMatch`. */
  etag: string | undefined;
  /** For `consistency`. */
  revision: number | undefined;
  requestId: string | undefined;
}

/** A promise of a response's body. */
export interface Call<T> extends Promise<T> {
  withResponse(): Promise<ApiResponse<T>>;
}

/** A file, or a form with several files. */
export type Upload = string | Blob | ArrayBuffer | ArrayBufferView | FormData;

/** One call of the API, as a generated method describes it. */
export interface Operation {
  method: string;
  /** A function, so that an invalid name rejects the promise like every other error. */
  path(): string;
  query?: object | undefined;
  /** The keys that `query` may have. */
  queryKeys?: readonly string[];
  /** The method has its query after its options. */
  queryLast?: true;
  json?: unknown;
  upload?: Upload | undefined;
  response?: "json" | "text" | "bytes";
  /** It is sent without a token. */
  anonymous?: true;
  /** It is sent with an idempotency key. */
  keyed?: true;
  repeatable?: false;
}

export function toCall<T>(response: Promise<ApiResponse<T>>): Call<T> {
  const data = response.then((whole) => whole.data);
  // By way of `data`, which would otherwise be an unhandled rejection.
  return Object.assign(data, { withResponse: () => data.then(() => response) });
}
