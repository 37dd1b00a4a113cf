//! Histories with [`governance`]. Each begins with a part of a script, and a test shows that the scripts reach their situations.

use proptest::prelude::*;
use proptest::sample::select;

use super::company::{Company, acme};
use super::governance::Offer::{OnCall, Project, Vault};
use super::governance::{self, DURATION, Errand, Offer, REVIEW_TIME};
use super::model::Person;
use super::moves::Move::Govern;
use super::moves::{self, Channel, Deed, Hire, Move, Rule, Staff, Task, Way};
use super::{config, oracles, play};
use crate::access_review::ReviewDecision::{Keep, Remove};
use crate::{Principal, group};

/// Moves, and the requested group that the employee has after them.
type Scene = (Vec<Move>, Option<Offer>);

const ADMINISTRATOR: Option<Staff> = Some(Staff::Administrator);
const LEAD: Option<Staff> = Some(Staff::Lead);
const HIRE: Move =
    Move::Hire(0, Hire::Create { by: Staff::Administrator, mailbox: Person::Owner, has_password: true });

proptest! {
    #![proptest_config(config())]

    #[test]
    fn requests_and_reviews_give_only_what_somebody_entitled_granted(moves in history()) {
        play(&moves, check)?;
    }
}

#[test]
fn the_scripts_reach_their_situations() {
    for script in list_scripts() {
        let mut company = Company::new();
        for (moves, expected) in script {
            for one in &moves {
                company.make(one);
                assert_eq!(check(&mut company), Ok(()), "{}", company.trace.join("\n"));
            }

            let member = Principal::User(company.seats[0].user);
            let is_held = |offer: &Offer| group::is_member(&company.world.rows, acme(), offer.id(), &member);
            assert_eq!(Offer::ALL.into_iter().find(is_held), expected, "{}", company.trace.join("\n"));
        }
    }
}

/// It has every command of requests and reviews.
pub(super) fn tour() -> Vec<Move> {
    flatten(approve_and_review())
}

fn check(company: &mut Company) -> Result<(), String> {
    governance::check_memberships(company)?;
    oracles::check_permissions(company)?;
    oracles::check_revivals(company)
}

fn history() -> BoxedStrategy<Vec<Move>> {
    let openings: Vec<_> = list_scripts()
        .into_iter()
        .flat_map(|script| (1..=script.len()).map(move |length| flatten(script[..length].to_vec())))
        .collect();
    let scenes: Vec<_> = list_scripts().into_iter().flatten().map(|(moves, _)| moves).collect();
    let next = prop_oneof![
        1 => select(scenes),
        2 => errand().prop_map(|one| vec![Govern(one)]),
        2 => moves::any_move(moves::PROMOTIONS).prop_map(|one| vec![one]),
    ];

    let parts = (select(openings), prop::collection::vec(next, 1..30));
    parts.prop_map(|(opening, rest)| [opening, rest.concat()].concat()).boxed()
}

fn errand() -> BoxedStrategy<Errand> {
    let by = select(vec![ADMINISTRATOR, ADMINISTRATOR, LEAD, Some(Staff::Desk), None]);
    let channel = select(vec![Channel::Api, Channel::Transaction, Channel::Plan]);
    let parts = (0..15_u8, select(Offer::ALL.to_vec()), by, prop::bool::weighted(0.7), channel);
    let errand = parts.prop_map(|(kind, offer, by, flag, channel)| match kind {
        0 => Errand::SetMember(flag),
        1 => Errand::SetNesting(flag),
        2 => Errand::Configure { offer, by: by.unwrap_or(Staff::Desk), is_open: flag, channel },
        3 | 4 => Errand::Approve(by),
        5 => Errand::Deny(by),
        6 => Errand::Cancel,
        7 => Errand::StartReview(offer),
        8 => Errand::Review(by, if flag { Remove } else { Keep }),
        9 => Errand::CloseReview,
        10 => Errand::AwaitLeader,
        11 => Errand::SetStrictMfa(flag),
        _ => Errand::Request(offer, if flag { Person::Owner } else { Person::Desk }),
    });
    errand.boxed()
}

