//! The pages in `docs/connect/recipes/` are generated from `src/api/recipes/`.
//! `CONCLAVE_GOLDEN=write cargo test --test it recipe_pages` rewrites them.

use std::fs;

use conclave::api::recipes::{Category, Connection, Recipe, SECRET_PLACEHOLDER};
use serde_json::Value;

use crate::matrix::differs;

const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/connect/recipes");
const ISSUER: &str = "https://id.example.com/oidc/482916305774";
/// The index is written by hand up to this heading.
const HEADING: &str = "\n## Products\n";

fn page(recipe: &Recipe) -> String {
    let (label, url) = (&recipe.label, recipe.example());
    let mut body = recipe.client(&url);
    body.insert("id".to_owned(), recipe.name.into());
    let steps = recipe.steps(&Connection {
        url: &url,
        issuer: ISSUER,
        endpoints: ISSUER,
        client_id: recipe.name,
        client_secret: None,
    });
    let secret = if recipe.is_public() {
        "The client has no secret.".to_owned()
    } else {
        format!(
            "Replace `{SECRET_PLACEHOLDER}` with the `client_secret` of the response, which is shown only once."
        )
    };
    let mut parts = vec![
        format!("<!-- Generated from src/api/recipes/{}.toml. -->\n# {label}", recipe.name),
        format!("SSO for {label} with OIDC. {}", recipe.status()),
        "## Create the application".to_owned(),
        format!(
            "In the console, open **Applications**, select **New application**, then **{label}**, and enter its URL. The next page shows\n\
             the configuration below with your values filled in."
        ),
        "With the API and [`$URL`, `$ACCOUNT` and `$TOKEN`](../../get-started/quick-start.md#call-the-api):"
            .to_owned(),
        format!(
            "```sh\ncurl -s --fail-with-body \"$URL/v1/accounts/$ACCOUNT/clients\" -H \"Authorization: Bearer $TOKEN\" --json '{:#}'\n```",
            Value::Object(body)
        ),
        format!("## Configure {label}"),
        format!("The examples use the issuer `{ISSUER}` and the URL `{}`.\n{secret}", recipe.example_url),
    ];
    parts.extend(
        steps.iter().map(|step| format!("{}\n\n```{}\n{}\n```", step.text, step.language, step.code)),
    );
    parts.extend(recipe.groups.iter().map(|groups| format!("## Groups\n\n{groups}")));
    parts.push(format!("## Notes\n\n- {}", recipe.notes.join("\n- ")));
    parts
        .push("See also [what applies to all recipes](README.md#before-you-connect-a-product).\n".to_owned());
    parts.join("\n\n")
}

fn index() -> String {
    let row = |recipe: &Recipe| {
        let tested = recipe.tested.as_deref().unwrap_or("Untested");
        format!("| [{}]({}.md) | {} | {tested} |", recipe.label, recipe.name, recipe.category.label())
    };
    let rows: Vec<_> = Category::ALL.into_iter().flat_map(Category::recipes).map(row).collect();
    let text = fs::read_to_string(format!("{DIRECTORY}/README.md")).unwrap();
    let (introduction, _) = text.split_once(HEADING).unwrap();
    format!(
        "{introduction}{HEADING}\n| Product | Category | Tested with |\n|---|---|---|\n{}\n",
        rows.join("\n")
    )
}

#[test]
fn the_manual_has_a_current_page_for_each_recipe() {
    let pages = Recipe::all().iter().map(|recipe| (recipe.name, page(recipe))).chain([("README", index())]);
    let changed: String = pages
        .filter_map(|(name, text)| differs(&format!("../../docs/connect/recipes/{name}.md"), &text))
        .collect();
    assert!(changed.is_empty(), "CONCLAVE_GOLDEN=write rewrites {changed}");
    assert_eq!(fs::read_dir(DIRECTORY).unwrap().count(), Recipe::all().len() + 1, "a page has no recipe");
}
