// Generated from openapi.json by `scripts/sdk.sh generate`. Do not edit.

import { queryAndOptions } from "../arguments.js";
import type * as c from "../call.js";
import { path } from "../encoding.js";
import type { EventOptions, EventStream, RecordStream } from "../events.js";
import type * as t from "./types.js";

export abstract class Operations {
  abstract readonly account: string;
  protected abstract call<T>(operation: c.Operation, options?: c.CallOptions): c.Call<T>;
  protected abstract items<T>(operation: c.Operation, options?: c.CallOptions): AsyncGenerator<T, void, undefined>;
  protected abstract results<T>(operation: c.Operation, options?: c.CallOptions): AsyncGenerator<T, void, undefined>;
  protected abstract follow(operation: c.Operation, options?: EventOptions): EventStream;

  /**
   * Deletes an access policy and its report
   *
   * It requires the same as a change. Permission: `iam:settings:write`.
   */
  deleteAccessPolicy(policy: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/access-policies/${policy}`, keyed: true }, options);
  }

  /**
   * Deletes a network
   *
   * It requires the same as a change. The status is 409 `network_in_use` while a policy or a condition names it.
   * Permission: `iam:settings:write`.
   */
  deleteNetwork(network: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/networks/${network}`, keyed: true }, options);
  }

  /**
   * Shows an access policy
   *
   * Permission: `iam:settings:read`.
   */
  getAccessPolicy(policy: string, options?: c.ReadOptions): c.Call<t.AccessPolicy> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-policies/${policy}`, response: "json" }, options);
  }

  /**
   * Shows whom an access policy affects
   *
   * It counts the requests of the last 7 days that violated the policy, whether it was enforced or report-only.
   * `details` also requires `iam:audit:read`. Permission: `iam:settings:read`.
   */
  getAccessPolicyReport(policy: string, options?: c.ReadOptions): c.Call<t.AccessPolicyReport> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-policies/${policy}/report`, response: "json" }, options);
  }

  /**
   * Tests whether the access policies allow administration
   *
   * It does not check for administrative permissions. To test others, you must be allowed to read them.
   * Permission: `iam:settings:read`.
   */
  getAdministrationAccess(query?: t.GetAdministrationAccessQuery, options?: c.ReadOptions): c.Call<t.ClientAccessDecision> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/administration/access`, query, queryKeys: ["user", "service_account", "address", "assurance", "age_s"], response: "json" }, options);
  }

  /**
   * Shows a network
   *
   * Permission: `iam:settings:read`.
   */
  getNetwork(network: string, options?: c.ReadOptions): c.Call<t.Network> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/networks/${network}`, response: "json" }, options);
  }

  /**
   * Lists the access policies
   *
   * They are ordered by name. There are at most 100, in one page. Permission: `iam:settings:read`.
   */
  listAccessPolicies(options?: c.ReadOptions): c.Call<t.AccessPolicyPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-policies`, response: "json" }, options);
  }

  /**
   * Lists the networks
   *
   * They are ordered by name. There are at most 100, in one page. Permission: `iam:settings:read`.
   */
  listNetworks(options?: c.ReadOptions): c.Call<t.NetworkPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/networks`, response: "json" }, options);
  }

  /**
   * Creates or replaces an access policy
   *
   * An omitted field gets its default, also `state`. You must manage all roles and groups, and have recent MFA.
   * With `administration`, you also need `*`, and the status is 409 `would_lock_out` if this request would lose
   * its rights. Application sessions that violate an enforced policy end at once. Permission:
   * `iam:settings:write`.
   */
  setAccessPolicy(policy: string, body: t.AccessPolicySettings, options?: c.ConditionalOptions): c.Call<t.AccessPolicy> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/access-policies/${policy}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a network, or replaces its ranges
   *
   * You must manage all roles and groups, and have recent MFA. If a policy with `administration` names the
   * network, you also need `*`, and the status is 409 `would_lock_out` if this request would lose its rights.
   * Application sessions that no longer satisfy a policy end at once. If a condition names the network, you also
   * need `iam:roles:write`. Permission: `iam:settings:write`.
   */
  setNetwork(network: string, body: t.NetworkSettings, options?: c.ConditionalOptions): c.Call<t.Network> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/networks/${network}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Approves an access request
   *
   * It requires step-up and the right to add members to the group. Nobody decides their own request, or one of
   * somebody who has set their credentials. The duration starts now, and shortens no membership. The status is 404
   * if the user is no longer eligible, and 409 `already_decided` if the request is not pending.
   */
  approveAccessRequest(request: string, body?: t.AccessRequestApproval, options?: c.WriteOptions): c.Call<t.AccessRequest> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-requests/${request}/approve`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Cancels your access request
   *
   * After an approval, the membership ends, or gets its earlier end date back. The status is 409 `already_decided`
   * if the request is neither pending nor `active`.
   */
  cancelAccessRequest(request: string, options?: c.WriteOptions): c.Call<t.AccessRequest> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-requests/${request}/cancel`, response: "json", keyed: true }, options);
  }

  /**
   * Requests or activates a group for yourself
   *
   * If the group requires no approval, you are a member at once. That requires MFA within the last 10 minutes. A
   * group for which you are not eligible is 404. The status 409 is `already_requested` or `already_member`; a
   * member with an end date may ask an approver to extend it. A user can send 20 requests a day.
   */
  createAccessRequest(body: t.NewAccessRequest, options?: c.WriteOptions): c.Call<t.AccessRequest> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-requests`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Denies an access request
   *
   * It requires the same as an approval, except step-up.
   */
  denyAccessRequest(request: string, body?: t.AccessRequestDenial, options?: c.WriteOptions): c.Call<t.AccessRequest> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-requests/${request}/deny`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Lists access requests, the newest first, as CSV
   *
   * You get your own, and those for groups to which you may add members. With `iam:audit:read`, you get all.
   */
  exportAccessRequests(query: t.ExportAccessRequestsQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-requests`, query, queryKeys: ["format", "state", "group", "user", "since", "until", "decidable"], response: "bytes" }, options);
  }

  /**
   * Shows an access request
   *
   * If you may decide it, `briefing` shows what the user would gain, and who has set the user's credentials.
   */
  getAccessRequest(request: string, options?: c.ReadOptions): c.Call<t.AccessRequest> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-requests/${request}`, response: "json" }, options);
  }

  /**
   * Lists access requests, the newest first
   *
   * You get your own, and those for groups to which you may add members. With `iam:audit:read`, you get all.
   */
  listAccessRequests(query?: t.ListAccessRequestsQuery, options?: c.ReadOptions): c.Call<t.AccessRequestPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-requests`, query, queryKeys: ["state", "group", "user", "since", "until", "decidable", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listAccessRequests`. `limit` is the page size. */
  iterAccessRequests(query?: t.ListAccessRequestsQuery, options?: c.ReadOptions): AsyncGenerator<t.AccessRequest, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-requests`, query, queryKeys: ["state", "group", "user", "since", "until", "decidable", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the groups that you can request
   *
   * They are ordered by name. Groups that you are in without an end date are left out.
   */
  listRequestableGroups(query?: t.ListRequestableGroupsQuery, options?: c.ReadOptions): c.Call<t.RequestableGroupPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/me/requestable-groups`, query, queryKeys: ["application"], response: "json" }, options);
  }

  /**
   * Ends an access review early
   *
   * It requires the same rights as starting one, and removes nothing. Open items become `not_reviewed`, and so do
   * grants that are newer than the review. A large review, or one that waits for a provisioned application, is
   * still `closing` in the response. Permission: `iam:groups:write`.
   */
  closeAccessReview(review: string, options?: c.WriteOptions): c.Call<t.AccessReview> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-reviews/${review}/close`, response: "json", keyed: true }, options);
  }

  /**
   * Starts an access review
   *
   * It also requires `iam:users:read`, and `*` or a role that manages all roles and groups. Each direct grant that
   * leads to the applications, the groups or administrative rights becomes an item. A review without items or with
   * more than 50,000 is rejected, as is an application that admits everyone. A large review is still `listing` in
   * the response. An account has at most 20 open reviews. Permission: `iam:groups:write`.
   */
  createAccessReview(body: t.NewAccessReview, options?: c.WriteOptions): c.Call<t.AccessReview> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-reviews`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Keeps or removes the grants of some items
   *
   * Whoever may remove a grant decides about it, except its holder. All decisions apply together or not at all. A
   * second decision, or one after the review has ended, is `already_decided`. A grant that a directory, an
   * identity provider or a configuration would bring back is `removal_pending` until that source removes it.
   */
  decideAccessReviewItems(review: string, body: t.AccessReviewDecisions, options?: c.WriteOptions): c.Call<t.AccessReviewOutcome> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-reviews/${review}/decisions`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Lists the items of an access review, as CSV
   *
   * With `iam:audit:read` these are all items, otherwise those that the caller reviews. For a closed review, the
   * CSV file of all items, without `logins`, has the review's `sha256`.
   */
  exportAccessReviewItems(review: string, query: t.ExportAccessReviewItemsQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-reviews/${review}/items`, query, queryKeys: ["format", "state", "mine", "logins"], response: "bytes" }, options);
  }

  /**
   * Shows an access review and its progress
   *
   * Without `iam:audit:read` or the right to start reviews, it counts only the caller's items, and is 404 if there
   * are none.
   */
  getAccessReview(review: string, options?: c.ReadOptions): c.Call<t.AccessReview> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-reviews/${review}`, response: "json" }, options);
  }

  /**
   * Lists the items of an access review
   *
   * With `iam:audit:read` these are all items, otherwise those that the caller reviews. For a closed review, the
   * CSV file of all items, without `logins`, has the review's `sha256`.
   */
  listAccessReviewItems(review: string, query?: t.ListAccessReviewItemsQuery, options?: c.ReadOptions): c.Call<t.AccessReviewItemPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-reviews/${review}/items`, query, queryKeys: ["state", "mine", "logins", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listAccessReviewItems`. `limit` is the page size. */
  iterAccessReviewItems(review: string, query?: t.ListAccessReviewItemsQuery, options?: c.ReadOptions): AsyncGenerator<t.AccessReviewItem, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-reviews/${review}/items`, query, queryKeys: ["state", "mine", "logins", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists access reviews
   *
   * The newest come first. Whoever holds `iam:audit:read` or may start reviews sees all. Others see the open
   * reviews in which they have items.
   */
  listAccessReviews(query?: t.ListAccessReviewsQuery, options?: c.ReadOptions): c.Call<t.AccessReviewPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-reviews`, query, queryKeys: ["mine", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listAccessReviews`. `limit` is the page size. */
  iterAccessReviews(query?: t.ListAccessReviewsQuery, options?: c.ReadOptions): AsyncGenerator<t.AccessReview, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/access-reviews`, query, queryKeys: ["mine", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Starts an access review with the settings of an earlier one
   *
   * It requires the same rights as starting one. Deleted applications and groups are left out. Permission:
   * `iam:groups:write`.
   */
  repeatAccessReview(review: string, body?: t.RepeatedAccessReview, options?: c.WriteOptions): c.Call<t.AccessReview> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access-reviews/${review}/repeat`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates an account (tenant) with its root user
   *
   * The root user may do everything in the account. No other root user can have the same email address.
   */
  createAccount(body: t.NewAccount, options?: c.WriteOptions): c.Call<t.OpenedAccount> {
    return this.call({ method: "POST", path: () => path`/v1/accounts`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Shows the account
   *
   * Every signed-in user and service account of the account may call it.
   */
  getAccount(options?: c.ReadOptions): c.Call<t.Account> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}`, response: "json" }, options);
  }

  /**
   * Shows the public keys for the account's tokens
   *
   * A JSON Web Key Set (RFC 7517), for services that validate tokens offline. To see revocations, they also need
   * the token's status list.
   */
  getSigningKeys(options?: c.ReadOptions): c.Call<t.GetSigningKeysResponse> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/jwks.json`, response: "json", anonymous: true }, options);
  }

  /**
   * Rotates the key that signs the account's tokens
   *
   * The new key signs after a minute, so that services can get it first. Tokens with the old signature stay valid
   * until they expire. If the old key has leaked, set `immediately`: the new key signs at once, and all access
   * tokens with the old signature become invalid. Sessions continue: use the refresh token to get the next access
   * token. Permission: `iam:signing-keys:write`.
   */
  rotateSigningKey(body?: t.KeyRotation, options?: c.ConditionalOptions): c.Call<t.RotateSigningKeyResponse> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/signing-keys`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Blocks passwords from an IP address for 7 days
   *
   * Sign-ins with a password get 429, and count towards no lockout. Passkeys, SSO and open sessions keep working.
   * An IPv6 address blocks its /64. You cannot block your own address. Permission: `*`.
   */
  blockAddress(address: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/blocked-addresses/${address}`, keyed: true }, options);
  }

  /**
   * Dismisses an alert
   *
   * An attack that continues raises a new alert 24 hours after this one. Permission: `iam:settings:write`.
   */
  dismissAlert(alert: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/alerts/${alert}`, keyed: true }, options);
  }

  /**
   * Streams the cluster's own audit log, as an operator
   *
   * For events that belong to no account. Otherwise like the events of an account.
   */
  followClusterEvents(query?: t.FollowClusterEventsQuery & { format?: "conclave" }, options?: EventOptions): RecordStream;
  /**
   * Streams the cluster's own audit log, as an operator
   *
   * For events that belong to no account. Otherwise like the events of an account.
   */
  followClusterEvents(query?: t.FollowClusterEventsQuery, options?: EventOptions): EventStream;
  followClusterEvents(query?: t.FollowClusterEventsQuery, options?: EventOptions): EventStream {
    return this.follow({ method: "GET", path: () => path`/v1/cluster/events`, query, queryKeys: ["action", "target", "by", "success", "about", "address", "after", "until", "trail", "format", "describe"] }, options);
  }

  /**
   * Streams the audit log of changes and sign-ins
   *
   * The response does not end: each new record arrives as a server-sent event (SSE), with the record as JSON in
   * `data`. None is skipped or repeated. If the connection ends, reconnect to any node with the last `id` in the
   * header `Last-Event-ID` (browsers do that) or in `after`. Other events have names. `reset`: the cluster was
   * restored from a backup and does not know that ID; the feed continues after `newest`, so reload what you need.
   * `gap`: the records between the sequence numbers `after` and `oldest` were deleted in the meantime. `end`: do
   * not reconnect; `reason` says why. Every 15 s, an `id` without `data` serves as a keep-alive. Each caller can
   * have 20 feeds on a node. The same URL upgrades to a WebSocket with the subprotocol `conclave.events`; browsers
   * send their token as a second subprotocol, `bearer.TOKEN`. Each message is JSON with `id`, `event` (`message`,
   * `heartbeat` or one of the names above) and `data`. Permission: `iam:audit:read`.
   */
  followEvents(query?: t.FollowEventsQuery & { format?: "conclave" }, options?: EventOptions): RecordStream;
  /**
   * Streams the audit log of changes and sign-ins
   *
   * The response does not end: each new record arrives as a server-sent event (SSE), with the record as JSON in
   * `data`. None is skipped or repeated. If the connection ends, reconnect to any node with the last `id` in the
   * header `Last-Event-ID` (browsers do that) or in `after`. Other events have names. `reset`: the cluster was
   * restored from a backup and does not know that ID; the feed continues after `newest`, so reload what you need.
   * `gap`: the records between the sequence numbers `after` and `oldest` were deleted in the meantime. `end`: do
   * not reconnect; `reason` says why. Every 15 s, an `id` without `data` serves as a keep-alive. Each caller can
   * have 20 feeds on a node. The same URL upgrades to a WebSocket with the subprotocol `conclave.events`; browsers
   * send their token as a second subprotocol, `bearer.TOKEN`. Each message is JSON with `id`, `event` (`message`,
   * `heartbeat` or one of the names above) and `data`. Permission: `iam:audit:read`.
   */
  followEvents(query?: t.FollowEventsQuery, options?: EventOptions): EventStream;
  followEvents(query?: t.FollowEventsQuery, options?: EventOptions): EventStream {
    return this.follow({ method: "GET", path: () => path`/v1/accounts/${this.account}/events`, query, queryKeys: ["action", "target", "by", "success", "about", "address", "after", "until", "trail", "format", "describe"] }, options);
  }

  /**
   * Shows the first and the last record of an audit log
   *
   * Permission: `iam:audit:read`.
   */
  getAuditHead(query?: t.GetAuditHeadQuery, options?: c.ReadOptions): c.Call<t.AuditHead> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/audit/head`, query, queryKeys: ["trail"], response: "json" }, options);
  }

  /**
   * Shows the first and the last record of an audit log, to an operator
   *
   * Keep the `hash` elsewhere to prove later that the log was not rewritten.
   */
  getClusterAuditHead(query?: t.GetClusterAuditHeadQuery, options?: c.ReadOptions): c.Call<t.AuditHead> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/audit/head`, query, queryKeys: ["account", "trail"], response: "json" }, options);
  }

  /**
   * Shows sign-in statistics
   *
   * Computed from the audit log, as far back as the account retains it. The first computation for a long log can
   * outlast a request: `counted_until` then says how far the node has got. Repeat the request for the rest.
   * Permission: `iam:audit:read`.
   */
  getStatistics(query?: t.GetStatisticsQuery, options?: c.ReadOptions): c.Call<t.Statistics> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/statistics`, query, queryKeys: ["period"], response: "json" }, options);
  }

  /**
   * Lists the open alerts about failed sign-ins
   *
   * The newest come first. There are at most 100 of each kind, in one page. Permission: `iam:audit:read`.
   */
  listAlerts(options?: c.ReadOptions): c.Call<t.AlertPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/alerts`, response: "json" }, options);
  }

  /**
   * Reads an audit log
   *
   * Each record contains the hash of the previous one, so a missing or changed record can be detected. A page
   * scans a limited part of the log: with a filter, it can be short or empty and still have a `next`. Permission
   * checks appear in the log about 0.2 s later. Of a session's token refreshes, the log has only the first of each
   * day (UTC) and those from a new IP address or user agent (`session.refresh`). If records are lost on all nodes,
   * a page ends before them, and the next page fails with status 410 and the code `records_lost`; `first` and
   * `last` are the sequence numbers of the lost records. Continue with `after`. To poll for new records, send
   * `resume` as `cursor`. Permission: `iam:audit:read`.
   */
  listAudit(query?: t.ListAuditQuery, options?: c.ReadOptions): c.Call<t.AuditRecordPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/audit`, query, queryKeys: ["trail", "action", "target", "by", "user", "success", "since", "until", "order", "about", "address", "raw", "describe", "limit", "cursor", "after"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listAudit`. `limit` is the page size. */
  iterAudit(query?: t.ListAuditQuery, options?: c.ReadOptions): AsyncGenerator<t.AuditRecord, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/audit`, query, queryKeys: ["trail", "action", "target", "by", "user", "success", "since", "until", "order", "about", "address", "raw", "describe", "limit", "cursor", "after"], response: "json" }, options);
  }

  /**
   * Lists the blocked IP addresses
   *
   * There are at most 1,000, in one page. Permission: `iam:audit:read`.
   */
  listBlockedAddresses(options?: c.ReadOptions): c.Call<t.BlockedAddressPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/blocked-addresses`, response: "json" }, options);
  }

  /**
   * Reads an audit log, as an operator
   *
   * The log of an account, or the cluster's own log, for events that belong to no account.
   */
  listClusterAudit(query?: t.ListClusterAuditQuery, options?: c.ReadOptions): c.Call<t.AuditRecordPage> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/audit`, query, queryKeys: ["account", "trail", "action", "target", "by", "success", "since", "until", "order", "about", "address", "raw", "limit", "cursor", "after"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listClusterAudit`. `limit` is the page size. */
  iterClusterAudit(query?: t.ListClusterAuditQuery, options?: c.ReadOptions): AsyncGenerator<t.AuditRecord, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/cluster/audit`, query, queryKeys: ["account", "trail", "action", "target", "by", "success", "since", "until", "order", "about", "address", "raw", "limit", "cursor", "after"], response: "json" }, options);
  }

  /**
   * Reads an audit log as OCSF events, as an operator
   *
   * The events of an account have IDs in place of names. `raw` has no effect.
   */
  listClusterOcsfEvents(query?: t.ListClusterOcsfEventsQuery, options?: c.ReadOptions): c.Call<t.OcsfEventPage> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/audit/ocsf`, query, queryKeys: ["account", "trail", "action", "target", "by", "success", "since", "until", "order", "about", "address", "raw", "limit", "cursor", "after"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listClusterOcsfEvents`. `limit` is the page size. */
  iterClusterOcsfEvents(query?: t.ListClusterOcsfEventsQuery, options?: c.ReadOptions): AsyncGenerator<t.OcsfEvent, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/cluster/audit/ocsf`, query, queryKeys: ["account", "trail", "action", "target", "by", "success", "since", "until", "order", "about", "address", "raw", "limit", "cursor", "after"], response: "json" }, options);
  }

  /**
   * Reads an audit log as OCSF events
   *
   * For a SIEM. The events have the names that you may read. To poll for new events, send `resume` as `cursor`.
   * After a restore, or if records have expired, a page has only the event `reset` or `gap`. `raw` and `describe`
   * have no effect. Permission: `iam:audit:read`.
   */
  listOcsfEvents(query?: t.ListOcsfEventsQuery, options?: c.ReadOptions): c.Call<t.OcsfEventPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/audit/ocsf`, query, queryKeys: ["trail", "action", "target", "by", "user", "success", "since", "until", "order", "about", "address", "raw", "describe", "limit", "cursor", "after"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOcsfEvents`. `limit` is the page size. */
  iterOcsfEvents(query?: t.ListOcsfEventsQuery, options?: c.ReadOptions): AsyncGenerator<t.OcsfEvent, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/audit/ocsf`, query, queryKeys: ["trail", "action", "target", "by", "user", "success", "since", "until", "order", "about", "address", "raw", "describe", "limit", "cursor", "after"], response: "json" }, options);
  }

  /**
   * Unblocks an IP address
   *
   * It succeeds also if the address is not blocked. Permission: `*`.
   */
  unblockAddress(address: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/blocked-addresses/${address}`, keyed: true }, options);
  }

  /**
   * Decides whether a subject may perform an action on a resource
   *
   * A denial has the status 200, also for an unknown subject, an invalid token or an invalid name. Permission:
   * `iam:checks:read`, except for requests about yourself.
   */
  evaluate(body: t.Evaluation, options?: c.ReadOptions): c.Call<t.EvaluationDecision> {
    return this.call({ method: "POST", path: () => path`/access/v1/evaluation`, json: body, response: "json" }, options);
  }

  /**
   * Makes up to 200 decisions at once
   *
   * All decisions see one revision. Permission: `iam:checks:read`, except for requests about yourself.
   */
  evaluateMany(body: t.EvaluationBatch, options?: c.ReadOptions): c.Call<t.EvaluationDecisions> {
    return this.call({ method: "POST", path: () => path`/access/v1/evaluations`, json: body, response: "json" }, options);
  }

  /**
   * Lists the actions that a subject may perform on a resource
   *
   * It finds the permissions `TYPE:ACTION` that some role names. Permission: `iam:checks:read`.
   */
  searchActions(body: t.ActionSearch, options?: c.ReadOptions): c.Call<t.ActionSearchResults> {
    return this.call({ method: "POST", path: () => path`/access/v1/search/action`, json: body, response: "json" }, options);
  }

  /** Yields the results of all pages of `searchActions`. `page.limit` is the page size. */
  iterSearchActions(body: t.ActionSearch, options?: c.ReadOptions): AsyncGenerator<t.ActionSearchResult, void, undefined> {
    return this.results({ method: "POST", path: () => path`/access/v1/search/action`, json: body, response: "json" }, options);
  }

  /**
   * Lists the resources on which a subject may perform an action
   *
   * It finds resources that are registered, are a parent, or have a binding. Permission: `iam:checks:read`.
   */
  searchResources(body: t.ResourceSearch, options?: c.ReadOptions): c.Call<t.SearchResults> {
    return this.call({ method: "POST", path: () => path`/access/v1/search/resource`, json: body, response: "json" }, options);
  }

  /** Yields the results of all pages of `searchResources`. `page.limit` is the page size. */
  iterSearchResources(body: t.ResourceSearch, options?: c.ReadOptions): AsyncGenerator<t.SearchResult, void, undefined> {
    return this.results({ method: "POST", path: () => path`/access/v1/search/resource`, json: body, response: "json" }, options);
  }

  /**
   * Lists the subjects that may perform an action on a resource
   *
   * The root user is listed too, unless a condition excludes it. Permission: `iam:checks:read`.
   */
  searchSubjects(body: t.SubjectSearch, options?: c.ReadOptions): c.Call<t.SearchResults> {
    return this.call({ method: "POST", path: () => path`/access/v1/search/subject`, json: body, response: "json" }, options);
  }

  /** Yields the results of all pages of `searchSubjects`. `page.limit` is the page size. */
  iterSearchSubjects(body: t.SubjectSearch, options?: c.ReadOptions): AsyncGenerator<t.SearchResult, void, undefined> {
    return this.results({ method: "POST", path: () => path`/access/v1/search/subject`, json: body, response: "json" }, options);
  }

  /**
   * Binds a role to a user, service account or group
   *
   * If the binding exists, the status is 200, and it gets the `expires_at` of this request. Permission:
   * `iam:roles:assign`.
   */
  createBinding(body: t.NewBinding, options?: c.WriteOptions): c.Call<t.Binding> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/bindings`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a role binding
   *
   * The change is in effect on every node before the response. Permission: `iam:roles:assign`.
   */
  deleteBinding(binding: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/bindings/${binding}`, keyed: true }, options);
  }

  /**
   * Lists role bindings
   *
   * Roles that are assigned to users and service accounts are listed as bindings on `*`. Without the permission, a
   * manager of named roles must pass one of them as `role`. Permission: `iam:roles:read`.
   */
  listBindings(query?: t.ListBindingsQuery, options?: c.ReadOptions): c.Call<t.BindingPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/bindings`, query, queryKeys: ["principal", "role", "on", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listBindings`. `limit` is the page size. */
  iterBindings(query?: t.ListBindingsQuery, options?: c.ReadOptions): AsyncGenerator<t.Binding, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/bindings`, query, queryKeys: ["principal", "role", "on", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Checks whether a user or service account has a permission
   *
   * By default, the check is about the caller. Permission: `iam:checks:read`, except for requests about yourself.
   */
  check(query: t.CheckQuery, options?: c.ReadOptions): c.Call<t.Verdict> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/check`, query, queryKeys: ["user", "service_account", "permission"], response: "json" }, options);
  }

  /**
   * Checks a permission, optionally on a resource
   *
   * Also for names that should not appear in the logs of proxies. Permission: `iam:checks:read`, except for
   * requests about yourself.
   */
  checkInBody(body: t.Check, options?: c.ReadOptions): c.Call<t.Verdict> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/check`, json: body, response: "json" }, options);
  }

  /**
   * Runs up to 200 permission checks at once
   *
   * Permission: `iam:checks:read`, except for requests about yourself.
   */
  checkMany(body: t.CheckBatch, options?: c.ReadOptions): c.Call<t.Verdicts> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/check/batch`, json: body, response: "json" }, options);
  }

  /**
   * Explains why a subject may or may not perform an action on a resource
   *
   * The body is that of an AuthZEN evaluation, and the decision is the same. It also requires `iam:roles:read`.
   * Permission: `iam:checks:read`.
   */
  explain(body: t.Evaluation, options?: c.ReadOptions): c.Call<t.Explanation> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/explain`, json: body, response: "json" }, options);
  }

  /**
   * Lists who has a permission, and by which role
   *
   * At most 1000 entries. Roles on resources, and the root user, who needs no role, are not listed. Conditions
   * count as in a check without a resource. Permission: `iam:checks:read`.
   */
  whoCan(query: t.WhoCanQuery, options?: c.ReadOptions): c.Call<t.Holders> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/who-can`, query, queryKeys: ["permission"], response: "json" }, options);
  }

  /**
   * Signs with this SAML key from now on
   *
   * Give its certificate to the application first, or sign-ins there fail. Permission: `iam:clients:write`.
   */
  activateClientSamlKey(client: string, key: string, options?: c.WriteOptions): c.Call<t.SamlKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/saml/keys/${key}/activate`, response: "json", keyed: true }, options);
  }

  /**
   * Creates a client: an application that signs its users in with OIDC
   *
   * Configure the application's OpenID Connect library with the issuer, client ID and secret. The secret is shown
   * only in this response. Browser, mobile and command-line applications are `public` and have no secret. Nor does
   * a client that is created with `federated_credentials`. Permission: `iam:clients:write`.
   */
  createClient(body: t.NewClient, options?: c.WriteOptions): c.Call<t.NewClientWithSecret> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates another SAML key for a client
   *
   * It is published in the metadata at once, and signs only when it is activated. A client has at most 3 keys.
   * Permission: `iam:clients:write`.
   */
  createClientSamlKey(client: string, options?: c.WriteOptions): c.Call<t.SamlKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/saml/keys`, response: "json", keyed: true }, options);
  }

  /**
   * Creates another client secret
   *
   * Existing secrets stay valid until they expire or are revoked. Permission: `iam:clients:write`.
   */
  createClientSecret(client: string, body?: t.ClientSecretRequest, options?: c.WriteOptions): c.Call<t.NewClientSecret> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/secrets`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Lets a client authenticate with the tokens of a platform
   *
   * A CI job or a pod then sends its platform's token as `client_assertion`, in place of a secret. It requires the
   * same as creating a secret. A confidential client has at most 20. Permission: `iam:clients:write`.
   */
  createFederatedCredential(client: string, body: t.NewFederatedCredential, options?: c.WriteOptions): c.Call<t.FederatedCredential> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/federated-credentials`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a client, its secrets and its sessions
   *
   * If an access policy lists it or guards its proxy, this also requires the right to change policies, and recent
   * MFA. Permission: `iam:clients:write`.
   */
  deleteClient(client: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/clients/${client}`, keyed: true }, options);
  }

  /**
   * Deletes a SAML key that is not active
   *
   * Permission: `iam:clients:write`.
   */
  deleteClientSamlKey(client: string, key: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/clients/${client}/saml/keys/${key}`, keyed: true }, options);
  }

  /**
   * Deletes a federated credential
   *
   * The client-credentials sessions that it has opened end on every node before the response. Permission:
   * `iam:clients:write`.
   */
  deleteFederatedCredential(client: string, credential: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/clients/${client}/federated-credentials/${credential}`, keyed: true }, options);
  }

  /**
   * Shows a client
   *
   * Permission: `iam:clients:read`.
   */
  getClient(client: string, options?: c.ReadOptions): c.Call<t.Client> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}`, response: "json" }, options);
  }

  /**
   * Tests whether a user may use an application
   *
   * With only `user`, it applies the client's own access rule. With any other parameter, it tests a whole sign-in:
   * the rules and access policies of the client and its default APIs. That also requires `iam:settings:read`, and
   * the permission to read the user or service account. Permission: `iam:clients:read`.
   */
  getClientAccess(client: string, query?: t.GetClientAccessQuery, options?: c.ReadOptions): c.Call<t.ClientAccessDecision> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/access`, query, queryKeys: ["user", "service_account", "address", "assurance", "age_s"], response: "json" }, options);
  }

  /**
   * Shows the OIDC settings: dynamic client registration and branding
   *
   * Permission: `iam:clients:read`.
   */
  getOpenIdSettings(options?: c.ReadOptions): c.Call<t.OpenIdSettings> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/openid`, response: "json" }, options);
  }

  /**
   * Shows the values to enter in a SAML application
   *
   * Each application has its own entity ID, URLs and keys. A client without `saml` gets 404. Permission:
   * `iam:clients:read`.
   */
  getSamlEndpoints(client: string, options?: c.ReadOptions): c.Call<t.SamlEndpoints> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/saml`, response: "json" }, options);
  }

  /**
   * Lists the SAML keys of a client
   *
   * The active key comes first. Permission: `iam:clients:read`.
   */
  listClientSamlKeys(client: string, options?: c.ReadOptions): c.Call<t.SamlKeyPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/saml/keys`, response: "json" }, options);
  }

  /**
   * Lists the secrets of a client
   *
   * It does not show the secrets themselves. The first one was created with the client. Permission:
   * `iam:clients:read`.
   */
  listClientSecrets(client: string, options?: c.ReadOptions): c.Call<t.ClientSecretPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/secrets`, response: "json" }, options);
  }

  /**
   * Lists the clients
   *
   * Permission: `iam:clients:read`.
   */
  listClients(query?: t.ListClientsQuery, options?: c.ReadOptions): c.Call<t.ClientPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listClients`. `limit` is the page size. */
  iterClients(query?: t.ListClientsQuery, options?: c.ReadOptions): AsyncGenerator<t.Client, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the federated credentials of a client
   *
   * The oldest comes first. Permission: `iam:clients:read`.
   */
  listFederatedCredentials(client: string, options?: c.ReadOptions): c.Call<t.FederatedCredentialPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/federated-credentials`, response: "json" }, options);
  }

  /**
   * Lists the applications in a user's launcher
   *
   * The enabled clients that admit the user, are not hidden, and have a `home_page`, a SAML start URL or a forward
   * auth origin. They are ordered by name. Permission: `iam:clients:read`, except for requests about yourself.
   */
  listUserApplications(user: string, options?: c.ReadOptions): c.Call<t.UserApplicationPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/applications`, response: "json" }, options);
  }

  /**
   * Lists a user's consents
   *
   * The clients that the user has consented to, and those that need no consent and that the user is signed in to.
   * Permission: `iam:clients:read`, except for requests about yourself.
   */
  listUserConsents(user: string, options?: c.ReadOptions): c.Call<t.ConsentPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/consents`, response: "json" }, options);
  }

  /**
   * Shows what a SAML application would be told about a user
   *
   * It also requires `iam:users:read`. The values are those after a sign-in with a password, whether or not the
   * client's access rule admits the user. Nothing is signed. Permission: `iam:clients:read`.
   */
  previewSamlAssertion(client: string, query?: t.PreviewSamlAssertionQuery, options?: c.ReadOptions): c.Call<t.SamlPreview> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/saml/preview`, query, queryKeys: ["user"], response: "json" }, options);
  }

  /**
   * Shows the claims that a client would get for a user
   *
   * It also requires `iam:users:read`. The claims are those after a sign-in with a password, whether or not the
   * client's access rule admits the user. No token is issued. Permission: `iam:clients:read`.
   */
  previewTokens(client: string, body: t.TokenPreviewRequest, options?: c.ReadOptions): c.Call<t.TokenPreview> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/preview`, json: body, response: "json" }, options);
  }

  /**
   * Revokes a secret of a client
   *
   * Permission: `iam:clients:write`.
   */
  revokeClientSecret(client: string, key: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/clients/${client}/secrets/${key}`, response: "json", keyed: true }, options);
  }

  /**
   * Rotates the keys that sign OIDC tokens
   *
   * New keys are published ten minutes before they sign, so applications are not affected. After a leak,
   * `immediately` invalidates the old keys and all access tokens at once; applications then refresh their tokens.
   * Permission: `iam:signing-keys:write`.
   */
  rotateOpenIdKeys(body: t.OpenIdKeyRotation, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/openid/rotate-keys`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Shows which federated credentials accept a token, or which rule fails
   *
   * It opens no session, and does not use up a single-use token. Permission: `iam:clients:read`.
   */
  testFederatedCredentials(client: string, body: t.FederatedTokenTestRequest, options?: c.ReadOptions): c.Call<t.FederatedTokenTest> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/federated-credentials/test`, json: body, response: "json" }, options);
  }

  /**
   * Changes a client
   *
   * Permission: `iam:clients:write`.
   */
  updateClient(client: string, body: t.ClientPatch, options?: c.ConditionalOptions): c.Call<t.Client> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/clients/${client}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes the OIDC settings: dynamic client registration and branding
   *
   * `mcp` is for AI agents and editors that connect to MCP servers. Permission: `iam:settings:write`.
   */
  updateOpenIdSettings(body: t.OpenIdSettingsChanges, options?: c.ConditionalOptions): c.Call<t.OpenIdSettings> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/openid`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Revokes a user's consent for a client, and ends the user's sessions with it
   *
   * If the client requires consent, the user is asked again at the next sign-in. Permission: `iam:clients:write`,
   * except for requests about yourself.
   */
  withdrawUserConsent(user: string, client: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/consents/${client}`, response: "json", keyed: true }, options);
  }

  /**
   * Gives an account the issuer of a Keycloak realm
   *
   * The account keeps its own issuer. It can have one realm issuer, whose path is unique in the cluster.
   */
  addRealmIssuer(account: string, body: t.NewRealmIssuer, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/cluster/openid/realms/${account}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Closes an account
   *
   * As if its root user had closed it, but also while it provisions users. It can be reopened for 30 days.
   */
  closeAccount(account: string, options?: c.WriteOptions): c.Call<t.ListedAccount> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/close`, response: "json", keyed: true }, options);
  }

  /**
   * Closes the accounts that a tenant creation token has created
   *
   * Also for a revoked token. One request changes at most 200 accounts: repeat it until `remaining` is 0.
   */
  closeTokenAccounts(token: string, options?: c.WriteOptions): c.Call<t.ChangedAccounts> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/tenant-tokens/${token}/accounts/close`, response: "json", keyed: true }, options);
  }

  /**
   * Records that keys have a copy away from the nodes
   *
   * This does not check the copy: `conclave keys confirm` does, and then sends this request. The nodes need not
   * have loaded the keys yet.
   */
  confirmKeyCopy(body: t.KeyCopy, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/keys/confirm`, json: body, keyed: true }, options);
  }

  /**
   * Creates an account with its root user
   *
   * Also accepts a tenant creation token, up to its quota. Works while tenant creation is closed, and has no rate
   * limit.
   */
  createAccountAsOperator(body: t.OperatorNewAccount, options?: c.WriteOptions): c.Call<t.OpenedAccount> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates an administrator of the account `default`
   *
   * This user has the role `admin`. There can be several.
   */
  createAdmin(body: t.NewAdmin, options?: c.WriteOptions): c.Call<t.Admin> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/admins`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a join token
   *
   * With it, one machine can join the cluster, once, until it expires. Treat it like a password.
   */
  createJoinToken(body: t.NewJoinToken, options?: c.WriteOptions): c.Call<t.CreatedToken> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/join-tokens`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a password reset link for an account's root user
   *
   * For a root user who cannot receive email. Pass the link to nobody else: it works once, for 30 minutes.
   */
  createRootPasswordLink(account: string, options?: c.WriteOptions): c.Call<t.PasswordLink> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/password-link`, response: "json", keyed: true }, options);
  }

  /**
   * Creates a tenant creation token
   *
   * It is valid only for `POST /v1/cluster/accounts`. Treat it like a password.
   */
  createTenantToken(body: t.NewTenantToken, options?: c.WriteOptions): c.Call<t.CreatedTenantToken> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/tenant-tokens`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Demotes a voter to a learner
   *
   * It still replicates all data and serves requests, but does not count toward the quorum.
   */
  demoteMember(node: string, options?: c.CallOptions): c.Call<t.ChangedMembership> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/members/${node}/demote`, response: "json", repeatable: false }, options);
  }

  /**
   * Shows the status of the continuous backup
   *
   * Shows what the leader last reported, and the last restore check, without reading the target. Works without a
   * leader too.
   */
  getBackupStatus(options?: c.CallOptions): c.Call<t.BackupStatus> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/backup-target`, response: "json" }, options);
  }

  /**
   * Shows the SMTP server and the delivery status
   *
   * Also works without a leader.
   */
  getClusterMail(options?: c.CallOptions): c.Call<t.ClusterMail> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/mail`, response: "json" }, options);
  }

  /**
   * Shows the length and the holders of read leases
   *
   * A node with a read lease checks permissions and tokens without a round trip to the leader.
   */
  getReadLease(options?: c.ReadOptions): c.Call<t.ReadLease> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/read-lease`, response: "json" }, options);
  }

  /**
   * Shows whether anybody can create accounts
   *
   * Tenant creation is open until the setup for an organization, or an operator, closes it.
   */
  getSignUp(options?: c.ReadOptions): c.Call<t.SignUp> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/sign-up`, response: "json" }, options);
  }

  /**
   * Shows what each key encrypts on this node
   *
   * Only the names of the keys are shown.
   */
  keyStatus(options?: c.CallOptions): c.Call<t.Keys> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/keys`, response: "json" }, options);
  }

  /**
   * Lists all accounts, including closed ones
   *
   * The list is paginated. A closed account can be reopened for 30 days.
   */
  listAccounts(query?: t.ListAccountsQuery, options?: c.ReadOptions): c.Call<t.ListedAccountPage> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/accounts`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listAccounts`. `limit` is the page size. */
  iterAccounts(query?: t.ListAccountsQuery, options?: c.ReadOptions): AsyncGenerator<t.ListedAccount, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/cluster/accounts`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the nodes' certificates
   *
   * Expired ones are listed for some time.
   */
  listCertificates(options?: c.ReadOptions): c.Call<t.Certificates> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/certificates`, response: "json" }, options);
  }

  /**
   * Lists the join tokens
   *
   * Including used and expired ones. The tokens themselves cannot be shown again.
   */
  listJoinTokens(options?: c.ReadOptions): c.Call<t.JoinTokens> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/join-tokens`, response: "json" }, options);
  }

  /**
   * Shows the members of the cluster
   *
   * Works without a leader too. If a member does not respond within two seconds, some fields are missing.
   */
  listMembers(options?: c.CallOptions): c.Call<t.Cluster> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/members`, response: "json" }, options);
  }

  /**
   * Lists the operators: users who may view the cluster in the console
   *
   * Each has the rights `read` or `operate`.
   */
  listOperators(options?: c.ReadOptions): c.Call<t.Operators> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/operators`, response: "json" }, options);
  }

  /**
   * Lists the issuers that accounts have taken over from Keycloak realms
   *
   * Each item has the issuer's URL and the ID of its account.
   */
  listRealmIssuers(options?: c.CallOptions): c.Call<t.RealmIssuers> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/openid/realms`, response: "json" }, options);
  }

  /**
   * Shows a diagnostic report of each node
   *
   * Works without a leader too. Members that do not respond within two seconds have none.
   */
  listReports(options?: c.CallOptions): c.Call<t.Reports> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/reports`, response: "json" }, options);
  }

  /**
   * Lists the tenant creation tokens
   *
   * Including expired ones. The tokens themselves cannot be shown again.
   */
  listTenantTokens(options?: c.ReadOptions): c.Call<t.TenantTokens> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/tenant-tokens`, response: "json" }, options);
  }

  /**
   * Creates a setup link
   *
   * It works once, within 30 minutes, and replaces earlier links.
   */
  offerSetup(options?: c.CallOptions): c.Call<t.SetupOffer> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/setup`, response: "json", repeatable: false }, options);
  }

  /**
   * Promotes a learner to a voter
   *
   * Its data must be up to date.
   */
  promoteMember(node: string, options?: c.CallOptions): c.Call<t.ChangedMembership> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/members/${node}/promote`, response: "json", repeatable: false }, options);
  }

  /**
   * Reloads the key file, and encrypts everything with its first key
   *
   * Repeat this until `outdated` is 0. If the new keys cannot decrypt everything, this fails and changes nothing.
   */
  reloadKeys(options?: c.CallOptions): c.Call<t.ReloadedKeys> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/keys/reload`, response: "json", repeatable: false }, options);
  }

  /**
   * Removes the SMTP server, which disables email
   *
   * Until one is configured again, administrators pass invitation and reset links on themselves.
   */
  removeMailServer(options?: c.CallOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/cluster/mail`, response: "json", repeatable: false }, options);
  }

  /**
   * Removes a node from the cluster
   *
   * Its ID is never reused. This is rejected if the cluster would lose its quorum.
   */
  removeMember(node: string, options?: c.CallOptions): c.Call<t.ChangedMembership> {
    return this.call({ method: "DELETE", path: () => path`/v1/cluster/members/${node}`, response: "json", repeatable: false }, options);
  }

  /**
   * Revokes a user's operator rights
   *
   * The user is not deleted, and keeps their roles.
   */
  removeOperator(user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/cluster/operators/${user}`, keyed: true }, options);
  }

  /**
   * Removes the realm issuer of an account
   *
   * Access tokens and ID tokens that name it are no longer accepted.
   */
  removeRealmIssuer(account: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/cluster/openid/realms/${account}`, response: "json", keyed: true }, options);
  }

  /**
   * Reopens a closed account
   *
   * Possible for 30 days. Users, roles, API keys and settings are as before; all users must sign in again. The
   * root user has the old password and email address, unless the body has new ones. If another root user has the
   * address now, a new one is needed.
   */
  reopenAccount(account: string, body: t.Reopening, options?: c.WriteOptions): c.Call<t.Reopened> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/reopen`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Replaces a voter with another member
   *
   * Promotes the other member, then removes the node.
   */
  replaceMember(node: string, body: t.Replacement, options?: c.CallOptions): c.Call<t.ChangedMembership> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/members/${node}/replace`, json: body, response: "json", repeatable: false }, options);
  }

  /**
   * Resets the MFA of an account's root user
   *
   * For a root user who has lost all factors and recovery codes. All their sessions end.
   */
  resetRootFactors(account: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/reset-factors`, keyed: true }, options);
  }

  /**
   * Restores an account from a backup
   *
   * The body is a backup of the account or of the whole cluster. It is verified first; then all data of the
   * account is replaced at once. Keys and sessions that were revoked after the backup stay revoked. Signing keys
   * and the audit log do not change. Users and service accounts that were disabled since are enabled again:
   * `changes` lists them, and `dry_run` shows that beforehand.
   */
  restoreAccount(account: string, body: c.Upload, options?: c.CallOptions, query?: t.RestoreAccountQuery): c.Call<t.RestoredAccount> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/restore`, query, queryKeys: ["dry_run", "keep_disabled", "keep_api_keys", "providers"], queryLast: true, upload: body, response: "json", repeatable: false }, options);
  }

  /**
   * Resumes a suspended account
   *
   * API keys work again. Users must sign in again.
   */
  resumeAccount(account: string, options?: c.WriteOptions): c.Call<t.ListedAccount> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/resume`, response: "json", keyed: true }, options);
  }

  /**
   * Resumes the accounts that a tenant creation token has created
   *
   * Also for a revoked token. One request changes at most 200 accounts: repeat it until `remaining` is 0.
   */
  resumeTokenAccounts(token: string, options?: c.WriteOptions): c.Call<t.ChangedAccounts> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/tenant-tokens/${token}/accounts/resume`, response: "json", keyed: true }, options);
  }

  /**
   * Revokes all certificates of a node
   *
   * If the node responds, it gets a new certificate first. Otherwise, it can no longer connect to the others.
   */
  revokeCertificates(node: string, options?: c.CallOptions): c.Call<t.RevokedCertificates> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/members/${node}/certificates/revoke`, response: "json", repeatable: false }, options);
  }

  /**
   * Revokes a join token
   *
   * No node can join with it afterwards. A node that has already joined stays a member.
   */
  revokeJoinToken(token: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/cluster/join-tokens/${token}`, keyed: true }, options);
  }

  /**
   * Revokes a tenant creation token
   *
   * All nodes reject it at once. The accounts that it has created stay.
   */
  revokeTenantToken(token: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/cluster/tenant-tokens/${token}`, keyed: true }, options);
  }

  /**
   * Rotates a node's certificate and private key
   *
   * The node keeps running. Its previous certificates stay valid until they expire or are revoked.
   */
  rotateCertificate(node: string, options?: c.CallOptions): c.Call<t.RotatedCertificate> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/members/${node}/certificates/rotate`, response: "json", repeatable: false }, options);
  }

  /**
   * Saves a backup of everything, or of one account
   *
   * All data at the revision in the header `Conclave-Revision`, encrypted with the cluster's key. A truncated
   * response looks complete: check the backup with `conclave backup verify`. A node that is still copying archived
   * audit records from other nodes responds with status 409.
   */
  saveBackup(query?: t.SaveBackupQuery, options?: c.CallOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/cluster/backup`, query, queryKeys: ["account"], response: "bytes" }, options);
  }

  /**
   * Sets the SMTP server
   *
   * Replaces all settings. Secrets are encrypted and never returned. You can omit them if `url` and `user` (and,
   * for OAuth, `oauth_token_url` and `oauth_client_id`) are unchanged. The node then tests the connection: if that
   * fails, the settings stay saved, and `answer` has the error.
   */
  setMailServer(body: t.MailServerRequest, options?: c.CallOptions): c.Call<t.ClusterMail> {
    return this.call({ method: "PUT", path: () => path`/v1/cluster/mail`, json: body, response: "json", repeatable: false }, options);
  }

  /**
   * Sets the cluster's URL, at which applications and browsers reach it
   *
   * All issuers begin with it. `null` disables OpenID Connect.
   */
  setOpenIdBase(body: t.OpenIdBase, options?: c.CallOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/cluster/openid`, json: body, response: "json", repeatable: false }, options);
  }

  /**
   * Grants a user operator rights, to view or manage the cluster in the console
   *
   * Only users of the account `default` can be operators. No role grants these rights.
   */
  setOperator(user: string, body: t.NewOperator, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "PUT", path: () => path`/v1/cluster/operators/${user}`, json: body, keyed: true }, options);
  }

  /**
   * Turns read leases on or off
   *
   * Nodes get their leases within seconds. Revocations then rely on clocks: that of no node may stop, or run more
   * than 10% faster than another.
   */
  setReadLease(body: t.ReadLeaseSetting, options?: c.WriteOptions): c.Call<t.ReadLease> {
    return this.call({ method: "PUT", path: () => path`/v1/cluster/read-lease`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Opens or closes tenant creation
   *
   * The settings `sign_up` and `key_accounts` of a node must allow it too. Closing both kinds also closes
   * registration in the account `default`; only that account's administrators can reopen it.
   */
  setSignUp(body: t.SignUp, options?: c.WriteOptions): c.Call<t.SignUp> {
    return this.call({ method: "PUT", path: () => path`/v1/cluster/sign-up`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates the first administrator of the account `default`
   *
   * Requires the secret of a setup link, which works once. With `organization`, the same command sets the
   * cluster's URL, makes `default` the main account, closes tenant creation and self-registration, and disables
   * users who registered earlier. Without it, the cluster stays open.
   */
  setUp(body: t.Setup, options?: c.WriteOptions): c.Call<t.FirstAdmin> {
    return this.call({ method: "POST", path: () => path`/v1/setup`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Transfers leadership to another voter
   *
   * By default, the healthy one with the highest `leader_priority`, then with the newest data.
   */
  stepDown(body?: t.Successor, options?: c.CallOptions): c.Call<t.ChangedMembership> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/step-down`, json: body, response: "json", repeatable: false }, options);
  }

  /**
   * Suspends an account's access policies for administration
   *
   * For administrators who are locked out. It sets each policy with `administration` to `report_only`, also for
   * the policy's applications, and emails the administrators.
   */
  suspendAccessPolicies(account: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/suspend-policies`, response: "json", keyed: true }, options);
  }

  /**
   * Suspends an account
   *
   * Nobody can sign in, no token or key is valid, and no email is sent. It keeps its data until you resume or
   * close it. Only for accounts with a root user.
   */
  suspendAccount(account: string, options?: c.WriteOptions): c.Call<t.ListedAccount> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/accounts/${account}/suspend`, response: "json", keyed: true }, options);
  }

  /**
   * Suspends the accounts that a tenant creation token has created
   *
   * Also for a revoked token. One request changes at most 200 accounts: repeat it until `remaining` is 0.
   */
  suspendTokenAccounts(token: string, options?: c.WriteOptions): c.Call<t.ChangedAccounts> {
    return this.call({ method: "POST", path: () => path`/v1/cluster/tenant-tokens/${token}/accounts/suspend`, response: "json", keyed: true }, options);
  }

  /**
   * Sets the slug of an account, or makes it the main account
   *
   * No issuer changes. Former slugs keep leading to the account, and no other account can get them.
   */
  updateAccount(account: string, body: t.AccountPatch, options?: c.WriteOptions): c.Call<t.ListedAccount> {
    return this.call({ method: "PATCH", path: () => path`/v1/cluster/accounts/${account}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes the quota of a tenant creation token
   *
   * The accounts that it has created stay, even if they are more.
   */
  updateTenantToken(token: string, body: t.TenantTokenPatch, options?: c.WriteOptions): c.Call<t.TenantToken> {
    return this.call({ method: "PATCH", path: () => path`/v1/cluster/tenant-tokens/${token}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a condition
   *
   * It requires the same as a change. Permission: `iam:roles:write`.
   */
  deleteCondition(condition: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/conditions/${condition}`, keyed: true }, options);
  }

  /**
   * Shows a condition
   *
   * Permission: `iam:roles:read`.
   */
  getCondition(condition: string, options?: c.ReadOptions): c.Call<t.Condition> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/conditions/${condition}`, response: "json" }, options);
  }

  /**
   * Shows the checks that a condition has denied, or would have
   *
   * It covers the last 7 days, since the condition's last change. Searches and explanations do not count.
   * Permission: `iam:roles:read`.
   */
  getConditionReport(condition: string, options?: c.ReadOptions): c.Call<t.ConditionReport> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/conditions/${condition}/report`, response: "json" }, options);
  }

  /**
   * Lists the conditions
   *
   * They are ordered by name. There are at most 500, in one page. Permission: `iam:roles:read`.
   */
  listConditions(options?: c.ReadOptions): c.Call<t.ConditionPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/conditions`, response: "json" }, options);
  }

  /**
   * Creates or replaces a condition
   *
   * You must manage all roles and groups, and have recent MFA. It holds on every node before the response.
   * Permission: `iam:roles:write`.
   */
  setCondition(condition: string, body: t.ConditionSettings, options?: c.ConditionalOptions): c.Call<t.Condition> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/conditions/${condition}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Applies a configuration atomically
   *
   * Each change requires the same permissions and MFA as its own route. The status is 409 with `plan_changed` if
   * `digest` does not match, and with `would_lock_out` if the caller would lose its session or an administrative
   * permission.
   */
  applyConfig(body: t.ConfigRequest, options?: c.WriteOptions): c.Call<t.AppliedConfig> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/config/apply`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Exports the account's configuration
   *
   * It is sorted, and has no users, IDs, times, defaults or secrets. It also requires the permissions to read
   * roles, groups, service accounts, clients and webhooks. Permission: `iam:settings:read`.
   */
  exportConfig(query?: t.ExportConfigQuery, options?: c.ReadOptions): c.Call<{ [key: string]: unknown }> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/config`, query, queryKeys: ["name", "all_settings"], response: "json" }, options);
  }

  /**
   * Shows the JSON Schema of a configuration
   *
   * Editors use it to complete and validate configuration files. It requires no authentication.
   */
  getConfigSchema(options?: c.CallOptions): c.Call<{ [key: string]: unknown }> {
    return this.call({ method: "GET", path: () => path`/v1/config-schema.json`, response: "json", anonymous: true }, options);
  }

  /**
   * Shows what applying a configuration would change
   *
   * It requires only the permissions to read the listed sections. The body may have 2 MiB. An invalid
   * configuration gets 422 `invalid_config`, with the `path` and `detail` of each mistake in `errors`. A caller
   * who lists secrets that it may not write gets 429 `too_many_guesses` after 10 different wrong values in an
   * hour.
   */
  planConfig(body: t.ConfigRequest, options?: c.ReadOptions): c.Call<t.ConfigPlan> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/config/plan`, json: body, response: "json" }, options);
  }

  /**
   * Creates a directory (SCIM client) with its first key
   *
   * Enter `url` and `api_key` in the system that provisions users. The key is shown only in this response.
   * Permission: `*`.
   */
  createDirectory(body: t.NewDirectory, options?: c.WriteOptions): c.Call<t.NewDirectoryWithKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/directories`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates another key for a directory
   *
   * To rotate a key, create a new one, enter it in the directory, and revoke the old one. Permission: `*`.
   */
  createDirectoryKey(directory: string, body?: t.ApiKeyRequest, options?: c.WriteOptions): c.Call<t.NewApiKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/directories/${directory}/keys`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a directory and its keys
   *
   * Its users and groups stay, unmanaged. Users whom it has disabled stay disabled. Permission: `*`.
   */
  deleteDirectory(directory: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/directories/${directory}`, keyed: true }, options);
  }

  /**
   * Shows a directory
   *
   * Permission: `iam:settings:read`.
   */
  getDirectory(directory: string, options?: c.ReadOptions): c.Call<t.Directory> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/directories/${directory}`, response: "json" }, options);
  }

  /**
   * Lists the directories (SCIM clients)
   *
   * Permission: `iam:settings:read`.
   */
  listDirectories(options?: c.ReadOptions): c.Call<t.DirectoryPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/directories`, response: "json" }, options);
  }

  /**
   * Lists the keys of a directory
   *
   * The keys themselves cannot be shown again. Permission: `iam:settings:read`.
   */
  listDirectoryKeys(directory: string, options?: c.ReadOptions): c.Call<t.ApiKeyPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/directories/${directory}/keys`, response: "json" }, options);
  }

  /**
   * Revokes a key of a directory
   *
   * Permission: `*`.
   */
  revokeDirectoryKey(directory: string, key: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/directories/${directory}/keys/${key}`, keyed: true }, options);
  }

  /**
   * Changes the source of a group: a directory, or none
   *
   * A directory needs this for groups that give rights, and groups of another directory. Permission: `*`.
   */
  setGroupDirectory(group: string, body: t.ManagedBy, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/groups/${group}/managed-by`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes the source of a user: a directory, or none
   *
   * A directory needs this for administrators, operators and users of another directory. Permission: `*`.
   */
  setUserDirectory(user: string, body: t.ManagedBy, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/users/${user}/managed-by`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes a directory
   *
   * Permission: `*`.
   */
  updateDirectory(directory: string, body: t.DirectoryPatch, options?: c.ConditionalOptions): c.Call<t.Directory> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/directories/${directory}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Lists the users with administrative rights, as CSV
   *
   * These are the root user, the cluster's operators, and all users with a role that has an administrative
   * permission or manages roles or groups. It also requires `iam:users:read`. `machines=true` adds the service
   * accounts with such a role, and the SCIM clients. Permission: `iam:roles:read`.
   */
  exportAdministrators(query: t.ExportAdministratorsQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/administrators`, query, queryKeys: ["format", "search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "machines"], response: "bytes" }, options);
  }

  /**
   * Lists the users who may use an application, and why, as CSV
   *
   * These are the users whom its access rule allows, also while they or the application are disabled. A
   * machine-to-machine client has none. It also requires `iam:users:read`. Permission: `iam:clients:read`.
   */
  exportClientUsers(client: string, query: t.ExportClientUsersQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/users`, query, queryKeys: ["format", "search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "machines"], response: "bytes" }, options);
  }

  /**
   * Lists the users of a group and of the groups in it, as CSV
   *
   * It also requires `iam:users:read`. Permission: `iam:groups:read`.
   */
  exportGroupUsers(group: string, query: t.ExportGroupUsersQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}/users`, query, queryKeys: ["format", "search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "machines"], response: "bytes" }, options);
  }

  /**
   * Lists the users who have a role, directly or through a group, as CSV
   *
   * For roles on a type or a resource, see `GET /bindings`. It also requires `iam:users:read`. Permission:
   * `iam:roles:read`.
   */
  exportRoleUsers(role: string, query: t.ExportRoleUsersQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles/${role}/users`, query, queryKeys: ["format", "search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "machines"], response: "bytes" }, options);
  }

  /**
   * Shows a user's applications, groups and roles, and why the user has them, as CSV
   *
   * It has only the groups and roles that the caller may read. Without `iam:clients:read`, applications have only
   * their names and paths. Permission: `iam:users:read`.
   */
  exportUserAccess(user: string, query: t.ExportUserAccessQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/access`, query, queryKeys: ["format"], response: "bytes" }, options);
  }

  /**
   * Shows a user's applications, groups and roles, and why the user has them
   *
   * It has only the groups and roles that the caller may read. Without `iam:clients:read`, applications have only
   * their names and paths. Permission: `iam:users:read`.
   */
  getUserAccess(user: string, options?: c.ReadOptions): c.Call<t.UserAccess> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/access`, response: "json" }, options);
  }

  /**
   * Lists the users with administrative rights
   *
   * These are the root user, the cluster's operators, and all users with a role that has an administrative
   * permission or manages roles or groups. It also requires `iam:users:read`. `machines=true` adds the service
   * accounts with such a role, and the SCIM clients. Permission: `iam:roles:read`.
   */
  listAdministrators(query?: t.ListAdministratorsQuery, options?: c.ReadOptions): c.Call<t.UserWithAccessPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/administrators`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listAdministrators`. `limit` is the page size. */
  iterAdministrators(query?: t.ListAdministratorsQuery, options?: c.ReadOptions): AsyncGenerator<t.UserWithAccess, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/administrators`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /**
   * Lists the users who may use an application, and why
   *
   * These are the users whom its access rule allows, also while they or the application are disabled. A
   * machine-to-machine client has none. It also requires `iam:users:read`. Permission: `iam:clients:read`.
   */
  listClientUsers(client: string, query?: t.ListClientUsersQuery, options?: c.ReadOptions): c.Call<t.UserWithAccessPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/users`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listClientUsers`. `limit` is the page size. */
  iterClientUsers(client: string, query?: t.ListClientUsersQuery, options?: c.ReadOptions): AsyncGenerator<t.UserWithAccess, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/users`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /**
   * Lists the users of a group and of the groups in it
   *
   * It also requires `iam:users:read`. Permission: `iam:groups:read`.
   */
  listGroupUsers(group: string, query?: t.ListGroupUsersQuery, options?: c.ReadOptions): c.Call<t.UserWithAccessPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}/users`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listGroupUsers`. `limit` is the page size. */
  iterGroupUsers(group: string, query?: t.ListGroupUsersQuery, options?: c.ReadOptions): AsyncGenerator<t.UserWithAccess, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}/users`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /**
   * Lists the users who have a role, directly or through a group
   *
   * For roles on a type or a resource, see `GET /bindings`. It also requires `iam:users:read`. Permission:
   * `iam:roles:read`.
   */
  listRoleUsers(role: string, query?: t.ListRoleUsersQuery, options?: c.ReadOptions): c.Call<t.UserWithAccessPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles/${role}/users`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listRoleUsers`. `limit` is the page size. */
  iterRoleUsers(role: string, query?: t.ListRoleUsersQuery, options?: c.ReadOptions): AsyncGenerator<t.UserWithAccess, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles/${role}/users`, query, queryKeys: ["search", "without_mfa", "status", "role", "attribute", "attribute_columns", "unused_days", "limit", "cursor", "machines"], response: "json" }, options);
  }

  /**
   * Shows who would gain and lose what by a change
   *
   * Nothing is changed, and no permission to make the change is required. It also requires `iam:groups:read` and
   * `iam:roles:read`. Applications are listed, and can be named in an action, only with `iam:clients:read`; to
   * name a service account requires `iam:service-accounts:read`. An action that the rules reject gets the error of
   * its own route. Disabled users are counted. A higher `access.assurance` is no loss here, although weaker
   * sessions of the application end, and users without that factor must add it at their next sign-in. Nor are the
   * groups compared that an application gets, which follow `access.groups` unless `shared_groups` is set.
   * Permission: `iam:users:read`.
   */
  previewAccess(body: t.AccessPreviewRequest, options?: c.ReadOptions): c.Call<t.AccessPreview> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/access/preview`, json: body, response: "json" }, options);
  }

  /**
   * Sets a new password with the link, and ends the user's sessions
   *
   * The user is not signed in: the next sign-in asks for the MFA factor, if there is one. If the password violates
   * the policy, the error `weak_password` lists the rules in `breaches`, and the link still works.
   */
  completePasswordReset(body: t.PasswordReset, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/password-reset/complete`, json: body, anonymous: true, keyed: true }, options);
  }

  /**
   * Verifies an email address with the link or the code from the email
   *
   * Send either `token`, or `code` with an access token of the user. After 5 wrong codes, only the link works.
   */
  confirmEmail(body: t.EmailConfirmation, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/email/confirm`, json: body, anonymous: true, keyed: true }, options);
  }

  /**
   * Creates a password reset link, which you pass on yourself
   *
   * For users who cannot receive email. Whoever has the link can choose the user's password, once, within 30
   * minutes. The user needs an email address, which the link does not verify. For yourself, ask another
   * administrator. Permission: `iam:users:write`.
   */
  createPasswordLink(user: string, options?: c.WriteOptions): c.Call<t.PasswordLink> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/password-link`, response: "json", keyed: true }, options);
  }

  /**
   * Emails a verification link to a user's new or current email address
   *
   * The address changes only once it is verified; send the current one to verify it. The link is valid for 24
   * hours, and the code beside it for 10 minutes. After a change, the old address gets a link that reverts it,
   * valid for 7 days, unless the user entered that address and never verified it. The link works only as long as
   * you could request it again. A user gets at most 3 of these emails in 15 minutes, and 10 a day. Permission:
   * `iam:users:write`, except for requests about yourself.
   */
  requestEmail(user: string, body: t.NewEmail, options?: c.WriteOptions): c.Call<t.Accepted> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/users/${user}/email`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Emails a password reset link to a user
   *
   * The response is the same whether there is such a user or not. The link works for 30 minutes. A user gets at
   * most 3 of these emails in 15 minutes. After 10 in a day, the next one is sent when the last link has expired.
   */
  requestPasswordReset(body: t.PasswordResetRequest, options?: c.WriteOptions): c.Call<t.Accepted> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/password-reset`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Emails a password reset link to a root user
   *
   * For root users, who sign in without naming their account. Otherwise as `POST
   * /v1/accounts/{account}/password-reset`.
   */
  requestRootPasswordReset(body: t.RootPasswordResetRequest, options?: c.WriteOptions): c.Call<t.Accepted> {
    return this.call({ method: "POST", path: () => path`/v1/password-reset`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Reverts a change of a user's email address, and ends the user's sessions
   *
   * This also invalidates the password. A password reset link is emailed to the restored address.
   */
  undoEmail(body: t.EmailUndo, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/email/undo`, json: body, anonymous: true, keyed: true }, options);
  }

  /**
   * Marks the current email address of a user as verified, without an email
   *
   * You vouch that the address belongs to the user: `email_verified` is `true` until the address changes. If
   * `email` is not the user's current address, the status is 400. You must have all permissions of the user.
   * Permission: `iam:users:write`.
   */
  verifyEmail(user: string, body: t.VerifiedEmail, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/email/verify`, json: body, keyed: true }, options);
  }

  /**
   * Shows an email template
   *
   * | kind | sent when | |---|---| | `new_password` | somebody requests a password reset | | `address_restored` |
   * a user undoes an address change, and needs a new password | | `confirm_address` | a user enters an email
   * address | | `invitation` | somebody is invited | | `first_password` | a user without a password is invited, or
   * requests a password reset | | `registration` | somebody registers on the hosted pages | | `approval_requested`
   * | a registration needs approval; to the administrators | | `approval_pending` | a user who awaits approval
   * asks for a link or a code | | `approval_granted` | an administrator has approved a registration | |
   * `approval_denied` | an administrator has deleted a user who awaited approval | | `address_changed` | a user
   * changes their email address; to the old one | | `address_replaced` | the same, if an administrator has changed
   * it | | `unconfirmed_address_changed` | the same, if the user entered the old address and never confirmed it |
   * | `password_changed` | a password was changed | | `factor_added`, `factor_removed` | a user has added or
   * removed an MFA factor | | `app_password_created` | the user created an app password | | `identity_added` | an
   * identity at a provider was linked to an existing user | | `credentials_removed` | a user got administrative
   * rights, and lost the credentials that somebody else had set up | | `factors_reset` | an administrator has
   * removed all MFA factors of a user | | `new_recovery_codes`, `recovery_code_used` | recovery codes were
   * created, or one was used | | `codes_locked` | somebody entered the right password, or a code from an email,
   * and then several wrong codes | | `sign_in_locked` | somebody entered several wrong passwords | | `new_sign_in`
   * | a user has signed in from a new IP address | | `webhook_fails` | the endpoint of a webhook has failed for a
   * day | | `deactivation_overdue` | a provisioned application has not deactivated a user for an hour | |
   * `sign_in_alert` | failed sign-ins have raised an alert | | `policies_suspended` | an operator has suspended
   * the access policies for administration | | `access_requested` | a user has requested a group; to its managers,
   * or else to administrators | | `access_approved` | a request for a group was approved | | `access_not_approved`
   * | a request for a group was denied, or has expired | | `review_started` | an access review starts | |
   * `review_reminder` | an access review with open items is due in 3 days | | `test` | an administrator tests the
   * delivery | | `sign_in` | somebody asks for a code to sign in with | | `step_up_code` | a user needs a code to
   * add or change MFA factors on the hosted pages | | `password_demanded` | an administrator requires a new
   * password in the console | | `directory_password` | a user whose password is in an LDAP directory asks for a
   * new one | Permission: `iam:settings:read`.
   */
  getMailText(kind: "new_password" | "address_restored" | "confirm_address" | "invitation" | "registration" | "address_changed" | "address_replaced" | "password_changed" | "factor_added" | "factor_removed" | "factors_reset" | "new_recovery_codes" | "recovery_code_used" | "codes_locked" | "sign_in_locked" | "new_sign_in" | "test" | "sign_in" | "webhook_fails" | "approval_requested" | "approval_pending" | "approval_granted" | "approval_denied" | "unconfirmed_address_changed" | "step_up_code" | "password_demanded" | "first_password" | "identity_added" | "app_password_created" | "credentials_removed" | "deactivation_overdue" | "sign_in_alert" | "policies_suspended" | "access_requested" | "access_approved" | "access_not_approved" | "review_started" | "review_reminder" | "directory_password", language: "en" | "ar" | "cs" | "da" | "de" | "el" | "es" | "fi" | "fr" | "he" | "hi" | "id" | "it" | "ja" | "ko" | "nb" | "nl" | "pl" | "pt-BR" | "ro" | "sv" | "tr" | "uk" | "vi" | "zh-Hans" | "zh-Hant", options?: c.ReadOptions): c.Call<t.MailText> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/mail/texts/${kind}/${language}`, response: "json" }, options);
  }

  /**
   * Shows the support address that emails name
   *
   * Permission: `iam:settings:read`.
   */
  getSupportAddress(options?: c.ReadOptions): c.Call<t.SupportAddress> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/mail/support`, response: "json" }, options);
  }

  /**
   * Lists recent emails and their delivery status, newest first
   *
   * Sent emails are listed for at least a day, failed and expired ones for a week. Permission: `iam:users:read`.
   */
  listMails(query?: t.ListMailsQuery, options?: c.ReadOptions): c.Call<t.MailPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/mail`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listMails`. `limit` is the page size. */
  iterMails(query?: t.ListMailsQuery, options?: c.ReadOptions): AsyncGenerator<t.Mail, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/mail`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Previews an email template without saving it
   *
   * The link in the preview does not work. `send` requires that your own email address is confirmed. Permission:
   * `iam:settings:write`.
   */
  previewMailText(kind: "new_password" | "address_restored" | "confirm_address" | "invitation" | "registration" | "address_changed" | "address_replaced" | "password_changed" | "factor_added" | "factor_removed" | "factors_reset" | "new_recovery_codes" | "recovery_code_used" | "codes_locked" | "sign_in_locked" | "new_sign_in" | "test" | "sign_in" | "webhook_fails" | "approval_requested" | "approval_pending" | "approval_granted" | "approval_denied" | "unconfirmed_address_changed" | "step_up_code" | "password_demanded" | "first_password" | "identity_added" | "app_password_created" | "credentials_removed" | "deactivation_overdue" | "sign_in_alert" | "policies_suspended" | "access_requested" | "access_approved" | "access_not_approved" | "review_started" | "review_reminder" | "directory_password", language: "en" | "ar" | "cs" | "da" | "de" | "el" | "es" | "fi" | "fr" | "he" | "hi" | "id" | "it" | "ja" | "ko" | "nb" | "nl" | "pl" | "pt-BR" | "ro" | "sv" | "tr" | "uk" | "vi" | "zh-Hans" | "zh-Hant", body: t.TriedMailText, options?: c.WriteOptions): c.Call<t.MailPreview> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/mail/texts/${kind}/${language}/preview`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Removes the support address, and revokes a pending confirmation link
   *
   * Permission: `iam:settings:write`.
   */
  removeSupportAddress(options?: c.WriteOptions): c.Call<t.SupportAddress> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/mail/support`, response: "json", keyed: true }, options);
  }

  /**
   * Resets an email template to the built-in text
   *
   * Permission: `iam:settings:write`.
   */
  resetMailText(kind: "new_password" | "address_restored" | "confirm_address" | "invitation" | "registration" | "address_changed" | "address_replaced" | "password_changed" | "factor_added" | "factor_removed" | "factors_reset" | "new_recovery_codes" | "recovery_code_used" | "codes_locked" | "sign_in_locked" | "new_sign_in" | "test" | "sign_in" | "webhook_fails" | "approval_requested" | "approval_pending" | "approval_granted" | "approval_denied" | "unconfirmed_address_changed" | "step_up_code" | "password_demanded" | "first_password" | "identity_added" | "app_password_created" | "credentials_removed" | "deactivation_overdue" | "sign_in_alert" | "policies_suspended" | "access_requested" | "access_approved" | "access_not_approved" | "review_started" | "review_reminder" | "directory_password", language: "en" | "ar" | "cs" | "da" | "de" | "el" | "es" | "fi" | "fr" | "he" | "hi" | "id" | "it" | "ja" | "ko" | "nb" | "nl" | "pl" | "pt-BR" | "ro" | "sv" | "tr" | "uk" | "vi" | "zh-Hans" | "zh-Hant", options?: c.WriteOptions): c.Call<t.MailText> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/mail/texts/${kind}/${language}`, response: "json", keyed: true }, options);
  }

  /**
   * Retries a failed or queued email now
   *
   * Rejected if the link in the email has expired: the user must request a new one. Permission: `iam:users:write`.
   */
  retryMail(mail: string, options?: c.WriteOptions): c.Call<t.Mail> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/mail/${mail}/retry`, response: "json", keyed: true }, options);
  }

  /**
   * Sends a test email to the caller
   *
   * Permission: `iam:settings:write`.
   */
  sendTestMail(body?: t.TestMail, options?: c.WriteOptions): c.Call<t.Mail> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/mail/test`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Sets an email template in one language
   *
   * Templates are plain text, and each line is a paragraph. `placeholders` lists the values that you can insert,
   * such as `{{site}}`. `{{link}}` becomes the button and `{{code}}` the code: where they are listed, each needs
   * its own line, `{{code}}` directly below `{{link}}`. URLs and email addresses are rejected; use `{{support}}`
   * for a contact. An English or German template is also sent to users whose language has no template. Permission:
   * `iam:settings:write`.
   */
  setMailText(kind: "new_password" | "address_restored" | "confirm_address" | "invitation" | "registration" | "address_changed" | "address_replaced" | "password_changed" | "factor_added" | "factor_removed" | "factors_reset" | "new_recovery_codes" | "recovery_code_used" | "codes_locked" | "sign_in_locked" | "new_sign_in" | "test" | "sign_in" | "webhook_fails" | "approval_requested" | "approval_pending" | "approval_granted" | "approval_denied" | "unconfirmed_address_changed" | "step_up_code" | "password_demanded" | "first_password" | "identity_added" | "app_password_created" | "credentials_removed" | "deactivation_overdue" | "sign_in_alert" | "policies_suspended" | "access_requested" | "access_approved" | "access_not_approved" | "review_started" | "review_reminder" | "directory_password", language: "en" | "ar" | "cs" | "da" | "de" | "el" | "es" | "fi" | "fr" | "he" | "hi" | "id" | "it" | "ja" | "ko" | "nb" | "nl" | "pl" | "pt-BR" | "ro" | "sv" | "tr" | "uk" | "vi" | "zh-Hans" | "zh-Hant", body: t.NewMailText, options?: c.WriteOptions): c.Call<t.MailText> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/mail/texts/${kind}/${language}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Sends a confirmation link to a new support address
   *
   * Emails name the address only after somebody has used the link, which works once, for 24 hours. Until then, the
   * previous address stays. An account can request 3 links in 15 minutes, and 10 a day. Permission:
   * `iam:settings:write`.
   */
  setSupportAddress(body: t.NewSupportAddress, options?: c.WriteOptions): c.Call<t.SupportAddress> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/mail/support`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Exports users, groups, roles and clients as a file
   *
   * The file shows the revision in the header `Conclave-Revision`, and is streamed. If the export fails, the
   * connection breaks before the end of the body. It also requires `iam:groups:read`; `iam:roles:read`, except for
   * `ldif`; and `iam:clients:read` for `conclave` and `keycloak`. A password hash that the format cannot carry is
   * marked with `password_left_out`. No format has registered resources, so roles on their parents do not reach
   * them after an import. Permission: `iam:users:read`.
   */
  exportAccount(query?: t.ExportAccountQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/export`, query, queryKeys: ["format", "passwords", "ldap_domain", "realm", "changes_since_import"], response: "bytes" }, options);
  }

  /**
   * Adds a member to a group, or changes its end date
   *
   * An earlier date requires the right to remove the member; a later one, or none, the right to add it. Nobody can
   * extend their own membership. A group that a directory manages or an identity provider maps has no end dates:
   * `managed_elsewhere`. Permission: `iam:groups:write`.
   */
  addGroupMember(group: string, body: t.NewGroupMember, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/groups/${group}/members`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Adds a group to a group
   *
   * Its members inherit the roles of the outer group. A cycle is rejected with `group_cycle`. Permission:
   * `iam:groups:write`.
   */
  addGroupToGroup(group: string, member: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/groups/${member}`, response: "json", keyed: true }, options);
  }

  /**
   * Adds a service account to a group
   *
   * If it is in the group already, `changed` is `false`. Permission: `iam:groups:write`.
   */
  addServiceAccountToGroup(group: string, service: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/service-accounts/${service}`, response: "json", keyed: true }, options);
  }

  /**
   * Adds a user to a group
   *
   * If it is in the group already, `changed` is `false`. Permission: `iam:groups:write`.
   */
  addUserToGroup(group: string, user: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/users/${user}`, response: "json", keyed: true }, options);
  }

  /**
   * Creates a group
   *
   * Its name is unique in the account, ignoring case. Give it roles with `POST /bindings`. Permission:
   * `iam:groups:write`.
   */
  createGroup(body: t.NewGroup, options?: c.WriteOptions): c.Call<t.Group> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/groups`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a group; its members stay
   *
   * The status is 409 `would_lock_out` if you can administer only because an access policy exempts it. Permission:
   * `iam:groups:write`.
   */
  deleteGroup(group: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/groups/${group}`, keyed: true }, options);
  }

  /**
   * Shows a group
   *
   * Permission: `iam:groups:read`.
   */
  getGroup(group: string, options?: c.ReadOptions): c.Call<t.Group> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}`, response: "json" }, options);
  }

  /**
   * Lists the users and service accounts in a group
   *
   * Permission: `iam:groups:read`.
   */
  listGroupMembers(group: string, query?: t.ListGroupMembersQuery, options?: c.ReadOptions): c.Call<t.PrincipalPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}/members`, query, queryKeys: ["transitive", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listGroupMembers`. `limit` is the page size. */
  iterGroupMembers(group: string, query?: t.ListGroupMembersQuery, options?: c.ReadOptions): AsyncGenerator<t.Principal, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}/members`, query, queryKeys: ["transitive", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the groups
   *
   * Without the permission, a manager of named groups gets those groups. Permission: `iam:groups:read`.
   */
  listGroups(query?: t.ListGroupsQuery, options?: c.ReadOptions): c.Call<t.GroupPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups`, query, queryKeys: ["name", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listGroups`. `limit` is the page size. */
  iterGroups(query?: t.ListGroupsQuery, options?: c.ReadOptions): AsyncGenerator<t.Group, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups`, query, queryKeys: ["name", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the groups in a group
   *
   * Permission: `iam:groups:read`.
   */
  listGroupsInGroup(group: string, query?: t.ListGroupsInGroupQuery, options?: c.ReadOptions): c.Call<t.GroupPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/groups`, query, queryKeys: ["transitive", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listGroupsInGroup`. `limit` is the page size. */
  iterGroupsInGroup(group: string, query?: t.ListGroupsInGroupQuery, options?: c.ReadOptions): AsyncGenerator<t.Group, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/groups`, query, queryKeys: ["transitive", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the groups that a service account is in
   *
   * Permission: `iam:groups:read`, except for requests about yourself.
   */
  listServiceAccountGroups(service: string, query?: t.ListServiceAccountGroupsQuery, options?: c.ReadOptions): c.Call<t.GroupPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/groups`, query, queryKeys: ["transitive"], response: "json" }, options);
  }

  /**
   * Lists the groups that a user is in
   *
   * Permission: `iam:groups:read`, except for requests about yourself.
   */
  listUserGroups(user: string, query?: t.ListUserGroupsQuery, options?: c.ReadOptions): c.Call<t.GroupPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/groups`, query, queryKeys: ["transitive"], response: "json" }, options);
  }

  /**
   * Removes a group from a group
   *
   * Permission: `iam:groups:write`.
   */
  removeGroupFromGroup(group: string, member: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/groups/${member}`, response: "json", keyed: true }, options);
  }

  /**
   * Removes a service account from a group
   *
   * Permission: `iam:groups:write`.
   */
  removeServiceAccountFromGroup(group: string, service: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/service-accounts/${service}`, response: "json", keyed: true }, options);
  }

  /**
   * Removes a user from a group
   *
   * Permission: `iam:groups:write`.
   */
  removeUserFromGroup(group: string, user: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/groups/${group}/members/users/${user}`, response: "json", keyed: true }, options);
  }

  /**
   * Replaces all members of a group
   *
   * At most 1000 members, each as `users/{user}` or `service-accounts/{service}`. Groups in the group stay.
   * Permission: `iam:groups:write`.
   */
  setGroupMembers(group: string, body: t.GroupMembers, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/groups/${group}/members`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes a group
   *
   * A change of `requests` requires step-up, the right to add members, and `*` or a role that manages all groups.
   * It is 409 `managed_elsewhere` if a directory or a group mapping sets the members. Permission:
   * `iam:groups:write`.
   */
  updateGroup(group: string, body: t.GroupPatch, options?: c.ConditionalOptions): c.Call<t.Group> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/groups/${group}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a hook
   *
   * Permission: `*`.
   */
  deleteHook(hook: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/hooks/${hook}`, keyed: true }, options);
  }

  /**
   * Shows a hook
   *
   * Permission: `iam:webhooks:read`.
   */
  getHook(hook: string, options?: c.ReadOptions): c.Call<t.Hook> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/hooks/${hook}`, response: "json" }, options);
  }

  /**
   * Shows the recent outcomes and the latency of a hook
   *
   * They come from all nodes, with a delay of a few seconds. Permission: `iam:webhooks:read`.
   */
  getHookCalls(hook: string, options?: c.ReadOptions): c.Call<t.HookCalls> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/hooks/${hook}/calls`, response: "json" }, options);
  }

  /**
   * Lists the hooks
   *
   * They are ordered by name. There are at most 20, in one page. Permission: `iam:webhooks:read`.
   */
  listHooks(options?: c.ReadOptions): c.Call<t.HookPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/hooks`, response: "json" }, options);
  }

  /**
   * Rotates a hook's signing secret
   *
   * For 24 hours, requests are also signed with the old one. Permission: `*`.
   */
  replaceHookSecret(hook: string, options?: c.WriteOptions): c.Call<t.HookSecret> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/hooks/${hook}/secret`, response: "json", keyed: true }, options);
  }

  /**
   * Creates a hook, or replaces its settings
   *
   * Its URL receives a `HookRequest`, and responds with 204 or a `HookResponse`. Requests are signed with the
   * `secret` (Standard Webhooks), which is shown only when the hook is created. At most 3 hooks apply to one point
   * and application. Permission: `*`.
   */
  setHook(hook: string, body: t.HookSettings, options?: c.ConditionalOptions): c.Call<t.Hook> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/hooks/${hook}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Calls a hook for a user, and shows the request and the response
   *
   * It works in every state. Nobody is registered or signed in, and the request has `"test": true`. Permission:
   * `*`.
   */
  testHook(hook: string, body: t.HookTestRequest, options?: c.WriteOptions): c.Call<t.TestedHook> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/hooks/${hook}/test`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Activates a key for a SAML identity provider
   *
   * It signs requests from now on, and is offered for encryption. All keys decrypt. Permission: `*`.
   */
  activateIdentityProviderSamlKey(provider: string, key: string, options?: c.WriteOptions): c.Call<t.SamlKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}/saml/keys/${key}/activate`, response: "json", keyed: true }, options);
  }

  /**
   * Links an identity to a user
   *
   * Whoever signs in at the provider with this subject is then that user. The user gets an email about it.
   * Permission: `*`.
   */
  addIdentity(user: string, body: t.NewIdentity, options?: c.WriteOptions): c.Call<t.Identity> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/identities`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates an identity provider
   *
   * Whoever controls a provider can sign in as its users, so this requires the permission `*`. Register the
   * `redirect_uri` of the response at the provider, or for SAML its `service_provider`. No request is sent to the
   * provider, except to read `metadata_url`. Permission: `*`.
   */
  createIdentityProvider(body: t.NewIdentityProvider, options?: c.WriteOptions): c.Call<t.IdentityProvider> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/identity-providers`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a key for a SAML identity provider
   *
   * The key is in our metadata at once, and signs when it is activated. A provider has at most three. Permission:
   * `*`.
   */
  createIdentityProviderSamlKey(provider: string, options?: c.WriteOptions): c.Call<t.SamlKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}/saml/keys`, response: "json", keyed: true }, options);
  }

  /**
   * Deletes an identity provider and its identities
   *
   * The sessions that it opened end. Its users stay. A new provider with the same ID inherits nothing. Permission:
   * `*`.
   */
  deleteIdentityProvider(provider: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}`, keyed: true }, options);
  }

  /**
   * Deletes an inactive key for a SAML identity provider
   *
   * Permission: `*`.
   */
  deleteIdentityProviderSamlKey(provider: string, key: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}/saml/keys/${key}`, keyed: true }, options);
  }

  /**
   * Shows an identity provider
   *
   * Permission: `iam:settings:read`.
   */
  getIdentityProvider(provider: string, options?: c.ReadOptions): c.Call<t.IdentityProvider> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}`, response: "json" }, options);
  }

  /**
   * Shows the running or the last sync of an LDAP provider
   *
   * The status is 404 before the first sync. Permission: `iam:settings:read`.
   */
  getLdapSync(provider: string, options?: c.ReadOptions): c.Call<t.LdapSync> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}/sync`, response: "json" }, options);
  }

  /**
   * Lists the identities of a user
   *
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  listIdentities(user: string, options?: c.ReadOptions): c.Call<t.IdentityPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/identities`, response: "json" }, options);
  }

  /**
   * Lists our keys for a SAML identity provider
   *
   * Permission: `iam:settings:read`.
   */
  listIdentityProviderSamlKeys(provider: string, options?: c.ReadOptions): c.Call<t.SamlKeyPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}/saml/keys`, response: "json" }, options);
  }

  /**
   * Lists the identity providers
   *
   * Permission: `iam:settings:read`.
   */
  listIdentityProviders(options?: c.ReadOptions): c.Call<t.IdentityProviderPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/identity-providers`, response: "json" }, options);
  }

  /**
   * Removes an identity
   *
   * The sessions that it opened end. Users cannot remove their own last way to sign in, or their identity at a
   * provider that enforces SSO (`last_credential`). Permission: `iam:users:write`, except for requests about
   * yourself.
   */
  removeIdentity(user: string, identity: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/identities/${identity}`, keyed: true }, options);
  }

  /**
   * Starts a sync of an LDAP provider
   *
   * It runs in the background, and replaces a sync that is still running. Poll `GET` for its result. Permission:
   * `*`.
   */
  startLdapSync(provider: string, body?: t.NewLdapSync, options?: c.WriteOptions): c.Call<t.LdapSync> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}/sync`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Tests the connection to an identity provider
   *
   * With OAuth, this reads the discovery document and the signing keys; only a sign-in verifies the client
   * credentials and the redirect URI. With LDAP, it binds and searches at each URL, and names the step that fails.
   * With SAML, it reads the metadata URL. Permission: `iam:settings:read`.
   */
  testIdentityProvider(provider: string, options?: c.ReadOptions): c.Call<t.TestedIdentityProvider> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}/test`, response: "json" }, options);
  }

  /**
   * Changes, disables or enables an identity provider
   *
   * Disabling a provider ends all sessions that it opened. `id`, `kind`, `issuer`, `api_url`, `entity_id` and
   * `subject_attribute` cannot change. Permission: `*`.
   */
  updateIdentityProvider(provider: string, body: t.IdentityProviderSettings, options?: c.ConditionalOptions): c.Call<t.IdentityProvider> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/identity-providers/${provider}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Shows the progress or the result of an import
   *
   * Permission: `iam:imports:write`.
   */
  getImport(importId: string, options?: c.ReadOptions): c.Call<t.Import> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/imports/${importId}`, response: "json" }, options);
  }

  /**
   * Lists what an import has left out
   *
   * Lines about protection come first. Then, in the order of the files: the first 10,000 skipped users and
   * clients, and the first 10,000 other warnings. Permission: `iam:imports:write`.
   */
  getImportReport(importId: string, query?: t.GetImportReportQuery, options?: c.ReadOptions): c.Call<t.ImportReportLinePage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/imports/${importId}/report`, query, queryKeys: ["format", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `getImportReport`. `limit` is the page size. */
  iterImportReport(importId: string, query?: t.GetImportReportQuery, options?: c.ReadOptions): AsyncGenerator<t.ImportReportLine, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/imports/${importId}/report`, query, queryKeys: ["format", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the imports of the last 7 days, newest first
   *
   * Permission: `iam:imports:write`.
   */
  listImports(options?: c.ReadOptions): c.Call<t.ImportPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/imports`, response: "json" }, options);
  }

  /**
   * Starts an import, or a dry run
   *
   * The body is one file. For several files or further input, send `multipart/form-data` with the parts `file`
   * (one for each file), `hash_config` (Firebase), `pepper` (Devise) and `columns` (lines of the form
   * `Heading=field`). The files are read before the response: if one is broken, the status is 400 with the code
   * `invalid_file`, and nothing changes. Importing the same files again creates nobody twice. A node runs one
   * import of an account at a time. Permission: `iam:imports:write`.
   */
  startImport(body: c.Upload, query?: t.StartImportQuery, options?: c.WriteOptions): c.Call<t.Import> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/imports`, query, queryKeys: ["dry_run", "file_name", "format", "source", "match", "update", "prune", "only", "only_connection", "plain_passwords", "trust_emails", "lazy", "invite"], upload: body, response: "json", keyed: true, repeatable: false }, options);
  }

  /**
   * Stops an import
   *
   * What was imported stays. To continue, import the same files again. Permission: `iam:imports:write`.
   */
  stopImport(importId: string, options?: c.WriteOptions): c.Call<t.Import> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/imports/${importId}/stop`, response: "json", keyed: true }, options);
  }

  /**
   * Accepts an invitation and creates its user
   *
   * The user has the email address, roles, groups, attributes and end date of the invitation. If the invitation
   * has a username that is still free, it replaces `name`. If the password violates the policy, the error
   * `weak_password` lists the rules in `breaches`, and the link still works.
   */
  acceptInvitation(body: t.Invitee, options?: c.WriteOptions): c.Call<t.User> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/invitations/accept`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Invites users by email
   *
   * At most 100 addresses. Each string in `emails` may hold several, as pasted from an email or a spreadsheet:
   * with names, other columns and a header row. The link in the email is valid for 7 days, as long as you could
   * give its roles, groups and attributes. A new invitation replaces earlier ones to the same address. An address
   * gets at most 3 in 15 minutes, and 10 a day; `skipped` lists the addresses beyond that. An account can invite
   * at most 1,000 people a day. If the cluster has no SMTP server, the response contains the links, which you pass
   * on yourself. With only `iam:users:invite`, you can send `emails`, `language`, and `groups` that you manage.
   * That requires an SMTP server, and replaces only your own invitations. Permission: `iam:users:write`.
   */
  inviteUsers(body: t.NewInvitations, options?: c.WriteOptions): c.Call<t.SentInvitations> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/invitations`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Lists the pending invitations
   *
   * With only `iam:users:invite`, you get your own. Permission: `iam:users:read`.
   */
  listInvitations(query?: t.ListInvitationsQuery, options?: c.ReadOptions): c.Call<t.InvitationPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/invitations`, query, queryKeys: ["status", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listInvitations`. `limit` is the page size. */
  iterInvitations(query?: t.ListInvitationsQuery, options?: c.ReadOptions): AsyncGenerator<t.Invitation, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/invitations`, query, queryKeys: ["status", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Revokes an invitation: its link no longer works
   *
   * With only `iam:users:invite`, you can revoke your own. Permission: `iam:users:write`.
   */
  withdrawInvitation(invitation: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/invitations/${invitation}`, keyed: true }, options);
  }

  /**
   * Shows why a user's recent sign-ins have failed, as CSV
   *
   * Failed sign-ins, and denials at applications of every protocol: the newest 10 of each audit event, from the
   * last 30 days. Requires `iam:audit:read` too, unless you may set the user's password. Permission:
   * `iam:users:read`, except for requests about yourself.
   */
  exportSignInFailures(user: string, query: t.ExportSignInFailuresQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/sign-in-failures`, query, queryKeys: ["format"], response: "bytes" }, options);
  }

  /**
   * Shows whether a user is locked out, and the number of failed attempts
   *
   * Wrong passwords are counted separately for each IP address from which the user has signed in before, so
   * strangers cannot lock the user out there. Wrong MFA codes are counted together. Permission: `iam:users:read`,
   * except for requests about yourself.
   */
  getLockout(user: string, options?: c.ReadOptions): c.Call<t.Lockout> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/lockout`, response: "json" }, options);
  }

  /**
   * Shows why a user's recent sign-ins have failed
   *
   * Failed sign-ins, and denials at applications of every protocol: the newest 10 of each audit event, from the
   * last 30 days. Requires `iam:audit:read` too, unless you may set the user's password. Permission:
   * `iam:users:read`, except for requests about yourself.
   */
  getSignInFailures(user: string, options?: c.ReadOptions): c.Call<t.SignInFailures> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/sign-in-failures`, response: "json" }, options);
  }

  /**
   * Unlocks a user, and resets the counts of wrong passwords and codes
   *
   * Permission: `iam:users:write`.
   */
  unlockUser(user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/lockout`, keyed: true }, options);
  }

  /**
   * Enrolls an authenticator app (TOTP) for MFA
   *
   * Only for yourself. The app scans `qr` (an SVG image) or opens `uri`, or the user types `secret`; they are
   * shown only in this response. Confirm the app with a code within 15 minutes; after that, sign-ins ask for it.
   * This requires a sign-in within the last 10 minutes. The error `email_code_needed` asks for a code from an
   * email first; `email_changed_recently` lasts until the time in `until`.
   */
  addAuthenticatorApp(user: string, body?: t.AuthenticatorAppRequest, options?: c.WriteOptions): c.Call<t.NewAuthenticatorApp> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/totp`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Adds a passkey or a security key
   *
   * Only for yourself. A passkey signs you in without a password, and is an MFA factor after one. A security key
   * is only an MFA factor, and sign-ins ask for it from now on. Adding the first one ends your other sessions and
   * invalidates old recovery codes.
   */
  addPasskey(user: string, body: t.NewPasskey, options?: c.WriteOptions): c.Call<t.Factor> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/passkeys`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Enrolls a phone for MFA by SMS
   *
   * Only for yourself, with the same requirements as an authenticator app. Sends a code: confirm the factor with
   * it within 5 minutes. For another code, enroll again.
   */
  addPhone(user: string, body: t.PhoneRequest, options?: c.WriteOptions): c.Call<t.Factor> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/sms`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Confirms an authenticator app or a phone with a code
   *
   * Only for yourself. From now on, sign-ins ask for a code from this factor. Adding the first one ends your other
   * sessions and invalidates old recovery codes.
   */
  confirmAuthenticatorApp(user: string, factor: string, body: t.FactorConfirmation, options?: c.WriteOptions): c.Call<t.Factor> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/${factor}/confirm`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates recovery codes, for users who have lost their app or passkey
   *
   * Only for yourself. Each code works once. They are shown only in this response, and replace earlier ones.
   */
  createRecoveryCodes(user: string, options?: c.WriteOptions): c.Call<t.RecoveryCodes> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/recovery-codes`, response: "json", keyed: true }, options);
  }

  /**
   * Begins the WebAuthn registration of a passkey or a security key
   *
   * Only for yourself, and only in web applications at the cluster's URL. This requires a sign-in within the last
   * 10 minutes; if the user's sign-ins require MFA, it requires MFA within the last 5 minutes. The error
   * `email_code_needed` asks for a code from an email first; `email_changed_recently` lasts until the time in
   * `until`. Pass `publicKey` to the browser, and submit the resulting credential within 5 minutes.
   */
  getNewPasskeyOptions(user: string, body?: t.NewPasskeyRequest, options?: c.CallOptions): c.Call<t.PasskeyOptions> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/passkeys/options`, json: body, response: "json" }, options);
  }

  /**
   * Lists the remembered devices of a user
   *
   * Devices on which the user skips MFA for some days, chosen on the hosted pages or with `remember` in a request.
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  listDevices(user: string, options?: c.ReadOptions): c.Call<t.RememberedDevicePage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/devices`, response: "json" }, options);
  }

  /**
   * Lists the MFA factors of a user
   *
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  listFactors(user: string, options?: c.ReadOptions): c.Call<t.FactorPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/factors`, response: "json" }, options);
  }

  /**
   * Removes a remembered device
   *
   * The next sign-in on it requires MFA again. Sessions continue. Permission: `iam:users:write`, except for
   * requests about yourself.
   */
  removeDevice(user: string, device: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/devices/${device}`, keyed: true }, options);
  }

  /**
   * Removes all remembered devices of a user
   *
   * The next sign-in on each of them requires MFA again. Sessions continue. Permission: `iam:users:write`, except
   * for requests about yourself.
   */
  removeDevices(user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/devices`, keyed: true }, options);
  }

  /**
   * Removes an MFA factor
   *
   * Without an authenticator app, phone or security key, the password is enough to sign in, even if there is a
   * passkey, unless the account requires MFA. Removing the last factor also deletes the recovery codes. A lost
   * device stays signed in, unless you send `sign_out=true`. Permission: `iam:users:write`, except for requests
   * about yourself.
   */
  removeFactor(user: string, factor: string, options?: c.WriteOptions, query?: t.RemoveFactorQuery): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/${factor}`, query, queryKeys: ["sign_out"], queryLast: true, keyed: true }, options);
  }

  /**
   * Renames an MFA factor
   *
   * Permission: `iam:users:write`, except for requests about yourself.
   */
  renameFactor(user: string, factor: string, body: t.FactorPatch, options?: c.WriteOptions): c.Call<t.Factor> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/${factor}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Resets another user's MFA: removes all factors, and ends the user's sessions
   *
   * For users who have lost all their factors. Verify the user's identity first. Permission: `iam:users:write`.
   */
  resetFactors(user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/factors/reset`, keyed: true }, options);
  }

  /**
   * Sends the MFA code of a sign-in by SMS
   *
   * Send the code to `/v1/accounts/{account}/sign-in/factor`. It works once, for 5 minutes. A user gets one SMS in
   * 30 seconds, and 10 a day (`sms_limit_reached`).
   */
  sendSignInSms(body: t.SmsCodeRequest, options?: c.WriteOptions): c.Call<t.SentSms> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in/sms`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Assigns a role to a service account
   *
   * If it has the role already, `changed` is `false`. Permission: `iam:roles:assign`.
   */
  assignServiceAccountRole(service: string, role: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/roles/${role}`, response: "json", keyed: true }, options);
  }

  /**
   * Assigns a role to a user
   *
   * If it has the role already, `changed` is `false`. Permission: `iam:roles:assign`.
   */
  assignUserRole(user: string, role: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/users/${user}/roles/${role}`, response: "json", keyed: true }, options);
  }

  /**
   * Lists the members of a role
   *
   * Permission: `iam:roles:read`.
   */
  listRoleMembers(role: string, query?: t.ListRoleMembersQuery, options?: c.ReadOptions): c.Call<t.PrincipalPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles/${role}/members`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listRoleMembers`. `limit` is the page size. */
  iterRoleMembers(role: string, query?: t.ListRoleMembersQuery, options?: c.ReadOptions): AsyncGenerator<t.Principal, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles/${role}/members`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the permissions of a service account
   *
   * As written in the roles: a trailing `*` is a wildcard. The root user has `*`. Permission: `iam:users:read`,
   * except for requests about yourself.
   */
  listServiceAccountPermissions(service: string, options?: c.ReadOptions): c.Call<t.ListServiceAccountPermissionsResponse> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/permissions`, response: "json" }, options);
  }

  /**
   * Lists the roles of a service account
   *
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  listServiceAccountRoles(service: string, query?: t.ListServiceAccountRolesQuery, options?: c.ReadOptions): c.Call<t.ListServiceAccountRolesResponse> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/roles`, query, queryKeys: ["transitive"], response: "json" }, options);
  }

  /**
   * Lists the permissions of a user
   *
   * As written in the roles: a trailing `*` is a wildcard. The root user has `*`. Permission: `iam:users:read`,
   * except for requests about yourself.
   */
  listUserPermissions(user: string, options?: c.ReadOptions): c.Call<t.ListUserPermissionsResponse> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/permissions`, response: "json" }, options);
  }

  /**
   * Lists the roles of a user
   *
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  listUserRoles(user: string, query?: t.ListUserRolesQuery, options?: c.ReadOptions): c.Call<t.ListUserRolesResponse> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/roles`, query, queryKeys: ["transitive"], response: "json" }, options);
  }

  /**
   * Removes a role from a service account
   *
   * The change is in effect on every node before the response. Permission: `iam:roles:assign`.
   */
  unassignServiceAccountRole(service: string, role: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/roles/${role}`, response: "json", keyed: true }, options);
  }

  /**
   * Removes a role from a user
   *
   * The change is in effect on every node before the response. Permission: `iam:roles:assign`.
   */
  unassignUserRole(user: string, role: string, options?: c.WriteOptions): c.Call<t.Changed> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/roles/${role}`, response: "json", keyed: true }, options);
  }

  /**
   * Records that a user's access to an application was ended by hand
   *
   * It ends all open items of the application, and requires the right to disable the user. The user must be
   * disabled or deleted. Pending requests to the application are still sent. The application's name can stand for
   * its client ID. Permission: `iam:users:write`.
   */
  confirmOffboarding(user: string, client: string, options?: c.WriteOptions): c.Call<t.Offboarding> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/offboarding/${client}/confirm`, response: "json", keyed: true }, options);
  }

  /**
   * Shows whether a user's access has ended in each application, as CSV
   *
   * It lists each application that the user has used or was provisioned to, once for each channel, and those that
   * were allowed but never opened. It works by ID for 90 days after the user was deleted. Permission:
   * `iam:users:read`.
   */
  exportOffboarding(user: string, query: t.ExportOffboardingQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/offboarding`, query, queryKeys: ["format", "strict"], response: "bytes" }, options);
  }

  /**
   * Lists the incomplete offboardings, or all of a period, as CSV
   *
   * They are ordered by user ID. A user who is active again is not listed, nor one who was deleted more than 90
   * days ago. Permission: `iam:users:read`.
   */
  exportOffboardings(query: t.ExportOffboardingsQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/offboardings`, query, queryKeys: ["format", "since", "until"], response: "bytes" }, options);
  }

  /**
   * Shows whether a user's access has ended in each application
   *
   * It lists each application that the user has used or was provisioned to, once for each channel, and those that
   * were allowed but never opened. It works by ID for 90 days after the user was deleted. Permission:
   * `iam:users:read`.
   */
  getOffboarding(user: string, options?: c.ReadOptions): c.Call<t.Offboarding>;
  /**
   * Shows whether a user's access has ended in each application
   *
   * It lists each application that the user has used or was provisioned to, once for each channel, and those that
   * were allowed but never opened. It works by ID for 90 days after the user was deleted. Permission:
   * `iam:users:read`.
   */
  getOffboarding(user: string, query?: t.GetOffboardingQuery, options?: c.ReadOptions): c.Call<t.Offboarding>;
  getOffboarding(user: string, queryOrOptions?: object, last?: object): c.Call<t.Offboarding> {
    const [query, options] = queryAndOptions(queryOrOptions, last, ["strict"]);
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/offboarding`, query, queryKeys: ["strict"], response: "json" }, options);
  }

  /**
   * Lists the incomplete offboardings, or all of a period
   *
   * They are ordered by user ID. A user who is active again is not listed, nor one who was deleted more than 90
   * days ago. Permission: `iam:users:read`.
   */
  listOffboardings(query?: t.ListOffboardingsQuery, options?: c.ReadOptions): c.Call<t.OffboardingPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/offboardings`, query, queryKeys: ["limit", "cursor", "since", "until"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOffboardings`. `limit` is the page size. */
  iterOffboardings(query?: t.ListOffboardingsQuery, options?: c.ReadOptions): AsyncGenerator<t.Offboarding, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/offboardings`, query, queryKeys: ["limit", "cursor", "since", "until"], response: "json" }, options);
  }

  /**
   * Adds a domain to an organization
   *
   * Publish its `txt_record`, and then verify it. Until then, it reserves nothing. An organization has at most 20.
   * Permission: `iam:organizations:write`, except for the organization's administrators.
   */
  addOrganizationDomain(organization: string, body: t.NewOrganizationDomain, options?: c.WriteOptions): c.Call<t.OrganizationDomain> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/domains`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates an organization
   *
   * It has no members yet. The status is 409 `slug_taken` if another organization has or had the slug. Permission:
   * `iam:organizations:write`.
   */
  createOrganization(body: t.NewOrganization, options?: c.WriteOptions): c.Call<t.CustomerOrganization> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a directory (SCIM client) for an organization, with its first key
   *
   * Enter `url` and `api_key` in the system that provisions users. The key is shown only in this response, and
   * ends when you no longer administer the organization. The directory sees only the organization's members and
   * groups, accepts only addresses at its verified domains, and sets no passwords. Permission:
   * `iam:organizations:write`, except for the organization's administrators.
   */
  createOrganizationDirectory(organization: string, body: t.NewOrganizationDirectory, options?: c.WriteOptions): c.Call<t.NewOrganizationDirectoryWithKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/directories`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates another key for an organization's directory
   *
   * A directory has at most five. Permission: `iam:organizations:write`, except for the organization's
   * administrators.
   */
  createOrganizationDirectoryKey(organization: string, directory: string, body?: t.ApiKeyRequest, options?: c.WriteOptions): c.Call<t.NewApiKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/directories/${directory}/keys`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates an identity provider for an organization
   *
   * `kind` is `oidc`, `entra`, `google` or `saml`, and its URLs must be public. The organization must have a
   * verified domain: these are the provider's `domains`. It is always `hidden`, and `groups` maps to the account's
   * `organization_roles`. `exclusive` and its options are rejected: use the organization's `require_sso`. A
   * session from this provider is good for this organization alone. Permission: `iam:organizations:write`, except
   * for the organization's administrators.
   */
  createOrganizationIdentityProvider(organization: string, body: t.NewIdentityProvider, options?: c.WriteOptions): c.Call<t.IdentityProvider> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/identity-providers`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes an organization
   *
   * Its own administrators cannot do this. Its sessions end at once, and its users stay. Permission:
   * `iam:organizations:write`, except for the organization's administrators.
   */
  deleteOrganization(organization: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/organizations/${organization}`, keyed: true }, options);
  }

  /**
   * Deletes a directory of an organization, and its keys
   *
   * The members and groups that it has provisioned stay. Permission: `iam:organizations:write`, except for the
   * organization's administrators.
   */
  deleteOrganizationDirectory(organization: string, directory: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/directories/${directory}`, keyed: true }, options);
  }

  /**
   * Deletes an identity provider of an organization
   *
   * The sessions that it opened end. The members stay. Permission: `iam:organizations:write`, except for the
   * organization's administrators.
   */
  deleteOrganizationIdentityProvider(organization: string, provider: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/identity-providers/${provider}`, keyed: true }, options);
  }

  /**
   * Shows an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  getOrganization(organization: string, options?: c.ReadOptions): c.Call<t.CustomerOrganization> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}`, response: "json" }, options);
  }

  /**
   * Shows a directory of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  getOrganizationDirectory(organization: string, directory: string, options?: c.ReadOptions): c.Call<t.OrganizationDirectory> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/directories/${directory}`, response: "json" }, options);
  }

  /**
   * Shows an identity provider of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  getOrganizationIdentityProvider(organization: string, provider: string, options?: c.ReadOptions): c.Call<t.IdentityProvider> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/identity-providers/${provider}`, response: "json" }, options);
  }

  /**
   * Shows a member of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  getOrganizationMember(organization: string, user: string, options?: c.ReadOptions): c.Call<t.OrganizationMember> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/members/${user}`, response: "json" }, options);
  }

  /**
   * Invites people to an organization by email
   *
   * They may be users already. Only the email has the link, so this requires an SMTP server. The link is valid for
   * 7 days, as long as you administer the organization. A new invitation replaces the organization's earlier one
   * to the same address. An organization can invite at most 100 people a day. Permission:
   * `iam:organizations:write`, except for the organization's administrators.
   */
  inviteOrganizationMembers(organization: string, body: t.NewOrganizationInvitations, options?: c.WriteOptions): c.Call<t.SentOrganizationInvitations> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/invitations`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Accepts an invitation to an organization, as an existing user
   *
   * You must be the user with the invited address. Somebody without a user calls `POST /invitations/accept`.
   */
  joinOrganization(body: t.OrganizationInvitee, options?: c.WriteOptions): c.Call<t.UserOrganization> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/invitations/join`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Reads the audit log of an organization, newest first
   *
   * It has the events `organization.*` about this organization. The account's staff appear without a name or an IP
   * address. With `action`, a page can be short or empty and still have a `next`. Permission:
   * `iam:organizations:read`, except for the organization's administrators.
   */
  listOrganizationAudit(organization: string, query?: t.ListOrganizationAuditQuery, options?: c.ReadOptions): c.Call<t.OrganizationAuditRecordPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/audit`, query, queryKeys: ["action", "since", "until", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOrganizationAudit`. `limit` is the page size. */
  iterOrganizationAudit(organization: string, query?: t.ListOrganizationAuditQuery, options?: c.ReadOptions): AsyncGenerator<t.OrganizationAuditRecord, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/audit`, query, queryKeys: ["action", "since", "until", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the directories (SCIM clients) of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  listOrganizationDirectories(organization: string, options?: c.ReadOptions): c.Call<t.OrganizationDirectoryPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/directories`, response: "json" }, options);
  }

  /**
   * Lists the keys of an organization's directory
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  listOrganizationDirectoryKeys(organization: string, directory: string, options?: c.ReadOptions): c.Call<t.ApiKeyPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/directories/${directory}/keys`, response: "json" }, options);
  }

  /**
   * Lists the domains of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  listOrganizationDomains(organization: string, options?: c.ReadOptions): c.Call<t.OrganizationDomainPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/domains`, response: "json" }, options);
  }

  /**
   * Lists the groups of an organization
   *
   * Its SCIM clients create them, and set their members. Permission: `iam:organizations:read`, except for the
   * organization's administrators.
   */
  listOrganizationGroups(organization: string, query?: t.ListOrganizationGroupsQuery, options?: c.ReadOptions): c.Call<t.OrganizationGroupPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/groups`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOrganizationGroups`. `limit` is the page size. */
  iterOrganizationGroups(organization: string, query?: t.ListOrganizationGroupsQuery, options?: c.ReadOptions): AsyncGenerator<t.OrganizationGroup, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/groups`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the identity providers of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  listOrganizationIdentityProviders(organization: string, options?: c.ReadOptions): c.Call<t.IdentityProviderPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/identity-providers`, response: "json" }, options);
  }

  /**
   * Lists the pending invitations of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  listOrganizationInvitations(organization: string, query?: t.ListOrganizationInvitationsQuery, options?: c.ReadOptions): c.Call<t.OrganizationInvitationPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/invitations`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOrganizationInvitations`. `limit` is the page size. */
  iterOrganizationInvitations(organization: string, query?: t.ListOrganizationInvitationsQuery, options?: c.ReadOptions): AsyncGenerator<t.OrganizationInvitation, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/invitations`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the members of an organization
   *
   * Permission: `iam:organizations:read`, except for the organization's administrators.
   */
  listOrganizationMembers(organization: string, query?: t.ListOrganizationMembersQuery, options?: c.ReadOptions): c.Call<t.OrganizationMemberPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/members`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOrganizationMembers`. `limit` is the page size. */
  iterOrganizationMembers(organization: string, query?: t.ListOrganizationMembersQuery, options?: c.ReadOptions): AsyncGenerator<t.OrganizationMember, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/members`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the roles that an organization can assign
   *
   * These are the account's `organization_roles`. Permission: `iam:organizations:read`, except for the
   * organization's administrators.
   */
  listOrganizationRoles(organization: string, options?: c.ReadOptions): c.Call<t.OrganizationRolePage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/roles`, response: "json" }, options);
  }

  /**
   * Lists the organizations, ordered by slug
   *
   * Permission: `iam:organizations:read`.
   */
  listOrganizations(query?: t.ListOrganizationsQuery, options?: c.ReadOptions): c.Call<t.CustomerOrganizationPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations`, query, queryKeys: ["prefix", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOrganizations`. `limit` is the page size. */
  iterOrganizations(query?: t.ListOrganizationsQuery, options?: c.ReadOptions): AsyncGenerator<t.CustomerOrganization, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/organizations`, query, queryKeys: ["prefix", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the organizations of a user
   *
   * Permission: `iam:organizations:read`, except for requests about yourself.
   */
  listUserOrganizations(user: string, query?: t.ListUserOrganizationsQuery, options?: c.ReadOptions): c.Call<t.UserOrganizationPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/organizations`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listUserOrganizations`. `limit` is the page size. */
  iterUserOrganizations(user: string, query?: t.ListUserOrganizationsQuery, options?: c.ReadOptions): AsyncGenerator<t.UserOrganization, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/organizations`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Removes a domain from an organization
   *
   * Its identity providers and directories no longer accept addresses there. Permission:
   * `iam:organizations:write`, except for the organization's administrators.
   */
  removeOrganizationDomain(organization: string, domain: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/domains/${domain}`, keyed: true }, options);
  }

  /**
   * Removes a member from an organization
   *
   * The member's sessions there end, with the roles on and below the organization, and the invitations and SCIM
   * keys that the member has created. Members may remove themselves. The status is 409 `would_lock_out` for the
   * last administrator. Permission: `iam:organizations:write`, except for the organization's administrators.
   */
  removeOrganizationMember(organization: string, user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/members/${user}`, keyed: true }, options);
  }

  /**
   * Revokes a key of an organization's directory
   *
   * Permission: `iam:organizations:write`, except for the organization's administrators.
   */
  revokeOrganizationDirectoryKey(organization: string, directory: string, key: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/directories/${directory}/keys/${key}`, keyed: true }, options);
  }

  /**
   * Revokes an invitation to an organization
   *
   * Permission: `iam:organizations:write`, except for the organization's administrators.
   */
  revokeOrganizationInvitation(organization: string, invitation: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/invitations/${invitation}`, keyed: true }, options);
  }

  /**
   * Replaces the roles that a group gives in its organization
   *
   * Permission: `iam:organizations:write`, except for the organization's administrators.
   */
  setOrganizationGroupRoles(organization: string, group: string, body: t.OrganizationGroupRoles, options?: c.WriteOptions): c.Call<t.OrganizationGroup> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/groups/${group}/roles`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Adds a member to an organization, or replaces its roles
   *
   * Adding a user and changing `expires_at` require `iam:organizations:write`; the organization's administrators
   * invite instead. The status is 409 `would_lock_out` for its last administrator. Permission:
   * `iam:organizations:write`, except for the organization's administrators.
   */
  setOrganizationMember(organization: string, user: string, body: t.OrganizationMembership, options?: c.WriteOptions): c.Call<t.OrganizationMember> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/members/${user}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Tests the connection to an identity provider of an organization
   *
   * This reads the discovery document and the signing keys, or for SAML the metadata URL. Permission:
   * `iam:organizations:read`, except for the organization's administrators.
   */
  testOrganizationIdentityProvider(organization: string, provider: string, options?: c.ReadOptions): c.Call<t.TestedIdentityProvider> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/identity-providers/${provider}/test`, response: "json" }, options);
  }

  /**
   * Changes an organization
   *
   * Its administrators cannot change `attributes` and `max_members`. Enabling `require_sso` requires a session
   * from its identity provider, or `*`. Sessions that do not meet stricter settings end. Permission:
   * `iam:organizations:write`, except for the organization's administrators.
   */
  updateOrganization(organization: string, body: t.OrganizationPatch, options?: c.ConditionalOptions): c.Call<t.CustomerOrganization> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/organizations/${organization}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes, disables or enables an identity provider of an organization
   *
   * With `require_sso`, the status is 409 `would_lock_out` for the last enabled provider. Permission:
   * `iam:organizations:write`, except for the organization's administrators.
   */
  updateOrganizationIdentityProvider(organization: string, provider: string, body: t.IdentityProviderSettings, options?: c.ConditionalOptions): c.Call<t.IdentityProvider> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/identity-providers/${provider}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Verifies a domain of an organization by its TXT record
   *
   * The status is 409 `domain_not_verified` if the record is not found, and `domain_taken` if another organization
   * or an identity provider of the account has the domain. Keep the record: a domain is suspended when it has been
   * missing for 7 days. Permission: `iam:organizations:write`, except for the organization's administrators.
   */
  verifyOrganizationDomain(organization: string, domain: string, body?: t.DomainVerification, options?: c.WriteOptions): c.Call<t.OrganizationDomain> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/organizations/${organization}/domains/${domain}/verify`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes the password source
   *
   * Users who are still waiting must reset their password, unless another source is set. Permission: `*`.
   */
  deletePasswordSource(options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/password-source`, keyed: true }, options);
  }

  /**
   * Shows the password source, and how many users are waiting
   *
   * Permission: `*`.
   */
  getPasswordSource(options?: c.ReadOptions): c.Call<t.PasswordSource> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/password-source`, response: "json" }, options);
  }

  /**
   * Creates or replaces the password source
   *
   * The source verifies the password of each user who was imported with `lazy`, until the user has a password
   * here. It receives passwords, and decides who signs in. Permission: `*`.
   */
  setPasswordSource(body: t.NewPasswordSource, options?: c.WriteOptions): c.Call<t.PasswordSource> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/password-source`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes a password without a token, and ends all sessions of the user
   *
   * For users whose password has expired, so that they cannot sign in. Limits, errors and audit records are those
   * of a sign-in. Users with MFA get `second_factor_required`: they change the password when they are signed in,
   * or on the page that the error names.
   */
  changePassword(body: t.PasswordChange, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/password`, json: body, anonymous: true, keyed: true }, options);
  }

  /**
   * Rates the strength of a password, and lists the policy rules that it violates
   *
   * The password is not stored, and not compared with earlier ones.
   */
  judgePassword(body: t.PasswordQuestion, options?: c.ReadOptions): c.Call<t.PasswordStrength> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/password-strength`, json: body, response: "json" }, options);
  }

  /**
   * Confirms the held account of a user
   *
   * The account is then linked, and activated or deactivated as the user's access requires. Permission:
   * `iam:clients:write`.
   */
  confirmProvisionedUser(client: string, user: string, body: t.LinkConfirmation, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/users/${user}/confirm`, json: body, keyed: true }, options);
  }

  /**
   * Queues the deactivation of orphaned accounts
   *
   * Take care: the application's own owner is usually among the orphaned accounts. Permission:
   * `iam:clients:write`.
   */
  deactivateOrphanedAccounts(client: string, body: t.OrphanSelection, options?: c.WriteOptions): c.Call<t.OrphanQueue> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/deactivations`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Ends the provisioning of an application, and forgets its links
   *
   * Nothing is sent: users who are active in the application stay active there. Permission: `iam:clients:write`.
   */
  deleteProvisioning(client: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning`, keyed: true }, options);
  }

  /**
   * Lists the active accounts of an application that belong to no allowed user, as CSV
   *
   * It reads the application, also while provisioning is paused, and requires the rights to change provisioning.
   * Follow `next`, and check `complete` in the last part. Permission: `iam:clients:read`.
   */
  exportOrphanedAccounts(client: string, query: t.ExportOrphanedAccountsQuery, options?: c.ReadOptions): c.Call<Blob> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/orphans`, query, queryKeys: ["format"], response: "bytes" }, options);
  }

  /**
   * Forgets the link of a user to an account in the application
   *
   * Nothing is sent, and the account there is no longer changed or deactivated. A user who has access is searched
   * and linked again. Name a deleted user by ID. Permission: `iam:clients:write`.
   */
  forgetProvisionedUser(client: string, user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/users/${user}`, keyed: true }, options);
  }

  /**
   * Lists the active accounts of an application that belong to no allowed user
   *
   * It reads the application, also while provisioning is paused, and requires the rights to change provisioning.
   * Follow `next`, and check `complete` in the last part. Permission: `iam:clients:read`.
   */
  getOrphanedAccounts(client: string, query?: t.GetOrphanedAccountsQuery, options?: c.ReadOptions): c.Call<t.OrphanPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/orphans`, query, queryKeys: ["cursor"], response: "json" }, options);
  }

  /**
   * Shows the provisioning settings of an application, and their status
   *
   * The caller also needs `iam:users:read`. Permission: `iam:clients:read`.
   */
  getProvisioning(client: string, options?: c.ReadOptions): c.Call<t.Provisioning> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning`, response: "json" }, options);
  }

  /**
   * Lists the requested deactivations of orphaned accounts, with their results
   *
   * The caller also needs `iam:users:read`. Permission: `iam:clients:read`.
   */
  listOrphanDeactivations(client: string, query?: t.ListOrphanDeactivationsQuery, options?: c.ReadOptions): c.Call<t.OrphanDeactivationPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/deactivations`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listOrphanDeactivations`. `limit` is the page size. */
  iterOrphanDeactivations(client: string, query?: t.ListOrphanDeactivationsQuery, options?: c.ReadOptions): AsyncGenerator<t.OrphanDeactivation, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/deactivations`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the groups of a provisioned application
   *
   * The caller also needs `iam:users:read`. Permission: `iam:clients:read`.
   */
  listProvisionedGroups(client: string, query?: t.ListProvisionedGroupsQuery, options?: c.ReadOptions): c.Call<t.ProvisionedGroupPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/groups`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listProvisionedGroups`. `limit` is the page size. */
  iterProvisionedGroups(client: string, query?: t.ListProvisionedGroupsQuery, options?: c.ReadOptions): AsyncGenerator<t.ProvisionedGroup, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/groups`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the users of a provisioned application
   *
   * Those whom it should have, and those who were ever sent. The caller also needs `iam:users:read`. Permission:
   * `iam:clients:read`.
   */
  listProvisionedUsers(client: string, query?: t.ListProvisionedUsersQuery, options?: c.ReadOptions): c.Call<t.ProvisionedUserPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/users`, query, queryKeys: ["state", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listProvisionedUsers`. `limit` is the page size. */
  iterProvisionedUsers(client: string, query?: t.ListProvisionedUsersQuery, options?: c.ReadOptions): AsyncGenerator<t.ProvisionedUser, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/users`, query, queryKeys: ["state", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Tests the token, and counts what active provisioning would send
   *
   * It works while provisioning is paused, and changes nothing, neither here nor in the application. Permission:
   * `iam:clients:write`.
   */
  previewProvisioning(client: string, options?: c.WriteOptions): c.Call<t.ProvisioningPreview> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/preview`, response: "json", keyed: true }, options);
  }

  /**
   * Sets up or replaces SCIM provisioning to an application
   *
   * The application gets the active users whom its access rule admits; linked users who lose access are
   * deactivated there. New settings are `paused` unless `state` says otherwise. A new `url` forgets all links and
   * requires `token`. For all changes of provisioning, the caller also needs `iam:users:read`, and `*` or a role
   * that manages all roles and groups. Permission: `iam:clients:write`.
   */
  setProvisioning(client: string, body: t.NewProvisioning, options?: c.ConditionalOptions): c.Call<t.Provisioning> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Retries failures, and compares all links with the application
   *
   * It has finished when `sync_pending` is `false`. A sync also runs daily, but never while paused. Permission:
   * `iam:clients:write`.
   */
  syncProvisioning(client: string, options?: c.WriteOptions): c.Call<t.Provisioning> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning/sync`, response: "json", keyed: true }, options);
  }

  /**
   * Changes, pauses or resumes the provisioning of an application
   *
   * Permission: `iam:clients:write`.
   */
  updateProvisioning(client: string, body: t.ProvisioningPatch, options?: c.ConditionalOptions): c.Call<t.Provisioning> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/clients/${client}/provisioning`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Registers the caller as a user
   *
   * The account's setting `registration` must be open; it also lists the roles that the user is assigned.
   * Otherwise, and if there is no such account, the status is 403 (`registration_closed`). If the password
   * violates the policy, the error `weak_password` lists the rules in `breaches`.
   */
  registerUser(body: t.Registration, options?: c.WriteOptions): c.Call<t.User> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/register`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Deletes a registered resource
   *
   * It also requires all permissions of its type, such as `record:*`. Its role bindings stay, unless
   * `delete_bindings` is set, which also works for an unregistered resource with bindings. The status is 409 with
   * `resource_has_children` while it is a parent. For an ID that no path carries (see `setResource`), use the
   * action `delete_resource` of a transaction. Permission: `iam:resources:write`.
   */
  deleteResource(type: string, id: string, options?: c.ConditionalOptions): c.Call<void>;
  /**
   * Deletes a registered resource
   *
   * It also requires all permissions of its type, such as `record:*`. Its role bindings stay, unless
   * `delete_bindings` is set, which also works for an unregistered resource with bindings. The status is 409 with
   * `resource_has_children` while it is a parent. For an ID that no path carries (see `setResource`), use the
   * action `delete_resource` of a transaction. Permission: `iam:resources:write`.
   */
  deleteResource(type: string, id: string, query?: t.DeleteResourceQuery, options?: c.ConditionalOptions): c.Call<void>;
  deleteResource(type: string, id: string, queryOrOptions?: object, last?: object): c.Call<void> {
    const [query, options] = queryAndOptions(queryOrOptions, last, ["delete_bindings"]);
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/resources/${type}/${id}`, query, queryKeys: ["delete_bindings"], keyed: true }, options);
  }

  /**
   * Shows a registered resource
   *
   * For an ID that no path carries (see `setResource`), use the filter `id` of `listResources`. Permission:
   * `iam:resources:read`.
   */
  getResource(type: string, id: string, options?: c.ReadOptions): c.Call<t.Resource> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/resources/${type}/${id}`, response: "json" }, options);
  }

  /**
   * Lists the registered resources of a type
   *
   * They are ordered by ID. Permission: `iam:resources:read`.
   */
  listResources(type: string, query?: t.ListResourcesQuery, options?: c.ReadOptions): c.Call<t.ResourcePage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/resources/${type}`, query, queryKeys: ["id", "parent", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listResources`. `limit` is the page size. */
  iterResources(type: string, query?: t.ListResourcesQuery, options?: c.ReadOptions): AsyncGenerator<t.Resource, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/resources/${type}`, query, queryKeys: ["id", "parent", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Registers a resource, or replaces its parents and attributes
   *
   * A role on a parent also applies to the resource, so this also requires all permissions of its type, such as
   * `record:*`. A new parent for a resource that has children requires those of all types below it. The status is
   * 409 with `resource_cycle` if the resource would be its own ancestor, and with `too_many_ancestors` if it would
   * have more than 64. No path carries an ID that has a backslash, `//`, a `/` at either end, or `.` or `..` as a
   * segment, such as a URL: the status is 404 with `route_not_found`. Use the action `set_resource` of a
   * transaction for it. Permission: `iam:resources:write`.
   */
  setResource(type: string, id: string, body: t.ResourceRequest, options?: c.ConditionalOptions): c.Call<t.Resource> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/resources/${type}/${id}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a role
   *
   * You can only grant permissions that you have yourself. If you manage all roles, this applies only to `*` and
   * to permissions that start with `iam:` or `admin:`. Permission: `iam:roles:write`.
   */
  createRole(body: t.NewRole, options?: c.WriteOptions): c.Call<t.Role> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/roles`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a role and removes it from all its members
   *
   * Permission: `iam:roles:write`.
   */
  deleteRole(role: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/roles/${role}`, keyed: true }, options);
  }

  /**
   * Deletes a role by a name that cannot be in a path
   *
   * For the names `.` and `..`, which earlier releases allowed. Permission: `iam:roles:write`.
   */
  deleteRoleByName(query: t.DeleteRoleByNameQuery, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/roles`, query, queryKeys: ["name"], keyed: true }, options);
  }

  /**
   * Shows a role
   *
   * Permission: `iam:roles:read`.
   */
  getRole(role: string, options?: c.ReadOptions): c.Call<t.Role> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles/${role}`, response: "json" }, options);
  }

  /**
   * Lists the roles
   *
   * Without the permission, a manager of named roles gets those roles. Permission: `iam:roles:read`.
   */
  listRoles(query?: t.ListRolesQuery, options?: c.ReadOptions): c.Call<t.RolePage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles`, query, queryKeys: ["assignable", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listRoles`. `limit` is the page size. */
  iterRoles(query?: t.ListRolesQuery, options?: c.ReadOptions): AsyncGenerator<t.Role, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/roles`, query, queryKeys: ["assignable", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Changes a role
   *
   * Permission: `iam:roles:write`.
   */
  updateRole(role: string, body: t.RolePatch, options?: c.ConditionalOptions): c.Call<t.Role> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/roles/${role}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes the SMS gateway
   *
   * Users whose only factor is a phone then need a recovery code, or a reset of their MFA. Permission: `*`.
   */
  deleteSmsGateway(options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/sms`, keyed: true }, options);
  }

  /**
   * Shows the SMS gateway, its usage and its last error
   *
   * Permission: `iam:settings:read`.
   */
  getSmsGateway(options?: c.ReadOptions): c.Call<t.SmsGateway> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/sms`, response: "json" }, options);
  }

  /**
   * Sends a test message through the SMS gateway
   *
   * Permission: `*`.
   */
  sendTestSms(body: t.TestSms, options?: c.WriteOptions): c.Call<t.SentSms> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sms/test`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates or replaces the SMS gateway
   *
   * The gateway sees all codes. Users can enroll once `second_factor_kinds` in the settings has `sms`. Permission:
   * `*`.
   */
  setSmsGateway(body: t.NewSmsGateway, options?: c.WriteOptions): c.Call<t.SmsGateway> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/sms`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Confirms the credentials of a service account and its clients
   *
   * You vouch that only their owner has them. You and any authors of your own credentials replace their authors.
   * So they stay when anybody grants rights that each of you could grant. Only a user can confirm, with the rights
   * to set them, and never their own. Permission: `iam:service-accounts:write`.
   */
  confirmServiceAccountCredentials(service: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/confirm-credentials`, keyed: true }, options);
  }

  /**
   * Creates another API key
   *
   * The key is shown only in this response. Permission: `iam:service-accounts:write`.
   */
  createApiKey(service: string, body?: t.ApiKeyRequest, options?: c.WriteOptions): c.Call<t.NewApiKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/keys`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a service account with an API key
   *
   * The key is shown only in this response. Permission: `iam:service-accounts:write`.
   */
  createServiceAccount(body: t.NewServiceAccount, options?: c.WriteOptions): c.Call<t.NewServiceAccountWithKey> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/service-accounts`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a service account, its keys and sessions
   *
   * Permission: `iam:service-accounts:write`.
   */
  deleteServiceAccount(service: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}`, keyed: true }, options);
  }

  /**
   * Disables a service account
   *
   * Permission: `iam:service-accounts:write`.
   */
  disableServiceAccount(service: string, options?: c.ConditionalOptions): c.Call<t.ServiceAccount> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/disable`, response: "json", keyed: true }, options);
  }

  /**
   * Enables a service account again
   *
   * Permission: `iam:service-accounts:write`.
   */
  enableServiceAccount(service: string, options?: c.ConditionalOptions): c.Call<t.ServiceAccount> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/enable`, response: "json", keyed: true }, options);
  }

  /**
   * Shows a service account
   *
   * Permission: `iam:service-accounts:read`, except for requests about yourself.
   */
  getServiceAccount(service: string, options?: c.ReadOptions): c.Call<t.ServiceAccount> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}`, response: "json" }, options);
  }

  /**
   * Lists the API keys of a service account
   *
   * The keys themselves cannot be shown again. Permission: `iam:service-accounts:read`, except for requests about
   * yourself.
   */
  listApiKeys(service: string, options?: c.ReadOptions): c.Call<t.ApiKeyPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/keys`, response: "json" }, options);
  }

  /**
   * Lists who has set the credentials of a service account and its clients
   *
   * New administrative rights revoke a credential if one of its authors could not have granted them. What a holder
   * of `*` has set or confirmed is not listed. Permission: `iam:service-accounts:read`, except for requests about
   * yourself.
   */
  listServiceAccountCredentialAuthors(service: string, options?: c.ReadOptions): c.Call<t.CredentialAuthorsPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/credential-authors`, response: "json" }, options);
  }

  /**
   * Lists the service accounts
   *
   * Permission: `iam:service-accounts:read`.
   */
  listServiceAccounts(query?: t.ListServiceAccountsQuery, options?: c.ReadOptions): c.Call<t.ServiceAccountPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listServiceAccounts`. `limit` is the page size. */
  iterServiceAccounts(query?: t.ListServiceAccountsQuery, options?: c.ReadOptions): AsyncGenerator<t.ServiceAccount, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Revokes an API key, and ends its sessions
   *
   * Permission: `iam:service-accounts:write`.
   */
  revokeApiKey(service: string, key: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/keys/${key}`, keyed: true }, options);
  }

  /**
   * Ends all sessions of a service account
   *
   * After the response, every node rejects their tokens. Permission: `iam:sessions:end`, except for requests about
   * yourself.
   */
  endServiceAccountSessions(service: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/sessions`, keyed: true }, options);
  }

  /**
   * Ends a session; `me` signs out
   *
   * After the response, every node rejects its tokens.
   */
  endSession(session: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/sessions/${session}`, keyed: true }, options);
  }

  /**
   * Ends all sessions of a user
   *
   * After the response, every node rejects their tokens. Permission: `iam:sessions:end`, except for requests about
   * yourself.
   */
  endUserSessions(user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/sessions`, keyed: true }, options);
  }

  /**
   * Lists the active sessions of a service account
   *
   * Permission: `iam:sessions:read`, except for requests about yourself.
   */
  listServiceAccountSessions(service: string, options?: c.ReadOptions): c.Call<t.SessionPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/service-accounts/${service}/sessions`, response: "json" }, options);
  }

  /**
   * Lists the active sessions of a user
   *
   * Permission: `iam:sessions:read`, except for requests about yourself.
   */
  listUserSessions(user: string, options?: c.ReadOptions): c.Call<t.SessionPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/sessions`, response: "json" }, options);
  }

  /**
   * Shows the account's settings
   *
   * Permission: `iam:settings:read`.
   */
  getSettings(options?: c.ReadOptions): c.Call<t.Settings> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/settings`, response: "json" }, options);
  }

  /**
   * Changes the account's settings
   *
   * Each setting in the body is replaced as a whole. To open registration, to disable its approval or to add
   * domains, you must have the permissions of the roles that it assigns. A new password policy does not apply to
   * existing passwords, except the maximum age. Users who are required to use MFA cannot sign in through the older
   * APIs, which do not support it. Permission: `iam:settings:write`.
   */
  updateSettings(body: t.SettingsPatch, options?: c.ConditionalOptions): c.Call<t.Settings> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/settings`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Completes the request of an own sign-in page
   *
   * Send the token of a sign-in that had this handle as `request`: any other gets 401. Then open `continue_url` in
   * the browser that began the request. It works once, for 60 seconds, and ends the token's session.
   */
  completeSignInRequest(handle: string, body?: t.SignInRequestCompletion, options?: c.ReadOptions): c.Call<t.CompletedSignInRequest> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in-requests/${handle}/complete`, json: body, response: "json" }, options);
  }

  /**
   * Begins a sign-in with a passkey
   *
   * Browsers use passkeys only at the cluster's URL, so this is for web applications served there. Other
   * applications sign their users in with OpenID Connect. With the `flow` of a sign-in whose password was correct,
   * the browser offers that user's passkeys and security keys.
   */
  getPasskeySignInOptions(body?: t.PasskeySignInRequest, options?: c.CallOptions): c.Call<t.PasskeyOptions> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in/passkey/options`, json: body, response: "json", anonymous: true }, options);
  }

  /**
   * Shows the request that waits on an application's own sign-in page
   *
   * It requires no token. The status is 410 `link_expired` if the handle is used, or older than an hour.
   */
  getSignInRequest(handle: string, options?: c.ReadOptions): c.Call<t.SignInRequest> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/sign-in-requests/${handle}`, response: "json", anonymous: true }, options);
  }

  /**
   * Emails a code for passwordless sign-in
   *
   * Requires the account setting `sign_in_by_mail`. The response is the same whether or not the user exists. The
   * code is valid for 10 minutes, and only with this `flow`. A user gets at most 3 unused codes in 15 minutes and
   * 10 a day; after that, the next one when the last has expired. An address that users entered themselves gets
   * codes only after it is confirmed.
   */
  requestSignInCode(body: t.MailCodeRequest, options?: c.WriteOptions): c.Call<t.MailCodeFlow> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in/email`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Signs a user in by name or email address
   *
   * The error does not say whether the name or the password is wrong. If the password is correct but expired, the
   * code is `password_expired`: change the password first. If the user has MFA, the code is
   * `second_factor_required`: send `flow` from the error with a code to `/v1/accounts/{account}/sign-in/factor`.
   * If the account requires MFA and the user has no factor yet, the code is `second_factor_missing`, and the error
   * names the enrollment page.
   */
  signIn(body: t.Credentials, options?: c.WriteOptions): c.Call<t.Tokens> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Signs a root user in by email address
   *
   * The error does not say whether the name or the password is wrong. If the password is correct but expired, the
   * code is `password_expired`: change the password first. If the user has MFA, the code is
   * `second_factor_required`: send `flow` from the error with a code to `/v1/accounts/{account}/sign-in/factor`.
   * If the account requires MFA and the user has no factor yet, the code is `second_factor_missing`, and the error
   * names the enrollment page.
   */
  signInAsRoot(body: t.RootCredentials, options?: c.WriteOptions): c.Call<t.Tokens> {
    return this.call({ method: "POST", path: () => path`/v1/sign-in`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Signs a service account in with an API key
   *
   * There is no refresh token: sign in with the key again.
   */
  signInWithApiKey(body: t.KeyCredentials, options?: c.WriteOptions): c.Call<t.Tokens> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/service-accounts/sign-in`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Finishes a sign-in with an MFA code
   *
   * `code` is a code from an authenticator app or an SMS, or a recovery code. After a wrong one
   * (`bad_credentials`), send another with the same `flow`. If the error code is `sign_in_expired`, start again
   * with the password. With `remember`, the response has a `device`: later sign-ins that send it skip MFA.
   */
  signInWithFactor(body: t.SecondFactor, options?: c.WriteOptions): c.Call<t.Tokens> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in/factor`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Signs a user in with the emailed code
   *
   * After a wrong code (`bad_credentials`), you can try another with the same `flow`. After 5 wrong codes, or with
   * the error `sign_in_expired`, request a new email. Users with MFA must then verify a factor, as after a
   * password.
   */
  signInWithMailCode(body: t.MailCode, options?: c.WriteOptions): c.Call<t.Tokens> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in/email/code`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Signs a user in with a passkey
   *
   * If the error code is `sign_in_expired`, request new options. A passkey also satisfies MFA, so no other factor
   * is asked for. A security key works only after a password.
   */
  signInWithPasskey(body: t.PasskeySignIn, options?: c.WriteOptions): c.Call<t.Tokens> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/sign-in/passkey`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Deletes a theme with its files
   *
   * The status is 409 `theme_in_use` while a client or the OIDC settings name it. Permission:
   * `iam:settings:write`.
   */
  deleteTheme(theme: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/themes/${theme}`, keyed: true }, options);
  }

  /**
   * Deletes a file that no field of its theme names
   *
   * Permission: `iam:settings:write`.
   */
  deleteThemeFile(theme: string, file: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/themes/${theme}/files/${file}`, keyed: true }, options);
  }

  /**
   * Shows a theme
   *
   * Permission: `iam:settings:read`.
   */
  getTheme(theme: string, options?: c.ReadOptions): c.Call<t.Theme> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/themes/${theme}`, response: "json" }, options);
  }

  /**
   * Shows a file of a theme, with its content
   *
   * Permission: `iam:settings:read`.
   */
  getThemeFile(theme: string, file: string, options?: c.ReadOptions): c.Call<t.ThemeFile> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/themes/${theme}/files/${file}`, response: "json" }, options);
  }

  /**
   * Lists the themes
   *
   * They are ordered by name. There are at most 20, in one page. Permission: `iam:settings:read`.
   */
  listThemes(options?: c.ReadOptions): c.Call<t.ThemePage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/themes`, response: "json" }, options);
  }

  /**
   * Creates a theme, or replaces all of it but its files
   *
   * Upload the files that it names first. To change `css`, `texts` or `font`, you must manage all roles and
   * groups, and have recent MFA. Permission: `iam:settings:write`.
   */
  setTheme(theme: string, body: t.ThemeSettings, options?: c.ConditionalOptions): c.Call<t.Theme> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/themes/${theme}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Adds an image or a font to a theme, or replaces it
   *
   * It creates the theme if necessary. In place of JSON, the body may be the file itself, as `curl -T` sends it. A
   * theme has at most 12 files, and an account 4 MiB. If the theme has `css`, or the file is its `font`, this
   * requires the same as a change of those. Permission: `iam:settings:write`.
   */
  uploadThemeFile(theme: string, file: string, body: t.NewThemeFile, options?: c.WriteOptions): c.Call<t.ThemeFile> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/themes/${theme}/files/${file}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Shows which access tokens are revoked, for offline validation
   *
   * An IETF Token Status List: a JWT that is signed with the account's key, with one bit for each of 4,096
   * sessions. With the setting `status_lists`, the claim `status` of an access token has this URL and the index of
   * its bit. A list is at most 200 ms old, and expires after 60 s. After 404 `status_list_not_found`, reject all
   * tokens that refer to the list.
   */
  getStatusList(list: string, options?: c.ReadOptions): c.Call<string> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/status-lists/${list}`, response: "text", anonymous: true }, options);
  }

  /**
   * Introspects an access token: shows its owner and claims
   *
   * RFC 7662. The body is JSON or a form. Permission: `iam:tokens:introspect`, except for requests about yourself.
   */
  introspectToken(body: t.Token, options?: c.ReadOptions): c.Call<t.Introspection | t.Inactive> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/tokens/introspect`, json: body, response: "json" }, options);
  }

  /**
   * Exchanges a refresh token for a new access token
   *
   * A `rotating` refresh token works once, even if several nodes get it at the same time. If it is used again
   * after 30 seconds, the session ends.
   */
  refreshToken(body: t.RefreshToken, options?: c.WriteOptions): c.Call<t.Tokens> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/tokens/refresh`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Revokes an access or refresh token, and ends its session
   *
   * After the response, every node rejects all tokens of the session. If there is no such session, the status is
   * 200 too (RFC 7009). The body is JSON or a form.
   */
  revokeToken(body: t.Token, options?: c.WriteOptions): c.Call<{ [key: string]: unknown }> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/tokens/revoke`, json: body, response: "json", anonymous: true, keyed: true }, options);
  }

  /**
   * Checks whether an access token is valid
   *
   * Needs no other token. It sees revocations at once.
   */
  validateToken(body: t.Token, options?: c.ReadOptions): c.Call<t.Validity> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/tokens/validate`, json: body, response: "json", anonymous: true }, options);
  }

  /**
   * Applies several actions atomically
   *
   * 1 to 100 actions, each evaluated after the previous ones. `preconditions` list the revisions that resources
   * must still have; 0 means that the resource must not exist.
   */
  commitTransaction(body: t.Transaction, options?: c.WriteOptions): c.Call<t.Committed> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/transactions`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Confirms the credentials that somebody else has set for a user
   *
   * You vouch that only their owner has them. You and any authors of your own credentials replace their authors.
   * So they stay when anybody grants rights that each of you could grant. Only a user can confirm, with the rights
   * to set them, and never their own. Permission: `iam:users:write`.
   */
  confirmUserCredentials(user: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/confirm-credentials`, keyed: true }, options);
  }

  /**
   * Creates an app password
   *
   * It lets the user bind to one LDAP application without MFA. Only the user can create one, in a session with the
   * `assurance` that the application requires. A user has at most 20. Permission: `iam:users:write`, except for
   * requests about yourself.
   */
  createAppPassword(user: string, body: t.NewAppPassword, options?: c.WriteOptions): c.Call<t.CreatedAppPassword> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/app-passwords`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a user
   *
   * Username and email address are unique in the account, ignoring case. If the password violates the policy, the
   * error `weak_password` lists the rules in `breaches`. Permission: `iam:users:write`.
   */
  createUser(body: t.NewUser, options?: c.WriteOptions): c.Call<t.User> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a user permanently, and ends the user's sessions
   *
   * The name and email address can be used again. The audit log keeps the ID. **A root user who deletes itself
   * closes the whole account**: nobody can sign in, and all tokens are invalid. For 30 days, an operator can
   * reopen it with all its data (`conclave account reopen`). Permission: `iam:users:write`, except for requests
   * about yourself.
   */
  deleteUser(user: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}`, keyed: true }, options);
  }

  /**
   * Disables a user and ends the user's sessions in Conclave
   *
   * Tokens that are verified offline stay valid until they expire. An application keeps its own sessions and its
   * account of the user, unless back-channel logout or provisioning reaches it. The user's offboarding shows where
   * access has ended. Permission: `iam:users:write`.
   */
  disableUser(user: string, options?: c.ConditionalOptions): c.Call<t.User> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/disable`, response: "json", keyed: true }, options);
  }

  /**
   * Enables a user again
   *
   * A user whom a directory has disabled stays so: `managed_elsewhere`. An end date that has passed is removed.
   * Permission: `iam:users:write`, except for requests about yourself.
   */
  enableUser(user: string, options?: c.ConditionalOptions): c.Call<t.User> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/enable`, response: "json", keyed: true }, options);
  }

  /**
   * Shows a user
   *
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  getUser(user: string, options?: c.ReadOptions): c.Call<t.User> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}`, response: "json" }, options);
  }

  /**
   * Shows the attributes of a user
   *
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  getUserAttributes(user: string, options?: c.ReadOptions): c.Call<t.UserAttributes> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/attributes`, response: "json" }, options);
  }

  /**
   * Lists the app passwords of a user
   *
   * Permission: `iam:users:read`, except for requests about yourself.
   */
  listAppPasswords(user: string, options?: c.ReadOptions): c.Call<t.AppPasswordPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/app-passwords`, response: "json" }, options);
  }

  /**
   * Lists who has set the credentials of a user
   *
   * New administrative rights revoke a credential if one of its authors could not have granted them. What a holder
   * of `*` has set or confirmed is not listed. Permission: `iam:users:read`, except for requests about yourself.
   */
  listUserCredentialAuthors(user: string, options?: c.ReadOptions): c.Call<t.CredentialAuthorsPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users/${user}/credential-authors`, response: "json" }, options);
  }

  /**
   * Lists the users
   *
   * With a filter, a page scans a limited number of users: it can be short or empty and still have a `next`. With
   * `search`, `role`, `group` or `attribute`, users are ordered by username, then by email address. Permission:
   * `iam:users:read`.
   */
  listUsers(query?: t.ListUsersQuery, options?: c.ReadOptions): c.Call<t.UserPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/users`, query, queryKeys: ["search", "role", "group", "effective", "attribute", "with_attributes", "second_factor", "status", "limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listUsers`. `limit` is the page size. */
  iterUsers(query?: t.ListUsersQuery, options?: c.ReadOptions): AsyncGenerator<t.User, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/users`, query, queryKeys: ["search", "role", "group", "effective", "attribute", "with_attributes", "second_factor", "status", "limit", "cursor"], response: "json" }, options);
  }

  /**
   * Recovers a user after a takeover: revokes all credentials
   *
   * Revokes the password, sessions, tokens, MFA factors, identities, app passwords, remembered browsers, consents
   * and email links. It also ends a lockout, and a deletion that the user has requested. Without `password`, the
   * owner gets a link by email, if one can be sent. You must have all permissions of the user. For yourself, ask
   * another administrator. Permission: `iam:users:write`.
   */
  recoverUser(user: string, body?: t.UserRecovery, options?: c.WriteOptions): c.Call<t.RecoveredUser> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/users/${user}/recover`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Restores a user whose deletion is scheduled
   *
   * A user who was disabled before the deletion stays disabled, or pending approval. Without a scheduled deletion,
   * the status is 404. Permission: `iam:users:write`.
   */
  restoreUser(user: string, options?: c.ConditionalOptions): c.Call<t.User> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/deletion`, response: "json", keyed: true }, options);
  }

  /**
   * Revokes an app password
   *
   * The next operation of each connection that has bound with it is rejected. Permission: `iam:users:write`,
   * except for requests about yourself.
   */
  revokeAppPassword(user: string, app_password: string, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/users/${user}/app-passwords/${app_password}`, keyed: true }, options);
  }

  /**
   * Disables a user now, and deletes the user after 7 days
   *
   * The user's sessions end at once. Until `deletion_due_at`, the user keeps the username, the email address,
   * roles and groups, and can be restored. This is not possible for the root user. Permission: `iam:users:write`.
   */
  scheduleUserDeletion(user: string, options?: c.ConditionalOptions): c.Call<t.User> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/users/${user}/deletion`, response: "json", keyed: true }, options);
  }

  /**
   * Changes a password and ends the user's other sessions
   *
   * Users who change their own password must also send the current one; only then, the new one is compared with
   * earlier ones. If it violates the policy, the error `weak_password` lists the rules in `breaches`. Permission:
   * `iam:users:write`, except for requests about yourself.
   */
  setPassword(user: string, body: t.NewPassword, options?: c.WriteOptions): c.Call<void> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/users/${user}/password`, json: body, keyed: true }, options);
  }

  /**
   * Replaces the attributes of a user
   *
   * Applications base decisions on attributes, so this also requires `iam:users:write` and all permissions of the
   * user. Changing your own requires `*`. `{}` removes all attributes. Permission: `iam:roles:assign`.
   */
  setUserAttributes(user: string, body: t.UserAttributes, options?: c.ConditionalOptions): c.Call<t.UserAttributes> {
    return this.call({ method: "PUT", path: () => path`/v1/accounts/${this.account}/users/${user}/attributes`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Changes a user
   *
   * Permission: `iam:users:write`, except for requests about yourself.
   */
  updateUser(user: string, body: t.UserPatch, options?: c.ConditionalOptions): c.Call<t.User> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/users/${user}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Creates a webhook: a URL that receives the account's events
   *
   * An event is a new record of the audit log, so the caller also needs `iam:audit:read`. `types` are the event
   * types that you want, such as `user.create` or `user.*`; without any, you get all, beginning with
   * `webhook.create`. A type that matches no event is rejected, and the error has the `nearest` one. Events are
   * signed with the `secret` (Standard Webhooks), which is shown only in this response. Permission:
   * `iam:webhooks:write`.
   */
  createWebhook(body: t.NewWebhook, options?: c.WriteOptions): c.Call<t.NewWebhookWithSecret> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/webhooks`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Deletes a webhook
   *
   * Permission: `iam:webhooks:write`.
   */
  deleteWebhook(webhook: string, options?: c.ConditionalOptions): c.Call<void> {
    return this.call({ method: "DELETE", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}`, keyed: true }, options);
  }

  /**
   * Shows a webhook
   *
   * Permission: `iam:webhooks:read`.
   */
  getWebhook(webhook: string, options?: c.ReadOptions): c.Call<t.Webhook> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}`, response: "json" }, options);
  }

  /**
   * Lists the dead letters: events that the receiver rejected four times
   *
   * The oldest first. The last 1000 are kept. Permission: `iam:webhooks:read`.
   */
  listDeadLetters(webhook: string, query?: t.ListDeadLettersQuery, options?: c.ReadOptions): c.Call<t.DeadLetterPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}/dead-letters`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /** Yields the items of all pages of `listDeadLetters`. `limit` is the page size. */
  iterDeadLetters(webhook: string, query?: t.ListDeadLettersQuery, options?: c.ReadOptions): AsyncGenerator<t.DeadLetter, void, undefined> {
    return this.items({ method: "GET", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}/dead-letters`, query, queryKeys: ["limit", "cursor"], response: "json" }, options);
  }

  /**
   * Lists the webhooks
   *
   * Permission: `iam:webhooks:read`.
   */
  listWebhooks(options?: c.ReadOptions): c.Call<t.WebhookPage> {
    return this.call({ method: "GET", path: () => path`/v1/accounts/${this.account}/webhooks`, response: "json" }, options);
  }

  /**
   * Rotates a webhook's signing secret
   *
   * For 24 hours, events are also signed with the old one. Permission: `iam:webhooks:write`.
   */
  replaceWebhookSecret(webhook: string, options?: c.WriteOptions): c.Call<t.WebhookSecret> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}/secret`, response: "json", keyed: true }, options);
  }

  /**
   * Replays a range of the audit log
   *
   * All events from the record `from` to the record `to` (`sequence` in the audit log), or to the newest. They
   * have the same IDs as before, and are sent when no new events are waiting. The caller also needs
   * `iam:audit:read`. Permission: `iam:webhooks:write`.
   */
  replayWebhook(webhook: string, body: t.WebhookReplay, options?: c.WriteOptions): c.Call<t.Webhook> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}/replay`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Sends the event `webhook.test`, and shows the receiver's response
   *
   * Permission: `iam:webhooks:write`.
   */
  testWebhook(webhook: string, options?: c.WriteOptions): c.Call<t.TestedWebhook> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}/test`, response: "json", keyed: true }, options);
  }

  /**
   * Changes, pauses or resumes a webhook
   *
   * While it is `paused`, its events wait in the audit log. `active` resumes delivery, also if the cluster has
   * disabled the webhook; a failing receiver is retried at once. To change `url` or `types`, the caller also needs
   * `iam:audit:read`. Permission: `iam:webhooks:write`.
   */
  updateWebhook(webhook: string, body: t.WebhookPatch, options?: c.ConditionalOptions): c.Call<t.Webhook> {
    return this.call({ method: "PATCH", path: () => path`/v1/accounts/${this.account}/webhooks/${webhook}`, json: body, response: "json", keyed: true }, options);
  }

  /**
   * Checks whether a user or service account may do every step
   *
   * By default, the check is about the caller. Permission: `iam:checks:read`, except for requests about yourself.
   */
  checkWorkflow(body: t.WorkflowCheck, options?: c.ReadOptions): c.Call<t.WorkflowRun> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/workflows/check`, json: body, response: "json" }, options);
  }

  /**
   * Lists who may do every step of a workflow
   *
   * At most 1000 users and service accounts. The root user, who may do everything, is not listed. Permission:
   * `iam:checks:read`.
   */
  whoCanRun(body: t.Workflow, options?: c.ReadOptions): c.Call<t.Runners> {
    return this.call({ method: "POST", path: () => path`/v1/accounts/${this.account}/workflows/who`, json: body, response: "json" }, options);
  }
}
