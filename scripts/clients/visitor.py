"""People at Chromium who use the console: by mouse, by keyboard alone, or without JavaScript."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum
from pathlib import Path
from typing import Any

from pages import AXE, DESK, FAULTS_BY_AXE, FAULTS_OF_COLOURS, PHONE
from playwright.sync_api import Browser, ConsoleMessage, Locator, Request

from cluster import Cluster, Failed, expect

# Budgets of a page with a full list. Those of its files are in src/console/assets.rs.
MAX_GZIPPED_HTML = 15_000
MAX_REQUESTS = 3

# As it was sent, compressed. What the page has now, scripts have changed.
SENT = "() => performance.getEntriesByType('navigation')[0].encodedBodySize"

# What is wrong with a page beside what axe finds.
FAULTS = """() => {
    const faults = [];
    const say = (what, nodes) => nodes.forEach((node) => faults.push(`${what}: ${node.outerHTML.slice(0, 200)}`));
    const all = (selector) => [...document.querySelectorAll(selector)].filter((node) => node.checkVisibility());
    if (document.querySelectorAll('h1').length !== 1) faults.push(`${document.querySelectorAll('h1').length} main headings`);
    if (document.documentElement.scrollWidth > innerWidth) {
        faults.push(`scrolls sideways: ${document.documentElement.scrollWidth} px`);
        say('too wide', all('main *').filter((node) => node.getBoundingClientRect().right > innerWidth + 1).slice(0, 3));
    }
    say('no label', all('input:not([type=hidden]), select, textarea').filter(
        (node) => !node.labels?.length && !node.ariaLabel && !node.getAttribute('aria-labelledby')));

    const lines = [];
    const texts = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
        const text = texts.currentNode, node = text.parentElement, range = document.createRange();
        // Some is only read aloud, and some is scrolled out of sight.
        const isHidden = !node.checkVisibility() || node.closest('.only-read, .picks, option, pre, textarea');
        if (isHidden || !text.data.trim()) continue;
        range.selectNodeContents(text);
        // A long name is cut off at the edge of its box.
        const edge = node.closest('.cut, .tag')?.getBoundingClientRect() ?? { left: -Infinity, right: Infinity };
        const seen = ({ left, right, top, bottom }) =>
            ({ left: Math.max(left, edge.left), right: Math.min(right, edge.right), top, bottom });
        lines.push(...[...range.getClientRects()].map((box) => ({ node, box: seen(box) })));
    }
    const shared = (one, other, from, to) => Math.min(one[to], other[to]) - Math.max(one[from], other[from]);
    // The boxes of lines are a little higher than their letters.
    const isOn = (one, other) => one.node !== other.node
        && shared(one.box, other.box, 'left', 'right') > 2 && shared(one.box, other.box, 'top', 'bottom') > 5;
    lines.forEach((line, index) => {
        const other = lines.slice(index + 1).find((other) => isOn(line, other));
        if (other) say('text on text', [line.node, other.node]);
    });
    return faults;
}"""

# The key that leads from where the focus is towards an element, and nothing once it is there.
TOWARDS = """(target) => {
    const focused = document.activeElement ?? document.body;
    if (focused === target) return '';
    return focused.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_PRECEDING ? 'Shift+Tab' : 'Tab';
}"""
IS_SEEN = "(focused) => getComputedStyle(focused).outlineStyle !== 'none'"

# A page that is about to be left says so, also before the next one is there.
MARK = """() => {
    window.isSame = true;
    addEventListener('beforeunload', () => { window.isSame = false; });
}"""


class Way(Enum):
    """How somebody uses pages."""

    MOUSE = "by mouse"
    KEYBOARD = "by keyboard alone"
    NO_SCRIPT = "without JavaScript"


class Visitor:
    """Somebody at a browser of their own, who counts clicks and looks at each page for faults."""

    def __init__(
        self,
        browser: Browser,
        cluster: Cluster,
        login: str,
        password: str,
        *,
        account: str = "",
        pictures: Path | None = None,
        way: Way = Way.MOUSE,
    ) -> None:
        self.cluster = cluster
        self.account = account or cluster.account
        self.login = login
        self.password = password
        self.pictures = pictures
        self.way = way
        self.clicks = 0
        self.context = browser.new_context(
            viewport=DESK, locale="en-GB", reduced_motion="reduce", java_script_enabled=way is not Way.NO_SCRIPT
        )
        self.context.set_default_timeout(10_000)
        self.page = self.context.new_page()
        self.page.on("console", self._hear)
        self.page.on("pageerror", lambda error: self._complaints.append(str(error)))
        self.page.on("request", self._count)
        self._complaints: list[str] = []
        self._requests: list[str] = []

    def _hear(self, message: ConsoleMessage) -> None:
        # Chromium says so of each page that is not there or forbidden, which is looked at by its status.
        if message.type in ("error", "warning") and "Failed to load resource" not in message.text:
            self._complaints.append(message.text)

    def _count(self, request: Request) -> None:
        # Pages refresh themselves while they are looked at.
        if "conclave-refresh" in request.headers:
            return
        if request.is_navigation_request() and request.redirected_from is None:
            self._requests.clear()
        self._requests.append(request.url)

    def open(self, path: str) -> int:
        """Opens a page by its address, and gives its status."""
        answer = self.page.goto(path if path.startswith("http") else self.cluster.base + path)
        expect(answer is not None, f"{path} is not answered")
        assert answer is not None
        return answer.status

    def sign_in(self) -> None:
        """Signs in at the page that the start leads to."""
        self.open(f"/me/{self.account}")
        self.fill(login=self.login, password=self.password)
        self.press("Sign in")
        expect(self.page.url.endswith(f"/me/{self.account}"), f"the sign-in has led to {self.page.url}")

    def open_own_page(self) -> None:
        """Opens "My account" from the account menu of the console."""
        self.press(re.compile("account menu$"))
        self.press("My account", "link")

    def sign_out(self) -> None:
        """Signs out from the account menu of the console."""
        self.press(re.compile("account menu$"))
        self.press("Sign out")

    def press(self, name: str | re.Pattern[str], role: Any = "button", within: str = "body") -> None:
        """Uses what has that name, and waits for the page or the question that follows. Each call is one click."""
        self.clicks += 1
        target = self._place(within).get_by_role(role, name=name, exact=isinstance(name, str)).first
        if popover := target.get_attribute("popovertarget"):
            self.activate(target)
            self.page.locator(f"#{popover}").wait_for()
            return
        if self.way is not Way.NO_SCRIPT and target.get_attribute("data-dialog") is not None:
            self.activate(target)
            self.page.locator("dialog[open]").wait_for()
            return
        with self.page.expect_navigation():
            self.activate(target)

    def _place(self, within: str = "body") -> Locator:
        """While a dialog or a menu stands above the page, nothing else is used."""
        question = self.page.locator("dialog[open], [popover]:popover-open")
        return question if question.count() else self.page.locator(within)

    def activate(self, target: Locator) -> None:
        """Clicks on it, or goes there and presses Enter."""
        if self.way is Way.KEYBOARD:
            self.reach(target)
            self.page.keyboard.press("Enter")
        else:
            target.click()

    def reach(self, target: Locator) -> None:
        """Goes there with the tabulator key, and fails if nobody sees where the focus is."""
        for _ in range(200):
            key = target.evaluate(TOWARDS)
            if not key:
                expect(target.evaluate(IS_SEEN), f"the focus on {target} cannot be seen at {self.page.url}")
                return
            self.page.keyboard.press(key)
        raise Failed(f"no key leads to {target} at {self.page.url}")

    def fill(self, **fields: str) -> None:
        """Fills in fields by their names. Typing is no click."""
        for name, text in fields.items():
            field = self._place().locator(f"[name={name}]:not([type=hidden])").first
            if self.way is Way.KEYBOARD:
                self.reach(field)
                self.page.keyboard.press("Control+A")
                self.page.keyboard.insert_text(text)
            else:
                field.fill(text)

    def choose(self, label: str) -> None:
        """Ticks the box with that label, or takes that one of several choices. It is one click."""
        self.clicks += 1
        target = self.page.get_by_label(label, exact=True).first
        if self.way is not Way.KEYBOARD:
            target.check()
        elif target.get_attribute("type") == "checkbox":
            self.reach(target)
            self.page.keyboard.press("Space")
        else:
            # The tabulator key leads to the one that is chosen, and arrows lead to the others.
            self.reach(self.page.locator(f"[name={target.get_attribute('name')}]:checked"))
            for _ in range(10):
                if not target.is_checked():
                    self.page.keyboard.press("ArrowDown")
        expect(target.is_checked(), f"{label} cannot be chosen {self.way.value}")

    def pick(self, field: str, name: str) -> None:
        """Takes an entry of a picker that chooses one. It is one click."""
        self.clicks += 1
        entry = self._place().locator(f"#picks-{field} label").filter(has_text=re.compile(f"^{re.escape(name)} "))
        if self.way is Way.KEYBOARD:
            self.fill(**{field: name})
            entry.and_(self.page.locator("[aria-selected]")).wait_for()
            self.page.keyboard.press("Enter")
        else:
            entry.click()

    def find(self, text: str, name: str) -> None:
        """Searches for a part of a name or an address, and opens the user."""
        if self.way is Way.KEYBOARD:
            self.page.keyboard.press("/")
            self.page.keyboard.insert_text(text)
        else:
            self.page.fill("#search", text)
        with self.page.expect_navigation():
            self.page.keyboard.press("Enter")
        self.press(name, "link", "main")

    def is_told(self, text: str) -> None:
        """Fails unless the page says so."""
        said = self.page.inner_text("main")
        expect(text in said, f"{self.page.url} does not say {text!r}: {said}")

    @contextmanager
    def stays(self) -> Iterator[None]:
        """Fails if what is done meanwhile leads to another page, or loads this one again."""
        self.page.evaluate(MARK)
        yield
        expect(bool(self.page.evaluate("window.isSame")), f"the page was left, or loaded again: {self.page.url}")

    def look(self, name: str) -> None:
        """Fails if a page is not as good as it has to be, at a desk or on a telephone, light or dark."""
        faults = self._complaints[:]
        self._complaints.clear()
        length = self.page.evaluate(SENT)
        if length > MAX_GZIPPED_HTML:
            faults.append(f"{length} bytes of compressed HTML")
        if len(self._requests) > MAX_REQUESTS:
            faults.append(f"{len(self._requests)} requests: {self._requests}")
        self.page.evaluate(AXE)
        for size in (DESK, PHONE):
            self.page.set_viewport_size(size)
            for scheme in ("light", "dark"):
                self.page.emulate_media(color_scheme="dark" if scheme == "dark" else "light")
                kind = f"{scheme}-{size['width']}"
                if self.pictures:
                    self.page.screenshot(path=self.pictures / f"{name}-{kind}.png", full_page=True)
                # The dark scheme changes nothing but colours.
                checks = (FAULTS_BY_AXE, FAULTS) if scheme == "light" else (FAULTS_OF_COLOURS,)
                faults += [f"{kind}: {fault}" for check in checks for fault in self.page.evaluate(check)]
        self.page.set_viewport_size(DESK)
        self.page.emulate_media(color_scheme="light")
        expect(not faults, f"{self.login} at {name}, {self.page.url}:\n" + "\n".join(faults))

    def links(self, selector: str) -> list[str]:
        """Where the links lead that are found there."""
        found: list[str] = self.page.eval_on_selector_all(selector, "links => links.map(link => link.href)")
        return found
