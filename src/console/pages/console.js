// What JavaScript adds to the pages, which also work without it. Each behaviour has a `data-` attribute on an ordinary
// link, form or element.

// Markup comes from pages of this node alone.
const markup = window.trustedTypes?.createPolicy("console", { createHTML: (text) => text });
const parse = (text) => new DOMParser().parseFromString(markup ? markup.createHTML(text) : text, "text/html");

// Loads a page. The result is empty if no page comes in time, or if the address redirects.
const load = async (address, headers) => {
  const options = { headers: { accept: "text/html", ...headers }, signal: AbortSignal.timeout(10000) };
  const reply = await fetch(address, options).catch(() => undefined);
  return adoptIcons(parse(reply?.ok && !reply.redirected ? await reply.text().catch(() => "") : ""));
};

// A page embeds only the icons that it uses, so parts of another page bring theirs.
const adoptIcons = (page) => {
  const missing = [...page.querySelectorAll("symbol")].filter(({ id }) => !document.getElementById(id));
  document.querySelector("symbol")?.parentNode.append(...missing);
  return page;
};

// The same for a page that the user waits for. The result is undefined if the user has requested another one since.
let asked = 0;
const loadLast = async (address) => {
  const turn = (asked += 1);
  const page = await load(address);
  return turn === asked ? page : undefined;
};

// Shows times in the time zone of the browser: the exact time as a tooltip, and the day if the text is only a date.
const showTimes = (root) => {
  for (const time of root.querySelectorAll("time[datetime]")) {
    const at = new Date(time.dateTime);
    time.title = `${at.toLocaleString()} (${time.dateTime})`;
    if (/^\d{4}-\d\d-\d\d$/.test(time.textContent)) {
      // The Swedish locale has the same date format.
      time.textContent = at.toLocaleDateString("sv");
    } else if (/^\d{4}-.* UTC$/.test(time.textContent)) {
      time.textContent = at.toLocaleString("sv", { timeZoneName: "shortOffset" }).replace(/:\d\d GMT/, " UTC");
    }
  }
  for (const zone of root.querySelectorAll("[data-zone]")) {
    zone.textContent = Intl.DateTimeFormat().resolvedOptions().timeZone;
  }
};

// data-end: an end date is in that time zone too. Its offset depends on the date, and changes only with an edit: a local
// time can occur twice, and an untouched one must keep its meaning.
const enhanceEnd = (field) => {
  const { expires_at: day, expires_time: time, utc_offset: offset } = field.closest("form").elements;
  const setOffset = (at) => (offset.value = -(isNaN(at) ? new Date() : at).getTimezoneOffset());
  const stored = new Date(`${day.value}T${time?.value}Z`);
  if (!offset.value && !isNaN(stored)) {
    const local = new Date(+stored + 60000 * setOffset(stored)).toISOString();
    // The calendar ends with the year 9999, and a later day would clear it.
    if (local.startsWith("+")) {
      offset.value = 0;
    } else {
      [day.value, time.value] = local.slice(0, 16).split("T");
    }
  }
  field.addEventListener("input", () => setOffset(new Date(`${day.value}T${time?.value || "23:59"}`)));
};

// Prepares the page, or a new part of it.
const enhance = (root) => {
  showTimes(root);
  root.querySelectorAll("[data-end]").forEach(enhanceEnd);
  root.querySelectorAll("[data-search]").forEach(enhancePicker);
};

// Tells users of screen readers what a list contains now. An open dialog has its own element for that, which is the
// last.
const tell = (list) => {
  const rows = `Rows: ${list.querySelectorAll("tbody tr, .list > :is(li, details)").length}.`;
  const said = [list.querySelector(".empty")?.textContent ?? rows, list.querySelector(".pager span")?.textContent];
  [...document.querySelectorAll("[data-told]")].at(-1).textContent = said.join(" ");
};

// Links within a page change only what follows the `#`, and need no other page.
const here = () => location.pathname + location.search;
let current = here();
addEventListener("popstate", () => {
  if (here() !== current) {
    location.reload();
  }
});

// Browsers restore a page from the back-forward cache despite `no-store`, also after a sign-out.
addEventListener("pageshow", ({ persisted }) => {
  if (persisted) {
    document.body.hidden = true;
    location.reload();
  }
});

