import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { Client } from "conclave-iam";

export const PASSWORD = "correct horse on a quiet meadow";

const {
  BIN = "../../../target/debug/conclave",
  CERTIFICATES = "../../../scripts/sdk/certificates.sh",
  PORT = "18780",
} = process.env;

export function createDirectory() {
  const directory = mkdtempSync(`${tmpdir()}/conclave-`);
  process.once("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  return directory;
}

/** Runs a process until the test ends. Returns its output once that matches `ready`. */
export function start(t, [command, ...args], env, ready) {
  const child = spawn(command, args, { env: { ...process.env, ...env } });
  const exited = once(child, "exit");
  t.after(() => child.kill() && exited);
  return new Promise((resolve, reject) => {
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk) => {
        output += chunk;
        if (ready.test(output)) resolve(output);
      });
    }
    exited.then(() => reject(new Error(`${command} has exited:\n${output}`)), reject);
  });
}

/** Starts a node that serves HTTPS with a private certificate authority. */
export async function startTlsNode(t) {
  const directory = createDirectory();
  execFileSync(CERTIFICATES, [directory]);
  const env = {
    CONCLAVE_DATA_DIR: `${directory}/data`,
    CONCLAVE_HTTP_LISTEN: `127.0.0.1:${PORT}`,
    CONCLAVE_PEER_LISTEN: `127.0.0.1:${Number(PORT) + 1000}`,
    CONCLAVE_TLS_CERTIFICATE: `${directory}/node.pem`,
    CONCLAVE_TLS_KEY: `${directory}/node.key`,
  };
  await start(t, [BIN, "start"], env, /./);
  return { url: `https://localhost:${PORT}`, authority: `${directory}/ca.pem` };
}

/** Starts three nodes with an account. The leader is first in `options.url`, so clients use it until it is killed. */
export async function startCluster(t, env = {}) {
  const directory = `${createDirectory()}/dev`;
  const limits = ["LOGIN", "REFRESH", "SERVICE", "API"].map((name) => [`CONCLAVE_RATE_LIMIT_${name}`, "off"]);
  const command = [BIN, "dev", "--port", PORT, "--data-dir", directory];
  const output = await start(t, command, { ...Object.fromEntries(limits), ...env }, /Ctrl-C/);
  const cli = (...args) => execFileSync(BIN, [...args, "--config", `${directory}/node-1.toml`], { encoding: "utf8" });
  const { leader } = JSON.parse(cli("members", "--json"));
  const pid = Number(new RegExp(`^ *${leader} +\\S+ +\\S+ +(\\d+)`, "m").exec(output)[1]);
  const url = [0, 1, 2].map((offset) => `http://127.0.0.1:${Number(PORT) + ((leader - 1 + offset) % 3)}`);

  const anonymous = new Client({ url, timeoutMs: 60_000 });
  const root = { email: "admin@example.com", password: PASSWORD };
  const { account } = await anonymous.createAccount(root);
  cli("account", "set", account.id, "--slug", "fernway");
  const options = { url, account: "fernway", timeoutMs: 60_000 };
  const admin = new Client({ ...options, session: await anonymous.signInAsRoot(root) });
  return { options, admin, account: account.id, killLeader: () => process.kill(pid, "SIGKILL") };
}
