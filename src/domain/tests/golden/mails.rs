//! Samples of mails, their links, and the sign-in policy.

use super::samples::{at, email, group, label, new_user, password, role, sealed, session, user};
use crate::factor::FirstPasskey;
use crate::mail::invitation::Invitation;
use crate::mail::invitation::profile::Profile;
use crate::mail::link::{IssuedLink, LinkCommand, Purpose};
use crate::mail::outbox::{Content, Mail, MailCommand, MailState, Notice, Outcome};
use crate::mail::server::{MailServer, OAuthClient, OAuthGrant};
use crate::mail::text::{MailText, TextKind};
use crate::mail::{ConfirmedEmail, ItemId};
use crate::sign_in::{Demand, Kind, SignInPolicy, SignInSetting};
use crate::{FactorId, Lifetime, Principal};

pub(super) fn serial() -> ItemId {
    ItemId { revision: 300, number: 7 }
}

pub(super) fn sign_in_settings() -> Vec<SignInSetting> {
    vec![
        SignInSetting::Demand { roles: vec![role()], grace: Lifetime(300) },
        SignInSetting::DemandNothing,
        SignInSetting::Domains(vec![label()]),
        SignInSetting::NeedsApproval(true),
        SignInSetting::ByMail(true),
        SignInSetting::RememberDays(90),
        SignInSetting::Kinds([Kind::Passkey].into()),
        SignInSetting::UsersLeave(true),
        SignInSetting::UsersChangeNames(false),
        SignInSetting::UsersChangeEmail(false),
        SignInSetting::PasskeysEnableMfa(true),
        SignInSetting::SessionLifetime(Lifetime(300)),
        SignInSetting::KeepSignedInDays(7),
        SignInSetting::MfaForResourceRoles(true),
        SignInSetting::ReviewManualGrants(true),
        SignInSetting::StrictOffboarding(true),
        SignInSetting::Alerts(super::alerts::SETTINGS),
    ]
}

pub(super) fn session_limits() -> crate::session::limits::SessionLimits {
    crate::session::limits::SessionLimits {
        lifetime: Lifetime(300),
        kept_days: 7,
        ended_until: crate::Timestamp(1),
        kept_ended_until: crate::Timestamp(2),
    }
}

pub(super) fn failed_sign_ins() -> crate::sign_in::failures::FailedSignIns {
    let failure = crate::sign_in::failures::FailedSignIn {
        first_at: crate::Timestamp(1),
        last_at: crate::Timestamp(2),
        count: 3,
        event: "event".to_owned(),
        target: "target".to_owned(),
        detail: "detail".to_owned(),
        address: Some("address".to_owned()),
    };
    crate::sign_in::failures::FailedSignIns { list: vec![failure], expires_at: crate::Timestamp(4) }
}

pub(super) fn mail_commands() -> Vec<MailCommand> {
    vec![
        MailCommand::SetServer(Some(stored_server())),
        MailCommand::RecordResults(vec![(serial(), Outcome::Expired)]),
        MailCommand::Retry { mail: serial() },
        MailCommand::Test { language: Some(label()) },
        MailCommand::SetText { kind: TextKind::Invitation, language: label(), text: stored_text() },
        MailCommand::ResetText { kind: TextKind::Invitation, language: label() },
        MailCommand::TryText { kind: TextKind::Invitation, language: label(), text: stored_text() },
        MailCommand::SetServerWith { server: stored_server(), oauth: Some(stored_oauth()) },
        MailCommand::RotateToken { was: sealed(), now: sealed() },
    ]
}

pub(super) fn link_commands() -> Vec<LinkCommand> {
    let (user, link, language) = (user(), serial(), Some(label()));
    vec![
        LinkCommand::AskNewPassword {
            login: "alice".to_owned(),
            others: vec!["a".to_owned()],
            language: language.clone(),
        },
        LinkCommand::SetPassword { user, link, password: password(), history: 5 },
        LinkCommand::AskAddress { user, email: email(), language: language.clone() },
        LinkCommand::ConfirmAddress { user, link },
        LinkCommand::RefuseCode { user, link },
        LinkCommand::UndoAddress { user, link },
        LinkCommand::Invite { emails: vec![email()], roles: vec![role()], language: language.clone() },
        LinkCommand::Uninvite { invitation: link },
        LinkCommand::AskRegistration { email: email(), language: language.clone() },
        LinkCommand::AcceptInvitation { invitation: link, user: new_user() },
        LinkCommand::AskSignIn {
            login: "alice".to_owned(),
            others: vec!["a".to_owned()],
            language: language.clone(),
        },
        LinkCommand::AskFactorCode { user, language },
        LinkCommand::CreatePasswordLink { user },
        LinkCommand::VerifyAddress { user, email: email() },
        LinkCommand::AskStepUpCode { user, language: Some(label()) },
        LinkCommand::DemandPassword { user },
        LinkCommand::AskSupport { email: email(), language: Some(label()) },
        LinkCommand::ConfirmSupport { link },
        LinkCommand::RemoveSupport,
        LinkCommand::invite(
            vec![email()],
            vec![role()],
            vec![group()],
            Some(label()),
            Profile::default(),
            None,
        ),
        LinkCommand::invite(vec![email()], vec![role()], vec![group()], Some(label()), profile(), None),
        LinkCommand::invite(vec![email()], vec![role()], vec![group()], Some(label()), profile(), Some(at())),
        LinkCommand::AcceptWithPasskey {
            invitation: link,
            user: new_user().without_password(),
            passkey: first_passkey(),
        },
        LinkCommand::SetFirstPasskey { user, link, passkey: first_passkey() },
    ]
}

