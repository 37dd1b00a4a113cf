//! The tables of the cluster, which belong to no account. A tag must never be reused for another table.

use crate::cluster::{ClusterSecrets, SetupOffer};
use crate::lease::Roster;
use crate::mail::server::{MailServer, OAuthClient};
use crate::openid::Base;
use crate::operator::Rights;
use crate::restore::{Progress, Restore, RestorePart, Terms};
use crate::rows::{GlobalTable, JoinToken, Node, NodeAuthority};
use crate::sign_up::SignUp;
use crate::slug::Slug;
use crate::tenant_token::{TenantToken, TenantTokenId, TokenUsage};
use crate::{AccountId, Label, Timestamp};

/// By folded email address of a root user.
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
/// The public URL of the cluster, for applications and browsers.
pub(crate) const OPENID_BASE: GlobalTable<Base> = GlobalTable::new(0x09);
/// By account.
pub(crate) const REALM_ISSUER: GlobalTable<Label> = GlobalTable::new(0xf2);
/// By the path of a realm issuer.
pub(crate) const REALM_PATH: GlobalTable<AccountId> = GlobalTable::new(0xf3);
pub(crate) const MAIL_SERVER: GlobalTable<MailServer> = GlobalTable::new(0x0a);
/// Only if the SMTP server requires OAuth.
pub(crate) const MAIL_OAUTH: GlobalTable<OAuthClient> = GlobalTable::new(0xb5);
/// By rank, then time (big endian), account and id: the time at which an email must be sent, expires or must be
/// deleted. The value is the time from which the email need not be sent.
pub(crate) const MAIL_DUE: GlobalTable<Timestamp> = GlobalTable::new(0x0b);
/// By the id of a user of the account `default`.
pub(crate) const OPERATOR: GlobalTable<Rights> = GlobalTable::new(0x0c);
/// By kind of work, as one byte, then account: see [`crate::leader_work`].
pub(crate) const LEADER_WORK: GlobalTable<()> = GlobalTable::new(0x0d);
/// By account: a restore that has not finished.
pub(crate) const RESTORE: GlobalTable<Restore> = GlobalTable::new(0x20);
/// By account, then number (big endian).
pub(crate) const RESTORE_PART: GlobalTable<RestorePart> = GlobalTable::new(0x21);
/// By account: a restore in steps that has begun to change the account.
pub(crate) const RESTORE_PROGRESS: GlobalTable<Progress> = GlobalTable::new(0x22);
/// By account: only beside its [`RESTORE_PROGRESS`].
pub(crate) const RESTORE_TERMS: GlobalTable<Terms> = GlobalTable::new(0x23);
pub(crate) const SIGN_UP: GlobalTable<SignUp> = GlobalTable::new(0xb0);
pub(crate) const MAIN_ACCOUNT: GlobalTable<AccountId> = GlobalTable::new(0xb1);
/// By slug, current or former.
pub(crate) const SLUG: GlobalTable<AccountId> = GlobalTable::new(0xb2);
/// By account: its current slug.
pub(crate) const ACCOUNT_SLUG: GlobalTable<Slug> = GlobalTable::new(0xb3);
/// The cluster's level; see [`crate::level`].
pub(crate) const LEVEL: GlobalTable<u32> = GlobalTable::new(0x0f);
/// When the cluster reached the level that stores `APPLICATION_USE`.
pub(crate) const USES_TRACKED_SINCE: GlobalTable<Timestamp> = GlobalTable::new(0x10);
/// When the cluster reached the level that stores who has set a username.
pub(crate) const NAMES_TRACKED_SINCE: GlobalTable<Timestamp> = GlobalTable::new(0xf4);
/// See [`crate::compatibility::has_earlier_defaults`].
pub(crate) const HAS_EARLIER_DEFAULTS: GlobalTable<()> = GlobalTable::new(0xf5);
/// Only in a [test copy](crate::test_copy), at any feature level.
pub(crate) const TEST_COPY: GlobalTable<()> = GlobalTable::new(0x6f);
/// See [`crate::restore::inherit_issuer`].
pub(crate) const INHERITED_ISSUER: GlobalTable<uuid::Uuid> = GlobalTable::new(0x6e);
pub(crate) const LEASE_ROSTER: GlobalTable<Roster> = GlobalTable::new(0x11);
/// Only while the roster has holders. Its revision is that of the latest command that waits for them.
pub(crate) const LEASE_WAITING: GlobalTable<()> = GlobalTable::new(0x12);
/// By the number of a node, big-endian: the last value of its setting `read_lease`.
pub(crate) const LEASE_SETTING: GlobalTable<Option<u32>> = GlobalTable::new(0x13);
/// By the ID of a key-encryption key, big-endian: see [`crate::key_copy`].
pub(crate) const KEY_COPY: GlobalTable<()> = GlobalTable::new(0x14);
/// By the hash of the secret; `None` once it is revoked.
pub(crate) const TENANT_TOKEN: GlobalTable<Option<TenantToken>> = GlobalTable::new(0x1e);
/// By token ID. It outlives the token, like the next two.
pub(crate) const TOKEN_USAGE: GlobalTable<TokenUsage> = GlobalTable::new(0x1b);
/// By token ID, then account.
pub(crate) const TOKEN_ACCOUNT: GlobalTable<AccountId> = GlobalTable::new(0x1c);
/// By account: the token that has created it.
pub(crate) const ACCOUNT_TOKEN: GlobalTable<TenantTokenId> = GlobalTable::new(0x1d);

/// The tables of the cluster whose writes do not wait for the holders of read leases.
pub(crate) const EXEMPT_GLOBALS: [u8; 2] = [MAIL_DUE.tag, LEADER_WORK.tag];
