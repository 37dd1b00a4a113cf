//! Serves the sheets, images and fonts of themes.

use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CACHE_CONTROL, HeaderValue};
use warp::reply::Response;

use super::{Sheet, Themed, version_of_files};
use crate::call::{Call, bad_id};
use crate::domain::AccountId;
use crate::domain::openid::theme::{self, FileName, Look, ThemeName};
use crate::http::problem::Problem;
use crate::native::themes::theme_name;
use crate::openid::{CSS, issuer_urls};
use crate::replica::Consistency;
use crate::ui::encoding::Encoding;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct SheetQuery {
    /// The theme of the page. The directory may be that of the account's theme, if the CSS comes from there.
    theme: Option<String>,
    v: Option<String>,
}

pub(in crate::openid) async fn serve(
    api: &Api,
    call: &Call,
    account: &str,
    name: &str,
    version: &str,
    file: &str,
) -> Answer {
    let (view, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let (mut response, is_current) = match Sheet::ALL.into_iter().find(|sheet| sheet.file_name() == file) {
        Some(sheet) => read_sheet(call, (&view, account), &urls.endpoints, sheet)?,
        None => read_file((&view, account), &theme_name(name)?, version, file)?,
    };

    // A page from before a change, or from another release, gets the present file. No cache may store it under that URL.
    let kept = if is_current { "public, max-age=31536000, immutable" } else { "no-store" };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(kept));
    // Browsers require this of a font if the page was opened at the address of one node.
    response.headers_mut().insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    Ok(response)
}

/// Also returns whether the URL is that of this content.
fn read_sheet(
    call: &Call,
    (rows, account): (&View, AccountId),
    endpoints: &str,
    sheet: Sheet,
) -> Result<(Response, bool), Problem> {
    let SheetQuery { theme, v } = call.query()?;
    let look =
        Look::find_named(rows, account, &theme_name(&theme.unwrap_or_default())?)?.ok_or_else(bad_id)?;
    let with_css = look.find_with_css().filter(|_| sheet == Sheet::WithCss);
    let css = with_css.map(|own| theme::read_css(rows, account, &own.name)).transpose()?.unwrap_or_default();

    let themed = Themed { rows, account, endpoints, look };
    let text = themed.write_sheet(sheet, &css)?;
    let response = Encoding::for_file(call.headers()).response(StatusCode::OK, CSS, text.into());
    Ok((response, v == Some(themed.version_of_sheets()?)))
}

fn read_file(
    (rows, account): (&View, AccountId),
    name: &ThemeName,
    version: &str,
    file: &str,
) -> Result<(Response, bool), Problem> {
    let theme = theme::find(rows, account, name)?.ok_or_else(bad_id)?.value;
    let file = FileName::parse(file).map_err(|_| bad_id())?;
    let kind = theme.files.get(&file).ok_or_else(bad_id)?.kind;

    let bytes = theme::read_file(rows, account, name, &file)?;
    Ok((
        crate::http::response(StatusCode::OK, kind.content_type(), bytes.into()),
        version == version_of_files(&theme),
    ))
}
