import { deepEqual } from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { test } from "node:test";
import WebSocket from "ws";
import { importBare } from "../bare.js";
import { createDirectory, PASSWORD, start, startCluster } from "./processes.js";
import { EXPECTED, story } from "./story.js";

// Not the script in /usr/bin, which does not forward signals.
const CHROMIUM = "/usr/lib/chromium/chromium-headless-shell";

test("the story with only fetch, WebSocket and timers", async (t) => {
  const { options, killLeader } = await startCluster(t);
  deepEqual(await story(await importBare({ fetch, WebSocket }), options, PASSWORD, killLeader), EXPECTED);
});

test("in Chromium", async (t) => {
  const site = createServer().listen(0, "127.0.0.1");
  t.after(() => site.close().closeAllConnections());
  await once(site, "listening");
  const origin = `http://127.0.0.1:${site.address().port}`;
  const { options, killLeader } = await startCluster(t, { CONCLAVE_ALLOWED_ORIGINS: origin });
  let page;
  site.on("request", async ({ url }, response) => {
    if (url === "/kill") killLeader();
    if (!url.endsWith(".js")) return response.setHeader("content-type", "text/html").end(page);
    response.setHeader("content-type", "text/javascript").end(await readFile(`.${new URL(url, origin).pathname}`));
  });

  async function visit(t, url, options) {
    page = `<script type="module">
      import * as sdk from "/dist/index.js";
      import { story } from "/tests/cluster/story.js";
      const told = story(sdk, ${JSON.stringify(options)}, "${PASSWORD}", () => fetch("/kill"));
      console.log("RESULT", JSON.stringify(await told.catch(String)), "END");
    </script>`;
    const flags = [
      "--no-sandbox",
      "--disable-background-networking",
      "--enable-logging=stderr",
      `--user-data-dir=${createDirectory()}`,
    ];
    const result = /RESULT (.*) END/;
    return JSON.parse(result.exec(await start(t, [CHROMIUM, ...flags, url], {}, result))[1]);
  }

  await t.test("an origin that is not allowed gets no response", async (t) => {
    const result = await visit(t, origin.replace("127.0.0.1", "localhost"), { ...options, timeoutMs: 2000 });
    deepEqual(result.split(":")[0], "UnavailableError");
  });
  await t.test("the story", async (t) => deepEqual(await visit(t, origin, options), EXPECTED));
});
