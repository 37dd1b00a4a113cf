import { deepEqual, equal, match, notEqual, rejects } from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { Client } from "conclave-iam";
import { InvalidTokenError, RevokedTokenError, Verifier } from "conclave-iam/verifier";
import WebSocket from "ws";
import { PASSWORD, start, startCluster, startTlsNode } from "./processes.js";

async function eventually(check) {
  for (const deadline = Date.now() + 60_000; ; await setTimeout(20)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

test("over TLS, with a private certificate authority", async (t) => {
  const { url, authority } = await startTlsNode(t);
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: authority };
  const { stdout } = await promisify(execFile)(process.execPath, ["tests/cluster/tls.js", url], { env });
  equal(stdout, "root heartbeat\n");
  await rejects(new Client({ url, timeoutMs: 3000 }).getAccount(), /unable to verify the first certificate/);
});

test("on Node", async (t) => {
  const { options, admin, account, killLeader } = await startCluster(t);
  const signIn = (login) => admin.signIn({ login, password: PASSWORD });
  await admin.createRole({ name: "writer", permissions: ["notes:write", "iam:audit:read"] });
  await admin.createUser({ name: "ana", password: PASSWORD, roles: ["writer"] });
  await admin.createUser({ name: "ben", password: PASSWORD });
  const { api_key: apiKey } = await admin.createServiceAccount({ name: "job", roles: ["writer"] });

  await t.test("a lost response neither repeats a write nor burns a refresh token", async () => {
    const seen = new Set();
    async function lossy(url, init) {
      const response = await fetch(url, init);
      if (seen.has(init.body)) return response;
      seen.add(init.body);
      throw new TypeError("fetch failed");
    }
    const { refresh_token } = await admin.signInAsRoot({ email: "admin@example.com", password: PASSWORD });
    const client = new Client({ ...options, session: { refresh_token }, fetch: lossy });
    equal((await client.createGroup({ name: "Once" })).name, "Once");
    await rejects(client.createGroup({ name: "Once" }), { status: 409, code: "name_taken" });
  });

  await t.test("end dates, provisioning and offboarding", async () => {
    const end = "2099-03-31T23:59:59.000Z";
    const user = await admin.createUser({ name: "ida", passwordless: true, expires_at: "31 March 2099" });
    equal(user.expires_at, end);
    await admin.createGroup({ name: "Agency" });
    await admin.addGroupMember("Agency", { member: "users/ida", expires_at: end });
    equal((await admin.listGroupMembers("Agency")).items[0].expires_at, end);

    // New settings are paused, so nothing is sent.
    await admin.createClient({ id: "wiki", name: "Wiki" });
    const settings = { url: `${options.url[0]}/scim`, token: "s3cret", groups: ["Agency"] };
    equal((await admin.setProvisioning("wiki", settings)).state, "paused");
    equal((await admin.listProvisionedGroups("wiki")).items[0].name, "Agency");
    await admin.deleteProvisioning("wiki");

    await admin.disableUser("ida");
    equal((await admin.getOffboarding("ida")).complete, true);
    deepEqual((await admin.listOffboardings()).items, []);
  });

  await t.test("files are uploaded and downloaded", async () => {
    const form = new FormData();
    form.append("file", new Blob(["username,email\ndora,dora@example.com\n"]), "users.csv");
    for (const file of ["username,email\ncarla,carla@example.com\n", form]) {
      const { id } = await admin.startImport(file, { format: "csv" });
      await eventually(async () => equal((await admin.getImport(id)).state, "finished"));
    }
    const exported = await (await admin.exportAccount({ format: "csv" })).text();
    for (const name of [/carla@/, /dora@/]) match(exported, name);
  });

  await t.test("a service account signs in again when its session ends, also within a stream", async () => {
    const job = new Client({ ...options, apiKey, WebSocket });
    const stream = job.followEvents({ action: "group.create" });
    await stream.next();
    const first = await job.accessToken();
    await admin.endServiceAccountSessions("job");
    const { id } = await admin.createGroup({ name: "Afterwards" });
    let event;
    for await (event of stream) if (event.event === "message") break;
    equal(event.data.target, `group/${id}`);
    notEqual(await job.accessToken(), first);
  });

  await admin.updateSettings({ status_lists: true });

  await t.test("client credentials work with a slug, and their tokens are verified until revoked", async (t) => {
    const verifier = new Verifier(admin, { audience: "urn:conclave:api", requireStatus: true, timeoutMs: 30_000 });
    t.after(() => verifier.close());
    for (const algorithm of ["RS256", "ES256"]) {
      const id = algorithm.toLowerCase();
      const application = { id, name: id, algorithm, service_account: "job", api_access: { service: true } };
      const { client_secret: clientSecret } = await admin.createClient(application);
      const client = new Client({ ...options, clientId: id, clientSecret });
      equal((await client.getAccount()).id, account);
      const token = await client.accessToken();
      equal((await eventually(() => verifier.verify(token))).client_id, id);
      await admin.deleteClient(id);
      await eventually(() => rejects(verifier.verify(token), RevokedTokenError));
    }
    await rejects(verifier.verify(await admin.accessToken()), InvalidTokenError);
  });

  await t.test("the sample serves while the leader is killed, and then notices a revocation", async (t) => {
    const env = { CONCLAVE_URL: options.url.join(), CONCLAVE_ACCOUNT: account, LISTEN: "127.0.0.1:0" };
    const url = (await start(t, [process.execPath, "sample/server.js"], env, /notes\n/)).trim();
    async function send({ access_token }, body) {
      const response = await fetch(url, {
        method: body ? "POST" : "GET",
        body,
        headers: { authorization: `Bearer ${access_token}` },
      });
      return { status: response.status, ...(await response.json()) };
    }
    const [ana, ben] = [await signIn("ana"), await signIn("ben")];
    equal((await send({ access_token: "wrong" })).status, 401);
    await eventually(async () => equal((await send(ben, "note")).status, 403));
    const notes = Array.from({ length: 20 }, (_, index) => `note ${index}`);
    for (const note of notes) {
      const sent = send(ana, note);
      if (note === notes[10]) killLeader();
      equal((await sent).status, 200);
    }
    deepEqual(await send(ana), { status: 200, user: "ana", notes });
    await admin.endUserSessions("ana");
    await eventually(async () => deepEqual(await send(ana), { status: 401, error: "The token is revoked." }));
    equal((await send(ben)).status, 200);
  });
});