// data-part="ID": a link or a form that replaces only this part, with the same part of the page at its address.
const replace = async (id, address, isNew) => {
  const page = await loadLast(address);
  if (!page) {
    return;
  }
  const part = page.getElementById(id);
  // The search may be open above its own page.
  const old = [...document.querySelectorAll(`#${id}`)].at(-1);
  if (!part || !old) {
    // If no node answers, the browser shows its own error.
    location.assign(address);
    return;
  }
  const field = document.activeElement?.matches("input, select") ? document.activeElement : undefined;
  old.replaceWith(document.adoptNode(part));
  enhance(part);
  tell(part);
  // The filters have changed, so the feed needs another address.
  feed?.close();
  feed = undefined;
  // Users of a keyboard or a screen reader continue in the new part. In a filter, the focus stays.
  const name = `[name="${field?.name}"]:not([type=hidden])`;
  const next = field?.isConnected ? field : field && part.querySelector(name);
  if (!next) {
    part.tabIndex = -1;
  }
  (next ?? part).focus({ preventScroll: true });
  if (next !== field && next?.type === "search") {
    next.setSelectionRange(next.value.length, next.value.length);
  }
  if (isNew) {
    history.pushState({ part: id }, "", address);
    current = here();
  }
};

// Shows a page as a dialog above this one: a question, or the search.
const ask = async (address) => {
  const page = await loadLast(address);
  if (!page) {
    return;
  }
  const main = page.getElementById("main");
  if (!main) {
    location.assign(address);
    return;
  }
  const dialog = document.createElement("dialog");
  dialog.setAttribute("aria-label", main.querySelector("h1").textContent);
  dialog.append(...document.adoptNode(main).childNodes);
  // In the dialog, a form without an address would be sent to this page.
  dialog.querySelector("form:not([action])")?.setAttribute("action", address);
  // A click beside the dialog closes it too: the search has no button for that.
  dialog.closedBy = "any";
  dialog.addEventListener("close", () => {
    asked += 1;
    dialog.remove();
  });
  document.querySelector("dialog[open]")?.close();
  document.body.append(dialog);
  enhance(dialog);
  dialog.showModal();
  // Does not focus the button of an irreversible command.
  dialog.querySelector("input:not([type=hidden]), .actions a")?.focus();
};

// data-dialog: a link to a question, which opens as a dialog above this page.
document.addEventListener("click", (event) => {
  const link = event.target.closest("a[data-part], a[data-dialog], dialog[open] .actions a");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey || event.button !== 0) {
    return;
  }
  event.preventDefault();
  if (link.dataset.part) {
    replace(link.dataset.part, link.href, true);
  } else if ("dialog" in link.dataset) {
    ask(link.href);
  } else {
    link.closest("dialog").close();
  }
});
document.addEventListener("submit", (event) => {
  const form = event.target;
  if (form.dataset.part && form.method === "get") {
    event.preventDefault();
    const fields = [...new FormData(form)].filter(([, value]) => value !== "");
    // If a field is called `action`, `form.action` returns that field.
    const address = form.getAttribute("action") ?? location.pathname;
    // A search in a dialog does not change the address of the page below it.
    replace(form.dataset.part, `${address}?${new URLSearchParams(fields)}`, !form.closest("dialog[open]"));
  } else if (!event.submitter?.formTarget) {
    // A form that opens another tab is not saved yet.
    changed.delete(form);
  }
});
// Choices apply at once. Texts and dates wait for Enter: for some browsers, a date changes with each digit.
document.addEventListener("change", (event) => {
  if (event.target.matches("select")) {
    event.target.closest("form[data-part]")?.requestSubmit();
  }
});

// data-live="ADDRESS": a part to reload when a feed sends an event. The feed is open only while the page is visible.
let feed;
const markDue = () => document.querySelector("[data-live]")?.setAttribute("data-due", "");
const follow = () => {
  const part = document.hidden ? null : document.querySelector("[data-live][id]");
  if (!part) {
    feed?.close();
    feed = undefined;
  } else if (!feed) {
    feed = new EventSource(part.dataset.live);
    for (const name of ["message", "reset", "gap"]) {
      feed.addEventListener(name, markDue);
    }
    // The reloaded page shows why: the session has ended, or a permission is missing.
    feed.addEventListener("end", () => location.reload());
    feed.onerror = ({ target }) => {
      markDue();
      // If the response is not a feed, the browser does not try again by itself.
      if (target.readyState === EventSource.CLOSED) {
        // In the meantime, another feed may have been opened.
        setTimeout(() => (feed = feed === target ? undefined : feed), 10000);
      }
    };
  }
};

