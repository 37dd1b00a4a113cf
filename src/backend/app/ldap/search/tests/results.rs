//! A planned search sends the bytes that a plain scan would send, whichever rows the node's index shows.

use std::time::Duration;

use conclave_cluster::state::View;
use conclave_ldap::{Scope, Search};

use super::{
    AMPLE_TIME, Company, Run, account, add_member, admit_everyone, admit_group, admit_role, assign_role,
    build_indexes, create_group, group, label, new_user, open_tree, role, user,
};
use crate::app::ldap::entry::Entry;
use crate::app::ldap::filter;
use crate::app::ldap::search::selection;
use crate::app::ldap::tree::{Key, Tree};
use crate::domain::binding::{BindingKey, Grantee, Target};
use crate::domain::group::{GroupChanges, GroupCommand, nested};
use crate::domain::mail::link::LinkCommand;
use crate::domain::openid::options::SharedGroups;
use crate::domain::settings::{Registration, SettingsChanges};
use crate::domain::user::{NewUser, UserChanges, UserStatus};
use crate::domain::{self, Action, Actor, Principal};

/// A linear congruential generator.
struct Random(u64);

const USERS: usize = 24;
const GROUPS: usize = 8;
const CLIENTS: [&str; 3] = ["open", "team", "staff"];

const LOGINS: [&str; 10] = ["", "", "", "", "ann", "Anna", "an.n", "ben", "BEA", "e"];
const EMAILS: [&str; 8] =
    ["", "ann@x.test", "Ann@y.test", "ben@x.test", "b@x.test", "οδος@x.test", "οδοσ@x.test", "Öz@x.test"];
const NAMES: [&str; 12] =
    ["", "", "Ann", " ann ", "Ann  Marie", "Anna", "Berg", "ben", "ΟΔΟΣ", "οδοσ α", "İpek", "Öz"];
const TEXT_ATTRIBUTES: [&str; 9] =
    ["uid", "cn", "cn", "sn", "givenName", "displayName", "mail", "memberUid", "unknown"];

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % bound
    }

    fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }

    fn draw_user(&mut self) -> NewUser {
        let texts = [self.pick(&LOGINS), self.pick(&EMAILS), self.pick(&NAMES), self.pick(&NAMES)];
        new_user(self.below(USERS), texts)
    }

    /// Many are rejected, which changes no row.
    fn draw_command(&mut self, rows: &View) -> (Actor, Action) {
        let (one, team) = (self.below(USERS), self.below(GROUPS));
        let name = self.pick(&NAMES).trim();
        let action = match self.below(20) {
            0..=2 => Action::CreateUser(self.draw_user()),
            // The address is claimed until somebody verifies it.
            3 | 4 => return (Actor::Anonymous, Action::Register(self.draw_user())),
            5 | 6 => {
                let email =
                    domain::user::find(rows, account(), user(one)).unwrap().and_then(|row| row.value.email);
                let Some(email) = email else { return self.draw_command(rows) };
                Action::Link(LinkCommand::VerifyAddress { user: user(one), email })
            }
            7 | 8 => {
                let NewUser { id, name, email, first_name, last_name, .. } = self.draw_user();
                Action::UpdateUser { user: id, changes: UserChanges { name, email, first_name, last_name } }
            }
            9 => {
                let status = self.pick(&[UserStatus::Active, UserStatus::Disabled]);
                Action::SetUserStatus { user: user(one), status }
            }
            10 => Action::DeleteUser { user: user(one) },
            11 => create_group(team, name),
            12 => {
                let changes = GroupChanges { name: Some(label(name)), description: None };
                Action::Group(GroupCommand::Update { group: group(team), changes })
            }
            13 => Action::Group(GroupCommand::Delete { group: group(team.max(3)) }),
            14 => Action::Group(GroupCommand::AddGroup { group: group(team), member: group(one % GROUPS) }),
            15 => assign_role(one),
            _ => add_member(team, one),
        };
        (Actor::System, action)
    }

    fn draw_filter(&mut self, base: &str, depth: usize) -> String {
        let id = if self.below(2) == 0 {
            user(self.below(USERS)).to_string()
        } else {
            group(self.below(GROUPS)).to_string()
        };
        let texts =
            [self.pick(&LOGINS), self.pick(&EMAILS), self.pick(&NAMES), self.pick(&NAMES), id.as_str()];
        let text = Some(self.pick(&texts)).filter(|text| !text.is_empty()).unwrap_or("ann berg");
        let start: String = text.chars().take(1 + self.below(4)).collect();
        let attribute = self.pick(&TEXT_ATTRIBUTES);

        match self.below(if depth == 0 { 13 } else { 22 }) {
            0..=2 => format!("({attribute}={text})"),
            3..=6 => format!("({attribute}={start}*)"),
            7 => format!("({attribute}={start}*n*)"),
            8 => format!("({attribute}:caseExactMatch:={text})"),
            9 => format!("(memberOf=cn=Team {},ou=groups,{base})", self.below(3)),
            10 => format!("(member=uid={},ou=people,{base})", self.pick(&LOGINS[4..])),
            11 => format!("({}=*)", self.pick(&["member", "memberUid", "mail", "uidNumber", "loginShell"])),
            12 => format!("(objectClass={})", self.pick(&["person", "posixAccount", "posixGroup", "top"])),
            13 => format!("(!{})", self.draw_filter(base, depth - 1)),
            14..=17 => {
                format!("(&{}{})", self.draw_filter(base, depth - 1), self.draw_filter(base, depth - 1))
            }
            _ => format!("(|{}{})", self.draw_filter(base, depth - 1), self.draw_filter(base, depth - 1)),
        }
    }
}

