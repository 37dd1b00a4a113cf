# Generated from openapi.json by `scripts/sdk.sh generate`. Do not edit.
from collections.abc import AsyncGenerator, AsyncIterator
from typing import Any, Literal, Unpack, cast

from . import types
from ._async_base import AsyncBaseClient
from ._call import Call, CallOptions, ConditionalOptions, ReadOptions, Upload, WriteOptions
from ._events import Event


class AsyncClient(AsyncBaseClient):
    """A client of one account, with a method for each operation of `/v1` and AuthZEN. Tasks can share it."""

    async def delete_access_policy(self, policy: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes an access policy and its report.

        It requires the same as a change. Permission: `iam:settings:write`.

        `policy`: The access policy's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/access-policies/{policy}",
            ConditionalOptions,
            options,
            path_values={"policy": policy},
        )
        await self._send(call)

    async def delete_network(self, network: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a network.

        It requires the same as a change. The status is 409 `network_in_use` while a policy or a condition names
        it. Permission: `iam:settings:write`.

        `network`: The network's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/networks/{network}",
            ConditionalOptions,
            options,
            path_values={"network": network},
        )
        await self._send(call)

    async def get_access_policy(self, policy: str, **options: Unpack[ReadOptions]) -> types.AccessPolicy:
        """Shows an access policy.

        Permission: `iam:settings:read`.

        `policy`: The access policy's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-policies/{policy}",
            ReadOptions,
            options,
            path_values={"policy": policy},
        )
        return cast("types.AccessPolicy", await self._json(call))

    async def get_access_policy_report(self, policy: str, **options: Unpack[ReadOptions]) -> types.AccessPolicyReport:
        """Shows whom an access policy affects.

        It counts the requests of the last 7 days that violated the policy, whether it was enforced or
        report-only. `details` also requires `iam:audit:read`. Permission: `iam:settings:read`.

        `policy`: The access policy's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-policies/{policy}/report",
            ReadOptions,
            options,
            path_values={"policy": policy},
        )
        return cast("types.AccessPolicyReport", await self._json(call))

    async def get_administration_access(
        self,
        *,
        user: str | None = None,
        service_account: str | None = None,
        address: str | None = None,
        assurance: str | None = None,
        age_s: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ClientAccessDecision:
        """Tests whether the access policies allow administration.

        It does not check for administrative permissions. To test others, you must be allowed to read them.
        Permission: `iam:settings:read`.

        `user`: A user's ID, username or email address. Default: `me`.

        `service_account`: A service account's ID or name, instead of `user`.

        `address`: The IP address of the sign-in, or `unknown` (the default), which is outside every network.

        `assurance`: Its authentication: `aal1` (the default), `aal2` for MFA, or `phr` for a passkey.

        `age_s`: The seconds since that authentication. Default: 0.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/administration/access",
            ReadOptions,
            options,
            query={
                "user": user,
                "service_account": service_account,
                "address": address,
                "assurance": assurance,
                "age_s": age_s,
            },
        )
        return cast("types.ClientAccessDecision", await self._json(call))

    async def get_network(self, network: str, **options: Unpack[ReadOptions]) -> types.Network:
        """Shows a network.

        Permission: `iam:settings:read`.

        `network`: The network's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/networks/{network}",
            ReadOptions,
            options,
            path_values={"network": network},
        )
        return cast("types.Network", await self._json(call))

    async def list_access_policies(self, **options: Unpack[ReadOptions]) -> types.AccessPolicyPage:
        """Lists the access policies.

        They are ordered by name. There are at most 100, in one page. Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/access-policies", ReadOptions, options)
        return cast("types.AccessPolicyPage", await self._json(call))

    async def list_networks(self, **options: Unpack[ReadOptions]) -> types.NetworkPage:
        """Lists the networks.

        They are ordered by name. There are at most 100, in one page. Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/networks", ReadOptions, options)
        return cast("types.NetworkPage", await self._json(call))

    async def set_access_policy(
        self,
        policy: str,
        body: types.AccessPolicySettings,
        **options: Unpack[ConditionalOptions],
    ) -> types.AccessPolicy:
        """Creates or replaces an access policy.

        An omitted field gets its default, also `state`. You must manage all roles and groups, and have recent
        MFA. With `administration`, you also need `*`, and the status is 409 `would_lock_out` if this request
        would lose its rights. Application sessions that violate an enforced policy end at once. Permission:
        `iam:settings:write`.

        `policy`: The access policy's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/access-policies/{policy}",
            ConditionalOptions,
            options,
            path_values={"policy": policy},
            json=body,
        )
        return cast("types.AccessPolicy", await self._json(call))

    async def set_network(
        self,
        network: str,
        body: types.NetworkSettings,
        **options: Unpack[ConditionalOptions],
    ) -> types.Network:
        """Creates a network, or replaces its ranges.

        You must manage all roles and groups, and have recent MFA. If a policy with `administration` names the
        network, you also need `*`, and the status is 409 `would_lock_out` if this request would lose its rights.
        Application sessions that no longer satisfy a policy end at once. If a condition names the network, you
        also need `iam:roles:write`. Permission: `iam:settings:write`.

        `network`: The network's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/networks/{network}",
            ConditionalOptions,
            options,
            path_values={"network": network},
            json=body,
        )
        return cast("types.Network", await self._json(call))

    async def approve_access_request(
        self,
        request: str,
        body: types.AccessRequestApproval | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.AccessRequest:
        """Approves an access request.

        It requires step-up and the right to add members to the group. Nobody decides their own request, or one of
        somebody who has set their credentials. The duration starts now, and shortens no membership. The status is
        404 if the user is no longer eligible, and 409 `already_decided` if the request is not pending.

        `request`: The access request's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/access-requests/{request}/approve",
            WriteOptions,
            options,
            path_values={"request": request},
            json=body,
        )
        return cast("types.AccessRequest", await self._json(call))

    async def cancel_access_request(self, request: str, **options: Unpack[WriteOptions]) -> types.AccessRequest:
        """Cancels your access request.

        After an approval, the membership ends, or gets its earlier end date back. The status is 409
        `already_decided` if the request is neither pending nor `active`.

        `request`: The access request's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/access-requests/{request}/cancel",
            WriteOptions,
            options,
            path_values={"request": request},
        )
        return cast("types.AccessRequest", await self._json(call))

    async def create_access_request(
        self,
        body: types.NewAccessRequest,
        **options: Unpack[WriteOptions],
    ) -> types.AccessRequest:
        """Requests or activates a group for yourself.

        If the group requires no approval, you are a member at once. That requires MFA within the last 10 minutes.
        A group for which you are not eligible is 404. The status 409 is `already_requested` or `already_member`;
        a member with an end date may ask an approver to extend it. A user can send 20 requests a day.
        """
        call = Call("POST", "/v1/accounts/{account}/access-requests", WriteOptions, options, json=body)
        return cast("types.AccessRequest", await self._json(call))

    async def deny_access_request(
        self,
        request: str,
        body: types.AccessRequestDenial | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.AccessRequest:
        """Denies an access request.

        It requires the same as an approval, except step-up.

        `request`: The access request's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/access-requests/{request}/deny",
            WriteOptions,
            options,
            path_values={"request": request},
            json=body,
        )
        return cast("types.AccessRequest", await self._json(call))

    async def export_access_requests(
        self,
        *,
        format: Literal["csv"],
        state: str | None = None,
        group: str | None = None,
        user: str | None = None,
        since: str | None = None,
        until: str | None = None,
        decidable: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists access requests, the newest first, as CSV.

        You get your own, and those for groups to which you may add members. With `iam:audit:read`, you get all.

        `state`: Only requests in this state: `pending`, `approved`, `denied`, `canceled` or `expired`.

        `group`: Only requests for the group with this ID or name.

        `user`: Only requests of this user: an ID, a username, an email address, or `me`.

        `since`: Only requests that were sent from this time on (RFC 3339).

        `until`: Only requests that were sent before this time (RFC 3339).

        `decidable`: `true`: only requests that you may decide now.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-requests",
            ReadOptions,
            options,
            query={
                "format": format,
                "state": state,
                "group": group,
                "user": user,
                "since": since,
                "until": until,
                "decidable": decidable,
            },
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def get_access_request(self, request: str, **options: Unpack[ReadOptions]) -> types.AccessRequest:
        """Shows an access request.

        If you may decide it, `briefing` shows what the user would gain, and who has set the user's credentials.

        `request`: The access request's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-requests/{request}",
            ReadOptions,
            options,
            path_values={"request": request},
        )
        return cast("types.AccessRequest", await self._json(call))

    async def list_access_requests(
        self,
        *,
        state: str | None = None,
        group: str | None = None,
        user: str | None = None,
        since: str | None = None,
        until: str | None = None,
        decidable: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.AccessRequestPage:
        """Lists access requests, the newest first.

        You get your own, and those for groups to which you may add members. With `iam:audit:read`, you get all.

        `state`: Only requests in this state: `pending`, `approved`, `denied`, `canceled` or `expired`.

        `group`: Only requests for the group with this ID or name.

        `user`: Only requests of this user: an ID, a username, an email address, or `me`.

        `since`: Only requests that were sent from this time on (RFC 3339).

        `until`: Only requests that were sent before this time (RFC 3339).

        `decidable`: `true`: only requests that you may decide now.

        `limit`: The page size: 1 to 200, by default 50. A page scans a limited number of requests: it can be
        short or empty and still have a `next`.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-requests",
            ReadOptions,
            options,
            query={
                "state": state,
                "group": group,
                "user": user,
                "since": since,
                "until": until,
                "decidable": decidable,
                "limit": limit,
                "cursor": cursor,
            },
        )
        return cast("types.AccessRequestPage", await self._json(call))

    def iter_access_requests(
        self,
        *,
        state: str | None = None,
        group: str | None = None,
        user: str | None = None,
        since: str | None = None,
        until: str | None = None,
        decidable: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.AccessRequest]:
        """Yields the items of all pages of `list_access_requests`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-requests",
            ReadOptions,
            options,
            query={
                "state": state,
                "group": group,
                "user": user,
                "since": since,
                "until": until,
                "decidable": decidable,
                "limit": limit,
                "cursor": cursor,
            },
        )
        return self._items(call)

    async def list_requestable_groups(
        self,
        *,
        application: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.RequestableGroupPage:
        """Lists the groups that you can request.

        They are ordered by name. Groups that you are in without an end date are left out.

        `application`: Only groups whose members may use the application with this client ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/me/requestable-groups",
            ReadOptions,
            options,
            query={"application": application},
        )
        return cast("types.RequestableGroupPage", await self._json(call))

    async def close_access_review(self, review: str, **options: Unpack[WriteOptions]) -> types.AccessReview:
        """Ends an access review early.

        It requires the same rights as starting one, and removes nothing. Open items become `not_reviewed`, and so
        do grants that are newer than the review. A large review, or one that waits for a provisioned application,
        is still `closing` in the response. Permission: `iam:groups:write`.

        `review`: The access review's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/access-reviews/{review}/close",
            WriteOptions,
            options,
            path_values={"review": review},
        )
        return cast("types.AccessReview", await self._json(call))

    async def create_access_review(
        self,
        body: types.NewAccessReview,
        **options: Unpack[WriteOptions],
    ) -> types.AccessReview:
        """Starts an access review.

        It also requires `iam:users:read`, and `*` or a role that manages all roles and groups. Each direct grant
        that leads to the applications, the groups or administrative rights becomes an item. A review without
        items or with more than 50,000 is rejected, as is an application that admits everyone. A large review is
        still `listing` in the response. An account has at most 20 open reviews. Permission: `iam:groups:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/access-reviews", WriteOptions, options, json=body)
        return cast("types.AccessReview", await self._json(call))

    async def decide_access_review_items(
        self,
        review: str,
        body: types.AccessReviewDecisions,
        **options: Unpack[WriteOptions],
    ) -> types.AccessReviewOutcome:
        """Keeps or removes the grants of some items.

        Whoever may remove a grant decides about it, except its holder. All decisions apply together or not at
        all. A second decision, or one after the review has ended, is `already_decided`. A grant that a directory,
        an identity provider or a configuration would bring back is `removal_pending` until that source removes
        it.

        `review`: The access review's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/access-reviews/{review}/decisions",
            WriteOptions,
            options,
            path_values={"review": review},
            json=body,
        )
        return cast("types.AccessReviewOutcome", await self._json(call))

    async def export_access_review_items(
        self,
        review: str,
        *,
        format: Literal["csv"],
        state: Literal["open", "kept", "removed", "removal_pending", "not_reviewed"] | None = None,
        mine: bool | None = None,
        logins: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists the items of an access review, as CSV.

        With `iam:audit:read` these are all items, otherwise those that the caller reviews. For a closed review,
        the CSV file of all items, without `logins`, has the review's `sha256`.

        `review`: The access review's ID.

        `state`: Only items in this state.

        `mine`: `true`: only the items that the caller reviews.

        `logins`: With `format=csv`: `true` adds columns with the current logins. That file has another SHA-256.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-reviews/{review}/items",
            ReadOptions,
            options,
            path_values={"review": review},
            query={"format": format, "state": state, "mine": mine, "logins": logins},
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def get_access_review(self, review: str, **options: Unpack[ReadOptions]) -> types.AccessReview:
        """Shows an access review and its progress.

        Without `iam:audit:read` or the right to start reviews, it counts only the caller's items, and is 404 if
        there are none.

        `review`: The access review's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-reviews/{review}",
            ReadOptions,
            options,
            path_values={"review": review},
        )
        return cast("types.AccessReview", await self._json(call))

    async def list_access_review_items(
        self,
        review: str,
        *,
        state: Literal["open", "kept", "removed", "removal_pending", "not_reviewed"] | None = None,
        mine: bool | None = None,
        logins: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.AccessReviewItemPage:
        """Lists the items of an access review.

        With `iam:audit:read` these are all items, otherwise those that the caller reviews. For a closed review,
        the CSV file of all items, without `logins`, has the review's `sha256`.

        `review`: The access review's ID.

        `state`: Only items in this state.

        `mine`: `true`: only the items that the caller reviews.

        `logins`: With `format=csv`: `true` adds columns with the current logins. That file has another SHA-256.

        `limit`: The page size: 1 to 200, by default 50. Items are ordered by what they grant.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-reviews/{review}/items",
            ReadOptions,
            options,
            path_values={"review": review},
            query={"state": state, "mine": mine, "logins": logins, "limit": limit, "cursor": cursor},
        )
        return cast("types.AccessReviewItemPage", await self._json(call))

    def iter_access_review_items(
        self,
        review: str,
        *,
        state: Literal["open", "kept", "removed", "removal_pending", "not_reviewed"] | None = None,
        mine: bool | None = None,
        logins: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.AccessReviewItem]:
        """Yields the items of all pages of `list_access_review_items`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-reviews/{review}/items",
            ReadOptions,
            options,
            path_values={"review": review},
            query={"state": state, "mine": mine, "logins": logins, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_access_reviews(
        self,
        *,
        mine: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.AccessReviewPage:
        """Lists access reviews.

        The newest come first. Whoever holds `iam:audit:read` or may start reviews sees all. Others see the open
        reviews in which they have items.

        `mine`: `true`: only open reviews in which the caller has items, with the progress of these.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-reviews",
            ReadOptions,
            options,
            query={"mine": mine, "limit": limit, "cursor": cursor},
        )
        return cast("types.AccessReviewPage", await self._json(call))

    def iter_access_reviews(
        self,
        *,
        mine: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.AccessReview]:
        """Yields the items of all pages of `list_access_reviews`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/access-reviews",
            ReadOptions,
            options,
            query={"mine": mine, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def repeat_access_review(
        self,
        review: str,
        body: types.RepeatedAccessReview | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.AccessReview:
        """Starts an access review with the settings of an earlier one.

        It requires the same rights as starting one. Deleted applications and groups are left out. Permission:
        `iam:groups:write`.

        `review`: The access review's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/access-reviews/{review}/repeat",
            WriteOptions,
            options,
            path_values={"review": review},
            json=body,
        )
        return cast("types.AccessReview", await self._json(call))

    async def create_account(self, body: types.NewAccount, **options: Unpack[WriteOptions]) -> types.OpenedAccount:
        """Creates an account (tenant) with its root user.

        The root user may do everything in the account. No other root user can have the same email address.
        """
        call = Call("POST", "/v1/accounts", WriteOptions, options, json=body, authenticated=False)
        return cast("types.OpenedAccount", await self._json(call))

    async def get_account(self, **options: Unpack[ReadOptions]) -> types.Account:
        """Shows the account.

        Every signed-in user and service account of the account may call it.
        """
        call = Call("GET", "/v1/accounts/{account}", ReadOptions, options)
        return cast("types.Account", await self._json(call))

    async def get_signing_keys(self, **options: Unpack[ReadOptions]) -> types.GetSigningKeysResponse:
        """Shows the public keys for the account's tokens.

        A JSON Web Key Set (RFC 7517), for services that validate tokens offline. To see revocations, they also
        need the token's status list.
        """
        call = Call("GET", "/v1/accounts/{account}/jwks.json", ReadOptions, options, authenticated=False)
        return cast("types.GetSigningKeysResponse", await self._json(call))

    async def rotate_signing_key(
        self,
        body: types.KeyRotation | None = None,
        **options: Unpack[ConditionalOptions],
    ) -> types.RotateSigningKeyResponse:
        """Rotates the key that signs the account's tokens.

        The new key signs after a minute, so that services can get it first. Tokens with the old signature stay
        valid until they expire. If the old key has leaked, set `immediately`: the new key signs at once, and all
        access tokens with the old signature become invalid. Sessions continue: use the refresh token to get the
        next access token. Permission: `iam:signing-keys:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/signing-keys", ConditionalOptions, options, json=body)
        return cast("types.RotateSigningKeyResponse", await self._json(call))

    async def block_address(self, address: str, **options: Unpack[WriteOptions]) -> None:
        """Blocks passwords from an IP address for 7 days.

        Sign-ins with a password get 429, and count towards no lockout. Passkeys, SSO and open sessions keep
        working. An IPv6 address blocks its /64. You cannot block your own address. Permission: `*`.

        `address`: An IPv4 or IPv6 address.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/blocked-addresses/{address}",
            WriteOptions,
            options,
            path_values={"address": address},
        )
        await self._send(call)

    async def dismiss_alert(self, alert: str, **options: Unpack[WriteOptions]) -> None:
        """Dismisses an alert.

        An attack that continues raises a new alert 24 hours after this one. Permission: `iam:settings:write`.

        `alert`: The alert's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/alerts/{alert}",
            WriteOptions,
            options,
            path_values={"alert": alert},
        )
        await self._send(call)

    def follow_cluster_events(
        self,
        *,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        success: bool | None = None,
        about: str | None = None,
        address: str | None = None,
        after: str | None = None,
        until: int | None = None,
        trail: Literal["acts", "checks", "denials"] | None = None,
        format: Literal["conclave", "ocsf"] | None = None,
        describe: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncGenerator[Event, None]:
        """Streams the cluster's own audit log, as an operator.

        For events that belong to no account. Otherwise like the events of an account.

        `action`: An event type, such as `user.create`; a trailing `*` is a wildcard.

        `target`: The target, such as `user/<id>`; a trailing `*` is a wildcard.

        `by`: The actor: the ID, name or email address of a user or service account, or `me`, `anonymous`,
        `system` or `key-holder`.

        `success`: Only events that succeeded (`true`) or failed (`false`).

        `about`: An ID that appears anywhere in `target`, such as that of a user, a session or a key.

        `address`: The IP address that the request came from, or the IPv6 /64 of an alert.

        `after`: The `id` of the last event that you have, or the `sequence` of the last record: 0 begins with the
        oldest. By default, the feed begins with the next record.

        `until`: Ends the feed with the record of this `sequence`.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied
        sign-ins among those. Each log has its own IDs.

        `format`: With `ocsf`, each record arrives as an event named `ocsf`, with an OCSF event in `data`.

        `describe`: Adds `description`, `changes`, `actor` and `targets` to each record, with the names that you
        may read.
        """
        call = Call(
            "GET",
            "/v1/cluster/events",
            ReadOptions,
            options,
            query={
                "action": action,
                "target": target,
                "by": by,
                "success": success,
                "about": about,
                "address": address,
                "after": after,
                "until": until,
                "trail": trail,
                "format": format,
                "describe": describe,
            },
        )
        return self._events(call)

    def follow_events(
        self,
        *,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        success: bool | None = None,
        about: str | None = None,
        address: str | None = None,
        after: str | None = None,
        until: int | None = None,
        trail: Literal["acts", "checks", "denials"] | None = None,
        format: Literal["conclave", "ocsf"] | None = None,
        describe: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncGenerator[Event, None]:
        """Streams the audit log of changes and sign-ins.

        The response does not end: each new record arrives as a server-sent event (SSE), with the record as JSON
        in `data`. None is skipped or repeated. If the connection ends, reconnect to any node with the last `id`
        in the header `Last-Event-ID` (browsers do that) or in `after`. Other events have names. `reset`: the
        cluster was restored from a backup and does not know that ID; the feed continues after `newest`, so reload
        what you need. `gap`: the records between the sequence numbers `after` and `oldest` were deleted in the
        meantime. `end`: do not reconnect; `reason` says why. Every 15 s, an `id` without `data` serves as a
        keep-alive. Each caller can have 20 feeds on a node. The same URL upgrades to a WebSocket with the
        subprotocol `conclave.events`; browsers send their token as a second subprotocol, `bearer.TOKEN`. Each
        message is JSON with `id`, `event` (`message`, `heartbeat` or one of the names above) and `data`.
        Permission: `iam:audit:read`.

        `action`: An event type, such as `user.create`; a trailing `*` is a wildcard.

        `target`: The target, such as `user/<id>`; a trailing `*` is a wildcard.

        `by`: The actor: the ID, name or email address of a user or service account, or `me`, `anonymous`,
        `system` or `key-holder`.

        `success`: Only events that succeeded (`true`) or failed (`false`).

        `about`: An ID that appears anywhere in `target`, such as that of a user, a session or a key.

        `address`: The IP address that the request came from, or the IPv6 /64 of an alert.

        `after`: The `id` of the last event that you have, or the `sequence` of the last record: 0 begins with the
        oldest. By default, the feed begins with the next record.

        `until`: Ends the feed with the record of this `sequence`.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied
        sign-ins among those. Each log has its own IDs.

        `format`: With `ocsf`, each record arrives as an event named `ocsf`, with an OCSF event in `data`.

        `describe`: Adds `description`, `changes`, `actor` and `targets` to each record, with the names that you
        may read.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/events",
            ReadOptions,
            options,
            query={
                "action": action,
                "target": target,
                "by": by,
                "success": success,
                "about": about,
                "address": address,
                "after": after,
                "until": until,
                "trail": trail,
                "format": format,
                "describe": describe,
            },
        )
        return self._events(call)

    async def get_audit_head(
        self,
        *,
        trail: Literal["acts", "checks"] | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.AuditHead:
        """Shows the first and the last record of an audit log.

        Permission: `iam:audit:read`.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions.
        """
        call = Call("GET", "/v1/accounts/{account}/audit/head", ReadOptions, options, query={"trail": trail})
        return cast("types.AuditHead", await self._json(call))

    async def get_cluster_audit_head(
        self,
        *,
        account: str | None = None,
        trail: Literal["acts", "checks"] | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.AuditHead:
        """Shows the first and the last record of an audit log, to an operator.

        Keep the `hash` elsewhere to prove later that the log was not rewritten.

        `account`: The account ID. Default: the cluster's own audit log.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions.
        """
        call = Call("GET", "/v1/cluster/audit/head", ReadOptions, options, query={"account": account, "trail": trail})
        return cast("types.AuditHead", await self._json(call))

    async def get_statistics(
        self,
        *,
        period: Literal["day", "month", "year"] | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.Statistics:
        """Shows sign-in statistics.

        Computed from the audit log, as far back as the account retains it. The first computation for a long log
        can outlast a request: `counted_until` then says how far the node has got. Repeat the request for the
        rest. Permission: `iam:audit:read`.

        `period`: `day`: the last 24 hours, by hour. `month` (the default): the last 30 days, by day. `year`: the
        last 12 months, by month.
        """
        call = Call("GET", "/v1/accounts/{account}/statistics", ReadOptions, options, query={"period": period})
        return cast("types.Statistics", await self._json(call))

    async def list_alerts(self, **options: Unpack[ReadOptions]) -> types.AlertPage:
        """Lists the open alerts about failed sign-ins.

        The newest come first. There are at most 100 of each kind, in one page. Permission: `iam:audit:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/alerts", ReadOptions, options)
        return cast("types.AlertPage", await self._json(call))

    async def list_audit(
        self,
        *,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        user: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        describe: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.AuditRecordPage:
        """Reads an audit log.

        Each record contains the hash of the previous one, so a missing or changed record can be detected. A page
        scans a limited part of the log: with a filter, it can be short or empty and still have a `next`.
        Permission checks appear in the log about 0.2 s later. Of a session's token refreshes, the log has only
        the first of each day (UTC) and those from a new IP address or user agent (`session.refresh`). If records
        are lost on all nodes, a page ends before them, and the next page fails with status 410 and the code
        `records_lost`; `first` and `last` are the sequence numbers of the lost records. Continue with `after`. To
        poll for new records, send `resume` as `cursor`. Permission: `iam:audit:read`.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied
        sign-ins among those.

        `action`: An event type, such as `user.create`; a trailing `*` is a wildcard.

        `target`: The target, such as `user/<id>`; a trailing `*` is a wildcard.

        `by`: The actor: the ID, name or email address of a user or service account, or `me`, `anonymous`,
        `system` or `key-holder`. If a user and a service account have the same name, write `user/by-name/NAME` or
        `service-account/by-name/NAME`.

        `user`: A user who is the actor or is named in the target: an ID, a username or an email address. With the
        setting `keep_deleted_logins`, also those of a deleted user.

        `success`: Whether it succeeded, or for a permission check, whether it is allowed.

        `since`: Only records from this time on (RFC 3339).

        `until`: Only records before this time (RFC 3339).

        `order`: `asc` (the default): the oldest first. `desc`: the newest first.

        `about`: An ID that appears anywhere in `target`, such as that of a user, a session or a key.

        `address`: The IP address that the request came from, or the IPv6 /64 of an alert.

        `raw`: Adds `hashed` to each record: the bytes that its hash covers.

        `describe`: Adds `description`, `changes`, `actor` and `targets` to each record. The hash does not cover
        them.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` or `resume` from the previous page.

        `after`: Instead of a cursor: the sequence number of the last record that you have. It does not always
        detect a restore.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/audit",
            ReadOptions,
            options,
            query={
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "user": user,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "describe": describe,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return cast("types.AuditRecordPage", await self._json(call))

    def iter_audit(
        self,
        *,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        user: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        describe: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.AuditRecord]:
        """Yields the items of all pages of `list_audit`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/audit",
            ReadOptions,
            options,
            query={
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "user": user,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "describe": describe,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return self._items(call)

    async def list_blocked_addresses(self, **options: Unpack[ReadOptions]) -> types.BlockedAddressPage:
        """Lists the blocked IP addresses.

        There are at most 1,000, in one page. Permission: `iam:audit:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/blocked-addresses", ReadOptions, options)
        return cast("types.BlockedAddressPage", await self._json(call))

    async def list_cluster_audit(
        self,
        *,
        account: str | None = None,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.AuditRecordPage:
        """Reads an audit log, as an operator.

        The log of an account, or the cluster's own log, for events that belong to no account.

        `account`: The account ID. Default: the cluster's own audit log.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied
        sign-ins among those.

        `action`: An event type, such as `account.create`; a trailing `*` is a wildcard.

        `target`: The target; a trailing `*` is a wildcard.

        `by`: The actor, as in the account's own audit log.

        `success`: Whether it succeeded, or for a permission check, whether it is allowed.

        `since`: Only records from this time on (RFC 3339).

        `until`: Only records before this time (RFC 3339).

        `order`: `asc` (the default): the oldest first. `desc`: the newest first.

        `about`: An ID that appears anywhere in `target`, such as that of a user, a session or a key.

        `address`: The IP address that the request came from.

        `raw`: Adds `hashed` to each record: the bytes that its hash covers.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` or `resume` from the previous page.

        `after`: Instead of a cursor: the sequence number of the last record that you have. It does not always
        detect a restore.
        """
        call = Call(
            "GET",
            "/v1/cluster/audit",
            ReadOptions,
            options,
            query={
                "account": account,
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return cast("types.AuditRecordPage", await self._json(call))

    def iter_cluster_audit(
        self,
        *,
        account: str | None = None,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.AuditRecord]:
        """Yields the items of all pages of `list_cluster_audit`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/cluster/audit",
            ReadOptions,
            options,
            query={
                "account": account,
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return self._items(call)

    async def list_cluster_ocsf_events(
        self,
        *,
        account: str | None = None,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OcsfEventPage:
        """Reads an audit log as OCSF events, as an operator.

        The events of an account have IDs in place of names. `raw` has no effect.

        `account`: The account ID. Default: the cluster's own audit log.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied
        sign-ins among those.

        `action`: An event type, such as `account.create`; a trailing `*` is a wildcard.

        `target`: The target; a trailing `*` is a wildcard.

        `by`: The actor, as in the account's own audit log.

        `success`: Whether it succeeded, or for a permission check, whether it is allowed.

        `since`: Only records from this time on (RFC 3339).

        `until`: Only records before this time (RFC 3339).

        `order`: `asc` (the default): the oldest first. `desc`: the newest first.

        `about`: An ID that appears anywhere in `target`, such as that of a user, a session or a key.

        `address`: The IP address that the request came from.

        `raw`: Adds `hashed` to each record: the bytes that its hash covers.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` or `resume` from the previous page.

        `after`: Instead of a cursor: the sequence number of the last record that you have. It does not always
        detect a restore.
        """
        call = Call(
            "GET",
            "/v1/cluster/audit/ocsf",
            ReadOptions,
            options,
            query={
                "account": account,
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return cast("types.OcsfEventPage", await self._json(call))

    def iter_cluster_ocsf_events(
        self,
        *,
        account: str | None = None,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.OcsfEvent]:
        """Yields the items of all pages of `list_cluster_ocsf_events`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/cluster/audit/ocsf",
            ReadOptions,
            options,
            query={
                "account": account,
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return self._items(call)

    async def list_ocsf_events(
        self,
        *,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        user: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        describe: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OcsfEventPage:
        """Reads an audit log as OCSF events.

        For a SIEM. The events have the names that you may read. To poll for new events, send `resume` as
        `cursor`. After a restore, or if records have expired, a page has only the event `reset` or `gap`. `raw`
        and `describe` have no effect. Permission: `iam:audit:read`.

        `trail`: `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied
        sign-ins among those.

        `action`: An event type, such as `user.create`; a trailing `*` is a wildcard.

        `target`: The target, such as `user/<id>`; a trailing `*` is a wildcard.

        `by`: The actor: the ID, name or email address of a user or service account, or `me`, `anonymous`,
        `system` or `key-holder`. If a user and a service account have the same name, write `user/by-name/NAME` or
        `service-account/by-name/NAME`.

        `user`: A user who is the actor or is named in the target: an ID, a username or an email address. With the
        setting `keep_deleted_logins`, also those of a deleted user.

        `success`: Whether it succeeded, or for a permission check, whether it is allowed.

        `since`: Only records from this time on (RFC 3339).

        `until`: Only records before this time (RFC 3339).

        `order`: `asc` (the default): the oldest first. `desc`: the newest first.

        `about`: An ID that appears anywhere in `target`, such as that of a user, a session or a key.

        `address`: The IP address that the request came from, or the IPv6 /64 of an alert.

        `raw`: Adds `hashed` to each record: the bytes that its hash covers.

        `describe`: Adds `description`, `changes`, `actor` and `targets` to each record. The hash does not cover
        them.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` or `resume` from the previous page.

        `after`: Instead of a cursor: the sequence number of the last record that you have. It does not always
        detect a restore.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/audit/ocsf",
            ReadOptions,
            options,
            query={
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "user": user,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "describe": describe,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return cast("types.OcsfEventPage", await self._json(call))

    def iter_ocsf_events(
        self,
        *,
        trail: Literal["acts", "checks", "denials"] | None = None,
        action: str | None = None,
        target: str | None = None,
        by: str | None = None,
        user: str | None = None,
        success: bool | None = None,
        since: str | None = None,
        until: str | None = None,
        order: Literal["asc", "desc"] | None = None,
        about: str | None = None,
        address: str | None = None,
        raw: bool | None = None,
        describe: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        after: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.OcsfEvent]:
        """Yields the items of all pages of `list_ocsf_events`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/audit/ocsf",
            ReadOptions,
            options,
            query={
                "trail": trail,
                "action": action,
                "target": target,
                "by": by,
                "user": user,
                "success": success,
                "since": since,
                "until": until,
                "order": order,
                "about": about,
                "address": address,
                "raw": raw,
                "describe": describe,
                "limit": limit,
                "cursor": cursor,
                "after": after,
            },
        )
        return self._items(call)

    async def unblock_address(self, address: str, **options: Unpack[WriteOptions]) -> None:
        """Unblocks an IP address.

        It succeeds also if the address is not blocked. Permission: `*`.

        `address`: An IPv4 or IPv6 address.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/blocked-addresses/{address}",
            WriteOptions,
            options,
            path_values={"address": address},
        )
        await self._send(call)

    async def evaluate(self, body: types.Evaluation, **options: Unpack[ReadOptions]) -> types.EvaluationDecision:
        """Decides whether a subject may perform an action on a resource.

        A denial has the status 200, also for an unknown subject, an invalid token or an invalid name. Permission:
        `iam:checks:read`, except for requests about yourself.
        """
        call = Call("POST", "/access/v1/evaluation", ReadOptions, options, json=body)
        return cast("types.EvaluationDecision", await self._json(call))

    async def evaluate_many(
        self,
        body: types.EvaluationBatch,
        **options: Unpack[ReadOptions],
    ) -> types.EvaluationDecisions:
        """Makes up to 200 decisions at once.

        All decisions see one revision. Permission: `iam:checks:read`, except for requests about yourself.
        """
        call = Call("POST", "/access/v1/evaluations", ReadOptions, options, json=body)
        return cast("types.EvaluationDecisions", await self._json(call))

    async def search_actions(
        self,
        body: types.ActionSearch,
        **options: Unpack[ReadOptions],
    ) -> types.ActionSearchResults:
        """Lists the actions that a subject may perform on a resource.

        It finds the permissions `TYPE:ACTION` that some role names. Permission: `iam:checks:read`.
        """
        call = Call("POST", "/access/v1/search/action", ReadOptions, options, json=body)
        return cast("types.ActionSearchResults", await self._json(call))

    def iter_search_actions(
        self,
        body: types.ActionSearch,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.ActionSearchResult]:
        """Yields the results of all pages of `search_actions`. `page.limit` is the page size."""
        call = Call("POST", "/access/v1/search/action", ReadOptions, options, json=body)
        return self._results(call)

    async def search_resources(
        self,
        body: types.ResourceSearch,
        **options: Unpack[ReadOptions],
    ) -> types.SearchResults:
        """Lists the resources on which a subject may perform an action.

        It finds resources that are registered, are a parent, or have a binding. Permission: `iam:checks:read`.
        """
        call = Call("POST", "/access/v1/search/resource", ReadOptions, options, json=body)
        return cast("types.SearchResults", await self._json(call))

    def iter_search_resources(
        self,
        body: types.ResourceSearch,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.SearchResult]:
        """Yields the results of all pages of `search_resources`. `page.limit` is the page size."""
        call = Call("POST", "/access/v1/search/resource", ReadOptions, options, json=body)
        return self._results(call)

    async def search_subjects(self, body: types.SubjectSearch, **options: Unpack[ReadOptions]) -> types.SearchResults:
        """Lists the subjects that may perform an action on a resource.

        The root user is listed too, unless a condition excludes it. Permission: `iam:checks:read`.
        """
        call = Call("POST", "/access/v1/search/subject", ReadOptions, options, json=body)
        return cast("types.SearchResults", await self._json(call))

    def iter_search_subjects(
        self,
        body: types.SubjectSearch,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.SearchResult]:
        """Yields the results of all pages of `search_subjects`. `page.limit` is the page size."""
        call = Call("POST", "/access/v1/search/subject", ReadOptions, options, json=body)
        return self._results(call)

    async def create_binding(self, body: types.NewBinding, **options: Unpack[WriteOptions]) -> types.Binding:
        """Binds a role to a user, service account or group.

        If the binding exists, the status is 200, and it gets the `expires_at` of this request. Permission:
        `iam:roles:assign`.
        """
        call = Call("POST", "/v1/accounts/{account}/bindings", WriteOptions, options, json=body)
        return cast("types.Binding", await self._json(call))

    async def delete_binding(self, binding: str, **options: Unpack[WriteOptions]) -> None:
        """Deletes a role binding.

        The change is in effect on every node before the response. Permission: `iam:roles:assign`.

        `binding`: The binding's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/bindings/{binding}",
            WriteOptions,
            options,
            path_values={"binding": binding},
        )
        await self._send(call)

    async def list_bindings(
        self,
        *,
        principal: str | None = None,
        role: str | None = None,
        on: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.BindingPage:
        """Lists role bindings.

        Roles that are assigned to users and service accounts are listed as bindings on `*`. Without the
        permission, a manager of named roles must pass one of them as `role`. Permission: `iam:roles:read`.

        `principal`: Only the bindings of `users/{user}`, `service-accounts/{service}` or `groups/{group}`,
        without those of its groups.

        `role`: Only the bindings of this role.

        `on`: Only the bindings with exactly this `on`.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/bindings",
            ReadOptions,
            options,
            query={"principal": principal, "role": role, "on": on, "limit": limit, "cursor": cursor},
        )
        return cast("types.BindingPage", await self._json(call))

    def iter_bindings(
        self,
        *,
        principal: str | None = None,
        role: str | None = None,
        on: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Binding]:
        """Yields the items of all pages of `list_bindings`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/bindings",
            ReadOptions,
            options,
            query={"principal": principal, "role": role, "on": on, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def check(
        self,
        *,
        user: str | None = None,
        service_account: str | None = None,
        permission: str,
        **options: Unpack[ReadOptions],
    ) -> types.Verdict:
        """Checks whether a user or service account has a permission.

        By default, the check is about the caller. Permission: `iam:checks:read`, except for requests about
        yourself.

        `user`: A user's ID, name or email address.

        `service_account`: A service account's ID or name.

        `permission`: The permission, such as `orders:read`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/check",
            ReadOptions,
            options,
            query={"user": user, "service_account": service_account, "permission": permission},
        )
        return cast("types.Verdict", await self._json(call))

    async def check_in_body(self, body: types.Check, **options: Unpack[ReadOptions]) -> types.Verdict:
        """Checks a permission, optionally on a resource.

        Also for names that should not appear in the logs of proxies. Permission: `iam:checks:read`, except for
        requests about yourself.
        """
        call = Call("POST", "/v1/accounts/{account}/check", ReadOptions, options, json=body)
        return cast("types.Verdict", await self._json(call))

    async def check_many(self, body: types.CheckBatch, **options: Unpack[ReadOptions]) -> types.Verdicts:
        """Runs up to 200 permission checks at once.

        Permission: `iam:checks:read`, except for requests about yourself.
        """
        call = Call("POST", "/v1/accounts/{account}/check/batch", ReadOptions, options, json=body)
        return cast("types.Verdicts", await self._json(call))

    async def explain(self, body: types.Evaluation, **options: Unpack[ReadOptions]) -> types.Explanation:
        """Explains why a subject may or may not perform an action on a resource.

        The body is that of an AuthZEN evaluation, and the decision is the same. It also requires
        `iam:roles:read`. Permission: `iam:checks:read`.
        """
        call = Call("POST", "/v1/accounts/{account}/explain", ReadOptions, options, json=body)
        return cast("types.Explanation", await self._json(call))

    async def who_can(self, *, permission: str, **options: Unpack[ReadOptions]) -> types.Holders:
        """Lists who has a permission, and by which role.

        At most 1000 entries. Roles on resources, and the root user, who needs no role, are not listed. Conditions
        count as in a check without a resource. Permission: `iam:checks:read`.

        `permission`: The permission, such as `orders:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/who-can", ReadOptions, options, query={"permission": permission})
        return cast("types.Holders", await self._json(call))

    async def activate_client_saml_key(self, client: str, key: str, **options: Unpack[WriteOptions]) -> types.SamlKey:
        """Signs with this SAML key from now on.

        Give its certificate to the application first, or sign-ins there fail. Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `key`: The SAML key's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/saml/keys/{key}/activate",
            WriteOptions,
            options,
            path_values={"client": client, "key": key},
        )
        return cast("types.SamlKey", await self._json(call))

    async def create_client(self, body: types.NewClient, **options: Unpack[WriteOptions]) -> types.NewClientWithSecret:
        """Creates a client: an application that signs its users in with OIDC.

        Configure the application's OpenID Connect library with the issuer, client ID and secret. The secret is
        shown only in this response. Browser, mobile and command-line applications are `public` and have no
        secret. Nor does a client that is created with `federated_credentials`. Permission: `iam:clients:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/clients", WriteOptions, options, json=body)
        return cast("types.NewClientWithSecret", await self._json(call))

    async def create_client_saml_key(self, client: str, **options: Unpack[WriteOptions]) -> types.SamlKey:
        """Creates another SAML key for a client.

        It is published in the metadata at once, and signs only when it is activated. A client has at most 3 keys.
        Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/saml/keys",
            WriteOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.SamlKey", await self._json(call))

    async def create_client_secret(
        self,
        client: str,
        body: types.ClientSecretRequest | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.NewClientSecret:
        """Creates another client secret.

        Existing secrets stay valid until they expire or are revoked. Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/secrets",
            WriteOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.NewClientSecret", await self._json(call))

    async def create_federated_credential(
        self,
        client: str,
        body: types.NewFederatedCredential,
        **options: Unpack[WriteOptions],
    ) -> types.FederatedCredential:
        """Lets a client authenticate with the tokens of a platform.

        A CI job or a pod then sends its platform's token as `client_assertion`, in place of a secret. It requires
        the same as creating a secret. A confidential client has at most 20. Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/federated-credentials",
            WriteOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.FederatedCredential", await self._json(call))

    async def delete_client(self, client: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a client, its secrets and its sessions.

        If an access policy lists it or guards its proxy, this also requires the right to change policies, and
        recent MFA. Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/clients/{client}",
            ConditionalOptions,
            options,
            path_values={"client": client},
        )
        await self._send(call)

    async def delete_client_saml_key(self, client: str, key: str, **options: Unpack[WriteOptions]) -> None:
        """Deletes a SAML key that is not active.

        Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `key`: The SAML key's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/clients/{client}/saml/keys/{key}",
            WriteOptions,
            options,
            path_values={"client": client, "key": key},
        )
        await self._send(call)

    async def delete_federated_credential(self, client: str, credential: str, **options: Unpack[WriteOptions]) -> None:
        """Deletes a federated credential.

        The client-credentials sessions that it has opened end on every node before the response. Permission:
        `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `credential`: The federated credential's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/clients/{client}/federated-credentials/{credential}",
            WriteOptions,
            options,
            path_values={"client": client, "credential": credential},
        )
        await self._send(call)

    async def get_client(self, client: str, **options: Unpack[ReadOptions]) -> types.Client:
        """Shows a client.

        Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}",
            ReadOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.Client", await self._json(call))

    async def get_client_access(
        self,
        client: str,
        *,
        user: str | None = None,
        service_account: str | None = None,
        address: str | None = None,
        assurance: str | None = None,
        age_s: int | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ClientAccessDecision:
        """Tests whether a user may use an application.

        With only `user`, it applies the client's own access rule. With any other parameter, it tests a whole
        sign-in: the rules and access policies of the client and its default APIs. That also requires
        `iam:settings:read`, and the permission to read the user or service account. Permission:
        `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `user`: A user's ID, username or email address. Default: `me`.

        `service_account`: A service account's ID or name, instead of `user`.

        `address`: The IP address of the sign-in, or `unknown` (the default), which is outside every network.

        `assurance`: Its authentication: `aal1` (the default), `aal2` for MFA, or `phr` for a passkey.

        `age_s`: The seconds since that authentication. Default: 0.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/access",
            ReadOptions,
            options,
            path_values={"client": client},
            query={
                "user": user,
                "service_account": service_account,
                "address": address,
                "assurance": assurance,
                "age_s": age_s,
            },
        )
        return cast("types.ClientAccessDecision", await self._json(call))

    async def get_openid_settings(self, **options: Unpack[ReadOptions]) -> types.OpenIdSettings:
        """Shows the OIDC settings: dynamic client registration and branding.

        Permission: `iam:clients:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/openid", ReadOptions, options)
        return cast("types.OpenIdSettings", await self._json(call))

    async def get_saml_endpoints(self, client: str, **options: Unpack[ReadOptions]) -> types.SamlEndpoints:
        """Shows the values to enter in a SAML application.

        Each application has its own entity ID, URLs and keys. A client without `saml` gets 404. Permission:
        `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/saml",
            ReadOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.SamlEndpoints", await self._json(call))

    async def list_client_saml_keys(self, client: str, **options: Unpack[ReadOptions]) -> types.SamlKeyPage:
        """Lists the SAML keys of a client.

        The active key comes first. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/saml/keys",
            ReadOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.SamlKeyPage", await self._json(call))

    async def list_client_secrets(self, client: str, **options: Unpack[ReadOptions]) -> types.ClientSecretPage:
        """Lists the secrets of a client.

        It does not show the secrets themselves. The first one was created with the client. Permission:
        `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/secrets",
            ReadOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.ClientSecretPage", await self._json(call))

    async def list_clients(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ClientPage:
        """Lists the clients.

        Permission: `iam:clients:read`.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.ClientPage", await self._json(call))

    def iter_clients(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Client]:
        """Yields the items of all pages of `list_clients`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_federated_credentials(
        self,
        client: str,
        **options: Unpack[ReadOptions],
    ) -> types.FederatedCredentialPage:
        """Lists the federated credentials of a client.

        The oldest comes first. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/federated-credentials",
            ReadOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.FederatedCredentialPage", await self._json(call))

    async def list_user_applications(self, user: str, **options: Unpack[ReadOptions]) -> types.UserApplicationPage:
        """Lists the applications in a user's launcher.

        The enabled clients that admit the user, are not hidden, and have a `home_page`, a SAML start URL or a
        forward auth origin. They are ordered by name. Permission: `iam:clients:read`, except for requests about
        yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/applications",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.UserApplicationPage", await self._json(call))

    async def list_user_consents(self, user: str, **options: Unpack[ReadOptions]) -> types.ConsentPage:
        """Lists a user's consents.

        The clients that the user has consented to, and those that need no consent and that the user is signed in
        to. Permission: `iam:clients:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/consents",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.ConsentPage", await self._json(call))

    async def preview_saml_assertion(
        self,
        client: str,
        *,
        user: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.SamlPreview:
        """Shows what a SAML application would be told about a user.

        It also requires `iam:users:read`. The values are those after a sign-in with a password, whether or not
        the client's access rule admits the user. Nothing is signed. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `user`: A user's ID, username or email address. Default: `me`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/saml/preview",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"user": user},
        )
        return cast("types.SamlPreview", await self._json(call))

    async def preview_tokens(
        self,
        client: str,
        body: types.TokenPreviewRequest,
        **options: Unpack[ReadOptions],
    ) -> types.TokenPreview:
        """Shows the claims that a client would get for a user.

        It also requires `iam:users:read`. The claims are those after a sign-in with a password, whether or not
        the client's access rule admits the user. No token is issued. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/preview",
            ReadOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.TokenPreview", await self._json(call))

    async def revoke_client_secret(self, client: str, key: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Revokes a secret of a client.

        Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `key`: The secret's ID (`secret_id`).
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/clients/{client}/secrets/{key}",
            WriteOptions,
            options,
            path_values={"client": client, "key": key},
        )
        return cast("types.Changed", await self._json(call))

    async def rotate_openid_keys(
        self,
        body: types.OpenIdKeyRotation,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Rotates the keys that sign OIDC tokens.

        New keys are published ten minutes before they sign, so applications are not affected. After a leak,
        `immediately` invalidates the old keys and all access tokens at once; applications then refresh their
        tokens. Permission: `iam:signing-keys:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/openid/rotate-keys", WriteOptions, options, json=body)
        return cast("types.Changed", await self._json(call))

    async def test_federated_credentials(
        self,
        client: str,
        body: types.FederatedTokenTestRequest,
        **options: Unpack[ReadOptions],
    ) -> types.FederatedTokenTest:
        """Shows which federated credentials accept a token, or which rule fails.

        It opens no session, and does not use up a single-use token. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/federated-credentials/test",
            ReadOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.FederatedTokenTest", await self._json(call))

    async def update_client(
        self,
        client: str,
        body: types.ClientPatch,
        **options: Unpack[ConditionalOptions],
    ) -> types.Client:
        """Changes a client.

        Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/clients/{client}",
            ConditionalOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.Client", await self._json(call))

    async def update_openid_settings(
        self,
        body: types.OpenIdSettingsChanges,
        **options: Unpack[ConditionalOptions],
    ) -> types.OpenIdSettings:
        """Changes the OIDC settings: dynamic client registration and branding.

        `mcp` is for AI agents and editors that connect to MCP servers. Permission: `iam:settings:write`.
        """
        call = Call("PATCH", "/v1/accounts/{account}/openid", ConditionalOptions, options, json=body)
        return cast("types.OpenIdSettings", await self._json(call))

    async def withdraw_user_consent(self, user: str, client: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Revokes a user's consent for a client, and ends the user's sessions with it.

        If the client requires consent, the user is asked again at the next sign-in. Permission:
        `iam:clients:write`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/consents/{client}",
            WriteOptions,
            options,
            path_values={"user": user, "client": client},
        )
        return cast("types.Changed", await self._json(call))

    async def add_realm_issuer(
        self,
        account: str,
        body: types.NewRealmIssuer,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Gives an account the issuer of a Keycloak realm.

        The account keeps its own issuer. It can have one realm issuer, whose path is unique in the cluster.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "PUT",
            "/v1/cluster/openid/realms/{account}",
            WriteOptions,
            options,
            path_values={"account": account},
            json=body,
        )
        return cast("types.Changed", await self._json(call))

    async def close_account(self, account: str, **options: Unpack[WriteOptions]) -> types.ListedAccount:
        """Closes an account.

        As if its root user had closed it, but also while it provisions users. It can be reopened for 30 days.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/close",
            WriteOptions,
            options,
            path_values={"account": account},
        )
        return cast("types.ListedAccount", await self._json(call))

    async def close_token_accounts(self, token: str, **options: Unpack[WriteOptions]) -> types.ChangedAccounts:
        """Closes the accounts that a tenant creation token has created.

        Also for a revoked token. One request changes at most 200 accounts: repeat it until `remaining` is 0.

        `token`: The token's ID, not the token itself.
        """
        call = Call(
            "POST",
            "/v1/cluster/tenant-tokens/{token}/accounts/close",
            WriteOptions,
            options,
            path_values={"token": token},
        )
        return cast("types.ChangedAccounts", await self._json(call))

    async def confirm_key_copy(self, body: types.KeyCopy, **options: Unpack[WriteOptions]) -> None:
        """Records that keys have a copy away from the nodes.

        This does not check the copy: `conclave keys confirm` does, and then sends this request. The nodes need
        not have loaded the keys yet.
        """
        call = Call("POST", "/v1/cluster/keys/confirm", WriteOptions, options, json=body)
        await self._send(call)

    async def create_account_as_operator(
        self,
        body: types.OperatorNewAccount,
        **options: Unpack[WriteOptions],
    ) -> types.OpenedAccount:
        """Creates an account with its root user.

        Also accepts a tenant creation token, up to its quota. Works while tenant creation is closed, and has no
        rate limit.
        """
        call = Call("POST", "/v1/cluster/accounts", WriteOptions, options, json=body)
        return cast("types.OpenedAccount", await self._json(call))

    async def create_admin(self, body: types.NewAdmin, **options: Unpack[WriteOptions]) -> types.Admin:
        """Creates an administrator of the account `default`.

        This user has the role `admin`. There can be several.
        """
        call = Call("POST", "/v1/cluster/admins", WriteOptions, options, json=body)
        return cast("types.Admin", await self._json(call))

    async def create_join_token(self, body: types.NewJoinToken, **options: Unpack[WriteOptions]) -> types.CreatedToken:
        """Creates a join token.

        With it, one machine can join the cluster, once, until it expires. Treat it like a password.
        """
        call = Call("POST", "/v1/cluster/join-tokens", WriteOptions, options, json=body)
        return cast("types.CreatedToken", await self._json(call))

    async def create_root_password_link(self, account: str, **options: Unpack[WriteOptions]) -> types.PasswordLink:
        """Creates a password reset link for an account's root user.

        For a root user who cannot receive email. Pass the link to nobody else: it works once, for 30 minutes.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/password-link",
            WriteOptions,
            options,
            path_values={"account": account},
        )
        return cast("types.PasswordLink", await self._json(call))

    async def create_tenant_token(
        self,
        body: types.NewTenantToken,
        **options: Unpack[WriteOptions],
    ) -> types.CreatedTenantToken:
        """Creates a tenant creation token.

        It is valid only for `POST /v1/cluster/accounts`. Treat it like a password.
        """
        call = Call("POST", "/v1/cluster/tenant-tokens", WriteOptions, options, json=body)
        return cast("types.CreatedTenantToken", await self._json(call))

    async def demote_member(self, node: str, **options: Unpack[CallOptions]) -> types.ChangedMembership:
        """Demotes a voter to a learner.

        It still replicates all data and serves requests, but does not count toward the quorum.

        `node`: The node ID, from 1.
        """
        call = Call(
            "POST",
            "/v1/cluster/members/{node}/demote",
            CallOptions,
            options,
            path_values={"node": node},
            repeatable=False,
        )
        return cast("types.ChangedMembership", await self._json(call))

    async def get_backup_status(self, **options: Unpack[CallOptions]) -> types.BackupStatus:
        """Shows the status of the continuous backup.

        Shows what the leader last reported, and the last restore check, without reading the target. Works without
        a leader too.
        """
        call = Call("GET", "/v1/cluster/backup-target", CallOptions, options)
        return cast("types.BackupStatus", await self._json(call))

    async def get_cluster_mail(self, **options: Unpack[CallOptions]) -> types.ClusterMail:
        """Shows the SMTP server and the delivery status.

        Also works without a leader.
        """
        call = Call("GET", "/v1/cluster/mail", CallOptions, options)
        return cast("types.ClusterMail", await self._json(call))

    async def get_read_lease(self, **options: Unpack[ReadOptions]) -> types.ReadLease:
        """Shows the length and the holders of read leases.

        A node with a read lease checks permissions and tokens without a round trip to the leader.
        """
        call = Call("GET", "/v1/cluster/read-lease", ReadOptions, options)
        return cast("types.ReadLease", await self._json(call))

    async def get_sign_up(self, **options: Unpack[ReadOptions]) -> types.SignUp:
        """Shows whether anybody can create accounts.

        Tenant creation is open until the setup for an organization, or an operator, closes it.
        """
        call = Call("GET", "/v1/cluster/sign-up", ReadOptions, options)
        return cast("types.SignUp", await self._json(call))

    async def key_status(self, **options: Unpack[CallOptions]) -> types.Keys:
        """Shows what each key encrypts on this node.

        Only the names of the keys are shown.
        """
        call = Call("GET", "/v1/cluster/keys", CallOptions, options)
        return cast("types.Keys", await self._json(call))

    async def list_accounts(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ListedAccountPage:
        """Lists all accounts, including closed ones.

        The list is paginated. A closed account can be reopened for 30 days.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call("GET", "/v1/cluster/accounts", ReadOptions, options, query={"limit": limit, "cursor": cursor})
        return cast("types.ListedAccountPage", await self._json(call))

    def iter_accounts(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.ListedAccount]:
        """Yields the items of all pages of `list_accounts`. `limit` is the page size."""
        call = Call("GET", "/v1/cluster/accounts", ReadOptions, options, query={"limit": limit, "cursor": cursor})
        return self._items(call)

    async def list_certificates(self, **options: Unpack[ReadOptions]) -> types.Certificates:
        """Lists the nodes' certificates.

        Expired ones are listed for some time.
        """
        call = Call("GET", "/v1/cluster/certificates", ReadOptions, options)
        return cast("types.Certificates", await self._json(call))

    async def list_join_tokens(self, **options: Unpack[ReadOptions]) -> types.JoinTokens:
        """Lists the join tokens.

        Including used and expired ones. The tokens themselves cannot be shown again.
        """
        call = Call("GET", "/v1/cluster/join-tokens", ReadOptions, options)
        return cast("types.JoinTokens", await self._json(call))

    async def list_members(self, **options: Unpack[CallOptions]) -> types.Cluster:
        """Shows the members of the cluster.

        Works without a leader too. If a member does not respond within two seconds, some fields are missing.
        """
        call = Call("GET", "/v1/cluster/members", CallOptions, options)
        return cast("types.Cluster", await self._json(call))

    async def list_operators(self, **options: Unpack[ReadOptions]) -> types.Operators:
        """Lists the operators: users who may view the cluster in the console.

        Each has the rights `read` or `operate`.
        """
        call = Call("GET", "/v1/cluster/operators", ReadOptions, options)
        return cast("types.Operators", await self._json(call))

    async def list_realm_issuers(self, **options: Unpack[CallOptions]) -> types.RealmIssuers:
        """Lists the issuers that accounts have taken over from Keycloak realms.

        Each item has the issuer's URL and the ID of its account.
        """
        call = Call("GET", "/v1/cluster/openid/realms", CallOptions, options)
        return cast("types.RealmIssuers", await self._json(call))

    async def list_reports(self, **options: Unpack[CallOptions]) -> types.Reports:
        """Shows a diagnostic report of each node.

        Works without a leader too. Members that do not respond within two seconds have none.
        """
        call = Call("GET", "/v1/cluster/reports", CallOptions, options)
        return cast("types.Reports", await self._json(call))

    async def list_tenant_tokens(self, **options: Unpack[ReadOptions]) -> types.TenantTokens:
        """Lists the tenant creation tokens.

        Including expired ones. The tokens themselves cannot be shown again.
        """
        call = Call("GET", "/v1/cluster/tenant-tokens", ReadOptions, options)
        return cast("types.TenantTokens", await self._json(call))

    async def offer_setup(self, **options: Unpack[CallOptions]) -> types.SetupOffer:
        """Creates a setup link.

        It works once, within 30 minutes, and replaces earlier links.
        """
        call = Call("POST", "/v1/cluster/setup", CallOptions, options, repeatable=False)
        return cast("types.SetupOffer", await self._json(call))

    async def promote_member(self, node: str, **options: Unpack[CallOptions]) -> types.ChangedMembership:
        """Promotes a learner to a voter.

        Its data must be up to date.

        `node`: The node ID, from 1.
        """
        call = Call(
            "POST",
            "/v1/cluster/members/{node}/promote",
            CallOptions,
            options,
            path_values={"node": node},
            repeatable=False,
        )
        return cast("types.ChangedMembership", await self._json(call))

    async def reload_keys(self, **options: Unpack[CallOptions]) -> types.ReloadedKeys:
        """Reloads the key file, and encrypts everything with its first key.

        Repeat this until `outdated` is 0. If the new keys cannot decrypt everything, this fails and changes
        nothing.
        """
        call = Call("POST", "/v1/cluster/keys/reload", CallOptions, options, repeatable=False)
        return cast("types.ReloadedKeys", await self._json(call))

    async def remove_mail_server(self, **options: Unpack[CallOptions]) -> types.Changed:
        """Removes the SMTP server, which disables email.

        Until one is configured again, administrators pass invitation and reset links on themselves.
        """
        call = Call("DELETE", "/v1/cluster/mail", CallOptions, options, repeatable=False)
        return cast("types.Changed", await self._json(call))

    async def remove_member(self, node: str, **options: Unpack[CallOptions]) -> types.ChangedMembership:
        """Removes a node from the cluster.

        Its ID is never reused. This is rejected if the cluster would lose its quorum.

        `node`: The node ID, from 1.
        """
        call = Call(
            "DELETE",
            "/v1/cluster/members/{node}",
            CallOptions,
            options,
            path_values={"node": node},
            repeatable=False,
        )
        return cast("types.ChangedMembership", await self._json(call))

    async def remove_operator(self, user: str, **options: Unpack[WriteOptions]) -> None:
        """Revokes a user's operator rights.

        The user is not deleted, and keeps their roles.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call("DELETE", "/v1/cluster/operators/{user}", WriteOptions, options, path_values={"user": user})
        await self._send(call)

    async def remove_realm_issuer(self, account: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Removes the realm issuer of an account.

        Access tokens and ID tokens that name it are no longer accepted.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "DELETE",
            "/v1/cluster/openid/realms/{account}",
            WriteOptions,
            options,
            path_values={"account": account},
        )
        return cast("types.Changed", await self._json(call))

    async def reopen_account(
        self,
        account: str,
        body: types.Reopening,
        **options: Unpack[WriteOptions],
    ) -> types.Reopened:
        """Reopens a closed account.

        Possible for 30 days. Users, roles, API keys and settings are as before; all users must sign in again. The
        root user has the old password and email address, unless the body has new ones. If another root user has
        the address now, a new one is needed.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/reopen",
            WriteOptions,
            options,
            path_values={"account": account},
            json=body,
        )
        return cast("types.Reopened", await self._json(call))

    async def replace_member(
        self,
        node: str,
        body: types.Replacement,
        **options: Unpack[CallOptions],
    ) -> types.ChangedMembership:
        """Replaces a voter with another member.

        Promotes the other member, then removes the node.

        `node`: The node ID, from 1.
        """
        call = Call(
            "POST",
            "/v1/cluster/members/{node}/replace",
            CallOptions,
            options,
            path_values={"node": node},
            json=body,
            repeatable=False,
        )
        return cast("types.ChangedMembership", await self._json(call))

    async def reset_root_factors(self, account: str, **options: Unpack[WriteOptions]) -> None:
        """Resets the MFA of an account's root user.

        For a root user who has lost all factors and recovery codes. All their sessions end.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/reset-factors",
            WriteOptions,
            options,
            path_values={"account": account},
        )
        await self._send(call)

    async def restore_account(
        self,
        account: str,
        body: Upload,
        *,
        dry_run: bool | None = None,
        keep_disabled: bool | None = None,
        keep_api_keys: bool | None = None,
        providers: str | None = None,
        **options: Unpack[CallOptions],
    ) -> types.RestoredAccount:
        """Restores an account from a backup.

        The body is a backup of the account or of the whole cluster. It is verified first; then all data of the
        account is replaced at once. Keys and sessions that were revoked after the backup stay revoked. Signing
        keys and the audit log do not change. Users and service accounts that were disabled since are enabled
        again: `changes` lists them, and `dry_run` shows that beforehand.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.

        `dry_run`: Only reports what the restore would do.

        `keep_disabled`: Users and service accounts that are disabled or deleted now are disabled afterwards.

        `keep_api_keys`: If the account is new to the cluster, keeps its API keys, client secrets, federated
        credentials and app passwords, including those that were revoked after the backup.

        `providers`: The IDs of deleted identity providers to restore with their identities, separated by commas.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/restore",
            CallOptions,
            options,
            path_values={"account": account},
            query={
                "dry_run": dry_run,
                "keep_disabled": keep_disabled,
                "keep_api_keys": keep_api_keys,
                "providers": providers,
            },
            upload=body,
            repeatable=False,
            is_transfer=True,
        )
        return cast("types.RestoredAccount", await self._json(call))

    async def resume_account(self, account: str, **options: Unpack[WriteOptions]) -> types.ListedAccount:
        """Resumes a suspended account.

        API keys work again. Users must sign in again.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/resume",
            WriteOptions,
            options,
            path_values={"account": account},
        )
        return cast("types.ListedAccount", await self._json(call))

    async def resume_token_accounts(self, token: str, **options: Unpack[WriteOptions]) -> types.ChangedAccounts:
        """Resumes the accounts that a tenant creation token has created.

        Also for a revoked token. One request changes at most 200 accounts: repeat it until `remaining` is 0.

        `token`: The token's ID, not the token itself.
        """
        call = Call(
            "POST",
            "/v1/cluster/tenant-tokens/{token}/accounts/resume",
            WriteOptions,
            options,
            path_values={"token": token},
        )
        return cast("types.ChangedAccounts", await self._json(call))

    async def revoke_certificates(self, node: str, **options: Unpack[CallOptions]) -> types.RevokedCertificates:
        """Revokes all certificates of a node.

        If the node responds, it gets a new certificate first. Otherwise, it can no longer connect to the others.

        `node`: The node ID, from 1.
        """
        call = Call(
            "POST",
            "/v1/cluster/members/{node}/certificates/revoke",
            CallOptions,
            options,
            path_values={"node": node},
            repeatable=False,
        )
        return cast("types.RevokedCertificates", await self._json(call))

    async def revoke_join_token(self, token: str, **options: Unpack[WriteOptions]) -> None:
        """Revokes a join token.

        No node can join with it afterwards. A node that has already joined stays a member.

        `token`: The token's ID, not the token itself.
        """
        call = Call("DELETE", "/v1/cluster/join-tokens/{token}", WriteOptions, options, path_values={"token": token})
        await self._send(call)

    async def revoke_tenant_token(self, token: str, **options: Unpack[WriteOptions]) -> None:
        """Revokes a tenant creation token.

        All nodes reject it at once. The accounts that it has created stay.

        `token`: The token's ID, not the token itself.
        """
        call = Call("DELETE", "/v1/cluster/tenant-tokens/{token}", WriteOptions, options, path_values={"token": token})
        await self._send(call)

    async def rotate_certificate(self, node: str, **options: Unpack[CallOptions]) -> types.RotatedCertificate:
        """Rotates a node's certificate and private key.

        The node keeps running. Its previous certificates stay valid until they expire or are revoked.

        `node`: The node ID, from 1.
        """
        call = Call(
            "POST",
            "/v1/cluster/members/{node}/certificates/rotate",
            CallOptions,
            options,
            path_values={"node": node},
            repeatable=False,
        )
        return cast("types.RotatedCertificate", await self._json(call))

    async def save_backup(self, *, account: str | None = None, **options: Unpack[CallOptions]) -> bytes:
        """Saves a backup of everything, or of one account.

        All data at the revision in the header `Conclave-Revision`, encrypted with the cluster's key. A truncated
        response looks complete: check the backup with `conclave backup verify`. A node that is still copying
        archived audit records from other nodes responds with status 409.

        `account`: Saves only the account with this ID. Default: the whole cluster.
        """
        call = Call("GET", "/v1/cluster/backup", CallOptions, options, query={"account": account}, is_transfer=True)
        return (await self._send(call)).content

    async def set_mail_server(
        self,
        body: types.MailServerRequest,
        **options: Unpack[CallOptions],
    ) -> types.ClusterMail:
        """Sets the SMTP server.

        Replaces all settings. Secrets are encrypted and never returned. You can omit them if `url` and `user`
        (and, for OAuth, `oauth_token_url` and `oauth_client_id`) are unchanged. The node then tests the
        connection: if that fails, the settings stay saved, and `answer` has the error.
        """
        call = Call("PUT", "/v1/cluster/mail", CallOptions, options, json=body, repeatable=False)
        return cast("types.ClusterMail", await self._json(call))

    async def set_openid_base(self, body: types.OpenIdBase, **options: Unpack[CallOptions]) -> types.Changed:
        """Sets the cluster's URL, at which applications and browsers reach it.

        All issuers begin with it. `null` disables OpenID Connect.
        """
        call = Call("PUT", "/v1/cluster/openid", CallOptions, options, json=body, repeatable=False)
        return cast("types.Changed", await self._json(call))

    async def set_operator(self, user: str, body: types.NewOperator, **options: Unpack[WriteOptions]) -> None:
        """Grants a user operator rights, to view or manage the cluster in the console.

        Only users of the account `default` can be operators. No role grants these rights.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/cluster/operators/{user}",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        await self._send(call)

    async def set_read_lease(self, body: types.ReadLeaseSetting, **options: Unpack[WriteOptions]) -> types.ReadLease:
        """Turns read leases on or off.

        Nodes get their leases within seconds. Revocations then rely on clocks: that of no node may stop, or run
        more than 10% faster than another.
        """
        call = Call("PUT", "/v1/cluster/read-lease", WriteOptions, options, json=body)
        return cast("types.ReadLease", await self._json(call))

    async def set_sign_up(self, body: types.SignUp, **options: Unpack[WriteOptions]) -> types.SignUp:
        """Opens or closes tenant creation.

        The settings `sign_up` and `key_accounts` of a node must allow it too. Closing both kinds also closes
        registration in the account `default`; only that account's administrators can reopen it.
        """
        call = Call("PUT", "/v1/cluster/sign-up", WriteOptions, options, json=body)
        return cast("types.SignUp", await self._json(call))

    async def set_up(self, body: types.Setup, **options: Unpack[WriteOptions]) -> types.FirstAdmin:
        """Creates the first administrator of the account `default`.

        Requires the secret of a setup link, which works once. With `organization`, the same command sets the
        cluster's URL, makes `default` the main account, closes tenant creation and self-registration, and
        disables users who registered earlier. Without it, the cluster stays open.
        """
        call = Call("POST", "/v1/setup", WriteOptions, options, json=body, authenticated=False)
        return cast("types.FirstAdmin", await self._json(call))

    async def step_down(
        self,
        body: types.Successor | None = None,
        **options: Unpack[CallOptions],
    ) -> types.ChangedMembership:
        """Transfers leadership to another voter.

        By default, the healthy one with the highest `leader_priority`, then with the newest data.
        """
        call = Call("POST", "/v1/cluster/step-down", CallOptions, options, json=body, repeatable=False)
        return cast("types.ChangedMembership", await self._json(call))

    async def suspend_access_policies(self, account: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Suspends an account's access policies for administration.

        For administrators who are locked out. It sets each policy with `administration` to `report_only`, also
        for the policy's applications, and emails the administrators.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/suspend-policies",
            WriteOptions,
            options,
            path_values={"account": account},
        )
        return cast("types.Changed", await self._json(call))

    async def suspend_account(self, account: str, **options: Unpack[WriteOptions]) -> types.ListedAccount:
        """Suspends an account.

        Nobody can sign in, no token or key is valid, and no email is sent. It keeps its data until you resume or
        close it. Only for accounts with a root user.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "POST",
            "/v1/cluster/accounts/{account}/suspend",
            WriteOptions,
            options,
            path_values={"account": account},
        )
        return cast("types.ListedAccount", await self._json(call))

    async def suspend_token_accounts(self, token: str, **options: Unpack[WriteOptions]) -> types.ChangedAccounts:
        """Suspends the accounts that a tenant creation token has created.

        Also for a revoked token. One request changes at most 200 accounts: repeat it until `remaining` is 0.

        `token`: The token's ID, not the token itself.
        """
        call = Call(
            "POST",
            "/v1/cluster/tenant-tokens/{token}/accounts/suspend",
            WriteOptions,
            options,
            path_values={"token": token},
        )
        return cast("types.ChangedAccounts", await self._json(call))

    async def update_account(
        self,
        account: str,
        body: types.AccountPatch,
        **options: Unpack[WriteOptions],
    ) -> types.ListedAccount:
        """Sets the slug of an account, or makes it the main account.

        No issuer changes. Former slugs keep leading to the account, and no other account can get them.

        `account`: The account ID (12 digits), the account's slug, `main` or `default`.
        """
        call = Call(
            "PATCH",
            "/v1/cluster/accounts/{account}",
            WriteOptions,
            options,
            path_values={"account": account},
            json=body,
        )
        return cast("types.ListedAccount", await self._json(call))

    async def update_tenant_token(
        self,
        token: str,
        body: types.TenantTokenPatch,
        **options: Unpack[WriteOptions],
    ) -> types.TenantToken:
        """Changes the quota of a tenant creation token.

        The accounts that it has created stay, even if they are more.

        `token`: The token's ID, not the token itself.
        """
        call = Call(
            "PATCH",
            "/v1/cluster/tenant-tokens/{token}",
            WriteOptions,
            options,
            path_values={"token": token},
            json=body,
        )
        return cast("types.TenantToken", await self._json(call))

    async def delete_condition(self, condition: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a condition.

        It requires the same as a change. Permission: `iam:roles:write`.

        `condition`: The condition's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/conditions/{condition}",
            ConditionalOptions,
            options,
            path_values={"condition": condition},
        )
        await self._send(call)

    async def get_condition(self, condition: str, **options: Unpack[ReadOptions]) -> types.Condition:
        """Shows a condition.

        Permission: `iam:roles:read`.

        `condition`: The condition's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/conditions/{condition}",
            ReadOptions,
            options,
            path_values={"condition": condition},
        )
        return cast("types.Condition", await self._json(call))

    async def get_condition_report(self, condition: str, **options: Unpack[ReadOptions]) -> types.ConditionReport:
        """Shows the checks that a condition has denied, or would have.

        It covers the last 7 days, since the condition's last change. Searches and explanations do not count.
        Permission: `iam:roles:read`.

        `condition`: The condition's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/conditions/{condition}/report",
            ReadOptions,
            options,
            path_values={"condition": condition},
        )
        return cast("types.ConditionReport", await self._json(call))

    async def list_conditions(self, **options: Unpack[ReadOptions]) -> types.ConditionPage:
        """Lists the conditions.

        They are ordered by name. There are at most 500, in one page. Permission: `iam:roles:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/conditions", ReadOptions, options)
        return cast("types.ConditionPage", await self._json(call))

    async def set_condition(
        self,
        condition: str,
        body: types.ConditionSettings,
        **options: Unpack[ConditionalOptions],
    ) -> types.Condition:
        """Creates or replaces a condition.

        You must manage all roles and groups, and have recent MFA. It holds on every node before the response.
        Permission: `iam:roles:write`.

        `condition`: The condition's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/conditions/{condition}",
            ConditionalOptions,
            options,
            path_values={"condition": condition},
            json=body,
        )
        return cast("types.Condition", await self._json(call))

    async def apply_config(self, body: types.ConfigRequest, **options: Unpack[WriteOptions]) -> types.AppliedConfig:
        """Applies a configuration atomically.

        Each change requires the same permissions and MFA as its own route. The status is 409 with `plan_changed`
        if `digest` does not match, and with `would_lock_out` if the caller would lose its session or an
        administrative permission.
        """
        call = Call("POST", "/v1/accounts/{account}/config/apply", WriteOptions, options, json=body)
        return cast("types.AppliedConfig", await self._json(call))

    async def export_config(
        self,
        *,
        name: str | None = None,
        all_settings: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> dict[str, Any]:
        """Exports the account's configuration.

        It is sorted, and has no users, IDs, times, defaults or secrets. It also requires the permissions to read
        roles, groups, service accounts, clients and webhooks. Permission: `iam:settings:read`.

        `name`: The `name` to give the configuration. Default: `default`.

        `all_settings`: Also lists the keys of `settings` and `openid` that have their default, as `null`. A plan
        then reports a change of them.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/config",
            ReadOptions,
            options,
            query={"name": name, "all_settings": all_settings},
        )
        return cast("dict[str, Any]", await self._json(call))

    async def get_config_schema(self, **options: Unpack[CallOptions]) -> dict[str, Any]:
        """Shows the JSON Schema of a configuration.

        Editors use it to complete and validate configuration files. It requires no authentication.
        """
        call = Call("GET", "/v1/config-schema.json", CallOptions, options, authenticated=False)
        return cast("dict[str, Any]", await self._json(call))

    async def plan_config(self, body: types.ConfigRequest, **options: Unpack[ReadOptions]) -> types.ConfigPlan:
        """Shows what applying a configuration would change.

        It requires only the permissions to read the listed sections. The body may have 2 MiB. An invalid
        configuration gets 422 `invalid_config`, with the `path` and `detail` of each mistake in `errors`. A
        caller who lists secrets that it may not write gets 429 `too_many_guesses` after 10 different wrong values
        in an hour.
        """
        call = Call("POST", "/v1/accounts/{account}/config/plan", ReadOptions, options, json=body)
        return cast("types.ConfigPlan", await self._json(call))

    async def create_directory(
        self,
        body: types.NewDirectory,
        **options: Unpack[WriteOptions],
    ) -> types.NewDirectoryWithKey:
        """Creates a directory (SCIM client) with its first key.

        Enter `url` and `api_key` in the system that provisions users. The key is shown only in this response.
        Permission: `*`.
        """
        call = Call("POST", "/v1/accounts/{account}/directories", WriteOptions, options, json=body)
        return cast("types.NewDirectoryWithKey", await self._json(call))

    async def create_directory_key(
        self,
        directory: str,
        body: types.ApiKeyRequest | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.NewApiKey:
        """Creates another key for a directory.

        To rotate a key, create a new one, enter it in the directory, and revoke the old one. Permission: `*`.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/directories/{directory}/keys",
            WriteOptions,
            options,
            path_values={"directory": directory},
            json=body,
        )
        return cast("types.NewApiKey", await self._json(call))

    async def delete_directory(self, directory: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a directory and its keys.

        Its users and groups stay, unmanaged. Users whom it has disabled stay disabled. Permission: `*`.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/directories/{directory}",
            ConditionalOptions,
            options,
            path_values={"directory": directory},
        )
        await self._send(call)

    async def get_directory(self, directory: str, **options: Unpack[ReadOptions]) -> types.Directory:
        """Shows a directory.

        Permission: `iam:settings:read`.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/directories/{directory}",
            ReadOptions,
            options,
            path_values={"directory": directory},
        )
        return cast("types.Directory", await self._json(call))

    async def list_directories(self, **options: Unpack[ReadOptions]) -> types.DirectoryPage:
        """Lists the directories (SCIM clients).

        Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/directories", ReadOptions, options)
        return cast("types.DirectoryPage", await self._json(call))

    async def list_directory_keys(self, directory: str, **options: Unpack[ReadOptions]) -> types.ApiKeyPage:
        """Lists the keys of a directory.

        The keys themselves cannot be shown again. Permission: `iam:settings:read`.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/directories/{directory}/keys",
            ReadOptions,
            options,
            path_values={"directory": directory},
        )
        return cast("types.ApiKeyPage", await self._json(call))

    async def revoke_directory_key(self, directory: str, key: str, **options: Unpack[WriteOptions]) -> None:
        """Revokes a key of a directory.

        Permission: `*`.

        `directory`: The directory's ID or name.

        `key`: The API key's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/directories/{directory}/keys/{key}",
            WriteOptions,
            options,
            path_values={"directory": directory, "key": key},
        )
        await self._send(call)

    async def set_group_directory(
        self,
        group: str,
        body: types.ManagedBy,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Changes the source of a group: a directory, or none.

        A directory needs this for groups that give rights, and groups of another directory. Permission: `*`.

        `group`: The group's ID or name.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/groups/{group}/managed-by",
            WriteOptions,
            options,
            path_values={"group": group},
            json=body,
        )
        return cast("types.Changed", await self._json(call))

    async def set_user_directory(
        self,
        user: str,
        body: types.ManagedBy,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Changes the source of a user: a directory, or none.

        A directory needs this for administrators, operators and users of another directory. Permission: `*`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/users/{user}/managed-by",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.Changed", await self._json(call))

    async def update_directory(
        self,
        directory: str,
        body: types.DirectoryPatch,
        **options: Unpack[ConditionalOptions],
    ) -> types.Directory:
        """Changes a directory.

        Permission: `*`.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/directories/{directory}",
            ConditionalOptions,
            options,
            path_values={"directory": directory},
            json=body,
        )
        return cast("types.Directory", await self._json(call))

    async def export_administrators(
        self,
        *,
        format: Literal["csv"],
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists the users with administrative rights, as CSV.

        These are the root user, the cluster's operators, and all users with a role that has an administrative
        permission or manages roles or groups. It also requires `iam:users:read`. `machines=true` adds the service
        accounts with such a role, and the SCIM clients. Permission: `iam:roles:read`.

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `role`: Only users who have this role on `*`, directly or through a group.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/administrators",
            ReadOptions,
            options,
            query={
                "format": format,
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "machines": machines,
            },
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def export_client_users(
        self,
        client: str,
        *,
        format: Literal["csv"],
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists the users who may use an application, and why, as CSV.

        These are the users whom its access rule allows, also while they or the application are disabled. A
        machine-to-machine client has none. It also requires `iam:users:read`. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `role`: Only users who have this role on `*`, directly or through a group.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/users",
            ReadOptions,
            options,
            path_values={"client": client},
            query={
                "format": format,
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "machines": machines,
            },
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def export_group_users(
        self,
        group: str,
        *,
        format: Literal["csv"],
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists the users of a group and of the groups in it, as CSV.

        It also requires `iam:users:read`. Permission: `iam:groups:read`.

        `group`: The group's ID or name.

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `role`: Only users who have this role on `*`, directly or through a group.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups/{group}/users",
            ReadOptions,
            options,
            path_values={"group": group},
            query={
                "format": format,
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "machines": machines,
            },
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def export_role_users(
        self,
        role: str,
        *,
        format: Literal["csv"],
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists the users who have a role, directly or through a group, as CSV.

        For roles on a type or a resource, see `GET /bindings`. It also requires `iam:users:read`. Permission:
        `iam:roles:read`.

        `role`: The role's name.

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/roles/{role}/users",
            ReadOptions,
            options,
            path_values={"role": role},
            query={
                "format": format,
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "machines": machines,
            },
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def export_user_access(self, user: str, *, format: Literal["csv"], **options: Unpack[ReadOptions]) -> bytes:
        """Shows a user's applications, groups and roles, and why the user has them, as CSV.

        It has only the groups and roles that the caller may read. Without `iam:clients:read`, applications have
        only their names and paths. Permission: `iam:users:read`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/access",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"format": format},
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def get_user_access(self, user: str, **options: Unpack[ReadOptions]) -> types.UserAccess:
        """Shows a user's applications, groups and roles, and why the user has them.

        It has only the groups and roles that the caller may read. Without `iam:clients:read`, applications have
        only their names and paths. Permission: `iam:users:read`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/access",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.UserAccess", await self._json(call))

    async def list_administrators(
        self,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.UserWithAccessPage:
        """Lists the users with administrative rights.

        These are the root user, the cluster's operators, and all users with a role that has an administrative
        permission or manages roles or groups. It also requires `iam:users:read`. `machines=true` adds the service
        accounts with such a role, and the SCIM clients. Permission: `iam:roles:read`.

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `role`: Only users who have this role on `*`, directly or through a group.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `limit`: The page size: 1 to 200, by default 50. Users are ordered by ID. With a filter, a page scans a
        limited number of users: it can be short or empty and still have a `next`.

        `cursor`: `next` from the previous page.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/administrators",
            ReadOptions,
            options,
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return cast("types.UserWithAccessPage", await self._json(call))

    def iter_administrators(
        self,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.UserWithAccess]:
        """Yields the items of all pages of `list_administrators`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/administrators",
            ReadOptions,
            options,
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return self._items(call)

    async def list_client_users(
        self,
        client: str,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.UserWithAccessPage:
        """Lists the users who may use an application, and why.

        These are the users whom its access rule allows, also while they or the application are disabled. A
        machine-to-machine client has none. It also requires `iam:users:read`. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `role`: Only users who have this role on `*`, directly or through a group.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `limit`: The page size: 1 to 200, by default 50. Users are ordered by ID. With a filter, a page scans a
        limited number of users: it can be short or empty and still have a `next`.

        `cursor`: `next` from the previous page.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/users",
            ReadOptions,
            options,
            path_values={"client": client},
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return cast("types.UserWithAccessPage", await self._json(call))

    def iter_client_users(
        self,
        client: str,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.UserWithAccess]:
        """Yields the items of all pages of `list_client_users`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/users",
            ReadOptions,
            options,
            path_values={"client": client},
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return self._items(call)

    async def list_group_users(
        self,
        group: str,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.UserWithAccessPage:
        """Lists the users of a group and of the groups in it.

        It also requires `iam:users:read`. Permission: `iam:groups:read`.

        `group`: The group's ID or name.

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `role`: Only users who have this role on `*`, directly or through a group.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `limit`: The page size: 1 to 200, by default 50. Users are ordered by ID. With a filter, a page scans a
        limited number of users: it can be short or empty and still have a `next`.

        `cursor`: `next` from the previous page.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups/{group}/users",
            ReadOptions,
            options,
            path_values={"group": group},
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return cast("types.UserWithAccessPage", await self._json(call))

    def iter_group_users(
        self,
        group: str,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        role: str | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.UserWithAccess]:
        """Yields the items of all pages of `list_group_users`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups/{group}/users",
            ReadOptions,
            options,
            path_values={"group": group},
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "role": role,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return self._items(call)

    async def list_role_users(
        self,
        role: str,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.UserWithAccessPage:
        """Lists the users who have a role, directly or through a group.

        For roles on a type or a resource, see `GET /bindings`. It also requires `iam:users:read`. Permission:
        `iam:roles:read`.

        `role`: The role's name.

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. At most 200 characters.

        `without_mfa`: `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.

        `status`: Only users with this status. `active` includes `locked`. `waiting` users have registered and
        wait for approval.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `attribute_columns`: With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a
        column `attributes.NAME`.

        `unused_days`: For an application: only users without a known sign-in to it in so many days.

        `limit`: The page size: 1 to 200, by default 50. Users are ordered by ID. With a filter, a page scans a
        limited number of users: it can be short or empty and still have a `next`.

        `cursor`: `next` from the previous page.

        `machines`: For administrators, without a filter: `true` also lists service accounts and SCIM clients.
        That requires `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to
        a CSV file.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/roles/{role}/users",
            ReadOptions,
            options,
            path_values={"role": role},
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return cast("types.UserWithAccessPage", await self._json(call))

    def iter_role_users(
        self,
        role: str,
        *,
        search: str | None = None,
        without_mfa: bool | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        attribute: str | None = None,
        attribute_columns: str | None = None,
        unused_days: int | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        machines: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.UserWithAccess]:
        """Yields the items of all pages of `list_role_users`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/roles/{role}/users",
            ReadOptions,
            options,
            path_values={"role": role},
            query={
                "search": search,
                "without_mfa": without_mfa,
                "status": status,
                "attribute": attribute,
                "attribute_columns": attribute_columns,
                "unused_days": unused_days,
                "limit": limit,
                "cursor": cursor,
                "machines": machines,
            },
        )
        return self._items(call)

    async def preview_access(
        self,
        body: types.AccessPreviewRequest,
        **options: Unpack[ReadOptions],
    ) -> types.AccessPreview:
        """Shows who would gain and lose what by a change.

        Nothing is changed, and no permission to make the change is required. It also requires `iam:groups:read`
        and `iam:roles:read`. Applications are listed, and can be named in an action, only with
        `iam:clients:read`; to name a service account requires `iam:service-accounts:read`. An action that the
        rules reject gets the error of its own route. Disabled users are counted. A higher `access.assurance` is
        no loss here, although weaker sessions of the application end, and users without that factor must add it
        at their next sign-in. Nor are the groups compared that an application gets, which follow `access.groups`
        unless `shared_groups` is set. Permission: `iam:users:read`.
        """
        call = Call("POST", "/v1/accounts/{account}/access/preview", ReadOptions, options, json=body)
        return cast("types.AccessPreview", await self._json(call))

    async def complete_password_reset(self, body: types.PasswordReset, **options: Unpack[WriteOptions]) -> None:
        """Sets a new password with the link, and ends the user's sessions.

        The user is not signed in: the next sign-in asks for the MFA factor, if there is one. If the password
        violates the policy, the error `weak_password` lists the rules in `breaches`, and the link still works.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/password-reset/complete",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        await self._send(call)

    async def confirm_email(self, body: types.EmailConfirmation, **options: Unpack[WriteOptions]) -> None:
        """Verifies an email address with the link or the code from the email.

        Send either `token`, or `code` with an access token of the user. After 5 wrong codes, only the link works.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/email/confirm",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        await self._send(call)

    async def create_password_link(self, user: str, **options: Unpack[WriteOptions]) -> types.PasswordLink:
        """Creates a password reset link, which you pass on yourself.

        For users who cannot receive email. Whoever has the link can choose the user's password, once, within 30
        minutes. The user needs an email address, which the link does not verify. For yourself, ask another
        administrator. Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/password-link",
            WriteOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.PasswordLink", await self._json(call))

    async def request_email(self, user: str, body: types.NewEmail, **options: Unpack[WriteOptions]) -> types.Accepted:
        """Emails a verification link to a user's new or current email address.

        The address changes only once it is verified; send the current one to verify it. The link is valid for 24
        hours, and the code beside it for 10 minutes. After a change, the old address gets a link that reverts it,
        valid for 7 days, unless the user entered that address and never verified it. The link works only as long
        as you could request it again. A user gets at most 3 of these emails in 15 minutes, and 10 a day.
        Permission: `iam:users:write`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/users/{user}/email",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.Accepted", await self._json(call))

    async def request_password_reset(
        self,
        body: types.PasswordResetRequest,
        **options: Unpack[WriteOptions],
    ) -> types.Accepted:
        """Emails a password reset link to a user.

        The response is the same whether there is such a user or not. The link works for 30 minutes. A user gets
        at most 3 of these emails in 15 minutes. After 10 in a day, the next one is sent when the last link has
        expired.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/password-reset",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.Accepted", await self._json(call))

    async def request_root_password_reset(
        self,
        body: types.RootPasswordResetRequest,
        **options: Unpack[WriteOptions],
    ) -> types.Accepted:
        """Emails a password reset link to a root user.

        For root users, who sign in without naming their account. Otherwise as `POST
        /v1/accounts/{account}/password-reset`.
        """
        call = Call("POST", "/v1/password-reset", WriteOptions, options, json=body, authenticated=False)
        return cast("types.Accepted", await self._json(call))

    async def undo_email(self, body: types.EmailUndo, **options: Unpack[WriteOptions]) -> None:
        """Reverts a change of a user's email address, and ends the user's sessions.

        This also invalidates the password. A password reset link is emailed to the restored address.
        """
        call = Call("POST", "/v1/accounts/{account}/email/undo", WriteOptions, options, json=body, authenticated=False)
        await self._send(call)

    async def verify_email(self, user: str, body: types.VerifiedEmail, **options: Unpack[WriteOptions]) -> None:
        """Marks the current email address of a user as verified, without an email.

        You vouch that the address belongs to the user: `email_verified` is `true` until the address changes. If
        `email` is not the user's current address, the status is 400. You must have all permissions of the user.
        Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/email/verify",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        await self._send(call)

    async def get_mail_text(
        self,
        kind: Literal["new_password", "address_restored", "confirm_address", "invitation", "registration", "address_changed", "address_replaced", "password_changed", "factor_added", "factor_removed", "factors_reset", "new_recovery_codes", "recovery_code_used", "codes_locked", "sign_in_locked", "new_sign_in", "test", "sign_in", "webhook_fails", "approval_requested", "approval_pending", "approval_granted", "approval_denied", "unconfirmed_address_changed", "step_up_code", "password_demanded", "first_password", "identity_added", "app_password_created", "credentials_removed", "deactivation_overdue", "sign_in_alert", "policies_suspended", "access_requested", "access_approved", "access_not_approved", "review_started", "review_reminder", "directory_password"],
        language: Literal["en", "ar", "cs", "da", "de", "el", "es", "fi", "fr", "he", "hi", "id", "it", "ja", "ko", "nb", "nl", "pl", "pt-BR", "ro", "sv", "tr", "uk", "vi", "zh-Hans", "zh-Hant"],
        **options: Unpack[ReadOptions],
    ) -> types.MailText:
        """Shows an email template.

        | kind | sent when | |---|---| | `new_password` | somebody requests a password reset | |
        `address_restored` | a user undoes an address change, and needs a new password | | `confirm_address` | a
        user enters an email address | | `invitation` | somebody is invited | | `first_password` | a user without
        a password is invited, or requests a password reset | | `registration` | somebody registers on the hosted
        pages | | `approval_requested` | a registration needs approval; to the administrators | |
        `approval_pending` | a user who awaits approval asks for a link or a code | | `approval_granted` | an
        administrator has approved a registration | | `approval_denied` | an administrator has deleted a user who
        awaited approval | | `address_changed` | a user changes their email address; to the old one | |
        `address_replaced` | the same, if an administrator has changed it | | `unconfirmed_address_changed` | the
        same, if the user entered the old address and never confirmed it | | `password_changed` | a password was
        changed | | `factor_added`, `factor_removed` | a user has added or removed an MFA factor | |
        `app_password_created` | the user created an app password | | `identity_added` | an identity at a provider
        was linked to an existing user | | `credentials_removed` | a user got administrative rights, and lost the
        credentials that somebody else had set up | | `factors_reset` | an administrator has removed all MFA
        factors of a user | | `new_recovery_codes`, `recovery_code_used` | recovery codes were created, or one was
        used | | `codes_locked` | somebody entered the right password, or a code from an email, and then several
        wrong codes | | `sign_in_locked` | somebody entered several wrong passwords | | `new_sign_in` | a user has
        signed in from a new IP address | | `webhook_fails` | the endpoint of a webhook has failed for a day | |
        `deactivation_overdue` | a provisioned application has not deactivated a user for an hour | |
        `sign_in_alert` | failed sign-ins have raised an alert | | `policies_suspended` | an operator has
        suspended the access policies for administration | | `access_requested` | a user has requested a group; to
        its managers, or else to administrators | | `access_approved` | a request for a group was approved | |
        `access_not_approved` | a request for a group was denied, or has expired | | `review_started` | an access
        review starts | | `review_reminder` | an access review with open items is due in 3 days | | `test` | an
        administrator tests the delivery | | `sign_in` | somebody asks for a code to sign in with | |
        `step_up_code` | a user needs a code to add or change MFA factors on the hosted pages | |
        `password_demanded` | an administrator requires a new password in the console | | `directory_password` | a
        user whose password is in an LDAP directory asks for a new one | Permission: `iam:settings:read`.

        `kind`: The kind of email that the template is for.

        `language`: The language of the email template, as a BCP 47 tag.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/mail/texts/{kind}/{language}",
            ReadOptions,
            options,
            path_values={"kind": kind, "language": language},
        )
        return cast("types.MailText", await self._json(call))

    async def get_support_address(self, **options: Unpack[ReadOptions]) -> types.SupportAddress:
        """Shows the support address that emails name.

        Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/mail/support", ReadOptions, options)
        return cast("types.SupportAddress", await self._json(call))

    async def list_mails(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.MailPage:
        """Lists recent emails and their delivery status, newest first.

        Sent emails are listed for at least a day, failed and expired ones for a week. Permission:
        `iam:users:read`.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/mail",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.MailPage", await self._json(call))

    def iter_mails(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Mail]:
        """Yields the items of all pages of `list_mails`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/mail",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def preview_mail_text(
        self,
        kind: Literal["new_password", "address_restored", "confirm_address", "invitation", "registration", "address_changed", "address_replaced", "password_changed", "factor_added", "factor_removed", "factors_reset", "new_recovery_codes", "recovery_code_used", "codes_locked", "sign_in_locked", "new_sign_in", "test", "sign_in", "webhook_fails", "approval_requested", "approval_pending", "approval_granted", "approval_denied", "unconfirmed_address_changed", "step_up_code", "password_demanded", "first_password", "identity_added", "app_password_created", "credentials_removed", "deactivation_overdue", "sign_in_alert", "policies_suspended", "access_requested", "access_approved", "access_not_approved", "review_started", "review_reminder", "directory_password"],
        language: Literal["en", "ar", "cs", "da", "de", "el", "es", "fi", "fr", "he", "hi", "id", "it", "ja", "ko", "nb", "nl", "pl", "pt-BR", "ro", "sv", "tr", "uk", "vi", "zh-Hans", "zh-Hant"],
        body: types.TriedMailText,
        **options: Unpack[WriteOptions],
    ) -> types.MailPreview:
        """Previews an email template without saving it.

        The link in the preview does not work. `send` requires that your own email address is confirmed.
        Permission: `iam:settings:write`.

        `kind`: The kind of email that the template is for.

        `language`: The language of the email template, as a BCP 47 tag.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/mail/texts/{kind}/{language}/preview",
            WriteOptions,
            options,
            path_values={"kind": kind, "language": language},
            json=body,
        )
        return cast("types.MailPreview", await self._json(call))

    async def remove_support_address(self, **options: Unpack[WriteOptions]) -> types.SupportAddress:
        """Removes the support address, and revokes a pending confirmation link.

        Permission: `iam:settings:write`.
        """
        call = Call("DELETE", "/v1/accounts/{account}/mail/support", WriteOptions, options)
        return cast("types.SupportAddress", await self._json(call))

    async def reset_mail_text(
        self,
        kind: Literal["new_password", "address_restored", "confirm_address", "invitation", "registration", "address_changed", "address_replaced", "password_changed", "factor_added", "factor_removed", "factors_reset", "new_recovery_codes", "recovery_code_used", "codes_locked", "sign_in_locked", "new_sign_in", "test", "sign_in", "webhook_fails", "approval_requested", "approval_pending", "approval_granted", "approval_denied", "unconfirmed_address_changed", "step_up_code", "password_demanded", "first_password", "identity_added", "app_password_created", "credentials_removed", "deactivation_overdue", "sign_in_alert", "policies_suspended", "access_requested", "access_approved", "access_not_approved", "review_started", "review_reminder", "directory_password"],
        language: Literal["en", "ar", "cs", "da", "de", "el", "es", "fi", "fr", "he", "hi", "id", "it", "ja", "ko", "nb", "nl", "pl", "pt-BR", "ro", "sv", "tr", "uk", "vi", "zh-Hans", "zh-Hant"],
        **options: Unpack[WriteOptions],
    ) -> types.MailText:
        """Resets an email template to the built-in text.

        Permission: `iam:settings:write`.

        `kind`: The kind of email that the template is for.

        `language`: The language of the email template, as a BCP 47 tag.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/mail/texts/{kind}/{language}",
            WriteOptions,
            options,
            path_values={"kind": kind, "language": language},
        )
        return cast("types.MailText", await self._json(call))

    async def retry_mail(self, mail: str, **options: Unpack[WriteOptions]) -> types.Mail:
        """Retries a failed or queued email now.

        Rejected if the link in the email has expired: the user must request a new one. Permission:
        `iam:users:write`.

        `mail`: The email's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/mail/{mail}/retry",
            WriteOptions,
            options,
            path_values={"mail": mail},
        )
        return cast("types.Mail", await self._json(call))

    async def send_test_mail(self, body: types.TestMail | None = None, **options: Unpack[WriteOptions]) -> types.Mail:
        """Sends a test email to the caller.

        Permission: `iam:settings:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/mail/test", WriteOptions, options, json=body)
        return cast("types.Mail", await self._json(call))

    async def set_mail_text(
        self,
        kind: Literal["new_password", "address_restored", "confirm_address", "invitation", "registration", "address_changed", "address_replaced", "password_changed", "factor_added", "factor_removed", "factors_reset", "new_recovery_codes", "recovery_code_used", "codes_locked", "sign_in_locked", "new_sign_in", "test", "sign_in", "webhook_fails", "approval_requested", "approval_pending", "approval_granted", "approval_denied", "unconfirmed_address_changed", "step_up_code", "password_demanded", "first_password", "identity_added", "app_password_created", "credentials_removed", "deactivation_overdue", "sign_in_alert", "policies_suspended", "access_requested", "access_approved", "access_not_approved", "review_started", "review_reminder", "directory_password"],
        language: Literal["en", "ar", "cs", "da", "de", "el", "es", "fi", "fr", "he", "hi", "id", "it", "ja", "ko", "nb", "nl", "pl", "pt-BR", "ro", "sv", "tr", "uk", "vi", "zh-Hans", "zh-Hant"],
        body: types.NewMailText,
        **options: Unpack[WriteOptions],
    ) -> types.MailText:
        """Sets an email template in one language.

        Templates are plain text, and each line is a paragraph. `placeholders` lists the values that you can
        insert, such as `{{site}}`. `{{link}}` becomes the button and `{{code}}` the code: where they are listed,
        each needs its own line, `{{code}}` directly below `{{link}}`. URLs and email addresses are rejected; use
        `{{support}}` for a contact. An English or German template is also sent to users whose language has no
        template. Permission: `iam:settings:write`.

        `kind`: The kind of email that the template is for.

        `language`: The language of the email template, as a BCP 47 tag.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/mail/texts/{kind}/{language}",
            WriteOptions,
            options,
            path_values={"kind": kind, "language": language},
            json=body,
        )
        return cast("types.MailText", await self._json(call))

    async def set_support_address(
        self,
        body: types.NewSupportAddress,
        **options: Unpack[WriteOptions],
    ) -> types.SupportAddress:
        """Sends a confirmation link to a new support address.

        Emails name the address only after somebody has used the link, which works once, for 24 hours. Until then,
        the previous address stays. An account can request 3 links in 15 minutes, and 10 a day. Permission:
        `iam:settings:write`.
        """
        call = Call("PUT", "/v1/accounts/{account}/mail/support", WriteOptions, options, json=body)
        return cast("types.SupportAddress", await self._json(call))

    async def export_account(
        self,
        *,
        format: str | None = None,
        passwords: bool | None = None,
        ldap_domain: str | None = None,
        realm: str | None = None,
        changes_since_import: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Exports users, groups, roles and clients as a file.

        The file shows the revision in the header `Conclave-Revision`, and is streamed. If the export fails, the
        connection breaks before the end of the body. It also requires `iam:groups:read`; `iam:roles:read`, except
        for `ldif`; and `iam:clients:read` for `conclave` and `keycloak`. A password hash that the format cannot
        carry is marked with `password_left_out`. No format has registered resources, so roles on their parents do
        not reach them after an import. Permission: `iam:users:read`.

        `format`: `conclave` (the default), `keycloak`, `auth0` (a tar archive), `csv` or `ldif`.

        `passwords`: Includes password hashes. This requires the root user (in the account `default`: a user with
        `*`), and a sign-in within the last 10 minutes.

        `ldap_domain`: For `ldif`: the domain that the suffix is made of. Default: `example.com`, for
        `dc=example,dc=com`.

        `realm`: For `keycloak`: the name of the realm. Also exports mappers, scopes and a user profile, and
        disables the clients that have an access rule.

        `changes_since_import`: Instead lists the leavers and the changed credentials since the last import, to
        apply at the source before going back to it. `format` is then `json` (the default) or `csv`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/export",
            ReadOptions,
            options,
            query={
                "format": format,
                "passwords": passwords,
                "ldap_domain": ldap_domain,
                "realm": realm,
                "changes_since_import": changes_since_import,
            },
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def add_group_member(
        self,
        group: str,
        body: types.NewGroupMember,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Adds a member to a group, or changes its end date.

        An earlier date requires the right to remove the member; a later one, or none, the right to add it. Nobody
        can extend their own membership. A group that a directory manages or an identity provider maps has no end
        dates: `managed_elsewhere`. Permission: `iam:groups:write`.

        `group`: The group's ID or name.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/groups/{group}/members",
            WriteOptions,
            options,
            path_values={"group": group},
            json=body,
        )
        return cast("types.Changed", await self._json(call))

    async def add_group_to_group(self, group: str, member: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Adds a group to a group.

        Its members inherit the roles of the outer group. A cycle is rejected with `group_cycle`. Permission:
        `iam:groups:write`.

        `group`: The group's ID or name.

        `member`: The ID or name of the group that is a member.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/groups/{group}/members/groups/{member}",
            WriteOptions,
            options,
            path_values={"group": group, "member": member},
        )
        return cast("types.Changed", await self._json(call))

    async def add_service_account_to_group(
        self,
        group: str,
        service: str,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Adds a service account to a group.

        If it is in the group already, `changed` is `false`. Permission: `iam:groups:write`.

        `group`: The group's ID or name.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/groups/{group}/members/service-accounts/{service}",
            WriteOptions,
            options,
            path_values={"group": group, "service": service},
        )
        return cast("types.Changed", await self._json(call))

    async def add_user_to_group(self, group: str, user: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Adds a user to a group.

        If it is in the group already, `changed` is `false`. Permission: `iam:groups:write`.

        `group`: The group's ID or name.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/groups/{group}/members/users/{user}",
            WriteOptions,
            options,
            path_values={"group": group, "user": user},
        )
        return cast("types.Changed", await self._json(call))

    async def create_group(self, body: types.NewGroup, **options: Unpack[WriteOptions]) -> types.Group:
        """Creates a group.

        Its name is unique in the account, ignoring case. Give it roles with `POST /bindings`. Permission:
        `iam:groups:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/groups", WriteOptions, options, json=body)
        return cast("types.Group", await self._json(call))

    async def delete_group(self, group: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a group; its members stay.

        The status is 409 `would_lock_out` if you can administer only because an access policy exempts it.
        Permission: `iam:groups:write`.

        `group`: The group's ID or name.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/groups/{group}",
            ConditionalOptions,
            options,
            path_values={"group": group},
        )
        await self._send(call)

    async def get_group(self, group: str, **options: Unpack[ReadOptions]) -> types.Group:
        """Shows a group.

        Permission: `iam:groups:read`.

        `group`: The group's ID or name.
        """
        call = Call("GET", "/v1/accounts/{account}/groups/{group}", ReadOptions, options, path_values={"group": group})
        return cast("types.Group", await self._json(call))

    async def list_group_members(
        self,
        group: str,
        *,
        transitive: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.PrincipalPage:
        """Lists the users and service accounts in a group.

        Permission: `iam:groups:read`.

        `group`: The group's ID or name.

        `transitive`: `true` includes the members of nested groups, at any depth.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups/{group}/members",
            ReadOptions,
            options,
            path_values={"group": group},
            query={"transitive": transitive, "limit": limit, "cursor": cursor},
        )
        return cast("types.PrincipalPage", await self._json(call))

    def iter_group_members(
        self,
        group: str,
        *,
        transitive: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Principal]:
        """Yields the items of all pages of `list_group_members`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups/{group}/members",
            ReadOptions,
            options,
            path_values={"group": group},
            query={"transitive": transitive, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_groups(
        self,
        *,
        name: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.GroupPage:
        """Lists the groups.

        Without the permission, a manager of named groups gets those groups. Permission: `iam:groups:read`.

        `name`: Only the group with this name, ignoring case.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups",
            ReadOptions,
            options,
            query={"name": name, "limit": limit, "cursor": cursor},
        )
        return cast("types.GroupPage", await self._json(call))

    def iter_groups(
        self,
        *,
        name: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Group]:
        """Yields the items of all pages of `list_groups`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups",
            ReadOptions,
            options,
            query={"name": name, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_groups_in_group(
        self,
        group: str,
        *,
        transitive: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.GroupPage:
        """Lists the groups in a group.

        Permission: `iam:groups:read`.

        `group`: The group's ID or name.

        `transitive`: `true` includes the members of nested groups, at any depth.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups/{group}/members/groups",
            ReadOptions,
            options,
            path_values={"group": group},
            query={"transitive": transitive, "limit": limit, "cursor": cursor},
        )
        return cast("types.GroupPage", await self._json(call))

    def iter_groups_in_group(
        self,
        group: str,
        *,
        transitive: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Group]:
        """Yields the items of all pages of `list_groups_in_group`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/groups/{group}/members/groups",
            ReadOptions,
            options,
            path_values={"group": group},
            query={"transitive": transitive, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_service_account_groups(
        self,
        service: str,
        *,
        transitive: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.GroupPage:
        """Lists the groups that a service account is in.

        Permission: `iam:groups:read`, except for requests about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.

        `transitive`: `true` includes what is inherited through groups. By default, only what was assigned
        directly is listed.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts/{service}/groups",
            ReadOptions,
            options,
            path_values={"service": service},
            query={"transitive": transitive},
        )
        return cast("types.GroupPage", await self._json(call))

    async def list_user_groups(
        self,
        user: str,
        *,
        transitive: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.GroupPage:
        """Lists the groups that a user is in.

        Permission: `iam:groups:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `transitive`: `true` includes what is inherited through groups. By default, only what was assigned
        directly is listed.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/groups",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"transitive": transitive},
        )
        return cast("types.GroupPage", await self._json(call))

    async def remove_group_from_group(self, group: str, member: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Removes a group from a group.

        Permission: `iam:groups:write`.

        `group`: The group's ID or name.

        `member`: The ID or name of the group that is a member.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/groups/{group}/members/groups/{member}",
            WriteOptions,
            options,
            path_values={"group": group, "member": member},
        )
        return cast("types.Changed", await self._json(call))

    async def remove_service_account_from_group(
        self,
        group: str,
        service: str,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Removes a service account from a group.

        Permission: `iam:groups:write`.

        `group`: The group's ID or name.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/groups/{group}/members/service-accounts/{service}",
            WriteOptions,
            options,
            path_values={"group": group, "service": service},
        )
        return cast("types.Changed", await self._json(call))

    async def remove_user_from_group(self, group: str, user: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Removes a user from a group.

        Permission: `iam:groups:write`.

        `group`: The group's ID or name.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/groups/{group}/members/users/{user}",
            WriteOptions,
            options,
            path_values={"group": group, "user": user},
        )
        return cast("types.Changed", await self._json(call))

    async def set_group_members(
        self,
        group: str,
        body: types.GroupMembers,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Replaces all members of a group.

        At most 1000 members, each as `users/{user}` or `service-accounts/{service}`. Groups in the group stay.
        Permission: `iam:groups:write`.

        `group`: The group's ID or name.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/groups/{group}/members",
            WriteOptions,
            options,
            path_values={"group": group},
            json=body,
        )
        return cast("types.Changed", await self._json(call))

    async def update_group(
        self,
        group: str,
        body: types.GroupPatch,
        **options: Unpack[ConditionalOptions],
    ) -> types.Group:
        """Changes a group.

        A change of `requests` requires step-up, the right to add members, and `*` or a role that manages all
        groups. It is 409 `managed_elsewhere` if a directory or a group mapping sets the members. Permission:
        `iam:groups:write`.

        `group`: The group's ID or name.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/groups/{group}",
            ConditionalOptions,
            options,
            path_values={"group": group},
            json=body,
        )
        return cast("types.Group", await self._json(call))

    async def delete_hook(self, hook: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a hook.

        Permission: `*`.

        `hook`: The hook's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/hooks/{hook}",
            ConditionalOptions,
            options,
            path_values={"hook": hook},
        )
        await self._send(call)

    async def get_hook(self, hook: str, **options: Unpack[ReadOptions]) -> types.Hook:
        """Shows a hook.

        Permission: `iam:webhooks:read`.

        `hook`: The hook's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call("GET", "/v1/accounts/{account}/hooks/{hook}", ReadOptions, options, path_values={"hook": hook})
        return cast("types.Hook", await self._json(call))

    async def get_hook_calls(self, hook: str, **options: Unpack[ReadOptions]) -> types.HookCalls:
        """Shows the recent outcomes and the latency of a hook.

        They come from all nodes, with a delay of a few seconds. Permission: `iam:webhooks:read`.

        `hook`: The hook's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/hooks/{hook}/calls",
            ReadOptions,
            options,
            path_values={"hook": hook},
        )
        return cast("types.HookCalls", await self._json(call))

    async def list_hooks(self, **options: Unpack[ReadOptions]) -> types.HookPage:
        """Lists the hooks.

        They are ordered by name. There are at most 20, in one page. Permission: `iam:webhooks:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/hooks", ReadOptions, options)
        return cast("types.HookPage", await self._json(call))

    async def replace_hook_secret(self, hook: str, **options: Unpack[WriteOptions]) -> types.HookSecret:
        """Rotates a hook's signing secret.

        For 24 hours, requests are also signed with the old one. Permission: `*`.

        `hook`: The hook's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/hooks/{hook}/secret",
            WriteOptions,
            options,
            path_values={"hook": hook},
        )
        return cast("types.HookSecret", await self._json(call))

    async def set_hook(self, hook: str, body: types.HookSettings, **options: Unpack[ConditionalOptions]) -> types.Hook:
        """Creates a hook, or replaces its settings.

        Its URL receives a `HookRequest`, and responds with 204 or a `HookResponse`. Requests are signed with the
        `secret` (Standard Webhooks), which is shown only when the hook is created. At most 3 hooks apply to one
        point and application. Permission: `*`.

        `hook`: The hook's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/hooks/{hook}",
            ConditionalOptions,
            options,
            path_values={"hook": hook},
            json=body,
        )
        return cast("types.Hook", await self._json(call))

    async def test_hook(
        self,
        hook: str,
        body: types.HookTestRequest,
        **options: Unpack[WriteOptions],
    ) -> types.TestedHook:
        """Calls a hook for a user, and shows the request and the response.

        It works in every state. Nobody is registered or signed in, and the request has `"test": true`.
        Permission: `*`.

        `hook`: The hook's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/hooks/{hook}/test",
            WriteOptions,
            options,
            path_values={"hook": hook},
            json=body,
        )
        return cast("types.TestedHook", await self._json(call))

    async def activate_identity_provider_saml_key(
        self,
        provider: str,
        key: str,
        **options: Unpack[WriteOptions],
    ) -> types.SamlKey:
        """Activates a key for a SAML identity provider.

        It signs requests from now on, and is offered for encryption. All keys decrypt. Permission: `*`.

        `provider`: The identity provider's ID.

        `key`: The SAML key's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/identity-providers/{provider}/saml/keys/{key}/activate",
            WriteOptions,
            options,
            path_values={"provider": provider, "key": key},
        )
        return cast("types.SamlKey", await self._json(call))

    async def add_identity(
        self,
        user: str,
        body: types.NewIdentity,
        **options: Unpack[WriteOptions],
    ) -> types.Identity:
        """Links an identity to a user.

        Whoever signs in at the provider with this subject is then that user. The user gets an email about it.
        Permission: `*`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/identities",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.Identity", await self._json(call))

    async def create_identity_provider(
        self,
        body: types.NewIdentityProvider,
        **options: Unpack[WriteOptions],
    ) -> types.IdentityProvider:
        """Creates an identity provider.

        Whoever controls a provider can sign in as its users, so this requires the permission `*`. Register the
        `redirect_uri` of the response at the provider, or for SAML its `service_provider`. No request is sent to
        the provider, except to read `metadata_url`. Permission: `*`.
        """
        call = Call("POST", "/v1/accounts/{account}/identity-providers", WriteOptions, options, json=body)
        return cast("types.IdentityProvider", await self._json(call))

    async def create_identity_provider_saml_key(self, provider: str, **options: Unpack[WriteOptions]) -> types.SamlKey:
        """Creates a key for a SAML identity provider.

        The key is in our metadata at once, and signs when it is activated. A provider has at most three.
        Permission: `*`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/identity-providers/{provider}/saml/keys",
            WriteOptions,
            options,
            path_values={"provider": provider},
        )
        return cast("types.SamlKey", await self._json(call))

    async def delete_identity_provider(self, provider: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes an identity provider and its identities.

        The sessions that it opened end. Its users stay. A new provider with the same ID inherits nothing.
        Permission: `*`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/identity-providers/{provider}",
            ConditionalOptions,
            options,
            path_values={"provider": provider},
        )
        await self._send(call)

    async def delete_identity_provider_saml_key(
        self,
        provider: str,
        key: str,
        **options: Unpack[WriteOptions],
    ) -> None:
        """Deletes an inactive key for a SAML identity provider.

        Permission: `*`.

        `provider`: The identity provider's ID.

        `key`: The SAML key's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/identity-providers/{provider}/saml/keys/{key}",
            WriteOptions,
            options,
            path_values={"provider": provider, "key": key},
        )
        await self._send(call)

    async def get_identity_provider(self, provider: str, **options: Unpack[ReadOptions]) -> types.IdentityProvider:
        """Shows an identity provider.

        Permission: `iam:settings:read`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/identity-providers/{provider}",
            ReadOptions,
            options,
            path_values={"provider": provider},
        )
        return cast("types.IdentityProvider", await self._json(call))

    async def get_ldap_sync(self, provider: str, **options: Unpack[ReadOptions]) -> types.LdapSync:
        """Shows the running or the last sync of an LDAP provider.

        The status is 404 before the first sync. Permission: `iam:settings:read`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/identity-providers/{provider}/sync",
            ReadOptions,
            options,
            path_values={"provider": provider},
        )
        return cast("types.LdapSync", await self._json(call))

    async def list_identities(self, user: str, **options: Unpack[ReadOptions]) -> types.IdentityPage:
        """Lists the identities of a user.

        Permission: `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/identities",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.IdentityPage", await self._json(call))

    async def list_identity_provider_saml_keys(
        self,
        provider: str,
        **options: Unpack[ReadOptions],
    ) -> types.SamlKeyPage:
        """Lists our keys for a SAML identity provider.

        Permission: `iam:settings:read`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/identity-providers/{provider}/saml/keys",
            ReadOptions,
            options,
            path_values={"provider": provider},
        )
        return cast("types.SamlKeyPage", await self._json(call))

    async def list_identity_providers(self, **options: Unpack[ReadOptions]) -> types.IdentityProviderPage:
        """Lists the identity providers.

        Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/identity-providers", ReadOptions, options)
        return cast("types.IdentityProviderPage", await self._json(call))

    async def remove_identity(self, user: str, identity: str, **options: Unpack[WriteOptions]) -> None:
        """Removes an identity.

        The sessions that it opened end. Users cannot remove their own last way to sign in, or their identity at a
        provider that enforces SSO (`last_credential`). Permission: `iam:users:write`, except for requests about
        yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `identity`: The identity's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/identities/{identity}",
            WriteOptions,
            options,
            path_values={"user": user, "identity": identity},
        )
        await self._send(call)

    async def start_ldap_sync(
        self,
        provider: str,
        body: types.NewLdapSync | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.LdapSync:
        """Starts a sync of an LDAP provider.

        It runs in the background, and replaces a sync that is still running. Poll `GET` for its result.
        Permission: `*`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/identity-providers/{provider}/sync",
            WriteOptions,
            options,
            path_values={"provider": provider},
            json=body,
        )
        return cast("types.LdapSync", await self._json(call))

    async def test_identity_provider(
        self,
        provider: str,
        **options: Unpack[ReadOptions],
    ) -> types.TestedIdentityProvider:
        """Tests the connection to an identity provider.

        With OAuth, this reads the discovery document and the signing keys; only a sign-in verifies the client
        credentials and the redirect URI. With LDAP, it binds and searches at each URL, and names the step that
        fails. With SAML, it reads the metadata URL. Permission: `iam:settings:read`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/identity-providers/{provider}/test",
            ReadOptions,
            options,
            path_values={"provider": provider},
        )
        return cast("types.TestedIdentityProvider", await self._json(call))

    async def update_identity_provider(
        self,
        provider: str,
        body: types.IdentityProviderSettings,
        **options: Unpack[ConditionalOptions],
    ) -> types.IdentityProvider:
        """Changes, disables or enables an identity provider.

        Disabling a provider ends all sessions that it opened. `id`, `kind`, `issuer`, `api_url`, `entity_id` and
        `subject_attribute` cannot change. Permission: `*`.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/identity-providers/{provider}",
            ConditionalOptions,
            options,
            path_values={"provider": provider},
            json=body,
        )
        return cast("types.IdentityProvider", await self._json(call))

    async def get_import(self, import_: str, **options: Unpack[ReadOptions]) -> types.Import:
        """Shows the progress or the result of an import.

        Permission: `iam:imports:write`.

        `import`: The import's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/imports/{import}",
            ReadOptions,
            options,
            path_values={"import": import_},
        )
        return cast("types.Import", await self._json(call))

    async def get_import_report(
        self,
        import_: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ImportReportLinePage:
        """Lists what an import has left out.

        Lines about protection come first. Then, in the order of the files: the first 10,000 skipped users and
        clients, and the first 10,000 other warnings. Permission: `iam:imports:write`.

        `import`: The import's ID.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/imports/{import}/report",
            ReadOptions,
            options,
            path_values={"import": import_},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.ImportReportLinePage", await self._json(call))

    def iter_import_report(
        self,
        import_: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.ImportReportLine]:
        """Yields the items of all pages of `get_import_report`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/imports/{import}/report",
            ReadOptions,
            options,
            path_values={"import": import_},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_imports(self, **options: Unpack[ReadOptions]) -> types.ImportPage:
        """Lists the imports of the last 7 days, newest first.

        Permission: `iam:imports:write`.
        """
        call = Call("GET", "/v1/accounts/{account}/imports", ReadOptions, options)
        return cast("types.ImportPage", await self._json(call))

    async def start_import(
        self,
        body: Upload,
        *,
        dry_run: bool | None = None,
        file_name: str | None = None,
        format: str | None = None,
        source: str | None = None,
        match: str | None = None,
        update: bool | None = None,
        prune: bool | None = None,
        only: str | None = None,
        only_connection: str | None = None,
        plain_passwords: bool | None = None,
        trust_emails: bool | None = None,
        lazy: bool | None = None,
        invite: bool | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.Import:
        """Starts an import, or a dry run.

        The body is one file. For several files or further input, send `multipart/form-data` with the parts `file`
        (one for each file), `hash_config` (Firebase), `pepper` (Devise) and `columns` (lines of the form
        `Heading=field`). The files are read before the response: if one is broken, the status is 400 with the
        code `invalid_file`, and nothing changes. Importing the same files again creates nobody twice. A node runs
        one import of an account at a time. Permission: `iam:imports:write`.

        `dry_run`: Only reports what the import would do.

        `file_name`: The name of the file in the body, for the report.

        `format`: `conclave`, `keycloak`, `auth0`, `firebase`, `cognito`, `okta`, `supabase`, `django`, `laravel`,
        `devise`, `ldif`, `htpasswd`, `shadow`, `csv` or `xlsx`. By default it is detected.

        `source`: A name for the system that the files come from. Required only to import from two systems with
        the same format.

        `match`: `email`: an existing user with the same email address gets the groups and roles, instead of being
        skipped.

        `update`: Applies what has changed at the source since the last import.

        `prune`: With `update`: disables the users and clients that the source has deleted, and removes the roles
        and nestings that it has removed. The files must be a whole export.

        `only`: `users` or `clients`. By default both.

        `only_connection`: For Auth0: only the users of this connection.

        `plain_passwords`: Accepts passwords in plain text.

        `trust_emails`: Treats unverified email addresses as entered by an administrator. Requires the permission
        `*`.

        `lazy`: Users without a password hash are verified at the password source when they first sign in.

        `invite`: Emails users without a password a link to choose one: 1,000 per day.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/imports",
            WriteOptions,
            options,
            query={
                "dry_run": dry_run,
                "file_name": file_name,
                "format": format,
                "source": source,
                "match": match,
                "update": update,
                "prune": prune,
                "only": only,
                "only_connection": only_connection,
                "plain_passwords": plain_passwords,
                "trust_emails": trust_emails,
                "lazy": lazy,
                "invite": invite,
            },
            upload=body,
            repeatable=False,
            is_transfer=True,
        )
        return cast("types.Import", await self._json(call))

    async def stop_import(self, import_: str, **options: Unpack[WriteOptions]) -> types.Import:
        """Stops an import.

        What was imported stays. To continue, import the same files again. Permission: `iam:imports:write`.

        `import`: The import's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/imports/{import}/stop",
            WriteOptions,
            options,
            path_values={"import": import_},
        )
        return cast("types.Import", await self._json(call))

    async def accept_invitation(self, body: types.Invitee, **options: Unpack[WriteOptions]) -> types.User:
        """Accepts an invitation and creates its user.

        The user has the email address, roles, groups, attributes and end date of the invitation. If the
        invitation has a username that is still free, it replaces `name`. If the password violates the policy, the
        error `weak_password` lists the rules in `breaches`, and the link still works.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/invitations/accept",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.User", await self._json(call))

    async def invite_users(self, body: types.NewInvitations, **options: Unpack[WriteOptions]) -> types.SentInvitations:
        """Invites users by email.

        At most 100 addresses. Each string in `emails` may hold several, as pasted from an email or a spreadsheet:
        with names, other columns and a header row. The link in the email is valid for 7 days, as long as you
        could give its roles, groups and attributes. A new invitation replaces earlier ones to the same address.
        An address gets at most 3 in 15 minutes, and 10 a day; `skipped` lists the addresses beyond that. An
        account can invite at most 1,000 people a day. If the cluster has no SMTP server, the response contains
        the links, which you pass on yourself. With only `iam:users:invite`, you can send `emails`, `language`,
        and `groups` that you manage. That requires an SMTP server, and replaces only your own invitations.
        Permission: `iam:users:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/invitations", WriteOptions, options, json=body)
        return cast("types.SentInvitations", await self._json(call))

    async def list_invitations(
        self,
        *,
        status: Literal["expired"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.InvitationPage:
        """Lists the pending invitations.

        With only `iam:users:invite`, you get your own. Permission: `iam:users:read`.

        `status`: `expired` lists the invitations that expired in the last 30 days, and those whose inviter can no
        longer assign their roles. By default, the list has the invitations that can be accepted.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/invitations",
            ReadOptions,
            options,
            query={"status": status, "limit": limit, "cursor": cursor},
        )
        return cast("types.InvitationPage", await self._json(call))

    def iter_invitations(
        self,
        *,
        status: Literal["expired"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Invitation]:
        """Yields the items of all pages of `list_invitations`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/invitations",
            ReadOptions,
            options,
            query={"status": status, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def withdraw_invitation(self, invitation: str, **options: Unpack[WriteOptions]) -> None:
        """Revokes an invitation: its link no longer works.

        With only `iam:users:invite`, you can revoke your own. Permission: `iam:users:write`.

        `invitation`: The invitation's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/invitations/{invitation}",
            WriteOptions,
            options,
            path_values={"invitation": invitation},
        )
        await self._send(call)

    async def export_sign_in_failures(
        self,
        user: str,
        *,
        format: Literal["csv"],
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Shows why a user's recent sign-ins have failed, as CSV.

        Failed sign-ins, and denials at applications of every protocol: the newest 10 of each audit event, from
        the last 30 days. Requires `iam:audit:read` too, unless you may set the user's password. Permission:
        `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/sign-in-failures",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"format": format},
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def get_lockout(self, user: str, **options: Unpack[ReadOptions]) -> types.Lockout:
        """Shows whether a user is locked out, and the number of failed attempts.

        Wrong passwords are counted separately for each IP address from which the user has signed in before, so
        strangers cannot lock the user out there. Wrong MFA codes are counted together. Permission:
        `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/lockout",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.Lockout", await self._json(call))

    async def get_sign_in_failures(self, user: str, **options: Unpack[ReadOptions]) -> types.SignInFailures:
        """Shows why a user's recent sign-ins have failed.

        Failed sign-ins, and denials at applications of every protocol: the newest 10 of each audit event, from
        the last 30 days. Requires `iam:audit:read` too, unless you may set the user's password. Permission:
        `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/sign-in-failures",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.SignInFailures", await self._json(call))

    async def unlock_user(self, user: str, **options: Unpack[WriteOptions]) -> None:
        """Unlocks a user, and resets the counts of wrong passwords and codes.

        Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/lockout",
            WriteOptions,
            options,
            path_values={"user": user},
        )
        await self._send(call)

    async def add_authenticator_app(
        self,
        user: str,
        body: types.AuthenticatorAppRequest | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.NewAuthenticatorApp:
        """Enrolls an authenticator app (TOTP) for MFA.

        Only for yourself. The app scans `qr` (an SVG image) or opens `uri`, or the user types `secret`; they are
        shown only in this response. Confirm the app with a code within 15 minutes; after that, sign-ins ask for
        it. This requires a sign-in within the last 10 minutes. The error `email_code_needed` asks for a code from
        an email first; `email_changed_recently` lasts until the time in `until`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/factors/totp",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.NewAuthenticatorApp", await self._json(call))

    async def add_passkey(self, user: str, body: types.NewPasskey, **options: Unpack[WriteOptions]) -> types.Factor:
        """Adds a passkey or a security key.

        Only for yourself. A passkey signs you in without a password, and is an MFA factor after one. A security
        key is only an MFA factor, and sign-ins ask for it from now on. Adding the first one ends your other
        sessions and invalidates old recovery codes.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/factors/passkeys",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.Factor", await self._json(call))

    async def add_phone(self, user: str, body: types.PhoneRequest, **options: Unpack[WriteOptions]) -> types.Factor:
        """Enrolls a phone for MFA by SMS.

        Only for yourself, with the same requirements as an authenticator app. Sends a code: confirm the factor
        with it within 5 minutes. For another code, enroll again.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/factors/sms",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.Factor", await self._json(call))

    async def confirm_authenticator_app(
        self,
        user: str,
        factor: str,
        body: types.FactorConfirmation,
        **options: Unpack[WriteOptions],
    ) -> types.Factor:
        """Confirms an authenticator app or a phone with a code.

        Only for yourself. From now on, sign-ins ask for a code from this factor. Adding the first one ends your
        other sessions and invalidates old recovery codes.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `factor`: The factor's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/factors/{factor}/confirm",
            WriteOptions,
            options,
            path_values={"user": user, "factor": factor},
            json=body,
        )
        return cast("types.Factor", await self._json(call))

    async def create_recovery_codes(self, user: str, **options: Unpack[WriteOptions]) -> types.RecoveryCodes:
        """Creates recovery codes, for users who have lost their app or passkey.

        Only for yourself. Each code works once. They are shown only in this response, and replace earlier ones.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/factors/recovery-codes",
            WriteOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.RecoveryCodes", await self._json(call))

    async def get_new_passkey_options(
        self,
        user: str,
        body: types.NewPasskeyRequest | None = None,
        **options: Unpack[CallOptions],
    ) -> types.PasskeyOptions:
        """Begins the WebAuthn registration of a passkey or a security key.

        Only for yourself, and only in web applications at the cluster's URL. This requires a sign-in within the
        last 10 minutes; if the user's sign-ins require MFA, it requires MFA within the last 5 minutes. The error
        `email_code_needed` asks for a code from an email first; `email_changed_recently` lasts until the time in
        `until`. Pass `publicKey` to the browser, and submit the resulting credential within 5 minutes.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/factors/passkeys/options",
            CallOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.PasskeyOptions", await self._json(call))

    async def list_devices(self, user: str, **options: Unpack[ReadOptions]) -> types.RememberedDevicePage:
        """Lists the remembered devices of a user.

        Devices on which the user skips MFA for some days, chosen on the hosted pages or with `remember` in a
        request. Permission: `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/devices",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.RememberedDevicePage", await self._json(call))

    async def list_factors(self, user: str, **options: Unpack[ReadOptions]) -> types.FactorPage:
        """Lists the MFA factors of a user.

        Permission: `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/factors",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.FactorPage", await self._json(call))

    async def remove_device(self, user: str, device: str, **options: Unpack[WriteOptions]) -> None:
        """Removes a remembered device.

        The next sign-in on it requires MFA again. Sessions continue. Permission: `iam:users:write`, except for
        requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `device`: The device's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/devices/{device}",
            WriteOptions,
            options,
            path_values={"user": user, "device": device},
        )
        await self._send(call)

    async def remove_devices(self, user: str, **options: Unpack[WriteOptions]) -> None:
        """Removes all remembered devices of a user.

        The next sign-in on each of them requires MFA again. Sessions continue. Permission: `iam:users:write`,
        except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/devices",
            WriteOptions,
            options,
            path_values={"user": user},
        )
        await self._send(call)

    async def remove_factor(
        self,
        user: str,
        factor: str,
        *,
        sign_out: bool | None = None,
        **options: Unpack[WriteOptions],
    ) -> None:
        """Removes an MFA factor.

        Without an authenticator app, phone or security key, the password is enough to sign in, even if there is a
        passkey, unless the account requires MFA. Removing the last factor also deletes the recovery codes. A lost
        device stays signed in, unless you send `sign_out=true`. Permission: `iam:users:write`, except for
        requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `factor`: The factor's ID.

        `sign_out`: Also signs the user out everywhere but in the caller's own session. That includes applications
        and their offline refresh tokens. For another user, it requires `iam:sessions:end`. Default: `false`.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/factors/{factor}",
            WriteOptions,
            options,
            path_values={"user": user, "factor": factor},
            query={"sign_out": sign_out},
        )
        await self._send(call)

    async def rename_factor(
        self,
        user: str,
        factor: str,
        body: types.FactorPatch,
        **options: Unpack[WriteOptions],
    ) -> types.Factor:
        """Renames an MFA factor.

        Permission: `iam:users:write`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `factor`: The factor's ID.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/users/{user}/factors/{factor}",
            WriteOptions,
            options,
            path_values={"user": user, "factor": factor},
            json=body,
        )
        return cast("types.Factor", await self._json(call))

    async def reset_factors(self, user: str, **options: Unpack[WriteOptions]) -> None:
        """Resets another user's MFA: removes all factors, and ends the user's sessions.

        For users who have lost all their factors. Verify the user's identity first. Permission:
        `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/factors/reset",
            WriteOptions,
            options,
            path_values={"user": user},
        )
        await self._send(call)

    async def send_sign_in_sms(self, body: types.SmsCodeRequest, **options: Unpack[WriteOptions]) -> types.SentSms:
        """Sends the MFA code of a sign-in by SMS.

        Send the code to `/v1/accounts/{account}/sign-in/factor`. It works once, for 5 minutes. A user gets one
        SMS in 30 seconds, and 10 a day (`sms_limit_reached`).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/sign-in/sms",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.SentSms", await self._json(call))

    async def assign_service_account_role(
        self,
        service: str,
        role: str,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Assigns a role to a service account.

        If it has the role already, `changed` is `false`. Permission: `iam:roles:assign`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.

        `role`: The role's name.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/service-accounts/{service}/roles/{role}",
            WriteOptions,
            options,
            path_values={"service": service, "role": role},
        )
        return cast("types.Changed", await self._json(call))

    async def assign_user_role(self, user: str, role: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Assigns a role to a user.

        If it has the role already, `changed` is `false`. Permission: `iam:roles:assign`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `role`: The role's name.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/users/{user}/roles/{role}",
            WriteOptions,
            options,
            path_values={"user": user, "role": role},
        )
        return cast("types.Changed", await self._json(call))

    async def list_role_members(
        self,
        role: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.PrincipalPage:
        """Lists the members of a role.

        Permission: `iam:roles:read`.

        `role`: The role's name.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/roles/{role}/members",
            ReadOptions,
            options,
            path_values={"role": role},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.PrincipalPage", await self._json(call))

    def iter_role_members(
        self,
        role: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Principal]:
        """Yields the items of all pages of `list_role_members`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/roles/{role}/members",
            ReadOptions,
            options,
            path_values={"role": role},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_service_account_permissions(
        self,
        service: str,
        **options: Unpack[ReadOptions],
    ) -> types.ListServiceAccountPermissionsResponse:
        """Lists the permissions of a service account.

        As written in the roles: a trailing `*` is a wildcard. The root user has `*`. Permission:
        `iam:users:read`, except for requests about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts/{service}/permissions",
            ReadOptions,
            options,
            path_values={"service": service},
        )
        return cast("types.ListServiceAccountPermissionsResponse", await self._json(call))

    async def list_service_account_roles(
        self,
        service: str,
        *,
        transitive: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ListServiceAccountRolesResponse:
        """Lists the roles of a service account.

        Permission: `iam:users:read`, except for requests about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.

        `transitive`: `true` includes what is inherited through groups. By default, only what was assigned
        directly is listed.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts/{service}/roles",
            ReadOptions,
            options,
            path_values={"service": service},
            query={"transitive": transitive},
        )
        return cast("types.ListServiceAccountRolesResponse", await self._json(call))

    async def list_user_permissions(
        self,
        user: str,
        **options: Unpack[ReadOptions],
    ) -> types.ListUserPermissionsResponse:
        """Lists the permissions of a user.

        As written in the roles: a trailing `*` is a wildcard. The root user has `*`. Permission:
        `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/permissions",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.ListUserPermissionsResponse", await self._json(call))

    async def list_user_roles(
        self,
        user: str,
        *,
        transitive: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ListUserRolesResponse:
        """Lists the roles of a user.

        Permission: `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `transitive`: `true` includes what is inherited through groups. By default, only what was assigned
        directly is listed.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/roles",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"transitive": transitive},
        )
        return cast("types.ListUserRolesResponse", await self._json(call))

    async def unassign_service_account_role(
        self,
        service: str,
        role: str,
        **options: Unpack[WriteOptions],
    ) -> types.Changed:
        """Removes a role from a service account.

        The change is in effect on every node before the response. Permission: `iam:roles:assign`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.

        `role`: The role's name.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/service-accounts/{service}/roles/{role}",
            WriteOptions,
            options,
            path_values={"service": service, "role": role},
        )
        return cast("types.Changed", await self._json(call))

    async def unassign_user_role(self, user: str, role: str, **options: Unpack[WriteOptions]) -> types.Changed:
        """Removes a role from a user.

        The change is in effect on every node before the response. Permission: `iam:roles:assign`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `role`: The role's name.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/roles/{role}",
            WriteOptions,
            options,
            path_values={"user": user, "role": role},
        )
        return cast("types.Changed", await self._json(call))

    async def confirm_offboarding(self, user: str, client: str, **options: Unpack[WriteOptions]) -> types.Offboarding:
        """Records that a user's access to an application was ended by hand.

        It ends all open items of the application, and requires the right to disable the user. The user must be
        disabled or deleted. Pending requests to the application are still sent. The application's name can stand
        for its client ID. Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/offboarding/{client}/confirm",
            WriteOptions,
            options,
            path_values={"user": user, "client": client},
        )
        return cast("types.Offboarding", await self._json(call))

    async def export_offboarding(
        self,
        user: str,
        *,
        format: Literal["csv"],
        strict: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Shows whether a user's access has ended in each application, as CSV.

        It lists each application that the user has used or was provisioned to, once for each channel, and those
        that were allowed but never opened. It works by ID for 90 days after the user was deleted. Permission:
        `iam:users:read`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `strict`: `true`: `complete` also waits for the applications that were never opened. With the setting
        `strict_offboarding`, it always does.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/offboarding",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"format": format, "strict": strict},
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def export_offboardings(
        self,
        *,
        format: Literal["csv"],
        since: str | None = None,
        until: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists the incomplete offboardings, or all of a period, as CSV.

        They are ordered by user ID. A user who is active again is not listed, nor one who was deleted more than
        90 days ago. Permission: `iam:users:read`.

        `since`: Lists all users who were disabled or deleted from this time on (RFC 3339), also if their
        offboarding is complete.

        `until`: The same for those before this time (RFC 3339).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/offboardings",
            ReadOptions,
            options,
            query={"format": format, "since": since, "until": until},
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def get_offboarding(
        self,
        user: str,
        *,
        strict: bool | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.Offboarding:
        """Shows whether a user's access has ended in each application.

        It lists each application that the user has used or was provisioned to, once for each channel, and those
        that were allowed but never opened. It works by ID for 90 days after the user was deleted. Permission:
        `iam:users:read`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `strict`: `true`: `complete` also waits for the applications that were never opened. With the setting
        `strict_offboarding`, it always does.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/offboarding",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"strict": strict},
        )
        return cast("types.Offboarding", await self._json(call))

    async def list_offboardings(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        since: str | None = None,
        until: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OffboardingPage:
        """Lists the incomplete offboardings, or all of a period.

        They are ordered by user ID. A user who is active again is not listed, nor one who was deleted more than
        90 days ago. Permission: `iam:users:read`.

        `limit`: The page size: 1 to 200, by default 50. With a period, a page can be short or empty and still
        have a `next`.

        `cursor`: `next` from the previous page.

        `since`: Lists all users who were disabled or deleted from this time on (RFC 3339), also if their
        offboarding is complete.

        `until`: The same for those before this time (RFC 3339).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/offboardings",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor, "since": since, "until": until},
        )
        return cast("types.OffboardingPage", await self._json(call))

    def iter_offboardings(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        since: str | None = None,
        until: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Offboarding]:
        """Yields the items of all pages of `list_offboardings`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/offboardings",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor, "since": since, "until": until},
        )
        return self._items(call)

    async def add_organization_domain(
        self,
        organization: str,
        body: types.NewOrganizationDomain,
        **options: Unpack[WriteOptions],
    ) -> types.OrganizationDomain:
        """Adds a domain to an organization.

        Publish its `txt_record`, and then verify it. Until then, it reserves nothing. An organization has at most
        20. Permission: `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/organizations/{organization}/domains",
            WriteOptions,
            options,
            path_values={"organization": organization},
            json=body,
        )
        return cast("types.OrganizationDomain", await self._json(call))

    async def create_organization(
        self,
        body: types.NewOrganization,
        **options: Unpack[WriteOptions],
    ) -> types.CustomerOrganization:
        """Creates an organization.

        It has no members yet. The status is 409 `slug_taken` if another organization has or had the slug.
        Permission: `iam:organizations:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/organizations", WriteOptions, options, json=body)
        return cast("types.CustomerOrganization", await self._json(call))

    async def create_organization_directory(
        self,
        organization: str,
        body: types.NewOrganizationDirectory,
        **options: Unpack[WriteOptions],
    ) -> types.NewOrganizationDirectoryWithKey:
        """Creates a directory (SCIM client) for an organization, with its first key.

        Enter `url` and `api_key` in the system that provisions users. The key is shown only in this response, and
        ends when you no longer administer the organization. The directory sees only the organization's members
        and groups, accepts only addresses at its verified domains, and sets no passwords. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/organizations/{organization}/directories",
            WriteOptions,
            options,
            path_values={"organization": organization},
            json=body,
        )
        return cast("types.NewOrganizationDirectoryWithKey", await self._json(call))

    async def create_organization_directory_key(
        self,
        organization: str,
        directory: str,
        body: types.ApiKeyRequest | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.NewApiKey:
        """Creates another key for an organization's directory.

        A directory has at most five. Permission: `iam:organizations:write`, except for the organization's
        administrators.

        `organization`: The organization's ID or slug.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/organizations/{organization}/directories/{directory}/keys",
            WriteOptions,
            options,
            path_values={"organization": organization, "directory": directory},
            json=body,
        )
        return cast("types.NewApiKey", await self._json(call))

    async def create_organization_identity_provider(
        self,
        organization: str,
        body: types.NewIdentityProvider,
        **options: Unpack[WriteOptions],
    ) -> types.IdentityProvider:
        """Creates an identity provider for an organization.

        `kind` is `oidc`, `entra`, `google` or `saml`, and its URLs must be public. The organization must have a
        verified domain: these are the provider's `domains`. It is always `hidden`, and `groups` maps to the
        account's `organization_roles`. `exclusive` and its options are rejected: use the organization's
        `require_sso`. A session from this provider is good for this organization alone. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/organizations/{organization}/identity-providers",
            WriteOptions,
            options,
            path_values={"organization": organization},
            json=body,
        )
        return cast("types.IdentityProvider", await self._json(call))

    async def delete_organization(self, organization: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes an organization.

        Its own administrators cannot do this. Its sessions end at once, and its users stay. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/organizations/{organization}",
            ConditionalOptions,
            options,
            path_values={"organization": organization},
        )
        await self._send(call)

    async def delete_organization_directory(
        self,
        organization: str,
        directory: str,
        **options: Unpack[WriteOptions],
    ) -> None:
        """Deletes a directory of an organization, and its keys.

        The members and groups that it has provisioned stay. Permission: `iam:organizations:write`, except for the
        organization's administrators.

        `organization`: The organization's ID or slug.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/organizations/{organization}/directories/{directory}",
            WriteOptions,
            options,
            path_values={"organization": organization, "directory": directory},
        )
        await self._send(call)

    async def delete_organization_identity_provider(
        self,
        organization: str,
        provider: str,
        **options: Unpack[ConditionalOptions],
    ) -> None:
        """Deletes an identity provider of an organization.

        The sessions that it opened end. The members stay. Permission: `iam:organizations:write`, except for the
        organization's administrators.

        `organization`: The organization's ID or slug.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}",
            ConditionalOptions,
            options,
            path_values={"organization": organization, "provider": provider},
        )
        await self._send(call)

    async def get_organization(self, organization: str, **options: Unpack[ReadOptions]) -> types.CustomerOrganization:
        """Shows an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}",
            ReadOptions,
            options,
            path_values={"organization": organization},
        )
        return cast("types.CustomerOrganization", await self._json(call))

    async def get_organization_directory(
        self,
        organization: str,
        directory: str,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationDirectory:
        """Shows a directory of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/directories/{directory}",
            ReadOptions,
            options,
            path_values={"organization": organization, "directory": directory},
        )
        return cast("types.OrganizationDirectory", await self._json(call))

    async def get_organization_identity_provider(
        self,
        organization: str,
        provider: str,
        **options: Unpack[ReadOptions],
    ) -> types.IdentityProvider:
        """Shows an identity provider of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}",
            ReadOptions,
            options,
            path_values={"organization": organization, "provider": provider},
        )
        return cast("types.IdentityProvider", await self._json(call))

    async def get_organization_member(
        self,
        organization: str,
        user: str,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationMember:
        """Shows a member of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/members/{user}",
            ReadOptions,
            options,
            path_values={"organization": organization, "user": user},
        )
        return cast("types.OrganizationMember", await self._json(call))

    async def invite_organization_members(
        self,
        organization: str,
        body: types.NewOrganizationInvitations,
        **options: Unpack[WriteOptions],
    ) -> types.SentOrganizationInvitations:
        """Invites people to an organization by email.

        They may be users already. Only the email has the link, so this requires an SMTP server. The link is valid
        for 7 days, as long as you administer the organization. A new invitation replaces the organization's
        earlier one to the same address. An organization can invite at most 100 people a day. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/organizations/{organization}/invitations",
            WriteOptions,
            options,
            path_values={"organization": organization},
            json=body,
        )
        return cast("types.SentOrganizationInvitations", await self._json(call))

    async def join_organization(
        self,
        body: types.OrganizationInvitee,
        **options: Unpack[WriteOptions],
    ) -> types.UserOrganization:
        """Accepts an invitation to an organization, as an existing user.

        You must be the user with the invited address. Somebody without a user calls `POST /invitations/accept`.
        """
        call = Call("POST", "/v1/accounts/{account}/invitations/join", WriteOptions, options, json=body)
        return cast("types.UserOrganization", await self._json(call))

    async def list_organization_audit(
        self,
        organization: str,
        *,
        action: str | None = None,
        since: str | None = None,
        until: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationAuditRecordPage:
        """Reads the audit log of an organization, newest first.

        It has the events `organization.*` about this organization. The account's staff appear without a name or
        an IP address. With `action`, a page can be short or empty and still have a `next`. Permission:
        `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `action`: An event type, such as `organization.add-member`; a trailing `*` is a wildcard.

        `since`: Only records from this time on (RFC 3339).

        `until`: Only records before this time (RFC 3339).

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/audit",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"action": action, "since": since, "until": until, "limit": limit, "cursor": cursor},
        )
        return cast("types.OrganizationAuditRecordPage", await self._json(call))

    def iter_organization_audit(
        self,
        organization: str,
        *,
        action: str | None = None,
        since: str | None = None,
        until: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.OrganizationAuditRecord]:
        """Yields the items of all pages of `list_organization_audit`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/audit",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"action": action, "since": since, "until": until, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_organization_directories(
        self,
        organization: str,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationDirectoryPage:
        """Lists the directories (SCIM clients) of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/directories",
            ReadOptions,
            options,
            path_values={"organization": organization},
        )
        return cast("types.OrganizationDirectoryPage", await self._json(call))

    async def list_organization_directory_keys(
        self,
        organization: str,
        directory: str,
        **options: Unpack[ReadOptions],
    ) -> types.ApiKeyPage:
        """Lists the keys of an organization's directory.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `directory`: The directory's ID or name.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/directories/{directory}/keys",
            ReadOptions,
            options,
            path_values={"organization": organization, "directory": directory},
        )
        return cast("types.ApiKeyPage", await self._json(call))

    async def list_organization_domains(
        self,
        organization: str,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationDomainPage:
        """Lists the domains of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/domains",
            ReadOptions,
            options,
            path_values={"organization": organization},
        )
        return cast("types.OrganizationDomainPage", await self._json(call))

    async def list_organization_groups(
        self,
        organization: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationGroupPage:
        """Lists the groups of an organization.

        Its SCIM clients create them, and set their members. Permission: `iam:organizations:read`, except for the
        organization's administrators.

        `organization`: The organization's ID or slug.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/groups",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.OrganizationGroupPage", await self._json(call))

    def iter_organization_groups(
        self,
        organization: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.OrganizationGroup]:
        """Yields the items of all pages of `list_organization_groups`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/groups",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_organization_identity_providers(
        self,
        organization: str,
        **options: Unpack[ReadOptions],
    ) -> types.IdentityProviderPage:
        """Lists the identity providers of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/identity-providers",
            ReadOptions,
            options,
            path_values={"organization": organization},
        )
        return cast("types.IdentityProviderPage", await self._json(call))

    async def list_organization_invitations(
        self,
        organization: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationInvitationPage:
        """Lists the pending invitations of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/invitations",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.OrganizationInvitationPage", await self._json(call))

    def iter_organization_invitations(
        self,
        organization: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.OrganizationInvitation]:
        """Yields the items of all pages of `list_organization_invitations`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/invitations",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_organization_members(
        self,
        organization: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationMemberPage:
        """Lists the members of an organization.

        Permission: `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/members",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.OrganizationMemberPage", await self._json(call))

    def iter_organization_members(
        self,
        organization: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.OrganizationMember]:
        """Yields the items of all pages of `list_organization_members`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/members",
            ReadOptions,
            options,
            path_values={"organization": organization},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_organization_roles(
        self,
        organization: str,
        **options: Unpack[ReadOptions],
    ) -> types.OrganizationRolePage:
        """Lists the roles that an organization can assign.

        These are the account's `organization_roles`. Permission: `iam:organizations:read`, except for the
        organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations/{organization}/roles",
            ReadOptions,
            options,
            path_values={"organization": organization},
        )
        return cast("types.OrganizationRolePage", await self._json(call))

    async def list_organizations(
        self,
        *,
        prefix: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.CustomerOrganizationPage:
        """Lists the organizations, ordered by slug.

        Permission: `iam:organizations:read`.

        `prefix`: Only organizations whose slug begins with this, ignoring case.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations",
            ReadOptions,
            options,
            query={"prefix": prefix, "limit": limit, "cursor": cursor},
        )
        return cast("types.CustomerOrganizationPage", await self._json(call))

    def iter_organizations(
        self,
        *,
        prefix: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.CustomerOrganization]:
        """Yields the items of all pages of `list_organizations`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/organizations",
            ReadOptions,
            options,
            query={"prefix": prefix, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_user_organizations(
        self,
        user: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.UserOrganizationPage:
        """Lists the organizations of a user.

        Permission: `iam:organizations:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/organizations",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.UserOrganizationPage", await self._json(call))

    def iter_user_organizations(
        self,
        user: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.UserOrganization]:
        """Yields the items of all pages of `list_user_organizations`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/organizations",
            ReadOptions,
            options,
            path_values={"user": user},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def remove_organization_domain(
        self,
        organization: str,
        domain: str,
        **options: Unpack[WriteOptions],
    ) -> None:
        """Removes a domain from an organization.

        Its identity providers and directories no longer accept addresses there. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `domain`: The part of an email address after the @.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/organizations/{organization}/domains/{domain}",
            WriteOptions,
            options,
            path_values={"organization": organization, "domain": domain},
        )
        await self._send(call)

    async def remove_organization_member(self, organization: str, user: str, **options: Unpack[WriteOptions]) -> None:
        """Removes a member from an organization.

        The member's sessions there end, with the roles on and below the organization, and the invitations and
        SCIM keys that the member has created. Members may remove themselves. The status is 409 `would_lock_out`
        for the last administrator. Permission: `iam:organizations:write`, except for the organization's
        administrators.

        `organization`: The organization's ID or slug.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/organizations/{organization}/members/{user}",
            WriteOptions,
            options,
            path_values={"organization": organization, "user": user},
        )
        await self._send(call)

    async def revoke_organization_directory_key(
        self,
        organization: str,
        directory: str,
        key: str,
        **options: Unpack[WriteOptions],
    ) -> None:
        """Revokes a key of an organization's directory.

        Permission: `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `directory`: The directory's ID or name.

        `key`: The API key's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/organizations/{organization}/directories/{directory}/keys/{key}",
            WriteOptions,
            options,
            path_values={"organization": organization, "directory": directory, "key": key},
        )
        await self._send(call)

    async def revoke_organization_invitation(
        self,
        organization: str,
        invitation: str,
        **options: Unpack[WriteOptions],
    ) -> None:
        """Revokes an invitation to an organization.

        Permission: `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `invitation`: The invitation's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/organizations/{organization}/invitations/{invitation}",
            WriteOptions,
            options,
            path_values={"organization": organization, "invitation": invitation},
        )
        await self._send(call)

    async def set_organization_group_roles(
        self,
        organization: str,
        group: str,
        body: types.OrganizationGroupRoles,
        **options: Unpack[WriteOptions],
    ) -> types.OrganizationGroup:
        """Replaces the roles that a group gives in its organization.

        Permission: `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `group`: The group's ID or name.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/organizations/{organization}/groups/{group}/roles",
            WriteOptions,
            options,
            path_values={"organization": organization, "group": group},
            json=body,
        )
        return cast("types.OrganizationGroup", await self._json(call))

    async def set_organization_member(
        self,
        organization: str,
        user: str,
        body: types.OrganizationMembership,
        **options: Unpack[WriteOptions],
    ) -> types.OrganizationMember:
        """Adds a member to an organization, or replaces its roles.

        Adding a user and changing `expires_at` require `iam:organizations:write`; the organization's
        administrators invite instead. The status is 409 `would_lock_out` for its last administrator. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/organizations/{organization}/members/{user}",
            WriteOptions,
            options,
            path_values={"organization": organization, "user": user},
            json=body,
        )
        return cast("types.OrganizationMember", await self._json(call))

    async def test_organization_identity_provider(
        self,
        organization: str,
        provider: str,
        **options: Unpack[ReadOptions],
    ) -> types.TestedIdentityProvider:
        """Tests the connection to an identity provider of an organization.

        This reads the discovery document and the signing keys, or for SAML the metadata URL. Permission:
        `iam:organizations:read`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}/test",
            ReadOptions,
            options,
            path_values={"organization": organization, "provider": provider},
        )
        return cast("types.TestedIdentityProvider", await self._json(call))

    async def update_organization(
        self,
        organization: str,
        body: types.OrganizationPatch,
        **options: Unpack[ConditionalOptions],
    ) -> types.CustomerOrganization:
        """Changes an organization.

        Its administrators cannot change `attributes` and `max_members`. Enabling `require_sso` requires a session
        from its identity provider, or `*`. Sessions that do not meet stricter settings end. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/organizations/{organization}",
            ConditionalOptions,
            options,
            path_values={"organization": organization},
            json=body,
        )
        return cast("types.CustomerOrganization", await self._json(call))

    async def update_organization_identity_provider(
        self,
        organization: str,
        provider: str,
        body: types.IdentityProviderSettings,
        **options: Unpack[ConditionalOptions],
    ) -> types.IdentityProvider:
        """Changes, disables or enables an identity provider of an organization.

        With `require_sso`, the status is 409 `would_lock_out` for the last enabled provider. Permission:
        `iam:organizations:write`, except for the organization's administrators.

        `organization`: The organization's ID or slug.

        `provider`: The identity provider's ID.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}",
            ConditionalOptions,
            options,
            path_values={"organization": organization, "provider": provider},
            json=body,
        )
        return cast("types.IdentityProvider", await self._json(call))

    async def verify_organization_domain(
        self,
        organization: str,
        domain: str,
        body: types.DomainVerification | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.OrganizationDomain:
        """Verifies a domain of an organization by its TXT record.

        The status is 409 `domain_not_verified` if the record is not found, and `domain_taken` if another
        organization or an identity provider of the account has the domain. Keep the record: a domain is suspended
        when it has been missing for 7 days. Permission: `iam:organizations:write`, except for the organization's
        administrators.

        `organization`: The organization's ID or slug.

        `domain`: The part of an email address after the @.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/organizations/{organization}/domains/{domain}/verify",
            WriteOptions,
            options,
            path_values={"organization": organization, "domain": domain},
            json=body,
        )
        return cast("types.OrganizationDomain", await self._json(call))

    async def delete_password_source(self, **options: Unpack[WriteOptions]) -> None:
        """Deletes the password source.

        Users who are still waiting must reset their password, unless another source is set. Permission: `*`.
        """
        call = Call("DELETE", "/v1/accounts/{account}/password-source", WriteOptions, options)
        await self._send(call)

    async def get_password_source(self, **options: Unpack[ReadOptions]) -> types.PasswordSource:
        """Shows the password source, and how many users are waiting.

        Permission: `*`.
        """
        call = Call("GET", "/v1/accounts/{account}/password-source", ReadOptions, options)
        return cast("types.PasswordSource", await self._json(call))

    async def set_password_source(
        self,
        body: types.NewPasswordSource,
        **options: Unpack[WriteOptions],
    ) -> types.PasswordSource:
        """Creates or replaces the password source.

        The source verifies the password of each user who was imported with `lazy`, until the user has a password
        here. It receives passwords, and decides who signs in. Permission: `*`.
        """
        call = Call("PUT", "/v1/accounts/{account}/password-source", WriteOptions, options, json=body)
        return cast("types.PasswordSource", await self._json(call))

    async def change_password(self, body: types.PasswordChange, **options: Unpack[WriteOptions]) -> None:
        """Changes a password without a token, and ends all sessions of the user.

        For users whose password has expired, so that they cannot sign in. Limits, errors and audit records are
        those of a sign-in. Users with MFA get `second_factor_required`: they change the password when they are
        signed in, or on the page that the error names.
        """
        call = Call("POST", "/v1/accounts/{account}/password", WriteOptions, options, json=body, authenticated=False)
        await self._send(call)

    async def judge_password(
        self,
        body: types.PasswordQuestion,
        **options: Unpack[ReadOptions],
    ) -> types.PasswordStrength:
        """Rates the strength of a password, and lists the policy rules that it violates.

        The password is not stored, and not compared with earlier ones.
        """
        call = Call("POST", "/v1/accounts/{account}/password-strength", ReadOptions, options, json=body)
        return cast("types.PasswordStrength", await self._json(call))

    async def confirm_provisioned_user(
        self,
        client: str,
        user: str,
        body: types.LinkConfirmation,
        **options: Unpack[WriteOptions],
    ) -> None:
        """Confirms the held account of a user.

        The account is then linked, and activated or deactivated as the user's access requires. Permission:
        `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/provisioning/users/{user}/confirm",
            WriteOptions,
            options,
            path_values={"client": client, "user": user},
            json=body,
        )
        await self._send(call)

    async def deactivate_orphaned_accounts(
        self,
        client: str,
        body: types.OrphanSelection,
        **options: Unpack[WriteOptions],
    ) -> types.OrphanQueue:
        """Queues the deactivation of orphaned accounts.

        Take care: the application's own owner is usually among the orphaned accounts. Permission:
        `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/provisioning/deactivations",
            WriteOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.OrphanQueue", await self._json(call))

    async def delete_provisioning(self, client: str, **options: Unpack[ConditionalOptions]) -> None:
        """Ends the provisioning of an application, and forgets its links.

        Nothing is sent: users who are active in the application stay active there. Permission:
        `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/clients/{client}/provisioning",
            ConditionalOptions,
            options,
            path_values={"client": client},
        )
        await self._send(call)

    async def export_orphaned_accounts(
        self,
        client: str,
        *,
        format: Literal["csv"],
        **options: Unpack[ReadOptions],
    ) -> bytes:
        """Lists the active accounts of an application that belong to no allowed user, as CSV.

        It reads the application, also while provisioning is paused, and requires the rights to change
        provisioning. Follow `next`, and check `complete` in the last part. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/orphans",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"format": format},
            is_transfer=True,
        )
        return (await self._send(call)).content

    async def forget_provisioned_user(self, client: str, user: str, **options: Unpack[WriteOptions]) -> None:
        """Forgets the link of a user to an account in the application.

        Nothing is sent, and the account there is no longer changed or deactivated. A user who has access is
        searched and linked again. Name a deleted user by ID. Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/clients/{client}/provisioning/users/{user}",
            WriteOptions,
            options,
            path_values={"client": client, "user": user},
        )
        await self._send(call)

    async def get_orphaned_accounts(
        self,
        client: str,
        *,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OrphanPage:
        """Lists the active accounts of an application that belong to no allowed user.

        It reads the application, also while provisioning is paused, and requires the rights to change
        provisioning. Follow `next`, and check `complete` in the last part. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `cursor`: `next` from the previous part.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/orphans",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"cursor": cursor},
        )
        return cast("types.OrphanPage", await self._json(call))

    async def get_provisioning(self, client: str, **options: Unpack[ReadOptions]) -> types.Provisioning:
        """Shows the provisioning settings of an application, and their status.

        The caller also needs `iam:users:read`. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning",
            ReadOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.Provisioning", await self._json(call))

    async def list_orphan_deactivations(
        self,
        client: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.OrphanDeactivationPage:
        """Lists the requested deactivations of orphaned accounts, with their results.

        The caller also needs `iam:users:read`. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/deactivations",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.OrphanDeactivationPage", await self._json(call))

    def iter_orphan_deactivations(
        self,
        client: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.OrphanDeactivation]:
        """Yields the items of all pages of `list_orphan_deactivations`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/deactivations",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_provisioned_groups(
        self,
        client: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ProvisionedGroupPage:
        """Lists the groups of a provisioned application.

        The caller also needs `iam:users:read`. Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/groups",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.ProvisionedGroupPage", await self._json(call))

    def iter_provisioned_groups(
        self,
        client: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.ProvisionedGroup]:
        """Yields the items of all pages of `list_provisioned_groups`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/groups",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_provisioned_users(
        self,
        client: str,
        *,
        state: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ProvisionedUserPage:
        """Lists the users of a provisioned application.

        Those whom it should have, and those who were ever sent. The caller also needs `iam:users:read`.
        Permission: `iam:clients:read`.

        `client`: The client's ID (`client_id` in OpenID Connect).

        `state`: Only users in this state: `active`, `deactivated`, `pending`, `failed`, `held` or `unverified`.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/users",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"state": state, "limit": limit, "cursor": cursor},
        )
        return cast("types.ProvisionedUserPage", await self._json(call))

    def iter_provisioned_users(
        self,
        client: str,
        *,
        state: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.ProvisionedUser]:
        """Yields the items of all pages of `list_provisioned_users`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/clients/{client}/provisioning/users",
            ReadOptions,
            options,
            path_values={"client": client},
            query={"state": state, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def preview_provisioning(self, client: str, **options: Unpack[WriteOptions]) -> types.ProvisioningPreview:
        """Tests the token, and counts what active provisioning would send.

        It works while provisioning is paused, and changes nothing, neither here nor in the application.
        Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/provisioning/preview",
            WriteOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.ProvisioningPreview", await self._json(call))

    async def set_provisioning(
        self,
        client: str,
        body: types.NewProvisioning,
        **options: Unpack[ConditionalOptions],
    ) -> types.Provisioning:
        """Sets up or replaces SCIM provisioning to an application.

        The application gets the active users whom its access rule admits; linked users who lose access are
        deactivated there. New settings are `paused` unless `state` says otherwise. A new `url` forgets all links
        and requires `token`. For all changes of provisioning, the caller also needs `iam:users:read`, and `*` or
        a role that manages all roles and groups. Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/clients/{client}/provisioning",
            ConditionalOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.Provisioning", await self._json(call))

    async def sync_provisioning(self, client: str, **options: Unpack[WriteOptions]) -> types.Provisioning:
        """Retries failures, and compares all links with the application.

        It has finished when `sync_pending` is `false`. A sync also runs daily, but never while paused.
        Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/clients/{client}/provisioning/sync",
            WriteOptions,
            options,
            path_values={"client": client},
        )
        return cast("types.Provisioning", await self._json(call))

    async def update_provisioning(
        self,
        client: str,
        body: types.ProvisioningPatch,
        **options: Unpack[ConditionalOptions],
    ) -> types.Provisioning:
        """Changes, pauses or resumes the provisioning of an application.

        Permission: `iam:clients:write`.

        `client`: The client's ID (`client_id` in OpenID Connect).
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/clients/{client}/provisioning",
            ConditionalOptions,
            options,
            path_values={"client": client},
            json=body,
        )
        return cast("types.Provisioning", await self._json(call))

    async def register_user(self, body: types.Registration, **options: Unpack[WriteOptions]) -> types.User:
        """Registers the caller as a user.

        The account's setting `registration` must be open; it also lists the roles that the user is assigned.
        Otherwise, and if there is no such account, the status is 403 (`registration_closed`). If the password
        violates the policy, the error `weak_password` lists the rules in `breaches`.
        """
        call = Call("POST", "/v1/accounts/{account}/register", WriteOptions, options, json=body, authenticated=False)
        return cast("types.User", await self._json(call))

    async def delete_resource(
        self,
        type: str,
        id: str,
        *,
        delete_bindings: bool | None = None,
        **options: Unpack[ConditionalOptions],
    ) -> None:
        """Deletes a registered resource.

        It also requires all permissions of its type, such as `record:*`. Its role bindings stay, unless
        `delete_bindings` is set, which also works for an unregistered resource with bindings. The status is 409
        with `resource_has_children` while it is a parent. For an ID that no path carries (see `setResource`), use
        the action `delete_resource` of a transaction. Permission: `iam:resources:write`.

        `type`: The resource's type: 1 to 64 letters, digits and `_`, with `::` between namespaces.

        `id`: The resource's ID, percent-encoded. A path cannot carry an ID that has `\\`, or whose parts between
        slashes are empty, `.` or `..`: use a transaction, and the filter `id` of the list.

        `delete_bindings`: Also deletes all role bindings on the resource, which requires the right to remove
        their roles.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/resources/{type}/{id}",
            ConditionalOptions,
            options,
            path_values={"type": type, "id": id},
            query={"delete_bindings": delete_bindings},
        )
        await self._send(call)

    async def get_resource(self, type: str, id: str, **options: Unpack[ReadOptions]) -> types.Resource:
        """Shows a registered resource.

        For an ID that no path carries (see `setResource`), use the filter `id` of `listResources`. Permission:
        `iam:resources:read`.

        `type`: The resource's type: 1 to 64 letters, digits and `_`, with `::` between namespaces.

        `id`: The resource's ID, percent-encoded. A path cannot carry an ID that has `\\`, or whose parts between
        slashes are empty, `.` or `..`: use a transaction, and the filter `id` of the list.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/resources/{type}/{id}",
            ReadOptions,
            options,
            path_values={"type": type, "id": id},
        )
        return cast("types.Resource", await self._json(call))

    async def list_resources(
        self,
        type: str,
        *,
        id: str | None = None,
        parent: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ResourcePage:
        """Lists the registered resources of a type.

        They are ordered by ID. Permission: `iam:resources:read`.

        `type`: The resource's type: 1 to 64 letters, digits and `_`, with `::` between namespaces.

        `id`: Only the resource with this ID. Use it for an ID that a path cannot carry, such as `..`.

        `parent`: Only the direct children of this resource, such as `folder/7`.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/resources/{type}",
            ReadOptions,
            options,
            path_values={"type": type},
            query={"id": id, "parent": parent, "limit": limit, "cursor": cursor},
        )
        return cast("types.ResourcePage", await self._json(call))

    def iter_resources(
        self,
        type: str,
        *,
        id: str | None = None,
        parent: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Resource]:
        """Yields the items of all pages of `list_resources`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/resources/{type}",
            ReadOptions,
            options,
            path_values={"type": type},
            query={"id": id, "parent": parent, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def set_resource(
        self,
        type: str,
        id: str,
        body: types.ResourceRequest,
        **options: Unpack[ConditionalOptions],
    ) -> types.Resource:
        """Registers a resource, or replaces its parents and attributes.

        A role on a parent also applies to the resource, so this also requires all permissions of its type, such
        as `record:*`. A new parent for a resource that has children requires those of all types below it. The
        status is 409 with `resource_cycle` if the resource would be its own ancestor, and with
        `too_many_ancestors` if it would have more than 64. No path carries an ID that has a backslash, `//`, a
        `/` at either end, or `.` or `..` as a segment, such as a URL: the status is 404 with `route_not_found`.
        Use the action `set_resource` of a transaction for it. Permission: `iam:resources:write`.

        `type`: The resource's type: 1 to 64 letters, digits and `_`, with `::` between namespaces.

        `id`: The resource's ID, percent-encoded. A path cannot carry an ID that has `\\`, or whose parts between
        slashes are empty, `.` or `..`: use a transaction, and the filter `id` of the list.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/resources/{type}/{id}",
            ConditionalOptions,
            options,
            path_values={"type": type, "id": id},
            json=body,
        )
        return cast("types.Resource", await self._json(call))

    async def create_role(self, body: types.NewRole, **options: Unpack[WriteOptions]) -> types.Role:
        """Creates a role.

        You can only grant permissions that you have yourself. If you manage all roles, this applies only to `*`
        and to permissions that start with `iam:` or `admin:`. Permission: `iam:roles:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/roles", WriteOptions, options, json=body)
        return cast("types.Role", await self._json(call))

    async def delete_role(self, role: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a role and removes it from all its members.

        Permission: `iam:roles:write`.

        `role`: The role's name.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/roles/{role}",
            ConditionalOptions,
            options,
            path_values={"role": role},
        )
        await self._send(call)

    async def delete_role_by_name(self, *, name: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a role by a name that cannot be in a path.

        For the names `.` and `..`, which earlier releases allowed. Permission: `iam:roles:write`.

        `name`: The role's name.
        """
        call = Call("DELETE", "/v1/accounts/{account}/roles", ConditionalOptions, options, query={"name": name})
        await self._send(call)

    async def get_role(self, role: str, **options: Unpack[ReadOptions]) -> types.Role:
        """Shows a role.

        Permission: `iam:roles:read`.

        `role`: The role's name.
        """
        call = Call("GET", "/v1/accounts/{account}/roles/{role}", ReadOptions, options, path_values={"role": role})
        return cast("types.Role", await self._json(call))

    async def list_roles(
        self,
        *,
        assignable: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.RolePage:
        """Lists the roles.

        Without the permission, a manager of named roles gets those roles. Permission: `iam:roles:read`.

        `assignable`: With `true`, only the roles that you can give to others. A short page can then have `next`.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/roles",
            ReadOptions,
            options,
            query={"assignable": assignable, "limit": limit, "cursor": cursor},
        )
        return cast("types.RolePage", await self._json(call))

    def iter_roles(
        self,
        *,
        assignable: bool | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.Role]:
        """Yields the items of all pages of `list_roles`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/roles",
            ReadOptions,
            options,
            query={"assignable": assignable, "limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def update_role(self, role: str, body: types.RolePatch, **options: Unpack[ConditionalOptions]) -> types.Role:
        """Changes a role.

        Permission: `iam:roles:write`.

        `role`: The role's name.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/roles/{role}",
            ConditionalOptions,
            options,
            path_values={"role": role},
            json=body,
        )
        return cast("types.Role", await self._json(call))

    async def delete_sms_gateway(self, **options: Unpack[WriteOptions]) -> None:
        """Deletes the SMS gateway.

        Users whose only factor is a phone then need a recovery code, or a reset of their MFA. Permission: `*`.
        """
        call = Call("DELETE", "/v1/accounts/{account}/sms", WriteOptions, options)
        await self._send(call)

    async def get_sms_gateway(self, **options: Unpack[ReadOptions]) -> types.SmsGateway:
        """Shows the SMS gateway, its usage and its last error.

        Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/sms", ReadOptions, options)
        return cast("types.SmsGateway", await self._json(call))

    async def send_test_sms(self, body: types.TestSms, **options: Unpack[WriteOptions]) -> types.SentSms:
        """Sends a test message through the SMS gateway.

        Permission: `*`.
        """
        call = Call("POST", "/v1/accounts/{account}/sms/test", WriteOptions, options, json=body)
        return cast("types.SentSms", await self._json(call))

    async def set_sms_gateway(self, body: types.NewSmsGateway, **options: Unpack[WriteOptions]) -> types.SmsGateway:
        """Creates or replaces the SMS gateway.

        The gateway sees all codes. Users can enroll once `second_factor_kinds` in the settings has `sms`.
        Permission: `*`.
        """
        call = Call("PUT", "/v1/accounts/{account}/sms", WriteOptions, options, json=body)
        return cast("types.SmsGateway", await self._json(call))

    async def confirm_service_account_credentials(self, service: str, **options: Unpack[WriteOptions]) -> None:
        """Confirms the credentials of a service account and its clients.

        You vouch that only their owner has them. You and any authors of your own credentials replace their
        authors. So they stay when anybody grants rights that each of you could grant. Only a user can confirm,
        with the rights to set them, and never their own. Permission: `iam:service-accounts:write`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/service-accounts/{service}/confirm-credentials",
            WriteOptions,
            options,
            path_values={"service": service},
        )
        await self._send(call)

    async def create_api_key(
        self,
        service: str,
        body: types.ApiKeyRequest | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.NewApiKey:
        """Creates another API key.

        The key is shown only in this response. Permission: `iam:service-accounts:write`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/service-accounts/{service}/keys",
            WriteOptions,
            options,
            path_values={"service": service},
            json=body,
        )
        return cast("types.NewApiKey", await self._json(call))

    async def create_service_account(
        self,
        body: types.NewServiceAccount,
        **options: Unpack[WriteOptions],
    ) -> types.NewServiceAccountWithKey:
        """Creates a service account with an API key.

        The key is shown only in this response. Permission: `iam:service-accounts:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/service-accounts", WriteOptions, options, json=body)
        return cast("types.NewServiceAccountWithKey", await self._json(call))

    async def delete_service_account(self, service: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a service account, its keys and sessions.

        Permission: `iam:service-accounts:write`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/service-accounts/{service}",
            ConditionalOptions,
            options,
            path_values={"service": service},
        )
        await self._send(call)

    async def disable_service_account(
        self,
        service: str,
        **options: Unpack[ConditionalOptions],
    ) -> types.ServiceAccount:
        """Disables a service account.

        Permission: `iam:service-accounts:write`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/service-accounts/{service}/disable",
            ConditionalOptions,
            options,
            path_values={"service": service},
        )
        return cast("types.ServiceAccount", await self._json(call))

    async def enable_service_account(
        self,
        service: str,
        **options: Unpack[ConditionalOptions],
    ) -> types.ServiceAccount:
        """Enables a service account again.

        Permission: `iam:service-accounts:write`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/service-accounts/{service}/enable",
            ConditionalOptions,
            options,
            path_values={"service": service},
        )
        return cast("types.ServiceAccount", await self._json(call))

    async def get_service_account(self, service: str, **options: Unpack[ReadOptions]) -> types.ServiceAccount:
        """Shows a service account.

        Permission: `iam:service-accounts:read`, except for requests about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts/{service}",
            ReadOptions,
            options,
            path_values={"service": service},
        )
        return cast("types.ServiceAccount", await self._json(call))

    async def list_api_keys(self, service: str, **options: Unpack[ReadOptions]) -> types.ApiKeyPage:
        """Lists the API keys of a service account.

        The keys themselves cannot be shown again. Permission: `iam:service-accounts:read`, except for requests
        about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts/{service}/keys",
            ReadOptions,
            options,
            path_values={"service": service},
        )
        return cast("types.ApiKeyPage", await self._json(call))

    async def list_service_account_credential_authors(
        self,
        service: str,
        **options: Unpack[ReadOptions],
    ) -> types.CredentialAuthorsPage:
        """Lists who has set the credentials of a service account and its clients.

        New administrative rights revoke a credential if one of its authors could not have granted them. What a
        holder of `*` has set or confirmed is not listed. Permission: `iam:service-accounts:read`, except for
        requests about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts/{service}/credential-authors",
            ReadOptions,
            options,
            path_values={"service": service},
        )
        return cast("types.CredentialAuthorsPage", await self._json(call))

    async def list_service_accounts(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.ServiceAccountPage:
        """Lists the service accounts.

        Permission: `iam:service-accounts:read`.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.ServiceAccountPage", await self._json(call))

    def iter_service_accounts(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.ServiceAccount]:
        """Yields the items of all pages of `list_service_accounts`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts",
            ReadOptions,
            options,
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def revoke_api_key(self, service: str, key: str, **options: Unpack[WriteOptions]) -> None:
        """Revokes an API key, and ends its sessions.

        Permission: `iam:service-accounts:write`.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.

        `key`: The API key's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/service-accounts/{service}/keys/{key}",
            WriteOptions,
            options,
            path_values={"service": service, "key": key},
        )
        await self._send(call)

    async def end_service_account_sessions(self, service: str, **options: Unpack[WriteOptions]) -> None:
        """Ends all sessions of a service account.

        After the response, every node rejects their tokens. Permission: `iam:sessions:end`, except for requests
        about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/service-accounts/{service}/sessions",
            WriteOptions,
            options,
            path_values={"service": service},
        )
        await self._send(call)

    async def end_session(self, session: str, **options: Unpack[WriteOptions]) -> None:
        """Ends a session; `me` signs out.

        After the response, every node rejects its tokens.

        `session`: The session's ID, or `me` for your own session.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/sessions/{session}",
            WriteOptions,
            options,
            path_values={"session": session},
        )
        await self._send(call)

    async def end_user_sessions(self, user: str, **options: Unpack[WriteOptions]) -> None:
        """Ends all sessions of a user.

        After the response, every node rejects their tokens. Permission: `iam:sessions:end`, except for requests
        about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/sessions",
            WriteOptions,
            options,
            path_values={"user": user},
        )
        await self._send(call)

    async def list_service_account_sessions(self, service: str, **options: Unpack[ReadOptions]) -> types.SessionPage:
        """Lists the active sessions of a service account.

        Permission: `iam:sessions:read`, except for requests about yourself.

        `service`: The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the
        value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/service-accounts/{service}/sessions",
            ReadOptions,
            options,
            path_values={"service": service},
        )
        return cast("types.SessionPage", await self._json(call))

    async def list_user_sessions(self, user: str, **options: Unpack[ReadOptions]) -> types.SessionPage:
        """Lists the active sessions of a user.

        Permission: `iam:sessions:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/sessions",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.SessionPage", await self._json(call))

    async def get_settings(self, **options: Unpack[ReadOptions]) -> types.Settings:
        """Shows the account's settings.

        Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/settings", ReadOptions, options)
        return cast("types.Settings", await self._json(call))

    async def update_settings(
        self,
        body: types.SettingsPatch,
        **options: Unpack[ConditionalOptions],
    ) -> types.Settings:
        """Changes the account's settings.

        Each setting in the body is replaced as a whole. To open registration, to disable its approval or to add
        domains, you must have the permissions of the roles that it assigns. A new password policy does not apply
        to existing passwords, except the maximum age. Users who are required to use MFA cannot sign in through
        the older APIs, which do not support it. Permission: `iam:settings:write`.
        """
        call = Call("PATCH", "/v1/accounts/{account}/settings", ConditionalOptions, options, json=body)
        return cast("types.Settings", await self._json(call))

    async def complete_sign_in_request(
        self,
        handle: str,
        body: types.SignInRequestCompletion | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.CompletedSignInRequest:
        """Completes the request of an own sign-in page.

        Send the token of a sign-in that had this handle as `request`: any other gets 401. Then open
        `continue_url` in the browser that began the request. It works once, for 60 seconds, and ends the token's
        session.

        `handle`: The parameter `request` in the URL of the own sign-in page.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/sign-in-requests/{handle}/complete",
            ReadOptions,
            options,
            path_values={"handle": handle},
            json=body,
        )
        return cast("types.CompletedSignInRequest", await self._json(call))

    async def get_passkey_sign_in_options(
        self,
        body: types.PasskeySignInRequest | None = None,
        **options: Unpack[CallOptions],
    ) -> types.PasskeyOptions:
        """Begins a sign-in with a passkey.

        Browsers use passkeys only at the cluster's URL, so this is for web applications served there. Other
        applications sign their users in with OpenID Connect. With the `flow` of a sign-in whose password was
        correct, the browser offers that user's passkeys and security keys.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/sign-in/passkey/options",
            CallOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.PasskeyOptions", await self._json(call))

    async def get_sign_in_request(self, handle: str, **options: Unpack[ReadOptions]) -> types.SignInRequest:
        """Shows the request that waits on an application's own sign-in page.

        It requires no token. The status is 410 `link_expired` if the handle is used, or older than an hour.

        `handle`: The parameter `request` in the URL of the own sign-in page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/sign-in-requests/{handle}",
            ReadOptions,
            options,
            path_values={"handle": handle},
            authenticated=False,
        )
        return cast("types.SignInRequest", await self._json(call))

    async def request_sign_in_code(
        self,
        body: types.MailCodeRequest,
        **options: Unpack[WriteOptions],
    ) -> types.MailCodeFlow:
        """Emails a code for passwordless sign-in.

        Requires the account setting `sign_in_by_mail`. The response is the same whether or not the user exists.
        The code is valid for 10 minutes, and only with this `flow`. A user gets at most 3 unused codes in 15
        minutes and 10 a day; after that, the next one when the last has expired. An address that users entered
        themselves gets codes only after it is confirmed.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/sign-in/email",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.MailCodeFlow", await self._json(call))

    async def sign_in(self, body: types.Credentials, **options: Unpack[WriteOptions]) -> types.Tokens:
        """Signs a user in by name or email address.

        The error does not say whether the name or the password is wrong. If the password is correct but expired,
        the code is `password_expired`: change the password first. If the user has MFA, the code is
        `second_factor_required`: send `flow` from the error with a code to
        `/v1/accounts/{account}/sign-in/factor`. If the account requires MFA and the user has no factor yet, the
        code is `second_factor_missing`, and the error names the enrollment page.
        """
        call = Call("POST", "/v1/accounts/{account}/sign-in", WriteOptions, options, json=body, authenticated=False)
        return cast("types.Tokens", await self._json(call))

    async def sign_in_as_root(self, body: types.RootCredentials, **options: Unpack[WriteOptions]) -> types.Tokens:
        """Signs a root user in by email address.

        The error does not say whether the name or the password is wrong. If the password is correct but expired,
        the code is `password_expired`: change the password first. If the user has MFA, the code is
        `second_factor_required`: send `flow` from the error with a code to
        `/v1/accounts/{account}/sign-in/factor`. If the account requires MFA and the user has no factor yet, the
        code is `second_factor_missing`, and the error names the enrollment page.
        """
        call = Call("POST", "/v1/sign-in", WriteOptions, options, json=body, authenticated=False)
        return cast("types.Tokens", await self._json(call))

    async def sign_in_with_api_key(self, body: types.KeyCredentials, **options: Unpack[WriteOptions]) -> types.Tokens:
        """Signs a service account in with an API key.

        There is no refresh token: sign in with the key again.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/service-accounts/sign-in",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.Tokens", await self._json(call))

    async def sign_in_with_factor(self, body: types.SecondFactor, **options: Unpack[WriteOptions]) -> types.Tokens:
        """Finishes a sign-in with an MFA code.

        `code` is a code from an authenticator app or an SMS, or a recovery code. After a wrong one
        (`bad_credentials`), send another with the same `flow`. If the error code is `sign_in_expired`, start
        again with the password. With `remember`, the response has a `device`: later sign-ins that send it skip
        MFA.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/sign-in/factor",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.Tokens", await self._json(call))

    async def sign_in_with_mail_code(self, body: types.MailCode, **options: Unpack[WriteOptions]) -> types.Tokens:
        """Signs a user in with the emailed code.

        After a wrong code (`bad_credentials`), you can try another with the same `flow`. After 5 wrong codes, or
        with the error `sign_in_expired`, request a new email. Users with MFA must then verify a factor, as after
        a password.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/sign-in/email/code",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.Tokens", await self._json(call))

    async def sign_in_with_passkey(self, body: types.PasskeySignIn, **options: Unpack[WriteOptions]) -> types.Tokens:
        """Signs a user in with a passkey.

        If the error code is `sign_in_expired`, request new options. A passkey also satisfies MFA, so no other
        factor is asked for. A security key works only after a password.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/sign-in/passkey",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.Tokens", await self._json(call))

    async def delete_theme(self, theme: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a theme with its files.

        The status is 409 `theme_in_use` while a client or the OIDC settings name it. Permission:
        `iam:settings:write`.

        `theme`: The theme's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/themes/{theme}",
            ConditionalOptions,
            options,
            path_values={"theme": theme},
        )
        await self._send(call)

    async def delete_theme_file(self, theme: str, file: str, **options: Unpack[WriteOptions]) -> None:
        """Deletes a file that no field of its theme names.

        Permission: `iam:settings:write`.

        `theme`: The theme's name: 1 to 64 letters, digits and `_ - .`.

        `file`: The file's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/themes/{theme}/files/{file}",
            WriteOptions,
            options,
            path_values={"theme": theme, "file": file},
        )
        await self._send(call)

    async def get_theme(self, theme: str, **options: Unpack[ReadOptions]) -> types.Theme:
        """Shows a theme.

        Permission: `iam:settings:read`.

        `theme`: The theme's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call("GET", "/v1/accounts/{account}/themes/{theme}", ReadOptions, options, path_values={"theme": theme})
        return cast("types.Theme", await self._json(call))

    async def get_theme_file(self, theme: str, file: str, **options: Unpack[ReadOptions]) -> types.ThemeFile:
        """Shows a file of a theme, with its content.

        Permission: `iam:settings:read`.

        `theme`: The theme's name: 1 to 64 letters, digits and `_ - .`.

        `file`: The file's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/themes/{theme}/files/{file}",
            ReadOptions,
            options,
            path_values={"theme": theme, "file": file},
        )
        return cast("types.ThemeFile", await self._json(call))

    async def list_themes(self, **options: Unpack[ReadOptions]) -> types.ThemePage:
        """Lists the themes.

        They are ordered by name. There are at most 20, in one page. Permission: `iam:settings:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/themes", ReadOptions, options)
        return cast("types.ThemePage", await self._json(call))

    async def set_theme(
        self,
        theme: str,
        body: types.ThemeSettings,
        **options: Unpack[ConditionalOptions],
    ) -> types.Theme:
        """Creates a theme, or replaces all of it but its files.

        Upload the files that it names first. To change `css`, `texts` or `font`, you must manage all roles and
        groups, and have recent MFA. Permission: `iam:settings:write`.

        `theme`: The theme's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/themes/{theme}",
            ConditionalOptions,
            options,
            path_values={"theme": theme},
            json=body,
        )
        return cast("types.Theme", await self._json(call))

    async def upload_theme_file(
        self,
        theme: str,
        file: str,
        body: types.NewThemeFile,
        **options: Unpack[WriteOptions],
    ) -> types.ThemeFile:
        """Adds an image or a font to a theme, or replaces it.

        It creates the theme if necessary. In place of JSON, the body may be the file itself, as `curl -T` sends
        it. A theme has at most 12 files, and an account 4 MiB. If the theme has `css`, or the file is its `font`,
        this requires the same as a change of those. Permission: `iam:settings:write`.

        `theme`: The theme's name: 1 to 64 letters, digits and `_ - .`.

        `file`: The file's name: 1 to 64 letters, digits and `_ - .`.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/themes/{theme}/files/{file}",
            WriteOptions,
            options,
            path_values={"theme": theme, "file": file},
            json=body,
        )
        return cast("types.ThemeFile", await self._json(call))

    async def get_status_list(self, list: str, **options: Unpack[ReadOptions]) -> str:
        """Shows which access tokens are revoked, for offline validation.

        An IETF Token Status List: a JWT that is signed with the account's key, with one bit for each of 4,096
        sessions. With the setting `status_lists`, the claim `status` of an access token has this URL and the
        index of its bit. A list is at most 200 ms old, and expires after 60 s. After 404 `status_list_not_found`,
        reject all tokens that refer to the list.

        `list`: The status list's ID, from the claim `status` of a token.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/status-lists/{list}",
            ReadOptions,
            options,
            path_values={"list": list},
            authenticated=False,
        )
        return (await self._send(call)).text

    async def introspect_token(
        self,
        body: types.Token,
        **options: Unpack[ReadOptions],
    ) -> types.Introspection | types.Inactive:
        """Introspects an access token: shows its owner and claims.

        RFC 7662. The body is JSON or a form. Permission: `iam:tokens:introspect`, except for requests about
        yourself.
        """
        call = Call("POST", "/v1/accounts/{account}/tokens/introspect", ReadOptions, options, json=body)
        return cast("types.Introspection | types.Inactive", await self._json(call))

    async def refresh_token(self, body: types.RefreshToken, **options: Unpack[WriteOptions]) -> types.Tokens:
        """Exchanges a refresh token for a new access token.

        A `rotating` refresh token works once, even if several nodes get it at the same time. If it is used again
        after 30 seconds, the session ends.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/tokens/refresh",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.Tokens", await self._json(call))

    async def revoke_token(self, body: types.Token, **options: Unpack[WriteOptions]) -> dict[str, Any]:
        """Revokes an access or refresh token, and ends its session.

        After the response, every node rejects all tokens of the session. If there is no such session, the status
        is 200 too (RFC 7009). The body is JSON or a form.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/tokens/revoke",
            WriteOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("dict[str, Any]", await self._json(call))

    async def validate_token(self, body: types.Token, **options: Unpack[ReadOptions]) -> types.Validity:
        """Checks whether an access token is valid.

        Needs no other token. It sees revocations at once.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/tokens/validate",
            ReadOptions,
            options,
            json=body,
            authenticated=False,
        )
        return cast("types.Validity", await self._json(call))

    async def commit_transaction(self, body: types.Transaction, **options: Unpack[WriteOptions]) -> types.Committed:
        """Applies several actions atomically.

        1 to 100 actions, each evaluated after the previous ones. `preconditions` list the revisions that
        resources must still have; 0 means that the resource must not exist.
        """
        call = Call("POST", "/v1/accounts/{account}/transactions", WriteOptions, options, json=body)
        return cast("types.Committed", await self._json(call))

    async def confirm_user_credentials(self, user: str, **options: Unpack[WriteOptions]) -> None:
        """Confirms the credentials that somebody else has set for a user.

        You vouch that only their owner has them. You and any authors of your own credentials replace their
        authors. So they stay when anybody grants rights that each of you could grant. Only a user can confirm,
        with the rights to set them, and never their own. Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/confirm-credentials",
            WriteOptions,
            options,
            path_values={"user": user},
        )
        await self._send(call)

    async def create_app_password(
        self,
        user: str,
        body: types.NewAppPassword,
        **options: Unpack[WriteOptions],
    ) -> types.CreatedAppPassword:
        """Creates an app password.

        It lets the user bind to one LDAP application without MFA. Only the user can create one, in a session with
        the `assurance` that the application requires. A user has at most 20. Permission: `iam:users:write`,
        except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/app-passwords",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.CreatedAppPassword", await self._json(call))

    async def create_user(self, body: types.NewUser, **options: Unpack[WriteOptions]) -> types.User:
        """Creates a user.

        Username and email address are unique in the account, ignoring case. If the password violates the policy,
        the error `weak_password` lists the rules in `breaches`. Permission: `iam:users:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/users", WriteOptions, options, json=body)
        return cast("types.User", await self._json(call))

    async def delete_user(self, user: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a user permanently, and ends the user's sessions.

        The name and email address can be used again. The audit log keeps the ID. **A root user who deletes itself
        closes the whole account**: nobody can sign in, and all tokens are invalid. For 30 days, an operator can
        reopen it with all its data (`conclave account reopen`). Permission: `iam:users:write`, except for
        requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}",
            ConditionalOptions,
            options,
            path_values={"user": user},
        )
        await self._send(call)

    async def disable_user(self, user: str, **options: Unpack[ConditionalOptions]) -> types.User:
        """Disables a user and ends the user's sessions in Conclave.

        Tokens that are verified offline stay valid until they expire. An application keeps its own sessions and
        its account of the user, unless back-channel logout or provisioning reaches it. The user's offboarding
        shows where access has ended. Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/disable",
            ConditionalOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.User", await self._json(call))

    async def enable_user(self, user: str, **options: Unpack[ConditionalOptions]) -> types.User:
        """Enables a user again.

        A user whom a directory has disabled stays so: `managed_elsewhere`. An end date that has passed is
        removed. Permission: `iam:users:write`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/enable",
            ConditionalOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.User", await self._json(call))

    async def get_user(self, user: str, **options: Unpack[ReadOptions]) -> types.User:
        """Shows a user.

        Permission: `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call("GET", "/v1/accounts/{account}/users/{user}", ReadOptions, options, path_values={"user": user})
        return cast("types.User", await self._json(call))

    async def get_user_attributes(self, user: str, **options: Unpack[ReadOptions]) -> types.UserAttributes:
        """Shows the attributes of a user.

        Permission: `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/attributes",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.UserAttributes", await self._json(call))

    async def list_app_passwords(self, user: str, **options: Unpack[ReadOptions]) -> types.AppPasswordPage:
        """Lists the app passwords of a user.

        Permission: `iam:users:read`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/app-passwords",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.AppPasswordPage", await self._json(call))

    async def list_user_credential_authors(
        self,
        user: str,
        **options: Unpack[ReadOptions],
    ) -> types.CredentialAuthorsPage:
        """Lists who has set the credentials of a user.

        New administrative rights revoke a credential if one of its authors could not have granted them. What a
        holder of `*` has set or confirmed is not listed. Permission: `iam:users:read`, except for requests about
        yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users/{user}/credential-authors",
            ReadOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.CredentialAuthorsPage", await self._json(call))

    async def list_users(
        self,
        *,
        search: str | None = None,
        role: str | None = None,
        group: str | None = None,
        effective: bool | None = None,
        attribute: str | None = None,
        with_attributes: bool | None = None,
        second_factor: Literal["none"] | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.UserPage:
        """Lists the users.

        With a filter, a page scans a limited number of users: it can be short or empty and still have a `next`.
        With `search`, `role`, `group` or `attribute`, users are ordered by username, then by email address.
        Permission: `iam:users:read`.

        `search`: Only users who have all these words in their username, email address, first or last name,
        ignoring case and accents. A part of a name is enough. At most 200 characters.

        `role`: Only users to whom this role is assigned directly.

        `group`: Only direct members of this group, by its ID or name. Requires `iam:groups:read`.

        `effective`: `true`: `role` and `group` also match users who have them through a group, at any depth.

        `attribute`: `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case.
        `NAME` alone matches any value.

        `with_attributes`: `true`: each user has `attributes`.

        `second_factor`: `none`: only users without an authenticator app, passkey or security key.

        `status`: Only users with this status. `active` includes `locked`. `deleted` users can still be restored.
        `waiting` users are disabled and have never signed in, such as people who registered and wait for
        approval. Users from a directory or an import do not wait.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/users",
            ReadOptions,
            options,
            query={
                "search": search,
                "role": role,
                "group": group,
                "effective": effective,
                "attribute": attribute,
                "with_attributes": with_attributes,
                "second_factor": second_factor,
                "status": status,
                "limit": limit,
                "cursor": cursor,
            },
        )
        return cast("types.UserPage", await self._json(call))

    def iter_users(
        self,
        *,
        search: str | None = None,
        role: str | None = None,
        group: str | None = None,
        effective: bool | None = None,
        attribute: str | None = None,
        with_attributes: bool | None = None,
        second_factor: Literal["none"] | None = None,
        status: Literal["active", "locked", "disabled", "waiting", "deleted"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.User]:
        """Yields the items of all pages of `list_users`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/users",
            ReadOptions,
            options,
            query={
                "search": search,
                "role": role,
                "group": group,
                "effective": effective,
                "attribute": attribute,
                "with_attributes": with_attributes,
                "second_factor": second_factor,
                "status": status,
                "limit": limit,
                "cursor": cursor,
            },
        )
        return self._items(call)

    async def recover_user(
        self,
        user: str,
        body: types.UserRecovery | None = None,
        **options: Unpack[WriteOptions],
    ) -> types.RecoveredUser:
        """Recovers a user after a takeover: revokes all credentials.

        Revokes the password, sessions, tokens, MFA factors, identities, app passwords, remembered browsers,
        consents and email links. It also ends a lockout, and a deletion that the user has requested. Without
        `password`, the owner gets a link by email, if one can be sent. You must have all permissions of the user.
        For yourself, ask another administrator. Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/users/{user}/recover",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.RecoveredUser", await self._json(call))

    async def restore_user(self, user: str, **options: Unpack[ConditionalOptions]) -> types.User:
        """Restores a user whose deletion is scheduled.

        A user who was disabled before the deletion stays disabled, or pending approval. Without a scheduled
        deletion, the status is 404. Permission: `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/deletion",
            ConditionalOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.User", await self._json(call))

    async def revoke_app_password(self, user: str, app_password: str, **options: Unpack[WriteOptions]) -> None:
        """Revokes an app password.

        The next operation of each connection that has bound with it is rejected. Permission: `iam:users:write`,
        except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.

        `app_password`: The app password's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/users/{user}/app-passwords/{app_password}",
            WriteOptions,
            options,
            path_values={"user": user, "app_password": app_password},
        )
        await self._send(call)

    async def schedule_user_deletion(self, user: str, **options: Unpack[ConditionalOptions]) -> types.User:
        """Disables a user now, and deletes the user after 7 days.

        The user's sessions end at once. Until `deletion_due_at`, the user keeps the username, the email address,
        roles and groups, and can be restored. This is not possible for the root user. Permission:
        `iam:users:write`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/users/{user}/deletion",
            ConditionalOptions,
            options,
            path_values={"user": user},
        )
        return cast("types.User", await self._json(call))

    async def set_password(self, user: str, body: types.NewPassword, **options: Unpack[WriteOptions]) -> None:
        """Changes a password and ends the user's other sessions.

        Users who change their own password must also send the current one; only then, the new one is compared
        with earlier ones. If it violates the policy, the error `weak_password` lists the rules in `breaches`.
        Permission: `iam:users:write`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/users/{user}/password",
            WriteOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        await self._send(call)

    async def set_user_attributes(
        self,
        user: str,
        body: types.UserAttributes,
        **options: Unpack[ConditionalOptions],
    ) -> types.UserAttributes:
        """Replaces the attributes of a user.

        Applications base decisions on attributes, so this also requires `iam:users:write` and all permissions of
        the user. Changing your own requires `*`. `{}` removes all attributes. Permission: `iam:roles:assign`.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PUT",
            "/v1/accounts/{account}/users/{user}/attributes",
            ConditionalOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.UserAttributes", await self._json(call))

    async def update_user(self, user: str, body: types.UserPatch, **options: Unpack[ConditionalOptions]) -> types.User:
        """Changes a user.

        Permission: `iam:users:write`, except for requests about yourself.

        `user`: The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID`
        if the value is ambiguous.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/users/{user}",
            ConditionalOptions,
            options,
            path_values={"user": user},
            json=body,
        )
        return cast("types.User", await self._json(call))

    async def create_webhook(
        self,
        body: types.NewWebhook,
        **options: Unpack[WriteOptions],
    ) -> types.NewWebhookWithSecret:
        """Creates a webhook: a URL that receives the account's events.

        An event is a new record of the audit log, so the caller also needs `iam:audit:read`. `types` are the
        event types that you want, such as `user.create` or `user.*`; without any, you get all, beginning with
        `webhook.create`. A type that matches no event is rejected, and the error has the `nearest` one. Events
        are signed with the `secret` (Standard Webhooks), which is shown only in this response. Permission:
        `iam:webhooks:write`.
        """
        call = Call("POST", "/v1/accounts/{account}/webhooks", WriteOptions, options, json=body)
        return cast("types.NewWebhookWithSecret", await self._json(call))

    async def delete_webhook(self, webhook: str, **options: Unpack[ConditionalOptions]) -> None:
        """Deletes a webhook.

        Permission: `iam:webhooks:write`.

        `webhook`: The webhook's ID.
        """
        call = Call(
            "DELETE",
            "/v1/accounts/{account}/webhooks/{webhook}",
            ConditionalOptions,
            options,
            path_values={"webhook": webhook},
        )
        await self._send(call)

    async def get_webhook(self, webhook: str, **options: Unpack[ReadOptions]) -> types.Webhook:
        """Shows a webhook.

        Permission: `iam:webhooks:read`.

        `webhook`: The webhook's ID.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/webhooks/{webhook}",
            ReadOptions,
            options,
            path_values={"webhook": webhook},
        )
        return cast("types.Webhook", await self._json(call))

    async def list_dead_letters(
        self,
        webhook: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> types.DeadLetterPage:
        """Lists the dead letters: events that the receiver rejected four times.

        The oldest first. The last 1000 are kept. Permission: `iam:webhooks:read`.

        `webhook`: The webhook's ID.

        `limit`: The page size: 1 to 200, by default 50.

        `cursor`: `next` from the previous page.
        """
        call = Call(
            "GET",
            "/v1/accounts/{account}/webhooks/{webhook}/dead-letters",
            ReadOptions,
            options,
            path_values={"webhook": webhook},
            query={"limit": limit, "cursor": cursor},
        )
        return cast("types.DeadLetterPage", await self._json(call))

    def iter_dead_letters(
        self,
        webhook: str,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        **options: Unpack[ReadOptions],
    ) -> AsyncIterator[types.DeadLetter]:
        """Yields the items of all pages of `list_dead_letters`. `limit` is the page size."""
        call = Call(
            "GET",
            "/v1/accounts/{account}/webhooks/{webhook}/dead-letters",
            ReadOptions,
            options,
            path_values={"webhook": webhook},
            query={"limit": limit, "cursor": cursor},
        )
        return self._items(call)

    async def list_webhooks(self, **options: Unpack[ReadOptions]) -> types.WebhookPage:
        """Lists the webhooks.

        Permission: `iam:webhooks:read`.
        """
        call = Call("GET", "/v1/accounts/{account}/webhooks", ReadOptions, options)
        return cast("types.WebhookPage", await self._json(call))

    async def replace_webhook_secret(self, webhook: str, **options: Unpack[WriteOptions]) -> types.WebhookSecret:
        """Rotates a webhook's signing secret.

        For 24 hours, events are also signed with the old one. Permission: `iam:webhooks:write`.

        `webhook`: The webhook's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/webhooks/{webhook}/secret",
            WriteOptions,
            options,
            path_values={"webhook": webhook},
        )
        return cast("types.WebhookSecret", await self._json(call))

    async def replay_webhook(
        self,
        webhook: str,
        body: types.WebhookReplay,
        **options: Unpack[WriteOptions],
    ) -> types.Webhook:
        """Replays a range of the audit log.

        All events from the record `from` to the record `to` (`sequence` in the audit log), or to the newest. They
        have the same IDs as before, and are sent when no new events are waiting. The caller also needs
        `iam:audit:read`. Permission: `iam:webhooks:write`.

        `webhook`: The webhook's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/webhooks/{webhook}/replay",
            WriteOptions,
            options,
            path_values={"webhook": webhook},
            json=body,
        )
        return cast("types.Webhook", await self._json(call))

    async def test_webhook(self, webhook: str, **options: Unpack[WriteOptions]) -> types.TestedWebhook:
        """Sends the event `webhook.test`, and shows the receiver's response.

        Permission: `iam:webhooks:write`.

        `webhook`: The webhook's ID.
        """
        call = Call(
            "POST",
            "/v1/accounts/{account}/webhooks/{webhook}/test",
            WriteOptions,
            options,
            path_values={"webhook": webhook},
        )
        return cast("types.TestedWebhook", await self._json(call))

    async def update_webhook(
        self,
        webhook: str,
        body: types.WebhookPatch,
        **options: Unpack[ConditionalOptions],
    ) -> types.Webhook:
        """Changes, pauses or resumes a webhook.

        While it is `paused`, its events wait in the audit log. `active` resumes delivery, also if the cluster has
        disabled the webhook; a failing receiver is retried at once. To change `url` or `types`, the caller also
        needs `iam:audit:read`. Permission: `iam:webhooks:write`.

        `webhook`: The webhook's ID.
        """
        call = Call(
            "PATCH",
            "/v1/accounts/{account}/webhooks/{webhook}",
            ConditionalOptions,
            options,
            path_values={"webhook": webhook},
            json=body,
        )
        return cast("types.Webhook", await self._json(call))

    async def check_workflow(self, body: types.WorkflowCheck, **options: Unpack[ReadOptions]) -> types.WorkflowRun:
        """Checks whether a user or service account may do every step.

        By default, the check is about the caller. Permission: `iam:checks:read`, except for requests about
        yourself.
        """
        call = Call("POST", "/v1/accounts/{account}/workflows/check", ReadOptions, options, json=body)
        return cast("types.WorkflowRun", await self._json(call))

    async def who_can_run(self, body: types.Workflow, **options: Unpack[ReadOptions]) -> types.Runners:
        """Lists who may do every step of a workflow.

        At most 1000 users and service accounts. The root user, who may do everything, is not listed. Permission:
        `iam:checks:read`.
        """
        call = Call("POST", "/v1/accounts/{account}/workflows/who", ReadOptions, options, json=body)
        return cast("types.Runners", await self._json(call))
