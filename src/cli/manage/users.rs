//! `conclave user`.

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::access::{self, AdministratorsArgs, Filter, UserAccessArgs};
use super::connection::{Confirmation, Connection, Limit, get, items};
use super::end_dates::{ExpiresArg, local_time, with_expiry, with_local_times};
use super::factors::{self, RemoveFactorArgs};
use super::fields::{Body, SetArgs};
use super::offboarding::{self, ConfirmArgs, OffboardArgs, OffboardingArgs};
use super::print::{self, Columns, plain, text};
use super::sign_in_failures::{self, FailuresArgs};
use super::user_deletion;
use crate::terminal::note;
use crate::{Failure, secret_input};

#[derive(Debug, Subcommand)]
pub(crate) enum UserCommand {
    /// List users.
    #[command(alias = "ls")]
    List(ListArgs),
    /// Show a user, with roles and groups.
    #[command(alias = "view")]
    Show(UserArg),
    /// Show a user's applications, groups and roles, with why the user has them and who granted them.
    #[command(after_help = access::HELP)]
    Access(UserAccessArgs),
    /// List the users with administrative rights, with their MFA and where the rights come from.
    #[command(alias = "admins", after_help = access::HELP)]
    Administrators(AdministratorsArgs),
    /// Create a user. By default, a password is generated and printed.
    #[command(after_help = CREATE_EXAMPLES)]
    Create(CreateArgs),
    /// Change a user. An empty value clears a field, but only `never` removes the end date.
    #[command(alias = "edit")]
    Update {
        #[command(flatten)]
        user: UserArg,
        /// New username.
        #[arg(long, alias = "username")]
        name: Option<String>,
        #[command(flatten)]
        profile: Profile,
    },
    /// Delete a user permanently, or with `--restorable` after 7 days.
    ///
    /// The audit log then loses the name, unless the account has the setting `keep_deleted_logins`.
    Delete {
        #[command(flatten)]
        user: ConfirmedUser,
        /// Disable the user now, and delete them after 7 days, as the console does. Until then, `restore` undoes it.
        #[arg(long)]
        restorable: bool,
    },
    /// Restore a user who was deleted in the console or with `--restorable`.
    Restore(UserArg),
    /// Invite people by email. They choose a passkey or a password.
    Invite {
        /// Email addresses.
        #[arg(required = true, value_name = "EMAIL")]
        emails: Vec<String>,
        /// Username of the new user; only with a single address.
        #[arg(long, alias = "username")]
        name: Option<String>,
        /// ID of the application that the email names, and to which the new user continues.
        #[arg(long, value_name = "ID")]
        application: Option<String>,
        #[command(flatten)]
        access: Access,
        #[command(flatten)]
        end: ExpiresArg,
        #[command(flatten)]
        set: SetArgs,
    },
    /// Disable a user. Conclave rejects their sessions and tokens at once; applications may keep their own.
    ///
    /// `conclave user offboarding` shows where access has ended.
    Disable(UserArg),
    /// Disable a user, and show what is left to do in each application. If anything is, the exit code is 3.
    #[command(after_help = offboarding::EXAMPLES)]
    Offboard(OffboardArgs),
    /// Show whether a user's access has ended in each application. Without a user, list the incomplete offboardings.
    #[command(alias = "offboardings", after_help = offboarding::EXAMPLES)]
    Offboarding(OffboardingArgs),
    /// Record that you have ended a user's access to an application by hand.
    ConfirmOffboarding(ConfirmArgs),
    /// Enable a disabled user.
    Enable(UserArg),
    /// Unlock a user who is locked out after too many wrong passwords or codes.
    Unlock(UserArg),
    /// List the MFA factors of a user.
    Factors(UserArg),
    /// Remove one MFA factor of a user, such as a lost phone, and sign the user out everywhere.
    RemoveFactor(RemoveFactorArgs),
    /// Remove all MFA factors of a user.
    ResetMfa(ConfirmedUser),
    /// Recover a user after a takeover: revoke all credentials. By default, the owner gets a password reset link.
    #[command(after_help = RECOVER_EXAMPLES)]
    Recover(RecoverArgs),
    /// Show why a user's recent sign-ins have failed, and what keeps the user out now.
    SignInFailures(FailuresArgs),
}

#[derive(Debug, Args)]
pub(crate) struct UserArg {
    /// Username, email address or ID.
    user: String,
}

#[derive(Debug, Args)]
pub(crate) struct ConfirmedUser {
    /// Username, email address or ID.
    pub(super) user: String,
    #[command(flatten)]
    confirmation: Confirmation,
}

