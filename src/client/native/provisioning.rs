//! Outbound SCIM: an application gets the users whom its access rule admits, and loses them when their access ends.

use std::fmt::Display;
use std::time::{Duration, SystemTime};

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    Account, Answer, Applications, Call, Export, OrphanDeactivation, OrphanPage, OrphanQueue, Pages,
    ProvisioningPreview, Read, Write,
};
use crate::path::Target;
use crate::secret::Secret;
use crate::{Error, wire};

/// The provisioning of one application.
#[derive(Clone, Debug)]
pub struct Provisioning {
    account: Account,
    target: Target,
}

/// The settings of an application's provisioning, and their status. The token is never shown.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ProvisioningSettings {
    /// The base URL of the application's SCIM API.
    pub url: String,
    /// `generic`, `aws`, `slack`, `github` or `atlassian`.
    pub profile: String,
    /// What is sent.
    pub state: ProvisioningState,
    /// The groups that are sent.
    pub groups: Vec<Uuid>,
    /// The attributes that override or add to the default ones.
    pub attributes: Vec<ProvisioningAttribute>,
    /// Whether an administrator vouches that the application rejects a duplicate instead of overwriting it.
    #[serde(default)]
    pub rejects_duplicates: bool,
    /// Whether users are created without evidence that no hidden account is overwritten. Setting `rejects_duplicates` ends that.
    #[serde(default)]
    pub unchecked_creations: bool,
    /// When provisioning was set up.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When the settings were last changed.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
    /// Why the application cannot be used at present.
    pub error: Option<String>,
    /// When that error occurred.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub error_at: Option<SystemTime>,
    /// When all links were last compared with the application.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_sync_at: Option<SystemTime>,
    /// Whether a requested sync has not finished yet.
    #[serde(default)]
    pub sync_pending: bool,
    /// Since when the oldest deactivation has been waiting.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub deactivation_waiting_since: Option<SystemTime>,
}

/// What is sent to an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ProvisioningState {
    /// Everything.
    Active,
    /// Nothing.
    Paused,
    /// Only deactivations, and removals from groups. A restore sets this state.
    RemovalsOnly,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// Maps a SCIM attribute. It has either `from` or `value`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ProvisioningAttribute {
    /// An attribute of SCIM's user schema or its enterprise extension, such as `title` or `department`.
    pub name: String,
    /// The source, such as `login`, `email` or `attributes.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// A constant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Value>,
}

/// The settings for [`Provisioning::set`], or the changes for [`Provisioning::update`].
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ProvisioningChanges {
    /// The `https` base URL of the application's SCIM API. A new URL forgets all links, requires `token`, and pauses unless
    /// you set `state`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The application's bearer token.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "wire::exposed_if_any")]
    pub token: Option<Secret<String>>,
    /// Whose rules the requests follow: `generic`, `aws`, `slack`, `github` or `atlassian`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub profile: Option<String>,
    /// What is sent. Without it, new settings are paused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<ProvisioningState>,
    /// The groups to send, by ID or name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<String>>,
    /// The attributes that override or add to the default ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<Vec<ProvisioningAttribute>>,
    /// Vouches that the application rejects a duplicate instead of overwriting it, so no creation is held. A new `url` resets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejects_duplicates: Option<bool>,
}

/// A user in a provisioned application.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ProvisionedUser {
    /// The user's ID.
    pub id: Uuid,
    /// The username, or else the email address. A deleted user has none.
    pub login: Option<String>,
    /// The `userName` that was sent.
    pub user_name: Option<String>,
    /// The user's ID in the application.
    pub remote_id: Option<String>,
    /// `active`, `deactivated`, `pending`, `failed`, `held` or `unverified`.
    pub state: String,
    /// The account that waits for [`Provisioning::confirm_user`].
    pub hold: Option<ProvisioningHold>,
    /// Whether the user should be active in the application.
    pub has_access: bool,
    /// Since when the user's deactivation has been waiting.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub deactivation_waiting_since: Option<SystemTime>,
    /// Why the last attempt failed.
    pub error: Option<String>,
    /// When it failed.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub error_at: Option<SystemTime>,
}

/// An account that is left alone until an administrator confirms it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ProvisioningHold {
    /// `match` (it may be somebody else's), `reactivation` (a restore may have brought a leaver back), `unchecked_creation`
    /// (a creation may overwrite an account), or `restored_creation` (it may reactivate a hidden one).
    pub reason: String,
    /// The account's ID in the application.
    pub remote_id: String,
    /// Since when it has been waiting.
    #[serde(deserialize_with = "wire::time")]
    pub since: SystemTime,
}

