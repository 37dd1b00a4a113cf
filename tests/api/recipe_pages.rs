//! The pages in `docs/connect/recipes/` are generated from the tested recipes in `src/api/recipes/`. The console has the others too.
//! `CONCLAVE_GOLDEN=write cargo test --test api recipe_pages` rewrites them.

use std::fs;

use conclave::api::recipes::{
    CERTIFICATE_PLACEHOLDER, Category, Connection, Recipe, SECRET_PLACEHOLDER, Step,
};
use serde_json::Value;

use crate::matrix::differs;

const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/connect/recipes");
const ISSUER: &str = "https://id.example.com";
/// A SAML application's entity ID, without its client ID.
const SAML: &str = "https://id.example.com/saml/482916305774/idp";
/// The index is written by hand up to this heading.
const HEADING: &str = "\n## Products\n";

fn page(recipe: &Recipe) -> String {
    let (label, url) = (&recipe.label, recipe.example());
    let mut body = recipe.client(&url);
    body.insert("id".to_owned(), recipe.name.into());
    let issuer = if recipe.is_saml() { format!("{SAML}/{}", recipe.name) } else { ISSUER.to_owned() };
    let steps = recipe.steps(&Connection {
        url: &url,
        issuer: &issuer,
        endpoints: ISSUER,
        client_id: recipe.name,
        client_secret: None,
        certificate: None,
    });
    let credentials = if steps.iter().any(|step| step.code.contains(CERTIFICATE_PLACEHOLDER)) {
        format!(
            "Replace `{CERTIFICATE_PLACEHOLDER}` with the [application's certificate](../saml.md), as PEM."
        )
    } else if recipe.is_saml() {
        "[SAML](../saml.md) describes the settings, and where to find the certificate.".to_owned()
    } else if recipe.is_public() {
        "The client has no secret.".to_owned()
    } else {
        format!(
            "Replace `{SECRET_PLACEHOLDER}` with the `client_secret` of the response, which is shown only once."
        )
    };
    let (protocol, choice, access) = if recipe.is_saml() {
        let access =
            " Only you can sign in until you change the [access rule](../../administer/applications.md).";
        ("SAML", format!("**{label}** under **SAML**"), access)
    } else {
        ("OIDC", format!("**{label}**"), "")
    };
    let (enter, example) = recipe
        .example_url
        .as_ref()
        .map_or_default(|url| (", and enter its URL", format!(" and the URL `{url}`")));
    let mut parts = vec![
        format!("<!-- Generated from src/api/recipes/{}.toml. -->\n# {label}", recipe.name),
        format!("SSO for {label} with {protocol}. {}", recipe.status()),
        "## Create the application".to_owned(),
        format!(
            "In the console, open **Applications**, select **New application**, then {choice}{enter}. The next page shows\n\
             the configuration below with your values filled in.{access}"
        ),
        "With the API:".to_owned(),
        format!(
            "```sh\ncurl -s --fail-with-body \"$URL/v1/accounts/$ACCOUNT/clients\" -H \"Authorization: Bearer $TOKEN\" --json '{:#}'\n```",
            Value::Object(body)
        ),
        format!("## Configure {label}"),
        format!("The examples use the issuer `{issuer}`{example}.\n{credentials}"),
    ];
    parts.extend(steps.iter().flat_map(paragraphs));
    parts.extend(recipe.groups.iter().map(|groups| format!("## Groups\n\n{groups}")));
    parts.push(format!("## Notes\n\n- {}", recipe.notes.join("\n- ")));
    parts
        .push("See also [what applies to all recipes](README.md#before-you-connect-a-product).\n".to_owned());
    parts.join("\n\n")
}

fn paragraphs(Step { text, language, code, values }: &Step) -> impl Iterator<Item = String> {
    let rows: Vec<_> = values.iter().map(|(label, value)| format!("| {label} | `{value}` |")).collect();
    let table = (!rows.is_empty()).then(|| format!("| Field | Value |\n|---|---|\n{}", rows.join("\n")));
    let block = (!code.is_empty()).then(|| format!("```{language}\n{code}\n```"));
    [text.clone()].into_iter().chain(table).chain(block)
}

fn index() -> String {
    let row = |category: Category| {
        let name = |recipe: &Recipe| match recipe.tested {
            Some(_) => format!("[{}]({}.md)", recipe.label, recipe.name),
            None => recipe.label.clone(),
        };
        let [tested, untested] = [true, false].map(|is_tested| {
            let recipes =
                category.recipes().into_iter().filter(|recipe| recipe.tested.is_some() == is_tested);
            recipes.map(name).collect::<Vec<_>>().join(", ")
        });
        format!("| {} | {tested} | {untested} |", category.label())
    };
    let rows = Category::ALL.map(row);
    let text = fs::read_to_string(format!("{DIRECTORY}/README.md")).unwrap();
    let (introduction, _) = text.split_once(HEADING).unwrap();
    format!(
        "{introduction}{HEADING}\n| Category | Tested | Untested, only in the console |\n|---|---|---|\n{}\n",
        rows.join("\n")
    )
}

#[test]
fn the_manual_has_a_current_page_for_each_recipe() {
    let tested = || Recipe::all().iter().filter(|recipe| recipe.tested.is_some());
    let pages = tested().map(|recipe| (recipe.name, page(recipe))).chain([("README", index())]);
    let changed: String = pages
        .filter_map(|(name, text)| differs(&format!("../../docs/connect/recipes/{name}.md"), &text))
        .collect();
    assert!(changed.is_empty(), "CONCLAVE_GOLDEN=write rewrites {changed}");
    assert_eq!(fs::read_dir(DIRECTORY).unwrap().count(), tested().count() + 1, "a page has no recipe");
}
