// Declarations that the build lacks. They are not packaged, and no public type refers to them.

// Debian's `jose` comes without its own.
declare module "jose" {
  export function decodeJwt(jwt: string): { iss?: unknown };
  export function importJWK(jwk: object, alg: string): Promise<object>;
  export function decodeProtectedHeader(token: string): { alg?: string; typ?: string; kid?: string };
  export function jwtVerify(
    token: string,
    key: object,
    options: { algorithms: string[]; typ: string; audience?: string; clockTolerance: number },
  ): Promise<{ payload: { iss?: string; exp?: number } }>;
  export const base64url: { decode(text: string): Uint8Array };
}

// TypeScript 4.8 predates it.
declare const DecompressionStream: new (format: "deflate") => TransformStream<Uint8Array, Uint8Array>;
