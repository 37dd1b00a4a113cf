//! Groups, nestings and roles each have a limit. A decision must not cost their product.

use std::cell::Cell;
use std::ops::ControlFlow;
use std::rc::Rc;

use super::ballast::{self, Kind, WORLD, id, label};
use crate::access_request::{self, AccessRequestCommand, Eligible, RequestSettings};
use crate::apply::dispatch;
use crate::authority::{self, Caller, Me};
use crate::binding::{BindingCommand, BindingKey, Grantee, Target};
use crate::effective::preview;
use crate::group::{GroupCommand, NewGroup};
use crate::openid::OpenIdCommand;
use crate::openid::access::AccessChanges;
use crate::openid::client::{ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::openid::revocation::Sweep;
use crate::role::{self, NewRole};
use crate::rows::overlay::Changes;
use crate::rows::{RawRow, tables};
use crate::session::Method;
use crate::{
    Action, Context, GroupId, Lifetime, Permission, Principal, Read, Reply, RoleName, SessionId, UserId,
    membership,
};

struct CountedLookups<'r>(&'r dyn Read, Cell<usize>);

impl Read for CountedLookups<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.1.set(self.1.get() + 1);
        self.0.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        self.1.set(self.1.get() + 1);
        self.0.scan(prefix, after, visit);
    }
}

fn group(number: usize) -> GroupId {
    GroupId::new(id(Kind::Team, number))
}

fn user(number: usize) -> Principal {
    Principal::User(UserId::new(id(Kind::User, number)))
}

/// Two users are in `size` teams, at the bottom of a chain of `size` groups. Each of these has a role.
fn add_company(context: &mut Context<'_>, size: usize) {
    let mut actions = Vec::new();
    for number in 0..2 {
        actions
            .push(Action::CreateUser(ballast::new_user(id(Kind::User, number), &format!("peer-{number}"))));
    }

    for number in 0..2 * size {
        let new = NewGroup { id: group(number), name: label(&format!("nested-{number}")), description: None };
        actions.push(Action::Group(GroupCommand::Create(new)));
        if number > 0 {
            let outer = group(number.min(size) - 1);
            actions.push(Action::Group(GroupCommand::AddGroup { group: outer, member: group(number) }));
        }
    }

    for number in 0..size {
        let name = RoleName::parse(&format!("nested-{number}")).unwrap();
        let permissions = [Permission::parse(&format!("record:{number}")).unwrap()].into();
        role::create(context, &NewRole { name: name.clone(), description: None, permissions }).unwrap();

        let key = BindingKey { grantee: Grantee::Group(group(number)), on: Target::all(), role: name };
        actions.push(Action::Binding(BindingCommand::Create { key, expires_at: None }));
        actions
            .extend([user(0), user(1)].map(|member| {
                Action::Group(GroupCommand::AddMember { group: group(size + number), member })
            }));
    }

    for action in &actions {
        dispatch(context, action).unwrap();
    }
}

#[test]
fn outranking_a_user_costs_the_sum_of_groups_and_roles() {
    let [few, many] = [20, 40].map(|size| {
        let mut lookups = 0;
        ballast::write(&WORLD.stage, &mut Changes::default(), |context| {
            add_company(context, size);

            let rows = CountedLookups(context.rows, Cell::new(0));
            let caller = user(0);
            let me = Me::of(&rows, context.account, &caller).unwrap();
            me.outrank(&user(1)).unwrap();
            lookups = rows.1.get();

            assert!(me.need(&format!("record:{size}")).is_err());
        });
        lookups
    });
    assert!(many < few * 5 / 2, "{few} and {many} lookups");
}

#[test]
fn the_actions_of_a_command_share_the_rights_of_their_caller() {
    ballast::write(&WORLD.stage, &mut Changes::default(), |context| {
        add_company(context, 100);
        let name = RoleName::parse("nested-admin").unwrap();
        let permissions = [Permission::parse("iam:*").unwrap()].into();
        role::create(context, &NewRole { name: name.clone(), description: None, permissions }).unwrap();
        membership::assign(context, &user(0), &name).unwrap();
        let session = id(Kind::Session, 0);
        ballast::open_session(context, user(0), Method::Password, session);

        let caller = Caller::SignedIn {
            principal: user(0),
            session: SessionId::new(session),
            is_root: false,
            withheld: None,
        };
        let mut known = Rc::default();
        let mut lookups = Vec::new();
        for team in [100, 101] {
            let rows = CountedLookups(context.rows, Cell::new(0));
            let action = Action::Group(GroupCommand::AddMember { group: group(team), member: user(1) });
            authority::authorize(&rows, context.account, &caller, &action, &known).unwrap();
            known = known.keep_after(&action, &caller);
            lookups.push(rows.1.get());
        }
        assert!(lookups[1] < lookups[0] / 10, "{lookups:?}");
    });
}

