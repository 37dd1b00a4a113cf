import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { inspect } from "node:util";
import { importBare } from "../bare.js";
import { down, json, mockClient, mockTime } from "./mocks.js";

const jwt = (number) => `eyJhbGci.eyJzdWIi.signature-${number}`;
const grant = (_, number) => json({ access_token: `a${number}`, expires_in: 100 });
const sent = (requests) => requests.flatMap(({ body }) => new URLSearchParams(body).get("client_assertion") ?? []);

function createFile(t) {
  const directory = mkdtempSync(join(tmpdir(), "conclave-"));
  t.after(() => rmSync(directory, { recursive: true }));
  return join(directory, "token");
}

test("the file of the environment is read at each sign-in, unless there is a secret", async (t) => {
  const time = mockTime(t);
  const file = createFile(t);
  process.env.CONCLAVE_CLIENT_ASSERTION_FILE = file;
  t.after(() => delete process.env.CONCLAVE_CLIENT_ASSERTION_FILE);

  const { client, requests } = mockClient(grant, { clientId: "job" });
  for (const number of [1, 2]) {
    writeFileSync(file, jwt(number));
    await client.accessToken();
    time.skip(100_000);
  }
  deepEqual(sent(requests), [jwt(1), jwt(2)]);
  ok(!inspect(client, { depth: 9 }).includes("signature"));

  const withSecret = mockClient(grant, { clientId: "job", clientSecret: "secret" });
  await withSecret.client.accessToken();
  deepEqual(sent(withSecret.requests), []);
});

test("a token is found whichever program wrote it", async (t) => {
  const file = createFile(t);
  for (const text of [` ${jwt(1)}\r\n`, `\ufeff"${jwt(1)}"\n`, `\ufeff{"count": 1, "value": "${jwt(1)}"}`]) {
    for (const bytes of [Buffer.from(text), Buffer.from(text, "utf16le"), Buffer.from(text, "utf16le").swap16()]) {
      writeFileSync(file, bytes);
      const { client, requests } = mockClient(grant, { clientId: "job", clientAssertionFile: file });
      await client.accessToken();
      deepEqual(sent(requests), [jwt(1)]);
    }
  }
});

test("an error names the cause and quotes no token", async (t) => {
  const file = createFile(t);
  async function fails(clientAssertionFile, cause) {
    const { client, requests } = mockClient(grant, { clientId: "job", clientAssertionFile });
    const error = await client.accessToken().catch((thrown) => thrown);
    match(error.message, cause);
    ok(requests.length === 0 && !inspect(error).includes("signature"));
  }
  await fails(file, /no such file/);
  await fails(dirname(file), /directory/);
  await fails(jwt(1), /is a token/);
  for (const [text, cause] of [
    ["\n", /is empty/],
    ["null", /not a JWT/],
    [`{"token": "${jwt(1)}"}`, /`value`/],
    [jwt(1).repeat(3000), /64 KiB/],
  ]) {
    writeFileSync(file, text);
    await fails(file, cause);
  }
});

test("a failed attempt may have used the token, so the next one asks for another", async (t) => {
  const time = mockTime(t);
  const respond = (_, number) => (number === 1 ? down() : json({ error: "invalid_client" }, 401));
  let issued = 0;
  const fresh = mockClient(respond, { clientId: "job", clientAssertion: async () => jwt(++issued) });
  await rejects(time.run(fresh.client.accessToken()), /\(An administrator .*federated-credentials test/);
  deepEqual(sent(fresh.requests), [jwt(1), jwt(2)]);

  const same = mockClient(respond, { clientId: "job", clientAssertion: () => jwt(1) });
  await rejects(time.run(same.client.accessToken()), /used up the token/);
});

test("a function works without Node, and a file says that it does not", async () => {
  const { Client } = await importBare({ fetch: async () => grant(undefined, 1) });
  const options = { url: "https://a.test", clientId: "job" };
  equal(await new Client({ ...options, clientAssertion: () => jwt(1) }).accessToken(), "a1");
  await rejects(new Client({ ...options, clientAssertionFile: "token" }).accessToken(), /requires Node/);
});
