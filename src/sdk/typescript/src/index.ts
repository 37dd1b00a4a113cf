// The client, for browsers, Node and React Native. It has no dependencies; the verifier is `conclave-iam/verifier`.

import type * as types from "./generated/types.js";

export type { AssertionSource } from "./assertion.js";
export type {
  ApiResponse,
  Call,
  CallOptions,
  ConditionalOptions,
  ReadOptions,
  Upload,
  WriteOptions,
} from "./call.js";
export { Client, type ClientOptions } from "./client.js";
export type { TokenSource } from "./credentials.js";
export {
  ApiError,
  ConclaveError,
  ForbiddenError,
  InvalidTokenError,
  RevokedTokenError,
  UnavailableError,
} from "./errors.js";
export type { EventOptions, EventStream, RecordEvent, RecordStream, StreamEvent } from "./events.js";
export type { Fetch, WebSocketClass } from "./platform.js";
export type { types };
