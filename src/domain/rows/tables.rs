//! All tables with their tags. A tag must never be reused for another table.

use super::{GlobalTable, JoinToken, Kind, Node, NodeAuthority, Table, from_bytes};
use crate::account::Account;
use crate::audit::{AuditHead, AuditRecord, Released};
use crate::cluster::{ClusterSecrets, SetupOffer};
use crate::factor::{Factor, FailedAttempts, RememberedDevice, TrustedEmail};
use crate::group::Group;
use crate::holder::KeyHolder;
use crate::hosted::WayBack;
use crate::key::SigningKey;
use crate::level::{
    ADDRESSES, CLIENT_SESSIONS, CONSOLE, FACTORS, GROUPS, HISTORY, HOSTED_FLOWS, MAILS, OPENID, STEP_UP,
};
use crate::lockout::Attempts;
use crate::mail::ConfirmedEmail;
use crate::mail::invitation::Invitation;
use crate::mail::link::IssuedLink;
use crate::mail::outbox::Mail;
use crate::mail::server::MailServer;
use crate::mail::text::MailText;
use crate::membership::Membership;
use crate::openid::Base;
use crate::openid::assertion::UsedAssertion;
use crate::openid::client::Client;
use crate::openid::consent::Consent;
use crate::openid::cutoff::Cutoff;
use crate::openid::device::DeviceRequest;
use crate::openid::key::Key;
use crate::openid::logout::{Sweep, Target};
use crate::openid::resource::ResourceOwner;
use crate::openid::secret::ClientSecret;
use crate::openid::session::{ClientSession, SessionProof};
use crate::openid::settings::OpenIdSettings;
use crate::operator::Rights;
use crate::restore::{Restore, RestorePart};
use crate::role::Role;
use crate::self_service::SelfService;
use crate::service::{ApiKey, ServiceAccount};
use crate::session::{RefreshPointer, Session};
use crate::settings::Settings;
use crate::sign_in::SignInPolicy;
use crate::subject::Subject;
use crate::subject_key::SubjectKey;
use crate::user::deletion::Deletion;
use crate::user::{Password, User};
use crate::webhook::{DeadLetter, Webhook, WebhookState};
use crate::{
    AccountId, ApiKeyId, Email, FactorId, GroupId, Principal, SecretHash, ServiceId, SubjectId, Timestamp,
    UserId,
};