// The API ignores an empty filter, and a script with an unset variable must not get all users.
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Only users to whom this role is assigned directly.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    role: Option<String>,
    /// Only direct members of this group.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    group: Option<String>,
    /// With --role or --group, also list users who have it through a group.
    #[arg(long)]
    effective: bool,
    #[command(flatten)]
    filter: Filter,
    /// Only users who have registered and wait for approval. `enable` approves them.
    #[arg(long, conflicts_with = "status")]
    waiting: bool,
    /// Also print each user's attributes.
    #[arg(long)]
    with_attributes: bool,
    #[command(flatten)]
    limit: Limit,
}

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// Username, or the email address of a user without one.
    #[arg(required_unless_present = "email")]
    name: Option<String>,
    /// Read the password from standard input.
    #[arg(long, group = "password")]
    password_stdin: bool,
    /// Email the user a link to choose a password.
    #[arg(long, group = "password")]
    invite: bool,
    /// Set no password, for a user who signs in through an identity provider or by email.
    #[arg(long, group = "password")]
    passwordless: bool,
    #[command(flatten)]
    access: Access,
    #[command(flatten)]
    profile: Profile,
}

#[derive(Debug, Args)]
pub(crate) struct RecoverArgs {
    #[command(flatten)]
    user: ConfirmedUser,
    /// Email address of the owner. Required if the user entered the current one.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    email: Option<String>,
    /// Read a new password from standard input.
    #[arg(long, group = "password")]
    password_stdin: bool,
    /// Generate a new password, and print it.
    #[arg(long, group = "password")]
    generate_password: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Profile {
    /// Email address.
    #[arg(long)]
    email: Option<String>,
    /// First name.
    #[arg(long, value_name = "NAME")]
    first_name: Option<String>,
    /// Last name.
    #[arg(long, value_name = "NAME")]
    last_name: Option<String>,
    #[command(flatten)]
    end: ExpiresArg,
    #[command(flatten)]
    set: SetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct Access {
    /// Role to assign. Can be repeated.
    #[arg(long = "role", value_name = "ROLE", value_delimiter = ',')]
    roles: Vec<String>,
    /// Group to join. Can be repeated.
    #[arg(long = "group", value_name = "GROUP", value_parser = NonEmptyStringValueParser::new())]
    groups: Vec<String>,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave user list --group Platform --effective
  conclave user access maya
  conclave user administrators --without-mfa
  conclave user invite maya@example.com --role engineer
  conclave user update maya --expires 2027-03-31
  conclave user offboard maya
  conclave user list --json | jq -r '.[].email'";

const CREATE_EXAMPLES: &str = "Examples:
  conclave user create maya --email maya@example.com --group Platform --invite
  conclave user create ida@agency.example --invite --expires 90d
  conclave user create tomas --set attributes.department=Finance --password-stdin < password.txt";

const RECOVER_EXAMPLES: &str = "Examples:
  conclave user recover maya --email maya@example.com
  conclave user recover tomas --generate-password --yes";

const ALL_COLUMNS: Columns = &[
    ("USER", name),
    ("EMAIL", |user| text(user, "email")),
    ("STATUS", |user| text(user, "status")),
    ("MFA", |user| if text(user, "has_second_factor") == "true" { "yes" } else { "no" }.to_owned()),
    ("NAME", |user| format!("{} {}", text(user, "first_name"), text(user, "last_name")).trim().to_owned()),
    ("EXPIRES", |user| local_time(user, "expires_at")),
    ("ATTRIBUTES", |user| text(user, "attributes")),
];
const COLUMNS: Columns = ALL_COLUMNS.split_at(ALL_COLUMNS.len() - 1).0;

pub(super) async fn run(api: &mut Connection, command: UserCommand) -> Result<(), Failure> {
    match command {
        UserCommand::List(args) => list(api, args).await,
        UserCommand::Show(UserArg { user }) => show(api, &user).await,
        UserCommand::Access(args) => access::show_user_access(api, args).await,
        UserCommand::Administrators(args) => access::list_administrators(api, args).await,
        UserCommand::Create(args) => create(api, args).await,
        UserCommand::Update { user: UserArg { user }, name, profile } => {
            api.peek("user", &user).await?;
            let end = profile.end;
            let body = profile.finish(Body::default().text("name", name))?;
            let updated = end.send(api, Request::new(Method::PATCH, &["users", &user]).json(body)).await?;
            let stays_disabled = end.expires.is_some() && text(&updated, "status") == "disabled";
            let hint = if stays_disabled { ". The user stays disabled until you enable them" } else { "" };
            api.report(&updated, &format!("Updated the user {user}{}{hint}", end.remark()))
        }
        UserCommand::Delete { user, restorable: false } => {
            user_deletion::delete_permanently(api, &user).await
        }
        UserCommand::Delete { user, restorable: true } => user_deletion::schedule(api, &user.user).await,
        UserCommand::Restore(UserArg { user }) => user_deletion::restore(api, &user).await,
        UserCommand::Invite { emails, name, application, access, end, set } => {
            let body =
                access.body().list("emails", &emails).with("name", name).with("application", application);
            invite(api, body.with("user_expires_at", end.expires).finish(&set)?, end).await
        }
        UserCommand::Disable(UserArg { user }) => offboarding::disable(api, &user).await,
        UserCommand::Offboard(args) => offboarding::offboard(api, args).await,
        UserCommand::Offboarding(args) => offboarding::show(api, args).await,
        UserCommand::ConfirmOffboarding(args) => offboarding::confirm(api, args).await,
        UserCommand::Enable(UserArg { user }) => {
            api.peek("user", &user).await?;
            let request = Request::new(Method::POST, &["users", &user, "enable"]);
            api.change(request, &format!("Enabled the user {user}")).await
        }
        UserCommand::Unlock(UserArg { user }) => {
            api.peek("user", &user).await?;
            let request = Request::new(Method::DELETE, &["users", &user, "lockout"]);
            api.change(request, &format!("Unlocked the user {user}")).await
        }
        UserCommand::Factors(UserArg { user }) => factors::list(api, &user).await,
        UserCommand::RemoveFactor(args) => factors::remove(api, args).await,
        UserCommand::ResetMfa(args) => {
            let id = args
                .confirmed_id(api, "Remove all MFA factors of", "Remove all MFA factors of the root user")
                .await?;
            let request = Request::new(Method::POST, &["users", &id, "factors", "reset"]);
            api.change(request, &format!("Removed the MFA factors of {}", args.user)).await
        }
        UserCommand::Recover(args) => recover(api, args).await,
        UserCommand::SignInFailures(args) => sign_in_failures::run(api, args).await,
    }
}

/// What other commands accept for this user.
pub(super) fn name(user: &Value) -> String {
    ["name", "email", "id"]
        .into_iter()
        .map(|field| text(user, field))
        .find(|text| !text.is_empty())
        .unwrap_or_default()
}

impl ConfirmedUser {
    /// The name could pass to another user while the question waits; the ID cannot.
    pub(super) async fn confirmed_id(
        &self,
        api: &mut Connection,
        action: &str,
        for_root: &str,
    ) -> Result<String, Failure> {
        let user = api.peek("user", &self.user).await?.unwrap_or_else(|| json!({"id": self.user}));
        let action = if text(&user, "is_root") == "true" { for_root } else { action };
        api.confirm(self.confirmation, &format!("{action} {}", name(&user))).await?;
        Ok(text(&user, "id"))
    }
}

impl Profile {
    fn finish(self, body: Body) -> Result<Value, Failure> {
        let body = body.text("email", self.email).text("first_name", self.first_name);
        Ok(body.text("last_name", self.last_name).with("expires_at", self.end.expires).finish(&self.set)?)
    }
}

impl Access {
    fn body(&self) -> Body {
        Body::default().list("roles", &self.roles).list("groups", &self.groups)
    }
}

async fn list(api: &mut Connection, args: ListArgs) -> Result<(), Failure> {
    let ListArgs { role, group, effective, filter, waiting, with_attributes, limit } = args;
    if let Some(role) = &role {
        api.peek("role", role).await?;
    }

    let request = filter
        .apply_to_users(get(&["users"]))
        .query("role", role.as_ref())
        .query("group", group.as_ref())
        .query("effective", effective.then_some(true))
        .query("with_attributes", with_attributes.then_some(true))
        .query("status", waiting.then_some("waiting"));
    api.list(request, limit, if with_attributes { ALL_COLUMNS } else { COLUMNS }).await?;

    if effective || api.prints_json {
        return Ok(());
    }
    for (collection, name) in [("roles", role), ("groups", group)] {
        if let Some(name) = name
            && access::has_inherited_members(api, collection, &name).await?
        {
            note(
                "Only direct members are listed. Add --effective to include those who are members through a group.",
            );
            break;
        }
    }
    Ok(())
}

async fn show(api: &mut Connection, user: &str) -> Result<(), Failure> {
    let user = api.find(get(&["users", user])).await?.ok_or_else(|| api.unknown("user", user))?;
    if api.prints_json {
        return print::json(&user);
    }
    let all = |list| get(&["users", &text(&user, "id"), list]).query("transitive", Some(true));
    let roles = api.names(all("roles"), plain).await?;
    let groups = api.names(all("groups"), |group| with_expiry(text(group, "name"), group)).await?;
    print::details(&with_local_times(&user, &["expires_at"]), &[("roles", roles), ("groups", groups)])
}

async fn create(api: &mut Connection, args: CreateArgs) -> Result<(), Failure> {
    let chosen = args.password_stdin.then(|| secret_input::from_stdin("password")).transpose()?;
    let generated = (chosen.is_none() && !args.invite && !args.passwordless)
        .then(secret_input::generate_password)
        .transpose()?;
    let password = chosen.as_ref().or(generated.as_ref()).map(|password| password.expose().as_str());
    let is_email = args.profile.email.is_none() && args.name.as_ref().is_some_and(|name| name.contains('@'));
    let body = args
        .access
        .body()
        .with(if is_email { "email" } else { "name" }, args.name)
        .with("password", password)
        .with("passwordless", password.is_none().then_some(true))
        .with("invite", args.invite.then_some(true));
    let end = args.profile.end;
    let mut user =
        end.send(api, Request::new(Method::POST, &["users"]).json(args.profile.finish(body)?)).await?;
    let mut message = format!("Created the user {}{}", name(&user), end.remark());
    if let (Some(password), Some(fields)) = (generated, user.as_object_mut()) {
        fields.insert("password".to_owned(), password.expose().as_str().into());
        message = format!("{message} with the password {}", password.expose());
    }
    api.report(&user, &message)
}

async fn recover(api: &mut Connection, args: RecoverArgs) -> Result<(), Failure> {
    let question = "Revoke all credentials of";
    let id = args.user.confirmed_id(api, question, "Revoke all credentials of the root user").await?;
    let chosen = args.password_stdin.then(|| secret_input::from_stdin("password")).transpose()?;
    let generated = args.generate_password.then(secret_input::generate_password).transpose()?;
    let password = chosen.as_ref().or(generated.as_ref()).map(|password| password.expose().as_str());

    let body = json!({"email": args.email, "password": password});
    let mut result = api.send(Request::new(Method::POST, &["users", &id, "recover"]).json(body)).await?;

    let mut lines = vec![format!("Revoked all credentials of {}", args.user.user)];
    if let (Some(password), Some(fields)) = (generated, result.as_object_mut()) {
        fields.insert("password".to_owned(), password.expose().as_str().into());
        lines.push(format!("The new password is {}", password.expose()));
    }
    if api.prints_json {
        return print::json(&result);
    }

    if text(&result, "password_state") == "link_sent" {
        let user = api.send(Request::new(Method::GET, &["users", &id])).await;
        // The recovery has succeeded, even if the caller may not read users.
        let recipient = user.map_or_else(|_| "the owner".to_owned(), |user| text(&user, "email"));
        lines.push(format!("A password reset link is on its way to {recipient}"));
    }
    for step in result.get("next_steps").and_then(Value::as_array).into_iter().flatten() {
        lines.push(format!("Next: {}", text(step, "message")));
        if text(step, "code") == "create_password_link" {
            lines.push(format!("  conclave api POST users/{id}/password-link"));
        }
    }
    lines.iter().try_for_each(|line| print::line(line))
}

async fn invite(api: &mut Connection, body: Value, end: ExpiresArg) -> Result<(), Failure> {
    let sent = end.send(api, Request::new(Method::POST, &["invitations"]).json(body)).await?;
    if api.prints_json {
        print::json(&sent)?;
    } else {
        for invitation in items(&sent) {
            let link = invitation.get("link").and_then(Value::as_str);
            let link = link.map(|link| format!(". Send them this link: {link}"));
            let date = local_time(invitation, "user_expires_at");
            let remark = if date.is_empty() { date } else { format!(" (expires {date})") };
            print::line(&format!(
                "Invited {}{remark}{}",
                text(invitation, "email"),
                link.unwrap_or_default()
            ))?;
        }
    }
    let skipped = sent.get("skipped").and_then(Value::as_array).into_iter().flatten();
    let skipped: Vec<_> =
        skipped.map(|one| format!("{} ({})", text(one, "email"), text(one, "reason"))).collect();
    if skipped.is_empty() { Ok(()) } else { Err(format!("not invited: {}", skipped.join(", ")).into()) }
}