/// The rows after each of some rounds of commands.
fn draw_history(random: &mut Random) -> Vec<View> {
    let mut company = Company::new();
    let registration = Some(Registration::Open { roles: Vec::new() });
    company.must(Action::ChangeSettings(SettingsChanges { registration, ..SettingsChanges::default() }));
    for number in 0..3 {
        company.must(create_group(number, &format!("Team {number}")));
    }
    let binding = BindingKey { grantee: Grantee::Group(group(2)), on: Target::all(), role: role() };
    company.must(binding.create(None).unwrap());
    company.create_client("open", admit_everyone(), SharedGroups::All, true);
    company.create_client("team", admit_group(0), SharedGroups::Only(vec![group(0), group(1)]), false);
    company.create_client("staff", admit_role(), SharedGroups::All, false);

    let mut history = Vec::new();
    for commands in [60, 30, 30, 3] {
        for _ in 0..commands {
            let (by, action) = random.draw_command(&company.state.view());
            drop(company.send(account(), by, action));
        }
        history.push(company.state.view());
    }
    history
}

/// Tests every entry, without a plan.
fn scan(tree: &Tree, base: Key, search: &Search) -> Vec<u8> {
    let users = domain::user::list(&tree.rows, account(), None, 1_000).unwrap();
    let groups = domain::group::list(&tree.rows, account(), None, 1_000).unwrap();
    let keys = [Key::Base, Key::People, Key::Groups]
        .into_iter()
        .chain(users.iter().map(|row| Key::User(row.value.id)))
        .chain(groups.iter().map(|row| Key::Group(row.value.id)));
    let resolved = filter::resolve(&search.filter, Some(tree)).unwrap();

    let mut out = Vec::new();
    for key in keys.filter(|key| key.depth_below(base).is_some_and(|depth| search.scope.includes(depth))) {
        if let Some(entry) = Entry::of(tree, key).unwrap()
            && filter::matches(&resolved, &entry).unwrap()
        {
            entry.write(&mut out, 1, &selection(search), &list_members(tree, key)).unwrap();
        }
    }
    out
}

fn list_members(tree: &Tree, key: Key) -> Vec<String> {
    let Key::Group(group) = key else { return Vec::new() };
    let members = nested::all_members_of(&tree.rows, account(), group, None, 1_000).unwrap();
    let find_person = |member| if let Principal::User(id) = member { tree.person(id).unwrap() } else { None };
    members.into_iter().filter_map(find_person).map(|person| person.login).collect()
}