pub(crate) const ACCOUNT: Table<Account> = Table::new(0x01);
pub(crate) const HOLDER: Table<KeyHolder> = Table::new(0x02);
pub(crate) const SETTINGS: Table<Settings> = Table::new(0x03);
pub(crate) const SIGN_IN: Table<SignInPolicy> = Table::new(0x04);
pub(crate) const SELF_SERVICE: Table<SelfService> = Table::new(0x05);
/// By user id.
pub(crate) const USER: Table<User> = Table::new(0x10);
/// By folded name.
pub(crate) const USER_NAME: Table<UserId> = Table::new(0x11);
/// By folded e-mail address.
pub(crate) const USER_EMAIL: Table<UserId> = Table::new(0x12);
/// By user id. Separate from the user, so that only a password change changes its revision.
pub(crate) const PASSWORD: Table<Password> = Table::new(0x13);
/// By user id. Separate from the user, so that a sign-in does not change the user's revision.
pub(crate) const ATTEMPTS: Table<Attempts> = Table::new(0x14);
/// By user id, then factor id.
pub(crate) const FACTOR: Table<Factor> = Table::new(0x15);
/// By user id.
pub(crate) const FAILED_CODES: Table<FailedAttempts> = Table::new(0x16);
/// By user id, then the kind by which the mail is counted (one byte), then the id of the mail.
pub(crate) const MAIL_LINK: Table<IssuedLink> = Table::new(0x17);
/// By subject id.
pub(crate) const SUBJECT: Table<Subject> = Table::new(0x18);
/// By subject id, then key id.
pub(crate) const SUBJECT_KEY: Table<SubjectKey> = Table::new(0x19);
/// By the hash of the key.
pub(crate) const SUBJECT_KEY_HASH: Table<(SubjectId, ApiKeyId)> = Table::new(0x1a);
/// By user id: the address that the user has confirmed. It counts until the address changes.
pub(crate) const CONFIRMED_EMAIL: Table<ConfirmedEmail> = Table::new(0x1b);
/// By user id, then device id.
pub(crate) const REMEMBERED: Table<RememberedDevice> = Table::new(0x1c);
/// By the id of the link: the principal that requested it.
pub(crate) const LINK_AUTHOR: Table<Principal> = Table::new(0x1d);
/// By user id: the address that an administrator has vouched for.
pub(crate) const VOUCHED_EMAIL: Table<Email> = Table::new(0x1e);
/// By service account id.
pub(crate) const SERVICE: Table<ServiceAccount> = Table::new(0x20);
/// By folded name.
pub(crate) const SERVICE_NAME: Table<ServiceId> = Table::new(0x21);
/// By service account id, then key id.
pub(crate) const API_KEY: Table<ApiKey> = Table::new(0x22);
/// By the hash of the key.
pub(crate) const API_KEY_HASH: Table<(ServiceId, ApiKeyId)> = Table::new(0x23);
/// By name.
pub(crate) const ROLE: Table<Role> = Table::new(0x30);
/// By permission, NUL, role.
pub(crate) const PERMISSION_ROLE: Table<()> = Table::new(0x31);
/// By principal, then role.
pub(crate) const MEMBERSHIP: Table<Membership> = Table::new(0x40);
/// By role, NUL, principal.
pub(crate) const ROLE_MEMBER: Table<()> = Table::new(0x41);
/// By session id.
pub(crate) const SESSION: Table<Session> = Table::new(0x50);
/// By principal, then session id.
pub(crate) const PRINCIPAL_SESSION: Table<()> = Table::new(0x51);
/// By the hash of the refresh token, or of the part that all tokens of a session share.
pub(crate) const REFRESH: Table<RefreshPointer> = Table::new(0x52);
/// By expiry (big endian), then session id.
pub(crate) const SESSION_EXPIRY: Table<()> = Table::new(0x53);
/// By session id, then generation (big endian): the reverse of `REFRESH`.
pub(crate) const SESSION_REFRESH: Table<SecretHash> = Table::new(0x54);
/// By session id: only if the last proof of the user differs from a password at the opening of the session.
pub(crate) const SESSION_PROOF: Table<SessionProof> = Table::new(0x55);
/// By session id: the factor that was last added in the session.
pub(crate) const ADDED_FACTOR: Table<FactorId> = Table::new(0x56);
/// By user id.
pub(crate) const TRUSTED_EMAIL: Table<TrustedEmail> = Table::new(0x57);
/// By key id.
pub(crate) const SIGNING_KEY: Table<SigningKey> = Table::new(0x60);
/// By trail.
pub(crate) const AUDIT_HEAD: Table<AuditHead> = Table::new(0x70);
/// By trail, then sequence number (big endian).
pub(crate) const AUDIT: Table<AuditRecord> = Table::new(0x71);
/// By trail.
pub(crate) const AUDIT_RELEASED: Table<Released> = Table::new(0x72);
/// By group id.
pub(crate) const GROUP: Table<Group> = Table::new(0x80);
/// By folded name.
pub(crate) const GROUP_NAME: Table<GroupId> = Table::new(0x81);
/// By group id, then principal.
pub(crate) const GROUP_MEMBER: Table<Membership> = Table::new(0x82);
/// By principal, then group id.
pub(crate) const MEMBER_GROUP: Table<()> = Table::new(0x83);
/// By webhook id.
pub(crate) const WEBHOOK: Table<Webhook> = Table::new(0x84);
/// By webhook id.
pub(crate) const WEBHOOK_STATE: Table<WebhookState> = Table::new(0x85);
/// By webhook id, then the number of the record (big endian).
pub(crate) const DEAD_LETTER: Table<DeadLetter> = Table::new(0x86);
/// By user id.
pub(crate) const DELETION: Table<Deletion> = Table::new(0x87);
/// By key id.
pub(crate) const OPENID_KEY: Table<Key> = Table::new(0x90);
/// By client id.
pub(crate) const OPENID_CLIENT: Table<Client> = Table::new(0x91);
/// By client id, NUL, secret id.
pub(crate) const CLIENT_SECRET: Table<ClientSecret> = Table::new(0x92);
/// By session id.
pub(crate) const CLIENT_SESSION: Table<ClientSession> = Table::new(0x93);
pub(crate) const OPENID_SETTINGS: Table<OpenIdSettings> = Table::new(0x94);
/// By user id, then client id.
pub(crate) const CONSENT: Table<Consent> = Table::new(0x95);
/// By the hash of the code that the device shows.
pub(crate) const DEVICE: Table<DeviceRequest> = Table::new(0x96);
/// By the id of the browser's session, then client id.
pub(crate) const LOGOUT_NOTICE: Table<()> = Table::new(0x98);
/// By user id: the address that the user entered.
pub(crate) const OWN_EMAIL: Table<Email> = Table::new(0x99);
/// By the normalized resource URI.
pub(crate) const RESOURCE: Table<ResourceOwner> = Table::new(0x97);
/// By user id, then the id of the browser's session, then client id.
pub(crate) const LOGOUT_TARGET: Table<Target> = Table::new(0x9a);
/// By revision (big endian), then the key of the target.
pub(crate) const LOGOUT_DUE: Table<()> = Table::new(0x9b);
/// By scope.
pub(crate) const LOGOUT_SWEEP: Table<Sweep> = Table::new(0x9c);
/// By the digest of the assertion.
pub(crate) const USED_ASSERTION: Table<UsedAssertion> = Table::new(0x9d);
/// By client id.
pub(crate) const CLIENT_CUTOFF: Table<Cutoff> = Table::new(0x9e);
/// By expiry (big endian), then the tag and key of the row that expires.
pub(crate) const OPENID_EXPIRY: Table<()> = Table::new(0x9f);

