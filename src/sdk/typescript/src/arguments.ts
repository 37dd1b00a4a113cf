// Tells a query from options. Plain JavaScript has no compiler that notices one in the place of the other.

import type { ConditionalOptions, Operation, ReadOptions } from "./call.js";

/** Sorts the last arguments of a method that accepts both `(options)` and `(query, options)`. */
export function queryAndOptions(
  first: object | undefined,
  last: object | undefined,
  queryKeys: readonly string[],
): [query: object | undefined, options: object | undefined] {
  const hasAny = (keys: readonly string[]): boolean => keys.some((key) => key in Object(first));
  // A mixture counts as a query, which `checkQuery` rejects.
  const isOptions = last === undefined && hasAny(Object.keys(OPTIONS)) && !hasAny(queryKeys);
  return isOptions ? [undefined, first] : [first, last];
}

/** The server ignores unknown parameters, so a misplaced `token` or `ifMatch` would silently have no effect. */
export function checkQuery({ query, queryKeys = [], queryLast }: Operation, options: object): void {
  const unknown = Object.keys(query ?? {}).find((key) => !queryKeys.includes(key));
  if (unknown !== undefined) {
    const advice = unknown in OPTIONS ? "Pass options as an argument of their own." : `Use ${queryKeys.join(", ")}.`;
    throw new TypeError(`The query has the unknown key \`${unknown}\`. ${advice}`);
  }

  const misplaced = queryLast && queryKeys.find((key) => key in options && !(key in OPTIONS));
  if (misplaced) throw new TypeError(`\`${misplaced}\` is not an option. Pass the query after the options.`);
}

/** A record, so that the compiler reports a missing option. */
const OPTIONS: Record<keyof (ReadOptions & ConditionalOptions), true> = {
  signal: true,
  timeoutMs: true,
  token: true,
  headers: true,
  consistency: true,
  idempotencyKey: true,
  ifMatch: true,
};