fn list_scripts() -> Vec<Vec<Scene>> {
    let plant = || vec![HIRE, Move::Manage(0, Staff::Desk, Task::SetPassword), add_passkey(Person::Desk)];
    let invite = Move::Hire(0, Hire::Invite { by: Staff::Lead, mailbox: Person::Desk });
    let activate = || Govern(Errand::Request(OnCall, Person::Desk));
    let approve = || govern(&[Errand::Request(Vault, Person::Desk), Errand::Approve(ADMINISTRATOR)]);

    vec![
        approve_and_review(),
        activate_and_lapse(),
        // The membership shows that the help desk, or the lead, could sign in before the approval.
        vec![(plant(), None), (approve(), Some(Vault))],
        vec![(vec![Govern(Errand::AwaitLeader), invite], None), (approve(), Some(Vault))],
        vec![(plant(), None), (vec![Govern(Errand::SetMember(true)), activate()], None)],
        vec![
            (plant(), None),
            (vec![offer_on_call(false), Govern(Errand::SetMember(true))], None),
            (vec![offer_on_call(true), activate()], None),
        ],
    ]
}

fn approve_and_review() -> Vec<Scene> {
    let request = Errand::Request(Project, Person::Owner);
    let approve = Errand::Approve(LEAD);
    let start = Errand::StartReview(Project);
    let unentitled = [None, LEAD, Some(Staff::Desk)].map(Errand::Approve);

    vec![
        (vec![HIRE, Govern(request), Govern(Errand::Deny(LEAD)), Govern(approve)], None),
        (govern(&[request, approve]), Some(Project)),
        (govern(&[Errand::Cancel, Errand::SetStrictMfa(true)]), None),
        (govern(&[request, approve, start, Errand::Review(None, Remove)]), Some(Project)),
        (govern(&[Errand::Review(LEAD, Remove), Errand::CloseReview]), None),
        (govern(&[request, approve, start, Errand::CloseReview, start, Errand::AwaitLeader]), Some(Project)),
        (vec![Move::Wait(REVIEW_TIME.0), Govern(Errand::AwaitLeader)], None),
        (govern(&[Errand::Request(Vault, Person::Owner)]), None),
        (govern(&unentitled), None),
        (govern(&[Errand::Approve(ADMINISTRATOR)]), Some(Vault)),
    ]
}

fn activate_and_lapse() -> Vec<Scene> {
    let activate = || Govern(Errand::Request(OnCall, Person::Owner));
    let reset = Move::Manage(0, Staff::Desk, Task::SetPassword);
    let disable = |is_tight| Move::Set { rule: Rule::UserEnabled(0), is_tight, channel: Channel::Api };

    let mut script = vec![
        // Without a factor.
        (vec![HIRE, Govern(Errand::SetMember(true)), activate(), Govern(Errand::SetMember(false))], None),
        (vec![add_passkey(Person::Owner), Govern(Errand::SetMember(true)), reset], None),
    ];
    for lapse in [
        govern(&[Errand::SetMember(false), Errand::SetMember(true)]),
        govern(&[Errand::SetNesting(false), Errand::SetNesting(true)]),
        vec![offer_on_call(false), offer_on_call(true)],
        vec![disable(true), disable(false)],
        vec![Move::Wait(DURATION.0), Govern(Errand::AwaitLeader)],
        vec![Move::BackUp, Move::Restore],
        vec![Move::BackUp, Govern(Errand::Cancel), Move::Restore],
    ] {
        script.extend([(vec![activate()], Some(OnCall)), (lapse, None)]);
    }
    script
}

fn add_passkey(person: Person) -> Move {
    Move::Act(0, person, Some(Way::Password), vec![Deed::AddPasskey { is_security_key: false }])
}

const fn offer_on_call(is_open: bool) -> Move {
    Govern(Errand::Configure { offer: OnCall, by: Staff::Administrator, is_open, channel: Channel::Api })
}

fn govern(errands: &[Errand]) -> Vec<Move> {
    errands.iter().copied().map(Govern).collect()
}

fn flatten(script: Vec<Scene>) -> Vec<Move> {
    script.into_iter().flat_map(|(moves, _)| moves).collect()
}
