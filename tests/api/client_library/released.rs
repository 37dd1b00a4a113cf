//! A program written against the client of release 0.6.0, with a complete literal and pattern of every struct whose fields
//! are public, and an exhaustive match of every enum. Types that are `#[non_exhaustive]` may grow, and are left out: that
//! holds for all such structs and enums that 0.4.0 and 0.5.0 added.
//!
//! If this does not compile, programs of users do not either: leave this file alone, and put the new field or variant into
//! a new type.

#![allow(
    clippy::wildcard_imports,
    clippy::init_numbered_fields,
    clippy::match_same_arms,
    clippy::no_effect_underscore_binding,
    clippy::too_many_lines,
    reason = "lists of all types, in one form"
)]

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use conclave::secret::Secret;
use serde_json::{Map, Value, json};
use uuid::Uuid;

/// Takes each struct apart, and builds it again from fields of these types.
macro_rules! structs {
    ($($name:ident $(<$of:ty>)? { $($field:ident: $type:ty),* })*) => {$(
        const _: fn($name $(<$of>)?) -> $name $(<$of>)? = |$name { $($field),* }| {
            $(let $field: $type = $field;)*
            $name { $($field),* }
        };
    )*};
}

/// Matches all variants of each enum, with all their fields.
macro_rules! enums {
    ($($name:ident { $($variant:ident $({ $($field:tt: $type:ty),* })?),* })*) => {$(
        const _: fn(&$name) = |value| match value {
            $($name::$variant { $($($field: _),*)? } => {
                $($(if let $name::$variant { $field: field, .. } = value {
                    let _: &$type = field;
                })*)?
            })*
        };
    )*};
}

mod root {
    use conclave_client::*;

    use super::*;

    structs! {
        Answer<u8> { value: u8, revision: u64, tag: Option<u64> }
        Refusal { status: u16, code: String, detail: String, request_id: Option<String>,
            retry_after: Option<Duration>, members: Map<String, Value> }
    }

    enums! {
        Consistency { Linearizable, Bounded { 0: Duration }, AtLeast { 0: u64 }, AsOf { 0: u64 } }
        Error { Refused { 0: Box<Refusal> }, NotNow { reason: Box<Refusal>, outcome_unknown: bool }, Transport {
            reason: String, outcome_unknown: bool }, Fault { 0: Box<Refusal> }, BadAnswer { status: u16,
            reason: String }, Invalid { 0: String } }
    }
}

mod native {
    use conclave_client::native::*;

    use super::*;

