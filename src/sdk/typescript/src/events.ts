// Follows the audit log over WebSocket, and resumes on another node after the last event.

import { withQuery } from "./encoding.js";
import { ApiError, UnavailableError } from "./errors.js";
import type { AuditRecord } from "./generated/types.js";
import { type Socket, sleep, TIMED_OUT, throwIfAborted, type WebSocketClass, within } from "./platform.js";
import type { Transport } from "./transport.js";

/** To resume after a restart, pass the last `id` as `after`. After `reset` and `gap`, reload what you have copied. */
export type RecordEvent =
  | { event: "message"; id: string; data: AuditRecord }
  | { event: "heartbeat"; id: string; data: null }
  | { event: "reset"; id: string; data: { newest: string } }
  | { event: "gap"; id: null; data: { after: number; oldest: number } };

/** An event of a stream in any format. Only `format: "ocsf"` yields `ocsf`, in place of `message`. */
// biome-ignore lint/suspicious/noExplicitAny: released programs skip the other events, and use `data` as an audit record.
export type StreamEvent = RecordEvent | { event: "ocsf"; id: string; data: any };

/** Connects when the loop begins, and disconnects when it ends. */
export type EventStream = AsyncGenerator<StreamEvent, void>;

/** A stream in the default format. */
export type RecordStream = AsyncGenerator<RecordEvent, void>;

export interface EventOptions {
  signal?: AbortSignal | undefined;
}

interface Source extends EventOptions {
  transport: Transport;
  WebSocket: WebSocketClass;
  /** Returns a token that may read the stream, or throws why there is none. */
  authorize(query: object): Promise<string>;
}

type Message = StreamEvent | { event: "end"; id: null; data: { reason: string } };

export async function* follow(source: Source, path: string, filter: object = {}): EventStream {
  const { transport, signal } = source;
  let query = filter;
  // Before the first message, a failure is probably a wrong setup and is thrown. Later ones are outages.
  let hasConnected = false;
  for (let failures = 0; hasConnected || failures < 3 * transport.nodes.length; failures++) {
    if (failures > 0) await sleep(Math.min(50 * 2 ** failures, 2000) * (0.5 + Math.random()), signal);
    let token: string;
    try {
      token = await source.authorize(query);
    } catch (error) {
      const isTemporary = error instanceof UnavailableError || (error instanceof ApiError && error.status === 429);
      if (hasConnected && isTemporary) continue;
      throw error;
    }
    const node = transport.current();
    const url = node.url.replace(/^http/i, "ws") + withQuery(path, query);
    const socket = new source.WebSocket(url, ["conclave.events", `bearer.${token}`]);
    for await (const message of messages(socket, transport.attemptTimeoutMs, signal)) {
      hasConnected = true;
      if (message.event === "end") {
        if (message.data.reason === "complete") return;
        // The session or the permission is gone. `authorize` signs in again, or throws 401 or 403.
        break;
      }
      failures = 0;
      if (message.id !== null) query = { ...filter, after: message.id };
      yield message;
    }
    transport.avoid(node);
  }
  throw new UnavailableError("HTTP works, but WebSocket does not. Check that the reverse proxy forwards upgrades.");
}

/** Ends when the connection is closed or silent. */
async function* messages(socket: Socket, connectMs: number, signal?: AbortSignal): AsyncGenerator<Message, void> {
  const queue: string[] = [];
  let isClosed = false;
  let wake = (): void => {};
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    socket.close();
    wake();
  };
  socket.addEventListener("close", close);
  socket.addEventListener("error", close);
  socket.addEventListener("message", ({ data }) => {
    // WebSocket has no backpressure. The node sends the rest again when a slow reader has caught up and resumes.
    if (!isClosed && queue.push(String(data)) >= MAX_QUEUED) close();
    wake();
  });
  try {
    for (let limitMs = connectMs; ; limitMs = SILENCE_MS) {
      if (queue.length === 0 && !isClosed) {
        const woken = new Promise<void>((resolve) => {
          wake = resolve;
        });
        if ((await within(woken, limitMs, signal)) === TIMED_OUT) return;
      }
      throwIfAborted(signal);
      const text = queue.shift();
      if (text === undefined) return;
      yield JSON.parse(text);
    }
  } finally {
    close();
  }
}

/** A node sends a heartbeat every 15 seconds. */
const SILENCE_MS = 40_000;
const MAX_QUEUED = 10_000;
