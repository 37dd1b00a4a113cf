//! Checks one user of a file.

use conclave_import::{self as file, Identity, Password, Position, User, hash};
use serde_json::{Map, Value};

use super::Failure;
use super::repetitions::Kind;
use super::screen::{Screen, label, record};
use crate::app::mail::languages;
use crate::auth::mint::{Mint, MintKey};
use crate::domain::factor::TotpSecret;
use crate::domain::federation::oauth::{ANY_TENANT, OAuthKind};
use crate::domain::federation::provider::{Provider, ProviderId};
use crate::domain::import::{self, DetailedRecord, Digests, EmailState, ImportedUser, Source, Unstated};
use crate::domain::user::attributes::Attributes;
use crate::domain::{
    AccountId, Email, FactorId, Label, PasswordHash, Rejection, Timestamp, UserId, UserName, level, user,
};

/// A line of the report that skips the user: its code and its sentence.
type Skip = (&'static str, String);
/// A value that the file may lack.
type Parsed<T> = Result<Option<T>, Rejection>;

impl Screen<'_> {
    pub(super) fn take_user(&mut self, user: &User) -> Result<(), Failure> {
        let position = user.position;
        let login =
            [&user.email, &user.name, &user.id].into_iter().flatten().next().cloned().unwrap_or_default();
        if self.would_drop_end_date(user)? {
            self.skip(position, "upgrade_required", &login, NEEDS_UPGRADE.to_owned());
            return self.take_skipped(user);
        }

        let (name, email) = match self.logins(user, &login)? {
            Ok(logins) => logins,
            Err((code, detail)) => {
                self.skip(position, code, &login, detail);
                return self.take_skipped(user);
            }
        };
        let mut mint = Mint::random();
        let apps = parse_apps(user)?;
        let text = |text: Option<&str>| {
            text.and_then(|text| label(text).ok()).filter(|text| !text.as_str().is_empty())
        };
        let attributes = user.attributes.as_deref().and_then(|json| self.attributes(position, &login, json));
        let mut unstated = unstated_parts(user);
        unstated.attributes |= user.attributes.is_some() && attributes.is_none();

        let mut new = ImportedUser {
            fresh_id: UserId::new(mint.uuid()?),
            source_login: user.source_login.clone().or_else(|| user.name.clone().filter(|_| name.is_none())),
            name,
            email,
            email_state: email_state(user),
            first_name: text(user.first_name.as_deref()),
            last_name: text(user.last_name.as_deref()),
            password: None,
            is_disabled: user.is_disabled,
            created_at: user.created_at.map(Timestamp),
            language: user.language.as_deref().and_then(language),
            attributes: attributes.filter(|attributes| !attributes.is_empty()),
            groups: self.groups(position, &user.groups),
            roles: self.roles(position, &user.roles),
            identities: user
                .identities
                .iter()
                .filter_map(|one| self.identity(position, &login, one))
                .collect(),
            loses_factor: user.loses_factor || apps.len() < user.totp_secrets.len(),
            apps,
            digests: Digests::default(),
            source_id: user.id.clone(),
            legacy_id: user.legacy_id.clone(),
        };
        new.digests = self.digests(&new, user.password.as_ref())?;
        self.review_list_id(user, &mut new)?;
        if self.may_be_another_person(user, &new)? {
            self.skip(position, "id_reused", &login, OTHER_LOGIN.to_owned());
            return self.push_skipped(user, new.name, new.email);
        }

        let (form, is_claimed) =
            (user.password.as_ref().map(hash::form_name), new.email_state == EmailState::Claimed);
        self.repetitions.note_user(position, &new, user.password.as_ref());
        if !new.is_disabled && self.repetitions.is_leaver(&new) {
            self.warn_of_two_statuses(position, &login);
        }

        let unhashed = match &user.password {
            Some(Password::Hash(text)) => {
                new.password = Some(PasswordHash::new(text.text().to_owned()));
                None
            }
            unhashed @ (Some(Password::Digest { .. } | Password::Plain(_)) | None) => unhashed.clone(),
        };
        self.counts.unhashed += u64::from(unhashed.is_some());
        self.counts.claimed += u64::from(is_claimed && new.email.is_some());
        let detailed = DetailedRecord { unstated, ..record(position, self.user_entry(user, new)?) };
        if !self.users.push(&detailed, unhashed) {
            let detail = "The user has more than 128 KiB of groups, roles and other data.".to_owned();
            self.skip(position, "user_too_large", &login, detail);
            let (name, email) = self.read_logins(user)?;
            return self.push_skipped(user, name.ok().flatten(), email.ok().flatten());
        }

        self.counts.users += 1;
        self.count_unstated(unstated);
        self.count_end_dates(user);
        if let Some(form) = form {
            *self.counts.hashes.entry(form).or_default() += 1;
        }
        Ok(())
    }

    /// Removes an ID that earlier releases did not read, if only the login still finds the user whom they imported.
    /// Notes an ID that contradicts an earlier import.
    pub(super) fn review_list_id(&mut self, user: &User, new: &mut ImportedUser) -> Result<(), Failure> {
        if !user.has_list_id {
            return Ok(());
        }

        let source = self.list_source()?;
        let view = self.app.cluster.view();

        self.is_renumbered |= import::is_renumbered(&view, self.account, &source, self.new.mode, new)?;
        if import::is_known_only_without_id(&view, self.account, &source, self.new.mode, new)? {
            new.source_id = None;
        }
        Ok(())
    }

    /// No value shows that an ID is more than a row number. So unless its column is assigned, it alone renames nobody.
    pub(super) fn may_be_another_person(&self, user: &User, new: &ImportedUser) -> Result<bool, Failure> {
        // Without a named source, `apply` skips a short number, and disables nobody: it may come from another system.
        let is_left_to_apply = self.new.source_name.is_none()
            && user
                .id
                .as_ref()
                .is_some_and(|id| id.len() < 10 && id.bytes().all(|byte| byte.is_ascii_digit()));
        let needs_proof = user.has_list_id || (user.has_unproven_id && !is_left_to_apply);
        if !needs_proof {
            return Ok(false);
        }

        let source = self.list_source()?;
        let view = self.app.cluster.view();
        if !import::is_known_only_by_id(&view, self.account, &source, new)? {
            return Ok(false);
        }

        Ok(user.has_list_id || !import::is_same_person(&view, self.account, &source, new)?)
    }

    fn list_source(&self) -> Result<Source, Rejection> {
        Ok(Source { format: Label::parse(file::Format::Csv.name())?, name: self.new.source_name.clone() })
    }

    fn count_unstated(&mut self, unstated: Unstated) {
        let parts = [
            ("first name", unstated.first_name),
            ("last name", unstated.last_name),
            ("status", unstated.status),
            ("attributes", unstated.attributes),
            ("groups", unstated.groups),
            ("roles", unstated.roles),
        ];
        for (part, _) in parts.into_iter().filter(|(_, is_unstated)| *is_unstated) {
            *self.counts.unstated.entry(part).or_default() += 1;
        }
    }

    /// Like [`parse_logins`], but keeps the Latin letters of a name that applications know from an identity provider.
    pub(super) fn read_logins(&self, user: &User) -> Result<(Parsed<UserName>, Parsed<Email>), Failure> {
        let (name, email) = parse_logins(user);
        // Without an ID, the name would hide the user whom an earlier release has imported by the address.
        let text = given(user.name.as_deref()).filter(|text| !text.is_ascii() && user.id.is_some());
        let Some(latin) = text.and_then(|text| UserName::stored(text).ok()) else { return Ok((name, email)) };

        self.definitions.needs_source.set(true);
        let is_kept =
            matches!(self.definitions.format, Some(file::Format::Keycloak | file::Format::Conclave))
                && self.app.level()? >= level::LATIN_NAMES;
        Ok((if is_kept { Ok(Some(latin)) } else { name }, email))
    }

    /// One of the two logins is enough.
    #[expect(clippy::type_complexity, reason = "a failure of the node, or else a result about the user")]
    fn logins(
        &mut self,
        user: &User,
        login: &str,
    ) -> Result<Result<(Option<UserName>, Option<Email>), Skip>, Failure> {
        let (name, email, warning) = match self.read_logins(user)? {
            (Ok(None), Ok(None)) => {
                return Ok(Err((
                    "no_login",
                    "The user has neither a username nor an email address.".to_owned(),
                )));
            }
            (Ok(name), Ok(email)) => (name, email, None),
            (Ok(Some(name)), Err(_)) => (Some(name), None, Some(("email_invalid", BAD_EMAIL))),
            (Ok(None) | Err(_), Err(_)) => return Ok(Err(("email_invalid", BAD_EMAIL.to_owned()))),
            (Err(_), Ok(None)) => return Ok(Err(("name_not_allowed", BAD_NAME.to_owned()))),
            (Err(_), Ok(email)) => {
                let is_address = given(user.name.as_deref())
                    .zip(given(user.email.as_deref()))
                    .is_some_and(|(name, email)| name.to_lowercase() == email.to_lowercase());
                (None, email, (!is_address).then_some(("name_left_out", BAD_NAME)))
            }
        };
        // `apply` cannot compare spellings: they depend on the Unicode version of a release.
        if let Some(email) = &email
            && !user::with_other_spelling(&self.app.cluster.view(), self.account, email.as_str())?.is_empty()
        {
            return Ok(Err((
                "email_taken",
                "A user here has this email address in another spelling.".to_owned(),
            )));
        }
        if let Some(skip) = self.repetition(user, name.as_ref(), email.as_ref()) {
            return Ok(Err(skip));
        }
        if let Some((code, detail)) = warning {
            self.warn(user.position, code, login, detail.to_owned());
        }
        Ok(Ok((name, email)))
    }

    /// The first user with a login or an ID gets it.
    fn repetition(&mut self, user: &User, name: Option<&UserName>, email: Option<&Email>) -> Option<Skip> {
        if [&user.id, &user.legacy_id, &user.source_login]
            .into_iter()
            .flatten()
            .any(|id| id.len() > MAX_ID_BYTES)
        {
            return Some(("id_too_long", "The ID of the user has more than 1,024 bytes.".to_owned()));
        }
        let values = [
            ("email_repeated", "email address or username", Kind::Login, email.map(Email::folded)),
            ("name_repeated", "username or email address", Kind::Login, name.map(UserName::folded)),
            ("id_repeated", "ID", Kind::Id, user.id.clone()),
        ];
        for (code, noun, kind, value) in &values {
            if let Some(Position { file, line, .. }) =
                value.as_ref().and_then(|value| self.repetitions.first_seen(*kind, value))
            {
                let other = self.new.files.get(usize::from(file)).filter(|_| file != user.position.file);
                let place = other.map_or_default(|(name, _)| format!(" of {name}"));
                return Some((
                    code,
                    format!("Line {line}{place} has the same {noun}. Only that line is imported."),
                ));
            }
        }
        for (_, _, kind, value) in &values {
            if let Some(value) = value {
                self.repetitions.remember(*kind, value, user.position);
            }
        }
        None
    }

    pub(super) fn attributes(&mut self, position: Position, login: &str, json: &str) -> Option<Attributes> {
        let object = serde_json::from_str::<Map<String, Value>>(json).ok();
        let attributes = object.and_then(|object| Attributes::new(Value::Object(object).to_string()).ok());
        if attributes.is_none() {
            let detail = "The attributes are not a JSON object of at most 8 KiB.".to_owned();
            self.warn(position, "attributes_left_out", login, detail);
        }
        attributes
    }

    /// The provider is the one with this ID, or else the only one of this kind.
    fn identity(
        &mut self,
        position: Position,
        login: &str,
        identity: &Identity,
    ) -> Option<(ProviderId, String)> {
        let Identity { provider: name, subject } = identity;
        // `oidc` says nothing about the issuer, and is Keycloak's default alias.
        let is_of_kind = |one: &&Provider| {
            one.oauth().is_some_and(|oauth| oauth.kind != OAuthKind::Oidc && oauth.kind.name() == name)
        };
        let of_kind: Vec<_> = self.providers.iter().filter(is_of_kind).collect();
        let only = if let [only] = of_kind.as_slice() { Some(*only) } else { None };
        let detail = match self.providers.iter().find(|one| one.id.as_str() == name).or(only) {
            None => format!("There is no identity provider `{name}`. Create it before the import."),
            Some(provider) if provider.entra().is_none() || subject.contains('/') => {
                return Some((provider.id.clone(), subject.clone()));
            }
            Some(provider) => match provider.entra().map(|entra| entra.tenants.as_slice()) {
                Some([tenant]) if tenant.as_str() != ANY_TENANT => {
                    return Some((provider.id.clone(), format!("{tenant}/{subject}")));
                }
                _ => format!(
                    "The file does not name the user's tenant, and the provider `{name}` has several."
                ),
            },
        };
        self.warn(position, "identity_left_out", login, detail);
        None
    }

    pub(super) fn digests(
        &self,
        user: &ImportedUser,
        password: Option<&Password>,
    ) -> Result<Digests, Failure> {
        let key = self.app.mint_key.get().ok_or(Failure::NotReady)?;
        let digest = |text: Option<&str>| text.map_or(0, |text| digest_text(key, self.account, text));
        Ok(Digests {
            name: digest(user.name.as_ref().map(UserName::as_str)),
            email: digest(user.email.as_ref().map(Email::as_str)),
            first_name: digest(user.first_name.as_ref().map(Label::as_str)),
            last_name: digest(user.last_name.as_ref().map(Label::as_str)),
            // Nothing from which a password could be guessed quickly. A new password has a new salt.
            password: digest(password.map(|password| match password {
                Password::Hash(text) => text.text(),
                Password::Digest { prefix, .. } => prefix,
                Password::Plain(_) => "plain",
            })),
            attributes: digest(user.attributes.as_ref().map(Attributes::as_str)),
        })
    }
}

