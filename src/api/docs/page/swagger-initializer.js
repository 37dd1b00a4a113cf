// Shows /openapi.json with closed groups, a search over all operations, and one field that fills in the account everywhere.
"use strict";

const account = document.getElementById("account");
const find = document.getElementById("find");

// Swagger UI itself searches only the names of groups.
const search = () => ({
  fn: {
    opsFilter: (groups, phrase) => {
      const words = phrase.toLowerCase().split(/\s+/).filter(Boolean);
      const matches = operation => {
        const about = ["path", "method"].map(key => operation.get(key))
          .concat(["summary", "operationId"].map(key => operation.getIn(["operation", key])));
        const text = about.join(" ").toLowerCase();
        return words.every(word => text.includes(word));
      };
      return groups
        .map(group => group.update("operations", operations => operations.filter(matches)))
        .filter(group => group.get("operations").size > 0);
    },
  },
});

// The document with only the part at `path`, and the components that it refers to.
function extractPart(api, path) {
  const part = { ...api, paths: {}, components: {} };
  const copy = ([section, group, name]) => {
    const target = (part[section][group] ??= {});
    for (const [key, value] of Object.entries(api[section][group] ?? {})) {
      if (key in target || (name && key !== name)) continue;
      target[key] = value;
      followReferences(value);
    }
  };
  const followReferences = value => {
    if (typeof value !== "object" || value === null) return;
    if (typeof value.$ref === "string") copy(value.$ref.split("#/")[1].split("/"));
    Object.values(value).forEach(followReferences);
  };

  copy(path);
  return part;
}

// To resolve any part of an OpenAPI 3.1 document, Swagger UI converts all of it, which blocks the page for many seconds.
const partialResolver = system => {
  const { resolveSubtree } = SwaggerUIBundle.plugins.SwaggerClient(system).fn;
  return { fn: { resolveSubtree: (api, path, options) => resolveSubtree(extractPart(api, path), path, options) } };
};

// Gives every path parameter `account` this value as its default.
function withAccount(api, value) {
  for (const operations of Object.values(api.paths)) {
    for (const operation of Object.values(operations)) {
      for (const parameter of operation.parameters ?? []) {
        if (parameter.in === "path" && parameter.name === "account") {
          parameter.schema = { ...parameter.schema, default: value || undefined };
          // Swagger UI would fill the field with the example instead.
          delete parameter.example;
        }
      }
    }
  }
  return api;
}

function after(pause, work) {
  let timer;
  return () => {
    clearTimeout(timer);
    timer = setTimeout(work, pause);
  };
}

async function show() {
  const answer = await fetch("/openapi.json");
  if (!answer.ok) throw new Error(`/openapi.json: ${answer.status}`);
  const api = await answer.json();
  const ui = SwaggerUIBundle({
    spec: api,
    dom_id: "#swagger-ui",
    deepLinking: true,
    docExpansion: "none",
    defaultModelsExpandDepth: -1,
    // Tokens are not stored in the browser, and no external service checks the document.
    persistAuthorization: false,
    validatorUrl: "none",
    plugins: [search, partialResolver],
  });
  const { layoutActions, specActions, specSelectors } = ui.getSystem();
  let opened = [];
  const open = (groups, isOpen) => {
    for (const group of groups) layoutActions.show(["operations-tag", group], isOpen);
  };
  find.addEventListener("input", after(200, () => {
    open(opened, false);
    layoutActions.updateFilter(find.value.trim() || false);
    // Opens the groups that match, without another click.
    opened = find.value.trim() ? [...specSelectors.taggedOperations().keys()] : [];
    open(opened, true);
  }));
  account.addEventListener("change", () => specActions.updateSpec(JSON.stringify(withAccount(api, account.value.trim()))));
  for (const input of [account, find]) input.disabled = false;
}

const isDark = matchMedia("(prefers-color-scheme: dark)");
const paint = () => document.documentElement.classList.toggle("dark-mode", isDark.matches);
isDark.addEventListener("change", paint);
paint();
show().catch(error => {
  document.getElementById("swagger-ui").textContent = `The API document cannot be shown: ${error.message}. Reload the page to try again.`;
});
