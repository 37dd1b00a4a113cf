// An agent's stored credentials, and its connections with either version of the SDK.

import * as v2 from "@modelcontextprotocol/client";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";

export class Agent implements v2.OAuthClientProvider {
  /** Never requested: the tests stop at the redirect. */
  readonly redirectUrl = "http://127.0.0.1/callback";
  readonly clientMetadata = {
    client_name: "Test agent",
    redirect_uris: [this.redirectUrl],
    grant_types: ["authorization_code", "refresh_token"],
    token_endpoint_auth_method: "none",
  };
  /** Each URL that the SDK wanted to open in a browser. */
  readonly signIns: URL[] = [];
  private client?: v2.OAuthClientInformationMixed;
  private discovery?: v2.OAuthDiscoveryState;
  private issued?: v2.OAuthTokens;
  private verifier = "";

  clientInformation = () => this.client;
  discoveryState = () => this.discovery;
  tokens = () => this.issued;
  codeVerifier = () => this.verifier;

  saveClientInformation(client: v2.OAuthClientInformationMixed): void {
    this.client = client;
  }

  saveDiscoveryState(discovery: v2.OAuthDiscoveryState): void {
    this.discovery = discovery;
  }

  saveTokens(tokens: v2.OAuthTokens): void {
    this.issued = tokens;
  }

  saveCodeVerifier(verifier: string): void {
    this.verifier = verifier;
  }

  invalidateCredentials(): void {
    this.issued = undefined;
  }

  redirectToAuthorization(url: URL): void {
    this.signIns.push(url);
  }
}

interface Claims {
  client_id: string;
  scope: string;
}

export interface Connection {
  connect(): Promise<void>;
  finishAuth(callback: URLSearchParams): Promise<void>;
  readClaims(): Promise<Claims>;
}

export type Sdk = (url: URL, options: { authProvider: Agent; fetch?: v2.FetchLike }) => Connection;

export const SDKS: Record<string, Sdk> = {
  "@modelcontextprotocol/sdk 1": (url, options) => {
    const client = new Client({ name: "Test agent", version: "1" });
    const transport = new StreamableHTTPClientTransport(url, options);
    return {
      connect: () => client.connect(transport),
      finishAuth: (callback) => transport.finishAuth(callback.get("code") ?? ""),
      readClaims: async () => (await client.callTool({ name: "claims" })).structuredContent as Claims,
    };
  },
  "@modelcontextprotocol/client 2": (url, options) => {
    const client = new v2.Client({ name: "Test agent", version: "1" });
    const transport = new v2.StreamableHTTPClientTransport(url, options);
    return {
      connect: () => client.connect(transport),
      finishAuth: (callback) => transport.finishAuth(callback),
      readClaims: async () => (await client.callTool({ name: "claims" })).structuredContent as Claims,
    };
  },
};