// Shows that a part is out of date after three failures. The next attempt may reach another node.
const miss = (part) => {
  const missed = Number(part.dataset.missed ?? 0) + 1;
  part.dataset.missed = String(missed);
  // A signed-out user may leave the page open for days.
  part.dataset.wait = String(Date.now() + Math.min(2000 * missed, 60000));
  if ("live" in part.dataset) {
    part.dataset.due = "";
  }
  if (missed === 3) {
    const note = document.createElement("p");
    note.className = "note bad";
    note.setAttribute("role", "alert");
    note.textContent = "This is out of date: the node is unavailable, or you are signed out. Reload the page.";
    part.prepend(note);
  }
};

// data-refresh="SECONDS": a part that reloads itself while the page is visible, from data-source if that is set.
setInterval(() => {
  follow();
  for (const part of document.querySelectorAll("[data-refresh][id], [data-live][id]")) {
    const age = Date.now() - (Number(part.dataset.shown) || performance.timeOrigin);
    const isUsed = part.contains(document.activeElement) || part.querySelector("input:checked, :popover-open");
    const isDue = "due" in part.dataset || age > 1000 * Number(part.dataset.refresh);
    const waits = Date.now() < Number(part.dataset.wait ?? 0);
    if (!document.hidden && !isUsed && isDue && !waits) {
      part.dataset.shown = String(Date.now());
      delete part.dataset.due;
      // The user did not request this, so it does not extend the session.
      load(part.dataset.source ?? location.href, { "conclave-refresh": "1" }).then((page) => {
        const next = page.getElementById(part.id);
        if (!next) {
          miss(part);
          return;
        }
        next.dataset.shown = String(Date.now());
        part.replaceWith(document.adoptNode(next));
        enhance(next);
      });
    }
  }
}, 1000);

// data-select-all, data-selected: the checkbox that selects all rows, and the number of selected rows.
document.addEventListener("change", (event) => {
  const form = event.target.form;
  if (event.target.matches("[data-select-all]")) {
    for (const box of [...form.elements].filter((field) => field.matches(":is(tbody, li) [type=checkbox]"))) {
      box.checked = event.target.checked;
    }
  }
  for (const shown of form?.querySelectorAll("[data-selected]") ?? []) {
    shown.textContent = `${form.querySelectorAll("tbody input[type=checkbox]:checked").length} selected`;
  }
});

