//! Requests, activations, reviews, and a team lead who invites. Nothing else adds members to the groups that can be requested, so
//! the model knows who may be in them.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::company::{Company, Team, acme, create_staff, label, signed_in};
use super::model::{Mfa, Person, Secret};
use super::moves::{Channel, Staff, Way};
use crate::access_request::{AccessRequestCommand, Eligible, RequestRef, RequestSettings, settings, upkeep};
use crate::access_review::{
    self, AccessReviewCommand, ItemDecision, ItemState, ReviewDecision, ReviewSettings, Reviewed,
};
use crate::binding::{BindingKey, Grantee, Target};
use crate::delegation::{DelegationCommand, Manages};
use crate::end_date::{self, EndDateCommand};
use crate::group::{self, GroupCommand, NewGroup, nested};
use crate::{AccessRequestId, Action, Actor, GroupId, Lifetime, Principal, Timestamp};

/// Each is about the first employee. The leader does its work before each.
#[derive(Clone, Copy, Debug)]
pub(super) enum Errand {
    /// The cluster adds or removes a link on the way to [`Offer::OnCall`].
    SetMember(bool),
    SetNesting(bool),
    Configure {
        offer: Offer,
        by: Staff,
        is_open: bool,
        channel: Channel,
    },
    SetStrictMfa(bool),
    Request(Offer, Person),
    /// These are about the newest request. Without staff, the employee tries it.
    Approve(Option<Staff>),
    Deny(Option<Staff>),
    Cancel,
    StartReview(Offer),
    Review(Option<Staff>, ReviewDecision),
    CloseReview,
    AwaitLeader,
}

/// The groups that can be requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Offer {
    /// Gives `*` without approval.
    OnCall,
    /// Gives `*`.
    Vault,
    /// Gives nothing. The lead manages it.
    Project,
}

#[derive(Default)]
pub(super) struct Ledger {
    newest: Option<RequestRef>,
    /// What entitled people have granted, and until when.
    granted: Vec<(RequestRef, Timestamp)>,
}

pub(super) const DURATION: Lifetime = Lifetime::from_secs(3_600);
pub(super) const REVIEW_TIME: Lifetime = Lifetime::from_secs(600);
/// This group is eligible for [`Offer::OnCall`], and may contain the next one.
const RESPONDERS: GroupId = GroupId::new(Uuid::from_u128(0x8310));
const SQUAD: GroupId = GroupId::new(Uuid::from_u128(0x8311));

impl Offer {
    pub(super) const ALL: [Self; 3] = [Self::OnCall, Self::Vault, Self::Project];

    pub(super) const fn id(self) -> GroupId {
        GroupId::new(Uuid::from_u128(0x8300 + self as u128))
    }

    fn configure(self, is_open: bool) -> Action {
        let needs_approval = self != Self::OnCall;
        let eligible =
            if needs_approval { Eligible::Everyone } else { Eligible::Groups([RESPONDERS].into()) };
        let settings =
            is_open.then_some(RequestSettings { eligible, needs_approval, max_duration: DURATION });
        Action::AccessRequest(AccessRequestCommand::Configure { group: self.id(), settings })
    }
}

/// Each membership is within what the ledger has, and an activation still has its whole way of eligibility.
pub(super) fn check_memberships(company: &Company) -> Result<(), String> {
    let rows = &company.world.rows;
    for offer in Offer::ALL {
        for member in group::members_of(rows, acme(), offer.id(), None, usize::MAX).unwrap() {
            let end = end_date::of_member(rows, acme(), offer.id(), &member).unwrap();
            let is_granted = company.ledger.granted.iter().any(|(of, until)| {
                of.group == offer.id() && of.member() == member && end.is_some_and(|end| end <= *until)
            });
            if !is_granted {
                return Err(format!("nobody entitled has given {offer:?} to {member} until {end:?}"));
            }

            let is_eligible = member.standing(rows, acme()).is_ok()
                && group::is_member(rows, acme(), SQUAD, &member)
                && nested::is_child(rows, acme(), RESPONDERS, SQUAD)
                && settings::of(rows, acme(), offer.id()).unwrap().is_some();
            if offer == Offer::OnCall && !is_eligible {
                return Err(format!("the activation of {member} has outlived its eligibility"));
            }
        }
    }
    Ok(())
}

