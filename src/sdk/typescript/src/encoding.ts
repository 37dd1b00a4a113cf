// Puts arbitrary names into URLs and headers.

/** A template tag that keeps each value inside its path segment. */
export function path(parts: TemplateStringsArray, ...values: (string | number)[]): string {
  return parts.reduce((text, part, index) => text + segment(values[index - 1]) + part);
}

/** Encodes a query or form, without the fields that have no value. */
export function form(fields: object): string {
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(parameter(name, value))}`)
    .join("&");
}

export function withQuery(target: string, query: object = {}): string {
  const encoded = form(query);
  return encoded ? `${target}?${encoded}` : target;
}

/** `fetch` would reject an invalid value like a network error, and quote it in the message. */
export function headerValue(name: string, value: string): string {
  const trimmed = typeof value === "string" ? value.trim() : "";
  if (!/^[ -~]+$/.test(trimmed)) throw new TypeError(`The ${name} is empty, or is not printable ASCII.`);
  return trimmed;
}

/** Returns the URLs without a final slash. */
export function nodeUrls(url: string | readonly string[], allowHttp = false): string[] {
  const urls = typeof url === "string" ? url.split(/[\s,]+/).filter(Boolean) : (url ?? []);
  if (urls.length === 0 || !urls.every((one) => /^https?:\/\/[^\s/@?#]+(\/[^\s?#]*)?$/i.test(one))) {
    throw new TypeError("`url` must be one or more URLs like https://id.example.com, without credentials or a query.");
  }
  const ofAccount = urls.find((one) => /[^/]\/(oidc|v1\/accounts)\/[^/]+\/*$/.test(one));
  if (ofAccount) {
    throw new TypeError(`${ofAccount} is an account's issuer or API URL. Pass the cluster's URL, and \`account\`.`);
  }
  const plain = urls.find((one) => /^http:\/\/(?!(localhost|127(\.\d+){3}|\[::1\])(:\d+)?(\/|$))/i.test(one));
  if (plain && !allowHttp) throw new TypeError(`${plain} is not encrypted. Use https, or pass \`allowHttp: true\`.`);
  return urls.map((one) => one.replace(/\/+$/, ""));
}

function parameter(name: string, value: unknown): string {
  if (!(value instanceof Date)) return String(value);
  if (Number.isNaN(value.getTime())) throw new TypeError(`\`${name}\` is an invalid date.`);
  return value.toISOString();
}

function segment(value: string | number | undefined): string {
  const text = String(value ?? "");
  // These would address another resource: `fetch` resolves dots in any encoding.
  if (["", ".", ".."].includes(text)) throw new TypeError('A name or ID must not be empty, "." or "..".');
  return encodeURIComponent(text);
}
