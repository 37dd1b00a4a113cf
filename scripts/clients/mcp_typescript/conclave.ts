// The cluster that mcp_typescript_client.py has started, as its administrator and its users see it.

import { ok } from "node:assert/strict";

export const { ISSUER = "" } = process.env;
export const PASSWORD = "kettle on the top shelf";

export async function administer(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
  const headers = { authorization: `Bearer ${process.env.TOKEN}`, "content-type": "application/json" };
  const response = await fetch(`${process.env.ACCOUNT_URL}/${path}`, { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  ok(response.ok, `${method} ${path}: ${text}`);
  return JSON.parse(text);
}

/** Signs in and consents in a new browser. Returns the parameters of the callback. */
export async function signIn(start: URL, login: string): Promise<URLSearchParams> {
  const cookies = new Map<string, string>();
  let url = start;
  let body: URLSearchParams | undefined;
  for (let step = 0; step < 10; step++) {
    if (url.origin !== start.origin) return url.searchParams;
    const headers = { origin: start.origin, cookie: [...cookies.values()].join("; ") };
    const response = await fetch(url, { method: body ? "POST" : "GET", headers, body, redirect: "manual" });
    for (const cookie of response.headers.getSetCookie())
      cookies.set(cookie.replace(/=.*/, ""), cookie.replace(/;.*/, ""));

    const page = await response.text();
    const location = response.headers.get("location");
    const next = location ?? /<form method="post" action="([^"]+)"/.exec(page)?.[1];
    ok(next, page.replace(/<[^>]*>/g, "").replace(/\s+/g, " "));
    url = new URL(next, url);
    body = location ? undefined : fillForm(page, login);
  }
  throw new Error("The pages lead in a circle.");
}

function fillForm(page: string, login: string): URLSearchParams {
  const form = new URLSearchParams(
    page.includes('name="password"') ? { login, password: PASSWORD } : { answer: "allow" },
  );
  for (const [, name = "", value = ""] of page.matchAll(/<input type="hidden" name="([^"]*)" value="([^"]*)">/g))
    form.set(name, value);
  return form;
}
