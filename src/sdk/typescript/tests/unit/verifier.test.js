import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { deflateSync } from "node:zlib";
import { RevokedTokenError, UnavailableError, Verifier } from "conclave-iam/verifier";
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from "jose";
import { down, json, mockClient, mockTime } from "./mocks.js";

const LIST = `/v1/accounts/123/status-lists/${"a".repeat(32)}`;
const pairs = { old: await generateKeyPair("EdDSA"), new: await generateKeyPair("EdDSA") };
const seconds = () => Math.floor(Date.now() / 1000);
const status = (idx, path = LIST) => ({ status: { status_list: { uri: `https://other.test${path}`, idx } } });

function sign(claims, header = {}, key = pairs[header.kid ?? "old"].privateKey) {
  return new SignJWT({ iss: "urn:conclave:c:123", aud: "conclave", sub: "ana", exp: seconds() + 3600, ...claims })
    .setProtectedHeader({ alg: "EdDSA", typ: "at+jwt", kid: "old", ...header })
    .sign(key);
}

async function list(bytes, claims = {}, typ = "statuslist+jwt") {
  const status_list = { bits: 1, lst: deflateSync(Uint8Array.from(bytes)).toString("base64url") };
  return new Response(await sign({ sub: LIST, exp: seconds() + 60, status_list, ...claims }, { typ }));
}

const keys = async (kid) => json({ keys: [{ ...(await exportJWK(pairs[kid].publicKey)), kid, alg: "EdDSA" }] });

/** Holds back the responses of an endpoint, and returns the function that sends one. */
function delay(cluster, endpoint) {
  let respond;
  const response = new Promise((resolve) => {
    respond = resolve;
  });
  cluster[endpoint] = () => response;
  return respond;
}

function setUp(t, options = {}) {
  const time = mockTime(t);
  const cluster = { keys: () => keys("old"), list: () => list([0, 0]) };
  const mock = mockClient((request) => (request.target === LIST ? cluster.list(request) : cluster.keys()));
  const verifier = new Verifier(mock.client, { audience: "conclave", ...options });
  const verify = async (...token) => verifier.verify(await sign(...token));
  return { ...mock, time, cluster, verifier, verify };
}

test("only a current bearer token of the issuer, for the audience, passes", async (t) => {
  const { client, verifier, verify } = setUp(t);
  equal((await verify({})).sub, "ana");
  const invalid = [
    ...[undefined, "", "a.b.c", new UnsecuredJWT({}).encode()],
    sign({ aud: "other" }),
    sign({ iss: "keystone-auth" }),
    sign({ exp: seconds() }),
    sign({ exp: undefined }),
    sign({ nbf: 2 ** 33 }),
    sign({ padding: "x".repeat(8192) }),
    sign(status(0, "/elsewhere")),
    sign({}, { typ: "logout+jwt" }),
    sign({}, {}, pairs.new.privateKey),
  ];
  for (const token of invalid) await rejects(verifier.verify(await token), { name: "InvalidTokenError" });
  const verifyWith = async (options) => new Verifier(client, { audience: "conclave", ...options }).verify(await sign());
  await rejects(verifyWith({ requireStatus: true }), /status_lists/);
  await rejects(verifyWith({ issuer: "urn:conclave:c:456" }), /wrong iss/);
  throws(() => new Verifier(client, {}), /audience/);
});

test("a token opens only its own organization", async (t) => {
  const { client, verifier } = setUp(t);
  const ofAcme = await sign({ org_id: "7f3a", org_name: "acme", org_roles: ["editor"] });
  const ofNone = await sign({});
  for (const organization of ["7f3a", "acme"])
    deepEqual((await verifier.verify(ofAcme, { organization })).org_roles, ["editor"]);
  for (const organization of ["globex", "", undefined]) {
    await rejects(verifier.verify(ofAcme, { organization }), { name: "InvalidTokenError", message: /another/ });
    await rejects(verifier.verify(ofNone, { organization }), /not for an organization/);
  }

  const strict = new Verifier(client, { audience: "conclave", requireOrganization: true });
  equal((await strict.verify(ofAcme)).org_name, "acme");
  await rejects(strict.verify(ofNone), /not for an organization/);
});

