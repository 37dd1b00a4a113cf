//! The step between the upload of a table and its dry run: the field of each column, and the first users as they would arrive.

use askama::Template;
use conclave_import::{self as file, ColumnPreview, Doubt, File, Item, Preview, User};
use tokio::task::spawn_blocking;
use warp::http::StatusCode;

use super::choices::Choices;
use crate::api::Answer;
use crate::api::native::imports::{ImportQuery, Upload};
use crate::domain::{Email, UserName, compatibility};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;

#[derive(Template)]
#[template(path = "import_columns.html", config = "pages/askama.toml")]
struct ColumnsPage {
    frame: Frame,
    file_name: String,
    /// The other options of the import.
    options: Vec<(&'static str, String)>,
    /// The URL of the first form, with those options.
    again: String,
    has_pepper: bool,
    has_login: bool,
    columns: Vec<ColumnPreview>,
    arrivals: Vec<Arrival>,
}

/// One row of the table, as it would be imported.
struct Arrival {
    login: String,
    name: String,
    email: String,
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
    needs_mfa: bool,
    has_password: bool,
    /// What is left out, and why.
    remarks: Vec<String>,
}

/// `None` if the upload has no table, or has a problem that starting the import will name.
pub(super) async fn find_table(
    page: &Page<'_>,
    query: &ImportQuery,
    upload: &Upload,
) -> Result<Option<Preview>, Problem> {
    let Ok(mut options) = query.options(upload, page.now().0 / 1000) else { return Ok(None) };
    options.has_earlier_defaults = compatibility::has_earlier_defaults(page.view)?;
    let files = upload.files.clone();

    let preview = move || {
        let files: Vec<_> = files.iter().map(|(name, bytes)| File { name, bytes }).collect();
        file::preview(&files, &options)
    };
    spawn_blocking(preview).await.map_err(|_| Problem::internal())
}

pub(super) fn show(page: &Page<'_>, status: StatusCode, upload: &Upload, preview: Preview) -> Answer {
    let choices = Choices::of_upload(upload).without("columns");

    page.render(
        status,
        &ColumnsPage {
            frame: Frame::new(page, Section::Imports, "Map columns")?,
            file_name: preview.file_name,
            again: choices.after(&page.call.path()),
            options: choices.into_pairs(),
            has_pepper: upload.field("pepper").is_some(),
            has_login: preview.has_login,
            columns: preview.columns,
            arrivals: list_arrivals(preview.items),
        },
    )
}

/// The warnings about a user come before the user.
fn list_arrivals(items: Vec<Item>) -> Vec<Arrival> {
    let (mut arrivals, mut remarks) = (Vec::new(), Vec::new());

    for item in items {
        if let Item::User(user) = &item {
            arrivals.push(Arrival::of_user(user, std::mem::take(&mut remarks)));
        } else if let Item::Problem(problem) = item {
            // The further sentences advise users of the CLI.
            remarks.extend(problem.detail.split_inclusive(". ").next().map(str::to_owned));
            if problem.is_skipped {
                arrivals.push(Arrival::skipped(problem.login, std::mem::take(&mut remarks)));
            }
        }
    }
    arrivals
}

impl Arrival {
    fn of_user(user: &User, mut remarks: Vec<String>) -> Self {
        let is_allowed = |name: &&str| UserName::parse(name).is_ok_and(|name| name.check_new().is_ok());
        let name = user.name.as_deref().filter(is_allowed);
        let email = user.email.as_deref().filter(|email| Email::parse(email).is_ok());
        if user.email.is_some() && email.is_none() {
            remarks.push("The email address is invalid.".to_owned());
        }

        let Some(login) = name.or(email) else {
            let given = user.email.clone().or_else(|| user.name.clone()).unwrap_or_default();
            return Self::skipped(given, vec!["The row has no valid username or email address.".to_owned()]);
        };
        remarks.extend(user.end_dates.user.map(|end| format!("End date: {}.", file::export::time(end))));
        let names: Vec<_> =
            [&user.first_name, &user.last_name].into_iter().flatten().map(String::as_str).collect();
        let (tone, status) = if user.is_disabled { ("off", "Disabled") } else { ("", "Active") };

        Self {
            login: login.to_owned(),
            name: names.join(" "),
            email: email.unwrap_or_default().to_owned(),
            tone,
            status,
            needs_mfa: user.loses_factor,
            has_password: user.password.is_some(),
            remarks,
        }
    }

    fn skipped(login: String, remarks: Vec<String>) -> Self {
        Self {
            login,
            name: String::new(),
            email: String::new(),
            tone: "bad",
            status: "Skipped",
            needs_mfa: false,
            has_password: false,
            remarks,
        }
    }

    fn is_skipped(&self) -> bool {
        self.tone == "bad"
    }
}

impl ColumnsPage {
    fn describe_doubt(column: &ColumnPreview) -> Option<&'static str> {
        column.doubt.map(|doubt| match doubt {
            Doubt::Address => "May hold the email addresses",
            Doubt::State => "May say who is disabled",
            Doubt::EndDate => "May hold end dates",
            Doubt::Factor => "May say who has MFA",
        })
    }
}