    structs! {
        NewAccount { email: String, password: Secret<String>, name: Option<String>, first_name: Option<String>,
            last_name: Option<String> }
        AccountView { id: String, root: uuid::Uuid, issuer: String, state: AccountState, created_at: SystemTime }
        OpenedAccount { account: AccountView, root: User }
        RealmIssuers { realms: Vec<RealmIssuer> }
        RealmIssuer { issuer: String, account: String }
        Jwks { keys: Vec<Jwk> }
        Jwk { kid: String, kty: String, crv: String, alg: String, r#use: String, x: String }
        Application { id: String, name: String, kind: ApplicationKind, settings: ApplicationSettings, enabled: bool,
            created_at: SystemTime, updated_at: SystemTime }
        ApplicationSettings { redirect_uris: Option<Vec<String>>, logout_uris: Option<Vec<String>>,
            backchannel_logout_uri: Option<String>, home_page: Option<String>, grant_types: Option<Vec<String>>,
            consent: Option<String>, scopes: Option<Vec<String>>, resources: Option<Vec<String>>,
            exchange_to: Option<Vec<String>>, service_account: Option<String>, access_token_seconds: Option<u64>,
            pkce: Option<String>, algorithm: Option<String>, jwks: Option<serde_json::Value>,
            jwks_uri: Option<String>, assertion_audience: Option<String>,
            require_pushed_authorization_requests: Option<bool>, dpop_bound_access_tokens: Option<bool>,
            open_scopes: Option<Vec<String>>, default_scopes: Option<Vec<String>>, default_resource: Option<String>,
            refresh_token_seconds: Option<u64>, assertion_reuse: Option<String>, id_token_claims: Option<String> }
        NewApplication { id: Option<String>, name: String, kind: ApplicationKind, settings: ApplicationSettings }
        ApplicationChanges { name: Option<String>, enabled: Option<bool>, settings: ApplicationSettings }
        CreatedApplication { application: Application, client_secret: Option<Secret<String>>, issuer: Option<String>
            }
        ApplicationSecret { secret_id: Uuid, client_secret: Secret<String> }
        NewApplicationSecret { label: Option<String>, expires_in: Option<u64> }
        ListedSecret { secret_id: Uuid, label: Option<String>, created_at: SystemTime,
            expires_at: Option<SystemTime> }
        ConnectedApplication { client: String, name: String, scopes: Vec<String>, resources: Vec<String>,
            given_at: SystemTime }
        OpenIdSettings { mcp: String, registration: String, client_documents: Vec<String>, resources: String,
            emails_are_verified: bool, dpop_nonce: String, redirect_schemes: Vec<String>, language: Option<String>,
            brand: Option<Brand> }
        Brand { name: String, logo: Option<String>, color: Option<String>, help: Option<String>,
            privacy: Option<String>, terms: Option<String> }
        OpenIdSettingsChanges { mcp: Option<String>, registration: Option<String>,
            client_documents: Option<Vec<String>>, resources: Option<String>, emails_are_verified: Option<bool>,
            dpop_nonce: Option<String>, redirect_schemes: Option<Vec<String>>, language: Option<String>,
            brand: Option<Brand> }
        OpenIdBase { base: Option<String>, root: Option<String>, passkey_domain: Option<String>, confirm: bool }
        AuditRecord { sequence: u64, at: SystemTime, revision: u64, by: String, session: Option<String>,
            address: Option<String>, agent: Option<String>, action: String, target: String, success: bool,
            detail: String, count: u32, previous: String, hash: String }
        AuditHead { sequence: u64, hash: String, first: u64, anchor: String }
        AuditQuery { trail: Trail, action: Option<String>, target: Option<String>, by: Option<String>,
            success: Option<bool>, since: Option<SystemTime>, until: Option<SystemTime>, about: Option<String>,
            address: Option<String>, newest_first: bool, limit: Option<u16>, cursor: Option<String> }
        Question { user: Option<String>, service_account: Option<String>, permission: String }
        Verdict { allowed: bool }
        WorkflowQuestion { user: Option<String>, service_account: Option<String>, steps: Vec<String> }
        Run { can_run: bool, stopped_by: Option<String> }
        Runners { items: Vec<PrincipalView>, truncated: bool }
        Holder { principal: PrincipalView, role: String }
        Holders { items: Vec<Holder>, truncated: bool }
        ClusterStatus { cluster: String, node: u64, role: NodeRole, leader: Option<u64>, term: u64, applied: u64,
            revision: u64, digest: String, durable: u64, voters: usize, tolerance: Option<usize>,
            refused: Option<String>, members: Vec<MemberStatus> }
        MemberStatus { node: u64, is_voter: bool, peer_addr: String, api_url: String, wanted: Option<String>,
            is_leaving: bool, replaces: Option<u64>, version: Option<String>, lag: Option<u64>,
            last_contact_ms: Option<u64>, is_healthy: Option<bool>, certificate_expires_at: Option<SystemTime> }
        KeyStatus { keys: Vec<SealingKey>, outdated: u64 }
        SealingKey { id: String, role: SealingRole, data_keys: u64, secrets: u64 }
        ReloadedKeys { data_keys: u64, secrets: u64, now: KeyStatus }
        ListedAccount { id: String, owner: String, state: String, created_at: SystemTime }
        ReopenedAccount { account: String, email: Option<String> }
        NewAdmin { username: String, email: Option<String>, password: Secret<String> }
        Admin { id: String, username: String, account: String }
        Operator { id: String, login: String, rights: OperatorRights }
        Operators { operators: Vec<Operator> }
        EventQuery { action: Option<String>, target: Option<String>, by: Option<String>, success: Option<bool>,
            about: Option<String>, address: Option<String>, after: Option<String>, until: Option<u64> }
        Factor { id: Uuid, kind: FactorKind, label: String, is_active: bool, synced: Option<bool>,
            codes_left: Option<u32>, created_at: SystemTime, used_at: Option<SystemTime> }
        NewAuthenticatorApp { id: Uuid, secret: Secret<String>, uri: Secret<String>, qr: Secret<String> }
        RecoveryCodes { codes: Vec<Secret<String>> }
        PasskeyOptions { flow: Secret<String>, public_key: Value }
        SecondFactor { account: String, flow: Secret<String>, factors: Vec<OfferedFactor> }
        OfferedFactor { id: Uuid, kind: FactorKind, label: String }
        RememberedDevice { id: Uuid, label: String, created_at: SystemTime, used_at: Option<SystemTime>,
            expires_at: SystemTime }
        Group { id: Uuid, name: String, description: Option<String>, created_at: SystemTime, updated_at: SystemTime
            }
        NewGroup { name: String, description: Option<String> }
        GroupChanges { name: Option<String>, description: Option<String> }
        Invitation { id: String, email: String, roles: Vec<String>, by: Option<String>, created_at: SystemTime,
            expires_at: SystemTime }
        NewInvitations { emails: Vec<String>, roles: Vec<String>, language: Option<String> }
        SentInvitations { items: Vec<SentInvitation> }
        SentInvitation { invitation: Invitation, link: Option<Secret<String>> }
        PasswordLink { link: Secret<String>, expires_at: SystemTime }
        NewPerson { name: Option<String>, first_name: Option<String>, last_name: Option<String>,
            password: Secret<String> }
        Mail { id: String, kind: String, to: String, state: MailState, attempts: u32, answer: Option<String>,
            created_at: SystemTime, expires_at: SystemTime, next_at: Option<SystemTime>,
            ended_at: Option<SystemTime> }
        MailText { subject: String, text: String, is_built_in: bool, placeholders: Vec<String> }
        NewMailText { subject: String, text: String }
        MailPreview { subject: String, text: String, html: String }
        ClusterMail { server: Option<MailServer>, is_sending: bool, queued: u64,
            oldest_queued_at: Option<SystemTime>, sent: u64, failed: u64, answer: Option<String> }
        MailServer { url: String, user: Option<String>, from: String, reply_to: Option<String>, rate: u32 }
        NewMailServer { url: String, user: Option<String>, password: Option<Secret<String>>, from: String,
            reply_to: Option<String>, rate: Option<u32> }
        PrincipalView { kind: PrincipalKind, id: Uuid }
        Changed { changed: bool }
        ChangedMembership { changed: bool, voters: u64, tolerance: u64, leader: u64 }
        NewJoinToken { expires_in_s: Option<u64>, learner: bool, replaces: Option<u64> }
        CreatedJoinToken { id: Uuid, token: Secret<String>, expires_at: SystemTime, addresses: Vec<String> }
        JoinToken { id: Uuid, state: JoinTokenState, role: String, replaces: Option<u64>, used_by: Option<u64>,
            created_at: SystemTime, expires_at: SystemTime }
        JoinTokens { tokens: Vec<JoinToken> }
        NodeCertificate { node: u64, serial: String, expires_at: SystemTime, revoked_at: Option<SystemTime> }
        NodeCertificates { certificates: Vec<NodeCertificate> }
        RotatedCertificate { node: u64, serial: String, expires_at: SystemTime }
        RevokedCertificates { node: u64, kept: Option<String> }
        SetupOffer { url: Secret<String>, expires_at: SystemTime }
        Setup { secret: Secret<String>, username: String, email: Option<String>, password: Secret<String> }
        Page<u8> { items: Vec<u8>, next: Option<String> }
        PasswordStrength { score: u8, guesses_log10: f64, breaches: Vec<Breach> }
        Breach { code: String, message: String }
        Reports { node: u64, reports: Vec<NodeReport> }
        NodeReport { node: u64, silent: Option<String>, round_trip_ms: u64, clock_ahead_ms: Option<i64>,
            version: Option<String>, uptime_s: Option<u64>, applied: Option<u64>, revision: Option<u64>,
            digest: Option<String>, sync_us: Option<u64>, disk_free_bytes: Option<u64>,
            disk_used_bytes: Option<u64>, open_files: Option<u64> }
        Role { name: String, description: Option<String>, permissions: Vec<String>, created_at: SystemTime,
            updated_at: SystemTime }
        NewRole { name: String, description: Option<String>, permissions: Vec<String> }
        RoleChanges { description: Option<String>, add_permissions: Vec<String>, remove_permissions: Vec<String> }
        ServiceAccount { id: Uuid, name: String, status: ServiceStatus, created_at: SystemTime,
            updated_at: SystemTime }
        NewServiceAccount { name: String, roles: Vec<String>, key_form: KeyForm }
        ShownApiKey { key_id: Uuid, api_key: Secret<String> }
        ServiceAccountWithKey { service: ServiceAccount, key: ShownApiKey }
        ApiKey { id: Uuid, label: Option<String>, status: ApiKeyStatus, created_at: SystemTime,
            expires_at: SystemTime }
        NewApiKey { label: Option<String>, expires_in: Option<u64> }
        SessionView { id: Uuid, method: SignInMethod, refresh: SessionRefresh, opened_at: SystemTime,
            used_at: SystemTime, expires_at: SystemTime, is_current: bool }
        Settings { passwords: PasswordsRule, lockout: LockoutRule, strict_users: bool,
            registration: RegistrationRule, registration_domains: Vec<String>, registration_needs_approval: bool,
            sign_in_by_mail: bool, second_factor: SecondFactorRule, second_factor_kinds: Vec<FactorKind>,
            remember_days: u8, users_delete_themselves: bool, retention: RetentionRule }
        SettingsChanges { passwords: Option<PasswordsRule>, lockout: Option<LockoutRule>,
            strict_users: Option<bool>, registration: Option<RegistrationRule>,
            registration_domains: Option<Vec<String>>, registration_needs_approval: Option<bool>,
            sign_in_by_mail: Option<bool>, second_factor: Option<SecondFactorRule>,
            second_factor_kinds: Option<Vec<FactorKind>>, remember_days: Option<u8>,
            users_delete_themselves: Option<bool>, confirm: bool, retention: Option<RetentionRule> }
        PasswordsRule { own: Option<PasswordPolicy> }
        PasswordPolicy { min_chars: u8, max_chars: u8, required: Vec<CharacterClass>, no_names: bool,
            no_common: bool, no_beginnings: bool, no_keyboard_rows: bool, history: u8, max_age_s: Option<u64> }
        LockoutRule { failures: u32, lock_for_s: u64 }
        RegistrationRule { open: bool, roles: Vec<String> }
        SecondFactorRule { required: bool, roles: Vec<String>, grace_days: u32 }
        RetentionRule { acts_for_s: u64, checks: u64 }
        Lockout { locked: bool, strangers: FailureCount, known: Vec<FailureCount>,
            second_factor: Option<FailureCount> }
        FailureCount { failures: u32, locked_until: Option<SystemTime> }
        SignInOptions { refresh: RefreshStyle, device: Option<Secret<String>>, acr: Option<AssuranceLevel>,
            max_age: Option<u64> }
        MailCodeFlow { flow: Secret<String> }
        Statistics { parts: Vec<StatisticsPart>, sign_ins: u64, with_second_factor: u64, with_passkey: u64,
            refused_addresses: Vec<StatisticsCount>, counted_until: Option<SystemTime> }
        StatisticsPart { from: SystemTime, sign_ins: Vec<StatisticsCount>, refused: Vec<StatisticsCount>,
            active_users: u64, new_users: u64 }
        StatisticsCount { what: String, count: u64 }
        Validity { valid: bool }
        Introspection { active: bool, sub: Option<String>, username: Option<String>, kind: Option<String>,
            account: Option<String>, session: Option<String>, roles: Vec<String>, iss: Option<String>,
            aud: Option<String>, iat: Option<u64>, nbf: Option<u64>, exp: Option<u64>, jti: Option<String>,
            auth_time: Option<u64>, acr: Option<String> }
        Transaction { preconditions: Vec<Precondition>, actions: Vec<Step> }
        Precondition { resource: String, revision: u64 }
        Committed { revision: u64, results: Vec<StepResult> }
        StepResult { id: Option<Uuid> }
        User { id: Uuid, is_root: bool, name: Option<String>, email: Option<String>, first_name: Option<String>,
            last_name: Option<String>, status: UserStatus, created_at: SystemTime, updated_at: SystemTime,
            email_verified: bool, has_second_factor: bool, deletion_due_at: Option<SystemTime> }
        NewUser { name: Option<String>, email: Option<String>, first_name: Option<String>,
            last_name: Option<String>, password: Secret<String>, roles: Vec<String> }
        UserChanges { name: Option<String>, email: Option<String>, first_name: Option<String>,
            last_name: Option<String> }
        Webhook { id: Uuid, url: String, types: Vec<String>, state: WebhookState, created_at: SystemTime,
            updated_at: SystemTime, last_success_at: Option<SystemTime>, last_error_at: Option<SystemTime>,
            last_error: Option<String>, failing_since: Option<SystemTime> }
        CreatedWebhook { webhook: Webhook, secret: Secret<String> }
        WebhookSecret { secret: Secret<String> }
        NewWebhook { url: String, types: Vec<String> }
        WebhookChanges { url: Option<String>, types: Option<Vec<String>>, state: Option<WebhookState> }
        TestedWebhook { delivered: bool, answer: String }
        DeadLetter { sequence: u64, kind: String, at: SystemTime, status: u16, answer: String }
    }

    const _: fn(Attributes) -> Map<String, Value> = |attributes| attributes;

    enums! {
        AccountState { Open, Closed, Unknown }
        ApplicationKind { Confidential, Public, Unknown }
        Trail { Acts, Checks }
        NodeRole { Learner, Follower, Candidate, Leader, Stopped, Unknown }
        SealingRole { Seals, Opens, Missing, Unknown }
        OperatorRights { Read, Operate, Unknown }
        Event { Record { 0: Box<AuditRecord> }, Reset, Gap { after: u64, oldest: u64 }, End { reason: String } }
        FactorKind { Totp, Passkey, SecurityKey, RecoveryCodes, Unknown }
        MailState { Queued, Sent, Failed, Expired, Shown, Unknown }
        Principal { User { 0: String }, Service { 0: String } }
        PrincipalKind { User, ServiceAccount, Subject, Unknown }
        JoinTokenState { Open, Used, Expired, Unknown }
        ServiceStatus { Active, Disabled, Unknown }
        KeyForm { Prefixed, Uuid }
        ApiKeyStatus { Active, Expired, Revoked, Unknown }
        SignInMethod { Password, Passkey, MailCode, ApiKey, Unknown }
        SessionRefresh { None, Fixed, Rotating, Unknown }
        CharacterClass { UpperCase, LowerCase, Digit, SpecialCharacter }
        RefreshStyle { Rotating, Fixed }
        AssuranceLevel { Aal1, Aal2 }
        StatisticsPeriod { Day, Month, Year }
        Step { CreateUser { 0: NewUser }, UpdateUser { user: String, changes: UserChanges }, DisableUser {
            user: String }, EnableUser { user: String }, DeleteUser { user: String }, CreateRole { 0: NewRole },
            UpdateRole { role: String, changes: RoleChanges }, DeleteRole { role: String }, AssignRole {
            principal: Principal, role: String }, UnassignRole { principal: Principal, role: String }, EndSessions {
            principal: Principal } }
        UserStatus { Active, Disabled, Deleted, Unknown }
        WebhookState { Active, Paused, Disabled, Unknown }
    }
}

mod rodmena {
    use conclave_client::rodmena::*;

