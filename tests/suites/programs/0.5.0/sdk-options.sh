# shellcheck shell=bash
# `deleteResource` and `getOffboarding` have their options directly after the path.
prepare() {
  install_sdk
  create_user ida
}

program() {
  IDA=$(sign_in ida) node --input-type=module --test-reporter spec << 'EOF'
import { equal, rejects } from "node:assert/strict";
import { test } from "node:test";
import { conclave } from "./conclave.js";

await test("token", async () => {
  await conclave.setResource("page", "1", {});
  await rejects(conclave.deleteResource("page", "1", { token: process.env.IDA }), { status: 403 });
});
await test("ifMatch", async () => {
  const { etag } = await conclave.setResource("page", "2", {}).withResponse();
  await conclave.setResource("page", "2", { attributes: { draft: true } });
  await rejects(conclave.deleteResource("page", "2", { ifMatch: etag }), { status: 412 });
});
await test("signal", async () => {
  await conclave.setResource("page", "3", {});
  await rejects(conclave.deleteResource("page", "3", { signal: AbortSignal.abort() }), { name: "AbortError" });
});
await test("idempotencyKey", async () => {
  const options = { idempotencyKey: crypto.randomUUID() };
  await conclave.setResource("page", "4", {});
  await conclave.deleteResource("page", "4", options);
  await conclave.deleteResource("page", "4", options);
});
await test("consistency", async () => {
  const { revision } = await conclave.getOffboarding("ida").withResponse();
  await conclave.disableUser("ida");
  equal((await conclave.getOffboarding("ida", { consistency: `as-of=${revision}` })).status, "active");
});
EOF
}