test("a token of an unsupported kind is told the cause", async (t) => {
  const { verify } = setUp(t);
  const name = "InvalidTokenError";
  await rejects(verify({}, { alg: "HS256", kid: "shared" }, new Uint8Array(32)), { name, message: /jwt_secret/ });
  await rejects(verify({ cnf: { jkt: "key" } }), { name, message: /DPoP/ });
  await rejects(verify({}, { typ: "JWT" }), { name, message: /ID token/ });
  await rejects(verify({ typ: "Bearer" }, { typ: "JWT" }), { name, message: /Keycloak/ });
});

test("Keycloak's format is an option that admits no ID token", async (t) => {
  const { cluster, verify } = setUp(t, { audience: "shop", issuer: "https://id.test", keycloakFormat: true });
  const [usual, header] = [{ iss: "https://id.test", aud: ["shop", "account"] }, { typ: "JWT" }];
  const access = { ...usual, typ: "Bearer" };
  equal((await verify(access, header)).sub, "ana");
  equal((await verify(usual)).sub, "ana");
  await rejects(verify(usual, header), /ID token/);
  await rejects(verify({ ...usual, typ: "ID" }, header), /ID token/);
  await rejects(verify({ ...access, aud: "account" }, header), /wrong aud/);
  await rejects(verify({ ...access, cnf: { jkt: "key" } }, header), /DPoP/);
  await rejects(verify(access, { typ: "logout+jwt" }), /wrong typ/);

  cluster.list = () => list([1], { iss: usual.iss });
  await rejects(verify({ ...access, ...status(0) }, header), RevokedTokenError);
});

test("a token of /v1 is told the audience that accepts it", async (t) => {
  const { verify } = setUp(t, { audience: "https://api.test", issuer: "https://id.test" });
  for (const kid of ["old", "new"])
    await rejects(verify({}, { kid }), { name: "InvalidTokenError", message: /audience: "conclave"/ });
  await rejects(verify({ iss: "https://id.test" }), /wrong aud/);
});

test("a new key works although a request for the old keys is under way", async (t) => {
  const { time, cluster, verifier, verify } = setUp(t);
  await verify({});
  const [old, token] = [await keys("old"), await sign({}, { kid: "new" })];
  const respond = delay(cluster, "keys");
  time.skip(30_000);
  await verify({});
  cluster.keys = () => keys("new");
  const verified = verifier.verify(token);
  respond(old);
  ok(await verified);
});

test("a new key works at once, but unknown keys cause one request a second", async (t) => {
  const { time, cluster, requests, verify } = setUp(t);
  await verify({});
  cluster.keys = () => keys("new");
  await verify({}, { kid: "new" });
  for (let count = 0; count < 5; count++) await rejects(verify({}), /not signed by a key/);
  equal(requests.length, 2);
  time.skip(1000);
  await rejects(verify({}), /not signed by a key/);
  equal(requests.length, 3);
});

test("a removed key stops working, also after a quiet time", async (t) => {
  const { time, cluster, verify } = setUp(t);
  await verify({});
  cluster.keys = () => keys("new");
  time.skip(60_000);
  await rejects(verify({}), /not signed by a key/);
});

test("in an outage an unknown key is no verdict, and after it a removed key does not pass once more", async (t) => {
  const { time, cluster, verify } = setUp(t);
  await verify({});
  cluster.keys = down;
  await rejects(time.run(verify({}, { kid: "new" })), UnavailableError);
  cluster.keys = () => keys("new");
  time.skip(3_600_000);
  await rejects(verify({}), /not signed by a key/);
});

test("keys outlast an outage for a day", async (t) => {
  const { time, cluster, verify } = setUp(t);
  await verify({});
  cluster.keys = down;
  time.skip(23 * 3_600_000);
  await time.run(verify({}));
  time.skip(3_600_000);
  await rejects(time.run(verify({})), UnavailableError);
});

