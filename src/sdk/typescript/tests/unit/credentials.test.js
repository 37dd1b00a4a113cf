import { deepEqual, equal, notEqual, rejects } from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { down, json, mockClient, mockTime } from "./mocks.js";

const tokens = (number) => ({ access_token: `a${number}`, refresh_token: `r${number}`, expires_in: 100 });

test("concurrent calls share a sign-in, and do not wait for an early refresh", async (t) => {
  const time = mockTime(t);
  const { client } = mockClient((_, number) => json(tokens(number)), { apiKey: "key" });
  deepEqual(await Promise.all([client.accessToken(), client.accessToken()]), ["a1", "a1"]);
  time.skip(80_000);
  equal(await client.accessToken(), "a1");
  await setImmediate();
  equal(await client.accessToken(), "a2");
});

test("a failed early refresh leaves the token in use until it expires", async (t) => {
  const time = mockTime(t);
  const { client, requests } = mockClient(() => json({ code: "bad_refresh_token" }, 401), { session: tokens(0) });
  time.skip(90_000);
  await client.accessToken();
  await setImmediate();
  deepEqual([await client.accessToken(), requests.length], ["a0", 1]);
  time.skip(10_000);
  await rejects(client.accessToken(), { code: "bad_refresh_token" });
});

test("a refresh token keeps its idempotency key across an outage", async (t) => {
  const time = mockTime(t);
  const stored = [];
  let respond = down;
  const onRefresh = ({ refresh_token }) => stored.push(refresh_token);
  const { client, requests } = mockClient(() => respond(), { session: { refresh_token: "r0" }, onRefresh });
  await rejects(time.run(client.deleteRole("x", { idempotencyKey: "mine" })), {
    outcomeUnknown: false,
    idempotencyKey: "mine",
  });
  respond = () => json(tokens(stored.length + 1));
  await client.accessToken();
  equal(new Set(requests.map(({ headers }) => headers["idempotency-key"])).size, 1);
  time.skip(100_000);
  await client.accessToken();
  notEqual(requests.at(-1).headers["idempotency-key"], requests[0].headers["idempotency-key"]);
  deepEqual([requests.at(-1).body, stored], ['{"refresh_token":"r1"}', ["r1", "r2"]]);
});

test("onRefresh may call the client, and gets the refresh token also if it stays the same", async (t) => {
  const seen = [];
  const onRefresh = async ({ refresh_token }) => seen.push(refresh_token, await client.accessToken());
  const respond = () => json({ ...tokens(1), refresh_token: undefined });
  const { client } = mockClient(respond, { session: { refresh_token: "r0" }, onRefresh });
  await mockTime(t).run(client.accessToken());
  deepEqual(seen, ["r0", "a1"]);
});

test("if onRefresh fails in the background, the next call throws", async (t) => {
  const time = mockTime(t);
  const onRefresh = () => Promise.reject(new Error("disk full"));
  const { client } = mockClient(() => json(tokens(1)), { session: tokens(0), onRefresh });
  time.skip(80_000);
  equal(await client.accessToken(), "a0");
  await setImmediate();
  await rejects(client.accessToken(), /disk full/);
  equal(await client.accessToken(), "a1");
});

test("a rejected token is replaced once", async () => {
  const token = (rejected) => (rejected ? `after-${rejected}` : "first");
  const { client, requests } = mockClient(() => json({ code: "invalid_token" }, 401), { token });
  await rejects(client.getAccount(), { status: 401 });
  deepEqual(
    requests.map(({ headers }) => headers.authorization),
    ["Bearer first", "Bearer after-first"],
  );
});

test("an unknown outcome is remembered when the token expires between attempts", async (t) => {
  const time = mockTime(t);
  const responses = [down, () => json({ code: "invalid_token" }, 401)];
  const { client } = mockClient(() => responses.shift()?.() ?? json({ code: "busy" }, 503), { session: tokens(0) });
  await rejects(time.run(client.deleteRole("x")), { outcomeUnknown: true });
});

test("the redirect of a slug does not take the client secret to another host", async () => {
  const responses = [json({}, 307, { location: "https://other.test/oidc/123/token" }), json(tokens(1))];
  const { client, requests, nodes } = mockClient(() => responses.shift(), { clientId: "c", clientSecret: "s\n" });
  equal(await client.accessToken(), "a1");
  deepEqual([nodes(), requests[0].redirect, requests[1].target], ["aa", "manual", "/oidc/123/token"]);
  equal(new URLSearchParams(requests[1].body).get("client_secret"), "s");
});
