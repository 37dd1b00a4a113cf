// Compiled against the packaged declarations, and never run.

import { Client, type StreamEvent, type types } from "conclave-iam";

export async function typed(conclave = new Client({ url: "", fetch, WebSocket })): Promise<string[]> {
  const role: types.Role = await conclave.getRole("editor", { consistency: "at-least=7" });
  const names = [role.name];
  for await (const user of conclave.iterUsers({ limit: 5 })) names.push(user.id);
  for await (const { event, data } of conclave.followEvents()) if (event === "message") names.push(data.action);
  const config = await conclave.exportConfig();
  const { digest } = await conclave.planConfig({ config });
  for (const { name } of (await conclave.applyConfig({ config, digest })).changes) names.push(name);
  const search = { subject: { type: "user", id: "ben" }, action: { name: "read" }, resource: { type: "record" } };
  for await (const { id } of conclave.iterSearchResources(search)) names.push(id);
  // @ts-expect-error: a required field is missing.
  await conclave.createRole({});
  // @ts-expect-error: a field is misspelled.
  await conclave.createRole({ name: "editor", permission: [] });
  // @ts-expect-error: a read has no precondition.
  await conclave.getRole("editor", { ifMatch: '"1"' });
  // @ts-expect-error: there is no such order.
  await conclave.listAudit({ order: "random" });
  return names;
}

export async function events(conclave: Client, query: types.FollowEventsQuery): Promise<unknown> {
  for await (const { event, data } of conclave.followEvents()) {
    if (event === "heartbeat" || event === "reset" || event === "gap") continue;
    // @ts-expect-error: it is an audit record, which has no such field.
    return [data.action, data.class_uid];
  }
  for await (const { event, data } of conclave.followEvents({ format: "ocsf" })) {
    if (event === "ocsf") return data.class_uid;
  }
  for await (const item of conclave.followEvents(query)) return toRecord(item);
}

function toRecord(item: StreamEvent): types.AuditRecord | undefined {
  return item.event === "heartbeat" || item.event === "reset" || item.event === "gap" ? undefined : item.data;
}
