//! Tests that a link in a mail works only once, and that the indexes always match the stored mails.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::config;
use super::pools::{ACCOUNTS, account, any_email, any_password, any_role, any_user, session, user};
use super::steps::{By, Step, new_user, passkey, user_action};
use super::world::World;
use crate::factor::{FactorCommand, FirstPasskey, Passkey};
use crate::mail::ItemId;
use crate::mail::invitation::Invitation;
use crate::mail::link::{self, LinkCommand, Purpose};
use crate::mail::outbox::{self, Mail, MailCommand, Outcome};
use crate::mail::server::MailServer;
use crate::mail::text::{MailText, TextKind};
use crate::openid::{Base, OpenIdCommand};
use crate::rows::tables;
use crate::session::{Grant, NewRefresh, NewSession, Proof, UsedPasskey};
use crate::settings::{Registration, SettingsChanges};
use crate::sign_in::SignInSetting;
use crate::testing::MemoryRows;
use crate::user::{Login, NewUser, UserChanges, UserCommand};
use crate::{
    AccountId, Action, Actor, Command, Email, FactorId, Label, Lifetime, Origin, Principal, Rejection, Reply,
    UserId,
};

/// Configures a mail server, registration and sign-in by mail, and creates a link of each kind in the first account.
pub(super) fn furnish(world: &mut World) {
    let first = account(0);
    let label = |text: &str| Label::parse(text).unwrap();
    let base = Some(Base::new(label("https://id.example.com")));
    let server = MailServer {
        url: label("smtp://mail:25"),
        user: None,
        password: None,
        from: label("conclave@example.com"),
        reply_to: None,
        rate: 10,
    };
    let registration = Some(Registration::Open { roles: Vec::new() });
    let settings = SettingsChanges { registration, ..SettingsChanges::default() };
    let email = |text: &str| Email::parse(text).unwrap();
    let ask_address = |n, address| {
        Action::Link(LinkCommand::AskAddress { user: user(n), email: email(address), language: None })
    };
    let changes = UserChanges { email: Some(email("old@x")), ..UserChanges::default() };
    let (login, others, language) = ("root0@x".to_owned(), Vec::new(), None);
    for (account, action) in [
        (AccountId::CLUSTER, Action::OpenId(OpenIdCommand::SetBase { base })),
        (AccountId::CLUSTER, Action::Mail(MailCommand::SetServer(Some(server)))),
        (first, Action::ChangeSettings(settings)),
        (first, Action::ChangeSignIn(vec![SignInSetting::ByMail(true)])),
        (first, Action::Link(LinkCommand::AskNewPassword { login, others, language })),
        (first, Action::Link(LinkCommand::AskRegistration { email: email("b@x"), language: None })),
        (first, ask_address(0, "c@x")),
        (first, Action::UpdateUser { user: user(2), changes }),
        (first, ask_address(2, "new@x")),
        (first, ask_address(1, "own@x")),
    ] {
        world.must(account, &Actor::System, action);
    }
    for user in [user(1), user(2)] {
        let found = link::newest(&world.rows, first, user, Purpose::Address, world.at).unwrap();
        let (link, _) = found.expect("a link");
        world.must(first, &Actor::Anonymous, Action::Link(LinkCommand::ConfirmAddress { user, link }));
    }
}

/// Commands about mails and links, with placeholders for the links. Boxed, because the stack of a test is small.
pub(super) fn action() -> BoxedStrategy<Action> {
    let outcome = (0..5_u8).prop_map(|n| {
        let answer = Label::parse("so").unwrap();
        match n {
            0 => Outcome::Sent { answer },
            1 => Outcome::Refused { answer },
            2 => Outcome::Delayed { answer },
            _ => Outcome::Expired,
        }
    });
    let of_mails = prop_oneof![
        3 => prop::collection::vec((any_mail(), outcome), 1..4).prop_map(MailCommand::RecordResults),
        1 => any_mail().prop_map(|mail| MailCommand::Retry { mail }),
        1 => of_texts(),
    ];
    prop_oneof![
        1 => of_mails.prop_map(Action::Mail).boxed(),
        2 => of_users().prop_map(Action::Link),
        2 => of_strangers().prop_map(Action::Link),
    ]
    .boxed()
}

