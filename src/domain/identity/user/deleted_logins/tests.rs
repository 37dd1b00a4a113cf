use uuid::Uuid;

use super::*;
use crate::account::DefaultAccount;
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::settings::Retention;
use crate::testing::MemoryRows;
use crate::user::deletion::DeletionCommand;
use crate::user::{PasswordlessUser, UserCommand};
use crate::{Action, Actor, Command, Lifetime, Origin, Sealed, upkeep};

const ACCOUNT: AccountId = AccountId::DEFAULT;

/// An account, and the time of its next command.
struct Company {
    rows: MemoryRows,
    now: Timestamp,
}

impl Company {
    fn new() -> Self {
        let private = Sealed::new(Vec::new());
        let key =
            NewSigningKey { id: "k".to_owned(), algorithm: KeyAlgorithm::EdDsa, public: Vec::new(), private };
        let mut company = Self { rows: MemoryRows::default(), now: Timestamp(1) };
        company.run(Action::OpenDefaultAccount(DefaultAccount {
            key,
            roles: Vec::new(),
            registered: Vec::new(),
        }));
        company
    }

    fn run(&mut self, action: impl Into<Action>) -> Reply {
        let action = action.into();
        let command = Command {
            account: ACCOUNT,
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        };
        self.now = self.now.plus(Lifetime(1));
        self.rows.apply(self.now, &command).unwrap()
    }

    fn hire_and_delete(&mut self, number: usize) -> UserId {
        let id = UserId::new(Uuid::from_u128(number as u128));
        let name = Some(UserName::parse(&format!("leaver{number}")).unwrap());
        let email = Some(Email::stored(&format!("leaver{number}@xn--bcher-kva.example")).unwrap());
        let new = PasswordlessUser { id, name, email, first_name: None, last_name: None, roles: Vec::new() };
        self.run(Action::User(UserCommand::CreatePasswordless(new)));
        self.run(Action::DeleteUser { user: id });
        id
    }

    fn clean_up(&mut self) {
        while let Some(action) = upkeep::find_action(&self.rows, ACCOUNT, self.now).unwrap() {
            assert_eq!(self.run(action), Reply::Changed(true));
        }
    }

    /// The rows of any table that contain a login.
    fn count_traces(&self) -> usize {
        let has_login = |bytes: &[u8]| bytes.windows(6).any(|part| part == b"leaver");
        self.rows.rows.iter().filter(|(key, row)| has_login(key) || has_login(&row.value)).count()
    }
}

#[test]
fn no_login_is_kept_by_default() {
    let mut company = Company::new();

    company.hire_and_delete(1);

    assert_eq!(company.count_traces(), 0);
}

#[test]
fn a_login_is_kept_as_long_as_the_record_of_the_deletion() {
    let mut company = Company::new();
    company.run(DeletionCommand::KeepLogins(true));
    let user = company.hire_and_delete(1);

    assert_eq!(company.run(DeletionCommand::EraseLogins { users: vec![user] }), Reply::Changed(false));
    assert_eq!(find(&company.rows, ACCOUNT, user).unwrap().unwrap().login(), "leaver1@xn--bcher-kva.example");
    for login in ["Leaver1", "LEAVER1@xn--bcher-kva.example", "leaver1@bücher.example"] {
        assert_eq!(with_login(&company.rows, ACCOUNT, login).unwrap(), [user]);
    }

    company.now = company.now.plus(Retention::default().acts);
    company.clean_up();
    assert_eq!(company.count_traces(), 0);
}

#[test]
fn turning_it_off_erases_all_logins_even_if_it_is_turned_on_again() {
    let mut company = Company::new();
    company.run(DeletionCommand::KeepLogins(true));
    let users: Vec<UserId> = (0..=2 * AT_ONCE).map(|number| company.hire_and_delete(number)).collect();

    company.run(DeletionCommand::KeepLogins(false));
    company.run(DeletionCommand::KeepLogins(true));

    assert_eq!(company.count_traces(), 1);
    assert!(users.iter().all(|user| find(&company.rows, ACCOUNT, *user).unwrap().is_none()));
    company.clean_up();
    assert_eq!(company.count_traces(), 0);
}
