// Revocation by the IETF Token Status List: polls the lists that tokens name, and looks up their bits.

import { base64url } from "jose";
import { ApiError, InvalidTokenError } from "../errors.js";
import { Flight } from "../flight.js";
import type { FetchResponse } from "../platform.js";
import type { Transport } from "../transport.js";
import { type KeySet, since, unavailable } from "./keys.js";

export interface StatusClaim {
  status_list: { uri: string; idx: number };
}

interface ListClaims {
  sub: string;
  exp: number;
  status_list: { bits: number; lst: string };
}

interface Snapshot {
  bits: Uint8Array;
  expiresAt: number;
}

export class StatusLists {
  private readonly lists = new Map<string, List>();
  private timer: ReturnType<typeof setInterval> | undefined;

  constructor(
    private readonly transport: Transport,
    private readonly keys: KeySet,
  ) {}

  /** The claim must be from a verified token. */
  async isRevoked(status: StatusClaim): Promise<boolean> {
    // Every node serves every list, so the host in the claim is ignored.
    const target = LIST_PATH.exec(status.status_list?.uri)?.[0];
    const index = status.status_list?.idx;
    if (!target || !Number.isInteger(index)) throw new InvalidTokenError("The token has a wrong status.");
    const byte = (await this.list(target).bits())[Math.floor(index / 8)];
    return byte === undefined || (byte & (1 << (index % 8))) !== 0;
  }

  close(): void {
    clearInterval(this.timer);
    this.timer = undefined;
    this.lists.clear();
  }

  private list(target: string): List {
    const read = (response: FetchResponse): Promise<Snapshot> => this.read(target, response);
    const list = this.lists.get(target) ?? new List(() => this.transport.send({ method: "GET", target, read }));
    this.lists.set(target, list);
    if (this.timer === undefined) {
      this.timer = setInterval(() => this.poll(), POLL_MS);
      // In Node, the timer must not keep the process alive.
      (this.timer as { unref?(): void }).unref?.();
    }
    return list;
  }

  private poll(): void {
    for (const [target, list] of this.lists) {
      if (Date.now() - list.usedAt < IDLE_MS) void list.refresh();
      else this.lists.delete(target);
    }
    if (this.lists.size === 0) this.close();
  }

  private async read(target: string, response: FetchResponse): Promise<Snapshot> {
    const body = await response.text();
    if (response.status !== 200) {
      const error = new ApiError(response.status, response.headers, body);
      // All its sessions have ended, or the account was restored: no index is valid.
      if (error.code === "status_list_not_found") return { bits: new Uint8Array(), expiresAt: Infinity };
      // Not an `ApiError`, so that the next node is tried, also after a proxy's 404.
      throw new Error(error.message);
    }
    const { sub, exp, status_list: list } = await this.keys.verify<ListClaims>(body, { typ: "statuslist+jwt" });
    if (!sub.endsWith(target) || list.bits !== 1) throw new Error("The response is not the requested status list.");
    return { bits: await inflate(base64url.decode(list.lst)), expiresAt: exp * 1000 };
  }
}

class List {
  usedAt = 0;
  /** One request at a time, so that an older response never replaces a newer one. */
  private readonly flight = new Flight<void>();
  private snapshot: Snapshot = { bits: new Uint8Array(), expiresAt: 0 };
  private requestedAt = 0;
  private failure: unknown;

  constructor(private readonly fetchList: () => Promise<Snapshot>) {}

  async bits(): Promise<Uint8Array> {
    const now = Date.now();
    this.usedAt = now;
    // A poll is late if a node hangs, or if a serverless host has frozen the process. Once one has failed, callers no
    // longer wait: the last list serves until it expires.
    const isLate = since(this.requestedAt) > FRESH_MS && !this.failure;
    if (isLate || now >= this.snapshot.expiresAt) await this.refresh();
    // That request was already under way, and began too early for this caller.
    if (now - this.requestedAt > FRESH_MS && !this.failure) await this.refresh();
    if (Date.now() >= this.snapshot.expiresAt) throw unavailable(this.failure ?? "The status list has expired.");
    return this.snapshot.bits;
  }

  refresh(): Promise<void> {
    return this.flight.join(async () => {
      const now = Date.now();
      try {
        this.snapshot = await this.fetchList();
        this.requestedAt = now;
        this.failure = undefined;
      } catch (error) {
        this.failure = error;
      }
    });
  }
}

async function inflate(compressed: Uint8Array): Promise<Uint8Array> {
  const reader = new Blob([compressed.slice()]).stream().pipeThrough(new DecompressionStream("deflate")).getReader();
  const chunks: BlobPart[] = [];
  let size = 0;
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    size += chunk.value.length;
    if (size > MAX_LIST_BYTES) throw new Error("The status list is too large.");
    chunks.push(chunk.value);
  }
  return new Uint8Array(await new Blob(chunks).arrayBuffer());
}

const LIST_PATH = /\/(v1\/accounts|oidc)\/[\w-]+\/status-lists\/[0-9a-f]{32}$/;
const POLL_MS = 500;
/** A node's list is at most 200 ms old, so a revocation takes effect within a second. */
const FRESH_MS = 800;
const IDLE_MS = 60_000;
const MAX_LIST_BYTES = 1 << 20;
