//! The parsers that `fields.rs` names: for the lifetimes, scopes and URIs of a client.

use super::declare::Member;
use crate::domain::openid::own_page;
use crate::domain::openid::prefix;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::theme::ThemeName;
use crate::domain::{Email, Label, Lifetime, Permission, Rejection, ServiceId};
use crate::http::problem::Problem;
use crate::native::client_options::{each, label};
use crate::permissions::must_exist;

#[expect(clippy::unnecessary_wraps, reason = "the signature of a parser")]
pub(super) const fn unchanged<T: Copy>(value: &T, _: &Member<'_>) -> Result<T, Problem> {
    Ok(*value)
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "the signature of a parser")]
pub(super) fn lifetime(&seconds: &u64, member: &Member<'_>) -> Result<Lifetime, Problem> {
    let range = member.range();
    if range.contains(&seconds) {
        return Ok(Lifetime::from_secs(seconds));
    }
    let rule = format!("a token lifetime must be {} to {} seconds", range.start(), range.end());
    Err(Rejection::invalid(member.name, &rule).into())
}

pub(super) fn name(text: &str, member: &Member<'_>) -> Result<Label, Problem> {
    label(text, member.name)
}

pub(super) fn service(text: &str, member: &Member<'_>) -> Result<ServiceId, Problem> {
    member.context.names.service(text)
}

pub(super) fn resource(text: &str, _: &Member<'_>) -> Result<Label, Problem> {
    Ok(Label::parse(text)?)
}

pub(super) fn resources(texts: &[String], member: &Member<'_>) -> Result<Vec<Label>, Problem> {
    texts.iter().map(|text| resource(text, member)).collect()
}

pub(super) fn scopes(texts: &[String], member: &Member<'_>) -> Result<Vec<Permission>, Problem> {
    permissions(texts, member.name)
}

pub(super) fn uris(texts: &[String], member: &Member<'_>) -> Result<Vec<RedirectUri>, Problem> {
    texts.iter().map(|text| Ok(uri(text, member.name, member.context.allows_http)?)).collect()
}

pub(super) fn prefixes(texts: &[String], member: &Member<'_>) -> Result<Vec<RedirectUri>, Problem> {
    each(texts, member.name, |text| Ok(prefix::parse(text, member.name)?))
}

pub(super) fn backchannel(text: &str, member: &Member<'_>) -> Result<RedirectUri, Problem> {
    let is_plain = text.starts_with("http://");
    if is_plain && !member.context.allows_http {
        let rule = "a URL that the nodes call must begin with https://, unless a confidential client has `allow_http`";
        return Err(Rejection::invalid(member.name, rule).into());
    }
    Ok(if is_plain { uri(text, member.name, true)? } else { https(text, member.name)? })
}

pub(super) fn home_page(text: &str, member: &Member<'_>) -> Result<Label, Problem> {
    Ok(web_page(text, member.name)?)
}

pub(super) fn theme(text: &str, _: &Member<'_>) -> Result<ThemeName, Problem> {
    Ok(ThemeName::parse(text)?)
}

pub(super) fn sign_in_url(text: &str, _: &Member<'_>) -> Result<Label, Problem> {
    Ok(own_page::parse_url(text)?)
}

pub(super) fn contact_url(text: &str, member: &Member<'_>) -> Result<Label, Problem> {
    let target = text.split(['?', '#']).next().unwrap_or_default();
    let is_link = https(target, member.name).is_ok()
        || target.strip_prefix("mailto:").is_some_and(|address| Email::parse(address).is_ok());

    let url = Label::parse(text).ok().filter(|_| is_link && !text.contains(char::is_whitespace));
    let rule = "must be an https:// URL, or mailto: and an email address, with at most 200 characters";
    url.ok_or_else(|| Rejection::invalid(member.name, rule).into())
}

pub(in crate::native) fn permissions(texts: &[String], field: &str) -> Result<Vec<Permission>, Problem> {
    let given = texts.iter().map(|text| Permission::parse(text)).collect::<Result<Vec<_>, _>>()?;
    must_exist(&given, field)?;
    Ok(given)
}

fn uri(text: &str, field: &str, allows_http: bool) -> Result<RedirectUri, Rejection> {
    let parsed = if allows_http { RedirectUri::with_http(text) } else { RedirectUri::of_administrator(text) };
    parsed.map_err(|fault| {
        let Rejection::Invalid { rule, .. } = fault else { return fault };
        let remedy = if RedirectUri::with_http(text).is_ok() {
            ", or `allow_http` for a confidential client"
        } else {
            ""
        };
        Rejection::invalid(field, &format!("{rule}{remedy}"))
    })
}

/// An address that nodes send requests to.
pub(super) fn https(text: &str, field: &str) -> Result<RedirectUri, Rejection> {
    let uri = RedirectUri::parse(text).ok().filter(|_| text.starts_with("https://"));
    uri.ok_or_else(|| Rejection::invalid(field, "a URL that the nodes call must begin with https://"))
}

/// A page that users are linked to: never a script.
pub(in crate::native) fn web_page(text: &str, field: &str) -> Result<Label, Rejection> {
    let is_web = text.starts_with("https://") || text.starts_with("http://");
    let page = Label::parse(text).ok().filter(|_| is_web && !text.contains(char::is_whitespace));
    page.ok_or_else(|| {
        Rejection::invalid(field, "a URL must begin with https:// or http:// and have at most 200 characters")
    })
}
