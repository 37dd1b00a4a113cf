# shellcheck shell=bash
# `EventStream` includes the events of the format `ocsf`.
prepare() { install_sdk; }

program() {
  compile << 'EOF'
import type { Client, EventStream, types } from "conclave-iam";

export async function follow(conclave: Client, query: types.FollowEventsQuery): Promise<unknown> {
  const streams: EventStream[] = [conclave.followEvents(), conclave.followEvents({ format: "ocsf" })];
  for await (const { event, data } of streams[1]) if (event === "ocsf") return data.class_uid;
  for await (const { event, data } of conclave.followEvents(query)) if (event === "ocsf") return data.class_uid;
}
EOF
}