// data-search="URL": a picker, which becomes a combobox. With data-many, it chooses several. Its list has the matches for
// data-text, each with a data-value unless it is disabled. What is chosen is a checkbox before the text field.
const create = (tag, properties) => Object.assign(document.createElement(tag), properties);
const enhancePicker = (picker) => {
  const input = picker.querySelector(".chosen > input");
  const list = picker.querySelector(".picks");
  const status = create("p", { className: "only-read", role: "status" });
  const { name } = input;
  const label = input.labels[0].textContent;
  const isMany = "many" in picker.dataset;
  const boxes = () => [...picker.querySelectorAll(".chosen [type=checkbox]")];
  let active;
  let timer;

  const activate = (option) => {
    active?.removeAttribute("aria-selected");
    active = option;
    active?.setAttribute("aria-selected", "true");
    active?.scrollIntoView({ block: "nearest" });
    input.setAttribute("aria-activedescendant", active?.id ?? "");
  };
  const setOpen = (isOpen) => {
    list.hidden = !isOpen;
    input.ariaExpanded = isOpen;
    activate();
  };
  const markOptions = () => {
    [...list.children].forEach((option, index) => {
      option.querySelector("input")?.remove();
      Object.assign(option, { id: `${list.id}-${index}`, role: "option", ariaDisabled: !option.dataset.value });
    });
  };
  const search = async () => {
    const text = input.value;
    if (list.dataset.text !== text) {
      const page = await load(picker.dataset.search + encodeURIComponent(text));
      if (text !== input.value) {
        return;
      }
      const found = page.getElementById(list.id) ?? page.getElementById("picks-found");
      const failure = create("p", { className: "error", textContent: "The search failed. You may be signed out." });
      list.replaceChildren(...(found?.children ?? [failure]));
      list.dataset.text = text;
      list.toggleAttribute("data-text", Boolean(found));
      markOptions();
    }
    status.textContent = list.querySelector("p")?.textContent ?? `Matches: ${list.children.length}.`;
    activate(text && !list.hidden ? list.firstElementChild : undefined);
  };
  const open = () => {
    clearTimeout(timer);
    setOpen(true);
    return search();
  };
  const close = () => {
    clearTimeout(timer);
    setOpen(false);
  };
  const removeChosen = (value) => boxes().forEach((box) => (!isMany || box.value === value) && box.parentNode.remove());
  const choose = (option) => {
    const value = option?.dataset.value;
    if (!value) {
      return;
    }
    const chip = create("label");
    chip.append(create("input", { type: "checkbox", name, value, checked: true }), option.querySelector("bdi").cloneNode(true));
    removeChosen(value);
    input.before(chip);
    input.value = "";
    close();
    status.textContent = `Selected: ${chip.textContent}`;
    chip.control.dispatchEvent(new Event("input", { bubbles: true }));
  };
  // The user has not seen the matches yet.
  const chooseTyped = async () => {
    const text = input.value;
    await open();
    const options = [...list.children];
    const isExact = (option) => option.querySelector("bdi")?.textContent.toLowerCase() === text.trim().toLowerCase();
    const found = options.length === 1 ? options : options.filter(isExact);
    if (text === input.value && text === list.dataset.text && found.length === 1) {
      choose(found[0]);
    }
  };

  input.addEventListener("input", () => {
    removeChosen();
    setOpen(true);
    clearTimeout(timer);
    timer = setTimeout(search, 200);
  });
  input.addEventListener("click", open);
  input.addEventListener("focus", () => input.autofocus && boxes().length === 0 && open());
  input.addEventListener("keydown", (event) => {
    if (event.isComposing) {
      return;
    }
    if (event.key === "Tab") {
      close();
      return;
    }
    if (event.key === "Enter") {
      if (active && list.dataset.text === input.value) {
        choose(active);
      } else if (input.value.trim()) {
        chooseTyped();
      }
    } else if (event.key === "Escape" && !list.hidden) {
      close();
    } else if (event.key === "ArrowDown" && list.hidden) {
      open();
    } else if (event.key === "ArrowDown") {
      activate(active?.nextElementSibling ?? list.firstElementChild);
    } else if (event.key === "ArrowUp" && !list.hidden) {
      activate(active?.previousElementSibling ?? list.lastElementChild);
    } else {
      return;
    }
    event.preventDefault();
  });
  // The focus stays in the text field.
  list.addEventListener("mousedown", (event) => event.preventDefault());
  list.addEventListener("click", ({ target }) => choose(target.closest("label")));
  // Not when the focus leaves: the form would move between pressing a button and releasing it.
  input.form.addEventListener("click", ({ target }) => picker.contains(target) || close());

  Object.assign(input, { role: "combobox", ariaAutoComplete: "list", placeholder: "Search" });
  Object.assign(list, { role: "listbox", ariaLabel: label, tabIndex: -1 });
  input.setAttribute("aria-controls", list.id);
  picker.querySelectorAll("[data-fallback]").forEach((part) => part.remove());
  picker.append(status);
  markOptions();
  setOpen(document.activeElement === input);
};

// data-copy="ID": copies the text of an element.
document.addEventListener("click", async (event) => {
  const button = event.target.closest("[data-copy]");
  if (button) {
    const text = document.getElementById(button.dataset.copy);
    try {
      await navigator.clipboard.writeText(text.textContent);
      button.querySelector("use")?.setAttribute("href", "#i-check");
      [...document.querySelectorAll("[data-told]")].at(-1).textContent = "Copied";
    } catch {
      // Without TLS, browsers do not allow this: the text is selected, and the user copies it.
      getSelection().selectAllChildren(text);
    }
  }
});

// data-follows-id: the URLs of a new provider contain the ID in its form.
for (const name of ["input", "pageshow"]) {
  addEventListener(name, () => {
    for (const url of document.querySelectorAll("[data-follows-id] .key code")) {
      const id = encodeURIComponent(document.getElementById("id").value.trim() || "ID");
      url.textContent = url.textContent.replace(/(?<=\/\d{12}\/(providers|sp)\/)[^/]+/, id);
    }
  });
}

