import { decodeJwt } from "jose"
import { auth, signIn } from "@/auth"

async function start(form: FormData) {
  "use server"
  const parameters = ["prompt", "organization"].filter((name) => form.get(name)).map((name) => [name, String(form.get(name))])
  await signIn("conclave", { redirectTo: "/" }, Object.fromEntries(parameters))
}

export default async function Home() {
  const session = await auth()
  if (!session?.user) {
    return (
      <form action={start}>
        <button>Sign in</button>
        <button name="prompt" value="create">Sign up</button>
      </form>
    )
  }

  const { org_name, org_roles } = decodeJwt(session.accessToken)
  const settings = `${process.env.MY_ACCOUNT}/organizations/${org_name}?client_id=${process.env.AUTH_CONCLAVE_ID}`
  return (
    <form action={start}>
      <pre>{JSON.stringify({ organization: org_name, roles: org_roles, token: session.accessToken })}</pre>
      <a href={settings}>Team settings</a>
      <input name="organization" aria-label="Organization" />
      <button>Switch</button>
    </form>
  )
}
