//! Script verbs for mails, links and invitations. A line that uses a link uses the last one that was sent, whether it
//! was used or not; with `back=1` the one before. `many=100` invites that many people.

use super::directory_verbs::title;
use super::runner::{listed, yes_no};
use super::words::{Labels, Words, moment, sealed};
use crate::lockout::{RefusedSignIn, Why};
use crate::mail::invitation::profile::Profile;
use crate::mail::link::{LinkCommand, Purpose};
use crate::mail::outbox::{self, Content, Mail, MailCommand, Outcome};
use crate::mail::server::{MailServer, OAuthClient, OAuthGrant};
use crate::mail::text::{MailText, TextKind};
use crate::mail::{self, ItemId, invitation};
use crate::openid::{Base, OpenIdCommand};
use crate::session::Proof;
use crate::sign_in::SignInSetting;
use crate::user::{PasswordlessUser, UserCommand};
use crate::{AccountId, Action, Email, Label, PasswordHash, Read, Timestamp, UserId, UserName, user};

/// The action of the line, if it is about mails.
pub(super) fn action(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<Action> {
    let first = words.at(1);
    let command = match words.verb() {
        "mail-server" => MailCommand::SetServer(Some(server(words))),
        "oauth-mail-server" => {
            let (token_url, client_id) = (label("https://login/token"), label("conclave"));
            let oauth = OAuthClient { token_url, client_id, scope: None, grant: OAuthGrant::RefreshToken };
            MailCommand::SetServerWith { server: server(words), oauth: Some(oauth) }
        }
        "rotate-mail-token" => MailCommand::RotateToken { was: sealed(first), now: sealed(words.at(2)) },
        "no-mail-server" => MailCommand::SetServer(None),
        "settle" => {
            let due = outbox::due(rows, at, 1_000).unwrap().into_iter().filter(|due| due.account == account);
            MailCommand::RecordResults(due.map(|due| (due.mail, outcome(first))).collect())
        }
        "retry" => MailCommand::Retry { mail: nth(words, rows, account, |_| true) },
        "test-mail" => MailCommand::Test { language: None },
        "mail-text" => {
            MailCommand::SetText { kind: text_kind(first), language: label("en"), text: text(words) }
        }
        "no-mail-text" => MailCommand::ResetText { kind: text_kind(first), language: label("en") },
        "try-mail-text" => {
            MailCommand::TryText { kind: text_kind(first), language: label("en"), text: text(words) }
        }
        "cluster-address" => {
            let base = Some(Base::new(label(first)));
            return Some(Action::OpenId(OpenIdCommand::SetBase { base }));
        }
        "create-passwordless" => {
            return Some(Action::User(UserCommand::CreatePasswordless(PasswordlessUser {
                id: labels.user(first),
                name: UserName::parse(first).ok(),
                email: words.option("email").map(email),
                first_name: None,
                last_name: None,
                roles: words.roles(),
            })));
        }
        "send-first-password" => {
            return Some(Action::User(UserCommand::SendFirstPassword { user: labels.user(first) }));
        }
        "registration" => {
            let domains = words.option("domains").into_iter().flat_map(|names| names.split(','));
            let domains = SignInSetting::Domains(domains.map(label).collect());
            let needs_approval = SignInSetting::NeedsApproval(words.option("approval").is_some());
            return Some(Action::ChangeSignIn(vec![domains, needs_approval]));
        }
        _ => {
            let command = link_command(words, labels, rows, account).map(Action::Link);
            return command.or_else(|| sign_in_action(words, labels, rows, account));
        }
    };
    Some(Action::Mail(command))
}

fn link_command(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<LinkCommand> {
    let (first, second, language) = (words.at(1), words.at(2), None);
    let user = labels.user(first);
    let link = |purpose: Purpose| {
        let is_meant = |mail: &Mail| mail.user == Some(user) && mail.content.purpose() == Some(purpose);
        nth(words, rows, account, is_meant)
    };
    let invitation = |address: &str| {
        let is_meant =
            |mail: &Mail| mail.to.as_str() == address && mail.content.purpose() == Some(Purpose::Invitation);
        nth(words, rows, account, is_meant)
    };
    Some(match words.verb() {
        "ask-password" => {
            let others = words.option("others").into_iter().flat_map(|names| names.split(','));
            let others = others.map(str::to_owned).collect();
            LinkCommand::AskNewPassword { login: first.to_owned(), others, language }
        }
        "reset-password" => {
            let password = PasswordHash::new(second.to_owned());
            LinkCommand::SetPassword { user, link: link(Purpose::NewPassword), password, history: 3 }
        }
        "ask-step-up-code" => LinkCommand::AskStepUpCode { user, language },
        "demand-password" => LinkCommand::DemandPassword { user },
        "password-link" => LinkCommand::CreatePasswordLink { user },
        "ask-address" => LinkCommand::AskAddress { user, email: email(second), language },
        "verify-address" => LinkCommand::VerifyAddress { user, email: email(second) },
        "confirm-address" => LinkCommand::ConfirmAddress { user, link: link(Purpose::Address) },
        "refuse-code" => LinkCommand::RefuseCode { user, link: link(Purpose::Address) },
        "undo-address" => LinkCommand::UndoAddress { user, link: link(Purpose::Undo) },
        "invite" => {
            let numbered = |many: &str| {
                let all = 1..=many.parse::<u32>().unwrap();
                all.map(|n| email(&format!("{n}.{first}"))).collect::<Vec<_>>()
            };
            let emails = words.option("many").map_or_else(|| first.split(',').map(email).collect(), numbered);
            let profile = Profile {
                name: words.option("name").map(|name| UserName::parse(name).unwrap()),
                attributes: words.option("title").map_or_default(title),
            };
            LinkCommand::invite(
                emails,
                words.roles(),
                words.options("group").map(|name| labels.group(name)).collect(),
                language,
                profile,
                words.option("end").map(moment),
            )
        }
        "ask-support" => LinkCommand::AskSupport { email: email(first), language },
        "confirm-support" => {
            let link = nth(words, rows, account, |mail| mail.content == Content::ConfirmSupport);
            LinkCommand::ConfirmSupport { link }
        }
        "no-support" => LinkCommand::RemoveSupport,
        "uninvite" => LinkCommand::Uninvite { invitation: invitation(first) },
        "ask-registration" => LinkCommand::AskRegistration { email: email(first), language },
        "accept" => {
            let user = words.new_user(labels, (words.option("name") != Some("none")).then_some(first));
            LinkCommand::AcceptInvitation { invitation: invitation(second), user }
        }
        _ => return None,
    })
}

/// The last mail to a user with a sign-in code.
pub(super) fn newest_code(words: &Words<'_>, rows: &dyn Read, account: AccountId, user: UserId) -> ItemId {
    let is_meant = |mail: &Mail| mail.user == Some(user) && mail.content.purpose() == Some(Purpose::SignIn);
    nth(words, rows, account, is_meant)
}

/// The action of the line, if it is about sign-in by mail.
fn sign_in_action(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<Action> {
    let first = words.at(1);
    let newest = |user| newest_code(words, rows, account, user);
    Some(match words.verb() {
        "by-mail" => Action::ChangeSignIn(vec![SignInSetting::ByMail(first == "yes")]),
        "users-change-names" => Action::ChangeSignIn(vec![SignInSetting::UsersChangeNames(first == "yes")]),
        "users-change-email" => Action::ChangeSignIn(vec![SignInSetting::UsersChangeEmail(first == "yes")]),
        "passkeys-enable-mfa" => Action::ChangeSignIn(vec![SignInSetting::PasskeysEnableMfa(first == "yes")]),
        "ask-code" => {
            let (login, others, language) = (first.to_owned(), Vec::new(), None);
            Action::Link(LinkCommand::AskSignIn { login, others, language })
        }
        "ask-factor-code" => {
            Action::Link(LinkCommand::AskFactorCode { user: labels.user(first), language: None })
        }
        "open-by-mail" => {
            let user = labels.user(words.at(2));
            let (link, wants_more) = (newest(user), words.option("more").is_some());
            let proof = Proof::MailCode { user, link, wants_more };
            Action::OpenSession(words.new_session(labels, proof))
        }
        "wrong-mail-code" => {
            let user = labels.user(first);
            let why = Why::WrongMailCode(newest(user));
            Action::RefuseSignIn(RefusedSignIn::new(Some(user), first, why))
        }
        _ => return None,
    })
}

/// The reply to a query, if it is about mails.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<String> {
    let first = words.at(1);
    Some(match words.verb() {
        "mails" => {
            let mails = outbox::list(rows, account, None, words.number(1)).unwrap();
            if mails.is_empty() { "none".to_owned() } else { joined(mails.iter().map(described)) }
        }
        "mails-to" => {
            let mails = outbox::list(rows, account, None, usize::MAX).unwrap();
            let to = format!(":{first}");
            let kinds =
                joined(mails.iter().filter_map(|mail| Some(described(mail).strip_suffix(&to)?.to_owned())));
            if kinds.is_empty() { "none".to_owned() } else { kinds }
        }
        "mail-states" => {
            let mails = outbox::list(rows, account, None, words.number(1)).unwrap();
            joined(mails.iter().map(|mail| first_word(&format!("{:?}", mail.state))))
        }
        "support" => {
            mail::support::find(rows, account).unwrap().map_or_else(|| "none".to_owned(), String::from)
        }
        "mail-oauth" => yes_no(mail::server::find_oauth(rows).unwrap().is_some()),
        "due-mails" => outbox::due(rows, at, 1_000).unwrap().len().to_string(),
        "invitations" => {
            let found = invitation::list(rows, account, None, 100, at).unwrap();
            listed(found.iter().map(|invitation| invitation.email.to_string()))
        }
        "expired-invitations" => {
            let found = invitation::expired::list(rows, account, None, 100, at).unwrap();
            listed(found.iter().map(|invitation| invitation.email.to_string()))
        }
        "invitation-profiles" => {
            crate::rows::tables::INVITATION_PROFILE.count(rows, account, &[], 100).to_string()
        }
        "attributes-of" => {
            user::attributes::of(rows, account, labels.user(first)).unwrap().as_str().to_owned()
        }
        "verified" => {
            let user = user::find(rows, account, labels.user(first)).unwrap().expect("a user").value;
            yes_no(crate::openid::email::is_verified(rows, account, &user).unwrap())
        }
        "email" => {
            let user = user::find(rows, account, labels.user(first)).unwrap().expect("a user").value;
            user.email.map_or_else(|| "none".to_owned(), String::from)
        }
        "confirmed" => {
            let user = user::find(rows, account, labels.user(first)).unwrap().expect("a user").value;
            yes_no(mail::is_confirmed(rows, account, &user).unwrap())
        }
        _ => return None,
    })
}

/// The server is `smtp://mail:25`, unless the line names another one. Its password is the sealed text `old`.
fn server(words: &Words<'_>) -> MailServer {
    MailServer {
        url: label(words.option("url").unwrap_or("smtp://mail:25")),
        user: None,
        password: Some(sealed("old")),
        from: label("conclave@example.com"),
        reply_to: None,
        rate: words.option("rate").map_or(10, |rate| rate.parse().unwrap()),
    }
}

fn text_kind(name: &str) -> TextKind {
    TextKind::parse(name).unwrap()
}

fn text(words: &Words<'_>) -> MailText {
    MailText { subject: "Hi".to_owned(), text: words.at(2).to_owned() }
}

fn outcome(word: &str) -> Outcome {
    let answer = label("said so");
    match word {
        "sent" => Outcome::Sent { answer },
        "refused" => Outcome::Refused { answer },
        "delayed" => Outcome::Delayed { answer },
        "over" => Outcome::Expired,
        other => panic!("no outcome {other}"),
    }
}

fn nth(words: &Words<'_>, rows: &dyn Read, account: AccountId, is_meant: impl Fn(&Mail) -> bool) -> ItemId {
    let back = words.option("back").map_or(0, |back| back.parse().unwrap());
    let mails = outbox::list(rows, account, None, usize::MAX).unwrap();
    let found = mails.iter().filter(|mail| is_meant(mail)).nth(back);
    found.map_or(ItemId { revision: 0, number: 0 }, |mail| mail.id)
}

/// `NewPassword:alice@x`
fn described(mail: &Mail) -> String {
    let said = if let Content::Notice(notice) = &mail.content {
        format!("{notice:?}")
    } else {
        format!("{:?}", mail.content)
    };
    format!("{}:{}", first_word(&said), mail.to)
}

fn first_word(text: &str) -> String {
    text.split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default().to_owned()
}

fn joined(texts: impl Iterator<Item = String>) -> String {
    texts.collect::<Vec<_>>().join(" ")
}

fn email(text: &str) -> Email {
    Email::parse(text).unwrap()
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}
