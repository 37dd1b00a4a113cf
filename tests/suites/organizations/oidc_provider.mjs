// A customer's OpenID Provider. Its development pages accept any password, and the login is the email address.
import { readFileSync } from "node:fs"
import { createServer } from "node:https"
import Provider from "oidc-provider"

const [port, certificate, redirectUri, secret] = process.argv.slice(2)
const provider = new Provider(`https://127.0.0.1:${port}`, {
  clients: [{ client_id: "product", client_secret: secret, redirect_uris: [redirectUri] }],
  claims: { email: ["email", "email_verified"], profile: ["given_name", "groups"] },
  conformIdTokenClaims: false,
  findAccount: (_, email) => ({
    accountId: email,
    claims: () => ({ sub: email, email, email_verified: true, given_name: email.split("@")[0], groups: ["engineering"] }),
  }),
})

const pem = readFileSync(certificate)
createServer({ key: pem, cert: pem }, provider.callback()).listen(port, "127.0.0.1")
