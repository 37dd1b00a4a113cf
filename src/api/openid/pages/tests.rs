//! Checks of all pages: only one script is allowed, the language is set, and pages load quickly.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use aws_lc_rs::digest;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http_body_util::BodyExt;

use super::samples::{PAGES, Samples};
use super::*;
use crate::openid::brand::style_of;
use crate::ui::encoding::gzip;

#[test]
fn the_only_script_is_the_one_that_the_policy_allows() {
    let site = "id.example.com".to_owned();
    let frame = Frame { site, ..Frame::bare(choose(&[])) };
    let fields = [("code", "\"><script>")];
    let page = FormPost { frame, title: "Orders".to_owned(), to: "https://a.example/cb", fields: &fields };
    let text = page.render().unwrap();
    let script = text.split_once("<script>").unwrap().1.split_once("</script>").unwrap().0;
    let hash = STANDARD.encode(digest::digest(&digest::SHA256, script.as_bytes()));
    assert!(FORM_POST_POLICY.contains(&hash), "{script} has the hash {hash}");
    assert_eq!(text.matches("<script>").count(), 1);
}

#[tokio::test]
async fn who_has_to_wait_is_told_in_their_language_and_for_how_long() {
    let german = choose(&[Some("de")]);
    let long = Problem::new(StatusCode::URI_TOO_LONG, "request_too_long", "Too long.");
    let often = Problem::new(StatusCode::TOO_MANY_REQUESTS, "rate_limit_exceeded", "Too often.");
    for (problem, text, seconds) in [
        (long, german.long_request.split('`').next().unwrap(), None),
        (often.clone().retry_after(7), "in 1 Min.", Some("7")),
        (often.retry_after(3_600), "in 60 Min.", Some("3600")),
        (Problem::unavailable("no_leader", "Not now.", 1), german.try_again, Some("1")),
        (Rejection::Restoring.into(), german.unavailable, Some("10")),
    ] {
        let asked = Asked { request_id: "r1", languages: "xx, de;q=0.5", ..Asked::default() };
        let response = of_problem(&problem, &asked);
        let totp = response.headers().get(RETRY_AFTER).map(|value| value.to_str().unwrap());
        assert_eq!((response.status(), totp), (problem.status(), seconds));
        let page = response.into_body().collect().await.unwrap().to_bytes();
        let page = String::from_utf8(page.to_vec()).unwrap();
        assert!(page.contains(text) && page.contains("<html lang=\"de\">"), "{page}");
    }
}

#[test]
fn only_the_uri_of_an_authenticator_app_becomes_a_link() {
    for (uri, is_link) in
        [("otpauth://totp/A:b?secret=C", true), ("javascript:alert(1)", false), ("https://a.example", false)]
    {
        let totp = TotpEnrolment { key: Secret::new("C".to_owned()), uri: Secret::new(uri.to_owned()) };
        assert_eq!(totp.link(), is_link.then_some(uri));
    }
}

#[test]
fn a_page_offers_all_other_languages() {
    for texts in ALL {
        let buttons = Frame::bare(texts).languages().to_string();
        for other in ALL {
            let is_there = buttons.contains(&format!("value=\"{}\"", other.tag));
            assert_eq!(is_there, other.tag != texts.tag, "{} on a page in {}", other.tag, texts.tag);
        }
    }
}

/// The names and the texts of all templates.
fn templates() -> BTreeMap<String, String> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/openid/pages");
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let paths = paths.filter(|path| path.extension().is_some_and(|extension| extension == "html"));
    let name = |path: &Path| path.file_stem().unwrap().to_str().unwrap().to_owned();
    paths.map(|path| (name(&path), std::fs::read_to_string(&path).unwrap())).collect()
}

#[test]
fn no_template_leaves_texts_unescaped() {
    let templates = templates();
    for (name, text) in &templates {
        assert!(!text.contains("safe") && !text.contains("escape"), "{name}");
        for icon in text.split("href=\"#i-").skip(1).filter_map(|rest| rest.split('"').next()) {
            assert!(icon.contains('{') || ui::icons::symbol(icon).is_some(), "{icon} in {name}");
        }
    }
    assert!(templates.len() > 5);
}

/// The limit for all that a browser loads before a page is complete, without the script, which loads later. The style
/// sheet counts as it travels, compressed. The logo does not count: the page reserves its height, and works without it.
const MAX_BYTES: usize = 17 * 1024;

#[test]
fn every_page_is_small_in_every_language() {
    let files = gzip([SHEET.as_str(), &style_of([0x1f, 0x5f, 0x4a])].concat().as_bytes()).unwrap().len();
    // The QR code adds up to 8 KB to the rest.
    let picture = samples::sample_totp().picture().to_string();

    for t in ALL {
        let links = [t.help, t.privacy, t.terms]
            .map(|text| (text, "https://www.example.com/terms".to_owned()))
            .to_vec();
        let brand =
            Some(Face { since: 1_000_000, directory: String::new(), has_logo: true, has_color: true, links });
        let samples =
            Samples::new(Frame { site: "Example Research".to_owned(), brand, ..Frame::bare(t) }, true);

        for (name, _) in PAGES {
            let length = ui::icons::embed(samples.render(name).unwrap().replace(&picture, "")).len() + files;
            assert!(length <= MAX_BYTES, "{name} in {}: {length} bytes", t.tag);
        }
    }
}

#[test]
fn every_page_has_a_sample() {
    let templates = templates();
    let pages = templates.values().filter(|text| text.contains("{% extends"));
    let name_of =
        |text: &String| text.split_once("{% block page %}").unwrap().1.split('{').next().unwrap().to_owned();

    assert_eq!(BTreeSet::from_iter(pages.map(name_of)), PAGES.map(|(name, _)| name.to_owned()).into());
}