#[test]
fn a_planned_search_equals_a_scan() {
    let seeds: usize = std::env::var("CONCLAVE_SEARCH_SEEDS").map_or(4, |text| text.parse().unwrap());
    let mut found = 0;
    for seed in (0..).take(seeds) {
        let random = &mut Random(seed);
        // The rows of another history stand for those before a restore, or before a snapshot was installed.
        let views = [draw_history(random), draw_history(random)].concat();
        let indexes: Vec<_> = views.iter().cloned().map(build_indexes).map(Some).chain([None]).collect();

        for _ in 0..250 {
            let (rows, client) = (random.pick(&views), random.pick(&CLIENTS));
            let viewer = (random.below(10) == 0).then(|| user(random.below(USERS)));
            let open_tree = &|| match viewer {
                Some(viewer) => open_tree(&rows, client).seen_by(viewer).unwrap(),
                None => open_tree(&rows, client),
            };
            let filter = random.draw_filter(&open_tree().base, 2);
            let search =
                Search::new("", Scope::Subtree, filter.parse().unwrap(), &["cn", "member", "memberUid"]);
            let base = random.pick(&[Key::Base, Key::Base, Key::Base, Key::People, Key::Groups]);
            let run = Run {
                published: random.pick(&indexes),
                open_tree,
                page_size: random.pick(&[None, Some(1), Some(3)]),
                step_time: random.pick(&[Duration::ZERO, AMPLE_TIME]),
            };

            let (planned, scanned) = (run.search(base, &search), scan(&open_tree(), base, &search));
            assert!(
                planned == scanned,
                "seed {seed}, {client}, {filter}:\n{}\n{}",
                planned.escape_ascii(),
                scanned.escape_ascii()
            );
            found += usize::from(!scanned.is_empty());
        }
    }
    assert!(found > seeds * 250 / 6, "only {found} searches have found something");
}

#[test]
fn an_address_is_found_in_either_spelling() {
    let mut company = Company::new();
    company.create_client("open", admit_everyone(), SharedGroups::All, true);
    company.must(Action::CreateUser(new_user(0, ["", "info@bücher.example", "", ""])));
    company
        .must(Action::CreateUser(new_user(1, ["ann@xn--bcher-kva.example", "ann@straße.example", "", ""])));
    company.must(create_group(0, "Team"));
    company.must(add_member(0, 0));
    let rows = company.state.view();
    let open_tree = &|| open_tree(&rows, "open");
    let run = Run { published: None, open_tree, page_size: None, step_time: AMPLE_TIME };
    let dn = open_tree().user_dn("info@bücher.example");

    for (filter, is_found) in [
        ("(mail=info@xn--bcher-kva.example)", true),
        ("(mail=Info@BÜCHER.example)", true),
        ("(uid=info@bücher.example)", true),
        ("(uid:dn:=info@bücher.example)", true),
        ("(uid=ann@bücher.example)", true),
        ("(mail=ann@bücher.example)", false),
        ("(mail=ann@straße.example)", true),
        ("(mail=ann@strasse.example)", false),
        ("(memberUid=info@bücher.example)", true),
        (format!("(member={dn})").as_str(), true),
        (format!("(entryDN={dn})").as_str(), true),
    ] {
        let search = Search::new("", Scope::Subtree, filter.parse().unwrap(), &["1.1"]);
        let planned = run.search(Key::Base, &search);
        assert_eq!(planned, scan(&open_tree(), Key::Base, &search), "{filter}");
        assert_eq!(planned.is_empty(), !is_found, "{filter}");
    }

    // Binds, compares and the base of a search find their entry this way.
    assert_eq!(open_tree().find(&dn.parse().unwrap()), Ok(Some(Key::User(user(0)))));
}

#[test]
fn a_verified_address_is_found_at_once() {
    let mut company = Company::new();
    let registration = Some(Registration::Open { roles: Vec::new() });
    company.must(Action::ChangeSettings(SettingsChanges { registration, ..SettingsChanges::default() }));
    company.create_client("open", admit_everyone(), SharedGroups::All, false);
    let new = new_user(0, ["", "mara@x.test", "", ""]);
    let email = new.email.clone().unwrap();
    company.send(account(), Actor::Anonymous, Action::Register(new)).unwrap();
    let claimed = company.state.view();
    company.must(Action::Link(LinkCommand::VerifyAddress { user: user(0), email }));

    let search = Search::new("", Scope::Subtree, "(uid=mara*)".parse().unwrap(), &["1.1"]);
    let published = build_indexes(claimed.clone());
    for (rows, is_found) in [(claimed, false), (company.state.view(), true)] {
        let open_tree = &|| open_tree(&rows, "open");
        let run =
            Run { published: Some(published.clone()), open_tree, page_size: None, step_time: AMPLE_TIME };
        assert_eq!(run.search(Key::Base, &search).is_empty(), !is_found);
    }
}
