// Gets the token that a platform has issued to a workload. Errors never quote what was read.

import { ConclaveError } from "./errors.js";
import { TIMED_OUT, within } from "./platform.js";

/** Returns the current token of the platform, alone or in GitHub's JSON response. */
export type AssertionSource = () => string | Promise<string>;

/** The parts of Node's `process` that this module uses. An import would break the bundles of browsers. */
interface Process {
  env?: Record<string, string | undefined>;
  getBuiltinModule?(name: "node:fs/promises"): { open(path: string): Promise<FileHandle> };
}

interface FileHandle {
  read(buffer: Uint8Array, offset: number, length: number, position: null): Promise<{ bytesRead: number }>;
  close(): Promise<void>;
}

export function assertionFileOfEnvironment(): string | undefined {
  return nodeProcess()?.env?.CONCLAVE_CLIENT_ASSERTION_FILE?.trim() || undefined;
}

/** `source` is a function, or the path of a file. */
export async function readAssertion(source: AssertionSource | string, timeoutMs: number): Promise<string> {
  const name = typeof source === "string" ? `The token file ${source}` : "The result of `clientAssertion`";
  const content = await within(typeof source === "string" ? readFile(source) : Promise.resolve(source()), timeoutMs);
  if (content === TIMED_OUT) throw new ConclaveError("The client assertion was not read in time.");
  if (typeof content !== "string") throw new ConclaveError(`${name} is not a string.`);
  return extractToken(content, name);
}

function nodeProcess(): Process | undefined {
  return (globalThis as { process?: Process }).process;
}

async function readFile(path: string): Promise<string> {
  const files = nodeProcess()?.getBuiltinModule?.("node:fs/promises");
  if (!files) throw new TypeError("A token file requires Node. Pass `clientAssertion`.");

  let file: FileHandle | undefined;
  try {
    file = await files.open(path);
    return await readStart(file);
  } catch (error) {
    // The header and the claims of a JWT begin like this.
    if (path.includes("eyJ")) throw new ConclaveError("The path of the token file is a token: write it to a file.");
    throw new ConclaveError(`Cannot read the token file ${path}: ${Object(error).message}`);
  } finally {
    await file?.close();
  }
}

/** Returns a character for each byte, and at most one more than a token may have. */
async function readStart(file: FileHandle): Promise<string> {
  const bytes = new Uint8Array(MAX_BYTES + 1);
  let length = 0;
  while (length < bytes.length) {
    const { bytesRead } = await file.read(bytes, length, bytes.length - length, null);
    if (bytesRead === 0) break;
    length += bytesRead;
  }
  return Array.from(bytes.subarray(0, length), (byte) => String.fromCharCode(byte)).join("");
}

function extractToken(content: string, name: string): string {
  if (content.length > MAX_BYTES) throw new ConclaveError(`${name} has more than 64 KiB, too much for a token.`);

  // A token is ASCII. So without the byte order mark and the zero bytes, UTF-16 is the same as UTF-8.
  const text = content.replace(BYTE_ORDER_MARK, "").split("\0").join("").trim();
  if (!text) throw new ConclaveError(`${name} is empty.`);

  // `jq .value` keeps the quotes.
  const token = text.startsWith("{") ? readValue(text) : text.replace(/^"|"$/g, "");
  if (typeof token !== "string") throw new ConclaveError(`${name} has JSON without a token in the field \`value\`.`);
  // This keeps another secret, in a file that was named by mistake, from being sent.
  if (!JWT.test(token)) throw new ConclaveError(`${name} is not a JWT: three parts with dots between them.`);
  return token;
}

/** The token in the response of GitHub's token endpoint. */
function readValue(response: string): unknown {
  try {
    return JSON.parse(response).value;
  } catch {
    return undefined;
  }
}

const MAX_BYTES = 64 * 1024;
const BYTE_ORDER_MARK = /^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)/;
const JWT = /^[\w=-]+\.[\w=-]+\.[\w=-]+$/;
