// Fills in what the setup page can learn only from the browser.
const { token, url, password } = document.querySelector("form").elements;

const takeToken = () => {
  if (location.hash.length > 1) {
    token.value = location.hash.slice(1);
    document.getElementById("link").hidden = true;
    history.replaceState(null, "", location.pathname);
  }
};
takeToken();
addEventListener("hashchange", takeToken);

// Without `public_url`, the node suggests its listen address. Behind a proxy or a tunnel, the browser knows better.
if (!document.querySelector("[role=alert]") && !url.readOnly && url.value.startsWith("http://") && isSecureContext) {
  url.value = location.origin;
}

document.querySelector("[data-show]").addEventListener("click", ({ currentTarget: button }) => {
  const isShown = password.type === "password";
  password.type = isShown ? "text" : "password";
  button.setAttribute("aria-pressed", String(isShown));
});
