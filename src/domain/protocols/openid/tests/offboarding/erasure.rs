//! Tests that an erased login is not kept for reads of older revisions.

use std::ops::ControlFlow;

use super::*;
use crate::{RawRow, Read, Rows};

/// Keeps replaced and deleted values, as a node does.
struct History {
    current: MemoryRows,
    replaced: Vec<Vec<u8>>,
}

impl History {
    fn keep(&mut self, key: &[u8]) {
        self.replaced.extend(self.current.get(key).map(|row| row.value.to_vec()));
    }

    fn count_copies(&self, text: &str) -> usize {
        let values = self.current.rows.values().map(|row| &row.value).chain(&self.replaced);
        values.filter(|value| String::from_utf8_lossy(value).contains(text)).count()
    }
}

impl Read for History {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.current.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        self.current.scan(prefix, after, visit);
    }
}

impl Rows for History {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.keep(key);
        self.current.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.keep(key);
        self.current.delete(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.current.forget(key);
    }
}

#[test]
fn an_erased_login_leaves_no_old_revision() {
    for action in [
        Action::Offboarding(OffboardingCommand::Reconcile { users: vec![user(2)] }),
        Action::SetUserStatus { user: user(2), status: ENABLE },
    ] {
        let mut world = used_without_logout();
        let role = RoleName::parse("desk").unwrap();
        let permissions = [Permission::parse("iam:users:write").unwrap()].into();
        world.act(Action::CreateRole(NewRole { name: role.clone(), description: None, permissions }));
        world.act(Action::CreateUser(NewUser { roles: vec![role], ..new_user(3) }));
        world.switch(DISABLE);
        world.confirm_as(3).unwrap();
        world.act(Action::DeleteUser { user: user(3) });

        world.rows.revision += 1;
        let revision = world.rows.revision;
        let at = world.at();
        let mut history = History { current: world.rows, replaced: Vec::new() };
        let before = history.count_copies("user-3");

        let origin = Origin::default();
        let command = Command { account: account(), by: Actor::System, origin, expect: Vec::new(), action };
        crate::apply(&mut history, at, revision, &command).unwrap();
        assert_eq!(history.count_copies("user-3"), before - 1);
    }
}
