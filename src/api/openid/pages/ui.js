// Additions to our pages, whose forms also work without this script: it shows passwords, copies keys, prints codes,
// formats dates and asks for passkeys.

// Browsers restore a page from the back-forward cache despite `no-store`, also after a sign-out.
addEventListener("pageshow", ({ persisted }) => {
  if (persisted && document.querySelector("[data-private]")) {
    document.body.hidden = true;
    location.reload();
  }
});

// The button in a password field shows the password.
for (const button of document.querySelectorAll("[data-show]")) {
  const field = button.previousElementSibling;
  const show = (does) => {
    field.type = does ? "text" : "password";
    button.setAttribute("aria-pressed", does);
  };
  // Prevents spelling services from reading or changing the password, and browsers from suggesting it later.
  Object.assign(field, { spellcheck: false, autocapitalize: "none" });
  field.form.addEventListener("submit", () => show(false));
  button.addEventListener("click", () => show(field.type === "password"));
  button.hidden = false;
}

for (const button of document.querySelectorAll("[data-print]")) {
  button.addEventListener("click", () => print());
  button.hidden = false;
}

// Copies the key before the button, without its spaces. The attribute has the confirmation for screen readers.
for (const button of document.querySelectorAll("[data-copy]")) {
  const text = button.previousElementSibling;
  button.addEventListener("click", async () => {
    try {
      await navigator.clipboard.writeText(text.textContent.replaceAll(" ", ""));
      button.querySelector("use").setAttribute("href", "#i-check");
      button.nextElementSibling.textContent = button.dataset.copy;
    } catch {
      // Without TLS, browsers do not allow this: the text is selected, and the user copies it.
      getSelection().selectAllChildren(text);
    }
  });
  button.hidden = false;
}

// The server writes dates as 2030-01-31, in UTC. Only the browser knows the time zone.
for (const time of document.querySelectorAll("time")) {
  const [at, language] = [new Date(time.dateTime), document.documentElement.lang];
  time.title = at.toLocaleString(language);
  if (time.dateTime.startsWith(time.textContent)) {
    time.textContent = at.toLocaleDateString(language, { year: "numeric", month: "short", day: "numeric" });
  } else if (time.textContent.endsWith(" UTC")) {
    time.textContent = at.toLocaleString(language, { dateStyle: "medium", timeStyle: "short" });
  }
}

// The button for passkeys sends its form with the response of the passkey.

// The browser's own functions for this do not exist on many phones, and some password managers break them.
const encoded = (buffer) =>
  btoa(String.fromCharCode(...new Uint8Array(buffer))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
const decoded = (text) =>
  Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (byte) => byte.charCodeAt(0));

const withId = (thing) => thing && { ...thing, id: decoded(thing.id) };
const fromJson = (options) => ({
  ...options,
  challenge: decoded(options.challenge),
  user: withId(options.user),
  allowCredentials: options.allowCredentials?.map(withId),
  excludeCredentials: options.excludeCredentials?.map(withId),
});

const ANSWERS = ["clientDataJSON", "attestationObject", "authenticatorData", "signature", "userHandle"];
const toJson = (credential) => {
  const { id, type, response, authenticatorAttachment } = credential;
  const answers = ANSWERS.filter((name) => response[name]).map((name) => [name, encoded(response[name])]);
  return JSON.stringify({
    id,
    rawId: id,
    type,
    authenticatorAttachment,
    clientExtensionResults: credential.getClientExtensionResults(),
    response: { ...Object.fromEntries(answers), transports: response.getTransports?.() },
  });
};

// A browser asks for one passkey at a time.
let asking = new AbortController();

const ask = async (button, mediation) => {
  asking.abort();
  asking = new AbortController();
  const { signal } = asking;
  const { form, dataset, value: kind } = button;
  let request = dataset.request && JSON.parse(dataset.request);
  if (!request) {
    const [flow, ways, t] = ["flow", "ways", "t"].map((name) => form.elements[name]?.value ?? "");
    const body = new URLSearchParams({ flow, ways, t, kind });
    const reply = await fetch("passkey", { method: "POST", body, signal });
    if (flow && reply.status === 401) {
      // The password was typed too long ago. The sign-in page asks for it again, and already has the other fields.
      form.action = "sign-in";
      form.submit();
      return;
    }
    if (!reply.ok) throw new Error(`status ${reply.status}`);
    request = await reply.json();
  }
  const publicKey = fromJson(request.publicKey);
  // Only the request for a new passkey names its user.
  const verb = publicKey.user ? "create" : "get";
  const credential = await navigator.credentials[verb]({ publicKey, signal, ...(mediation && { mediation }) });
  const fields = Object.entries({ kind, passkey_flow: request.flow, credential: toJson(credential) }).map(
    ([name, value]) => Object.assign(document.createElement("input"), { type: "hidden", name, value }),
  );
  form.append(...fields);
  form.submit();
  // A user who returns to this page starts again.
  for (const field of fields) field.remove();
};

// The errors of browsers if the user has cancelled.
const SETTLED = ["AbortError", "NotAllowedError"];

const press = async (button) => {
  const error = button.nextElementSibling;
  button.disabled = true;
  error.hidden = true;
  try {
    await ask(button);
  } catch (why) {
    error.dataset.failed ??= error.textContent;
    error.textContent = why.name === "InvalidStateError" ? error.dataset.exists : error.dataset.failed;
    error.hidden = SETTLED.includes(why.name);
  } finally {
    button.disabled = false;
  }
};

// The browser offers passkeys among the names for the field. A request for them is valid for some minutes, the page for
// an hour.
const ROUND_MS = 240_000;
const ROUNDS = 15;

const offer = async (button) => {
  if (!(await PublicKeyCredential.isConditionalMediationAvailable?.())) return;
  for (let round = 0; round < ROUNDS; round += 1) {
    if (!button.disabled) ask(button, "conditional").catch(() => {});
    await new Promise((resolve) => setTimeout(resolve, ROUND_MS));
  }
};

// Passkeys work only at the address of the cluster, and the browser may have opened this page at another address.
const elsewhere = document.querySelector("[data-elsewhere]");
if (elsewhere && elsewhere.hostname !== location.hostname) {
  elsewhere.hidden = false;
} else if (window.PublicKeyCredential) {
  for (const button of document.querySelectorAll("[data-passkey]")) {
    button.hidden = false;
    if (button.type === "button") button.addEventListener("click", () => press(button));
    if (button.dataset.request) {
      // Enter in the field must do the same as the button, because nothing else sends this form.
      button.form.addEventListener("submit", (event) => {
        event.preventDefault();
        press(button);
      });
    }
    if (button.hasAttribute("aria-describedby")) {
      // Screen readers do not announce an error that was on the page from the start. Also, some password managers
      // answer without the user: the same passkey would be refused again and again.
      button.focus();
    } else if (button.form.querySelector("[autocomplete~=webauthn]")) offer(button);
  }
} else {
  for (const hint of document.querySelectorAll("[data-no-passkeys]")) hint.hidden = false;
}