impl Company {
    pub(super) fn run_errand(&mut self, errand: Errand) {
        if group::find(&self.world.rows, acme(), SQUAD).unwrap().is_none() {
            for action in set_up() {
                self.run_as_cluster(action);
            }
        }
        self.lead_cluster();

        let member = Principal::User(self.seats[0].user);
        let link = match errand {
            Errand::SetMember(true) => GroupCommand::AddMember { group: SQUAD, member },
            Errand::SetMember(false) => GroupCommand::RemoveMember { group: SQUAD, member },
            Errand::SetNesting(true) => GroupCommand::AddGroup { group: RESPONDERS, member: SQUAD },
            Errand::SetNesting(false) => GroupCommand::RemoveGroup { group: RESPONDERS, member: SQUAD },
            Errand::Configure { offer, by, is_open, channel } => {
                return self.configure_offer(offer, by, is_open, channel);
            }
            Errand::SetStrictMfa(is_on) => {
                let command = AccessRequestCommand::SetStrictMfa { group: Offer::OnCall.id(), is_on };
                return drop(self.run_as(Staff::Administrator, Action::AccessRequest(command)));
            }
            Errand::Request(offer, person) => return self.request(offer, person),
            Errand::Approve(by) => return self.approve_request(by),
            Errand::Deny(by) => return self.deny_request(by),
            Errand::Cancel => return self.cancel_request(),
            Errand::StartReview(offer) => return self.start_review(offer),
            Errand::Review(by, decision) => return self.review_item(by, decision),
            Errand::CloseReview => return self.close_reviews(),
            Errand::AwaitLeader => return self.clear_up_governance(),
        };
        self.run_as_cluster(Action::Group(link));
    }

    fn configure_offer(&mut self, offer: Offer, by: Staff, is_open: bool, channel: Channel) {
        let before = settings::list(&self.world.rows, acme());
        let action = self.send_through(channel, offer.configure(is_open));
        drop(self.run_as(by, action));

        assert!(by == Staff::Administrator || settings::list(&self.world.rows, acme()) == before, "{by:?}");
    }

    fn request(&mut self, offer: Offer, person: Person) {
        let Some((by, has_mfa)) = self.sign_in_employee(person) else { return };
        let id = AccessRequestId::new(self.draw_id());
        let request = RequestRef { id, user: self.seats[0].user, group: offer.id() };
        let create =
            AccessRequestCommand::Create { request, reason: "Incident".to_owned(), duration: DURATION };
        if self.run(&by, Action::AccessRequest(create)).is_err() {
            return;
        }

        self.ledger.newest = Some(request);
        if offer == Offer::OnCall && has_mfa {
            self.ledger.granted.push((request, self.world.at.plus(DURATION)));
        }
    }

    fn approve_request(&mut self, by: Option<Staff>) {
        let Some(request) = self.ledger.newest else { return };
        let is_entitled = match by {
            Some(Staff::Administrator) => true,
            Some(Staff::Desk | Staff::Lead) => request.group == Offer::Project.id(),
            None => false,
        };

        let approve = AccessRequestCommand::Approve { request, duration: None, comment: String::new() };
        if self.is_accepted_from(by, Action::AccessRequest(approve)) && is_entitled {
            self.ledger.granted.push((request, self.world.at.plus(DURATION)));
        }
    }

    fn deny_request(&mut self, by: Option<Staff>) {
        let Some(request) = self.ledger.newest else { return };
        let deny = AccessRequestCommand::Deny { request, comment: String::new() };
        self.is_accepted_from(by, Action::AccessRequest(deny));
    }

    fn cancel_request(&mut self) {
        let Some(request) = self.ledger.newest else { return };
        // A restore may bring back the date of an extension together with a deleted user.
        let may_extend = request.group != Offer::OnCall.id()
            && self.ledger.granted.iter().any(|(of, _)| of.group == request.group && *of != request);

        let cancel = Action::AccessRequest(AccessRequestCommand::Cancel { request });
        if self.is_accepted_from(None, cancel) && !may_extend {
            self.ledger.granted.retain(|(of, _)| *of != request);
        }
    }

    fn start_review(&mut self, offer: Offer) {
        let start = AccessReviewCommand::Start(ReviewSettings {
            name: label("Q1"),
            applications: BTreeSet::new(),
            groups: [offer.id()].into(),
            administrators: false,
            due_at: self.world.at.plus(REVIEW_TIME),
            undecided: ReviewDecision::Remove,
        });
        drop(self.run_as(Staff::Administrator, Action::AccessReview(start)));
    }

