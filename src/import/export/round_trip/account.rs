//! Random accounts. Each name is as hostile as the product allows for its kind.

use std::collections::BTreeSet;

use serde_json::json;

use crate::export::tests::{ARGON2, BCRYPT, PBKDF2, SHA_CRYPT};
use crate::export::{Entry, ExportFormat, ExportedUser, Member, Settings, Writer};
use crate::{
    AwaitedPassword, EmailState, EndDates, Group, Identity, Password, Position, Role, Unstated, User,
};

#[derive(Default)]
pub(super) struct Account {
    pub(super) roles: Vec<String>,
    pub(super) groups: Vec<Group>,
    pub(super) users: Vec<User>,
}

impl Account {
    /// Passes the entries as a node does.
    pub(super) fn export(&self, format: ExportFormat) -> Vec<u8> {
        let settings = Settings {
            format,
            account: "demo".to_owned(),
            with_passwords: true,
            has_end_dates: true,
            group_names: self.groups.iter().map(|group| group.name.clone()).collect(),
            ..Settings::default()
        };
        let mut writer = Writer::new(&settings);
        for name in &self.roles {
            writer.write(Entry::Role(&Role { name: name.clone(), ..Role::default() }));
        }

        for group in &self.groups {
            writer.write(Entry::Group(group));
            for child in self.groups.iter().filter(|child| child.parents.contains(&group.name)) {
                writer.write(Entry::Member(Member::Group(&child.name)));
            }
            for user in self.users.iter().filter(|user| user.groups.contains(&group.name)) {
                if user.end_dates.groups.contains_key(&group.name) {
                    continue;
                }
                let email = user.email.as_ref().filter(|_| user.email_state != EmailState::Claimed);
                writer.write(Entry::Member(Member::User(
                    user.name.as_ref().or(email).or(user.id.as_ref()).unwrap(),
                )));
            }
        }

        for user in &self.users {
            writer.write(Entry::User(ExportedUser { user, is_operator: false }));
        }
        writer.finish()
    }

    /// These groups, and all that contain them.
    pub(super) fn groups_above(&self, names: &[String]) -> Vec<&Group> {
        let direct = self.groups.iter().filter(|group| names.contains(&group.name));
        direct.flat_map(|group| [vec![group], self.groups_above(&group.parents)].concat()).collect()
    }

    /// All groups and roles that the user has here.
    pub(super) fn grants(&self, user: &User) -> BTreeSet<String> {
        let above = self.groups_above(&user.groups);
        let groups = user.groups.iter().chain(above.iter().map(|group| &group.name));
        let roles = user.roles.iter().chain(above.iter().flat_map(|group| &group.roles));
        groups.map(|name| format!("group {name}")).chain(roles.map(|name| format!("role {name}"))).collect()
    }
}

pub(super) fn hash(text: &str) -> Password {
    Password::Hash(text.to_owned().into())
}

pub(super) struct Random(pub(super) u64);

impl Random {
    pub(super) fn account(&mut self) -> Account {
        let roles: BTreeSet<String> = (0..5).map(|_| self.join(ROLE_PARTS)).collect();
        let mut account = Account { roles: roles.into_iter().collect(), ..Account::default() };
        for _ in 0..8 {
            let group = self.group(&account);
            account.groups.extend(group);
        }

        // Usernames and email addresses are unique together.
        let mut logins = BTreeSet::new();
        for number in 0..8 {
            let user = self.user(number, &account);
            if user.name.iter().chain(&user.email).all(|login| logins.insert(login.to_lowercase())) {
                account.users.push(user);
            }
        }
        account
    }

    /// Names of groups are trimmed, have no line breaks, and differ in more than case. Many resemble an earlier one.
    fn group(&mut self, account: &Account) -> Option<Group> {
        let earlier: Vec<String> = account.groups.iter().map(|group| group.name.clone()).collect();
        let mut parents = self.subset(&earlier);
        let name = if earlier.is_empty() || self.is_one_in(3) {
            self.join(TEXT_PARTS)
        } else {
            let one = self.pick(&earlier).clone();
            let other = self.pick(&earlier);
            match self.below(6) {
                0 => one.replace(' ', "  ").replace('ß', "SS").replace('/', "~/"),
                1 => json!([one, other]).to_string(),
                2 => format!("{one}{}{other}", self.pick(&[", ", ";", "|", "/", "~/", "\\2C", ",ou=groups"])),
                3 => format!("{}{one}", self.pick(&["'", "\"", "/", "=", "#", "\\", "cn="])),
                4 => one.replace("~/", "/").replace(',', "\\,").replace(';', ";'"),
                _ => {
                    parents.push(one.clone());
                    format!("{one}/{}", self.join(TEXT_PARTS))
                }
            }
        };

        let name = name.replace(char::is_control, " ").trim().to_owned();
        let is_free =
            !name.is_empty() && earlier.iter().all(|other| other.to_lowercase() != name.to_lowercase());
        is_free.then(|| Group {
            name,
            description: self.maybe_text(),
            parents,
            roles: self.subset(&account.roles),
            posix_number: self.is_one_in(2).then_some(100_000),
            ..Group::default()
        })
    }

