//! The first step of a new application: the choice of a known product, or of a type.

use askama::Template;

use crate::api::Answer;
use crate::api::recipes::Recipe;
use crate::applications::kind::Kind;
use crate::domain::level;
use crate::domain::search::Search;
use crate::frame::{Frame, Section};
use crate::page::Page;

#[derive(Template)]
#[template(path = "application_catalog.html", config = "pages/askama.toml")]
struct Catalog {
    frame: Frame,
    /// Whether all nodes can store the settings of recipes.
    has_recipes: bool,
    search: String,
    /// The recipes that match the search or, without one, the common ones.
    products: Vec<&'static Recipe>,
    /// The recipes that are folded away.
    others: Vec<&'static Recipe>,
    kinds: Vec<Kind>,
}

const COMMON: [&str; 8] =
    ["argo-cd", "aws", "gitlab", "grafana", "kubernetes", "nextcloud", "slack", "vault"];

pub(super) fn show(page: &Page<'_>, text: String) -> Answer {
    let level = level::of(page.view)?;
    let has_saml = level >= level::SAML;

    let search = Search::new(&text);
    let offered = Recipe::all().iter().filter(|recipe| has_saml || !recipe.is_saml());
    let found = offered.filter(|recipe| search.matches(&recipe.label));
    let mut products: Vec<_> = found.collect();
    products.sort_by_cached_key(|recipe| recipe.label.to_lowercase());
    let (products, others): (Vec<_>, Vec<_>) =
        products.into_iter().partition(|recipe| !text.is_empty() || COMMON.contains(&recipe.name));

    page.show(&Catalog {
        frame: Frame::new(page, Section::Applications, "New application")?,
        has_recipes: level >= level::CLIENT_OPTIONS,
        search: text,
        products,
        others,
        kinds: Kind::ALL.into_iter().filter(|kind| *kind != Kind::Saml || has_saml).collect(),
    })
}
