//! The random moves. A move says who wants what; the commands follow from the rows and from what that person knows.

use proptest::option::weighted;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::strategy::Union;

use super::super::steps::{self, By, Step};
use super::super::{access, console, links, protocols};
use super::chores::Chore;
use super::company::{App, Idp};
use super::governance::Errand;
use super::model::{Person, SEATS};
use super::pipeline::{Job, KeyKind, Row, Worker};

#[derive(Clone, Debug)]
pub(super) enum Move {
    /// Creates an employee's user, unless there is one.
    Hire(usize, Hire),
    /// Signs in, or continues a session if there is no way, and then does these things.
    Act(usize, Person, Option<Way>, Vec<Deed>),
    /// The intruder learns the password, or else copies the cookies of the owner's browser.
    Steal {
        seat: usize,
        is_password: bool,
    },
    Manage(usize, Staff, Task),
    Write(usize, Writer),
    Recover(usize, Recovery),
    Set {
        rule: Rule,
        is_tight: bool,
        channel: Channel,
    },
    /// Tightens a rule, waits, and loosens it again.
    Flip {
        rule: Rule,
        wait_ms: u64,
        channel: Channel,
    },
    /// Lets the date of an employee's user or membership pass, and perhaps grants it anew.
    Expire {
        seat: usize,
        is_membership: bool,
        returns: bool,
    },
    Chore(usize, Chore),
    Pipeline(Job),
    Govern(Errand),
    Wait(u64),
    BackUp,
    Restore,
    /// Commands from the generators of the other properties.
    Other(Vec<Step>),
    /// Some adjacent samples of the golden tests, for an employee's user.
    Samples {
        seat: usize,
        first: usize,
        deletes: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Staff {
    /// Holds `*`, and hands what it sets to the owner.
    Administrator,
    /// Keeps what it sets.
    Desk,
    /// Manages groups and invites into them, from the first [`Errand`] on. Colludes with the help desk.
    Lead,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Hire {
    Create { by: Staff, mailbox: Person, has_password: bool },
    Import { by: Staff, mailbox: Person },
    Invite { by: Staff, mailbox: Person },
    Scim,
    Ldap,
    Provider(Idp),
}

/// The first step of a sign-in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    Password,
    /// A sign-in link, which stands for the password.
    Link,
    EmailCode,
    /// A new password by email, and then that password.
    Reset,
    Passkey,
    Ldap,
    /// The password on the portal's own sign-in page. If the person waits, a later move continues from there.
    OwnPage {
        waits: bool,
    },
    /// Only the owner's account at the provider can have the claim of administrators.
    Provider {
        idp: Idp,
        has_mfa: bool,
        is_administrator: bool,
    },
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Deed {
    ChangePassword,
    ChangeAddress {
        confirms: bool,
    },
    AskForLinks,
    UseLinks,
    AddApp,
    AddPasskey {
        is_security_key: bool,
    },
    AddPhone,
    RemoveFactor,

    RememberDevice,
    ForgetDevices,
    NewRecoveryCodes,
    Bind,

    CreateAppPassword,
    Connect(Idp),
    Disconnect,
    Authorize {
        app: App,
        is_offline: bool,
    },
    Refresh,
    /// Enters the password again, and signs a program in with it.
    RepeatPassword,
    AllowDevice,

    SignOut {
        is_everywhere: bool,
    },
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Task {
    SetPassword,
    SetAddress,
    AskAddress,
    VerifyAddress,
    CreateLink,
    AddIdentity(Idp),
    ResetMfa,
    Import,
    Recover,
    /// A recovery that names the address which the user has.
    ConfirmAddress,
    Promote,
    Demote,
    HandToScim,
    Delete,
}

/// What a directory or a provider does by itself.
#[derive(Clone, Copy, Debug)]
pub(super) enum Writer {
    ScimUser {
        is_active: bool,
        sets_password: bool,
    },
    ScimGroup {
        joins: bool,
    },
    LdapUser {
        is_active: bool,
        has_new_password: bool,
    },
    LdapGroup {
        joins: bool,
    },
    ScimDeletion,
    MigratePassword,

    /// The jobs of the leader.
    Sweep,
}

#[derive(Clone, Debug)]
pub(super) enum Recovery {
    Command { sets_address: bool, sets_password: bool },
    ByHand(Vec<Part>),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Part {
    Address,
    Password,
    Factors,
    Sessions,
}

/// Something that an administrator can tighten and loosen.
#[derive(Clone, Copy, Debug)]
pub(super) enum Rule {
    MfaForAll,
    MfaForAdministrators,
    PasskeysEnableMfa,
    RememberDays,
    SessionLimits,
    StrictDelegation,
    TrustMfa(Idp),
    Exclusive(Idp),
    ProviderEnabled(Idp),
    ProviderExists(Idp),
    Tenant,
    Access(App),
    Assurance(App),
    Consent(App),
    AppEnabled(App),
    AppExists(App),
    ApiAccess,
    IdleTimeout,
    Origin,
    CookieLifetime,
    /// Access policies for all applications. They exempt the group of [`Rule::Member`].
    DenyingPolicy,
    MfaPolicy,
    MaxAgePolicy,
    /// The network outside of which a policy denies. The tight one lacks the address of the company.
    Network,
    UserEnabled(usize),
    /// Membership in the group that a tight [`Rule::Access`] admits.
    Member(usize),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Channel {
    Api,
    Transaction,
    Plan,
}

/// How often each kind of move occurs. Every history can have all of them.
#[derive(Clone, Copy)]
pub(super) struct Bias {
    desk: u32,
    intruder: u32,
    promotions: u32,
    mfa_rules: u32,
    other_rules: u32,
    other_commands: u32,
    /// Of the sequences that lead straight to what a property is about.
    scene: fn() -> BoxedStrategy<Vec<Move>>,
}

pub(super) const REVOCATIONS: Bias = Bias {
    desk: 2,
    intruder: 1,
    promotions: 3,
    mfa_rules: 3,
    other_rules: 12,
    other_commands: 2,
    scene: use_and_flip,
};
pub(super) const PROMOTIONS: Bias = Bias {
    desk: 12,
    intruder: 1,
    promotions: 12,
    mfa_rules: 1,
    other_rules: 1,
    other_commands: 2,
    scene: || prop_oneof![3 => plant_and_promote(), 1 => plant_in_robot()].boxed(),
};
pub(super) const MFA: Bias = Bias {
    desk: 1,
    intruder: 1,
    promotions: 4,
    mfa_rules: 8,
    other_rules: 1,
    other_commands: 2,
    scene: use_and_require_mfa,
};
pub(super) const TAKEOVERS: Bias = Bias {
    desk: 1,
    intruder: 10,
    promotions: 2,
    mfa_rules: 1,
    other_rules: 2,
    other_commands: 2,
    scene: take_over,
};
pub(super) const COMMANDS: Bias = Bias { other_commands: 30, ..REVOCATIONS };

pub(super) fn history(bias: Bias) -> BoxedStrategy<Vec<Move>> {
    let scenes = |bias: Bias| {
        let scene = prop_oneof![5 => any_move(bias).prop_map(|one| vec![one]), 1 => (bias.scene)()];
        prop::collection::vec(scene, 1..45).prop_map(|scenes| scenes.concat())
    };
    let moves =
        prop_oneof![7 => scenes(bias), 1 => scenes(Bias { other_commands: COMMANDS.other_commands, ..bias })];

    let parts = (hire(bias), hire(bias), moves);
    parts
        .prop_map(|(first, second, rest)| [vec![Move::Hire(0, first), Move::Hire(1, second)], rest].concat())
        .boxed()
}

/// The owner collects credentials of all kinds.
fn use_everything() -> BoxedStrategy<Move> {
    let parts = (way(), any::<bool>(), prop::collection::vec(deed(), 0..2));
    let act = parts.prop_map(|(way, is_offline, mut deeds)| {
        deeds.extend([Deed::CreateAppPassword, Deed::RememberDevice]);
        deeds.extend([App::Portal, App::Wiki].map(|app| Deed::Authorize { app, is_offline }));
        Move::Act(0, Person::Owner, Some(way), deeds)
    });
    act.boxed()
}

fn use_and_flip() -> BoxedStrategy<Vec<Move>> {
    let flips = prop::collection::vec(prop_oneof![6 => change(other_rule(), 0.0), 1 => expiry()], 1..4);
    (use_everything(), flips).prop_map(|(act, flips)| [vec![act], flips].concat()).boxed()
}

fn use_and_require_mfa() -> BoxedStrategy<Vec<Move>> {
    let tighten = |rule| Move::Set { rule, is_tight: true, channel: Channel::Api };
    let parts = (use_everything(), promotion(), idp(), any::<bool>());
    let scene = parts.prop_map(move |(act, promotion, idp, is_for_all)| {
        let by_provider = Way::Provider { idp, has_mfa: true, is_administrator: false };
        if is_for_all {
            let trusted = Move::Act(0, Person::Owner, Some(by_provider), vec![Deed::CreateAppPassword]);
            vec![act, trusted, tighten(Rule::MfaForAll), tighten(Rule::TrustMfa(idp))]
        } else {
            vec![tighten(Rule::MfaForAdministrators), act, promotion]
        }
    });
    scene.boxed()
}

/// What somebody does to keep a way in.
fn settle_in(person: Person) -> BoxedStrategy<Move> {
    let deeds = vec![
        Deed::CreateAppPassword,
        Deed::Authorize { app: App::Wiki, is_offline: true },
        Deed::Connect(Idp::Oidc),
        Deed::Connect(Idp::Entra),
        Deed::AddPasskey { is_security_key: false },
        Deed::ChangeAddress { confirms: true },
        // The second change sends an undo link to the first address.
        Deed::ChangeAddress { confirms: true },
        Deed::ChangeAddress { confirms: false },
        Deed::AskForLinks,
        Deed::ChangePassword,
    ];
    let deeds = subsequence(deeds, 2..8).prop_shuffle();
    (way(), deeds).prop_map(move |(way, deeds)| Move::Act(0, person, Some(way), deeds)).boxed()
}

fn plant_and_promote() -> BoxedStrategy<Vec<Move>> {
    let task =
        select(vec![Task::SetPassword, Task::SetAddress, Task::SetAddress, Task::CreateLink, Task::Recover]);
    let parts =
        (task, weighted(0.7, settle_in(Person::Desk)), weighted(0.3, act(Person::Owner)), promotion());
    let scene = parts.prop_map(|(task, desk, owner, promotion)| {
        let demote = [Writer::ScimGroup { joins: false }, Writer::LdapGroup { joins: false }]
            .map(|one| Move::Write(0, one));
        let plant = [Task::Demote, Task::ResetMfa, task].map(|task| Move::Manage(0, Staff::Desk, task));
        let undo = Move::Pipeline(Job::Demote(Worker::Employee(0)));
        demote.into_iter().chain([undo]).chain(plant).chain(desk).chain(owner).chain([promotion]).collect()
    });
    scene.boxed()
}

/// The robot gets its rights afterwards, or gets them back from a backup.
fn plant_in_robot() -> BoxedStrategy<Vec<Move>> {
    let parts = (plant(), promote(Worker::Robot), any::<bool>());
    let scene = parts.prop_map(|(plant, promote, restores)| {
        let demote = Move::Pipeline(Job::Demote(Worker::Robot));
        if restores {
            vec![promote, Move::BackUp, demote, plant, Move::Restore]
        } else {
            vec![demote, plant, promote]
        }
    });
    scene.boxed()
}

fn plant() -> BoxedStrategy<Move> {
    let kind = select(vec![KeyKind::ApiKey, KeyKind::Secret, KeyKind::PublicKeys, KeyKind::Federated]);
    kind.prop_map(|kind| Move::Pipeline(Job::Plant(kind))).boxed()
}

fn promote(who: Worker) -> BoxedStrategy<Move> {
    let row = select(vec![Row::Role, Row::Member, Row::Binding, Row::Nesting, Row::Permission, Row::Link]);
    let channel = select(vec![Channel::Api, Channel::Transaction, Channel::Plan]);
    let parts = (row, channel, prop::bool::weighted(0.2));
    parts
        .prop_map(move |(row, channel, in_person)| {
            Move::Pipeline(Job::Promote { who, row, channel, in_person })
        })
        .boxed()
}

fn take_over() -> BoxedStrategy<Vec<Move>> {
    let parts = (prop::collection::vec(settle_in(Person::Intruder), 1..3), recovery());
    let scene = parts.prop_map(|(acts, how)| {
        let thefts = [true, false].map(|is_password| Move::Steal { seat: 0, is_password });
        thefts.into_iter().chain(acts).chain([Move::Recover(0, how)]).collect()
    });
    scene.boxed()
}

pub(super) fn any_move(bias: Bias) -> BoxedStrategy<Move> {
    let manage = |by| (seat(), task()).prop_map(move |(seat, task)| Move::Manage(seat, by, task)).boxed();
    let steal =
        (seat(), prop::bool::weighted(0.8)).prop_map(|(seat, is_password)| Move::Steal { seat, is_password });
    let by_cluster = |action| Step { account: 0, by: By::System, wait_ms: 0, action, expect: None };
    let other = prop_oneof![
            2 => steps::step().boxed(),
    4 => steps::action().prop_map(by_cluster).boxed(),
    1 => console::action().prop_map(by_cluster).boxed(),
            3 => protocols::steps::step(),
            1 => access::step(),
            1 => links::step().boxed(),
        ];

    Union::new_weighted(vec![
        (5, (seat(), hire(bias)).prop_map(|(seat, hire)| Move::Hire(seat, hire)).boxed()),
        (16, act(Person::Owner)),
        (bias.desk, manage(Staff::Desk)),
        (bias.desk, act(Person::Desk)),
        (bias.intruder, steal.boxed()),
        (bias.intruder * 2, act(Person::Intruder)),
        (
            bias.intruder.div_ceil(2),
            (seat(), recovery()).prop_map(|(seat, how)| Move::Recover(seat, how)).boxed(),
        ),
        (3, manage(Staff::Administrator)),
        (3, (seat(), writer()).prop_map(|(seat, writer)| Move::Write(seat, writer)).boxed()),
        (bias.promotions, promotion()),
        (bias.desk.div_ceil(4), prop_oneof![plant(), promote(Worker::Robot)].boxed()),
        (bias.mfa_rules.div_ceil(4), seat().prop_map(|seat| Move::Pipeline(Job::ShareWithMfa(seat))).boxed()),
        (bias.mfa_rules, change(mfa_rule(), 0.6)),
        (bias.other_rules, change(other_rule(), 0.4)),
        (
            3,
            select(vec![120_000, 120_000, 660_000, 660_000, 7_200_000, 700_000_000])
                .prop_map(Move::Wait)
                .boxed(),
        ),
        (bias.other_rules.div_ceil(4), expiry()),
        (2, Just(Move::BackUp).boxed()),
        (1, Just(Move::Restore).boxed()),
        (bias.other_commands, prop::collection::vec(other, 1..8).prop_map(Move::Other).boxed()),
        (
            bias.other_commands,
            (seat(), 0..1_000_usize, any::<bool>())
                .prop_map(|(seat, first, deletes)| Move::Samples { seat, first, deletes })
                .boxed(),
        ),
        (
            bias.other_commands.div_ceil(2),
            (seat(), select(Chore::ALL.to_vec())).prop_map(|(seat, chore)| Move::Chore(seat, chore)).boxed(),
        ),
    ])
    .boxed()
}

/// Most moves are about one employee, so that they meet.
fn seat() -> impl Strategy<Value = usize> {
    prop_oneof![2 => Just(0), 1 => 0..SEATS]
}

fn idp() -> impl Strategy<Value = Idp> {
    select(vec![Idp::Oidc, Idp::Entra])
}

fn app() -> impl Strategy<Value = App> {
    select(App::ALL.to_vec())
}

fn hire(bias: Bias) -> BoxedStrategy<Hire> {
    let by = prop_oneof![4 => Just(Staff::Administrator), bias.desk => Just(Staff::Desk)];
    let hire = (0..12_u8, by, prop::bool::weighted(0.6), idp()).prop_map(|(kind, by, keeps_mailbox, idp)| {
        let mailbox = if by == Staff::Desk && keeps_mailbox { Person::Desk } else { Person::Owner };
        match kind {
            0 => Hire::Import { by, mailbox },
            1 => Hire::Invite { by, mailbox },
            2 => Hire::Scim,
            3 | 4 => Hire::Ldap,
            5 => Hire::Provider(idp),
            _ => Hire::Create { by, mailbox, has_password: kind > 6 },
        }
    });
    hire.boxed()
}

fn way() -> BoxedStrategy<Way> {
    let provider = (idp(), any::<bool>(), prop::bool::weighted(0.2))
        .prop_map(|(idp, has_mfa, is_administrator)| Way::Provider { idp, has_mfa, is_administrator });
    let local = select(vec![
        Way::Password,
        Way::Password,
        Way::Link,
        Way::EmailCode,
        Way::Reset,
        Way::Passkey,
        Way::Ldap,
        Way::OwnPage { waits: true },
        Way::OwnPage { waits: false },
    ]);
    prop_oneof![3 => local, 2 => provider].boxed()
}

fn act(person: Person) -> BoxedStrategy<Move> {
    let parts = (seat(), weighted(0.8, way()), prop::collection::vec(deed(), 0..5));
    parts.prop_map(move |(seat, way, deeds)| Move::Act(seat, person, way, deeds)).boxed()
}

fn deed() -> BoxedStrategy<Deed> {
    let deed = (0..31_u8, any::<bool>(), idp(), app()).prop_map(|(kind, flag, idp, app)| match kind {
        0 => Deed::ChangePassword,
        1 | 2 => Deed::ChangeAddress { confirms: flag },
        3 => Deed::AskForLinks,
        4 => Deed::UseLinks,
        5 => Deed::AddApp,
        6 => Deed::AddPasskey { is_security_key: flag },
        7 => Deed::RemoveFactor,
        8 | 9 => Deed::RememberDevice,
        10 => Deed::ForgetDevices,
        11..=13 => Deed::CreateAppPassword,
        14 | 15 => Deed::Connect(idp),
        16 => Deed::Disconnect,
        17 => Deed::Refresh,
        18 => Deed::SignOut { is_everywhere: flag },
        19 => Deed::AddPhone,
        20 => Deed::RepeatPassword,
        21 => Deed::AllowDevice,
        22 => Deed::NewRecoveryCodes,
        23 => Deed::Bind,
        _ => Deed::Authorize { app, is_offline: flag },
    });
    deed.boxed()
}

fn task() -> BoxedStrategy<Task> {
    let task = (0..20_u8, idp()).prop_map(|(kind, idp)| match kind {
        0 | 1 => Task::SetAddress,
        2 => Task::AskAddress,
        3 | 4 => Task::CreateLink,
        5 => Task::AddIdentity(idp),
        6 => Task::ResetMfa,
        7 => Task::Import,
        8 => Task::Recover,
        9 => Task::Promote,
        10..=12 => Task::Demote,
        13 => Task::HandToScim,
        14 => Task::Delete,
        15 => Task::ConfirmAddress,
        16 => Task::VerifyAddress,
        _ => Task::SetPassword,
    });
    task.boxed()
}

fn writer() -> BoxedStrategy<Writer> {
    let writer =
        (0..9_u8, prop::bool::weighted(0.8), any::<bool>()).prop_map(|(kind, is_active, flag)| match kind {
            0 | 1 => Writer::ScimUser { is_active, sets_password: flag },
            2 | 3 => Writer::LdapUser { is_active, has_new_password: flag },
            4 => Writer::ScimGroup { joins: false },
            5 => Writer::LdapGroup { joins: false },
            6 => Writer::MigratePassword,
            7 => Writer::ScimDeletion,
            _ => Writer::Sweep,
        });
    writer.boxed()
}

/// A mapping, a directory or the pipeline makes the employee an administrator.
fn promotion() -> BoxedStrategy<Move> {
    let promotion =
        (0..4_u8, seat(), idp(), any::<bool>()).prop_map(|(kind, seat, idp, has_mfa)| match kind {
            0 => Move::Write(seat, Writer::ScimGroup { joins: true }),
            1 => Move::Write(seat, Writer::LdapGroup { joins: true }),
            _ => Move::Act(
                seat,
                Person::Owner,
                Some(Way::Provider { idp, has_mfa, is_administrator: true }),
                Vec::new(),
            ),
        });
    prop_oneof![2 => promotion, 1 => promote(Worker::Employee(0))].boxed()
}

fn expiry() -> BoxedStrategy<Move> {
    let parts = (seat(), any::<bool>(), prop::bool::weighted(0.8));
    parts.prop_map(|(seat, is_membership, returns)| Move::Expire { seat, is_membership, returns }).boxed()
}

fn recovery() -> BoxedStrategy<Recovery> {
    let command = (prop::bool::weighted(0.7), prop::bool::weighted(0.3))
        .prop_map(|(sets_address, sets_password)| Recovery::Command { sets_address, sets_password });
    let order = Just(vec![Part::Address, Part::Password, Part::Factors, Part::Sessions]).prop_shuffle();
    prop_oneof![command, order.prop_map(Recovery::ByHand)].boxed()
}

fn change(rule: BoxedStrategy<Rule>, stays: f64) -> BoxedStrategy<Move> {
    let channel = select(vec![Channel::Api, Channel::Api, Channel::Transaction, Channel::Plan]);
    let wait = select(vec![0, 120_000, 120_000, 90_000_000]);
    let parts = (rule, prop::bool::weighted(stays), any::<bool>(), wait, channel);
    let change = parts.prop_map(|(rule, stays, is_tight, wait_ms, channel)| {
        if stays { Move::Set { rule, is_tight, channel } } else { Move::Flip { rule, wait_ms, channel } }
    });
    change.boxed()
}

fn mfa_rule() -> BoxedStrategy<Rule> {
    let rule = (0..8_u8, idp()).prop_map(|(kind, idp)| match kind {
        0..=2 => Rule::MfaForAll,
        3 | 4 => Rule::MfaForAdministrators,
        5 => Rule::PasskeysEnableMfa,
        _ => Rule::TrustMfa(idp),
    });
    rule.boxed()
}

fn other_rule() -> BoxedStrategy<Rule> {
    let rule = (0..24_u8, idp(), app(), seat()).prop_map(|(kind, idp, app, seat)| match kind {
        0 => Rule::RememberDays,
        1 => Rule::StrictDelegation,
        2 => Rule::Exclusive(idp),
        3 => Rule::ProviderEnabled(idp),
        4 => Rule::ProviderExists(idp),
        5 => Rule::Tenant,
        6..=8 => Rule::Access(app),
        9 => Rule::Assurance(app),
        10 => Rule::Consent(app),
        11 => Rule::AppEnabled(app),
        12 => Rule::AppExists(app),
        13 => Rule::ApiAccess,
        14 => Rule::IdleTimeout,
        15 => Rule::Origin,
        16 => Rule::CookieLifetime,
        17 => Rule::UserEnabled(seat),
        18 => Rule::SessionLimits,
        19 => Rule::DenyingPolicy,
        20 => Rule::MfaPolicy,
        21 => Rule::MaxAgePolicy,
        22 => Rule::Network,
        _ => Rule::Member(seat),
    });
    rule.boxed()
}
