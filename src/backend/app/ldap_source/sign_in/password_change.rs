//! Changes an expired or first password at a domain controller.
//!
//! # Why a session comes first
//! The log decides about lockouts and MFA when it opens a session, so the change follows one. No client gets its tokens unless the
//! controller has accepted the new password.
//!
//! # Why it is no reset
//! One request deletes the old value and adds the new one. That needs no privilege, and the domain applies all of its policy.

use conclave_cluster::Unavailable;
use conclave_ldap::{LdapResult, Modification, Modify, ResultCode};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use zeroize::Zeroizing;

use super::SignIn;
use crate::app::ldap_source::Error;
use crate::app::ldap_source::connection::describe;
use crate::app::ldap_source::entries::Person;
use crate::app::ldap_source::password::{Bound, as_typed};
use crate::app::ldap_source::password_policy::Policy;
use crate::app::tokens::Tokens;
use crate::app::{App, Done, Failure, Renewal, Request};
use crate::auth::password::Password;
use crate::auth::policy::Breach;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::{self, LdapSourceCommand, UserEntry};
use crate::domain::federation::provider;
use crate::domain::{Action, Actor, Command, Label, Principal, Rejection, UserId, level, session};

/// Both passwords as they were typed. A sign-in that waits for its second factor carries them sealed.
#[derive(Serialize, Deserialize)]
pub(in crate::app) struct PasswordChange {
    #[serde(serialize_with = "write_password", deserialize_with = "read_password")]
    current: Password,
    #[serde(serialize_with = "write_password", deserialize_with = "read_password")]
    new: Password,
}

/// The version of the new password, or what the user is told. Unlike an [`Error`], neither is a reason to try another server.
type Outcome = Result<u64, Failure>;

const UNKNOWN_OUTCOME: Failure = Failure::Unavailable(Unavailable::Timeout { outcome_unknown: true });
/// The Windows error code with which the messages about the password policy begin.
const POLICY_VIOLATION: &str = "0000052D";
/// The complexity rule ignores shorter names.
const MIN_NAME_CHARS: usize = 3;

impl PasswordChange {
    pub(in crate::app) fn new(current: &Password, new: &Password) -> Self {
        Self { current: as_typed(current), new: as_typed(new) }
    }

    fn to_request(&self, dn: &str) -> Modify {
        let modification = |operation, password: &Password| {
            // Growing it would leave copies.
            let mut value = Zeroizing::new(Vec::with_capacity(2 * password.expose().len() + 4));
            for part in ["\"", password.expose(), "\""] {
                value.extend(part.encode_utf16().flat_map(u16::to_le_bytes));
            }
            Modification {
                operation,
                attribute: "unicodePwd".to_owned(),
                values: vec![value.as_slice().into()],
            }
        };
        let changes = vec![
            modification(Modification::DELETE, &self.current),
            modification(Modification::ADD, &self.new),
        ];
        Modify { dn: dn.to_owned(), changes }
    }
}

impl App {
    /// Changes the password of the user who has just opened this session, and ends all other sessions. After a failure, this one
    /// ends instead, and the caller must drop its tokens.
    ///
    /// # Errors
    /// [`Failure::WeakPassword`] with the domain's reasons.
    pub(in crate::app) async fn change_ldap_password(
        &self,
        tokens: &Tokens,
        change: &PasswordChange,
        keeps_session: bool,
        request: &Request,
    ) -> Result<Done, Failure> {
        let end = Action::EndSession { session: tokens.session.id };
        let command = |action| Command {
            account: tokens.account,
            by: Actor::SignedIn { principal: tokens.session.principal, session: tokens.session.id },
            origin: request.origin.clone(),
            expect: Vec::new(),
            action,
        };

        match Box::pin(self.send_password_change(tokens, change, request)).await {
            Ok(record) => {
                let action = if keeps_session { record } else { Action::Transaction(vec![record, end]) };
                // The password is new whatever fails now, so the user must not read that nothing was done.
                self.execute(&command(action), request).await.map_err(|_| UNKNOWN_OUTCOME)
            }
            Err(failure) => {
                let own = Request::once(request.deadline, request.origin.clone());
                if let Err(failure) = self.execute(&command(end), &own).await {
                    tracing::debug!(account = %tokens.account, %failure, "a session without tokens is left to expire");
                }
                Err(failure)
            }
        }
    }

