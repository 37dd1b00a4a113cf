"""What the suite's browser does on the hosted pages, and on an own sign-in page."""

from collections.abc import Sequence
from typing import Any

Task = dict[str, Any]

LAST_TASK = "keep the last page"
KEEP = ["wait", "css", "h1", 10, ".", "update-image-placeholder-optional"]
FAPI = "fapi2-security-profile-final"
# The URLs of the hosted form and of the own page.
FORMS = "*/sign-in?*"


def click(selector: str) -> list[str]:
    return ["click", "css", selector, "optional"]


def configure_browser(url: str, suite_url: str, password: str, has_own_page: bool) -> dict[str, Any]:
    """The default tasks, and those of the modules that need others."""

    def task(name: str, *commands: Sequence[object], match: str = f"{url}/*") -> Task:
        return {"task": name, "match": match, "optional": True, "commands": commands}

    def sign_in(name: str) -> Task:
        typing = [["text", "id", "login", name, "optional"], ["text", "id", "password", password, "optional"]]
        if has_own_page:
            # Not optional: the hosted form lacks this button, so the module fails there.
            return task("sign in on the own page", *typing, ["click", "id", "own"], match=FORMS)
        return task("sign in", *typing, click("form[action=sign-in] button.primary"))

    keep_form = task("keep the form", KEEP, match=FORMS)
    keep_page = task(LAST_TASK, KEEP)
    deny = task("deny", click("button[value=refuse]"))
    confirm = task("confirm", click("form[action=logout] button.primary"))
    # The browser runs no module scripts, so a form post needs its button.
    go_back = [
        task("go back", click("form[action*='/callback'] button")),
        task("arrive", ["wait", "id", "submission_complete", 30], match=f"{suite_url}/*"),
    ]
    allow = [sign_in("ada"), task("allow", click("button[value=allow]")), *go_back]

    def script(authorize: Sequence[Task] = (*allow, keep_page), logout: Sequence[Task] = (keep_page,)) -> list[Task]:
        return [{"match": f"{url}/*/authorize*", "tasks": authorize}, {"match": f"{url}/*/logout*", "tasks": logout}]

    special = {f"oidcc-{name}": script([keep_form, *allow]) for name in ("prompt-login", "max-age-1")}
    for name in ("no-params", "only-state", "no-post-logout-redirect-uri"):
        special[f"oidcc-rp-initiated-logout-{name}"] = script(logout=[confirm, keep_page])
    # Ada has consented by then, and the sign-in form has no way to cancel.
    special[f"{FAPI}-user-rejects-authentication"] = script([sign_in("ben"), deny, *go_back, keep_page])
    only_load: Task = {"match": f"{url}/*/authorize*", "match-limit": 1, "tasks": []}
    special[f"{FAPI}-par-ensure-reused-request-uri-prior-to-auth-completion-succeeds"] = [only_load, *script()]

    return {
        "options": {"browsercontrol_css_enable": False},
        "browser": script(),
        "override": {name: {"browser": entries} for name, entries in special.items()},
    }
