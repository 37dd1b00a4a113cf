# shellcheck shell=bash
# An event that is no heartbeat, reset or gap has an audit record.
prepare() { install_sdk; }

program() {
  compile << 'EOF'
import type { Client, StreamEvent, types } from "conclave-iam";

export async function follow(conclave: Client): Promise<string | undefined> {
  for await (const { event, data } of conclave.followEvents()) {
    if (event !== "heartbeat" && event !== "reset" && event !== "gap") return data.action;
  }
}

export function toRecord({ event, data }: StreamEvent): types.AuditRecord | undefined {
  return event === "heartbeat" || event === "reset" || event === "gap" ? undefined : data;
}
EOF
}