/// A group in a provisioned application.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ProvisionedGroup {
    /// The group's ID.
    pub id: Uuid,
    /// Its name. For a deleted group, the name that was sent last.
    pub name: Option<String>,
    /// The group's ID in the application.
    pub remote_id: Option<String>,
    /// `active`, `pending` or `failed`.
    pub state: String,
    /// A sentence for people, if removals from this group may be unverified.
    pub warning: Option<String>,
    /// Why the last attempt failed.
    pub error: Option<String>,
    /// When it failed.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub error_at: Option<SystemTime>,
}

impl ProvisioningAttribute {
    /// An attribute with the value of a source, such as `attributes.department`.
    pub fn new(name: impl Into<String>, from: impl Into<String>) -> Self {
        Self { name: name.into(), from: Some(from.into()), value: None }
    }
}

impl ProvisioningChanges {
    /// The URL of a SCIM API, with its bearer token.
    pub fn to(url: impl Into<String>, token: impl Into<String>) -> Self {
        Self { url: Some(url.into()), token: Some(Secret::new(token.into())), ..Self::default() }
    }
}

impl Applications {
    /// The provisioning of the application with this client ID.
    #[must_use]
    pub fn provisioning(&self, client: impl Display) -> Provisioning {
        Provisioning {
            account: self.0.clone(),
            target: self.0.below("clients").name(client).word("provisioning"),
        }
    }
}

impl Provisioning {
    /// Shows the settings and their status.
    pub fn get(&self) -> Call<Answer<ProvisioningSettings>, Read> {
        self.account.get(self.target.clone())
    }

    /// Sets up provisioning, or replaces its settings. `url` is required. What is omitted gets its default, except the token
    /// and the state.
    pub fn set(&self, settings: &ProvisioningChanges) -> Call<Answer<ProvisioningSettings>, Write> {
        self.account.write(Method::PUT, self.target.clone()).json(settings)
    }

    /// Changes the settings, or pauses or starts provisioning.
    pub fn update(&self, changes: &ProvisioningChanges) -> Call<Answer<ProvisioningSettings>, Write> {
        self.account.write(Method::PATCH, self.target.clone()).json(changes)
    }

    /// Deletes the settings and all links. Users stay active in the application.
    pub fn delete(&self) -> Call<Answer<()>, Write> {
        self.account.command(Method::DELETE, self.target.clone())
    }

    /// Tests the token, and counts what active provisioning would send. It changes nothing, and waits for the application.
    pub fn preview(&self) -> Call<Answer<ProvisioningPreview>, Read> {
        self.account.query(self.below("preview")).slow(Duration::from_mins(1))
    }

    /// Retries failures, and compares all links with the application. It has finished when `sync_pending` is false.
    pub fn sync(&self) -> Call<Answer<ProvisioningSettings>, Write> {
        self.account.write(Method::POST, self.below("sync"))
    }

    /// Lists the users that the application has or should have, optionally only those in one state.
    pub fn users(&self, state: Option<&str>) -> Pages<ProvisionedUser> {
        Pages::new(&self.account, self.below("users").query("state", state))
    }

    /// Lists the groups that are sent.
    pub fn groups(&self) -> Pages<ProvisionedGroup> {
        Pages::new(&self.account, self.below("groups"))
    }

    /// Forgets the link of a user. The account in the application stays as it is.
    pub fn forget_user(&self, user: impl Display) -> Call<Answer<()>, Write> {
        self.account.command(Method::DELETE, self.below("users").name(user))
    }

    /// Confirms the held account of a user. It is then activated or deactivated, as the user's access requires.
    pub fn confirm_user(&self, user: impl Display, remote_id: &str) -> Call<Answer<()>, Write> {
        let target = self.below("users").name(user).word("confirm");
        self.account.command(Method::POST, target).json(&json!({"remote_id": remote_id}))
    }

    /// Reads one part of the active accounts that belong to no allowed user. `cursor` is [`OrphanPage::next`].
    pub fn orphans(&self, cursor: Option<&str>) -> Call<Answer<OrphanPage>, Read> {
        self.account.get(self.below("orphans").query("cursor", cursor)).slow(Duration::from_mins(1))
    }

    /// Starts to download all parts as a CSV file.
    ///
    /// # Errors
    /// If no node responds, or the request is rejected.
    pub async fn export_orphans(&self) -> Result<Export, Error> {
        self.account.start_export(self.below("orphans").query("format", Some("csv"))).await
    }

    /// Queues the deactivation of 1 to 100 accounts from the list with this [`OrphanPage::connection_id`].
    pub fn deactivate_orphans(
        &self,
        connection_id: Uuid,
        remote_ids: &[&str],
    ) -> Call<Answer<OrphanQueue>, Write> {
        let body = json!({"connection_id": connection_id, "remote_ids": remote_ids});
        self.account.write(Method::POST, self.below("deactivations")).json(&body)
    }

    /// Lists these deactivations, with their results.
    pub fn deactivations(&self) -> Pages<OrphanDeactivation> {
        Pages::new(&self.account, self.below("deactivations"))
    }

    fn below(&self, word: &'static str) -> Target {
        self.target.clone().word(word)
    }
}