    /// Returns the action that records the change.
    async fn send_password_change(
        &self,
        tokens: &Tokens,
        change: &PasswordChange,
        request: &Request,
    ) -> Result<Action, Failure> {
        let (account, view) = (tokens.account, self.cluster.view());
        // A retry gets the tokens of its first try, which may have failed.
        let live = session::find_live(&view, account, tokens.session.id, self.now(&view))?;
        let Principal::User(user) = live.session.principal else {
            return Err(Rejection::BadCredentials.into());
        };
        let holder = ldap::provider_of(&view, account, user)?.ok_or(Rejection::BadCredentials)?;
        let provider = provider::find(&view, account, &holder.id)?.ok_or(Rejection::BadCredentials)?;
        let subject = ldap::subject_of(&view, account, holder.uid, user)?.ok_or(Rejection::BadCredentials)?;

        let _slot = self.ldap_sources.slots.take(account).ok_or(Failure::SourceUnavailable)?;
        let changing = async {
            let mut servers = self.list_servers((account, &provider.value), request)?;
            loop {
                let mut sign_in = SignIn::begin(self, (account, &provider), &mut servers, request).await?;
                let outcome = sign_in.change_password(user, &subject, change).await;
                let replica = sign_in.writer.replica();
                sign_in.finish().await;
                if let Some(outcome) = servers.settle(outcome)? {
                    return Ok((outcome, replica));
                }
            }
        };
        let (version, replica) = match Box::pin(changing).await {
            Ok((outcome, replica)) => (outcome?, replica),
            Err(error) => return Err(self.ldap_failure((account, &holder), error, request).await),
        };

        let provider = holder.reference();
        Ok(Action::LdapSource(LdapSourceCommand::RecordPasswordChange { provider, user, version, replica }))
    }
}

impl SignIn<'_> {
    /// Where the user of an expired password gets a new one.
    pub(super) async fn find_renewal(&mut self) -> Result<Renewal, Failure> {
        let options = ldap::options::of(&self.writer.start, self.account, self.provider.uid)?;
        if options.changes_passwords && self.app.level()? >= level::DIRECTORY_PASSWORDS {
            if self.server.is_encrypted() {
                return Ok(Renewal::Here(self.account));
            }
            self.report_unchanged("`change_passwords` requires TLS; use ldaps://, or set `ca_certificates`")
                .await;
        }
        Ok(Renewal::Elsewhere(options.password_url))
    }

    async fn change_password(
        &mut self,
        user: UserId,
        subject: &ExternalName,
        change: &PasswordChange,
    ) -> Result<Outcome, Error> {
        if let renewal @ Renewal::Elsewhere(_) = self.find_renewal().await? {
            return Ok(Err(Failure::DirectoryPasswordExpired(renewal)));
        }
        // No bind here would ever accept it.
        if change.new.expose().contains('\0') {
            return Ok(Err(Failure::WeakPassword(vec![Breach::DirectoryRule])));
        }
        let Some(person) = self.refresh(user, subject).await? else { return Ok(Err(Failure::Disabled)) };
        self.check_password_version(&person)?;

        // Minutes may have passed, and a wrong old value would count towards the domain's lockout unguarded.
        if self.bind(&person, &change.current).await? == Bound::Expired {
            return Ok(self.send_change(&person, change).await);
        }

        // The form may have been sent twice.
        let is_changed = self.bind(&person, &change.new).await? == Bound::Right;
        Ok(if is_changed {
            Ok(person.entry.password_version)
        } else {
            Err(Rejection::Unauthenticated.into())
        })
    }

    async fn send_change(&mut self, person: &Person, change: &PasswordChange) -> Outcome {
        let result = match self.server.modify(change.to_request(&person.dn)).await {
            Ok(result) => result,
            Err(error) => {
                self.report_unchanged(&format!("the outcome is unknown: {error}")).await;
                return Err(UNKNOWN_OUTCOME);
            }
        };
        if result.code != ResultCode::SUCCESS {
            return Err(self.explain_rejection(person, change, &result).await);
        }

        // The password is new, whatever cannot be read now.
        self.writer.update_position(&mut self.server, &self.info).await.unwrap_or_default();
        let state = self.server.read_password_state(&person.dn).await.unwrap_or_default();
        Ok(state.version.unwrap_or(UserEntry::UNKNOWN_PASSWORD))
    }

    async fn explain_rejection(
        &mut self,
        person: &Person,
        change: &PasswordChange,
        result: &LdapResult,
    ) -> Failure {
        if result.message.starts_with(POLICY_VIOLATION) {
            let state = self.server.read_password_state(&person.dn).await.unwrap_or_default();
            let policy = self.server.read_policy(&person.dn, &state).await.unwrap_or_default();
            let entry = &person.entry;
            let mut names = vec![entry.login.as_str()];
            names.extend(entry.first_name.iter().chain(&entry.last_name).map(Label::as_str));
            return Failure::WeakPassword(breaches(&result.message, &policy, change, &names));
        }

        self.report_unchanged(&describe(result)).await;
        if [ResultCode::BUSY, ResultCode::UNAVAILABLE].contains(&result.code) {
            return Failure::SourceUnavailable;
        }
        // For example, the user may not change the password, or the controller is read-only.
        match ldap::options::of(&self.writer.start, self.account, self.provider.uid) {
            Ok(options) => Failure::DirectoryPasswordExpired(Renewal::Elsewhere(options.password_url)),
            Err(rejection) => rejection.into(),
        }
    }

    async fn report_unchanged(&mut self, reason: &str) {
        let detail = format!(
            "A password change failed: {}.",
            crate::app::ldap_source::shorten(reason).trim_end_matches('.')
        );
        self.app.record_provider_failure(self.account, self.provider, &detail, self.request).await;
    }
}

