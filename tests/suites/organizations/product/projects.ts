import { createRemoteJWKSet, jwtVerify } from "jose"

const issuer = process.env.AUTH_CONCLAVE_ISSUER!
const keys = createRemoteJWKSet(new URL(`${issuer}/jwks.json`))
const expected = { issuer, audience: new URL("/api", process.env.AUTH_URL).href, typ: "at+jwt" }

export async function GET(request: Request, { params }: { params: Promise<{ organization: string }> }) {
  const token = request.headers.get("authorization")?.replace("Bearer ", "") ?? ""
  const valid = await jwtVerify(token, keys, expected).catch(() => null)
  if (!valid) return new Response(null, { status: 401 })

  const { organization } = await params
  return valid.payload.org_name === organization ? Response.json([]) : new Response(null, { status: 403 })
}