pub(super) fn digest_text(key: &MintKey, account: AccountId, text: &str) -> u32 {
    let [a, b, c, d, ..] = key.fingerprint(account.as_str(), &format!("import\0{text}"));
    u32::from_le_bytes([a, b, c, d]).max(1)
}

pub(super) fn parse_logins(user: &User) -> (Parsed<UserName>, Parsed<Email>) {
    let parse_name = |text| UserName::parse(text).and_then(|name| name.check_new().map(|()| name));
    let name = given(user.name.as_deref()).map(parse_name);
    let email = given(user.email.as_deref()).map(Email::parse);
    (name.transpose(), email.transpose())
}

pub(super) fn parse_apps(user: &User) -> Result<Vec<(FactorId, TotpSecret)>, Failure> {
    let mut apps = Vec::new();
    for secret in user.totp_secrets.iter().filter_map(|secret| secret.0.as_slice().try_into().ok()) {
        apps.push((FactorId::new(Mint::random().uuid()?), TotpSecret::new(secret)));
    }
    Ok(apps)
}

pub(super) const fn email_state(user: &User) -> EmailState {
    match user.email_state {
        file::EmailState::Entered => EmailState::Entered,
        file::EmailState::Claimed => EmailState::Claimed,
        file::EmailState::Verified => EmailState::Verified,
    }
}