fn of_texts() -> impl Strategy<Value = MailCommand> {
    (0..3_u8, prop_oneof![Just("Hi"), Just("{{link}}")]).prop_map(|(n, text)| {
        let (kind, language) = (TextKind::Invitation, Label::parse("en").unwrap());
        let text = MailText { subject: "Hi".to_owned(), text: text.to_owned() };
        match n {
            0 => MailCommand::SetText { kind, language, text },
            1 => MailCommand::ResetText { kind, language },
            _ => MailCommand::TryText { kind, language, text },
        }
    })
}

fn of_users() -> BoxedStrategy<LinkCommand> {
    prop_oneof![
        2 => any_email().prop_map(|login| {
            LinkCommand::AskNewPassword { login: login.to_string(), others: Vec::new(), language: None }
        }),
        2 => any_email().prop_map(|login| {
            LinkCommand::AskSignIn { login: login.to_string(), others: Vec::new(), language: None }
        }),
        1 => any_user().prop_map(|user| LinkCommand::AskFactorCode { user, language: None }),
        1 => any_user().prop_map(|user| LinkCommand::AskStepUpCode { user, language: None }),
        1 => any_user().prop_map(|user| LinkCommand::DemandPassword { user }),
        3 => (any_user(), any_mail(), any_password()).prop_map(|(user, link, password)| {
            LinkCommand::SetPassword { user, link, password, history: 2 }
        }),
        2 => (any_user(), any_mail()).prop_map(|(user, link)| LinkCommand::SetFirstPasskey { user, link, passkey: first_passkey() }),
        3 => (any_user(), any_email())
            .prop_map(|(user, email)| LinkCommand::AskAddress { user, email, language: None }),
        3 => (any_user(), any_mail()).prop_map(|(user, link)| LinkCommand::ConfirmAddress { user, link }),
        3 => (any_user(), any_mail()).prop_map(|(user, link)| LinkCommand::RefuseCode { user, link }),
        2 => (any_user(), any_mail()).prop_map(|(user, link)| LinkCommand::UndoAddress { user, link }),
        1 => any_user().prop_map(|user| LinkCommand::CreatePasswordLink { user }),
    ]
    .boxed()
}

fn of_strangers() -> BoxedStrategy<LinkCommand> {
    prop_oneof![
        8 => (any_email(), any_role()).prop_map(|(email, role)| {
            LinkCommand::Invite { emails: vec![email], roles: vec![role], language: None }
        }),
        1 => any_email().prop_map(|email| LinkCommand::AskSupport { email, language: None }),
        1 => any_mail().prop_map(|link| LinkCommand::ConfirmSupport { link }),
        1 => Just(LinkCommand::RemoveSupport),
        1 => any_mail().prop_map(|invitation| LinkCommand::Uninvite { invitation }),
        2 => any_email().prop_map(|email| LinkCommand::AskRegistration { email, language: None }),
        4 => (any_mail(), new_user(), any::<bool>()).prop_map(accept),
    ]
    .boxed()
}

pub(super) fn accept((invitation, user, has_passkey): (ItemId, NewUser, bool)) -> LinkCommand {
    if has_passkey {
        LinkCommand::AcceptWithPasskey { invitation, user: user.without_password(), passkey: first_passkey() }
    } else {
        LinkCommand::AcceptInvitation { invitation, user }
    }
}

pub(super) fn first_passkey() -> Box<FirstPasskey> {
    let (factor, label) = (FactorId::new(uuid::Uuid::from_u128(77)), Label::parse("Phone").unwrap());
    Box::new(FirstPasskey { factor, label, passkey: Passkey { is_security_key: false, ..passkey(77) } })
}

/// A placeholder for one of the newest suitable mails.
pub(super) fn any_mail() -> impl Strategy<Value = ItemId> {
    (0..4_u16).prop_map(|number| ItemId { revision: 0, number })
}

