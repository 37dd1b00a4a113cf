import { deepEqual, equal, rejects } from "node:assert/strict";
import { test } from "node:test";
import { collect, json, mockClient } from "./mocks.js";

const PAGE = "/v1/accounts/main/resources/page/1";

test("options are accepted with and without a query in front", async () => {
  const { client, requests } = mockClient(() => json({}));
  const options = { token: "ben", ifMatch: '"7"', idempotencyKey: "once" };

  await client.deleteResource("page", "1", options);
  await client.deleteResource("page", "1", undefined, options);
  await client.deleteResource("page", "1", {}, options);
  await client.deleteResource("page", "1", { delete_bindings: true }, options);

  const targets = requests.map(({ target }) => target);
  deepEqual(targets, [PAGE, PAGE, PAGE, `${PAGE}?delete_bindings=true`]);
  for (const { headers } of requests) {
    deepEqual([headers.authorization, headers["if-match"], headers["idempotency-key"]], ["Bearer ben", '"7"', "once"]);
  }
});

test("a single object is a query or options, as its keys say", async () => {
  const { client, requests } = mockClient(() => json({}));

  await client.getOffboarding("ida", { consistency: "as-of=23" });
  await client.getOffboarding("ida", { strict: true });
  await client.getOffboarding("ida");

  const sent = requests.map(({ target, headers }) => [target.split("?")[1], headers["conclave-consistency"]]);
  deepEqual(sent, [
    [undefined, "as-of=23"],
    ["strict=true", undefined],
    [undefined, undefined],
  ]);
});

test("an aborted signal or a missing token sends nothing", async () => {
  const { client, requests } = mockClient(() => json({}));

  await rejects(client.deleteResource("page", "1", { signal: AbortSignal.abort() }), { name: "AbortError" });
  await rejects(client.deleteResource("page", "1", { token: undefined }), /access token is empty/);

  equal(requests.length, 0);
});

test("a misplaced or misspelled key is rejected before anything is sent", async () => {
  const { client, requests } = mockClient(() => json({}), { token: "token", WebSocket: class {} });

  await rejects(client.listUsers({ token: "ben" }), /unknown key `token`. Pass options/);
  await rejects(client.listUsers({ token: undefined }), /unknown key `token`/);
  await rejects(collect(client.iterUsers({ serch: "ben" })), /unknown key `serch`. Use .*search/);
  await rejects(collect(client.followEvents({ signal: AbortSignal.abort() })), /unknown key `signal`/);
  await rejects(client.deleteResource("page", "1", { delete_binding: true }), /unknown key `delete_binding`/);
  await rejects(client.deleteResource("page", "1", { delete_bindings: true, token: "ben" }), /unknown key `token`/);
  await rejects(client.deleteResource("page", "1", { token: "ben" }, {}), /unknown key `token`/);
  await rejects(client.restoreAccount("main", "backup", { dry_run: true }), /`dry_run` is not an option/);

  equal(requests.length, 0);
});
