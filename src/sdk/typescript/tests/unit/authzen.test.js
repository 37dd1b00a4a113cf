import { deepEqual, equal, rejects } from "node:assert/strict";
import { test } from "node:test";
import { collect, json, mockClient } from "./mocks.js";

test("a search follows empty pages", async () => {
  const page = (next_token, ...results) => json({ results, page: { next_token } });
  const pages = [page("1", "read"), page("2"), page("", "write")];
  const { client, requests } = mockClient(() => pages.shift());
  const search = { subject: { type: "user", id: "a" }, resource: { type: "record", id: "1" }, page: { limit: 1 } };

  deepEqual(await collect(client.iterSearchActions(search)), ["read", "write"]);
  deepEqual(JSON.parse(requests[2].body), { ...search, page: { limit: 1, token: "2" } });
  await rejects(collect(client.iterSearchActions({ ...search, page: { limit: 0 } })), /above 0/);
});

test("a plain-text error has its detail, and replaces a rejected token", async () => {
  const text = (status, body, headers) => new Response(body, { status, headers: { "x-request-id": "7", ...headers } });
  const responses = [text(401, "Expired.", { "www-authenticate": 'Bearer error="invalid_token"' }), text(400, "No.")];
  const { client, requests } = mockClient(() => responses.shift(), { token: (rejected) => (rejected ? "new" : "old") });

  await rejects(client.evaluate({}), { status: 400, detail: "No.", requestId: "7" });
  equal(requests[1].headers.authorization, "Bearer new");
});