/// Replaces the placeholders by existing mails.
pub(super) fn fill_in(rows: &MemoryRows, account: AccountId, action: &mut Action) {
    let mails = outbox::list(rows, account, None, usize::MAX).unwrap();
    if let Action::Mail(MailCommand::RecordResults(outcomes)) = action {
        for (mail, _) in outcomes {
            pick(&mails, mail, None);
        }
    } else if let Action::Mail(MailCommand::Retry { mail }) = action {
        pick(&mails, mail, None);
    } else if let Action::Link(
        LinkCommand::Uninvite { invitation }
        | LinkCommand::AcceptInvitation { invitation, .. }
        | LinkCommand::AcceptWithPasskey { invitation, .. },
    ) = action
    {
        pick(&mails, invitation, Some(Purpose::Invitation));
    } else if let Action::Link(LinkCommand::ConfirmSupport { link }) = action {
        pick(&mails, link, Some(Purpose::Support));
    } else if let Action::OpenSession(NewSession { proof: Proof::MailCode { user, link, .. }, .. }) = action
        && let Some(owner) = pick(&mails, link, Some(Purpose::SignIn)).and_then(|mail| mail.user)
    {
        *user = owner;
    } else if let Action::Link(LinkCommand::VerifyAddress { user, email }) = action {
        let found = crate::user::find(rows, account, *user).unwrap();
        *email = found.and_then(|row| row.value.email).unwrap_or_else(|| email.clone());
    } else if let Action::Link(command) = action
        && let Some((user, link, purpose)) = link_of(command)
        && let Some(owner) = pick(&mails, link, Some(purpose)).and_then(|mail| mail.user)
    {
        *user = owner;
    }
}

fn link_of(command: &mut LinkCommand) -> Option<(&mut UserId, &mut ItemId, Purpose)> {
    if let LinkCommand::SetPassword { user, link, .. } | LinkCommand::SetFirstPasskey { user, link, .. } =
        command
    {
        Some((user, link, Purpose::NewPassword))
    } else if let LinkCommand::ConfirmAddress { user, link } | LinkCommand::RefuseCode { user, link } =
        command
    {
        Some((user, link, Purpose::Address))
    } else if let LinkCommand::UndoAddress { user, link } = command {
        Some((user, link, Purpose::Undo))
    } else {
        None
    }
}

fn pick<'m>(mails: &'m [Mail], id: &mut ItemId, purpose: Option<Purpose>) -> Option<&'m Mail> {
    let fits = |mail: &&Mail| purpose.is_none() || mail.content.purpose() == purpose;
    let found = mails.iter().filter(fits).take(usize::from(id.number) + 1).last()?;
    *id = found.id;
    Some(found)
}

/// Every mail must have an entry among the due mails and one among those of its recipient. Every invitation must have a
/// mail.
pub(super) fn check(world: &World) {
    let mut due = BTreeSet::new();
    for account in (0..ACCOUNTS).map(account) {
        let mails = outbox::list(&world.rows, account, None, usize::MAX).unwrap();
        let ids: BTreeSet<ItemId> = mails.iter().map(|mail| mail.id).collect();
        due.extend(mails.iter().map(|mail| {
            let at = mail.due_at().0.to_be_bytes();
            [&[mail.rank()][..], &at, account.as_bytes(), &mail.id.to_bytes()].concat()
        }));
        let links = tables::MAIL_LINK.scan(&world.rows, account, &[], None, usize::MAX).unwrap();
        let named: BTreeSet<ItemId> =
            links.iter().map(|(key, _)| ItemId::from_bytes(&key[17..]).unwrap()).collect();
        assert!(named == ids && links.len() == ids.len(), "MAIL_LINK");
        let invitations = tables::INVITATION.scan(&world.rows, account, &[], None, usize::MAX).unwrap();
        assert!(invitations.iter().all(|(_, row)| ids.contains(&row.value.id)), "INVITATION");
        let authors = tables::LINK_AUTHOR.scan(&world.rows, account, &[], None, usize::MAX).unwrap();
        assert!(
            authors.iter().all(|(key, _)| ids.contains(&ItemId::from_bytes(key).unwrap())),
            "LINK_AUTHOR"
        );
    }
    let found = tables::MAIL_DUE.scan(&world.rows, &[]).unwrap();
    assert_eq!(found.into_iter().map(|(key, _)| key).collect::<BTreeSet<_>>(), due, "MAIL_DUE");
}

fn step() -> impl Strategy<Value = Step> {
    let wait = prop_oneof![12 => Just(0_u64), 2 => Just(1_000_000), 1 => Just(100_000_000)];
    let action = prop_oneof![4 => action(), 1 => user_action().boxed()];
    let by = prop_oneof![Just(By::System), Just(By::Anonymous)];
    (wait, by, action).prop_map(|(wait_ms, by, action)| Step {
        account: 0,
        by,
        wait_ms,
        action,
        expect: None,
    })
}

fn uses_link(action: &Action) -> bool {
    matches!(
        action,
        Action::Link(
            LinkCommand::SetPassword { .. }
                | LinkCommand::ConfirmAddress { .. }
                | LinkCommand::UndoAddress { .. }
                | LinkCommand::AcceptInvitation { .. }
                | LinkCommand::AcceptWithPasskey { .. }
                | LinkCommand::SetFirstPasskey { .. }
                | LinkCommand::ConfirmSupport { .. }
        )
    )
}