fn first_passkey() -> Box<FirstPasskey> {
    Box::new(FirstPasskey {
        factor: FactorId::new(*user().uuid()),
        label: label(),
        passkey: super::factors::passkey(),
    })
}

pub(super) fn profile() -> Profile {
    Profile { name: Some(super::samples::name()), attributes: super::access::attributes() }
}

pub(super) fn contents() -> Vec<Content> {
    vec![
        Content::NewPassword,
        Content::AddressRestored,
        Content::ConfirmAddress,
        Content::Invitation,
        Content::Registration,
        Content::SignIn,
        Content::AddressChanged { now: Some(email()) },
        Content::AddressReplaced,
        Content::Notice(Notice::PasswordChanged),
        Content::Test,
        Content::Sample { kind: TextKind::Invitation, text: stored_text() },
        Content::StepUpCode,
        Content::PasswordDemanded,
        Content::ConfirmSupport,
        Content::FirstPassword,
        Content::OrganizationInvitation(super::samples::group()),
    ]
}

pub(super) fn notices() -> Vec<Notice> {
    vec![
        Notice::PasswordChanged,
        Notice::FactorAdded(label()),
        Notice::FactorRemoved(label()),
        Notice::FactorsReset,
        Notice::NewRecoveryCodes,
        Notice::RecoveryCodeUsed { left: 3 },
        Notice::CodesLocked,
        Notice::SignInLocked,
        Notice::NewSignIn { agent: Some(label()), address: None },
        Notice::WebhookFails,
        Notice::ApprovalRequested,
        Notice::ApprovalPending,
        Notice::ApprovalGranted,
        Notice::ApprovalDenied,
        Notice::UnconfirmedAddressChanged,
        Notice::IdentityAdded(label()),
        Notice::AppPasswordCreated(label()),
        Notice::CredentialsRemoved,
        Notice::PasswordSetByAdministrator,
        Notice::FactorRemovedByAdministrator(label()),
        Notice::RequiredFactorsReset,
        Notice::DeactivationOverdue(super::openid::client_id()),
        Notice::SignInAlert(label()),
        Notice::PoliciesSuspended,
        Notice::AccessRequested(label(), super::access_requests::reference().id),
        Notice::AccessApproved(label()),
        Notice::AccessNotApproved(label()),
        super::access_reviews::notice(),
        Notice::AccessActivated(label(), super::access_requests::reference().group),
        Notice::RetentionShortened { due_at: at() },
        super::ldap_sources::notice(),
        Notice::DirectoryPassword(Some(crate::federation::ProviderId::parse("corp").unwrap())),
    ]
}

pub(super) fn states() -> Vec<MailState> {
    vec![
        MailState::Queued { next: at() },
        MailState::Sent { at: at() },
        MailState::Failed { at: at() },
        MailState::Expired { at: at() },
        MailState::Shown { at: at() },
    ]
}

pub(super) fn outcomes() -> Vec<Outcome> {
    vec![
        Outcome::Sent { answer: label() },
        Outcome::Refused { answer: label() },
        Outcome::Delayed { answer: label() },
        Outcome::Expired,
    ]
}

pub(super) fn purposes() -> Vec<Purpose> {
    vec![
        Purpose::NewPassword,
        Purpose::Address,
        Purpose::Undo,
        Purpose::Invitation,
        Purpose::SignIn,
        Purpose::Support,
    ]
}

pub(super) fn stored_policy() -> SignInPolicy {
    let demand = Demand { roles: vec![role()], since: at(), grace: Lifetime(300) };
    SignInPolicy {
        demand: Some(demand),
        kinds: Kind::DEFAULT.into(),
        domains: vec![label()],
        needs_approval: true,
        by_mail: true,
        remember_days: 7,
        devices_void_until: at(),
        users_leave: true,
    }
}

pub(super) fn stored_link() -> IssuedLink {
    IssuedLink { issued_at: at(), expires_at: at(), email: email(), wrong_codes: 4, is_confirmed: true }
}

pub(super) fn stored_confirmed() -> ConfirmedEmail {
    ConfirmedEmail { email: email(), at: at(), session: Some(session()) }
}

pub(super) fn stored_mail() -> Mail {
    Mail {
        id: serial(),
        user: Some(user()),
        to: email(),
        language: Some(label()),
        content: contents().remove(0),
        created_at: at(),
        expires_at: at(),
        attempts: 300,
        state: states().remove(0),
        answer: Some(label()),
    }
}

pub(super) fn stored_invitation() -> Invitation {
    Invitation {
        id: serial(),
        email: email(),
        roles: vec![role()],
        by: Some(Principal::User(user())),
        language: None,
        created_at: at(),
        expires_at: at(),
    }
}

pub(super) fn stored_text() -> MailText {
    MailText { subject: "text".to_owned(), text: "{{link}}".to_owned() }
}

pub(super) fn stored_server() -> MailServer {
    MailServer {
        url: label(),
        user: Some(label()),
        password: Some(sealed()),
        from: label(),
        reply_to: None,
        rate: 300,
    }
}

pub(super) fn stored_oauth() -> OAuthClient {
    OAuthClient {
        token_url: label(),
        client_id: label(),
        scope: Some(label()),
        grant: OAuthGrant::RefreshToken,
    }
}

pub(super) fn oauth_grants() -> Vec<OAuthGrant> {
    vec![OAuthGrant::ClientCredentials, OAuthGrant::RefreshToken]
}

pub(super) fn way_back() -> crate::hosted::WayBack {
    crate::hosted::WayBack { client: super::openid::client_id(), site: Some(label()) }
}
