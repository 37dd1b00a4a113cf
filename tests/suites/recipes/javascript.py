"""The checks of the recipes that install from npm."""

import json
import secrets
import time

from clients.cluster import expect
from first_day import (
    LIFETIME_SECONDS,
    check_first_day,
    open_chromium,
    read_home,
    sign_in,
)
from rig import NPM, Rig

NEXT = "next@16.5.3 react@19.3.1 react-dom@19.3.1 typescript@5.9.3 @types/react@19.3.4 @types/node@20.19.0"
LAYOUT = """
export default function Layout({ children }: { children: React.ReactNode }) {
  return <html><body>{children}</body></html>
}
"""
# How long Conclave accepts a refresh token again after its rotation.
RETRY_SECONDS = 30


def authjs(rig: Rig) -> None:
    create_authjs_project(rig)
    serve_next(rig)
    check_first_day(rig)


def create_authjs_project(rig: Rig) -> None:
    install, settings, *sources = rig.steps
    create_project(rig, f"npm install {NEXT}\n{install}")
    options = {"strict": True, "module": "esnext", "moduleResolution": "bundler", "paths": {"@/*": ["./*"]}}
    rig.write("tsconfig.json", json.dumps({"compilerOptions": options}))
    rig.write("app/layout.tsx", LAYOUT)

    rig.write(".env.local", settings, f"AUTH_SECRET={secrets.token_hex()}")
    names = ("auth.ts", "app/api/auth/[...nextauth]/route.ts", "proxy.ts", "app/page.tsx", "app/api/me/route.ts")
    for name, source in zip(names, sources, strict=True):
        rig.write(name, source)


def serve_next(rig: Rig) -> None:
    rig.environment["NEXT_TELEMETRY_DISABLED"] = "1"
    rig.shell("npx next build")
    rig.serve("npx next start --hostname 127.0.0.1", "/")


def express(rig: Rig) -> None:
    install, server, start = rig.steps
    create_project(rig, install)
    rig.write("server.mjs", server)

    rig.environment["SESSION_SECRET"] = secrets.token_hex()
    rig.serve(start, "/login")
    check_first_day(rig, sign_out_path="/logout", sign_out_button=None)


def oidc_client_ts(rig: Rig) -> None:
    install, page, script, server, start = rig.steps
    create_project(rig, install)
    rig.write("index.html", page)
    rig.write("main.js", script)
    rig.write("server.mjs", server)

    rig.serve(start, "/")
    check_first_day(rig)
    check_tabs(rig)


def check_tabs(rig: Rig) -> None:
    """A copied tab refreshes long after the first one. With a store for each tab, that revokes the session."""
    with open_chromium() as browser:
        first = sign_in(rig, browser)
        with first.expect_popup() as opened:
            first.evaluate("() => { window.open(location.href) }")
        second = opened.value
        home = read_home(second)

        for tab, seconds in ((first, LIFETIME_SECONDS / 2), (second, RETRY_SECONDS)):
            time.sleep(seconds + 2)
            with tab.expect_response(f"{rig.cluster.issuer}/token") as refresh:
                tab.reload()
            expect(refresh.value.ok and read_home(tab) == home, "a tab has lost the session")

        first.get_by_role("button", name="Sign out").click()
        second.get_by_role("button", name="Sign in").wait_for()


def create_project(rig: Rig, install: str) -> None:
    rig.write("package.json", '{"private": true}')
    rig.install(install)
    rig.environment |= NPM | {"NODE_EXTRA_CA_CERTS": str(rig.cluster.ca), "PORT": str(rig.port)}