#[test]
fn when_too_many_register_users_are_told_the_same_as_others() {
    let (mut world, account) = (World::new(), account(0));
    let email = |text: &str| Email::parse(text).unwrap();
    for number in 1..=1_000 {
        let id = ItemId { revision: 1_000_000, number };
        let invitation = Invitation {
            id,
            email: email("ann@x"),
            roles: Vec::new(),
            by: None,
            language: None,
            created_at: world.at,
            expires_at: world.at,
        };
        tables::INVITATION.put(&mut world.rows, account, &id.to_bytes(), &invitation).unwrap();
    }
    for address in ["root0@x", "nobody@x"] {
        let action = Action::Link(LinkCommand::AskRegistration { email: email(address), language: None });
        let (by, origin) = (Actor::Anonymous, Origin::default());
        let command = Command { account, by, origin, expect: Vec::new(), action };
        let refused = world.rows.apply(world.at, &command);
        assert!(matches!(refused, Err(Rejection::LimitReached { .. })), "{address}: {refused:?}");
    }
}

#[test]
fn a_link_adds_only_a_first_passkey_and_the_user_keeps_a_way_in() {
    let (mut world, account, ann) = (World::new(), account(0), user(20));
    let new =
        super::world::new_user(20, "ann", Email::parse("ann@first").ok(), Vec::new()).without_password();
    world.must(account, &Actor::System, Action::User(UserCommand::CreatePasswordless(new)));
    let run = |world: &mut World, by: &Actor, action| {
        let command =
            Command { account, by: by.clone(), origin: Origin::default(), expect: Vec::new(), action };
        world.rows.apply(world.at, &command)
    };

    for expected in [Ok(Reply::Done), Err(Rejection::LinkExpired)] {
        world.must(account, &Actor::System, Action::User(UserCommand::SendFirstPassword { user: ann }));
        let (link, _) =
            link::newest(&world.rows, account, ann, Purpose::NewPassword, world.at).unwrap().unwrap();
        let action = Action::Link(LinkCommand::SetFirstPasskey { user: ann, link, passkey: first_passkey() });

        assert_eq!(run(&mut world, &Actor::Anonymous, action), expected);
        assert_eq!(
            link::newest(&world.rows, account, ann, Purpose::NewPassword, world.at).unwrap().is_none(),
            expected.is_ok()
        );
    }

    // The link that she asks for later opens an account in use, so it is not valid for a week.
    world.at = world.at.plus(Lifetime::from_secs(3_600));
    let ask = LinkCommand::AskNewPassword { login: "ann".to_owned(), others: Vec::new(), language: None };
    world.must(account, &Actor::Anonymous, Action::Link(ask));
    let newest = |at| link::newest(&world.rows, account, ann, Purpose::NewPassword, at).unwrap();
    let (asked, _) = newest(world.at).unwrap();
    assert!(newest(world.at.plus(Purpose::NewPassword.lifetime())).is_none_or(|(link, _)| link != asked));

    let (factor, id) = (first_passkey().factor, session(20));
    let proof = Proof::Passkey {
        user: ann,
        used: UsedPasskey { factor, counter: 0, is_backed_up: false, is_verified: true },
    };
    let lifetime = Lifetime::from_secs(900);
    let opening =
        NewSession { id, proof, refresh: NewRefresh::None, lifetime, grant: Grant::native(lifetime) };
    world.must(account, &Actor::Anonymous, Action::OpenSession(opening));
    world.must(account, &Actor::System, Action::RemoveLogin { user: ann, login: Login::Email });

    let own = Actor::SignedIn { principal: Principal::User(ann), session: id };
    let removal = Action::Factor(FactorCommand::Remove { user: ann, factor });
    assert_eq!(run(&mut world, &own, removal), Err(Rejection::LastCredential));
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_link_works_once(steps in prop::collection::vec(step(), 1..100)) {
        let mut world = World::new();
        for step in &steps {
            let taken = world.take(step);
            if taken.result.is_ok() && uses_link(&taken.command.action) {
                let again = world.rows.clone().apply(taken.at, &taken.command);
                prop_assert_eq!(again, Err(Rejection::LinkExpired), "{:?}", taken.command);
            }
            check(&world);
        }
    }
}
