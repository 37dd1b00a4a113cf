//! Tests what the evidence says about the access at the close.

use proptest::prelude::*;

use super::*;
use crate::audit::{self, Trail};
use crate::effective::{Audience, Entitlement, PathGoal, Tracer};
use crate::offboarding::uses::{RemoteUser, Use};

const PEOPLE: [u8; 4] = [ADMIN, LEAD, ANN, BEN];

/// Something that happens during a review.
#[derive(Clone, Copy, Debug)]
enum Event {
    SetMember(u8, u8, bool),
    SetNesting(u8, u8, bool),
    SetRole(u8, bool),
    BindRole(u8, bool),
    /// The second team may activate the first.
    SetEligible(u8, u8),
    SetRule {
        team: u8,
        who: u8,
        everyone: bool,
    },
    Delete(u8),
    DeleteTeam(u8),
    Decide(usize, ReviewDecision),
    Lead,
}

impl World {
    fn close(&mut self) {
        self.send(ADMIN, AccessReviewCommand::Close { review: REVIEW }).unwrap();
        self.lead_cluster();
    }

    /// The rows of one holder, each as `GRANT STATE: ACCESS`.
    fn evidence(&self, who: u8) -> Vec<String> {
        let describe = |id: ReviewItemId| {
            let name = read_section(&self.rows, ACCOUNT, REVIEW, id.section).unwrap().name;
            let state = find_item(&self.rows, ACCOUNT, REVIEW, id).unwrap().unwrap().state.name();
            let notes = read_notes(&self.rows, ACCOUNT, REVIEW, id).unwrap();
            let held = self.review().settings.select_subjects(notes.access.unwrap().1.held);
            let held: Vec<_> = held.iter().map(ToString::to_string).collect();
            format!(
                "{name} {state}{}: {}",
                if notes.is_added_at_close { " (new)" } else { "" },
                held.join(" ")
            )
        };
        self.items().into_iter().filter(|id| id.holder == person(who)).map(describe).collect()
    }

    fn items(&self) -> Vec<ReviewItemId> {
        list_items(&self.rows, ACCOUNT, REVIEW, (None, None), None, usize::MAX).unwrap()
    }

    fn happen(&mut self, event: Event) {
        let action = match event {
            Event::SetMember(number, who, true) => {
                Action::Group(GroupCommand::AddMember { group: team(number), member: person(who) })
            }
            Event::SetMember(number, who, false) => {
                Action::Group(GroupCommand::RemoveMember { group: team(number), member: person(who) })
            }
            Event::SetNesting(outer, inner, true) => {
                Action::Group(GroupCommand::AddGroup { group: team(outer), member: team(inner) })
            }
            Event::SetNesting(outer, inner, false) => {
                Action::Group(GroupCommand::RemoveGroup { group: team(outer), member: team(inner) })
            }
            Event::SetRole(who, true) => Action::AssignRole { principal: person(who), role: role("lead") },
            Event::SetRole(who, false) => Action::UnassignRole { principal: person(who), role: role("lead") },
            Event::BindRole(number, is_on) => {
                let key = BindingKey {
                    grantee: Grantee::Group(team(number)),
                    on: Target::all(),
                    role: role("lead"),
                };
                if is_on { key.create(None).unwrap() } else { key.delete() }
            }
            Event::SetEligible(target, eligible) => {
                let eligible = Eligible::Groups([team(eligible)].into());
                let settings =
                    Some(RequestSettings { eligible, needs_approval: false, max_duration: Lifetime(DAY) });
                Action::AccessRequest(AccessRequestCommand::Configure { group: team(target), settings })
            }
            Event::SetRule { team: number, who, everyone } => {
                let rule = AccessChanges {
                    everyone: Some(everyone),
                    groups: Some(vec![team(number)]),
                    users: Some(vec![user(who)]),
                    ..AccessChanges::default()
                };
                let settings = vec![ClientSetting::Option(ClientOption::Access(Some(rule)))];
                Action::OpenId(OpenIdCommand::UpdateClient { client: aws(), settings })
            }
            Event::Delete(who) => Action::DeleteUser { user: user(who) },
            Event::DeleteTeam(number) => Action::Group(GroupCommand::Delete { group: team(number) }),
            Event::Decide(number, decision) => {
                let items = self.items();
                let items = vec![ItemDecision { item: items[number % items.len()], decision, comment: None }];
                return drop(self.send(ADMIN, AccessReviewCommand::Decide { review: REVIEW, items }));
            }
            Event::Lead => return drop(self.lead_cluster()),
        };
        drop(self.execute(Actor::System, action));
    }