test("a revocation counts within a second, even if timers were frozen", async (t) => {
  const { time, cluster, nodes, verify } = setUp(t);
  await Promise.all([verify(status(9)), verify(status(8))]);
  cluster.list = () => list([0, 0b10]);
  time.skip(801);
  for (const index of [9, 16, -1]) await rejects(verify(status(index)), RevokedTokenError);
  await verify(status(8));
  equal(nodes(), "aaa");
  cluster.list = () => json({ code: "status_list_not_found" }, 404);
  time.skip(801);
  await rejects(verify(status(8)), RevokedTokenError);
});

test("a poll from before the process was frozen does not count as fresh", async (t) => {
  const { time, cluster, verifier, verify } = setUp(t);
  await verify(status(0));
  const [old, token] = [await list([0]), await sign(status(0))];
  const respond = delay(cluster, "list");
  time.fireNext();
  time.skip(20_000);
  cluster.list = () => list([1]);
  // Called directly, so that the check begins before the response arrives.
  const isRevoked = verifier.lists.isRevoked(status(0).status);
  respond(old);
  ok(await isRevoked);
  await rejects(verifier.verify(token), RevokedTokenError);
});

test("a list is polled every 500 ms", async (t) => {
  const { time, requests, verify } = setUp(t);
  await verify(status(0));
  time.fireNext();
  deepEqual([requests[2].target, requests[2].at - requests[1].at], [LIST, 500]);
});

test("an unused list is no longer polled", async (t) => {
  const { time, requests, verify } = setUp(t);
  await verify(status(0));
  time.skip(60_000);
  time.fireNext();
  deepEqual([requests.length, time.timers.size], [2, 0]);
});

test("in an outage, the last list serves until it expires", async (t) => {
  const { time, cluster, verify } = setUp(t, { timeoutMs: 10 });
  await verify(status(0));
  cluster.list = down;
  time.skip(59_000);
  await verify(status(0));
  time.skip(1000);
  await rejects(verify(status(0)), UnavailableError);
  cluster.list = () => list([0]);
  ok(await verify(status(0)));
});

const wrongLists = {
  "a proxy's 404": () => new Response("", { status: 404 }),
  "another list": () => list([0], { sub: "/other" }),
  "an expired list": () => list([0], { exp: seconds() }),
  "another type of token": () => list([0], {}, "at+jwt"),
  "a huge list": () => list(new Uint8Array(2 ** 21)),
  "a damaged list": () => list([], { status_list: { bits: 1, lst: "AAAA" } }),
};
for (const [name, wrong] of Object.entries(wrongLists)) {
  test(`after ${name}, the next node is asked`, async (t) => {
    const { time, cluster, nodes, verify } = setUp(t);
    cluster.list = ({ node }) => (node === "a" ? wrong() : list([1]));
    // Only the pause between attempts passes: signing takes real time, in which no timeout may fire.
    await rejects(time.run(verify(status(0)), 100), RevokedTokenError);
    equal(nodes(), "aab");
  });
}

test("authorize allows only after a decision, and tells 401 from 403", async () => {
  const denial = (reason) => ({ decision: false, context: { reason, error: { status: 0, message: "No." } } });
  const responses = [{ decision: true }, denial("no_role"), denial("invalid_token"), { decision: "true" }];
  const respond = ({ target }) => (target === "/access/v1/evaluation" ? json(responses.shift()) : keys("old"));
  const { client, requests } = mockClient(respond);
  const verifier = new Verifier(client, { audience: "conclave" });
  const token = await sign({});
  const authorize = (given = token) => verifier.authorize(given, "read", { type: "order", id: "7" });

  equal((await authorize()).sub, "ana");
  const subject = { type: "access_token", id: token, properties: { audience: "conclave" } };
  deepEqual(JSON.parse(requests.at(-1).body).subject, subject);
  await rejects(authorize("a.b.c"), { name: "InvalidTokenError" });
  await rejects(authorize(), { name: "ForbiddenError", reason: "no_role" });
  await rejects(authorize(), { name: "InvalidTokenError" });
  await rejects(authorize(), { name: "ConclaveError" });
});
