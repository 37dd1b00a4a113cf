//! The preview of a template. It is a framed document of its own, because the pages of the console allow no inline styles.

use askama::Template;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, X_FRAME_OPTIONS};
use warp::reply::Response;

use super::texts::{TextId, TextInput};
use crate::api::Answer;
use crate::app::Failure;
use crate::domain::mail::text::MailText;
use crate::frame;
use crate::page::Page;
use crate::settings::rule_of;

#[derive(Template)]
#[template(path = "mail_preview_error.html", config = "pages/askama.toml")]
struct PreviewError {
    error: String,
}

/// The sandbox gives the document its own origin, without scripts and forms.
const POLICY: &str = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'none'; \
    frame-ancestors 'self'; base-uri 'none'";

/// Lets a page of the console frame the preview.
pub(crate) fn allow_frame(mut response: Response) -> Response {
    if let Ok(policy) = HeaderValue::try_from(format!("{}; frame-src 'self'", frame::POLICY)) {
        response.headers_mut().insert(CONTENT_SECURITY_POLICY, policy);
    }
    response
}

pub(super) async fn stored(page: &Page<'_>) -> Answer {
    let id = TextId::read(page)?;
    show(page, &id, id.stored(page.view)?)
}

pub(super) async fn typed(page: &Page<'_>) -> Answer {
    show(page, &TextId::read(page)?, page.form::<TextInput>()?.text())
}

fn show(page: &Page<'_>, id: &TextId, text: MailText) -> Answer {
    match page.app.preview_mail(page.view, page.account, id.kind, id.language.clone(), text) {
        Ok(preview) => Ok(to_document(StatusCode::OK, preview.html)),
        Err(failure) => show_error(rule_of(&failure).ok_or_else(|| page.problem(failure))?),
    }
}

/// What a frame shows in place of a preview.
pub(crate) fn show_error(error: String) -> Answer {
    let html = PreviewError { error }.render().map_err(|_| Failure::Internal("a page cannot be rendered"))?;
    Ok(to_document(StatusCode::UNPROCESSABLE_ENTITY, html))
}

fn to_document(status: StatusCode, html: String) -> Response {
    let mut response = Response::new(html.into());
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    headers.insert(X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN"));
    response
}