    use super::*;

    structs! {
        NewApiKey { label: Option<String>, expires_at: Option<String> }
        ShownApiKey { api_key: Secret<String>, key_id: Uuid, user: String, label: Option<String>,
            key_prefix: String, created: String, expires_at: Option<String> }
        ApiKeyEntry { key_id: Uuid, key_prefix: String, label: Option<String>, is_active: bool, created: String,
            revoked_at: Option<String>, expires_at: Option<String>, last_used_at: Option<String> }
        ApiKeys { count: u64, keys: Vec<ApiKeyEntry> }
        Revoked { revoked: bool, already_revoked: bool }
        ApiKeyCheck { valid: bool, reason: Option<String>, user: Option<String>, key_id: Option<Uuid>,
            label: Option<String>, expires_at: Option<String>, has_permission: Option<bool> }
        AuditPage { total: u64, limit: u64, offset: u64, entries: Vec<AuditEntry> }
        AuditEntry { id: Value, timestamp: String, action: String, resource: Option<String>, details: Value,
            success: bool, user: Option<String>, ip_address: Option<String>, user_agent: Option<String> }
        Rotated { new_key: Secret<String>, migrated: BTreeMap<String, u64> }
        Recovered { client_key: Secret<String>, rotate_key: Secret<String> }
        Role { role: String, description: Option<String> }
        Membership { user: String, role: String }
        Settings { strict_users: bool }
        Runners { members: Vec<Runner>, truncated: bool }
        Runner { user: String }
        Run { can_run: bool, stopped_by: Option<String> }
    }
}

mod katamari {
    use conclave_client::katamari::*;

