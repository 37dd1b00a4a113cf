import { deepEqual, doesNotMatch, equal, match, notEqual, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { Client } from "conclave-iam";
import { importBare } from "../bare.js";
import { collect, down, hang, json, mockClient, mockTime } from "./mocks.js";

const failures = {
  "is down": down,
  hangs: hang,
  "hangs within the body": () => new Response(new ReadableStream()),
  "has no leader": () => json({ code: "no_leader" }, 503, { "retry-after": "60" }),
  "is behind a failing proxy": () => new Response("<h1>Bad Gateway</h1>", { status: 502 }),
  "truncates its response": () => new Response('{"na'),
};
for (const [name, fail] of Object.entries(failures)) {
  test(`a write moves on with the same key if a node ${name}`, async (t) => {
    const time = mockTime(t);
    const { client, requests, nodes } = mockClient(({ node }) => (node === "a" ? fail() : json({ name: "x" })));
    deepEqual(await time.run(client.createRole({ name: "x" })), { name: "x" });
    await client.createRole({ name: "y" });
    const [first, retry, other] = requests.map(({ headers }) => headers["idempotency-key"]);
    deepEqual([nodes(), retry, time.timers.size], ["abb", first, 0]);
    notEqual(other, first);
    ok(requests[0].signal.aborted);
  });
}

test("an outage ends at the deadline, and says whether a write may have been applied", async (t) => {
  const time = mockTime(t);
  const noLeader = () => json({ code: "no_leader" }, 503);
  for (const [first, outcomeUnknown] of [
    [down, true],
    [noLeader, false],
  ]) {
    const { client, requests } = mockClient((_, number) => (number === 1 ? first() : noLeader()));
    const call = client.createRole({ name: "x" }, { idempotencyKey: "mine" });
    await rejects(time.run(call), { name: "UnavailableError", outcomeUnknown, idempotencyKey: "mine" });
    ok(Date.now() - requests[0].at <= 15_000 && requests.length > 10);
  }
});

test("a rate limit is waited out, unless it outlasts the deadline", async (t) => {
  const time = mockTime(t);
  const { client, requests } = mockClient((_, number) => json({}, number === 2 ? 200 : 429, { "retry-after": "3" }));
  await time.run(client.getAccount());
  equal(requests[1].at - requests[0].at, 3000);
  await rejects(client.getAccount({ timeoutMs: 2000 }), { status: 429, retryAfter: 3 });
});

test("an upload goes to a live node, once", async (t) => {
  const { client, requests } = mockClient(({ node, method }) =>
    node === "a" || method === "POST" ? down() : json({}),
  );
  await rejects(mockTime(t).run(client.startImport("name\n")), { outcomeUnknown: true, idempotencyKey: undefined });
  deepEqual(
    requests.map(({ node, method }) => `${method} ${node}`),
    ["GET a", "GET b", "POST b"],
  );
});

test("an upload that a node has declined skips a dead node behind a proxy", async (t) => {
  const { client, requests } = mockClient(({ node, method }) => {
    if (node === "b") return new Response("", { status: 502 });
    return node === "a" && method === "POST" ? json({ code: "busy" }, 503) : json({});
  });
  await mockTime(t).run(client.startImport("name\n"));
  equal(requests.map(({ node, method }) => `${method} ${node}`).join(), "GET a,POST a,GET b,GET c,POST c");
});

test("a network error names its cause, also if the deadline cuts the last attempt short", async (t) => {
  const failure = new TypeError("fetch failed", { cause: new Error("unable to verify the first certificate") });
  const { client, requests } = mockClient(({ at }) =>
    at - requests[0].at < 13_000 ? Promise.reject(failure) : hang(),
  );
  await rejects(mockTime(t).run(client.getAccount()), /fetch failed: unable to verify/);
});

test("a rejection is final, and logging it shows no secret", async () => {
  const problem = { code: "second_factor_required", detail: "Enter a code.", flow: "s3cret" };
  const { client, requests } = mockClient(() => json(problem, 401, { "x-request-id": "r1" }), { apiKey: "s3cret" });
  const error = await client
    .signIn({ login: "ana", password: "s3cret" })
    .withResponse()
    .catch((error) => error);
  deepEqual([error.code, error.requestId, error.body, requests.length], [problem.code, "r1", problem, 1]);
  const malformed = await client.getAccount({ token: "s3cret\nx" }).catch((error) => error);
  ok(malformed instanceof TypeError);
  doesNotMatch(inspect([client, error, malformed], { depth: null }) + JSON.stringify([client, error]), /s3cret/);
});

test("a caller without a token does not get the client's rights", async () => {
  const { client, requests } = mockClient(() => json({ allowed: true }));
  for (const token of [undefined, null, ""]) await rejects(client.check({ permission: "x" }, { token }), TypeError);
  deepEqual(requests, []);
});

test("names stay inside their path segment or parameter", async () => {
  const { client, requests } = mockClient(() => json({}));
  await client.getClientAccess("a/../b?c#é", { user: "x+y&z=1" });
  for (const name of ["", ".", "..", undefined]) await rejects(client.deleteUser(name), TypeError);
  deepEqual(
    requests.map(({ target }) => target),
    ["/v1/accounts/main/clients/a%2F..%2Fb%3Fc%23%C3%A9/access?user=x%2By%26z%3D1"],
  );
});

test("wrong options name their cause", () => {
  for (const url of [undefined, [], "a.test", "https://u:p@a.test", "https://a.test?x"])
    throws(() => new Client({ url }), /`url`/);
  for (const url of ["http://a.test", "http://localhost.a.test"]) throws(() => new Client({ url }), /allowHttp/);
  ok(new Client({ url: "http://a.test", allowHttp: true }) && new Client({ url: "http://[::1]:8080" }));
  throws(() => mockClient(down, { token: "t", apiKey: "k" }), /only one/);
  throws(() => mockClient(down, { clientId: "c" }), /together/);
  throws(() => mockClient(down, { token: "cak_key" }), /an API key: pass it as `apiKey`/);
  for (const url of ["https://a.test/oidc/123/", "https://a.test/v1/accounts/123"])
    throws(() => new Client({ url }), /issuer or API URL/);
  ok(new Client({ url: "https://oidc/conclave" }));
});

test("errors name the account only if it is the default", async () => {
  for (const credentials of [{ token: "t" }, { apiKey: "k" }, { clientId: "c", clientSecret: "s" }]) {
    for (const respond of [() => json({ code: "bad_credentials" }, 401), () => json({ error: "not_found" }, 404)]) {
      await rejects(mockClient(respond, credentials).client.getAccount(), /"main".*CONCLAVE_ACCOUNT/);
      const { client } = mockClient(respond, { ...credentials, account: "main" });
      await rejects(client.getAccount(), ({ message }) => !message.includes("main"));
    }
  }
});

test("a response of another server names the cause", async () => {
  for (const [response, message] of [
    [json({}, 301, { location: "https://b.test/x?state=secret" }), /leads to https:\/\/b.test\/x\)/],
    [new Response("<html>", { status: 404 }), /`url` is the cluster's/],
    [json({}), /no valid access_token/],
    [json({ access_token: "t" }), /no valid expires_in/],
  ]) {
    await rejects(mockClient(() => response, { apiKey: "k" }).client.getAccount(), message);
  }
  await rejects(collect(mockClient(() => json({})).client.iterRoles()), /no valid items/);
});

test("a session without an access token is refreshed first", async () => {
  const session = { refresh_token: "r", expires_in: 900 };
  const { client } = mockClient(() => json({ access_token: "new", expires_in: 900 }), { session });
  equal(await client.accessToken(), "new");
});

test("a date is sent as RFC 3339", async () => {
  const { client, requests } = mockClient(() => json({}));
  await client.listAudit({ since: new Date(0) });
  match(requests[0].target, /\?since=1970-01-01T00%3A00%3A00.000Z$/);
  await rejects(client.listAudit({ since: new Date("never") }), TypeError);
});

test("pagination continues after an empty page, and keeps the filter", async () => {
  const pages = [{ items: [1], next: "p2" }, { items: [], next: "p3" }, { items: [2] }];
  const { client, requests } = mockClient(() => json(pages.shift()));
  deepEqual(await collect(client.iterAudit({ success: false, after: 0 })), [1, 2]);
  match(requests[0].target, /\?success=false&after=0$/);
  match(requests[2].target, /\?success=false&cursor=p3$/);
});

test("an aborted call ends its request, and is not retried", async () => {
  const controller = new AbortController();
  const { client, requests } = mockClient(() => hang(controller.abort()));
  await rejects(client.getAccount({ signal: controller.signal }), { name: "AbortError" });
  deepEqual(
    requests.map(({ signal }) => signal.aborted),
    [true],
  );
});

test("the main entry works without Node's and the browser's globals", async () => {
  const fetch = async (url, { headers }) => (url.includes("a.test") ? down() : json(headers));
  const bare = await importBare({ fetch });
  const client = new bare.Client({ url: ["https://a.test", "https://b.test"], token: "t" });
  match((await client.createRole({ name: "x" }))["idempotency-key"], /^(?!0+$)[0-9a-f]{32}$/);
  throws(() => client.followEvents(), /no global WebSocket/);
});
