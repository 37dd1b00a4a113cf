import { equal, match, notEqual, ok, rejects } from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { Agent, SDKS, type Sdk } from "./agent.js";
import { administer, PASSWORD, signIn } from "./conclave.js";
import { Server } from "./server.js";

await administer("PATCH", "openid", { registration: "open" });
await administer("POST", "roles", { name: "writer", permissions: ["notes:write"] });
await administer("POST", "users", { name: "holder", password: PASSWORD, roles: ["writer"] });
await administer("POST", "users", { name: "other", password: PASSWORD });

/** Connects a new agent to a new, registered server that asks for `scope`. */
async function connect(t: TestContext, sdk: Sdk, login: string, scope = "openid") {
  const server = new Server([scope]);
  await server.listen();
  t.after(() => server.close());
  await administer("POST", "clients", { name: "Notes", resources: [server.url], scopes: ["notes:write"] });

  const agent = new Agent();
  const first = sdk(server.url, { authProvider: agent });
  await rejects(first.connect(), /Unauthorized/);
  ok(agent.signIns[0]);
  await first.finishAuth(await signIn(agent.signIns[0], login));

  const connection = sdk(server.url, { authProvider: agent });
  await connection.connect();
  const expire = () => server.expired.add(agent.tokens()?.access_token ?? "");
  return { agent, connection, expire, url: server.url };
}

for (const [name, sdk] of Object.entries(SDKS)) {
  describe(name, () => {
    test("an agent registers, signs in and refreshes", async (t) => {
      const { agent, connection, expire } = await connect(t, sdk, "other");
      const before = agent.tokens()?.refresh_token;

      expire();
      match((await connection.readClaims()).client_id, /^reg_/);
      notEqual(agent.tokens()?.refresh_token, before);
    });

    for (const login of ["holder", "other"]) {
      test(`the server's scope requires the permission: ${login}`, async (t) => {
        const { connection, expire } = await connect(t, sdk, login, "notes:write");
        for (const moment of ["sign-in", "refresh"]) {
          const { scope } = await connection.readClaims();
          equal(scope.split(" ").includes("notes:write"), login === "holder", `after the ${moment}: ${scope}`);
          expire();
        }
      });
    }

    test("a refresh that two others overtake keeps the session", async (t) => {
      const { agent, connection, expire, url } = await connect(t, sdk, "other");
      let current: string | undefined;
      async function delay(target: string | URL, init?: RequestInit): Promise<Response> {
        if (!current && String(init?.body).includes("grant_type=refresh_token")) {
          await connection.readClaims();
          expire();
          await connection.readClaims();
          current = agent.tokens()?.refresh_token;
        }
        return fetch(target, init);
      }
      const slow = sdk(url, { authProvider: agent, fetch: delay });
      await slow.connect();

      expire();
      await slow.readClaims();
      equal(agent.tokens()?.refresh_token, current);
    });

    test("parallel calls with an expired token keep the session", async (t) => {
      const { agent, connection, expire } = await connect(t, sdk, "other");

      expire();
      // Version 1 gives up a call whose 401 arrives after another call has refreshed.
      await Promise.allSettled(Array.from({ length: 5 }, () => connection.readClaims()));
      expire();
      await connection.readClaims();
      equal(agent.signIns.length, 1);
    });

    test("the client_id of a token revokes the consent", async (t) => {
      const { agent, connection, expire } = await connect(t, sdk, "other");
      const { client_id } = await connection.readClaims();

      equal((await administer("DELETE", `users/other/consents/${client_id}`)).changed, true);
      expire();
      await rejects(connection.readClaims(), /Unauthorized/);
      equal(agent.signIns.length, 2);
    });
  });
}
