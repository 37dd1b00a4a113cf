//! The body that creates a user, and its actions. Transactions and the console use them too.

use serde::Deserialize;
use serde_json::{Map, Value};
use utoipa::ToSchema;

use super::openid::language_of;
use super::{PASSWORDS, end_dates, references, user_attributes};
use crate::app::accounts::Person;
use crate::app::mail::recipient;
use crate::app::passwords::WantedPassword;
use crate::app::{App, Failure, Request};
use crate::auth::phc;
use crate::domain::end_date::EndDateCommand;
use crate::domain::group::GroupCommand;
use crate::domain::user::attributes::Attributes;
use crate::domain::user::{self, PasswordlessUser, UserChanges, UserCommand};
use crate::domain::{
    AccountId, Action, Email, GroupId, Label, PasswordHash, Principal, RoleName, Timestamp, UserId, UserName,
};
use crate::fields::{EmailText, LabelText, LanguageTag, PasswordText, RoleNameText, UserNameText};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::given;

/// A new user. Only the root user may assign roles that do not exist yet.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewUser {
    /// The username: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique in the account, ignoring case.
    name: Option<UserNameText>,
    /// The email address: at most 254 bytes, unique in the account, ignoring case.
    email: Option<EmailText>,
    /// The user's first name: at most 200 characters.
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    last_name: Option<LabelText>,
    /// The language of the user's emails and hosted pages.
    language: Option<LanguageTag>,
    /// The password, which must satisfy the password policy. Send this, `password_hash`, `passwordless` or `invite`.
    password: Option<PasswordText>,
    /// Instead of `password`: its Argon2id hash from another system (`$argon2id$v=19$…`, salt of 16 and hash of 32
    /// bytes, at most 64 MiB and 4 passes). The password policy is not applied.
    password_hash: Option<PasswordText>,
    /// The names of the roles to assign. You must have all their permissions.
    #[serde(default, deserialize_with = "or_default")]
    roles: Vec<RoleNameText>,
    /// Creates the user without a password, to sign in with an emailed code or to choose a password later. Default: `false`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    passwordless: bool,
    /// Creates the user without a password, and emails a link to choose one, which is valid for 7 days. Requires `email` and
    /// an SMTP server. An account can send 1,000 such links a day. Default: `false`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    invite: bool,
    /// The IDs or names of the groups that the user joins: at most 50. You must be allowed to add members to them.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(min_items = 0, max_items = 50)]
    groups: Vec<String>,
    /// The user's attributes: a JSON object of at most 8 KiB. Setting them requires `iam:roles:assign`.
    #[schema(value_type = Option<Object>)]
    attributes: Option<Map<String, Value>>,
    /// When the user is disabled: RFC 3339, or a day such as `2036-03-31`, which means its last second in UTC.
    expires_at: Option<String>,
}

/// A parsed new user.
pub struct Newcomer {
    pub names: UserChanges,
    pub password: FirstPassword,
    pub roles: Vec<RoleName>,
    pub groups: Vec<GroupId>,
    pub attributes: Attributes,
    pub language: Option<Label>,
    /// In the time of the log.
    pub expires_at: Option<Timestamp>,
}

pub enum FirstPassword {
    Clear(WantedPassword),
    Hashed(PasswordHash),
    Absent,
    /// The user gets an email with a link to choose one.
    Invited,
}

impl NewUser {
    pub(super) async fn parse(
        self,
        app: &App,
        account: AccountId,
        request: &Request,
    ) -> Result<Newcomer, Problem> {
        let names = UserChanges {
            name: given(self.name.as_deref(), UserName::parse)?,
            email: given(self.email.as_deref(), Email::parse)?,
            first_name: given(self.first_name.as_deref(), Label::parse)?,
            last_name: given(self.last_name.as_deref(), Label::parse)?,
        };
        let invalid =
            |rule: &'static str| Problem::bad_request("invalid_value", rule).with("field", "password");
        let password = match (self.password, self.password_hash, self.passwordless || self.invite) {
            (Some(password), None, false) => {
                FirstPassword::Clear(WantedPassword::parse(password.into(), PASSWORDS)?)
            }
            (None, Some(hash), false) => FirstPassword::Hashed(imported(&hash)?),
            (None, None, true) if self.invite => FirstPassword::Invited,
            (None, None, true) => FirstPassword::Absent,
            (_, _, true) => {
                return Err(invalid("With `passwordless` or `invite`, a new user has no password."));
            }
            (_, _, false) => {
                return Err(invalid(
                    "A new user must have either a password or a password hash, unless you send `passwordless` or `invite`.",
                ));
            }
        };
        let roles = self.roles.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
        let language = given(self.language.as_deref(), language_of)?;
        let attributes = self.attributes.map(user_attributes::parse).transpose()?.unwrap_or_default();
        let expires_at = self.expires_at.map(|text| end_dates::parse(app, &text)).transpose()?;
        let groups = if self.groups.is_empty() {
            Vec::new()
        } else {
            references::initial_groups(&app.rows_for(request).await?, account, &self.groups)?
        };
        Ok(Newcomer { names, password, roles, groups, attributes, language, expires_at })
    }
}

fn imported(hash: &PasswordText) -> Result<PasswordHash, Problem> {
    phc::import(hash.expose()).map_err(|error| {
        Problem::bad_request("invalid_value", format!("password_hash: {error}."))
            .with("field", "password_hash")
    })
}

impl Newcomer {
    /// The actions that create the user, with its password checked and hashed.
    pub(super) async fn actions(
        self,
        app: &App,
        account: AccountId,
        id: UserId,
        request: &Request,
    ) -> Result<Vec<Action>, Failure> {
        let Self { names, password, roles, groups, attributes, language, expires_at } = self;
        let UserChanges { name, email, first_name, last_name } = names;
        let is_invited = matches!(password, FirstPassword::Invited);
        if is_invited && let Some(email) = &email {
            recipient::check(&app.rows_for(request).await?, email)?;
        }
        let mut actions = vec![match password {
            FirstPassword::Clear(password) => {
                let person = Person { name, email, first_name, last_name, password };
                Action::CreateUser(app.new_user(account, id, person, roles, request).await?)
            }
            FirstPassword::Hashed(password) => {
                Action::CreateUser(user::NewUser { id, name, email, first_name, last_name, password, roles })
            }
            FirstPassword::Absent | FirstPassword::Invited => {
                let new = PasswordlessUser { id, name, email, first_name, last_name, roles };
                Action::User(UserCommand::CreatePasswordless(new))
            }
        }];
        if expires_at.is_some() {
            actions.push(Action::EndDate(EndDateCommand::SetUser { user: id, expires_at }));
        }
        // The language comes before the email that uses it.
        actions.extend(language.map(|tag| Action::SetLanguage { user: id, language: Some(tag) }));
        if !attributes.is_empty() {
            actions.push(Action::User(UserCommand::SetAttributes { user: id, attributes }));
        }
        let member = Principal::User(id);
        actions
            .extend(groups.into_iter().map(|group| Action::Group(GroupCommand::AddMember { group, member })));
        actions.extend(is_invited.then_some(Action::User(UserCommand::SendFirstPassword { user: id })));
        Ok(actions)
    }

    /// The same as one action, which is a transaction only if necessary.
    pub async fn action(
        self,
        app: &App,
        account: AccountId,
        id: UserId,
        request: &Request,
    ) -> Result<Action, Failure> {
        let mut actions = self.actions(app, account, id, request).await?;
        let only = if actions.len() == 1 { actions.pop() } else { None };
        Ok(only.unwrap_or(Action::Transaction(actions)))
    }
}
