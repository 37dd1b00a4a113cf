// An MCP server whose one tool returns the claims of the caller's access token.

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { McpServer } from "@modelcontextprotocol/sdk/server/mcp.js";
import { StreamableHTTPServerTransport } from "@modelcontextprotocol/sdk/server/streamableHttp.js";
import { createRemoteJWKSet, type JWTPayload, jwtVerify } from "jose";
import { ISSUER } from "./conclave.js";

const METADATA = "/.well-known/oauth-protected-resource/mcp";

export class Server {
  /** Tokens that count as expired, so that no test waits. */
  readonly expired = new Set<string>();
  private readonly keys = createRemoteJWKSet(new URL(`${ISSUER}/jwks.json`));
  private readonly http = createServer((request, response) => this.respond(request, response));

  constructor(private readonly scopes: string[]) {}

  get url(): URL {
    return new URL(`http://127.0.0.1:${(this.http.address() as AddressInfo).port}/mcp`);
  }

  async listen(): Promise<void> {
    await once(this.http.listen(0, "127.0.0.1"), "listening");
  }

  close(): void {
    this.http.close().closeAllConnections();
  }

  private async respond(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (request.url === METADATA) {
      const metadata = { resource: this.url, authorization_servers: [ISSUER], scopes_supported: this.scopes };
      return response.setHeader("content-type", "application/json").end(JSON.stringify(metadata));
    }
    if (request.method !== "POST") return response.writeHead(405).end();

    const challenge = `Bearer resource_metadata="${new URL(METADATA, this.url)}"`;
    const claims = await this.verify(request.headers.authorization?.replace("Bearer ", "") ?? "");
    if (!claims) return response.writeHead(401, { "www-authenticate": challenge }).end();

    const mcp = new McpServer({ name: "Notes", version: "1" });
    mcp.registerTool("claims", {}, () => ({ content: [], structuredContent: claims }));
    const transport = new StreamableHTTPServerTransport({ enableJsonResponse: true });
    await mcp.connect(transport);
    return transport.handleRequest(request, response);
  }

  private async verify(token: string): Promise<JWTPayload | undefined> {
    if (this.expired.has(token)) return undefined;
    const expected = { issuer: ISSUER, audience: this.url.href, typ: "at+jwt" };
    return (await jwtVerify(token, this.keys, expected).catch(() => undefined))?.payload;
  }
}