    use super::*;

    structs! {
        UserTokens { access_token: Secret<String>, refresh_token: Secret<String> }
    }
}

mod verify {
    use conclave_client::Error;
    use conclave_client::verify::*;

    use super::*;

    structs! {
        Claims { iss: String, aud: String, sub: String, exp: u64, nbf: u64, iat: u64, jti: String, sid: String,
            acct: String, kind: Kind, roles: Vec<String>, roles_omitted: bool, username: Option<String>,
            email: Option<String>, auth_time: Option<u64>, acr: Option<String>, amr: Vec<String> }
        Caching { fresh: Duration, stale: Duration, pause: Duration }
    }

    enums! {
        Kind { Root, User, ServiceAccount }
        TokenError { TooLong, Malformed, WrongKind, UnknownKey, WrongAlgorithm, BadSignature, BadClaims, NotForUs,
            NotYet, Expired, NoKeys { 0: Error } }
    }
}

mod workflow {
    use conclave_client::workflow::*;

    structs! {
        Row { user: String, workflow: String, can_run: bool }
    }
}

#[test]
fn a_variant_of_a_later_release_reads_as_unknown() {
    use conclave_client::native::*;
    macro_rules! check {
        ($($name:ident)*) => {$(
            assert_eq!(serde_json::from_value::<$name>(json!("something_new")).unwrap(), $name::Unknown);
        )*};
    }
    check! {
        AccountState ApplicationKind NodeRole SealingRole OperatorRights FactorKind MailState PrincipalKind
        JoinTokenState ServiceStatus ApiKeyStatus SignInMethod SessionRefresh UserStatus WebhookState ImportState
        PasswordSourceState ProvisioningState
    }
}

/// During a rolling upgrade, a new program gets responses of old nodes.
#[test]
fn the_settings_of_release_0_2_are_read() {
    let sent = json!({
        "passwords": {}, "lockout": {"failures": 5, "lock_for_s": 900}, "strict_users": false,
        "registration": {"open": false, "roles": []}, "retention": {"acts_for_s": 315_360_000, "checks": 5000},
    });
    let settings: conclave_client::native::Settings = serde_json::from_value(sent).unwrap();
    assert_eq!((settings.lockout.failures, settings.remember_days), (5, 0));
    assert!(!settings.second_factor.required && settings.second_factor_kinds.is_empty());
}
