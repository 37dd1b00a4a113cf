//! The manual uses the field's terms. It contains all of `--help`: see `tests/api/reference.rs`.

use crate::pages::pages;
use crate::terms::home_made;

#[test]
fn only_prose_counts() {
    assert_eq!(home_made("The **mail\nserver** refuses it.").len(), 2);
    let exempt =
        "Set `backup_folder`, \"Second factor\" and [Reply-To](data-folder.md) for the email server.";
    assert_eq!(home_made(exempt), Vec::<String>::new());
}

#[test]
fn the_manual_uses_the_usual_terms() {
    let mut wrong = Vec::new();
    for (page, text) in pages() {
        let found = text.split("\n\n").flat_map(home_made);
        wrong.extend(found.map(|term| format!("{}: {term}", page.display())));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
