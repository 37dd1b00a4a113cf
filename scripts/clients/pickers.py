"""Checks that a picker loses no typed name, however late its matches arrive."""

from playwright.sync_api import Page

from cluster import expect

SENT = "(field) => new FormData(field.form).getAll('roles').filter(Boolean)"
HOLD_SEARCHES = """() => {
    const send = fetch;
    const released = new Promise((resolve) => { window.releaseSearches = resolve; });
    window.fetch = (...request) => released.then(() => send(...request));
}"""


def check_typed_names(page: Page, console: str) -> None:
    """Requires the roles `auditor` and `deployer`. Saves nothing, and closes the page."""
    page.goto(f"{console}/new-user")
    field = page.locator("#roles")

    def enter_early(text: str, *keys: str) -> None:
        page.evaluate(HOLD_SEARCHES)
        field.fill(text)
        for key in (*keys, "Enter"):
            field.press(key)
        expect(field.input_value() == text, "Enter chooses among the matches of an earlier text")

        page.evaluate("releaseSearches()")
        page.locator(f"#picks-roles[data-text={text}]").wait_for(state="attached")

    enter_early("deploye", "ArrowDown")
    expect(field.evaluate(SENT) == ["deployer"], "an early Enter does not choose the only match")
    for text in ("o", "no-such-role"):
        enter_early(text)
        expect(field.evaluate(SENT) == ["deployer", text], "an early Enter guesses, or drops the text")

    field.fill("auditor")
    field.press("Escape")
    field.press("Tab")
    page.locator("main [name=email]").click()
    expect(field.evaluate(SENT) == ["deployer", "auditor"], "leaving the field drops its text")
    page.close()