/// Samba names the first broken rule. Windows names none, so the password is also compared with the policy.
fn breaches(message: &str, policy: &Policy, change: &PasswordChange, names: &[&str]) -> Vec<Breach> {
    let new = change.new.expose();
    let small = |number: u64| u8::try_from(number).unwrap_or(u8::MAX);
    let named_length =
        message.split_once("longer than ").and_then(|(_, rest)| rest.split(' ').next()?.parse().ok());
    let min_length = small(named_length.or(policy.min_length).unwrap_or(0));
    let history = small(policy.history.unwrap_or(0));

    let is_complex = policy.is_complex == Some(true);
    let folded = Zeroizing::new(new.to_lowercase());
    let has_name = names
        .iter()
        .any(|name| name.chars().count() >= MIN_NAME_CHARS && folded.contains(&name.to_lowercase()));
    let is_same = history > 0 && new == change.current.expose();

    let rules = [
        (new.encode_utf16().count() < min_length.into(), Breach::TooShort(min_length)),
        (message.contains("complexity") || (is_complex && count_classes(new) < 3), Breach::NotComplex),
        (is_complex && has_name, Breach::ContainsName),
        (message.contains("already used") || is_same, Breach::Reused(history.max(1))),
    ];
    let broken: Vec<_> =
        rules.into_iter().filter_map(|(is_broken, breach)| is_broken.then_some(breach)).collect();
    if broken.is_empty() { vec![Breach::DirectoryRule] } else { broken }
}

/// The classes of characters, as Windows counts them.
fn count_classes(text: &str) -> usize {
    let classes: [fn(char) -> bool; 5] = [
        char::is_uppercase,
        char::is_lowercase,
        |c| c.is_ascii_digit(),
        |c| c.is_ascii_punctuation(),
        |c| c.is_alphabetic() && !c.is_uppercase() && !c.is_lowercase(),
    ];
    classes.into_iter().filter(|class| text.contains(*class)).count()
}

fn write_password<S: Serializer>(password: &Password, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(as_typed(password).expose())
}

fn read_password<'de, D: Deserializer<'de>>(from: D) -> Result<Password, D::Error> {
    let parsed = Password::parse(String::deserialize(from)?).map_err(serde::de::Error::custom)?;
    Ok(as_typed(&parsed))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(new: &str) -> PasswordChange {
        let parse = |text: &str| Password::parse(text.to_owned()).unwrap();
        PasswordChange::new(&parse("The ﬁrst one 1"), &parse(new))
    }

    #[test]
    fn windows_is_explained_by_the_policy_and_samba_by_its_words() {
        let windows = "0000052D: AtrErr: DSID-03191083, #1:\n\t0: 0000052D: DSID-03191083, problem 1005 (CONSTRAINT_ATT_TYPE)";
        let mut policy = Policy::default();
        (policy.min_length, policy.history, policy.is_complex) = (Some(8), Some(24), Some(true));
        for (new, expected) in [
            ("short", vec![Breach::TooShort(8), Breach::NotComplex]),
            ("I am ANN 123", vec![Breach::ContainsName]),
            ("The ﬁrst one 1", vec![Breach::Reused(24)]),
            ("An older one 1", vec![Breach::DirectoryRule]),
        ] {
            assert_eq!(breaches(windows, &policy, &change(new), &["ann"]), expected, "{new}");
        }

        for (samba, expected) in [
            (
                "the password is too short. It should be equal or longer than 7 characters!",
                Breach::TooShort(7),
            ),
            ("the password does not meet the complexity criteria!", Breach::NotComplex),
            ("the password was already used (in history)!", Breach::Reused(1)),
            ("password is too young to change!", Breach::DirectoryRule),
        ] {
            assert_eq!(breaches(samba, &Policy::default(), &change("aB1"), &[]), [expected]);
        }
    }

    #[test]
    fn a_sealed_change_keeps_the_passwords_as_they_were_typed() {
        let bytes = postcard::to_vec(&change("ﬁne")).unwrap();
        let request = postcard::from_bytes::<PasswordChange>(&bytes).unwrap().to_request("cn=a");

        assert_eq!(request, change("ﬁne").to_request("cn=a"));
        assert_eq!(request.changes[1].values[0].expose(), b"\"\0\x01\xfbn\0e\0\"\0");
    }
}