    fn review_item(&mut self, by: Option<Staff>, decision: ReviewDecision) {
        let rows = &self.world.rows;
        let holder = Principal::User(self.seats[0].user);
        let Some(review) = access_review::list_active(rows, acme()).unwrap().first().map(|one| one.id) else {
            return;
        };
        let open = access_review::list_items(rows, acme(), review, (Some(ItemState::Open), None), None, 9);
        let Some(item) = open.unwrap().into_iter().find(|item| item.holder == holder) else { return };
        let section = access_review::read_section(rows, acme(), review, item.section).unwrap();

        let items = vec![ItemDecision { item, decision, comment: None }];
        if !self.is_accepted_from(by, Action::AccessReview(AccessReviewCommand::Decide { review, items })) {
            return;
        }

        assert!(by.is_some(), "the holder has decided");
        if decision == ReviewDecision::Remove {
            let is_removed =
                |of: &RequestRef| of.member() == holder && section.reviewed == Reviewed::Group(of.group);
            self.ledger.granted.retain(|(of, _)| !is_removed(of));
        }
    }

    fn close_reviews(&mut self) {
        for review in access_review::list_active(&self.world.rows, acme()).unwrap() {
            let close = AccessReviewCommand::Close { review: review.id };
            drop(self.run_as(Staff::Administrator, Action::AccessReview(close)));
        }
    }

    fn lead_cluster(&mut self) {
        let principals =
            end_date::list_due(&self.world.rows, acme(), self.world.at, &BTreeSet::new()).unwrap();
        if !principals.is_empty() {
            self.run_as_cluster(Action::EndDate(EndDateCommand::Expire { principals }));
        }

        // A review has fewer phases than this.
        for _ in 0..8 {
            for review in access_review::list_active(&self.world.rows, acme()).unwrap() {
                let steps =
                    access_review::plan_steps(&self.world.rows, acme(), &review, self.world.at, &|| {
                        Ok("ab".to_owned())
                    });
                for step in steps.unwrap() {
                    self.run_as_cluster(Action::AccessReview(AccessReviewCommand::Advance {
                        review: review.id,
                        step,
                    }));
                }
            }
        }
    }

    fn clear_up_governance(&mut self) {
        let requests = upkeep::find_due(&self.world.rows, acme(), self.world.at).unwrap();
        self.run_as_cluster(Action::AccessRequest(AccessRequestCommand::ClearUp { requests }));
        self.run_as_cluster(Action::AccessReview(AccessReviewCommand::DeleteExpired));
    }

    fn run_as_cluster(&mut self, action: Action) {
        drop(self.run(&Actor::System, action));
    }

    fn is_accepted_from(&mut self, staff: Option<Staff>, action: Action) -> bool {
        let by = match staff {
            Some(staff) => Some(self.sign_in_staff(staff)),
            None => self.sign_in_employee(Person::Owner).map(|(by, _)| by),
        };
        by.is_some_and(|by| self.run(&by, action).is_ok())
    }

    /// Also returns whether the person has used a second factor.
    fn sign_in_employee(&mut self, person: Person) -> Option<(Actor, bool)> {
        let user = self.seats[0].user;
        let session = [Way::Passkey, Way::Password, Way::Ldap]
            .into_iter()
            .find_map(|way| self.sign_in(0, person, way))?;
        let is_session = |one: &Secret| matches!(one, Secret::Session(id) if *id == session);
        let has_mfa =
            self.held_by(person, user).any(|held| is_session(&held.secret) && held.mfa != Mfa::None);
        Some((signed_in(user, session), has_mfa))
    }
}

fn set_up() -> Vec<Action> {
    let mut actions = Vec::from(create_staff(Staff::Lead));
    for id in Offer::ALL.map(Offer::id).into_iter().chain([RESPONDERS, SQUAD]) {
        let new = NewGroup { id, name: label(&id.to_string()), description: None };
        actions.push(Action::Group(GroupCommand::Create(new)));
    }
    for offer in [Offer::OnCall, Offer::Vault] {
        let grantee = Grantee::Group(offer.id());
        let key = BindingKey { grantee, on: Target::all(), role: Staff::Administrator.role() };
        actions.push(key.create(None).unwrap());
    }

    let groups = [Offer::Project.id(), Team::Employees.id()].into();
    let manages = Some(Manages::Named { roles: BTreeSet::new(), groups });
    actions.push(Action::Delegation(DelegationCommand::SetManages { role: Staff::Lead.role(), manages }));
    actions.push(Action::Group(GroupCommand::AddGroup { group: RESPONDERS, member: SQUAD }));
    actions.extend(Offer::ALL.map(|offer| offer.configure(true)));
    actions
}
