//! Users who register themselves, if an account allows this.

use super::accounts::Person;
use super::{App, Done, Failure, Request};
use crate::domain::mail::link;
use crate::domain::settings::{self, Registration};
use crate::domain::{
    AccountId, Action, Actor, Command, Effect, Email, Noun, Read, Rejection, Timestamp, UserId, UserName,
    account, user,
};
use crate::leader::Gate;

impl App {
    /// Creates a user who registers without an invitation, with the roles that the account gives to such users.
    ///
    /// # Errors
    /// [`Rejection::RegistrationClosed`] if the account or this node accepts no registrations, and also for an account that
    /// does not exist: the response does not reveal which accounts exist. [`Failure::Limited`] beyond `rate_limit_register`.
    pub async fn register(
        &self,
        account: AccountId,
        person: Person,
        request: &Request,
    ) -> Result<(UserId, Done), Failure> {
        self.must_take_registrations(account, Gate::Register, request).await?;
        let id = UserId::new(self.draw_id(request)?);
        let new = self.new_user(account, id, person, Vec::new(), request).await?;
        let command = Command {
            account,
            by: Actor::Anonymous,
            origin: request.origin.clone(),
            expect: Vec::new(),
            action: Action::Register(new),
        };
        Ok((id, self.execute(&command, request).await.map_err(closed_if_missing)?))
    }

    /// Counts a registration against the rate limit, and refuses it if the account accepts none. This is before any work; the
    /// final decision is made in the log.
    pub(super) async fn must_take_registrations(
        &self,
        account: AccountId,
        gate: Gate,
        request: &Request,
    ) -> Result<(), Failure> {
        if !self.settings().sign_ups.registration {
            return Err(Rejection::RegistrationClosed.into());
        }
        self.must_be_bootstrapped(request).await?;
        self.admit(gate, None, request).await?;
        let view = self.rows_for(request).await?;
        if settings::of(&view, account)?.registration == Registration::Closed {
            return Err(Rejection::RegistrationClosed.into());
        }
        Ok(())
    }
}

/// A missing account gives the same response as one that accepts no registrations.
pub(super) fn closed_if_missing(failure: Failure) -> Failure {
    let is_missing = failure == Failure::Rejected(Rejection::NotFound(Noun::Account));
    if is_missing { Rejection::RegistrationClosed.into() } else { failure }
}

/// Refuses an address that another user has in another spelling, from before addresses had a shared one, and a name that reads
/// like such an address. The log decides whether the exact spelling is free.
pub(super) fn must_be_free(rows: &dyn Read, command: &Command) -> Result<(), Rejection> {
    let account = command.account;
    for effect in command.action.each().iter().flat_map(Action::effects) {
        let Some((id, name, email)) = new_logins(rows, account, effect)? else { continue };
        let is_anothers = |login: &str| -> Result<bool, Rejection> {
            Ok(user::with_other_spelling(rows, account, login)?.iter().any(|other| *other != id))
        };
        if let Some(name) = name
            && is_anothers(name.as_str())?
        {
            return Err(Rejection::NameTaken);
        }
        let Some(email) = email else { continue };
        let roots = account::with_other_root_spelling(rows, &email)?;
        let is_taken = is_anothers(email.as_str())?
            || (roots.iter().any(|other| *other != account) && is_for_root(rows, account, effect, id)?);
        if is_taken {
            return Err(Rejection::EmailTaken);
        }
    }
    Ok(())
}

/// A user with the new name and the new address.
type NewLogins = (UserId, Option<UserName>, Option<Email>);

/// The name and the address that an effect gives to a user for sign-ins.
fn new_logins(
    rows: &dyn Read,
    account: AccountId,
    effect: Effect<'_>,
) -> Result<Option<NewLogins>, Rejection> {
    Ok(match effect {
        Effect::CreatesLogin(login) | Effect::CreatesRootLogin(login) | Effect::SetsLogin(login) => {
            Some((login.user, login.name.cloned(), login.email.cloned()))
        }
        // A login that the user already has must not keep a leaver from being disabled.
        Effect::SyncsLogin(user, state) => {
            let current = user::find(rows, account, user)?.map(|row| (row.value.name, row.value.email));
            let (name, email) = current.unwrap_or_default();
            let is_address = |new: &UserName| email.as_ref().is_some_and(|own| own.folded() == new.folded());

            let new_name = UserName::parse(state.user_name.as_str()).ok();
            let new_name = new_name.filter(|new| Some(new) != name.as_ref() && !is_address(new));
            let new_email = state.email.clone().filter(|new| Some(new) != email.as_ref());
            Some((user, new_name, new_email))
        }
        Effect::RestoresRootLogin(email) => {
            let Some(id) = account::find(rows, account)?.and_then(|row| row.value.root()) else {
                return Ok(None);
            };
            let former = user::find(rows, account, id)?.and_then(|row| row.value.email);
            Some((id, None, email.cloned().or(former)))
        }
        // The log decides whether the link is still valid.
        Effect::UsesEmailLink(user, purpose, link) => {
            let issued = link::find_valid(rows, account, user, purpose, link, Timestamp(0))?;
            issued.map(|issued| (user, None, Some(issued.email)))
        }
        // A request gives no address yet, and the caller must not learn which user has it.
        Effect::RequestsEmail(..)
        | Effect::TakesControlOf(_)
        | Effect::ChangesCredentialOf(_)
        | Effect::ChangesOperators
        | Effect::SendsEmailTo(_)
        | Effect::Changes(_)
        | Effect::RunsOwnGuards
        | Effect::Restores => None,
    })
}