#[test]
fn a_sweep_has_shorter_pages_for_a_user_in_many_groups() {
    let pages = [1, 100].map(|size| {
        ballast::write(&WORLD.stage, &mut Changes::default(), |context| {
            add_company(context, size);
            for number in 0..300 {
                ballast::open_session(context, user(0), Method::Password, id(Kind::Session, number));
            }
            tables::REVOCATION_SWEEP.put(context.rows, context.account, &[], &Sweep::Sessions(None)).unwrap();

            let next_page = Action::OpenId(OpenIdCommand::ContinueRevocation);
            (0..10).take_while(|_| dispatch(context, &next_page) == Ok(Reply::Changed(true))).count()
        })
    });
    assert_eq!(pages, [1, 2]);
}

fn create_application(context: &mut Context<'_>, name: &str, rule: AccessChanges) {
    let settings =
        vec![ClientSetting::Name(label(name)), ClientSetting::Option(ClientOption::Access(Some(rule)))];
    let new = NewClient {
        id: ballast::client(name),
        client_type: ClientType::Confidential,
        settings,
        secret: None,
    };
    dispatch(context, &Action::OpenId(OpenIdCommand::CreateClient(new))).unwrap();
}

#[test]
fn requestable_groups_share_the_walk_to_their_applications() {
    let [few, many] = [100, 200].map(|size| {
        ballast::write(&WORLD.stage, &mut Changes::default(), |context| {
            add_company(context, size);
            let top_role = vec![RoleName::parse("nested-0").unwrap()];
            create_application(
                context,
                "for-all",
                AccessChanges { roles: Some(top_role), ..AccessChanges::default() },
            );
            create_application(
                context,
                "for-one",
                AccessChanges { groups: Some(vec![group(size)]), ..AccessChanges::default() },
            );

            let max_duration = Lifetime::from_secs(3_600);
            let settings =
                RequestSettings { eligible: Eligible::Everyone, needs_approval: true, max_duration };
            for team in size..2 * size {
                let configure =
                    AccessRequestCommand::Configure { group: group(team), settings: Some(settings.clone()) };
                dispatch(context, &Action::AccessRequest(configure)).unwrap();
            }

            let rows = CountedLookups(context.rows, Cell::new(0));
            let applicant = UserId::new(id(Kind::User, 2));
            let found = access_request::list_requestable(&rows, context.account, applicant, None, context.at)
                .unwrap();

            let list_teams = |name| {
                let application = (ballast::client(name), label(name));
                let admitted = found.iter().filter(|one| one.applications.contains(&application));
                admitted.map(|one| one.group.id).collect::<Vec<_>>()
            };
            assert_eq!(list_teams("for-all").len(), size);
            assert_eq!(list_teams("for-one"), [group(size)]);
            rows.1.get()
        })
    });
    assert!(many < few * 5 / 2, "{few} and {many} lookups");
}

#[test]
fn a_preview_checks_its_time_also_within_one_user() {
    let [few, many] = [40, 80].map(|size| {
        ballast::write(&WORLD.stage, &mut Changes::default(), |context| {
            add_company(context, size);
            let leave =
                |team| Action::Group(GroupCommand::RemoveMember { group: group(team), member: user(0) });
            let actions: Vec<_> = (size..2 * size).map(leave).collect();

            let rows = CountedLookups(context.rows, Cell::new(0));
            let longest = Cell::new(0);
            let has_time = || {
                longest.set(longest.get().max(rows.1.take()));
                true
            };
            let by = (context.account, &Caller::System, None);
            let preview = preview::of_actions(&rows, by, context.at, &actions, &has_time).unwrap();

            assert!(preview.is_complete && preview.differences.len() >= 2 * size);
            longest.get().max(rows.1.get())
        })
    });
    assert!(many < few * 5 / 2, "{few} and {many} lookups without a check of the time");
}
