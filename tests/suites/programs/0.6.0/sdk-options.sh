# shellcheck shell=bash
# `deleteResource` and `getOffboarding` have a query in front of their options.
prepare() {
  install_sdk
  create_user ida
}

program() {
  IDA=$(sign_in ida) node --input-type=module << 'EOF'
import { equal, rejects } from "node:assert/strict";
import { conclave } from "./conclave.js";

const options = { token: process.env.IDA };
await conclave.setResource("page", "1", {});
await rejects(conclave.deleteResource("page", "1", undefined, options), { status: 403 });
await rejects(conclave.deleteResource("page", "1", { delete_bindings: true }, options), { status: 403 });
await conclave.deleteResource("page", "1", { delete_bindings: true });
equal((await conclave.getOffboarding("ida", { strict: true })).strict, true);
EOF
}