/// Whether the effect is about a root user: two root users cannot have the same address.
fn is_for_root(
    rows: &dyn Read,
    account: AccountId,
    effect: Effect<'_>,
    id: UserId,
) -> Result<bool, Rejection> {
    Ok(matches!(effect, Effect::CreatesRootLogin(_))
        || user::find(rows, account, id)?.is_some_and(|row| row.value.is_root))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::account::{NewAccount, Reopening};
    use crate::domain::directory::{DirectoryCommand, ExternalName, Provision, UserState};
    use crate::domain::key::{KeyAlgorithm, NewSigningKey};
    use crate::domain::mail::ItemId;
    use crate::domain::mail::link::LinkCommand;
    use crate::domain::testing::MemoryRows;
    use crate::domain::user::attributes::Attributes;
    use crate::domain::user::{NewUser, UserChanges};
    use crate::domain::{Origin, PasswordHash, Sealed};

    /// One address in its old and in its shared spelling.
    const OLD: &str = "jose\u{301}@x";
    const SHARED: &str = "jos\u{e9}@x";

    fn command(account: &str, action: Action) -> Command {
        Command {
            account: AccountId::parse(account).unwrap(),
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        }
    }

    fn root(email: &str) -> NewUser {
        NewUser {
            id: UserId::new(uuid::Uuid::from_u128(1)),
            name: None,
            email: Some(Email::stored(email).unwrap()),
            first_name: None,
            last_name: None,
            password: PasswordHash::new("hash".to_owned()),
            roles: Vec::new(),
        }
    }

    fn open(account: &str, email: &str) -> Command {
        let private = Sealed::new(Vec::new());
        let algorithm = KeyAlgorithm::EdDsa;
        let key = NewSigningKey { id: "k".to_owned(), algorithm, public: Vec::new(), private };
        command(account, Action::CreateAccount(NewAccount { root: root(email), key }))
    }

    #[test]
    fn an_address_that_is_taken_in_another_spelling_is_refused_also_to_an_account_that_opens_again() {
        let (first, second) = ("100000000001", "200000000002");
        let mut rows = MemoryRows::default();
        rows.apply(Timestamp(1), &open(first, OLD)).unwrap();
        assert_eq!(must_be_free(&rows, &open(second, SHARED)), Err(Rejection::EmailTaken));
        assert_eq!(must_be_free(&rows, &open(second, OLD)), Ok(()), "that is for the log to say");
        assert_eq!(rows.apply(Timestamp(1), &open(second, OLD)), Err(Rejection::EmailTaken));

        let close = command(first, Action::DeleteUser { user: root(OLD).id });
        rows.apply(Timestamp(2), &close).unwrap();
        assert_eq!(must_be_free(&rows, &open(second, SHARED)), Ok(()));
        rows.apply(Timestamp(3), &open(second, SHARED)).unwrap();
        let reopen = |email: Option<&str>| {
            let email = email.map(|email| Email::stored(email).unwrap());
            command(first, Action::ReopenAccount(Reopening { email, password: None }))
        };
        assert_eq!(must_be_free(&rows, &reopen(None)), Err(Rejection::EmailTaken));
        assert_eq!(must_be_free(&rows, &reopen(Some("ann@x"))), Ok(()));
        rows.apply(Timestamp(4), &reopen(Some("ann@x"))).unwrap();
    }

    #[test]
    fn a_directory_can_disable_a_user_whose_address_another_has_in_another_spelling() {
        let (account, id) = ("100000000001", |number| UserId::new(uuid::Uuid::from_u128(number)));
        let mut rows = MemoryRows::default();
        rows.apply(Timestamp(1), &open(account, OLD)).unwrap();
        let twin = NewUser { id: id(2), ..root(SHARED) };
        rows.apply(Timestamp(1), &command(account, Action::CreateUser(twin))).unwrap();
        for (user, expected) in [(id(2), Ok(())), (id(3), Err(Rejection::EmailTaken))] {
            let state = UserState {
                user_name: ExternalName::parse("userName", SHARED).unwrap(),
                external_id: None,
                email: root(SHARED).email,
                first_name: None,
                last_name: None,
                attributes: Attributes::default(),
                active: Some(false),
                password: None,
            };
            let action =
                Action::Directory(DirectoryCommand::Provision(Provision::UpdateUser { user, state }));
            assert_eq!(must_be_free(&rows, &command(account, action)), expected);
        }
    }

    #[test]
    fn a_name_that_is_the_address_of_another_in_another_spelling_is_refused() {
        let (account, host) = ("100000000001", "xn--bcher-kva.example");
        let mut rows = MemoryRows::default();
        rows.apply(Timestamp(1), &open(account, "a@b\u{fc}cher.example")).unwrap();
        let own = root(OLD).id;
        for (name, id, expected) in [
            ("a", 2, Err(Rejection::NameTaken)),
            ("b", 2, Ok(())),
            // A user's own address is allowed as the user's name.
            ("a", 1, Ok(())),
        ] {
            let user = UserId::new(uuid::Uuid::from_u128(id));
            let name = Some(UserName::parse(&format!("{name}@{host}")).unwrap());
            let changes = UserChanges { name: name.clone(), ..UserChanges::default() };
            let rename = command(account, Action::UpdateUser { user, changes });
            assert_eq!(must_be_free(&rows, &rename), expected, "{name:?}");
            if user != own {
                let new = NewUser { id: user, name, email: None, ..root(OLD) };
                let invitation = ItemId { revision: 1, number: 0 };
                let accepted = Action::Link(LinkCommand::AcceptInvitation { invitation, user: new.clone() });
                for action in [Action::CreateUser(new), accepted] {
                    assert_eq!(must_be_free(&rows, &command(account, action)), expected);
                }
            }
        }
    }
}