    fn user(&mut self, number: usize, account: &Account) -> User {
        // The first user has an address, or Auth0 could get an empty file.
        let has_email = number == 0 || !self.is_one_in(4);
        let has_name = !has_email || !self.is_one_in(3);
        let groups: Vec<String> = account.groups.iter().map(|group| group.name.clone()).collect();
        let password = self
            .pick(&[None, Some(ARGON2), Some(PBKDF2), Some(BCRYPT), Some(SCRYPT), Some(SHA_CRYPT)])
            .map(hash);
        let is_waiting = password.is_none() && self.is_one_in(2);
        // Keycloak's attributes are texts, or lists of them.
        let attributes =
            json!({"groups": self.join(TEXT_PARTS), "mfa_required": ["a", self.join(TEXT_PARTS)]});

        let groups = self.subset(&groups);
        let end_dates = EndDates {
            user: self.is_one_in(3).then(|| *self.pick(&ENDS)),
            groups: self.subset(&groups).into_iter().map(|name| (name, *self.pick(&ENDS))).collect(),
            states_user: false,
            states_groups: false,
        };

        // No `..`: a new field needs a value here, and must then come back or be listed in `carried_user`.
        User {
            id: Some(format!("5d0c1f2e-6a1b-4c3d-8e4f-{number:012}")),
            legacy_id: self.is_one_in(4).then(|| number.to_string()),
            name: has_name.then(|| self.join(USERNAME_PARTS)),
            email: has_email.then(|| format!("{}@{}", self.join(MAILBOX_PARTS), self.pick(HOSTS))),
            email_state: *self.pick(&[EmailState::Entered, EmailState::Claimed, EmailState::Verified]),
            first_name: self.maybe_text(),
            last_name: self.maybe_text(),
            password,
            is_disabled: self.is_one_in(3),
            created_at: Some(1_767_322_800_412),
            language: self.is_one_in(2).then(|| "pt-BR".to_owned()),
            attributes: self.is_one_in(2).then(|| attributes.to_string()),
            groups,
            end_dates,
            roles: self.subset(&account.roles),
            identities: self
                .subset(&[Identity { provider: "corp".to_owned(), subject: format!("a|{number}") }]),
            loses_factor: self.is_one_in(3),
            posix_number: self.is_one_in(2).then_some(100_001),
            awaited_password: is_waiting
                .then(|| AwaitedPassword { login: self.join(TEXT_PARTS), id: self.maybe_text() }),
            lost_restrictions: self.is_one_in(4).then(|| "lockout".to_owned()),
            // Only imports have these.
            position: Position::default(),
            has_list_id: false,
            directory_entry: None,
            directory_login: None,
            carried: crate::Carried::default(),
            has_unproven_id: false,
            source_login: None,
            unstated: Unstated::default(),
            totp_secrets: Vec::new(),
        }
    }

    fn maybe_text(&mut self) -> Option<String> {
        (!self.is_one_in(4)).then(|| self.join(TEXT_PARTS))
    }

    fn join(&mut self, parts: &[&str]) -> String {
        (0..=self.below(3)).map(|_| *self.pick(parts)).collect()
    }

    fn subset<T: Clone>(&mut self, all: &[T]) -> Vec<T> {
        all.iter().filter(|_| self.is_one_in(4)).cloned().collect()
    }

    fn pick<'a, T>(&mut self, all: &'a [T]) -> &'a T {
        &all[self.below(all.len())]
    }

    fn is_one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % end
    }
}

/// One of them is at midnight.
pub(super) const ENDS: [u64; 3] = [4_000_000_000_412, 4_070_908_800_000, 4_100_000_000_000];

pub(super) const SCRYPT: &str =
    "$scrypt$ln=14,r=8,p=1$AAECAwQFBgcICQoLDA0ODw$sP2xNtUPwH5eNqfmxplPH5aA3/bUty/M2tmNm+6eFGc";

#[rustfmt::skip]
const TEXT_PARTS: &[&str] = &[
    "Finance", "finance", "Domain Admins", "Straße", "ΟΔΟΣ", "İzmir", "財務", "مالية", "Zoë", "🦀", "007", "1.0", "Jr.",
    " ", "  ", "\u{a0}", "\t", "\n", "\r\n", ",", ", ", ";", "|", "\"", "\"\"", "'", "/", "~/", "\\", "\\\"", "\\2C", ":", "#", "<", ">",
    "=", "+", "-", "@", "＝", "=1+1", "'=", ";=", "=\"a\"", "[", "]", "{", "}", "[\"Finance\"]", "{\"a\":1}", "[]",
    "NULL", "null", "X'41'", "Example: ", "\\N", "N/A", "#N/A", "0000-00-00", "true", "****", "${name}", "cn=Finance,ou=groups", "#'01'B", "a@example.com",
];
const USERNAME_PARTS: &[&str] = &[
    "ada",
    "Ada",
    "null",
    "NULL",
    "true",
    "007",
    ".0",
    "-",
    "+",
    "@",
    ":",
    "|",
    "_",
    "0000-00-00",
    "a@example.com",
];
const MAILBOX_PARTS: &[&str] = &[
    "ada", "Ada", "zoë", "財務", "'", "\"", "=", "+", "-", ",", ";", "|", "<", "#", "\\", "/", "mailto:",
    "smtp:", "{", "[",
];
const HOSTS: &[&str] = &["example.com", "EXAMPLE.com", "xn--kln-sna.example", "localhost", "example.com>"];
const ROLE_PARTS: &[&str] = &["admin", "Admin", "null", "NULL", "007", ".0", "-", "_", ":", "shop:read"];