/// By id with all bits inverted, so that the newest comes first.
pub(crate) const MAIL: Table<Mail> = Table::new(0xa0);
/// By id.
pub(crate) const INVITATION: Table<Invitation> = Table::new(0xa1);
/// By the name of the kind, NUL, language.
pub(crate) const MAIL_TEXT: Table<MailText> = Table::new(0xa2);
/// By user id.
pub(crate) const USER_LANGUAGE: Table<crate::Label> = Table::new(0xa8);
/// By the id of the mail.
pub(crate) const LINK_WAY_BACK: Table<WayBack> = Table::new(0xa9);
/// By user id: only for users who had to wait for approval.
pub(crate) const USER_WAY_BACK: Table<WayBack> = Table::new(0xaa);

/// By folded e-mail address of a root user.
pub(crate) const ROOT_EMAIL: GlobalTable<AccountId> = GlobalTable::new(0x01);
pub(crate) const CLUSTER_SECRETS: GlobalTable<ClusterSecrets> = GlobalTable::new(0x02);
/// By the hash of the key that owns an account.
pub(crate) const HOLDER_KEY: GlobalTable<AccountId> = GlobalTable::new(0x03);
/// By the hash of the recovery secret.
pub(crate) const HOLDER_RECOVERY: GlobalTable<AccountId> = GlobalTable::new(0x04);
/// By the number of the node, big-endian.
pub(crate) const NODE: GlobalTable<Node> = GlobalTable::new(0x05);
/// By the id of the token.
pub(crate) const JOIN_TOKEN: GlobalTable<JoinToken> = GlobalTable::new(0x06);
pub(crate) const NODE_AUTHORITY: GlobalTable<NodeAuthority> = GlobalTable::new(0x07);
pub(crate) const SETUP_OFFER: GlobalTable<SetupOffer> = GlobalTable::new(0x08);
/// The public address of the cluster, for applications and browsers.
pub(crate) const OPENID_BASE: GlobalTable<Base> = GlobalTable::new(0x09);
pub(crate) const MAIL_SERVER: GlobalTable<MailServer> = GlobalTable::new(0x0a);
/// By rank, then time (big endian), account and id: the time at which a mail must be sent, expires or must be
/// deleted. The value is the time from which the mail need not be sent.
pub(crate) const MAIL_DUE: GlobalTable<Timestamp> = GlobalTable::new(0x0b);
/// By the id of a user of the account `default`.
pub(crate) const OPERATOR: GlobalTable<Rights> = GlobalTable::new(0x0c);
/// By kind of work, as one byte, then account: see [`crate::leader_work`].
pub(crate) const LEADER_WORK: GlobalTable<()> = GlobalTable::new(0x0d);
/// By account: a restore that has not finished.
pub(crate) const RESTORE: GlobalTable<Restore> = GlobalTable::new(0x20);
/// By account, then number (big endian).
pub(crate) const RESTORE_PART: GlobalTable<RestorePart> = GlobalTable::new(0x21);

