//! Tests who carries out a removal, and how long a rejected grant is remembered.

use super::*;
use crate::configuration::{Object, Ownership};
use crate::federation::provider::{GroupMapping, Provider, ProviderState};
use crate::federation::{Identity, identity};
use crate::rows::encode;

impl World {
    /// Maps team 1, and gives Ann an identity.
    fn add_provider(&mut self) {
        let claim = Label::parse("groups").unwrap();
        let groups = Some(GroupMapping { map: [(claim.clone(), team(1))].into(), claim });
        let provider =
            Provider { groups, is_exclusive: false, ..crate::tests::golden::federation::provider() };
        let state = ProviderState { id: provider.id.clone(), epoch: 0 };
        let id = identity::id_of(provider.uid, "ann");
        let own = Identity { id, provider: provider.uid, subject: "ann".to_owned(), created_at: self.now };

        tables::PROVIDER.put(&mut self.rows, ACCOUNT, provider.id.as_str().as_bytes(), &provider).unwrap();
        tables::PROVIDER_STATE.put(&mut self.rows, ACCOUNT, provider.uid.uuid().as_bytes(), &state).unwrap();
        tables::IDENTITY.put(&mut self.rows, ACCOUNT, &identity::key(user(ANN), id), &own).unwrap();
    }

    fn configure(&mut self, object: Object) {
        let key = encode(&object).unwrap();
        let ownership = Ownership {
            object,
            owner: Label::parse("main").unwrap(),
            only_for: None,
            is_below_everything: false,
        };
        tables::OWNERSHIP.put(&mut self.rows, ACCOUNT, &key, &ownership).unwrap();
    }

    fn pending(&self) -> Vec<Principal> {
        list_pending_removals(&self.rows, ACCOUNT, |_| true)
            .unwrap()
            .iter()
            .map(|grant| grant.holder)
            .collect()
    }
}

#[test]
fn a_mapping_owns_only_the_members_who_have_an_identity_at_its_provider() {
    for is_at_due_date in [false, true] {
        let mut world = World::new();
        world.add_provider();
        world.start(of_teams(&[1]));
        world.decide(ADMIN, (1, LEAD), Keep).unwrap();
        world.decide(ADMIN, (1, ANN), Remove).unwrap();
        if !is_at_due_date {
            world.decide(ADMIN, (1, BEN), Remove).unwrap();
        }

        world.wait(10);
        assert_eq!(world.members(), [person(LEAD), person(ANN)]);
        assert_eq!(
            world.review().counts,
            ItemCounts { kept: 1, removed: 1, removal_pending: 1, ..ItemCounts::default() }
        );
    }
}

#[test]
fn a_pending_removal_outlasts_its_review_until_it_is_done() {
    let mut world = World::new();
    world.add_provider();
    world.start(ReviewSettings { undecided: Keep, ..of_teams(&[1]) });
    world.decide(ADMIN, (1, ANN), Remove).unwrap();
    world.wait(10);

    world.now.0 += 400 * DAY;
    world.run(Action::AccessReview(AccessReviewCommand::DeleteExpired));
    assert_eq!((find(&world.rows, ACCOUNT, REVIEW), world.pending()), (Ok(None), vec![person(ANN)]));

    world.run(Action::Group(GroupCommand::RemoveMember { group: team(1), member: person(ANN) }));
    assert_eq!(tables::ACCESS_REVIEW_PART.count(&world.rows, ACCOUNT, store::REJECTED, 1), 0);
}

#[test]
fn a_later_review_that_keeps_the_grant_ends_its_pending_removal() {
    let mut world = World::new();
    let aws = world.add_aws();
    world.configure(Object::Client(aws.clone()));
    let settings = ReviewSettings { applications: [aws].into(), ..of_teams(&[]) };
    world.start(settings.clone());
    world.decide(ADMIN, (2, ANN), Remove).unwrap();
    assert_eq!((world.review().counts.removal_pending, world.pending()), (1, vec![person(ANN)]));

    let review = ReviewId(2);
    world.send(ADMIN, AccessReviewCommand::Start(settings)).unwrap();
    let second = find(&world.rows, ACCOUNT, review).unwrap().unwrap();
    for step in plan_steps(&world.rows, ACCOUNT, &second, world.now, &|| unreachable!()).unwrap() {
        world.run(Action::AccessReview(AccessReviewCommand::Advance { review, step }));
    }

    let item = ReviewItemId { section: 2, holder: person(ANN) };
    let items = vec![ItemDecision { item, decision: Keep, comment: None }];
    world.send(ADMIN, AccessReviewCommand::Decide { review, items }).unwrap();
    assert_eq!((world.pending(), kept_out::has_any(&world.rows, ACCOUNT)), (Vec::new(), false));
}

#[test]
fn a_rejected_role_that_comes_back_is_pending_only_under_a_configuration() {
    for is_configured in [false, true] {
        let mut world = World::new();
        let robot = world.add_service(Actor::System, &["desk"]);
        world.start(ReviewSettings { administrators: true, ..of_teams(&[]) });
        world.decide_by(signed_in(ADMIN), &Reviewed::Role(role("desk")), robot, Remove).unwrap();
        assert_eq!((world.review().counts.removed, world.pending()), (1, Vec::new()));

        if is_configured {
            world.configure(Object::ServiceAccount(ROBOT));
        }
        world.run(Action::AssignRole { principal: robot, role: role("desk") });
        assert_eq!(world.pending(), Vec::from_iter(is_configured.then_some(robot)));
    }
}