    /// Whether the user has it, and whether they have it or may activate it, as the lists of effective access say.
    fn trace(&self, who: u8, subject: &ReviewSubject) -> (bool, bool) {
        if !person(who).exists(&self.rows, ACCOUNT).unwrap() {
            return (false, false);
        }

        let goal = PathGoal::Audience(match subject {
            ReviewSubject::Application(id) => Audience::Of(Entitlement::Application(id.clone())),
            ReviewSubject::Group(id) => Audience::Of(Entitlement::Group(*id)),
            ReviewSubject::Administrators => Audience::Administrators,
        });
        let [held, reachable] = [Tracer::new, Tracer::with_eligible]
            .map(|open| open(&self.rows, ACCOUNT, user(who)).unwrap().find_path(&goal).unwrap().is_some());
        (held, reachable)
    }
}

fn aws() -> ClientId {
    ClientId::parse("aws").unwrap()
}

fn of_aws() -> ReviewSettings {
    ReviewSettings { applications: [aws()].into(), ..of_teams(&[]) }
}

fn any_event() -> impl Strategy<Value = Event> {
    let parts = (0..20_u8, 1..=3_u8, 1..=3_u8, LEAD..=BEN, prop::bool::weighted(0.6), 0..64_usize);
    parts.prop_map(|(kind, one, other, who, flag, number)| match kind {
        0..=4 => Event::SetMember(one, who, flag),
        5 | 6 => Event::SetNesting(one, other, flag),
        7 => Event::SetRole(who, flag),
        8 => Event::BindRole(one, flag),
        9 | 10 => Event::SetEligible(one, other),
        11 => Event::SetRule { team: one, who, everyone: number < 16 },
        12 if flag => Event::Delete(who),
        12 => Event::DeleteTeam(one),
        13..=17 => Event::Decide(number, if flag { Remove } else { Keep }),
        _ => Event::Lead,
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(96) })]

    #[test]
    fn whoever_has_access_at_the_close_has_a_row_that_says_so(
        events in prop::collection::vec(any_event(), 0..25),
        is_due in any::<bool>(),
    ) {
        let mut world = World::new();
        world.add_aws();
        world.start(ReviewSettings { groups: [team(3)].into(), administrators: true, ..of_aws() });
        for event in events {
            world.happen(event);
        }
        if is_due { drop(world.wait(10)) } else { world.close() }

        let settings = world.review().settings;
        for who in PEOPLE {
            let own: Vec<_> = world.items().into_iter().filter(|id| id.holder == person(who)).collect();
            let is_in_force = |id: &ReviewItemId| {
                find_item(&world.rows, ACCOUNT, REVIEW, *id).unwrap().unwrap().state != ItemState::Removed
            };

            for (subject, bit) in settings.list_subjects() {
                let (is_held, is_reachable) = world.trace(who, &subject);
                prop_assert!(!is_reachable || own.iter().any(is_in_force), "user {} has {} without a row", who, subject);

                for id in &own {
                    let (_, access) = read_notes(&world.rows, ACCOUNT, REVIEW, *id).unwrap().access.unwrap();
                    let stated = (access.held.overlaps(bit), access.eligible.overlaps(bit));
                    prop_assert_eq!(stated, (is_held, is_reachable && !is_held), "user {} and {}", who, subject);
                }
            }
        }
    }
}

#[test]
fn a_lead_who_moves_to_an_inner_group_has_a_row_for_it() {
    let mut world = World::new();
    world.add_aws();
    world.happen(Event::SetRole(LEAD, false));
    world.happen(Event::SetNesting(2, 3, true));
    world.join(LEAD, 2);
    world.start(of_aws());

    world.join(LEAD, 3);
    world.happen(Event::SetMember(2, LEAD, false));
    world.decide(ADMIN, (2, ANN), Remove).unwrap();
    world.close();
    assert_eq!(world.evidence(LEAD), ["team-2 removed: client/aws", "team-3 not_reviewed (new): client/aws"]);
    assert_eq!(world.evidence(ANN), ["AWS removed: "]);
}