/// All tables with rows of accounts. Rows of other tables are not restored from a backup.
pub(crate) const OF_ACCOUNTS: [Kind; 70] = [
    ACCOUNT.kind(),
    HOLDER.kind(),
    SETTINGS.kind(),
    SIGN_IN.kind().since(FACTORS),
    USER.kind(),
    USER_NAME.kind(),
    USER_EMAIL.kind(),
    PASSWORD.kind(),
    ATTEMPTS.kind(),
    FACTOR.kind().since(FACTORS),
    FAILED_CODES.kind().since(FACTORS),
    MAIL_LINK.kind().since(MAILS),
    CONFIRMED_EMAIL.kind().since(MAILS),
    REMEMBERED.kind().since(FACTORS),
    SELF_SERVICE.kind().since(ADDRESSES),
    LINK_AUTHOR.kind().since(ADDRESSES),
    VOUCHED_EMAIL.kind().since(ADDRESSES),
    SUBJECT.kind(),
    SUBJECT_KEY.kind(),
    SUBJECT_KEY_HASH.kind(),
    SERVICE.kind(),
    SERVICE_NAME.kind(),
    API_KEY.kind(),
    API_KEY_HASH.kind(),
    ROLE.kind(),
    PERMISSION_ROLE.kind(),
    MEMBERSHIP.kind(),
    ROLE_MEMBER.kind(),
    SESSION.kind().read_by(is_session),
    PRINCIPAL_SESSION.kind(),
    REFRESH.kind(),
    SESSION_EXPIRY.kind(),
    SESSION_REFRESH.kind(),
    ADDED_FACTOR.kind().since(STEP_UP),
    TRUSTED_EMAIL.kind().since(STEP_UP),
    SIGNING_KEY.kind(),
    AUDIT_HEAD.kind(),
    AUDIT.kind(),
    AUDIT_RELEASED.kind().since(HISTORY),
    GROUP.kind().since(GROUPS),
    GROUP_NAME.kind().since(GROUPS),
    GROUP_MEMBER.kind().since(GROUPS),
    MEMBER_GROUP.kind().since(GROUPS),
    WEBHOOK.kind().since(CONSOLE),
    WEBHOOK_STATE.kind().since(CONSOLE),
    DEAD_LETTER.kind().since(CONSOLE),
    DELETION.kind().since(CONSOLE),
    OPENID_KEY.kind().since(OPENID),
    OPENID_CLIENT.kind().since(OPENID).read_by(is_client),
    CLIENT_SECRET.kind().since(OPENID),
    CLIENT_SESSION.kind().since(OPENID),
    SESSION_PROOF.kind().since(OPENID).read_by(is_proof),
    OPENID_SETTINGS.kind().since(OPENID),
    CONSENT.kind().since(OPENID),
    DEVICE.kind().since(OPENID),
    RESOURCE.kind().since(OPENID),
    LOGOUT_NOTICE.kind().since(OPENID),
    LOGOUT_TARGET.kind().since(CLIENT_SESSIONS),
    LOGOUT_DUE.kind().since(CLIENT_SESSIONS),
    LOGOUT_SWEEP.kind().since(CLIENT_SESSIONS),
    USED_ASSERTION.kind().since(CLIENT_SESSIONS),
    CLIENT_CUTOFF.kind().since(CLIENT_SESSIONS),
    OPENID_EXPIRY.kind().since(CLIENT_SESSIONS),
    OWN_EMAIL.kind().since(OPENID),
    MAIL.kind().since(MAILS).read_by(is_mail),
    INVITATION.kind().since(MAILS),
    MAIL_TEXT.kind().since(MAILS),
    USER_LANGUAGE.kind().since(HOSTED_FLOWS),
    LINK_WAY_BACK.kind().since(HOSTED_FLOWS),
    USER_WAY_BACK.kind().since(HOSTED_FLOWS),
];
/// The cluster's level; see [`crate::level`].
pub(crate) const LEVEL: GlobalTable<u32> = GlobalTable::new(0x0f);

/// Sessions have new variants that nodes of an older release cannot decode.
fn is_session(value: &[u8], level: u32) -> bool {
    from_bytes::<Session>(value).is_ok_and(|session| session.level() <= level)
}

/// Nodes of an older release cannot decode a client with `groups_claim`.
fn is_client(value: &[u8], level: u32) -> bool {
    let Ok(client) = from_bytes::<Client>(value) else { return false };
    level >= CLIENT_SESSIONS || client.groups_claim.is_default()
}

/// The same applies to the proofs of their users.
fn is_proof(value: &[u8], level: u32) -> bool {
    from_bytes::<SessionProof>(value).is_ok_and(|proof| proof.level() <= level)
}

/// And to the contents of emails.
fn is_mail(value: &[u8], level: u32) -> bool {
    from_bytes::<Mail>(value).is_ok_and(|mail| mail.content.level() <= level)
}