// data-max-bytes: a file field. The server may close the connection during a very large upload, without an explanation.
document.addEventListener("change", ({ target }) => {
  if (target.matches("[data-max-bytes]")) {
    const limit = Number(target.dataset.maxBytes);
    const size = [...target.files].reduce((sum, file) => sum + file.size, 0);
    const [unit, name] = limit < 2 ** 24 ? [2 ** 10, "KiB"] : [2 ** 20, "MiB"];
    const told = (bytes) => `${Math.ceil(bytes / unit)} ${name}`;
    const subject = target.files.length > 1 ? "These files have" : "This file has";
    target.setCustomValidity(size > limit ? `${subject} ${told(size)}. The limit is ${told(limit)}.` : "");
    target.reportValidity();
  }
});

// data-upload: a form with files, which is sent without leaving the page. So its files are still there after an
// error, for the next form, whose part with data-sent asks for them again, and for the link with data-resend, which
// repeats a dry run as the import.
let uploaded;
const upload = (address, fields, button) => {
  if (button.ariaDisabled) {
    return;
  }
  const [request, label] = [new XMLHttpRequest(), button.textContent];
  button.ariaDisabled = "true";
  request.upload.onprogress = ({ loaded, total }) => {
    button.textContent = loaded < total ? `Uploading ${Math.floor((100 * loaded) / total)}%` : "Reading files…";
  };
  request.onloadend = () => {
    Object.assign(button, { ariaDisabled: null, textContent: label });
    const page = adoptIcons(parse(request.responseText));
    const main = document.getElementById("main");
    if (page.getElementById("import")) {
      const again = page.querySelector("[data-sent]");
      uploaded = again || fields.get("dry_run") !== "false" ? [address, fields] : undefined;
      again?.remove();
      main.replaceChildren(...page.getElementById("main").childNodes);
      document.title = page.title;
      history.pushState({}, "", request.responseURL);
      current = here();
      enhance(main);
    } else {
      // Other errors come as a page of their own.
      const note = document.getElementById("upload-error");
      const text = page.querySelector("#upload-error p, h1 + .muted")?.childNodes ?? ["The upload failed. Try again."];
      note.querySelector("p").replaceChildren(...text);
      note.querySelector("a")?.remove();
      note.append(page.querySelector("main a.button[target]") ?? "");
      note.hidden = false;
    }
    main.focus();
    scrollTo(0, 0);
  };
  request.open("POST", address);
  request.setRequestHeader("accept", "text/html");
  request.send(fields);
};
document.addEventListener("submit", (event) => {
  if (event.target.matches("[data-upload]")) {
    event.preventDefault();
    const fields = new FormData(event.target, event.submitter);
    if (!fields.has("file")) {
      for (const name of ["file", "pepper"]) {
        uploaded[1].getAll(name).forEach((value) => fields.append(name, value));
      }
    }
    upload(event.target.action, fields, event.submitter);
  }
});
document.addEventListener("click", (event) => {
  if (uploaded && event.target.matches("[data-resend]")) {
    event.preventDefault();
    uploaded[1].set("dry_run", "false");
    upload(...uploaded, event.target);
  }
});
for (const name of ["dragenter", "dragleave", "drop"]) {
  document.addEventListener(name, ({ target }) => target.closest?.(".drop")?.classList.toggle("over", name === "dragenter"));
}

// data-keep: a form whose unsaved changes need a confirmation before the page closes.
const changed = new Set();
document.addEventListener("input", (event) => {
  if (event.target.form?.matches("[data-keep]")) {
    changed.add(event.target.form);
  }
});
addEventListener("beforeunload", (event) => {
  if (changed.size > 0) {
    event.preventDefault();
  }
});

document.addEventListener("keydown", (event) => {
  const search = document.getElementById("search");
  if (search && event.key === "k" && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    ask(search.form.action);
  } else if (event.key === "/" && !event.target.matches("input, textarea, select")) {
    event.preventDefault();
    search?.focus();
  }
});

enhance(document);

// data-run: a form that submits itself until nothing is left to do. This must come last, because it uses the code
// above.
document.querySelector("form[data-run]")?.requestSubmit();