pub(super) const fn unstated_parts(user: &User) -> Unstated {
    let file::Unstated { first_name, last_name, status, attributes, groups, roles } = user.unstated;
    Unstated { first_name, last_name, status, attributes, groups, roles }
}

fn given(text: Option<&str>) -> Option<&str> {
    text.map(str::trim).filter(|text| !text.is_empty())
}

/// The supported language that a tag such as `de_AT` means.
fn language(tag: &str) -> Option<Label> {
    let tag = tag.replace('_', "-");
    let find = |tag: &str| languages().find(|known| known.eq_ignore_ascii_case(tag));
    Label::parse(find(&tag).or_else(|| find(tag.split('-').next()?))?).ok()
}

pub(super) const MAX_ID_BYTES: usize = 1024;
const NEEDS_UPGRADE: &str =
    "The user has an end date. Finish the upgrade of the cluster, and import the file again.";
const OTHER_LOGIN: &str = "An earlier import had this ID with another username or email address, so this may be another \
                           person. If the IDs identify the users, assign their column, as in --column \"ID=id\". If they \
                           only number the rows, use --column \"ID=ignore\".";
const BAD_EMAIL: &str = "The email address does not have the form name@example.com. Correct it in the file.";
const BAD_NAME: &str = "A username has 1 to 128 ASCII letters, digits and _ - . @ + : |, and is neither a UUID nor a reserved word such as `me`.";
