//! `/docs/manual`: the manual of this release, which **Help** in the console opens.
//!
//! The pages require no session and read no state, so they also open while the cluster has no quorum or nobody can sign in.
//! This is a crate of its own, so that a change in docs/ does not compile the console again.

mod contents;
mod files;
mod markdown;
mod search;

use askama::Template;
use bytes::Bytes;
use conclave_api::call::Call;
use conclave_api::limits::LimitClass;
use conclave_api::openid::redirect;
use conclave_api::routes::{RouteConflict, Routes, in_class};
use conclave_api::{Answer, Api, reply, route, ui};
use conclave_http::query::all_pairs;
use conclave_http::router::Surface;
use pulldown_cmark::HeadingLevel;
use warp::http::StatusCode;
use warp::http::header::{CACHE_CONTROL, HeaderValue};
use warp::reply::Response;

use contents::{CHAPTERS, Chapter};
use markdown::Section;
use search::Hit;

const ROOT: &str = "/docs/manual";
/// The page that lists the others.
const INDEX: &str = "README";
const VERSION: &str = env!("CARGO_PKG_VERSION");
const POLICY: &str = "default-src 'none'; style-src 'self'; img-src 'self'; form-action 'self'; \
    frame-ancestors 'none'; base-uri 'none'";

#[derive(Template)]
#[template(path = "page.html", config = "pages/askama.toml")]
struct Page<'p> {
    title: &'p str,
    url: String,
    query: &'p str,
    chapters: &'static [Chapter],
    content: Content<'p>,
}

enum Content<'p> {
    Article { html: String, outline: Vec<&'p Section> },
    Results(Vec<Hit>),
    NotFound,
}

pub fn surface(api: &Api) -> Result<Surface, RouteConflict> {
    let routes = vec![
        route!(GET "/docs/manual", open => redirect_to_index),
        route!(GET "/docs/manual/", open => show_path, "README"),
        route!(GET "/docs/manual/search", open => show_results),
        route!(GET "/docs/manual/style.css", open => send_style),
        route!(GET "/docs/manual/{*path}", open => show_path, path),
    ];
    Ok(Routes::new(in_class(LimitClass::Native, routes))?.surface(api, ROOT).pages())
}

async fn redirect_to_index(_: &Api, _: &Call) -> Answer {
    redirect(&format!("{ROOT}/"))
}

async fn show_path(_: &Api, call: &Call, path: &str) -> Answer {
    if let Some(picture) = send_picture(path) {
        return Ok(picture);
    }

    // Messages of the CLI name pages by their files.
    let name = path.strip_suffix(".md").unwrap_or(path);
    if let Some(successor) = files::find_successor(name) {
        return redirect(&format!("{ROOT}/{successor}"));
    }
    let Some(text) = files::read_page(name) else {
        return Page::new("Page not found", Content::NotFound).send(call, StatusCode::NOT_FOUND);
    };

    let sections = markdown::split_sections(&text);
    let title = sections.first().map_or(name, |first| &first.heading);
    let html = markdown::render_html(name, &text, &sections);
    let outline = sections.iter().filter(|section| section.level == HeadingLevel::H2).collect();

    let page = Page { url: format!("{ROOT}/{name}"), ..Page::new(title, Content::Article { html, outline }) };
    page.send(call, StatusCode::OK)
}

async fn show_results(_: &Api, call: &Call) -> Answer {
    let parameters = all_pairs(call.query_text());
    let query = parameters.iter().find(|(name, _)| name == "q").map_or("", |(_, query)| query);

    let page = Page { query, ..Page::new("Search", Content::Results(search::search(query))) };
    page.send(call, StatusCode::OK)
}

async fn send_style(_: &Api, _: &Call) -> Answer {
    Ok(send_file("text/css; charset=utf-8", ui::style_sheet(include_str!("pages/manual.css")).into()))
}

fn send_picture(path: &str) -> Option<Response> {
    let content_type = match path.rsplit_once('.')?.1 {
        "png" => "image/png",
        "svg" => "image/svg+xml",
        _ => return None,
    };
    Some(send_file(content_type, files::read_file(path)?.into()))
}

fn send_file(content_type: &'static str, content: Bytes) -> Response {
    let mut response = conclave_http::response(StatusCode::OK, content_type, content);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("max-age=3600"));
    response
}

impl<'p> Page<'p> {
    fn new(title: &'p str, content: Content<'p>) -> Self {
        Self { title, url: String::new(), query: "", chapters: &CHAPTERS, content }
    }

    fn send(&self, call: &Call, status: StatusCode) -> Answer {
        reply::compressed_page(call, status, self, POLICY)
    }
}