#[test]
fn a_kept_grant_that_has_come_to_give_an_application_is_not_reviewed() {
    let mut world = World::new();
    world.add_aws();
    world.happen(Event::SetRole(LEAD, false));
    world.join(LEAD, 3);
    world.start(ReviewSettings { groups: [team(3)].into(), ..of_aws() });
    world.decide_by(signed_in(ADMIN), &Reviewed::Group(team(3)), person(LEAD), Keep).unwrap();

    world.happen(Event::SetNesting(2, 3, true));
    world.close();
    assert_eq!(world.evidence(LEAD), [format!("team-3 not_reviewed: client/aws group/{}", team(3))]);
}

#[test]
fn an_application_that_has_come_to_admit_everyone_has_a_row_for_each_user() {
    let mut world = World::new();
    world.add_aws();
    world.start(of_aws());
    world.decide(ADMIN, (2, ANN), Remove).unwrap();

    world.happen(Event::SetRule { team: 2, who: BEN, everyone: true });
    world.close();
    assert_eq!(world.evidence(ANN), ["AWS removed: client/aws", "AWS not_reviewed (new): client/aws"]);
    assert_eq!(world.evidence(ADMIN), ["AWS not_reviewed (new): client/aws"]);
}

#[test]
fn a_removal_is_pending_while_the_provisioned_account_may_be_active() {
    let mut world = World::new();
    world.add_aws();
    world.start(of_aws());
    for (who, remote) in [(ANN, RemoteUser::MayBeActive), (BEN, RemoteUser::Deactivated { at: world.now })] {
        world.decide(ADMIN, (2, who), Remove).unwrap();
        let used = Use { first_at: world.now, remote: Some(remote), ..Use::default() };
        let key = [user(who).uuid().as_bytes().as_slice(), b"aws"].concat();
        tables::APPLICATION_USE.put(&mut world.rows, ACCOUNT, &key, &used).unwrap();
    }

    world.close();
    assert_eq!(world.evidence(ANN), ["AWS removal_pending: "]);
    assert_eq!(world.evidence(BEN), ["AWS removed: "]);

    let id = ReviewItemId { section: 2, holder: person(ANN) };
    let (_, access) = read_notes(&world.rows, ACCOUNT, REVIEW, id).unwrap().access.unwrap();
    assert_eq!(world.review().settings.select_subjects(access.accounts), [ReviewSubject::Application(aws())]);
    assert_eq!(find_item(&world.rows, ACCOUNT, REVIEW, id).unwrap().unwrap().removed_at, None);
}

#[test]
fn the_evidence_is_that_of_one_moment_although_members_keep_joining() {
    let mut world = World::new();
    world.start(of_teams(&[2, 3]));
    world.send(ADMIN, AccessReviewCommand::Close { review: REVIEW }).unwrap();
    world.join(ANN, 2);

    let steps = plan_steps(&world.rows, ACCOUNT, &world.review(), world.now, &|| unreachable!()).unwrap();
    world.join(BEN, 2);
    for step in steps {
        world.run(Action::AccessReview(AccessReviewCommand::Advance { review: REVIEW, step }));
    }
    world.lead_cluster();
    assert_eq!(
        (world.review().state_name(), world.evidence(ANN).len(), world.evidence(BEN).len()),
        ("closed", 1, 0)
    );
}

#[test]
fn a_review_with_too_many_new_grants_is_canceled() {
    let mut world = World::new();
    world.start(of_teams(&[1, 2]));
    world.fill_team(2, 2 * MAX_ITEMS);

    world.close();
    assert_eq!((world.review().state_name(), world.review().counts.total()), ("canceled", 3));
}

#[test]
fn the_first_event_has_the_settings() {
    let mut world = World::new();
    world.add_aws();
    world.start(ReviewSettings { administrators: true, ..of_aws() });

    let records = audit::list(&world.rows, ACCOUNT, Trail::Acts, 0, usize::MAX).unwrap();
    let record = records.iter().find(|record| record.action == "access-review.create").unwrap();
    assert_eq!(
        record.detail,
        "administrators: false -> true, applications: +client/aws, due_at: none -> 1970-01-22T13:46:40Z, name: none -> Q1, \
         undecided: none -> remove"
    );
}
