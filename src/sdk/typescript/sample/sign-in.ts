// The script of sign-in.html: an application's own sign-in page, which continues the OIDC or SAML flow.

import { ApiError, Client, type types } from "conclave-iam";

const conclave = new Client({ url: readSetting("conclave-url"), account: readSetting("conclave-account") });
const handle = new URLSearchParams(location.search).get("request") ?? "none";
const passwordForm = find<HTMLFormElement>("#password");
const factorForm = find<HTMLFormElement>("#factor");

const MESSAGES: Record<string, string> = {
  bad_credentials: "That is not correct. Try again.",
  link_expired: "This sign-in has expired. Open the application again.",
  sign_in_expired: "This sign-in has expired. Reload the page.",
};
/** Only the hosted pages can continue from these errors. */
const FOR_HOSTED_PAGES = ["second_factor_missing", "password_expired"];

function start(request: types.SignInRequest): void {
  if (request.sign_up && request.registration_url) {
    location.replace(request.registration_url);
    return;
  }

  find("h1").textContent = `Sign in to ${request.application.name}`;
  find<HTMLInputElement>("[name=login]").value = request.login_hint ?? "";
  passwordForm.hidden = false;

  for (const { name, url } of request.providers) addLink(`Continue with ${name}`, url);
  if (request.registration_url) addLink("Create an account", request.registration_url);
  addLink("Forgot your password?", request.reset_url);
  addLink("Use a passkey or another way", request.hosted_url);

  let flow = "";
  const handleError = (error: unknown): void => {
    if (error instanceof ApiError && error.code === "second_factor_required") {
      flow = String(error.body.flow);
      passwordForm.hidden = true;
      factorForm.hidden = false;
      find("[name=code]").focus();
    } else if (error instanceof ApiError && FOR_HOSTED_PAGES.includes(error.code)) {
      location.assign(request.hosted_url);
    } else {
      showError(error);
    }
  };

  const onSubmit = (form: HTMLFormElement, signIn: () => Promise<types.Tokens>): void =>
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      find("[role=alert]").textContent = "";
      signIn().then(complete).catch(handleError);
    });
  onSubmit(passwordForm, () => conclave.signIn({ login: read("login"), password: read("password"), request: handle }));
  onSubmit(factorForm, () => conclave.signInWithFactor({ flow, code: read("code") }));
}

async function complete({ access_token: token }: types.Tokens): Promise<void> {
  const { continue_url } = await conclave.completeSignInRequest(handle, {}, { token });
  location.replace(continue_url);
}

function showError(error: unknown): void {
  const message = error instanceof ApiError ? (MESSAGES[error.code] ?? error.detail) : "Try again later.";
  find("[role=alert]").textContent = message;
}

function addLink(text: string, href: string): void {
  find("nav").append(Object.assign(document.createElement("a"), { text, href }));
}

function read(field: string): string {
  return find<HTMLInputElement>(`[name=${field}]`).value;
}

function readSetting(name: string): string {
  return find<HTMLMetaElement>(`meta[name=${name}]`).content;
}

function find<T extends HTMLElement>(selector: string): T {
  const element = document.querySelector<T>(selector);
  if (!element) throw new Error(`The page has no ${selector}.`);
  return element;
}

conclave.getSignInRequest(handle).then(start, showError);
