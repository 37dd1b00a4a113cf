//! What the console shows of a table before it is imported.

use super::*;
use crate::{Doubt, Preview};

fn preview(file: impl AsRef<[u8]>, columns: &[(&str, &str)]) -> Option<Preview> {
    let columns =
        columns.iter().map(|(heading, field)| ((*heading).to_owned(), (*field).to_owned())).collect();
    crate::preview(&[File { name: "f", bytes: file.as_ref() }], &Options { columns, ..options() })
}

/// Each column as `HEADING: FIELD`, with the name to assign if the heading alone does not give that field.
fn fields(preview: &Preview) -> Vec<String> {
    let describe = |column: &crate::ColumnPreview| {
        let choice = column.choices.iter().find(|choice| choice.is_selected).unwrap();
        format!(
            "{}: {}{}",
            column.heading,
            choice.label,
            choice.field.map_or_default(|name| format!(" ={name}"))
        )
    };
    preview.columns.iter().map(describe).collect()
}

#[test]
fn only_what_differs_from_the_headings_is_assigned() {
    let file = "ID,Contact,Name,Dept\n1,m@x.io,Mara Berg,Sales\n";

    let guessed = preview(file, &[]).unwrap();
    let expected =
        ["ID: Not imported", "Contact: Email address =email", "Name: Full name", "Dept: Not imported"];
    assert_eq!(fields(&guessed), expected);

    let chosen =
        preview(file, &[("ID", "id"), ("Contact", "email"), ("Name", "ignore"), ("Dept", "groups")]).unwrap();
    let expected = [
        "ID: ID at the source =id",
        "Contact: Email address =email",
        "Name: Not imported =ignore",
        "Dept: Groups =groups",
    ];
    assert_eq!(fields(&chosen), expected);
    assert_eq!(
        Read { format: Format::Csv, notes: Vec::new(), items: chosen.items }.lines(),
        ["m@x.io +Sales"]
    );
}

#[test]
fn every_choice_is_a_field_that_an_import_accepts() {
    let headings = "email,userAccountControl,objectClass,isCriticalSystemObject,password_hasher,verified_email_addresses,\
                    banned_until,deleted_at,is_anonymous,admin,raw_user_meta_data,raw_app_meta_data,wp_user_status";

    for heading in headings.split(',') {
        let file = format!("username,{heading},Other\nm,,\n");
        let known = preview(&file, &[]).unwrap().columns.remove(1);
        let assigned = preview(&file, &[("Other", heading)]).unwrap().columns.remove(2);

        for choice in known.choices.iter().chain(&assigned.choices) {
            let Some(field) = choice.field else { continue };
            assert!(
                fields(&preview(&file, &[("Other", field)]).unwrap())[2].contains(choice.label),
                "{field}"
            );
        }
    }
}

#[test]
fn an_ambiguous_table_has_columns_but_no_users() {
    let ambiguous = preview("Name,Work,Home,Left\nMara Berg,m@x.io,m@home.io,suspended\n", &[]).unwrap();
    let doubts: Vec<_> = ambiguous.columns.iter().map(|column| column.doubt).collect();
    assert_eq!(doubts, [None, Some(Doubt::Address), Some(Doubt::Address), Some(Doubt::State)]);
    assert!(!ambiguous.has_login && ambiguous.items.is_empty());

    let unknown = preview("氏名,メール\n森,m@x.io\n", &[]).unwrap();
    assert_eq!(fields(&unknown), ["氏名: Not imported", "メール: Email address =email"]);
    assert!(unknown.has_login && unknown.needs_choices);
    assert!(!preview("Name,Account\nMara Berg,mberg\n", &[]).unwrap().has_login);
}

#[test]
fn samples_never_show_a_password_a_hash_or_a_secret() {
    let file = format!(
        "email,name,Dept,password,totp_secret,Initial PW,Extra,Other,mfa\n\
         a@x.io,Mara Berg,Sales,kettle,JBSWY3DPEHPK3PXP,kettle,KettleOnShelf9,{BCRYPT},JBSWY3DPEHPK3PXP\n\
         b@x.io,Ade, Olu,Support,kettle,,,kettle,,x\n"
    );

    for columns in [&[][..], &[("password", "ignore"), ("Extra", "ignore")], &[("password", "groups")]] {
        let samples: Vec<_> =
            preview(&file, columns).unwrap().columns.into_iter().filter_map(|it| it.samples).collect();
        assert_eq!(samples, [["a@x.io"], ["Mara Berg"], ["Sales"]]);
    }
}

#[test]
fn only_tables_have_a_preview() {
    assert!(preview(sample("staff.xlsx"), &[]).unwrap().has_login);
    for name in ["people.ldif", "django.json", "firebase.csv", "htpasswd"] {
        assert!(preview(sample(name), &[]).is_none(), "{name}");
    }
    assert!(preview("a@x.io,KettleOnShelf9\nb@x.io,KettleOnShelf8\n", &[]).is_none());
}

#[test]
fn the_id_of_a_named_source_is_assigned_only_on_request() {
    let files = [File { name: "f", bytes: b"ID,Email\n7,m@x.io\n" }];

    for columns in [vec![], vec![("ID".to_owned(), "id".to_owned())]] {
        let is_assigned = !columns.is_empty();
        let shown = crate::preview(&files, &Options { columns, is_source_named: true, ..options() }).unwrap();

        assert!(shown.columns[0].choices.iter().any(|choice| choice.field == Some("id")));
        assert_eq!(fields(&shown)[0].ends_with("=id"), is_assigned);
    }
}
