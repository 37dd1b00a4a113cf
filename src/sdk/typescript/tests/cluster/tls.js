// Run by node.test.js in a process of its own, because Node reads NODE_EXTRA_CA_CERTS only at its start.

import { Client } from "conclave-iam";
import { Verifier } from "conclave-iam/verifier";
import WebSocket from "ws";
import { PASSWORD } from "./processes.js";

const options = { url: process.argv[2], timeoutMs: 60_000, WebSocket };
const [anonymous, login] = [new Client(options), { email: "admin@example.com", password: PASSWORD }];
await anonymous.createAccount(login);
const conclave = new Client({ ...options, session: await anonymous.signInAsRoot(login) });
await conclave.updateSettings({ status_lists: true });
const verifier = new Verifier(conclave, { audience: "conclave", requireStatus: true, timeoutMs: 30_000 });
const { kind } = await verifier.verify((await anonymous.signInAsRoot(login)).access_token);
for await (const { event } of conclave.followEvents()) {
  console.log(kind, event);
  break;
}
